// Each group that takes part runs as one operator, for one epoch, after the groups that send to it. The old plan comes
// first, because it only gives the results that the sinks must take back.
#include "lifecycle/fill.h"

#include <deque>
#include <map>

#include "base/variants.h"
#include "engine/log/circuit_log.h"
#include "engine/log/task_log.h"
#include "engine/source/input_slots.h"
#include "engine/task/backlog.h"
#include "engine/task/fold_work.h"
#include "engine/task/line_limit.h"
#include "lifecycle/backfill.h"
#include "lifecycle/backlogs.h"
#include "lifecycle/carried_totals.h"
#include "lifecycle/failed_lines.h"
#include "lifecycle/fill_route.h"
#include "lifecycle/fingerprint.h"
#include "lifecycle/kept_measures.h"
#include "lifecycle/past_rows.h"
#include "lifecycle/served_fill.h"
#include "operators/ends/gate/gate.h"
#include "operators/ends/views/views.h"
#include "operators/weighted/join_paths.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/state.h"
#include "operators/weighted/stored_results.h"
#include "operators/weighted/table_rows.h"
#include "operators/window/timed_state.h"

namespace rs {
namespace {

constexpr uint64_t kPendingLogBytes = 8u << 20;
constexpr char kStoppedAdvice[] = "drop the views and sinks that report this error, and create them again";

// A step returns true when it is done. It fails with kUnavailable while it waits for a log.
using FillStep = std::function<StatusOr<bool>()>;

}  // namespace

// The work for one group of one of the two plans.
class FillNode final : public Emitter {
 public:
  FillNode(const TaskSpec& spec, Scratch* scratch)
      : task(spec), chain(std::span<const OperatorSpecPtr>(), this), scratch_(scratch) {}

  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) RS_RETURN_IF_ERROR(send(batch.text.substr(run.begin, run.end - run.begin)));
    return Ok();
  }
  Status send(std::string_view lines) {
    for (FillRoute& route : routes) RS_RETURN_IF_ERROR(route.add(lines));
    return Ok();
  }
  void finish_routes(const RowErrors& errors) {
    for (FillRoute& route : routes) route.finish(broken(Variant::kFillOmitsErrors) ? RowErrors() : errors);
  }
  std::unique_ptr<StatefulOperator> make_work() { return make_fold_work(task, &chain, scratch_); }

  const TaskSpec& task;
  Chain chain;
  PastRows::Way way = PastRows::Way::kComputed;
  FillInput input;
  std::deque<FillRoute> routes;
  std::unique_ptr<StatefulOperator> work;
  std::optional<uint32_t> replaces;  // The old converter or gate whose state it begins with.

 private:
  Scratch* const scratch_;
};

namespace {

RowErrors* errors_of(AggregateState* state) {
  if (auto* const kept = dynamic_cast<KeptErrors*>(state)) return &kept->errors();
  auto* const weighted = dynamic_cast<weighted::WeightedState*>(state);
  return weighted != nullptr ? &weighted->errors() : nullptr;
}

// I2: the state of an operator that has stopped is incomplete, and so is all that it has sent.
Status check_not_stopped(const RowErrors& errors, const char* what, const char* next) {
  if (!errors.has_stop()) return Ok();
  return make_error(ErrorId::kUpdateRefused,
                    what + (", because that has stopped: " + report_of(errors.first()).message), {{"next", next}});
}

std::vector<bool> groups_with_origin(const std::vector<std::optional<uint32_t>>& origins) {
  std::vector<bool> has_origin;
  has_origin.reserve(origins.size());
  for (const std::optional<uint32_t> origin : origins) has_origin.push_back(origin.has_value());
  return has_origin;
}

}  // namespace

struct FillSide {
  explicit FillSide(const Graph& old) : graph(old), prints(graph), past(graph, std::vector(graph.size(), true)) {}
  FillSide(const FillSetup& setup, const FillSide& old)
      : graph(setup.after),
        prints(graph),
        served(ServedRows({old.graph, old.prints}, {graph, prints}, setup.origins, fills_from_views(setup.after))),
        past(graph, groups_with_origin(setup.origins), new_slots(setup.before, setup.after),
             {&*served, groups_that_gain_expiry(old.graph, graph, setup.origins)}) {}

