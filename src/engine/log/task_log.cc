#include "engine/log/task_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/log/continued_snapshots.h"
#include "format/text/field.h"

namespace rs {
namespace {
constexpr size_t kRecordBytes = 1u << 20;
constexpr uint64_t kMostPendingRecords = 64;
constexpr size_t kReadStepBytes = 16u << 20;
constexpr char kTokenFormat = 1;

void put_inbox(const InboxState& state, std::string* out) {
  RS_CHECK(state.finals.size() == state.digests.size(), "each channel has its flag and its digests");
  put_varint(out, state.last.value);
  put_varint(out, state.finals.size());
  for (size_t in = 0; in < state.finals.size(); ++in) {
    out->push_back(state.finals[in] ? 1 : 0);
    put_varint(out, state.digests[in].size());
    for (const auto& [epoch, digest] : state.digests[in]) {
      put_varint(out, epoch.value);
      put_fixed<uint64_t>(out, digest);
    }
  }
}

InboxState get_inbox(ByteReader* in) {
  InboxState state;
  state.last = Epoch(in->varint());
  uint64_t channels = in->varint();
  for (uint64_t c = 0; c < channels && in->ok(); ++c) {
    state.finals.push_back(in->fixed<uint8_t>() != 0);
    auto& digests = state.digests.emplace_back();
    uint64_t count = in->varint();
    for (uint64_t i = 0; i < count && in->ok(); ++i) {
      Epoch epoch(in->varint());
      digests[epoch] = in->fixed<uint64_t>();
    }
  }
  return state;
}

// It is the last field of its section, and absent in jobs without watermarks.
void put_time(std::optional<TimeRecord> time, std::string* out) {
  if (!time) return;
  for (const int64_t micros : {time->progress.left, time->progress.right, time->progress.epoch_micros})
    put_fixed<int64_t>(out, micros);
  put_varint(out, time->watermarks.size());
  for (const int64_t watermark : time->watermarks) put_fixed<int64_t>(out, watermark);
  put_string(out, time->clocks);
  StructWriter(out).tail(*time, &TimeRecord::statuses, &TimeRecord::timers);
}

std::optional<TimeRecord> get_time(ByteReader* in) {
  if (!in->ok() || in->done()) return std::nullopt;
  TimeRecord time{.progress = {in->fixed<int64_t>(), in->fixed<int64_t>(), in->fixed<int64_t>()}};
  for (uint64_t left = in->varint(); left > 0 && in->ok(); --left) time.watermarks.push_back(in->fixed<int64_t>());
  time.clocks = in->string();
  StructReader(in).tail(time, &TimeRecord::statuses, &TimeRecord::timers);
  return time;
}

std::string encode(const EpochRecord& record) {
  RS_CHECK(record.finals.size() == record.digests.size(), "each channel has its flag and its digest");
  std::string out;
  put_varint(&out, record.epoch.value);
  out.push_back(static_cast<char>((record.final ? 1 : 0) | (record.outputs_from_state ? 2 : 0) |
                                  (record.is_filling ? 4 : 0) | (record.lacks_input ? 8 : 0)));
  put_fixed<int64_t>(&out, record.time_ns);
  put_varint(&out, record.finals.size());
  for (size_t in = 0; in < record.finals.size(); ++in) {
    out.push_back(record.finals[in] ? 1 : 0);
    put_fixed<uint64_t>(&out, record.digests[in]);
  }
  put_varint(&out, record.sections);
  put_varint(&out, record.offset);
  put_varint(&out, record.length);
  put_fixed<uint64_t>(&out, record.digest);
  put_varint(&out, record.tuples);
  put_time(record.time, &out);
  return out;
}

EpochRecord get_epoch(ByteReader* in) {
  EpochRecord record;
  record.epoch = Epoch(in->varint());
  const auto flags = in->fixed<uint8_t>();
  record.final = (flags & 1) != 0;
  record.outputs_from_state = (flags & 2) != 0;
  record.is_filling = (flags & 4) != 0;
  record.lacks_input = (flags & 8) != 0;
  record.time_ns = in->fixed<int64_t>();
  uint64_t channels = in->varint();
  for (uint64_t c = 0; c < channels && in->ok(); ++c) {
    record.finals.push_back(in->fixed<uint8_t>() != 0);
    record.digests.push_back(in->fixed<uint64_t>());
  }
  record.sections = in->varint();
  record.offset = in->varint();
  record.length = in->varint();
  record.digest = in->fixed<uint64_t>();
  record.tuples = in->varint();
  record.time = get_time(in);
  return record;
}

// A source without a position writes five zero bytes, as released versions did. No position is shorter.
constexpr std::string_view kNoPosition("\0\0\0\0\0", kMinPositionBytes);

std::string encode(const SourceRecord& record) {
  RS_CHECK(record.position.empty() || record.position.size() >= kMinPositionBytes, "a position fills its field");
  std::string out;
  put_varint(&out, record.epoch.value);
  put_fixed<int64_t>(&out, record.time_ns);
  put_varint(&out, record.shares.size());
  for (const SourceShare& share : record.shares) {
    out.push_back(share.final ? 1 : 0);
    put_varint(&out, share.splits.size());
    for (const Split& split : share.splits) encode_split(split, &out);
  }
  return out.append(record.position.empty() ? kNoPosition : record.position);
}

SourceRecord get_source(ByteReader* in) {
  SourceRecord record;
  record.epoch = Epoch(in->varint());
  record.time_ns = in->fixed<int64_t>();
  uint64_t shares = in->varint();
  for (uint64_t s = 0; s < shares && in->ok(); ++s) {
    SourceShare& share = record.shares.emplace_back();
    share.final = in->fixed<uint8_t>() != 0;
    uint64_t splits = in->varint();
    for (uint64_t i = 0; i < splits && in->ok(); ++i) share.splits.push_back(decode_split(in));
  }
  const std::string_view position = in->raw(std::max(in->remaining(), kNoPosition.size()));
  if (position != kNoPosition) record.position = position;
  return record;
}

std::string encode_filters(const SourceRecord& record) {
  std::string out;
  put_varint(&out, record.filters.size());
  for (const OutputFilter& filter : record.filters) {
    put_varint(&out, filter.output);
    put_varint(&out, filter.logged_in.value);
    out.push_back(filter.logged_in == record.epoch ? 1 : 0);
    if (filter.logged_in == record.epoch) filter.keys->write(&out);
  }
  return out;
}

// A filter without its keys has those of the previous record. Returns nothing if the bytes are malformed.
std::optional<std::vector<OutputFilter>> get_filters(ByteReader* in, const std::vector<LoggedSource>& earlier) {
  std::vector<OutputFilter> filters;
  for (uint64_t count = in->varint(); count > 0 && in->ok(); --count) {
    OutputFilter& filter = filters.emplace_back();
    filter.output = static_cast<uint32_t>(in->varint());
    filter.logged_in = Epoch(in->varint());
    if (in->fixed<uint8_t>() != 0) {
      filter.keys = KeySet::read(in);
      if (filter.keys == nullptr) return std::nullopt;
    } else if (!earlier.empty()) {
      for (const OutputFilter& known : earlier.back().record.filters)
        if (known.output == filter.output && known.logged_in == filter.logged_in) filter.keys = known.keys;
    }
  }
  return filters;
}
}  // namespace

TimeProgress furthest(const TimeProgress& a, const TimeProgress& b) {
  return {std::max(a.left, b.left), std::max(a.right, b.right), std::max(a.epoch_micros, b.epoch_micros)};
}

std::string encode_token(const TokenRecord& record) {
  std::string token(1, kTokenFormat);
  put_varint(&token, record.tuples);
  put_inbox(record.inbox, &token);
  if (record.part.chunks == 0) return token;
  put_varint(&token, record.part.chunks);
  put_fixed(&token, record.part.digest);
  return token;
}

StatusOr<TokenRecord> decode_token(std::string_view token) {
  ByteReader in(token);
  const auto format = in.fixed<uint8_t>();
  TokenRecord record{in.varint(), get_inbox(&in)};
  const bool has_part = !in.done();
  if (has_part) record.part = {in.varint(), in.fixed<uint64_t>()};
  if (in.ok() && in.done() && format == kTokenFormat && has_part == (record.part.chunks > 0)) return record;
  return make_error(ErrorId::kStateDamaged, "the token of the last epoch in an output cannot be read");
}

void SectionWriter::section(Section kind, std::string_view body) {
  ++sections_;
  if (body.size() <= kRecordBytes) return put(kind, body);
  std::string part;
  for (uint64_t number = 0; body.size() > kRecordBytes; ++number) {
    part.clear();
    put_varint(&part, number);
    put(Section::kPart, part.append(body.substr(0, kRecordBytes)));
    body.remove_prefix(kRecordBytes);
  }
  part.assign(1, static_cast<char>(kind));
  put(Section::kRest, part.append(body));
}

// Long sections seldom come alone, and a record that grew by doubling would copy them again.
void SectionWriter::put(Section kind, std::string_view body, std::string_view head) {
  constexpr size_t kLongSectionBytes = size_t{128} << 10;
  if (record_.size() + head.size() + body.size() + 16 > kRecordBytes && !record_.empty()) end();
  if (body.size() >= kLongSectionBytes) record_.reserve(kRecordBytes - 64);
  record_.push_back(static_cast<char>(kind));
  put_varint(&record_, head.size() + body.size());
  record_.append(head).append(body);
  RS_CHECK(record_.size() <= kMaxRecordBytes, "a longer body goes in parts");
}

uint64_t SectionWriter::end() {
  if (!record_.empty()) {
    written_bytes_ += record_.size();
    last_ = log_->append(std::move(record_));
    if (first_ == 0) first_ = last_;
    record_ = {};
  }
  return last_;
}

bool SectionWriter::is_congested(uint64_t buffer_bytes) const {
  if (buffer_bytes == UINT64_MAX) return false;
  const uint64_t records = std::clamp<uint64_t>(buffer_bytes / kRecordBytes, 1, kMostPendingRecords);
  return last_ >= log_->durable_end() + records;
}

void SectionWriter::begin() {
  section(Section::kBegin, {});
  sections_ = 0;
}
void SectionWriter::state(std::string_view payload) { section(Section::kState, payload); }
void SectionWriter::output(size_t out, const Chunk& chunk) {
  std::string body;
  put_varint(&body, out);
  encode_chunk_head(chunk, &body);
  if (body.size() + chunk.payload->size() > kRecordBytes) return section(Section::kOutput, body.append(*chunk.payload));
  ++sections_;
  put(Section::kOutput, *chunk.payload, body);
}
void SectionWriter::bytes(std::string_view bytes) { section(Section::kBytes, bytes); }
void SectionWriter::commit(EpochRecord record) {
  record.sections = sections_;
  section(Section::kCommit, encode(record));
}
void SectionWriter::source(const SourceRecord& record) {
  if (record.clocks.empty() && record.filters.empty()) return section(Section::kSource, encode(record));
  std::string body = record.filters.empty() ? "" : encode_filters(record);
  put_string(&body, record.clocks);
  section(record.filters.empty() ? Section::kTimedSource : Section::kFilteredSource, body.append(encode(record)));
}
void SectionWriter::counted(const CountedRecord& record) {
  std::string body;
  put_varint(&body, record.epoch.value);
  put_varint(&body, record.tuples);
  put_varint(&body, record.bytes);
  for (const CountedRecord::Input& input : record.inputs)
    for (const uint64_t number : {input.generation, input.tuples}) put_varint(&body, number);
  section(Section::kCounted, body);
}
void SectionWriter::snapshot_begin() {
  section(Section::kSnapshotBegin, {});
  groups_ = hash_ = 0;
}
void SectionWriter::group(KeyGroup group, std::string_view payload) {
  std::string body;
  put_varint(&body, group.value);
  body.append(payload);
  ++groups_;
  hash_ += hash64(body);
  section(Section::kGroup, body);
}
void SectionWriter::continued(const std::optional<MemberIds>& members) {
  section(Section::kContinued, encode_continued(members));
}
void SectionWriter::snapshot(SnapshotRecord record) {
  std::string body;
  put_varint(&body, record.epoch.value);
  put_varint(&body, record.incarnation.value);
  put_varint(&body, groups_);
  put_fixed<uint64_t>(&body, hash_);
  put_inbox(record.inbox, &body);
  put_time(record.time, &body);
  section(Section::kSnapshot, body);
}
void SectionWriter::synced(const SyncedRecord& record) {
  std::string body;
  put_varint(&body, record.offset);
  put_varint(&body, record.tuples);
  put_inbox(record.inbox, &body);
  section(Section::kSynced, body);
}
void SectionWriter::final(const FinalRecord& record) {
  std::string body;
  put_string(&body, record.temporary);
  put_varint(&body, record.inode);
  put_varint(&body, record.length);
  put_fixed<uint64_t>(&body, record.digest);
  section(Section::kFinal, body);
}
void SectionWriter::finished() { section(Section::kFinished, {}); }
void SectionWriter::seal(const SealRecord& record) {
  std::string body;
  for (const uint64_t number : {record.first.value, record.last.value, record.sequence, record.object_bytes})
    put_varint(&body, number);
  put_fixed<uint64_t>(&body, record.digest);
  section(Section::kSeal, body);
}
void SectionWriter::rejected(const RejectedRecord& record) {
  std::string body;
  put_varint(&body, record.epoch.value);
  for (const RejectedRecord::Row& row : record.rows) {
    put_fixed<uint64_t>(&body, row.chunk);
    for (const uint64_t number : {row.copy, row.begin, row.size}) put_varint(&body, number);
    put_string(&body, row.text);
  }
  section(Section::kRejected, body);
}

// The record of a log that was read last. Its sections are usually needed one after the other.
struct LastRecord {
  StoredPtr stored;
  std::shared_ptr<const std::string> bytes;
};

namespace {
class RecordSlice final : public StoredBytes {
 public:
  RecordSlice(StoredPtr record, size_t offset, size_t size, std::shared_ptr<LastRecord> last)
      : StoredBytes(size), record_(std::move(record)), offset_(offset), last_(std::move(last)) {}
  StatusOr<std::shared_ptr<const std::string>> read() const override {
    if (last_->stored != record_) {
      RS_ASSIGN_OR_RETURN(bytes, record_->read());
      *last_ = {record_, bytes};
    }
    RS_CHECK(offset_ + size() <= last_->bytes->size(), "a record does not change");
    return std::make_shared<const std::string>(*last_->bytes, offset_, size());
  }

