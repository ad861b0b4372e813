#include "cli/client/jobs/job_logs.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "api/output_frames.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/files/local_file.h"
#include "cli/client/jobs/job_plot.h"
#include "cli/client/jobs/job_render.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/nodes/render.h"
#include "cli/exit_codes.h"

namespace rs {
namespace {
constexpr uint64_t kUsualLogLines = 1'000, kMostLogLines = 1'000'000;
constexpr int64_t kLogPollMs = 1'000;
constexpr size_t kSecondBytes = 19;  // "2026-01-31T23:59:59"
constexpr size_t kLateReads = 5;     // a line may come so many reads behind others of its time

struct JobLine {
  std::string time;        // of the line, or of the one before it in the same file
  std::string node, file;  // file: without its folder
  std::string text;
  int rotations = 0;  // The number after ".log". A higher one has older lines.
  bool operator<(const JobLine& other) const {
    return time != other.time ? time < other.time : rotations > other.rotations;
  }
};

bool has_time(std::string_view text) {
  return text.size() > kSecondBytes && text[4] == '-' && text[10] == 'T' && text[13] == ':' && text[16] == ':';
}

// Lines of logs that begin with this second or a later one. Their times are as long, so bytes compare as time does.
// What a program wrote has no time: all of that comes each time.
std::string pattern_since(const std::string& second) {
  if (second.empty()) return "";
  RS_CHECK(second.size() == kSecondBytes, "a time of a log, to the second");
  std::string pattern = "^.{0,4}$|^([^2]|2[^0]|20[^0-9]|20[0-9][^0-9]|20[0-9][0-9][^-]|" + second;
  for (size_t i = 0; i < second.size(); ++i) {
    const char digit = second[i];
    if (digit >= '0' && digit < '9') pattern += "|" + second.substr(0, i) + "[" + static_cast<char>(digit + 1) + "-9]";
  }
  return pattern + ")";
}

bool is_routine(std::string_view line) {
  const std::string_view event = has_time(line) ? line.substr(line.find(' ') + 1) : std::string_view();
  return event.starts_with("info tuples per second ") || event.starts_with("info output task=") ||
         event.starts_with("info outputs of this second");
}

class JobLogs {
 public:
  JobLogs(const ClientCommand& command, const Console& console, const ClientBackend& backend, ApiClient* client,
          const std::function<bool()>& cancelled)
      : command_(command),
        console_(console),
        backend_(backend),
        client_(client),
        cancelled_(cancelled),
        id_(command.words[0]),
        only_events_(command.kind == ClientCommand::Kind::kEvents) {}

  void omit_routine_lines() { omits_routine_ = true; }

  StatusOr<int> run() {
    RS_RETURN_IF_ERROR(read_lines());
    bool ended = false;
    for (;;) {
      // A job that has ended is asked for its lines once more: the last ones may have come since.
      const bool last = std::exchange(ended, false) || !command_.follow;
      RS_ASSIGN_OR_RETURN(job, ask_job(id_, client_));
      id_ = text_in(job, "job");  // Logs are stored under the id, and the user may have given a name.
      ended = has_ended(job);
      RS_RETURN_IF_ERROR(read_logs());
      if (!command_.plot.empty()) return plot();
      show();
      if (last || console_.out_fault()) return static_cast<int>(partial_ ? Exit::kPartial : Exit::kOk);
      if (cancelled_ && cancelled_()) return absl::CancelledError("cancelled");
      if (!ended) backend_.nap(kLogPollMs);
    }
  }

 private:
  Status read_lines() {
    const std::string& given = command_.lines;
    if (!command_.plot.empty()) most_ = kMostLogLines;
    if (given.empty()) return Ok();
    const auto read = std::from_chars(given.data(), given.data() + given.size(), most_);
    if (read.ec == std::errc() && read.ptr == given.data() + given.size() && most_ <= kMostLogLines) return Ok();
    return make_error(ErrorId::kBadValue, "--lines " + given + ": expected a number up to 1,000,000");
  }

  Status read_logs() {
    const std::string since = seconds_.empty() ? "" : seconds_.front();
    const std::string folder = "jobs/" + id_ + "/";
    const Json body = {{"arguments", {"-a", "-E", "-e", pattern_since(since)}},
                       {"files", folder + (only_events_ ? "leader.log*" : "*.log*")}};
    FrameReader frames;
    std::string input;
    Status bad;
    bool ended = false;
    const io::HttpCall call{.method = "POST",
                            .target = "/api/v1/grep",
                            .headers = {{"Accept", std::string(kFramesType)}},
                            .body = dumped(body)};
    const Status stream = client_->stream(call, [&](std::string_view piece) {
      bad = frames.feed(piece, [&](OutputFrame kind, std::string_view bytes) {
        if (kind == OutputFrame::kSummary) return summarize(bytes, &ended);
        input.append(bytes);
        size_t at = 0;
        for (size_t end; (end = input.find('\n', at)) != std::string::npos; at = end + 1)
          take(std::string_view(input).substr(at, end - at), ":" + folder);
        input.erase(0, at);
      });
      return bad.ok();
    });
    RS_RETURN_IF_ERROR(bad);
    RS_RETURN_IF_ERROR(stream);
    if (!ended) return make_error(ErrorId::kUnreachable, "the response ended before all nodes had finished");
    return Ok();
  }

