#include "streams/records.h"

#include <algorithm>
#include <map>

#include "base/bytes.h"
#include "base/check.h"
#include "base/fields.h"

namespace rs::streams {
namespace {
constexpr char kFormatVersion = 1;

template <class Value>
std::string encode_with_version(Value& value) {
  std::string bytes(1, kFormatVersion);
  StructWriter writer(&bytes);
  writer(value);
  return bytes;
}

template <class Value>
std::optional<Value> decode_with_version(std::string_view bytes) {
  Value value;
  if (!bytes.starts_with(kFormatVersion) || !read_fields(bytes.substr(1), &value)) return std::nullopt;
  return value;
}
}  // namespace

// Lists the fields of a struct in the order of the format. The structs of the storage protocol are spelled out, so that
// a change of the protocol does not change what is stored.
#define RS_STREAM_FIELDS(Type, ...)                     \
  template <class Fields>                               \
  void fields_of([[maybe_unused]] Type& m, Fields& f) { \
    f(__VA_ARGS__);                                     \
  }
RS_STREAM_FIELDS(Receipt, m.digest, m.offset, m.bytes, m.lines)
RS_STREAM_FIELDS(WriterRow, m.writer.id, m.writer.epoch, m.temporary, m.closed, m.active_ns, m.sequence, m.receipt,
                 m.label, m.token)
RS_STREAM_FIELDS(KeyRow, m.key, m.time_ns, m.receipt)
RS_STREAM_FIELDS(PartitionRow, m.label, m.last_append_ns, m.watermark_ns)
RS_STREAM_FIELDS(Checkpoint, m.end, m.end_line, m.time_ns, m.retention.age_ns, m.retention.bytes, m.writers, m.keys,
                 m.uploads, m.partitions)
RS_STREAM_FIELDS(WriterOpened, m.time_ns, m.writer.id, m.writer.epoch, m.label, m.temporary)
RS_STREAM_FIELDS(WriterClosed, m.time_ns, m.writer.id, m.writer.epoch)
RS_STREAM_FIELDS(LogRun, m.log, m.bytes)
RS_STREAM_FIELDS(Lines, m.time_ns, m.bytes, m.lines, m.digest, m.writer, m.sequence, m.token, m.key, m.upload, m.label,
                 m.watermark_ns, m.runs)
RS_STREAM_FIELDS(RetentionSet, m.retention.age_ns, m.retention.bytes)
RS_STREAM_FIELDS(Seal)
RS_STREAM_FIELDS(IndexRow, m.offset, m.time_ns, m.label, m.log, m.watermark_ns)
RS_STREAM_FIELDS(Index, m.names, m.rows)
#undef RS_STREAM_FIELDS

template <class Fields>
void fields_of(Definition& m, Fields& f) {
  f(m.name, m.id, m.retention.age_ns, m.retention.bytes);
  f.tail(m, &Definition::partitions);
}

std::optional<uint64_t> Index::offset_at(int64_t time_ns) const {
  const auto row = std::ranges::lower_bound(rows, time_ns, {}, &IndexRow::time_ns);
  return row == rows.end() ? std::nullopt : std::optional(row->offset);
}

void Index::fill_page(uint64_t offset, uint64_t end, storage::IndexPage* page) const {
  constexpr size_t kPageBytes = storage::kMaxListingBytes / 4, kRunBytes = 32;
  RS_CHECK(offset < end && page->runs.empty(), "a page is filled once, with at least one byte");
  std::map<uint32_t, uint32_t> positions;  // In the page's names.
  size_t bytes = 0;
  const auto position_of = [&](uint32_t name) {
    const auto [entry, is_new] = positions.try_emplace(name, static_cast<uint32_t>(page->names.size()));
    if (is_new) bytes += page->names.emplace_back(names[name]).size();
    return entry->second;
  };
  auto row = std::ranges::upper_bound(rows, offset, {}, &IndexRow::offset);
  if (row == rows.begin()) return;
  for (--row; row != rows.end() && offset < end && bytes < kPageBytes; ++row) {
    const uint64_t upto = std::next(row) == rows.end() ? end : std::min(end, std::next(row)->offset);
    if (upto == offset) continue;  // The append held only a watermark.
    if (row->watermark_ns) page->watermarks_ns.emplace_back(page->runs.size(), *row->watermark_ns);
    page->runs.push_back({upto - offset, row->time_ns, position_of(row->label), position_of(row->log)});
    bytes += kRunBytes;
    offset = upto;
  }
}

bool runs_cover(const std::vector<LogRun>& runs, uint64_t bytes) {
  for (const LogRun& run : runs) {
    if (run.bytes > bytes) return false;
    bytes -= run.bytes;
  }
  return runs.empty() || bytes == 0;
}

std::string encode_definition(Definition definition) { return encode_with_version(definition); }
std::string encode_index(Index index) { return encode_with_version(index); }

std::string encode_record(Record record) {
  const auto* lines = std::get_if<Lines>(&record);
  RS_CHECK(lines == nullptr || runs_cover(lines->runs, lines->bytes), "only a record that can be read is written");
  std::string bytes;
  put_string(&bytes, encode_with_version(record));
  return bytes;
}

std::optional<Definition> decode_definition(std::string_view bytes) { return decode_with_version<Definition>(bytes); }

std::optional<Index> decode_index(std::string_view bytes) {
  std::optional<Index> index = decode_with_version<Index>(bytes);
  if (!index) return std::nullopt;
  const auto has_names = [&](const IndexRow& row) { return std::max(row.label, row.log) < index->names.size(); };
  const bool valid = std::ranges::all_of(index->rows, has_names) &&
                     std::ranges::is_sorted(index->rows, {}, &IndexRow::offset) &&
                     std::ranges::is_sorted(index->rows, {}, &IndexRow::time_ns);
  if (!valid) return std::nullopt;
  return index;
}

std::optional<Record> take_record(std::string_view* journal, std::string_view* text) {
  ByteReader in(*journal);
  std::optional<Record> record = decode_with_version<Record>(in.string());
  const Lines* lines = record ? std::get_if<Lines>(&*record) : nullptr;
  *text = in.raw(lines == nullptr ? 0 : lines->bytes);
  if (!in.ok() || (lines != nullptr && !runs_cover(lines->runs, lines->bytes))) return std::nullopt;
  journal->remove_prefix(journal->size() - in.remaining());
  return record;
}
}  // namespace rs::streams
