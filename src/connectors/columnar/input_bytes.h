// The bytes of one input file, on a disk or behind range requests. It has the size that it had at the job's first
// start.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "codecs/columnar_file.h"
#include "connectors/range_cache.h"
#include "engine/source/split.h"
#include "format/file_view.h"

namespace rs::columnar {
class InputBytes final : public FileView {
 public:
  InputBytes(const InputFile& input, std::unique_ptr<io::File> local);
  InputBytes(const InputFile& input, StorageClient* client, std::function<void()> woken);

  StatusOr<uint64_t> size() override { return size_; }
  // Remote bytes that have not been fetched are taken for the footer: all from there on are requested, and it waits.
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override;

  // For a remote file: true if the group's extents can be read without waiting, if only to report an error. Otherwise
  // they are requested. They are held until the group is released.
  bool fetch(size_t group, std::vector<ColumnarFile::Extent> extents);
  void release_groups(const std::function<bool(size_t group)>& is_unused);

 private:
  bool fetch_range(RangeCache::Key key, uint64_t begin, uint64_t end);

  const uint64_t size_;
  std::optional<RangeCache> cache_;
  std::map<size_t, size_t> held_;  // The number of ranges that each group holds in the cache.
  Status failure_;                 // The cache forgets an error at each release.
};
}  // namespace rs::columnar
