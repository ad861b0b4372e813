#include "lifecycle/rebuild.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/hash.h"
#include "base/time.h"
#include "connectors/external/external.h"
#include "connectors/table/table.h"
#include "connectors/table_shape.h"
#include "engine/framed/operator_work.h"
#include "engine/source/input_slots.h"
#include "lifecycle/backfill.h"
#include "lifecycle/backlogs.h"
#include "lifecycle/carried_totals.h"
#include "lifecycle/changed_inputs.h"
#include "lifecycle/continued_gates.h"
#include "lifecycle/fingerprint.h"
#include "lifecycle/kept_measures.h"
#include "lifecycle/lost_history.h"
#include "lifecycle/missed_slots.h"
#include "lifecycle/past_rows.h"
#include "lifecycle/renamed_views.h"
#include "lifecycle/served_rows.h"
#include "lifecycle/sink_change.h"
#include "operators/ends/gate/gate.h"
#include "operators/ends/rows/rows.h"
#include "operators/ends/views/views.h"
#include "operators/weighted/join_paths.h"
#include "operators/weighted/specs.h"
#include "plan/group_graph.h"
#include "plan/lowering/table_layouts.h"

namespace rs {
namespace {

constexpr char kViewPrefix[] = "the view ";
constexpr char kReplayAdvice[] =
    "to include the earlier ones while the source still has them, repeat the update with --replay (in psql: WITH DATA)";

using Origins = std::vector<std::optional<uint32_t>>;
using GatedLines = weighted::GatedSink::Lines;

bool keeps_state(const GroupGraph& graph, uint32_t group) {
  const TaskSpec& task = graph.task(group);
  if (task.program) return task.program->whole_input || has_keyed_operator(graph.graph(), graph.tasks(group)[0]);
  return task.fold && group != graph.views() && weighted::gate_of(task) == nullptr &&
         !facts_of(task.fold).emits_upserts;
}

GatedLines lines_of_sink(const GroupGraph& graph, uint32_t sink) {
  const std::optional<uint32_t> gate = graph.gate_of(sink);
  const auto has_weights = [&graph](const GroupEdge* edge) { return edge->from == 0 || graph.has_weights(*edge); };
  if (!gate || std::ranges::none_of(graph.edges_of_sink(sink), has_weights)) return GatedLines::kOrdered;
  return weighted::gate_of(graph.task(*gate))->sinks.at(graph.place_in_gate(sink)).lines;
}

bool is_alert_sink(const GroupGraph& graph, uint32_t sink) {
  const std::optional<uint32_t> gate = graph.gate_of(sink);
  return gate && weighted::alert_of(graph.task(*gate)) != nullptr;
}

bool is_result_sink(const TaskSpec& task) { return task.sink && !task.sink->refused && !is_view_sink(task); }

// Adds the work that the states of the old plan need, although their operators stay as they are.
StatusOr<JobChange> with_kept_states(const Graph& before, const ChangeOptions& options, JobChange change,
                                     Graph* after) {
  for (const uint32_t group : joins_to_fill(before, *after, change.groups)) change.filled.push_back(group);
  std::ranges::sort(change.filled);
  continue_backfills(before, change.groups, after);
  mark_unordered_backfills(after);
  RS_RETURN_IF_ERROR(continue_backlogs(before, options.accepts_loss, &change, after));
  return change;
}

void set_views(std::vector<views::Definition> views, Graph* graph, ViewFill fill = {}) {
  if (const std::optional<TaskId> task = views_task(*graph))
    graph->tasks[task->value].fold = views_verb(std::move(views), std::move(fill));
}

// An update cannot replace the last sink of a job.
const char* other_output_advice(const TaskSpec& sink) {
  return sink.sink.value().branch_id != 0 ? "give that sink another name, in an update with the whole script or job"
                                          : "leave that sink as it is, and add another one for the new result; or "
                                            "start over with --fresh and a new output";
}

// For each group, the names of the views and sinks that its rows reach. `views` are those of the graph.
std::vector<std::set<std::string>> readers_of_groups(const GroupGraph& graph,
                                                     const std::vector<views::Definition>& views) {
  std::vector<std::set<std::string>> readers(graph.size());
  const auto add = [&](const GroupEdges& edges, const std::string& name) {
    for (const uint32_t group : trace_result(graph, edges).groups) readers[group].insert(name);
  };
  for (size_t place = 0; place < views.size(); ++place)
    add(graph.edges_of_view(place), kViewPrefix + views[place].name);
  for (uint32_t group = 1; group < graph.size(); ++group)
    if (is_result_sink(graph.task(group))) add(graph.edges_of_sink(group), name_of_sink(graph.task(group)));
  return readers;
}

// One attempt, with the slots that the new graph has.
class Rebuild {
 public:
  Rebuild(const ComparedJob& before, const JobIdentity& identity, const ChangeOptions& options, Graph* after)
      : job_(before),
        identity_(identity),
        options_(options),
        after_(*after),
        old_(before.graph),
        new_(*after),
        old_prints_(old_),
        prints_(new_),
        view_origins_(match_views(before.graph, *after, options.former_names)),
        old_readers_(readers_of_groups(old_, with_next_names(views_of(before.graph), *after, view_origins_))),
        readers_(readers_of_groups(new_, views_of(*after))) {}

