// What the record of a job keeps of its definition. The record is written at every decision, so it cannot hold the
// definition itself, and it outlives the plan that does.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace rs {
struct DefinitionFacts {
  uint64_t digest = 0;  // Of the whole job as it was typed, without regard to spacing and quoting. Zero: unknown.
  std::vector<std::string> sources = {}, sinks = {};  // Their schemes, each once.
  bool sends_requests = false;                        // A sink delivers its rows at least once.
  bool has_changing_rows = false;                     // A source gives changes, or a sink takes them.
  bool follows_postgres = false;                      // A source holds a replication slot.
  // These two lists are for people. They are cut at kMostFactBytes each, and then end with kMoreFacts.
  std::vector<std::string> branch_outputs = {}, scripts = {};
  std::string inferred_time = {};  // See inferred_event_time().
  bool operator==(const DefinitionFacts&) const = default;
};
constexpr size_t kMostFactBytes = 512;
constexpr const char* kMoreFacts = "...";
}  // namespace rs
