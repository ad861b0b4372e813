#include "sim/nodes/task_children.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"

namespace rs::sim {
namespace {
constexpr int kSigkill = 9;
constexpr int64_t kMostBootNs = 20 * kMillisecond, kHeirWaitNs = 10 * kSecond;
constexpr uint64_t kTaskMemoryBytes = 256u << 20;

// The network of a process, under the eyes of an observer.
class ObservedNetwork final : public io::Network {
 public:
  ObservedNetwork(std::unique_ptr<io::Network> network, const io::Processes& processes, const TaskLife& life,
                  const std::vector<TaskObserver*>& observers)
      : network_(std::move(network)), processes_(processes), life_(life), observers_(observers) {}

  StatusOr<io::Endpoint> listen(const io::Endpoint& at) override { return network_->listen(at); }
  StatusOr<io::Endpoint> bind_datagrams(const io::Endpoint& at) override { return network_->bind_datagrams(at); }
  void send_datagram(const io::Endpoint& to, std::string_view bytes) override { network_->send_datagram(to, bytes); }
  io::ConnectionId connect(const io::Endpoint& to) override { return network_->connect(to); }
  Status send(io::ConnectionId connection, io::Frame frame) override {
    const io::Frame said{frame.type, frame.body + std::string(*frame.tail)};  // As the receiver gets it.
    const Status sent = lives() ? network_->send(connection, std::move(frame)) : Ok();
    for (TaskObserver* observer : observers_)
      if (sent.ok() && lives()) observer->says(life_, connection, said);
    return sent;
  }
  void close(io::ConnectionId connection) override {
    if (lives()) network_->close(connection);
  }
  std::vector<io::NetEvent> take() override {
    std::vector<io::NetEvent> events = network_->take();
    for (size_t i = 0; i < events.size(); ++i) {
      for (TaskObserver* observer : observers_)
        if (lives()) observer->hears(life_, events[i]);
      if (lives()) continue;
      events.resize(i);
      break;
    }
    return events;
  }

 private:
  bool lives() const { return processes_.alive(life_.process()); }

  const std::unique_ptr<io::Network> network_;
  const io::Processes& processes_;
  const TaskLife& life_;
  const std::vector<TaskObserver*>& observers_;
};

// A simulated program cannot open a file, so an argument `@NAME` is replaced by the content of that file in its
// working directory.
class ChildrenWithFiles final : public io::Children {
 public:
  ChildrenWithFiles(io::Children* children, const io::SimDisk* disk) : children_(*children), disk_(*disk) {}

  StatusOr<std::unique_ptr<io::Child>> start(const io::ChildSpec& spec) override {
    io::ChildSpec expanded = spec;
    for (std::string& argument : expanded.argv) {
      if (!argument.starts_with('@')) continue;
      const std::string path = absl::StrCat(spec.working_directory, "/", argument.substr(1));
      if (!disk_.exists(path)) return absl::NotFoundError(path + " does not exist");
      argument = disk_.contents(path);
    }
    return children_.start(expanded);
  }

 private:
  io::Children& children_;
  const io::SimDisk& disk_;
};
}  // namespace

// ------------------------------------------------------------------------------------------------ a process

TaskLife::TaskLife(io::SimWire* wire, Place place, const SubmittedJob& job, const TaskStart& start,
                   const std::vector<TaskObserver*>& observers, std::function<void()> ended)
    : host_(place.host),
      job_(job.id),
      begun_with_(decode_record(start.record).value()),
      number_(start.process),
      incarnation_(start.incarnation),
      ended_(std::move(ended)),
      process_(place.process),
      children_(std::make_unique<ChildrenWithFiles>(process_->children.get(), &wire->world().disk)) {
  io::NetworkOptions options = task_network(job, start);
  options.wake = [this] { process_->runner->wake(this); };
  network_ = std::make_unique<ObservedNetwork>(wire->attach(host_, process_->id, std::move(options), &process_->random),
                                               wire->world().processes, *this, observers);
  RS_CHECK(network_->listen(start.listen).ok(), "each incarnation has an endpoint of its own");
  TaskProcessDeps deps{&wire->world().clock, &process_->random, network_.get(), children_.get(),
                       io::pid_of(process_->id)};
  if (place.has_disk) {
    deps.directory = process_->directory.get();
    deps.default_memory_bytes = kTaskMemoryBytes;
  }
  if (place.view_files != nullptr)
    deps.create_view_file = [files = place.view_files, number = incarnation_.value] { return files->create(number); };
  StatusOr<std::unique_ptr<TaskProcess>> task = TaskProcess::make(start, deps, std::move(place.succession));
  RS_CHECK(task.ok(), "a node starts what the record names");
  task_ = *std::move(task);
  process_->runner->start(this, absl::StrCat("task ", job_, ".", incarnation_.value));
  for (TaskObserver* observer : observers) observer->boots(*this, job);
}

io::Wake TaskLife::step() {
  const io::Wake wake = task_->step();
  if (wake.kind == io::Wake::Kind::kDone) ended_();
  return wake;
}

// ------------------------------------------------------------------------------------------------ as its node sees it

class TaskChildren::Handle final : public io::Child {
 public:
  Handle(TaskChildren* children, uint64_t number) : children_(*children), number_(number) {}
  ~Handle() override {
    kill();
    self().watched = false;
    if (self().exit.exited) children_.children_.erase(number_);
  }
  StatusOr<size_t> write(std::string_view bytes) override {
    self().start += bytes;
    if (is_whole_start(self().start)) close_stdin();
    return bytes.size();
  }
  void close_stdin() override {
    children_.after(kMostBootNs, [children = &children_, number = number_] { children->boot(number); });
  }
  StatusOr<io::ReadResult> read(std::span<char>) override {
    return io::ReadResult{self().exit.exited ? io::ReadResult::Kind::kEof : io::ReadResult::Kind::kWait, 0};
  }
  io::ChildExit exit() override { return self().exit; }
  void kill() override {
    if (self().exit.exited || std::exchange(killed_, true)) return;
    const auto dies = [children = &children_, number = number_] {
      children->end(number, {.exited = true, .signal = kSigkill}, "");
    };
    if (self().spared_ns > 0) return children_.wire_.world().scheduler.post(self().spared_ns, dies);
    children_.after(children_.most_signal_ns, dies);
  }
  std::string stderr_tail() override { return self().last_words; }