  Status plan(JobChange* change) {
    change_ = change;
    change->groups.assign(new_.size(), std::nullopt);
    change->groups[0] = 0;
    // A written table cannot be replayed, so its view stands in. A backfill would add its rows to those of a view.
    const bool replays_from_views = options_.history == History::kReplay && options_.backfilled.empty() &&
                                    !table::written_tables(old_.graph()).empty();
    served_.emplace(ServedRows::Plan{old_, old_prints_}, ServedRows::Plan{new_, prints_}, change->groups,
                    options_.history == History::kAsk || replays_from_views);
    RS_RETURN_IF_ERROR(match_sinks(job_, {identity_, after_}, change));
    for (uint32_t group = 1; group < new_.size(); ++group) match_state(group);
    for (uint32_t group = new_.size(); group-- > 1;)
      if (is_better_filled(group)) change->groups[group].reset();
    for (uint32_t group = 1; group < new_.size(); ++group) match_converter(group);
    RS_RETURN_IF_ERROR(continue_gates(old_, new_, options_.layout, &change->groups, &after_));
    if (const std::optional<uint32_t> group = new_.views()) change->groups[*group] = old_.views();
    continue_missed_slots(old_, new_, change->groups, &after_);
    std::vector<bool> has_state;
    for (const std::optional<uint32_t> origin : change->groups) has_state.push_back(origin.has_value());
    past_.emplace(
        new_, std::move(has_state), new_slots(job_.graph, after_),
        PastRows::Inherited{&*served_, groups_that_gain_expiry(old_, new_, change->groups), options_.backfilled});
    plan_views();
    for (uint32_t group = 1; group < new_.size(); ++group)
      if (is_result_sink(new_.task(group))) RS_RETURN_IF_ERROR(plan_sink(group));
    for (uint32_t group = 1; group < new_.size(); ++group) plan_state(group);
    for (const uint32_t group : filled_)
      if (group != new_.views()) change->groups[group].reset();
    for (const auto& [group, measures] : changed_measures_) {
      if (!measures.keeps_places() || (measures.is_complete() && after_.isolates_failures)) filled_.insert(group);
      if (!measures.is_complete()) plan_added_aggregates(group);
      if (measures.loses_expiry) plan_lost_expiry(group);
    }
    for (const std::string& view : read_views_) change->lines.push_back("read the rows of the view " + view);
    set_views(views_of(after_), &after_, {!read_views_.empty(), copied_views_});
    change->filled.assign(filled_.begin(), filled_.end());
    for (const auto& [group, slots] : missed_) add_missed_slots(slots, new_.tasks(group), &after_);
    return Ok();
  }

  const PastRows::Gap& gap() const { return gap_; }
  const std::string& first_in_need() const { return first_in_need_; }
  bool changes_results() const { return !changed_.empty(); }

  // A sink can only take the rows of a replay if its earlier ones are taken back.
  Status check_replay(const std::set<uint32_t>& slots) const {
    const PastRows past(old_, std::vector(old_.size(), true));
    for (uint32_t sink = 1; sink < new_.size(); ++sink) {
      const std::optional<uint32_t> origin = change_->groups[sink];
      if (!origin || !new_.task(sink).sink || is_quarantine(new_.task(sink))) continue;
      const auto is_replayed = [&](const GroupEdge* edge) {
        const std::set<uint32_t> own =
            edge->from == 0 ? std::set{slot_of_input(job_.graph, edge->output->input)} : past.slots_before(edge->from);
        return std::ranges::any_of(own, [&](uint32_t slot) { return slots.contains(slot); });
      };
      if (std::ranges::none_of(old_.edges_of_sink(*origin), is_replayed)) continue;
      if (lines_of_sink(new_, sink) == GatedLines::kOrdered || !gap_of_result(*origin).slots.empty())
        return make_error(ErrorId::kUpdateRefused,
                          "a replay would write rows twice to " + name_of_sink(new_.task(sink)) +
                              ", because those that it has got cannot be taken back",
                          {{"next", other_output_advice(new_.task(sink))}});
    }
    return Ok();
  }

  std::vector<RebuiltResult> unnamed_results() const {
    std::set<uint32_t> kept;
    for (uint32_t group = 1; group < new_.size(); ++group)
      if (change_->groups[group]) kept.insert(group);
    std::vector<RebuiltResult> results;
    for (uint32_t sink = 1, place = 0; sink < new_.size(); ++sink) {
      const TaskSpec& task = new_.task(sink);
      if (!task.sink || task.sink->refused) continue;
      // A renaming rewrites the statements that read its view, so a changed statement then says nothing.
      const bool is_named = !options_.unnamed_sinks.contains(place++) && options_.former_names.empty();
      const bool has_written_rows = is_view_sink(task) && std::ranges::contains(table::written_tables(after_),
                                                                                absl::AsciiStrToLower(task.sink->path));
      if (is_named && (!has_written_rows || options_.accepts_loss)) continue;
      const auto found = changed_.find(is_view_sink(task) ? kViewPrefix + task.sink->path : name_of_sink(task));
      if (found != changed_.end()) results.push_back(rebuilt_result(found->first, found->second, kept));
    }
    return results;
  }

 private:
  struct ChangedResult {
    GroupEdges before, after;
    bool only_appends = false;  // It is a sink whose earlier rows stay as they are.
    bool is_complete = false;   // It is a view that began_with_all_rows().
  };

