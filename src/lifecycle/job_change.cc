#include "lifecycle/job_change.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/variants.h"
#include "connectors/stream/partitioned_source.h"
#include "engine/framed/operator_work.h"
#include "lifecycle/continued_clocks.h"
#include "lifecycle/held_rows.h"
#include "lifecycle/lineage.h"
#include "lifecycle/sink_change.h"
#include "lifecycle/state_terms.h"
#include "lifecycle/time_change.h"
#include "operators/ends/gate/gate.h"
#include "operators/ends/rows/rows.h"
#include "operators/program_traits.h"
#include "operators/registry.h"
#include "operators/weighted/specs.h"
#include "operators/window/timed_spec.h"
#include "plan/bind/inputs.h"
#include "plan/group_graph.h"
#include "rows/time/pinned_zone.h"

namespace rs {
namespace {
struct Stage {
  const StageIdentity* identity = nullptr;
  std::string pipeline;   // Identifies its pipeline in every version of the job.
  std::string follows;    // The text of the stage before it.
  std::string text;       // As written, in backquotes.
  std::string key;        // What decides its key, if it has state.
  std::string_view form;  // The name of its verb's stored form, which decides the layout of its state.
  std::string rows;       // If its state holds whole rows: their form.
  std::string time;       // The `window` or `expire` that it takes, in backquotes, or nothing.
  // How messages name these two. They differ from them if the stage comes from SQL.
  std::string shown_key, shown_time;
  uint64_t lineage = 0;  // See lineages_of().
  uint32_t group = 0, tasks = 0;
  const TaskSpec* head = nullptr;  // The first task of its group. Null if it is chained to an earlier stage.
  bool stateful = false;
  const StateTerms* terms = nullptr;   // Set by compare_jobs() if it has state and has_generated_names().
  const StateTerms* traced = nullptr;  // The same, whoever has written the stage.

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

// The graph lists the stages group by group, whereas those of several inputs or branches alternate in the job.
Stages in_job_order(Stages stages, const Graph& graph) {
  Stages ordered;
  for (uint32_t place = 0; !stages.empty(); ++place) {
    const bool in_source = std::ranges::binary_search(graph.source_stages, place);
    const auto next = std::ranges::find_if(stages, [&](const Stage& stage) {
      if (!graph.stage_groups.empty()) return stage.group == graph.stage_groups.at(place);
      return graph.joined.empty() || (stage.group == 0) == in_source;
    });
    RS_CHECK(next != stages.end(), "each stage has its tasks");
    ordered.push_back(std::move(*next));
    stages.erase(next);
  }
  return ordered;
}

Stages stages_of(const Graph& graph) {
  Stages stages;
  const std::vector<TaskId> starts = group_starts(graph);
  for (uint32_t group = 0; group < starts.size(); ++group) {
    const TaskSpec& task = graph.tasks[starts[group].value];
    const auto end = static_cast<uint32_t>(group + 1 < starts.size() ? starts[group + 1].value : graph.tasks.size());
    for (size_t i = 0; i < task.stages.size(); ++i) {
      Stage& stage = stages.emplace_back();
      stage.text = "`" + task.stages[i] + "`";
      stage.group = group;
      stage.tasks = end - starts[group].value;
      if (i > 0 || task.kind == TaskKind::kSource) continue;
      stage.head = &task;
      stage.stateful = stage.is_aggregate() || has_keyed_operator(graph, starts[group]);
      if (const auto* verb = dynamic_cast<const Verb*>(task.fold.get())) stage.form = verb->form().name;
    }
  }
  return in_job_order(std::move(stages), graph);
}

bool holds_rows(const Stage& stage) {
  if (stage.form.empty()) return stage.sorts();
  const std::optional<VerbType> type = stage.identity->type();
  return facts_of(stage.head->fold).holds_rows.value_or(type == VerbType::kTop || type == VerbType::kDedup);
}

// True for a `dedup` that names no columns.
bool keys_whole_rows(const StageIdentity& stage) {
  const auto is_option = [](const std::string& word) { return word.starts_with("keep="); };
  return stage.type() == VerbType::kDedup && std::all_of(stage.argv.begin() + 1, stage.argv.end(), is_option);
}

// The compiler writes the key and the window of a stage directly before it.
void show_keys_and_times(const std::vector<std::optional<size_t>>& previous, Stages* stages) {
  for (size_t i = 0; i < stages->size(); ++i) {
    Stage& stage = (*stages)[i];
    stage.shown_key = stage.key;
    stage.shown_time = stage.time;
    for (std::optional<size_t> j = previous[i]; j && stage.identity->is_compiled; j = previous[*j]) {
      const std::optional<VerbType> type = (*stages)[*j].identity->type();
      if (type != VerbType::kKey && type != VerbType::kWindow) break;
      (type == VerbType::kKey ? stage.shown_key : stage.shown_time) = (*stages)[*j].text;
    }
  }
}

// If the whole line is the key, a stage that selects or adds fields decides the key.
Stages stages_of(const ComparedJob& job) {
  Stages stages = stages_of(job.graph);
  RS_CHECK(stages.size() == job.identity.stages.size(), "the graph was planned from these stages");
  const std::vector<std::optional<size_t>> previous = previous_stages(job.identity.stages);
  const std::vector<uint64_t> lineages = lineages_of(job.identity);
  std::vector<std::string> fields_after(stages.size()), time_after(stages.size());
  for (size_t i = 0; i < stages.size(); ++i) {
    const StageIdentity& identity = job.identity.stages[i];
    std::string& fields = fields_after[i] = previous[i] ? fields_after[*previous[i]] : "";
    std::string& time = time_after[i] = previous[i] ? time_after[*previous[i]] : "";
    stages[i].pipeline =
        identity.branch == 0 ? absl::StrCat(identity.input) : job.identity.branches[identity.branch - 1];
    stages[i].follows = previous[i] ? stages[*previous[i]].text : "the source";
    if (stages[i].stateful) stages[i].time = std::exchange(time, {});
    stages[i].identity = &identity;
    stages[i].lineage = lineages[i];
    stages[i].key = identity.key == "line" ? "the whole line" + fields : "`" + identity.key + "`";
    const bool on_rows = stages[i].sorts() || (!stages[i].form.empty() && !facts_of(stages[i].head->fold).folds_lines);
    if (on_rows && identity.key == "line" && !keys_whole_rows(identity)) stages[i].key = "no key";
    if (holds_rows(stages[i])) stages[i].rows = form_of_rows(job.identity, i);
    if (stages[i].stateful) fields.clear();
    const std::optional<VerbType> type = identity.type();
    if (type && sets_time(*type)) time = "`" + absl::StrJoin(without_time_options(identity.argv), " ") + "`";
    if (type == VerbType::kProject || type == VerbType::kUnnest || type == VerbType::kLookup ||
        program_traits(identity.argv[0]).selects_fields)
      absl::StrAppend(&fields, " after `", absl::StrJoin(identity.argv, " "), "`");
  }
  show_keys_and_times(previous, &stages);
  return stages;
}

// The stages refer to the result.
std::vector<StateTerms> give_terms(const JobIdentity& job, Terms* terms, Stages* stages) {
  std::vector<StateTerms> states = trace_states(job, terms);
  RS_CHECK(states.size() == stages->size(), "each stage was traced");
  for (size_t i = 0; i < states.size(); ++i) (*stages)[i].traced = &states[i];
  for (size_t i = 0; i < states.size(); ++i)
    if (Stage& stage = (*stages)[i]; stage.stateful && has_generated_names(*stage.identity, stage.text))
      stage.terms = &states[i];
  return states;
}

bool have_measures(const Stage& a, const Stage& b) {
  return a.terms != nullptr && b.terms != nullptr && !a.terms->measures.empty() && !b.terms->measures.empty();
}

bool is_operator(const Stage& stage) { return stage.is_program() && stage.head->program->framed; }

bool same_command(const Stage& a, const Stage& b) {
  return a.identity->kind == b.identity->kind && a.pipeline == b.pipeline &&
         without_time_options(a.identity->argv) == without_time_options(b.identity->argv) &&
         is_operator(a) == is_operator(b) && (!is_operator(a) || a.head->program->env == b.head->program->env);
}

// Returns the results that `after` adds to those of `before`, which is the same verb. Nothing if it has no such rule.
std::optional<StatusOr<std::vector<std::string>>> added_results(const Stage& before, const Stage& after) {
  const std::vector<std::string>&old_words = before.identity->argv, &words = after.identity->argv;
  const VerbDescriptor* verb = before.identity->type() && after.identity->type() ? find_verb(words[0]) : nullptr;
  if (verb == nullptr || verb->added_results == nullptr || old_words[0] != words[0]) return std::nullopt;
  if (!have_measures(before, after)) {
    const StatusOr<std::vector<std::string>> by_text = verb->added_results(old_words.back(), words.back());
    if (by_text.ok() || before.traced == nullptr || before.traced->measures.empty()) return by_text;
    const auto guarded = added_measures(*before.traced, *after.traced);  // As after an error that advises nullif.
    return guarded ? *guarded : by_text;
  }
  const std::optional<std::vector<std::string>> added = added_measures(*before.terms, *after.terms);
  return added ? std::optional<StatusOr<std::vector<std::string>>>(*added) : std::nullopt;
}

bool extends(const Stage& before, const Stage& after) {
  const auto added = added_results(before, after);
  return added && added->ok();
}

// How well `after` continues `before`; 0 if it cannot. Keeping a state outweighs all stateless stages together.
uint64_t likeness(const Stage& before, const Stage& after) {
  constexpr uint64_t kState = uint64_t{1} << 32;
  if (before.pipeline != after.pipeline) return 0;
  const bool same = same_command(before, after);
  if (before.stateful || after.stateful) {
    if (before.stateful != after.stateful || before.key != after.key) return 0;
    if (same) return 3 * kState;
    return (is_operator(before) && is_operator(after)) || extends(before, after) ? 2 * kState : 0;
  }
  if (before.has_clock() && after.has_clock()) return kState;
  if (same) return 3;
  return (before.is_program() && after.is_program()) || before.identity->argv[0] == after.identity->argv[0] ? 1 : 0;
}

// The order-preserving pairing with the greatest total likeness.
Matches align_stages(const Stages& before, const Stages& after) {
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

// Stages are matched within their pipelines, so branches may be added, removed or reordered.
Matches match_stages(const Stages& before, const Stages& after) {
  std::map<std::string, std::array<std::vector<size_t>, 2>> pipelines;
  for (size_t i = 0; i < before.size(); ++i) pipelines[before[i].pipeline][0].push_back(i);
  for (size_t j = 0; j < after.size(); ++j) pipelines[after[j].pipeline][1].push_back(j);
  Matches matches(after.size());
  for (const auto& [id, indexes] : pipelines) {
    std::array<Stages, 2> own;
    for (const size_t i : indexes[0]) own[0].push_back(before[i]);
    for (const size_t j : indexes[1]) own[1].push_back(after[j]);
    for (size_t j = 0; const std::optional<size_t> match : align_stages(own[0], own[1]))
      matches[indexes[1][j++]] = match ? std::optional(indexes[0][*match]) : std::nullopt;
  }
  return matches;
}

bool is_continued(size_t stage, const Matches& matches) {
  return std::ranges::count(matches, std::optional(stage)) > 0;
}

// Returns the first new stage with state in this pipeline that continues nothing, or null.
const Stage* first_added(const Stages& after, const Matches& matches, const std::string& pipeline) {
  for (size_t j = 0; j < after.size(); ++j)
    if (after[j].stateful && !matches[j] && after[j].pipeline == pipeline) return &after[j];
  return nullptr;
}

// An aggregate may be removed, and any stage together with its branch. A stage that seems to replace one is more likely
// a mistake than a wish to lose the state.
Status check_removal(const Stage& lost, const Stage* added, bool keeps_pipeline) {
  if (added == nullptr && (lost.is_aggregate() || !keeps_pipeline)) return Ok();
  if (added == nullptr) return update_refused(lost.text + " has state, so it cannot be removed or lose its key");
  if (have_measures(lost, *added)) RS_RETURN_IF_ERROR(check_same_terms(*lost.terms, *added->terms));
  if (const auto results = added_results(lost, *added); results && !results->ok())
    return update_refused(absl::StrCat(lost.text, " has state, so ", results->status().message()));
  if (!same_command(lost, *added) && !(is_operator(lost) && is_operator(*added)) && !extends(lost, *added))
    return update_refused(absl::StrCat(lost.text, " has state, so it cannot be replaced by ", added->text));
  if (lost.key == added->key) return update_refused(lost.text + " has state, so it cannot be moved");
  return update_refused(
      absl::StrCat("the key of ", lost.text, " cannot change from ", lost.shown_key, " to ", added->shown_key));
}

Status check_state_is_kept(const Stages& before, const Stages& after, const Matches& matches, const JobIdentity& job) {
  for (size_t i = 0; i < before.size(); ++i) {
    if (!before[i].stateful || is_continued(i, matches)) continue;
    const bool keeps_pipeline =
        before[i].identity->branch == 0 || std::ranges::count(job.branches, before[i].pipeline) > 0;
    RS_RETURN_IF_ERROR(check_removal(before[i], first_added(after, matches, before[i].pipeline), keeps_pipeline));
  }
  for (size_t j = 0; j < after.size(); ++j) {
    const std::optional<size_t> match = matches[j];
    if (!match || !after[j].stateful) continue;
    const Stage& old = before[*match];
    if (old.head->emit_changes != after[j].head->emit_changes)
      return update_refused(old.text + " cannot switch between final values and --emit changes");
    if (old.time != after[j].time)
      return update_refused(
          absl::StrCat(old.text, " has state, so ", old.time.empty() ? after[j].shown_time : old.shown_time,
                       old.time.empty() ? " cannot be added" : " cannot change, except for delay= and idle="));
    if (old.lineage != after[j].lineage)
      return update_refused(old.text + " has state, so the sources and results that reach it cannot change");
    if (old.form != after[j].form)
      return update_refused(old.text + " has state, so it cannot switch between plain lines and rows");
    if (old.rows != after[j].rows)
      return update_refused(old.text + " holds whole rows, so the stages before it cannot change their columns");
    if (same_command(old, after[j])) continue;
    if (std::ranges::any_of(after, [&](const Stage& other) { return other.stateful && same_command(old, other); }))
      return update_refused(old.text + " has state, so it cannot be moved");
    if (const Stage* added = first_added(after, matches, old.pipeline))
      return update_refused(absl::StrCat("the state of ", old.text, " could belong to ", after[j].text, " or to ",
                                         added->text, "; change one operator in each update"));
  }
  return Ok();
}

Status check_terms_are_kept(const Stages& before, const Stages& after, const Matches& matches) {
  std::vector<ContinuedTerms> states;
  for (size_t j = 0; j < after.size(); ++j) {
    const std::optional<size_t> match = matches[j];
    if (!match || before[*match].terms == nullptr || after[j].terms == nullptr) continue;
    RS_RETURN_IF_ERROR(check_same_terms(*before[*match].terms, *after[j].terms));
    states.emplace_back(before[*match].terms, after[j].terms);
  }
  return check_filters_stay(states);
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
  // A clock matters as long as a stage that it feeds is continued.
  const auto keeps_used_clock = [&](size_t keeper) {
    for (size_t i = 0; i < old_stages.size() && old_stages[keeper].has_clock(); ++i) {
      if (!old_stages[i].stateful || !is_continued(i, matches)) continue;
      for (const OutputSpec& output : old_stages[keeper].head->outputs)
        if (output.clock && std::ranges::count(old_stages[i].head->in, output.channels[0]) > 0) return true;
    }
    return false;
  };
  for (size_t i = 0; i < old_stages.size(); ++i) {
    const auto next = static_cast<size_t>(std::ranges::find(matches, std::optional(i)) - matches.begin());
    if (keeps_used_clock(i) && (next == matches.size() || !new_stages[next].has_clock()))
      return update_refused(
          old_stages[i].text +
          " keeps the watermark, so it must stay the last stage with tasks before the one that uses it");
  }
  return check_source_clocks(before.graph, after.graph);
}

// Files that a filter has skipped are not among the job's inputs, and positions depend on how the files are read.
Status check_same_files(const Graph& before, const Graph& after) {
  const auto filter_of = [](const Graph& graph, size_t input) {
    const std::vector<OperatorSpecPtr>& chain = chain_of(graph.tasks[0], input);
    const ReadTable* const table = chain.empty() ? nullptr : read_table_of(*chain[0]);
    return table == nullptr ? "" : table->file_filter;
  };
  for (size_t input = 0; input < std::min(before.inputs(), after.inputs()); ++input) {
    if (!filter_of(before, input).empty() && filter_of(before, input) != filter_of(after, input))
      return update_refused(
          "the conditions on the columns of directories cannot change, because they have skipped files");
    if (before.source_of(input).packed != after.source_of(input).packed)
      return update_refused("the files of the source would be read differently");
  }
  return Ok();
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

std::string replacement_text(const Stage& old, const Stage& stage) {
  // Two stages from SQL can have one description although the compiler has written them differently.
  const bool is_rewritten = stage.identity->is_compiled && stage.identity->type() != VerbType::kLookup;
  if (old.text == stage.text) return (is_rewritten ? "change " : "reload ") + stage.text;
  const std::string text =
      absl::StrCat("replace ", old.text, " with ", stage.text, stage.stateful ? ", which keeps its state" : "");
  const std::vector<std::string> added =
      extends(old, stage) ? added_results(old, stage).value().value() : std::vector<std::string>();
  return added.empty()
             ? text
             : absl::StrCat(text, "; ", absl::StrJoin(added, ", "), added.size() == 1 ? " starts" : " start", " empty");
}

void warn_of_open_windows(const Stages& before, const Matches& matches, std::vector<std::string>* warnings) {
  for (size_t i = 0; i < before.size(); ++i) {
    const Timing* const timing = before[i].head != nullptr ? facts_of(before[i].head->fold).timing : nullptr;
    if (timing != nullptr && timing->adds_bounds() && !is_continued(i, matches))
      warnings->push_back("the rows in the open windows of " + before[i].text + " will be in none of its results");
  }
}

void list_stages(const Stages& before, const Stages& after, const Matches& matches, std::vector<std::string>* lines) {
  for (size_t i = 0; i < before.size(); ++i)
    if (!is_continued(i, matches) && !before[i].identity->is_tee())
      lines->push_back("remove " + before[i].text + (before[i].stateful ? ", and discard its state" : ""));
  for (size_t j = 0; j < after.size(); ++j) {
    const Stage& stage = after[j];
    const std::optional<size_t> match = matches[j];
    if (!match) {
      if (!stage.identity->is_tee())
        lines->push_back(absl::StrCat("add ", stage.text, " after ", stage.follows,
                                      stage.stateful ? "; its state starts empty" : ""));
      continue;
    }
    const Stage& old = before[*match];
    if (!same_command(old, stage) || old.identity->argv != stage.identity->argv)
      lines->push_back(replacement_text(old, stage));
    if (old.tasks != stage.tasks && (old.head != nullptr || stage.head != nullptr))
      lines->push_back(absl::StrCat("change the tasks of ", stage.text, " from ", old.tasks, " to ", stage.tasks));
  }
}

std::set<std::string> pinned_zones(const Graph& graph) {
  std::set<std::string> zones;
  const auto add = [&zones](const OperatorSpecPtr& spec) {
    const rows::Program* const program = spec ? spec->row_input().program : nullptr;
    for (const rows::Step& step : program != nullptr ? std::span(program->steps) : std::span<const rows::Step>())
      if (const rows::Expression* const value = rows::expression_of(step)) rows::add_pinned_zones(*value, &zones);
  };
  for (const TaskSpec& task : graph.tasks) {
    for (const uint32_t chain : chain_numbers(task)) std::ranges::for_each(chain_of(task, chain), add);
    for (const OutputSpec& output : task.outputs) add(output.combine);
    if (const Timing* timing = facts_of(task.fold).timing) zones.insert(write_fields(rows::Zone(timing->windows.zone)));
  }
  return zones;
}

// R3: a deletion must be computed as its insertion was.
Status check_same_stages(const ComparedJob& before, const Stages& old_stages, const ComparedJob& after,
                         const Stages& new_stages) {
  const auto is_same = [](const Stage& old, const Stage& stage) {
    return old.group == stage.group && old.identity->argv == stage.identity->argv;
  };
  if (before.identity.branches == after.identity.branches && std::ranges::equal(old_stages, new_stages, is_same)) {
    if (pinned_zones(before.graph) == pinned_zones(after.graph)) return Ok();
    return update_refused(
        "the rules of a time zone have changed since the job began, and a deletion must repeat its insertion");
  }
  return update_refused(
      "the stages and tables of a job whose rows can be deleted cannot change, because a deletion must repeat its "
      "insertion");
}

}  // namespace

Status check_same_ends(const JobIdentity& before, const JobIdentity& after) {
  const auto text_of = [](std::vector<std::string> sources) {
    std::ranges::replace(sources, "join", "and");  // That word precedes each further source.
    return absl::StrJoin(sources, " ");
  };
  if (before.sources != after.sources)
    return update_refused(absl::StrCat("the source cannot change from `", text_of(before.sources), "` to `",
                                       text_of(after.sources), "`"));
  return check_same_last_sink(before, after);
}

StatusOr<JobChange> compare_jobs(const ComparedJob& before, const ComparedJob& after) {
  RS_RETURN_IF_ERROR(check_same_ends(before.identity, after.identity));
  RS_CHECK(before.graph.sources == after.graph.sources, "the source tasks keep their logs");
  if (reads_own_stream_partitions(before.graph) != reads_own_stream_partitions(after.graph))
    return update_refused("event time cannot be added or removed while several tasks read a partitioned stream");
  Stages old_stages = stages_of(before), new_stages = stages_of(after);
  Terms terms;
  const std::vector<StateTerms> old_terms = give_terms(before.identity, &terms, &old_stages),
                                new_terms = give_terms(after.identity, &terms, &new_stages);
  const auto reads_weights = [](const std::string& source) { return source.find(" changes=weights") != source.npos; };
  const bool has_weights = weighted::has_weighted_verb(before.graph) || weighted::has_weighted_verb(after.graph) ||
                           std::ranges::any_of(before.identity.sources, reads_weights);
  if (has_weights) RS_RETURN_IF_ERROR(check_same_stages(before, old_stages, after, new_stages));
  JobChange change{.stages = match_stages(old_stages, new_stages)};
  RS_RETURN_IF_ERROR(check_state_is_kept(old_stages, new_stages, change.stages, after.identity));
  RS_RETURN_IF_ERROR(check_terms_are_kept(old_stages, new_stages, change.stages));
  RS_RETURN_IF_ERROR(check_time_is_kept(before, old_stages, after, new_stages, change.stages));
  if (table_form(before.graph) != table_form(after.graph))
    return update_refused("the columns or the format of the source would be read differently");
  RS_RETURN_IF_ERROR(check_same_files(before.graph, after.graph));
  change.groups.resize(group_starts(after.graph).size());
  RS_CHECK(change.groups.size() >= 2, "a job has sources and sinks");
  change.groups.front() = 0;
  RS_RETURN_IF_ERROR(match_sinks(before, after, &change));
  list_stages(old_stages, new_stages, change.stages, &change.lines);
  warn_of_open_windows(old_stages, change.stages, &change.warnings);
  const auto links = [](const JobIdentity& job) {
    std::vector<std::tuple<uint32_t, uint32_t, uint32_t>> places;
    for (const StageIdentity& stage : job.stages) places.emplace_back(stage.input, stage.branch, stage.other_branch);
    return std::pair(places, job.branches);
  };
  if (change.lines.empty() && links(before.identity) != links(after.identity))
    change.lines.emplace_back("move a branch");
  list_limits(before.graph, after.graph, &change.lines);
  for (size_t j = 0; j < new_stages.size(); ++j) {
    const std::optional<size_t> match = change.stages[j];
    if (match && (new_stages[j].stateful || new_stages[j].has_clock()) && !broken(Variant::kUpdateForgetsState))
      change.groups[new_stages[j].group] = old_stages[*match].group;
  }
  match_clock_tasks(before.graph, after.graph, &change.groups);
  const std::vector<TaskId> starts = group_starts(after.graph);
  for (uint32_t group = 0; has_weights && group < starts.size(); ++group)
    if (const TaskSpec& task = after.graph.tasks[starts[group].value]; task.fold && !weighted::gate_of(task))
      change.groups[group] = group;
  if (serves_views(after.graph))
    change.groups[GroupGraph(after.graph).views().value()] = GroupGraph(before.graph).views();
  for (const Stage& stage : new_stages)
    if (stage.stateful && !keeps_time_senders(before.graph, after.graph, change.groups, stage.group))
      return update_refused(stage.text +
                            " has state that depends on its watermark, so that cannot come from another place");
  return change;
}

bool has_same_work(const ComparedJob& before, const ComparedJob& after) {
  return before.identity.sources == after.identity.sources && before.identity.sink == after.identity.sink &&
         check_same_stages(before, stages_of(before), after, stages_of(after)).ok();
}

std::vector<uint32_t> stage_sizes(const Graph& graph) {
  std::vector<uint32_t> sizes;
  for (const Stage& stage : stages_of(graph)) sizes.push_back(stage.tasks);
  return sizes;
}

std::vector<std::string> stage_texts(const Graph& graph) {
  std::vector<std::string> texts;
  for (const Stage& stage : stages_of(graph)) texts.push_back(stage.text.substr(1, stage.text.size() - 2));
  return texts;
}

std::optional<Graph> without_removed_programs(const ComparedJob& before, const ComparedJob& after) {
  std::optional<Graph> graph;
  for (const Stage& stage : stages_of(before)) {
    if (stage.identity->branch == 0 || std::ranges::count(after.identity.branches, stage.pipeline) > 0) continue;
    if (!stage.is_program() || stage.stateful || stage.head->program->whole_input) continue;
    if (!graph) graph = before.graph;
    const uint32_t first = group_starts(*graph)[stage.group].value;
    for (TaskSpec& task : std::span(graph->tasks).subspan(first, stage.tasks))
      task.program = {.argv = {"sed", "d"}, .stage = task.stages[0]};
  }
  return graph;
}

std::optional<Graph> with_replaced_program(const ComparedJob& before, const ComparedJob& after) {
  if (before.identity.branches != after.identity.branches) return std::nullopt;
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
  const uint32_t first = group_starts(graph)[lost->group].value;
  for (uint32_t i = 0; i < lost->tasks; ++i) {
    graph.tasks[first + i].stages[0] = program.stage;
    graph.tasks[first + i].program = program;
  }
  return graph;
}
}  // namespace rs
