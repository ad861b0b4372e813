// Finds the inputs that an update continues. An input is identified by what it reads, and not by its spelling. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "plan/stored/identity.h"

namespace rs {

std::string input_name(const JobIdentity& job, size_t input);  // For people.

// For each input of `after`, the one of `before` that is spelled in the same way.
std::vector<std::optional<uint32_t>> match_inputs(const JobIdentity& before, const JobIdentity& after);

// Is asked about two inputs that differ only in harmless settings or in their brokers (connectors/remaining_input.h).
using ReadsSameData = std::function<StatusOr<bool>(uint32_t old, size_t input)>;
// Gives such inputs of *before the spelling of `after`, so that they match. Returns a line about each, for people.
StatusOr<std::vector<std::string>> respell_inputs(const JobIdentity& after, const ReadsSameData& reads_same_data,
                                                  JobIdentity* before);

// An input of a job, as a ResolveAgain resolves it.
struct InputToResolve {
  JobSpec job;
  size_t input = 0;
};
InputToResolve input_to_resolve_again(const JobSpec& job, size_t input);

}  // namespace rs
