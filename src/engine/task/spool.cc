#include "engine/task/spool.h"

#include <utility>

#include "base/check.h"
#include "engine/spill/scratch.h"

namespace rs {
namespace {
constexpr uint64_t kSpoolFileBytes = 32u << 20;  // Disk space is freed in units of this size.
}  // namespace

class Spool::Extent final : public StoredBytes {
 public:
  Extent(std::shared_ptr<const ScratchFile> file, uint64_t offset, size_t size)
      : StoredBytes(size), file_(std::move(file)), offset_(offset) {}
  StatusOr<std::shared_ptr<const std::string>> read() const override {
    std::string bytes(size(), '\0');
    RS_RETURN_IF_ERROR(file_->read(offset_, bytes));
    return std::make_shared<const std::string>(std::move(bytes));
  }

 private:
  const std::shared_ptr<const ScratchFile> file_;
  const uint64_t offset_;
};

Spool::Spool(Scratch* scratch)
    : scratch_(scratch), limit_bytes_(scratch == nullptr ? UINT64_MAX : scratch->buffer_bytes()) {}

Chunk Spool::keep(Chunk chunk) {
  RS_CHECK(chunk.payload != nullptr, "a chunk is spooled once");
  chunk.stored = spill(chunk.payload);
  if (chunk.stored) chunk.payload = nullptr;
  return chunk;
}

StoredPtr Spool::keep(std::shared_ptr<const std::string> bytes) {
  StoredPtr stored = spill(bytes);
  return stored ? stored : std::make_shared<BytesInMemory>(std::move(bytes));
}

Status Spool::status() const { return status_.ok() || scratch_->has_default_limit() ? Ok() : status_; }

// Returns null if the bytes stay in memory.
StoredPtr Spool::spill(const std::shared_ptr<const std::string>& bytes) {
  if (limit_bytes_ == UINT64_MAX || !status_.ok() || admit(bytes)) return nullptr;
  std::shared_ptr<ScratchFile> file = file_.lock();
  if (!file || file->size() >= kSpoolFileBytes) file_ = file = std::make_shared<ScratchFile>(scratch_);
  const uint64_t offset = file->size();
  status_ = file->append(*bytes);
  return status_.ok() ? std::make_shared<Extent>(std::move(file), offset, bytes->size()) : nullptr;
}

// A payload counts until its last owner, which may be another task, has freed it.
bool Spool::admit(const std::shared_ptr<const std::string>& bytes) {
  const size_t size = bytes->capacity();
  if (held_bytes_ + size > limit_bytes_ || held_.size() >= next_sweep_) {
    std::erase_if(held_, [](const Held& held) { return held.bytes.expired(); });
    held_bytes_ = 0;
    for (const Held& held : held_) held_bytes_ += held.size;
    next_sweep_ = 2 * held_.size() + 16;
  }
  if (held_bytes_ + size > limit_bytes_) return false;
  held_.push_back({bytes, size});
  held_bytes_ += size;
  return true;
}
}  // namespace rs