  const GroupGraph graph;
  const Fingerprints prints;
  const std::optional<ServedRows> served;  // Only the new plan has it.
  const PastRows past;
  std::map<uint32_t, FillNode> nodes;
};

class Fill::Steps {
 public:
  explicit Steps(FillSetup setup)
      : setup_(std::move(setup)),
        spool_(setup_.scratch),
        circuits_(setup_.logs, setup_.writer, setup_.woken, &spool_),
        old_(setup_.before),
        new_(setup_, old_),
        awaits_input_(!new_slots(setup_.before, setup_.after).empty() || begins_backfill(setup_.before, setup_.after)) {
    steps_.emplace_back([this] { return read_last_epoch(); });
  }

  StatusOr<io::Wake::Kind> step() {
    if (steps_.empty()) return io::Wake::Kind::kDone;
    const StatusOr<bool> is_done = steps_.front()();
    if (absl::IsUnavailable(is_done.status())) return io::Wake::Kind::kIdle;
    RS_RETURN_IF_ERROR(is_done.status());
    if (*is_done) steps_.pop_front();
    return io::Wake::Kind::kAgain;
  }

  uint64_t rows_read() const { return rows_read_ + served_.keys(); }

 private:
  struct OpenLog {
    LogContents contents{.may_stay_on_disk = true};
    std::unique_ptr<Log> log;
    std::optional<SectionWriter> writer;
    uint64_t end = 0;
  };

  Status open(TaskId id, OpenLog* opened) {
    if (opened->log == nullptr) {
      opened->contents.spool = &spool_;
      RS_ASSIGN_OR_RETURN(log, setup_.logs->open(id, setup_.writer, &opened->contents, setup_.woken));
      opened->log = std::move(log);
    }
    return opened->log->status();
  }

  // Filters on now() must see the time that the kept states have reached.
  StatusOr<bool> read_last_epoch() {
    RS_RETURN_IF_ERROR(open(setup_.before.sources[0], &pacer_));
    RS_ASSIGN_OR_RETURN(history, read_history(std::move(pacer_.contents)));
    if (history.sources.empty()) return true;
    const SourceRecord& last = history.sources.back().record;
    epoch_ = {.epoch = last.epoch, .time_ns = last.time_ns, .is_filling = true};
    epoch_.progress.epoch_micros = epoch_.time_ns / 1000;
    for (const uint32_t group : setup_.filled)
      group == kBacklogCheck ? add_backlog_checks()
      : is_kept_join(group)  ? connect_kept_join(group)
                             : connect_filled(group);
    for (FillSide* const side : {&old_, &new_})
      for (auto& [group, node] : side->nodes) add_steps(side, group, &node);
    for (auto& [group, node] : kept_joins_) add_storing_steps(log_of(group), &node);
    return true;
  }

  void add_backlog_checks() {
    for (const EndingBacklog& ending : ending_backlogs(setup_.before, setup_.after, setup_.origins)) {
      const auto backlog = std::make_shared<Backlog>(&spool_);
      add_loading_step(ending.group, backlog.get());
      steps_.emplace_back([this, backlog, ending, &sink = old_.graph.task(ending.group)]() -> StatusOr<bool> {
        if (backlog->keys() == 0) return true;
        if (!ending.is_removed || !setup_.after.discards_backlogs)
          return unreceived_rows_error(sink, backlog->keys(), ending.is_removed);
        setup_.warn(unreceived_rows_text(sink, std::to_string(backlog->keys())) + ", which are discarded");
        return true;
      });
    }
  }

  bool is_kept_join(uint32_t group) const { return setup_.origins[group] && new_.graph.task(group).right_from > 0; }
  uint32_t origin_of(const FillSide* side, uint32_t group) const {
    return side == &old_ ? group : setup_.origins[group].value();
  }
  TaskId log_of(uint32_t group) const {
    const auto place = std::ranges::find(setup_.filled, group) - setup_.filled.begin();
    return TaskId(setup_.first_log.value + static_cast<uint32_t>(place));
  }

