#include "engine/task/task.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/circuit/members.h"
#include "engine/errors/added_quarantine.h"
#include "engine/source/pacer.h"
#include "engine/source/source_task.h"
#include "engine/spill/scratch.h"
#include "engine/task/chunk_router.h"
#include "engine/task/durable_task.h"
#include "engine/task/lines_task.h"
#include "engine/task/lost_commits.h"
#include "engine/task/token_sink_task.h"

namespace rs {
namespace {
std::vector<ChannelId> channels_out(const TaskSpec& spec) {
  std::vector<ChannelId> channels;
  for (const OutputSpec& output : spec.outputs) {
    channels.insert(channels.end(), output.channels.begin(), output.channels.end());
  }
  return channels;
}

std::vector<size_t> outputs_by_channel(const TaskSpec& spec) {
  std::vector<size_t> outputs;
  for (size_t i = 0; i < spec.outputs.size(); ++i) outputs.insert(outputs.end(), spec.outputs[i].channels.size(), i);
  return outputs;
}

std::vector<ChannelSpec> specs(const Graph& graph, const std::vector<ChannelId>& channels) {
  std::vector<ChannelSpec> result;
  for (ChannelId channel : channels) result.push_back(running_ends(graph, channel));
  return result;
}

Inbox::Options inbox_options(const Graph& graph, const TaskSpec& spec, Incarnation self) {
  bool skips_input = false;
  for (size_t input = 0; input < graph.inputs(); ++input) skips_input |= graph.source_of(input).skip_missing;
  return {.self = self,
          .remembers = spec.kind != TaskKind::kTransparent,
          .window = graph.window_epochs,
          .compares = !skips_input || broken(Variant::kSkippedInputCompared),
          .right_from = spec.right_from > 0 ? spec.right_from : SIZE_MAX};
}

// A DURABLE task before a batch program has a short window, so that the pacer notices when that program falls behind.
OutboxOptions outbox_options(const Graph& graph, TaskId id, const TaskSpec& spec, Incarnation self,
                             const TaskWorld& world, Spool* spool) {
  const TaskKind kind = keeps_backlog(spec) ? TaskKind::kDurable : spec.kind;
  uint32_t window = graph.window_epochs;
  if (const uint32_t ahead = epochs_ahead(graph, id); ahead > 0 && kind == TaskKind::kDurable && !world.autoscales)
    window = std::min(window, ahead + 1);
  return {.kind = kind,
          .self = self,
          .credit_bytes = graph.credit_bytes,
          .window_epochs = window,
          .output_of = outputs_by_channel(spec),
          .spool = spool,
          .reports_fill = serves_views(graph)};
}
}  // namespace

Task::Task(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken)
    : graph_(graph),
      id_(id),
      circuit_spec_(graph.tasks[id.value].circuit ? std::optional(task_of_circuit(graph, id)) : std::nullopt),
      self_(self),
      world_(world),
      spool_(world.scratch),
      inbox_(specs(graph, spec().in), inbox_options(graph, spec(), self), this),
      outbox_(specs(graph, channels_out(spec())), outbox_options(graph, id, spec(), self, world, &spool_),
              world.incarnations, this),
      commit_timer_(world.clock, &counters_.commits),
      woken_(std::move(woken)),
      out_channels_(channels_out(spec())),
      output_of_(outputs_by_channel(spec())) {
  // After those of its outputs, a source has a counter for the lines that it reads from each input of the job.
  const size_t inputs = spec().kind == TaskKind::kSource ? graph.inputs() : 0;
  counters_.outputs = std::vector<OutputCounters>(spec().outputs.size() + inputs);
  RS_CHECK(self.value > 0, "an incarnation was minted (E11)");
}

Status Task::start() {
  senders_ = current_senders();
  const bool logs = spec().kind != TaskKind::kTransparent;
  if (logs && !log_) {
    found_ = {.may_stay_on_disk = true, .spool = &spool_, .skips_records = knows_log_};
    StatusOr<std::unique_ptr<Log>> log = world_.logs->open(id_, self_, &found_, woken_);
    if (!log.ok()) return log.status();
    log_ = *std::move(log);
  }
  if (logs) RS_RETURN_IF_ERROR(log_->status());
  return recover(std::exchange(found_, {}));
}

bool Task::gains_channels(const InboxState& state) const {
  return is_quarantine(spec()) && !state.finals.empty() && state.finals.size() < inbox_.size();
}

void Task::start_sink(InboxState state, Epoch durable, bool has_record, uint64_t offset) {
  RS_CHECK(spec().kind == TaskKind::kSink, "other tasks start their inbox themselves");
  const bool asks = gains_channels(state) || (!has_record && is_added_quarantine(graph_, id_));
  if (!asks) return inbox_.start(std::move(state), durable, senders_);
  start_offset_ = offset;
  counters_.settled.set(0);
  inbox_.ask_for_start(std::move(state), senders_);
}

// E19: the senders' answers are valid only while they hold back all epochs, so they are logged before anything flows.
void Task::record_start() {
  if (!inbox_.knows_start()) return;
  if (!start_position_) {
    SectionWriter writer(log_.get());
    writer.synced({start_offset_, counters_.tuples_out.get(), inbox_.state()});
    start_position_ = writer.end();
  }
  if (log_->durable_end() < *start_position_) return;
  counters_.settled.set(inbox_.committed().value);
  inbox_.start_recorded();
}

std::vector<Incarnation> Task::current_senders() const {
  std::vector<Incarnation> senders;
  for (ChannelId in : spec().in) senders.push_back(world_.incarnations->current(running_ends(graph_, in).from));
  return senders;
}

io::Wake Task::step() {
  const int64_t begin_ns = world_.clock->now_ns();
  const int64_t before_ns = blocked_ ? begin_ns - left_ns_ : 0;
  const int64_t program_ns = program_works_ && !blocked_ ? begin_ns - left_ns_ : 0;
  waited_ns_ = members_ns_ = 0;
  const io::Wake wake = turn();
  commit_timer_.end(inbox_.committed());
  counters_.blocked_ns.add(static_cast<uint64_t>(before_ns + waited_ns_));
  if (world_.scratch != nullptr) counters_.spilled_bytes.set(world_.scratch->written_bytes());
  left_ns_ = world_.clock->now_ns();
  RS_CHECK(left_ns_ >= begin_ns, "this clock never goes back");
  counters_.busy_ns.add(static_cast<uint64_t>(program_ns + left_ns_ - begin_ns - waited_ns_ - members_ns_));
  blocked_ = outbox_.congested();
  return wake;
}

std::vector<int64_t> Task::watermarks_after(const TimeProgress& progress, bool final) const {
  std::vector<int64_t> watermarks;
  if (!graph_.has_watermarks) return watermarks;
  for (const OutputSpec& output : spec().outputs) {
    const int64_t reach = broken(Variant::kWatermarkNotHeldBack) ? 0 : output.hold_back_micros;
    const bool has_none = output.refused || (output.ends_with_job && !final);
    watermarks.push_back(has_none ? kNoWatermark : held_back(progress.lowest(), reach));
  }
  return watermarks;
}

void Task::pass_caught_up(const ClosedEpoch& closed) {
  if (closed.caught_up_micros != 0 && reports_caught_up(graph_))
    outbox_.note_caught_up(closed.epoch, std::vector(spec().outputs.size(), closed.caught_up_micros));
}

void Task::pass_fill(Epoch epoch, bool is_filling, bool lacks_input) {
  if (!is_filling) outbox_.note_filled(epoch);
  if (lacks_input) outbox_.note_lack(epoch, std::vector(spec().outputs.size(), true));
}

void Task::count_in(const Chunk& chunk) {
  counters_.tuples_in.add(chunk.tuples);
  counters_.bytes_in.add(chunk.bytes());
  key_sampler_.observe(chunk, counters_.busy_ns.get());
}

void Task::count_out(size_t out, const Chunk& chunk) {
  RS_CHECK(out < output_of_.size(), "a chunk leaves on a channel of this task");
  counters_.tuples_out.add(chunk.tuples);
  counters_.outputs[output_of_[out]].tuples.add(chunk.tuples);
  counters_.outputs[output_of_[out]].bytes.add(chunk.bytes());
}

io::Wake Task::turn() {
  if (stopped_ || !failure_.ok()) return {io::Wake::Kind::kDone};
  if (!started_) {
    const Status status = start();
    if (absl::IsUnavailable(status) &&
        failure_.ok()) {  // its log or output opens over a network; what others say waits
      stopped_ = queue_.says_stop();
      return {stopped_ ? io::Wake::Kind::kDone : io::Wake::Kind::kIdle};
    }
    started_ = true;
    if (!status.ok()) fail(status);
  }
  taken_.clear();
  queue_.take(&taken_);
  for (const Message& message : taken_) {
    if (failure_.ok() && !stopped_) dispatch(message);
  }
  if (failure_.ok() && log_ && !log_->status().ok()) fail(log_->status());
  if (failure_.ok() && !stopped_) record_start();
  note_settled();  // before work() says that all is drained
  StatusOr<io::Wake> wake = io::Wake{};
  if (failure_.ok() && !stopped_) wake = work();
  if (!wake.ok()) fail(wake.status());
  if (!spool_.status().ok()) fail(spool_.status());
  if (failure_.ok() && !stopped_) outbox_.pump();
  if (failure_.ok() && !stopped_ && world_.rests && graph_.policy.tick_ns > 0 && inbox_.started())
    if (const std::optional<Deadline> next = deadline(outbox_.deadline())) inbox_.announce(*next);
  note_settled();
  if (stopped_ && failure_.ok()) note_stopped();
  if (stopped_) return {io::Wake::Kind::kDone};
  if (!failure_.ok()) {
    world_.events->task_failed(id_, failure_);
    return {io::Wake::Kind::kDone};
  }
  if (!reported_ && finished()) {
    reported_ = true;
    world_.events->task_finished(id_);  // it stays up until the job is FINISHED: others may ask again (E18)
  }
  return *wake;
}

void Task::note_settled() {
  if (!spec().outputs.empty() || circuit_spec_) counters_.settled.set(outbox_.acknowledged().value);
}

void Task::dispatch(const Message& message) {
  if (std::holds_alternative<Stop>(message.body)) {
    stopped_ = true;
    return;
  }
  if (const auto* peer = std::get_if<PeerIs>(&message.body)) {
    inbox_.peer_is(peer->task, peer->incarnation);
    return control(message);
  }
  if (message.channel == kPacerLink) return control(message);
  auto in = std::find(spec().in.begin(), spec().in.end(), message.channel);
  if (in != spec().in.end()) return inbox_.receive(static_cast<size_t>(in - spec().in.begin()), message);
  auto out = std::find(out_channels_.begin(), out_channels_.end(), message.channel);
  RS_CHECK(out != out_channels_.end(), "a message for a channel of another task");
  outbox_.receive(static_cast<size_t>(out - out_channels_.begin()), message);
}

void Task::control(const Message&) {}

void Task::send(TaskId to, Incarnation incarnation, ChannelId channel, ConnectionId connection, Body body) {
  world_.transport->send(to, incarnation, Message{channel, connection, id_, self_, std::move(body)});
}

void Task::inbox_send(size_t in, Incarnation sender, ConnectionId connection, Body body) {
  ChannelId channel = spec().in[in];
  send(running_ends(graph_, channel).from, sender, channel, connection, std::move(body));
}

void Task::outbox_send(size_t out, Incarnation receiver, ConnectionId connection, Body body) {
  ChannelId channel = out_channels_[out];
  send(running_ends(graph_, channel).to, receiver, channel, connection, std::move(body));
}

// A sink sends only to the quarantine, which is ahead of it if the sink's own output has gone back.
Status Task::outbox_lost(size_t out, Status loss) {
  RS_CHECK(out < out_channels_.size(), "the channel is one of this task");
  const TaskId behind = spec().sink ? id_ : graph_.channels[out_channels_[out].value].to;
  return accept_lost_commits(graph_, id_, behind, loss, world_.events);
}

void Task::fail(Status why) {
  RS_CHECK(!why.ok(), "a failure has a reason");
  if (failure_.ok()) failure_ = std::move(why);
  if (!broken(Variant::kFailureGoesOn)) inbox_.stop();  // what could not be worked on stands in no epoch that ends
}

std::unique_ptr<Task> make_task(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                                std::function<void()> woken) {
  switch (graph.tasks[id.value].kind) {
    case TaskKind::kSource:
      return std::make_unique<SourceTask>(graph, id, self, world, std::move(woken));
    case TaskKind::kTransparent:
      return std::make_unique<LinesTask>(graph, id, self, world, std::move(woken));
    case TaskKind::kDurable:
      return std::make_unique<DurableTask>(graph, id, self, world, std::move(woken));
    case TaskKind::kSink:
      if (keeps_backlog(graph.tasks[id.value]))
        return std::make_unique<DurableTask>(graph, id, self, world, std::move(woken));
      if (graph.tasks[id.value].sink->mode == SinkMode::kToken && !world.sinks->has_own_task(id))
        return std::make_unique<TokenSinkTask>(graph, id, self, world, std::move(woken));
      return world.connectors->make_local_sink(id, self, world, std::move(woken));
  }
  RS_CHECK(false, "a task has a kind");
}
}  // namespace rs
