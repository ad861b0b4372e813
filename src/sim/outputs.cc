#include "sim/outputs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sim/compare.h"

namespace rs::sim {
namespace {
bool at_once(SinkMode mode) { return mode == SinkMode::kFinal || mode == SinkMode::kTemporary; }
}  // namespace

OutputWatch::OutputWatch(const Job& job, const io::SimDisk& disk, Verdict* verdict)
    : job_(job), disk_(disk), verdict_(verdict) {
  for (const Output& output : job.outputs) seen_.push_back({.output = &output});
}

void OutputWatch::breach(Invariant invariant, const Output& output, const std::string& what) {
  verdict_->breach(invariant, absl::StrCat(output.path, ": ", what));
}

void OutputWatch::look() {
  for (Seen& seen : seen_) look_at(&seen);
}

void OutputWatch::look_at(Seen* seen) {
  const Output& output = *seen->output;
  if (!disk_.exists(output.path)) {
    if (seen->there && !seen->lost) breach(Invariant::kSeen, output, "the file is gone");
    return;
  }
  std::string now = disk_.contents(output.path);
  if (seen->there && now == seen->now) return;
  ++changes_;
  seen->there = true;
  seen->now = now;
  if (output.mode == SinkMode::kStream) return check_part(output, now);  // of this start alone
  if (at_once(output.mode)) return now == output.old ? void() : check_whole(output, now);
  for (size_t i = 0; i < std::min(now.size(), seen->longest.size()); ++i) {
    bool as_left = seen->lost && i < seen->left.size() && now[i] == seen->left[i];
    if (now[i] != seen->longest[i] && !as_left) {
      return breach(Invariant::kSeen, output,
                    absl::StrCat("byte ", i, ": a reader saw ", shown(seen->longest.substr(i)), ", now it is ",
                                 shown(now.substr(i))));
    }
  }
  if (now.size() < (seen->lost ? seen->left.size() : seen->longest.size())) {
    return breach(Invariant::kSeen, output, absl::StrCat("it became shorter: ", now.size(), " bytes"));
  }
  if (!now.starts_with(seen->longest)) return;
  seen->longest = now;
  seen->lost = false;
  check_part(output, now);
}

void OutputWatch::power_was_lost() {
  for (Seen& seen : seen_) {
    seen.lost = true;
    bool exists = disk_.exists(seen.output->path);
    seen.left = seen.now = exists ? disk_.contents(seen.output->path) : "";
    if (at_once(seen.output->mode) && exists && seen.now != seen.output->old) check_whole(*seen.output, seen.now);
    if (seen.output->old && !exists) breach(Invariant::kSeen, *seen.output, "the old file is gone");
  }
}

Expected OutputWatch::expected_of(const Output& output) const {
  return output.expected_now ? output.expected_now(disk_) : output.expected;
}

void OutputWatch::check_part(const Output& output, const std::string& content) {
  if (output.expected_now) return;
  std::string wrong = wrong_part(output.expected, content);
  if (!wrong.empty() && output.other) wrong = wrong_part(*output.other, content);
  if (!wrong.empty()) breach(Invariant::kOutput, output, wrong);
}

void OutputWatch::check_whole(const Output& output, const std::string& content) {
  std::string wrong = wrong_whole(expected_of(output), content);
  if (!wrong.empty() && output.other) wrong = wrong_whole(*output.other, content);
  if (!wrong.empty()) breach(Invariant::kResult, output, wrong);
}

bool OutputWatch::whole() const {
  return std::all_of(job_.outputs.begin(), job_.outputs.end(), [&](const Output& output) {
    return disk_.exists(output.path) && wrong_whole(expected_of(output), disk_.contents(output.path)).empty();
  });
}

void OutputWatch::finished() {
  for (const Seen& seen : seen_) {
    const Output& output = *seen.output;
    if (output.mode == SinkMode::kStream && seen.lost) continue;
    if (!disk_.exists(output.path)) return breach(Invariant::kDurable, output, "there is no such file");
    std::string content = disk_.contents(output.path);
    check_whole(output, content);
    if (output.mode != SinkMode::kStream && disk_.durable_contents(output.path) != content) {
      breach(Invariant::kDurable, output, "not all of its bytes are durable");
    }
  }
  check_together();
  check_nothing_left();
}

void OutputWatch::check_nothing_left() {
  for (const std::string& path : disk_.files()) {
    const bool ours = std::any_of(job_.outputs.begin(), job_.outputs.end(),
                                  [&](const Output& output) { return path == "/" + output.path; });
    if (!ours && path.starts_with("/out/.")) verdict_->breach(Invariant::kNothingLeft, path);
  }
}

// What a lying stage spread over the sinks.
void OutputWatch::check_together() {
  const Output& first = job_.outputs[0];
  std::vector<std::string> lines;
  int64_t total = 0;
  for (const Output& output : job_.outputs) {
    std::vector<std::string> own = lines_of(disk_.contents(output.path));
    for (const auto& [key, count] : counts_of(own)) total += count;
    lines.insert(lines.end(), own.begin(), own.end());
  }
  std::sort(lines.begin(), lines.end());
  if (first.expected.compare == Compare::kUnion && lines != first.expected.lines) {
    std::string more = surplus(lines, first.expected.lines);
    breach(Invariant::kResult, first, more.empty() ? "the sinks together lack a line" : more);
  }
  if (first.expected.compare == Compare::kTotal && total != static_cast<int64_t>(job_.total)) {
    breach(Invariant::kResult, first, absl::StrCat(total, " tuples in the sinks, the input has ", job_.total));
  }
}
}  // namespace rs::sim
