#include "cli/query/served_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "api/status_file.h"
#include "base/error.h"
#include "cli/run_ui/local_job.h"
#include "embedded/held_state.h"
#include "embedded/state_folder.h"
#include "io/real/real.h"  // tidy-allow(halves): it takes the clock of a served run, which is never simulated.
#include "serve/script_change.h"
#include "sql/compile.h"
#include "sql/script_edit.h"

namespace rs {
namespace {

constexpr const char* kFirstScriptFile = "/views/first-script";  // Below the state.

Status cancellation() { return update_refused("the update was cancelled"); }

// While the job runs, the thread that controls it calls this object, and no other does.
class ServedRun {
 public:
  ServedRun(Invocation* invocation, const RunWatch& watch, const Console& console, const Backend& backend)
      : invocation_(*invocation),
        run_(invocation->run),
        console_(console),
        backend_(backend),
        files_(backend.client.directory),
        watch_(watch) {
    if (run_.state) run_.held_state = &held_;
    watch_.stops = [this] { return stops(); };
    watch_.observe = [this](const RunView& view) { observe(view); };
    watch_.planned = [this](const UpdateReport& update) { update_ = with_new_notes(update); };
    watch_.serve = [this, serve = watch.serve] {
      if (!std::exchange(has_served_, true)) forget_earlier_edits();
      if (phase_ == Phase::kUpdating) answer(update_);
      return serve();
    };
    if (watch.note)
      watch_.note = [this, note = watch.note](const std::string& text) {
        if (phase_ != Phase::kStopping && !is_cancelled_) note(text);
      };
  }

  ~ServedRun() { run_.held_state = nullptr; }

  StatusOr<RunReport> run() {
    for (;;) {
      update_ = {};
      StatusOr<RunReport> report = backend_.run(run_, watch_);
      if (phase_ == Phase::kServing || phase_ == Phase::kFilling || has_caught_signal()) return report;
      if (phase_ == Phase::kStopping) {
        run_ = std::move(next_);
        phase_ = Phase::kUpdating;
        continue;
      }
      answer(report.ok() || is_cancelled_ ? cancellation() : report.status());
      RS_ASSIGN_OR_RETURN(script, script_of_state(run_.state, files_));
      RS_ASSIGN_OR_RETURN(former, options_for({script}));
      run_ = std::move(former);
    }
  }

 private:
  enum class Phase : uint8_t { kServing, kFilling, kStopping, kUpdating };

  void forget_earlier_edits() {
    serve::forget_requested_change(run_.view_directory, files_);
    if (run_.state && (run_.update || run_.fresh)) files_->remove(*run_.state + kFirstScriptFile).IgnoreError();
  }

  void observe(const RunView& view) {
    if (view.is_last) return;
    if (!job_) job_.emplace(run_, view, clock_.get());
    if (job_->observe(view)) status_file_.write(run_.view_directory, job_->info(), clock_->wall_ns(), files_);
  }

  bool stops() {
    if (phase_ == Phase::kStopping || is_cancelled_) return true;
    if (!has_served_) return false;
    const std::optional<serve::ScriptChange> change = serve::requested_change(run_.view_directory, files_);
    const bool is_wanted = change && change->id == id_ && !change->is_cancelled;
    if (phase_ == Phase::kUpdating) return is_cancelled_ = !is_wanted;
    if (phase_ == Phase::kFilling && !is_wanted) answer(cancellation());
    if (change && std::exchange(id_, change->id) != change->id) {
      const StatusOr<UpdateReport> plan = change->is_cancelled ? cancellation() : prepare(*change);
      if (!plan.ok() || change->only_plans || plan->changes.empty()) return answer(plan), false;
      phase_ = Phase::kFilling;
    }
    if (phase_ != Phase::kFilling || has_caught_signal()) return false;
    const StatusOr<bool> is_ready = is_ready_for_update(next_);
    if (!is_ready.ok()) return answer(is_ready.status()), false;
    if (*is_ready) phase_ = Phase::kStopping;
    return *is_ready;
  }

