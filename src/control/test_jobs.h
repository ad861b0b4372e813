// Tests only: random values of what control stores and sends.
#pragma once
#include <algorithm>
#include <limits>
#include <string>
#include <vector>

#include "control/leader_message.h"
#include "io/sim/random.h"

namespace rs {
class RandomJobs {
 public:
  explicit RandomJobs(uint64_t seed) : random_(seed, "jobs") {}

  uint64_t number() { return random_.next() >> random_.below(64); }  // of all lengths
  int64_t time() {
    constexpr int64_t kExtremes[] = {0, -1, std::numeric_limits<int64_t>::min(), std::numeric_limits<int64_t>::max()};
    return random_.coin() ? static_cast<int64_t>(number()) : kExtremes[random_.below(4)];
  }
  std::string text() {
    std::string bytes(random_.below(20), '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_.next());
    return bytes;
  }
  JobRecord record() {
    JobRecord record{.id = "j" + std::to_string(number()), .spec = {number(), number()}, .text = text()};
    record.state = static_cast<JobState>(random_.below(5));
    record.reason = text();
    record.exactly_once = random_.coin();
    record.layout = static_cast<uint32_t>(number());
    record.submitted_wall_ns = time();
    record.ended_wall_ns = time();
    for (uint64_t i = random_.below(5); i > 0; --i) {
      record.minted += 1 + random_.below(1000);
      record.processes.push_back({{number(), number()}, Incarnation(record.minted), small(), Epoch(number())});
    }
    record.minted += random_.below(3);
    record.output = text();
    record.output_begin = number();
    record.input_bytes = number();
    record.totals = {number(), number(), number(), number()};
    if (random_.coin()) return record;  // it never had another layout
    record.begins_behind = Epoch(number());
    record.loads_from = {number(), number()};
    if (random_.coin()) record.next = {{number(), number()}, std::max(1u, small())};
    record.former_processes = number();
    if (random_.below(4) == 0) record.former_tuples_in = record.former_bytes_in = number();
    if (record.next && random_.below(4) == 0) record.next->remaining_sources = small();
    if (random_.coin())
      record.scaling = {Scaling::Policy::kMarks, 1, std::max<uint64_t>(1, number()), 2.5, random_.coin(),
                        {{small(), 1, 9}}};
    return record;
  }
  ProcessReport report() {
    ProcessReport report{.job = text(), .process = ProcessId(small()), .incarnation = Incarnation(number())};
    report.state = static_cast<ProcessReport::State>(random_.below(4));
    report.waits_for_files = random_.below(2) == 1;
    report.pid = time();
    report.endpoint = text();
    report.log = text();
    report.stage = small();
    report.number = small();
    report.operation = text();
    report.writes_output = random_.coin();
    report.epoch = Epoch(number());
    if (random_.coin()) report.stopped_behind = Epoch(number());
    if (random_.coin()) report.at_ns = static_cast<int64_t>(small());
    report.failure = text();
    report.own_failure = random_.coin();
    for (uint64_t i = random_.below(3); i > 0; --i) report.unreachable.emplace_back(number());
    for (uint64_t i = random_.below(3); i > 0; --i)
      report.tasks.push_back(
          {TaskId(small()), number(), number(), number(), number(), number(), number(), time(), time()});
    if (random_.coin()) return report;
    report.metrics = {time(),         small(), random_.coin(),
                      random_.coin(), text(),  {.tuples_in = number(), .quarantined_rows = number()},
                      time()};
    for (uint64_t i = random_.below(3); i > 0; --i)
      report.metrics->outputs.push_back(
          {small(), static_cast<Routing>(random_.below(4)), random_.coin(), number(), number()});
    for (TaskFacts& task : report.tasks) task.symptoms.top_key = text();
    return report;
  }
  NodeReport node_report() {
    NodeReport report;
    for (uint64_t i = random_.below(4); i > 0; --i) report.jobs.push_back({text(), io::Revision(number()), small()});
    for (uint64_t i = random_.below(4); i > 0; --i) report.processes.push_back(this->report());
    return report;
  }
  JobUpdate update() {
    JobUpdate update{io::Revision(number()), encode_record(record()), io::Revision(number()), {}};
    for (uint64_t i = random_.below(4); i > 0; --i) update.endpoints.push_back(text());
    return update;
  }
  // Some bits of it are others.
  std::string damaged(std::string bytes) {
    for (uint64_t i = 1 + random_.below(3); i > 0; --i) random_.pick(bytes) ^= static_cast<char>(1 << random_.below(8));
    return bytes;
  }

 private:
  uint32_t small() { return static_cast<uint32_t>(number()); }
  io::SimRandom random_;
};
}  // namespace rs