  void summarize(std::string_view json, bool* ended) {
    const auto summary = read_summary(json);
    if (!summary.ok()) return;
    *ended |= summary->end;
    if (summary->end || summary->problem.empty()) return;
    partial_ = true;
    if (!std::exchange(told_[summary->node], true) && !command_.json)
      console_.err(summary->node + ": " + summary->problem + "; its log lines are not shown\n");
  }

  // NODE:jobs/ID/FILE:LINE
  void take(std::string_view printed, std::string_view folder) {
    const size_t node = printed.find(folder), file = node + folder.size();
    const size_t text = node == std::string_view::npos ? node : printed.find(':', file);
    if (text == std::string_view::npos) return;
    JobLine line{"", std::string(printed.substr(0, node)), std::string(printed.substr(file, text - file)),
                 std::string(printed.substr(text + 1))};
    const bool is_rate = line.text.find(" info tuples per second ") != std::string::npos;  // there is one each second
    if (only_events_ && command_.plot.empty() && is_rate) return;
    if (omits_routine_ && is_routine(line.text)) return;
    std::string& last = last_time_[line.node + ":" + line.file];
    if (has_time(line.text)) last = line.text.substr(0, line.text.find(' '));
    line.time = last;
    std::from_chars(line.file.data() + line.file.rfind('.') + 1, line.file.data() + line.file.size(), line.rotations);
    line.file.resize(std::min(line.file.rfind(".log"), line.file.size()));  // A line keeps its name when it is rotated.
    read_.push_back(std::move(line));
    if (!first_) return;
    constexpr size_t kSpareLines = 10'000;  // sorting has its price
    if (read_.size() > 2 * (most_ + kSpareLines)) keep_newest(most_ + kSpareLines);
  }

  void keep_newest(size_t most) {
    std::stable_sort(read_.begin(), read_.end());
    if (read_.size() > most) read_.erase(read_.begin(), read_.end() - static_cast<std::ptrdiff_t>(most));
  }

  StatusOr<int> plot() {
    keep_newest(most_);
    std::vector<std::string> lines;
    for (JobLine& line : read_) lines.push_back(std::move(line.text));
    const std::string picture = job_plot(lines);
    if (picture.empty())
      return make_error(ErrorId::kNoInput, id_ + " has no data to plot yet", {{"next", "rainstorm events " + id_}});
    RS_ASSIGN_OR_RETURN(file, LocalOutput::open(command_.plot, id_ + ".svg", console_, backend_));
    RS_RETURN_IF_ERROR(file.write(picture));
    RS_RETURN_IF_ERROR(file.publish());
    if (command_.json) {
      console_.out(dumped({{"job", id_}, {"plot", file.target()}}) + "\n");
    } else if (!command_.quiet) {
      console_.out("plotted " + id_ + " in " + file.target() + "\n");
    }
    return static_cast<int>(partial_ ? Exit::kPartial : Exit::kOk);
  }

  // Those that were not shown yet. A line that was written twice stands there twice.
  void show() {
    std::stable_sort(read_.begin(), read_.end());
    const size_t skipped = first_ && read_.size() > most_ ? read_.size() - most_ : 0;
    std::map<std::string, int> seen;
    for (size_t i = 0; i < read_.size(); ++i) {
      const std::string key = read_[i].node + ":" + read_[i].file + ":" + read_[i].text;
      const auto before = seen_.find(key);
      if (++seen[key] > (before == seen_.end() ? 0 : before->second) && i >= skipped) print(read_[i]);
    }
    if (!read_.empty() && has_time(read_.back().time)) seconds_.push_back(read_.back().time.substr(0, kSecondBytes));
    if (seconds_.size() > kLateReads) seconds_.erase(seconds_.begin());
    seen_ = std::move(seen);
    read_.clear();
    first_ = false;
  }

  void print(const JobLine& line) {
    if (command_.json)
      return console_.out(dumped({{"node", line.node}, {"file", line.file + ".log"}, {"line", line.text}}) + "\n");
    const std::string where = only_events_ ? "" : line.node + " " + line.file + " ";
    const size_t time = has_time(line.text) ? line.text.find(' ') + 1 : 0;
    console_.out(line.text.substr(0, time) + where + line.text.substr(time) + "\n");
  }

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient* const client_;
  const std::function<bool()>& cancelled_;
  std::string id_;
  const bool only_events_;
  uint64_t most_ = kUsualLogLines;  // that are shown of the first read
  std::vector<JobLine> read_;
  bool first_ = true, partial_ = false, omits_routine_ = false;
  std::map<std::string, int> seen_;  // lines of the last read, and how often
  std::map<std::string, std::string> last_time_;
  std::map<std::string, bool> told_;  // nodes that did not answer
  std::vector<std::string> seconds_;  // of the newest line, at each of the last reads
};
}  // namespace

StatusOr<int> run_job_logs(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                           ApiClient* client, const std::function<bool()>& cancelled) {
  RS_CHECK(!command.words.empty(), "without a job these are the logs of a node");
  return JobLogs(command, console, backend, client, cancelled).run();
}

StatusOr<int> run_notable_job_logs(const ClientCommand& command, const Console& console, ApiClient* client) {
  RS_CHECK(!command.words.empty() && command.plot.empty(), "it names a job, and a plot would need the rates");
  JobLogs logs(command, console, client->backend(), client, client->cancelled());
  logs.omit_routine_lines();
  return logs.run();
}
}  // namespace rs
