#include "cli/client/jobs/job_render.h"

#include <algorithm>
#include <array>
#include <sstream>

#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "cli/client/jobs/job_definition.h"
#include "cli/format.h"
#include "cli/table.h"
#include "control/job_record.h"
#include "engine/time/time_warnings.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
std::string on_one_line(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  return text;
}

std::string time_of(const Json& job) { return duration_text(std::max(0.0, real_in(job, "seconds"))); }
std::string rate_of(const Json& each) { return count_text(std::max(0.0, real_in(each, "rate"))); }
std::string count_in(const Json& object, const char* name) { return grouped(number_in(object, name)); }

std::string expiring_text(const Json& job) {
  return "retention will soon delete " + bytes_text(static_cast<double>(number_in(job, "expiring_bytes"))) + " that " +
         text_in(job, "job") + " has not read, which will stop the job";
}

// The value of one detail of the job's reason, or nothing.
std::string detail_of(const Json& job, std::string_view name) {
  const JobFailure failure = failure_of(job);
  for (const auto& [key, value] : failure.details)
    if (key == name) return value;
  return "";
}

// A resume sends only the files that it names, so after a program has failed, the command names the job's scripts.
std::string resume_command(const Json& job) {
  std::string command = "rainstorm resume " + text_in(job, has(job, "name") ? "name" : "job");
  if (detail_of(job, "program").empty()) return command;
  for (const std::string& script : facts_in(job).scripts) command += " --file " + quote_word(script);
  return command;
}

// "2026-01-31 23:59 UTC", or nothing if the job cannot be resumed.
std::string deadline_of(const Json& job) {
  constexpr size_t kDateBytes = 10, kMinuteBytes = 16;
  std::string time = text_in(job, "resumable_until");
  if (time.size() < kMinuteBytes) return time;
  time[kDateBytes] = ' ';
  return time.substr(0, kMinuteBytes) + " UTC";
}

void add_reason(const Json& job, const char* title, Table* rows) {
  const JobFailure failure = failure_of(job);
  rows->push_back({title, on_one_line(failure.message)});
  for (const auto& [name, value] : failure.details) {
    std::istringstream lines(value);
    std::string label = name;
    for (std::string line; std::getline(lines, line); label.clear()) rows->push_back({label, on_one_line(line)});
  }
}

// Inserts a column before the last one, unless no job has a value for it.
void add_optional_column(const char* title, const Json& jobs, std::string (*value_of)(const Json&), Table* table) {
  RS_CHECK(table->size() == jobs.size() + 1, "the table has a header and a row for each job");
  if (std::all_of(jobs.begin(), jobs.end(), [&](const Json& job) { return value_of(job).empty(); })) return;
  for (size_t row = 0; row < table->size(); ++row) {
    const std::string value = row == 0 ? title : value_of(jobs[row - 1]);
    (*table)[row].insert((*table)[row].end() - 1, value.empty() ? "-" : value);
  }
}

// "2026-01-31 23:59:59", or nothing.
std::string watermark_of(const Json& job) {
  constexpr size_t kDateBytes = 10, kSecondBytes = 19;
  std::string time = text_in(job, "watermark").substr(0, kSecondBytes);
  if (time.size() == kSecondBytes) time[kDateBytes] = ' ';
  return time;
}

std::string late_rows_of(const Json& job) { return has(job, "late_rows") ? count_in(job, "late_rows") : ""; }

// The partition that has the lowest watermark and what it is doing, or nothing.
std::string holder_of(const Json& job) {
  if (!has(job, "held_by")) return "";
  const std::string state = text_in(job["held_by"], "state");
  const std::string doing = state == "reading"        ? "being read"
                            : state == "waiting"      ? "waiting for rows"
                            : state == "disconnected" ? "its shipper is disconnected"
                                                      : state;
  return on_one_line(text_in(job["held_by"], "partition") + " (" + doing + ")");
}

std::string late_rows_command(const Json& job) { return "rainstorm dlq ls " + text_in(job, "job"); }

