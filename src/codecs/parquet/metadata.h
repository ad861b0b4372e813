// The footer and the page headers of a Parquet file, as far as a reader needs them.
#pragma once
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "codecs/parquet/column_file.h"

namespace rs::codecs {
// One column of one row group.
struct ChunkMetadata {
  uint64_t begin = 0, end = 0;  // They lie within the file.
  uint64_t entries = 0, plain_bytes = 0;
  uint64_t text_bytes = 0;  // The size of its byte arrays without a dictionary, if the writer has recorded it.
  int64_t compression = 0;
  int64_t nulls = -1, nans = -1;  // A negative number means that it is not known.
  // These refer to the footer, and are set only if they follow the order of the column's type.
  std::optional<std::string_view> least = {}, greatest = {};
  std::optional<bool> is_least_exact = {}, is_greatest_exact = {};  // Older writers do not tell.
};

struct GroupMetadata {
  uint64_t rows = 0;
  std::vector<ChunkMetadata> chunks = {};
};

struct FileMetadata {
  SchemaNode schema;  // A logical type that does not suit its physical type is left out.
  std::vector<GroupMetadata> groups;
};
StatusOr<FileMetadata> read_file_metadata(std::string_view footer, uint64_t file_bytes);  // Errors: kDataLoss.

struct PageHeader {
  enum Type : int64_t { kData = 0, kDictionary = 2, kDataVersion2 = 3 };
  int64_t type = -1;
  size_t header_bytes = 0, packed_bytes = 0, plain_bytes = 0;
  std::optional<uint32_t> checksum = {};
  size_t entries = 0;
  int64_t encoding = 0;
  int64_t definition_encoding = 0, repetition_encoding = 0;  // Only kData has these.
  size_t definition_bytes = 0, repetition_bytes = 0;         // Only kDataVersion2 has these.
  bool is_compressed = true;
};
// Returns nothing if the header is incomplete or malformed. All its sizes are below 2^31.
std::optional<PageHeader> read_page_header(std::string_view bytes);
}  // namespace rs::codecs
