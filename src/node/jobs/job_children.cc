#include "node/jobs/job_children.h"

#include <algorithm>
#include <array>

#include "base/check.h"

namespace rs {
Status JobChildren::start(const ProcessOrder& order, const TaskStart& start, std::string log) {
  RS_CHECK(order.process == start.process && order.incarnation == start.incarnation, "what was ordered is started");
  if (const auto kept = std::ranges::find(running_, order, &Running::order); kept != running_.end()) {
    RS_CHECK(kept->awaits_start, "an incarnation is started at most once");
    *kept = {order,     std::move(kept->child), encode_start(start), std::move(log), start.directory,
             kept->pid, start.may_continue};
    return Ok();
  }
  io::ChildSpec spec{.argv = {own_path_, "task"}, .stderr_path = start.log};
  RS_ASSIGN_OR_RETURN(child, children_.start(spec));
  running_.push_back(
      {order, std::move(child), encode_start(start), std::move(log), start.directory, 0, start.may_continue});
  return Ok();
}

bool JobChildren::keep_for(const ProcessOrder& order, const Uuid& spec, const ProcessOrder& heir) {
  const auto running = std::ranges::find(running_, order, &Running::order);
  if (running == running_.end() || !running->may_continue || running->written_spec != spec) return false;
  running->order = heir;
  running->awaits_start = true;
  return true;
}

void JobChildren::kill(const ProcessOrder& order) {
  for (const Running& running : running_)
    if (running.order == order) running.child->kill();
}

std::optional<ProcessOrder> JobChildren::kill(int64_t pid) {
  if (pid <= 0) return std::nullopt;  // 0: of each that has not said its own yet
  const auto running =
      std::find_if(running_.begin(), running_.end(), [pid](const Running& each) { return each.pid == pid; });
  if (running == running_.end()) return std::nullopt;
  running->child->kill();
  return running->order;
}

bool JobChildren::runs(const std::string& job) const {
  return std::any_of(running_.begin(), running_.end(), [&](const Running& each) { return each.order.job == job; });
}

bool JobChildren::uses(const std::string& directory) const {
  return std::ranges::any_of(running_, [&](const Running& each) { return each.directory == directory; });
}

std::string JobChildren::hear(const ProcessReport& report) {
  const auto running =
      std::ranges::find(running_, ProcessOrder{report.job, report.process, report.incarnation}, &Running::order);
  if (running == running_.end()) return "";
  running->pid = report.pid;
  if (report.fill && report.fill->state == FillReport::State::kWritten) running->written_spec = report.fill->spec;
  return running->log;
}

std::vector<JobChildren::Ended> JobChildren::step() {
  std::vector<Ended> ended;
  std::erase_if(running_, [&](Running& running) {
    std::optional<ProcessEnd> end = look_at(&running);
    if (!end) return false;
    if (!running.awaits_start) ended.push_back({running.order, *std::move(end)});
    return true;
  });
  return ended;
}

// It prints nothing; that its output ends means that it does.
std::optional<ProcessEnd> JobChildren::look_at(Running* running) {
  io::Child& child = *running->child;
  if (!running->start.empty()) {
    const StatusOr<size_t> taken = child.write(running->start);
    running->start.erase(0, taken.ok() ? *taken : running->start.size());
    if (running->start.empty() && !running->may_continue) child.close_stdin();
  }
  std::array<char, 512> said;
  const StatusOr<io::ReadResult> read = child.read(said);
  if (read.ok() && read->kind != io::ReadResult::Kind::kEof) return std::nullopt;
  const io::ChildExit exit = child.exit();
  if (!exit.exited) return std::nullopt;
  return end_of(exit, child.stderr_tail());
}
}  // namespace rs
