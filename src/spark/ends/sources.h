// The sources that consist of files: local paths, standard input, s3:// and hdfs://.
#pragma once
#include <string>
#include <vector>

#include "plan/sample/recognize.h"
#include "spark/ends/ends.h"
#include "spark/stages/stages.h"

namespace rs::spark {
class FileSource {
 public:
  FileSource(const EndContext& context, size_t input);

  // Finds the files, and sets the table of the input if it is one. Only a table's files have to exist.
  Status look();
  const SourceFrame& frame() const { return frame_; }
  // Adds the statements that define frame_name(input). If `ordered`, its partitions are in the order of the bytes.
  Status put(bool ordered, const std::string& json_members, JobCode* code) const;

 private:
  Status look_at_local_files();
  Status look_at_local_table();
  Status look_at_remote_table();
  Status look_at_parquet();
  void note_json(const TableSample& sample);
  // Asks Spark for the fields that `function` of python/ returns for the files.
  StatusOr<std::vector<std::string>> probe(const std::string& function) const;
  StatusOr<std::string> file_list(const EndContext& context, JobCode* code) const;  // A Python expression.
  void put_local_text(const std::string& files, const std::string& json_members, const std::string& order,
                      JobCode* code) const;

  const EndContext& context_;
  const size_t input_;
  SourceSpec& source_;
  SourceFrame frame_;
  std::vector<InputPath> paths_;
  std::vector<std::string> layouts_;  // For each local file of a table, the arguments that say how to read it.
  std::string arguments_;             // The same for all files of Parquet, or of a table at a URL.
};
}  // namespace rs::spark
