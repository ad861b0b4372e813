#include "sim/jobs/versioned_job.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "engine/errors/quarantine_row.h"
#include "sim/compare.h"

namespace rs::sim {
namespace {
using Coverage = VersionedResult::Coverage;
using Fold = VersionedJob::Fold;
using Counts = std::map<std::string, int64_t>;

// Fields are numbered from 1. A missing one is empty.
std::string field(const std::string& line, size_t number) {
  const std::vector<std::string> fields = absl::StrSplit(line, ' ');
  return number <= fields.size() ? fields[number - 1] : "";
}

int64_t number_in(const std::string& text) {
  int64_t number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

// What a version passes to its last stage for an input line; for a count, the key of that. nullopt if it drops it.
std::optional<std::string> trace_of(const VersionedJob& job, size_t version, const std::string& line) {
  const VersionedJob::Version& stages = job.versions.at(version - 1);
  if (stages.filters && line.starts_with("skip")) return std::nullopt;
  std::string trace = absl::StrReplaceAll(line, {{"V", absl::StrCat("v", version)}});
  if (stages.program_tasks > 0) absl::StrAppend(&trace, "t", version);
  return job.fold == Fold::kCount ? field(trace, 3) : trace;
}

// An output, sorted by the kind of its lines.
struct SortedOutput {
  Counts traces;                                          // How often each result of trace_of() occurs.
  std::map<std::string, std::multiset<int64_t>> running;  // By key: the counts that the operator gave to its lines.
  std::map<std::string, std::vector<int64_t>> timers, ends;
};

SortedOutput parse_output(const VersionedJob& job, const std::string& text) {
  SortedOutput output;
  const std::vector<std::string> lines = lines_of(text);
  if (job.fold == Fold::kCount) return {.traces = counts_of(lines)};
  for (const std::string& line : lines) {
    const size_t mark = line.rfind(" #");
    if (line.starts_with("timer ") || line.starts_with("end ")) {
      (line[0] == 't' ? output.timers : output.ends)[field(line, 2)].push_back(number_in(field(line, 3)));
      continue;
    }
    ++output.traces[line.substr(0, mark)];
    if (job.fold == Fold::kOperator) output.running[field(line, 1)].insert(number_in(line.substr(mark + 2)));
  }
  return output;
}

int64_t reported_by_timers(const SortedOutput& output, const std::string& key) {
  int64_t sum = 0;
  if (output.timers.contains(key))
    for (const int64_t lines : output.timers.at(key)) sum += lines;
  return sum;
}

std::string wrong_tally(const SortedOutput& output, bool finished) {
  for (const auto& [key, firings] : output.timers)
    if (!output.running.contains(key) || std::ranges::count(firings, 0) > 0)
      return absl::StrCat("the timer of ", key, " fired without having been set");
  for (const auto& [key, counts] : output.running) {
    int64_t lines = 0;
    for (const int64_t count : counts)
      if (count != ++lines) return absl::StrCat("line ", lines, " with the key ", key, " has the count ", count);
    const int64_t timed = reported_by_timers(output, key);
    if (timed > lines || (finished && timed < lines))
      return absl::StrCat("the timers of ", key, " report ", timed, " of ", lines, " lines");
    if (finished && (!output.ends.contains(key) || output.ends.at(key) != std::vector<int64_t>{lines}))
      return absl::StrCat("the last call does not report once that ", key, " has ", lines, " lines");
  }
  return output.ends.size() > output.running.size() ? "the last call reports a key without lines" : "";
}

// Returns the first version from `from` on that has left a trace of the line, and removes that trace. Failing that,
// it returns the first version that drops the line.
std::optional<size_t> take_line(const VersionedJob& job, const std::string& line, size_t from, Counts* traces) {
  std::optional<size_t> drops;
  for (size_t version = from; version <= job.versions.size(); ++version) {
    const std::optional<std::string> trace = trace_of(job, version, line);
    if (!trace && !drops) drops = version;
    if (!trace || (*traces)[*trace] == 0) continue;
    --(*traces)[*trace];
    return version;
  }
  return drops;
}

// Taking the earliest possible version for each line finds the boundaries if there are any.
std::string wrong_lines(const VersionedJob& job, const VersionedResult& result, const std::set<int64_t>& quarantined,
                        Counts traces) {
  size_t version = 1;
  for (const std::string& line : job.lines) {
    if (quarantined.contains(number_in(field(line, 2)))) continue;
    const std::optional<size_t> handled = take_line(job, line, version, &traces);
    if (result.coverage == Coverage::kSome) continue;
    if (!handled && result.coverage == Coverage::kPrefix) break;
    if (!handled) return absl::StrCat("neither version ", version, " nor a later one handled ", shown(line));
    const bool is_repaired = job.check == VersionedJob::Check::kFirst && line.starts_with(kBadKey);
    if (!is_repaired) version = *handled;  // The lines around a repaired one keep the old version.
  }
  for (const auto& [trace, left] : traces)
    if (left > 0) return absl::StrCat(shown(trace), " is repeated, out of place, or the work of two versions");
  if (result.coverage == Coverage::kAll && version < result.last_version)
    return absl::StrCat("version ", version, " handled a line that came after the update to ", result.last_version);
  return "";
}
}  // namespace

std::string VersionedJob::text(size_t version) const {
  RS_CHECK(version >= 1 && version <= versions.size(), "versions are numbered from 1");
  const Version& stages = versions[version - 1];
  RS_CHECK(stages.program_tasks > 0 || fold != Fold::kNone, "some stage has tasks of its own");
  std::string job = absl::StrCat(source, " | replace V v", version, stages.filters ? " | grep -v skip" : "");
  const auto checks = [version](const char* column) {
    return absl::StrCat(" | where 1 % if(starts_with(", column, ", 'bad'), ", version - 1, ", 1) = 0");
  };
  if (check == Check::kFirst) job += checks("line");
  if (stages.program_tasks > 0) absl::StrAppend(&job, " | ", stages.program_tasks, "x tag ", version, " @rules");
  if (fold == Fold::kCount)
    absl::StrAppend(&job, check == Check::kLast ? " | by key = field(3) | " : " | by 3 | ", fold_tasks, "x count");
  if (check == Check::kLast) job += checks("key");
  if (fold == Fold::kOperator) absl::StrAppend(&job, " | by 1 | ", fold_tasks, "x operator tally @rules");
  return absl::StrCat(job, " > ", sink);
}

std::vector<std::string> numbered_lines(uint64_t count, std::string_view flaw, io::SimRandom* random) {
  RS_CHECK(count >= 2, "there is room for a flaw before the last line");
  const std::vector<std::string> keys = {"a", "b", "c", "d", "e", "skip"};
  const std::set<uint64_t> flawed = {random->between(1, count - 1), random->between(1, count - 1)};
  std::vector<std::string> lines;
  for (uint64_t number = 1; number <= count; ++number) {
    std::string key = number == count ? "last" : random->pick(keys);
    if (!flaw.empty() && flawed.contains(number)) key = flaw;
    // A line that may be dropped is counted under a key of its own, so that it cannot be mistaken for another.
    const std::string counted = key.size() > 1 ? absl::StrCat(key, number) : key;
    const std::string padding = key == kLongKey ? " " + std::string(kLineLimitBytes, 'x') : "";
    lines.push_back(absl::StrCat(key, " ", number, " ", counted, ":V", padding));
  }
  return lines;
}

std::string wrong_result(const VersionedJob& job, const VersionedResult& result) {
  RS_CHECK(result.finished || result.coverage == Coverage::kSome, "the tasks of a stopped job stop anywhere");
  std::set<int64_t> quarantined;
  for (const std::string& text : lines_of(result.quarantine)) {
    const std::optional<QuarantineRow> row = parse_quarantine_row(text);
    if (!row || (field(row->line, 1) != kBadKey && field(row->line, 1) != kLongKey))
      return "a good line is in the quarantine: " + shown(text);
    if (!quarantined.insert(number_in(field(row->line, 2))).second) return "quarantined twice: " + shown(text);
  }
  const SortedOutput output = parse_output(job, result.output);
  std::string wrong = wrong_lines(job, result, quarantined, output.traces);
  return wrong.empty() ? wrong_tally(output, result.finished) : wrong;
}

bool has_caught_up(const VersionedJob& job, const std::string& text) {
  const SortedOutput output = parse_output(job, text);
  return text.find(absl::StrCat("last", job.lines.size(), ":")) != std::string::npos &&
         std::ranges::all_of(output.running, [&](const auto& of_key) {
           return std::cmp_greater_equal(reported_by_timers(output, of_key.first), of_key.second.size());
         });
}
}  // namespace rs::sim
