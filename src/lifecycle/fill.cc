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
#include "lifecycle/backlogs.h"
#include "lifecycle/carried_totals.h"
#include "lifecycle/failed_lines.h"
#include "lifecycle/fill_node.h"
#include "lifecycle/fingerprint.h"
#include "lifecycle/kept_measures.h"
#include "lifecycle/next_circuit.h"
#include "lifecycle/past_rows.h"
#include "lifecycle/served_fill.h"
#include "lifecycle/view_fill.h"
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
        served(
            ServedRows({old.graph, old.prints}, {graph, prints}, setup.origins, view_fill_of(setup.after).reads_rows)),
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
        next_(setup_.next_circuit) {
    steps_.emplace_back([this] { return next_ != nullptr ? begin_round() : read_last_epoch(); });
    if (next_ != nullptr) add_first_steps();
  }

  StatusOr<io::Wake::Kind> step() {
    if (steps_.empty() && (next_ == nullptr || has_last_steps_)) return io::Wake::Kind::kDone;
    if (steps_.empty()) {
      is_last_round_ ? add_last_steps() : add_round_steps();
      return io::Wake::Kind::kAgain;
    }
    const StatusOr<bool> is_done = steps_.front()();
    if (absl::IsUnavailable(is_done.status())) return io::Wake::Kind::kIdle;
    RS_RETURN_IF_ERROR(is_done.status());
    if (*is_done) steps_.pop_front();
    return io::Wake::Kind::kAgain;
  }

  uint64_t rows_read() const { return rows_read_ + open_lines_ + served_.keys(); }
  const std::deque<MemberRead>& reads() const { return reads_; }
  bool can_run_beside() const { return can_run_beside_; }
  bool awaits_changes() const { return awaits_changes_; }
  void end() { has_drained_ = true; }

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
    set_epoch(history.sources.back().record.epoch, history.sources.back().record.time_ns);
    add_first_steps();
    return true;
  }

  void set_epoch(Epoch epoch, int64_t time_ns) {
    epoch_ = {.epoch = epoch, .time_ns = time_ns, .is_filling = true};
    epoch_.progress.epoch_micros = time_ns / 1000;
  }

  void add_first_steps() {
    for (const uint32_t group : setup_.filled)
      group == kBacklogCheck ? add_backlog_checks()
      : is_kept_join(group)  ? connect_kept_join(group)
                             : connect_filled(group);
    for (FillSide* const side : {&old_, &new_})
      for (auto& [group, node] : side->nodes) add_steps(side, group, &node);
    for (auto& [group, node] : kept_joins_) add_storing_steps(log_of(group), &node);
  }

  StatusOr<bool> begin_round() {
    std::optional<CircuitChanges> changes = setup_.queue->take_changes();
    if (!changes && !(has_drained_ && awaits_changes_)) return absl::UnavailableError("the circuit has no changes");
    is_last_round_ = has_drained_ && !setup_.queue->progress().has_changes;
    changes_.results.clear();
    if (changes) changes_ = *std::move(changes);
    if (has_drained_ && broken(Variant::kFillMissesChanges)) changes_.results.clear();
    set_epoch(changes_.epoch, changes_.time_ns);
    awaits_changes_ = false;
    return true;
  }

  // V9: a state that the first round has read now only passes on what its member has emitted.
  void add_round_steps() {
    RS_CHECK(can_run_beside_ && old_.nodes.empty(), "any other fill has only one round");
    awaits_changes_ = true;
    steps_.emplace_back([this] { return begin_round(); });
    if (!served_.empty()) {
      add_results_step(views_task(setup_.before).value(),
                       [this](std::string_view entries) { return served_.fold(entries); });
      steps_.emplace_back([this] { return served_.step(); });
    }
    for (auto& [group, each] : new_.nodes) {
      FillNode* const node = &each;
      if (group == new_.graph.views()) {
        add_view_rows_steps(node);
      } else if (node->way == PastRows::Way::kComputed) {
        node->task.kind == TaskKind::kTransparent ? add_passing_step(node) : add_running_step(node);
      } else {
        const TaskId member = old_.graph.tasks(origin_of(&new_, group))[0];
        add_results_step(member, [node](std::string_view lines) { return node->send(lines); });
        steps_.emplace_back([this, node, member]() -> StatusOr<bool> {
          RS_RETURN_IF_ERROR(check_readable(changes_.errors[member]));
          node->input = {};
          node->finish_routes(changes_.errors[member]);
          return true;
        });
      }
    }
  }

  void add_results_step(TaskId member, std::function<Status(std::string_view)> take) {
    steps_.emplace_back([this, member, take = std::move(take), next = size_t{0}]() mutable -> StatusOr<bool> {
      const std::vector<std::string>& results = changes_.results[member];
      if (next < results.size()) RS_RETURN_IF_ERROR(take(results[next++]));
      return next == results.size();
    });
  }

  void add_last_steps() {
    has_last_steps_ = true;
    for (auto& [group, node] : new_.nodes) {
      if (group == new_.graph.views())
        for (std::string& entry : last_view_entries(node)) next_->put_view_entry(std::move(entry));
      else if (node.member)
        next_->keep(*node.member, node.task.fold, std::move(node.stored_join ? node.stored_join : node.work));
      else if (is_filled(&new_, group))
        add_snapshot_steps(log_of(group), &node);
    }
  }

  bool is_filled(const FillSide* side, uint32_t group) const {
    return side == &new_ && std::ranges::count(setup_.filled, group) > 0 && !is_kept_join(group);
  }
  // Returns nothing unless the fill reads or writes the group's state in memory.
  std::optional<TaskId> member_of(const FillSide& side, uint32_t group) const {
    return next_ != nullptr && side.graph.task(group).circuit ? std::optional(side.graph.tasks(group)[0])
                                                              : std::nullopt;
  }

  void add_backlog_checks() {
    can_run_beside_ = false;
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
    const TaskSpec& task = side->graph.task(group);
    const std::optional<TaskId> member = member_of(*side, group);
    const bool is_kept_whole =
        member && is_filled(side, group) && group != new_.graph.views() && task.unstored_sides == 0;
    const auto [found, is_new] =
        side->nodes.try_emplace(group, task, is_kept_whole ? next_->scratch_of(*member) : setup_.scratch);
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

  void connect_served(const GroupEdge& edge, FillNode* to) {
    const ServedRoute& route = *new_.served.value().route_of(edge);
    read_view(route.view.id);
    served_.connect(route, &to->input);
  }

  // These steps precede those of all nodes. A repair (E24) may have given the view rows of another query.
  void read_view(uint64_t id) {
    if (served_.empty()) {
      load_views();
      steps_.emplace_back([this]() -> StatusOr<bool> {
        if (std::ranges::all_of(setup_.before.tasks, [](const TaskSpec& task) { return task.repairs.empty(); }))
          return served_.step();
        return make_error(ErrorId::kUpdateRefused, "an update that corrects a failed job cannot read its views",
                          {{"next", "correct the failing stage first, and make the other changes in a second update"}});
      });
    }
    for (MemberRead& read : reads_)
      if (read.member == views_task(setup_.before)) read.view_ids.push_back(id);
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
    const std::vector<ViewFill::Copy> copies = view_fill_of(setup_.after).copies;
    for (size_t view = 0; view < views.size(); ++view) {
      if (const auto copy = std::ranges::find(copies, views[view].id, &ViewFill::Copy::to); copy != copies.end()) {
        read_view(copy->from);
        served_.copy(*std::ranges::find(old_views, copy->from, &views::Definition::id), view, &node.input);
      } else if (std::ranges::count(old_views, views[view].id, &views::Definition::id) == 0) {
        connect(&new_, new_.graph.edges_of_view(view), &node);
      }
    }
  }

  // The old result of a sink that upserts is the state of its converter, and that of an alert is the state of its gate.
  // That of another one is computed again.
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
    if (!origin || weighted::alert_of(gate->task) != nullptr || broken(Variant::kFillOmitsOldRows)) return;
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
    if (side == &new_ && group == new_.graph.views()) return add_views_steps(log_of(group), node);
    if (node->task.kind == TaskKind::kTransparent) return add_passing_step(node);
    if (node->way == PastRows::Way::kTotals && side == &new_ &&
        old_.prints.of_group(origin_of(side, group)) != new_.prints.of_group(group))
      return add_measures_steps(group, node);
    if (node->way != PastRows::Way::kComputed) {
      const uint32_t origin = origin_of(side, group);
      const std::optional<TaskId> member = member_of(old_, origin);
      member ? add_member_reading_step(*member, node) : add_reading_step(stored_state(origin, node), node);
    }
    if (node->way == PastRows::Way::kLines || node->way == PastRows::Way::kTotals) return;
    steps_.emplace_back([node] { return (node->work = node->make_work()) != nullptr; });
    if (side->past.computes_totals(group))
      steps_.emplace_back([node] {
        node->work->state()->track_changes(true);
        return true;
      });
    if (node->replaces) add_replacing_steps(node);
    const bool is_gate = weighted::gate_of(node->task) != nullptr;
    if (is_gate) add_input(weighted::hold_entry(gains_input(setup_.before, setup_.after)), node);
    can_run_beside_ &= !is_gate && !node->replaces && (node->task.circuit || side->past.computes_totals(group));
    add_running_step(node);
    add_closing_steps(side, group, node);
  }

  // An operator stays for the later rounds if it has any.
  void add_closing_steps(FillSide* side, uint32_t group, FillNode* node) {
    if (next_ == nullptr && is_filled(side, group)) return add_snapshot_steps(log_of(group), node);
    if (const std::optional<TaskId> member = member_of(*side, group); member && is_filled(side, group))
      return add_member_snapshot_step(*member, node);
    if (next_ == nullptr || node->way == PastRows::Way::kInput)
      steps_.emplace_back([node] { return (node->work = nullptr) == nullptr; });
  }

  void add_snapshot_steps(TaskId log, FillNode* node) {
    add_writing_steps(log, [node](SectionWriter* writer) {
      uint64_t bytes = 0;
      return put_groups(node->work->state(), writer, &bytes);
    });
    steps_.emplace_back([node] { return (node->work = nullptr) == nullptr; });
  }

  void add_member_snapshot_step(TaskId member, FillNode* node) {
    steps_.emplace_back([this, member, node]() -> StatusOr<bool> {
      RS_RETURN_IF_ERROR(next_->check_room());
      if (node->task.unstored_sides != 0 && node->stored_join == nullptr)
        node->stored_join = make_fold_work(node->task, &node->chain, next_->scratch_of(member));
      node->member = member;
      Status kept;
      RS_ASSIGN_OR_RETURN(is_done, node->work->state()->snapshot_step([&](KeyGroup, std::string_view entries) {
        kept.Update(keep_entries(entries, node));
      }));
      RS_RETURN_IF_ERROR(kept);
      return is_done;
    });
  }

  Status keep_entries(std::string_view entries, FillNode* node) {
    std::string stored;
    if (node->stored_join != nullptr)
      entries = stored = dynamic_cast<weighted::WeightedState&>(*node->work->state()).stored_entries(entries);
    next_->put(node->member.value(), entries);
    return node->stored_join != nullptr ? node->stored_join->state()->fold(entries) : Ok();
  }

  void add_storing_steps(TaskId log, FillNode* node) {
    steps_.emplace_back([node]() -> StatusOr<bool> {
      if (node->work == nullptr) node->work = node->make_work();
      if (node->input.chunks.empty()) return true;
      RS_ASSIGN_OR_RETURN(chunk, node->input.take_chunk());
      RS_RETURN_IF_ERROR(weighted::store_join_input(*chunk.payload, node->work->state()));
      return false;
    });
    add_snapshot_steps(log, node);
  }

  void add_passing_step(FillNode* node) {
    steps_.emplace_back([node]() -> StatusOr<bool> {
      if (node->input.chunks.empty()) return node->finish_routes(node->input.errors), true;
      RS_ASSIGN_OR_RETURN(chunk, node->input.take_chunk());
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
    if (const std::optional<TaskId> member = member_of(old_, old_group))
      return add_rows_step({*member}, [state](std::string payload) { return state()->fold(payload); });
    can_run_beside_ = false;  // Opening the log would fence its task.
    auto former = std::make_shared<std::optional<FormerState>>();
    steps_.emplace_back([this, old_group, state = std::move(state), former]() -> StatusOr<bool> {
      if (!*former)
        former->emplace(stage_with_logs(setup_.before, old_.graph.tasks(old_group), epoch_.epoch), setup_.logs,
                        setup_.writer, setup_.woken, &spool_, &circuits_);
      RS_RETURN_IF_ERROR((*former)->fold_into(state()));
      return true;
    });
  }

  void add_rows_step(MemberRead read, std::function<Status(std::string)> take) {
    const MemberRead::Kind kind = reads_.emplace_back(std::move(read)).kind;
    steps_.emplace_back([this, kind, take = std::move(take)]() -> StatusOr<bool> {
      std::optional<MemberRows> rows = setup_.queue->take_rows();
      if (!rows) return absl::UnavailableError("the circuit is reading a state");
      for (std::string& payload : rows->payloads) {
        if (kind == MemberRead::Kind::kLines) open_lines_ += static_cast<uint64_t>(std::ranges::count(payload, '\n'));
        RS_RETURN_IF_ERROR(take(std::move(payload)));
      }
      if (rows->is_last) open_lines_ = 0;
      if (rows->is_last && kind != MemberRead::Kind::kEntries) rows_read_ += rows->keys;
      return rows->is_last;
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
  void add_measures_steps(uint32_t group, FillNode* node) {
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
    add_closing_steps(&new_, group, node);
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
      RS_RETURN_IF_ERROR(check_readable(errors));
      RS_ASSIGN_OR_RETURN(is_done, read_step(state, node));
      if (is_done) rows_read_ += state->keys();
      return is_done && end_reading(errors, node);
    });
  }

  void add_member_reading_step(TaskId member, FillNode* node) {
    steps_.emplace_back([this, member]() -> StatusOr<bool> {
      RS_RETURN_IF_ERROR(check_readable(changes_.errors[member]));
      return true;
    });
    const bool is_input = node->way == PastRows::Way::kInput;
    add_rows_step({member, is_input ? MemberRead::Kind::kInput : MemberRead::Kind::kLines},
                  [this, node](std::string bytes) { return take_read(std::move(bytes), node); });
    steps_.emplace_back([this, member, node] { return end_reading(changes_.errors[member], node); });
  }

  static Status check_readable(const RowErrors& errors) {
    return check_not_stopped(errors, "a result cannot be computed from an earlier one", kStoppedAdvice);
  }
  Status take_read(std::string bytes, FillNode* node) {
    return node->way == PastRows::Way::kInput ? (add_input(std::move(bytes), node), Ok()) : node->send(bytes);
  }
  static bool end_reading(const RowErrors& errors, FillNode* node) {
    node->way == PastRows::Way::kInput ? void(node->input.errors = errors) : node->finish_routes(errors);
    return true;
  }

  StatusOr<bool> read_step(AggregateState* state, FillNode* node) {
    std::string bytes;
    const bool is_input = node->way == PastRows::Way::kInput;
    RS_ASSIGN_OR_RETURN(is_done, is_input ? weighted::read_input_step(state, 1, &bytes)
                                 : node->way == PastRows::Way::kLines
                                     ? weighted::read_lines_step(node->task, state, &bytes)
                                     : state->finals_step([&bytes](std::string_view lines) { bytes += lines; }));
    RS_RETURN_IF_ERROR(take_read(std::move(bytes), node));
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
      if (node->member) RS_RETURN_IF_ERROR(next_->check_room());
      if (!std::exchange(is_fed, true)) RS_RETURN_IF_ERROR(feed_part(node));
      ClosedEpoch part = epoch_;
      part.partial = !node->input.chunks.empty();
      io::Wake wake;
      RS_ASSIGN_OR_RETURN(has_run, node->work->run(part, &wake));
      is_fed = !has_run;
      for (size_t i = 0; has_run && node->member && i < node->work->changes().size(); ++i)
        RS_RETURN_IF_ERROR(keep_entries(*node->work->changes()[i].payload, node));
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
    const std::string first_entry = view_change_entry(view_swap(setup_.before, setup_.after));
    add_view_repairs(node);
    if (next_ != nullptr) {
      next_->put_view_entry(first_entry);
      return add_view_rows_steps(node);
    }
    add_views_check(node);
    add_writing_steps(
        log,
        [=, this, views = views_of(setup_.after), has_begun = false](SectionWriter* writer) mutable -> StatusOr<bool> {
          if (!std::exchange(has_begun, true)) writer->group(KeyGroup(0), first_entry);
          if (!node->input.chunks.empty()) {
            RS_ASSIGN_OR_RETURN(chunk, node->input.take_chunk());
            writer->group(KeyGroup(0), view_fill_entry(views, *chunk.payload));
            return false;
          }
          for (const std::string& entry : last_view_entries(*node)) writer->group(KeyGroup(0), entry);
          return true;
        });
  }

  void add_view_rows_steps(FillNode* node) {
    add_views_check(node);
    steps_.emplace_back([this, node]() -> StatusOr<bool> {
      if (node->input.chunks.empty()) return next_->send_view_rows_step();
      RS_ASSIGN_OR_RETURN(chunk, node->input.take_chunk());
      next_->add_view_rows(*chunk.payload);
      return false;
    });
  }

  // It is for the views that keep their rows although their queries have changed.
  void add_view_repairs(FillNode* node) {
    const std::vector<views::Definition> views = views_of(setup_.after), old_views = views_of(setup_.before);
    for (size_t view = 0; view < views.size(); ++view) {
      const uint64_t id = views[view].id;
      const auto old =
          static_cast<size_t>(std::ranges::find(old_views, id, &views::Definition::id) - old_views.begin());
      if (old == old_views.size()) continue;
      const RepairedEdges repair{setup_.before, old_.graph.edges_of_view(old), new_.graph.edges_of_view(view),
                                 "the view " + views[view].name};
      if (old_.prints.of_edges(repair.old_edges) == new_.prints.of_edges(repair.edges)) continue;
      load_views();
      repaired_views_.push_back(view);
      can_run_beside_ = false;
      steps_.emplace_back([=, this]() -> StatusOr<bool> {
        RS_RETURN_IF_ERROR(repair_failed_lines(repair, old_views_->lines_of(id), &node->input, &spool_));
        return true;
      });
    }
  }

  void add_views_check(FillNode* node) {
    steps_.emplace_back([this, node]() -> StatusOr<bool> {
      RS_RETURN_IF_ERROR(check_created_views(setup_.before, setup_.after, node->input.errors));
      return true;
    });
  }
  std::vector<std::string> last_view_entries(const FillNode& node) const {
    return view_error_entries(setup_.after, node.input.errors, repaired_views_, epoch_.epoch);
  }

  const FillSetup setup_;
  Spool spool_;
  CircuitLogs circuits_;
  FillSide old_, new_;
  NextCircuit* const next_;
  ClosedEpoch epoch_;
  OpenLog pacer_;
  std::map<uint32_t, std::unique_ptr<StatefulOperator>> stored_;  // By the old group.
  std::map<uint32_t, FillNode> kept_joins_;                       // By the new group.
  std::deque<OpenLog> written_;
  std::vector<uint32_t> replaced_sinks_, taken_back_sinks_;  // By GatedSink::id.
  ServedFill served_{&spool_};
  std::optional<KeptErrors> old_views_;  // It has their failed lines, and passes their rows to served_.
  std::deque<FillStep> steps_;
  uint64_t rows_read_ = 0, open_lines_ = 0;  // Of the states that it has read whole, and of the present one.
  std::vector<size_t> repaired_views_;       // By place.
  std::deque<MemberRead> reads_;
  CircuitChanges changes_;  // Of the present round.
  bool can_run_beside_ = true, awaits_changes_ = false;
  bool has_drained_ = false, is_last_round_ = false, has_last_steps_ = false;
};

Fill::Fill(FillSetup setup) : steps_(std::make_unique<Steps>(std::move(setup))) {}
Fill::~Fill() = default;
StatusOr<io::Wake::Kind> Fill::step() { return steps_->step(); }
uint64_t Fill::rows_read() const { return steps_->rows_read(); }
const std::deque<MemberRead>& Fill::reads() const { return steps_->reads(); }
bool Fill::can_run_beside() const { return steps_->can_run_beside(); }
bool Fill::awaits_changes() const { return steps_->awaits_changes(); }
void Fill::end() { steps_->end(); }

}  // namespace rs
