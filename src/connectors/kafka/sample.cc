#include "connectors/kafka/sample.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/released/revision.h"
#include "connectors/kafka/fetcher.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/schemas/widen.h"

namespace rs {
namespace {
constexpr size_t kKafkaSampleBytes = 64u << 10;
constexpr size_t kMostSampledRefusals = 100, kMostTypedMessages = 200;

// Reads the first lines of the first partition that has any.
class KafkaSampler final : KafkaConsumer::Events {
 public:
  KafkaSampler(const ExternalRequest& request, const KafkaReading& reading)
      : cluster_(request.end.url, request.access),
        reading_(reading),
        maker_(reading.format, {}, std::make_unique<SchemaRegistry>(request.end, request.access)) {}

  Status read() {
    KafkaConsumerOptions options = reading_.consumer_options(false);
    options.samples = true;
    for (const auto& [number, partition] : reading_.catalog.partitions()) {
      if (partition.begin >= partition.end || !lines.empty() || is_full()) continue;
      next_ = partition.begin;
      end_ = partition.end;
      RS_ASSIGN_OR_RETURN(consumer, cluster_.consumer(options));
      RS_RETURN_IF_ERROR(consumer->start(number, reading_.catalog.address_of(number), next_));
      for (int polls = 0; lines.empty() && next_ < end_ && !is_full() && polls < kKafkaPatiencePolls; ++polls)
        RS_RETURN_IF_ERROR(consumer->poll(this));
    }
    lines.resize(lines.rfind('\n', kKafkaSampleBytes - 1) + 1);
    return failure_;
  }

  std::string lines;
  DataType row_type{DataType::Kind::kStruct};  // It has the fields of all messages that were examined.
  std::string first_payload;                   // That of the first message with a registered schema.
  std::string first_reason;                    // Why the first bad message is one.

 private:
  bool is_full() const override {
    return !failure_.ok() || lines.size() >= kKafkaSampleBytes || bad_messages_ >= kMostSampledRefusals;
  }
  void message(uint32_t, const KafkaMessage& message) override {
    next_ = message.offset + 1;
    if (message.offset >= end_ || is_full()) return;
    if (reading_.format.has_changes && !message.value) return;  // A tombstone shows no columns.
    MessageLines made;
    failure_ = maker_.make(message, &made);
    if (made.refusal == KafkaRefusal::kBadMessage && bad_messages_++ == 0) first_reason = made.reason;
    if (!failure_.ok() || made.count == 0 || made.refusal != KafkaRefusal::kNone) return;
    lines.append(made.text).append(made.text.ends_with('\n') ? "" : "\n");
    if (made.schema == nullptr || *made.schema == nullptr) return;
    RS_CHECK(maker_.decoder() != nullptr, "only a decoded message has a schema");
    std::string scratch;
    if (ids_.empty()) first_payload = unframe(message, &scratch).value().payload;
    if (ids_.insert((*made.schema)->id).second || ++typed_messages_ < kMostTypedMessages)
      widen_type(maker_.decoder()->row_type(message), &row_type);
  }
  void reached_end(uint32_t, int64_t offset) override { next_ = std::max(next_, offset); }
  void out_of_range(uint32_t) override { next_ = end_; }  // The job itself reports the loss.

