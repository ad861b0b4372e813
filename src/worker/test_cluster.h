// For tests: a job's processes in virtual time, and one node for all of them, which keeps logs and the output in
// memory, serves inputs from there, and tells everybody who lives where.
#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "control/job_decision.h"
#include "control/layout.h"
#include "io/sim/wire.h"
#include "plan/plan.h"
#include "plan/syntax/parse_job.h"
#include "worker/node_message.h"
#include "worker/task_process.h"

namespace rs {
struct TestInput {
  std::string name, content;
};

inline SubmittedJob test_job(std::string_view line, const std::vector<TestInput>& inputs) {
  std::vector<InputFile> files;
  for (const TestInput& input : inputs) {
    files.push_back({input.name, {io::FileStat::Type::kRegular, 0, 1, input.content.size(), 7}});
  }
  StatusOr<JobPlan> plan =
      plan_job(parse_job(line).value(), {{.files = files}}, {.cores = 1, .cluster = OnCluster{"out"}});
  SubmittedJob job{.id = "j1", .text = std::string(line), .key = "a key"};
  job.graph = std::move(plan.value().segments[0]);
  job.processes = std::move(plan.value().processes);
  job.inputs.resize(files.size());
  job.outputs = {{.name = "out"}};
  return job;
}

class TestCluster final : public io::Loop {
 public:
  TestCluster(uint64_t seed, SubmittedJob job, std::vector<TestInput> inputs)
      : world(seed), job_(std::move(job)), inputs_(std::move(inputs)), node_(world.boot()) {
    io::NetworkOptions options = job_network(job_, random_uuid(1, 1), "n1", "node");
    options.wake = [this] { node_.runner->wake(this); };
    network_ = wire.attach(io::HostId(1), node_.id, std::move(options), &node_.random);
    at_ = network_->listen({io::Endpoint::Kind::kIp4, "127.0.0.1", 0}).value();
    node_.runner->start(this, "node");
    record.id = job_.id;
    record.processes.resize(job_.processes.size());
    for (Assignment& process : record.processes) process.incarnation = Incarnation(++record.minted);
    for (uint32_t process = 0; process < job_.processes.size(); ++process) {
      launch(process, record.processes[process].incarnation);
    }
  }
  ~TestCluster() override {
    world.processes.kill_all();
    lives_.clear();
  }

