#include "sim/jobs/jobs_run.h"

#include <algorithm>
#include <deque>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/time.h"
#include "sim/faulty_operators.h"
#include "sim/jobs/branching_owner.h"
#include "sim/jobs/job_clients.h"
#include "sim/jobs/job_faults.h"
#include "sim/jobs/job_owner.h"
#include "sim/jobs/job_watch.h"
#include "sim/jobs/replica_faults.h"
#include "sim/jobs/views_owner.h"
#include "sim/time/timed_query.h"
#include "storage/partitions.h"

namespace rs::sim {
namespace {
constexpr int64_t kFormsNs = 60 * kSecond;
constexpr int64_t kEndsNs = 120 * kSecond;  // from the end of all faults on
constexpr int64_t kLongestFaultsNs = 900 * kSecond;
constexpr int64_t kAnnouncedNs = 500 * kMillisecond;
constexpr int64_t kLookNs = 20 * kMillisecond;
constexpr uint64_t kSmallDiskBytes = 32u << 20;  // Its segments have 1 MiB.

// `read` holds the first lines of each partition of the query, in the order of its inputs.
JobResult timed_result(TimedQuery query, const std::vector<InputText>& read) {
  size_t file = 0;
  for (std::vector<TimedPartition>& input : query.inputs)
    for (TimedPartition& partition : input) partition.resize(lines_of(read.at(file++).content).size());
  const LateIds late = query.late_ids();
  return {query.result(late), query.late_rows(late), query.rows()};
}

// Lengthens all lines alike until the text has at least `bytes`.
std::string padded_text(const std::string& text, uint64_t bytes) {
  const std::vector<std::string> lines = lines_of(text);
  const std::string padding(bytes / lines.size() + 1, 'c');
  std::string padded;
  for (const std::string& line : lines) absl::StrAppend(&padded, padding, " ", line, "\n");
  return padded;
}

storage::Create stream_with_partitions(const std::string& name, size_t partitions) {
  return {.target = {.name = name, .id = derived_uuid(name)}, .partitions = static_cast<uint32_t>(partitions)};
}

FeedPlan feed_of_partition(const storage::Create& whole, size_t number) {
  if (whole.partitions == 1) return {.target = whole.target};
  return {.target = storage::partition_target(whole.target, static_cast<uint32_t>(number)), .whole = whole};
}

class JobsRun {
 public:
  JobsRun(const Weather& workload, uint64_t seed, const TraceLine& trace)
      : workload_(workload),
        world_(seed),
        knobs_(seed, "knobs"),
        cluster_(&world_),
        watch_(cluster_.meta(), &verdict_),
        clients_(&cluster_, &world_, input_watch_, &verdict_),
        faults_(workload_, &world_, &cluster_, &clients_) {
    if (trace) world_.trace.print_to(trace);
  }

  Outcome go() {
    if (workload_.knob("direct_kb").high > 0) replica_faults_.emplace(workload_, &world_, &cluster_, &clients_);
    make_jobs();
    make_cluster();
    if (!run(kFormsNs, [this] { return formed() && clients_.stored(); }) && !over())
      verdict_.breach(Invariant::kEnds, "the cluster does not form");
    prepare_feeds();
    prepare_owner();
    prepare_branching();
    prepare_views();
    if (over()) return outcome();
    const auto weather_ns = static_cast<int64_t>(knob("weather_s")) * kSecond;
    for (RandomJob& job : jobs_)
      clients_.submit(std::move(job), static_cast<int64_t>(knobs_.below(static_cast<uint64_t>(weather_ns / 2))));
    if (owner_) owner_->begin();
    if (branching_) branching_->begin();
    if (views_) views_->begin();
    make_weather();
    faults_.begin(weather_ns);
    run(weather_ns, [] { return false; });
    run(kLongestFaultsNs, [this] { return world_.clock.now_ns() > faults_.lasts_until_ns() || all_ended(); });
    world_.trace.add("mend", 0);
    faults_.mend();
    if (replica_faults_) replica_faults_->mend();
    if (!run(kFormsNs, [this] { return all_alive(); }) && !over())
      verdict_.breach(Invariant::kConverges, "a node does not list all as alive");
    if (!run(kEndsNs, [this] { return all_ended(); }) && !over())
      verdict_.breach(Invariant::kEnds,
                      absl::StrCat(waits_for(), "; ", cluster_.tasks().living().size(), " tasks are left"));
    finished_ = !over();
    return outcome();
  }

