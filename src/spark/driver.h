// The process of spark-submit. It mixes the program's stdout and stderr, and passes no stdin. So output, progress and
// errors travel as files in a scratch directory (python/monitor.py), which the guardian removes.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "embedded/run.h"
#include "io/child.h"
#include "io/clock.h"
#include "spark/program.h"

namespace rs::spark {
constexpr char kLocalMaster[] = "local[*]";

class Driver {
 public:
  // The options, the watch and the directory outlive the driver.
  Driver(const RunOptions& options, std::string master, const RunWatch& watch, io::Directory* directory);
  ~Driver() { close(); }

  Status open();  // Creates the scratch directory and forks the guardian.
  // Waits until the process is gone and cannot write any more, and then removes the temporary files that it has left.
  void close();

  // Runs a program to its end, or until a signal stops it. That is no error, and report() then shows it.
  Status run(const SparkProgram& program);
  Status rerun_locally(const SparkProgram& program);  // After run() has failed on a cluster.
  // The process stays, so that the next program need not wait for Spark to start. A signal yields kCancelled.
  StatusOr<std::vector<std::string>> probe(const SparkProgram& program);

  const std::string& scratch() const { return scratch_; }
  uint64_t nonce() const { return nonce_; }
  bool is_done() const { return done_; }  // The program has finished its work.
  // The program has failed because an executor does not see the directory of its checkpoint.
  bool lacks_shared_checkpoint() const { return lacks_shared_checkpoint_; }
  RunReport report() const;

 private:
  bool stopping() const { return report_.end != RunEnd::kFinished; }
  double seconds() const;
  io::ChildSpec command() const;
  Status start(const SparkProgram& program);
  Status outcome();
  void stop(RunEnd why);
  Status read_log();
  Status read_messages(int64_t until_ns);
  Status take(const std::string& message);
  void show_progress();

  const RunOptions& options_;
  std::string master_;
  const RunWatch& watch_;
  io::Directory& directory_;
  const std::unique_ptr<io::Clock> clock_;
  const std::unique_ptr<io::File> stdout_;
  const int64_t start_ns_;
  const uint64_t nonce_;
  std::string scratch_;
  std::unique_ptr<io::Children> children_;
  std::unique_ptr<io::Child> child_;
  std::vector<std::string> environment_, secrets_;  // Of child_.
  std::vector<std::string> temporaries_;            // Paths outside the scratch directory.
  std::string log_;                                 // The end of what spark-submit wrote to its standard output.
  uint64_t received_ = 0, tasks_done_ = 0, tasks_ = 0;
  int64_t shown_ns_ = 0, deadline_ns_ = 0;
  bool has_started_ = false, done_ = false, lacks_shared_checkpoint_ = false;
  std::vector<std::string> answer_;  // Of a probe. It is never empty once it has arrived.
  Status failure_;
  RunReport report_;
};
}  // namespace rs::spark
