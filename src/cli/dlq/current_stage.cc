#include "cli/dlq/current_stage.h"

#include <algorithm>
#include <set>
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
    if (found != then.end()) answers.insert(then.size() == now.size() ? now[found - then.begin()] : 0);
  }
  return answers.size() == 1 ? *answers.begin() : 0;
}
}  // namespace rs
