// spark-submit mixes the program's stdout and stderr, and passes no stdin. So input, output, progress and errors
// travel as files in a scratch folder (python/monitor.py), which the guardian removes.
#include "spark/submit.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "embedded/output_lock.h"
#include "embedded/run_site.h"
#include "format/packed_file.h"
#include "io/path.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/surroundings.h"
#include "spark/program.h"

namespace rs {
namespace {
constexpr int64_t kPollNs = 10'000'000, kProgressNs = 200'000'000;
constexpr size_t kQuotedLogBytes = 2000;
constexpr char kWholeLog[] = "to see Spark's full log: rainstorm export spark 'JOB' > job.py; spark-submit job.py";

constexpr std::pair<std::string_view, ErrorId> kErrorKinds[] = {
    {"number", ErrorId::kNotANumber},      {"overflow", ErrorId::kNumberOverflow},
    {"csv", ErrorId::kBrokenCsv},          {"json", ErrorId::kBrokenJson},
    {"width", ErrorId::kRowWidth},         {"program", ErrorId::kProgramFailed},
    {"start", ErrorId::kProgramStart},     {"no input", ErrorId::kNoInput},
    {"input", ErrorId::kInputChanged},     {"damaged", ErrorId::kInputDamaged},
    {"data loss", ErrorId::kDataLoss},     {"output exists", ErrorId::kOutputExists},
    {"job changed", ErrorId::kJobChanged}, {"not text", ErrorId::kInputKind}};

// The fields are "error", the kind, the message, and the names and values of details.
Status reported_error(const std::vector<std::string>& fields) {
  RS_CHECK(fields.size() >= 3, "an error has a kind and a message");
  const auto* kind = std::ranges::find_if(kErrorKinds, [&](const auto& row) { return row.first == fields[1]; });
  if (kind == std::end(kErrorKinds))
    return make_error(ErrorId::kSparkFailed, "Spark failed: " + fields[2], {{"next", kWholeLog}});
  ErrorDetails details;
  for (size_t i = 3; i + 1 < fields.size(); i += 2)
    if (!fields[i + 1].empty()) details.emplace_back(fields[i], fields[i + 1]);
  return make_error(kind->second, fields[2], details);
}

class SparkRun {
 public:
  SparkRun(const RunOptions& options, const std::string& master, const RunWatch& watch)
      : options_(options), master_(master), watch_(watch), site_(options_, directory_.get()) {
    for (StageSpec& stage : options_.job.stages) stage.parallel_most = 0;  // Spark chooses the number of tasks.
  }

  StatusOr<RunReport> run() {
    RS_RETURN_IF_ERROR(check_for_spark(options_));
    RS_RETURN_IF_ERROR(site_.look());
    RS_RETURN_IF_ERROR(site_.missing);
    const uint64_t nonce = io::real_random()->next();
    const std::string id = absl::StrCat("rainstorm-spark-", absl::Hex(nonce));
    scratch_ = site_.absolute(options_.temp_folder.empty() ? "/tmp" : options_.temp_folder) + "/" + id;
    RS_RETURN_IF_ERROR(directory_->make(scratch_));
    RS_ASSIGN_OR_RETURN(children, io::start_guardian(scratch_));
    RS_RETURN_IF_ERROR(write_program());
    io::catch_signals();
    StatusOr<std::unique_ptr<OutputLock>> lock = std::unique_ptr<OutputLock>();
    if (!site_.sink_is_stream) lock = OutputLock::take(site_.job.sink.path, nonce, directory_.get());
    RS_RETURN_IF_ERROR(lock.status());
    const Status status = submit(*children);
    children.reset();  // Waits until the driver is gone, and can't write any more.
    if (!site_.sink_is_stream) directory_->remove(io::folder_of(site_.job.sink.path) + "/.part-" + id).IgnoreError();
    RS_RETURN_IF_ERROR(status);
    report_.seconds = seconds();
    return report_;
  }

 private:
  double seconds() const { return static_cast<double>(clock_->now_ns() - start_ns_) * 1e-9; }
  bool stopping() const { return report_.end != RunEnd::kFinished; }
  void note(const std::string& text) const {
    if (watch_.note) watch_.note(text);
  }

