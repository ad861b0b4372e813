#include "connectors/parquet/parquet_files.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "format/parquet/converter.h"

namespace rs {
StatusOr<std::string> convert_files(const std::vector<FileConversion>& files, const ParquetOptions& options,
                                    const std::string& earlier_columns, io::Directory* directory) {
  std::vector<std::string> paths;
  paths.reserve(files.size());
  for (const FileConversion& file : files) paths.push_back(file.rows);
  std::unique_ptr<io::File> output;
  return encode_parquet_files(paths, options, earlier_columns, [&](size_t number, std::string_view piece) -> Status {
    RS_CHECK(number < files.size(), "each result belongs to an input");
    if (!output) {
      const FileConversion& file = files[number];
      RS_RETURN_IF_ERROR(remove_if_present(file.parquet, directory));
      RS_ASSIGN_OR_RETURN(created, directory->open_like(file.parquet, io::OpenMode::kCreateNew, file.like));
      output = std::move(created);
    }
    if (!piece.empty()) return output->append(piece);
    failpoint("parquet.written");
    const std::unique_ptr<io::File> complete = std::move(output);
    return broken(Variant::kParquetUnsynced) ? Ok() : complete->fdatasync();
  });
}

Status remove_if_present(const std::string& path, io::Directory* directory) {
  const Status removed = directory->remove(path);
  return absl::IsNotFound(removed) ? Ok() : removed;
}
}  // namespace rs
