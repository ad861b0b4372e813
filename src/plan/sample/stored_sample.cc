#include "plan/sample/stored_sample.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "format/file_view.h"

namespace rs {
namespace {
// Each read is a blocking request.
class StoredFile final : public FileView {
 public:
  StoredFile(storage::FileChange file, const StorageCall& call)
      : FileView(nullptr), stored_(std::move(file)), call_(call) {}
  StatusOr<uint64_t> size() override { return stored_.size; }
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= stored_.size) return io::ReadResult{};
    const uint64_t end = std::min<uint64_t>(stored_.size, offset + to.size());
    RS_ASSIGN_OR_RETURN(bytes,
                        read_stored({storage::Target::Kind::kFile, stored_.name, stored_.id}, offset, end, call_));
    if (bytes.empty()) return io::ReadResult{};
    return io::ReadResult{io::ReadResult::Kind::kData, bytes.copy(to.data(), to.size())};
  }

 private:
  const storage::FileChange stored_;
  const StorageCall& call_;
};
}  // namespace

StatusOr<TableSample> sample_stored_file(const storage::FileChange& file, bool decodes_rows, const StorageCall& call) {
  return sample_file(std::make_unique<StoredFile>(file, call), file.name, file.size, decodes_rows);
}
}  // namespace rs
