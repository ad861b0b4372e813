#include "plan/update/job_change.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/added_quarantine.h"
#include "engine/framed/operator_work.h"
#include "operators/aggregate/aggregate.h"
#include "operators/program_traits.h"
#include "operators/rows/rows.h"
#include "operators/stats/specs.h"
#include "plan/update/held_rows.h"
#include "plan/update/time_change.h"

namespace rs {
namespace {
struct Stage {
  const StageIdentity* identity = nullptr;
  std::string text;       // As written, in backquotes.
  std::string key;        // What decides its key, if it has state.
  std::string_view form;  // The name of its verb's stored form, which decides the layout of its state.
  std::string rows;       // If its state holds whole rows: their form.
  std::string time;       // The `window` or `expire` that it takes, in backquotes, or nothing.
  uint32_t group = 0, tasks = 0;
  const TaskSpec* head = nullptr;  // The first task of its group. Null if it is chained to an earlier stage.
  bool stateful = false;

  bool is_program() const { return head != nullptr && head->program; }
  bool sorts() const { return is_program() && head->program->whole_input; }
  bool has_clock() const {
    return head != nullptr &&
           std::ranges::any_of(head->outputs, [](const OutputSpec& output) { return output.clock.has_value(); });
  }
  bool is_aggregate() const { return (head != nullptr && head->fold) || sorts(); }
};
using Stages = std::vector<Stage>;
using Matches = std::vector<std::optional<size_t>>;

// The first task of each group.
std::vector<uint32_t> group_starts(const Graph& graph) {
  std::vector<uint32_t> starts;
  for (uint32_t id = 0; id < graph.tasks.size(); ++id)
    if (id == 0 || begins_group(graph.tasks[id])) starts.push_back(id);
  return starts;
}

// The first stages of every input run in the source tasks, so the graph lists them first.
Stages in_job_order(const Stages& stages, const std::vector<uint32_t>& source_stages) {
  RS_CHECK(source_stages.size() <= stages.size(), "the sources have these stages");
  Stages ordered;
  size_t in_source = 0, other = source_stages.size();
  for (uint32_t place = 0; place < stages.size(); ++place) {
    const bool is_next = in_source < source_stages.size() && source_stages[in_source] == place;
    ordered.push_back(stages.at(is_next ? in_source++ : other++));
  }
  return ordered;
}

Stages stages_of(const Graph& graph) {
  Stages stages;
  const std::vector<uint32_t> starts = group_starts(graph);
  for (uint32_t group = 0; group < starts.size(); ++group) {
    const TaskSpec& task = graph.tasks[starts[group]];
    const auto end = static_cast<uint32_t>(group + 1 < starts.size() ? starts[group + 1] : graph.tasks.size());
    for (size_t i = 0; i < task.stages.size(); ++i) {
      Stage& stage = stages.emplace_back();
      stage.text = "`" + task.stages[i] + "`";
      stage.group = group;
      stage.tasks = end - starts[group];
      if (i > 0 || task.kind == TaskKind::kSource) continue;
      stage.head = &task;
      stage.stateful = stage.is_aggregate() || has_keyed_operator(graph, TaskId(starts[group]));
      if (const auto* verb = dynamic_cast<const Verb*>(task.fold.get())) stage.form = verb->form().name;
    }
  }
  return graph.joined.empty() ? stages : in_job_order(stages, graph.source_stages);
}

bool holds_rows(const Stage& stage) {
  if (stage.sorts() || stage.form == TopSpec::kForm.name) return true;
  if (stage.form == DedupSpec::kForm.name) return options_of<DedupSpec>(*stage.head->fold)->keep_last;
  const std::optional<VerbType> type = stage.identity->type();  // In a window, these hold their rows until it closes.
  return !stage.form.empty() && stage.form != AggregateSpec::kForm.name &&
         (type == VerbType::kTop || type == VerbType::kDedup);
}

// True for a `dedup` that names no columns.
bool keys_whole_rows(const StageIdentity& stage) {
  const auto is_option = [](const std::string& word) { return word.starts_with("keep="); };
  return stage.type() == VerbType::kDedup && std::all_of(stage.argv.begin() + 1, stage.argv.end(), is_option);
}

// If the whole line is the key, a stage that selects or adds fields decides the key.
Stages stages_of(const ComparedJob& job) {
  Stages stages = stages_of(job.graph);
  RS_CHECK(stages.size() == job.identity.stages.size(), "the graph was planned from these stages");
  std::vector<std::string> fields_of_input(job.graph.inputs()), time_of_input(job.graph.inputs());
  for (size_t i = 0; i < stages.size(); ++i) {
    const StageIdentity& identity = job.identity.stages[i];
    std::string &fields = fields_of_input.at(identity.input), &time = time_of_input.at(identity.input);
    if (stages[i].stateful) stages[i].time = std::exchange(time, {});
    stages[i].identity = &identity;
    stages[i].key = identity.key == "line" ? "the whole line" + fields : "`" + identity.key + "`";
    const bool on_rows = stages[i].sorts() || (!stages[i].form.empty() && stages[i].form != AggregateSpec::kForm.name);
    if (on_rows && identity.key == "line" && !keys_whole_rows(identity)) stages[i].key = "no key";
    if (holds_rows(stages[i])) stages[i].rows = form_of_rows(job.identity, i);
    if (stages[i].stateful) fields.clear();
    const std::optional<VerbType> type = identity.type();
    if (type && sets_time(*type)) time = "`" + absl::StrJoin(without_time_options(identity.argv), " ") + "`";
    if (type == VerbType::kProject || type == VerbType::kUnnest || type == VerbType::kLookup ||
        program_traits(identity.argv[0]).selects_fields)
      absl::StrAppend(&fields, " after `", absl::StrJoin(identity.argv, " "), "`");
  }
  return stages;
}

bool is_operator(const Stage& stage) { return stage.is_program() && stage.head->program->framed; }

bool same_command(const Stage& a, const Stage& b) {
  return a.identity->kind == b.identity->kind && a.identity->input == b.identity->input &&
         without_time_options(a.identity->argv) == without_time_options(b.identity->argv) &&
         is_operator(a) == is_operator(b) && (!is_operator(a) || a.head->program->env == b.head->program->env);
}

// How well `after` continues `before`; 0 if it cannot. Keeping a state outweighs all stateless stages together.
uint64_t likeness(const Stage& before, const Stage& after) {
  constexpr uint64_t kState = uint64_t{1} << 32;
  if (before.identity->input != after.identity->input) return 0;
  const bool same = same_command(before, after);
  if (before.stateful || after.stateful) {
    if (before.stateful != after.stateful || before.key != after.key) return 0;
    if (same) return 3 * kState;
    return is_operator(before) && is_operator(after) ? 2 * kState : 0;
  }
  if (before.has_clock() && after.has_clock()) return kState;
  if (same) return 3;
  return (before.is_program() && after.is_program()) || before.identity->argv[0] == after.identity->argv[0] ? 1 : 0;
}

// The order-preserving pairing with the greatest total likeness.
Matches match_stages(const Stages& before, const Stages& after) {
  std::vector<std::vector<uint64_t>> best(before.size() + 1, std::vector<uint64_t>(after.size() + 1));
  for (size_t i = before.size(); i-- > 0;)
    for (size_t j = after.size(); j-- > 0;)
      best[i][j] = std::max({best[i + 1][j], best[i][j + 1], best[i + 1][j + 1] + likeness(before[i], after[j])});
  Matches matches(after.size());
  for (size_t i = 0, j = 0; i < before.size() && j < after.size();) {
    const uint64_t pair = likeness(before[i], after[j]);
    if (pair > 0 && best[i][j] == best[i + 1][j + 1] + pair) {
      matches[j++] = i++;
    } else if (best[i + 1][j] >= best[i][j + 1]) {
      ++i;
    } else {
      ++j;
    }
  }
  return matches;
}

bool is_continued(size_t stage, const Matches& matches) {
  return std::ranges::count(matches, std::optional(stage)) > 0;
}

// `added` is the first new stage with state that continues nothing, if there is one.
Status lost_state(const Stage& lost, const Stage* added) {
  if (added == nullptr) return update_refused(lost.text + " has state, so it cannot be removed or lose its key");
  if (!same_command(lost, *added) && !(is_operator(lost) && is_operator(*added)))
    return update_refused(absl::StrCat(lost.text, " has state, so it cannot be replaced by ", added->text));
  if (lost.key == added->key) return update_refused(lost.text + " has state, so it cannot be moved");
  return update_refused(absl::StrCat("the key of ", lost.text, " cannot change from ", lost.key, " to ", added->key));
}

Status check_state_is_kept(const Stages& before, const Stages& after, const Matches& matches) {
  const Stage* added = nullptr;
  for (size_t j = after.size(); j-- > 0;)
    if (after[j].stateful && !matches[j]) added = &after[j];
  for (size_t i = 0; i < before.size(); ++i)
    if (before[i].stateful && !is_continued(i, matches)) return lost_state(before[i], added);
  for (size_t j = 0; j < after.size(); ++j) {
    const std::optional<size_t> match = matches[j];
    if (!match && after[j].is_aggregate())
      return update_refused(after[j].text + " cannot be added, because it would miss the input that was already read");
    if (!match || !after[j].stateful) continue;
    const Stage& old = before[*match];
    if (old.head->emit_changes != after[j].head->emit_changes)
      return update_refused(old.text + " cannot switch between final values and --emit changes");
    if (old.time != after[j].time)
      return update_refused(
          absl::StrCat(old.text, " has state, so ", old.time.empty() ? after[j].time : old.time,
                       old.time.empty() ? " cannot be added" : " cannot change, except for delay= and idle="));
    if (old.form != after[j].form)
      return update_refused(old.text + " has state, so it cannot switch between plain lines and rows");
    if (old.rows != after[j].rows)
      return update_refused(old.text + " holds whole rows, so the stages before it cannot change their columns");
    if (same_command(old, after[j])) continue;
    if (std::ranges::any_of(after, [&](const Stage& other) { return other.stateful && same_command(old, other); }))
      return update_refused(old.text + " has state, so it cannot be moved");
    if (added != nullptr)
      return update_refused(absl::StrCat("the state of ", old.text, " could belong to ", after[j].text, " or to ",
                                         added->text, "; change one operator in each update"));
  }
  return Ok();
}

// A new clock would start without a watermark, and let rows through to windows that have closed.
Status check_time_is_kept(const ComparedJob& before, const Stages& old_stages, const ComparedJob& after,
                          const Stages& new_stages, const Matches& matches) {
  for (size_t j = 0; j < new_stages.size(); ++j) {
    const std::optional<size_t> match = matches[j];
    if (!match || !new_stages[j].stateful) continue;
    const Stage& old = old_stages[*match];
    RS_RETURN_IF_ERROR(check_same_time({before.graph, *old.head}, {after.graph, *new_stages[j].head}, old.text));
  }
  for (size_t i = 0; i < old_stages.size(); ++i) {
    const auto next = static_cast<size_t>(std::ranges::find(matches, std::optional(i)) - matches.begin());
    if (old_stages[i].has_clock() && (next == matches.size() || !new_stages[next].has_clock()))
      return update_refused(
          old_stages[i].text +
          " keeps the watermark, so it must stay the last stage with tasks before the one that uses it");
  }
  return check_source_clocks(before.graph, after.graph);
}

// How the rows of each table are read, without the offsets of its files. A source that is no table has an empty text.
std::vector<std::string> table_form(const Graph& graph) {
  const auto form_of = [](const std::vector<OperatorSpecPtr>& chain) {
    return chain.empty() ? "" : reading_form(*chain[0]);
  };
  std::vector<std::string> forms = {form_of(graph.tasks[0].chain)};
  std::ranges::transform(graph.tasks[0].joined_chains, std::back_inserter(forms), form_of);
  return forms;
}

// The group of sinks that writes the quarantine, or the result.
std::optional<uint32_t> sink_group(const Graph& graph, bool quarantine) {
  const std::vector<uint32_t> starts = group_starts(graph);
  for (uint32_t group = 0; group < starts.size(); ++group)
    if (const auto& sink = graph.tasks[starts[group]].sink; sink && sink->refused == quarantine) return group;
  return std::nullopt;
}
std::optional<uint32_t> quarantine_group(const Graph& graph) { return sink_group(graph, true); }

bool quarantines_lines(const Graph& graph) { return quarantine_group(graph) && !graph.quarantines_only_late_rows; }

const SinkSpecPhysical& sink_of(const Graph& graph) {
  const std::optional<SinkSpecPhysical>& sink = result_sink(graph).sink;
  RS_CHECK(sink.has_value(), "a job has a result");
  return *sink;
}

Status check_same_form(const Graph& before, const Graph& after) {
  if (table_form(before) != table_form(after))
    return update_refused("the columns or the format of the source would be read differently");
  if (sink_of(before).header != sink_of(after).header)
    return update_refused("the columns of the output cannot change, because it has only one header");
  if ((sink_of(before).mode == SinkMode::kFinal) != (sink_of(after).mode == SinkMode::kFinal))
    return update_refused("the output cannot switch between final values and appended lines");
  if (quarantine_group(before) && !quarantine_group(after)) return update_refused("the quarantine cannot be removed");
  return Ok();
}

void list_stages(const Stages& before, const Stages& after, const Matches& matches, std::vector<std::string>* lines) {
  for (size_t i = 0; i < before.size(); ++i)
    if (!is_continued(i, matches)) lines->push_back("remove " + before[i].text);
  for (size_t j = 0; j < after.size(); ++j) {
    const Stage& stage = after[j];
    const std::optional<size_t> match = matches[j];
    if (!match) {
      lines->push_back(absl::StrCat("add ", stage.text, " after ", j == 0 ? "the source" : after[j - 1].text));
      continue;
    }
    const Stage& old = before[*match];
    if (!same_command(old, stage) || old.identity->argv != stage.identity->argv) {
      lines->push_back(old.text == stage.text ? "reload " + stage.text
                                              : absl::StrCat("replace ", old.text, " with ", stage.text,
                                                             stage.stateful ? ", which keeps its state" : ""));
    }
    if (old.tasks != stage.tasks && (old.head != nullptr || stage.head != nullptr))
      lines->push_back(absl::StrCat("change the tasks of ", stage.text, " from ", old.tasks, " to ", stage.tasks));
  }
}

void list_limits(const Graph& before, const Graph& after, std::vector<std::string>* lines) {
  const auto list = [lines](const char* option, auto from, auto to, const char* unit, const char* zero) {
    const auto text = [&](auto value) { return value == 0 ? std::string(zero) : absl::StrCat(value, unit); };
    if (from != to) lines->push_back(absl::StrCat("change ", option, " from ", text(from), " to ", text(to)));
  };
  const ProgramLimits &from = before.program_limits, &to = after.program_limits;
  list("--rate", before.policy.rate, after.policy.rate, "/s", "unlimited");
  list("--max-line", before.max_line_bytes, after.max_line_bytes, " bytes", "the default");
  list("--memory", before.memory_bytes, after.memory_bytes, " bytes", "the default");
  list("--batch-timeout", from.timeout_ms, to.timeout_ms, " ms", "the default");
  list("--program-memory", from.memory_bytes, to.memory_bytes, " bytes", "the default");
  list("--program-processes", from.processes, to.processes, "", "the default");
  if (!quarantines_lines(before) && quarantines_lines(after)) lines->emplace_back("quarantine bad lines");
  if (!before.source.skip_missing && after.source.skip_missing) lines->emplace_back("skip missing input");
}
}  // namespace

Status update_refused(const std::string& why) {
  return make_error(
      ErrorId::kUpdateRefused, why,
      {{"next", "leave that part of the job as it is, or start the new job separately with a new output"}});
}

Status check_same_ends(const JobIdentity& before, const JobIdentity& after) {
  if (before.sources != after.sources)
    return update_refused(absl::StrCat("the source cannot change from `", absl::StrJoin(before.sources, " "), "` to `",
                                       absl::StrJoin(after.sources, " "), "`"));
  if (before.sink != after.sink)
    return update_refused(absl::StrCat("the sink cannot change from `", before.sink, "` to `", after.sink, "`"));
  return Ok();
}

StatusOr<JobChange> compare_jobs(const ComparedJob& before, const ComparedJob& after) {
  RS_RETURN_IF_ERROR(check_same_ends(before.identity, after.identity));
  RS_CHECK(before.graph.sources == after.graph.sources, "the source tasks keep their logs");
  const Stages old_stages = stages_of(before), new_stages = stages_of(after);
  JobChange change{.stages = match_stages(old_stages, new_stages)};
  RS_RETURN_IF_ERROR(check_state_is_kept(old_stages, new_stages, change.stages));
  RS_RETURN_IF_ERROR(check_time_is_kept(before, old_stages, after, new_stages, change.stages));
  RS_RETURN_IF_ERROR(check_same_form(before.graph, after.graph));
  list_stages(old_stages, new_stages, change.stages, &change.lines);
  list_limits(before.graph, after.graph, &change.lines);

  change.groups.resize(group_starts(after.graph).size());
  RS_CHECK(change.groups.size() >= 2, "a job has sources and sinks");
  change.groups.front() = 0;
  for (const bool quarantine : {false, true})
    if (const std::optional<uint32_t> group = sink_group(after.graph, quarantine))
      change.groups[*group] = sink_group(before.graph, quarantine);
  for (size_t j = 0; j < new_stages.size(); ++j) {
    const std::optional<size_t> match = change.stages[j];
    if (match && (new_stages[j].stateful || new_stages[j].has_clock()) && !broken(Variant::kUpdateForgetsState))
      change.groups[new_stages[j].group] = old_stages[*match].group;
  }
  return change;
}

std::vector<uint32_t> stage_sizes(const Graph& graph) {
  std::vector<uint32_t> sizes;
  for (const Stage& stage : stages_of(graph)) sizes.push_back(stage.tasks);
  return sizes;
}

std::optional<Graph> with_replaced_program(const ComparedJob& before, const ComparedJob& after) {
  const Stages old_stages = stages_of(before), new_stages = stages_of(after);
  const auto [lost, next] = std::ranges::mismatch(old_stages, new_stages, same_command);
  if (lost == old_stages.end() || !lost->is_program()) return std::nullopt;
  const auto rest_is = [&, from = lost + 1](Stages::const_iterator first) {
    return std::equal(from, old_stages.end(), first, new_stages.end(), same_command);
  };
  ProgramSpec program{.argv = {"cat"}, .stage = "cat"};
  if (lost->stateful || !rest_is(next)) {
    if (next == new_stages.end() || !next->is_program() || is_operator(*lost) != is_operator(*next))
      return std::nullopt;
    if (!rest_is(next + 1)) return std::nullopt;
    program = next->head->program.value_or(program);
  }
  Graph graph = before.graph;
  const uint32_t first = group_starts(graph)[lost->group];
  for (uint32_t i = 0; i < lost->tasks; ++i) {
    graph.tasks[first + i].stages[0] = program.stage;
    graph.tasks[first + i].program = program;
  }
  return graph;
}
}  // namespace rs
