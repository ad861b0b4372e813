// Starts the programs of a job on a node: in the job's directory, with the copies of its files and with its variables.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/submitted_job.h"
#include "io/child.h"
#include "worker/task_process.h"

namespace rs {
// Where a node keeps its copy of a program of a job without a directory of its own. The path appears in the program's
// messages, so it ends with the program's name.
std::string program_path(const std::string& folder, const ShippedProgram& program);

// Where the files of a job lie below `root`. The working directory is nested deeply enough that no path with ".."
// leaves `root`, and absolute paths are mirrored in a tree of their own.
struct JobTree {
  std::string working_directory;              // Empty: the job has no directory of its own.
  std::map<std::string, ShippedFile> copies;  // By their path on the node.
};
StatusOr<JobTree> job_tree(const SubmittedJob& job, const std::string& root);  // kStateDamaged: a malformed path

bool runs_program(const SubmittedJob& job, ProcessId process);

class ShippedPrograms final : public io::Children {
 public:
  ShippedPrograms(const SubmittedJob& job, const TaskStart& start, io::Children* children);  // All are borrowed.

  StatusOr<std::unique_ptr<io::Child>> start(const io::ChildSpec& spec) override;
  std::string redact(std::string text) const override;  // Replaces the values of the job's variables.
  // The same for a text that ends with "..." if it was shortened. Also removes the start of a value at the cut.
  std::string redact_shortened(std::string_view text) const;

 private:
  Status prepare();
  std::string program_on_node(const std::string& argv0) const;
  std::string argument_on_node(const std::string& word) const;

  const SubmittedJob& job_;
  const TaskStart& start_;
  io::Children* const children_;
  JobTree tree_;
  std::vector<std::string> environment_, secrets_;
  Status status_;  // If it is not OK, no program can start.
};
}  // namespace rs
