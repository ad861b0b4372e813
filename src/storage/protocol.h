// The storage protocol: the requests with which sources, sinks and commands read and write the streams and files of a
// cluster (docs/internals/formats/storage.md). A request depends on no session, and can be repeated at any node.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "base/uuid.h"

namespace rs::storage {
constexpr size_t kMaxTextBytes = size_t{1} << 20;      // Of one Read, and of text, token and spans of one Append.
constexpr size_t kMaxTokenBytes = size_t{256} << 10;   // Of a writer's token.
constexpr size_t kMaxLabelBytes = 1024;                // Of a writer's label, a log's name and an idempotency key.
constexpr size_t kMaxAppendBytes = size_t{256} << 20;  // Of all parts of one append to a stream.
constexpr size_t kMaxListingBytes = size_t{2} << 20;   // Of the FileChanges that a task is sent.
constexpr size_t kMaxNewLogBytes = size_t{64} << 10;   // Of ReportShipper::new_logs, with 16 bytes more for each.
constexpr uint32_t kMaxPartitions = 64;                // Of a stream.
constexpr int64_t kWatchNs = kSecond;                  // A watch without news is answered after this time.
constexpr int64_t kShipperSilenceNs = 3 * kSecond;     // A shipper whose last report is older counts as disconnected.

// A stream deletes its oldest lines when either limit is exceeded. Zero means no limit.
struct Retention {
  int64_t age_ns = 0;
  uint64_t bytes = 0;
  bool operator==(const Retention&) const = default;
};
constexpr Retention kDefaultRetention{.age_ns = int64_t{7} * 24 * 3600 * kSecond};

// A stream or a file. With an id, one that was removed and created again under the same name counts as missing.
struct Target {
  enum class Kind : uint8_t { kStream, kFile };
  Kind kind = Kind::kStream;
  std::string name;
  Uuid id = {};
};

// Creates the target with the id that the caller drew, so a repeat succeeds. Answered with Info.
struct Create {
  Target target;
  Retention retention = kDefaultRetention;  // Streams only.
  bool may_exist = false;                   // If true, an existing target is the answer and stays as it is.
  uint32_t partitions = 1;  // Streams only; see partitions.h. Nodes below release level 10 refuse any other number.
};

// Answered with Info that includes every append acknowledged before the request.
struct Stat {
  Target target;
  // Streams only: asks for Info::offset_at_time. A negative value counts back from the present time of the owner.
  std::optional<int64_t> time_ns = {};
  bool with_writers = false;  // Streams only: asks for Info::writers.
};

struct SetRetention {  // Answered with Info.
  Target target;
  Retention retention;
};

struct Remove {  // Streams only. Answered with the Info that the stream had.
  Target target;
};

// Answered with Bytes: at least one byte unless `offset` is the end, and at most `length`. The offsets of a stream
// count the bytes of its lines since it was created. Fails with kStreamExpired if retention has deleted `offset`.
struct Read {
  Target target;
  uint64_t offset = 0;
  uint32_t length = 0;
};

// Answered with Range as soon as the stream ends after `end`, or else after kWatchNs.
struct WatchStream {
  Target target;
  uint64_t end = 0;
};

// Answered with FileChanges as soon as a matching file has been created or appended to since `cursor`, or else after
// kWatchNs. A name that ends in a slash matches all files below it. With an empty cursor every file counts as new.
struct WatchFiles {
  std::vector<std::string> names;
  Uuid watcher;  // Drawn by the caller. It sends one watch at a time, with the cursor of the last reply.
  std::string cursor = {};
};

// Answered with FileChanges without a cursor: the file of this name, or all files below a name that ends in a slash, in
// byte order. The list is complete, and includes every append acknowledged before the request.
struct ListFiles {
  std::string name;
};

struct WriterId {
  Uuid id;
  uint64_t epoch = 0;  // A higher epoch of the same id fences the lower ones: they fail with kFsFenced.
};

// Fences the writer's lower epochs, and is then answered with WriterState. Reopening with the same epoch is harmless.
struct OpenWriter {
  Target target;
  WriterId writer;
  std::string label;  // Streams only: the name of the writer's partition, such as a job or a host.
  bool temporary =
      false;  // The writer is forgotten a day after its last append. Otherwise it stays until it is closed.
};

// Fences the writer for good and frees its token. Answered with WriterState.
struct CloseWriter {
  Target target;
  WriterId writer;
};

// A run of an append's lines that came from one log.
struct Span {
  std::string log;  // Empty if it is not known.
  uint64_t bytes = 0;
  bool operator==(const Span&) const = default;
};
inline size_t span_cost(const Span& span) { return span.log.size() + 16; }  // Counts toward kMaxTextBytes.
// Shortens the name of a log to the limit. The end of a path says the most.
inline std::string_view stored_log_name(std::string_view log) {
  return log.size() <= kMaxLabelBytes ? log : log.substr(log.size() - kMaxLabelBytes);
}

// One part of an append. Parts are sent in order, each after the answer to the one before. The last part commits all of
// them together with the token. An append to a stream consists of whole lines. Answered with Appended.
struct Append {
  Target target;
  // Either an open writer and its last sequence number plus one, or no writer: then `upload` groups the parts.
  WriterId writer = {};
  uint64_t sequence = 0;
  Uuid upload = {};
  uint32_t part = 0;
  bool last = true;
  std::string text = {};

