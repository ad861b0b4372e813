#include "codecs/xlsx/zip.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"

namespace rs::codecs::xlsx {
namespace {
constexpr size_t kZipPieceBytes = size_t{64} << 10;
constexpr uint16_t kStored = 0, kDeflated = 8;
constexpr uint64_t kInZip64Field = UINT32_MAX;

std::string_view bytes_at(std::string_view bytes, uint64_t at, uint64_t size = UINT64_MAX) {
  return bytes.substr(std::min<uint64_t>(at, bytes.size()), size);
}

// Bytes beyond the end count as zeros.
uint64_t number_at(std::string_view bytes, uint64_t at, size_t size) {
  const std::string_view digits = bytes_at(bytes, at, size);
  uint64_t number = 0;
  for (size_t i = 0; i < digits.size(); ++i) number |= uint64_t{static_cast<uint8_t>(digits[i])} << 8 * i;
  return number;
}

Status damaged_directory() { return absl::DataLossError("the directory of its zip archive is damaged"); }

StatusOr<std::string_view> central_directory(std::string_view archive) {
  constexpr size_t kEndBytes = 22, kLocatorBytes = 20;
  const size_t end = archive.size() < kEndBytes ? archive.npos : archive.rfind("PK\5\6", archive.size() - kEndBytes);
  if (end == archive.npos) return absl::DataLossError("its end is missing");
  if (end < kLocatorBytes || !archive.substr(end - kLocatorBytes).starts_with("PK\6\7"))
    return bytes_at(archive, number_at(archive, end + 16, 4), number_at(archive, end + 12, 4));
  const std::string_view long_end = bytes_at(archive, number_at(archive, end - kLocatorBytes + 8, 8));
  if (!long_end.starts_with("PK\6\6")) return damaged_directory();
  return bytes_at(archive, number_at(long_end, 48, 8), number_at(long_end, 40, 8));
}

std::string_view zip64_field(std::string_view extra) {
  while (!extra.empty() && number_at(extra, 0, 2) != 1) extra = bytes_at(extra, 4 + number_at(extra, 2, 2));
  return bytes_at(extra, 4, number_at(extra, 2, 2));
}
}  // namespace

StatusOr<ZipMembers> zip_members(std::string_view archive) {
  constexpr size_t kEntryBytes = 46, kLocalHeaderBytes = 30, kMostMembers = 100'000;
  RS_ASSIGN_OR_RETURN(entry, central_directory(archive));
  ZipMembers members;
  do {
    if (entry.size() < kEntryBytes || !entry.starts_with("PK\1\2")) return damaged_directory();
    if ((number_at(entry, 8, 2) & 1) != 0) return absl::DataLossError("its zip archive is encrypted");
    if (members.size() == kMostMembers) return absl::DataLossError("its zip archive has more than 100,000 members");
    const uint64_t name_bytes = number_at(entry, 28, 2), extra_bytes = number_at(entry, 30, 2);
    uint64_t size = number_at(entry, 24, 4), packed_size = number_at(entry, 20, 4), offset = number_at(entry, 42, 4);
    std::string_view wide = zip64_field(bytes_at(entry, kEntryBytes + name_bytes, extra_bytes));
    for (uint64_t* number : {&size, &packed_size, &offset})
      if (*number == kInZip64Field) *number = number_at(std::exchange(wide, bytes_at(wide, 8)), 0, 8);
    const std::string_view local = bytes_at(archive, offset);
    ZipMember member{
        std::string(bytes_at(entry, kEntryBytes, name_bytes)),
        bytes_at(local, kLocalHeaderBytes + number_at(local, 26, 2) + number_at(local, 28, 2), packed_size), size,
        static_cast<uint32_t>(number_at(entry, 16, 4)), static_cast<uint16_t>(number_at(entry, 10, 2))};
    if (!local.starts_with("PK\3\4") || member.packed.size() != packed_size) return damaged_directory();
    std::ranges::replace(member.name, '\\', '/');
    members.emplace(absl::AsciiStrToLower(member.name), member);
    entry = bytes_at(entry, kEntryBytes + name_bytes + extra_bytes + number_at(entry, 32, 2));
  } while (!entry.empty());
  return members;
}

MemberReader::MemberReader(const ZipMember& member) : member_(member) {
  RS_CHECK(member.packed.size() <= UINT32_MAX, "the size of an archive is limited");
  if (member.method != kDeflated) return;
  state_ = std::make_unique<inflate_state>();
  isal_inflate_init(state_.get());
  state_->next_in = reinterpret_cast<uint8_t*>(const_cast<char*>(member.packed.data()));
  state_->avail_in = static_cast<uint32_t>(member.packed.size());
  piece_.resize(kZipPieceBytes);
}

MemberReader::~MemberReader() = default;

StatusOr<std::string_view> MemberReader::next() {
  if (member_.method != kStored && member_.method != kDeflated)
    return absl::DataLossError(member_.name + " is compressed by another method than Deflate");
  RS_ASSIGN_OR_RETURN(piece, state_ != nullptr ? inflate_piece() : bytes_at(member_.packed, made_, kZipPieceBytes));
  made_ += piece.size();
  checksum_ = crc32_gzip_refl(checksum_, reinterpret_cast<const uint8_t*>(piece.data()), piece.size());
  if (made_ > member_.size || (piece.empty() && (made_ < member_.size || checksum_ != member_.checksum)))
    return absl::DataLossError(member_.name + " does not have its recorded size and checksum");
  return piece;
}

StatusOr<std::string_view> MemberReader::inflate_piece() {
  if (state_->block_state == ISAL_BLOCK_FINISH) return std::string_view(piece_.data(), 0);
  state_->next_out = reinterpret_cast<uint8_t*>(piece_.data());
  state_->avail_out = static_cast<uint32_t>(piece_.size());
  if (isal_inflate(state_.get()) < 0) return absl::DataLossError(member_.name + " has invalid compressed data");
  return std::string_view(piece_.data(), piece_.size() - state_->avail_out);
}
}  // namespace rs::codecs::xlsx
