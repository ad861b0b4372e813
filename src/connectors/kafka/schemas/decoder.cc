#include "connectors/kafka/schemas/decoder.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "codecs/field_columns.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/schemas/widen.h"
#include "format/line_limit.h"
#include "format/text/byte_vector.h"

namespace rs {
namespace {
constexpr size_t kMostCachedSchemas = 1000, kMostCachedSchemaBytes = 8u << 20;

Status unframed_message(const KafkaMessage& message) {
  const auto is_apicurio = [](const KafkaHeader& header) { return header.name.starts_with("apicurio.value."); };
  const char* const advice = std::ranges::any_of(message.headers, is_apicurio)
                                 ? "Apicurio's own headers are not supported, so read it with schema=FILE"
                             : message.value->starts_with('{') ? "it looks like JSON, which json: reads"
                                                               : "if its producer uses none, read it with schema=FILE";
  return make_error(ErrorId::kBadMessage, absl::StrCat("a message names no schema of a registry; ", advice));
}
}  // namespace

std::string describe_other_format(const std::string& registry_type) {
  for (const Codec* const codec : all_codecs())
    if (codec->messages != nullptr && codec->messages->registry_type == registry_type)
      return absl::StrCat(std::string(codec->title), ", which needs ", std::string(codec->name), ": before the topic");
  return registry_type == "JSON" ? "JSON, which needs json: before the topic" : "in an unknown format";
}

KafkaMessage key_as_value(const KafkaMessage& message, KafkaHeader* scratch) {
  KafkaMessage key{.value = message.key};
  key.topic = message.topic;
  for (const KafkaHeader& header : message.headers) {
    if (header.name != kKeySchemaIdHeader) continue;
    *scratch = {kSchemaIdHeader, header.value};
    key.headers = {scratch, 1};
  }
  return key;
}

ValueDecoder::ValueDecoder(const KafkaLineFormat& format, Part part, const WriterSchemas& known,
                           std::shared_ptr<SchemaRegistry> registry)
    : part_(part),
      codec_(part == Part::kKey ? *find_codec(format.schemas.key_format) : *format.codec),
      settings_(part == Part::kKey ? settings_of_keys(format.settings) : format.settings),
      topic_(format.topic),
      has_file_(settings_.contains("schema")),
      has_ids_by_topic_(format.has_ids_by_topic),
      readers_(part == Part::kKey ? ReaderSchemas{.readers = format.schemas.key_readers} : format.schemas),
      checks_copy_(!readers_.columns.empty()),
      registry_(std::move(registry)) {
  RS_CHECK(codec_.messages != nullptr, "the parser has checked that the format has messages");
  for (const WriterSchemaPtr& writer : known) entries_[writer->id].writer = writer;
}

Status ValueDecoder::decode(const KafkaMessage& message, std::string* json) {
  if (has_file_) return decode_bare(*message.value, json);
  const std::optional<FramedValue> framed = unframe(message, &scratch_);
  if (!framed) return unframed_message(message);
  RS_RETURN_IF_ERROR(choose(framed->id, message.topic));
  const Status decoded =
      last_->compiled->decode(framed->payload, MessageSchema::Framing::kRegistry, kLargestLineLimitBytes / 2, json);
  if (decoded.ok()) return checks_copy_ ? check_copy(message) : Ok();
  return make_error(ErrorId::kBadMessage,
                    absl::StrCat("a message does not match its ", std::string(codec_.title), " schema ",
                                 schema_id_text(framed->id), ": ", decoded.message()));
}

// Splits and epochs are limited by the bytes of their lines, so a message is not kept if its row may be far larger.
StatusOr<bool> ValueDecoder::keep(const KafkaMessage& message, std::string* line) {
  constexpr size_t kLargestKeptBytes = 16u << 10, kMostGrowth = 32;
  const std::optional<FramedValue> framed = has_file_ ? FramedValue{"", *message.value} : unframe(message, &scratch_);
  if (!framed || framed->payload.size() > kLargestKeptBytes) return false;
  const KeptMessage kept{framed->id, message.topic, {padded_.assign(framed->payload), framed->payload.size()}};
  std::string_view body;
  RS_ASSIGN_OR_RETURN(columns, columns_of(kept, {}, &body));
  if (columns == nullptr) return false;
  columns->begin_batch(1);
  if (!columns->read(&body, 0, nullptr).ok() || !body.empty()) return false;
  if (columns->fixed_bytes() + columns->json_bytes() > kMostGrowth * (framed->payload.size() + 16)) return false;
  put_kept_message(kept, line);
  if (checks_copy_ && !has_file_) RS_RETURN_IF_ERROR(check_copy(message));
  return true;
}

Status ValueDecoder::decode(const KeptMessage& message, std::string* json) {
  RS_RETURN_IF_ERROR(choose(message.id, message.topic));
  return last_->compiled->decode(message.payload, framing(), kLargestLineLimitBytes - 1, json);
}

StatusOr<codecs::FieldColumns*> ValueDecoder::columns_of(const KeptMessage& message, std::span<const JsonPath> paths,
                                                         std::string_view* body) {
  RS_RETURN_IF_ERROR(choose(message.id, message.topic));
  *body = message.payload;
  return last_->compiled->columns_of(body, framing(), paths);
}

Status ValueDecoder::choose(std::string_view id, std::string_view topic) {
  if (!has_file_) {
    const std::string_view last_id = last_ == nullptr ? std::string_view() : last_->writer->id;
    const bool is_last =
        last_ != nullptr && last_id.starts_with(id) && (!has_ids_by_topic_ || last_id.substr(id.size()) == topic);
    return is_last ? Ok() : select(id, topic);
  }
  if (last_ != nullptr) return Ok();
  RS_ASSIGN_OR_RETURN(compiled, compile_pinned_schema(codec_, settings_, schema_options(settings_)));
  last_ = &entries_[""];
  last_->compiled = std::move(compiled);
  return Ok();
}

Status ValueDecoder::decode_bare(std::string_view value, std::string* json) {
  RS_RETURN_IF_ERROR(choose("", ""));
  const Status decoded =
      last_->compiled->decode(value, MessageSchema::Framing::kBare, kLargestLineLimitBytes / 2, json);
  if (decoded.ok()) return Ok();
  return make_error(ErrorId::kBadMessage,
                    absl::StrCat("a message does not match ", settings_.at("schema"), ": ", decoded.message(),
                                 has_schema_prefix(value) ? "; it may name a schema, which needs registry=URL" : ""));
}

DataType ValueDecoder::row_type(const KafkaMessage& message) {
  RS_CHECK(last_ != nullptr, "the message has been decoded");
  if (has_file_) return last_->compiled->row_type();
  return last_->compiled->row_type_of(unframe(message, &scratch_).value().payload);
}

std::string_view ValueDecoder::record_name(const KafkaMessage& message) {
  RS_CHECK(last_ != nullptr, "the message has been decoded");
  if (has_file_) return last_->compiled->name_of(*message.value, MessageSchema::Framing::kBare);
  return last_->compiled->name_of(unframe(message, &scratch_).value().payload, MessageSchema::Framing::kRegistry);
}

// A sink of files knows only the types of the plan, and guesses all others from their spelling.
Status ValueDecoder::check_copy(const KafkaMessage& message) {
  const std::string_view name = record_name(message);
  if (last_->copied.contains(name)) return Ok();
  RS_ASSIGN_OR_RETURN(planned, parse_schema(readers_.columns));
  const DataType declared = parse_schema(setting_of(settings_, kCopiedTypes)).value_or(DataType());
  const DataType own = row_type(message);
  for (const DataType& column : own.children) {
    if (declared.member(column.name) != nullptr || is_planned_or_guessed(column, planned.member(column.name))) continue;
    return make_error(ErrorId::kBadMessage,
                      absl::StrCat("a message has the field `", column.name, "` of the type ", data_type_text(column),
                                   ", which the copy was not planned with and would change; start over with --fresh, "
                                   "and declare it with types= after the sink"));
  }
  last_->copied.emplace(name);
  return Ok();
}

StatusOr<std::unique_ptr<MessageSchema>> ValueDecoder::compile(const SchemaText& writer, std::string_view topic) const {
  SchemaText text = writer;
  text.options = schema_options(settings_);
  RS_ASSIGN_OR_RETURN(compiled, codec_.messages->compile(text));
  const SchemaText* const reader = readers_.reader_of(topic.empty() ? topic_ : topic);
  if (reader != nullptr && (reader->text != writer.text || !writer.imports.empty()))
    RS_RETURN_IF_ERROR(compiled->resolve(*reader));
  return std::move(compiled);
}

Status ValueDecoder::select(std::string_view id, std::string_view topic) {
  last_ = nullptr;
  const std::string key = std::string(id).append(has_ids_by_topic_ ? topic : "");
  auto found = entries_.find(key);
  if (found == entries_.end()) {
    RS_ASSIGN_OR_RETURN(fetched, look_up(id, topic));
    if (registry_ && (entries_.size() >= kMostCachedSchemas || fetched_bytes_ >= kMostCachedSchemaBytes)) {
      entries_.clear();
      fetched_bytes_ = 0;
    }
    if (fetched.writer) fetched_bytes_ += fetched.writer->bytes();
    found = entries_.emplace(key, std::move(fetched)).first;
  }
  Entry& entry = found->second;
  if (!entry.compiled && entry.fault.empty()) {
    RS_CHECK(entry.writer != nullptr, "an entry has a schema or a fault");
    StatusOr<std::unique_ptr<MessageSchema>> compiled = compile(entry.writer->schema, topic);
    if (compiled.ok())
      entry.compiled = *std::move(compiled);
    else
      entry.fault = absl::StrCat("cannot be used: ", compiled.status().message());
  }
  if (!entry.compiled)
    return make_error(ErrorId::kBadMessage, "schema " + schema_id_text(id) + " of a message " + entry.fault);
  last_ = &entry;
  return Ok();
}

// Ids are positive numbers of 31 bits. Registries answer a request for a larger one as they do for a wrong path.
StatusOr<ValueDecoder::Entry> ValueDecoder::look_up(std::string_view id, std::string_view topic) {
  const bool can_exist = id.size() != kSchemaIdBytes || static_cast<uint8_t>(id[1]) < 0x80;
  awaited_.clear();
  const std::string subject =
      (part_ == Part::kKey ? key_subject : value_subject)(settings_, topic.empty() ? topic_ : topic);
  SchemaRegistry::Found found =
      registry_ && can_exist ? registry_->by_id(id, subject) : std::optional<RegisteredSchema>();
  if (error_id(found.status()) == ErrorId::kBadSchema || (!found.ok() && broken(Variant::kKafkaOutageIsUnknownId)))
    return Entry{.fault = "cannot be used: " + report_of(found.status()).message};
  if (!found.ok()) {
    awaited_ = id;
    awaited_topic_ = topic;
    return found.status();
  }
  if (!*found) return Entry{.fault = "is not in the registry"};
  RegisteredSchema& registered = **found;
  if (registered.type != codec_.messages->registry_type)
    return Entry{.fault = "is " + describe_other_format(registered.type)};
  if (!registered.read_rule.empty())
    warning_ = "schema " + schema_id_text(id) + " has the rule " + registered.read_rule +
               ", which the job does not apply; values are read as they are stored";
  std::string key = std::string(id).append(has_ids_by_topic_ ? topic : "");
  return Entry{std::make_shared<const WriterSchema>(WriterSchema{std::move(key), std::move(registered.schema)})};
}

Status ValueDecoder::refresh() {
  std::erase_if(entries_, [](const auto& entry) { return !entry.second.writer && !entry.second.compiled; });
  if (awaited_.empty()) return Ok();
  const Status selected = select(std::exchange(awaited_, ""), std::exchange(awaited_topic_, ""));
  return error_id(selected) == ErrorId::kBadMessage ? Ok() : selected;
}
}  // namespace rs
