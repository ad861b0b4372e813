#include "node/node_metrics.h"

#include <algorithm>
#include <array>

#include "base/check.h"

namespace rs {
namespace {
double of(uint64_t number) { return static_cast<double>(number); }
double of(const std::atomic<uint64_t>& counter) { return of(counter.load(std::memory_order_relaxed)); }

class Both {  // a counter with a direction
 public:
  Both(MetricSheet* sheet, std::string_view name, std::string_view help) : sheet_(sheet), name_(name), help_(help) {}
  template <class Number>
  void put(const Number& in, const Number& out) {
    sheet_->counter(name_, help_, of(in), {{"direction", "in"}});
    sheet_->counter(name_, help_, of(out), {{"direction", "out"}});
  }

 private:
  MetricSheet* const sheet_;
  const std::string_view name_, help_;
};
}  // namespace

void measure_membership(const membership::MemberView& view, const membership::Metrics& metrics, MetricSheet* sheet) {
  std::array<uint64_t, 4> counts{};
  for (const membership::ListedMember& each : view.members) {
    const auto state = static_cast<size_t>(each.member.standing.state);
    RS_CHECK(state < counts.size(), "all states are counted");
    if (!each.replaced) ++counts[state];
  }
  for (size_t state = 0; state < counts.size(); ++state) {
    const std::string name = membership::state_name(static_cast<membership::State>(state));
    sheet->gauge("members", "Members in this node's membership list.", of(counts[state]), {{"state", name}});
  }
  sheet->gauge("member_duplicates", "Identities shared by two running nodes.", of(view.duplicates.size()));
  sheet->gauge("member_generation", "Generation of this node.", of(view.self.id.generation.value));
  sheet->gauge("member_drop_ratio", "Fraction of received datagrams dropped by loss injection.", view.drop);
  Both(sheet, "member_datagrams", "Membership datagrams.").put(metrics.datagrams_in, metrics.datagrams_out);
  Both(sheet, "member_datagram_bytes", "Payload bytes of membership datagrams.")
      .put(metrics.bytes_in, metrics.bytes_out);
  Both(sheet, "member_exchange_bytes", "Bytes of full-state exchanges.")
      .put(metrics.exchange_bytes_in, metrics.exchange_bytes_out);
  sheet->counter("member_dropped_datagrams", "Datagrams dropped by loss injection.", of(metrics.dropped));
  sheet->counter("member_refused", "Datagrams and exchanges rejected as not from this cluster.", of(metrics.refused));
  sheet->counter("member_probes", "Liveness probes sent.", of(metrics.probes));
  sheet->counter("member_failed_probes", "Probes that got no response.", of(metrics.probes_failed));
  sheet->counter("member_suspicions", "Suspicions seen by this node.", of(metrics.suspicions));
  sheet->counter("member_refutations", "Suspicions of this node that it refuted.", of(metrics.refutations));
  sheet->counter("member_failures", "Members that failed.", of(metrics.failures));
}

void measure_files(const FilesHealth& health, MetricSheet* sheet) {
  RS_CHECK(health.disks.size() == 1, "each node reports its own disk");
  uint64_t in_doubt = 0, repairs = 0, fewest = health.copies;
  for (const FilesHealth::Group& group : health.unwell) {
    in_doubt += !group.in_doubt.empty();
    repairs += group.copy_bytes > 0;
    fewest = std::min(fewest, group.replicas);
  }
  const bool known = health.copies > 0;
  sheet->gauge("files_known", "1 once the placement groups are loaded from the meta store.", known ? 1 : 0);
  if (known) {
    sheet->gauge("files_groups", "Placement groups that the cluster has used.", of(health.groups));
    sheet->gauge("files_groups_not_whole", "Placement groups that are not fully replicated.", of(health.unwell.size()));
    sheet->gauge("files_replicas_wanted", "Target number of replicas per group.", of(health.copies));
    sheet->gauge("files_replicas_fewest", "Lowest replica count of any group.", of(fewest));
    sheet->gauge("files_replicas_in_doubt", "Replicas on this node that need repair.", of(in_doubt));
    sheet->gauge("files_repairs", "Groups that this node is copying to another node.", of(repairs));
    sheet->gauge("files_repair_bytes", "Bytes that this node has left to copy.", of(health.copy_bytes));
    sheet->gauge("files_repair_bytes_per_second", "Rate at which this node copies replicas.",
                 of(health.copy_bytes_per_s));
  }
  const FilesHealth::Disk& disk = health.disks.front();
  sheet->counter("files_bad_records", "Records on this disk that failed their checksum.", of(disk.bad_records));
  sheet->gauge("files_scrubbed_ratio", "Progress of the current scrub of this disk.", of(disk.scrubbed_percent) / 100);
  sheet->gauge("files_disk_full", "1 if this disk is too full for new files.", disk.forbids.empty() ? 0 : 1);
  if (disk.bytes == UINT64_MAX) return;
  sheet->gauge("files_disk_bytes", "Size of this node's disk.", of(disk.bytes));
  sheet->gauge("files_disk_free_bytes", "Free space on this node's disk.", of(disk.free_bytes));
}

void measure_network(const io::NetworkMetrics& metrics, MetricSheet* sheet) {
  Both(sheet, "network_datagrams", "Datagrams on the node's socket.").put(metrics.datagrams_in, metrics.datagrams_out);
  Both(sheet, "network_datagram_bytes", "Bytes of datagrams on the node's socket.")
      .put(metrics.datagram_bytes_in, metrics.datagram_bytes_out);
  Both(sheet, "network_frames", "Frames on connections between nodes.").put(metrics.frames_in, metrics.frames_out);
  Both(sheet, "network_stream_bytes", "Bytes on connections between nodes.")
      .put(metrics.stream_bytes_in, metrics.stream_bytes_out);
  sheet->counter("network_lost_datagrams", "Datagrams dropped because a queue was full.",
                 of(metrics.datagrams_dropped));
  sheet->gauge("network_connections", "Authenticated connections between nodes.", of(metrics.connections));
  sheet->counter("network_refused_connections", "Connections closed before authentication.", of(metrics.refused));
}
}  // namespace rs
