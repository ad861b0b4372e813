#include "connectors/file/file_cursors.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"

namespace rs {
namespace {
constexpr std::string_view kCursorsMark = "FSP2";  // Names the format. Complete or not is the byte after it.
constexpr size_t kFewFiles = 4;                    // For each reader. So few files are not probed.

struct StoredCursor {
  uint32_t file = 0;
  uint64_t offset = 0;
  bool finished = false;
};
struct StoredCursors {
  bool complete = false;
  std::vector<StoredCursor> files = {};
};
template <class Fields>
void fields_of(StoredCursor& cursor, Fields& f) {
  f(cursor.file, cursor.offset, cursor.finished);
}
template <class Fields>
void fields_of(StoredCursors& cursors, Fields& f) {
  f(cursors.complete, cursors.files);
}
}  // namespace

FileCursors::FileCursors(const Graph& graph, size_t readers)
    : graph_(graph), cursors_(graph.files.size()), readers_(readers) {
  RS_CHECK(readers > 0, "an input has a reader");
  for (uint32_t file = 0; file < cursors_.size(); ++file) {
    cursors_[file].finished = graph.files[file].at_start.size == 0;
    if (cursors_[file].finished) continue;
    readers_[reader_of_file(file, readers)].queue.emplace(kNoWatermark, 0, file);
    ++unfinished_;
  }
}

Status FileCursors::restore(std::span<const LoggedSource> records) {
  for (const LoggedSource& logged : records) {
    const std::string_view bytes = logged.record.position;
    StoredCursors stored;
    const auto is_known = [this](const StoredCursor& cursor) { return cursor.file < cursors_.size(); };
    if (!bytes.starts_with(kCursorsMark) || !read_fields(bytes.substr(kCursorsMark.size()), &stored) ||
        !std::ranges::all_of(stored.files, is_known))
      return make_error(ErrorId::kStateDamaged, "could not read the saved positions of the input files");
    for (const StoredCursor& cursor : stored.files) cursors_[cursor.file] = {cursor.offset, cursor.finished};
  }
  unfinished_ = static_cast<size_t>(std::ranges::count(cursors_, false, &Cursor::finished));
  return Ok();
}

// Watermarks and offsets only grow, so the first rank that is up to date is the lowest.
std::optional<uint32_t> FileCursors::choose(const Demand& demand) {
  Reader& reader = readers_[demand.reader % readers_.size()];
  if (!reader.recent.empty()) {
    const Cursor& last = cursors_[reader.recent.back()];
    if (!last.finished && last.offset < reader.turn_end) return reader.recent.back();
  }
  while (!reader.queue.empty()) {
    const Rank known = *reader.queue.begin();
    const uint32_t file = std::get<2>(known);
    if (cursors_[file].finished) {
      reader.queue.erase(reader.queue.begin());
      continue;
    }
    const int64_t watermark = demand.watermark_of ? demand.watermark_of(0, file) : kNoWatermark;
    const Rank present{std::max(watermark, std::get<0>(known)), cursors_[file].offset, file};
    if (present == known) {
      note_use(file, &reader);
      return file;
    }
    reader.queue.erase(reader.queue.begin());
    reader.queue.insert(present);
  }
  return std::nullopt;
}

// A compressed file or a table is scanned from its start whenever it is opened. Reading on to twice the offset then
// keeps the total work linear, however many files take turns.
void FileCursors::note_use(uint32_t file, Reader* reader) const {
  const bool was_open = std::erase(reader->recent, file) > 0;
  const bool rescans = graph_.source.packed || graph_.files[file].records.kind != RecordLayout::Kind::kLines;
  reader->turn_end = rescans && !was_open ? 2 * cursors_[file].offset : 0;
  reader->recent.push_back(file);
  if (reader->recent.size() > open_files_of(graph_)) reader->recent.pop_front();
}

void FileCursors::advance(uint32_t file, uint64_t offset) {
  RS_CHECK(!cursors_[file].finished && offset >= cursors_[file].offset, "a file is read in order");
  cursors_[file].offset = offset;
  changed_.insert(file);
}

void FileCursors::finish(uint32_t file) {
  RS_CHECK(!cursors_[file].finished && unfinished_ > 0, "a file is finished once");
  cursors_[file].finished = true;
  --unfinished_;
  changed_.insert(file);
}

bool FileCursors::is_probe(uint32_t file) const {
  return cursors_[file].offset == 0 && cursors_.size() > kFewFiles * readers_.size();
}

std::string FileCursors::position() {
  StoredCursors stored{.complete = cycle_.next_is_complete(changed_.size(), cursors_.size())};
  const auto add = [&](uint32_t file) { stored.files.push_back({file, offset(file), is_finished(file)}); };
  if (stored.complete) {
    for (uint32_t file = 0; file < cursors_.size(); ++file)
      if (offset(file) > 0 || is_finished(file)) add(file);
  } else {
    std::ranges::for_each(changed_, add);
  }
  changed_.clear();
  return std::string(kCursorsMark) + write_fields(stored);
}

bool FileCursors::is_complete(std::string_view position) {
  return position.size() > kCursorsMark.size() && position[kCursorsMark.size()] != 0;
}
}  // namespace rs
