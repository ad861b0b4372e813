// What a task process and its node say to each other, over one connection that the process dials
// (docs/internals/formats/task-link.md). The node keeps its logs and outputs in HyDFS and reads its inputs there; it
// hands on what the job's record says.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "control/process_report.h"
#include "io/network.h"
#include "storage/protocol.h"

namespace rs {
constexpr uint32_t kMaxPieceBytes = 1u << 20;  // of what goes in pieces; LogRecords may be longer by one record

// From the process. Its logs and outputs live as long as the connection: a process whose connection ends, ends too, and
// its next incarnation opens them anew.
struct TaskReport {  // first, then once a second and at each change. The node fills in pid, log and what it knows
                     // better
  ProcessReport report;
};
struct OpenLog {
  TaskId task;
  bool skips_records = false;  // See LogContents.
};
struct AppendLog {  // at the position behind the last one
  TaskId task;
  std::string record;
};
struct TrimLog {
  TaskId task;
  uint64_t before = 0;
};
struct OpenSink {  // of SubmittedJob::output
  TaskId task;
};
struct AppendSink {  // in pieces, of which the last one has the token; all of them are one append
  TaskId task;
  std::string token;
  std::string bytes;
  bool last = true;
};
struct StorageRequest {  // Answered by a StorageReply with the same number, in any order.
  uint64_t call = 0;
  std::string request;  // storage::encode() of the request without `text`.
  std::string text;     // Of an Append. It travels apart so that it is not copied.
  // The others need a node of kRestLevel.
  bool takes_places = false;  // A Read may be answered with the places of its bytes on this machine (H20).
  int64_t repeat_ns = 0;      // These two are those of StorageClient::Repetition.
  std::optional<uint64_t> known = {};
};

// From the node.
struct Peers {                         // the job's record, as the node knows it, and where its processes listen
  std::string record;                  // encode_record()
  std::vector<std::string> endpoints;  // by process; empty: not known yet, or of an older incarnation
};
struct LogRecords {  // answers OpenLog in pieces; the log is open behind the last one
  TaskId task;
  uint64_t first = 0;  // position of the first record
  std::vector<std::string> records;
  bool last = false;
  uint64_t end = 0;              // `last`: position of the newest record, all of them are durable
  uint64_t inherited_files = 0;  // `last`: so many of its files are those of earlier layouts (V11)
};
struct LogDurable {
  TaskId task;
  uint64_t end = 0;  // records up to this position are durable
};
struct SinkOpened {
  TaskId task;
  std::string token;  // of its last append; empty: none
};
struct SinkCommitted {
  TaskId task;
  uint64_t appends = 0;  // of this incarnation that are in the output for good
};
struct StoreFailed {  // of the task's log or output: final. A fenced writer ends without a word
  TaskId task;
  absl::StatusCode code = absl::StatusCode::kInternal;
  std::string why;  // the error as people read it
};
// The payload of one committed entry in a file of the node. It begins with `bytes` bytes of the file or stream.
struct ReplicaPlace {
  uint64_t offset = 0, bytes = 0;  // Within the file or stream.
  std::string path;
  uint64_t path_offset = 0;
  uint32_t payload_bytes = 0;
  uint64_t digest = 0;  // hash64() of the payload.
  bool operator==(const ReplicaPlace&) const = default;
};
struct StorageReply {
  uint64_t call = 0;
  std::string reply;
  std::string text;                       // Of Bytes.
  std::vector<ReplicaPlace> places = {};  // Instead of those two: adjacent ones that cover the Read, and often more.
};
struct StopTask {};  // the record does not name it any more

struct DropSink {  // from the process: the pieces since the last whole append belong to none
  TaskId task;
};

struct SinkTaken {  // From the node: it has passed on this many pieces that were not the last of their append.
  TaskId task;
  uint64_t pieces = 0;
};

struct CancelRequest {  // From the process: the node stops repeating this StorageRequest.
  uint64_t call = 0;
};

struct NextPlan {  // From the node to the filler of an InPlaceFill: encode_job() of the next layout, in pieces.
  Uuid spec;
  bool last = false;
  std::string bytes;
};

using NodeMessage = std::variant<TaskReport, OpenLog, AppendLog, TrimLog, OpenSink, AppendSink, StorageRequest, Peers,
                                 LogRecords, LogDurable, SinkOpened, SinkCommitted, StoreFailed, StorageReply, StopTask,
                                 DropSink, SinkTaken, CancelRequest, NextPlan>;

StorageRequest storage_request(uint64_t call, storage::Request request);
StorageReply storage_reply(uint64_t call, StatusOr<storage::Reply> reply);
StatusOr<storage::Request> request_of(StorageRequest message);
StatusOr<storage::Reply> reply_of(StorageReply message);

io::Frame encode_message(NodeMessage message);
StatusOr<NodeMessage> decode_message(io::Frame frame);      // kDataLoss
const std::map<uint16_t, uint32_t>& node_message_bounds();  // for NetworkLimits::frame_bytes
}  // namespace rs