  Outcome outcome() {
    Outcome out = outcome_so_far(verdict_, &world_, finished_);
    out.counts = watch_.counts();
    for (const auto& [name, n] : faults_.counts()) out.counts["fault " + name] = n;
    out.counts.insert(faults_.steps().counts().begin(), faults_.steps().counts().end());
    out.counts["jobs"] = clients_.submitted();
    out.counts["jobs that failed for a lying stage"] = clients_.lies_found();
    out.counts["jobs that never end"] = endless_jobs_;
    out.counts["partitions with results"] = clients_.filled_partitions();
    out.counts["jobs that retention overtook"] = clients_.overtaken();
    out.counts["jobs that were drained early"] = clients_.drained_early();
    out.counts["lines quarantined"] = clients_.quarantined();
    if (replica_faults_) out.counts.insert(replica_faults_->counts().begin(), replica_faults_->counts().end());
    if (owner_) out.counts.insert(owner_->counts().begin(), owner_->counts().end());
    if (branching_) out.counts.insert(branching_->counts().begin(), branching_->counts().end());
    if (views_) out.counts.insert(views_->counts().begin(), views_->counts().end());
    return out;
  }
  Verdict& verdict() { return verdict_; }

 private:
  uint64_t knob(const char* name) { return workload_.knob(name).draw(&knobs_); }
  bool over() const { return verdict_.first().has_value(); }

  void make_cluster() {
    world_.children.add("fragile", make_fragile_program());
    cluster_.serve = [this](size_t node, NodeCore& core) { clients_.serve(node, core); };
    cluster_.dies = [this](size_t node) { clients_.dies(node); };
    cluster_.tasks().observers = {&watch_, &input_watch_, &faults_.steps(), &faults_};
    if (replica_faults_) {
      cluster_.tasks().observers.push_back(&*replica_faults_);
      cluster_.tasks().have_disks = true;
      cluster_.disk_bytes = kSmallDiskBytes;
    }
    cluster_.tasks().most_signal_ns = static_cast<int64_t>(knob("signal_ms")) * kMillisecond;
    const uint64_t epoch_bytes = knob("epoch_bytes");
    const auto window_epochs = static_cast<uint32_t>(knob("window_epochs"));
    cluster_.tasks().scale = [epoch_bytes, window_epochs, credit_bytes = knob("credit_bytes")](
                                 Graph* graph, Incarnation incarnation) {
      vary_lie(graph, incarnation);
      if (credit_bytes > 0) graph->credit_bytes = credit_bytes;
      graph->window_epochs = window_epochs;
      SourcePolicy& policy = graph->policy;
      policy.split_bytes = std::max<uint64_t>(epoch_bytes / 3, 1);
      policy.epoch_bytes = policy.first_epoch_bytes = policy.live_epoch_bytes = epoch_bytes;
      policy.live_min_ns = 50 * kMillisecond;
      policy.live_max_ns = 4 * policy.live_min_ns;
    };
    cluster_.log_segment_bytes = knob("segment_bytes");
    for (uint64_t node = knob("nodes"); node > 0; --node) cluster_.boot(cluster_.add());
  }

  void make_weather() {
    io::WireFaults& wire = cluster_.wire().usual;
    wire.most_ns = static_cast<int64_t>(knob("delay_us")) * 1'000;
    wire.least_ns = wire.most_ns / 10;
    wire.breaks = static_cast<double>(knob("breaks")) / 1'000;
    cluster_.meta().faults.late = static_cast<double>(knob("meta_late")) / 100;
  }

  std::string waits_for() const {
    return clients_.waits_for() + (owner_ ? owner_->waits_for() : "") + (branching_ ? branching_->waits_for() : "") +
           (views_ ? views_->waits_for() : "");
  }
  bool all_ended() { return cluster_.tasks().living().empty() && waits_for().empty(); }

  bool all_alive() {
    const auto alive = [](const ClusterNode& node) { return node.state == ClusterNode::State::kAlive; };
    for (size_t node = 0; node < cluster_.size(); ++node)
      if (!cluster_.lives(node) ||
          std::cmp_less(std::ranges::count_if(cluster_[node].core().jobs().nodes(), alive), cluster_.size()))
        return false;
    return true;
  }

