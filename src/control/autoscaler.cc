#include "control/autoscaler.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/time.h"

namespace rs {
namespace {
// After a change: its processes start, and take in what came meanwhile.
constexpr int64_t kHoldNs = 4 * kSecond;
constexpr int64_t kSoonAgainNs = 60 * kSecond;
constexpr double kWorkingOnBatch = 0.8;  // The share of a second without input that shows a batch in progress.

void add(const Leader::Rates& rates, Leader::Rates* to) {
  to->tuples_per_second += rates.tuples_per_second;
  to->out_per_second += rates.out_per_second;
  to->busy += rates.busy;
}

// Of a dry run; sizes vary a little while a load stays the same.
bool is_news(uint32_t tasks, uint32_t told) {
  const uint32_t difference = tasks > told ? tasks - told : told - tasks;
  return told == 0 || difference > told / 4;
}
}  // namespace

struct Autoscaler::Measured {  // The tasks of a stage.
  uint32_t tasks = 0, measured = 0;
  Leader::Rates now, steady;                 // The sums over the tasks that are measured.
  double intake_now = 0, intake_steady = 0;  // Their input rates, with each batch spread over time.
  bool has_unknown_batch = false;            // A task is working on input that it got before it was measured.
  bool finished = true;
};

// A batch is spread over the time since the previous one, and that rate holds until the process has finished it.
void Autoscaler::Intake::observe(const Leader::Pace& pace) {
  const bool is_new = std::exchange(incarnation, pace.incarnation) != pace.incarnation || since_ns == 0;
  if (!is_new && pace.newest.at_ns == seen.at_ns) return;
  const bool was_in_batch = !is_new && since_ns != seen.at_ns;
  const uint64_t tuples = pace.newest.tuples - std::min(seen.tuples, pace.newest.tuples);
  seen = pace.newest;
  const bool is_in_batch = !is_new && tuples == 0 && pace.now.busy >= kWorkingOnBatch;
  in_batches = is_in_batch || was_in_batch;
  if (is_in_batch) return;
  RS_CHECK(!was_in_batch || seen.at_ns > since_ns, "the reports of a process are in order");
  rate = was_in_batch ? static_cast<double>(tuples) * kSecond / static_cast<double>(seen.at_ns - since_ns)
                      : pace.now.tuples_per_second;
  since_ns = seen.at_ns;
}

// By stage. Empty: not every process is known.
std::map<uint32_t, Autoscaler::Measured> Autoscaler::measure(const JobRecord& record, const Leader& leader, Job* job) {
  job->intakes.resize(record.processes.size());
  std::map<uint32_t, Measured> stages;
  for (uint32_t i = 0; i < record.processes.size(); ++i) {
    const ProcessReport* report = leader.report(record, ProcessId(i));
    if (report == nullptr) return {};
    Measured& stage = stages[report->stage];
    ++stage.tasks;
    stage.finished &= report->state == ProcessReport::State::kFinished;
    const Leader::Pace* pace = leader.pace(record, ProcessId(i));
    if (pace == nullptr) continue;  // it has just started: the others stand for it
    ++stage.measured;
    add(pace->now, &stage.now);
    add(pace->steady, &stage.steady);
    Intake& intake = job->intakes[i];
    intake.observe(*pace);
    stage.has_unknown_batch |= intake.rate == 0 && pace->now.busy >= kWorkingOnBatch;
    stage.intake_now += intake.rate;
    stage.intake_steady += intake.in_batches ? intake.rate : pace->steady.tuples_per_second;
  }
  return stages;
}

// How many times as much the stage would take in if it kept up with the tasks before it, and these with the input.
double Autoscaler::wanted(const Scaling& scaling, const std::map<uint32_t, Measured>& stages, uint32_t number) {
  constexpr double kMost = 8;
  const Measured &sources = stages.begin()->second, &stage = stages.at(number);
  const auto before = stages.find(number - 1);
  const bool known = before != stages.end() && before->second.measured == before->second.tasks;
  const double comes = known ? before->second.steady.out_per_second : 0;
  double times = comes / std::max(stage.steady.tuples_per_second * stage.tasks / stage.measured, 1.0);
  if (!sources.finished && scaling.rate == 0) times = std::max(times, 2.0);  // nobody knows how much it would be
  if (!sources.finished && sources.measured > 0)
    times = std::max(times, scaling.rate / std::max(sources.steady.tuples_per_second, 1.0));
  return std::clamp(times, 1.0, kMost);
}

// A load that lies at a mark asks for one task less and one more in turn. After the second time the stage shrinks only
// if the load asks for that without a break.
int64_t Autoscaler::patience_ns(const StageSize& size, bool more, const Shrinking& shrinking) {
  return more || shrinking.undone < 2 ? size.patience_ns : std::max(size.patience_ns, kSoonAgainNs);
}

// What a stage needs soon goes along with a change of another one: the job pauses once.
ScaleOrder Autoscaler::look(const JobRecord& record, const Leader& leader, int64_t now_ns) {
  const Scaling& scaling = *record.scaling;
  ScaleOrder order{.job = record.id, .dry_run = scaling.dry_run};
  Job& job = jobs_[record.id];
  const bool has_changed = job.layout != 0 && job.layout != record.layout;
  if (job.layout != record.layout) {
    job.layout = record.layout;
    job.hold_ns = has_changed ? now_ns + kHoldNs : 0;
    job.demands.clear();
    job.intakes.clear();
  }
  const std::map<uint32_t, Measured> stages = measure(record, leader, &job);
  if (stages.empty()) return order;
  bool due = false;
  for (const Scaling::Range& range : scaling.ranges) {
    const auto found = stages.find(range.stage);
    if (found == stages.end() || found->second.measured == 0) continue;
    const Measured& stage = found->second;
    const auto choose = [&](double intake, const Leader::Rates& rates) {
      return choose_size(scaling, range,
                         {.tasks = stage.tasks,
                          .tuples_per_second = intake / stage.measured,
                          .busy = rates.busy / stage.measured,
                          .wanted = wanted(scaling, stages, range.stage)});
    };
    std::optional<StageSize> size = choose(stage.intake_now, stage.now);
    const bool is_unsure = scaling.policy == Scaling::Policy::kMarks && stage.has_unknown_batch;
    if (!size || (is_unsure && size->tasks < stage.tasks)) {
      job.demands.erase(range.stage);
      continue;
    }
    Demand& demand = job.demands[range.stage];
    const bool more = size->tasks > stage.tasks;
    if (demand.since_ns == 0 || demand.more != more) demand = {.more = more, .since_ns = now_ns};
    if (const auto steady = choose(stage.intake_steady, stage.steady); steady && (steady->tasks > stage.tasks) == more)
      size = steady;
    const int64_t patience_ns = Autoscaler::patience_ns(*size, more, job.shrinking[range.stage]);
    const bool patient = now_ns - demand.since_ns >= patience_ns;
    if (!patient && patience_ns > kShortPatienceNs) continue;
    due |= patient && is_news(size->tasks, demand.told);
    order.stages.push_back({range.stage, stage.tasks, size->tasks, size->why});
  }
  if (!due || now_ns < job.hold_ns) order.stages.clear();
  if (order.stages.empty()) return order;
  job.hold_ns = now_ns + kHoldNs;
  for (const ScaleOrder::Stage& stage : order.stages) {
    job.demands[stage.stage].told = scaling.dry_run ? stage.tasks : 0;
    Shrinking& shrinking = job.shrinking[stage.stage];
    if (stage.tasks < stage.before)
      shrinking.last_ns = now_ns;
    else if (shrinking.last_ns != 0 && now_ns - shrinking.last_ns < kSoonAgainNs)
      ++shrinking.undone;
  }
  return order;
}

std::vector<ScaleOrder> Autoscaler::step(const KnownJobs& jobs, const Leader& leader, int64_t now_ns) {
  std::erase_if(jobs_, [&](const auto& job) {
    const KnownJob* known = jobs.find(job.first);
    return known == nullptr || has_ended(known->record.state);
  });
  std::vector<ScaleOrder> orders;
  for (const auto& [id, known] : jobs.all()) {
    const JobRecord& record = known.record;
    if (!record.scaling || record.state != JobState::kRunning || is_changing(record)) continue;
    ScaleOrder order = look(record, leader, now_ns);
    if (!order.stages.empty()) orders.push_back(std::move(order));
  }
  return orders;
}
}  // namespace rs
