#include "connectors/mysql/log/log_decoder.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/mysql/packet.h"

namespace rs::mysql {
namespace {
using EntryKind = LogEntry::Kind;

enum EventType : uint8_t {
  kQueryEvent = 2,
  kRotateEvent = 4,
  kFormatEvent = 15,
  kXidEvent = 16,
  kLoadEvent = 18,
  kTableMapEvent = 19,
  kIncidentEvent = 26,
  kHeartbeatEvent = 27,
  kInsertEvent = 30,
  kUpdateEvent = 31,
  kDeleteEvent = 32,
  kGtidEvent = 33,
  kXaPrepareEvent = 38,
  kPartialUpdateEvent = 39,
  kCompressedEvent = 40,
  kTaggedGtidEvent = 42,
};
// These are the end of a file, the context of a statement, the earlier GTIDs, and the views of group replication.
constexpr uint8_t kEventsWithoutRows[] = {3, 5, 9, 11, 13, 14, 17, 28, 29, 35, 36, 37};
constexpr size_t kHeaderBytes = 19, kChecksumBytes = 4, kUuidBytes = 16, kMostKnownMaps = 4096;
constexpr uint16_t kIgnorableFlag = 0x80;
constexpr const char* kLoggedAsStatement =
    "may have been changed by a statement that was not logged with binlog_format=ROW";

bool has_right_checksum(std::string_view event) {
  const size_t size = event.size() - kChecksumBytes;
  return ByteReader(event.substr(size)).fixed<uint32_t>() ==
         crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(event.data()), size);
}

// The lowest bits of its first byte are ones, as many as further bytes follow.
uint64_t take_serialized(ByteReader* in) {
  const auto first = in->fixed<uint8_t>();
  const auto more = static_cast<size_t>(std::countr_one(first));
  const uint64_t rest = take_number(in, more);
  return more == 8 ? rest : rest << (7 - more) | first >> (more + 1);
}

struct SessionSettings {
  uint64_t sql_mode = 0, collation = 0;
};

// The server writes these variables first, and in this order.
SessionSettings take_session_settings(std::string_view bytes) {
  SessionSettings settings;
  for (ByteReader in(bytes); !in.done() && settings.collation == 0;) {
    const auto code = in.fixed<uint8_t>();
    if (code == 1)
      settings.sql_mode = in.fixed<uint64_t>();
    else if (code == 4)
      settings.collation = in.fixed<uint16_t>();
    else
      in.raw(code == 0 || code == 3 ? 4 : code == 6 ? in.fixed<uint8_t>() : in.remaining());
  }
  return settings;
}

bool has_all_bits(std::string_view bits, size_t count) {
  for (size_t i = 0; i < count; ++i)
    if ((bits[i / 8] >> i % 8 & 1) == 0) return false;
  return true;
}
}  // namespace

uint64_t number_of_log_file(std::string_view name) {
  uint64_t number = 0;
  std::from_chars(name.data() + (name.rfind('.') + 1), name.data() + name.size(), number);
  return number;
}

LogDecoder::LogDecoder(Charsets charsets, IsWanted is_wanted, uint64_t generation)
    : charsets_(std::move(charsets)), is_wanted_(std::move(is_wanted)), generation_(generation) {}

Status LogDecoder::damaged() const {
  return make_error(ErrorId::kSourceVanished, absl::StrCat("the binary log has a damaged or unknown event near offset ",
                                                           entry_.place.offset, " of its file ", entry_.place.file));
}

// A description of a file says whether the later events have checksums, and has room for one in any case.
Status LogDecoder::add(std::string_view event) {
  ByteReader header(event);
  header.raw(4);
  const auto type = header.fixed<uint8_t>();
  header.raw(4);
  const auto size = header.fixed<uint32_t>(), end = header.fixed<uint32_t>();
  const auto flags = header.fixed<uint16_t>();
  const size_t tail = type == kFormatEvent ? kChecksumBytes + 1 : has_checksums_ ? kChecksumBytes : 0;
  if (size != event.size() || size < kHeaderBytes + tail) return damaged();
  if (type == kFormatEvent) has_checksums_ = event[size - tail] != 0;
  if (type != kFormatEvent && has_checksums_ && !has_right_checksum(event)) return damaged();
  if (end != 0) entry_.place.offset = end;
  return take_event(type, flags, event.substr(kHeaderBytes, size - kHeaderBytes - tail)) ? Ok() : damaged();
}

