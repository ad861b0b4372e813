#include "connectors/kafka/message_maker.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/message_types.h"
#include "connectors/capture/event_lines.h"
#include "connectors/kafka/schemas/framing.h"
#include "connectors/kafka/schemas/settings.h"
#include "connectors/kafka/stored.h"
#include "format/table/cells.h"
#include "format/text/field.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr std::string_view kKeyOfOnlyRow = "row";  // That of a changing result without a key.

std::optional<uint32_t> key_field_number(const std::string& column, std::string_view csv_header, char separator) {
  if (csv_header.ends_with('\n')) csv_header.remove_suffix(1);
  const std::vector<std::string> names = split_cells(csv_header, {separator});
  if (const auto found = std::ranges::find(names, column); found != names.end())
    return static_cast<uint32_t>(found - names.begin() + 1);
  uint32_t number = 0;
  return absl::SimpleAtoi(column, &number) && number > 0 ? std::optional(number) : std::nullopt;
}

// Different lists of values give different keys: null is a pair of quotes, and a text that could be taken for null or
// for several values is quoted as in CSV.
void put_key_part(std::optional<std::string_view> part, std::string* key) {
  if (part && !part->starts_with('"') && part->find('\t') == std::string_view::npos) {
    key->append(*part);
    return;
  }
  key->push_back('"');
  for (const char byte : part.value_or("")) key->append(byte == '"' ? 2 : 1, byte);
  key->push_back('"');
}
}  // namespace

JsonPath path_of_column(const std::string& column) {
  JsonPath path;
  for (const absl::string_view name : absl::StrSplit(column, '.')) path.push_back({.name = std::string(name)});
  return path;
}

bool replays_partitions(const Settings& sink) { return setting_of(sink, postgres::kEventReplay) == "partition"; }

// Without key=, the key of `by` keeps the results for one key in one partition, in order. A compacted topic keeps only
// the last message of a key, so there the window belongs to it.
StatusOr<std::unique_ptr<KafkaMessageMaker>> KafkaMessageMaker::for_sink(const Settings& settings,
                                                                         const SinkContent& content,
                                                                         bool is_compacted) {
  RS_ASSIGN_OR_RETURN(shape, decode_table_shape(content.table_shape));
  if (shape.has_signs) return for_table(settings, shape);
  const std::string given = settings.contains("key") ? settings.at("key") : "";
  const bool envelope = settings.contains("format") && settings.at("format") == "envelope";
  if (envelope && !given.empty())
    return make_error(ErrorId::kBadValue, "key= cannot be used with format=envelope",
                      {{"next", "put the key into the envelope's member of that name"}});
  if (const auto cells = settings.find("cells"); cells != settings.end()) {
    if (content.format == SinkContent::Format::kLines && !given.empty() && given != "none")
      return create({.format = SinkContent::Format::kCsv}, false, absl::StrSplit(given, ','), cells->second[0]);
    return make_error(ErrorId::kBadValue, "cells= needs plain lines and key=N,...",
                      {{"next", "remove cells=; after a csv: or json: sink, key= can name columns"}});
  }
  if (envelope || given == "none") return create(content, envelope, {});
  const char separator = settings.contains(kKafkaSeparator) ? settings.at(kKafkaSeparator)[0] : ',';
  if (!given.empty()) {
    RS_ASSIGN_OR_RETURN(keyed, create(content, false, absl::StrSplit(given, ','), separator));
    keyed->replays_partitions_ = replays_partitions(settings);
    return std::move(keyed);
  }
  RS_ASSIGN_OR_RETURN(maker, create(content, false, shape.key));
  const auto is_window = [&](size_t part) {
    return shape.key[part] == "window_start" || shape.key[part] == "window_end";
  };
  if (!is_compacted) std::erase_if(maker->parts_, is_window);
  return std::move(maker);
}

// The planner has applied key=. The names are those of members, even if they have dots.
StatusOr<std::unique_ptr<KafkaMessageMaker>> KafkaMessageMaker::for_table(const Settings& settings,
                                                                          const TableShape& shape) {
  for (const auto& [name, value] : settings)
    if ((name == "key" && value == "none") || (name == "format" && value == "envelope") || name == "cells")
      return make_error(ErrorId::kBadSink, name + "=" + value + " cannot be used for rows that change",
                        {{"why", "each row needs a key of its own, under which a tombstone deletes it"},
                         {"next", "remove that setting, or add changes=weights to write each change as a message"}});
  auto maker = std::make_unique<KafkaMessageMaker>();
  maker->has_signs_ = true;
  maker->key_columns_ = shape.key;
  maker->include_window();
  std::vector<JsonPath> paths;
  for (const std::string& column : shape.key) paths.push_back({{.name = column}});
  if (!paths.empty()) maker->json_.emplace(std::move(paths));
  return maker;
}

