#include "serve/script_change.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "api/json.h"
#include "api/status_file.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/pending_name.h"
#include "io/real/real.h"
#include "pgwire/replies.h"
#include "sql/compile.h"

namespace rs::serve {
template <class Fields>
void fields_of(ScriptChange& change, Fields& f) {
  f(change.id, change.statements, change.only_plans, change.is_cancelled, change.counts_rows);
}

namespace {

constexpr const char *kRequestSuffix = ".change", *kAnswerSuffix = ".answer", *kLockSuffix = ".lock";
constexpr const char* kPendingLockSuffix = ".pending";  // Its holder owns the pending views.
constexpr size_t kMostChangeFileBytes = 16u << 20;
constexpr int64_t kChangePollNs = 5 * kMillisecond, kVerdictPatienceNs = 10 * kSecond;

std::string text_of_member(const Json& object, const char* name) {
  return object.is_object() && object.value(name, Json()).is_string() ? object[name].get<std::string>() : "";
}

// `answer` is what `rainstorm update --json` prints.
StatusOr<UpdateReport> report_in(const Json& answer) {
  if (const Json error = answer.value("error", Json()); error.is_object()) {
    int number = 0;
    const std::string code = text_of_member(error, "code");
    const ErrorRow* const row =
        code.size() > 2 && absl::SimpleAtoi(code.substr(2), &number) ? find_error(number) : nullptr;
    ErrorDetails details = {{"next", text_of_member(error, "hint")}};
    if (const std::string state = text_of_member(error.value("details", Json()), kStateDetail); !state.empty())
      details.emplace_back(kStateDetail, state);
    return make_error(row != nullptr ? row->id : ErrorId::kUpdateRefused, text_of_member(error, "message"), details);
  }
  return UpdateReport{answer.value("changes", std::vector<std::string>()),
                      answer.value("warnings", std::vector<std::string>()),
                      answer.value("changes_views", false),
                      answer.value("reads_history", false),
                      answer.value("notices", std::vector<std::string>()),
                      answer.value("backfilled_views", std::vector<std::string>())};
}

Status may_have_been_made() {
  return pgwire::sql_error(ErrorId::kQueryLimit, "57014",
                           "the statement has been interrupted, but its change may have been made");
}

Status lost_answer() {
  return make_error(ErrorId::kUpdateRefused, "the update has ended without an answer",
                    {{"next", "see with rainstorm jobs whether it has taken effect"}});
}

// Only `run` knows whether a cancellation has come in time, so its answer is awaited in that case too. A request that
// has been answered stays until it is removed here, so that `run` does not take that for a cancellation.
StatusOr<UpdateReport> ask_run(const Database& database, ScriptChange change) {
  const DatabaseDeps& deps = database.deps();
  change.id = deps.random->next();
  RS_RETURN_IF_ERROR(replace_file(deps.views + kRequestSuffix, write_fields(change), deps.directory));
  Status interruption;
  for (int64_t until_ns = kNever; deps.clock->now_ns() < until_ns; io::nap_ns(kChangePollNs)) {
    const std::string bytes =
        io::read_whole(deps.views + kAnswerSuffix, kMostChangeFileBytes, deps.directory).value_or("");
    const Json answer = Json::parse(bytes, nullptr, false);
    if (answer.is_object() && answer.value("id", uint64_t{0}) == change.id) {
      forget_requested_change(deps.views, deps.directory);
      StatusOr<UpdateReport> report = report_in(answer);
      return report.ok() || interruption.ok() ? std::move(report) : interruption;
    }
    if (change.is_cancelled || (interruption = database.check_time()).ok()) continue;
    change.is_cancelled = true;
    if (change.only_plans || !replace_file(deps.views + kRequestSuffix, write_fields(change), deps.directory).ok())
      break;
    until_ns = deps.clock->now_ns() + kVerdictPatienceNs;
  }
  forget_requested_change(deps.views, deps.directory);
  return change.only_plans ? interruption : may_have_been_made();
}

// Returns the last line that the command has printed, which is an object.
StatusOr<Json> run_update(const Database& database, const std::vector<std::string>& words, std::string_view input,
                          bool can_be_cancelled) {
  io::ChildSpec spec{.argv = database.deps().update_command, .stderr_path = "/dev/null", .stderr_tail_bytes = 1u << 16};
  spec.argv.insert(spec.argv.end(), words.begin(), words.end());
  spec.working_directory = "/";
  RS_ASSIGN_OR_RETURN(children, io::start_guardian(""));
  RS_ASSIGN_OR_RETURN(child, children->start(spec));
  std::string output;
  for (std::array<char, 4096> piece{};; io::nap_ns(kChangePollNs)) {
    input.remove_prefix(input.empty() ? 0 : child->write(input).value_or(input.size()));
    if (input.empty()) child->close_stdin();
    RS_ASSIGN_OR_RETURN(read, child->read(piece));
    output.append(piece.data(), read.size);
    if (read.kind == io::ReadResult::Kind::kEof && child->exit().exited) break;
    if (can_be_cancelled) RS_RETURN_IF_ERROR(database.check_time());
  }
  const std::vector<std::string> lines = absl::StrSplit(
      child->exit().code == 0 && !output.empty() ? output : child->stderr_tail(), '\n', absl::SkipEmpty());
  Json answer = Json::parse(lines.empty() ? "" : lines.back(), nullptr, false);
  if (answer.is_object()) return answer;
  return lost_answer();
}

StatusOr<UpdateReport> ask_cluster(const Database& database, const ScriptChange& change) {
  std::vector<std::string> words = {"--edit", "-", "--detach"};  // The backend waits for the views itself.
  if (change.only_plans) words.emplace_back("--plan");
  const StatusOr<Json> answer = run_update(database, words, change.statements, true);
  if (answer.ok()) return report_in(*answer);
  if (change.only_plans || database.check_time().ok()) return answer.status();
  const StatusOr<Json> cancelled = run_update(database, {"--cancel"}, "", false);
  if (cancelled.ok() && !cancelled->contains("error")) return answer.status();
  return may_have_been_made();
}

using Lock = std::unique_ptr<io::File>;

// Unless it `waits`, it returns null if another connection holds the lock.
StatusOr<Lock> take_lock(const Database& database, const char* suffix, bool waits) {
  const DatabaseDeps& deps = database.deps();
  RS_ASSIGN_OR_RETURN(lock, deps.directory->open(deps.views + suffix, io::OpenMode::kCreate));
  for (;; io::nap_ns(kChangePollNs)) {
    RS_ASSIGN_OR_RETURN(holder, lock->lock(""));
    if (holder == 0) return std::move(lock);
    if (!waits) return nullptr;
    RS_RETURN_IF_ERROR(database.check_time());
  }
}

// The catalog of the connection is then the present one.
StatusOr<Lock> wait_for_turn(Database* database) {
  RS_ASSIGN_OR_RETURN(turn, take_lock(*database, kLockSuffix, true));
  RS_RETURN_IF_ERROR(database->refresh());
  return std::move(turn);
}

bool is_interrupted(const Status& status) { return error_id(status) == ErrorId::kQueryLimit; }

Status wait_for_catalog(Database* database, uint64_t former) {
  for (;; io::nap_ns(kChangePollNs)) {
    RS_RETURN_IF_ERROR(database->check_time());
    RS_ASSIGN_OR_RETURN(snapshot, database->snapshot());
    if (snapshot->header().catalog != former) return Ok();
  }
}

// A table or a plain view is listed when the task of the views has started again. That does not happen if the statement
// has replaced one by the same text, so the wait is bounded.
void wait_for_other_script(Database* database) {
  const int64_t until_ns = database->deps().clock->now_ns() + 2 * kSecond;
  for (; database->deps().clock->now_ns() < until_ns && database->check_time().ok(); io::nap_ns(kChangePollNs)) {
    const StatusOr<std::shared_ptr<views::Snapshot>> snapshot = database->snapshot();
    if (!snapshot.ok() || Catalog::version_of(snapshot->get()) != database->catalog().version) return;
  }
}

StatusOr<UpdateReport> ask_job(const Database& database, const ScriptChange& change) {
  return database.deps().update_command.empty() ? ask_run(database, change) : ask_cluster(database, change);
}

bool has_pending_views(const Catalog& catalog) {
  return std::ranges::any_of(catalog.views, is_pending_name, &views::Definition::name);
}

// Takes back a part of a statement that has failed or been cancelled, so it has no limit of time.
// REQUIRES: this connection does not have the turn.
Status undo(Database* database, const std::string& statements) {
  return database->without_limit([&]() -> Status {
    const StatusOr<Lock> turn = wait_for_turn(database);
    RS_RETURN_IF_ERROR(turn.status());
    RS_ASSIGN_OR_RETURN(report, ask_job(*database, {.statements = statements}));
    // Pending views may be dropped before any reader has seen them, and the catalog then stays the same.
    if (!report.changes_views || (statements == kDropPendingViews && !has_pending_views(database->catalog())))
      return Ok();
    return wait_for_catalog(database, database->catalog().version_of_views);
  });
}

// The views that a change has created or rebuilt. Those that read an input are filled after it has taken effect.
class NewViews {
 public:
  NewViews(Database* database, UpdateReport* report) : database_(*database), report_(*report) {}

