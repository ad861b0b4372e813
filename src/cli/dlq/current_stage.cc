#include "cli/dlq/current_stage.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/check.h"

namespace rs {
namespace {
std::vector<uint32_t> program_stages(const JobSpec& job) {
  std::vector<uint32_t> stages;
  for (uint32_t i = 0; i < job.stages.size(); ++i)
    if (job.stages[i].kind == StageSpec::Kind::kProgram) stages.push_back(i + 1);
  return stages;
}

// Can a line that reached stage `then` of one job continue at stage `now` of the other? It must end up being treated as
// the new job treats it, or as the old one would with at most a corrected program.
bool continues_at(const JobSpec& before, uint32_t then, const JobSpec& after, uint32_t now) {
  const std::span<const StageSpec> old_stages = before.stages, new_stages = after.stages;
  const auto same = [](std::span<const StageSpec> a, std::span<const StageSpec> b) {
    return std::ranges::equal(a, b, {}, &StageSpec::argv, &StageSpec::argv);
  };
  if (same(old_stages.first(then - 1), new_stages.first(now - 1))) return true;
  const std::vector<std::string>& program = old_stages[then - 1].argv;
  const bool moved =
      program != new_stages[now - 1].argv && std::ranges::count(new_stages, program, &StageSpec::argv) > 0;
  return !moved && same(old_stages.subspan(then), new_stages.subspan(now));
}
}  // namespace

// The n-th program of one version corresponds to the n-th of another that has as many programs.
uint32_t current_stage(std::span<const JobSpec> versions, uint32_t stage) {
  RS_CHECK(!versions.empty(), "a job has a text");
  if (versions.size() == 1) return stage <= versions[0].stages.size() ? stage : 0;
  const std::vector<uint32_t> now = program_stages(versions.back());
  std::set<uint32_t> answers;
  for (const JobSpec& version : versions) {
    const std::vector<uint32_t> then = program_stages(version);
    const auto found = std::ranges::find(then, stage);
    if (found == then.end()) continue;
    const uint32_t candidate = then.size() == now.size() ? now[found - then.begin()] : 0;
    answers.insert(candidate > 0 && continues_at(version, stage, versions.back(), candidate) ? candidate : 0);
  }
  return answers.size() == 1 ? *answers.begin() : 0;
}
}  // namespace rs
