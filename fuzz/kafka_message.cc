// Arbitrary bytes as a Kafka message, as a line for the Kafka sink, as a property, and as the connector's stored forms.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/released/revision.h"
#include "connectors/kafka/line_maker.h"
#include "connectors/kafka/message_maker.h"
#include "connectors/kafka/properties.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/stored.h"
#include "format/text/scan.h"

namespace rs {
namespace {
void pass_through_envelope(std::string_view bytes) {
  const KafkaHeader header{bytes.substr(0, bytes.size() / 3), bytes.substr(bytes.size() / 3)};
  const KafkaMessage message{bytes.substr(bytes.size() / 2), bytes, {&header, 1}};
  std::string line;
  put_envelope(message, &line);
  MessageStore store;
  const StatusOr<KafkaMessage> read = EnvelopeReader().read(line, &store);
  RS_CHECK(read.ok() && line.find('\n') == std::string::npos, "an envelope is one valid line");
  RS_CHECK(read->key == message.key && read->value == message.value, "it keeps the key and the value");
  RS_CHECK(read->headers[0].name == header.name && read->headers[0].value == header.value, "it keeps a header");
}

void make_lines(std::string_view bytes) {
  const KafkaHeader header{kSchemaIdHeader, bytes.substr(bytes.size() / 2)};
  const auto schema = std::make_shared<const WriterSchema>(
      WriterSchema{schema_prefix(0), {R"({"type":"record","name":"R","fields":[{"name":"a","type":"string"}]})"}});
  for (const ExternalEnd& end :
       {ExternalEnd{.is_csv = true}, ExternalEnd{.is_json = true}, ExternalEnd{.codec = "avro"},
        ExternalEnd{.settings = {{"changes", "on"}}, .is_json = true}}) {
    KafkaLineMaker maker(kafka_line_format(end, rules_of({.number = kRevision040})), {schema}, nullptr);
    MessageLines made;
    const Status status = maker.make({.key = bytes, .value = bytes, .headers = {&header, bytes.size() % 2}}, &made);
    KafkaRun run;
    if (made.count > 0) run.add(0, made);
    RS_CHECK(status.ok() && run.count == count_newlines(run.lines), "any message becomes whole lines");
  }
}

void make_messages(const std::string& lines) {
  KafkaMessageMaker::create({}, true, {}).value()->make(lines).IgnoreError();
  for (const auto format : {SinkContent::Format::kLines, SinkContent::Format::kCsv, SinkContent::Format::kJson})
    KafkaMessageMaker::create({format}, false, {"1", "3"}).value()->make(lines).IgnoreError();
}
}  // namespace
}  // namespace rs

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  rs::pass_through_envelope(text);
  rs::refusal_of({.value = text}, {.copy = rs::KafkaLineFormat::Copy::kJson});
  rs::make_lines(text);
  rs::parse_registry_url("http://" + text).IgnoreError();
  rs::make_messages(text + "\n");
  rs::translate_kafka_properties({{"sasl.jaas.config", "a.ScramLoginModule required " + text}}).IgnoreError();
  rs::decode_kafka<rs::KafkaExtent>("KFX1" + text);
  rs::decode_kafka<rs::KafkaPosition>("KFP1" + text);
  rs::decode_kafka<rs::KafkaExtents>("KFX2" + text);
  rs::decode_kafka<rs::KafkaTopicsPosition>("KFP2" + text);
  rs::decode_kafka<rs::KafkaSchemasPosition>("KFP3" + text);
  rs::decode_kafka<rs::KafkaOutput>("KFO1" + text);
  rs::decode_kafka<rs::KafkaMarker>("KFM1" + text);
  return 0;
}