  // Like await(), but it takes nothing back.
  Status await_pending(Lock turn) {
    RS_RETURN_IF_ERROR(find());
    turn.reset();
    return await_fill();
  }

  // The catalog of the connection must be the one from before the change. Other connections may make changes, and so
  // drop these views, as soon as the new catalog is known.
  Status await(Lock turn, bool has_other_statements) {
    Status waited = wait_for_catalog(&database_, database_.catalog().version_of_views);
    if (is_interrupted(waited) && report_.reads_history) database_.begin_statement(kCatalogPatienceNs);
    if (const Status found = find(); !found.ok()) return is_interrupted(found) ? still_filling() : found;
    turn.reset();
    if (waited.ok()) waited = await_fill();
    if (!report_.reads_history || (!waited.ok() && !is_interrupted(waited)))
      return is_interrupted(waited) ? still_filling() : waited;
    const auto failed =
        std::ranges::find_if(views_, [](const View& view) { return view.is_created && !view.error.empty(); });
    if (waited.ok() && failed == views_.end()) return warn_of_errors();
    const bool is_dropped = drop_created().ok();
    const char* const rest = has_other_statements ? "; the other changes of its transaction have taken effect" : "";
    if (!waited.ok() && !is_dropped) return still_filling();
    if (!waited.ok())
      return pgwire::sql_error(
          ErrorId::kQueryLimit, "57014",
          absl::StrCat("the statement has been interrupted, and its views were not created", rest));
    return failed_on_row(absl::StrCat("the view ", failed->name,
                                      is_dropped ? " was not created: " : " has no result: ", failed->error, rest));
  }

