#include "hydfs/store/disk.h"

#include <algorithm>

#include "base/check.h"
#include "base/variants.h"

namespace rs::hydfs::store {
namespace {
constexpr uint64_t kPieceBytes = uint64_t{1} << 20;
constexpr uint64_t kPageBytes = 4096;
constexpr char kUnreadable = '\xff';

StatusOr<size_t> read_once(io::File* file, uint64_t offset, std::span<char> to) {
  size_t got = 0;
  while (got < to.size()) {
    auto result = file->read(offset + got, to.subspan(got));
    if (!result.ok()) return result.status();
    if (result->kind != io::ReadResult::Kind::kData) break;
    RS_CHECK(result->size > 0 && result->size <= to.size() - got, "a read fits its room");
    got += result->size;
  }
  return got;
}
}  // namespace

StatusOr<size_t> read_into(io::File* file, uint64_t offset, std::span<char> to) {
  const auto got = read_once(file, offset, to);
  return got.ok() || absl::IsAborted(got.status()) ? got : read_once(file, offset, to);
}

StatusOr<std::string> read_part(io::File* file, uint64_t offset, uint64_t size) {
  std::string out(size, '\0');
  const auto got = read_into(file, offset, out);
  if (!got.ok()) return got.status();
  out.resize(*got);
  return out;
}

StatusOr<std::string> read_whole(io::Directory& directory, const std::string& path, uint64_t limit) {
  auto file = directory.open(path, io::OpenMode::kRead);
  if (!file.ok()) return file.status();
  auto size = (*file)->size();
  if (!size.ok()) return size.status();
  limit = std::min(limit, *size);
  std::string out;
  out.reserve(limit);
  bool any = limit == 0;
  Status error;
  while (out.size() < limit) {
    const uint64_t left = limit - out.size();
    auto piece = read_part(file->get(), out.size(), std::min(left, kPieceBytes));
    if (!piece.ok()) piece = read_part(file->get(), out.size(), std::min(left, kPageBytes));
    if (absl::IsAborted(piece.status())) return piece.status();
    if (!piece.ok()) {
      error = piece.status();
      out.append(std::min(left, kPageBytes), kUnreadable);
      continue;
    }
    if (piece->empty()) break;
    any = true;
    out += *piece;
  }
  if (!any) return error.ok() ? absl::DataLossError(path + ": the file was truncated") : error;
  return out;
}

Status sync_file(io::File* file) {
  const Status status = file->fdatasync();
  if (broken(Variant::kHydfsFsyncTrusted) && absl::IsInternal(status)) return Ok();
  return status;
}
}  // namespace rs::hydfs::store
