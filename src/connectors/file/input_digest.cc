#include "connectors/file/input_digest.h"

#include <algorithm>

#include "base/check.h"
#include "base/hash.h"
#include "connectors/file/read_range.h"

namespace rs {
namespace {
constexpr uint64_t kDigestBlock = 64 << 10, kDigestSample = 4096, kDigestSamples = 16;

// Of the whole file, or of head_bytes in samples that are spread evenly from its first byte to its last.
StatusOr<uint32_t> digest_of(const InputFile& input, io::Directory* directory) {
  RS_ASSIGN_OR_RETURN(file, directory->open(input.path, io::OpenMode::kRead));
  const uint64_t size = input.at_start.size;
  const bool whole = input.head_bytes == size;
  std::string block(whole ? kDigestBlock : kDigestSample, '\0');
  uint32_t crc = 0;
  for (uint64_t i = 0; i * block.size() < input.head_bytes; ++i) {
    const uint64_t at = whole ? i * block.size() : (size - block.size()) * i / (kDigestSamples - 1);
    RS_ASSIGN_OR_RETURN(got, read_into(*file, at, {block.data(), std::min<uint64_t>(block.size(), size - at)}));
    crc = crc32c({block.data(), got}, crc);
  }
  return crc;
}
}  // namespace

Status digest_inputs(std::vector<InputFile>* files, io::Directory* directory, uint64_t budget) {
  RS_CHECK(budget <= UINT32_MAX, "head_bytes has 32 bits");
  for (InputFile& file : *files) {
    const uint64_t size = file.at_start.size;
    file.head_bytes = static_cast<uint32_t>(size <= budget ? size : std::min(size, kDigestSamples * kDigestSample));
    if (size <= budget) budget -= size;
    RS_ASSIGN_OR_RETURN(crc, digest_of(file, directory));
    file.head_crc = crc;
  }
  return Ok();
}

void recognize_inputs(std::vector<InputFile>* files, io::Directory* directory) {
  for (InputFile& file : *files) {
    io::FileStat& then = file.at_start;
    const StatusOr<io::FileStat> now = directory->stat(file.path);
    if (!now.ok() || now->type != io::FileStat::Type::kRegular || now->size < then.size) continue;
    const bool untouched = now->mtime_ns == then.mtime_ns && now->size == then.size;
    if (untouched ? now->inode == then.inode : file.head_bytes != then.size) continue;
    const StatusOr<uint32_t> crc = digest_of(file, directory);
    if (!crc.ok() || *crc != file.head_crc) continue;
    then.inode = now->inode;
    then.mtime_ns = now->mtime_ns;
  }
}

InputChange change_of_input(const InputFile& file, io::Directory* directory) {
  const io::FileStat& then = file.at_start;
  const StatusOr<io::FileStat> now = directory->stat(file.path);
  if (!now.ok() || now->type != io::FileStat::Type::kRegular) return InputChange::kNone;
  if (now->size < then.size) return InputChange::kCertain;
  const bool is_recognized = now->inode == then.inode && now->mtime_ns == then.mtime_ns;
  if (is_recognized) return InputChange::kNone;
  if (file.head_bytes > 0 && digest_of(file, directory).value_or(file.head_crc) != file.head_crc)
    return InputChange::kCertain;
  return now->size == then.size && file.head_bytes != then.size ? InputChange::kPossible : InputChange::kNone;
}
}  // namespace rs