  bool formed() {
    for (size_t node = 0; node < cluster_.size(); ++node) {
      NodeCore& core = cluster_[node].core();
      if (core.members().view()->members.size() < cluster_.size() || !core.jobs().last_job()) return false;
    }
    return true;
  }

  void make_jobs() {
    for (uint64_t number = knob("jobs"); number > 0; --number) {
      if (workload_.knob("timed").high > 0) {
        jobs_.push_back(timed_job(number));
        continue;
      }
      const bool endless = workload_.knob("live").high > 0 && knobs_.below(100) < knob("live");
      endless_jobs_ += endless ? 1 : 0;
      if (endless && workload_.knob("partitions").high > 0) {
        jobs_.push_back(endless_partitioned_job(number));
        continue;
      }
      const uint64_t odd = knob("odd_jobs");
      const Oddity oddity = knobs_.below(100) < odd ? static_cast<Oddity>(knobs_.between(1, 4)) : Oddity::kNone;
      jobs_.push_back(endless ? endless_job(number, oddity == Oddity::kLying ? Oddity::kNone : oddity)
                              : finite_job(number, oddity));
    }
  }

  JobHabits draw_habits(Oddity oddity, double rate) {
    const bool scales = workload_.knob("mark").high > 0;
    return {.classic = knob("classic"),
            .programs = knob("programs"),
            .rows = workload_.knob("rows").high,
            .rate = rate,
            .mark = scales ? knob("mark") : 0,
            .oddity = oddity,
            .size = workload_.knob("job_size").high};
  }

  RandomJob finite_job(uint64_t number, Oddity oddity) {
    const std::string folder = absl::StrCat("in/", number, "/");
    std::vector<InputText> inputs;
    uint64_t lines = 0;
    for (uint64_t file = knob("inputs"); file > 0; --file) {
      const uint64_t of_file = knob("lines");
      inputs.insert(inputs.begin(), {absl::StrCat(folder, file), random_text(of_file, oddity, &knobs_)});
      lines += of_file;
    }
    for (InputText& input : inputs) replica_faults_ ? store_in_pieces(&input) : clients_.store(input);
    if (knobs_.coin()) clients_.store({absl::StrCat("out/", jobs_.size(), ".1"), "what was there before\n"});
    const uint64_t seconds = knob("seconds");
    const double rate = seconds == 0 ? 0 : static_cast<double>(lines) / static_cast<double>(seconds);
    return random_job("hydfs:" + folder, inputs, draw_habits(oddity, rate), &knobs_);
  }

  // The input becomes large enough for direct reads, and has many entries. Those of the filler lie between them.
  void store_in_pieces(InputText* input) {
    constexpr uint64_t kFillerBytes = 1'200'000;
    const auto write = [this](const std::string& name, std::string text) {
      stored_plans_.push_back({.target = {storage::Target::Kind::kFile, name, derived_uuid(name)},
                               .text = std::move(text),
                               .duration_ns = 200 * kMillisecond});
    };
    if (stored_plans_.empty() && replica_faults_->needs_filler()) write(kFillerFile, std::string(kFillerBytes, 'f'));
    input->content = padded_text(input->content, knob("direct_kb") << 10);
    write(input->name, input->content);
  }

  // Returns the source that reads the partitions to their end.
  std::string store_as_stream(const std::string& name, const std::vector<TimedPartition>& partitions) {
    const storage::Create whole = stream_with_partitions(name, partitions.size());
    for (size_t number = 0; number < partitions.size(); ++number)
      stored_plans_.emplace_back(feed_of_partition(whole, number)).text = text_of_partition(partitions[number]);
    return absl::StrCat("stream:", name, " until=end");
  }

