#include "spark/stages/programs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/check.h"
#include "base/error.h"
#include "format/text/python_text.h"
#include "io/path.h"
#include "operators/program_traits.h"
#include "plan/programs/beyond_line.h"
#include "plan/programs/bundle.h"
#include "plan/programs/shipped_path.h"

namespace rs::spark {
namespace {
// The program that stands in for a verb reads a file only if an option names one.
bool needs_folder(const StageSpec& stage) {
  return stage.kind == StageSpec::Kind::kProgram || (stage.stands_in && !files_of_command(stage.argv).empty());
}

bool programs_stay_here(const SparkLaunch& launch) {
  return launch.monitored && (launch.master.empty() || launch.master == "local" || launch.master.starts_with("local["));
}

// Writes the arguments of ProgramFolder (python/shipping.py).
class FolderArguments {
 public:
  explicit FolderArguments(const EndContext& context)
      : context_(context),
        here_(context.options.working_directory),
        bundle_(here_, "", &context.files),
        is_local_(programs_stay_here(context.launch)) {}

  // A stage whose files cannot be sent still runs where the working directory is shared.
  void add_stage(const StageSpec& stage) {
    StageSpec there = stage;
    if (const Status added = bundle_.add_stage(&there); !added.ok() && problem_.empty())
      problem_ = report_of(added).message;
    RS_CHECK(there.argv.size() == stage.argv.size(), "only the path of an interpreter changes");
    for (size_t i = 0; i < stage.argv.size(); ++i)
      if (there.argv[i] != stage.argv[i]) interpreters_.push_back(stage.argv[i]);
  }

  Status add_option(const std::string& path) {
    RS_RETURN_IF_ERROR(bundle_.add_option(path));
    // Programs find such a file under its base name, which the working directory does not have.
    const std::string whole = normal_path(path) + "/", here = normal_path(here_ + "/x");
    const bool is_elsewhere = path.starts_with('/') && !whole.starts_with(here.substr(0, here.size() - 1));
    const auto named = bundle_.files().lower_bound(normal_path(path));
    always_copy_ |= is_elsewhere && (named == bundle_.files().end() || !(named->first + "/").starts_with(whole));
    return Ok();
  }

  void write(JobCode* code) const {
    std::vector<std::string> paths, renamed, verified = bundle_.absolute_arguments();
    for (const auto& [path, file] : bundle_.files()) {
      std::erase(verified, path);
      if (context_.files.real_path(io::absolute_path(path, here_)).value_or("") == file.local)
        paths.push_back(path);
      else
        renamed.push_back(absl::StrCat(python_str(path), ": ", python_str(file.local)));
    }
    std::string arguments = python_strs(paths);
    if (!renamed.empty()) absl::StrAppend(&arguments, ", renamed={", absl::StrJoin(renamed, ", "), "}");
    if (!interpreters_.empty()) absl::StrAppend(&arguments, ", interpreters=", python_strs(interpreters_));
    if (!verified.empty()) absl::StrAppend(&arguments, ", verified=", python_strs(verified));
    if (!problem_.empty()) absl::StrAppend(&arguments, ", problem=", python_str(problem_));
    if (always_copy_ && problem_.empty()) absl::StrAppend(&arguments, ", always_copy=True");
    code->put(absl::Substitute("workdir = ProgramFolder(run, $0)", arguments));
    if (!is_local_) add_notes(code);
  }

 private:
  void add_notes(JobCode* code) const {
    if (!problem_.empty())
      return code->notes.push_back(problem_ + "; no files are sent, so the executors must share the working directory");
    constexpr std::string_view kPrefix = "note: ";
    for (const std::string& note : bundle_.notes()) {
      RS_CHECK(note.starts_with(kPrefix) && note.ends_with('\n'), "a note of a bundle is a finished line");
      code->notes.push_back(note.substr(kPrefix.size(), note.size() - kPrefix.size() - 1));
    }
  }

  const EndContext& context_;
  const std::string here_;
  Bundle bundle_;
  const bool is_local_;
  std::vector<std::string> interpreters_;  // Those with a relative path.
  std::string problem_;
  bool always_copy_ = false;
};
}  // namespace

bool put_program(const StageSpec& stage, const StandIn& program, bool batches, SparkWriter* spark) {
  const std::vector<std::string>& argv = program.argv;
  RS_CHECK(!argv.empty(), "a program has a name");
  const std::string& frame = spark->stage.frame;
  const bool is_verb = stage.kind == StageSpec::Kind::kVerb;
  const bool whole = !batches && stage.parallel == 0 && !program.by_line;
  if (stage.framed) {
    spark->refuse("an operator needs RainStorm's own engine", "run the job without Spark");
    return false;
  }
  if (whole && (spark->stage.live || spark->stage.endless)) {
    spark->refuse("in a job that does not end, no process lives longer than one batch",
                  looks_beyond_a_line(argv) ? "use a verb such as count or distinct"
                                            : "if it processes each line independently, write: 1x " + stage.text);
    return false;
  }
  if (!program.spark.empty()) {
    spark->put(absl::Substitute("$0 = $0.$1", frame, program.spark));
    return false;
  }
  if (!whole && !is_verb)
    spark->notes.push_back(
        absl::Substitute("`$0` must process each line independently; this is not checked on Spark", stage.text));
  spark->put(absl::Substitute("$0 = pipe($7, $1, $2$3$4$5$6)", frame, python_str(stage.text), python_strs(argv),
                              needs_folder(stage) ? ", workdir" : "", whole ? ", whole=True" : "",
                              is_verb ? absl::StrCat(", locale=", python_str(program.locale)) : "",
                              program_traits(argv[0]).is_grep ? ", exits=(0, 1)" : "", spark->piped_frame()));
  return whole;
}

Status ship_programs(const EndContext& context, JobCode* code) {
  FolderArguments arguments(context);
  for (const StageSpec& stage : context.job.stages)
    if (needs_folder(stage)) arguments.add_stage(stage);
  for (const std::string& path : context.options.shipped_files) RS_RETURN_IF_ERROR(arguments.add_option(path));
  if (std::ranges::any_of(context.job.stages, needs_folder))
    arguments.write(code);
  else if (!context.options.shipped_files.empty())
    code->notes.emplace_back("--file has no effect, because the job runs no program");
  return Ok();
}
}  // namespace rs::spark
