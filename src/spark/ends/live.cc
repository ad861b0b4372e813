#include "spark/ends/live.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "connectors/s3/settings.h"
#include "format/text/python_text.h"
#include "operators/spark_writer.h"
#include "plan/sample/parquet_ends.h"
#include "plan/syntax/job_text.h"
#include "spark/ends/live_kafka.h"
#include "spark/ends/live_table.h"
#include "spark/ends/sinks.h"
#include "spark/ends/storage.h"

namespace rs::spark {
namespace {
// The driver appends to this sink, in step with the checkpoint.
bool is_appended_file(const SinkSpec& sink) { return sink.is_local_file() && !is_folder_sink(sink); }

// Earlier releases computed it in the same way, so their checkpoints are recognized.
std::string job_identity(const JobSpec& job) { return absl::StrCat(absl::Hex(hash64(one_line(job)))); }

Status check_live_source(const SourceSpec& source, const JobSpec& job) {
  if (!is_live_source(source)) return Ok();
  if (source.scheme == "kafka") return check_kafka_source(source, job);
  if (source.scheme == "tail" && source.settings.contains("from") && source.settings.at("from") == "latest")
    return not_in_spark("from=latest with tail:", "it has no translation", "omit it, or use the embedded engine");
  if (source.scheme == "tail") return Ok();
  return not_in_spark(source.scheme + ":", "Spark's file source would skip or misread some objects",
                      "read the objects that exist now without tail:, or use the embedded engine");
}

Status check_format_is_named(const SourceSpec& source) {
  const auto is_named = [&source](const char* option) { return source.options.contains(option); };
  if (source.format != TableFormat::kCsv || !source.unbounded() ||
      std::ranges::all_of(std::array{"columns", "separator", "decimal"}, is_named))
    return Ok();
  return not_in_spark("detecting the format of live CSV with --state at a URL", "the next start could detect another",
                      "give the source columns=, separator= and decimal=");
}

Status check_checkpoint_options(const RunOptions& options) {
  const bool ends = !options.job.unbounded();
  if (options.state && ends)
    return not_in_spark("--state without tail: or a followed topic", "Spark does not resume a job that ends",
                        "omit it; an output file is still written completely or not at all");
  if (options.state && (options.fresh || options.overwrite))
    return not_in_spark(options.fresh ? "--fresh" : "--overwrite", "a checkpoint and its output are never discarded",
                        "omit it; to start over, remove the output and choose another --state");
  if (options.emit_changes && ends)
    return not_in_spark("--emit changes without tail: or a followed topic", "a job that ends has only final values",
                        "omit it, or use the embedded engine");
  const auto is_window = [](const StageSpec& stage) { return stage.type() == VerbType::kWindow; };
  if (options.emit_changes && std::ranges::any_of(options.job.stages, is_window))
    return not_in_spark("--emit changes with `window`", "only closed windows are written there",
                        "omit it, or use the embedded engine");
  if (has_remote_checkpoint(options) && is_appended_file(options.job.sink))
    return not_in_spark("a local output file with --state at a URL", "the driver commits both on its own disk",
                        "write to a directory, or name a shared directory with --state");
  return Ok();
}

Status put_checkpoint(const EndContext& context, const Stages& stages, JobCode* code) {
  const JobSpec& job = context.job;
  std::string arguments = absl::StrCat("job=\"", job_identity(job), "\"");
  if (is_appended_file(job.sink)) absl::StrAppend(&arguments, ", output=", python_str(job.sink.path));
  if (!stages.header.empty() && (job.sink.is_stdout() || is_appended_file(job.sink)))
    absl::StrAppend(&arguments, ", header=", python_bytes(stages.header));
  if (has_remote_checkpoint(context.options)) {
    const std::string& state = context.options.state_name;
    const size_t colon = state.find(':');
    const std::string path = state.substr(colon + 1, state.find_last_not_of('/') - colon) + ".spark";
    if (std::ranges::count(path, '/') < 3)
      return make_error(ErrorId::kBadValue, "--state " + state + " names no directory",
                        {{"next", "add a path, as in --state s3://BUCKET/checkpoints/NAME"}});
    RS_ASSIGN_OR_RETURN(url, storage_url(context, state.substr(0, colon), path, code));
    code->put(absl::Substitute("checkpoint = RemoteCheckpoint(run, $0, $1)", url, arguments));
    return Ok();
  }
  const SparkLaunch& launch = context.launch;
  code->put(absl::Substitute("checkpoint = Checkpoint(run, $0, $1)",
                             launch.monitored ? python_str(launch.checkpoint) : "sys.argv[0] + \".checkpoint\"",
                             arguments));
  return Ok();
}

Status put_logs(const SourceSpec& source, const std::string& frame, JobCode* code) {
  RS_CHECK(!source.paths.empty(), "tail: has a path");
  std::vector<std::string> items;
  for (const PathPattern& path : source.paths) {
    const std::optional<std::string> text = path.glob ? python_glob(path.text) : path.text;
    if (!text)
      return not_in_spark(path.text, "it has a quoted character within brackets", "use ? instead of the brackets");
    items.push_back(absl::Substitute(path.glob ? "*find_files($0, required=False)" : "$0", python_str(*text)));
  }
  code->put(absl::Substitute("$0 = read_logs(run, checkpoint, lambda: [$1])", frame, absl::StrJoin(items, ", ")));
  constexpr char kGrows[] = "on Spark a log may only grow: the job stops when one is rotated";
  if (std::ranges::count(code->notes, kGrows) == 0) code->notes.emplace_back(kGrows);
  return Ok();
}

// Each batch adds files to a directory, so such a job has fewer batches.
StatusOr<double> seconds_between_files(const SinkSpec& sink) {
  if (!sink.is_local_file()) return static_cast<double>(s3::rolling_of(sink.settings).age_ns) / kSecond;
  constexpr double kForText = 10;
  if (!sink.is_container()) return kForText;
  RS_ASSIGN_OR_RETURN(options, parse_parquet_options(sink.options, true));
  return static_cast<double>(options.roll_ns) / kSecond;
}

size_t first_endless_input(const JobSpec& job) {
  size_t input = 0;
  while (input < job.inputs() && !job.source_of(input).unbounded()) ++input;
  return input;
}
}  // namespace

bool is_live_source(const SourceSpec& source) { return source.scheme == "kafka" || source.scheme.starts_with("tail"); }

bool has_remote_checkpoint(const RunOptions& options) {
  return options.state_name.starts_with("s3://") || options.state_name.starts_with("hdfs://");
}

Status check_live(const RunOptions& options) {
  const JobSpec& job = options.job;
  RS_RETURN_IF_ERROR(check_checkpoint_options(options));
  for (size_t input = 0; input < job.inputs(); ++input) {
    RS_RETURN_IF_ERROR(check_live_source(job.source_of(input), job));
    if (has_remote_checkpoint(options)) RS_RETURN_IF_ERROR(check_format_is_named(job.source_of(input)));
    RS_RETURN_IF_ERROR(check_no_feedback(job.source_of(input), job.sink));
  }
  return job.sink.scheme == "kafka" ? check_kafka_sink(options) : Ok();
}

StatusOr<SourceFrame> look_at_live_source(const EndContext& context, size_t input, JobCode*) {
  SourceSpec& source = context.job.source_of(input);
  RS_CHECK(is_live_source(source), "files are looked at elsewhere");
  if (source.scheme == "kafka" && context.launch.monitored) RS_RETURN_IF_ERROR(try_kafka_topic(source));
  if (source.format != TableFormat::kNone) {
    RS_ASSIGN_OR_RETURN(table, live_table(context, input));
    source.table = std::move(table);
  }
  return SourceFrame{.is_live = source.unbounded()};
}

Status put_live_source(const EndContext& context, size_t input, const Stages& stages, JobCode* code) {
  const SourceSpec& source = context.job.source_of(input);
  if (input == first_endless_input(context.job)) RS_RETURN_IF_ERROR(put_checkpoint(context, stages, code));
  if (source.scheme == "kafka") return put_kafka_source(context, source, frame_name(input), code);
  return put_logs(source, frame_name(input), code);
}

Status put_live_sink(const EndContext& context, const Stages& stages, JobCode* code) {
  const SinkSpec& sink = context.job.sink;
  code->put("");
  std::vector<std::string> writes = {sink.csv ? "checkpoint.commit(batch, csv_file(b\"\", fetch(run, rows)))"
                                              : "checkpoint.commit(batch, fetch(run, rows))"};
  std::string options =
      absl::StrCat(stages.updates ? ", mode=\"update\"" : "", stages.has_state ? ", has_state=True" : "");
  if (sink.scheme == "kafka") {
    RS_ASSIGN_OR_RETURN(statement, open_kafka_sink(context, stages, code));
    if (!context.job.unbounded()) {
      RS_CHECK(stages.batch_statements.empty(), "only a live job has batches");
      code->put(statement);
      return Ok();
    }
    writes = {statement, "checkpoint.commit(batch)"};
  } else if (is_folder_sink(sink)) {
    RS_ASSIGN_OR_RETURN(folder, folder_sink(context, stages, code));
    code->put(absl::Substitute("output = BatchFolder(run, $0, checkpoint)", folder.root));
    writes = {absl::Substitute("output.add(rows, batch, $0)", folder.parts)};
    RS_ASSIGN_OR_RETURN(seconds, seconds_between_files(sink));
    absl::StrAppend(&options, ", seconds=", seconds);
  }
  RS_CHECK(context.job.unbounded(), "other sinks of jobs that end are written elsewhere");
  if (!code->statements.back().empty()) code->put("");
  code->put("def write(rows: DataFrame, batch: int) -> None:");
  writes.insert(writes.begin(), stages.batch_statements.begin(), stages.batch_statements.end());
  if (writes.front().empty()) writes.erase(writes.begin());
  for (const std::string& statement : writes) code->put(statement.empty() ? "" : "    " + statement);
  code->put("");
  if (stages.aggregates_updates) code->put("allow_aggregates_of_updates(run)");
  code->put("follow(run, rows, write, checkpoint" + options + ")");
  return Ok();
}
}  // namespace rs::spark
