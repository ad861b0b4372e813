// Converts local files of JSON Lines to container files, such as those of Parquet.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "format/parquet/options.h"
#include "io/file.h"

namespace rs {
class ContainerWriter;

struct FileConversion {
  std::string rows, result;  // Paths. An existing file at `result` is replaced.
  std::string like = {};     // See Directory::open_like().
};

// Gives all files the same columns. Errors: those of the files, and those of codecs/write_container.h.
class FileConverter {
 public:
  FileConverter(std::vector<FileConversion> files, io::Directory* directory);
  ~FileConverter();
  Status open(const ParquetOptions& options, const std::string& earlier_columns);
  // Takes the next bytes of the first file while that is being written, so that finish() has less to do.
  Status preview(std::string_view rows);
  // The content of each new file is durable afterwards, but not its name. Returns the columns, which the next
  // conversion can take as its `earlier_columns`.
  StatusOr<std::string> finish();

 private:
  Status create_result(const FileConversion& file);

  const std::vector<FileConversion> files_;
  io::Directory* const directory_;
  std::unique_ptr<io::File> result_;
  std::unique_ptr<ContainerWriter> writer_;
  uint64_t previewed_bytes_ = 0;
};

// Opens and finishes a FileConverter.
StatusOr<std::string> convert_files(const std::vector<FileConversion>& files, const ParquetOptions& options,
                                    const std::string& earlier_columns, io::Directory* directory);

Status remove_if_present(const std::string& path, io::Directory* directory);
}  // namespace rs
