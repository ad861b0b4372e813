#include "embedded/state_record.h"

#include "base/bytes.h"
#include "base/check.h"
#include "base/fields.h"
#include "base/hash.h"

namespace rs {
namespace {
constexpr uint32_t kMaxCores = 1u << 16;
constexpr uint8_t kEmitChanges = 1, kNoChain = 2, kFinalValues = 4, kPackedInput = 8, kQuarantines = 16, kLayout = 32,
                  kTextRules = 64, kKeysOfWords = 128;
// A second byte of options, near the end of the record.
constexpr uint8_t kQuarantineAdded = 1, kLineLimit = 2, kRowRules = 4, kTableOptions = 8, kJoinedInputs = 16,
                  kKeepsLateRows = 32, kExactEnds = 64, kStoredPlan = 128;

bool uses_cluster(const StateJob& record) {
  return !record.source_config.empty() || !record.sink_config.empty() ||
         (!record.files.empty() && record.files[0].id != Uuid());
}

uint8_t late_options(const StateJob& record) {
  // tidy-allow(revisions): It encodes the flags.
  const int rules = (record.former_tables ? 0 : kRowRules) | (record.former_ends ? 0 : kExactEnds);
  return rules | (record.quarantine_added ? kQuarantineAdded : 0) | (record.largest_line_limit != 0 ? kLineLimit : 0) |
         (record.table.empty() ? 0 : kTableOptions) | (record.joined.empty() ? 0 : kJoinedInputs) |
         (record.keeps_late_rows ? kKeepsLateRows : 0) | (record.plan.empty() ? 0 : kStoredPlan);
}

void put_files(std::string* body, const std::vector<InputFile>& files) {
  put_varint(body, files.size());
  for (const InputFile& file : files) {
    put_string(body, file.path);
    put_varint(body, file.at_start.inode);
    put_varint(body, file.at_start.size);
    put_fixed<int64_t>(body, file.at_start.mtime_ns);
    put_varint(body, file.head_bytes);
    put_fixed<uint32_t>(body, file.head_crc);
  }
}

bool take_files(ByteReader* in, std::vector<InputFile>* files) {
  for (uint64_t left = in->varint(); left > 0 && in->ok(); --left) {
    InputFile& file = files->emplace_back();
    file.path = in->string();
    file.at_start.type = io::FileStat::Type::kRegular;
    file.at_start.inode = in->varint();
    file.at_start.size = in->varint();
    file.at_start.mtime_ns = in->fixed<int64_t>();
    const uint64_t head = in->varint();
    if (head > UINT32_MAX) return false;
    file.head_bytes = static_cast<uint32_t>(head);
    file.head_crc = in->fixed<uint32_t>();
  }
  return true;
}

void put_table(std::string* body, const std::map<std::string, std::string>& table) {
  put_varint(body, table.size());
  for (const auto& [name, value] : table) {
    put_string(body, name);
    put_string(body, value);
  }
}

// Returns false unless the names are in ascending order, as put_table() writes them.
bool take_table(ByteReader* in, std::map<std::string, std::string>* table) {
  for (uint64_t left = in->varint(); left > 0 && in->ok(); --left) {
    const std::string name(in->string());
    if (!table->empty() && name <= table->rbegin()->first) return false;
    (*table)[name] = in->string();
  }
  return true;
}

void put_joined(std::string* body, const StateInput& input) {
  put_files(body, input.files);
  for (const InputFile& file : input.files) put_uuid(body, file.id);
  body->push_back(input.packed ? 1 : 0);
  put_string(body, input.config);
  put_table(body, input.table);
}

bool take_joined(ByteReader* in, StateInput* input) {
  if (!take_files(in, &input->files)) return false;
  for (InputFile& file : input->files) file.id = take_uuid(in);
  const auto packed = in->fixed<uint8_t>();
  input->packed = packed != 0;
  input->config = in->string();
  return take_table(in, &input->table) && packed <= 1;
}

void put_plan(std::string* body, const StateJob& record) {
  put_string(body, record.plan);
  put_varint(body, record.sink_log);
  put_varint(body, record.branches.size());
  for (StateSink sink : record.branches)
    StructWriter{body}(sink.id, sink.identity, sink.path, sink.config, sink.final_values, sink.log);
}

bool take_plan(ByteReader* in, StateJob* record) {
  StructReader reader(in);
  reader(record->plan, record->sink_log);
  for (uint64_t left = in->varint(); left > 0 && reader.ok(); --left) {
    StateSink& sink = record->branches.emplace_back();
    reader(sink.id, sink.identity, sink.path, sink.config, sink.final_values, sink.log);
  }
  if (!reader.ok() || in->done()) return reader.ok();
  record->query = in->string();
  return !record->query.empty();
}

// Returns false unless the bytes are what encode() writes.
bool take_late_options(ByteReader* in, StateJob* record) {
  const auto options = in->fixed<uint8_t>();
  record->quarantine_added = (options & kQuarantineAdded) != 0;
  record->former_tables = (options & kRowRules) == 0;
  if ((options & kLineLimit) != 0) record->largest_line_limit = in->varint();
  if ((options & kTableOptions) != 0 && !take_table(in, &record->table)) return false;
  for (uint64_t left = (options & kJoinedInputs) != 0 ? in->varint() : 0; left > 0 && in->ok(); --left)
    if (!take_joined(in, &record->joined.emplace_back())) return false;
  if ((options & kStoredPlan) != 0 && !take_plan(in, record)) return false;
  record->keeps_late_rows = (options & kKeepsLateRows) != 0;
  record->former_ends = (options & kExactEnds) == 0;
  if (record->quarantine_added && record->quarantine.empty()) return false;
  return options != 0 && options == late_options(*record);
}

std::string sealed(const std::string& body) {
  std::string bytes(kRecordMark);
  put_fixed<uint32_t>(&bytes, crc32c(body));
  return bytes + body;
}

std::optional<std::string_view> opened(std::string_view bytes) {
  ByteReader in(bytes);
  const std::string_view mark = in.raw(kRecordMark.size());
  const auto checksum = in.fixed<uint32_t>();
  const std::string_view body = in.raw(in.remaining());
  if (!in.ok() || mark != kRecordMark || checksum != crc32c(body)) return std::nullopt;
  return body;
}
}  // namespace

StateJob::InputFields StateJob::input(size_t number) {
  if (number == 0) return {files, packed, source_config, table};
  RS_CHECK(number <= joined.size(), "the job has this input");
  StateInput& further = joined[number - 1];
  return {further.files, further.packed, further.config, further.table};
}

StateInput StateJob::copy_of_input(size_t number) const {
  return number == 0 ? StateInput{files, packed, source_config, table} : joined.at(number - 1);
}

void StateJob::set_input(size_t number, StateInput value) {
  const InputFields fields = input(number);
  std::tie(fields.files, fields.packed, fields.config, fields.table) =
      std::tuple(std::move(value.files), value.packed, std::move(value.config), std::move(value.table));
}

std::vector<StateSink> StateJob::sinks() const {
  std::vector<StateSink> all = branches;
  all.push_back({.path = sink_path, .config = sink_config, .final_values = final_values, .log = sink_log});
  return all;
}

std::string encode(const StateJob& record) {
  std::string body;
  put_fixed<uint64_t>(&body, record.job_id);
  put_string(&body, record.identity);
  put_string(&body, record.line);
  put_string(&body, record.sink_path);
  put_varint(&body, record.cores);
  body.push_back(static_cast<char>((record.emit_changes ? kEmitChanges : 0) | (record.no_chain ? kNoChain : 0) |
                                   (record.final_values ? kFinalValues : 0) | (record.packed ? kPackedInput : 0) |
                                   (record.quarantine.empty() ? 0 : kQuarantines) | (record.layout > 0 ? kLayout : 0) |
                                   // tidy-allow(revisions): It encodes the flag.
                                   (record.former_text_rules ? 0 : kTextRules) |
                                   (record.keys_of_words ? kKeysOfWords : 0)));
  if (!record.quarantine.empty()) {
    put_string(&body, record.quarantine);
    put_varint(&body, record.max_line_bytes);
  }
  if (record.layout > 0) {
    put_varint(&body, record.layout);
    put_varint(&body, record.sources);
  }
  put_files(&body, record.files);
  if (uses_cluster(record) || late_options(record) != 0) {
    put_string(&body, record.source_config);
    put_string(&body, record.sink_config);
    for (const InputFile& file : record.files) put_uuid(&body, file.id);
  }
  if (late_options(record) != 0) body.push_back(static_cast<char>(late_options(record)));
  if (record.largest_line_limit != 0) put_varint(&body, record.largest_line_limit);
  if (!record.table.empty()) put_table(&body, record.table);
  if (!record.joined.empty()) put_varint(&body, record.joined.size());
  for (const StateInput& input : record.joined) put_joined(&body, input);
  if (!record.plan.empty()) put_plan(&body, record);
  if (!record.plan.empty() && !record.query.empty()) put_string(&body, record.query);
  return sealed(body);
}

std::string encode(const FinishedRecord& record) {
  std::string body;
  put_varint(&body, record.tuples_in);
  put_varint(&body, record.tuples_out);
  put_varint(&body, record.bytes_in);
  put_varint(&body, record.quarantined);
  return sealed(body);
}

std::string encode(const OutputRecord& record) {
  std::string body;
  put_varint(&body, record.inode);
  return sealed(body);
}

std::optional<StateJob> decode_state_job(std::string_view bytes) {
  const std::optional<std::string_view> body = opened(bytes);
  if (!body) return std::nullopt;
  ByteReader in(*body);
  StateJob record{.former_tables = true, .former_ends = true};
  record.job_id = in.fixed<uint64_t>();
  record.identity = in.string();
  record.line = in.string();
  record.sink_path = in.string();
  const uint64_t cores = in.varint();
  if (cores == 0 || cores > kMaxCores) return std::nullopt;
  record.cores = static_cast<uint32_t>(cores);
  const auto flags = in.fixed<uint8_t>();
  record.keys_of_words = (flags & kKeysOfWords) != 0;
  if (record.keys_of_words && (flags & kTextRules) == 0) return std::nullopt;
  record.emit_changes = (flags & kEmitChanges) != 0;
  record.no_chain = (flags & kNoChain) != 0;
  record.final_values = (flags & kFinalValues) != 0;
  record.former_text_rules = (flags & kTextRules) == 0;
  record.packed = (flags & kPackedInput) != 0;
  if ((flags & kQuarantines) != 0) {
    record.quarantine = in.string();
    record.max_line_bytes = in.varint();
    if (record.quarantine.empty()) return std::nullopt;
  }
  if ((flags & kLayout) != 0) {
    const uint64_t layout = in.varint(), sources = in.varint();
    if (layout == 0 || layout > UINT32_MAX || sources == 0 || sources > UINT32_MAX) return std::nullopt;
    record.layout = static_cast<uint32_t>(layout);
    record.sources = static_cast<uint32_t>(sources);
  }
  if (!take_files(&in, &record.files)) return std::nullopt;
  if (in.ok() && !in.done()) {
    record.source_config = in.string();
    record.sink_config = in.string();
    for (InputFile& file : record.files) file.id = take_uuid(&in);
    if (!(in.done() ? uses_cluster(record) : take_late_options(&in, &record))) return std::nullopt;
  }
  if (!in.ok() || !in.done()) return std::nullopt;
  return record;
}

std::optional<FinishedRecord> decode_finished(std::string_view bytes) {
  const std::optional<std::string_view> body = opened(bytes);
  if (!body) return std::nullopt;
  ByteReader in(*body);
  FinishedRecord record;
  record.tuples_in = in.varint();
  record.tuples_out = in.varint();
  record.bytes_in = in.varint();
  record.quarantined = in.varint();
  if (!in.ok() || !in.done()) return std::nullopt;
  return record;
}

std::optional<OutputRecord> decode_output(std::string_view bytes) {
  const std::optional<std::string_view> body = opened(bytes);
  if (!body) return std::nullopt;
  ByteReader in(*body);
  OutputRecord record;
  record.inode = in.varint();
  if (!in.ok() || !in.done()) return std::nullopt;
  return record;
}
}  // namespace rs
