#include "cli/testing/run_case.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "cli/local_programs.h"
#include "cli/render.h"
#include "cli/testing/report.h"
#include "embedded/preview.h"
#include "embedded/scripted_run.h"
#include "embedded/source_facts.h"
#include "operators/join/lookup/lookup.h"
#include "plan/bind/lookup_tables.h"
#include "plan/bind/partitioned_output.h"

namespace rs {
namespace {
std::string end_name(const std::string& scheme, const std::string& path) {
  return path.empty() ? scheme : scheme == "file" ? path : scheme + ":" + path;
}
std::string end_name(const SourceAddress& source) {
  return end_name(source.scheme, source.paths.empty() ? "" : source.paths[0].text);
}
std::string end_name(const SinkAddress& sink) { return end_name(sink.scheme, typed_path(sink)); }

// A test may omit the start of a name, up to any colon or slash.
bool is_name_of(const std::string& given, const std::string& end) {
  return given.empty() || given == end || end.ends_with("/" + given) || end.ends_with(":" + given);
}

Status case_fault(const std::string& place, const std::string& what) {
  return make_error(ErrorId::kJobFile, place + ": " + what, {{"next", "see rainstorm help test"}});
}

// Returns the one end among `ends` that the lines belong to.
StatusOr<std::string> find_end(const NamedLines& lines, const std::set<std::string>& ends, const char* kind) {
  if (ends.contains(lines.name)) return lines.name;
  std::vector<std::string> found;
  std::ranges::copy_if(ends, std::back_inserter(found),
                       [&](const std::string& end) { return is_name_of(lines.name, end); });
  if (found.size() == 1) return found[0];
  const std::string what = lines.name.empty()
                               ? absl::StrCat("name the ", kind)
                               : absl::StrCat(found.empty() ? "no " : "more than one ", kind, " is named ", lines.name);
  return case_fault(lines.place,
                    absl::StrCat(what, "; the job has ", ends.empty() ? "none" : absl::StrJoin(ends, ", ")));
}

bool mentions(const Status& failure, const std::string& text) {
  const ErrorReport report = report_of(failure);
  const auto has = [&text](const auto& detail) {
    return detail.first != "next" && absl::StrContains(detail.second, text);
  };
  return text == error_code(report.row->number) || absl::StrContains(report.message, text) ||
         std::ranges::any_of(report.details, has);
}

class CaseRun {
 public:
  CaseRun(const TestedJob& job, const JobCase& test, const Console& console, io::Directory* files)
      : run_(job.run), query_(job.query), test_(test), console_(console), files_(files) {}

  // A test can expect only an error that the rows cause, and none that keeps the job from starting.
  std::string run() {
    const StatusOr<ScriptedResult> result = execute();
    if (!result.ok()) return error_text(result.status(), false);
    if (!result->failure.ok())
      return test_.error && mentions(result->failure, *test_.error) ? "" : error_text(result->failure, false);
    if (test_.error) return "the job did not fail\n";
    std::string text;
    RS_CHECK(result->steps.size() == test_.steps.size(), "each step has its outputs");
    for (size_t i = 0; i < test_.steps.size(); ++i)
      text += compare(test_.steps[i].expect, result->steps[i], absl::StrCat(" in step ", i + 1));
    text += compare(test_.expect, result->all, "");
    const auto count = [&text](const char* what, std::optional<uint64_t> expected, uint64_t actual) {
      if (expected && *expected != actual)
        absl::StrAppend(&text, what, ": expected ", *expected, ", but the job had ", actual, "\n");
    };
    const uint64_t late = result->report.time.late_rows;
    count("late", test_.late, late);
    count("quarantined", test_.quarantined, result->report.quarantined);
    if (!text.empty() && late > 0 && !test_.late) absl::StrAppend(&text, "note: late rows: ", late, "\n");
    for (const std::string& warning : text.empty() ? std::vector<std::string>() : warnings_)
      text += "warning: " + warning + "\n";
    return text;
  }

 private:
  StatusOr<ScriptedResult> execute() {
    if (query_) {
      Query at_start = *query_;
      at_start.earlier.start = {.micros = test_.wall_ns / 1000};
      RS_ASSIGN_OR_RETURN(compiled, compile_query(
                                        at_start, [this](JobSpec* job) { return inspect(job); }, files_));
      RS_ASSIGN_OR_RETURN(job, compiled_job(compiled, *query_, console_, files_));
      run_.job = std::move(job);
    }
    RS_ASSIGN_OR_RETURN(script, make_script());
    RS_RETURN_IF_ERROR(read_lookups(&run_.job));
    return run_scripted(run_, script, &warnings_);
  }

  // Returns all lines that the test has for a source, if it has any. Lines without a name are not meant for a lookup.
  std::optional<std::string> lines_for(const std::string& end, bool needs_name) const {
    std::optional<std::string> text;
    const auto add = [&](const std::vector<NamedLines>& input) {
      for (const NamedLines& lines : input)
        if (is_name_of(lines.name, end) && !(needs_name && lines.name.empty())) text = text.value_or("") + lines.text;
    };
    add(test_.input);
    for (const CaseStep& step : test_.steps) add(step.input);
    return text;
  }
  Status no_input(const std::string& end) const { return case_fault(test_.place, "the test has no input for " + end); }

  static std::vector<SourceSpec> lookup_sources(const JobSpec& job) {
    std::vector<SourceSpec> sources;
    for (const StageSpec& stage : job.stages) {
      if (!is_lookup(stage)) continue;
      const StatusOr<LookupWords> words = parse_lookup_words(stage.argv);
      if (StatusOr<SourceSpec> source = words.ok() ? lookup_source(*words) : words.status(); source.ok())
        sources.push_back(*std::move(source));
    }
    return sources;
  }