  // The other fields count in the last part only, and all but the token for streams only.
  std::string token = {};
  std::vector<Span> spans = {};              // Empty, or they cover the text of all parts.
  std::optional<int64_t> watermark_ns = {};  // The writer's promise about the event times of later lines.
  std::string label = {};                    // Without a writer: the producer, which names the partition.
  std::string key = {};                      // Without a writer: the idempotency key, or empty.
};

// Asks which writer and log each line from `offset` on came from. Answered with IndexPage as soon as the stream ends
// after `offset`, or else after kWatchNs. If retention has deleted `offset`, the page has no runs.
struct ReadIndex {
  Target target;
  uint64_t offset = 0;
  bool with_details = false;  // Asks for the last three members of IndexPage. Nodes below release level 8 refuse it.
};

// How far time has advanced in a job that writes the results of windows or joins, after all that it has appended (T7).
struct ResultsProgress {
  int64_t watermark_micros = 0;
  bool has_open_windows = false;  // More results may follow even if the job gets no more input.
  bool operator==(const ResultsProgress&) const = default;
};

// Sent every second by a shipper, a job that writes followed logs to a stream (T5). The owner keeps the last report of
// each label in memory only. Answered with Range.
struct ReportShipper {
  Target target;
  std::string label;
  bool caught_up = false;  // At some moment since its last report, all lines of its logs were in the stream.
  bool temporary = false;  // It has no state, so it will not come back with a backlog.
  // The logs that it has recently found, and of which the stream may have no line yet. Their sizes add up to at most
  // kMaxNewLogBytes. Nodes below release level 8 refuse a report that has any.
  std::vector<std::string> new_logs = {};
  // If it is set, the report comes from the job's sink, and only the target and the label count besides.
  std::optional<ResultsProgress> results = {};
};

// Reads the next rows or changes of a view that a job serves (views/follow.h). Answered with ViewPage at once.
// Errors: kNoJob, kNoView, kViewsAway, kViewFilling.
struct ReadView {
  std::string job;                         // An id or a name.
  std::string view = {};                   // If it is empty, the reply only says where the job's views are.
  std::optional<std::string> cursor = {};  // That of the last reply, or empty at first. Without one, no lines are read.
};

// The order is part of the format.
using Request = std::variant<Create, Stat, SetRetention, Remove, Read, WatchStream, WatchFiles, OpenWriter, CloseWriter,
                             Append, ListFiles, ReadIndex, ReportShipper, ReadView>;

struct Range {
  uint64_t first = 0, end = 0;  // Of the bytes that can be read. In a stream both are line boundaries.
  uint64_t expiring = 0;        // The bytes before this offset have used up three quarters of their retention.
};

struct WriterInfo {
  std::string label;
  int64_t last_append_ns = 0;  // Wall time.
  std::optional<int64_t> watermark_ns = {};
};

// The members mean what those of Info mean.
struct PartitionRange {
  uint64_t first = 0, end = 0, first_line = 0, end_line = 0, offset_at_time = 0;
  bool operator==(const PartitionRange&) const = default;
};

struct Info {
  Uuid id;
  Range range;  // A file has only an end. The other fields are for streams.
  Retention retention = {};
  uint64_t first_line = 0, end_line = 0;  // The numbers of lines before range.first and range.end.
  int64_t oldest_ns = 0, newest_ns = 0;   // Append times of the retained lines; zero if there are none.
  uint64_t offset_at_time = 0;            // Of the first retained line appended at or after Stat::time_ns, or the end.
  std::vector<WriterInfo> writers = {};   // The most recent ones, at most 256.
  // Empty unless the stream has several partitions. The offsets and numbers above are then the sums of theirs.
  std::vector<PartitionRange> partitions = {};
};

struct Bytes {
  std::string text;
};

struct FileChange {
  Uuid id;
  std::string name;
  uint64_t size = 0;  // Committed bytes. A later answer may report an older size.
};
struct FileChanges {
  std::vector<FileChange> files;
  std::string cursor;
};

struct WriterState {
  uint64_t sequence = 0;  // Of the writer's last append in any epoch; zero if it has none.
  std::string token = {};
};

struct Appended {
  enum class Outcome : uint8_t {
    kStaged,     // The part was accepted; send the next one.
    kCommitted,  // All parts are durable. A repeat gets the same answer.
    kRestart,    // The earlier parts were lost in a failover; send the append again from part 0.
  };
  Outcome outcome = Outcome::kCommitted;
  uint64_t offset = 0, bytes = 0, lines = 0;  // kCommitted, streams only.
  std::optional<uint32_t> partition = {};     // The one that the node has chosen for an append without a writer.
};

// Lines that were appended together and came from one log. They begin where the run before them ends.
struct IndexRun {
  uint64_t bytes = 0;
  int64_t time_ns = 0;          // When they were appended.
  uint32_t label = 0, log = 0;  // Positions in IndexPage::names.
};

struct ShipperInfo {
  enum class State : uint8_t { kBehind, kCaughtUp, kEnded };  // kEnded: it will send no backlog.
  std::string label;
  State state = State::kBehind;
  int64_t age_ns = 0;  // Of its last report.
};

struct IndexPage {
  Range range;
  std::vector<std::string> names = {};
  std::vector<IndexRun> runs = {};         // From the requested offset on. They may stop before the stream's end.
  std::vector<ShipperInfo> shippers = {};  // Those that have reported to the present owner.
  std::vector<std::pair<uint32_t, int64_t>> watermarks_ns =
      {};  // What a writer has stated after the run with this index.
  std::vector<std::pair<uint32_t, std::string>> new_logs = {};        // Those of the shipper with this index.
  std::vector<std::pair<std::string, ResultsProgress>> results = {};  // The recent reports, by label.
};

struct ViewPage {
  std::string schema = {};
  std::vector<std::string> key = {};
  std::string lines = {};  // Messages and control lines (connectors/changes.h), which must have an epoch to themselves.
  std::string cursor = {};
  bool is_current = false;  // The lines so far add up to the view as it is now.
  // On a cluster: the id of the job, the node that has its views, and the port at which that serves other nodes.
  std::string job = {};
  Uuid node = {};
  std::string port = {};
};

// The order is part of the format.
using Reply = std::variant<Info, Bytes, Range, FileChanges, WriterState, Appended, IndexPage, ViewPage>;

const Target* target_of(const Request& request);  // Null for WatchFiles, ListFiles and ReadView.
bool is_within_limits(const Request& request);
Status as_lasting(Status error);  // is_transient() is false of the result, within this process.

// Returns a hash of the reply to a watch that does not change merely because time passes.
uint64_t news_digest(Reply reply);
// True if the request may or may not have been carried out, and repeating it later can succeed.
bool is_transient(const Status& status);

std::string encode(Request request);
std::string encode(StatusOr<Reply> reply);  // An error keeps its code, message and details.
// Both check the limits above. A request fails with kApiRequest; a reply with the error it carries, or kApiAnswer.
StatusOr<Request> decode_request(std::string_view bytes);
StatusOr<Reply> decode_reply(std::string_view bytes);
}  // namespace rs::storage