  // A new incarnation; an older one may still run.
  void start(uint32_t process) {
    record.processes[process].incarnation = Incarnation(++record.minted);
    launch(process, record.processes[process].incarnation);
  }
  void launch(uint32_t process, Incarnation incarnation) {
    const TaskStart start{
        .job = encode_job(job_),
        .record = encode_record(record),
        .process = ProcessId(process),
        .incarnation = incarnation,
        .node = at_,
        .listen = {io::Endpoint::Kind::kIp4, "127.0.0.1", static_cast<uint16_t>(20'000 + incarnation.value)},
        .programs = "/programs",
        .name = "n1"};
    lives_[incarnation] = std::make_unique<Life>(this, start);
    spread();
  }
  // Asks for another number of tasks. The job gets it as soon as its leader's rules allow.
  void change(uint32_t stage, uint32_t tasks) {
    next_ = with_tasks(job_, stage, tasks, record.output).value();
    EXPECT_TRUE(change_layout(&record, {{1, record.layout + 1}, static_cast<uint32_t>(next_.processes.size())}));
    spread();
  }
  void kill(uint32_t process) {
    const Incarnation incarnation = record.processes[process].incarnation;
    world.crash(lives_.at(incarnation)->process.id);
    lives_.erase(incarnation);
  }
  void answer_files(bool answer) {  // false: logs, outputs and inputs are silent, and what is asked of them waits
    answers_files_ = answer;
    for (auto& [connection, message] : std::exchange(unanswered_, {})) take(connection, std::move(message));
  }
  void lose_node() {
    world.crash(node_.id);
    network_.reset();
  }
  void breaks_between_tasks(double chance) {  // for each piece that they send
    const auto hosts = static_cast<uint32_t>(job_.processes.size());
    for (uint32_t from = 0; from < hosts; ++from) {
      for (uint32_t to = 0; to < hosts; ++to) wire.faults(host_of(from), host_of(to)).breaks = chance;
    }
  }
  void say(uint32_t process, const NodeMessage& message) {
    for (const auto& [connection, client] : clients_) {
      if (client.process == process && is_current(process, client.incarnation)) send(connection, message);
    }
  }
  void spread() {  // the record, and who listens where
    Peers peers{encode_record(record), std::vector<std::string>(record.processes.size())};
    for (const auto& [connection, client] : clients_) {
      if (is_current(client.process, client.incarnation)) peers.endpoints[client.process] = client.endpoint;
    }
    for (const auto& [connection, client] : clients_) send(connection, peers);
  }

  // Until the job has finished, and all processes have ended.
  bool finishes(int64_t within_ns) {
    const int64_t end_ns = world.clock.now_ns() + within_ns;
    world.scheduler.post(end_ns, [] {});
    world.scheduler.run([&] { return all_ended() || world.clock.now_ns() >= end_ns; });
    return all_ended() && record.state == JobState::kFinished;
  }
  void run_for(int64_t ns) {
    const int64_t end_ns = world.clock.now_ns() + ns;
    world.scheduler.post(end_ns, [] {});
    world.scheduler.run([&] { return world.clock.now_ns() >= end_ns; });
  }
  bool all_ended() const {
    return std::all_of(lives_.begin(), lives_.end(), [](const auto& life) { return life.second->ended; });
  }
  bool has_ended(uint64_t incarnation) const { return lives_.at(Incarnation(incarnation))->ended; }
  const Status& status(uint64_t incarnation) const { return lives_.at(Incarnation(incarnation))->task->status(); }
  std::string sorted_output() const {
    std::vector<std::string> lines;
    for (size_t at = 0; at < output.size();) {
      const size_t end = output.find('\n', at) + 1;
      lines.push_back(output.substr(at, end - at));
      at = end;
    }
    std::sort(lines.begin(), lines.end());
    std::string sorted;
    for (const std::string& line : lines) sorted += line;
    return sorted;
  }

  io::Wake step() override {
    for (io::NetEvent& event : network_->take()) {
      if (const auto* closed = std::get_if<io::Closed>(&event)) clients_.erase(closed->connection);
      auto* received = std::get_if<io::Received>(&event);
      if (received != nullptr) take(received->connection, decode_message(std::move(received->frame)).value());
    }
    return {};
  }

  io::SimWorld world;
  io::SimWire wire{&world};
  JobRecord record;
  std::string output;
  std::map<uint32_t, ProcessReport> reports;  // the last of each process
  std::vector<ProcessReport> failures;

 private:
  struct Life final : io::Loop {
    Life(TestCluster* cluster, const TaskStart& start) : process(cluster->world.boot()) {
      io::NetworkOptions options = task_network(cluster->job_, start);
      options.wake = [this] { process.runner->wake(this); };
      network = cluster->wire.attach(host_of(start.process.value), process.id, std::move(options), &process.random);
      EXPECT_TRUE(network->listen(start.listen).ok());
      task = TaskProcess::make(start, {&cluster->world.clock, &process.random, network.get(), process.children.get()})
                 .value();
      process.runner->start(this, absl::StrCat("task ", start.incarnation.value));
    }
    io::Wake step() override {
      const io::Wake wake = task->step();
      ended = wake.kind == io::Wake::Kind::kDone;
      return wake;
    }
    io::SimProcess process;
    std::unique_ptr<io::Network> network;
    std::unique_ptr<TaskProcess> task;
    bool ended = false;
  };
  struct Client {
    uint32_t process = 0;
    Incarnation incarnation;
    std::string endpoint;
  };
  struct Store {  // the log or the output of a task
    io::ConnectionId owner;
    Incarnation writer;
    uint64_t first = 1;
    std::deque<std::string> records;
    std::string token, staged;
    uint64_t appends = 0;
  };

  static io::HostId host_of(uint32_t process) { return io::HostId(10 + process); }
  void send(io::ConnectionId connection, const NodeMessage& message) {
    const Status sent = network_->send(connection, encode_message(message));
    EXPECT_TRUE(sent.ok() || absl::IsFailedPrecondition(sent)) << sent;
  }
  void take(io::ConnectionId connection, NodeMessage message) {
    if (!answers_files_ && !std::holds_alternative<TaskReport>(message))
      return unanswered_.emplace_back(connection, std::move(message)), void();
    std::visit([&](auto& content) { handle(connection, &content); }, message);
  }
  template <class Content>
  void handle(io::ConnectionId, Content*) {
    ADD_FAILURE() << "no message of a process";
  }
  void handle(io::ConnectionId connection, TaskReport* said) {
    const ProcessReport& report = said->report;
    const bool is_new = !clients_.contains(connection);
    clients_[connection] = {report.process.value, report.incarnation, report.endpoint};
    if (!report.failure.empty()) failures.push_back(report);
    if (is_current(report.process.value, report.incarnation)) reports[report.process.value] = report;
    lead();
    const bool finished =
        reports.size() == job_.processes.size() && std::all_of(reports.begin(), reports.end(), [](const auto& known) {
          return known.second.state == ProcessReport::State::kFinished;
        });
    if (finished) record.state = JobState::kFinished;
    if (finished || is_new) spread();
  }
  bool is_current(uint32_t process, Incarnation incarnation) const {
    return process < record.processes.size() && record.processes[process].incarnation == incarnation;
  }
  void lead() {
    std::vector<const ProcessReport*> said(record.processes.size());
    for (const auto& [process, report] : reports)
      if (is_current(process, report.incarnation)) said[process] = &report;
    if (record.loads_from != Uuid() && has_loaded(record, said)) {
      std::erase_if(stores_, [&](const auto& store) { return store.first.value >= job_.graph.tasks.size(); });
      record.loads_from = {};
      spread();
    }
    if (!pauses(record)) return;
    ProcessCounts running;
    count_processes(record, &running);
    const auto decision = decide({record, said, {Uuid()}, {}, running});
    if (!decision || decision->next.layout == record.layout) return;
    record = decision->next;
    job_ = next_;
    reports.clear();
    std::map<TaskId, Store> former;
    for (auto& [task, store] : std::exchange(stores_, {})) {
      const bool stays = task.value < job_.graph.sources.size();
      former[TaskId(task.value + (stays ? 0 : static_cast<uint32_t>(job_.graph.tasks.size())))] = std::move(store);
    }
    stores_ = std::move(former);
    for (uint32_t process = 0; process < record.processes.size(); ++process)
      launch(process, record.processes[process].incarnation);
  }
  // False: a newer incarnation has it. One that had it before is told.
  bool open(io::ConnectionId connection, TaskId task) {
    Store& store = stores_[task];
    const Incarnation writer = clients_.at(connection).incarnation;
    const StoreFailed fenced{task, absl::StatusCode::kFailedPrecondition, "a newer writer has taken over"};
    if (writer < store.writer) return send(connection, fenced), false;
    if (store.owner != connection && clients_.contains(store.owner)) send(store.owner, fenced);
    store.owner = connection;
    store.writer = writer;
    store.staged.clear();
    store.appends = 0;
    return true;
  }
  void handle(io::ConnectionId connection, OpenLog* ask) {
    const bool is_former = ask->task.value >= job_.graph.tasks.size();  // it is only read, by several
    if (!is_former && !open(connection, ask->task)) return;
    const Store& store = stores_[ask->task];
    const uint64_t end = store.first + store.records.size() - 1;
    uint64_t at = store.first;
    for (const std::string& record : store.records) send(connection, LogRecords{ask->task, at++, {record}});
    send(connection, LogRecords{ask->task, at, {}, true, end});
  }
  void handle(io::ConnectionId connection, AppendLog* append) {
    Store& store = stores_[append->task];
    if (store.owner != connection) return;
    store.records.push_back(std::move(append->record));
    send(connection, LogDurable{append->task, store.first + store.records.size() - 1});
  }
  void handle(io::ConnectionId connection, TrimLog* trim) {
    Store& store = stores_[trim->task];
    for (; store.owner == connection && store.first < trim->before; ++store.first) store.records.pop_front();
  }
  void handle(io::ConnectionId connection, OpenSink* ask) {
    if (open(connection, ask->task)) send(connection, SinkOpened{ask->task, stores_[ask->task].token});
  }
  void handle(io::ConnectionId connection, AppendSink* append) {
    Store& store = stores_[append->task];
    if (store.owner != connection) return;
    store.staged += append->bytes;
    if (!append->last) return;
    output += std::exchange(store.staged, {});
    store.token = append->token;
    send(connection, SinkCommitted{append->task, ++store.appends});
  }
  void handle(io::ConnectionId connection, DropSink* drop) {
    if (stores_[drop->task].owner == connection) stores_[drop->task].staged.clear();
  }
  void handle(io::ConnectionId connection, StorageRequest* ask) {
    const auto read = std::get<storage::Read>(request_of(*ask).value());
    const auto input = std::ranges::find(inputs_, read.target.name, &TestInput::name);
    send(connection, storage_reply(ask->call, storage::Bytes{input->content.substr(read.offset, read.length)}));
  }

  SubmittedJob job_, next_;
  const std::vector<TestInput> inputs_;
  io::SimProcess node_;
  std::unique_ptr<io::Network> network_;
  io::Endpoint at_;
  std::map<io::ConnectionId, Client> clients_;
  std::map<TaskId, Store> stores_;
  bool answers_files_ = true;
  std::vector<std::pair<io::ConnectionId, NodeMessage>> unanswered_;
  std::map<Incarnation, std::unique_ptr<Life>> lives_;
};
}  // namespace rs