  FillNode& node_of(FillSide* side, uint32_t group, PastRows::Way way) {
    const auto [found, is_new] = side->nodes.try_emplace(group, side->graph.task(group), setup_.scratch);
    FillNode& node = found->second;
    if (!is_new) return node;
    node.way = way;
    const bool is_end = side == &new_ && (group == new_.graph.views() || weighted::gate_of(node.task) != nullptr);
    if (way == PastRows::Way::kComputed && !is_end) connect(side, side->graph.edges_into(group), &node);
    if (way == PastRows::Way::kInput)
      connect_unstored(side, group, old_.graph.task(origin_of(side, group)).unstored_sides, &node);
    return node;
  }

  // R11: a join must get exactly the rows that the running job would find for it. The rows of a table have no limit
  // while they are vectors.
  static OperatorSpecPtr limit_of(const FillSide& side, const GroupEdge& edge) {
    const bool has_lines = !edge.operators.empty() || !weighted::emits_vectors(side.graph.task(edge.from));
    return side.graph.task(edge.to).right_from > 0 && has_lines ? line_limit(side.graph.graph().max_line_bytes)
                                                                : nullptr;
  }

  // The state of a join has the errors of both its inputs, also of those whose rows it has not stored (R11).
  void connect_unstored(FillSide* side, uint32_t group, uint32_t sides, FillNode* to) {
    for (const GroupEdge* edge : side->graph.edges_into(group))
      if (weighted::is_unstored(sides, edge->is_right ? kRightSide : kLeftSide))
        node_of(side, edge->from, side->past.way(*edge))
            .routes.emplace_back(*edge, FillRoute::Options{edge->output->combine, 0, true, limit_of(*side, *edge)},
                                 &to->input, &spool_);
  }

  // The join keeps its state, and gets the rows of the sides that it stores only in the new plan.
  void connect_kept_join(uint32_t group) {
    const TaskSpec& task = new_.graph.task(group);
    const uint32_t sides = old_.graph.task(origin_of(&new_, group)).unstored_sides & ~task.unstored_sides;
    FillNode& node = kept_joins_.try_emplace(group, task, setup_.scratch).first->second;
    if (!broken(Variant::kJoinSideNotFilled)) connect_unstored(&new_, group, sides, &node);
  }

  bool has_quarantine() const {
    return std::ranges::any_of(setup_.after.tasks, is_quarantine) && !setup_.after.quarantines_only_late_rows;
  }

  // A fill cannot write to the quarantine, so a row that the job has not yet put there ends it.
  void connect(FillSide* side, const GroupEdges& edges, FillNode* to, const OperatorSpecPtr& combiner = nullptr) {
    for (const GroupEdge* edge : edges) {
      const PastRows::Way way = side->past.way(*edge);
      if (way == PastRows::Way::kServed) connect_served(*edge, to);
      if (way == PastRows::Way::kNone || way == PastRows::Way::kServed) continue;
      const bool is_known = side == &old_ || (setup_.origins[edge->to] && edge->to != new_.graph.views());
      FillRoute::Options options{combiner ? combiner : edge->output->combine,
                                 side == &old_ || has_quarantine() ? 0 : edge->output->error_owner, is_known,
                                 limit_of(*side, *edge)};
      node_of(side, edge->from, way).routes.emplace_back(*edge, std::move(options), &to->input, &spool_);
    }
  }

  // These steps precede those of all nodes. A repair (E24) may have given the view rows of another query.
  void connect_served(const GroupEdge& edge, FillNode* to) {
    if (served_.empty()) {
      load_views();
      steps_.emplace_back([this]() -> StatusOr<bool> {
        if (std::ranges::all_of(setup_.before.tasks, [](const TaskSpec& task) { return task.repairs.empty(); }))
          return served_.step();
        return make_error(ErrorId::kUpdateRefused, "an update that corrects a failed job cannot read its views",
                          {{"next", "correct the failing stage first, and make the other changes in a second update"}});
      });
    }
    served_.connect(*new_.served.value().route_of(edge), &to->input);
  }

  void load_views() {
    if (!old_views_)
      add_loading_step(old_.graph.views().value(), &old_views_.emplace(&served_, std::vector<uint64_t>()));
  }