  // A table that is a local file is read from there, unless the test has its lines.
  Status read_lookups(JobSpec* job) const {
    io::MemoryDirectory tables;
    bool is_replaced = false;
    for (const SourceSpec& source : lookup_sources(*job)) {
      const std::optional<std::string> lines = lines_for(end_name(source), true);
      const std::string& path = source.paths.at(0).text;
      is_replaced |= lines && !source.is_external();
      tables.put(path, lines ? *lines : io::read_whole(path, kMostLookupBytes, files_).value_or(""));
    }
    const auto database = [this](const SourceSpec& source, size_t) -> StatusOr<std::string> {
      const std::optional<std::string> lines = lines_for(end_name(source), true);
      return lines ? StatusOr<std::string>(*lines) : no_input(end_name(source));
    };
    return read_lookup_tables(is_replaced ? &tables : files_, job, {database});
  }

  StatusOr<sql::SourceSize> inspect(JobSpec* job) const {
    resolve_local_programs(job, console_, files_);
    RS_RETURN_IF_ERROR(read_lookups(job));
    sql::SourceSize first;
    for (size_t input = 0; input < job->inputs(); ++input) {
      SourceSpec& source = job->source_of(input);
      if (source.scheme == "range") {
        RS_RETURN_IF_ERROR(inspect_input(input, {}, job).status());
        continue;
      }
      const std::optional<std::string> lines = lines_for(end_name(source), false);
      if (!lines) return no_input(end_name(source));
      JobSpec sampled = *job;
      io::MemoryDirectory unused;
      drop_binary_format(&sampled.source_of(input));
      RS_RETURN_IF_ERROR(read_sample_instead(input,
                                             {end_name(source), *lines, !source.unbounded(), test_.wall_ns / kSecond},
                                             &sampled, &unused)
                             .status());
      source.table = sampled.source_of(input).table;
      if (input == 0) first = {lines->size(), static_cast<uint64_t>(std::ranges::count(*lines, '\n'))};
    }
    return first;
  }

  Status distribute(const std::vector<NamedLines>& given, bool is_step, std::map<size_t, std::string>* inputs) const {
    const JobSpec& job = run_.job;
    std::set<std::string> sources, all;
    for (size_t input = 0; input < job.inputs(); ++input)
      if (job.source_of(input).scheme != "range") sources.insert(end_name(job.source_of(input)));
    all = sources;
    for (const SourceSpec& source : lookup_sources(job)) all.insert(end_name(source));
    for (const NamedLines& lines : given) {
      RS_ASSIGN_OR_RETURN(end, find_end(lines, lines.name.empty() || is_step ? sources : all, "source"));
      for (size_t input = 0; input < job.inputs(); ++input) {
        const SourceSpec& source = job.source_of(input);
        if (end_name(source) != end) continue;
        if (is_step && !source.unbounded() && !source.is_stdin())
          return case_fault(lines.place,
                            end + " is finite, so its lines belong into the test's input, and not into a step");
        (*inputs)[input] += lines.text;
      }
    }
    return Ok();
  }

  StatusOr<Script> make_script() const {
    const JobSpec& job = run_.job;
    if (!test_.steps.empty() && !job.unbounded() && !job.reads_stdin())
      return case_fault(test_.place, "steps need a job with a live source");
    Script script{.wall_ns = test_.wall_ns, .inputs = {}, .steps = {}};
    RS_RETURN_IF_ERROR(distribute(test_.input, false, &script.inputs));
    for (const CaseStep& step : test_.steps)
      RS_RETURN_IF_ERROR(distribute(step.input, true, &script.steps.emplace_back(Script::Step{step.wait_ns}).lines));
    for (size_t input = 0; input < job.inputs(); ++input) {
      const SourceSpec& source = job.source_of(input);
      if (source.scheme != "range" && !lines_for(end_name(source), false)) return no_input(end_name(source));
      script.inputs[input];
    }
    return script;
  }

  std::string compare(const std::vector<NamedLines>& expected, const ScriptedResult::Outputs& outputs,
                      const std::string& when) const {
    const JobSpec& job = run_.job;
    RS_CHECK(outputs.size() == job.sinks().size(), "each sink has an output");
    std::map<std::string, std::string> written;
    std::set<std::string> sinks, json;
    for (const auto& [branch, text] : outputs) {
      const std::string name = end_name(job.sink_of(branch));
      sinks.insert(name);
      if (job.sink_of(branch).json) json.insert(name);
      written[name] += text;
    }
    std::string text;
    for (const NamedLines& lines : expected) {
      const StatusOr<std::string> end = find_end(lines, sinks, "sink");
      if (!end.ok()) return error_text(end.status(), false);
      const std::string difference = row_difference(lines.text, written.at(*end), test_.ordered, json.contains(*end));
      if (!difference.empty())
        absl::StrAppend(&text, lines.place, ": ", *end, " differs", when, " (- expected, + written)\n", difference);
    }
    return text;
  }

  RunOptions run_;
  const std::optional<Query>& query_;
  const JobCase& test_;
  const Console& console_;
  io::Directory* const files_;
  std::vector<std::string> warnings_;
};
}  // namespace

std::string run_case(const TestedJob& job, const JobCase& test, const Console& console, io::Directory* files) {
  RS_CHECK(test.wall_ns > 0, "a test has a clock");
  return CaseRun(job, test, console, files).run();
}
}  // namespace rs
