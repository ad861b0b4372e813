// What tasks say to each other. A channel is a connection from sender to receiver that the receiver dials; every
// message names the connection, and what belongs to an older one is dropped. On one connection messages arrive in
// order, or the connection breaks and both ends hear Broken (at once in one process, by the socket elsewhere).
#pragma once
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/watermark.h"
#include "engine/source/split.h"
#include "engine/task/chunk.h"
#include "engine/time/deadline.h"
#include "engine/time/input_status.h"

namespace rs {
using ConnectionId = uint64_t;  // unique for each channel: (receiver's incarnation, its n-th dial); 0 = none

// Receiver to sender.
struct Hello {  // dials (E10)
  Incarnation receiver;
  Epoch last;  // every effect up to here is durable: also an acknowledgement (E6)
  Epoch want;  // first epoch whose data it still needs; last < want
};
// As Hello::want of an added quarantine without a record (E19). The sender answers with a Welcome whose final_epoch is
// the epoch through which the channel is empty, and sends nothing else on that connection.
constexpr Epoch kAsksForStart{UINT64_MAX};
struct Ack {
  Epoch epoch;
};  // every effect up to here is durable without the sender (E6)
struct Compared {
  Epoch epoch;
};  // a replayed epoch has the digest of the first time (E5, E7)
struct Credit {
  uint64_t bytes = 0;
};  // handled: the sender may send as much again

// Sender to receiver.
struct Welcome {  // answers Hello
  Incarnation sender;
  Epoch final_epoch;  // 0: not known yet (E18)
};
struct Data {
  uint32_t number = 0;
  Chunk chunk;
};  // number: 0, 1, 2, ... within (channel, epoch)
struct End {
  Epoch epoch;
  uint32_t chunks = 0;
  bool replay = false;  // the receiver has this epoch: it compares, and no data came before (E5)
  bool final = false;
  uint64_t digest = 0;
  int64_t time_ns = 0;               // the epoch's time (E1, E16)
  int64_t watermark = kNoWatermark;  // The sender's lowest after this epoch (T4). Only jobs with watermarks set it.
  InputStatus status = {};
  bool is_filling = false;  // Only in a job with views: its first copy of the input may not be complete yet (V3).
  // Only in a job with a temporal join: the time of the last epoch that has read the input behind this channel to its
  // end (T9). Zero if none has. It is neither recorded nor compared, so a replay may say less.
  int64_t caught_up_micros = 0;
  // Only in a job that isolates failures: the first copy of an input behind this channel may not be complete yet. That
  // can outlast `is_filling` (I4).
  bool lacks_input = false;
};

// Either way.
struct Closed {};  // the peer closed this connection on purpose: dial again
struct Broken {};  // the transport lost it

// Sources and their pacer (E1). The pacer deals splits; a source works on them in the order dealt.
struct PacerHello {
  Incarnation source;
  Epoch recorded;
};  // dials: deal again all after `recorded`
struct PacerDeal {
  Epoch epoch;
  Split split;
};
struct PacerClose {
  Epoch epoch;
  int64_t time_ns = 0;
  uint64_t splits = 0;
  bool final = false;
  uint64_t done_inputs = 0;  // In a job with watermarks, bit i is set if no later epoch has a split of input i.
};                           // pacer's record is durable
struct ReadProgress {
  uint32_t file = 0;
  int64_t watermark = kNoWatermark;  // Of that file.
  int64_t lowest = kNoWatermark;     // Of all files that the source task reads.
  bool operator==(const ReadProgress&) const = default;
};
// From a source to the pacer: it has processed a split, and can take another.
struct PacerDone {
  uint64_t split = 0;
  std::optional<ReadProgress> progress = {};  // Only after a split of an input with clocks.
};
struct PacerRecorded {
  Epoch epoch;
};  // source to pacer: its record of the epoch is durable

// How far time has advanced in one source's partitions of one input (T5).
struct InputTime {
  int64_t lowest_active = kEndOfTime;  // The lowest watermark of the active partitions, if there is one.
  int64_t quiet_from = kNoWatermark;   // If all are idle: the watermark from which time passes,
  int64_t quiet_micros = INT64_MAX;    // and how long they are known to have had no row.
  bool operator==(const InputTime&) const = default;
};
// From a source that reads its own partitions (E20) to the pacer, whenever a member changes.
struct SourceReport {
  Epoch epoch;             // The epoch into which it reads.
  bool has_input = false;  // It has something to record in that epoch.
  bool full = false;       // It reads no more until that epoch closes.
  bool caught_up = false;
  bool ended = false;  // All of its input is durably recorded.
  std::vector<InputTime> times =
      {};  // For each set of clocks and each input, as of its last record. Empty without clocks.
  std::vector<HighestTimes> highest = {};  // For each set of clocks. Empty in revision 0.
  bool operator==(const SourceReport&) const = default;
};
// From the pacer to such a source, whenever a member changes.
struct PacerIntake {
  bool reads = false;                         // False while the job drains.
  std::vector<int64_t> idle_watermarks = {};  // Indexed like SourceReport::times: what an idle source follows.
  // For each set of clocks in which all sources are idle: the highest times of any of them.
  std::vector<std::optional<HighestTimes>> pauses = {};
  bool operator==(const PacerIntake&) const = default;
};

// Control to task.
struct PeerIs {
  TaskId task;
  Incarnation incarnation;
};                        // a peer was started anew (E11)
struct Stop {};           // end at once
struct Drain {            // to the pacer: take no more in, finish what is open
  bool for_good = false;  // nobody goes on with it later: what was taken in is all of the input, and has an end (E18)
};

using Body =
    std::variant<Hello, Ack, Compared, Credit, Welcome, Data, End, Closed, Broken, PacerHello, PacerDeal, PacerClose,
                 PacerDone, PacerRecorded, PeerIs, Stop, Drain, SourceReport, PacerIntake, Deadline>;

struct Message {
  ChannelId channel;  // index into Graph::channels; kPacerLink for Pacer*, Broken of that link
  ConnectionId connection = 0;
  TaskId from;
  Incarnation from_incarnation;  // 0: from control
  Body body;
};
constexpr ChannelId kPacerLink{0xffffffffu};
}  // namespace rs