  RebuiltResult rebuilt_result(const std::string& name, const ChangedResult& edges,
                               const std::set<uint32_t>& kept) const {
    std::set<uint32_t> old_kept;
    for (const uint32_t group : kept)
      if (readers_[group].contains(name)) old_kept.insert(change_->groups[group].value());
    RebuiltResult result{name, {}, trace_result(new_, edges.after, kept), {}};
    for (const uint32_t group : result.after.groups)
      if (lacks_.contains(group)) result.lacks.merge(std::set(lacks_.at(group)));
    if (edges.only_appends) return result;
    result.before = trace_result(old_, edges.before, old_kept);
    result.lacks.merge(past_->gap(edges.after).slots);
    const ResultHistory& all_before = result.all_before = trace_result(old_, edges.before);
    const ResultHistory& all_after = result.all_after = trace_result(new_, edges.after);
    // It may take over the state of another view, which began later than it did.
    for (const uint32_t group : all_after.groups)
      if (kept.contains(group) && !all_before.groups.contains(change_->groups[group].value()))
        for (const uint32_t slot : new_.task(group).missed_slots)
          if (all_before.slots.contains(slot) && !all_before.missed.contains(slot)) result.lacks.insert(slot);
    // A view of appended rows has no state of its own that could tell whether it began without some.
    if (result.before.groups.empty() && !edges.is_complete) {
      const std::vector<uint32_t>& missed = old_.task(edges.before.at(0)->to).missed_slots;
      result.before.missed.insert(missed.begin(), missed.end());
    }
    return result;
  }

  // Returns one of the views that its rows reach, or nothing.
  std::string view_after(uint32_t group) const {
    const auto found = readers_[group].lower_bound(kViewPrefix);
    return found != readers_[group].end() && found->starts_with(kViewPrefix) ? *found : "";
  }

  bool shares_reader(uint32_t group, uint32_t old) const {
    return std::ranges::find_first_of(readers_[group], old_readers_[old]) != readers_[group].end();
  }

  // A view that reads two results shares both their states, so only all readers together tell which is the group's own.
  bool has_all_readers(uint32_t group, uint32_t old) const {
    const auto is_new_or_had_it = [&](const std::string& reader) {
      const auto had_reader = [&reader](const std::set<std::string>& readers) { return readers.contains(reader); };
      return had_reader(old_readers_[old]) || std::ranges::none_of(old_readers_, had_reader);
    };
    return shares_reader(group, old) && std::ranges::all_of(readers_[group], is_new_or_had_it);
  }

  // States with one fingerprint can differ in their random values and times to live, so each result keeps its own.
  void match_state(uint32_t group) {
    const TaskSpec& task = new_.task(group);
    if (!keeps_state(new_, group) && !is_clock_task(task)) return;
    for (const auto& [changed, measures] : changed_measures_)  // No old state has seen its new results.
      if (trace_result(new_, new_.edges_into(group)).groups.contains(changed)) return;
    std::optional<uint32_t>& same = change_->groups[group];
    int best_rank = -1;
    for (uint32_t old = 1; old < old_.size(); ++old) {
      if (old_.task(old).kind != TaskKind::kDurable || old_prints_.of_group(old) != prints_.of_group(group)) continue;
      const bool is_taken = std::ranges::count(change_->groups, std::optional(old)) > 0;
      const int rank = !shares_reader(group, old) ? 0 : is_taken ? 1 : 2;
      if (rank > best_rank) same = old;
      best_rank = std::max(best_rank, rank);
    }
    const bool is_complete = same && (best_rank > 0 || old_.task(*same).missed_slots.empty());
    if (fill_replaces_state(task) && !(same && has_all_readers(group, *same)))
      match_measures(group, !is_complete && !served_->has_all_rows_for_totals(group));
  }

  // True for the second user of a state in a circuit, if it can be filled without loss. A fill can run beside the job,
  // whereas a copy makes the job load all its states again.
  bool is_better_filled(uint32_t group) const {
    const std::vector<std::optional<uint32_t>>& origins = change_->groups;
    if (!origins[group] || !new_.task(group).circuit || !weighted::takes_weights(new_.task(group)) ||
        std::ranges::count(origins, origins[group]) < 2 || shares_reader(group, *origins[group]) ||
        std::ranges::any_of(after_.tasks, is_quarantine))
      return false;
    std::vector<bool> has_state(origins.size());
    for (uint32_t other = 0; other < origins.size(); ++other) {
      has_state[other] = other != group && origins[other];
      if (has_state[other] && other > group && trace_result(new_, new_.edges_into(other)).groups.contains(group))
        return false;
    }
    const PastRows::Gap gap = PastRows(new_, std::move(has_state)).gap(new_.edges_into(group));
    return gap.slots.empty() && gap.missed.empty();
  }

  // A result keeps the measures of its own state. A sink may also add some to the state of another one.
  void match_measures(uint32_t group, bool may_lack_rows) {
    const MeasureTerms terms(new_, prints_, group);
    for (uint32_t old = 1; old < old_.size(); ++old) {
      if (old_prints_.of_group(old) == prints_.of_group(group) ||
          (!shares_reader(group, old) && !view_after(group).empty()))
        continue;
      const std::optional<KeptMeasures> kept = terms.kept_from(MeasureTerms(old_, old_prints_, old));
      if (!kept || (kept->is_complete() && !has_all_readers(group, old))) continue;
      const bool lacks_rows = !kept->is_complete() || kept->loses_expiry;
      if (lacks_rows && (!may_lack_rows || options_.history == History::kReplay)) continue;
      change_->groups[group] = old;
      changed_measures_[group] = *kept;
      if (has_all_readers(group, old)) return;
    }
  }

