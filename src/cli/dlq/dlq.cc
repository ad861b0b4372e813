#include "cli/dlq/dlq.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "api/job_name.h"
#include "base/check.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "cli/client/jobs/jobs.h"
#include "cli/dlq/current_stage.h"
#include "cli/dlq/packed_store.h"
#include "cli/dlq/sink_replay.h"
#include "cli/dlq/store.h"
#include "cli/format.h"
#include "cli/json.h"
#include "cli/local_programs.h"
#include "cli/query/local_query.h"
#include "cli/table.h"
#include "cli/values.h"
#include "connectors/postgres/described_rows.h"
#include "embedded/state_folder.h"
#include "engine/errors/quarantine_row.h"
#include "engine/framed/operator_work.h"
#include "format/text/utf8_bytes.h"
#include "io/path.h"
#include "operators/program_traits.h"
#include "plan/plan.h"
#include "plan/released/recorded_job.h"
#include "plan/syntax/spelling.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
struct DlqEntry {
  uint64_t number = 0, hash = 0;
  QuarantineRow row;
  uint32_t stage = 0;              // Where a replay starts in the job as it is now. 0: unknown.
  std::string status = "waiting";  // or "replayed", "dropped"
  bool appended = false;           // Its result is in the output, so it is never replayed again.
  bool waits() const { return status == "waiting"; }
};
using DlqEntries = std::vector<const DlqEntry*>;

// Bad lines are likely to hold bytes that a terminal would act on.
std::string escape_controls(std::string_view bytes, size_t most = SIZE_MAX) {
  std::string text;
  for (const char c : as_utf8(bytes.substr(0, most))) {
    const bool is_control = static_cast<unsigned char>(c) < ' ' || c == '\x7f';
    text += is_control ? absl::CHexEscape(std::string(1, c)) : std::string(1, c);
  }
  return bytes.size() > most ? text + "..." : text;
}

std::string entry_json(const DlqEntry& entry) {
  const QuarantineRow& row = entry.row;
  JsonObject json;
  json.number("id", entry.number).text("status", entry.status).text("place", row.place);
  json.text("code", absl::StrCat("RS", row.code)).text("reason", row.reason);
  if (row.stage > 0) json.number("stage", row.stage).text("stderr", row.last_words);
  if (row.sink_key) json.text("rejected_by", "sink");
  json.text("line", row.line);
  if (as_utf8(row.line) != row.line) json.text("line_base64", absl::Base64Escape(row.line));
  return json.str() + "\n";
}

// The result has no stages if the job is not known. Its lines can then still be listed, dropped or printed.
JobSpec job_of_ledger(const DlqJob& job) {
  StatusOr<JobSpec> known = job_of_record(job.line, job.definition);
  return known.ok() ? *std::move(known) : JobSpec();
}

// The texts that the job has had, oldest first.
std::vector<JobSpec> versions_of(const DlqContents& contents) {
  std::vector<JobSpec> versions;
  for (const DlqRecord& record : contents.ledger) {
    const auto* job = std::get_if<DlqJob>(&record);
    if (job != nullptr && job->line != contents.job.line) versions.push_back(job_of_ledger(*job));
  }
  versions.push_back(job_of_ledger(contents.job));
  return versions;
}

class DlqCommand {
 public:
  DlqCommand(const ClientCommand& command, const Console& console, DlqStore* store, io::Directory* files)
      : command_(command), console_(console), store_(*store), files_(files), name_(quote_word(command.words[0])) {}

  Status run() {
    using Kind = ClientCommand::Kind;
    RS_RETURN_IF_ERROR(load());
    RS_ASSIGN_OR_RETURN(chosen, choose());
    if (command_.kind == Kind::kDlqReplay) return replay(chosen);
    if (command_.kind == Kind::kDlqDrop) return drop(chosen);
    if (command_.kind == Kind::kDlqList && !command_.json) {
      list(chosen);
    } else {
      for (const DlqEntry* entry : chosen)
        console_.out(command_.json ? entry_json(*entry) : command_.raw ? entry->row.line + "\n" : page(*entry));
    }
    if (undelivered_) tell("note: a replay was interrupted; rainstorm dlq replay " + name_ + " completes it");
    return Ok();
  }

