#include "node/jobs/task_links.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"

namespace rs {
Status TaskLinks::open(std::shared_ptr<const SubmittedJob> submitted, const JobRecord& record, const io::Endpoint& at) {
  const std::string id = submitted->id;
  RS_CHECK(!jobs_.contains(id), "a job is opened once");
  Job job{.job = std::move(submitted),
          .layout = record.layout,
          .spec = record.spec,
          .continues_circuit = record.heir.value != 0};
  for (const Assignment& process : record.processes) job.oldest = std::min(job.oldest, process.incarnation);
  RS_CHECK(job.oldest.value > 0, "0 stands for a process that has not reported yet");
  job.network = deps_.network(*job.job);
  RS_CHECK(job.network != nullptr, "each job has a network, with a key of its own");
  RS_RETURN_IF_ERROR(job.network->listen(at).status());
  jobs_.emplace(id, std::move(job));
  return Ok();
}

bool TaskLinks::is_open(const JobRecord& record) const {
  const auto job = jobs_.find(record.id);
  return job != jobs_.end() && job->second.layout == record.layout && job->second.spec == record.spec;
}

void TaskLinks::close(const std::string& job) { jobs_.erase(job); }

void TaskLinks::close_if(const std::function<bool(const std::string&)>& is_gone) {
  std::erase_if(jobs_, [&is_gone](const auto& job) { return is_gone(job.first); });
}

void TaskLinks::tell(const std::string& id, const Peers& peers) {
  RS_CHECK(!peers.record.empty(), "a process that comes later takes an empty record for none");
  const auto job = jobs_.find(id);
  if (job == jobs_.end()) return;
  job->second.peers = peers;
  for (const auto& [connection, line] : job->second.lines) say(&job->second, connection, peers);
}

void TaskLinks::stop(const std::string& id, Incarnation incarnation) {
  const auto job = jobs_.find(id);
  if (job == jobs_.end()) return;
  for (const auto& [connection, line] : job->second.lines)
    if (line.said.incarnation == incarnation) say(&job->second, connection, StopTask{});
}

bool TaskLinks::lacks_plan(const std::string& id, Incarnation incarnation, const Uuid& spec) const {
  const auto job = jobs_.find(id);
  return job != jobs_.end() && std::ranges::any_of(job->second.lines, [&](const auto& line) {
           return line.second.said.incarnation == incarnation && line.second.next_spec != spec;
         });
}

void TaskLinks::send_plan(const std::string& id, Incarnation incarnation, const Uuid& spec, std::string_view bytes) {
  Job& job = jobs_.at(id);
  for (auto& [connection, line] : job.lines) {
    if (line.said.incarnation != incarnation) continue;
    line.next_spec = spec;
    for (size_t at = 0; at == 0 || at < bytes.size(); at += kMaxPieceBytes)
      say(&job, connection,
          NextPlan{spec, at + kMaxPieceBytes >= bytes.size(), std::string(bytes.substr(at, kMaxPieceBytes))});
  }
}

std::vector<ProcessReport> TaskLinks::step() {
  std::vector<ProcessReport> reports;
  for (auto& [id, job] : jobs_)
    for (io::NetEvent& event : job.network->take()) handle(&job, std::move(event), &reports);
  return reports;
}

int64_t TaskLinks::repeat_requests() {
  int64_t next_ns = kNever;
  for (auto& [id, job] : jobs_)
    for (auto& [connection, line] : job.lines)
      if (line.stores) next_ns = std::min(next_ns, line.stores->step());
  return next_ns;
}

size_t TaskLinks::connected() const {
  size_t lines = 0;
  for (const auto& [id, job] : jobs_) lines += job.lines.size();
  return lines;
}

void TaskLinks::handle(Job* job, io::NetEvent event, std::vector<ProcessReport>* reports) {
  if (const auto* accepted = std::get_if<io::Accepted>(&event)) {
    job->lines.try_emplace(accepted->connection);
  } else if (const auto* closed = std::get_if<io::Closed>(&event)) {
    job->lines.erase(closed->connection);
  } else if (const auto* writable = std::get_if<io::Writable>(&event)) {
    if (const auto line = job->lines.find(writable->connection); line != job->lines.end())
      pump(job, line->first, &line->second);
  } else if (auto* received = std::get_if<io::Received>(&event)) {
    receive(job, received->connection, std::move(received->frame), reports);
  }
}

void TaskLinks::receive(Job* job, io::ConnectionId connection, io::Frame frame, std::vector<ProcessReport>* reports) {
  const auto found = job->lines.find(connection);
  if (found == job->lines.end()) return;
  Line& line = found->second;
  StatusOr<NodeMessage> message = decode_message(std::move(frame));
  auto* report = message.ok() ? std::get_if<TaskReport>(&*message) : nullptr;
  // A process of a former layout may dial late. Its task ids would open the logs and outputs of other tasks.
  if (report != nullptr && report->report.job == job->job->id && report->report.incarnation >= job->oldest) {
    if (!line.stores) {
      const TaskStores::Options options{*job->job,
                                        job->layout,
                                        report->report.incarnation,
                                        deps_.segment_bytes,
                                        &deps_.storage,
                                        [&line] { return !line.waiting.empty(); },
                                        job->continues_circuit};
      line.stores = std::make_unique<TaskStores>(
          deps_.files, options, [job, connection](NodeMessage said) { say(job, connection, std::move(said)); });
      if (!job->peers.record.empty()) say(job, connection, job->peers);
    }
    line.said = report->report;
    return reports->push_back(std::move(report->report));
  }
  if (message.ok() && report == nullptr && line.stores && line.stores->handle(*std::move(message))) return;
  log_event(LogLevel::kWarn, "connection closed: a task was replaced or violated the protocol",
            {{"job", job->job->id}});
  job->network->close(connection);
  job->lines.erase(found);
}

void TaskLinks::say(Job* job, io::ConnectionId connection, NodeMessage message) {
  const auto line = job->lines.find(connection);
  if (line == job->lines.end()) return;
  line->second.waiting.push_back(io::shareable(encode_message(std::move(message))));
  pump(job, connection, &line->second);
}

void TaskLinks::pump(Job* job, io::ConnectionId connection, Line* line) {
  while (!line->waiting.empty()) {
    if (!job->network->send(connection, line->waiting.front()).ok()) return;  // full: Writable comes; or Closed
    line->waiting.pop_front();
  }
  if (line->stores) line->stores->decongested();
}
}  // namespace rs