  void plan_added_aggregates(uint32_t group) {
    missed_[group] = past_->lacking_slots(group);
    if (const std::string view = view_after(group); !view.empty())
      note_gap(group, {missed_[group]}, "an added aggregate of " + view);
    change_->warnings.push_back(
        absl::StrCat("`", new_.task(group).stages.at(0),
                     "` keeps its state, so its added aggregates have only the rows from now on; ", kReplayAdvice));
  }

  void plan_lost_expiry(uint32_t group) {
    missed_[group] = past_->lacking_slots(group);
    change_->warnings.push_back(absl::StrCat("`", new_.task(group).stages.at(0),
                                             "` keeps its totals, which lack the rows that have expired; ",
                                             kReplayAdvice));
  }

  // The state of a converter is what its sink has got, so it cannot continue that of another sink.
  void match_converter(uint32_t sink) {
    const std::optional<uint32_t> origin = change_->groups[sink];
    if (!origin || !new_.task(sink).sink) return;
    const std::optional<uint32_t> converter = new_.converter_of(sink), old = old_.converter_of(*origin);
    if (converter && old && old_prints_.of_group(*old) == prints_.of_group(*converter))
      change_->groups[*converter] = old;
  }

  void note_gap(uint32_t group, const PastRows::Gap& gap, const std::string& what) {
    if (first_in_need_.empty() && !gap.slots.empty()) first_in_need_ = what;
    if (gap_.missed.empty() && !gap.missed.empty() && options_.history == History::kAsk)
      change_->warnings.push_back(absl::StrCat(what,
                                               " is computed from a result that began without the earlier rows of ",
                                               name_of_slot(job_, *gap.missed.begin()), "; ", kReplayAdvice));
    gap_.add(gap);
    lacks_[group].insert(gap.slots.begin(), gap.slots.end());
    for (const auto* slots : {&gap.slots, &gap.missed}) missed_[group].insert(slots->begin(), slots->end());
  }

  void need(uint32_t group, const GroupEdges& edges, const std::string& what) {
    note_gap(group, past_->gap(edges), what);
    note_reads(edges);
  }

  // The backfill of the view may not have ended, so the edge takes the rest of it too.
  void note_served(const GroupEdge& edge, const views::Definition& view) {
    read_views_.insert(view.name);
    const std::vector<views::Definition> views = views_of(job_.graph);
    const auto place = static_cast<size_t>(std::ranges::find(views, view.id, &views::Definition::id) - views.begin());
    for (OutputSpec* const output : new_.outputs_of(edge, &after_))
      output->backfill = old_.edges_of_view(place).at(0)->output->backfill;
  }

  void note_reads(const GroupEdges& edges) {
    for (const GroupEdge* edge : edges) {
      const PastRows::Way way = past_->way(*edge);
      if (way == PastRows::Way::kServed) note_served(*edge, served_->route_of(*edge)->view);
      if (way == PastRows::Way::kNone || way == PastRows::Way::kServed || !seen_.insert(edge->from).second) continue;
      GroupEdges earlier = new_.edges_into(edge->from);
      if (way != PastRows::Way::kComputed) {
        const uint32_t unstored =
            old_.task(change_->read_groups.emplace_back(change_->groups[edge->from].value())).unstored_sides;
        std::erase_if(earlier, [&](const GroupEdge* input) {
          return !weighted::is_unstored(unstored, input->is_right ? kRightSide : kLeftSide);
        });
      }
      note_reads(earlier);
    }
  }

  std::string with_history(const std::string& line, const GroupEdges& edges) const {
    return line + (past_->gap(edges).slots.empty() ? "" : ", without the rows that were appended until now");
  }

  void plan_views() {
    const std::vector<views::Definition> old_views = views_of(job_.graph);
    std::vector<views::Definition> views = views_of(after_);
    bool has_new_view = false;
    for (size_t place = 0; place < views.size(); ++place) {
      views::Definition& view = views[place];
      const std::optional<size_t> replaced = view_before_pending(old_views, view_origins_[place], view);
      const size_t old_place = replaced.value_or(view_origins_[place].value_or(old_views.size()));
      const bool is_copy = replaced && has_rows_of(view_origins_[place].value(), place);
      const auto old = old_views.begin() + static_cast<std::ptrdiff_t>(old_place);
      const bool has_columns = old != old_views.end() && old->schema == view.schema;
      const GroupEdges edges = new_.edges_of_view(place);
      const std::string name = kViewPrefix + view.name;
      const GroupEdges old_edges = old != old_views.end() ? old_.edges_of_view(old_place) : GroupEdges();
      const bool is_same = old != old_views.end() && old_prints_.of_edges(old_edges) == prints_.of_edges(edges);
      if (!is_copy && !is_same && has_columns && only_gains_guards(edges, prints_, old_edges, old_prints_)) {
        view.id = old->id;
        has_new_view = true;
        list_view(view, "keep " + name + ", and pass the rows on which it has failed through its new query");
        continue;
      }
      if (!is_copy && is_same && can_read_rows(view, edges, *old)) {
        view.id = old->id;
        view.replaces = old->replaces;
        list_view(view, old->name != view.name ? absl::StrCat("rename ", kViewPrefix, old->name, " to ", view.name)
                        : !has_columns         ? "keep " + name + ", with other names of columns"
                                       : "keep " + name + (old->indexes == view.indexes ? "" : ", with other indexes"));
        continue;
      }
      // The layout cannot be the seed, because a short name and a seed can cancel each other in this hash.
      // A restored job counts its layouts anew, so the number alone could repeat the id that the view has.
      view.id = hash64(absl::StrCat(options_.layout, "/", view.name, "/", old == old_views.end() ? 0 : old->id)) | 3;
      if (is_copy ? began_with_all_rows(old_views[*view_origins_[place]]) : past_->gap(edges).slots.empty())
        view.id &= ~uint64_t{1};  // See began_with_all_rows().
      view.replaces = has_columns ? old->id : 0;
      has_new_view = true;
      if (is_copy) {
        copied_views_.push_back({old_views[*view_origins_[place]].id, view.id});
        list_view(view, "give " + name + " the rows of its pending copy");
        continue;
      }
      if (old != old_views.end() && view.name != views::kIdleView)
        changed_[name] = {old_edges, edges, false, began_with_all_rows(*old)};
      need(new_.views().value(), edges, name);
      list_view(view, with_history((old == old_views.end() ? "add " : "rebuild ") + name, edges));
    }
    for (views::Definition& view : views)
      if (has_new_view && std::ranges::count(old_views, view.id, &views::Definition::id) > 0) view.replaces = 0;
    for (size_t old = 0; old < old_views.size(); ++old)
      if (std::ranges::count(view_origins_, std::optional(old)) == 0 &&
          std::ranges::count(views, old_views[old].name, &views::Definition::name) == 0)
        list_view(old_views[old], "drop the view " + old_views[old].name);
    if (has_new_view) filled_.insert(new_.views().value());
    set_views(std::move(views), &after_);
  }