  RandomJob timed_job(uint64_t number) {
    std::vector<std::string> names =
        workload_.knob("forgetting").high > 0 ? forgetting_query_names() : timed_query_names();
    const bool reads_streams = workload_.knob("partitions").high > 0;
    // Which of two rows with equal times it keeps depends on the ids of their partitions, which a stream derives from
    // names.
    if (reads_streams) std::erase(names, "dedup");
    const std::string name = knobs_.pick(names);
    const uint64_t partitions = workload_.knob(reads_streams ? "partitions" : "inputs").high;
    const TimedQuery query = draw_timed_query(name, partitions, knob("lines"), false, &knobs_);
    RandomJob job{.has_late_rows = query.has_delay};
    std::vector<std::string> sources;
    for (const std::vector<TimedPartition>& input : query.inputs) {
      const std::string folder = absl::StrCat("in/", number, "/", sources.size(), "/");
      for (size_t i = 0; i < input.size(); ++i)
        job.inputs.push_back({absl::StrCat(folder, i), text_of_partition(input[i])});
      sources.push_back(reads_streams ? store_as_stream(absl::StrCat("in-", number, "-", sources.size()), input)
                                      : "hydfs:" + folder);
    }
    for (const InputText& input : job.inputs)
      if (!reads_streams) clients_.store(input);
    job.result_of = [query](const std::vector<InputText>& read) { return timed_result(query, read); };
    job.expected = job.result_of(job.inputs);
    job.request.text = query.text(sources, knobs_.between(1, 3)) + " > hydfs:out/";
    job.request.exactly_once = true;
    const uint64_t seconds = knobs_.below(4) == 0 ? 0 : knob("seconds");
    job.request.rate = seconds == 0 ? 0 : static_cast<double>(query.rows()) / static_cast<double>(seconds);
    return job;
  }

  RandomJob endless_job(uint64_t number, Oddity oddity) {
    enum Input { kFollowedFile, kFromOldest, kFromLatest, kBriefRetention };
    const auto input = static_cast<Input>(knobs_.below(4));
    const uint64_t lines = knob("lines");
    const std::string name = (input == kBriefRetention ? std::string(kBriefStream) : "in-") + std::to_string(number);
    FeedPlan plan{.target = {.name = name, .id = derived_uuid(name)},
                  .before = input == kBriefRetention ? "" : random_text(knobs_.below(lines), Oddity::kNone, &knobs_),
                  .text = random_text(lines, oddity, &knobs_) + "a last\n",
                  .duration_ns = static_cast<int64_t>(knob("seconds")) * kSecond};
    if (input == kFollowedFile) plan.target.kind = storage::Target::Kind::kFile;
    if (input == kBriefRetention) plan.retention.bytes = plan.text.size() / knobs_.between(2, 5);
    const std::string source =
        (input == kFollowedFile ? "tail:hydfs:" : "stream:") + name + (input == kFromLatest ? " from=latest" : "");
    JobHabits habits = draw_habits(oddity, knobs_.below(4) == 0 ? static_cast<double>(lines) : 0);
    habits.endless = true;
    const std::string read = (input == kFromLatest ? "" : plan.before) + plan.text;
    feed_plans_.emplace(jobs_.size(), std::move(plan));
    return random_job(source, {{name, read}}, habits, &knobs_);
  }

  // Each partition has a writer of its own. The outputs of the first attempts to submit the job have partitions too.
  RandomJob endless_partitioned_job(uint64_t number) {
    constexpr int kAttempts = 2;
    const storage::Create whole = stream_with_partitions(absl::StrCat("in-", number), knob("partitions"));
    JobHabits habits = draw_habits(Oddity::kNone, knobs_.below(4) == 0 ? 100 : 0);
    habits.endless = true;
    habits.numbers_keys = knobs_.coin();
    std::vector<InputText> inputs;
    for (uint32_t partition = 0; partition < whole.partitions; ++partition) {
      const std::string text = habits.numbers_keys
                                   ? numbered_text(knob("lines"), absl::StrCat("p", partition, "."), &knobs_)
                                   : random_text(knob("lines"), Oddity::kNone, &knobs_) + "a last\n";
      FeedPlan plan = feed_of_partition(whole, partition);
      plan.before = text.substr(0, text.rfind('\n', knobs_.below(text.size() / 2)) + 1);
      plan.text = text.substr(plan.before.size());
      plan.duration_ns = static_cast<int64_t>(knob("seconds")) * kSecond;
      inputs.push_back({plan.target.name, text});
      feed_plans_.emplace(jobs_.size(), std::move(plan));
    }
    RandomJob job = partitioned_job("stream:" + whole.target.name, inputs, habits, &knobs_);
    for (int attempt = 1; attempt <= kAttempts && job.has_partitions; ++attempt)
      stored_plans_.push_back(feed_of_partition(
          stream_with_partitions(absl::StrCat("out-", jobs_.size(), ".", attempt), knob("partitions")), 0));
    return job;
  }