  // What can be refused is refused here, while the job goes on.
  StatusOr<UpdateReport> prepare(const serve::ScriptChange& change) {
    RS_ASSIGN_OR_RETURN(script, script_of_state(run_.state, files_));
    RS_ASSIGN_OR_RETURN(edited, sql::edit_script(script, change.statements));
    RS_ASSIGN_OR_RETURN(next, options_for(edited));
    if (const std::string first = run_.state.value() + kFirstScriptFile;
        !change.only_plans && !files_->stat(first).ok())
      RS_RETURN_IF_ERROR(replace_file(first, script, files_));
    next_ = std::move(next);
    new_notes_ = next_.job.notes;
    std::erase_if(new_notes_, [this](const std::string& note) { return std::ranges::count(run_.job.notes, note) > 0; });
    RS_ASSIGN_OR_RETURN(update, change.only_plans ? describe_update(next_, change.counts_rows) : begin_update(next_));
    return with_new_notes(std::move(update));
  }

  UpdateReport with_new_notes(UpdateReport update) const {
    update.warnings.insert(update.warnings.end(), new_notes_.begin(), new_notes_.end());
    return update;
  }

  StatusOr<RunOptions> options_for(const sql::EditedScript& script) const {
    Invocation parsed;
    RS_RETURN_IF_ERROR(
        parse_changed_script({.text = script.text}, invocation_.prompt_options, console_, backend_.client, &parsed));
    RunOptions& options = parsed.run;
    options.history = script.history;
    options.accepts_loss = script.accepts_loss;
    options.former_names = script.former_names;
    options.is_edit = true;
    options.quarantine = run_.quarantine;  // Its default follows from the name of the last view.
    options.connect = run_.connect;
    options.view_directory = run_.view_directory;
    options.children = run_.children;
    options.held_state = run_.held_state;
    return std::move(options);
  }

  void answer(const StatusOr<UpdateReport>& outcome) {
    if (phase_ == Phase::kFilling) held_.cancel_update();
    serve::answer_change(run_.view_directory, id_, outcome, files_);
    phase_ = Phase::kServing;
    is_cancelled_ = false;
  }

  const Invocation& invocation_;
  RunOptions& run_;
  const Console& console_;
  const Backend& backend_;
  io::Directory* const files_;
  RunWatch watch_;
  HeldState held_{true};
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  std::optional<LocalJob> job_;
  StatusFileWriter status_file_;
  Phase phase_ = Phase::kServing;
  uint64_t id_ = 0;  // Of the last request.
  RunOptions next_;
  UpdateReport update_;
  std::vector<std::string> new_notes_;  // The compiler's warnings about the next script, less those about this one.
  bool has_served_ = false, is_cancelled_ = false;
};

}  // namespace

StatusOr<std::string> script_of_state(const std::optional<std::string>& state, io::Directory* files) {
  if (!state)
    return make_error(ErrorId::kUpdateRefused, "a job without a state cannot be changed",
                      {{"next", "start it with --state NAME"}});
  if (!holds_job(*state, files)) return "";
  RS_ASSIGN_OR_RETURN(record, read_job_record(*state, files));
  const std::optional<std::string> script = record ? served_script(record->query) : "";
  if (script) return *script;
  return make_error(ErrorId::kUpdateRefused, "the job of this state is not a script that serves views",
                    {{"next", "give the whole job, and add --update to change it"}});
}

std::optional<std::string> edited_script_of_state(const std::string& state, std::string_view given,
                                                  io::Directory* files) {
  const auto stripped = [](std::string_view text) { return absl::StripAsciiWhitespace({text.data(), text.size()}); };
  const StatusOr<std::string> first = io::read_whole(state + kFirstScriptFile, 2 * sql::kMaxScriptBytes, files);
  if (!first.ok() || stripped(*first) != stripped(given) || !holds_job(state, files)) return std::nullopt;
  const StatusOr<std::string> stored = script_of_state(state, files);
  return stored.ok() && *stored != *first ? std::optional(*stored) : std::nullopt;
}

StatusOr<RunReport> run_served_job(Invocation* invocation, const RunWatch& watch, const Console& console,
                                   const Backend& backend) {
  return ServedRun(invocation, watch, console, backend).run();
}

}  // namespace rs
