// The latest lines that a job has written: its results, its quarantine and its logs.
#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/jobs/job_logs.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/exit_codes.h"
#include "cli/inspect/inspector.h"
#include "cli/inspect/row_table.h"
#include "cli/inspect/stored_lines.h"
#include "cli/inspect/stored_plan.h"
#include "cli/released/replanned_stages.h"
#include "control/released/recorded_text.h"
#include "plan/bind/current_rows.h"
#include "plan/bind/inputs.h"
#include "storage/start.h"

namespace rs {
namespace {
constexpr uint64_t kResultBytes = uint64_t{256} << 10;
constexpr uint64_t kChangeBytes = uint64_t{16} << 20;  // Of an output with weights.
constexpr uint64_t kQuarantineBytes = uint64_t{4} << 20;
constexpr size_t kResultFiles = 8;  // Of a directory: those with the last names.

// The plan is deleted some time after the job has ended. The typed text then serves as far as it goes.
JobSpec job_with_known_tables(const Json& listed, const InspectorContext& context) {
  const StatusOr<SubmittedJob> plan = read_stored_plan(context);
  StatusOr<JobSpec> planned = plan.ok() ? job_of_plan(*plan, 1) : plan.status();
  const bool has_options = planned.ok() && !plan->planned_text.empty();
  JobSpec job = planned.ok() ? *std::move(planned) : job_of_recorded_text(text_in(listed, "text"));
  fetch_lookup_tables(&job, storage_calls(context.client)).IgnoreError();
  const bool needs_sample_of_table = job.source.format == TableFormat::kCsv || job.pipelines() > 1;
  if (has_options)
    read_table_options(&job).IgnoreError();
  else if (needs_sample_of_table && !has_local_input(job))
    recognize_tables(job, &job, context).IgnoreError();
  return job;
}

StatusOr<LastLines> read_last_parts(const std::string& directory, const StorageCall& call) {
  RS_CHECK(directory.ends_with('/'), "the output consists of several files");
  RS_ASSIGN_OR_RETURN(listed, reply_as<storage::FileChanges>(call(storage::ListFiles{directory})));
  std::erase_if(listed.files, [](const storage::FileChange& file) { return file.size == 0; });
  const size_t parts = std::min(listed.files.size(), kResultFiles);
  LastLines all{.is_cut = parts < listed.files.size()};
  for (const storage::FileChange& file : std::span(listed.files).last(parts)) {
    RS_ASSIGN_OR_RETURN(part,
                        read_last_lines({storage::Target::Kind::kFile, file.name}, 0, kResultBytes / parts, call));
    all.lines += part.lines;
    all.is_cut |= part.is_cut;
  }
  return all;
}

Json table_of_changes(const RowShape& shape, bool is_csv, const LastLines& last, uint64_t most_rows) {
  CurrentRows rows(shape, is_csv);
  rows.add(last.lines);
  Json table = current_table(shape, rows.lines(most_rows), rows.size() > most_rows || last.has_expired);
  if (last.is_cut || last.has_expired) table["note"] = "rows that have not changed recently are missing";
  return table;
}

// "TIME LEVEL TEXT", or what a program has written.
Json log_entry(const Json& found) {
  std::string text = text_in(found, "line");
  const std::string file = text_in(found, "file");
  Json entry = {{"node", text_in(found, "node")}, {"task", file.substr(0, file.rfind(".log"))}};
  const std::vector<std::string> words = absl::StrSplit(text, absl::MaxSplits(' ', 2));
  if (words.size() == 3 && words[0].ends_with('Z') && storage::parse_time_ns(words[0])) {
    entry.update({{"time", words[0]}, {"level", words[1]}});
    text = words[2];
  }
  entry["text"] = text;
  return entry;
}
}  // namespace

StatusOr<Json> inspect_results(const InspectorContext& context) {
  using Kind = storage::Target::Kind;
  RS_ASSIGN_OR_RETURN(listed, ask_job(context.start.order.job, context.client));
  const JobSpec job = job_with_known_tables(listed, context);
  const StorageCall call = storage_calls(context.client);
  const std::string sink = text_in(listed, "sink");
  std::string output = text_in(listed, "output");
  if (job.sink.is_view())
    return make_error(ErrorId::kNotYet, "the results of this job are its views",
                      {{"next", "query them with rainstorm sql --job " + context.start.order.job}});
  if (job.sink.is_external())
    return make_error(ErrorId::kNotYet, "the results are in " + sink + ":" + output + ", and are not read back",
                      {{"next", "use that server's own tools, or tap the job's last stage"}});
  if (!job.sink.partitions.empty() && !output.ends_with('/')) output += '/';
  const storage::Target target{sink == "stream" ? Kind::kStream : Kind::kFile, output};
  RowShape shape = result_shape(job);
  bool has_weights = writes_weights(job.sink, shape);
  if (has_weights && output.ends_with('/')) {  // The last lines of several files do not add up to a table.
    has_weights = false;
    shape.has_whole_key = false;
    shape.columns.emplace_back("weight");
  }
  const uint64_t begin = number_in(listed, "output_begin"), rows = context.start.order.rows;
  RS_ASSIGN_OR_RETURN(last, output.ends_with('/')
                                ? read_last_parts(output, call)
                                : read_last_lines(target, begin, has_weights ? kChangeBytes : kResultBytes, call));
  Json table =
      has_weights ? table_of_changes(shape, job.sink.csv, last, rows) : row_table(shape, last.lines, rows, true);
  if (last.is_cut) table["more"] = true;
  table["output"] = sink + ":" + output;
  return table;
}

StatusOr<Json> inspect_quarantine(const InspectorContext& context) {
  const InspectionOrder& order = context.start.order;
  RS_ASSIGN_OR_RETURN(listed, ask_job(order.job, context.client));
  const storage::Target target{storage::Target::Kind::kFile, quarantine_name(text_in(listed, "job"))};
  // A short read is enough unless rows of the other kind fill it.
  for (uint64_t bytes = kResultBytes;; bytes *= 4) {
    StatusOr<LastLines> last = read_last_lines(target, 0, bytes, storage_calls(context.client));
    if (error_id(last.status()) == ErrorId::kFileMissing) last = LastLines();
    RS_RETURN_IF_ERROR(last.status());
    Json rows = quarantine_rows(last->lines, order.kind == InspectionOrder::Kind::kLateRows);
    if (rows.size() < order.rows && last->is_cut && bytes < kQuarantineBytes) continue;
    const bool has_more = rows.size() > order.rows;
    if (has_more) rows.erase(rows.begin(), rows.end() - static_cast<std::ptrdiff_t>(order.rows));
    return Json{{"rows", std::move(rows)}, {"more", has_more || last->is_cut}};
  }
}

StatusOr<Json> inspect_logs(const InspectorContext& context) {
  const InspectionOrder& order = context.start.order;
  Json lines = Json::array(), warnings = Json::array();
  Console console = context.console;
  console.out = [&lines](std::string_view line) { lines.push_back(log_entry(read_json(line))); };
  ClientCommand command;
  command.kind = ClientCommand::Kind::kLogs;
  command.words = {order.job};
  command.json = true;
  command.lines = std::to_string(order.rows);
  RS_ASSIGN_OR_RETURN(code, run_notable_job_logs(command, console, context.client));
  RS_CHECK(lines.size() <= order.rows, "only the newest lines are printed");
  if (code == static_cast<int>(Exit::kPartial))
    warnings.push_back("a node did not respond, so its log lines are not shown");
  return Json{{"lines", std::move(lines)}, {"warnings", std::move(warnings)}};
}
}  // namespace rs
