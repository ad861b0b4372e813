#include "cli/testing/command.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/json.h"
#include "cli/local_programs.h"
#include "cli/render.h"
#include "cli/testing/run_case.h"

namespace rs {
namespace {
StatusOr<std::vector<JobCase>> load_tests(const std::string& path, const Console& console, const ClientBackend& backend,
                                          TestedJob* job) {
  std::string text;
  if (path.ends_with(".sql")) {
    RS_ASSIGN_OR_RETURN(script, read_script(path, console, backend));
    text = tests_in_script(script.text);
    job->query = std::move(script);
  } else if (names_job_file(path)) {
    RS_RETURN_IF_ERROR(load_job_with_options(path, console, backend.directory, &job->run));
    RS_ASSIGN_OR_RETURN(whole, io::read_whole(path, size_t{1} << 20, backend.directory));
    text = std::move(whole);
    resolve_local_programs(&job->run.job, console, backend.directory);
    if (sql::has_query_stage(job->run.job))
      job->query = Query{.text = job->run.line, .job = job->run.job, .emits_changes = job->run.emit_changes};
  } else {
    return make_error(ErrorId::kUsage, path + " is neither a job file nor a script",
                      {{"next", "name files that end in .yaml, .yml or .sql"}});
  }
  RS_ASSIGN_OR_RETURN(cases, parse_cases(path, text, backend.directory));
  if (cases.empty())
    return make_error(ErrorId::kJobFile, path + " has no tests", {{"next", "see rainstorm help test"}});
  return cases;
}

std::string outcome_text(const CaseOutcome& outcome, const Invocation& invocation) {
  const bool passed = outcome.failure.empty();
  if (invocation.json)
    return JsonObject()
               .text("file", outcome.file)
               .text("test", outcome.name)
               .text("result", passed ? "passed" : "failed")
               .text("failure", outcome.failure)
               .str() +
           "\n";
  if (passed && invocation.quiet) return "";
  std::string text = absl::StrCat(passed ? "ok    " : "FAIL  ", outcome.file, ": ", outcome.name, "\n");
  for (const absl::string_view line : absl::StrSplit(outcome.failure, '\n', absl::SkipEmpty()))
    absl::StrAppend(&text, "      ", line, "\n");
  return text;
}
}  // namespace

std::vector<CaseOutcome> run_job_tests(const Invocation& invocation, const Console& console,
                                       const ClientBackend& backend) {
  RS_CHECK(!invocation.words.empty(), "the command has a file");
  std::vector<CaseOutcome> outcomes;
  const auto report = [&](CaseOutcome outcome) {
    console.out(outcome_text(outcomes.emplace_back(std::move(outcome)), invocation));
  };
  for (const std::string& path : invocation.words) {
    TestedJob job;
    job.run.temp_folder = console.environment("TMPDIR").value_or("");
    const StatusOr<std::vector<JobCase>> cases = load_tests(path, console, backend, &job);
    if (!cases.ok()) report({path, "reading the file", 0, error_text(cases.status(), false)});
    for (const JobCase& test : cases.value_or(std::vector<JobCase>())) {
      const int64_t begin_ms = backend.now_ms();
      std::string failure = run_case(job, test, console, backend.directory);
      report({path, test.name, static_cast<double>(backend.now_ms() - begin_ms) / 1000, std::move(failure)});
    }
  }
  const auto passed = static_cast<size_t>(std::ranges::count(outcomes, "", &CaseOutcome::failure));
  if (!invocation.json && !invocation.quiet)
    console.out(absl::StrCat(passed, " passed, ", outcomes.size() - passed, " failed\n"));
  return outcomes;
}
}  // namespace rs
