// What the API of one node asks another one: the leader knows how jobs do, and only the node of a process can kill it
// (docs/internals/formats/job.md). A question that is lost is not asked again: whoever waits is told after a while.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "api/job_service.h"

namespace rs {
struct NodeQuestion {
  // Only a node with kMetricsLevel reads kMetrics, and only one with kRestLevel reads kCommitted. kStateKeys needs
  // kViewsLevel.
  enum class Kind : uint8_t { kList, kTasks, kKill, kMetrics, kCommitted, kStateKeys };
  uint64_t id = 0;  // of the asker
  Kind kind = Kind::kList;
  std::string job;           // kList, kTasks, kMetrics: this one alone; empty: all
  int64_t pid = 0;           // kKill
  int64_t after_second = 0;  // kMetrics: as in JobOrder.
};
struct NodeAnswer {
  uint64_t id = 0;
  std::string trouble;  // not empty: why there is no answer
  JobAnswer answer;
};
constexpr uint32_t kMaxQuestionBytes = 4u << 10, kMaxAnswerBytes = 8u << 20;

void drop_recent_fields(NodeAnswer* answer);  // Makes the answer readable by a node of an older release.
void drop_metrics(NodeAnswer* answer);        // Makes it readable by a node whose release level is below kMetricsLevel.
void drop_parts(NodeAnswer* answer);          // The same for kLevel060.

std::string encode(const NodeQuestion& question);
std::string encode(const NodeAnswer& answer);
bool decode(std::string_view bytes, NodeQuestion* question);  // false: malformed
bool decode(std::string_view bytes, NodeAnswer* answer);
}  // namespace rs
