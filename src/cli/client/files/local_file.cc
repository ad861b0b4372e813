#include "cli/client/files/local_file.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "connectors/parquet/parquet_files.h"
#include "format/file_view.h"
#include "format/table/record_view.h"

namespace rs {
namespace {
constexpr int64_t kAskCancelledMs = 100;

std::string absolute(const std::string& path, const Console& console) {
  return path.starts_with('/') ? path : console.working_directory + "/" + path;
}

Status input_failed(const std::string& name, const Status& why) {
  const ErrorId id = absl::IsNotFound(why)           ? ErrorId::kNoInput
                     : absl::IsPermissionDenied(why) ? ErrorId::kInputDenied
                                                     : ErrorId::kInputUnread;
  return make_error(id, "could not read " + name + ": " + std::string(why.message()),
                    {{"next", "check the path and its permissions; nothing from this input was written"}});
}

Status output_failed(const std::string& path, const Status& why) {
  const ErrorId id = absl::IsPermissionDenied(why)    ? ErrorId::kOutputDenied
                     : absl::IsResourceExhausted(why) ? ErrorId::kNoSpace
                     : absl::IsNotFound(why)          ? ErrorId::kOutputPath
                                                      : ErrorId::kIo;
  return make_error(id, "could not write " + path + ": " + std::string(why.message()),
                    {{"next", "choose another path, or - for standard output; any existing file is unchanged"}});
}
}  // namespace

StatusOr<LocalInput> LocalInput::open(const std::string& path, const Console& console, const ClientBackend& backend) {
  if (path == "-") return LocalInput("standard input", backend.std_in(), 0);
  const std::string whole = absolute(path, console);
  const auto stat = backend.directory->stat(whole);
  if (!stat.ok()) return input_failed(path, stat.status());
  if (stat->type == io::FileStat::Type::kDirectory)
    return make_error(ErrorId::kInputKind, path + " is a directory", {{"next", "specify the files in it"}});
  auto file = backend.directory->open(whole, io::OpenMode::kRead);
  if (!file.ok()) return input_failed(path, file.status());
  return LocalInput(path, *std::move(file), stat->size);
}

StatusOr<LocalInput> LocalInput::open_text(const std::string& path, const Console& console,
                                           const ClientBackend& backend, const std::string& reading) {
  auto input = open(path, console, backend);
  if (input.ok()) input->file_ = as_text(std::move(input->file_), input->name_, "FILE", nullptr, reading);
  return input;
}

void LocalInput::rewind(std::string head) {
  RS_CHECK(head.size() == at_, "nothing is left out");
  const bool ended = file_ == nullptr;
  file_ = std::make_unique<RewoundFile>(std::move(file_), std::move(head), ended);
  at_ = 0;
}

void LocalInput::read_as(const RecordLayout& layout) {
  RS_CHECK(file_ != nullptr && at_ == 0, "records are found from the first byte on");
  file_ = record_view(std::move(file_), layout);
}

StatusOr<std::string> LocalInput::read(size_t bytes, const std::function<bool()>& cancelled, std::string room) {
  RS_CHECK(bytes > 0, "an empty piece says that the input has ended");
  std::string piece = std::move(room);
  piece.resize(bytes);
  size_t filled = held_.copy(piece.data(), bytes, held_at_);
  held_at_ += filled;
  while (file_ && filled < bytes) {
    if (cancelled && cancelled()) return absl::CancelledError("cancelled");
    const auto got = file_->read(at_, std::span(piece).subspan(filled));
    if (error_id(got.status())) return got.status();
    if (!got.ok()) return input_failed(name_, got.status());
    if (got->kind == io::ReadResult::Kind::kEof) {
      file_.reset();  // a terminal would go on behind its Ctrl-D
      break;
    }
    if (got->kind == io::ReadResult::Kind::kWait) file_->await_data(kAskCancelledMs);
    RS_CHECK(got->size <= bytes - filled, "no more than was asked for");
    filled += got->size;
    at_ += got->size;
  }
  piece.resize(filled);
  return piece;
}

StatusOr<LocalOutput> LocalOutput::open(const std::string& target, const std::string& name, const Console& console,
                                        const ClientBackend& backend) {
  using Type = io::FileStat::Type;
  constexpr int kTries = 100;
  LocalOutput output;
  output.directory_ = backend.directory;
  output.target_ = absolute(target, console);
  auto stat = backend.directory->stat(output.target_);
  if (stat.ok() && stat->type == Type::kDirectory) {
    output.target_ += "/" + name.substr(name.rfind('/') + 1);
    stat = backend.directory->stat(output.target_);
  }
  if (stat.ok() && stat->type != Type::kRegular)
    return output_failed(target, absl::NotFoundError("not a regular file"));
  const size_t slash = output.target_.rfind('/') + 1;
  for (int i = 1; i <= kTries; ++i) {  // another transfer, or one that was killed, may have one
    const std::string temporary =
        output.target_.substr(0, slash) + "." + output.target_.substr(slash) + ".part" + std::to_string(i);
    auto file = backend.directory->open_like(temporary, io::OpenMode::kCreateNew, output.target_);
    if (absl::IsAlreadyExists(file.status()) && i < kTries) continue;
    if (!file.ok()) return output_failed(target, file.status());
    output.file_ = *std::move(file);
    output.temporary_ = temporary;
    return output;
  }
  RS_CHECK(false, "the last try has an outcome");
}

LocalOutput::~LocalOutput() {
  if (file_ == nullptr) return;
  file_.reset();
  directory_->remove(temporary_).IgnoreError();
}

Status LocalOutput::write(std::string_view bytes) {
  RS_CHECK(file_ != nullptr, "it is open");
  RS_CHECK(!temporary_.empty() && temporary_ != target_, "nobody sees it before it is whole");
  const Status written = file_->append(bytes);
  return written.ok() ? Ok() : output_failed(target_, written);
}

Status LocalOutput::convert_to_parquet(std::string_view options) {
  RS_ASSIGN_OR_RETURN(decoded, decode_parquet_options(options));
  parquet_ = std::move(decoded);
  return Ok();
}

// Replaces the rows in the temporary file by their Parquet file.
Status LocalOutput::convert() {
  const std::string converted = temporary_ + ".converted";
  Status done = convert_files({{temporary_, converted, target_}}, *parquet_, "", directory_).status();
  if (done.ok()) done = directory_->rename(converted, temporary_);
  if (!done.ok()) directory_->remove(converted).IgnoreError();
  return done.ok() || error_id(done) ? done : output_failed(target_, done);
}

Status LocalOutput::publish() {
  RS_CHECK(file_ != nullptr, "it appears once");
  if (parquet_) RS_RETURN_IF_ERROR(convert());
  Status done = file_->fdatasync();
  if (done.ok()) done = directory_->rename(temporary_, target_);
  if (!done.ok()) return output_failed(target_, done);
  file_.reset();
  return Ok();
}
}  // namespace rs