void add_event_time(const Json& job, Table* rows) {
  if (!has(job, "late_rows")) return;
  if (!has_ended(job)) rows->push_back({"watermark", has(job, "watermark") ? watermark_of(job) + " UTC" : "none yet"});
  if (has(job, "held_by")) rows->push_back({"held by", holder_of(job)});
  const bool any = number_in(job, "late_rows") > 0;
  rows->push_back({"late rows", late_rows_of(job) + (any ? ": " + late_rows_command(job) : "")});
  if (number_in(job, "ahead_rows") > 0)
    rows->push_back(
        {"ahead", count_of(number_in(job, "ahead_rows"), "row", "rows") + " dated more than an hour ahead"});
}

// The lag of a PostgreSQL source takes up room on its server.
}  // namespace

std::string wal_text(const Json& job) {
  const std::string text = "PostgreSQL keeps " + bytes_text(static_cast<double>(number_in(job, "wal_bytes"))) +
                           " for the job's replication slot";
  return has_ended(job) ? text + ", and more with each write, until you resume the job or run rainstorm jobs rm " +
                              text_in(job, "job")
                        : text;
}

std::vector<std::string> event_time_lines(const Json& job) {
  if (!has(job, "late_rows") || has_ended(job)) return {};
  std::string text =
      text_in(job, "job") + ": " + (has(job, "watermark") ? "watermark " + watermark_of(job) : "no watermark");
  text += ", " + late_rows_of(job) + " late";
  if (number_in(job, "ahead_rows") > 0) text += ", " + count_in(job, "ahead_rows") + " dated ahead";
  if (!has(job, "held_by")) return {text};
  return {text, text_in(job, "job") + ": time is held by " + holder_of(job)};
}

std::string omission_warnings(const Json& job) {
  const std::string advice =
      with_inferred_time(facts_in(job).inferred_time, "list them with " + late_rows_command(job));
  return missing_numbers_warning(number_in(job, "missing_numbers")) +
         late_rows_warning(number_in(job, "late_rows"), has(job, "sql"), advice) +
         ahead_rows_warning(number_in(job, "ahead_rows"));
}

std::string output_text(const Json& job) {
  return (job.contains("sink") ? text_in(job, "sink") : "hydfs") + ":" + text_in(job, "output");
}

std::string job_label(const Json& job) {
  return text_in(job, "job") + (has(job, "name") ? " (" + text_in(job, "name") + ")" : "");
}

std::string partial_text(const Json& job) {
  return "the result of " + job_label(job) + " is partial: the job was drained after " +
         bytes_text(static_cast<double>(number_in(job, "bytes_in"))) + " of " +
         bytes_text(static_cast<double>(number_in(job, "bytes_total"))) + " of input";
}

bool failed_on_a_row(const Json& job) {
  const bool names_row =
      !detail_of(job, "tuple").empty() || detail_of(job, "next").find("--on-error quarantine") != std::string::npos;
  return names_row && detail_of(job, "program").empty();
}

std::string resume_hint(const Json& job) {
  if (!has(job, "resumable_until")) return "";
  if (text_in(job, "reason") == kStoppedForSnapshot)
    return "submit --from-snapshot continues it; if there is no snapshot, so does " + resume_command(job) +
           " --force (possible until " + deadline_of(job) + ")";
  // A plain resume would fail again if the error names the options that it needs.
  if (detail_of(job, "next").find("rainstorm resume") != std::string::npos)
    return "that is possible until " + deadline_of(job);
  if (detail_of(job, "next").starts_with("remove what the job has written")) return "";  // It cannot continue.
  if (failed_on_a_row(job))
    return resume_command(job) +
           " --on-error quarantine continues where it stopped, and sets such rows aside (possible until " +
           deadline_of(job) + ")";
  return resume_command(job) + " continues where it stopped (possible until " + deadline_of(job) + ")";
}

std::string waiting_text(const Json& job) {
  const std::string said = detail_of(job, "stderr");
  const std::string cause = said.empty() ? "" : " (" + on_one_line(said.substr(said.rfind('\n') + 1)) + ")";
  return job_label(job) + " is waiting for " + failure_of(job).message + cause;
}

std::vector<std::string> warning_lines(const Json& job) {
  std::vector<std::string> lines;
  if (has(job, "warning")) lines.push_back("warning: " + text_in(job, "warning") + "\n");
  for (const std::string& warning : texts_in(job, "warnings")) lines.push_back("warning: " + warning + "\n");
  return lines;
}

