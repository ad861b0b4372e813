#include "connectors/parquet/parquet_files.h"

#include <memory>
#include <utility>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "codecs/write_container.h"

namespace rs {
namespace {
Status read_staged_rows(const std::string& path, uint64_t offset, io::Directory* directory,
                        const FileEncoder::Output& add_text) {
  RS_ASSIGN_OR_RETURN(file, directory->open(path, io::OpenMode::kRead));
  for (std::string block(size_t{64} << 10, '\0');;) {
    RS_ASSIGN_OR_RETURN(got, file->read(offset, block));
    if (got.kind != io::ReadResult::Kind::kData) return Ok();
    RS_RETURN_IF_ERROR(add_text({block.data(), got.size}));
    offset += got.size;
  }
}
}  // namespace

FileConverter::FileConverter(std::vector<FileConversion> files, io::Directory* directory)
    : files_(std::move(files)), directory_(directory) {
  RS_CHECK(!files_.empty(), "there is something to convert");
}
FileConverter::~FileConverter() = default;

Status FileConverter::open(const ParquetOptions& options, const std::string& earlier_columns) {
  const auto append = [this](std::string_view bytes) { return result_->append(bytes); };
  RS_ASSIGN_OR_RETURN(writer, ContainerWriter::open(options, earlier_columns, append));
  writer_ = std::move(writer);
  return create_result(files_[0]);
}

// The lock tells other runs that the file is not a leftover.
Status FileConverter::create_result(const FileConversion& file) {
  result_.reset();
  RS_RETURN_IF_ERROR(remove_if_present(file.result, directory_));
  RS_ASSIGN_OR_RETURN(created, directory_->open_like(file.result, io::OpenMode::kCreateNew, file.like));
  result_ = std::move(created);
  return result_->lock("").status();
}

Status FileConverter::preview(std::string_view rows) {
  RS_CHECK(result_ != nullptr, "the converter is open");
  previewed_bytes_ += rows.size();
  return writer_->add(rows);
}

StatusOr<std::string> FileConverter::finish() {
  RS_CHECK(result_ != nullptr, "the converter is open");
  const auto add = [this](std::string_view rows) { return writer_->add(rows); };
  for (const FileConversion& file : files_) {
    RS_RETURN_IF_ERROR(read_staged_rows(file.rows, std::exchange(previewed_bytes_, 0), directory_, add));
    RS_RETURN_IF_ERROR(writer_->end_file());
  }
  for (const FileConversion& file : files_) {
    if (&file != files_.data() || !writer_->is_draft_right()) {
      const auto read = [&](const FileEncoder::Output& to) { return read_staged_rows(file.rows, 0, directory_, to); };
      RS_RETURN_IF_ERROR(create_result(file));
      RS_RETURN_IF_ERROR(writer_->write(read, [this](std::string_view bytes) { return result_->append(bytes); }));
    }
    failpoint("parquet.written");
    if (!broken(Variant::kParquetUnsynced)) RS_RETURN_IF_ERROR(result_->fdatasync());
  }
  result_.reset();
  return schema_text(writer_->columns());
}

StatusOr<std::string> convert_files(const std::vector<FileConversion>& files, const ParquetOptions& options,
                                    const std::string& earlier_columns, io::Directory* directory) {
  FileConverter converter(files, directory);
  RS_RETURN_IF_ERROR(converter.open(options, earlier_columns));
  return converter.finish();
}

Status remove_if_present(const std::string& path, io::Directory* directory) {
  const Status removed = directory->remove(path);
  return absl::IsNotFound(removed) ? Ok() : removed;
}
}  // namespace rs