  void connect_filled(uint32_t group) {
    if (fill_replaces_state(new_.graph.task(group)) && setup_.origins[group])
      return void(node_of(&new_, group, PastRows::Way::kTotals));
    FillNode& node = node_of(&new_, group, PastRows::Way::kComputed);
    if (weighted::gate_of(node.task) != nullptr)
      for (const uint32_t sink : new_.graph.sinks_of_gate(group)) connect_sink(sink, &node);
    if (group != new_.graph.views()) return;
    const std::vector<views::Definition> views = views_of(setup_.after), old_views = views_of(setup_.before);
    for (size_t view = 0; view < views.size(); ++view)
      if (std::ranges::count(old_views, views[view].id, &views::Definition::id) == 0)
        connect(&new_, new_.graph.edges_of_view(view), &node);
  }

  // The old result of a sink that upserts is the state of its converter. That of another one is computed again.
  void connect_sink(uint32_t sink, FillNode* gate) {
    const std::optional<uint32_t> origin = setup_.origins[sink];
    const auto place = static_cast<uint32_t>(new_.graph.place_in_gate(sink));
    const weighted::GatedSink& spec = weighted::gate_of(gate->task)->sinks[place];
    const GroupEdges edges = new_.graph.edges_of_sink(sink),
                     old = origin ? old_.graph.edges_of_sink(*origin) : GroupEdges();
    if (origin && old_.graph.gate_of(*origin)) gate->replaces = old_.graph.gate_of(*origin);
    if (spec.lines == weighted::GatedSink::Lines::kOrdered) return;
    if (origin && old_.prints.of_edges(old) == new_.prints.of_edges(edges)) return;
    connect(&new_, edges, gate);
    replaced_sinks_.push_back(spec.id);
    if (!origin || broken(Variant::kFillOmitsOldRows)) return;
    const std::optional<uint32_t> converter = new_.graph.converter_of(sink), former = old_.graph.converter_of(*origin);
    const auto columns = [](const FillSide& side, uint32_t group) {
      return encode_table_shape(side.graph.shape_of(group));
    };
    if (converter && former && columns(old_, *origin) != columns(new_, sink)) {
      delete_all_rows(*old.at(0), weighted::gate_input_verb({place}), gate);
    } else if (converter) {
      new_.nodes.at(*converter).replaces = former;
    } else if (spec.lines == weighted::GatedSink::Lines::kWeights) {
      connect(&old_, old, gate, weighted::gate_input_verb({place, true}));
      taken_back_sinks_.push_back(spec.id);
    }
  }

  // Only the old plan can write the rows of its converter. The gate keeps the last line of each key, so a deletion
  // remains only if the new result lacks that key.
  void delete_all_rows(const GroupEdge& edge, OperatorSpecPtr combiner, FillNode* gate) {
    FillNode& node = old_.nodes.try_emplace(edge.from, old_.graph.task(edge.from), setup_.scratch).first->second;
    node.replaces = edge.from;
    node.routes.emplace_back(edge, FillRoute::Options{std::move(combiner), 0, true}, &gate->input, &spool_);
  }

  void add_steps(FillSide* side, uint32_t group, FillNode* node) {
    const bool is_filled = side == &new_ && std::ranges::count(setup_.filled, group) > 0 && !is_kept_join(group);
    const TaskId log = log_of(group);
    if (side == &new_ && group == new_.graph.views()) return add_views_steps(log, node);
    if (node->task.kind == TaskKind::kTransparent) return add_passing_step(node);
    if (node->way == PastRows::Way::kTotals && side == &new_ &&
        old_.prints.of_group(origin_of(side, group)) != new_.prints.of_group(group))
      return add_measures_steps(group, is_filled ? std::optional(log) : std::nullopt, node);
    if (node->way != PastRows::Way::kComputed) add_reading_step(stored_state(origin_of(side, group), node), node);
    if (node->way == PastRows::Way::kLines || node->way == PastRows::Way::kTotals) return;
    steps_.emplace_back([node] { return (node->work = node->make_work()) != nullptr; });
    if (side->past.computes_totals(group))
      steps_.emplace_back([node] {
        node->work->state()->track_changes(true);
        return true;
      });
    if (node->replaces) add_replacing_steps(node);
    if (weighted::gate_of(node->task) != nullptr) add_input(weighted::hold_entry(awaits_input_), node);
    add_running_step(node);
    add_closing_steps(is_filled ? std::optional(log) : std::nullopt, node);
  }

