#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "cli/format.h"
#include "cli/render.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
constexpr size_t kTextColumns = 40;

std::string open_box(uint32_t tasks, const std::string& what) {
  return "┌ " + count_of(tasks, "task", "tasks") + what + "\n";
}

std::string row(const std::string& text, const std::string& what) {
  if (what.empty()) return "│   " + text + "\n";
  const size_t gap = text.size() < kTextColumns ? kTextColumns - text.size() : 2;
  return "│   " + text + std::string(gap, ' ') + what + "\n";
}

std::string stage_rows(const PlannedStage& stage) {
  std::string text = row(stage.text, stage.note.empty() ? stage.kind : stage.kind + "; " + stage.note);
  for (const std::string& sentence : stage.time) text += row("  " + sentence, "");
  return text;
}

// Describes the columns of an edge and its other properties, unless they are those of the edge before it.
std::string edge_rows(const Edge& before, const Edge& edge) {
  std::string text;
  for (const auto describe : {describe_columns, describe_properties})
    if (describe(edge) != describe(before)) text += row("  → " + describe(edge), "");
  return text;
}

std::string json_names(const std::vector<std::string>& names) {
  return absl::StrJoin(names, ",", [](std::string* out, const std::string& name) { out->append(json_text(name)); });
}

JsonObject edge_json(const Edge& edge) {
  constexpr std::string_view kForms[] = {"lines", "columns", "records"}, kPartitions[] = {"source", "key", "none"};
  const std::string columns = absl::StrJoin(edge.columns, ",", [](std::string* out, const Edge::Column& column) {
    JsonObject object;
    object.text("name", column.name);
    if (column.type) object.text("type", rows::type_name(*column.type));
    out->append(object.str());
  });
  JsonObject object;
  object.text("form", kForms[static_cast<size_t>(edge.form)]).array("columns", columns);
  object.array("group_key", json_names(edge.group_key));
  if (edge.has_unique_rows()) object.array("unique_key", json_names(*edge.unique_key));
  object.array("event_times", json_names(edge.event_times));
  object.text("partitions", kPartitions[static_cast<size_t>(edge.partitions)]);
  return object.boolean("ends", edge.ends).boolean("only_appends", edge.only_appends());
}

// The boxes of one input. The last one is left open, and the second input of a join is indented before its box.
std::string pipeline_boxes(const Plan& plan, uint32_t input) {
  const Plan::Joined source = input == 0 ? Plan::Joined{plan.source, plan.table} : plan.joined.at(input - 1);
  std::string text = open_box(plan.source_tasks, input == 0 ? "" : ", shared with the first source");
  text += row(source.source, "source");
  for (const absl::string_view part : absl::StrSplit(source.table, "; ", absl::SkipEmpty()))
    text += row("  " + std::string(part), "");
  Edge edge = input < plan.source_outputs.size() ? plan.source_outputs[input] : Edge();
  text += edge_rows({}, edge);
  for (const PlannedStage& stage : plan.stages) {
    if (stage.input != input) continue;
    if (!stage.chained) text += stage.shuffled ? "└─ shuffle by key\n" : "└─ in order\n";
    const std::string second = stage.joins == 0 ? "" : pipeline_boxes(plan, stage.joins) + "└─ shuffle by key\n";
    for (const absl::string_view line : absl::StrSplit(second, '\n', absl::SkipEmpty()))
      text += "    " + std::string(line) + "\n";
    if (!stage.chained) text += open_box(stage.tasks, stage.durable ? ", log and commit" : "");
    text += stage_rows(stage);
    if (!stage.id.empty()) text += edge_rows(std::exchange(edge, stage.output), stage.output);
  }
  return text;
}
}  // namespace

std::string plan_text(const Plan& plan) {
  RS_CHECK(plan.source_tasks > 0, "a task reads the source");
  const bool ordered = std::ranges::none_of(plan.stages, &PlannedStage::shuffled);
  std::string text = pipeline_boxes(plan, 0);
  text += (ordered ? "└─ in order\n" : "└─ unordered\n") + open_box(1, "") + row(plan.sink, "sink");
  if (!plan.late_rows.empty()) text += row(plan.late_rows, "late rows");
  return text + "└─ " + plan.delivery + "\n";
}

std::string plan_json(const Plan& plan) {
  std::string stages;
  for (const PlannedStage& stage : plan.stages) {
    JsonObject object;
    object.text("text", stage.text).text("kind", stage.kind).number("tasks", stage.tasks);
    object.boolean("chained", stage.chained).boolean("shuffled", stage.shuffled).boolean("durable", stage.durable);
    object.text("note", stage.note);
    if (!stage.time.empty()) object.text("time", absl::StrJoin(stage.time, "; "));
    if (stage.input != 0) object.number("input", stage.input);
    if (stage.joins != 0) object.number("joins", stage.joins);
    if (!stage.id.empty()) object.text("id", stage.id).object("output", edge_json(stage.output));
    stages += (stages.empty() ? "" : ",") + object.str();
  }
  JsonObject object;
  object.text("source", plan.source).number("source_tasks", plan.source_tasks).array("stages", stages);
  object.text("sink", plan.sink).text("delivery", plan.delivery);
  if (!plan.table.empty()) object.text("table", plan.table);
  std::string joined;
  for (const Plan::Joined& input : plan.joined)
    joined += (joined.empty() ? "" : ",") + JsonObject().text("source", input.source).text("table", input.table).str();
  if (!joined.empty()) object.array("joined", joined);
  if (!plan.late_rows.empty()) object.text("late_rows", plan.late_rows);
  const auto put_edge = [](std::string* out, const Edge& edge) { out->append(edge_json(edge).str()); };
  if (!plan.source_outputs.empty()) object.array("source_outputs", absl::StrJoin(plan.source_outputs, ",", put_edge));
  return object.str() + "\n";
}
}  // namespace rs