 private:
  Task& self() { return children_.children_.at(number_); }

  TaskChildren& children_;
  const uint64_t number_;
  bool killed_ = false;
};

class TaskChildren::OfNode final : public io::Children {
 public:
  OfNode(TaskChildren* tasks, io::HostId host, io::Children* others) : tasks_(*tasks), host_(host), others_(*others) {}
  StatusOr<std::unique_ptr<io::Child>> start(const io::ChildSpec& spec) override {
    if (spec.argv.size() != 2 || spec.argv[1] != "task") return others_.start(spec);
    if (tasks_.wire_.world().disk.space(spec.stderr_path).free == 0)
      return absl::ResourceExhaustedError("no space for its log");
    const uint64_t number = ++tasks_.last_;
    tasks_.children_[number].host = host_;
    return std::make_unique<Handle>(&tasks_, number);
  }

 private:
  TaskChildren& tasks_;
  const io::HostId host_;
  io::Children& others_;
};

std::unique_ptr<io::Children> TaskChildren::of_node(io::HostId host, io::Children* others) {
  return std::make_unique<OfNode>(this, host, others);
}

void TaskChildren::after(int64_t most_ns, std::function<void()> event) {
  io::SimWorld& world = wire_.world();
  const auto way_ns = static_cast<int64_t>(random_.between(1, static_cast<uint64_t>(most_ns)));
  world.scheduler.post(world.clock.now_ns() + way_ns, std::move(event));
}

void TaskChildren::boot(uint64_t number) {
  const auto found = children_.find(number);
  if (found == children_.end() || found->second.exit.exited) return;  // it was killed before it began
  Task& child = found->second;
  if (child.life || child.start.empty()) return;  // The start of an heir waits in the pipe until its filler has ended.
  StatusOr<TaskStart> start = decode_start(std::exchange(child.start, ""));
  RS_CHECK(start.ok(), "its node has written all of it");
  StatusOr<SubmittedJob> job = decode_job(start->job);
  RS_CHECK(job.ok(), "its node has read the job");
  scale(&job->graph, start->incarnation);
  start->job = encode_job(*job);
  if (!child.process) child.process = std::make_shared<io::SimProcess>(wire_.world().boot());
  TaskLife::Place place{child.host, child.process, have_disks, view_files, std::move(child.succession)};
  // A process is not destroyed inside its own step.
  const auto ended = [this, number] { after(kMillisecond, [this, number] { finish_life(number); }); };
  child.life = std::make_unique<TaskLife>(&wire_, std::move(place), *job, *start, observers, ended);
}

// As in run_task(), a process that has written a fill waits for the start of its heir.
void TaskChildren::finish_life(uint64_t number) {
  const auto found = children_.find(number);
  if (found == children_.end() || !found->second.life) return;
  Task& child = found->second;
  const Status status = child.life->status();
  for (TaskObserver* observer : observers) observer->leaves(*child.life, status);
  child.succession = child.life->release();
  if (!child.succession)
    return end(number, {.exited = true, .code = status.ok() ? 0 : 1}, status.ok() ? "" : error_words(status));
  child.life.reset();
  io::SimWorld& world = wire_.world();
  world.scheduler.post(world.clock.now_ns() + kHeirWaitNs, [this, number, spec = child.succession->spec] {
    const auto waiting = children_.find(number);
    if (waiting != children_.end() && waiting->second.succession && waiting->second.succession->spec == spec)
      end(number, {.exited = true}, "");
  });
  boot(number);
}

void TaskChildren::end(uint64_t number, const io::ChildExit& exit, const std::string& last_words) {
  const auto found = children_.find(number);
  if (found == children_.end() || found->second.exit.exited) return;
  Task& child = found->second;
  if (child.life || child.succession) wire_.world().crash(child.process->id);
  child.life.reset();
  child.succession.reset();
  child.process.reset();
  child.exit = exit;
  child.last_words = last_words;
  if (!child.watched) children_.erase(found);
}

std::vector<const TaskLife*> TaskChildren::living() const {
  std::vector<const TaskLife*> all;
  for (const auto& [number, child] : children_)
    if (child.life) all.push_back(child.life.get());
  return all;
}

void TaskChildren::spare(const TaskLife& life, int64_t until_ns) {
  for (auto& [number, task] : children_)
    if (task.life.get() == &life) task.spared_ns = until_ns;
}

void TaskChildren::crash(const TaskLife& life) {
  wire_.world().crash(life.process());
  for (const auto& [number, task] : children_) {
    if (task.life.get() != &life) continue;
    after(1, [this, number = number] { end(number, {.exited = true, .signal = kSigkill}, ""); });
  }
}

void TaskChildren::end(const TaskLife& life, int signal) {
  for (const auto& [number, child] : children_)
    if (child.life.get() == &life) return end(number, {.exited = true, .signal = signal}, "");
}
}  // namespace rs::sim
