#include "engine/circuit/circuit.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/circuit/members.h"

namespace rs {
namespace {
constexpr uint64_t kCircuitPartBytes = 4U << 20;  // The changes are logged when they reach this size.

// The states of all members, or copies of them. A payload belongs to one member, and counts as one entry.
class CircuitState final : public AggregateState {
 public:
  using States = std::map<TaskId, std::shared_ptr<AggregateState>>;
  explicit CircuitState(States states) : states_(std::move(states)), next_(states_.begin()) {}

  Status fold(std::string_view bytes) override {
    if (bytes.empty()) return Ok();  // It was that of a member that an update has removed.
    RS_ASSIGN_OR_RETURN(payload, decode_member_payload(bytes));
    const auto state = states_.find(payload.member);
    if (state == states_.end())
      return make_error(ErrorId::kStateDamaged, "the log of a circuit names an unknown operator");
    return state->second->fold(payload.entries);
  }
  StatusOr<bool> snapshot_step(const Groups& sink) override {
    RS_ASSIGN_OR_RETURN(is_done, member_snapshot_step(next_->first, next_->second.get(), sink));
    if (!is_done || ++next_ != states_.end()) return false;
    next_ = states_.begin();
    return true;
  }
  size_t entry_bytes(std::string_view payload) const override { return payload.size(); }
  size_t keys() const override { return sum(&AggregateState::keys); }
  size_t bytes() const override { return sum(&AggregateState::bytes); }

  void snapshot(const Groups& /*sink*/) const override {
    RS_CHECK(false, "the snapshot of a circuit is taken in steps");
  }
  void finals(const Lines& /*sink*/) override {}
  void track_changes(bool /*on*/) override {}
  void take_changed(const Lines& /*sink*/) override {}

 private:
  size_t sum(size_t (AggregateState::*measure)() const) const {
    size_t total = 0;
    for (const auto& [member, state] : states_) total += (state.get()->*measure)();
    return total;
  }

