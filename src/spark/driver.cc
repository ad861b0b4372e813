#include "spark/driver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/redact.h"
#include "io/path.h"
#include "io/real/guardian.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/surroundings.h"

namespace rs::spark {
namespace {
constexpr int64_t kPollNs = 10'000'000, kProgressNs = 200'000'000;
constexpr size_t kQuotedLogBytes = 2000;
constexpr char kWholeLog[] = "to see Spark's full log: rainstorm export spark 'JOB' > job.py; spark-submit job.py";

// The kinds of JobError in python/.
constexpr std::pair<std::string_view, ErrorId> kErrorKinds[] = {{"number", ErrorId::kNotANumber},
                                                                {"overflow", ErrorId::kNumberOverflow},
                                                                {"value", ErrorId::kValueType},
                                                                {"no match", ErrorId::kNoMatch},
                                                                {"csv", ErrorId::kBrokenCsv},
                                                                {"json", ErrorId::kBrokenJson},
                                                                {"width", ErrorId::kRowWidth},
                                                                {"program", ErrorId::kProgramFailed},
                                                                {"start", ErrorId::kProgramStart},
                                                                {"no input", ErrorId::kNoInput},
                                                                {"input", ErrorId::kInputChanged},
                                                                {"damaged", ErrorId::kInputDamaged},
                                                                {"not text", ErrorId::kInputKind},
                                                                {"table", ErrorId::kTableUnclear},
                                                                {"data loss", ErrorId::kDataLoss},
                                                                {"output exists", ErrorId::kOutputExists},
                                                                {"output", ErrorId::kOutputPath},
                                                                {"checkpoint", ErrorId::kOutputPath},
                                                                {"output denied", ErrorId::kOutputDenied},
                                                                {"partition", ErrorId::kPartitionName},
                                                                {"parquet type", ErrorId::kParquetType},
                                                                {"job changed", ErrorId::kJobChanged},
                                                                {"busy", ErrorId::kStateBusy},
                                                                {"message", ErrorId::kKafkaValue},
                                                                {"rejected", ErrorId::kKafkaRejected},
                                                                {"vanished", ErrorId::kSourceVanished},
                                                                {"lacks", ErrorId::kServerLacks},
                                                                {"away", ErrorId::kServerAway},
                                                                {"denied", ErrorId::kServerDenied},
                                                                {"unsupported", ErrorId::kNotInSpark},
                                                                {"package", ErrorId::kNoSpark},
                                                                {"output is input", ErrorId::kOutputIsInput}};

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

// A link is removed by the first attempt, so it is never followed.
void remove_temporary(const std::string& path, io::Directory& directory) {
  if (directory.remove(path).ok()) return;
  const StatusOr<std::string> real = directory.real_path(path);
  if (!real.ok() || *real != path) return;
  for (const std::string& name : directory.list(path).value_or(std::vector<std::string>()))
    remove_temporary(path + "/" + name, directory);
  directory.remove(path).IgnoreError();
}

std::string scratch_name(uint64_t nonce) { return absl::StrCat("rainstorm-spark-", absl::Hex(nonce)); }
}  // namespace

Driver::Driver(const RunOptions& options, std::string master, const RunWatch& watch, io::Directory* directory)
    : options_(options),
      master_(std::move(master)),
      watch_(watch),
      directory_(*directory),
      clock_(io::real_clock()),
      stdout_(io::std_out()),
      start_ns_(clock_->now_ns()),
      nonce_(io::real_random()->next()) {}

Status Driver::open() {
  if (children_ != nullptr) return Ok();
  const std::string parent = options_.temp_folder.empty() ? "/tmp" : options_.temp_folder;
  scratch_ = io::absolute_path(parent + "/" + scratch_name(nonce_), options_.working_directory);
  RS_RETURN_IF_ERROR(directory_.make(scratch_));
  RS_ASSIGN_OR_RETURN(children, io::start_guardian(scratch_));
  children_ = std::move(children);
  return Ok();
}

void Driver::close() {
  child_.reset();
  children_.reset();
  for (const std::string& path : std::exchange(temporaries_, {})) remove_temporary(path, directory_);
}

double Driver::seconds() const { return static_cast<double>(clock_->now_ns() - start_ns_) * 1e-9; }

RunReport Driver::report() const {
  RunReport report = report_;
  report.seconds = seconds();
  return report;
}

io::ChildSpec Driver::command() const {
  const std::string home = io::environment("SPARK_HOME").value_or("");
  io::ChildSpec spec{.argv = {home.empty() ? "spark-submit" : home + "/bin/spark-submit", "--master", master_,
                              "--deploy-mode", "client", "--name", options_.name.empty() ? "rainstorm" : options_.name,
                              "--conf", "spark.ui.enabled=false", scratch_ + "/job.py"},
                     .env = environment_,
                     .stderr_path = "/dev/null",
                     .stderr_tail_bytes = kQuotedLogBytes,
                     .secrets = secrets_};
  spec.env.emplace_back("PYTHONCOERCECLOCALE=0");  // Python would otherwise change the locale of the job's programs.
  if (master_.starts_with("local"))
    spec.env.insert(spec.env.end(), {"SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_DIRS=" + scratch_});
  return spec;
}

// A probe waits for the file next.py, and runs it. It is replaced only if it lacks a secret that the program needs.
Status Driver::start(const SparkProgram& program) {
  RS_CHECK(children_ != nullptr, "the driver is open");
  const auto is_known = [this](const std::string& entry) { return std::ranges::count(environment_, entry) > 0; };
  if (!std::ranges::all_of(program.environment, is_known)) child_.reset();
  received_ = 0;
  answer_.clear();
  RS_ASSIGN_OR_RETURN(file, directory_.open(scratch_ + "/program", io::OpenMode::kCreateNew));
  RS_RETURN_IF_ERROR(file->append(program.text));
  RS_RETURN_IF_ERROR(directory_.rename(scratch_ + "/program", scratch_ + (child_ ? "/next.py" : "/job.py")));
  if (child_ != nullptr) return Ok();
  has_started_ = false;
  environment_ = program.environment;
  for (const std::string& entry : environment_) secrets_.push_back(entry.substr(entry.find('=') + 1));
  StatusOr<std::unique_ptr<io::Child>> started = children_->start(command());
  if (!started.ok())
    return make_error(ErrorId::kNoSpark, absl::StrCat("could not run spark-submit: ", started.status().message()),
                      {{"next", "pip install pyspark, or set SPARK_HOME"}});
  child_ = *std::move(started);
  child_->close_stdin();
  return Ok();
}

Status Driver::run(const SparkProgram& program) {
  RS_RETURN_IF_ERROR(start(program));
  for (bool ended = false; !ended;) {
    io::nap_ns(kPollNs);
    ended = child_->exit().exited;
    RS_RETURN_IF_ERROR(read_log());
    RS_RETURN_IF_ERROR(read_messages(ended ? INT64_MAX : clock_->now_ns() + kProgressNs));
    show_progress();
    ended |= !answer_.empty();
    ended |= stopping() && (!has_started_ || io::caught_signals() > 1 || clock_->now_ns() > deadline_ns_);
  }
  return outcome();
}

Status Driver::rerun_locally(const SparkProgram& program) {
  RS_CHECK(!failure_.ok(), "the last program has failed");
  child_.reset();
  failure_ = Ok();
  master_ = kLocalMaster;
  return run(program);
}

StatusOr<std::vector<std::string>> Driver::probe(const SparkProgram& program) {
  RS_RETURN_IF_ERROR(open());
  RS_RETURN_IF_ERROR(run(program));
  if (stopping()) return absl::CancelledError("the job was stopped");
  RS_CHECK(!answer_.empty(), "a probe that succeeds has an answer");
  std::vector<std::string> fields;
  for (size_t i = 1; i < answer_.size(); ++i) {
    const bool is_base64 = absl::Base64Unescape(answer_[i], &fields.emplace_back());
    RS_CHECK(is_base64, "the fields of an answer are encoded");
  }
  return fields;
}

Status Driver::outcome() {
  if (done_ || stopping() || !answer_.empty()) return Ok();
  RS_RETURN_IF_ERROR(failure_);
  const io::ChildExit end = child_->exit();
  RS_CHECK(end.exited, "only a probe and a job that is stopped are left running");
  const std::string log = redact(child_->stderr_tail() + log_, secrets_);
  return make_error(ErrorId::kSparkFailed,
                    absl::StrCat("spark-submit exited before the job finished, with ", end.signal ? "signal " : "exit ",
                                 end.signal ? end.signal : end.code),
                    {{"stderr", std::string(absl::StripAsciiWhitespace(log))}, {"next", kWholeLog}});
}

// Asks the program to cancel its work, so that Spark gives its executors back and removes its files.
void Driver::stop(RunEnd why) {
  if (stopping()) return;
  report_.end = why;
  report_.signal = io::last_signal();
  deadline_ns_ = clock_->now_ns() + options_.grace_ms * 1'000'000;
  directory_.open(scratch_ + "/stop", io::OpenMode::kCreate).IgnoreError();
}

Status Driver::read_log() {
  char bytes[64 << 10];
  RS_ASSIGN_OR_RETURN(got, child_->read(bytes));
  log_ = redact(log_.append(bytes, got.size), secrets_);
  log_.erase(0, log_.size() - std::min(log_.size(), kQuotedLogBytes));
  return Ok();
}

Status Driver::read_messages(int64_t until_ns) {
  for (; clock_->now_ns() < until_ns; ++received_) {
    if (io::caught_signals() > 0) stop(RunEnd::kStopped);
    const std::string path = absl::StrCat(scratch_, "/", received_);
    const StatusOr<std::string> message = io::read_whole(path, INT32_MAX, &directory_);
    if (!message.ok()) return absl::IsNotFound(message.status()) ? Ok() : message.status();
    has_started_ = true;
    RS_RETURN_IF_ERROR(directory_.remove(path));
    RS_RETURN_IF_ERROR(take(*message));
  }
  return Ok();
}

Status Driver::take(const std::string& message) {
  if (message.starts_with("data")) {
    // The checkpoint of a live job counts on all that it has sent.
    if (report_.end == RunEnd::kReaderGone || (stopping() && !options_.job.unbounded())) return Ok();
    Status written = stdout_->append(std::string_view(message).substr(sizeof "data"));
    if (!absl::IsUnavailable(written)) return written;
    stop(RunEnd::kReaderGone);
    return Ok();
  }
  std::vector<std::string> fields = absl::StrSplit(message, '\0');
  done_ |= fields[0] == "done";
  if (fields[0] == "answer") answer_ = fields;
  if (fields[0] == "warning" && watch_.warn) watch_.warn(fields.back());
  if (fields[0] == "temporary" && fields.back().ends_with(scratch_name(nonce_))) temporaries_.push_back(fields.back());
  if (fields[0] == "error") {
    for (size_t i = 2; i < fields.size(); ++i) fields[i] = redact(fields[i], secrets_);
    failure_ = reported_error(fields);
    lacks_shared_checkpoint_ = fields[1] == "checkpoint";
  }
  if (fields[0] != "progress") return Ok();
  size_t next = 1;
  for (uint64_t* counter : {&report_.bytes_in, &report_.tuples_in, &report_.tuples_out, &report_.missing_numbers,
                            &report_.time.late_rows, &tasks_done_, &tasks_}) {
    const bool is_number = next < fields.size() && absl::SimpleAtoi(fields[next++], counter);
    RS_CHECK(is_number, "progress is seven numbers");
  }
  return Ok();
}

void Driver::show_progress() {
  if (!watch_.progress || clock_->now_ns() - shown_ns_ < kProgressNs) return;
  shown_ns_ = clock_->now_ns();
  Progress now{report_.bytes_in, 0, report_.tuples_in, report_.tuples_out, seconds()};
  if (tasks_ > 0)
    now.waits_for = absl::StrCat("Spark (", tasks_done_, " of ", tasks_, " tasks done)");
  else
    now.waits_for = !has_started_ ? "Spark to start" : options_.job.unbounded() ? "new lines" : "Spark";
  watch_.progress(now);
}
}  // namespace rs::spark