 private:
  void tell(const std::string& text) const {
    if (!command_.quiet && !command_.json) console_.err(text + "\n");
  }

  Status load() {
    RS_ASSIGN_OR_RETURN(contents, store_.load());
    output_ = contents.job.output;
    job_ = job_of_ledger(contents.job);
    resolve_local_programs(&job_, console_, files_);
    in_batches_ = contents.in_batches;
    const std::vector<JobSpec> versions = versions_of(contents);
    for (std::string_view rest = contents.rows; rest.find('\n') != rest.npos;) {
      const std::string_view text = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(text.size() + 1);
      std::optional<QuarantineRow> row = parse_quarantine_row(text);
      if (!row) return damaged(entries_.size() + 1, "is not PLACE<tab>WHY<tab>LINE");
      const uint32_t stage = current_stage(versions, row->stage);
      entries_.push_back({entries_.size() + 1, hash64(text), *std::move(row), stage});
    }
    for (const DlqRecord& record : without_withdrawn(contents.ledger)) {
      if (std::holds_alternative<DlqDelivered>(record)) undelivered_.reset();
      const auto* decision = std::get_if<DlqDecision>(&record);
      if (decision == nullptr) continue;
      if (!decision->result.empty()) undelivered_ = *decision;
      for (const auto& [number, hash] : decision->rows) {
        if (number == 0 || number > entries_.size() || entries_[number - 1].hash != hash)
          return damaged(number, "has changed since it was replayed or dropped");
        entries_[number - 1].status = decision->replayed ? "replayed" : "dropped";
        entries_[number - 1].appended |= !decision->result.empty();
      }
    }
    return Ok();
  }

  Status damaged(uint64_t number, const char* what) const {
    return make_error(ErrorId::kQuarantineDamaged, absl::StrCat("line ", number, " of ", name_, " ", what),
                      {{"next", "restore that line, or remove it if it was added by hand"}});
  }

  // The lines that the command names; if it names none, those that wait.
  StatusOr<DlqEntries> choose() const {
    std::set<uint64_t> named;
    for (size_t i = 1; i < command_.words.size(); ++i) {
      uint64_t number = 0;
      if (!absl::SimpleAtoi(command_.words[i], &number) || number == 0 || number > entries_.size())
        return make_error(ErrorId::kNoQuarantine, name_ + " has no line " + command_.words[i],
                          {{"next", "rainstorm dlq ls " + name_}});
      named.insert(number);
    }
    DlqEntries chosen;
    for (const DlqEntry& entry : entries_) {
      if (named.empty() ? entry.waits() || command_.all : named.contains(entry.number)) chosen.push_back(&entry);
    }
    return chosen;
  }

  void list(const DlqEntries& entries) const {
    constexpr size_t kCellBytes = 60;
    if (entries.empty()) return tell("no lines are waiting in " + name_);
    Table table = {{"ID", "STATUS", "PLACE", "WHY", "LINE"}};
    for (const DlqEntry* entry : entries) {
      const QuarantineRow& row = entry->row;
      const std::string last = row.last_words.substr(row.last_words.rfind('\n') + 1);
      table.push_back({std::to_string(entry->number), entry->status,
                       escape_controls(row.place.substr(row.place.rfind('/') + 1)),
                       escape_controls(last.empty() ? row.reason : row.reason + ": " + last, kCellBytes),
                       escape_controls(row.line, kCellBytes)});
    }
    console_.out(aligned(table));
  }

  std::string page(const DlqEntry& entry) const {
    constexpr size_t kPageBytes = 2000;
    const QuarantineRow& row = entry.row;
    std::string text =
        absl::StrCat("line ", entry.number, ", ", entry.status, "\n   where    ", escape_controls(row.place), "\n");
    if (entry.stage > 0)
      absl::StrAppend(&text, "   stage    ", escape_controls(job_.stages[entry.stage - 1].text), "\n");
    absl::StrAppend(&text, "   why      RS", row.code, " ", escape_controls(row.reason), "\n");
    const std::vector<std::string> words = absl::StrSplit(row.last_words, '\n', absl::SkipEmpty());
    for (const std::string& line : words)
      absl::StrAppend(&text, &line == words.data() ? "   stderr   " : "            ", escape_controls(line), "\n");
    return absl::StrCat(text, "   tuple    ", escape_controls(row.line, kPageBytes), "\n");
  }