  void add_closing_steps(std::optional<TaskId> log, FillNode* node) {
    if (log)
      add_writing_steps(*log, [node](SectionWriter* writer) {
        uint64_t bytes = 0;
        return put_groups(node->work->state(), writer, &bytes);
      });
    steps_.emplace_back([node] { return (node->work = nullptr) == nullptr; });
  }

  void add_storing_steps(TaskId log, FillNode* node) {
    steps_.emplace_back([node]() -> StatusOr<bool> {
      if (node->work == nullptr) node->work = node->make_work();
      std::deque<Chunk>& chunks = node->input.chunks;
      if (chunks.empty()) return true;
      RS_ASSIGN_OR_RETURN(chunk, loaded(std::move(chunks.front())));
      chunks.pop_front();
      RS_RETURN_IF_ERROR(weighted::store_join_input(*chunk.payload, node->work->state()));
      return false;
    });
    add_closing_steps(log, node);
  }

  void add_passing_step(FillNode* node) {
    steps_.emplace_back([node]() -> StatusOr<bool> {
      std::deque<Chunk>& chunks = node->input.chunks;
      if (chunks.empty()) return node->finish_routes(node->input.errors), true;
      RS_ASSIGN_OR_RETURN(chunk, loaded(std::move(chunks.front())));
      chunks.pop_front();
      for (FillRoute& route : node->routes) RS_RETURN_IF_ERROR(route.add(chunk));
      return false;
    });
  }

  void add_input(std::string entries, FillNode* node) {
    if (entries.empty()) return;
    node->input.chunks.push_back(
        spool_.keep(make_chunk(Epoch(), Origin(), PayloadKind::kEntries, std::move(entries), 0)));
  }

  void add_loading_step(uint32_t old_group, AggregateState* state) {
    add_loading_step(old_group, [state] { return state; });
  }
  void add_loading_step(uint32_t old_group, std::function<AggregateState*()> state) {
    auto former = std::make_shared<std::optional<FormerState>>();
    steps_.emplace_back([this, old_group, state = std::move(state), former]() -> StatusOr<bool> {
      if (!*former)
        former->emplace(stage_with_logs(setup_.before, old_.graph.tasks(old_group), epoch_.epoch), setup_.logs,
                        setup_.writer, setup_.woken, &spool_, &circuits_);
      RS_RETURN_IF_ERROR((*former)->fold_into(state()));
      return true;
    });
  }

  // A log can be opened only once, so a state stays for all nodes that read it. A join is read by its old plan,
  // because the new one may drop the rows of a side, and so is `stats`, which may have other measures.
  AggregateState* stored_state(uint32_t old_group, FillNode* node) {
    const auto [found, is_new] = stored_.try_emplace(old_group);
    if (is_new) {
      const bool is_old = node->task.right_from > 0 || node->way == PastRows::Way::kTotals;
      const TaskSpec& task = is_old ? old_.graph.task(old_group) : node->task;
      found->second = make_fold_work(task, &node->chain, setup_.scratch);
      add_loading_step(old_group, found->second->state());
    }
    return found->second->state();
  }

