#include "engine/former_state.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/entries.h"
#include "engine/task_log.h"

namespace rs {
namespace {
constexpr size_t kGroupBytes = 512u << 10;        // of a key group in one section
constexpr size_t kStepBytes = size_t{256} << 10;  // folded in one call: a few milliseconds

Status damaged(const std::string& what) { return make_error(ErrorId::kStateDamaged, what); }
}  // namespace

uint64_t put_groups(AggregateState* state, SectionWriter* writer) {
  uint64_t bytes = 0;
  state->snapshot([&](KeyGroup group, std::string_view payload) {
    bytes += payload.size();
    while (!payload.empty()) {  // a large group is cut between entries
      const size_t size = state->first_entries(payload, kGroupBytes);
      writer->group(group, payload.substr(0, size));
      payload.remove_prefix(size);
    }
  });
  return bytes;
}

FormerState::FormerState(const FormerStage& stage, LogStore* logs, Incarnation reader,
                         const std::function<void()>& woken)
    : stage_(stage), woken_(woken) {
  RS_CHECK(stage.last.value > 0 && stage.number < stage.tasks, "a place in a stage that has something to take over");
  if (stage.logs.empty()) return;  // An update has added the stage.
  std::set<uint32_t> holders;
  for (uint16_t group = 0; group < kKeyGroups; ++group)
    if (owner_of(KeyGroup(group), stage.tasks) == stage.number)
      holders.insert(owner_of(KeyGroup(group), stage.logs.size()));
  for (const uint32_t holder : holders) {
    Source& source = sources_.emplace_back();
    source.log = logs->open(stage.logs[holder], reader, &source.contents, woken);
  }
}

// Takes the whole state with which a log ends, which is that of the stage's last epoch.
Status FormerState::read(LogContents contents) {
  StatusOr<TaskHistory> history = read_history(std::move(contents));
  if (!history.ok()) return history.status();
  Epoch known;
  if (history->snapshot) {
    known = history->snapshot->record.epoch;
    std::move(history->snapshot->groups.begin(), history->snapshot->groups.end(), std::back_inserter(payloads_));
  }
  for (LoggedEpoch& logged : history->epochs) {
    if (logged.record.epoch <= known) continue;
    if (logged.record.epoch != known.next()) break;
    known = logged.record.epoch;
    std::move(logged.states.begin(), logged.states.end(), std::back_inserter(payloads_));
  }
  return known == stage_.last ? Ok() : damaged("a log of the previous layout does not end where this layout starts");
}

StatusOr<std::string> FormerState::own_entries(const AggregateState& state, std::string_view payload) const {
  std::string own;
  own.reserve(payload.size());
  while (!payload.empty()) {
    const size_t bytes = state.entry_bytes(payload);
    if (bytes == 0) return damaged("could not read the state in a log of the previous layout");
    const KeyGroup group = key_group(hash64(aggregate::entry_key(payload)));
    if (owner_of(group, stage_.tasks) == stage_.number) own.append(payload.substr(0, bytes));
    payload.remove_prefix(bytes);
  }
  return own;
}

Status FormerState::fold_into(AggregateState* state) {
  for (const Source& source : sources_) {
    RS_RETURN_IF_ERROR(source.log.status());
    RS_RETURN_IF_ERROR((*source.log)->status());
  }
  if (payloads_.empty() && !sources_.empty()) {
    RS_RETURN_IF_ERROR(read(std::move(sources_.front().contents)));
    sources_.pop_front();
  }
  for (size_t bytes = 0; !payloads_.empty() && bytes < kStepBytes; payloads_.pop_front()) {
    bytes += payloads_.front().size();
    if (stage_.tasks > 1) {
      StatusOr<std::string> own = own_entries(*state, payloads_.front());
      if (!own.ok()) return own.status();
      payloads_.front() = *std::move(own);
    }
    RS_RETURN_IF_ERROR(state->fold(payloads_.front()));
  }
  if (payloads_.empty() && sources_.empty()) return Ok();
  woken_();
  return absl::UnavailableError("the state of the previous layout is being read");
}
}  // namespace rs
