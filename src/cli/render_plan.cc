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

// The names of docs/concepts/values.md.
std::string_view kind_of_values(const DataType& type) {
  using enum DataType::Kind;
  if (type.is_number()) return type.is_integer() ? "integer" : type.is_floating() ? "float" : "decimal";
  if (type.is_timestamp() || type.kind == kDate) return "time";
  if (type.is_interval()) return "duration";
  return type.kind == kBoolean ? "boolean" : type.is_nested() || type.kind == kJson ? "json" : "text";
}

JsonObject edge_json(const Edge& edge) {
  constexpr std::string_view kForms[] = {"lines", "columns", "records"}, kPartitions[] = {"source", "key", "none"};
  const std::string columns = absl::StrJoin(edge.columns, ",", [](std::string* out, const Edge::Column& column) {
    JsonObject object;
    object.text("name", column.name);
    if (column.type.kind != DataType::Kind::kAny)
      object.text("type", kind_of_values(column.type)).text("data_type", data_type_text(column.type));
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

std::string indented(const std::string& lines) {
  std::string text;
  for (const absl::string_view line : absl::StrSplit(lines, '\n', absl::SkipEmpty()))
    absl::StrAppend(&text, "    ", line, "\n");
  return text;
}

std::string sink_box(const std::string& sink, bool ordered) {
  return (ordered ? "└─ in order\n" : "└─ unordered\n") + open_box(1, "") + row(sink, "sink");
}

struct Boxes {
  std::string text;  // The last box is left open.
  Edge edge = {};
  bool ordered = true;
};
Boxes stage_boxes(const Plan& plan, uint32_t input, uint32_t branch, Boxes boxes);

Boxes input_boxes(const Plan& plan, uint32_t input) {
  const Plan::Joined source = input == 0 ? Plan::Joined{plan.source, plan.table} : plan.joined.at(input - 1);
  std::string text =
      open_box(plan.source_tasks, input != 0                    ? ", shared with the first source"
                                  : plan.may_have_fewer_sources ? ", or fewer if the input has fewer parts"
                                                                : "");
  text += row(source.source, "source");
  for (const absl::string_view part : absl::StrSplit(source.table, "; ", absl::SkipEmpty()))
    text += row("  " + std::string(part), "");
  const Edge edge = input < plan.source_outputs.size() ? plan.source_outputs[input] : Edge();
  return stage_boxes(plan, input, 0, {text + edge_rows({}, edge), edge});
}

// The second input of a join or a union, or the pipeline of an `also`.
Boxes further_boxes(const Plan& plan, uint32_t input, uint32_t branch) {
  if (branch == 0) return input_boxes(plan, input);
  const std::string start = "┌ in the tasks of that result\n" + row("result:" + plan.branches.at(branch - 1).name, "");
  return stage_boxes(plan, input, branch, {.text = start, .ordered = false});
}

std::string branch_text(const Plan& plan, const PlannedStage& tee, const Boxes& before) {
  const Branch& branch = plan.branches.at(tee.other_branch - 1);
  const Boxes boxes =
      stage_boxes(plan, tee.input, tee.other_branch, {"┌ in the same tasks\n", before.edge, before.ordered});
  if (branch.kind == Branch::Kind::kResult) return boxes.text + "└─ result:" + branch.name + "\n";
  return boxes.text + sink_box(branch.name, boxes.ordered) + "└─\n";
}

// The pipeline that ends in this tee, if it is that of an `also`.
std::string also_text(const Plan& plan, const PlannedStage& tee) {
  if (tee.link != StageSpec::Link::kTee || !plan.branches.at(tee.other_branch - 1).host) return "";
  const Branch& branch = plan.branches[tee.other_branch - 1];
  const Boxes boxes = further_boxes(plan, tee.input, tee.branch);
  const bool is_result = branch.kind == Branch::Kind::kResult;
  return "also\n" + indented(boxes.text + (is_result ? "└─ result:" + branch.name + "\n"
                                                     : sink_box(branch.name, boxes.ordered) + "└─\n"));
}

bool is_untyped_tee(const Plan& plan, const PlannedStage& stage) {
  if (stage.link != StageSpec::Link::kTee) return false;
  const Branch& branch = plan.branches.at(stage.other_branch - 1);
  return branch.kind == Branch::Kind::kReader || branch.host;
}

// Adds the stages of one pipeline. A second input is indented before its stage, and a branch after its tee.
Boxes stage_boxes(const Plan& plan, uint32_t input, uint32_t branch, Boxes boxes) {
  using Link = StageSpec::Link;
  for (const PlannedStage& stage : plan.stages) {
    if (stage.input != input || stage.branch != branch || is_untyped_tee(plan, stage)) continue;
    const char* const shuffle = stage.is_in_circuit ? "└─ changes\n" : "└─ shuffle by key\n";
    if (!stage.chained) boxes.text += stage.shuffled ? shuffle : "└─ in order\n";
    boxes.ordered &= !stage.shuffled;
    if (stage.link == Link::kJoin || stage.link == Link::kUnion) {
      const Boxes second = further_boxes(plan, stage.other_input, stage.other_branch);
      boxes.text += indented(second.text + (stage.link == Link::kJoin ? shuffle : "└─ union\n"));
      boxes.ordered &= second.ordered;
    }
    if (stage.is_in_circuit) boxes.text += "┌ in the circuit, which is one task with one log\n";
    if (!stage.chained && !stage.is_in_circuit)
      boxes.text += open_box(stage.tasks, stage.durable ? ", log and commit" : "");
    boxes.text += stage_rows(stage);
    if (!stage.id.empty()) boxes.text += edge_rows(std::exchange(boxes.edge, stage.output), stage.output);
    if (stage.link == Link::kTee) boxes.text += indented(branch_text(plan, stage, boxes));
  }
  return boxes;
}
}  // namespace

std::string plan_text(const Plan& plan) {
  RS_CHECK(plan.source_tasks > 0, "a task reads the source");
  const Boxes boxes = input_boxes(plan, 0);
  std::string text = boxes.text + sink_box(plan.sink, boxes.ordered);
  if (!plan.late_rows.empty()) text += row(plan.late_rows, "late rows");
  text += "└─ " + plan.delivery + "\n";
  for (const PlannedStage& stage : plan.stages) text += also_text(plan, stage);
  if (!plan.update) return text;
  text += plan.update->changes.empty() ? "the update would change nothing\n" : "the update would:\n";
  for (const std::string& line : plan.update->changes) text += "  " + line + "\n";
  for (const std::string& line : plan.update->warnings) text += "warning: " + line + "\n";
  return text;
}

std::string plan_json(const Plan& plan) {
  std::string stages;
  for (const PlannedStage& stage : plan.stages) {
    JsonObject object;
    object.text("text", stage.text).text("kind", stage.kind).number("tasks", stage.tasks);
    object.boolean("chained", stage.chained).boolean("shuffled", stage.shuffled).boolean("durable", stage.durable);
    object.text("note", stage.note);
    if (stage.is_in_circuit) object.boolean("circuit", true);
    if (!stage.time.empty()) object.text("time", absl::StrJoin(stage.time, "; "));
    if (stage.input != 0) object.number("input", stage.input);
    if (stage.branch != 0) object.number("branch", stage.branch);
    if (stage.link == StageSpec::Link::kJoin) object.number("joins", stage.other_input);
    if (stage.link == StageSpec::Link::kUnion) object.number("unites", stage.other_input);
    if (stage.other_branch != 0) object.number("other_branch", stage.other_branch);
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
  const auto put_branch = [](std::string* out, const Branch& branch) {
    constexpr const char* kKinds[] = {"sink", "result", "reads"};
    out->append(JsonObject().text(kKinds[static_cast<size_t>(branch.kind)], branch.name).str());
  };
  if (!plan.branches.empty()) object.array("branches", absl::StrJoin(plan.branches, ",", put_branch));
  if (!plan.late_rows.empty()) object.text("late_rows", plan.late_rows);
  const auto put_edge = [](std::string* out, const Edge& edge) { out->append(edge_json(edge).str()); };
  if (!plan.source_outputs.empty()) object.array("source_outputs", absl::StrJoin(plan.source_outputs, ",", put_edge));
  const auto put_text = [](std::string* out, const std::string& line) { rows::put_json_string(line, out); };
  if (plan.update) object.array("changes", absl::StrJoin(plan.update->changes, ",", put_text));
  if (plan.update) object.array("warnings", absl::StrJoin(plan.update->warnings, ",", put_text));
  return object.str() + "\n";
}
}  // namespace rs
