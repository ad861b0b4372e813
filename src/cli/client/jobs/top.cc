#include "cli/client/jobs/top.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/top_view.h"
#include "cli/client/screen.h"
#include "cli/exit_codes.h"

namespace rs {
namespace {
constexpr int64_t kTopAskMs = 1'000;  // tasks report once a second

// `only` is the id or the name of a job. If it is empty, all jobs are returned.
StatusOr<std::vector<TopJob>> ask_top_jobs(const std::string& only, ApiClient* client) {
  RS_ASSIGN_OR_RETURN(jobs, only.empty() ? ask_json({.target = "/api/v1/jobs"}, client) : ask_job(only, client));
  if (!only.empty()) jobs = Json{{"jobs", Json::array({jobs})}};
  RS_ASSIGN_OR_RETURN(tasks, ask_json({.target = "/api/v1/tasks"}, client));
  return top_jobs(jobs, tasks);
}

class TopScreen {
 public:
  TopScreen(io::Terminal* terminal, bool colour, const ClientBackend& backend, ApiClient* client, std::string only)
      : terminal_(*terminal), colour_(colour), backend_(backend), client_(*client), only_(std::move(only)) {
    client_.set_cancelled([this] { return take_keys(0), over_; });  // an answer may take a while
  }

  // Until somebody has had enough. kCancelled: the terminal was taken away.
  Status run(std::vector<TopJob> jobs) {
    RS_CHECK(!over_, "a screen is run once");
    view_.see(std::move(jobs));
    int64_t due_ms = backend_.now_ms() + kTopAskMs;
    while (!over_) {
      draw();
      take_keys(std::max<int64_t>(0, due_ms - backend_.now_ms()));
      if (over_ || backend_.now_ms() < due_ms) continue;
      ask();
      due_ms = backend_.now_ms() + kTopAskMs;
    }
    return taken_away_ ? absl::CancelledError("the terminal is gone") : Ok();
  }

 private:
  void draw() {
    const io::ScreenSize size = terminal_.size();
    if (size.rows != size_.rows || size.columns != size_.columns) shown_.clear();
    size_ = size;
    std::vector<ScreenLine> lines = view_.lines(size);
    if (const std::string bytes = redraw(shown_, lines, colour_); !bytes.empty()) terminal_.write(bytes);
    shown_ = std::move(lines);
  }

  void take_keys(int64_t most_ms) {
    if (over_) return;
    const auto typed = terminal_.read(most_ms);
    taken_away_ = !typed;
    over_ = !typed;
    for (const TopKey key : keys_.read(typed.value_or(""))) {
      if (key == TopKey::kRedraw) shown_.clear();
      if (key == TopKey::kQuit) over_ = true;
      view_.press(key);
    }
  }

  // While no node answers the last numbers stay, and another node is asked the next time.
  void ask() {
    auto jobs = ask_top_jobs(only_, &client_);
    if (jobs.ok()) return view_.see(*std::move(jobs));
    if (over_) return;
    view_.tell("could not refresh: " + std::string(report_of(jobs.status()).message));
    client_.choose(ApiClient::Whose::kAny).IgnoreError();
  }

  io::Terminal& terminal_;
  const bool colour_;
  const ClientBackend& backend_;
  ApiClient& client_;
  const std::string only_;
  TopView view_;
  TopKeys keys_;
  io::ScreenSize size_;
  std::vector<ScreenLine> shown_;
  bool over_ = false, taken_away_ = false;
};
}  // namespace

StatusOr<int> run_top(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                      ApiClient* client) {
  const std::string only = command.words.empty() ? "" : command.words[0];
  RS_ASSIGN_OR_RETURN(jobs, ask_top_jobs(only, client));
  RS_CHECK(only.empty() || jobs.size() == 1, "a job that was asked for is the only one");
  const bool has_screen =
      console.stdout_is_terminal && backend.input_is_terminal && console.environment("TERM").value_or("dumb") != "dumb";
  if (command.json) {
    for (const TopJob& job : jobs)
      if (!job.ended) console.out(dumped(top_json(job)) + "\n");
  } else if (!only.empty() && jobs.front().ended) {
    console.out(only + " is not running: it is " + jobs.front().state + "\n");
  } else if (!has_screen) {
    console.out(top_table(jobs));
  } else {
    const auto terminal = backend.terminal();
    if (!terminal.ok()) return make_error(ErrorId::kUsage, std::string(terminal.status().message()));
    const bool colour = console.environment("NO_COLOR").value_or("").empty();
    RS_RETURN_IF_ERROR(TopScreen(terminal->get(), colour, backend, client, only).run(std::move(jobs)));
  }
  return static_cast<int>(Exit::kOk);
}
}  // namespace rs
