#include "node/node_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "io/durable_file.h"

namespace rs {
namespace {
// Space comes back by segments, so a small disk has small ones.
uint64_t segment_bytes(const io::DiskSpace& disk) {
  constexpr uint64_t kLeast = uint64_t{1} << 20, kPart = 32;
  return std::clamp(disk.size / kPart, kLeast, hydfs::StoreOptions().segment_bytes);
}
}  // namespace

StatusOr<std::unique_ptr<NodeFiles>> NodeFiles::open(const Options& options, const Deps& deps) {
  RS_CHECK(deps.wake && options.node != Uuid(), "the files of a node");
  RS_RETURN_IF_ERROR(make_durably(options.folder, &deps.directory));
  const hydfs::StoreDeps disk{&deps.directory, &deps.random, &deps.clock,  &deps.runner,
                              options.folder,  deps.wake,    options.space};
  const hydfs::StoreOptions sizes{.segment_bytes = segment_bytes(measure(disk.space))};
  hydfs::Recovered found;
  RS_ASSIGN_OR_RETURN(store, hydfs::Store::open(disk, sizes, &found));
  std::unique_ptr<NodeFiles> files(new NodeFiles(deps));
  files->store_ = std::move(store);
  const hydfs::HostOptions host{.node = options.node,
                                .copies = options.copies,
                                .room = options.room,
                                .copy_bytes_per_s = options.copy_bytes_per_s,
                                .home = options.home,
                                .trust_moved = options.trust_moved};
  files->files_.emplace(host, hydfs::HostDeps{deps.clock, deps.random, deps.network, deps.meta, *files->store_},
                        std::move(found));
  deps.runner.start(files->store_.get(), "hydfs");
  return files;
}

std::vector<std::string> NodeFiles::warnings() {
  std::vector<std::string> warnings;
  const hydfs::Host& host = files_->host();
  if (host.copies() != host.options().copies)
    warnings.push_back(absl::StrCat("the cluster keeps ", host.copies(), host.copies() == 1 ? " replica" : " replicas",
                                    " of each file, as set at its creation; files.copies ", host.options().copies,
                                    " on this node is ignored"));
  if (host.options().trust_moved)
    warnings.emplace_back("files.moved is set, so a copy of this node's directory could lose data: remove the setting");
  const hydfs::DiskState disk = host.disk_of(host.options().node);
  if (disk.room != hydfs::Room::kEnough)
    warnings.push_back(absl::StrCat("the disk is ", disk.percent, " % full: accepting no new files",
                                    disk.room == hydfs::Room::kNoAppends ? " and no appends" : ""));
  return warnings;
}

void NodeFiles::close() {
  store_->close();
  deps_.runner.wake(store_.get());
}
}  // namespace rs
