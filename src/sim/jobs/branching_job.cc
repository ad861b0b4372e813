#include "sim/jobs/branching_job.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "sim/compare.h"

namespace rs::sim {
namespace {
constexpr uint64_t kFirstRowTime = 1'000'000'000, kWindowSeconds = 4;
constexpr size_t kMostDepth = 2, kMostPipelines = 7, kMostSources = 3;

uint64_t time_u(const BranchingJob::Row& row) { return 3 * row.time - 2 * kFirstRowTime + 1'000; }

// Returns the lines of an output in sorted order. Of the running totals of a key, only the last one remains.
std::vector<std::string> final_lines(const std::string& content) {
  std::vector<std::string> lines;
  std::map<char, std::string> totals;
  for (const std::string& line : lines_of(content))
    (absl::ascii_isalpha(static_cast<unsigned char>(line[0])) ? totals[line[0]] : lines.emplace_back()) = line;
  for (const auto& [key, line] : totals) lines.push_back(line);
  std::ranges::sort(lines);
  return lines;
}
}  // namespace

std::string BranchingJob::Row::line() const {
  return absl::StrCat(id, ",", std::string(1, key), ",", time, ",", time_u(*this));
}

BranchingJob::BranchingJob(uint64_t rows_of_input, size_t versions, const std::string& last_output,
                           io::SimRandom* random)
    : rows_of_input_(rows_of_input), versions_(versions) {
  draw_pipeline({.origin = draw_input(true, random)}, 0, random);
  pipelines_[0].output = {last_output};
}

size_t BranchingJob::draw_input(bool is_stream, io::SimRandom* random) {
  Input& input = inputs_.emplace_back(Input{absl::StrCat("rows-", inputs_.size()), is_stream});
  for (uint64_t time = kFirstRowTime; input.rows.size() < rows_of_input_; time += random->below(3))
    input.rows.push_back({1'000 * inputs_.size() + input.rows.size(), time, static_cast<char>('a' + random->below(3))});
  return inputs_.size() - 1;
}

size_t BranchingJob::draw_pipeline(Pipeline pipeline, size_t depth, io::SimRandom* random) {
  const size_t index = pipelines_.size();
  pipelines_.push_back(std::move(pipeline));
  for (uint64_t left = depth == 0 ? random->between(2, 5) : random->below(3); left > 0; --left)
    draw_step(index, depth, random);
  if (!pipelines_[index].has_sink()) return index;
  draw_sink(&pipelines_[index], random);
  pipelines_[index].output = {absl::StrCat("branch-", index), random->coin()};
  return index;
}

// The sources of a job cannot change, and every result needs a reader, so only lasting pipelines define either.
void BranchingJob::draw_step(size_t index, size_t depth, io::SimRandom* random) {
  using Start = Pipeline::Start;
  const Pipeline own = pipelines_[index];
  const bool lasts = own.first == 1 && own.last >= versions_;
  const uint64_t choice = random->below(depth < kMostDepth && pipelines_.size() < kMostPipelines ? 10 : 3);
  Pipeline next{.start = Start::kTee, .first = own.first, .last = own.last, .is_in_order = own.is_in_order};
  next.is_finite = own.is_finite;
  next.has_file = own.has_file;
  if (choice < 3) {
    const uint64_t tasks = random->between(choice == 0 ? 1 : 0, choice == 1 ? 0 : 2);
    const uint64_t modulus = random->between(2, 7);
    pipelines_[index].steps.push_back({choice == 0 ? Step::Kind::kDedup : Step::Kind::kFilter, modulus, tasks});
    pipelines_[index].is_in_order &= tasks == 0;
  } else if (choice == 3 && lasts && inputs_.size() < kMostSources) {
    draw_union(index, {.origin = draw_input(random->coin(), random)}, depth, random);
  } else if (choice == 4 && lasts) {
    next.end = Pipeline::End::kResult;
    const size_t result = results_.emplace_back(draw_pipeline(next, depth + 1, random));
    pipelines_[index].steps.push_back({.kind = Step::Kind::kTee, .other = result});
    draw_union(index, {.start = Start::kResult, .origin = result}, depth, random);
  } else if (choice == 5 && !results_.empty()) {
    draw_union(index, {.start = Start::kResult, .origin = random->pick(results_)}, depth, random);
  } else {
    const size_t last = std::min(own.last, versions_);
    if (random->coin()) next.first = random->between(own.first, last);
    if (random->below(3) == 0) next.last = random->between(next.first, last);
    const size_t branch = draw_pipeline(next, depth + 1, random);
    pipelines_[index].steps.push_back({.kind = Step::Kind::kTee, .other = branch});
  }
}

void BranchingJob::draw_union(size_t index, Pipeline second, size_t depth, io::SimRandom* random) {
  second.end = Pipeline::End::kUnion;
  second.first = pipelines_[index].first;
  second.last = pipelines_[index].last;
  second.is_in_order = second.start == Pipeline::Start::kInput || pipelines_[second.origin].is_in_order;
  second.is_finite =
      second.start == Pipeline::Start::kInput ? !inputs_[second.origin].is_stream : pipelines_[second.origin].is_finite;
  second.has_file = second.start == Pipeline::Start::kInput ? second.is_finite : pipelines_[second.origin].has_file;
  const size_t other = draw_pipeline(std::move(second), depth + 1, random);
  pipelines_[index].steps.push_back({.kind = Step::Kind::kUnion, .other = other});
  pipelines_[index].is_in_order &= pipelines_[other].is_in_order;
  pipelines_[index].is_finite &= pipelines_[other].is_finite;
  pipelines_[index].has_file |= pipelines_[other].has_file;
}

void BranchingJob::draw_sink(Pipeline* pipeline, io::SimRandom* random) const {
  pipeline->end = static_cast<Pipeline::End>(std::min<uint64_t>(random->below(4), 2));
  pipeline->tasks = random->between(1, 2);
  pipeline->follows_u = random->coin();
  if (random->coin()) pipeline->first_total = random->between(1, versions_);
  if (random->below(4) == 0) pipeline->last_total = random->between(pipeline->first_total, versions_);
  pipeline->first_sum = random->between(1, versions_);
  // A file is read differently if its source tasks keep a watermark, so an update cannot add or remove their windows.
  const bool lasts = pipeline->first == 1 && pipeline->last >= versions_;
  if (pipeline->end == Pipeline::End::kWindows && pipeline->has_file && pipeline->is_in_order && !lasts)
    pipeline->end = Pipeline::End::kRows;
  if (!pipeline->is_finite || pipeline->end != Pipeline::End::kTotals) return;
  // Totals of finite inputs are emitted only when those end, so an update that removed them earlier would lose them.
  pipeline->first_total = pipeline->first_sum = 1;
  pipeline->last_total = SIZE_MAX;
  if (pipeline->last < versions_) pipeline->end = Pipeline::End::kRows;
}

std::vector<BranchingJob::Output> BranchingJob::outputs() const {
  std::vector<Output> outputs;
  for (const Pipeline& pipeline : pipelines_)
    if (pipeline.has_sink()) outputs.push_back(pipeline.output);
  return outputs;
}

// Each stage follows " | ".
std::string BranchingJob::pipeline_text(size_t index, size_t version) const {
  using End = Pipeline::End;
  const Pipeline& own = pipelines_[index];
  std::string text = own.start == Pipeline::Start::kInput ? " | parse csv id,k,t,u" : "";
  for (const Step& step : own.steps) {
    const Pipeline& other = pipelines_[step.other];
    const std::string tasks = step.tasks == 0 ? "" : absl::StrCat(step.tasks, "x ");
    if (step.kind == Step::Kind::kFilter) absl::StrAppend(&text, " | ", tasks, "where id % ", step.modulus, " != 0");
    if (step.kind == Step::Kind::kDedup) absl::StrAppend(&text, " | ", tasks, "dedup id");
    if (step.kind == Step::Kind::kTee && other.first <= version && version <= other.last) {
      const std::string branch = pipeline_text(step.other, version);
      absl::StrAppend(&text, " | tee (", branch.substr(branch.starts_with(" | ") ? 3 : 1), ")");
    }
    if (step.kind != Step::Kind::kUnion) continue;
    const std::string source =
        other.start == Pipeline::Start::kResult
            ? absl::StrCat("result:r", other.origin)
            : (inputs_[other.origin].is_stream ? "stream:" : "hydfs:") + inputs_[other.origin].name;
    absl::StrAppend(&text, " | union (", source, pipeline_text(step.other, version), ")");
  }
  if (!own.has_sink()) return own.end == End::kResult ? absl::StrCat(text, " > result:r", index) : text;
  if (own.end == End::kWindows) {
    // After other tasks, the order of the rows is unknown, so only a long delay keeps them all.
    absl::StrAppend(&text, " | window ", kWindowSeconds, "s on ", own.follows_u ? "u" : "t",
                    own.is_in_order ? " delay=1s" : " delay=1d", " idle=off | by k | ", own.tasks,
                    "x stats n=count() | set w = epoch_ms(window_start) | select w, k, n");
  } else if (own.end == End::kTotals && own.first_total <= version && version <= own.last_total) {
    absl::StrAppend(&text, " | by k | ", own.tasks, "x stats n=count()", version >= own.first_sum ? ", s=sum(id)" : "");
  } else {
    text += " | select id";
  }
  return absl::StrCat(text, own.output.is_stream ? " > stream:" : " > hydfs:", own.output.name);
}

// Passes rows through a pipeline, and stores in *ends what reaches its end and the ends of the pipelines within it.
void BranchingJob::follow(size_t index, Rows rows, const std::vector<Rows>& read, std::vector<Rows>* ends) const {
  const Pipeline& own = pipelines_[index];
  std::erase_if(rows, [&](const Row& row) { return row.version < own.first || row.version > own.last; });
  for (const Step& step : own.steps) {
    std::set<uint64_t> seen;
    if (step.kind == Step::Kind::kFilter)
      std::erase_if(rows, [&](const Row& row) { return row.id % step.modulus == 0; });
    if (step.kind == Step::Kind::kDedup)
      std::erase_if(rows, [&](const Row& row) { return !seen.insert(row.id).second; });
    if (step.kind == Step::Kind::kTee) follow(step.other, rows, read, ends);
    if (step.kind != Step::Kind::kUnion) continue;
    const Pipeline& second = pipelines_[step.other];
    follow(step.other, second.start == Pipeline::Start::kInput ? read[second.origin] : (*ends)[second.origin], read,
           ends);
    rows.insert(rows.end(), (*ends)[step.other].begin(), (*ends)[step.other].end());
  }
  (*ends)[index] = std::move(rows);
}

std::vector<std::string> BranchingJob::expected_lines(const Pipeline& pipeline, const Rows& rows) {
  std::vector<std::string> lines;
  std::map<std::string, std::pair<uint64_t, uint64_t>> groups;  // The count and the sum of each.
  for (const Row& row : rows) {
    const std::string key(1, row.key);
    if (pipeline.end == Pipeline::End::kWindows) {
      const uint64_t time = pipeline.follows_u ? time_u(row) : row.time;
      ++groups[absl::StrCat((time - time % kWindowSeconds) * 1'000, "\t", key)].first;
    } else if (pipeline.end == Pipeline::End::kTotals && pipeline.first_total <= row.version &&
               row.version <= pipeline.last_total) {
      ++groups[key].first;
      if (row.version >= pipeline.first_sum) groups[key].second += row.id;
    } else {
      lines.push_back(absl::StrCat(row.id));
    }
  }
  for (const auto& [group, totals] : groups)
    lines.push_back(
        absl::StrCat(group, "\t", totals.first, totals.second == 0 ? "" : absl::StrCat("\t", totals.second)));
  std::ranges::sort(lines);
  return lines;
}

std::string BranchingJob::wrong_result(const std::vector<Rows>& read,
                                       const std::map<std::string, std::string>& contents) const {
  RS_CHECK(read.size() == inputs_.size(), "each input has its rows");
  std::vector<Rows> ends(pipelines_.size());
  follow(0, read[0], read, &ends);
  for (size_t index = 0; index < pipelines_.size(); ++index) {
    const Pipeline& pipeline = pipelines_[index];
    if (!pipeline.has_sink()) continue;
    const std::vector<std::string> expected = expected_lines(pipeline, ends[index]);
    const std::vector<std::string> found = final_lines(contents.at(pipeline.output.name));
    if (const std::string extra = surplus(found, expected); !extra.empty())
      return absl::StrCat(pipeline.output.name, ": ", extra);
    // The open windows of a branch are discarded with it.
    if (pipeline.end == Pipeline::End::kWindows && pipeline.last < versions_) continue;
    if (const auto missing = std::ranges::mismatch(expected, found).in1; missing != expected.end())
      return absl::StrCat(pipeline.output.name, " lacks ", shown(*missing));
  }
  return "";
}
}  // namespace rs::sim
