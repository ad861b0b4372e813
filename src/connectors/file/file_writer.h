// The bytes of a sink: where they go for each SinkMode, in the order of design.md E12a. Knows no epochs.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "connectors/parquet/parquet_directory.h"
#include "connectors/parquet/parquet_files.h"
#include "connectors/partitioned/partition_writer.h"
#include "engine/graph.h"
#include "engine/log/task_log.h"
#include "io/file.h"

namespace rs {
// Where an output stands until it is renamed.
std::string result_path(const std::string& output, SinkMode mode, uint64_t job_id);

// Removes what a discarded state has not published: its result, and the rows that it has staged for Parquet.
void remove_unpublished(const std::string& output, uint64_t job_id, io::Directory* directory);

// kDataLoss
Status finished_without_output(const std::string& path);

class FileWriter {
 public:
  FileWriter(const SinkSpecPhysical& spec, io::Directory* directory, io::File* stream, uint64_t job_id = 0);
  FileWriter(const FileWriter&) = delete;
  FileWriter& operator=(const FileWriter&) = delete;
  ~FileWriter();                                                  // kTemporary that was not published is removed
  Status open_output();                                           // kAppend*: the output itself, created if missing
  Status open_temporary(uint64_t job_id);                         // kTemporary, kFinal: beside the output
  Status write(std::string_view bytes);                           // at the end of the temporary file or stream
  Status pwrite(uint64_t offset, std::string_view bytes);         // into the output
  bool holds(uint64_t offset, const std::vector<Chunk>& chunks);  // as far as the output reaches: is it the same?
  Status sync();                                                  // fdatasync; the first time of the directory too
  StatusOr<FinalRecord> seal_temporary(uint64_t digest);          // fsync; what the state must know before the rename
  Status publish(const FinalRecord& record);                      // rename, fsync of the directory; idempotent
  StatusOr<uint64_t> output_size();                               // 0: missing
  // Set by open_output() and open_temporary() if the output is partitioned. The methods above then pass their bytes to
  // it, and offsets have no meaning.
  PlacedWriter* partitions() { return parquet_ ? static_cast<PlacedWriter*>(&*parquet_) : lines(); }
  ParquetDirectory* parquet_directory() { return parquet_ ? &*parquet_ : nullptr; }  // The same, if it holds Parquet.

  // The rows of a single Parquet file are staged as JSON Lines beside it, and seal_temporary() converts them. In the
  // modes that append, that staged file takes the place of the output until then.
  bool stages_one_file() const { return !spec_.parquet.empty() && spec_.partitioning.empty(); }
  std::string appended_path() const;

 private:
  PartitionWriter* lines() { return partitions_ ? &*partitions_ : nullptr; }
  Status open_partitions(const std::string& root);
  Status open_converter();
  Status convert_staged_file();
  Status remove_temporary();
  std::string folder() const;
  void sweep(const std::string& prefix);
  Status refuse_foreign_output(const FinalRecord& record);
  SinkSpecPhysical spec_;
  io::Directory* directory_;
  io::File* stream_;
  const uint64_t job_id_;
  std::unique_ptr<io::File> file_;
  std::optional<PartitionWriter> partitions_;
  std::optional<ParquetDirectory> parquet_;
  std::optional<FileConverter> converter_;  // See stages_one_file().
  std::string temporary_;
  bool directory_synced_ = false;
};
}  // namespace rs
