#include "connectors/file/file_writer.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "io/path.h"

namespace rs {
namespace {
constexpr char kStagedEnding[] = ".jsonl";

std::string prefix_of(const std::string& output, SinkMode mode) {
  const std::string name = output.substr(output.rfind('/') + 1);
  return absl::StrCat(".", name.substr(0, 200), mode == SinkMode::kFinal ? ".rainstorm-state-" : ".rainstorm-run-");
}
}  // namespace

std::string result_path(const std::string& output, SinkMode mode, uint64_t job_id) {
  return absl::StrCat(io::folder_of(output), "/", prefix_of(output, mode), absl::Hex(job_id));
}

void remove_unpublished(const std::string& output, uint64_t job_id, io::Directory* directory) {
  const std::string result = result_path(output, SinkMode::kFinal, job_id);
  directory->remove(result).IgnoreError();
  directory->remove(result + kStagedEnding).IgnoreError();
  remove_staging_directory(staging_directory(output, job_id), directory).IgnoreError();
}

Status finished_without_output(const std::string& path) {
  return make_error(ErrorId::kDataLoss,
                    absl::StrCat("the job has finished, but its output ", path, " no longer exists"),
                    {{"next", "restore the file, or add --fresh to run the job again"}});
}

FileWriter::FileWriter(const SinkSpecPhysical& spec, io::Directory* directory, io::File* stream, uint64_t job_id)
    : spec_(spec), directory_(directory), stream_(stream), job_id_(job_id) {}

FileWriter::~FileWriter() {
  if (spec_.mode == SinkMode::kTemporary && !temporary_.empty()) remove_temporary().IgnoreError();
}

Status FileWriter::remove_temporary() {
  if (stages_one_file())
    RS_RETURN_IF_ERROR(remove_if_present(temporary_ + kStagedEnding, directory_));
  else if (!spec_.parquet.empty())
    return remove_staging_directory(temporary_, directory_);
  if (!spec_.partitioning.empty()) RS_RETURN_IF_ERROR(remove_partitions(temporary_, directory_));
  return remove_if_present(temporary_, directory_);
}

Status FileWriter::open_partitions(const std::string& root) {
  RS_ASSIGN_OR_RETURN(partitioning, decode_partitioning(spec_.partitioning));
  if (spec_.parquet.empty()) {
    partitions_.emplace(root, partitioning, directory_);
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(options, decode_parquet_options(spec_.parquet));
  return parquet_.emplace(spec_.path, root, partitioning, options, directory_).open();
}

std::string FileWriter::appended_path() const {
  return stages_one_file() ? result_path(spec_.path, SinkMode::kFinal, job_id_) + kStagedEnding : spec_.path;
}

std::string FileWriter::folder() const { return io::folder_of(spec_.path); }

Status FileWriter::open_output() {
  if (!spec_.partitioning.empty())
    return open_partitions(spec_.parquet.empty() ? spec_.path : staging_directory(spec_.path, job_id_));
  StatusOr<std::unique_ptr<io::File>> file = directory_->open(appended_path(), io::OpenMode::kCreate);
  if (!file.ok()) return file.status();
  file_ = *std::move(file);
  StatusOr<int64_t> holder = file_->lock("");
  if (!holder.ok()) return holder.status();
  if (*holder == 0) return Ok();
  return make_error(ErrorId::kOutputBusy, absl::StrCat(spec_.path, " is being written by another job"));
}

// A run without a state that was killed leaves its temporary file, which nobody will ever finish: its lock is free.
void FileWriter::sweep(const std::string& prefix) {
  StatusOr<std::vector<std::string>> names = directory_->list(folder());
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    if (!name.starts_with(prefix)) continue;
    std::string path = absl::StrCat(folder(), "/", name);
    StatusOr<std::unique_ptr<io::File>> file = directory_->open(path, io::OpenMode::kReadWrite);
    if (!file.ok()) continue;
    StatusOr<int64_t> holder = (*file)->lock("");
    if (holder.ok() && *holder == 0) directory_->remove(path).IgnoreError();
  }
}

Status FileWriter::open_temporary(uint64_t job_id) {
  const bool state = spec_.mode == SinkMode::kFinal;
  if (!spec_.partitioning.empty()) {
    RS_CHECK(!state, "with a state, partitions are appended to");
    // The lock of the output keeps other jobs out.
    temporary_ = spec_.parquet.empty() ? spec_.path + "/.rainstorm-run" : staging_directory(spec_.path, 0);
    RS_RETURN_IF_ERROR(spec_.parquet.empty() ? remove_partitions(temporary_, directory_) : remove_temporary());
    return open_partitions(temporary_);
  }
  temporary_ = result_path(spec_.path, spec_.mode, job_id);
  if (!state && !broken(Variant::kTemporaryLeft)) sweep(prefix_of(spec_.path, spec_.mode));
  RS_RETURN_IF_ERROR(remove_temporary());  // An earlier start may have left one.
  const std::string path = stages_one_file() ? temporary_ + kStagedEnding : temporary_;
  StatusOr<std::unique_ptr<io::File>> file = directory_->open_like(path, io::OpenMode::kCreateNew, spec_.path);
  if (!file.ok()) return file.status();
  file_ = *std::move(file);
  if (!state) RS_RETURN_IF_ERROR(file_->lock("").status());
  return stages_one_file() ? open_converter() : Ok();
}

Status FileWriter::write(std::string_view bytes) {
  if (converter_) RS_RETURN_IF_ERROR(converter_->preview(bytes));
  return partitions() ? partitions()->write(bytes) : (file_ ? file_.get() : stream_)->append(bytes);
}

Status FileWriter::pwrite(uint64_t offset, std::string_view bytes) {
  if (partitions()) return partitions()->write(bytes);
  if (failpoints_armed()) {  // a write is not atomic
    RS_RETURN_IF_ERROR(file_->pwrite(offset, bytes.substr(0, bytes.size() / 2)));
    failpoint("sink.mid-pwrite");
  }
  return file_->pwrite(offset, bytes);
}

bool FileWriter::holds(uint64_t offset, const std::vector<Chunk>& chunks) {
  for (const Chunk& chunk : chunks) {
    std::string held(chunk.bytes(), '\0');
    StatusOr<io::ReadResult> got = file_->read(offset, held);
    if (!got.ok() || got->kind != io::ReadResult::Kind::kData) break;
    if (chunk.payload->compare(0, got->size, held, 0, got->size) != 0) return false;
    offset += chunk.bytes();
  }
  return true;
}

Status FileWriter::sync() {
  if (partitions()) return partitions()->sync();
  RS_RETURN_IF_ERROR(file_->fdatasync());
  if (directory_synced_) return Ok();
  directory_synced_ = true;
  return directory_->sync(folder());
}

Status FileWriter::open_converter() {
  if (temporary_.empty()) temporary_ = result_path(spec_.path, SinkMode::kFinal, job_id_);
  RS_ASSIGN_OR_RETURN(options, decode_parquet_options(spec_.parquet));
  const FileConversion file{temporary_ + kStagedEnding, temporary_, spec_.path};
  return converter_.emplace(std::vector{file}, directory_).open(options, "");
}

Status FileWriter::convert_staged_file() {
  if (!converter_) RS_RETURN_IF_ERROR(open_converter());
  return converter_->finish().status();
}

StatusOr<FinalRecord> FileWriter::seal_temporary(uint64_t digest) {
  if (partitions()) {
    RS_RETURN_IF_ERROR(partitions()->sync());
    if (parquet_) RS_RETURN_IF_ERROR(parquet_->convert_all());
    return FinalRecord{temporary_};
  }
  if (stages_one_file())
    RS_RETURN_IF_ERROR(convert_staged_file());
  else if (!broken(Variant::kTemporaryUnsynced))
    RS_RETURN_IF_ERROR(file_->fdatasync());
  RS_RETURN_IF_ERROR(directory_->sync(folder()));
  StatusOr<io::FileStat> stat = directory_->stat(temporary_);
  if (!stat.ok()) return stat.status();
  file_.reset();
  failpoint("sink.temporary-sealed");
  return FinalRecord{temporary_, stat->inode, stat->size, digest};
}

// What a state did not write, it does not replace. The result waits, and the next start of the state tries again.
Status FileWriter::refuse_foreign_output(const FinalRecord& record) {
  const bool may_replace = spec_.mode == SinkMode::kTemporary || spec_.overwrite;
  if (may_replace || directory_->stat(spec_.path).status().code() == absl::StatusCode::kNotFound) return Ok();
  return make_error(ErrorId::kOutputExists,
                    absl::StrCat(spec_.path, " already exists and was not written by this state"),
                    {{"where", absl::StrCat("the complete result is kept in ", record.temporary)},
                     {"next", "move the file away and run the same command again, or add --overwrite"}});
}

Status FileWriter::publish(const FinalRecord& record) {
  if (!spec_.partitioning.empty() && decode_partitioning(spec_.partitioning).value_or(Partitioning()).replaces_all)
    RS_RETURN_IF_ERROR(remove_partitions(spec_.path, directory_, true));
  if (parquet_) return parquet_->publish_all(true);
  if (stages_one_file()) RS_RETURN_IF_ERROR(remove_if_present(record.temporary + kStagedEnding, directory_));
  if (partitions_) {
    RS_RETURN_IF_ERROR(partitions_->move_to(spec_.path));
    return remove_temporary();
  }
  auto is_ours = [&](const StatusOr<io::FileStat>& stat) { return stat.ok() && stat->inode == record.inode; };
  const StatusOr<io::FileStat> temporary = directory_->stat(record.temporary), output = directory_->stat(spec_.path);
  for (const StatusOr<io::FileStat>& stat : {temporary, output}) {
    if (!stat.ok() && stat.status().code() != absl::StatusCode::kNotFound)
      return stat.status();  // not seen is not gone
  }
  if (is_ours(temporary)) {
    RS_RETURN_IF_ERROR(refuse_foreign_output(record));
    failpoint("sink.before-rename");
    RS_RETURN_IF_ERROR(directory_->rename(record.temporary, spec_.path));
    failpoint("sink.after-rename");
    temporary_.clear();
  } else if (!is_ours(output)) {
    return make_error(ErrorId::kDataLoss, absl::StrCat("the finished result ", record.temporary,
                                                       " no longer exists, and ", spec_.path, " is a different file"));
  }
  return directory_->sync(folder());
}

StatusOr<uint64_t> FileWriter::output_size() {
  StatusOr<io::FileStat> stat = directory_->stat(appended_path());
  if (stat.status().code() == absl::StatusCode::kNotFound) return 0;
  if (!stat.ok()) return stat.status();
  return stat->size;
}
}  // namespace rs
