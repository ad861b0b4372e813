#include "plan/lowering/views_task.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "operators/ends/views/views.h"
#include "operators/lines/records/table_place.h"

namespace rs {
void add_views_task(std::vector<PlannedSink>* sinks, Graph* graph) {
  std::vector<views::Definition> definitions;
  PipelineEnd task;
  for (PlannedSink& sink : *sinks) {
    if (sink.node == nullptr || !sink.node->sink.is_view()) continue;
    if (definitions.empty()) task = add_group(TaskKind::kDurable, 1, "views", graph);
    for (const PipelineEnd& end : std::exchange(sink.ends, {task})) {
      append_operator(end, table_place_verb(absl::StrCat(definitions.size(), " ")), graph);
      link_groups(end, task, {}, graph);
    }
    definitions.push_back(sink.node->layout.view);
  }
  if (definitions.empty()) return;
  TaskSpec& spec = graph->tasks[task.tasks[0].value];
  spec.fold = views_verb(std::move(definitions));
  spec.emit_changes = true;
}
}  // namespace rs
