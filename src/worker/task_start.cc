// What a process is started with, as bytes, and the network that follows from it.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "connectors/table/commit.h"
#include "worker/channel_message.h"
#include "worker/node_message.h"
#include "worker/tap_message.h"
#include "worker/task_process.h"

namespace rs {
namespace {
constexpr size_t kMostConnections = 4096, kMostStrangers = 1024;  // each task may dial every other one
constexpr int64_t kSilenceNs = 3'000'000'000, kRestNs = 10 * kSilenceNs;
constexpr uint64_t kFrameRoomBytes = 8u << 20;  // for the headers of small chunks, which credit does not count

constexpr char kFillMark = '\0';   // Otherwise the first byte belongs to the size of the job, which is not empty.
constexpr char kFrameMark = '\1';  // The size of the rest follows, in 8 bytes. No job has only one byte.
constexpr size_t kFrameBytes = 1 + sizeof(uint64_t);

struct StartBytes {
  TaskStart start;
  std::string node, listen;
};
template <class Fields>
void fields_of(StartBytes& bytes, Fields& f) {
  TaskStart& start = bytes.start;
  f(start.job, start.record, start.process, start.incarnation, bytes.node, bytes.listen, start.log, start.programs,
    start.name, start.last_port, start.key_file, start.log_bytes, start.log_files, start.directory, start.environment,
    start.node_level, start.connections);
}
}  // namespace

std::string encode_start(const TaskStart& start) {
  RS_CHECK(!start.record.empty() && start.incarnation.value > 0, "a process gets the record that assigned it (E11)");
  const std::string fields = write_fields(StartBytes{start, start.node.text(), start.listen.text()});
  if (start.may_continue) {
    std::string framed(1, kFrameMark);
    put_fixed<uint64_t>(&framed, fields.size());
    return framed + fields;
  }
  return start.next_job.empty() ? fields : kFillMark + write_fields(std::vector{fields, start.next_job});
}

bool may_fill_in_place(const SubmittedJob& job, ProcessId process) {
  const std::optional<TaskId> views = views_task(job.graph);
  return job.graph.isolates_failures && views && std::ranges::contains(job.processes.at(process.value), *views);
}

bool is_whole_start(std::string_view bytes) {
  return bytes.starts_with(kFrameMark) && bytes.size() >= kFrameBytes &&
         bytes.size() - kFrameBytes == ByteReader(bytes.substr(1)).fixed<uint64_t>();
}

StatusOr<TaskStart> decode_start(std::string_view bytes) {
  if (is_whole_start(bytes)) {
    RS_ASSIGN_OR_RETURN(start, decode_start(bytes.substr(kFrameBytes)));
    start.may_continue = true;
    return std::move(start);
  }
  if (std::vector<std::string> parts;
      bytes.starts_with(kFillMark) && read_fields(bytes.substr(1), &parts) && parts.size() == 2) {
    RS_ASSIGN_OR_RETURN(start, decode_start(parts[0]));
    start.next_job = std::move(parts[1]);
    return std::move(start);
  }
  StartBytes read;
  // During an upgrade an older node starts this binary. It sends no connections file, perhaps no level, perhaps no
  // directory and environment, perhaps no limits of the log, and perhaps neither last_port nor key_file.
  std::string limits;
  put_varint(&limits, read.start.log_bytes);
  put_varint(&limits, read.start.log_files);
  const auto reads_with = [&](const std::string& missing) {
    return read_fields(std::string(bytes) + missing + '\0', &read);
  };
  const std::string one_empty(1, '\0'), two_empty(2, '\0'), three_empty(3, '\0');
  const bool whole = read_fields(bytes, &read) || reads_with("") || reads_with(one_empty) || reads_with(three_empty) ||
                     reads_with(limits + three_empty) || reads_with(two_empty + limits + three_empty);
  const StatusOr<io::Endpoint> node = io::parse_endpoint(read.node), listen = io::parse_endpoint(read.listen);
  if (!whole || !node.ok() || !listen.ok())
    return make_error(ErrorId::kStateDamaged, "could not decode the start message of a task");
  read.start.node = *node;
  read.start.listen = *listen;
  return std::move(read.start);
}

io::NetworkOptions job_network(const SubmittedJob& job, const Uuid& self, const std::string& name,
                               const std::string& role) {
  RS_CHECK(self != Uuid(), "each process and each node of a job has an id of its own");
  io::NetworkOptions options{.self = {job.id, self, name, role}, .cluster_key = job.key};
  options.limits.silence_ns = kSilenceNs;
  if (job.rests) options.limits.rest_ns = kRestNs;
  // A channel's credit always fits, and so does a chunk with the longest line as key and as value.
  options.limits.send_bytes =
      std::max<uint64_t>(job.graph.credit_bytes, 2 * job.graph.read_line_bytes) + kFrameRoomBytes;
  options.limits.connections = kMostConnections;
  options.limits.strangers = kMostStrangers;
  options.limits.frame_bytes = node_message_bounds();
  for (const auto& [type, bytes] : channel_frame_bounds())
    RS_CHECK(options.limits.frame_bytes.emplace(type, bytes).second, "tasks and nodes share no type of frames");
  for (const auto& [type, bytes] : table::commit_frame_bounds())
    RS_CHECK(options.limits.frame_bytes.emplace(type, bytes).second, "commits have frame types of their own");
  for (const auto& [type, bytes] : tap_frame_bounds())
    RS_CHECK(options.limits.frame_bytes.emplace(type, bytes).second, "taps have frame types of their own");
  return options;
}

io::NetworkOptions task_network(const SubmittedJob& job, const TaskStart& start) {
  const std::string self = absl::StrCat(job.id, ".", start.incarnation.value);
  return job_network(job, derived_uuid(self), self, "task");
}
}  // namespace rs
