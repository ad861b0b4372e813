#include "sim/jobs/random_job.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "operators/lines/replace/replace.h"
#include "sim/faulty_operators.h"
#include "sim/row_folds.h"

namespace rs::sim {
namespace {
using Kind = StageSpec::Kind;
constexpr const char* kLie = "LIE";

// A word is its line's key, whatever later stages make of the line: so nothing comes behind it but a count.
StageSpec line_stage(bool last, const JobHabits& habits, io::SimRandom* random) {
  if (last && habits.oddity == Oddity::kNondeterministic) return {.kind = Kind::kProgram, .what = "nondeterministic"};
  if (last && habits.oddity == Oddity::kPoisoned) return {.kind = Kind::kProgram, .what = "fragile"};
  if (last && habits.oddity == Oddity::kLying) return {.kind = Kind::kLines, .what = "lie"};
  if (last && habits.oddity == Oddity::kOverloaded) return {.kind = Kind::kLines, .what = "words"};
  if (random->below(100) < habits.programs) return {.kind = Kind::kProgram, .what = "upper"};
  std::vector<std::string> verbs = {"grep", "replace"};
  if (last) verbs.push_back("words");
  return {.kind = Kind::kLines, .what = random->pick(verbs)};
}

std::string as_typed(const std::string& what) {
  if (what == "lie") return absl::StrCat("replace a ", kLie);
  if (what == "grep") return "grep a";
  if (what == "replace") return "replace ab xyz";
  return what == "changes" ? "count" : what;
}

std::vector<Expected> reference_of(const Workload& workload, const std::vector<InputText>& inputs) {
  std::vector<std::string> contents;
  contents.reserve(inputs.size());
  for (const InputText& input : inputs) contents.push_back(input.content);
  return compute_reference(workload, contents);
}

// A change of the layout may spread any of these stages, so the order of the result is not compared.
RandomJob row_job(const std::string& source, const std::vector<InputText>& inputs, const JobHabits& habits,
                  io::SimRandom* random) {
  const StageSpec before = line_stage(false, habits, random);
  const std::string what = random->pick(row_folds());
  const uint64_t tasks_before = random->between(1, habits.size), tasks = random->between(1, habits.size);
  RandomJob job;
  job.request.exactly_once = true;
  job.request.rate = habits.rate;
  job.request.text = absl::StrCat(source, " | ", tasks_before, "x ", as_typed(before.what), " | ",
                                  row_fold_text(what, tasks), " > hydfs:out/");
  const Workload as_reference{
      .stages = {{.kind = Kind::kSource, .what = "identity"}, before, {.kind = Kind::kFold, .what = what, .tasks = 2}},
      .edges = {{0, 1}, {1, 2}}};
  job.inputs = inputs;
  job.result_of = [as_reference](const std::vector<InputText>& read) {
    const std::vector<Expected> reference = reference_of(as_reference, read);
    RS_CHECK(reference.back().compare == Compare::kMultiset, "several tasks keep no order");
    return JobResult{reference.back(), {}, reference.front().lines.size()};
  };
  job.expected = job.result_of(inputs);
  return job;
}
}  // namespace

bool is_lying(const std::string& job_text) { return job_text.find(kLie) != std::string::npos; }

bool may_be_overtaken(const std::string& job_text) { return job_text.find(kBriefStream) != std::string::npos; }

bool names_nondeterminism(std::string_view error) {
  return error.find("replayed with different content") != error.npos;
}

void vary_lie(Graph* graph, Incarnation incarnation) {
  for (TaskSpec& task : graph->tasks)
    for (OperatorSpecPtr& step : task.chain)
      if (const Replace* replace = options_of<Replace>(*step); replace != nullptr && replace->to == kLie)
        step = replace_verb({replace->from, absl::StrCat(replace->to, incarnation.value)});
}

std::string random_text(uint64_t lines, Oddity oddity, io::SimRandom* random) {
  const std::vector<std::string> words = {"a", "b", "ab", "ba", "cab", "abab", "ccc"};
  std::string text;
  for (uint64_t line = 0; line < lines; ++line) {
    const bool fans_out = oddity == Oddity::kOverloaded && line == lines / 2;
    if (oddity == Oddity::kOverloaded && !fans_out && random->below(10) > 0) {
      text += "a\n";
      continue;
    }
    if (oddity == Oddity::kPoisoned && random->below(6) == 0) text.append(kPoisonWord).append(" ");
    for (uint64_t left = fans_out ? 1'000 : random->below(4); left > 0; --left)
      absl::StrAppend(&text, random->pick(words), " ");
    absl::StrAppend(&text, random->coin() ? absl::StrCat(line) : "", "\n");
  }
  return text;
}

RandomJob random_job(const std::string& source, const std::vector<InputText>& inputs, const JobHabits& habits,
                     io::SimRandom* random) {
  const bool may_have_rows = habits.rows > 0 && !habits.endless && habits.oddity == Oddity::kNone;
  if (may_have_rows && random->below(100) < habits.rows) return row_job(source, inputs, habits, random);
  RandomJob job;
  job.lies = habits.oddity == Oddity::kLying;
  job.request.classic = job.lies || random->below(100) < habits.classic;
  job.request.exactly_once = random->below(4) > 0;
  job.request.rate = habits.rate;
  job.request.quarantine = habits.oddity == Oddity::kPoisoned;
  if (job.request.classic && habits.mark > 0) job.request.marks = {habits.mark / 2, habits.mark};
  job.request.text = source;
  Workload as_reference{.stages = {{.kind = Kind::kSource, .what = "identity"}}};
  const uint64_t stages = job.lies ? 2 : random->between(habits.oddity == Oddity::kOverloaded ? 2 : 1, habits.size);
  const bool counts = job.lies || (habits.oddity != Oddity::kNondeterministic && random->coin());
  for (uint64_t stage = 1; stage <= stages; ++stage) {
    const bool counted = stage == stages && counts;
    if (counted) job.request.emit_changes = !job.request.classic && (habits.endless || random->coin());
    const bool running = job.request.classic || job.request.emit_changes;
    as_reference.stages.push_back(counted ? StageSpec{.kind = Kind::kFold, .what = running ? "changes" : "count"}
                                          : line_stage(stage + counts == stages, habits, random));
    as_reference.edges.push_back({stage - 1, stage});
    absl::StrAppend(&job.request.text, " | ", random->between(1, habits.size), "x ",
                    as_typed(as_reference.stages.back().what));
  }
  absl::StrAppend(&job.request.text, habits.endless && random->below(4) > 0 ? " > stream:out-" : " > hydfs:out/");

  as_reference.stages.push_back({.kind = Kind::kSink, .what = "refused"});
  as_reference.edges.push_back({stages - counts, stages + 1});
  job.inputs = inputs;
  job.result_of = [as_reference, stages, classic = job.request.classic](const std::vector<InputText>& read) {
    const std::vector<Expected> reference = reference_of(as_reference, read);
    JobResult result{reference[stages], reference.back(), reference.front().lines.size()};
    if (classic && result.output.compare == Compare::kSequence) {  // A classic job spreads lines between its tasks.
      result.output.compare = Compare::kMultiset;
      std::ranges::sort(result.output.lines);
    }
    return result;
  };
  job.expected = job.result_of(inputs);
  return job;
}

std::string numbered_text(uint64_t lines, const std::string& prefix, io::SimRandom* random) {
  std::string text;
  for (uint64_t line = 1; line <= lines; ++line) absl::StrAppend(&text, prefix, random->below(4), "\t", line, "\n");
  return text;
}

RandomJob partitioned_job(const std::string& source, const std::vector<InputText>& partitions, const JobHabits& habits,
                          io::SimRandom* random) {
  RandomJob job;
  if (habits.numbers_keys) {
    const uint64_t first = random->between(1, habits.size), second = random->between(1, habits.size);
    job.request = {.text = absl::StrCat(source, " | ", first, "x identity | ", second, "x identity > stream:out-")};
    job.request.exactly_once = true;
    job.request.rate = habits.rate;
    const Workload as_reference{.stages = {{.kind = Kind::kSource, .what = "identity"}}};
    job.expected.output = reference_of(as_reference, partitions).front();
    job.expected.input_lines = job.expected.output.lines.size();
  } else {
    job = random_job(source, partitions, habits, random);
  }
  job.result_of = nullptr;  // A job that never ends is not drained early.
  job.numbers_keys = habits.numbers_keys;
  job.has_partitions = job.request.text.ends_with("stream:out-");
  if (Expected& output = job.expected.output; output.compare == Compare::kSequence) {
    output.compare = Compare::kMultiset;
    std::ranges::sort(output.lines);
  }
  return job;
}
}  // namespace rs::sim