  Status copy_stdin(const std::string& path) {
    note("Spark starts when standard input has ended");
    RS_ASSIGN_OR_RETURN(copy, directory_->open(path, io::OpenMode::kCreateNew));
    const std::unique_ptr<io::File> in = as_text(io::std_in(), "standard input");
    std::string block(size_t{1} << 20, '\0');
    for (uint64_t offset = 0;;) {
      RS_ASSIGN_OR_RETURN(got, in->read(offset, block));
      if (got.kind == io::ReadResult::Kind::kEof) return Ok();
      if (got.kind == io::ReadResult::Kind::kWait) in->await_data(100);
      RS_RETURN_IF_ERROR(copy->append({block.data(), got.size}));
      offset += got.size;
    }
  }

  Status write_program() {
    SparkLaunch launch{.monitored = true,
                       .checkpoint = site_.absolute(options_.state.value_or(scratch_ + "/state")) + ".spark"};
    if (options_.job.source.is_stdin()) {
      launch.stdin_copy = scratch_ + "/stdin";
      RS_RETURN_IF_ERROR(copy_stdin(launch.stdin_copy));
    }
    RS_ASSIGN_OR_RETURN(program, spark_program(options_, *directory_, launch));
    for (const std::string& text : program.notes)
      if (watch_.warn) watch_.warn(text);
    if (options_.state) note("the checkpoint is in " + launch.checkpoint);
    RS_ASSIGN_OR_RETURN(file, directory_->open(scratch_ + "/job.py", io::OpenMode::kCreateNew));
    return file->append(program.text);
  }

  io::ChildSpec command() const {
    const std::string home = io::environment("SPARK_HOME").value_or("");
    io::ChildSpec spec{
        .argv = {home.empty() ? "spark-submit" : home + "/bin/spark-submit", "--master", master_, "--deploy-mode",
                 "client", "--name", options_.name.empty() ? "rainstorm" : options_.name, "--conf",
                 "spark.ui.enabled=false", scratch_ + "/job.py"},
        .env = {"PYTHONCOERCECLOCALE=0"},  // Python would otherwise change the locale of the job's programs.
        .stderr_path = "/dev/null",
        .stderr_tail_bytes = kQuotedLogBytes};
    if (master_.starts_with("local"))
      spec.env.insert(spec.env.end(), {"SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_DIRS=" + scratch_});
    return spec;
  }

  Status submit(io::Children& children) {
    const StatusOr<std::unique_ptr<io::Child>> started = children.start(command());
    if (!started.ok())
      return make_error(ErrorId::kNoSpark, absl::StrCat("could not run spark-submit: ", started.status().message()),
                        {{"next", "pip install pyspark, or set SPARK_HOME"}});
    io::Child& child = **started;
    child.close_stdin();
    for (bool ended = false; !ended;) {
      io::nap_ns(kPollNs);
      ended = child.exit().exited;
      RS_RETURN_IF_ERROR(read_log(child));
      RS_RETURN_IF_ERROR(read_messages(ended ? INT64_MAX : clock_->now_ns() + kProgressNs));
      show_progress();
      ended |= stopping() && (received_ == 0 || io::caught_signals() > 1 || clock_->now_ns() > deadline_ns_);
    }
    // A signal that came too late to stop a job over files leaves a complete output file.
    if (done_ && !site_.sink_is_stream && !options_.job.source.unbounded()) report_.end = RunEnd::kFinished;
    if (done_ || stopping()) return Ok();
    RS_RETURN_IF_ERROR(failure_);
    const io::ChildExit end = child.exit();
    RS_CHECK(end.exited, "only a job that is stopped is left running");
    return make_error(
        ErrorId::kSparkFailed,
        absl::StrCat("spark-submit exited before the job finished, with ", end.signal ? "signal " : "exit ",
                     end.signal ? end.signal : end.code),
        {{"stderr", std::string(absl::StripAsciiWhitespace(child.stderr_tail() + log_))}, {"next", kWholeLog}});
  }