  // The group's `stats` takes the measures that it has in common with the old state, and then sends its results.
  void add_measures_steps(uint32_t group, std::optional<TaskId> log, FillNode* node) {
    const uint32_t origin = origin_of(&new_, group);
    const KeptMeasures kept =
        MeasureTerms(new_.graph, new_.prints, group).kept_from(MeasureTerms(old_.graph, old_.prints, origin)).value();
    const StatsSpec* const old_spec = facts_of(old_.graph.task(origin).fold).aggregates;
    AggregateState* const old_state = stored_state(origin, node);
    AggregateState* const state = (node->work = node->make_work())->state();
    steps_.emplace_back([this, kept, old_spec, old_state, state]() -> StatusOr<bool> {
      std::vector<std::string> payloads;  // A fold may spill the old state, so it must wait for the end of the step.
      RS_ASSIGN_OR_RETURN(is_done, old_state->snapshot_step(
                                       [&](KeyGroup, std::string_view payload) { payloads.emplace_back(payload); }));
      for (const std::string& payload : payloads) {
        if (KeptErrors::is_own(payload)) continue;
        RS_ASSIGN_OR_RETURN(carried, carried_totals(kept, *old_spec, epoch_.progress.epoch_micros, payload));
        RS_RETURN_IF_ERROR(state->fold(carried));
      }
      return is_done;
    });
    if (auto* const errors = dynamic_cast<KeptErrors*>(old_state); errors != nullptr)
      steps_.emplace_back([=, this]() -> StatusOr<bool> {
        if (!kept.is_complete() && !errors->errors().empty())
          return make_error(ErrorId::kUpdateRefused, "an aggregate that has failed on a row cannot gain a measure",
                            {{"next", "repair it first, in a statement that only adds try_cast or nullif"}});
        RS_RETURN_IF_ERROR(repair_totals(group, errors, state));
        return true;
      });
    add_reading_step(state, node);
    add_closing_steps(log, node);
  }

  // I1: the new state begins without errors, so it must get all rows that the old one lacks.
  Status repair_totals(uint32_t group, KeptErrors* old, AggregateState* state) {
    if (old->errors().empty()) return Ok();
    RS_RETURN_IF_ERROR(check_not_stopped(old->errors(), "an aggregate cannot continue its state", kStoppedAdvice));
    const RepairedEdges repair{setup_.before, old_.graph.edges_into(origin_of(&new_, group)),
                               new_.graph.edges_into(group), "the aggregate"};
    if (std::ranges::any_of(repair.old_edges, [](const GroupEdge* edge) { return edge->from != 0; }))
      return repair_refused(repair.subject, "only the rows that fail directly after a table are kept");
    FillInput input;
    RS_RETURN_IF_ERROR(repair_failed_lines(repair, old->lines_of(0), &input, &spool_));
    for (Chunk& stored : input.chunks) {
      RS_ASSIGN_OR_RETURN(chunk, loaded(std::move(stored)));
      std::vector<Chunk> chunks = {std::move(chunk)};
      if (const int64_t now = epoch_.progress.epoch_micros; facts_of(new_.graph.task(group).fold).expiry_micros > 0)
        RS_RETURN_IF_ERROR(window::stamp_chunks({now, now}, &chunks));
      RS_RETURN_IF_ERROR(state->fold(*chunks[0].payload));
    }
    return Ok();
  }

  void add_reading_step(AggregateState* state, FillNode* node) {
    steps_.emplace_back([this, node, state]() -> StatusOr<bool> {
      const RowErrors errors = errors_of(state) != nullptr ? *errors_of(state) : RowErrors();
      RS_RETURN_IF_ERROR(check_not_stopped(errors, "a result cannot be computed from an earlier one", kStoppedAdvice));
      RS_ASSIGN_OR_RETURN(is_done, read_step(state, node));
      if (!is_done) return false;
      rows_read_ += state->keys();
      node->way == PastRows::Way::kInput ? void(node->input.errors = errors) : node->finish_routes(errors);
      return true;
    });
  }

  StatusOr<bool> read_step(AggregateState* state, FillNode* node) {
    std::string bytes;
    const bool is_input = node->way == PastRows::Way::kInput;
    RS_ASSIGN_OR_RETURN(is_done, is_input ? weighted::read_input_step(state, 1, &bytes)
                                 : node->way == PastRows::Way::kLines
                                     ? weighted::read_lines_step(node->task, state, &bytes)
                                     : state->finals_step([&bytes](std::string_view lines) { bytes += lines; }));
    if (is_input)
      add_input(std::move(bytes), node);
    else
      RS_RETURN_IF_ERROR(node->send(bytes));
    return is_done;
  }

