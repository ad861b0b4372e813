#include "spark/program.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/partitioned/partitioning.h"
#include "connectors/range/range.h"
#include "connectors/sample/sample.h"
#include "connectors/table/table.h"
#include "embedded/external_ends.h"
#include "format/packer.h"
#include "operators/spark_writer.h"
#include "operators/weighted/specs.h"
#include "plan/bind/changes.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/markdown_table.h"
#include "plan/bind/output_names.h"
#include "plan/bind/pattern_files.h"
#include "plan/plan.h"
#include "plan/programs/recognize_operators.h"
#include "plan/query.h"
#include "spark/ends/live.h"
#include "spark/ends/sinks.h"
#include "spark/ends/sources.h"
#include "spark/stages/programs.h"
#include "spark/stages/stages.h"

namespace rs {
namespace spark {
namespace {
class ProgramWriter {
 public:
  ProgramWriter(const RunOptions& options, io::Directory& files, const SparkLaunch& launch)
      : job_(options.job), context_{options, job_, files, launch} {}

  StatusOr<SparkProgram> write() {
    for (StageSpec& stage : job_.stages) stage.parallel_most = 0;  // Spark chooses the number of tasks.
    for (StageSpec& stage :
         job_.stages)  // The names in errors also name the columns of DataFrames, so they stay short.
      if (stage.origin)
        stage.origin = std::make_shared<const StageOrigin>(
            StageOrigin{stage.origin->script, stage.origin->offset, stage.origin->text});
    RS_RETURN_IF_ERROR(take_in_patterns(&context_.files, &job_));
    if (std::ranges::any_of(job_.stages, is_reloading_lookup))
      return make_error(ErrorId::kNotInSpark, "Spark cannot follow the table of a lookup with reload=",
                        {{"next", "remove reload=, or run the job without Spark"}});
    if (std::ranges::any_of(job_.stages, is_temporal_filter))
      return make_error(ErrorId::kNotInSpark, "Spark cannot run a filter with now()",
                        {{"next", "write the time into the job, or run it without Spark"}});
    if (job_.any_sink([](const SinkSpec& sink) { return sink.options.contains(kMarkdownOption); }))
      return not_in_spark("FORMAT markdown", "it has no translation", "write FORMAT csv, or use the embedded engine");
    RS_RETURN_IF_ERROR(read_lookup_tables(&context_.files, &job_, {read_database_rows}));
    recognize_operators(&job_, &context_.files);
    RS_ASSIGN_OR_RETURN(frames, look_at_sources());
    const bool batches = job_.unbounded() && !job_.sink.is_stdout();
    JobSpec planned = job_;
    if (planned.sink.is_local_file() && planned.sink.path.ends_with('/')) planned.sink.path += "part";
    RS_ASSIGN_OR_RETURN(plan, plan_job(planned, {}, {.state = batches, .plans_partitions = false}));
    if (uses_changes(job_) || std::ranges::any_of(plan.segments, weighted::has_weighted_verb))
      return make_error(ErrorId::kNotInSpark,
                        "Spark cannot run a job whose rows can be deleted, or that reads PostgreSQL",
                        {{"next", "omit --engine spark"}});
    if (job_.sink.partitions == kSinglePartition) {  // The stages need not compute its partition.
      job_.sink.partitions.clear();
      job_.sink.path += "/";
    }
    RS_ASSIGN_OR_RETURN(stages, translate_stages(job_, frames, batches));
    code_.notes.insert(code_.notes.end(), plan.notes.begin(), plan.notes.end());
    code_.notes.insert(code_.notes.end(), stages.notes.begin(), stages.notes.end());
    code_.constants = stages.constants;
    RS_RETURN_IF_ERROR(ship_programs(context_, &code_));
    RS_RETURN_IF_ERROR(put_sources(stages));
    for (const std::string& statement : stages.statements) code_.put(statement);
    const bool is_live = job_.unbounded() || job_.sink.scheme == "kafka";
    RS_RETURN_IF_ERROR(is_live ? put_live_sink(context_, stages, &code_) : put_file_sink(context_, stages, &code_));
    const bool monitored = context_.launch.monitored;
    return assemble_program(code_, monitored ? "submit_monitored" : "submit", job_.reads_stdin() && !monitored);
  }

 private:
  StatusOr<std::vector<SourceFrame>> look_at_sources() {
    std::vector<SourceFrame> frames;
    for (size_t input = 0; input < job_.inputs(); ++input) {
      std::optional<FileSource>& files = file_sources_.emplace_back();
      if (const SourceSpec& source = job_.source_of(input); sample::is_sample(source) || table::is_written(source))
        return make_error(ErrorId::kNotInSpark, "Spark cannot read " + source.scheme + ":",
                          {{"next", "write the events to a file first, or run the job without Spark"}});
      if (is_live_source(job_.source_of(input))) {
        RS_ASSIGN_OR_RETURN(frame, look_at_live_source(context_, input, &code_));
        frames.push_back(std::move(frame));
      } else if (job_.source_of(input).is_generated()) {
        frames.emplace_back();
      } else {
        RS_RETURN_IF_ERROR(files.emplace(context_, input).look());
        frames.push_back(files->frame());
      }
    }
    return frames;
  }

