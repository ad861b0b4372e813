// The tokens with which a client logs in to Kafka by SASL/OAUTHBEARER (docs/connectors/connections.md).
#pragma once
#include <map>
#include <string>

#include "connectors/external/connection.h"
#include "connectors/s3/signature.h"
#include "io/credential_sources.h"

namespace rs {
enum class KafkaLogin { kOther, kOAuth, kMskIam };
KafkaLogin kafka_login_of(const Connection& connection);  // It knows the names of librdkafka and of the Java client.

// Asks the connection's token endpoint with the client's credentials, or reads the file that it names. It blocks.
// Errors: kServerAway, kServerDenied, kServerCertificate, kConnectionsFile.
StatusOr<BearerToken> fetch_oauth_token(const Connection& connection, const io::CredentialSources& sources,
                                        S3Library* library);

std::string msk_region_in(const std::string& brokers);  // The result is empty unless they have Amazon MSK's host names.
// The token is a presigned URL. It expires after 15 minutes, or with the keys if that is earlier.
BearerToken make_msk_token(const s3::Credentials& keys, int64_t keys_expire_ns, const std::string& region,
                           int64_t wall_ns);
}  // namespace rs