  // A converter also gets the deletion of all its rows, so it emits only the keys that differ. The errors of a replaced
  // result are those that the new one has.
  void add_replacing_steps(FillNode* node) {
    add_loading_step(node->replaces.value(), [node] { return node->work->state(); });
    steps_.emplace_back([this, node]() -> StatusOr<bool> {
      RowErrors& errors = *errors_of(node->work->state());
      if (weighted::gate_of(node->task) != nullptr) {
        for (const uint32_t id : taken_back_sinks_)
          RS_RETURN_IF_ERROR(check_not_stopped(errors.of_owner(id), "the old result of a sink cannot be taken back",
                                               "give that sink another name in this update"));
        for (const uint32_t id : replaced_sinks_) errors.erase_owner(id);
        return true;
      }
      errors = {};
      std::string entries;
      RS_ASSIGN_OR_RETURN(is_done, weighted::read_input_step(node->work->state(), -1, &entries));
      add_input(std::move(entries), node);
      return is_done;
    });
  }

  Status feed_part(FillNode* node) {
    FillInput& input = node->input;
    if (!input.errors.empty()) node->work->chunk(0, std::exchange(input.errors, {}).to_chunk(epoch_.epoch, {}));
    for (uint64_t bytes = 0; !input.chunks.empty() && bytes < spool_.limit_bytes(); input.chunks.pop_front()) {
      RS_ASSIGN_OR_RETURN(chunk, loaded(std::move(input.chunks.front())));
      bytes += chunk.bytes();
      node->work->chunk(0, std::move(chunk));
    }
    node->work->seal();
    return Ok();
  }

  void add_running_step(FillNode* node) {
    steps_.emplace_back([this, node, is_fed = false]() mutable -> StatusOr<bool> {
      if (!std::exchange(is_fed, true)) RS_RETURN_IF_ERROR(feed_part(node));
      ClosedEpoch part = epoch_;
      part.partial = !node->input.chunks.empty();
      io::Wake wake;
      RS_ASSIGN_OR_RETURN(has_run, node->work->run(part, &wake));
      is_fed = !has_run;
      if (!has_run || part.partial || node->work->wants_another_part()) return false;
      const RowErrors* const errors = errors_of(node->work->state());
      node->finish_routes(errors != nullptr ? *errors : RowErrors());
      return true;
    });
  }

  // `put` writes some entries of the snapshot, and returns true after the last ones. What an earlier fill has left in
  // the log is trimmed.
  void add_writing_steps(TaskId id, std::function<StatusOr<bool>(SectionWriter*)> put) {
    OpenLog* const opened = &written_.emplace_back();
    steps_.emplace_back([this, id, opened, put = std::move(put)]() -> StatusOr<bool> {
      RS_RETURN_IF_ERROR(open(id, opened));
      if (!opened->writer) opened->writer.emplace(opened->log.get()).snapshot_begin();
      SectionWriter& writer = *opened->writer;
      opened->contents.records.clear();
      if (writer.is_congested(kPendingLogBytes)) return absl::UnavailableError("the log is being written");
      RS_ASSIGN_OR_RETURN(is_done, put(&writer));
      if (!is_done) return false;
      writer.snapshot({.epoch = epoch_.epoch, .incarnation = setup_.writer, .inbox = {.last = epoch_.epoch}});
      opened->end = writer.end();
      return true;
    });
    steps_.emplace_back([opened]() -> StatusOr<bool> {
      RS_RETURN_IF_ERROR(opened->log->status());
      if (opened->log->durable_end() < opened->end) return absl::UnavailableError("the log is being synced");
      opened->log->trim(opened->writer->first_position());
      return true;
    });
  }