 private:
  const StoredPtr record_;
  const size_t offset_;
  const std::shared_ptr<LastRecord> last_;
};
}  // namespace

class HistoryReader::Sections {
 public:
  Status read(const LogRecord& record, std::string_view bytes) {
    record_ = record.stored;
    record_bytes_ = bytes;
    ByteReader in(bytes);
    while (!in.done()) {
      auto kind = static_cast<Section>(in.fixed<uint8_t>());
      std::string_view body = in.string();
      if (!in.ok() || !take_any(kind, body, record.position)) {
        return make_error(
            ErrorId::kStateDamaged,
            absl::StrCat("record ", record.position, " of a task log has a valid checksum, but cannot be read"));
      }
    }
    return Ok();
  }
  bool lacks_state() const { return continued_.lacks_state(); }
  TaskHistory take_history() { return std::move(history_); }

 private:
  // A body that was joined from parts lies in no record, and stays in memory.
  StoredPtr keep(std::string_view payload) const {
    if (!record_ || !lies_in(payload, record_bytes_)) return stored_in_memory(std::string(payload));
    const auto offset = static_cast<size_t>(payload.data() - record_bytes_.data());
    return std::make_shared<RecordSlice>(record_, offset, payload.size(), last_record_);
  }

  // Parts without their rest are what a crash left.
  bool take_any(Section kind, std::string_view body, uint64_t position) {
    if (kind == Section::kPart) {
      ByteReader in(body);
      const uint64_t number = in.varint();
      if (number == 0) parts_.clear(), parts_position_ = position;
      parts_.emplace_back(in.raw(in.remaining()));
      return in.ok() && number + 1 == parts_.size();
    }
    const std::vector<std::string> parts = std::exchange(parts_, {});
    if (kind != Section::kRest) return take(kind, body, position);
    if (parts.empty() || body.empty()) return false;
    std::string whole;
    for (const std::string& part : parts) whole += part;
    return take(static_cast<Section>(body[0]), whole.append(body.substr(1)), parts_position_);
  }