  static DlqDecision decide(const DlqEntries& entries, bool replayed) {
    RS_CHECK(std::ranges::none_of(entries, &DlqEntry::appended), "a line reaches the output once");
    DlqDecision decision{.replayed = replayed};
    for (const DlqEntry* entry : entries) decision.rows.emplace_back(entry->number, entry->hash);
    return decision;
  }

  Status drop(DlqEntries entries) {
    if ((command_.words.size() > 1) == command_.all)
      return make_error(ErrorId::kUsage, "dlq drop needs either line IDs or --all",
                        {{"next", "rainstorm dlq ls " + name_}});
    std::erase_if(entries, std::not_fn(&DlqEntry::waits));
    if (!entries.empty()) RS_RETURN_IF_ERROR(store_.record(decide(entries, false)));
    if (command_.json) console_.out(JsonObject().number("dropped", entries.size()).str() + "\n");
    tell("dropped " + count_of(entries.size(), "line", "lines"));
    return Ok();
  }

  bool prints() const { return command_.print || !command_.through.empty() || output_.empty(); }

  Status replay(DlqEntries entries) {
    if (undelivered_) RS_RETURN_IF_ERROR(complete_interrupted());
    if (const size_t done = std::erase_if(entries, std::mem_fn(&DlqEntry::appended)); done > 0)
      tell("skipped " + count_of(done, "line", "lines") + " that an earlier replay has appended");
    RS_RETURN_IF_ERROR(leave_rows(is_rejected_deletion, "that the sink could not delete",
                                  "delete them yourself, and then: rainstorm dlq drop", &entries, true));
    if (command_.through.empty()) RS_RETURN_IF_ERROR(set_late_rows_aside(&entries));
    const auto is_result = [](const DlqEntry* entry) { return entry->row.sink_key.has_value(); };
    if (!job_.branches.empty() && command_.through.empty() &&
        !(command_.print && std::ranges::all_of(entries, is_result)))
      return make_error(
          ErrorId::kReplayRefused, "a replay cannot tell which sinks of a job with `tee` lack a line",
          {{"next", "rainstorm dlq replay " + name_ + " --through 'STAGE | ...' prints the result for one of them"}});
    RS_ASSIGN_OR_RETURN(sent, send_rejected(&entries));
    if (sent > 0 && entries.empty()) {
      if (command_.json) console_.out(JsonObject().number("replayed", sent).number("tuples_out", sent).str() + "\n");
      return Ok();
    }
    DlqDecision decision = decide(entries, true);
    std::map<uint32_t, DlqEntries> by_stage;
    for (const DlqEntry* entry : entries) {
      if (command_.through.empty() && entry->row.sink_key) {  // It is a result already, and --print was given.
        absl::StrAppend(&decision.result, entry->row.line, "\n");
        continue;
      }
      if (command_.through.empty() && entry->stage == 0) return needs_stages(*entry);
      by_stage[command_.through.empty() ? entry->stage : 0].push_back(entry);
    }
    for (const auto& [stage, group] : by_stage) RS_RETURN_IF_ERROR(run_from(stage, group, &decision.result));
    const auto made = static_cast<uint64_t>(std::ranges::count(decision.result, '\n'));
    if (!entries.empty()) RS_RETURN_IF_ERROR(commit(std::move(decision)));
    if (command_.json)
      (prints() ? console_.err : console_.out)(
          JsonObject().number("replayed", sent + entries.size()).number("tuples_out", sent + made).str() + "\n");
    tell("replayed " + count_of(entries.size(), "line", "lines") +
         (prints() ? "" : "; " + grouped(made) + " appended to " + output_));
    if (!entries.empty() && !command_.through.empty()) warn_of_printed_result(entries, made);
    if (entries.empty() && !prints()) name_printed_lines();
    return Ok();
  }

