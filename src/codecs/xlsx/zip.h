// Reads the members of a zip archive that is in memory. Errors are plain kDataLoss, as those of a FileDecoder.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"

struct inflate_state;

namespace rs::codecs::xlsx {
struct ZipMember {
  std::string name;
  std::string_view packed;  // It lies within the archive.
  uint64_t size = 0;        // As the archive declares it. A reader never returns more.
  uint32_t checksum = 0;
  uint16_t method = 0;
};
using ZipMembers = std::map<std::string, ZipMember>;  // By their names in lower case.

StatusOr<ZipMembers> zip_members(std::string_view archive);

class MemberReader {
 public:
  explicit MemberReader(const ZipMember& member);  // The member outlives the reader.
  ~MemberReader();
  // Returns the next piece, which is valid until the next call. It is empty once the whole member has been verified.
  StatusOr<std::string_view> next();

 private:
  StatusOr<std::string_view> inflate_piece();

  const ZipMember& member_;
  std::unique_ptr<inflate_state> state_;
  std::string piece_;
  uint64_t made_ = 0;
  uint32_t checksum_ = 0;
};
}  // namespace rs::codecs::xlsx