bool LogDecoder::take_event(uint8_t type, uint16_t flags, std::string_view body) {
  ByteReader in(body);
  switch (type) {
    case kRotateEvent:
      entry_.place.offset = in.fixed<uint64_t>();
      [[fallthrough]];
    case kHeartbeatEvent:
      entry_.place.file = number_of_log_file(take_rest(&in));
      return in.ok() && report(EntryKind::kProgress);
    case kGtidEvent:
    case kTaggedGtidEvent:
      if (maps_.size() > kMostKnownMaps) maps_.clear();
      return !std::exchange(is_in_transaction_, true) &&
             (type == kGtidEvent ? take_gtid(&in) : take_tagged_gtid(&in)) && in.ok() && entry_.gtid.number > 0 &&
             entry_.gtid.number < kGtidNumberLimit && report(EntryKind::kBegin);
    case kQueryEvent:
      return is_in_transaction_ && take_query(&in);
    case kXidEvent:
    case kXaPrepareEvent:
      has_commit_ = true;
      return is_in_transaction_;
    case kTableMapEvent:
      return take_table_map(&in);
    case kInsertEvent:
    case kUpdateEvent:
    case kDeleteEvent:
    case kPartialUpdateEvent:
      return is_in_transaction_ && take_rows(type, &in);
    case kLoadEvent:
      return is_in_transaction_ && report_unreadable(nullptr, kLoggedAsStatement);
    case kCompressedEvent:
    case kIncidentEvent:
      has_commit_ = is_in_transaction_ && !is_in_block_;
      return report_unreadable(nullptr, type == kIncidentEvent
                                            ? "may have had changes that the server could not log"
                                            : "may have been changed with binlog_transaction_compression");
    default:
      return (type == kFormatEvent || (flags & kIgnorableFlag) != 0 ||
              std::ranges::contains(kEventsWithoutRows, type)) &&
             report(EntryKind::kProgress);
  }
}

// The highest bit of the time on this server says that the time on the first server follows.
bool LogDecoder::take_gtid(ByteReader* in) {
  constexpr size_t kOrderBytes = 17, kTimeBytes = 7;
  in->raw(1);
  const std::string_view uuid = in->raw(kUuidBytes);
  if (!in->ok()) return false;
  entry_.gtid = {uuid_of(uuid), in->fixed<uint64_t>()};
  in->raw(kOrderBytes);
  entry_.commit_micros = take_number(in, kTimeBytes);
  if (entry_.commit_micros >> 55 != 0) entry_.commit_micros = take_number(in, kTimeBytes);
  return true;
}

// After its version, its size and its last required field, the event has numbered fields in ascending order.
bool LogDecoder::take_tagged_gtid(ByteReader* in) {
  constexpr uint64_t kUuidField = 1, kNumberField = 2, kTagField = 3, kTimeField = 6, kFirstTimeField = 7;
  for (int skipped = 0; skipped < 3; ++skipped) take_serialized(in);
  std::string uuid, tag;
  entry_.gtid.number = entry_.commit_micros = 0;
  while (!in->done()) {
    const uint64_t field = take_serialized(in), value = field <= kFirstTimeField ? take_serialized(in) : 0;
    if (field > kFirstTimeField) break;
    if (field == kUuidField) uuid.assign(1, static_cast<char>(value));
    while (field == kUuidField && uuid.size() < kUuidBytes) uuid.push_back(static_cast<char>(take_serialized(in)));
    if (field == kNumberField) entry_.gtid.number = value >> 1;
    if (field == kTagField) tag = in->raw(value);
    if (field == kTimeField || field == kFirstTimeField) entry_.commit_micros = value;
  }
  if (uuid.empty() || (!tag.empty() && !is_gtid_tag(tag))) return false;
  entry_.gtid.source = uuid_of(uuid) + (tag.empty() ? "" : ":" + tag);
  return true;
}

