#include "serve/script_change.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "api/json.h"
#include "api/status_file.h"
#include "base/error.h"
#include "base/fields.h"
#include "io/real/real.h"
#include "pgwire/replies.h"

namespace rs::serve {
template <class Fields>
void fields_of(ScriptChange& change, Fields& f) {
  f(change.id, change.statements, change.only_plans);
}

namespace {

constexpr const char *kRequestSuffix = ".change", *kAnswerSuffix = ".answer", *kLockSuffix = ".lock";
constexpr size_t kMostChangeFileBytes = 16u << 20;
constexpr int64_t kChangePollNs = 5 * kMillisecond;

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
                      answer.value("warnings", std::vector<std::string>()), answer.value("changes_views", false)};
}

// A request that has been answered stays until it is removed here, so that `run` does not take that for a cancellation.
StatusOr<UpdateReport> ask_run(const Database& database, ScriptChange change) {
  const DatabaseDeps& deps = database.deps();
  change.id = deps.random->next();
  RS_RETURN_IF_ERROR(replace_file(deps.views + kRequestSuffix, write_fields(change), deps.directory));
  for (Status waits;; io::nap_ns(kChangePollNs)) {
    const std::string bytes =
        io::read_whole(deps.views + kAnswerSuffix, kMostChangeFileBytes, deps.directory).value_or("");
    const Json answer = Json::parse(bytes, nullptr, false);
    const bool is_answered = answer.is_object() && answer.value("id", uint64_t{0}) == change.id;
    if (!is_answered && (waits = database.check_time()).ok()) continue;
    forget_requested_change(deps.views, deps.directory);
    return is_answered ? report_in(answer) : waits;
  }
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
  return make_error(ErrorId::kUpdateRefused, "the update has ended without an answer",
                    {{"next", "see with rainstorm jobs whether it has taken effect"}});
}

StatusOr<UpdateReport> ask_cluster(const Database& database, const ScriptChange& change) {
  std::vector<std::string> words = {"--edit", "-"};
  if (change.only_plans) words.emplace_back("--plan");
  const StatusOr<Json> answer = run_update(database, words, change.statements, true);
  if (answer.ok()) return report_in(*answer);
  if (change.only_plans || database.check_time().ok()) return answer.status();
  const StatusOr<Json> cancelled = run_update(database, {"--cancel"}, "", false);
  if (cancelled.ok() && !cancelled->contains("error")) return answer.status();
  return pgwire::sql_error(ErrorId::kQueryLimit, "57014",
                           "the statement has been interrupted, but its change may have been made");
}

StatusOr<std::unique_ptr<io::File>> wait_for_turn(const Database& database) {
  const DatabaseDeps& deps = database.deps();
  RS_ASSIGN_OR_RETURN(lock, deps.directory->open(deps.views + kLockSuffix, io::OpenMode::kCreate));
  for (;; io::nap_ns(kChangePollNs)) {
    RS_ASSIGN_OR_RETURN(holder, lock->lock(""));
    if (holder == 0) return std::move(lock);
    RS_RETURN_IF_ERROR(database.check_time());
  }
}

// Returns a warning for each view that cannot be filled, or nothing if it is worth waiting for one of them. A status
// from before `since_wall_ns` may describe the previous script.
StatusOr<std::optional<std::vector<std::string>>> unfilled_views(const Database& database, views::Snapshot* snapshot,
                                                                 int64_t since_wall_ns) {
  std::vector<std::string> warnings;
  if (snapshot->header().is_filled && snapshot->header().unfilled.empty()) return warnings;
  RS_ASSIGN_OR_RETURN(definitions, snapshot->definitions());
  const JobStatus status = database.read_status();
  for (size_t view = 0; view < definitions.size(); ++view) {
    if (snapshot->header().has_filled(view) || definitions[view].name == views::kIdleView) continue;
    const std::optional<std::string> warning = unfillable_warning(status.parts, definitions[view].name);
    if (!warning || status.wall_ns < since_wall_ns) return std::nullopt;
    warnings.push_back(*warning);
  }
  return warnings;
}

// A view that reads a new input is filled only when that has been read.
Status wait_for_other_views(Database* database, uint64_t catalog, UpdateReport* report) {
  for (std::optional<int64_t> shown_wall_ns;; io::nap_ns(kChangePollNs)) {
    if (!database->check_time().ok())
      return pgwire::sql_error(ErrorId::kQueryLimit, "57014",
                               "the change has been made, but its views are still being filled");
    RS_ASSIGN_OR_RETURN(snapshot, database->snapshot());
    if (snapshot->header().catalog == catalog) continue;
    if (!shown_wall_ns) shown_wall_ns = database->deps().clock->wall_ns();
    RS_ASSIGN_OR_RETURN(warnings, unfilled_views(*database, snapshot.get(), *shown_wall_ns));
    if (!warnings) continue;
    for (const std::string& warning : *warnings)  // On a cluster, `rainstorm update` has given it too.
      if (std::ranges::count(report->warnings, warning) == 0) report->warnings.push_back(warning);
    return Ok();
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
}  // namespace

StatusOr<UpdateReport> change_script(Database* database, const std::string& statements, bool only_plans) {
  if (!database->deps().may_change)
    return make_error(ErrorId::kQueryDenied, "this login may not change the job",
                      {{"next", database->deps().update_command.empty()
                                    ? "use the password in the URL that --listen prints"
                                    : "use a token that was created without --read-only and --views"}});
  const StatusOr<std::unique_ptr<io::File>> turn = wait_for_turn(*database);
  RS_RETURN_IF_ERROR(turn.status());
  RS_RETURN_IF_ERROR(database->refresh());
  const ScriptChange change{.statements = statements, .only_plans = only_plans};
  RS_ASSIGN_OR_RETURN(
      report, database->deps().update_command.empty() ? ask_run(*database, change) : ask_cluster(*database, change));
  if (report.changes_views && !only_plans)
    RS_RETURN_IF_ERROR(wait_for_other_views(database, database->catalog().version_of_views, &report));
  const std::string words = absl::AsciiStrToLower(statements);
  if (!report.changes_views && !only_plans &&
      (absl::StrContains(words, "create") || absl::StrContains(words, "rename")))
    wait_for_other_script(database);
  return std::move(report);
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
    answer.update(
        {{"changes", outcome->changes}, {"warnings", outcome->warnings}, {"changes_views", outcome->changes_views}});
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