  const States states_;
  States::const_iterator next_;  // The member whose state a snapshot is at.
};
}  // namespace

Circuit::Circuit(const Graph& graph, const Host& host) : graph_(graph), host_(host), id_(host.spec.circuit.value()) {
  for (const TaskId id : members_of(graph, id_)) {
    const TaskSpec& spec = graph.tasks[id.value];
    TaskCounters* const counters = id == id_ ? host.counters : &counters_[id];
    counters->outputs = std::vector<OutputCounters>(spec.outputs.size());
    Scratch* const scratch = id == id_ ? host.world.scratch : host.world.members.at(id).scratch;
    CircuitPlace place{graph, id, [this](TaskId earlier) { return find(earlier)->work(); }};
    if (spec.fold) members_.push_back(std::make_unique<CircuitMember>(std::move(place), scratch, counters));
  }
  for (const auto& member : members_) connect(member.get());
  for (const ChannelId channel : host.spec.in) inputs_.push_back(input_of(channel));
  CircuitState::States states;
  for (const auto& member : members_) states[member->id()] = {member->state(), [](AggregateState*) {}};
  state_ = std::make_unique<CircuitState>(std::move(states));
}

CircuitMember* Circuit::find(TaskId id) const {
  const auto found = std::ranges::lower_bound(members_, id, {}, &CircuitMember::id);
  return found != members_.end() && (*found)->id() == id ? found->get() : nullptr;
}

// The member is null for the sink of a view, which gets no lines.
Circuit::Input Circuit::input_of(ChannelId channel) const {
  const TaskId to = graph_.channels[channel.value].to;
  const std::vector<ChannelId>& in = graph_.tasks[to.value].in;
  return {find(to), static_cast<size_t>(std::ranges::find(in, channel) - in.begin())};
}

void Circuit::connect(CircuitMember* member) {
  std::vector<ChannelId> leaving;
  for (const OutputSpec& output : host_.spec.outputs)
    leaving.insert(leaving.end(), output.channels.begin(), output.channels.end());
  for (const OutputSpec& output : graph_.tasks[member->id().value].outputs) {
    for (const ChannelId channel : output.channels) {
      const auto out = static_cast<size_t>(std::ranges::find(leaving, channel) - leaving.begin());
      if (out < leaving.size()) {
        member->add_receiver([this, out](Chunk chunk) { host_.outputs->made(out, std::move(chunk)); });
        continue;
      }
      member->add_receiver([input = input_of(channel)](Chunk chunk) {
        RS_CHECK(input.member != nullptr, "the operator of the views emits nothing");
        input.member->receive(input.in, std::move(chunk));
      });
    }
  }
}

Status Circuit::load_former_states(Incarnation reader, const std::function<void()>& woken, Spool* spool) {
  if (!take_over_) take_over_ = std::make_unique<TakeOver>(CircuitLogs(host_.world.logs, reader, woken, spool));
  for (TakeOver& progress = *take_over_; progress.member < members_.size(); ++progress.member) {
    CircuitMember& member = *members_[progress.member];
    const FormerStage& stage = member.id() == id_ ? host_.world.former : host_.world.members.at(member.id()).former;
    if (!progress.state) progress.state.emplace(stage, host_.world.logs, reader, woken, spool, &progress.logs);
    RS_RETURN_IF_ERROR(progress.state->fold_into(member.state()));
    progress.state.reset();
  }
  take_over_.reset();
  return Ok();
}

std::unique_ptr<AggregateState> Circuit::copy_state() {
  CircuitState::States copies;
  for (const auto& member : members_)
    if ((copies[member->id()] = member->work()->copy_state()) == nullptr) return nullptr;
  return std::make_unique<CircuitState>(std::move(copies));
}

bool Circuit::suspend() {
  return std::ranges::all_of(members_, [](const auto& member) { return member->work()->suspend(); });
}

void Circuit::release_operators(std::map<TaskId, KeptOperator>* kept) {
  for (const auto& member : members_)
    (*kept)[member->id()] = {.spec = graph_.tasks[member->id().value].fold, .work = member->release_work()};
}

std::vector<StoredPtr> Circuit::take_operators(std::map<TaskId, KeptOperator>* kept) {
  std::vector<StoredPtr> payloads;
  for (const auto& member : members_) {
    const auto former = kept->extract(member->id());
    if (former.empty()) continue;
    member->work()->take_over(former.mapped().work.get());
    for (const std::string& entries : former.mapped().entries)
      payloads.push_back(stored_in_memory(encode_member_payload({member->id(), entries})));
  }
  return payloads;
}

// Only the operator of the views has such work, and it is the last member.
Status Circuit::between_epochs(io::Wake* wake) { return members_.back()->work()->between_epochs(wake); }

Chain* Circuit::chain(TaskId member, size_t number) {
  CircuitMember* const found = find(member);
  return found != nullptr ? found->chain(number) : nullptr;
}

const TaskCounters& Circuit::counters(TaskId member) const {
  return member == id_ ? *host_.counters : counters_.at(member);
}

void Circuit::chunk(size_t in, Chunk chunk) { inputs_.at(in).member->receive(inputs_[in].in, std::move(chunk)); }

void Circuit::discard() { RS_CHECK(false, "the task holds the open epoch of a circuit"); }

void Circuit::seal() { changes_.clear(); }

// I4: a member lacks input if any channel before it does.
void Circuit::pass_lack_of_input(const ClosedEpoch& closed) {
  if (closed.lacking_channels == lacking_channels_) return;
  lacking_channels_ = closed.lacking_channels;
  std::set<ChannelId> channels;
  for (const size_t in : lacking_channels_) channels.insert(host_.spec.in[in]);
  for (const auto& member : members_) {
    const TaskSpec& spec = graph_.tasks[member->id().value];
    std::vector<size_t> own;
    for (size_t in = 0; in < spec.in.size(); ++in)
      if (channels.contains(spec.in[in])) own.push_back(in);
    for (const OutputSpec& output : spec.outputs)
      if (!own.empty()) channels.insert(output.channels.begin(), output.channels.end());
    member->set_lacking_channels(std::move(own));
  }
}

// All members run in the first epoch of an incarnation, in which an aggregate without a key emits its row (R5), and a
// gate releases the result of a fill. They also run when the first copy of the input is complete (V3), and at the end.
bool Circuit::has_work(CircuitMember* member, const ClosedEpoch& closed) const {
  if (member->has_input() || member->is_in_epoch() || closed.final || was_filling_ != closed.is_filling) return true;
  return member->deadline().epoch_micros <= closed.progress.epoch_micros;
}

StatusOr<bool> Circuit::step(CircuitMember* member, const ClosedEpoch& closed, uint64_t* step_bytes) {
  if (broken(Variant::kCircuitLogsLastStep)) changes_.clear();
  const int64_t begin_ns = host_.world.clock->now_ns();
  StatusOr<bool> is_done = member->step(closed, host_.router.clocks(), &changes_, step_bytes);
  if (member->id() == id_) return is_done;
  const int64_t busy_ns = host_.world.clock->now_ns() - begin_ns;
  counters_.at(member->id()).busy_ns.add(static_cast<uint64_t>(busy_ns));
  members_ns_ += busy_ns;
  return is_done;
}

// The members keep the parts of a large epoch until the last one has come (R1).
StatusOr<bool> Circuit::run(const ClosedEpoch& closed, io::Wake* wake) {
  if (closed.partial && !broken(Variant::kCircuitRunsEachPart)) return true;
  if (!closed.partial) pass_lack_of_input(closed);
  for (uint64_t step_bytes = 0; next_ < members_.size();) {
    if (step_bytes >= kChunkBytes) {
      uint64_t changed_bytes = 0;
      for (const Chunk& change : changes_) changed_bytes += change.bytes();
      const bool ends_part = changed_bytes >= kCircuitPartBytes && !closed.partial;
      if (!ends_part) wake->kind = io::Wake::Kind::kAgain;
      return ends_part;
    }
    CircuitMember* const member = members_[next_].get();
    RS_ASSIGN_OR_RETURN(is_done, has_work(member, closed) ? step(member, closed, &step_bytes) : true);
    if (is_done) ++next_;
  }
  next_ = 0;
  was_filling_ = closed.is_filling;
  return true;
}

Status Circuit::note_durable() {
  changes_.clear();
  for (const auto& member : members_) RS_RETURN_IF_ERROR(member->note_durable(host_.world.events));
  return Ok();
}

Deadline Circuit::deadline(const TimeProgress& /*progress*/) {
  Deadline first;
  for (const auto& member : members_) first = earliest(first, member->deadline());
  return first;
}
}  // namespace rs
