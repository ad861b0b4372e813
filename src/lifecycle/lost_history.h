// Finds the views and sinks whose history an update would lose or change (design.md V7). Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/update_history.h"
#include "connectors/remaining_input.h"
#include "lifecycle/result_history.h"

namespace rs {

// A view or a sink that an update computes again, although it does not name it.
struct RebuiltResult {
  std::string name;
  ResultHistory before, after;  // Each goes back to the states that the update keeps.
  std::set<uint32_t> lacks;     // The slots without whose earlier rows it would start.
  // These go back to the sources. A kept state may be that of another view, with other inputs.
  ResultHistory all_before = {}, all_after = {};
};

// What the update does with the inputs of the old job, by their slots.
struct InputChanges {
  std::map<uint32_t, std::string> names;
  std::map<uint32_t, RemainingInput> replayed;
  std::set<uint32_t> completed;  // The purpose of their replay is to complete results that began without them.
  std::map<uint32_t, uint32_t> next_slots;  // Of those that the new job reads too.
  int64_t age_micros = 0;                   // For so long the job has read the oldest of them, less up to a second.
};

// Returns a sentence for each cause, which names the results that it concerns.
std::vector<std::string> lost_history(const std::vector<RebuiltResult>& results, const InputChanges& inputs);

// These take that result. The first tells how to make an update with this choice.
std::string advice_for(History history, const std::vector<std::string>& losses);
Status loss_refused(const std::vector<std::string>& losses, std::vector<std::string> other_choices);

}  // namespace rs
