#include "connectors/s3/object_file.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/check.h"
#include "format/file_view.h"

namespace rs::s3 {
namespace {
constexpr uint64_t kRangeBytes = uint64_t{2} << 20;  // Of one request.
constexpr size_t kRangesAhead = 6;

// An object as a file whose reads return kWait until their bytes have arrived. Only the first range is requested before
// the first read, so that many objects can wait for their turn.
class ObjectFile final : public FileView {
 public:
  ObjectFile(Client* client, Object object) : FileView(nullptr), client_(client), object_(std::move(object)) {
    request_from(0, 1);
  }
  void await_data(int64_t) override {}
  StatusOr<uint64_t> size() override { return object_.size; }

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    if (offset >= object_.size) return io::ReadResult{};
    while (!ranges_.empty() && ranges_.front().end <= offset) ranges_.pop_front();
    if (!ranges_.empty() && ranges_.front().begin > offset) ranges_.clear();
    request_from(offset, offset == 0 ? 1 : kRangesAhead);  // After the first bytes, the reader may jump ahead.
    Range& range = ranges_.front();
    if (!range.bytes) range.bytes = range.call.take();
    if (!range.bytes) return io::ReadResult{io::ReadResult::Kind::kWait};
    RS_RETURN_IF_ERROR(range.bytes->status());
    RS_CHECK(range.begin <= offset && (*range.bytes)->size() == range.end - range.begin, "the range has the offset");
    return io::ReadResult{io::ReadResult::Kind::kData,
                          (*range.bytes)->copy(to.data(), to.size(), offset - range.begin)};
  }

 private:
  struct Range {
    uint64_t begin = 0, end = 0;
    Call<std::string> call;
    std::optional<StatusOr<std::string>> bytes = {};
  };

  void request_from(uint64_t offset, size_t ranges) {
    if (!ranges_.empty()) offset = ranges_.back().end;
    for (; ranges_.size() < ranges && offset < object_.size; offset = ranges_.back().end) {
      const uint64_t length = std::min(kRangeBytes, object_.size - offset);
      const auto get = [object = object_, offset, length](Bucket& bucket) {
        return bucket.read(object, offset, length);
      };
      ranges_.push_back({offset, offset + length, Call<std::string>(client_, get)});
    }
  }

  Client* const client_;
  const Object object_;
  std::deque<Range> ranges_;  // Adjacent ones.
};
}  // namespace

std::unique_ptr<io::File> open_object(Client* client, Object object) {
  return std::make_unique<ObjectFile>(client, std::move(object));
}
}  // namespace rs::s3
