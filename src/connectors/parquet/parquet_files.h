// Converts local files of JSON Lines to Parquet files.
#pragma once
#include <string>
#include <vector>

#include "format/parquet/options.h"
#include "io/file.h"

namespace rs {
struct FileConversion {
  std::string rows, parquet;  // Paths. An existing file at `parquet` is replaced.
  std::string like = {};      // See Directory::open_like().
};

// The content of each new file is durable afterwards, but not its name. Returns their columns (converter.h).
StatusOr<std::string> convert_files(const std::vector<FileConversion>& files, const ParquetOptions& options,
                                    const std::string& earlier_columns, io::Directory* directory);

Status remove_if_present(const std::string& path, io::Directory* directory);
}  // namespace rs
