#include "engine/spill/scratch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
constexpr uint64_t kExtentBytes = 128u << 10;
}  // namespace

Scratch::Holder::Holder(Scratch* scratch) : scratch_(scratch) {
  if (scratch_ == nullptr) return;
  index_ = scratch_->holders_.size();
  scratch_->holders_.push_back(this);
}

Scratch::Holder::~Holder() {
  if (scratch_ == nullptr) return;
  hold(0);
  std::vector<Holder*>& all = scratch_->holders_;
  RS_CHECK(all[index_] == this, "a holder knows its place in the list");
  all[index_] = all.back();
  all[index_]->index_ = index_;
  all.pop_back();
}

void Scratch::Holder::hold(uint64_t bytes) {
  if (scratch_ != nullptr) scratch_->held_ = scratch_->held_ - held_ + bytes;
  held_ = bytes;
}

Scratch::Scratch(ScratchOptions options) : options_(std::move(options)) {
  RS_CHECK(options_.directory != nullptr && !options_.path.empty(), "scratch space lies in a directory");
}

Scratch::~Scratch() { RS_CHECK(holders_.empty() && spilled_ == 0, "a Scratch outlives its holders and files"); }

Status Scratch::make_room() {
  if (has_room(0)) return Ok();
  std::vector<Holder*> largest_first = holders_;
  std::ranges::stable_sort(largest_first, [](const Holder* a, const Holder* b) { return a->held_ > b->held_; });
  // Stopping well below the budget keeps many small holders from spilling one at a time.
  const uint64_t target = options_.state_bytes / 4 * 3;
  // If the excess is memory that cannot be freed, a nearly empty holder would write a tiny run at every call.
  const uint64_t least = options_.state_bytes / 8 / holders_.size();
  for (Holder* holder : largest_first) {
    if (held_ <= target || holder->held_ < least) break;
    has_spilled_state_ = true;
    RS_RETURN_IF_ERROR(holder->spill());
  }
  RS_CHECK(largest_first.size() == holders_.size(), "spilling neither adds nor removes holders");
  return Ok();
}

Status Scratch::failure(const Status& cause) const {
  RS_CHECK(!cause.ok(), "a failure has a cause");
  return make_error(ErrorId::kSpillFailed,
                    absl::StrCat("could not use temporary space in ", options_.path, ": ", cause.message()),
                    {{"next", "free some space there, or raise --memory; `run` also takes --temp-dir"}});
}

// A value is in memory several times while it is merged, and an aggregate's table of it is larger still.
Status Scratch::check_value(uint64_t bytes) const {
  const uint64_t most = std::max<uint64_t>(options_.process_bytes / 8, 16u << 20);
  if (bytes <= most || options_.process_bytes == 0) return Ok();
  return make_error(
      ErrorId::kMemory,
      absl::StrCat("the state of a single key has more than ", most >> 20,
                   " MiB, which is the most that --memory allows for one key"),
      {{"next", "raise --memory, or keep less for each key, such as shorter rows or fewer open sessions"}});
}

StatusOr<uint32_t> Scratch::take_extent() {
  if (file_ == nullptr) {
    StatusOr<std::unique_ptr<io::File>> file = options_.directory->open_temporary(options_.path);
    if (!file.ok()) return failure(file.status());
    file_ = *std::move(file);
  }
  if (free_extents_.empty()) return extents_++;
  const uint32_t extent = free_extents_.back();
  free_extents_.pop_back();
  return extent;
}

void Scratch::release_extents(std::span<const uint32_t> extents) {
  free_extents_.insert(free_extents_.end(), extents.rbegin(), extents.rend());
  RS_CHECK(free_extents_.size() <= extents_, "an extent is released once");
  if (free_extents_.size() < extents_) return;
  file_.reset();
  free_extents_.clear();
  extents_ = 0;
}

ScratchFile::ScratchFile(Scratch* scratch) : scratch_(scratch) { RS_CHECK(scratch_ != nullptr, "a file needs space"); }

ScratchFile::~ScratchFile() {
  scratch_->spilled_ -= size_;
  scratch_->release_extents(extents_);
}

Status ScratchFile::append(std::string_view bytes) {
  while (!bytes.empty()) {
    if (size_ == extents_.size() * kExtentBytes) {
      RS_ASSIGN_OR_RETURN(extent, scratch_->take_extent());
      extents_.push_back(extent);
    }
    const uint64_t within = size_ % kExtentBytes;
    const std::string_view piece = bytes.substr(0, kExtentBytes - within);
    const Status written = scratch_->file_->pwrite(extents_.back() * kExtentBytes + within, piece);
    if (!written.ok()) return scratch_->failure(written);
    size_ += piece.size();
    scratch_->spilled_ += piece.size();
    scratch_->written_ += piece.size();
    bytes.remove_prefix(piece.size());
  }
  return Ok();
}

Status ScratchFile::read(uint64_t offset, std::span<char> to) const {
  RS_CHECK(offset + to.size() <= size_, "only appended bytes are read");
  while (!to.empty()) {
    const uint64_t within = offset % kExtentBytes;
    const StatusOr<io::ReadResult> got =
        scratch_->file_->read(extents_[offset / kExtentBytes] * kExtentBytes + within,
                              to.first(std::min<uint64_t>(to.size(), kExtentBytes - within)));
    if (!got.ok()) return scratch_->failure(got.status());
    if (got->size == 0) return scratch_->failure(absl::DataLossError("a temporary file is shorter than it was"));
    offset += got->size;
    to = to.subspan(got->size);
  }
  return Ok();
}
}  // namespace rs