bool LogDecoder::take_query(ByteReader* in) {
  using enum Statement::Kind;
  in->raw(8);
  const auto database_bytes = in->fixed<uint8_t>();
  in->raw(2);
  const SessionSettings settings = take_session_settings(in->raw(in->fixed<uint16_t>()));
  const std::string_view database = in->raw(database_bytes);
  in->raw(1);
  std::string_view text = take_rest(in);
  std::string buffer;
  const auto charset = charsets_.find(settings.collation);
  const bool is_legible = charset != charsets_.end() || settings.collation == kBinaryCollation ||
                          std::ranges::all_of(text, absl::ascii_isascii);
  if (charset != charsets_.end()) text = charset->second->to_utf8(text, &buffer);
  entry_.statement = parse_statement(text, database, settings.sql_mode);
  const Statement& statement = entry_.statement;
  is_in_block_ |= statement.kind == kBegin || statement.kind == kXaBegin || statement.opens_block;
  has_commit_ = !is_in_block_ || statement.kind == kCommit || text == "ROLLBACK";
  if (!in->ok() || statement.kind == kBegin || statement.kind == kCommit || statement.kind == kHarmless)
    return in->ok();
  if (statement.kind == kRollback)
    return !has_wanted_rows_ ||
           report_unreadable(nullptr, "may have had changes that were logged and then rolled back");
  if (!is_legible)
    return report_unreadable(nullptr, "may have been altered in a character set that the job cannot read");
  return statement.kind == kUnknown ? report_unreadable(nullptr, kLoggedAsStatement) : report(EntryKind::kStatement);
}

// The server repeats the description before each statement.
bool LogDecoder::take_table_map(ByteReader* in) {
  KnownMap& known = maps_[take_number(in, 6)];
  in->raw(2);
  const std::string_view bytes = take_rest(in);
  if (bytes.empty() || known.bytes == bytes) return !bytes.empty();
  ByteReader rest(bytes);
  TableName table;
  for (std::string* const name : {&table.schema, &table.name}) {
    *name = take_packed_text(&rest);
    rest.raw(1);
  }
  known = {std::string(bytes)};
  if (!rest.ok() || !is_wanted_(table)) return rest.ok();
  known.map = decode_table_map(std::move(table), take_rest(&rest), charsets_);
  if (known.map) known.map->relation.generation = ++generation_;
  return known.map.has_value();
}

// The event that only ends a statement has an id of all ones, and no rows.
bool LogDecoder::take_rows(uint8_t type, ByteReader* in) {
  using ChangeKind = postgres::StreamMessage::Kind;
  const uint64_t id = take_number(in, 6);
  const auto known = maps_.find(id);
  if (known == maps_.end() || !known->second.map) return known != maps_.end() || id == (uint64_t{1} << 48) - 1;
  const TableMap& map = *known->second.map;
  has_wanted_rows_ = true;
  if (!map.fault.empty()) return report_unreadable(&map.relation, map.fault);
  if (type == kPartialUpdateEvent)
    return report_unreadable(&map.relation, "was changed with binlog_row_value_options=PARTIAL_JSON");
  in->raw(2);
  in->raw(static_cast<uint16_t>(in->fixed<uint16_t>() - 2));
  const uint64_t count = take_packed(in);
  for (int image = 0; image < (type == kUpdateEvent ? 2 : 1); ++image) {
    const std::string_view present = in->raw((count + 7) / 8);
    if (!in->ok() || count != map.columns.size()) return false;
    if (!has_all_bits(present, count))
      return report_unreadable(&map.relation, "was changed while binlog_row_image was not FULL");
  }
  postgres::StreamMessage& change = entry_.change;
  change.kind = type == kInsertEvent   ? ChangeKind::kInsert
                : type == kUpdateEvent ? ChangeKind::kUpdate
                                       : ChangeKind::kDelete;
  change.has_full_identity = true;
  change.old_row.clear();
  change.new_row.clear();
  map_ = &map;
  rows_ = ByteReader(take_rest(in));
  return true;
}

bool LogDecoder::report(EntryKind kind) {
  entry_.kind = kind;
  has_entry_ = true;
  return true;
}

bool LogDecoder::report_unreadable(const Relation* relation, std::string fault) {
  entry_.relation = relation;
  entry_.fault = std::move(fault);
  return report(EntryKind::kUnreadable);
}

StatusOr<const LogEntry*> LogDecoder::next() {
  using ChangeKind = postgres::StreamMessage::Kind;
  if (!rows_.done()) {
    postgres::StreamMessage& change = entry_.change;
    if ((change.kind != ChangeKind::kInsert && !old_image_.decode(*map_, &rows_, &change.old_row)) ||
        (change.kind != ChangeKind::kDelete && !new_image_.decode(*map_, &rows_, &change.new_row)))
      return damaged();
    entry_.kind = EntryKind::kChange;
    entry_.relation = &map_->relation;
    return &entry_;
  }
  if (std::exchange(has_entry_, false)) return &entry_;
  if (!std::exchange(has_commit_, false)) return nullptr;
  is_in_transaction_ = is_in_block_ = has_wanted_rows_ = false;
  entry_.kind = EntryKind::kCommit;
  return &entry_;
}
}  // namespace rs::mysql