  // A row of a pattern of tables, or of a table's copy in Iceberg, can be sent only by the job that keeps the copy.
  Status check_is_not_copy(const DlqEntry& entry) const {
    const std::string_view line = entry.row.line;
    const std::optional<postgres::SourceTable> table = postgres::decode_description(
        postgres::description_in(line.substr(line.starts_with('+') || line.starts_with('-') ? 1 : 0)));
    if (!table || (!job_.sink.path.contains('*') && job_.sink.scheme != "iceberg")) return Ok();
    return make_error(
        ErrorId::kReplayRefused, "a row of the copy of table " + table->name.name + " cannot be replayed",
        {{"next", "update the job with recopy=" + table->name.name +
                      " after its source; then remove the rows with rainstorm dlq drop " + name_ + " ID ..."}});
  }

  // Removes the rows that the sink has rejected from *entries, sends them to it in order, and returns their number.
  StatusOr<uint64_t> send_rejected(DlqEntries* entries) {
    if (command_.print || !command_.through.empty()) return 0;
    const auto is_other = [](const DlqEntry* entry) { return !entry->row.sink_key; };
    const auto first = std::stable_partition(entries->begin(), entries->end(), is_other);
    DlqEntries rejected(first, entries->end());
    entries->erase(first, entries->end());
    if (!rejected.empty()) RS_RETURN_IF_ERROR(check_is_not_copy(*rejected[0]));
    if (command_.words.size() <= 1) {
      RS_RETURN_IF_ERROR(leave_rows(may_replace_other_key, "whose key the table takes for another",
                                    "correct the type of the key, and name the rows: rainstorm dlq replay", &rejected,
                                    entries->empty()));
      const auto may_be_stale = repeats_keys(job_) ? has_sink_key : is_rejected_upsert;
      RS_RETURN_IF_ERROR(leave_rows(may_be_stale, "that the job may since have replaced or deleted",
                                    "name those that are still current: rainstorm dlq replay", &rejected,
                                    entries->empty()));
    }
    for (auto begin = rejected.begin(), end = begin; begin != rejected.end(); begin = end) {
      const QuarantineRow& leading = (*begin)->row;
      std::string lines;
      for (; end != rejected.end() && can_share_replay((*end)->row, leading); ++end) {
        // Requests cannot be taken back, so a row that is refused again must not share its decision with others.
        if (end != begin &&
            (job_.sink.connector().sends_requests || lines.size() + (*end)->row.line.size() >= kSinkReplayBytes))
          break;
        absl::StrAppend(&lines, (*end)->row.line, "\n");
      }
      RS_RETURN_IF_ERROR(sink_replay_job(job_.sink, leading).status());
      DlqDecision decision = decide({begin, end}, true);
      decision.result = std::move(lines);
      RS_RETURN_IF_ERROR(store_.record(decision));
      failpoint("dlq.recorded");
      RS_RETURN_IF_ERROR(send(decision));
      failpoint("dlq.delivered");
      RS_RETURN_IF_ERROR(store_.record(DlqDelivered{}));
      tell("sent " + count_of(decision.rows.size(), "row", "rows") + " to " + job_.sink.scheme + ":" + job_.sink.path +
           (leading.sink_key->empty() ? "" : ", replacing any that have the same key"));
    }
    return rejected.size();
  }

  // Removes the rows whose replay could do harm. With `is_all`, there is nothing to replay besides *rows.
  Status leave_rows(bool (*is_unsafe)(const QuarantineRow&), const char* which, const char* advice, DlqEntries* rows,
                    bool is_all) const {
    const size_t left = std::erase_if(*rows, [is_unsafe](const DlqEntry* entry) { return is_unsafe(entry->row); });
    if (left == 0) return Ok();
    const std::string what = absl::StrCat(count_of(left, "row", "rows"), " ", which);
    const std::string next = absl::StrCat(advice, " ", name_, " ID ...");
    if (is_all && rows->empty()) return make_error(ErrorId::kReplayRefused, "not replaying " + what, {{"next", next}});
    tell("skipped " + what + "; " + next);
    return Ok();
  }

