// The sending half of a task: rules E4, E5, E6, E9, E10, E18 and the credits. A pure state machine.
//
// Epochs base+1, base+2, ... are kept until every out-channel has acknowledged them. A DURABLE task's chunks leave
// when their commit is durable; those of a source or TRANSPARENT task leave at once, and END closes the epoch. A
// source keeps no chunk longer than it must: it makes them again from its splits when a receiver asks.
#pragma once
#include <algorithm>
#include <deque>
#include <set>
#include <vector>

#include "engine/graph.h"
#include "engine/task/message.h"

namespace rs {
class Incarnations;
class Spool;

class OutboxOwner {
 public:
  virtual ~OutboxOwner() = default;
  virtual void outbox_send(size_t out, Incarnation receiver, ConnectionId connection, Body body) = 0;
  virtual void outbox_base(Epoch base) = 0;           // All receivers have said what they have. Not in DURABLE tasks.
  virtual void outbox_acknowledged(Epoch epoch) = 0;  // by all channels: may be trimmed (E9)
  virtual void outbox_stop(Status why) = 0;
  // One end of the channel lacks epochs that it had acknowledged. If this returns OK, they count as empty.
  virtual Status outbox_lost(size_t /*out*/, Status loss) { return loss; }
};

struct OutboxOptions {
  TaskKind kind = TaskKind::kDurable;
  Incarnation self;
  uint64_t credit_bytes = 4u << 20;
  uint32_t window_epochs = 8;
  std::vector<size_t> output_of = {};  // For each channel, the index of its OutputSpec. Empty: all have index 0.
  Spool* spool = nullptr;              // It bounds the memory of the chunks that are kept. It may be null.
  bool reports_fill = false;           // END has is_filling until note_filled() is called.
};

class Outbox {
 public:
  Outbox(std::vector<ChannelSpec> channels, const OutboxOptions& options, Incarnations* meta, OutboxOwner* owner);

  // Call it before the first message. Epochs up to `base` are trimmed, and a source passes the last one that it has
  // recorded. A sink passes the last one that it has committed, and as `base` the last up to which it holds no rejected
  // row. It can repeat any earlier epoch as an empty one, so its receiver decides where it begins (E21).
  void start(Epoch base, Epoch recorded);
  void receive(size_t out, const Message& message);

  void put(size_t out, Chunk chunk);  // of an epoch > base that is not closed
  // Ends an epoch without releasing it. `watermarks` has one for each OutputSpec, or none in a job without watermarks.
  void close(Epoch epoch, bool final, int64_t time_ns, std::vector<int64_t> watermarks = {},
             std::vector<InputStatus> statuses = {});
  // The first copy of the input ends in this epoch or before it (V3). Call it before the epoch is released.
  void note_filled(Epoch epoch) { filled_from_ = std::min(filled_from_, epoch); }
  // Sets End::caught_up_micros for an epoch that is about to be closed. There is one value for each OutputSpec.
  void note_caught_up(Epoch epoch, std::vector<int64_t> micros) { open(epoch).caught_up_micros = std::move(micros); }
  // The same for End::lacks_input. Without a call, no output has it.
  void note_lack(Epoch epoch, std::vector<bool> outputs) { open(epoch).lacks_input = std::move(outputs); }
  void release(Epoch epoch);        // its record is durable (E4); TRANSPARENT: with close
  void ended(Epoch final);          // E18: closed in an earlier life, and all receivers have it
  void discard_above(Epoch epoch);  // E8: drops all later epochs and reconnects every channel
  // Drops the chunks of these splits from an open epoch. The receivers discard that epoch, and get the rest again.
  void discard_splits(Epoch epoch, const std::set<uint64_t>& splits);
  void pump();  // sends what may be sent

  bool ready() const { return ready_; }
  Epoch base() const { return base_; }
  Epoch newest() const { return Epoch(base_.value + kept_.size()); }  // that has begun
  Epoch acknowledged() const;
  bool may_open(Epoch epoch) const;  // the window of 8 epochs
  bool congested() const;            // credit is used up: make no more
  Epoch wanted_again() const;        // source: the epoch whose chunks are to be made again, or 0
  void restored(Epoch epoch);        // its chunks have been put again
  bool drained() const;              // the final epoch is acknowledged by all (E18)
  Epoch final_epoch() const { return final_; }
  Deadline deadline() const;  // The earliest one of its receivers (E22).
  uint64_t held_bytes() const;
  size_t size() const { return outs_.size(); }

 private:
  struct Kept {                              // an epoch
    std::vector<std::vector<Chunk>> chunks;  // for each out-channel
    std::vector<uint64_t> digests;
    std::vector<uint32_t> counts;
    bool present = true;   // source: false once all has been sent, or after a restart
    bool digested = true;  // false: recorded in an earlier life, digests not known yet
    bool closed = false, released = false, final = false;
    int64_t time_ns = 0;
    std::vector<int64_t> watermarks, caught_up_micros;
    std::vector<InputStatus> statuses;
    std::vector<bool> lacks_input;
  };
  struct Out {
    ChannelSpec spec;
    ConnectionId connection = 0;
    Incarnation receiver;
    bool connected = false, greeted = false;
    bool asks = false;       // E19: its last Hello asked where the channel starts.
    Epoch want;              // first epoch whose data the receiver needs
    Epoch cursor;            // next to send
    size_t sent_chunks = 0;  // of the cursor's epoch
    Epoch claimed;           // acknowledged, by Hello or Ack
    Epoch compared;          // replayed and compared, or sent whole, in this incarnation (E6)
    uint64_t credit = 0;
    Deadline deadline = kUnknownDeadline;
  };

  Kept* find(Epoch epoch);
  Kept& open(Epoch epoch);
  void hello(size_t out, const Message& message, const Hello& hello);
  void welcome(size_t out);
  Status check_position(size_t out);
  void become_ready();
  void begin_at_receiver(Epoch last);
  bool step(size_t out);  // sends one message; false: nothing may go now
  bool replay(size_t out, Kept& kept);
  bool send_chunk(size_t out, const Chunk& chunk);
  void send_end(size_t out, Kept& kept, bool replayed);
  void count_whole(Out* out) const;
  bool confirmed(Epoch epoch) const;
  Epoch counted(const Out& out) const;
  void advance();
  bool logs() const { return options_.kind == TaskKind::kDurable || options_.kind == TaskKind::kSink; }

  std::vector<Out> outs_;
  OutboxOptions options_;
  Incarnations* meta_;
  OutboxOwner* owner_;
  std::deque<Kept> kept_;  // base+1, base+2, ...
  Epoch base_, recorded_, trimmed_, final_;
  Epoch filled_from_{UINT64_MAX};
  bool ready_ = false;
};
}  // namespace rs