bool has_ended(const Json& job) {
  const std::string state = text_in(job, "state");
  return state == "FINISHED" || state == "FAILED" || state == "CANCELED";
}

JobFailure failure_of(const Json& job) {
  constexpr std::array<std::string_view, 10> kNames = {"task",   "where", "program", "stderr",   "tuple",
                                                       "system", "why",   "detail",  "sqlstate", "next"};
  std::istringstream lines(text_in(job, "reason"));
  JobFailure failure;
  std::getline(lines, failure.message);
  for (std::string line; std::getline(lines, line);) {
    const size_t colon = std::min(line.find(": "), line.size());
    const bool begins = std::find(kNames.begin(), kNames.end(), line.substr(0, colon)) != kNames.end();
    if (begins && colon < line.size()) {
      failure.details.emplace_back(line.substr(0, colon), line.substr(colon + 2));
    } else if (failure.details.empty()) {
      failure.details.emplace_back("why", line);
    } else {
      failure.details.back().second += "\n" + line;
    }
  }
  // A task does not know the id of its job.
  for (auto& [name, value] : failure.details)
    if (name == "next") absl::StrReplaceAll({{"resume JOB", "resume " + text_in(job, "job")}}, &value);
  return failure;
}

std::string jobs_table(const Json& answer) {
  Table table = {{"JOB", "STATE", "DELIVERY", "TIME", "IN", "OUT", "TUPLES/S", "TEXT"}};
  std::string waiting;
  for (const Json& job : list_in(answer, "jobs")) {
    table.push_back({text_in(job, "job"), text_in(job, "state"), text_in(job, "delivery"), time_of(job),
                     count_in(job, "tuples_in"), count_in(job, "tuples_out"), has_ended(job) ? "-" : rate_of(job),
                     on_one_line(text_in(job, has(job, "sql") ? "sql" : "text"))});
    if (text_in(job, "state") == "WAITING") waiting += waiting_text(job) + "\n";
    if (job.contains("expiring_bytes")) waiting += "warning: " + expiring_text(job) + "\n";
    if (has(job, "held_by")) waiting += job_label(job) + ": time is held by " + holder_of(job) + "\n";
    if (flag_in(job, "partial")) waiting += partial_text(job) + "\n";
  }
  const Json& jobs = list_in(answer, "jobs");
  add_optional_column(
      "NAME", jobs, [](const Json& job) { return text_in(job, "name"); }, &table);
  add_optional_column("WATERMARK (UTC)", jobs, watermark_of, &table);
  add_optional_column("LATE", jobs, late_rows_of, &table);
  add_optional_column("RESUMABLE UNTIL", jobs, deadline_of, &table);
  return table.size() == 1 ? "no jobs are running, and none ended in the last week\n" : aligned(table) + waiting;
}