  const QuarantineRow& first_row_of(const DlqDecision& decision) const {
    return entries_.at(decision.rows.at(0).first - 1).row;
  }

  // If the sink rejects a row again or the job cannot start, all rows of the decision wait as before. After any other
  // error they are still owed.
  Status send(const DlqDecision& decision) {
    RS_ASSIGN_OR_RETURN(job, sink_replay_job(job_.sink, first_row_of(decision)));
    is_withdrawn_ = false;
    // The source drops the mark. Without it, it might take the first row for a mark or for a compressed file.
    const Status sent = store_.send(std::move(job), std::string(kByteOrderMark) + decision.result, &is_withdrawn_);
    if (!error_id(sent)) return sent;
    if (is_withdrawn_) RS_RETURN_IF_ERROR(store_.record(DlqWithdrawn{}));
    ErrorReport report = report_of(sent);
    std::erase_if(report.details, [&](const auto& detail) {
      return detail.first == "warning" || (is_withdrawn_ && detail.first != "tuple" && detail.first != "detail");
    });
    const std::string rows = count_of(decision.rows.size(), "row", "rows");
    report.details.emplace_back(
        "next", is_withdrawn_ ? absl::StrCat("no row was written; fix the cause and try again, or find the ",
                                             "row's ID with rainstorm dlq ls ", name_, " and discard it with dlq drop")
                              : absl::StrCat("rainstorm dlq replay ", name_, " completes the replay of the ", rows));
    return make_error(report.row->id, report.message, report.details);
  }

  // The windows of late rows have been emitted, so a replay cannot add to them. They must not keep the other lines from
  // being replayed.
  Status set_late_rows_aside(DlqEntries* entries) const {
    const size_t late = std::erase_if(*entries, [](const DlqEntry* entry) { return is_late(entry->row); });
    if (late == 0) return Ok();
    if (!entries->empty()) {
      tell("skipped " + count_of(late, "late row", "late rows") + ", which only --through can replay");
      return Ok();
    }
    return make_error(ErrorId::kReplayRefused, "late rows cannot be added to results that were already written",
                      {{"next", absl::StrCat("rainstorm dlq replay ", name_,
                                             " --through 'STAGE | ...' prints their own result; for a complete one, "
                                             "run the job again with a longer delay=")}});
  }

  // The lines no longer wait, although the job's output has not got them.
  void warn_of_printed_result(const DlqEntries& entries, uint64_t made) const {
    if (made > 0 && job_.sink.is_stdout()) return;
    tell(absl::StrCat(
        "note: ",
        made == 0 ? "the stages of --through gave no result, so nothing was" : "the result was only printed, and not",
        " added to the job's output; rainstorm dlq ls --all ", name_, " still lists ",
        entries.size() == 1 ? "the line" : "the lines"));
  }

  void name_printed_lines() const {
    std::string ids;
    for (const DlqEntry& entry : entries_)
      if (entry.status == "replayed" && !entry.appended && entry.stage > 0) absl::StrAppend(&ids, " ", entry.number);
    if (!ids.empty() && std::ranges::none_of(job_.stages, &StageSpec::framed))
      tell("note: some lines were only printed, or gave no result; to append them: rainstorm dlq replay " + name_ +
           ids);
  }

  Status needs_stages(const DlqEntry& entry) const {
    const char* why = entry.row.stage == 0  ? " would be rejected again by the job's own stages"
                      : job_.stages.empty() ? " belongs to a job that is no longer known"
                                            : " belongs to a stage that an update has moved or removed";
    return make_error(ErrorId::kReplayRefused, absl::StrCat("line ", entry.number, why),
                      {{"next", absl::StrCat("rainstorm dlq replay ", name_, " ", entry.number,
                                             " --through 'STAGE | ...' prints the result without appending it to the "
                                             "output; rainstorm dlq drop discards the line")}});
  }

