// Takes the place of the folders `library` in a build without the client libraries.
#include "connectors/external/libraries.h"

namespace rs {
KafkaLibrary* linked_kafka() { return nullptr; }
PostgresLibrary* linked_postgres() { return nullptr; }
S3Library* linked_s3() { return nullptr; }
postgres::SourceLibrary* linked_mysql() { return nullptr; }
}  // namespace rs
