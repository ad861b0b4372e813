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
    sheet->gauge("members", "Members in the list of this node.", of(counts[state]), {{"state", name}});
  }
  sheet->gauge("member_duplicates", "Identities under which two nodes run.", of(view.duplicates.size()));
  sheet->gauge("member_generation", "Generation of this node.", of(view.self.id.generation.value));
  sheet->gauge("member_drop_ratio", "Fraction of received datagrams that is thrown away on purpose.", view.drop);
  Both(sheet, "member_datagrams", "Datagrams of membership.").put(metrics.datagrams_in, metrics.datagrams_out);
  Both(sheet, "member_datagram_bytes", "Payload of datagrams of membership.").put(metrics.bytes_in, metrics.bytes_out);
  Both(sheet, "member_exchange_bytes", "Bytes of exchanges of full state.")
      .put(metrics.exchange_bytes_in, metrics.exchange_bytes_out);
  sheet->counter("member_dropped_datagrams", "Datagrams thrown away on purpose.", of(metrics.dropped));
  sheet->counter("member_refused", "Datagrams and exchanges that no member of this cluster made.", of(metrics.refused));
  sheet->counter("member_probes", "Members asked whether they live.", of(metrics.probes));
  sheet->counter("member_failed_probes", "Probes without an answer.", of(metrics.probes_failed));
  sheet->counter("member_suspicions", "Suspicions that this node heard of.", of(metrics.suspicions));
  sheet->counter("member_refutations", "Suspicions of this node that it contradicted.", of(metrics.refutations));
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
  sheet->gauge("files_known", "0 until the meta store has told this node of the groups.", known ? 1 : 0);
  if (known) {
    sheet->gauge("files_groups", "Placement groups that the cluster has used.", of(health.groups));
    sheet->gauge("files_groups_not_whole", "Groups of the cluster that lack a sound replica.",
                 of(health.unwell.size()));
    sheet->gauge("files_replicas_wanted", "Replicas that each group should have.", of(health.copies));
    sheet->gauge("files_replicas_fewest", "Replicas of the group that has the fewest.", of(fewest));
    sheet->gauge("files_replicas_in_doubt", "Replicas on this node that must be mended.", of(in_doubt));
    sheet->gauge("files_repairs", "Groups that this node is copying to another.", of(repairs));
    sheet->gauge("files_repair_bytes", "Bytes that this node has left to copy.", of(health.copy_bytes));
    sheet->gauge("files_repair_bytes_per_second", "Speed of those copies.", of(health.copy_bytes_per_s));
  }
  const FilesHealth::Disk& disk = health.disks.front();
  sheet->counter("files_bad_records", "Records on this disk that failed their checksum.", of(disk.bad_records));
  sheet->gauge("files_scrubbed_ratio", "Progress of the present check of this disk.", of(disk.scrubbed_percent) / 100);
  sheet->gauge("files_disk_full", "1 if this disk is too full for new files.", disk.forbids.empty() ? 0 : 1);
  if (disk.bytes == UINT64_MAX) return;
  sheet->gauge("files_disk_bytes", "Size of this node's disk.", of(disk.bytes));
  sheet->gauge("files_disk_free_bytes", "Free space on it.", of(disk.free_bytes));
}

void measure_network(const io::NetworkMetrics& metrics, MetricSheet* sheet) {
  Both(sheet, "network_datagrams", "Datagrams of the node's socket.").put(metrics.datagrams_in, metrics.datagrams_out);
  Both(sheet, "network_datagram_bytes", "Their bytes.").put(metrics.datagram_bytes_in, metrics.datagram_bytes_out);
  Both(sheet, "network_frames", "Frames of connections between nodes.").put(metrics.frames_in, metrics.frames_out);
  Both(sheet, "network_stream_bytes", "Bytes of connections between nodes.")
      .put(metrics.stream_bytes_in, metrics.stream_bytes_out);
  sheet->counter("network_lost_datagrams", "Datagrams that found no room.", of(metrics.datagrams_dropped));
  sheet->gauge("network_connections", "Connections between nodes that are logged in.", of(metrics.connections));
  sheet->counter("network_refused_connections", "Connections that ended before they were logged in.",
                 of(metrics.refused));
}
}  // namespace rs