  // The job's stages from this one on; 0: those of --through.
  StatusOr<JobSpec> stages_from(uint32_t stage) const {
    if (stage == 0) {
      StatusOr<JobSpec> given = parse_job(command_.through);
      if (given.ok()) resolve_local_programs(&*given, console_, files_);
      if (given.ok() && sql::has_query_stage(*given)) given = without_query_stages(*given, console_, files_);
      if (!given.ok() || (given->source.is_stdin() && given->source.format == TableFormat::kNone &&
                          given->branches.empty() && given->sink.is_stdout() && !given->sink.is_table()))
        return given;
      return make_error(ErrorId::kUsage, "--through accepts only stages, not a source or a sink",
                        {{"next", "--through 'STAGE | ...' > FILE"}});
    }
    RS_CHECK(stage <= job_.stages.size(), "the job has this stage");
    JobSpec rest{.stages = {job_.stages.begin() + stage - 1, job_.stages.end()}};
    if (std::ranges::any_of(rest.stages, &StageSpec::has_second_input))
      return make_error(
          ErrorId::kReplayRefused, "a replay cannot pass lines through a join or a union, whose other input is gone",
          {{"next", "rainstorm dlq replay " + name_ + " --through 'STAGE | ...' prints their own result"}});
    // Each quarantined line is a whole record, whose line feeds the sink has to restore.
    if (job_.source.settings.contains("multiline")) rest.source.settings["multiline"] = "^";
    for (StageSpec& each : rest.stages) {
      each.parallel = in_batches_ || each.parallel > 0 ? 1 : 0;
      each.parallel_most = 0;
    }
    if (const StageSpec* key = key_of_operator(stage)) rest.stages.insert(rest.stages.begin(), *key);
    // An operator on rows gets each row as a JSON object, so that is what was quarantined.
    const StageSpec& program = job_.stages[stage - 1];
    if (program.rows) rest.stages.insert(rest.stages.begin(), json_parsing_stage());
    rest.sink.json = job_.sink.json && program_traits(program.argv[0]).columns == ColumnRule::kLoses;
    return rest;
  }

  // If `stage` is an operator, returns the stage that gives it its keys, provided that only filters lie between them.
  // The key can then be taken from the quarantined line again.
  const StageSpec* key_of_operator(uint32_t stage) const {
    RS_CHECK(stage >= 1 && stage <= job_.stages.size(), "stages are numbered from 1");
    if (!job_.stages[stage - 1].framed) return nullptr;
    for (size_t i = stage - 1; i-- > 0 && job_.stages[i].kind == StageSpec::Kind::kVerb;) {
      const std::optional<VerbType> type = job_.stages[i].type();
      if (type == VerbType::kKey || type == VerbType::kSplit) return &job_.stages[i];
      if (type != VerbType::kFilter) break;
    }
    return nullptr;
  }

  // The `by` stage that keys an operator may come before the stages that are replayed, so the whole job is planned.
  bool replays_keyed_operator(const JobSpec& rest) const {
    if (!job_.joined.empty()) return std::ranges::any_of(rest.stages, &StageSpec::framed);
    const StatusOr<JobPlan> plan = plan_job({.stages = job_.stages}, {}, {.cores = 1, .state = true});
    if (!plan.ok()) return std::ranges::any_of(rest.stages, &StageSpec::framed);
    const Graph& graph = plan->segments[0];
    size_t stages_left = job_.stages.size();
    for (uint32_t id = 0; id < graph.tasks.size(); ++id) {
      if (!begins_group(graph.tasks[id])) continue;
      if (stages_left <= rest.stages.size() && has_keyed_operator(graph, TaskId(id))) return true;
      stages_left -= graph.tasks[id].stages.size();
    }
    return false;
  }

