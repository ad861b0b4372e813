#include "sim/streams/streams_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/time.h"
#include "hydfs/name.h"
#include "sim/streams/stream_clients.h"
#include "sim/streams/stream_faults.h"

namespace rs::sim {
namespace {
constexpr char kStreamName[] = "events";
constexpr int64_t kSettlesNs = 90 * kSecond;

class StreamsRun {
 public:
  StreamsRun(const Weather& workload, uint64_t seed, const TraceLine& trace)
      : workload_(workload),
        world_(seed),
        knobs_(seed, "knobs"),
        cluster_(&world_),
        port_(&world_, &cluster_),
        clients_(&world_, &port_, &verdict_),
        faults_(workload_, &world_, &cluster_, group_) {
    if (trace) world_.trace.print_to(trace);
  }

  Outcome go() {
    cluster_.stream_limits = {.seal_bytes = knob("seal_bytes"),
                              .seal_appends = knob("seal_appends"),
                              .commit_ns = static_cast<int64_t>(knob("commit_ms")) * kMillisecond,
                              .sealed_journals = knob("sealed")};
    for (uint64_t node = knob("nodes"); node > 0; --node) cluster_.boot(cluster_.add());
    expect("the cluster forms", [this] { return is_formed(); });
    const StreamHabits habits = draw_habits();
    clients_.begin(kStreamName, habits);
    make_weather();
    const auto weather_ns = static_cast<int64_t>(knob("weather_s")) * kSecond;
    faults_.begin(weather_ns);
    run(weather_ns, [] { return false; });
    expect("the faults end", [this] { return world_.clock.now_ns() > faults_.lasts_until_ns(); });
    cluster_.wire().usual.breaks = 0;
    cluster_.meta().faults.late = 0;
    clients_.stop();
    expect("the clients finish", [this] { return clients_.is_idle(); });
    clients_.check_lines();
    expect("retention catches up", [&] { return is_trimmed(habits.retention); });
    if (!verdict_.first()) port_.insist(storage::Remove{clients_.target()}, [](const auto&) {});
    expect("the stream's files are deleted", [this] { return owner_lists(".stream", 0); });
    finished_ = !verdict_.first();
    return outcome();
  }

  Outcome outcome() {
    Outcome out = outcome_so_far(verdict_, &world_, finished_);
    out.counts = clients_.counts();
    for (const auto& [name, n] : faults_.counts()) out.counts["fault " + name] = n;
    return out;
  }
  Verdict& verdict() { return verdict_; }

 private:
  uint64_t knob(const char* name) { return workload_.knob(name).draw(&knobs_); }

  StreamHabits draw_habits() {
    StreamHabits habits{knob("writers"), knob("producers"), knob("readers"), knob("pause_ms"), knob("lines"), {}};
    if (knobs_.coin()) habits.retention.age_ns = static_cast<int64_t>(knob("keep_ms")) * kMillisecond;
    if (knobs_.coin()) habits.retention.bytes = knob("keep_bytes");
    return habits;
  }

  void make_weather() {
    io::WireFaults& wire = cluster_.wire().usual;
    wire.most_ns = static_cast<int64_t>(knob("delay_us")) * 1'000;
    wire.least_ns = wire.most_ns / 10;
    wire.breaks = static_cast<double>(knob("breaks")) / 1'000;
    cluster_.meta().faults.late = static_cast<double>(knob("meta_late")) / 100;
  }

  bool is_formed() {
    for (size_t node = 0; node < cluster_.size(); ++node)
      if (cluster_[node].core().members().view()->members.size() < cluster_.size()) return false;
    return true;
  }

  template <class Holds>
  bool at_owner(Holds holds) {
    for (size_t node = 0; node < cluster_.size(); ++node) {
      hydfs::FileSystem* fs = &cluster_[node].core().files().files();
      if (streams::GroupFiles::serves(fs, group_)) return holds(streams::GroupFiles(fs, group_));
    }
    return false;
  }

  bool owner_lists(const std::string& prefix, size_t files) {
    return at_owner([&](const streams::GroupFiles& group) {
      return group.table().files_below(prefix, group.commit()).size() == files;
    });
  }

  // Only one journal is left, and the segments that the retention keeps.
  bool is_trimmed(const storage::Retention& keep) {
    const std::string prefix = streams::data_prefix(clients_.target().id);
    if (keep.age_ns > 0) return owner_lists(prefix, 1);
    return at_owner([&](const streams::GroupFiles& group) {
      std::vector<streams::Bounds> segments;
      const std::vector<streams::DataFile> files = group.list(prefix);
      for (const streams::DataFile& file : files)
        if (file.name.segment) segments.push_back(*file.name.segment);
      return files.size() == segments.size() + 1 &&
             (keep.bytes == 0 || segments.empty() || segments.back().end - segments.front().end < keep.bytes);
    });
  }

  void expect(const char* what, const std::function<bool()>& holds) {
    if (!run(kSettlesNs, holds)) verdict_.breach(Invariant::kEnds, absl::StrCat("it never happens that ", what));
  }

  bool run(int64_t ns, const std::function<bool()>& until) {
    const int64_t end_ns = world_.clock.now_ns() + ns;
    world_.scheduler.post(end_ns, [] {});
    for (int64_t next_look_ns = 0; world_.clock.now_ns() < end_ns && !verdict_.first();) {
      world_.scheduler.step();
      if (world_.clock.now_ns() < next_look_ns) continue;
      next_look_ns = world_.clock.now_ns() + 20 * kMillisecond;
      if (until()) return true;
    }
    return false;
  }

  const Weather workload_;
  const hydfs::GroupId group_ = hydfs::group_of(streams::definition_name(kStreamName));
  io::SimWorld world_;
  io::SimRandom knobs_;
  Verdict verdict_;
  NodeCluster cluster_;
  StreamPort port_;
  StreamClients clients_;
  StreamFaults faults_;
  bool finished_ = false;
};
}  // namespace

StatusOr<Weather> parse_streams_workload(const std::string& name, std::string_view text) {
  static const WeatherTable kTable = {{
                                          {"nodes", {3, 4}},
                                          {"writers", {1, 2}},
                                          {"producers", {1, 2}},
                                          {"readers", {1, 2}},
                                          {"pause_ms", {20, 300}},
                                          {"lines", {1, 10}},  // Of an append, at most.
                                          {"keep_ms", {500, 4'000}},
                                          {"keep_bytes", {2'000, 20'000}},
                                          {"seal_bytes", {500, 5'000}},
                                          {"seal_appends", {3, 50}},
                                          {"commit_ms", {15'000, 15'000}},
                                          {"sealed", {2, 8}},  // Limits::sealed_journals
                                          {"weather_s", {3, 6}},
                                          {"outage_ms", {100, 5'000}},
                                          {"breaks", {0, 3}},  // Of 1,000 pieces that a connection carries.
                                          {"delay_us", {100, 3'000}},
                                          {"meta_late", {0, 5}},  // Percent.
                                      },
                                      StreamFaults::names()};
  return parse_weather(&kTable, name, text);
}

Outcome run_streams(const Weather& workload, uint64_t seed, const TraceLine& trace) {
  StreamsRun run(workload, seed, trace);
  return outcome_of(&run);
}
}  // namespace rs::sim