void KafkaMessageMaker::include_window() {
  parts_.resize(key_columns_.size());
  std::iota(parts_.begin(), parts_.end(), 0);
}

std::vector<std::string> KafkaMessageMaker::key() const {
  std::vector<std::string> key;
  key.reserve(parts_.size() + 1);
  for (const size_t part : parts_) key.push_back(key_columns_[part]);
  if (is_csv_ && !key.empty()) key.emplace_back(1, separator_);
  return key;
}

StatusOr<std::unique_ptr<KafkaMessageMaker>> KafkaMessageMaker::create(const SinkContent& content, bool envelope,
                                                                       const std::vector<std::string>& key,
                                                                       char separator) {
  auto maker = std::make_unique<KafkaMessageMaker>();
  if (envelope) maker->envelopes_.emplace();
  maker->key_columns_ = key;
  maker->include_window();
  maker->separator_ = separator;
  maker->is_csv_ = content.format == SinkContent::Format::kCsv;
  std::vector<JsonPath> paths;
  for (const std::string& column : key) {
    if (content.format == SinkContent::Format::kJson) {
      paths.push_back(path_of_column(column));
    } else if (const std::optional<uint32_t> number = key_field_number(column, content.header, separator)) {
      maker->key_columns_[maker->fields_.size()] = std::to_string(*number);
      maker->fields_.push_back(*number);
    } else {
      return make_error(
          ErrorId::kNoColumn, "key=" + column + ": the result has no such column",
          {{"next", maker->is_csv_ ? "name a column of the result, or give its number"
                                   : "write json: before the sink, or number a field between tabs: key=1"}});
    }
  }
  if (!paths.empty()) maker->json_.emplace(std::move(paths));
  return maker;
}

StatusOr<std::span<const KafkaMessage>> KafkaMessageMaker::make(std::string_view lines) {
  RS_CHECK(lines.empty() || lines.back() == '\n', "a sink receives whole lines");
  messages_.clear();
  store_.texts.clear();
  store_.headers.clear();
  Status status;
  for_each_line(lines, [&](std::string_view line) {
    if (!writes_keys() && !encoder_) return messages_.push_back({.value = line});
    if (!status.ok()) return;
    status = add(line);
    if (status.ok()) return;
    ErrorReport report = report_of(status);
    report.details.insert(report.details.begin(), {"tuple", shown_line(line)});
    status = make_error(report.row->id, report.message, report.details);
  });
  RS_RETURN_IF_ERROR(status);
  return std::span<const KafkaMessage>(messages_);
}

Status KafkaMessageMaker::add(std::string_view line) {
  RS_CHECK(!has_signs_ || line.starts_with('+') || line.starts_with('-'), "a change has a sign");
  const bool is_deletion = has_signs_ && line[0] == '-';
  if (has_signs_) line.remove_prefix(1);
  RS_ASSIGN_OR_RETURN(message, envelopes_ ? envelopes_->read(line, &store_) : KafkaMessage{.value = line});
  if (const std::optional<std::string> row = key_encoder_ ? key_row(line) : std::nullopt) {
    RS_RETURN_IF_ERROR(encode(key_encoder_.get(), *row, &message.key));
    remove_header(kKeySchemaIdHeader, &message);
  } else if (!envelopes_ && writes_keys()) {
    RS_ASSIGN_OR_RETURN(key, key_of(line));
    message.key = key;
  }
  if (is_deletion) message.value.reset();
  if (replays_partitions_ && postgres::empties_table(line)) message.destination = kAllPartitions;
  if (encoder_ && message.value) {
    RS_RETURN_IF_ERROR(encode(encoder_.get(), *message.value, &message.value));
    remove_header(kSchemaIdHeader, &message);
  }
  messages_.push_back(message);
  return Ok();
}

Status KafkaMessageMaker::encode(ValueEncoder* encoder, std::string_view row, std::optional<std::string_view>* to) {
  value_.clear();
  RS_RETURN_IF_ERROR(encoder->encode(row, &value_));
  *to = store_.texts.emplace_back(value_);
  return Ok();
}

// A header that was copied from the input would name the wrong schema.
void KafkaMessageMaker::remove_header(std::string_view name, KafkaMessage* message) {
  if (message->headers.empty()) return;
  std::vector<KafkaHeader>& headers = store_.headers.back();
  RS_CHECK(headers.data() == message->headers.data(), "the store has the headers of the last envelope");
  std::erase_if(headers, [name](const KafkaHeader& header) { return header.name == name; });
  message->headers = headers;
}

