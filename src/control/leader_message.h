// What the nodes and their leader say to each other (docs/internals/formats/job.md). The key `leader` of the meta store
// names the leader. Each node sends it a NodeReport once a second, and at once when something changed. It answers with
// a JobUpdate for each job of which the node has not got the newest; one that is lost is sent again at the next report.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "control/process_report.h"
#include "meta/meta_store.h"

namespace rs {
struct JobVersion {  // how new a node's knowledge of a job is
  std::string job;
  io::Revision revision;   // of its record in the meta store
  uint32_t endpoints = 0;  // so many of the record's incarnations it knows an endpoint of
  bool operator==(const JobVersion&) const = default;
};

struct NodeReport {
  std::vector<JobVersion> jobs;          // that have not ended and run on this node, as it knows them
  std::vector<ProcessReport> processes;  // that they run there
  bool operator==(const NodeReport&) const = default;
};

struct JobUpdate {
  io::Revision term;   // of the key by which the sender leads; reports go to the highest
  std::string record;  // encode_record(); empty: it only says who leads
  io::Revision revision;
  std::vector<std::string> endpoints;  // where its processes listen, by ProcessId; empty: not known
  std::string home = {};  // If not empty, only the process that runs from this home may take the record (H19).
  bool operator==(const JobUpdate&) const = default;
};

constexpr uint32_t kMaxNodeReportBytes = 16u << 20, kMaxJobUpdateBytes = 1u << 20;

std::string encode(const NodeReport& report);
std::string encode(const JobUpdate& update);
bool decode(std::string_view bytes, NodeReport* report);  // false: malformed
bool decode(std::string_view bytes, JobUpdate* update);
}  // namespace rs