  bool has_rows_of(size_t old_place, size_t place) const {
    return old_prints_.of_edges(old_.edges_of_view(old_place)) == prints_.of_edges(new_.edges_of_view(place)) &&
           views_of(job_.graph)[old_place].schema == views_of(after_)[place].schema;
  }

  void list_view(const views::Definition& view, const std::string& line) {
    if (view.name != views::kIdleView) change_->lines.push_back(line);
  }

  PastRows::Gap gap_of_result(uint32_t old_sink) const {
    const PastRows past(old_, std::vector(old_.size(), true));
    return old_.converter_of(old_sink) || is_alert_sink(old_, old_sink) ? PastRows::Gap()
                                                                        : past.gap(old_.edges_of_sink(old_sink));
  }

  // The writer adds columns to a table that the job has created. For another table, the user must add them.
  Status check_columns(uint32_t sink, uint32_t origin) {
    const TableShape before = old_.shape_of(origin), after = new_.shape_of(sink);
    if (encode_table_shape(before) == encode_table_shape(after)) return Ok();
    const auto stays = [&after](const TableShape::Column& old) {
      const auto found = std::ranges::find(after.columns, old.name, &TableShape::Column::name);
      return found != after.columns.end() && found->type == old.type;
    };
    const std::string name = name_of_sink(new_.task(sink));
    const bool is_table = new_.task(sink).sink->connector == "postgres" && before.has_signs && after.has_signs;
    if (!is_table || before.key != after.key || before.open != after.open ||
        !std::ranges::all_of(before.columns, stays))
      return make_error(ErrorId::kUpdateRefused,
                        is_table ? name + " can gain columns, but its key and its present columns must stay"
                                 : "the columns, their types and the key of " + name + " cannot change",
                        {{"next", other_output_advice(new_.task(sink))}});
    for (const TableShape::Column& column : after.columns)
      if (std::ranges::count(before.columns, column.name, &TableShape::Column::name) == 0)
        change_->lines.push_back(absl::StrCat("write the column ", column.name, " to ", name,
                                              ", which must have it unless the job has created that table"));
    return Ok();
  }

  Status plan_sink(uint32_t sink) {
    const std::optional<uint32_t> origin = change_->groups[sink];
    const GroupEdges edges = new_.edges_of_sink(sink);
    const std::string name = name_of_sink(new_.task(sink));
    if (origin && old_prints_.of_edges(old_.edges_of_sink(*origin)) == prints_.of_edges(edges)) return Ok();
    const bool only_appends = lines_of_sink(new_, sink) == GatedLines::kOrdered;
    if (origin) changed_[name] = {old_.edges_of_sink(*origin), edges, only_appends};
    if (only_appends) {
      const auto had_weights = [this](const GroupEdge* edge) { return old_.has_weights(*edge); };
      if (origin && std::ranges::any_of(old_.edges_of_sink(*origin), had_weights) && !new_.gate_of(sink))
        return update_refused(name + " cannot take the difference between two results");
      if (origin) change_->lines.push_back("change the rows for " + name + " from now on");
      return Ok();
    }
    filled_.insert(new_.gate_of(sink).value());
    need(new_.gate_of(sink).value(), edges, name);
    if (!origin) return Ok();
    if (!is_alert_sink(new_, sink)) RS_RETURN_IF_ERROR(check_columns(sink, *origin));
    const PastRows::Gap lost = gap_of_result(*origin);
    const bool can_leave_rows = !lost.has_deletions && !past_->gap(edges).has_deletions;
    if (!lost.slots.empty() && (options_.history != History::kFromNow || !can_leave_rows))
      return make_error(
          ErrorId::kUpdateRefused, "the rows that " + name + " has got are not kept, so they cannot be taken back",
          {{"next",
            absl::StrCat(can_leave_rows ? "add --from-now (in psql: WITH NO DATA) to leave them in it; or " : "",
                         other_output_advice(new_.task(sink)))}});
    change_->lines.push_back(with_history("send " + name + " the difference to its new result", edges));
    return Ok();
  }

