#include "cli/client/submit.h"

#include <charconv>
#include <cstdio>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/download.h"
#include "cli/client/failure_options.h"
#include "cli/client/fields.h"
#include "cli/client/follow_job.h"
#include "cli/client/job_render.h"
#include "cli/client/jobs.h"
#include "cli/client/ship.h"
#include "cli/dlq/store.h"
#include "cli/exit_codes.h"
#include "cli/format.h"
#include "cli/values.h"
#include "connectors/file/output.h"
#include "plan/cluster_check.h"

namespace rs {
namespace {
constexpr int64_t kSubmitAnswerMs = 20'000;  // a node itself gives up after 15 s without any progress

// A job appends to its output, so repeating one that has not finished would repeat lines.
Status with_output_note(const Status& why, const Json& job) {
  if (text_in(job, "output").starts_with(".jobs/")) return why;
  ErrorReport report = report_of(why);
  report.details.emplace_back("note",
                              "its output so far remains in " + output_text(job) +
                                  ", and a new job appends to it: choose another output to avoid duplicate lines");
  return make_error(report.row->id, report.message, report.details);
}

// The command that shows the output of a job, without the output's name.
std::string viewer(const Json& job) {
  if (text_in(job, "sink") == "stream") return "stream tail ";
  return text_in(job, "output").ends_with('/') ? "fs ls " : "fs tail -f ";
}

class Submission {
 public:
  Submission(const ClientCommand& command, const Console& console, const ClientBackend& backend, ApiClient* client,
             const std::function<bool()>& cancelled)
      : command_(command), console_(console), backend_(backend), client_(client), cancelled_(cancelled) {
    if (!cancelled_) cancelled_ = [&backend, before = backend.interrupts()] { return backend.interrupts() != before; };
  }

  StatusOr<int> run() {
    RS_RETURN_IF_ERROR(read());
    client_->set_cancelled(cancelled_);
    RS_RETURN_IF_ERROR(client_->choose(ApiClient::Whose::kAny));
    if (job_.source.format != TableFormat::kNone) RS_RETURN_IF_ERROR(read_table());
    if (!command_.json && !command_.quiet && !command_.classic) warn_of_local_arguments();
    const auto shipped = ship_job(command_.words[0], job_, &table_, console_, backend_, client_, moves(), cancelled_);
    if (!shipped.ok()) return shipped.status();
    const auto submitted = submit(*shipped);
    if (!submitted.ok()) return submitted.status();
    if (policy_.quarantines)  // The job runs even if this fails.
      begin_cluster_ledger(
          text_in(*submitted, "job"),
          {.line = command_.words[0], .folder = console_.working_directory, .output = text_in(*submitted, "output")},
          client_, backend_)
          .IgnoreError();
    if (command_.detach) return leave(*submitted);
    return follow(*submitted);
  }
  uint64_t tuples_in() const { return tuples_in_; }

 private:
  bool moves() const { return !command_.json && !command_.quiet && console_.may_animate(); }
  bool shows_output() const {
    return (command_.classic && job_.sink.scheme != "stream") || (job_.sink.is_stdout() && !local_output_);
  }

  Status read() {
    if (!command_.emit.empty() && command_.emit != "changes")
      return make_error(ErrorId::kBadValue, "--emit " + command_.emit + ": invalid value",
                        {{"next", "--emit=changes"}});
    if (!command_.rate.empty()) {
      const auto rate = parse_rate(command_.rate);
      if (!rate.ok()) return rate.status();
      rate_ = *rate;
    }
    RS_RETURN_IF_ERROR(read_marks());
    RS_RETURN_IF_ERROR(read_policy());
    const std::string& line = command_.words[0];
    if (line.ends_with(".yaml") || line.ends_with(".yml"))
      return make_error(ErrorId::kNotYet, "submit does not accept a job file; pass the job as an argument",
                        {{"next", "rainstorm submit 'SOURCE | STAGE | ... > SINK'"}});
    auto job = parse_job(line);
    if (!job.ok()) return job.status();
    job_ = *std::move(job);
    if (job_.sink.is_local_file() && !job_.sink.csv)
      return make_error(
          ErrorId::kBadSink, "a cluster job cannot write a local file",
          {{"next",
            "use > hydfs:NAME or > stream:NAME, or omit the sink and redirect: rainstorm submit '...' > FILE"}});
    return job_.source.format == TableFormat::kNone ? check() : Ok();
  }

  Status check() const { return check_cluster_job(job_, command_.classic, !command_.emit.empty()); }

  // With `python3 fee.py`, a node would fail to find the script, or run another file of that name.
  void warn_of_local_arguments() const {
    for (const StageSpec& stage : job_.stages) {
      if (stage.kind != StageSpec::Kind::kProgram) continue;
      for (size_t i = 1; i < stage.argv.size(); ++i) {
        const std::string& name = stage.argv[i];
        const auto stat =
            backend_.directory->stat(name.starts_with('/') ? name : console_.working_directory + "/" + name);
        if (!stat.ok() || stat->type != io::FileStat::Type::kRegular) continue;
        console_.err("warning: local file " + name + " is not uploaded, because it is only an argument of " +
                     stage.argv[0] + "; to upload a script, make it the stage's program, as in ./script.py\n");
      }
    }
  }

