#include "connectors/parquet/parquet_directory.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/variants.h"
#include "codecs/codec.h"
#include "connectors/parquet/parquet_files.h"
#include "format/data_type.h"
#include "io/clock.h"
#include "io/durable_file.h"
#include "io/path.h"

namespace rs {
namespace {
// The name of a partition never begins with a dot, and neither of these ends in .parquet, which readers look for.
constexpr char kConvertedName[] = "/.converted", kColumnsName[] = "/.columns";
constexpr size_t kMostColumnsBytes = size_t{256} << 20;

// Lists everything below `path`, each directory after its content.
Status list_staged(const std::string& path, io::Directory* directory, std::vector<std::string>* found) {
  const StatusOr<io::FileStat> stat = directory->stat(path);
  if (!stat.ok()) return absl::IsNotFound(stat.status()) ? Ok() : stat.status();
  if (stat->type == io::FileStat::Type::kDirectory) {
    RS_ASSIGN_OR_RETURN(names, directory->list(path));
    const std::string real = directory->real_path(path).value_or(path);
    for (const std::string& name : names) {
      const bool is_link = directory->real_path(path + "/" + name).value_or("") != real + "/" + name;
      if (!is_link) RS_RETURN_IF_ERROR(list_staged(path + "/" + name, directory, found));
    }
  }
  found->push_back(path);
  return Ok();
}

StatusOr<std::vector<std::string>> staged_files(const std::string& path, const std::string& ending,
                                                io::Directory* directory) {
  std::vector<std::string> found;
  RS_RETURN_IF_ERROR(list_staged(path, directory, &found));
  std::erase_if(found, [&](const std::string& each) {
    return !each.ends_with(ending) ||
           directory->stat(each).value_or(io::FileStat()).type == io::FileStat::Type::kDirectory;
  });
  return found;
}

// Makes the names on the way from `root` to the content of root + `partition` durable.
Status sync_partition(const std::string& root, const std::string& partition, io::Directory* directory) {
  for (size_t slash = partition.find('/'); slash != std::string::npos; slash = partition.find('/', slash + 1))
    RS_RETURN_IF_ERROR(directory->sync(root + partition.substr(0, slash)));
  return directory->sync(root + partition);
}
}  // namespace

std::string staging_directory(const std::string& root, uint64_t job_id) {
  return absl::StrCat(root, "/.rainstorm-rows-", absl::Hex(job_id));
}

Status remove_staging_directory(const std::string& path, io::Directory* directory) {
  std::vector<std::string> found;
  RS_RETURN_IF_ERROR(list_staged(path, directory, &found));
  for (const std::string& each : found) RS_RETURN_IF_ERROR(directory->remove(each));
  return Ok();
}

ParquetDirectory::ParquetDirectory(std::string root, std::string staging, Partitioning partitioning,
                                   ParquetOptions options, io::Directory* directory)
    : root_(std::move(root)),
      staging_(std::move(staging)),
      partitioning_(std::move(partitioning)),
      options_(std::move(options)),
      directory_(directory) {}

Status ParquetDirectory::open() {
  RS_CHECK(batches_.empty(), "it is opened once");
  RS_RETURN_IF_ERROR(directory_->make_shared(staging_));
  RS_RETURN_IF_ERROR(directory_->sync(io::folder_of(root_)));
  RS_RETURN_IF_ERROR(directory_->sync(root_));
  RS_ASSIGN_OR_RETURN(names, directory_->list(staging_));
  for (const std::string& name : names)
    if (uint64_t number = 0; absl::SimpleAtoi(name, &number)) batch(number);
  return Ok();
}

std::string ParquetDirectory::path_of(uint64_t batch) const { return absl::StrCat(staging_, "/", batch); }

ParquetDirectory::Batch& ParquetDirectory::batch(uint64_t number) {
  Batch& found = batches_[number];
  if (!found.rows) found.rows = std::make_unique<PartitionWriter>(path_of(number), partitioning_, directory_);
  return found;
}

void ParquetDirectory::open_epoch(Epoch epoch, int64_t now_ns) {
  RS_CHECK(epoch > epoch_, "epochs come in order");
  if (open_bytes_ >= options_.roll_bytes || now_ns >= due_ns()) end_batch();
  epoch_ = epoch;
  epoch_ns_ = now_ns;
}

int64_t ParquetDirectory::due_ns() const {
  if (open_ == 0 || options_.roll_ns >= static_cast<uint64_t>(kNever / 2)) return kNever;
  return opened_ns_ + static_cast<int64_t>(options_.roll_ns);
}

Status ParquetDirectory::reserve(std::string_view bytes) {
  if (bytes.empty()) return Ok();
  if (open_ == 0) {
    open_ = epoch_.value;
    open_bytes_ = 0;
    opened_ns_ = epoch_ns_;
  }
  RS_CHECK(open_ > 0, "an epoch was opened");
  open_bytes_ += bytes.size();
  batch(open_).last = epoch_;
  return batch(open_).rows->reserve(bytes);
}

std::string ParquetDirectory::take_placement() {
  if (open_ == 0 || batch(open_).last != epoch_) return "";
  std::string placement;
  put_varint(&placement, open_);
  put_varint(&placement, epoch_.value);
  return placement + batch(open_).rows->take_placement();
}

// Removes the batch and the epoch from the front of the placement.
StatusOr<ParquetDirectory::Batch*> ParquetDirectory::placed_batch(std::string_view* placement) {
  ByteReader in(*placement);
  const uint64_t number = in.varint();
  const Epoch epoch(in.varint());
  if (!in.ok()) return make_error(ErrorId::kStateDamaged, "a record of the Parquet output is damaged");
  *placement = in.raw(in.remaining());
  Batch& found = batch(number);
  found.last = std::max(found.last, epoch);
  return &found;
}

Status ParquetDirectory::restore(std::string_view placement) {
  if (placement.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(placed, placed_batch(&placement));
  return placed->rows->restore(placement);
}

Status ParquetDirectory::begin(std::string_view placement) {
  if (placement.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(placed, placed_batch(&placement));
  writing_ = placed;
  return writing_->rows->begin(placement);
}

Status ParquetDirectory::write(std::string_view bytes) {
  if (bytes.empty()) return Ok();
  if (writing_ == nullptr) writing_ = &batch(1);  // A job without a state has no placements, and one batch.
  return writing_->rows->write(bytes);
}

Status ParquetDirectory::flush() {
  return writing_ != nullptr ? std::exchange(writing_, nullptr)->rows->flush() : Ok();
}

Status ParquetDirectory::sync() {
  for (auto& [number, staged] : batches_) RS_RETURN_IF_ERROR(staged.rows->sync());
  return Ok();
}

Status ParquetDirectory::publish_due(Epoch synced, int64_t now_ns) {
  if (open_bytes_ >= options_.roll_bytes || now_ns >= due_ns()) end_batch();
  while (!batches_.empty()) {
    const uint64_t number = batches_.begin()->first;
    if (number == open_ || (batches_.begin()->second.last > synced && !broken(Variant::kParquetPublishedEarly))) break;
    RS_RETURN_IF_ERROR(convert(number));
    RS_RETURN_IF_ERROR(publish(number, false));
  }
  return Ok();
}

Status ParquetDirectory::convert_all() {
  for (const auto& [number, staged] : batches_) RS_RETURN_IF_ERROR(convert(number));
  return Ok();
}

Status ParquetDirectory::publish_all(bool replaces) {
  end_batch();
  RS_RETURN_IF_ERROR(convert_all());
  while (!batches_.empty()) RS_RETURN_IF_ERROR(publish(batches_.begin()->first, replaces));
  return remove_staging_directory(staging_, directory_);
}

// Removing a file of staged rows commits its conversion. After a crash, the files that remain are converted again.
Status ParquetDirectory::convert(uint64_t batch) {
  RS_ASSIGN_OR_RETURN(staged, staged_files(path_of(batch), "/" + partitioning_.file_name, directory_));
  if (staged.empty()) return Ok();
  std::vector<FileConversion> files;
  for (const std::string& rows : staged) files.push_back({rows, io::folder_of(rows) + kConvertedName});
  const StatusOr<std::string> earlier = io::read_whole(staging_ + kColumnsName, kMostColumnsBytes, directory_);
  if (!earlier.ok() && !absl::IsNotFound(earlier.status())) return earlier.status();
  RS_ASSIGN_OR_RETURN(columns, convert_files(files, options_, earlier.value_or(""), directory_));
  RS_RETURN_IF_ERROR(note_columns(earlier.value_or(""), columns));
  for (const std::string& rows : staged) {
    RS_RETURN_IF_ERROR(directory_->sync(io::folder_of(rows)));
    if (!broken(Variant::kParquetRenamedFirst)) RS_RETURN_IF_ERROR(directory_->remove(rows));
    failpoint("parquet.rows-removed");
  }
  return Ok();
}

Status ParquetDirectory::note_columns(const std::string& earlier, const std::string& columns) {
  if (columns == earlier) return Ok();
  RS_ASSIGN_OR_RETURN(before, parse_schema(earlier));
  RS_ASSIGN_OR_RETURN(now, parse_schema(columns));
  const auto changed = std::ranges::mismatch(before.children, now.children).in2;
  if (!earlier.empty() && changed != now.children.end())
    warnings_.push_back(absl::StrCat("from now on the ", std::string(find_codec(options_.codec)->title),
                                     " files have the column ", changed->name, " as ", data_type_text(*changed),
                                     ", unlike the earlier ones; read them with ",
                                     "union_by_name=true, and declare such columns with types="));
  return replace_durably(staging_, kColumnsName, columns, directory_);
}

// The removal of the staged rows is durable before the rename, so a file that a reader has moved never comes back.
Status ParquetDirectory::publish(uint64_t batch, bool replaces) {
  const std::string path = path_of(batch), name = parquet_part_name(batch, options_.codec);
  RS_ASSIGN_OR_RETURN(converted, staged_files(path, kConvertedName, directory_));
  for (const std::string& file : converted) {
    const std::string folder = io::folder_of(file), partition = folder.substr(path.size());
    RS_RETURN_IF_ERROR(directory_->sync(folder));
    RS_RETURN_IF_ERROR(directory_->make_shared(root_ + partition));
    RS_RETURN_IF_ERROR(sync_partition(root_, partition, directory_));
    RS_RETURN_IF_ERROR(directory_->rename(file, absl::StrCat(root_, partition, "/", name)));
    failpoint("parquet.renamed");
    if (replaces) RS_RETURN_IF_ERROR(remove_older_parts(partition, name));
    RS_RETURN_IF_ERROR(directory_->sync(root_ + partition));
    RS_RETURN_IF_ERROR(directory_->sync(folder));
  }
  RS_CHECK(batches_.erase(batch) == 1, "the batch was staged");
  writing_ = nullptr;
  return remove_staging_directory(path, directory_);
}

Status ParquetDirectory::remove_older_parts(const std::string& partition, const std::string& name) {
  RS_ASSIGN_OR_RETURN(names, directory_->list(root_ + partition));
  for (const std::string& other : names)
    if (other != name && is_parquet_part(other) && other.ends_with(options_.codec))
      RS_RETURN_IF_ERROR(directory_->remove(absl::StrCat(root_, partition, "/", other)));
  return Ok();
}
}  // namespace rs