  void prepare_feeds() {
    if (feed_plans_.empty() && stored_plans_.empty()) return;
    // A stream with partitions is refused until all nodes have announced their release.
    if (workload_.knob("partitions").high > 0) run(kAnnouncedNs, [] { return false; });
    port_.emplace(&world_, &cluster_);
    for (const auto& [job, plan] : feed_plans_)
      jobs_[job].feeds.push_back(&feeds_.emplace_back(plan, &world_, &*port_, &verdict_));
    std::vector<Feed*> stored;
    for (const FeedPlan& plan : stored_plans_)
      stored.push_back(&feeds_.emplace_back(plan, &world_, &*port_, &verdict_));
    bool is_ready = run(kFormsNs, [this] { return std::ranges::all_of(feeds_, &Feed::is_prepared); });
    if (is_ready && !stored.empty()) {
      std::ranges::for_each(stored, &Feed::begin);
      is_ready = run(kFormsNs, [&stored] { return std::ranges::all_of(stored, &Feed::is_done); });
    }
    if (!is_ready && !over()) verdict_.breach(Invariant::kEnds, "the inputs can't be created");
  }

  void prepare_owner() {
    if (workload_.knob("owners").high == 0 || over()) return;
    JobOwner& owner = owner_.emplace(workload_, &world_, &cluster_, &verdict_);
    watch_.may_fail = [&owner](const JobRecord& job, const Status& why) {
      return is_owned(job) && owner.may_fail(why);
    };
    if (!run(kFormsNs, [&owner] { return owner.is_prepared(); }) && !over())
      verdict_.breach(Invariant::kEnds, "the inputs can't be created");
  }

  void prepare_branching() {
    if (workload_.knob("branching").high == 0 || over()) return;
    BranchingOwner& owner = branching_.emplace(workload_, &world_, &cluster_, input_watch_, &verdict_);
    cluster_.tasks().observers.push_back(&owner);
    if (!run(kFormsNs, [&owner] { return owner.is_prepared(); }) && !over())
      verdict_.breach(Invariant::kEnds, "the inputs can't be created");
  }

  void prepare_views() {
    if (workload_.knob("views").high == 0 || over()) return;
    run(kAnnouncedNs, [] { return false; });  // A job gets a circuit only when all nodes have announced their release.
    ViewsOwner& owner = views_.emplace(workload_, &world_, &cluster_, &verdict_);
    cluster_.tasks().observers.push_back(&owner);
    if (!run(kFormsNs, [&owner] { return owner.is_prepared(); }) && !over())
      verdict_.breach(Invariant::kEnds, "the inputs can't be created");
  }

  const Weather workload_;
  io::SimWorld world_;
  io::SimRandom knobs_;
  Verdict verdict_;
  NodeCluster cluster_;
  JobWatch watch_;
  InputWatch input_watch_;
  JobClients clients_;
  JobFaults faults_;
  std::vector<RandomJob> jobs_;
  std::optional<ReplicaFaults> replica_faults_;
  std::multimap<size_t, FeedPlan> feed_plans_;  // By the job's index.
  std::vector<FeedPlan> stored_plans_;          // These are complete before any job is submitted.
  uint64_t endless_jobs_ = 0;
  std::optional<StreamPort> port_;
  std::deque<Feed> feeds_;
  std::optional<JobOwner> owner_;
  std::optional<BranchingOwner> branching_;
  std::optional<ViewsOwner> views_;
  bool finished_ = false;

  // true: it came about in time.
  bool run(int64_t ns, const std::function<bool()>& until) {
    const int64_t end_ns = world_.clock.now_ns() + ns;
    int64_t next_look_ns = 0;
    world_.scheduler.post(end_ns, [] {});
    while (world_.clock.now_ns() < end_ns && !over()) {
      world_.scheduler.step();
      watch_.check_writers();
      if (views_) views_->read();
      faults_.steps().look(cluster_.meta().table());
      if (world_.clock.now_ns() < next_look_ns) continue;
      next_look_ns = world_.clock.now_ns() + kLookNs;
      clients_.look();
      if (owner_) owner_->look();
      if (branching_) branching_->look();
      if (views_) views_->look();
      if (until()) return true;
    }
    return false;
  }
};
}  // namespace

Outcome run_jobs(const Weather& workload, uint64_t seed, const TraceLine& trace) {
  JobsRun run(workload, seed, trace);
  return outcome_of(&run);
}
}  // namespace rs::sim
