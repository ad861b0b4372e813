#include "node/jobs/program_sweep.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "base/check.h"
#include "base/time.h"
#include "control/job_life.h"
#include "node/jobs/job_host.h"
#include "plan/job.h"

namespace rs {
namespace {
constexpr int64_t kUnusedProgramNs = 3600 * kSecond;
// A client of an earlier release may use such a file again at any time, which becomes unlikely after this time.
constexpr int64_t kUnusedUndatedProgramNs = 7 * 24 * kUnusedProgramNs;

std::optional<int64_t> day_of_program(const std::string& name) {
  RS_CHECK(name.starts_with(kProgramFolder), "only uploaded programs are swept");
  const size_t dot = name.find('.', kProgramFolder.size());
  int64_t day = 0;
  return dot != name.npos && absl::SimpleAtoi(name.substr(dot + 1), &day) ? std::optional(day) : std::nullopt;
}

std::string hash_of_program(const std::string& name) {
  const std::string base = name.substr(name.rfind('/') + 1);
  return base.substr(0, base.find('.'));
}
}  // namespace

ProgramSweep::ProgramSweep(JobHost* host) : host_(*host), calls_(host->deps().files, files::kJobPatienceMs) {}

void ProgramSweep::consider(const std::map<Uuid, std::string>& files) {
  const int64_t now_ns = host_.deps().clock.wall_ns(), yesterday = upload_day(now_ns) - 1;
  const auto is_old = [yesterday](const auto& file) { return day_of_program(file.second).value_or(0) < yesterday; };
  const auto used = std::ranges::any_of(files, is_old) ? used_hashes() : std::nullopt;
  if (!used) return;
  const auto is_used = [&](const Uuid& id) { return used->contains(hash_of_program(files.at(id))); };
  std::erase_if(unused_since_ns_, [&](const auto& file) { return !files.contains(file.first) || is_used(file.first); });
  for (const auto& file : files) {
    const auto& [id, name] = file;
    if (!is_old(file) || is_used(id)) continue;
    const int64_t unused_ns = now_ns - unused_since_ns_.try_emplace(id, now_ns).first->second;
    if (unused_ns >= (day_of_program(name) ? kUnusedProgramNs : kUnusedUndatedProgramNs))
      calls_.remove(name, id, [](const auto&) {});
  }
}

// Returns nothing while any plan is unknown.
std::optional<std::set<std::string>> ProgramSweep::used_hashes() {
  std::map<Uuid, std::string> names;
  for (const auto& [id, job] : host_.jobs().all()) {
    const JobRecord& record = job.record;
    if (has_ended(record.state) && !is_resumable(record)) continue;
    names[record.spec] = spec_name(record);
    if (record.next) names.try_emplace(record.next->spec, spec_name(record.id, record.layout + 1, record.next->spec));
  }
  std::erase_if(plans_, [&names](const auto& plan) { return plan.second.has_failed || !names.contains(plan.first); });
  std::set<std::string> used;
  bool knows_all = true;
  for (const auto& [id, name] : names) {
    if (!plans_.contains(id)) read_plan(name, id);
    const auto& files = plans_.at(id).hashes;
    knows_all &= files.has_value();
    if (files) used.insert(files->begin(), files->end());
  }
  return knows_all ? std::optional(std::move(used)) : std::nullopt;
}

void ProgramSweep::read_plan(const std::string& name, const Uuid& id) {
  Plan& plan = plans_[id];
  plan.reading = std::make_unique<WholeFile>(host_.deps().files, name, id, [&plan](const StatusOr<std::string>& bytes) {
    const StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
    plan.has_failed = !job.ok();
    if (!job.ok()) return;
    std::set<std::string>& hashes = plan.hashes.emplace();
    for (const ShippedProgram& program : job->programs) hashes.insert(hash_of_program(program.file));
    for (const ShippedFile& file : job->environment.files) hashes.insert(hash_of_program(file.file));
    // A stage that ends with @HASH has a table, which snapshots and the page read from its upload.
    for (const TaskSpec& task : job->graph.tasks)
      for (const std::string& stage : task.stages) hashes.insert(stage.substr(stage.rfind('@') + 1));
    for (const StageSpec& stage : job->definition ? std::span(job->definition->stages) : std::span<const StageSpec>())
      hashes.insert(stage.argv.back().substr(stage.argv.back().rfind('@') + 1));
  });
}
}  // namespace rs
