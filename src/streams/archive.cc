#include "streams/archive.h"

#include <utility>

#include "base/check.h"

namespace rs::streams {
namespace {
constexpr size_t kMaxDeletions = 64;  // In flight.
}

Archive::Archive(Identity stream, GroupFiles* files, io::Clock* clock, io::Random* random)
    : stream_(std::move(stream)), files_(*files), clock_(*clock), random_(*random) {}

void Archive::load(const Journal& oldest) {
  RS_CHECK(segments_.empty(), "an archive is loaded once");
  const std::vector<DataFile> files = files_.list(data_prefix(stream_.id));
  uint64_t first = oldest.bounds().first;
  for (auto file = files.rbegin(); file != files.rend(); ++file) {
    if (!file->name.segment || file->name.segment->end != first) continue;
    segments_.push_front({file->id, file->name.number, *file->name.segment});
    first = file->name.segment->first;
  }
}

bool Archive::store(const Journal& sealed, bool hurry) {
  if (sealed.bounds().bytes() > 0) {
    if (!writing_) begin_segment(sealed);
    if (writing_) write_pieces(hurry);
    if (!writing_ || !writing_->ended) return false;
    // The table decides, since an earlier owner may have written the same segment.
    const hydfs::FileRow* file = files_.table().find_name(writing_->name, files_.commit());
    if (writing_->writer) writing_->writer->give_up();
    writing_ = nullptr;
    if (file == nullptr) {
      retry_ns_ = clock_.now_ns() + kSecond;
      return false;
    }
    RS_CHECK(segments_.empty() || segments_.back().bounds.end == sealed.bounds().first, "segments leave no gap");
    segments_.push_back({file->id, sealed.number(), sealed.bounds()});
  }
  files_.remove(journal_id(stream_.id, sealed.number()));
  return true;
}

// A segment's id is random: HyDFS buries the id of an upload that is abandoned.
void Archive::begin_segment(const Journal& sealed) {
  if (clock_.now_ns() < retry_ns_ || !files_.room_for_file().ok()) return;
  writing_ = std::make_unique<Writing>();
  writing_->name = data_name({stream_.id, sealed.number(), sealed.bounds()}, stream_.group);
  writing_->ended = files_.table().find_name(writing_->name, files_.commit()) != nullptr;
  if (writing_->ended) return;
  writing_->pieces = sealed.segment();
  const uint64_t high = random_.next();
  const Uuid id = random_uuid(high, random_.next());
  writing_->writer.emplace(
      files_.caller(),
      hydfs::WriterOptions{.name = writing_->name, .file = id, .writer = id, .creates = true, .waits_for_room = false},
      [] {});
}

void Archive::write_pieces(bool hurry) {
  Writing& w = *writing_;
  while (w.added < w.pieces.size() && (hurry || w.writer->under_way() == 0)) {
    w.writer->add(w.pieces[w.added++]);
    if (w.added == w.pieces.size()) w.writer->append({}, "", [&w](const StatusOr<hydfs::Written>&) { w.ended = true; });
  }
}

void Archive::apply_retention(const storage::Retention& retention, uint64_t end) {
  while (!segments_.empty() && files_.calls() < kMaxDeletions) {
    const Bounds& oldest = segments_.front().bounds;
    RS_CHECK(oldest.end <= end, "segments hold committed lines");
    const bool too_old = retention.age_ns > 0 && oldest.newest_ns <= clock_.wall_ns() - retention.age_ns;
    const bool too_large = retention.bytes > 0 && end - oldest.end >= retention.bytes;
    if (!too_old && !too_large) return;
    files_.remove(segments_.front().file);
    segments_.pop_front();
  }
}

void Archive::remove_strays(const Journal& oldest) {
  const uint64_t first_segment = segments_.empty() ? oldest.number() : segments_.front().number;
  for (const DataFile& file : files_.list(data_prefix(stream_.id)))
    if (file.name.number < (file.name.segment ? first_segment : oldest.number()) && files_.calls() < kMaxDeletions)
      files_.remove(file.id);
}
}  // namespace rs::streams
