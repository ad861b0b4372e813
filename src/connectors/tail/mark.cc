#include "connectors/tail/mark.h"

#include <algorithm>

#include "base/bytes.h"

namespace rs {
namespace {
constexpr uint64_t kHasSkipped = 4;  // Added to the stage if TailMark::skipped follows it.

void encode_mark(const TailMark& mark, std::string* out) {
  put_varint(out, mark.number);
  put_varint(out, static_cast<uint64_t>(mark.stage) | (mark.skipped > 0 ? kHasSkipped : 0));
  if (mark.skipped > 0) put_varint(out, mark.skipped);
  put_string(out, mark.path);
  put_fixed<int64_t>(out, mark.mtime_ns);
  for (const uint64_t number : {mark.inode, mark.start, mark.read, mark.size}) put_varint(out, number);
  for (const uint32_t bytes : {mark.head_bytes, mark.anchor_bytes}) put_varint(out, bytes);
  for (const uint32_t crc : {mark.head_crc, mark.start_crc, mark.anchor_crc}) put_fixed<uint32_t>(out, crc);
  put_varint(out, mark.last_lines.size());
  for (const uint32_t crc : mark.last_lines) put_fixed<uint32_t>(out, crc);
}

TailMark decode_mark(ByteReader* in) {
  TailMark mark;
  mark.number = static_cast<uint32_t>(in->varint());
  const uint64_t stage = in->varint();
  mark.stage = std::min(static_cast<TailMark::Stage>(stage & ~kHasSkipped), TailMark::Stage::kContinued);
  if ((stage & kHasSkipped) != 0) mark.skipped = in->varint();
  mark.path = in->string();
  mark.mtime_ns = in->fixed<int64_t>();
  for (uint64_t* number : {&mark.inode, &mark.start, &mark.read, &mark.size}) *number = in->varint();
  for (uint32_t* bytes : {&mark.head_bytes, &mark.anchor_bytes}) *bytes = static_cast<uint32_t>(in->varint());
  for (uint32_t* crc : {&mark.head_crc, &mark.start_crc, &mark.anchor_crc}) *crc = in->fixed<uint32_t>();
  for (uint64_t left = in->varint(); left > 0 && in->ok(); --left) mark.last_lines.push_back(in->fixed<uint32_t>());
  return mark;
}

TailMark decode_former_mark(ByteReader* in) {
  const auto number = static_cast<uint32_t>(in->varint());
  TailMark mark{.number = number, .inode = in->varint()};
  mark.head_bytes = static_cast<uint32_t>(in->varint());
  mark.head_crc = in->fixed<uint32_t>();
  mark.start_crc = in->fixed<uint32_t>();
  mark.mtime_ns = in->fixed<int64_t>();
  return mark;
}

void encode_tail_record(const TailRecord& record, std::string* out) {
  out->push_back(record.whole ? 1 : 0);
  put_fixed<int64_t>(out, record.searched_ns);
  put_varint(out, record.logs.size());
  for (const LogMark& log : record.logs) {
    for (const std::string* path : {&log.name, &log.target, &log.old_folder}) put_string(out, *path);
    put_fixed<int64_t>(out, log.floor_ns);
    put_varint(out, log.files.size());
    for (const TailMark& mark : log.files) encode_mark(mark, out);
  }
  put_varint(out, record.texts.size());
  for (const auto& [split, text] : record.texts) {
    put_varint(out, split);
    put_string(out, text);
  }
  if (!record.abandoned_log.empty()) put_string(out, record.abandoned_log);
}

TailRecord decode_tail_record(ByteReader* in) {
  TailRecord record;
  record.whole = in->fixed<uint8_t>() != 0;
  record.searched_ns = in->fixed<int64_t>();
  for (uint64_t logs = in->varint(); logs > 0 && in->ok(); --logs) {
    LogMark& log = record.logs.emplace_back();
    for (std::string* path : {&log.name, &log.target, &log.old_folder}) *path = in->string();
    log.floor_ns = in->fixed<int64_t>();
    for (uint64_t files = in->varint(); files > 0 && in->ok(); --files) log.files.push_back(decode_mark(in));
  }
  for (uint64_t texts = in->varint(); texts > 0 && in->ok(); --texts) {
    const uint64_t split = in->varint();
    record.texts[split] = in->string();
  }
  if (in->ok() && !in->done()) record.abandoned_log = in->string();
  return record;
}

// Four unused bytes, and a count of zero former marks.
constexpr std::string_view kPositionHead("\0\0\0\0\0", 5);
}  // namespace

std::string encode_tail_position(const TailRecord& record) {
  std::string bytes(kPositionHead);
  encode_tail_record(record, &bytes);
  return bytes;
}

std::optional<TailPosition> decode_tail_position(std::string_view bytes) {
  TailPosition position;
  if (bytes.empty()) return position;
  ByteReader in(bytes);
  in.fixed<uint32_t>();
  for (uint64_t marks = in.varint(); marks > 0 && in.ok(); --marks)
    position.former_marks.push_back(decode_former_mark(&in));
  if (in.ok() && !in.done()) position.record = decode_tail_record(&in);
  if (!in.ok() || !in.done()) return std::nullopt;
  return position;
}

bool is_whole_tail_position(std::string_view bytes) {
  return !bytes.starts_with(kPositionHead) || bytes.size() == kPositionHead.size() || bytes[kPositionHead.size()] != 0;
}
}  // namespace rs