 private:
  static constexpr int64_t kCatalogPatienceNs = 10 * kSecond;
  struct View {
    uint64_t id = 0;
    std::string name;
    bool is_created = false;  // It replaces none.
    std::string error = {};
  };

  static Status still_filling() {
    return pgwire::sql_error(ErrorId::kQueryLimit, "57014",
                             "the change has been made, but its views are still being filled");
  }

  Status find() {
    RS_RETURN_IF_ERROR(wait_for_catalog(&database_, database_.catalog().version_of_views));
    RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
    RS_ASSIGN_OR_RETURN(definitions, snapshot->definitions());
    const std::vector<views::Definition>& former = database_.catalog().views;
    for (const views::Definition& view : definitions) {
      if (view.name == views::kIdleView || std::ranges::count(former, view.id, &views::Definition::id) > 0) continue;
      const auto is_replaced = [&view](const views::Definition& old) {
        return old.name == view.name || old.id == view.replaces;
      };
      views_.push_back({view.id, view.name, std::ranges::none_of(former, is_replaced)});
    }
    return Ok();
  }

  // Returns a warning for each view that cannot be filled, or nothing if it is worth waiting for one of them. A status
  // from before `since_wall_ns` may describe the previous script.
  StatusOr<std::optional<std::vector<std::string>>> look(int64_t since_wall_ns) {
    RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
    RS_ASSIGN_OR_RETURN(definitions, snapshot->definitions());
    std::vector<std::string> warnings;
    for (size_t place = 0; place < definitions.size(); ++place) {
      const auto view = std::ranges::find(views_, definitions[place].id, &View::id);
      if (view == views_.end()) continue;
      view->error = snapshot->header().errors.at(place);
      if (snapshot->header().has_filled(place)) continue;
      const JobStatus status = database_.read_status();
      const std::optional<std::string> warning = unfillable_warning(status.parts, definitions[place].name);
      if (!warning || status.wall_ns < since_wall_ns) return std::nullopt;
      warnings.push_back(*warning);
    }
    return warnings;
  }

  Status await_fill() {
    for (const int64_t shown_wall_ns = database_.deps().clock->wall_ns();; io::nap_ns(kChangePollNs)) {
      RS_RETURN_IF_ERROR(database_.check_time());
      RS_ASSIGN_OR_RETURN(warnings, look(shown_wall_ns));
      if (!warnings) continue;
      report_.warnings.append_range(*warnings);
      return Ok();
    }
  }

  Status warn_of_errors() {
    for (const View& view : views_)
      if (!view.error.empty()) report_.warnings.push_back("the view " + view.name + " has no result: " + view.error);
    return Ok();
  }