  // More lines can be added to an output only if each stage treats each line by itself.
  Status check_appendable(const JobSpec& stages) {
    RS_ASSIGN_OR_RETURN(plan, plan_job(stages, {}, {}));
    const auto folds = [](const TaskSpec& task) { return task.fold != nullptr; };
    if (!plan.programs.empty() || std::ranges::any_of(plan.segments[0].tasks, folds))
      return cannot_append("a later stage needs all lines at once");
    if (job_.sink.is_view()) return cannot_append("the output is a view");
    if (job_.sink.settings.contains("changes")) return cannot_append("the output is a log of changes");
    if (!job_.sink.partitions.empty()) return cannot_append("the output is partitioned");
    if (job_.sink.is_container())
      return cannot_append("the output is in the format " + std::string(job_.sink.codec->title));
    if (replays_keyed_operator(stages)) return cannot_append("the replay would run without an operator's state");
    return job_.sink.is_table() && !stages.sink.json ? cannot_append("the output is a table")
                                                     : store_.claim_output().status();
  }

  Status run_from(uint32_t stage, const DlqEntries& entries, std::string* result) {
    RS_ASSIGN_OR_RETURN(stages, stages_from(stage));
    if (!prints()) RS_RETURN_IF_ERROR(check_appendable(stages));
    // The source drops this mark. Without it, it might take the first line for a mark or for a compressed file.
    std::string lines(kByteOrderMark);
    for (const DlqEntry* entry : entries) absl::StrAppend(&lines, entry->row.line, "\n");
    const StatusOr<std::string> made = store_.run(stages, lines);
    if (made.ok()) *result += *made;
    if (!error_id(made.status())) return made.status();
    ErrorReport report = report_of(made.status());
    if (report.row->id == ErrorId::kJobUnfinished) {  // Resuming the replay's own job would not reach the output.
      std::erase_if(report.details, [](const auto& detail) { return detail.first == "next"; });
      report.details.emplace_back("next", "fix the program, then repeat this command");
    }
    report.details.emplace_back(
        "note", "nothing was replayed; rainstorm dlq replay " + name_ + " ID ... replays individual lines");
    return make_error(report.row->id, report.message, report.details);
  }

  Status print(const std::string& result) {
    console_.out(result);
    if (!console_.out_fault()) return Ok();
    return make_error(ErrorId::kUnsaid, "could not write to standard output: " + console_.out_fault().message());
  }

  // E15: a result for the output is recorded before it is appended, so the next replay can finish the work.
  Status commit(DlqDecision decision) {
    if (prints()) RS_RETURN_IF_ERROR(print(std::exchange(decision.result, "")));
    if (decision.result.empty()) return store_.record(decision);
    RS_ASSIGN_OR_RETURN(size, store_.claim_output());
    decision.offset = size;
    RS_RETURN_IF_ERROR(store_.record(decision));
    failpoint("dlq.recorded");
    RS_RETURN_IF_ERROR(store_.deliver(decision));
    failpoint("dlq.delivered");
    return store_.record(DlqDelivered{});
  }

  Status complete_interrupted() {
    RS_CHECK(!undelivered_->result.empty(), "only a result is owed");
    const bool is_for_sink = first_row_of(*undelivered_).sink_key.has_value();
    Status status = is_for_sink       ? send(*undelivered_)
                    : output_.empty() ? cannot_append("the job is no longer known")
                                      : store_.claim_output().status();
    if (status.ok() && !is_for_sink) status = store_.deliver(*undelivered_);
    const bool is_stuck =
        is_for_sink ? error_id(status) && !is_withdrawn_ : error_id(status) == ErrorId::kReplayRefused;
    if (is_stuck && command_.print) status = print(undelivered_->result);
    RS_RETURN_IF_ERROR(status);
    tell("completed the interrupted replay of " + count_of(undelivered_->rows.size(), "line", "lines"));
    return store_.record(DlqDelivered{});
  }

  bool is_withdrawn_ = false;  // The last send() has failed, and its rows wait again.
  const ClientCommand& command_;
  const Console& console_;
  DlqStore& store_;
  io::Directory* const files_;
  const std::string name_;
  JobSpec job_;  // It has no stages if it is not known.
  std::string output_;
  bool in_batches_ = true;
  std::vector<DlqEntry> entries_;
  std::optional<DlqDecision> undelivered_;
};

bool looks_like_job_id(const std::string& word) {
  return word.size() > 1 && word[0] == 'j' && word.find_first_not_of("0123456789", 1) == word.npos;
}

