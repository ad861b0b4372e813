// What the state of a stage was computed from. The compiler of SQL numbers the columns that it computes, so equal
// stages of two scripts may hold different things, and their text does not show that.
#pragma once
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "lifecycle/term.h"
#include "plan/stored/identity.h"

namespace rs {
struct StateTerms {
  // By name: the keys and the time of an aggregate, or all columns that reach any other stage.
  std::map<std::string, const Term*> columns = {};
  std::vector<const Term*> measures = {};  // The calls of an aggregate, in the order in which its state has them.
  // For each input of the stage, the conditions that its rows have met, by their hashes.
  std::vector<std::map<uint64_t, const Term*>> filters = {};
};

// Returns the terms of each stage of the job, which are empty for a stage without state. They refer to *terms.
std::vector<StateTerms> trace_states(const JobIdentity& job, Terms* terms);

// True if a stage with state is spelled as the compiler writes it. In other stages, a name is the user's, and keeps its
// state when it gets another expression.
bool has_generated_names(const StageIdentity& stage, const std::string& text);

// Returns the measures that `after` has beyond those of `before`, or nothing if it does not begin with those.
std::optional<std::vector<std::string>> added_measures(const StateTerms& before, const StateTerms& after);

// These fail with kUpdateRefused. The first one requires that `after` can continue the state of `before`.
Status check_same_terms(const StateTerms& before, const StateTerms& after);
// A filter may change, but if it leaves one state for another, the two have probably changed places.
using ContinuedTerms = std::pair<const StateTerms*, const StateTerms*>;
Status check_filters_stay(std::span<const ContinuedTerms> states);
}  // namespace rs