std::string job_text(const Json& job) {
  const std::string ended = text_in(job, "ended");
  const uint64_t total = number_in(job, "bytes_total");
  std::string in =
      count_in(job, "tuples_in") + " tuples, " + bytes_text(static_cast<double>(number_in(job, "bytes_in")));
  if (total > 0) in += " of " + bytes_text(static_cast<double>(total));
  Table rows = {
      {"job", text_in(job, "job")}, {"text", on_one_line(text_in(job, "text"))}, {"state", text_in(job, "state")}};
  if (has(job, "name")) rows.insert(rows.begin() + 1, std::vector<std::string>{"name", text_in(job, "name")});
  std::istringstream query(text_in(job, has(job, "query") ? "query" : "sql"));
  std::string label = "query";
  for (std::string line; std::getline(query, line); label.clear()) rows.push_back({label, on_one_line(line)});
  if (text_in(job, "state") == "WAITING") add_reason(job, "waits for", &rows);
  if (text_in(job, "state") == "WAITING" && !detail_of(job, "program").empty())
    rows.push_back({"next", resume_command(job) + " retries at once; otherwise the job keeps retrying by itself"});
  if (text_in(job, "state") == "FAILED") add_reason(job, "reason", &rows);
  if (has(job, "resumable_until")) rows.push_back({"resumable", resume_hint(job)});
  if (flag_in(job, "partial")) rows.push_back({"result", "partial: the job was drained before the end of its input"});
  if (flag_in(job, "changing") && ended.empty()) rows.push_back({"pending", "an update or a rescale"});
  rows.insert(rows.end(), {{"delivery", text_in(job, "delivery")}, {"output", output_text(job)}});
  if (!text_in(job, "submitted_by").empty()) rows.push_back({"submitter", text_in(job, "submitted_by")});
  const DefinitionFacts facts = facts_in(job);
  for (const std::string& output : facts.branch_outputs) rows.push_back({"output", output});
  rows.push_back({"submitted", text_in(job, "submitted")});
  if (!ended.empty()) rows.push_back({"ended", ended});
  rows.insert(rows.end(), {{"time", time_of(job)}, {"in", in}, {"out", count_in(job, "tuples_out") + " tuples"}});
  if (ended.empty()) rows.push_back({"rate", rate_of(job) + " tuples/s"});
  if (job.contains("lag_bytes"))
    rows.push_back({"lag", bytes_text(static_cast<double>(number_in(job, "lag_bytes"))) +
                               (facts.follows_postgres ? ", including the WAL that its replication slot holds" : "")});
  if (has(job, "wal_bytes")) rows.push_back({"WAL", wal_text(job)});
  if (job.contains("expiring_bytes")) rows.push_back({"warning", expiring_text(job)});
  add_event_time(job, &rows);
  rows.insert(rows.end(),
              {{"tasks", count_in(job, "tasks") + ", restarts " + count_in(job, "retries")},
               {"duplicates", count_of(number_in(job, "duplicates_rejected"), "epoch", "epochs") + " rejected"}});
  return aligned(rows);
}

std::string tasks_table(const Json& answer) {
  Table table = {{"JOB", "STAGE", "TASK", "NODE", "PID", "STATE", "INCARNATION", "TUPLES/S", "LOG", "OPERATOR"}};
  for (const Json& task : list_in(answer, "tasks")) {
    const uint64_t pid = number_in(task, "pid");
    table.push_back({text_in(task, "job"), std::to_string(number_in(task, "stage")),
                     std::to_string(number_in(task, "task")), text_in(task, "node"),
                     pid == 0 ? "-" : std::to_string(pid), text_in(task, "state"),
                     std::to_string(number_in(task, "incarnation")), rate_of(task), text_in(task, "log"),
                     on_one_line(text_in(task, "operator"))});
  }
  return table.size() == 1 ? "no task runs\n" : aligned(table);
}

std::string job_end_line(const Json& job, bool classic) {
  std::string state = text_in(job, "state");
  for (char& c : state) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
  if (state == "canceled" && text_in(job, "sink") == "view")
    return job_label(job) + " canceled after " + time_of(job) + "; its views return with rainstorm resume\n";
  if (state == "canceled")  // its tasks may have written more than they had reported
    return job_label(job) + " canceled after " + time_of(job) + "; its output so far is in " + output_text(job) + "\n";
  const double seconds = std::max(0.0, real_in(job, "seconds"));
  const uint64_t in = number_in(job, "tuples_in");
  std::string text = job_label(job) + " " + state + ": " + count_of(in, "tuple", "tuples") + " in, " +
                     count_in(job, "tuples_out") + " out, " + duration_text(seconds);
  if (seconds > 0) text += ", " + count_text(static_cast<double>(in) / seconds) + " tuples/s";
  if (const uint64_t restarts = number_in(job, "retries"); restarts > 0)
    text += classic ? ", tasks started again " + grouped(restarts)
                    : ", " + count_of(restarts, "task restart", "task restarts");
  if (const uint64_t repeats = number_in(job, "duplicates_rejected"); repeats > 0)
    text += classic ? ", duplicates rejected " + grouped(repeats)
                    : ", " + count_of(repeats, "repeated batch", "repeated batches") + " discarded";
  if (text_in(job, "delivery") == "at-least-once") text += ", at-least-once";
  if (flag_in(job, "partial")) text += "; the result is partial (drained before the end of the input)";
  text += classic ? "; in " : "; output: ";
  return omission_warnings(job) + text + output_text(job) + "\n";
}
}  // namespace rs