  // The parts of a directory have no order among themselves, but every other sink shows the order of the input.
  Status put_sources(const Stages& stages) {
    RS_CHECK(stages.needs_order.size() == job_.inputs(), "the stages say of each input whether its order matters");
    const bool shows_order = stages.keeps_order && !stages.is_sorted && !is_folder_sink(job_.sink);
    for (size_t input = 0; input < job_.inputs(); ++input) {
      if (const SourceSpec& source = job_.source_of(input); source.is_generated()) {
        code_.put(absl::StrCat(frame_name(input), " = read_numbers(run, ", range_count(source), ")"));
        continue;
      }
      const bool ordered = stages.needs_order[input] || (input == 0 && shows_order);
      const std::string members = input < stages.json_members.size() ? stages.json_members[input] : "";
      RS_RETURN_IF_ERROR(file_sources_[input] ? file_sources_[input]->put(ordered, members, &code_)
                                              : put_live_source(context_, input, stages, &code_));
    }
    return Ok();
  }

  JobSpec job_;
  const EndContext context_;
  std::vector<std::optional<FileSource>> file_sources_;  // For each input. Empty if it is live or generated.
  JobCode code_;
};

Status check_end(const std::string& scheme, const Settings& settings, const Codec* codec) {
  if (codec != nullptr && codec != &kParquetCodec)
    return not_in_spark(std::string(codec->name) + ":", "it has no translation", "use Parquet, or the embedded engine");
  if (settings.contains("registry"))
    return not_in_spark("registry=", "Spark has no client for a schema registry", "use the embedded engine");
  if (settings.contains("key_format") && settings.at("key_format") != "bytes")
    return not_in_spark("key_format=", "it has no translation", "use the embedded engine");
  if (scheme == "postgres")
    return not_in_spark("postgres:", "Spark's JDBC sink cannot write each row exactly once",
                        "write to Parquet or CSV, and load that with the embedded engine");
  if (scheme == "iceberg" || scheme == "mysql")
    return not_in_spark(scheme + ":", "it has no translation", "use the embedded engine");
  if (scheme.starts_with("http"))
    return not_in_spark(scheme + ":", "Spark has no such sink", "use the embedded engine");
  if (scheme.ends_with("hydfs") || scheme == "stream")
    return not_in_spark(scheme + ":", "Spark has no client for it",
                        scheme == "stream" ? "use file:, and copy with rainstorm stream cat and stream append"
                                           : "use file:, and copy with rainstorm fs get and fs put");
  if (settings.contains("multiline"))
    return not_in_spark("multiline=", "Spark's tasks split their input at any line", "use the embedded engine");
  return Ok();
}
}  // namespace
}  // namespace spark

Status check_for_spark(const RunOptions& options) {
  const JobSpec& job = options.job;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    RS_RETURN_IF_ERROR(spark::check_end(source.scheme, source.settings, source.codec));
    if (source.options.contains("filename") || source.options.contains("skip"))
      return not_in_spark("filename= or skip=", "it has no translation", "use the embedded engine");
  }
  RS_RETURN_IF_ERROR(spark::check_end(job.sink.scheme, job.sink.settings, job.sink.codec));
  const struct {
    bool applies;
    const char *what, *why, *next = "omit it, or use the embedded engine";
  } refusals[] = {
      {job.sinks().size() > 1, "`tee` or `also` with a sink", "a Spark query has one sink",
       "run a job for each sink, or use the embedded engine"},
      {job.unbounded() && !job.branches.empty(), "a named result in a live job",
       "a streaming query would read its input once for each use", "use the embedded engine"},
      {job.unbounded() && job.has_tee_or_union(), "`union` in a live job", "it has no translation",
       "read the logs with one pattern, or use the embedded engine"},
      {job.sink.path == "/dev/stdout" || job.sink.path == "/dev/stderr" || job.sink.path.starts_with("/dev/fd/") ||
           job.sink.path.starts_with("/proc/self/"),
       "a file descriptor as the sink", "the driver has its own file descriptors", "write to stdout: or to a file"},
      {job.sink.options.contains("header") || job.sink.options.contains("partitions") ||
           job.sink.options.contains("overwrite"),
       "header=none, partitions= or overwrite= of a sink", "it has no translation"},
      {!options.quarantine.empty(), "--on-error quarantine", "the first rejected line ends a Spark job"},
      {options.program_limits != ProgramLimits(), "--batch-timeout, --program-memory or --program-processes",
       "programs have only the limits of their executor"},
      {options.rate > 0, "--rate", "its tasks are not rate-limited"},
      {options.max_line_bytes < RunOptions().max_line_bytes, "--max-line", "Spark does not limit the length of a line"},
  };
  for (const auto& refusal : refusals)
    if (refusal.applies) return not_in_spark(refusal.what, refusal.why, refusal.next);
  return spark::check_live(options);
}

Status check_spark_output(const RunOptions& options, io::Directory& files) {
  const SinkSpec& sink = options.job.sink;
  const bool resumes =
      options.state && !options.fresh && !files.list(*options.state).value_or(std::vector<std::string>()).empty();
  if (resumes) return Ok();
  RS_RETURN_IF_ERROR(check_output_name(sink, nullptr));
  const Packing packing = output_packing(sink);
  if (packing == Packing::kNone || sink.settings.contains("compress")) return Ok();
  const std::string next =
      sink.is_external() ? "add compress=" + std::string(program_of(packing))
                         : "remove " + std::string(extension_of(packing)) + " from the name, or omit --engine spark";
  return make_error(ErrorId::kNotInSpark, "Spark does not compress an output because of its name", {{"next", next}});
}

StatusOr<SparkProgram> spark_program(const RunOptions& options, io::Directory& files, const SparkLaunch& launch) {
  RS_RETURN_IF_ERROR(check_for_spark(options));
  RS_RETURN_IF_ERROR(check_spark_output(options, files));
  return spark::ProgramWriter(options, files, launch).write();
}
}  // namespace rs
