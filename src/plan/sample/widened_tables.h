// Chooses the columns to which the Parquet or Avro files of a table are converted (codecs/widening.h).
#pragma once
#include <string>
#include <vector>

#include "codecs/container_reading.h"
#include "plan/job.h"

namespace rs {
// The schemas of the sampled files of a job's source.
class FileSchemas {
 public:
  explicit FileSchemas(const JobSpec& job) : job_(job) {}
  void add(DataType columns);

  DataType united(std::vector<std::string>* conflicts) const;  // See unite_types().
  // Sets SourceTable::reading, and gives the sampled names the case that they have in `columns`.
  void plan_reading(const DataType& columns, SourceTable* table) const;

 private:
  bool stores_types() const;
  DataType widest(std::vector<std::string>* conflicts) const;
  bool differ_from(const DataType& columns) const;

  const JobSpec& job_;
  std::vector<DataType> schemas_;
};
}  // namespace rs