  KafkaCluster cluster_;
  const KafkaReading& reading_;
  KafkaLineMaker maker_;
  int64_t next_ = 0, end_ = 0;
  size_t bad_messages_ = 0, typed_messages_ = 0;
  std::set<std::string> ids_;
  Status failure_;
};

struct LatestSchema {
  std::string topic, subject;
  RegisteredSchema version;
};

// A subject that cannot be used matters only once a message names its schema.
StatusOr<std::vector<LatestSchema>> latest_schemas(const ExternalRequest& request, const KafkaExtents& extents,
                                                   ValueDecoder::Part part) {
  ExternalEnd end = request.end;
  if (part == ValueDecoder::Part::kKey) end.settings = settings_of_keys(end.settings);
  std::vector<LatestSchema> all;
  if (end.settings.contains("schema")) return all;
  SchemaRegistry registry(end, request.access);
  for (const auto& [topic, extent] : extents.topics) {
    const std::string subject = (part == ValueDecoder::Part::kKey ? key_subject : value_subject)(end.settings, topic);
    SchemaRegistry::Found latest = registry.latest(subject);
    if (error_id(latest.status()) == ErrorId::kBadSchema) continue;
    RS_RETURN_IF_ERROR(latest.status());
    if (!*latest) continue;
    (*latest)->schema.options = schema_options(end.settings);
    all.push_back({topic, subject, **std::move(latest)});
  }
  return all;
}

// Protobuf's messages are not resolved, since their fields have numbers and no declared aliases.
std::vector<ReaderSchema> readers_among(const std::vector<LatestSchema>& latest) {
  std::vector<ReaderSchema> readers;
  for (const LatestSchema& each : latest) {
    SchemaText schema = each.version.schema;
    schema.message.clear();
    if (each.version.type != kAvroCodec.messages->registry_type || !kAvroCodec.messages->compile(schema).ok()) continue;
    const auto is_same = [&](const ReaderSchema& other) { return write_fields(other.schema) == write_fields(schema); };
    const auto same = std::ranges::find_if(readers, is_same);
    (same != readers.end() ? *same : readers.emplace_back(ReaderSchema{{}, schema})).topics.push_back(each.topic);
  }
  return readers;
}

// Without key_format=, the keys have the format of their subject, if there is one. Returns their type.
StatusOr<DataType> find_key_format(const ExternalRequest& request, const KafkaExtents& extents,
                                   ReaderSchemas* schemas) {
  const Settings& settings = request.end.settings;
  std::string format = setting_of(settings, "key_format");
  const bool is_named = names_key_format(settings);
  const bool has_registry = !request.end.codec.empty() && !settings.contains("schema");
  const DataType bytes{DataType::Kind::kText};
  if (!settings.contains(kHasKeyFormats) || setting_of(settings, "format") != "envelope" || format == kPlainKeys ||
      (!is_named && !has_registry))
    return bytes;
  StatusOr<std::vector<LatestSchema>> latest = latest_schemas(request, extents, ValueDecoder::Part::kKey);
  if (!is_named && error_id(latest.status()) == ErrorId::kServerDenied) return bytes;
  RS_RETURN_IF_ERROR(latest.status());
  for (const Codec* const codec : all_codecs())
    if (format.empty() && !latest->empty() && codec->messages != nullptr &&
        codec->messages->registry_type == latest->front().version.type)
      format = codec->name;
  if (format.empty() && !is_named) return bytes;
  schemas->key_format = format.empty() ? request.end.codec : format;
  schemas->key_readers = readers_among(*latest);
  const Codec& codec = *find_codec(schemas->key_format);
  std::unique_ptr<MessageSchema> compiled;
  if (settings.contains("key_schema")) {
    RS_ASSIGN_OR_RETURN(pinned, compile_pinned_schema(codec, settings_of_keys(settings), schema_options(settings)));
    compiled = std::move(pinned);
  } else if (latest->size() == 1) {
    compiled = codec.messages->compile(latest->front().version.schema).value_or(nullptr);
  }
  if (compiled == nullptr || compiled->row_type().children.empty()) return DataType();
  return compiled->is_record() ? compiled->row_type() : compiled->row_type().children[0];
}

StatusOr<DataType> expected_row_type(const ExternalRequest& request, const Codec& codec,
                                     const std::vector<LatestSchema>& latest, const KafkaSampler& sample) {
  if (request.end.settings.contains("schema")) {
    RS_ASSIGN_OR_RETURN(compiled,
                        compile_pinned_schema(codec, request.end.settings, schema_options(request.end.settings)));
    return compiled->row_type();
  }
  DataType row_type{DataType::Kind::kStruct};
  for (const auto& [topic, subject, version] : latest) {
    if (version.type != codec.messages->registry_type && request.wants_sample && sample.lines.empty())
      return make_error(ErrorId::kBadSchema, "the subject " + subject + " is " + describe_other_format(version.type));
    const StatusOr<std::unique_ptr<MessageSchema>> compiled = codec.messages->compile(version.schema);
    const bool is_chosen = request.end.settings.contains("message");
    if (compiled.ok())
      widen_type(is_chosen ? (*compiled)->row_type() : (*compiled)->row_type_of(sample.first_payload), &row_type);
    else if (is_chosen)
      return make_error(ErrorId::kBadSchema,
                        "the subject " + subject + ": " + std::string(compiled.status().message()));
  }
  widen_type(sample.row_type, &row_type);
  return row_type;
}

DataType envelope_type(const DataType& key, DataType value, bool names_topic, bool names_record) {
  RS_CHECK(value.kind == DataType::Kind::kStruct, "a value is a row");
  using Kind = DataType::Kind;
  value.name = "value";
  DataType envelope{.kind = Kind::kStruct,
                    .children = {key.named("key"),
                                 {Kind::kText, "key_base64"},
                                 std::move(value),
                                 {Kind::kJson, "headers"},
                                 {Kind::kTimestampUtc, "timestamp"},
                                 {Kind::kText, "topic"},
                                 {Kind::kInt32, "partition"},
                                 {Kind::kInt64, "offset"}}};
  if (!names_topic) std::erase_if(envelope.children, [](const DataType& column) { return column.name == "topic"; });
  if (names_record) envelope.children.push_back({Kind::kText, "record"});
  return envelope;
}
}  // namespace

Status sample_kafka_source(const ExternalRequest& request, const KafkaExtents& extents, ExternalInput* input,
                           ReaderSchemas* schemas) {
  const ExternalEnd& end = request.end;
  std::vector<LatestSchema> latest;
  if (!end.codec.empty()) {
    RS_ASSIGN_OR_RETURN(found, latest_schemas(request, extents, ValueDecoder::Part::kValue));
    latest = std::move(found);
  }
  if (end.settings.contains(kResolvesSchemas)) schemas->readers = readers_among(latest);
  RS_ASSIGN_OR_RETURN(key_type, find_key_format(request, extents, schemas));
  KafkaReading reading{{end.url, encode_kafka_extents(end.url, extents), 0, 1},
                       kafka_line_format(end, current_rules())};
  reading.format.schemas = *schemas;
  RS_CHECK(reading.catalog.is_finite(), "a sample never waits for new messages");
  KafkaSampler sample(request, reading);
  if (request.wants_sample) RS_RETURN_IF_ERROR(sample.read());
  if (end.is_csv && sample.lines.empty() && !sample.first_reason.empty())
    return make_error(ErrorId::kBadMessage, sample.first_reason);
  input->sample = sample.lines;
  if (reading.format.codec == nullptr) return Ok();
  RS_ASSIGN_OR_RETURN(row_type, expected_row_type(request, *reading.format.codec, latest, sample));
  schemas->columns = setting_of(end.settings, kCopiedColumns);
  if (!request.wants_sample || row_type.children.empty()) return Ok();
  if (end.settings.contains(kCopiedTypes)) schemas->columns = schema_text(row_type);
  const bool names_record = end.settings.contains(kHasKeyFormats);
  input->schema = schema_text(reading.format.envelope
                                  ? envelope_type(key_type, row_type, reading.catalog.is_several(), names_record)
                                  : row_type);
  return Ok();
}
}  // namespace rs
