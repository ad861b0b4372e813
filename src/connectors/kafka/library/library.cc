#include "connectors/external/libraries.h"

namespace rs {
KafkaLibrary* linked_kafka() { return nullptr; }
}  // namespace rs