  Status read_table() {
    if (command_.detach && job_.sink.csv && !job_.sink.on_cluster())
      return make_error(ErrorId::kOptionClash, "--detach cannot be used with a local csv: sink",
                        {{"next", "use > csv:hydfs:NAME, or omit --detach"}});
    auto table = prepare_table(&job_, backend_, client_, cancelled_);
    if (!table.ok()) return table.status();
    table_ = *std::move(table);
    for (const std::string& note : table_.outline.notes)
      if (!command_.json && !command_.quiet) console_.err("note: " + note + "\n");
    if (job_.sink.is_local_file()) RS_RETURN_IF_ERROR(open_local_output());
    return check();
  }

  // To the cluster it is a job without a sink, whose output is fetched when it has finished.
  Status open_local_output() {
    if (!job_.source.on_cluster()) {
      const auto inputs = expand_inputs(job_.source, *backend_.directory);
      if (!inputs.ok()) return inputs.status();
      RS_RETURN_IF_ERROR(
          check_output(job_.sink.path, job_.source, *inputs, console_.working_directory, *backend_.directory));
    }
    auto output = LocalOutput::open(std::exchange(job_.sink.path, ""), "", console_, backend_);
    if (!output.ok()) return output.status();
    local_output_.emplace(*std::move(output));
    job_.sink.scheme = "stdout";
    return Ok();
  }

  Status fetch_output(const std::string& name) {
    RS_CHECK(job_.sink.csv && local_output_, "only a table is copied to this machine");
    RS_RETURN_IF_ERROR(local_output_->write(table_.outline.header));
    const auto write = [this](std::string_view bytes) { return local_output_->write(bytes); };
    RS_RETURN_IF_ERROR(download({.name = name, .bytes = write}, client_).status());
    return local_output_->publish();
  }

  Status read_policy() {
    RS_RETURN_IF_ERROR(read_failure_options(command_.failure, &policy_));
    if (policy_.quarantine_file.empty()) return Ok();
    return make_error(ErrorId::kBadValue,
                      "--on-error " + command_.failure.on_error + ": a cluster job does not accept a quarantine file",
                      {{"next", "use --on-error quarantine, and list the lines with rainstorm dlq ls JOB"}});
  }

  Status read_marks() {
    const std::string& text = command_.autoscale;
    if (text.empty()) return Ok();
    std::pair<uint64_t, uint64_t> marks;
    const char* const end = text.data() + text.size();
    const auto low = std::from_chars(text.data(), end, marks.first);
    const bool dash = low.ec == std::errc() && low.ptr != end && *low.ptr == '-';
    const auto high = std::from_chars(dash ? low.ptr + 1 : end, end, marks.second);
    if (!dash || high.ec != std::errc() || high.ptr != end || marks.second == 0 || marks.first > marks.second)
      return make_error(ErrorId::kBadValue,
                        "--autoscale " + text + ": expected LOW-HIGH, with LOW <= HIGH and HIGH > 0",
                        {{"next", "use --autoscale 35-50 to keep each task between 35 and 50 tuples per second"}});
    marks_ = marks;
    return Ok();
  }

  // When no answer comes it may run all the same, so nothing that it needs is taken away.
  StatusOr<Json> submit(const ShippedJob& shipped) {
    RS_CHECK(!shipped.text.empty(), "the text names the inputs as the cluster has them");
    Json body = {{"text", shipped.text},
                 {"classic", command_.classic},
                 {"exactly_once", !command_.at_least_once},
                 {"emit_changes", !command_.emit.empty()},
                 {"rate", rate_},
                 {"programs", Json::array()}};
    if (marks_) body["marks"] = {marks_->first, marks_->second};
    if (policy_.quarantines) body["quarantine"] = true;
    for (const auto& [name, number] :
         {std::pair("max_line_bytes", policy_.max_line_bytes), std::pair("batch_timeout_ms", policy_.limits.timeout_ms),
          std::pair("program_memory_bytes", policy_.limits.memory_bytes),
          std::pair("program_processes", policy_.limits.processes)})
      if (number > 0) body[name] = number;
    if (command_.dry_run) body["dry_run"] = true;
    if (shipped.text != command_.words[0]) body["typed"] = command_.words[0];
    for (const JobProgram& program : shipped.programs) {
      char hash[20];
      std::snprintf(hash, sizeof hash, "%016llx", static_cast<unsigned long long>(program.hash));
      body["programs"].push_back({{"argv0", program.argv0}, {"file", program.file}, {"hash", hash}});
    }
    client_->set_cancelled(nullptr);  // it is short, and an interrupt would leave the outcome open
    const auto answer =
        client_->send({.method = "POST", .target = "/api/v1/jobs", .body = dumped(body), .answer_ms = kSubmitAnswerMs});
    client_->set_cancelled(cancelled_);
    const auto id = error_id(answer.status());
    if (id == ErrorId::kTimedOut || id == ErrorId::kUnreachable)
      return make_error(id.value(),
                        "it is not known whether the job started: " + std::string(answer.status().message()),
                        {{"next", "check rainstorm jobs before you submit it again"}});
    if (!answer.ok()) return remove_uploads(shipped, client_), answer.status();
    Json job = read_json(*answer);
    if (!text_in(job, "job").empty()) return job;
    return make_error(ErrorId::kApiAnswer, "unexpected response from the node",
                      {{"next", "check rainstorm jobs before you submit the job again"}});
  }

