#include "operators/window/stored_groups.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"

namespace rs::window {
namespace {
constexpr std::string_view kReferenceMark = "\xff\xff\xff\xff\x7f";  // No accumulator has this number.
}  // namespace

StoredGroups::StoredGroups(const TimedSpec& spec, Scratch* scratch)
    : scratch_(scratch),
      most_bytes_(scratch == nullptr ? UINT64_MAX : std::max<uint64_t>(scratch->state_bytes() / 16, 1024)),
      merger_(spec, scratch) {}

StoredGroups::File StoredGroups::file_of(std::string_view parts) const {
  const auto found = parts.starts_with(kReferenceMark) ? files_.find(parts) : files_.end();
  return found != files_.end() ? found->second : nullptr;
}

void StoredGroups::release(std::string_view parts) {
  if (file_of(parts) != nullptr) files_.erase(files_.find(parts));
}

bool StoredGroups::chooses(size_t appended_bytes) {
  if (scratch_ == nullptr) return false;
  if (appended_bytes < bytes_until_choice_) {
    bytes_until_choice_ -= appended_bytes;
    return false;
  }
  random_ = random_ * 6364136223846793005U + 1442695040888963407U;
  bytes_until_choice_ = (random_ >> 16U) % (most_bytes_ / 8);
  return true;
}

Status StoredGroups::read_parts(const ScratchFile& file, uint64_t* offset) {
  read_.resize(sizeof(uint32_t));
  RS_RETURN_IF_ERROR(file.read(*offset, read_));
  read_.resize(ByteReader(read_).fixed<uint32_t>());
  *offset += sizeof(uint32_t) + read_.size();
  return file.read(*offset - read_.size(), read_);
}

Status StoredGroups::merge(std::string_view parts) {
  const File file = file_of(parts);
  if (file == nullptr) return merger_.merge(parts);
  for (uint64_t offset = 0; offset < file->size();) {
    RS_RETURN_IF_ERROR(read_parts(*file, &offset));
    RS_RETURN_IF_ERROR(merger_.merge(read_));
  }
  return Ok();
}

// The files of a group are merged when they have doubled, so each byte is written a few times.
StatusOr<StoredGroups::Parts> StoredGroups::compact(Parts parts) {
  uint64_t file_bytes = 0, largest = 0;
  for (const std::string_view piece : files_.empty() ? Parts() : parts) {
    const File file = file_of(piece);
    file_bytes += file != nullptr ? file->size() : 0;
    largest = std::max(largest, file != nullptr ? file->size() : 0);
  }
  const bool keeps_files = file_bytes < 2 * largest;
  compacted_.clear();
  merger_.begin();
  for (const std::string_view piece : parts) {
    if (keeps_files && file_of(piece) != nullptr) {
      compacted_.emplace_back(files_.find(piece)->first);
    } else {
      RS_RETURN_IF_ERROR(merge(piece));
      release(piece);
    }
  }
  has_whole_group_ = !keeps_files;
  const Parts merged = merger_.has_spilled() ? Parts() : merger_.parts();
  uint64_t bytes = 0;
  for (const std::string_view piece : merged) bytes += piece.size();
  if (merger_.has_spilled() || bytes > most_bytes_)
    RS_RETURN_IF_ERROR(write_file());
  else
    compacted_.insert(compacted_.end(), merged.begin(), merged.end());
  return Parts(compacted_);
}

Status StoredGroups::write_file() {
  const auto file = std::make_shared<ScratchFile>(scratch_);
  RS_RETURN_IF_ERROR(merger_.visit_parts([&](std::string_view parts) {
    read_.clear();
    put_fixed(&read_, static_cast<uint32_t>(parts.size()));
    return file->append(read_.append(parts));
  }));
  compacted_.emplace_back(files_.emplace(absl::StrCat(std::string(kReferenceMark), next_file_++), file).first->first);
  return Ok();
}

StatusOr<StoredGroups::Parts> StoredGroups::rows_of_compacted(std::string_view key) {
  return has_whole_group_ ? merger_.rows(key) : rows(key, compacted_);
}

StatusOr<StoredGroups::Parts> StoredGroups::rows(std::string_view key, Parts parts) {
  merger_.begin();
  for (const std::string_view piece : parts) RS_RETURN_IF_ERROR(merge(piece));
  return merger_.rows(key);
}

void StoredGroups::visit(const TimedEntry& entry, const Visit& visit) {
  File file = file_of(entry.parts);
  if (file == nullptr) return visit(entry);
  unvisited_.push_back({std::string(entry.key), entry.interval, std::move(file)});
}

StatusOr<bool> StoredGroups::visit_step(const Visit& visit) {
  constexpr size_t kVisitedBytes = size_t{256} << 10U;
  for (size_t bytes = 0; bytes < kVisitedBytes && has_unvisited(); bytes += read_.size()) {
    Unvisited& next = unvisited_.front();
    RS_RETURN_IF_ERROR(read_parts(*next.file, &next.offset));
    visit({next.key, next.interval, read_});
    if (next.offset == next.file->size()) unvisited_.pop_front();
  }
  return !has_unvisited();
}

StatusOr<bool> StoredGroups::scan_step(const std::function<StatusOr<bool>()>& scan_step, const Visit& visit) {
  if (!has_scanned_) {
    RS_ASSIGN_OR_RETURN(scanned, scan_step());
    if (!scanned) return false;
  }
  RS_ASSIGN_OR_RETURN(done, visit_step(visit));
  has_scanned_ = !done;
  return done;
}

StoredGroups::Parts parts_of_list(std::string_view list, std::vector<std::string_view>* buffer) {
  buffer->clear();
  for (ByteReader in(list); !in.done();) {
    buffer->push_back(in.string());
    RS_CHECK(in.ok(), "this process has written the value");
  }
  return *buffer;
}

std::string_view list_of_parts(StoredGroups::Parts parts, std::string* buffer) {
  buffer->clear();
  for (const std::string_view piece : parts) put_string(buffer, piece);
  return *buffer;
}
}  // namespace rs::window