  // CASCADE takes the plain views of the same change along. It could also take a view that the change has replaced.
  Status drop_created() {
    const char* const ending = std::ranges::all_of(views_, &View::is_created) ? " CASCADE;\n" : ";\n";
    std::string drops;
    for (const View& view : views_)
      if (view.is_created) drops.insert(0, "DROP MATERIALIZED VIEW IF EXISTS " + quoted_view(view.name) + ending);
    return drops.empty() ? still_filling() : undo(&database_, drops);
  }

  Database& database_;
  UpdateReport& report_;
  std::vector<View> views_;
};

bool has_several_statements(std::string_view text) {
  const auto has_words = [](std::string_view part) {
    return part.find_first_not_of("; \t\r\n") != std::string_view::npos;
  };
  return std::ranges::count_if(sql::split_statements(text), has_words) > 1;
}

// The statements of one transaction.
class Change {
 public:
  Change(Database* database, const std::string& statements)
      : database_(*database), statements_(statements), is_several_(has_several_statements(statements)) {}

  StatusOr<UpdateReport> make() {
    RS_RETURN_IF_ERROR(drop_abandoned_views());
    RS_RETURN_IF_ERROR(plan());
    if (needs_pending_views()) {
      turn_.reset();
      const StatusOr<Lock> owner = take_lock(database_, kPendingLockSuffix, true);
      RS_RETURN_IF_ERROR(owner.status());
      RS_RETURN_IF_ERROR(database_.refresh());
      if (has_pending_views(database_.catalog())) RS_RETURN_IF_ERROR(undo(&database_, kDropPendingViews));
      RS_RETURN_IF_ERROR(plan());
      const StatusOr<bool> is_made = needs_pending_views() ? make_through_pending_views() : false;
      if (is_made.value_or(false)) return plan_;
      turn_.reset();
      const Status undone = has_prepared_ ? undo(&database_, kDropPendingViews) : Ok();
      if (is_interrupted(is_made.status()) && !may_have_committed_)
        return pgwire::sql_error(ErrorId::kQueryLimit, "57014",
                                 "the statement has been interrupted, and has changed nothing");
      RS_RETURN_IF_ERROR(is_made.status());
      RS_RETURN_IF_ERROR(undone);
      RS_RETURN_IF_ERROR(take_turn());
    }
    return make_directly(statements_);
  }

 private:
  Status take_turn() {
    RS_ASSIGN_OR_RETURN(turn, wait_for_turn(&database_));
    turn_ = std::move(turn);
    return database_.check_time();
  }

  // They remain if their connection or the job has been killed.
  Status drop_abandoned_views() {
    RS_RETURN_IF_ERROR(database_.refresh());
    if (!has_pending_views(database_.catalog())) return Ok();
    RS_ASSIGN_OR_RETURN(owner, take_lock(database_, kPendingLockSuffix, false));
    return owner != nullptr ? undo(&database_, kDropPendingViews) : Ok();
  }

  // Under `run`, one statement that replaces nothing needs no plan beforehand.
  Status plan() {
    RS_RETURN_IF_ERROR(take_turn());
    if (database_.deps().update_command.empty() && !is_several_ && !has_word("replace")) return Ok();
    RS_ASSIGN_OR_RETURN(report, ask_job(database_, {.statements = statements_, .only_plans = true}));
    plan_ = std::move(report);
    return Ok();
  }

  bool has_word(const char* word) const { return absl::AsciiStrToLower(statements_).contains(word); }
  std::optional<size_t> place_of(const std::string& name) const {
    const std::vector<views::Definition>& views = database_.catalog().views;
    const auto found = std::ranges::find(views, name, &views::Definition::name);
    return found != views.end() ? std::optional<size_t>(found - views.begin()) : std::nullopt;
  }

  // One statement that only creates a view is taken back by dropping that.
  bool needs_pending_views() const {
    const auto exists = [this](const std::string& name) { return place_of(name).has_value(); };
    return !plan_.backfilled_views.empty() && (is_several_ || std::ranges::any_of(plan_.backfilled_views, exists));
  }

