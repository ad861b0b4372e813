// The functions of a format whose files hold a schema and many rows.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "format/data_type.h"
#include "io/file.h"
#include "rows/parquet/json_value.h"

namespace rs {
class ColumnarFile;  // See columnar_file.h.

// Reads one file from its first row to its last. When a read of the file returns kWait, so does the decoder, and it is
// called again later. Errors: those of the file, and plain kDataLoss with a phrase that completes "could not read FILE:
// ".
class FileDecoder {
 public:
  virtual ~FileDecoder() = default;
  virtual void set_reading(const std::string& /*word*/) {}  // See container_reading.h. It precedes all other calls.
  virtual std::string definition() const { return ""; }     // After schema(): the file's own text of it, if it has one.
  virtual StatusOr<std::optional<DataType>> schema() = 0;   // Returns a kStruct, or nothing while it has to wait.
  // Appends about 256 KiB of whole JSON lines and returns kData, or returns kWait or kEof. States hold offsets into
  // this text, so it depends on the file and the reading alone and never changes with a release. No line exceeds
  // kLargestLineLimitBytes.
  virtual StatusOr<io::ReadResult::Kind> read(std::string* lines) = 0;
};

// Writes one file. Errors: those of the output, and plain kInvalidArgument, which names the column and the value.
class FileEncoder {
 public:
  using Output = std::function<Status(std::string_view bytes)>;
  virtual ~FileEncoder() = default;
  virtual Status add_row(std::string_view json_object) = 0;  // It also takes a row of rows/parquet/packed_row.h.
  // The same for a caller that has the keys and values of the row already.
  virtual Status add_parsed_row(std::string_view json_object, std::span<const codecs::JsonValue>) {
    return add_row(json_object);
  }
  virtual Status close() = 0;
};

struct FileCodec {
  // The file outlives the decoder. Unless the format `has_footer`, it is read only forwards, as a pipe requires.
  std::unique_ptr<FileDecoder> (*open_decoder)(io::File* file) = nullptr;
  // `schema` is a kStruct, and `compression` is zstd, snappy, gzip or none.
  StatusOr<std::unique_ptr<FileEncoder>> (*open_encoder)(const DataType& schema, std::string_view compression,
                                                         FileEncoder::Output output) = nullptr;
  // Null unless single columns and ranges of rows can be read. Such a format needs File::size() and random access.
  std::unique_ptr<ColumnarFile> (*open_columns)(io::File* file) = nullptr;
  // The end of a file tells where its rows are. Otherwise they are found by many small reads, which only a disk allows.
  bool has_footer = false;
};
}  // namespace rs