  bool take(Section kind, std::string_view body, uint64_t position) {
    ByteReader in(body);
    switch (kind) {
      case Section::kBegin:
        open_ = LoggedEpoch{.position = position}, sections_ = 0;
        return true;
      case Section::kState:
        open_.states.push_back(keep(body)), ++sections_;
        return true;
      case Section::kBytes:
        open_.bytes.push_back(keep(body)), ++sections_;
        return true;
      case Section::kOutput: {
        size_t out = in.varint();
        Chunk chunk;
        ++sections_;
        if (!decode_chunk(&in, &chunk) || !in.done()) return false;
        if (record_) {  // The payload is the end of the body.
          chunk.stored = keep(body.substr(body.size() - chunk.bytes()));
          chunk.payload = nullptr;
        }
        open_.outputs.emplace_back(out, std::move(chunk));
        return true;
      }
      case Section::kCommit: {
        open_.record = get_epoch(&in);
        bool whole = in.ok() && in.done() && open_.record.sections == sections_;
        if (whole) history_.epochs.push_back(std::move(open_));
        open_ = {};
        return whole;
      }
      case Section::kSource:
        history_.sources.push_back({get_source(&in), position});
        return in.ok() && in.done();
      case Section::kFilteredSource:
      case Section::kTimedSource: {
        std::optional<std::vector<OutputFilter>> filters =
            kind == Section::kFilteredSource ? get_filters(&in, history_.sources) : std::vector<OutputFilter>();
        if (!filters) return false;
        const std::string_view clocks = in.string();
        history_.sources.push_back({get_source(&in), position});
        history_.sources.back().record.clocks = clocks;
        history_.sources.back().record.filters = *std::move(filters);
        return in.ok() && in.done();
      }
      default:
        return take_mark(kind, body, position);
    }
  }

