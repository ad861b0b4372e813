// Kafka's brokers can lose a transaction that they have confirmed. Its sink then asks for epochs that the senders have
// trimmed. That stops the job, unless it has --skip-missing, which makes those epochs empty
// (docs/internals/design/connectors.md#lost-transactions).
#pragma once
#include <string>

#include "base/status.h"
#include "engine/graph.h"

namespace rs {
class JobEvents;

// The message of such an error begins with these words. A retry could hide the loss, so the leader starts no successor
// after it (L3).
constexpr char kLostCommits[] = "the brokers have lost transactions in ";

Status lost_commits_error(const std::string& output, const std::string& why);

// Decides about `loss`, which `task` has found: that `behind` lacks an epoch which it had acknowledged. Returns OK, and
// warns, if the job goes on. Returns `loss` itself unless `behind` is a sink in Kafka, or takes its position from one.
Status accept_lost_commits(const Graph& graph, TaskId task, TaskId behind, const Status& loss, JobEvents* events);

Status lost_output_error(const SinkSpecPhysical& sink, uint64_t rows);  // Its token counts fewer rows than the log.
}  // namespace rs