  // The views are not loaded here. Their task adds these entries to the state that it takes over.
  void add_views_steps(TaskId log, FillNode* node) {
    const std::vector<views::Definition> views = views_of(setup_.after);
    const std::vector<size_t> repaired = add_view_repairs(node);
    steps_.emplace_back([this, node]() -> StatusOr<bool> {
      RS_RETURN_IF_ERROR(check_created_views(node->input.errors));
      return true;
    });
    add_writing_steps(log, [=, this, has_begun = false](SectionWriter* writer) mutable -> StatusOr<bool> {
      if (!std::exchange(has_begun, true)) writer->group(KeyGroup(0), view_change_entry(swap_of_views()));
      std::deque<Chunk>& chunks = node->input.chunks;
      if (!chunks.empty()) {
        RS_ASSIGN_OR_RETURN(chunk, loaded(std::move(chunks.front())));
        chunks.pop_front();
        writer->group(KeyGroup(0), view_fill_entry(views, *chunk.payload));
        return false;
      }
      for (uint32_t view = 0; view < views.size(); ++view)
        if (const RowErrors errors = node->input.errors.of_owner(view).given_to(0); !errors.empty())
          writer->group(KeyGroup(0), view_errors_entry(views[view], 0, errors));
      for (const size_t view : repaired) {
        writer->group(KeyGroup(0), view_errors_entry(views[view], epoch_.epoch.value, {}));
        writer->group(KeyGroup(0), KeptErrors::repair_entry(views[view].id));
      }
      return true;
    });
  }

  // Returns the places of the views that keep their rows although their queries have changed.
  std::vector<size_t> add_view_repairs(FillNode* node) {
    const std::vector<views::Definition> views = views_of(setup_.after), old_views = views_of(setup_.before);
    std::vector<size_t> repaired;
    for (size_t view = 0; view < views.size(); ++view) {
      const uint64_t id = views[view].id;
      const auto old =
          static_cast<size_t>(std::ranges::find(old_views, id, &views::Definition::id) - old_views.begin());
      if (old == old_views.size()) continue;
      const RepairedEdges repair{setup_.before, old_.graph.edges_of_view(old), new_.graph.edges_of_view(view),
                                 "the view " + views[view].name};
      if (old_.prints.of_edges(repair.old_edges) == new_.prints.of_edges(repair.edges)) continue;
      load_views();
      repaired.push_back(view);
      steps_.emplace_back([=, this]() -> StatusOr<bool> {
        RS_RETURN_IF_ERROR(repair_failed_lines(repair, old_views_->lines_of(id), &node->input, &spool_));
        return true;
      });
    }
    return repaired;
  }

  // Returns true if the old plan has this view under its name, with other rows.
  bool is_rebuilt(const views::Definition& view) const {
    return std::ranges::any_of(views_of(setup_.before), [&view](const views::Definition& old) {
      return old.name == view.name && old.id != view.id;
    });
  }

  // A view that is rebuilt may already have had its errors, and then must not block the update.
  Status check_created_views(const RowErrors& errors) const {
    const std::vector<views::Definition> views = views_of(setup_.after);
    for (uint32_t view = 0; view < views.size() && setup_.after.isolates_failures; ++view)
      if (const Status error = errors.of_owner(view).first(); !error.ok() && !is_rebuilt(views[view])) return error;
    return Ok();
  }

  // V6: readers can get the new views before their input only if they lose no old result by that.
  ViewSwap swap_of_views() const {
    if (!awaits_input_) return ViewSwap::kAtOnce;
    const bool waits =
        !setup_.after.isolates_failures ||
        std::ranges::any_of(views_of(setup_.after), [this](const auto& view) { return is_rebuilt(view); });
    return waits ? ViewSwap::kAfterInput : ViewSwap::kBeforeInput;
  }

  const FillSetup setup_;
  Spool spool_;
  CircuitLogs circuits_;
  FillSide old_, new_;
  const bool awaits_input_;
  ClosedEpoch epoch_;
  OpenLog pacer_;
  std::map<uint32_t, std::unique_ptr<StatefulOperator>> stored_;  // By the old group.
  std::map<uint32_t, FillNode> kept_joins_;                       // By the new group.
  std::deque<OpenLog> written_;
  std::vector<uint32_t> replaced_sinks_, taken_back_sinks_;  // By GatedSink::id.
  ServedFill served_{&spool_};
  std::optional<KeptErrors> old_views_;  // It has their failed lines, and passes their rows to served_.
  std::deque<FillStep> steps_;
  uint64_t rows_read_ = 0;
};

Fill::Fill(FillSetup setup) : steps_(std::make_unique<Steps>(std::move(setup))) {}
Fill::~Fill() = default;
StatusOr<io::Wake::Kind> Fill::step() { return steps_->step(); }
uint64_t Fill::rows_read() const { return steps_->rows_read(); }

}  // namespace rs
