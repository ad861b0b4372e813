#include "embedded/text_end.h"

#include <algorithm>
#include <utility>

#include "codecs/packed_file.h"
#include "format/file_view.h"

namespace rs {
namespace {
class EndKeepingFile final : public FileView {
 public:
  EndKeepingFile(std::unique_ptr<io::File> text, std::string* end) : FileView(std::move(text)), end_(*end) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    constexpr size_t kEndBytes = 4096;
    RS_ASSIGN_OR_RETURN(got, file_->read(offset, to));
    const std::span<char> last = to.first(got.size).last(std::min(got.size, kEndBytes));
    end_.append(last.data(), last.size());
    end_.erase(0, end_.size() - std::min(end_.size(), kEndBytes));
    return got;
  }

 private:
  std::string& end_;
};
}  // namespace

std::unique_ptr<io::File> keeping_end(std::unique_ptr<io::File> text, std::string* end) {
  return std::make_unique<EndKeepingFile>(std::move(text), end);
}

bool are_cheap_to_read_twice(std::span<const InputFile> files) {
  uint64_t bytes = 0;
  for (const InputFile& file : files) bytes += file.at_start.size;
  return bytes <= uint64_t{4} << 20;
}

std::string end_of_packed_file(const std::string& path, io::Directory& directory) {
  constexpr uint64_t kMostTextBytes = uint64_t{64} << 20;
  StatusOr<std::unique_ptr<io::File>> file = directory.open(path, io::OpenMode::kRead);
  if (!file.ok()) return "";
  std::string end, piece(size_t{256} << 10, '\0');
  const std::unique_ptr<io::File> text = keeping_end(as_text(*std::move(file), path, "FILE", nullptr), &end);
  for (uint64_t offset = 0; offset < kMostTextBytes;) {
    const StatusOr<io::ReadResult> got = text->read(offset, piece);
    if (!got.ok() || got->kind == io::ReadResult::Kind::kWait) break;
    if (got->kind == io::ReadResult::Kind::kEof) return end;
    offset += got->size;
  }
  return "";
}
}  // namespace rs