  // Returns false if the job refuses that way, which it does if a copy cannot have the history of its original.
  StatusOr<bool> make_through_pending_views() {
    StatusOr<UpdateReport> prepared =
        ask_job(database_, {.statements = preparing_statements(plan_.backfilled_views, statements_)});
    has_prepared_ = prepared.ok() || is_interrupted(prepared.status()) || prepared.status() == lost_answer();
    if (!prepared.ok()) return is_refusal(prepared.status()) ? StatusOr<bool>(false) : prepared.status();
    if (!prepared->changes_views) return false;
    RS_RETURN_IF_ERROR(NewViews(&database_, &*prepared).await_pending(std::move(turn_)));
    RS_RETURN_IF_ERROR(take_turn());
    RS_ASSIGN_OR_RETURN(are_healthy, check_copies());
    if (!are_healthy) return false;
    const StatusOr<UpdateReport> committed = make_directly(committing_statements(statements_));
    may_have_committed_ = has_taken_effect_ || committed.status() == may_have_been_made();
    if (!committed.ok()) return is_refusal(committed.status()) ? StatusOr<bool>(false) : committed.status();
    return true;
  }

  static bool is_refusal(const Status& status) {
    return (error_id(status) == ErrorId::kUpdateRefused && status != lost_answer()) ||
           error_id(status) == ErrorId::kQuery;
  }

  // It also returns false if another statement has changed a copy meanwhile.
  StatusOr<bool> check_copies() {
    RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
    const views::Header& header = snapshot->header();
    if (header.catalog != database_.catalog().version_of_views) return false;
    return check_pending_views(plan_.backfilled_views, [&](const std::string& name) {
      return place_of(name).transform([&](size_t place) {
        return ViewHealth{header.has_filled(place), header.errors.at(place)};
      });
    });
  }

  StatusOr<UpdateReport> make_directly(const std::string& statements) {
    StatusOr<UpdateReport> report = ask_job(database_, {.statements = statements});
    // On a cluster, the command that waits for a backfill has been interrupted.
    if (report.status() == may_have_been_made() && plan_.reads_history && !has_prepared_ && has_other_catalog())
      report = plan_;
    RS_RETURN_IF_ERROR(report.status());
    has_taken_effect_ = true;
    if (report->changes_views) RS_RETURN_IF_ERROR(NewViews(&database_, &*report).await(std::move(turn_), is_several_));
    if (!report->changes_views && (has_word("create") || has_word("rename"))) wait_for_other_script(&database_);
    return report;
  }

  bool has_other_catalog() {
    const StatusOr<std::shared_ptr<views::Snapshot>> snapshot = database_.snapshot();
    return snapshot.ok() && (*snapshot)->header().catalog != database_.catalog().version_of_views;
  }

  Database& database_;
  const std::string& statements_;
  const bool is_several_;
  Lock turn_;
  UpdateReport plan_;  // Of the statements as they are. It is empty if none was needed.
  bool has_prepared_ = false, has_taken_effect_ = false, may_have_committed_ = false;
};
}  // namespace

StatusOr<UpdateReport> change_script(Database* database, const std::string& statements, bool only_plans) {
  if (!database->deps().may_change)
    return make_error(ErrorId::kQueryDenied, "this login may not change the job",
                      {{"next", advice_on_rights(*database)}});
  if (!only_plans) return Change(database, statements).make();
  const StatusOr<Lock> turn = wait_for_turn(database);
  RS_RETURN_IF_ERROR(turn.status());
  return ask_job(*database, {.statements = statements, .only_plans = true, .counts_rows = true});
}

std::optional<ScriptChange> requested_change(const std::string& views, io::Directory* directory) {
  const StatusOr<std::string> bytes = io::read_whole(views + kRequestSuffix, kMostChangeFileBytes, directory);
  ScriptChange change;
  return bytes.ok() && read_fields(*bytes, &change) ? std::optional(change) : std::nullopt;
}

void answer_change(const std::string& views, uint64_t id, const StatusOr<UpdateReport>& outcome,
                   io::Directory* directory) {
  Json answer = {{"id", id}};
  if (outcome.ok()) {
    answer.update({{"changes", outcome->changes},
                   {"warnings", outcome->warnings},
                   {"changes_views", outcome->changes_views},
                   {"reads_history", outcome->reads_history},
                   {"notices", outcome->notices},
                   {"backfilled_views", outcome->backfilled_views}});
  } else {
    const ErrorReport report = report_of(outcome.status());
    Json& error = answer["error"] = {{"code", "RS" + std::to_string(report.row->number)}, {"message", report.message}};
    for (const auto& [name, value] : report.details) (name == "next" ? error["hint"] : error["details"][name]) = value;
  }
  replace_file(views + kAnswerSuffix, answer.dump(-1, ' ', false, Json::error_handler_t::replace), directory)
      .IgnoreError();
}

void forget_requested_change(const std::string& views, io::Directory* directory) {
  for (const char* suffix : {kRequestSuffix, kAnswerSuffix}) directory->remove(views + suffix).IgnoreError();
}

}  // namespace rs::serve
