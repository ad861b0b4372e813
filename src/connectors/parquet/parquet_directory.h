// Writes Parquet or other container files to a local directory, exactly once
// (docs/internals/design/files.md#writing-parquet-and-avro).
//
// A Parquet file cannot be appended to. Rows are therefore *staged* as JSON Lines in a hidden directory, under the
// rules of E12a. Consecutive epochs form a *batch*, which is named after the first of them. Once no replay can reach a
// batch, each of its files is converted, the staged rows are removed, and only then does the Parquet file get its name.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "connectors/partitioned/partition_writer.h"
#include "format/parquet/options.h"

namespace rs {
// Where a job stages the rows for the output `root`. Jobs without a state pass 0.
std::string staging_directory(const std::string& root, uint64_t job_id);
Status remove_staging_directory(const std::string& path, io::Directory* directory);  // It need not exist.

class ParquetDirectory final : public PlacedWriter {
 public:
  ParquetDirectory(std::string root, std::string staging, Partitioning partitioning, ParquetOptions options,
                   io::Directory* directory);
  Status open();  // Finds the batches of earlier starts. New epochs never join those.

  void open_epoch(Epoch epoch, int64_t now_ns);  // Call it before the epoch's bytes are reserved.
  Status reserve(std::string_view bytes) override;
  std::string take_placement() override;
  Status restore(std::string_view placement) override;
  Status begin(std::string_view placement) override;
  Status write(std::string_view bytes) override;
  Status flush() override;
  Status sync() override;

  // Publishes the batches that have ended, and whose epochs are all covered by a durable SYNCED record of `synced`.
  Status publish_due(Epoch synced, int64_t now_ns);
  int64_t due_ns() const;  // When the open batch ends by its age, or kNever.
  void end_batch() { open_ = 0; }
  std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }

  // At the end of the job, when all is synced. Without a state, a partition's new file replaces all of its old ones.
  Status convert_all();
  Status publish_all(bool replaces);

 private:
  struct Batch {
    std::unique_ptr<PartitionWriter> rows;
    Epoch last = {};  // Its newest epoch that may not be synced yet.
  };
  std::string path_of(uint64_t batch) const;
  Batch& batch(uint64_t number);
  StatusOr<Batch*> placed_batch(std::string_view* placement);
  Status convert(uint64_t batch);
  Status note_columns(const std::string& earlier, const std::string& columns);
  Status publish(uint64_t batch, bool replaces);
  Status remove_older_parts(const std::string& partition, const std::string& name);

  const std::string root_, staging_;
  const Partitioning partitioning_;
  const ParquetOptions options_;
  io::Directory* const directory_;
  std::map<uint64_t, Batch> batches_;
  uint64_t open_ = 0;  // The batch that new epochs join. 0: the next epoch with rows starts one.
  uint64_t open_bytes_ = 0;
  int64_t opened_ns_ = 0;
  Epoch epoch_;  // The one that is being reserved,
  int64_t epoch_ns_ = 0;
  Batch* writing_ = nullptr;  // and the batch of the one that is being written.
  std::vector<std::string> warnings_;
};
}  // namespace rs
