#include "connectors/file/read_range.h"

namespace rs {
StatusOr<size_t> read_into(io::File& file, uint64_t offset, std::span<char> to) {
  size_t got = 0;
  while (got < to.size()) {
    RS_ASSIGN_OR_RETURN(read, file.read(offset + got, to.subspan(got)));
    if (read.kind != io::ReadResult::Kind::kData) break;
    got += read.size;
  }
  return got;
}

StatusOr<std::string> read_range(io::File& file, uint64_t offset, size_t most) {
  std::string bytes(most, '\0');
  RS_ASSIGN_OR_RETURN(got, read_into(file, offset, bytes));
  bytes.resize(got);
  return bytes;
}
}  // namespace rs
