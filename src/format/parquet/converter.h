// Within a job, Parquet is JSON Lines. The separate program rainstorm-parquet converts between the two
// (docs/design/0062-parquet.md). These functions run it and wait for it; any thread may call them.
// All of them fail with kNoConverter if the program is missing or does not work.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "format/data_type.h"
#include "format/parquet/options.h"
#include "io/file.h"
#include "io/filter.h"

namespace rs {
// Set before any thread starts: by main to the real one, and by tests to a fake. Null: there is no converter.
inline io::StartFilter start_converter = nullptr;

Status check_converter();

// The rows of a Parquet file as a text that is the same each time. It is read from the front, and only once. `path`
// names the file on a disk. If it is empty, all of `file` is read first, and its kWait is passed on.
// Errors: kInputDamaged, which calls the file `name`.
std::unique_ptr<io::File> parquet_text(std::unique_ptr<io::File> file, std::string path, std::string name);
StatusOr<DataType> parquet_columns(const std::string& path);

// Returns one Parquet file. `options` is SinkSpecPhysical::parquet. Errors: kParquetType.
StatusOr<std::string> encode_parquet(std::string_view json_lines, std::string_view options);

// Converts several files of JSON Lines, and gives all of them the same columns. `write` gets the bytes of each result
// in turn, and then an empty piece. Returns the columns, which the next call can pass as `earlier` to keep their types.
using ParquetPieces = std::function<Status(size_t file, std::string_view piece)>;
StatusOr<std::string> encode_parquet_files(const std::vector<std::string>& paths, const ParquetOptions& options,
                                           const std::string& earlier, const ParquetPieces& write);
}  // namespace rs