  // The id is the answer: JOB=$(rainstorm submit --detach '...').
  int leave(const Json& job) {
    const std::string id = text_in(job, "job");
    console_.out(command_.json ? dumped(job) + "\n" : id + "\n");
    if (!command_.json && !command_.quiet) announce(job);
    return static_cast<int>(Exit::kOk);
  }

  // A job that is submitted twice appends its output twice, so the line mentions what the file already holds.
  void announce(const Json& job) {
    if (job.contains("warning")) console_.err("warning: " + text_in(job, "warning") + "\n");
    const uint64_t begin = number_in(job, "output_begin");
    const bool appends = begin > 0 && !job_.sink.csv;
    const std::string id = text_in(job, "job"), delivery = text_in(job, "delivery");
    if (command_.classic) {
      const std::string behind = appends ? ", behind the " + grouped(begin) + " bytes that it has already" : "";
      console_.err(id + " runs, " + delivery + ", into " + output_text(job) + behind + "\n");
    } else {
      const std::string after = appends ? " (appending to the existing " + count_of(begin, "byte", "bytes") + ")" : "";
      console_.err("started " + id + " (" + delivery + "); output: " + output_text(job) + after + "\n");
    }
    if (job_.source.unbounded() && output_text(job).starts_with("hydfs:"))
      console_.err(
          "note: a file only grows, and each append permanently uses some memory on its nodes; a job that runs for "
          "days should write to stream:NAME\n");
  }

  StatusOr<int> follow(const Json& job) {
    const std::string id = text_in(job, "job"), output = text_in(job, "output");
    const bool notes = !command_.json && !command_.quiet;
    if (notes) announce(job);
    if (shows_output() && job_.sink.csv) console_.out(table_.outline.header);
    const FollowJob what{.job = job,
                         .shows_output = shows_output(),
                         .shows_progress = moves() && !(shows_output() && console_.stdout_is_terminal),
                         .shows_notes = notes};
    auto end = follow_job(what, console_, backend_, client_, cancelled_);
    if (!end.ok() || !has_ended(*end)) {
      if (notes)
        console_.err(id + " keeps running: rainstorm jobs " + id + " shows its progress, rainstorm " + viewer(job) +
                     output + " its output; rainstorm stop " + id + " stops it\n");
      if (!end.ok()) return end.status();
      return static_cast<int>(Exit::kOk);  // its reader left, and what that means is said for all commands alike
    }
    const bool counts = policy_.quarantines && judge_end(*end).ok();
    const StatusOr<uint64_t> quarantined = counts ? count_quarantined(id, client_) : uint64_t{0};
    if (!quarantined.ok()) return quarantined.status();
    if (counts) (*end)["quarantined"] = *quarantined;
    if (command_.json) (shows_output() ? console_.err : console_.out)(dumped(*end) + "\n");
    if (const Status why = judge_end(*end); !why.ok()) return with_output_note(why, job);
    tuples_in_ = number_in(*end, "tuples_in");
    if (local_output_) RS_RETURN_IF_ERROR(fetch_output(output));
    if (notes) console_.err(job_end_line(*end, command_.classic));
    if (notes && local_output_) console_.err("copied to " + local_output_->target() + "\n");
    if (*quarantined == 0) return static_cast<int>(Exit::kOk);
    if (notes) console_.err("quarantined " + grouped(*quarantined) + ": rainstorm dlq ls " + id + "\n");
    return static_cast<int>(Exit::kQuarantined);
  }

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  std::function<bool()> cancelled_;
  JobSpec job_;
  SubmittedTable table_;
  std::optional<LocalOutput> local_output_;  // Of a csv: sink on this machine.
  double rate_ = 0;
  uint64_t tuples_in_ = 0;
  FailurePolicy policy_;
  std::optional<std::pair<uint64_t, uint64_t>> marks_;
};
}  // namespace

StatusOr<int> run_submit(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                         ApiClient* client, const std::function<bool()>& cancelled, uint64_t* tuples_in) {
  RS_CHECK(command.words.size() == 1, "one job");
  Submission submission(command, console, backend, client, cancelled);
  StatusOr<int> code = submission.run();
  if (tuples_in != nullptr) *tuples_in = submission.tuples_in();
  return code;
}
}  // namespace rs