  bool take_mark(Section kind, std::string_view body, uint64_t position) {
    ByteReader in(body);
    switch (kind) {
      case Section::kSnapshotBegin:
        snapshot_ = LoggedSnapshot{.position = position}, hash_ = 0;
        continued_.begin_snapshot();
        return true;
      case Section::kContinued:
        return continued_.take_section(body);
      case Section::kGroup: {
        hash_ += hash64(body);
        in.varint();
        snapshot_.groups.push_back(keep(in.raw(in.remaining())));
        return in.ok();
      }
      case Section::kSnapshot: {
        SnapshotRecord& record = snapshot_.record;
        record.epoch = Epoch(in.varint());
        record.incarnation = Incarnation(in.varint());
        record.groups = in.varint();
        record.hash = in.fixed<uint64_t>();
        record.inbox = get_inbox(&in);
        record.time = get_time(&in);
        bool whole = in.ok() && in.done() && record.groups == snapshot_.groups.size() && record.hash == hash_;
        if (whole) continued_.add(std::move(snapshot_), &history_);
        snapshot_ = {};
        return whole;
      }
      case Section::kSynced:
        take_synced({in.varint(), in.varint(), get_inbox(&in)});
        return in.ok() && in.done();
      case Section::kRejected:
        take_rejected(&in, position);
        return in.ok();
      case Section::kFinal: {
        FinalRecord record;
        record.temporary = in.string();
        record.inode = in.varint();
        record.length = in.varint();
        record.digest = in.fixed<uint64_t>();
        history_.final = std::move(record);
        ++sections_;
        return in.ok() && in.done();
      }
      case Section::kFinished:
        history_.finished = true;
        return true;
      case Section::kSeal:
        history_.seal = {Epoch(in.varint()), Epoch(in.varint()), in.varint(), in.varint(), in.fixed<uint64_t>()};
        return in.ok() && in.done();
      case Section::kCounted: {
        CountedRecord record{Epoch(in.varint()), in.varint(), in.varint()};
        while (in.ok() && !in.done()) record.inputs.push_back({in.varint(), in.varint()});
        history_.counted = std::move(record);
        return in.ok() && in.done();
      }
      default:
        return false;
    }
  }

