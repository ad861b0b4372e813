#include "spark/ends/live_kafka_client.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "io/real/real.h"

namespace rs::spark {
namespace {
StatusOr<std::string> for_java(const KafkaProperties& connection) {
  return java_kafka_properties(connection, *io::real_directory());
}

TEST(JavaKafkaProperties, EscapesALoginForJaasAndForTheFile) {
  EXPECT_EQ(for_java({{"security.protocol", "sasl_ssl"},
                      {"sasl.mechanisms", "PLAIN"},
                      {"sasl.username", "u"},
                      {"sasl.password", "a\"b\\c"},
                      {"queued.min.messages", "5"}})
                .value(),
            R"(sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="u" )"
            R"(password="a\\"b\\\\c";)"
            "\nsasl.mechanism=PLAIN\nsecurity.protocol=SASL_SSL\n");
}

TEST(JavaKafkaProperties, KeepsWhatWasWrittenForJava) {
  EXPECT_EQ(for_java({{"ssl.truststore.type", "PEM"},
                      {"ssl.truststore.certificates", "A\nB"},
                      {"ssl.endpoint.identification.algorithm", ""},
                      {"isolation.level", "read_uncommitted"}})
                .value(),
            "ssl.endpoint.identification.algorithm=\nssl.truststore.certificates=A\\nB\nssl.truststore.type=PEM\n");
}

TEST(JavaKafkaProperties, RefusesSecuritySettingsThatJavaLacksWithoutQuotingThem) {
  for (const KafkaProperties& connection : {KafkaProperties{{"ssl.crl.location", "hidden"}},
                                            {{"enable.ssl.certificate.verification", "false"}},
                                            {{"sasl.mechanism", "hidden"}},
                                            {{"ssl.key.pem", "-----BEGIN RSA PRIVATE KEY----- hidden"}}}) {
    const Status status = for_java(connection).status();
    EXPECT_EQ(error_id(status), ErrorId::kNotInSpark) << status;
    EXPECT_EQ(status.ToString().find("hidden"), std::string::npos) << status;
  }
}
}  // namespace
}  // namespace rs::spark