// Returns the key as an object, or nothing if the line has no key to encode.
std::optional<std::string> KafkaMessageMaker::key_row(std::string_view line) {
  if (json_ && !json_->scan(line)) return std::nullopt;
  if (envelopes_) {
    const JsonSpan& key = json_.value().found(0);
    if (key.kind == JsonSpan::Kind::kObject) return std::string(key.in(line));
    if (key.kind <= JsonSpan::Kind::kNull || !encodes_all_keys_) return std::nullopt;
    return R"({"value":)" + std::string(key.in(line)) + "}";
  }
  std::string row = "{";
  for (const size_t part : parts_) {
    const JsonSpan& value = json_.value().found(part);
    row.append(row.size() == 1 ? "" : ",").append(codecs::quoted_json(key_columns_[part])).append(":");
    row.append(value.kind == JsonSpan::Kind::kAbsent ? "null" : value.in(line));
  }
  return row + "}";
}

// The schema of a key cannot gain the window later, so an encoded key has it from the start.
Status KafkaMessageMaker::open_encoders(const ExternalEnd& end, const SinkContent& content,
                                        const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(values, ValueEncoder::for_sink(end, content, access));
  encoder_ = std::move(values);
  RS_ASSIGN_OR_RETURN(keys, ValueEncoder::for_keys(end, content, access, key_columns_));
  key_encoder_ = std::move(keys);
  if (!key_encoder_) return Ok();
  include_window();
  if (!writes_keys())
    return make_error(ErrorId::kBadValue, "the keys have a format, but the results have no key",
                      {{"next", "add key=COLUMN,... after the sink"}});
  encodes_all_keys_ = names_key_format(end.settings);
  if (envelopes_) json_.emplace(std::vector<JsonPath>{{{.name = "key"}}});
  return Ok();
}

std::vector<ValueEncoder*> KafkaMessageMaker::encoders() const {
  std::vector<ValueEncoder*> all = {encoder_.get(), key_encoder_.get()};
  std::erase(all, nullptr);
  return all;
}

bool KafkaMessageMaker::has_schemas() const { return std::ranges::all_of(encoders(), &ValueEncoder::has_schema); }

StatusOr<bool> KafkaMessageMaker::choose_schemas() {
  for (ValueEncoder* const encoder : encoders()) {
    RS_ASSIGN_OR_RETURN(is_new, encoder->choose_schema());
    has_new_schema_ |= is_new;
  }
  return std::exchange(has_new_schema_, false);
}

void KafkaMessageMaker::observe(std::string_view lines) {
  RS_CHECK(encoder_ || key_encoder_, "only a schema depends on the rows");
  MessageStore store;
  for_each_line(lines, [&](std::string_view line) {
    const bool is_deletion = has_signs_ && line.starts_with('-');
    if (has_signs_) line = line.substr(1);
    if (const std::optional<std::string> row = key_encoder_ ? key_row(line) : std::nullopt) key_encoder_->observe(*row);
    if (is_deletion || !encoder_) return;
    const StatusOr<KafkaMessage> message = envelopes_ ? envelopes_->read(line, &store) : KafkaMessage{.value = line};
    if (message.ok() && message->value) encoder_->observe(*message->value);
  });
}

// The values of several columns are joined by tabs. A tombstone needs a key, so with signs a single value is spelled
// like one of several.
StatusOr<std::optional<std::string_view>> KafkaMessageMaker::key_of(std::string_view line) {
  if (json_ && !json_->scan(line))
    return make_error(ErrorId::kKafkaRejected, "a result has no key, because it is not JSON: " + json_->fault());
  if (parts_.empty()) return std::optional(kKeyOfOnlyRow);
  if (parts_.size() == 1 && !has_signs_) return key_part(line, parts_[0]);
  std::string& key = store_.texts.emplace_back();
  for (const size_t part : parts_) {
    if (part != parts_[0]) key.push_back('\t');
    put_key_part(key_part(line, part), &key);
  }
  return std::optional<std::string_view>(key);
}

std::optional<std::string_view> KafkaMessageMaker::key_part(std::string_view line, size_t index) {
  if (json_) return json_value_bytes(json_->found(index), line, &store_);
  if (!is_csv_) return tsv_field(line, fields_[index]);
  CellReader cells(line, {separator_});
  std::string& scratch = store_.texts.emplace_back();
  std::string_view cell;
  for (uint32_t number = 0; number < fields_[index]; ++number)
    if (!cells.next(&scratch, &cell)) return std::nullopt;
  return cell;
}
}  // namespace rs