  // A quarantine that has gained a channel may have gone back, so the records from before that are void (E21).
  void take_synced(SyncedRecord record) {
    const size_t channels = record.inbox.finals.size();
    std::erase_if(history_.epochs, [&](const LoggedEpoch& logged) { return logged.record.finals.size() < channels; });
    if (history_.synced && history_.synced->inbox.finals.size() < channels) history_.finished = false;
    history_.synced = std::move(record);
  }

  void take_rejected(ByteReader* in, uint64_t position) {
    RejectedRecord record{Epoch(in->varint())};
    while (in->ok() && !in->done())
      record.rows.push_back(
          {in->fixed<uint64_t>(), in->varint(), in->varint(), in->varint(), std::string(in->string())});
    LoggedRejected& logged = history_.rejected.try_emplace(record.epoch, LoggedRejected{{}, position}).first->second;
    logged.record = std::move(record);
  }

  StoredPtr record_;  // The record that is being read, if it is on disk.
  std::string_view record_bytes_;
  const std::shared_ptr<LastRecord> last_record_ = std::make_shared<LastRecord>();
  std::vector<std::string> parts_;
  uint64_t parts_position_ = 0;  // of the record that holds the first one
  TaskHistory history_;
  LoggedEpoch open_;
  LoggedSnapshot snapshot_;
  ContinuedSnapshots continued_;
  uint64_t sections_ = 0, hash_ = 0;
};

const TimeRecord* last_time(const TaskHistory& history) {
  const auto& snapshot = history.snapshot;
  if (!history.epochs.empty() && (!snapshot || history.epochs.back().record.epoch > snapshot->record.epoch)) {
    const std::optional<TimeRecord>& time = history.epochs.back().record.time;
    return time ? &*time : nullptr;
  }
  return snapshot && snapshot->record.time ? &*snapshot->record.time : nullptr;
}

HistoryReader::HistoryReader(LogContents contents)
    : contents_(std::move(contents)), sections_(std::make_unique<Sections>()) {}

HistoryReader::~HistoryReader() = default;

StatusOr<bool> HistoryReader::step() {
  for (size_t bytes = 0; next_ < contents_.records.size() && bytes < kReadStepBytes; ++next_) {
    const LogRecord record = std::move(contents_.records[next_]);  // This frees it once it has been read.
    if (!record.stored) {
      bytes += record.bytes.size();
      RS_RETURN_IF_ERROR(sections_->read(record, record.bytes));
      continue;
    }
    RS_ASSIGN_OR_RETURN(from_disk, record.stored->read());
    bytes += from_disk->size();
    RS_RETURN_IF_ERROR(sections_->read(record, *from_disk));
  }
  if (next_ < contents_.records.size()) return false;
  if (sections_->lacks_state())
    return make_error(ErrorId::kStateDamaged,
                      "the log of a task continues that of an earlier layout, which is missing");
  return true;
}

TaskHistory HistoryReader::take() {
  RS_CHECK(next_ == contents_.records.size(), "the log has been read to its end");
  return sections_->take_history();
}

StatusOr<TaskHistory> read_history(LogContents contents) {
  HistoryReader reader(std::move(contents));
  for (;;) {
    RS_ASSIGN_OR_RETURN(done, reader.step());
    if (done) return reader.take();
  }
}
}  // namespace rs