  void plan_state(uint32_t group) {
    const TaskSpec& task = new_.task(group);
    if (change_->groups[group]) return;
    const bool is_filled =
        weighted::takes_weights(task) || weighted::enriches_from_table(task) || past_->computes_totals(group);
    if (is_filled) filled_.insert(group);
    if (!keeps_state(new_, group)) return;
    const std::string name = task.stages.empty() ? "a table" : "`" + task.stages[0] + "`";
    for (const GroupEdge* edge : awaits_table(task) ? new_.edges_into(group) : GroupEdges())
      gap_.has_table |= edge->is_right && !past_->gap(GroupEdges{edge}).slots.empty();
    if (is_filled) return need(group, new_.edges_into(group), name);
    note_gap(group, {past_->lacking_slots(group)}, name);
  }

  const ComparedJob& job_;
  const JobIdentity& identity_;
  const ChangeOptions options_;
  Graph& after_;
  const GroupGraph old_, new_;
  const Fingerprints old_prints_, prints_;
  const ViewOrigins view_origins_;
  const std::vector<std::set<std::string>> old_readers_, readers_;
  std::map<std::string, ChangedResult> changed_;  // By name.
  JobChange* change_ = nullptr;
  std::optional<ServedRows> served_;
  std::optional<PastRows> past_;
  std::set<std::string> read_views_;  // The old views whose rows the fill reads.
  std::vector<ViewFill::Copy> copied_views_;
  std::set<uint32_t> filled_, seen_;
  std::map<uint32_t, KeptMeasures> changed_measures_;  // Of the groups that keep a state with other measures.
  std::map<uint32_t, std::set<uint32_t>> missed_;      // By group.
  std::map<uint32_t, std::set<uint32_t>> lacks_;       // The part of those that this update leaves out.
  PastRows::Gap gap_;
  std::string first_in_need_;
};

// Returns why the update cannot be made with this choice, or nothing.
std::string unmet_need(const ComparedJob& before, const Rebuild& rebuild, History history) {
  const PastRows::Gap& gap = rebuild.gap();
  if (gap.slots.empty() || (history == History::kFromNow && !gap.has_deletions && !gap.has_table)) return "";
  return absl::StrCat(rebuild.first_in_need(), " needs the earlier rows of ", name_of_slot(before, *gap.slots.begin()),
                      ", which the job has not kept",
                      gap.has_deletions ? "; it cannot start from now, because those rows may still be deleted"
                      : gap.has_table   ? "; it cannot start from now, because a temporal join would lack its table"
                                        : "");
}

// An input that replaces another may have the same rows.
Status check_replaced_inputs(const ComparedJob& before, const JobIdentity& identity, const Rebuild& rebuild,
                             const Origins& inputs) {
  std::set<uint32_t> dropped;
  for (uint32_t old = 0; old < before.graph.inputs(); ++old)
    if (std::ranges::count(inputs, std::optional(old)) == 0) dropped.insert(slot_of_input(before.graph, old));
  if (std::ranges::count(inputs, std::optional<uint32_t>()) == 0 || rebuild.check_replay(dropped).ok()) return Ok();
  return check_same_ends(before.identity, identity);
}

struct PlannedRebuild {
  JobChange change;
  std::string need = {};                 // See unmet_need().
  std::vector<std::string> losses = {};  // See lost_history().
  bool skips_finite_input = false;       // A result would never get the rows of that input.
  std::map<uint32_t, RemainingInput> replayed = {};
};

StatusOr<PlannedRebuild> plan_rebuild(const ComparedJob& before, const JobIdentity& identity,
                                      const ChangeOptions& options, Graph* after) {
  const Origins inputs = match_inputs(before.identity, identity);
  std::set<uint32_t> replayed, completed;
  for (const size_t input : options.unreadable_inputs)
    replayed.insert(slot_of_input(before.graph, inputs[input].value()));
  for (const Graph planned = *after;; *after = planned) {
    JobChange change{.stages = std::vector<std::optional<size_t>>(identity.stages.size()), .inputs = inputs};
    RS_RETURN_IF_ERROR(assign_slots(before.graph, inputs, replayed, after));
    Rebuild rebuild(before, identity, options, after);
    RS_RETURN_IF_ERROR(rebuild.plan(&change));
    const size_t count = replayed.size();
    if (options.history == History::kReplay) {
      const bool is_unchanged = count == 0 && change.filled.empty() && rebuild.gap().slots.empty();
      if (is_unchanged) completed = all_missed_slots(*after);
      replayed.merge(std::set(rebuild.gap().missed));
      replayed.merge(std::set(completed));
      replayed.merge(std::set(rebuild.gap().slots));
    }
    RS_RETURN_IF_ERROR(check_written_tables_stay(before.graph, replayed));
    RS_RETURN_IF_ERROR(rebuild.check_replay(replayed));
    if (replayed.size() > count) continue;
    if (std::string need = unmet_need(before, rebuild, options.history); !need.empty())
      return PlannedRebuild{std::move(change), std::move(need)};
    RS_RETURN_IF_ERROR(check_replaced_inputs(before, identity, rebuild, inputs));
    RS_ASSIGN_OR_RETURN(changes, examine_inputs(before, options, *after, &change));
    RS_RETURN_IF_ERROR(check_reading(before, inputs, changes, *after));
    changes.completed = completed;
    const std::vector<RebuiltResult> results = rebuild.unnamed_results();
    for (const RebuiltResult& result : results)
      if (result.before.ttl_micros != INT64_MAX)
        change.warnings.push_back(result.name + " is computed again, so the time to live of its rows begins anew");
    const std::vector<std::string> losses = lost_history(results, changes);
    // This may be the repetition of an update that has taken effect, whose --accept-loss meant another loss.
    if (!completed.empty() && !losses.empty())
      return make_error(
          ErrorId::kUpdateRefused,
          "the job already has these results, and a replay would change " + absl::StrJoin(losses, "; and "),
          {{"next",
            "omit --replay (in psql: WITH DATA); to compute a view again, drop it, and then create it WITH DATA ACCEPT "
            "LOSS"}});
    return PlannedRebuild{change, "", losses, has_finite_input(before.graph, rebuild.gap().slots), changes.replayed};
  }
}

// V8: returns nothing unless the update needs earlier rows, and backfills supply them all. A result that exists gives
// up a part of its history only if the user has asked for the data.
std::optional<PlannedRebuild> plan_backfill(const ComparedJob& before, const JobIdentity& identity,
                                            ChangeOptions options, Graph* after) {
  options.backfilled = slots_with_history(before.graph, *after);
  const History given = std::exchange(options.history, History::kReplay);
  if (given == History::kAsk)
    for (const uint32_t slot : slots_of_late_views(before.graph)) options.backfilled.erase(slot);
  if (given == History::kFromNow || options.backfilled.empty() || !options.unreadable_inputs.empty())
    return std::nullopt;
  const Origins inputs = match_inputs(before.identity, identity);
  JobChange change{.stages = std::vector<std::optional<size_t>>(identity.stages.size()), .inputs = inputs};
  if (!assign_slots(before.graph, inputs, {}, after).ok()) return std::nullopt;
  Rebuild rebuild(before, identity, options, after);
  if (!rebuild.plan(&change).ok() || !rebuild.gap().slots.empty() || !rebuild.gap().missed.empty() ||
      !check_replaced_inputs(before, identity, rebuild, inputs).ok())
    return std::nullopt;
  options.backfilled = add_backfills(before.graph, change.groups, options.backfilled, after);
  if (options.backfilled.empty()) return std::nullopt;
  const StatusOr<InputChanges> changes = examine_inputs(before, options, *after, &change);
  if (!changes.ok() || !check_reading(before, inputs, {}, *after).ok()) return std::nullopt;
  for (const auto& [slot, remaining] : changes->replayed) {
    const bool is_whole = remaining.missing.empty();
    if (remaining.has_other_files || (!is_whole && given == History::kAsk && rebuild.changes_results()))
      return std::nullopt;
    set_backfill_config(slot, remaining.config, after);
    change.notices.push_back(absl::StrCat(
        "backfill from ", changes->names.at(slot),
        is_whole ? ", which has all rows since the job began to read it" : ", as far back as it reaches now"));
  }
  std::ranges::copy(change.notices, std::back_inserter(change.lines));
  return PlannedRebuild{change, "", lost_history(rebuild.unnamed_results(), *changes), false, changes->replayed};
}

StatusOr<PlannedRebuild> plan_with_history(const ComparedJob& before, const JobIdentity& identity,
                                           const ChangeOptions& options, Graph* after) {
  Graph backfilled = *after;
  StatusOr<PlannedRebuild> rebuild = plan_rebuild(before, identity, options, after);
  // What the job holds is preferred, because the source may have lost rows.
  if (options.history == History::kAsk && rebuild.ok() && rebuild->need.empty() && rebuild->losses.empty())
    return rebuild;
  std::optional<PlannedRebuild> backfill = plan_backfill(before, identity, options, &backfilled);
  if (!backfill) return rebuild;
  *after = std::move(backfilled);
  return *std::move(backfill);
}

// Each other choice is planned, so that the advice names only those that work, together with what they lose.
StatusOr<std::vector<std::string>> other_choices(const ComparedJob& before, const JobIdentity& identity,
                                                 ChangeOptions options, const Graph& planned, bool may_lose) {
  const History given = options.history;
  std::vector<std::string> choices;
  Status obstacle;
  for (const History history : {History::kFromNow, History::kReplay}) {
    if (history == given) continue;
    options.history = history;
    Graph graph = planned;
    const StatusOr<PlannedRebuild> trial = plan_with_history(before, identity, options, &graph);
    obstacle.Update(trial.status());
    if (!trial.ok() || !trial->need.empty() || trial->skips_finite_input || (!may_lose && !trial->losses.empty()))
      continue;
    std::string& advice = choices.emplace_back(advice_for(history, trial->losses));
    for (const auto& [slot, remaining] : trial->replayed)
      if (!remaining.has_current_rows && !absl::StrContains(advice, remaining.missing))
        absl::StrAppend(&advice, ", but the result will have only what is there now: ", remaining.missing);
  }
  if (choices.empty() && !obstacle.ok()) return obstacle;
  if (error_id(obstacle) == ErrorId::kServerAway)
    choices.insert(choices.begin(), "repeat this when the source is back (" + report_of(obstacle).message + ")");
  return choices;
}

StatusOr<JobChange> rebuild_job(const ComparedJob& before, const JobIdentity& identity, const ChangeOptions& options,
                                Graph* after) {
  const Graph planned = *after;
  RS_ASSIGN_OR_RETURN(rebuild, plan_with_history(before, identity, options, after));
  if (!rebuild.need.empty()) {
    RS_ASSIGN_OR_RETURN(choices, other_choices(before, identity, options, planned, true));
    return make_error(ErrorId::kUpdateRefused, rebuild.need, {{"next", absl::StrJoin(choices, "; or ")}});
  }
  if (!rebuild.losses.empty() && !options.accepts_loss)
    return loss_refused(rebuild.losses,
                        other_choices(before, identity, options, planned, false).value_or(std::vector<std::string>()));
  JobChange& change = rebuild.change;
  for (const std::string& loss : rebuild.losses) change.warnings.push_back("this update changes " + loss);
  change.changes_views = views_of(before.graph) != views_of(*after);
  change.reads_history = reads_history(before.graph, *after);
  if (change.replayed.empty()) change.backfilled_views = views_that_read_history(before.graph, *after);
  list_inputs(before, identity, *after, &change);
  list_limits(before.graph, *after, &change.lines);
  if (change.lines.empty()) change.lines.emplace_back("keep all states, and change only the plan");
  change.rebuilds = true;
  return with_kept_states(before.graph, options, std::move(change), after);
}
}  // namespace

bool rebuilds_states(const ComparedJob& job) {
  const auto reads_weights = [](const std::string& source) { return absl::StrContains(source, " changes=weights"); };
  return weighted::has_weighted_verb(job.graph) || serves_views(job.graph) ||
         std::ranges::any_of(job.identity.sources, reads_weights);
}

bool may_change_inputs(const ComparedJob& before, const JobSpec& next) {
  return rebuilds_states(before) || next.any_sink(&SinkSpec::is_view);
}

JobSpec with_inputs_of(const JobSpec& next, const Origins& inputs, JobSpec old) {
  std::vector<SourceSpec> sources;
  for (size_t input = 0; input < inputs.size(); ++input)
    sources.push_back(inputs[input] ? old.source_of(*inputs[input]) : next.source_of(input));
  old.source = sources.at(0);
  old.joined.assign(sources.begin() + 1, sources.end());
  return old;
}

void keep_dates(const Graph& stored, const Origins& inputs, JobSpec* job) {
  for (size_t input = 0; input < inputs.size(); ++input)
    if (inputs[input]) job->source_of(input).dates = stored.source_of(*inputs[input]).dates;
}

std::vector<std::string> input_configs(const Graph& graph) {
  std::vector<std::string> configs;
  for (size_t input = 0; input < graph.inputs(); ++input) configs.push_back(graph.source_of(input).config);
  for (const JoinedInput& input : graph.dropped_inputs) configs.push_back(input.source.config);
  return configs;
}

std::optional<Uuid> external_id_of_inputs(const Graph& graph) {
  for (const std::string& config : input_configs(graph))
    if (const StatusOr<ExternalEnd> end = decode_end(config); end.ok()) return end->job;
  return std::nullopt;
}

std::vector<uint32_t> joins_to_fill(const Graph& before, const Graph& after, const Origins& origins) {
  const GroupGraph old_groups(before), groups(after);
  std::vector<uint32_t> joins;
  for (uint32_t group = 0; group < groups.size(); ++group) {
    const std::optional<uint32_t> origin = origins.at(group);
    if (origin && (old_groups.task(*origin).unstored_sides & ~groups.task(group).unstored_sides) != 0)
      joins.push_back(group);
  }
  return joins;
}

std::string reading_line(uint64_t rows) {
  return absl::StrCat("read about ", rows, rows == 1 ? " kept row" : " kept rows");
}

Gates gates_to_keep(const Graph& graph) { return weighted::has_gate(graph) ? Gates::kAll : Gates::kNone; }

StatusOr<JobChange> continue_job(const ComparedJob& before, const JobIdentity& identity, const ChangeOptions& options,
                                 Graph* after) {
  const Origins inputs = match_inputs(before.identity, identity);
  if (!options.is_edit && !options.accepts_loss)
    RS_RETURN_IF_ERROR(check_no_written_table_leaves(before.graph, inputs));
  keep_table_layouts(before.graph, inputs, after);
  const ComparedJob next{identity, *after};
  const bool rebuilds = rebuilds_states(before) || rebuilds_states(next);
  if (!rebuilds && options.history == History::kReplay)
    return make_error(ErrorId::kUpdateRefused, "only a job with views or changing results can replay its input",
                      {{"next", "omit --replay, or start over with --fresh"}});
  if (rebuilds && (options.history == History::kReplay || !options.unreadable_inputs.empty() ||
                   !options.former_names.empty() || !has_same_work(before, next)))
    return rebuild_job(before, identity, options, after);
  after->input_slots = before.graph.input_slots;
  after->slot_uses = before.graph.slot_uses;
  after->dropped_inputs = before.graph.dropped_inputs;
  if (serves_views(*after)) set_views(views_of(before.graph), after);
  RS_ASSIGN_OR_RETURN(change, compare_jobs(before, next));
  change.inputs = inputs;
  const GroupGraph old_groups(before.graph), groups(*after);
  RS_RETURN_IF_ERROR(continue_gates(old_groups, groups, options.layout, &change.groups, after));
  continue_missed_slots(old_groups, groups, change.groups, after);
  return with_kept_states(before.graph, options, std::move(change), after);
}
}  // namespace rs
