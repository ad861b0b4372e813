#include "embedded/state_rows.h"

#include "embedded/embedded.h"
#include "embedded/new_layout.h"
#include "embedded/sink_log.h"
#include "engine/log/circuit_log.h"
#include "engine/log/state_replay.h"
#include "engine/task/fold_work.h"
#include "plan/group_graph.h"

namespace rs {
namespace {
StatusOr<std::string> entries_of_member(TaskId member, std::string_view bytes) {
  if (bytes.empty()) return "";
  RS_ASSIGN_OR_RETURN(payload, decode_member_payload(bytes));
  return std::string(payload.member == member ? payload.entries : "");
}
}  // namespace

uint64_t count_kept_rows(const RunOptions& options, const Graph& graph, uint32_t layout,
                         const std::vector<uint32_t>& groups, io::Directory* directory) {
  constexpr size_t kBytesAtOnce = 1u << 20;
  const GroupGraph grouped(graph);
  Scratch scratch(scratch_options({.segments = {graph}}, options, directory));
  uint64_t rows = 0;
  for (const uint32_t group : groups) {
    for (const TaskId task : grouped.tasks(group)) {
      std::optional<TaskHistory> history =
          peek_at_log(options.state.value(), log_of_sink(layout, running_task(graph, task)), directory);
      if (!history) continue;
      Chain unused(std::span<const OperatorSpecPtr>(), nullptr);
      const auto work = make_fold_work(graph.tasks[task.value], &unused, &scratch);
      StateReplay replay;
      replay.add({&*history, 1});
      StateReplay::Filter own;
      if (graph.tasks[task.value].circuit) own = std::bind_front(entries_of_member, task);
      for (Status folded; folded.ok() && !replay.done();) folded = replay.step(kBytesAtOnce, work->state(), own);
      rows += work->state()->keys();
    }
  }
  return rows;
}

}  // namespace rs
