// The receiving half of a task: rules E7, E8, E10, E18. A pure state machine: messages in, calls on its owner out.
//
// One epoch is open. Chunks of the open epoch are handed to the owner as they come; a channel that is ahead waits
// in its own queue, inside its own credit (E8). When every channel has ended the epoch it is complete, and the
// owner closes it, which opens the next.
#pragma once
#include <deque>
#include <map>
#include <vector>

#include "base/watermark.h"
#include "engine/graph.h"
#include "engine/task/message.h"

namespace rs {

class InboxOwner {
 public:
  virtual ~InboxOwner() = default;
  virtual void inbox_chunk(size_t in, Chunk chunk) = 0;  // of the open epoch
  virtual void inbox_discard() = 0;                      // E8: drop the overlay of the open epoch
  virtual void inbox_send(size_t in, Incarnation sender, ConnectionId connection, Body body) = 0;
  virtual void inbox_stop(Status why) = 0;
};

// What of the receiving half is part of a commit record.
struct InboxState {
  Epoch last;                                      // closed
  std::vector<bool> finals;                        // channels that are final
  std::vector<std::map<Epoch, uint64_t>> digests;  // of the last epochs, by which replays are compared (E7)
  // The next epoch is closed: these channels are final now, and this is what each brought. `window`: so many epochs are
  // remembered; no sender is further ahead (Graph::window_epochs).
  void add(Epoch epoch, const std::vector<bool>& now_final, const std::vector<uint64_t>& brought, uint32_t window);
};

struct ClosedEpoch {
  Epoch epoch;
  bool final = false;  // all channels are final now
  int64_t time_ns = 0;
  std::vector<uint64_t> digests;  // of this epoch, for each channel
  TimeProgress progress = {};     // After this epoch (T4). An input that has ended is at kEndOfTime, in every job.
  // More chunks of this epoch follow. `final` is false and the watermarks are those of the epoch before. The operator
  // folds this part, and emits only results that the remaining parts cannot change.
  bool partial = false;
  InputStatus status = {};  // Of the channels whose input has not ended.
  bool is_filling = false;  // The END of some channel has said so.
  // The lowest End::caught_up_micros of all channels, and of those of a join's right input. A channel whose input has
  // ended counts as kEndOfTime.
  int64_t caught_up_micros = 0, right_caught_up_micros = 0;
  std::vector<size_t> lacking_channels = {};  // The indexes of those with End::lacks_input.
  bool lacks_input() const { return !lacking_channels.empty(); }
};

class Inbox {
 public:
  struct Options {
    Incarnation self;
    bool remembers =
        true;              // a DURABLE task or sink. A TRANSPARENT one has no digests of what an earlier life passed on
    uint32_t window = 8;   // Graph::window_epochs
    bool compares = true;  // False if replays may lack input that retention has removed (S7).
    size_t right_from = SIZE_MAX;  // The channels from this index on are the right input of a join.
  };
  Inbox(std::vector<ChannelSpec> channels, const Options& options, InboxOwner* owner);
  // Dials all senders. peers: their current incarnations, read after ours was minted (E11).
  void start(InboxState state, Epoch durable, const std::vector<Incarnation>& peers);
  // E19: starts a quarantine whose durable `state` lacks some or all of its channels. It asks the senders of those
  // where they start, and goes back to that epoch if it is an earlier one (E21).
  void ask_for_start(InboxState state, const std::vector<Incarnation>& peers);
  bool knows_start() const;  // All senders have answered. The owner makes state() durable, and then calls:
  void start_recorded();
  void receive(size_t in, const Message& message);
  void peer_is(TaskId task, Incarnation incarnation);  // control says so
  void discard();                                      // E8, asked for by the owner
  void stop() { stopped_ = true; }                     // the owner failed: nothing more comes, no epoch closes

  bool complete() const;                                      // the open epoch has ended on every channel
  bool ended(size_t in) const { return channels_[in].done; }  // on this one
  ClosedEpoch close();                                        // only when complete or all final; opens the next epoch
  void durable(Epoch epoch);                                  // every effect up to here is durable: acknowledge (E6)
  void handled(size_t in, uint64_t bytes);                    // returns credit

  // Tells the senders a deadline that is earlier than the last one. A later one is sent only after an epoch without
  // input, because it would otherwise follow nearly every epoch (E22).
  void announce(const Deadline& deadline);
  bool had_input() const { return had_input_; }  // In the last closed epoch.

  bool started() const { return started_; }
  Epoch open() const { return state_.last.next(); }
  Epoch committed() const { return durable_; }
  const InboxState& state() const { return state_; }
  size_t size() const { return channels_.size(); }
  bool all_final() const;                   // nothing will come any more
  uint64_t queued_bytes() const;            // of channels that are ahead: within their credit (invariant 11)
  std::vector<Chunk> early_chunks() const;  // Those that wait in such channels.
  bool has_seen_end() const;                // The final END of every channel has arrived, perhaps ahead of its turn.

 private:
  struct Channel {
    ChannelSpec spec;
    ConnectionId connection = 0;
    Incarnation peer;  // newest met; older ones are refused
    bool welcomed = false;
    Epoch start;        // The last epoch that was durably known to be empty before it closed (E19).
    uint32_t got = 0;   // chunks of the open epoch
    uint64_t owed = 0;  // credit for what this connection brought: it belongs to the connection
    uint64_t digest = 0;
    bool done = false;       // END of the open epoch came, or the channel is final
    bool final_now = false;  // the END said so
    int64_t time_ns = 0;
    int64_t watermark = kNoWatermark;       // From the END of the open epoch.
    InputStatus status;                     // The same.
    bool is_filling = false;                // The same.
    bool lacks_input = false;               // The same.
    int64_t caught_up_micros = 0;           // The same.
    Deadline announced = kUnknownDeadline;  // On this connection.
    std::deque<Message> early;              // of later epochs
  };

  void dial(size_t in);
  void reconnect(size_t in);
  void welcome(size_t in, const Welcome& welcome);
  void learn_start(size_t in, Epoch empty);
  void learn_end(size_t in);
  void data(size_t in, const Data& data);
  void skip(size_t in, const Data& data);
  void end(size_t in, const End& end);
  void compare(size_t in, const End& end);
  void deliver(size_t in, const Message& message);
  Epoch empty_through(size_t in) const;
  bool is_silent(size_t in) const;
  void skip_empty_epochs();
  TimeProgress progress_of(const std::vector<bool>& finals, int64_t time_ns) const;
  bool touched(const Channel& channel, size_t in) const;

  std::vector<Channel> channels_;
  const Options options_;
  InboxOwner* owner_;
  InboxState state_;
  Epoch durable_;
  uint64_t dials_ = 0;
  bool started_ = false;
  bool asking_ = false;     // From ask_for_start() until start_recorded().
  size_t first_asked_ = 0;  // The channels before this index are not dialled meanwhile.
  bool stopped_ = false;
  bool had_input_ = false;
};
}  // namespace rs