// `word` is the file itself, or the state of its job.
StatusOr<std::string> find_quarantine(const std::string& word, const Console& console, io::Directory* files) {
  if (files->stat(word).value_or(io::FileStat{}).type == io::FileStat::Type::kRegular)
    return quarantine_path(io::absolute_path(word, console.working_directory));
  if (const StatusOr<std::string> folder = state_folder(console, word); folder.ok()) {
    const std::optional<StateJob> job = read_job_record(*folder, files).value_or(std::nullopt);
    if (job && job->keeps_late_rows)
      return StateFolder::late_rows_path(io::absolute_path(*folder, console.working_directory));
    if (job && !job->quarantine.empty()) return job->quarantine;
  }
  return make_error(
      ErrorId::kNoQuarantine, "no quarantine found for " + quote_word(word),
      {{"next", "specify a quarantine file, the name of a job's state, or the id or name of a cluster job"}});
}

// A job is often tried with `run --state NAME` and then submitted with --name NAME. A cluster that does not answer soon
// must not keep the user from a local quarantine.
Status check_unambiguous(const std::string& word, const std::string& path, ApiClient* client) {
  constexpr int64_t kAnswerMs = 2'000;
  if (!check_job_name(word).ok() || !client->choose(ApiClient::Whose::kAny).ok()) return Ok();
  const Json answer = read_json(client->send({.target = "/api/v1/jobs", .answer_ms = kAnswerMs}).value_or(""));
  for (const Json& job : list_in(answer, "jobs"))
    if (text_in(job, "name") == word)
      return make_error(ErrorId::kUsage, word + " names both a local quarantine and a cluster job",
                        {{"next", "write " + text_in(job, "job") + " for the cluster job, or " + quote_word(path)}});
  return Ok();
}
}  // namespace

bool is_late(const QuarantineRow& row) {
  const ErrorRow* error = find_error(row.code);
  return error != nullptr && error->id == ErrorId::kLateRow;
}

Status cannot_append(const std::string& why) {
  return make_error(ErrorId::kReplayRefused, "cannot append the replay to the output: " + why,
                    {{"next", "use --print to write the result of these lines to standard output"}});
}

std::string dlq_list_command(const std::string& path, const std::string& typed, const std::string& working_directory) {
  const bool is_usable = !typed.empty() && typed[0] != '-' && !looks_like_job_id(typed);
  return "rainstorm dlq ls " +
         quote_word(is_usable && io::absolute_path(typed, working_directory) == path ? typed : path);
}

bool is_dlq(ClientCommand::Kind kind) {
  return kind >= ClientCommand::Kind::kDlqList && kind <= ClientCommand::Kind::kDlqDrop;
}

StatusOr<int> run_dlq(const ClientCommand& command, const Console& console, const ClientBackend& backend,
                      ApiClient* client, const std::function<bool()>& cancelled) {
  RS_CHECK(is_dlq(command.kind) && !command.words.empty(), "the command names a quarantine");
  std::unique_ptr<DlqStore> store;
  const std::string& word = command.words[0];
  if (looks_like_job_id(word)) {
    store = cluster_dlq(word, command, console, backend, client, cancelled);
  } else if (const StatusOr<std::string> path = find_quarantine(word, console, backend.directory); path.ok()) {
    RS_RETURN_IF_ERROR(check_unambiguous(word, *path, client));
    store = local_dlq(*path, command, console, backend);
  } else {  // It may be the name of a job on the cluster.
    const Status reached = client->choose(ApiClient::Whose::kAny);
    const StatusOr<Json> job = reached.ok() ? ask_job(word, client) : reached;
    if (!job.ok()) return absl::IsCancelled(job.status()) ? job.status() : path.status();
    store = cluster_dlq(text_in(*job, "job"), command, console, backend, client, cancelled);
  }
  store = with_packed_files(std::move(store), client);
  const Status status = DlqCommand(command, console, store.get(), backend.directory).run();
  if (status.ok()) return 0;
  return error_id(status) || absl::IsCancelled(status) ? status
                                                       : make_error(ErrorId::kIo, std::string(status.message()));
}
}  // namespace rs
