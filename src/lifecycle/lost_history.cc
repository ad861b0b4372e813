#include "lifecycle/lost_history.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"

namespace rs {
namespace {

// Returns the slots that the result no longer reads, if it reads others instead.
std::set<uint32_t> replaced_slots(const ResultHistory& before, const ResultHistory& after, const InputChanges& inputs) {
  std::set<uint32_t> gained = after.slots, left;
  for (const uint32_t slot : before.slots)
    if (!inputs.next_slots.contains(slot) || gained.erase(inputs.next_slots.at(slot)) == 0) left.insert(slot);
  return gained.empty() ? std::set<uint32_t>() : left;
}

std::string cause_of_loss(const RebuiltResult& result, const InputChanges& inputs) {
  const ResultHistory &before = result.before, &after = result.after;
  if (before.tables.size() == after.tables.size() && before.tables != after.tables)
    return "the file of a lookup has changed since the job read it";
  if (!result.lacks.empty())
    return "it would start again without the earlier rows of " + inputs.names.at(*result.lacks.begin());
  std::set<uint32_t> left = replaced_slots(before, after, inputs);
  // A table that the job still reads has all its rows, so a view can leave it and return.
  for (const uint32_t slot : replaced_slots(result.all_before, result.all_after, inputs))
    if (!result.all_before.changing.contains(slot) || !inputs.next_slots.contains(slot)) left.insert(slot);
  if (!left.empty())
    return absl::StrCat("it would lose the rows that were read from ", inputs.names.at(*left.begin()),
                        ", because another source takes its place");
  for (const auto& [slot, remaining] : inputs.replayed) {
    if (!before.slots.contains(slot)) continue;
    if (!remaining.missing.empty() && (!remaining.has_current_rows || before.needs_versions)) return remaining.missing;
    if (before.missed.contains(slot) && !inputs.completed.contains(slot))
      return "it would gain the earlier rows of " + inputs.names.at(slot) + ", which an earlier update has left out";
  }
  if (before.ttl_micros <= inputs.age_micros) return "the rows that its time to live has removed would come back";
  return before.unrepeatable;
}

}  // namespace

std::vector<std::string> lost_history(const std::vector<RebuiltResult>& results, const InputChanges& inputs) {
  std::map<std::string, std::vector<std::string>> names;
  for (const RebuiltResult& result : results) names[cause_of_loss(result, inputs)].push_back(result.name);
  std::vector<std::string> losses;
  for (const auto& [cause, each] : names)
    if (!cause.empty()) losses.push_back(absl::StrCat("the history of ", absl::StrJoin(each, " and "), ": ", cause));
  return losses;
}

std::string advice_for(History history, const std::vector<std::string>& losses) {
  const bool replays = history == History::kReplay, loses = !losses.empty();
  return absl::StrCat("use ", replays ? "--replay" : "--from-now", loses ? " --accept-loss" : "",
                      " (in psql: ", replays ? "WITH DATA" : "WITH NO DATA", loses ? " ACCEPT LOSS" : "", ") to ",
                      replays ? "read the input again" : "start without the earlier rows",
                      loses ? ", which changes " : "", absl::StrJoin(losses, "; and "));
}

Status loss_refused(const std::vector<std::string>& losses, std::vector<std::string> other_choices) {
  if (other_choices.empty()) other_choices.emplace_back("leave this job as it is, and start another beside it");
  other_choices.emplace_back("accept the loss with --accept-loss (in psql: end the statement with ACCEPT LOSS)");
  return make_error(ErrorId::kUpdateRefused, "this update would change " + absl::StrJoin(losses, "; and "),
                    {{"next", absl::StrJoin(other_choices, "; or ")}});
}

}  // namespace rs
