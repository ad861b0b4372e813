#include "node/storage/replica_places.h"

#include <algorithm>

#include "base/check.h"
#include "streams/names.h"

namespace rs {
namespace {
constexpr size_t kMostPlaces = 128;  // Later reads of the task will need those after the first few.

// A file that holds the bytes from `begin` to `end` of a target, starting at its own first byte.
struct Holder {
  const hydfs::FileRow* file = nullptr;
  uint64_t begin = 0, end = 0;
};

Holder find_holder(hydfs::Replica& replica, const storage::Read& read) {
  const hydfs::LogIndex shown = replica.shown();
  if (read.target.kind == storage::Target::Kind::kFile) {
    const hydfs::FileRow* file = replica.table().find(read.target.id);
    return file != nullptr && file->exists(shown) ? Holder{file, 0, file->size_at(shown)} : Holder();
  }
  for (const hydfs::FileRow* file : replica.table().files_below(streams::data_prefix(read.target.id), shown)) {
    const std::optional<streams::DataName> name = streams::parse_data_name(file->name);
    if (name && name->segment && name->segment->first <= read.offset && read.offset < name->segment->end)
      return {file, name->segment->first, name->segment->end};
  }
  return {};
}

struct Search {
  std::vector<ReplicaPlace> places;
  size_t missing = 0;
  uint64_t needed_end = 0;
  std::function<void(std::vector<ReplicaPlace>)> done;

  // The list ends before the first payload that has no place.
  void finish() {
    places.erase(std::ranges::find(places, "", &ReplicaPlace::path), places.end());
    if (!places.empty() && places.back().offset + places.back().bytes < needed_end) places.clear();
    std::exchange(done, nullptr)(std::move(places));
  }
};

struct SearchCall final : storage::Call {
  std::shared_ptr<Search> search = std::make_shared<Search>();
};
}  // namespace

// Committed bytes never change, so it does not matter whether the replica is still a member of its group.
std::unique_ptr<storage::Call> find_replica_places(const files::Deps& deps, const storage::Read& read,
                                                   std::function<void(std::vector<ReplicaPlace>)> done) {
  const bool is_file = read.target.kind == storage::Target::Kind::kFile;
  const hydfs::GroupId group = hydfs::group_of(is_file ? read.target.name : streams::definition_name(read.target.name));
  hydfs::Host& host = deps.fs.host();
  hydfs::Replica* const replica = host.replica(group);
  const Holder holder = replica == nullptr ? Holder() : find_holder(*replica, read);
  if (holder.file == nullptr || read.length == 0 || read.offset >= holder.end || read.length > holder.end - read.offset)
    return nullptr;

  auto call = std::make_unique<SearchCall>();
  Search& search = *call->search;
  std::vector<hydfs::LogIndex> indexes;
  const std::vector<hydfs::Extent>& extents = holder.file->extents;
  auto extent = std::ranges::upper_bound(extents, read.offset - holder.begin, {},
                                         [](const hydfs::Extent& each) { return each.offset + each.length; });
  for (; extent != extents.end() && holder.begin + extent->offset < holder.end && indexes.size() < kMostPlaces;
       ++extent) {
    const hydfs::EntryHead& head = replica->log().at(extent->index);
    const uint64_t offset = holder.begin + extent->offset;
    search.places.push_back(
        {offset, std::min<uint64_t>(extent->length, holder.end - offset), "", 0, head.length, head.digest});
    indexes.push_back(extent->index);
  }
  RS_CHECK(!indexes.empty(), "extents cover the file");
  search.needed_end = read.offset + read.length;
  if (search.places.back().offset + search.places.back().bytes < search.needed_end) return nullptr;
  search.missing = indexes.size();
  search.done = std::move(done);
  for (size_t i = 0; i < indexes.size(); ++i) {
    host.locate(group, indexes[i], [weak = std::weak_ptr(call->search), i](std::optional<hydfs::DiskPlace> place) {
      const std::shared_ptr<Search> waiting = weak.lock();
      if (waiting == nullptr) return;
      if (place) {
        waiting->places[i].path = std::move(place->path);
        waiting->places[i].path_offset = place->offset;
      }
      if (--waiting->missing == 0) waiting->finish();
    });
  }
  return call;
}
}  // namespace rs
