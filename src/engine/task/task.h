// One task of a job: what all kinds have in common. A loop (io/runner.h) around the pure halves Inbox and Outbox: it
// takes messages, lets the kind work, reports the end. Which protocol rule is where: docs/internals/code-map.md.
//
// Threads: step() and all it calls run on the task's thread; post() and counters() may be used by all.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/graph.h"
#include "engine/metrics.h"
#include "engine/task/commit_timer.h"
#include "engine/task/inbox.h"
#include "engine/task/key_sampler.h"
#include "engine/task/message_queue.h"
#include "engine/task/outbox.h"
#include "engine/task/spool.h"
#include "engine/task/transport.h"
#include "io/runner.h"

namespace rs {
struct KeptLayout;

class Task : public io::Loop, protected InboxOwner, protected OutboxOwner {
 public:
  // `self` was minted by whoever starts the task (E11). The graph and the world outlive it. `woken` must wake it.
  Task(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);
  io::Wake step() final;                                          // counts its time too
  void post(Message message) { queue_.put(std::move(message)); }  // the caller wakes the task
  // Once all tasks of the job have finished: what was held back until then takes its name. Called by whoever runs them.
  virtual Status publish() { return Ok(); }
  virtual Chain* chain(size_t /*number*/) { return nullptr; }  // By chain_number(). Null if it has no such chain.
  const TaskCounters& counters() const { return counters_; }
  // The same two for any task whose work this one does (engine/circuit/members.h).
  virtual Chain* chain_of_member(TaskId /*member*/, size_t number) { return chain(number); }
  virtual const TaskCounters& counters_of(TaskId /*member*/) const { return counters_; }
  // V10: the first adds its states to *kept if it can, after a drained job has stopped. The second takes them from
  // there before the first step, if *kept lists this task.
  virtual void release_states(KeptLayout* /*kept*/) {}
  virtual void take_states(KeptLayout* /*kept*/) {}
  TaskId id() const { return id_; }
  Incarnation incarnation() const { return self_; }

  // For the simulator's invariants.
  const Inbox& inbox() const { return inbox_; }
  const Outbox& outbox() const { return outbox_; }

 protected:
  // E11: what the log holds; starts inbox_ and outbox_, or has outbox_base do it. kUnavailable: not yet, call again.
  virtual Status recover(LogContents&& contents) = 0;
  virtual StatusOr<io::Wake> work() = 0;         // after each round of messages
  virtual bool finished() const = 0;             // E18: final epoch durable and acknowledged
  virtual void control(const Message& message);  // Pacer* and Broken of the pacer link
  virtual void note_stopped() {}                 // It is the last call on the task's thread.
  virtual void note_settled();                   // Sets TaskCounters::settled.

  // Returns the deadline of this task together with `later`, that of its receivers. Nothing: it is not known just now.
  virtual std::optional<Deadline> deadline(const Deadline& later) { return later; }

  void inbox_send(size_t in, Incarnation sender, ConnectionId connection, Body body) override;
  void outbox_send(size_t out, Incarnation receiver, ConnectionId connection, Body body) override;
  void inbox_chunk(size_t in, Chunk chunk) override = 0;
  void inbox_discard() override = 0;
  void inbox_stop(Status why) override { fail(std::move(why)); }
  void outbox_base(Epoch) override {}
  void outbox_acknowledged(Epoch) override {}
  void outbox_stop(Status why) override { fail(std::move(why)); }
  Status outbox_lost(size_t out, Status loss) override;

  void send(TaskId to, Incarnation incarnation, ChannelId channel, ConnectionId connection, Body body);
  // Starts the inbox of a sink. A quarantine first asks where the channels start that `state` lacks (E19), and logs the
  // answers together with `offset`, the length of its output, which must then be durable.
  void start_sink(InboxState state, Epoch durable, bool has_record, uint64_t offset = 0);
  bool gains_channels(const InboxState& state) const;  // True for a quarantine that has run with fewer channels.
  void pass_caught_up(const ClosedEpoch& closed);      // Call it before the outbox closes that epoch (T9).
  void pass_fill(Epoch epoch, bool is_filling, bool lacks_input);  // The same for these two members of END (V3, I4).
  // T7: the watermark of each output that has no clock, for inputs that have reached `progress`.
  std::vector<int64_t> watermarks_after(const TimeProgress& progress, bool final) const;
  void count_in(const Chunk& chunk);
  void count_out(size_t out, const Chunk& chunk);    // `out` is the index of an out-channel.
  void fail(Status why);                             // the first one counts; reported at the end of the step
  std::vector<Incarnation> current_senders() const;  // from the meta store
  const TaskSpec& spec() const { return circuit_spec_ ? *circuit_spec_ : graph_.tasks[id_.value]; }

  const Graph& graph_;
  const TaskId id_;
  const std::optional<TaskSpec> circuit_spec_;  // From task_of_circuit(), if it runs one.
  const Incarnation self_;
  TaskWorld world_;
  Spool spool_;
  Inbox inbox_;
  Outbox outbox_;
  std::unique_ptr<Log> log_;
  TaskCounters counters_;
  CommitTimer commit_timer_;
  int64_t waited_ns_ = 0;             // in this step, for who reads our output
  int64_t members_ns_ = 0;            // Of this step, what the other members of its circuit have counted.
  bool program_works_ = false;        // when a step ends: until the next one
  bool knows_log_ = false;            // It has taken its states from memory, and reads no record.
  std::vector<Incarnation> senders_;  // current when this incarnation started
  const std::function<void()> woken_;

 private:
  io::Wake turn();
  Status start();
  void dispatch(const Message& message);

  void record_start();
  std::vector<ChannelId> out_channels_;
  std::vector<size_t> output_of_;  // For each out-channel, the index of its OutputSpec.
  KeySampler key_sampler_{graph_, id_, &counters_.symptoms};
  MessageQueue queue_;
  std::vector<Message> taken_;
  LogContents found_;  // until it is recovered from
  Status failure_;
  std::optional<uint64_t> start_position_;  // Of the record of an added quarantine's start (E19).
  uint64_t start_offset_ = 0;
  bool started_ = false, stopped_ = false, reported_ = false;
  int64_t left_ns_ = 0;   // when the last step ended
  bool blocked_ = false;  // since then
};

// The kind that the spec asks for. REQUIRES: running_task() is the task itself.
std::unique_ptr<Task> make_task(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world,
                                std::function<void()> woken);
}  // namespace rs