  // Asks the program to cancel its work, so that Spark gives its executors back and removes its files.
  void stop(RunEnd why) {
    if (stopping()) return;
    report_.end = why;
    report_.signal = io::last_signal();
    deadline_ns_ = clock_->now_ns() + options_.grace_ms * 1'000'000;
    directory_->open(scratch_ + "/stop", io::OpenMode::kCreate).IgnoreError();
  }

  Status read_log(io::Child& child) {
    char bytes[64 << 10];
    RS_ASSIGN_OR_RETURN(got, child.read(bytes));
    log_.append(bytes, got.size);
    log_.erase(0, log_.size() - std::min(log_.size(), kQuotedLogBytes));
    return Ok();
  }

  Status read_messages(int64_t until_ns) {
    for (; clock_->now_ns() < until_ns; ++received_) {
      if (io::caught_signals() > 0) stop(RunEnd::kStopped);
      const std::string path = absl::StrCat(scratch_, "/", received_);
      const StatusOr<std::string> message = io::read_whole(path, INT32_MAX, directory_.get());
      if (!message.ok()) return absl::IsNotFound(message.status()) ? Ok() : message.status();
      RS_RETURN_IF_ERROR(directory_->remove(path));
      RS_RETURN_IF_ERROR(take(*message));
    }
    return Ok();
  }

  Status take(const std::string& message) {
    if (message.starts_with("data")) {
      if (stopping()) return Ok();
      Status written = stdout_->append(std::string_view(message).substr(sizeof "data"));
      if (!absl::IsUnavailable(written)) return written;
      stop(RunEnd::kReaderGone);
      return Ok();
    }
    const std::vector<std::string> fields = absl::StrSplit(message, '\0');
    done_ |= fields[0] == "done";
    if (fields[0] == "error") failure_ = reported_error(fields);
    if (fields[0] != "progress") return Ok();
    size_t next = 1;
    for (uint64_t* counter : {&report_.bytes_in, &report_.tuples_in, &report_.tuples_out, &report_.missing_numbers,
                              &tasks_done_, &tasks_}) {
      const bool is_number = next < fields.size() && absl::SimpleAtoi(fields[next++], counter);
      RS_CHECK(is_number, "progress is six numbers");
    }
    return Ok();
  }

  void show_progress() {
    if (!watch_.progress || clock_->now_ns() - shown_ns_ < kProgressNs) return;
    shown_ns_ = clock_->now_ns();
    Progress now{report_.bytes_in, 0, report_.tuples_in, report_.tuples_out, seconds()};
    if (tasks_ > 0)
      now.waits_for = absl::StrCat("Spark (", tasks_done_, " of ", tasks_, " tasks done)");
    else
      now.waits_for = received_ == 0 ? "Spark to start" : options_.job.source.unbounded() ? "new lines" : "Spark";
    watch_.progress(now);
  }

  RunOptions options_;
  const std::string& master_;
  const RunWatch& watch_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  const std::unique_ptr<io::Directory> directory_ = io::real_directory();
  const std::unique_ptr<io::File> stdout_ = io::std_out();
  const int64_t start_ns_ = clock_->now_ns();
  RunSite site_;
  std::string scratch_;
  std::string log_;  // The end of what spark-submit wrote to its standard output.
  uint64_t received_ = 0, tasks_done_ = 0, tasks_ = 0;
  int64_t shown_ns_ = 0, deadline_ns_ = 0;
  bool done_ = false;
  Status failure_;
  RunReport report_;
};
}  // namespace

StatusOr<RunReport> run_on_spark(const RunOptions& options, const std::string& master, const RunWatch& watch) {
  RS_CHECK(!master.empty(), "the command line names a master");
  StatusOr<RunReport> report = SparkRun(options, master, watch).run();
  if (report.ok() || error_id(report.status())) return report;
  return make_error(absl::IsResourceExhausted(report.status()) ? ErrorId::kNoSpace : ErrorId::kIo,
                    std::string(report.status().message()));
}
}  // namespace rs
