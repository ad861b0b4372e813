#include "spark/submit.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "codecs/packed_file.h"
#include "embedded/output_lock.h"
#include "embedded/run_site.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "plan/bind/partitioned_output.h"
#include "spark/driver.h"
#include "spark/ends/live.h"

namespace rs {
namespace {
class SparkRun {
 public:
  SparkRun(const RunOptions& options, const std::string& master, const RunWatch& watch)
      : options_(options),
        checked_(options),
        master_(master),
        watch_(watch),
        site_(checked_, directory_.get()),
        driver_(options, master, watch, directory_.get()) {}

  StatusOr<RunReport> run() {
    RS_RETURN_IF_ERROR(check_for_spark(options_));
    RS_RETURN_IF_ERROR(check_spark_output(options_, *directory_));
    RS_RETURN_IF_ERROR(look());
    RS_RETURN_IF_ERROR(driver_.open());
    RS_ASSIGN_OR_RETURN(launch, prepare_launch());
    io::catch_signals();
    StatusOr<std::unique_ptr<OutputLock>> lock = std::unique_ptr<OutputLock>();
    if (!site_.last_file().empty()) lock = OutputLock::take(site_.job.sink.path, driver_.nonce(), directory_.get());
    RS_RETURN_IF_ERROR(lock.status());
    const Status status = submit(launch);
    driver_.close();
    RunReport report = driver_.report();
    if (!status.ok() && !(absl::IsCancelled(status) && report.end == RunEnd::kStopped)) return status;
    // A signal that came too late to stop a job over files leaves a complete output.
    if (driver_.is_done() && !site_.outputs.back().is_stream && !options_.job.unbounded())
      report.end = RunEnd::kFinished;
    return report;
  }

 private:
  void note(const std::string& text) const {
    if (watch_.note) watch_.note(text);
  }

  // Makes the checks of the embedded engine, except for what only Spark can do.
  Status look() {
    for (StageSpec& stage : checked_.job.stages) stage.parallel_most = 0;
    checked_.job.sink.codec = nullptr;
    RS_RETURN_IF_ERROR(split_directory(&checked_.job.sink));
    RS_RETURN_IF_ERROR(site_.look(true));
    if (options_.job.sink.is_container() && site_.outputs.back().is_stream)
      return make_error(ErrorId::kBadSink, "parquet: cannot write to a device or a pipe",
                        {{"next", "write to a regular file"}});
    return site_.missing;
  }

  Status copy_stdin(const std::string& path) {
    note("Spark starts when standard input has ended");
    RS_ASSIGN_OR_RETURN(copy, directory_->open(path, io::OpenMode::kCreateNew));
    bool is_parquet = false;
    for (size_t input = 0; input < options_.job.inputs(); ++input)
      is_parquet |= options_.job.source_of(input).is_stdin() && options_.job.source_of(input).is_container();
    const std::unique_ptr<io::File> in = is_parquet ? io::std_in() : as_text(io::std_in(), "standard input");
    std::string block(size_t{1} << 20, '\0');
    for (uint64_t offset = 0;;) {
      RS_ASSIGN_OR_RETURN(got, in->read(offset, block));
      if (got.kind == io::ReadResult::Kind::kEof) return Ok();
      if (got.kind == io::ReadResult::Kind::kWait) in->await_data(100);
      RS_RETURN_IF_ERROR(copy->append({block.data(), got.size}));
      offset += got.size;
    }
  }

  StatusOr<SparkLaunch> prepare_launch() {
    SparkLaunch launch{.probe = [this](const SparkProgram& probe) { return driver_.probe(probe); },
                       .monitored = true,
                       .checkpoint = site_.absolute(options_.state.value_or(driver_.scratch() + "/state")) + ".spark",
                       .master = master_};
    if (!options_.job.reads_stdin()) return launch;
    launch.stdin_copy = absl::StrCat(driver_.scratch(), "/stdin-", absl::Hex(driver_.nonce()));
    RS_RETURN_IF_ERROR(copy_stdin(launch.stdin_copy));
    return launch;
  }

  Status submit(const SparkLaunch& launch) {
    RS_ASSIGN_OR_RETURN(program, spark_program(options_, *directory_, launch));
    for (const std::string& text : program.notes)
      if (watch_.warn) watch_.warn(text);
    if (options_.state)
      note("the checkpoint is in " +
           (spark::has_remote_checkpoint(options_) ? options_.state_name + ".spark" : launch.checkpoint));
    Status status = driver_.run(program);
    // Earlier releases kept the totals of tail: on the driver, so such a job has to work without a shared checkpoint.
    const bool follows_logs = options_.job.inputs() == 1 && options_.job.source.scheme == "tail";
    if (status.ok() || !driver_.lacks_shared_checkpoint() || !follows_logs) return status;
    if (watch_.warn)
      watch_.warn(
          "the executors do not see the checkpoint, so the job runs on this machine alone; "
          "to use the cluster, give --state a path in a shared directory");
    return driver_.rerun_locally(program);
  }

  const RunOptions& options_;
  RunOptions checked_;  // What site_ looks at.
  const std::string& master_;
  const RunWatch& watch_;
  const std::unique_ptr<io::Directory> directory_ = io::real_directory();
  RunSite site_;
  spark::Driver driver_;
};

Status with_error_code(const Status& error) {
  if (error_id(error)) return error;
  return make_error(absl::IsResourceExhausted(error) ? ErrorId::kNoSpace : ErrorId::kIo, std::string(error.message()));
}
}  // namespace

StatusOr<RunReport> run_on_spark(const RunOptions& options, const std::string& master, const RunWatch& watch) {
  RS_CHECK(!master.empty(), "the command line names a master");
  StatusOr<RunReport> report = SparkRun(options, master, watch).run();
  return report.ok() ? std::move(report) : with_error_code(report.status());
}

StatusOr<SparkProgram> export_for_spark(const RunOptions& options, io::Directory& files) {
  const RunWatch watch;
  spark::Driver driver(options, spark::kLocalMaster, watch, &files);
  StatusOr<SparkProgram> program =
      spark_program(options, files, {.probe = [&](const SparkProgram& probe) { return driver.probe(probe); }});
  return program.ok() ? std::move(program) : with_error_code(program.status());
}
}  // namespace rs
