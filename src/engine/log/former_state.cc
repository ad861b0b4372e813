#include "engine/log/former_state.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "engine/errors/kept_errors.h"
#include "engine/log/circuit_log.h"
#include "engine/log/entries.h"
#include "engine/log/task_log.h"

namespace rs {
namespace {
constexpr size_t kGroupBytes = 512u << 10;        // of a key group in one section
constexpr size_t kStepBytes = size_t{256} << 10;  // folded in one call: a few milliseconds

Status damaged(const std::string& what) { return make_error(ErrorId::kStateDamaged, what); }
}  // namespace

void put_entries(const AggregateState& state, KeyGroup group, std::string_view payload, SectionWriter* writer) {
  while (!payload.empty()) {  // a large group is cut between entries
    const size_t size = payload.size() <= kGroupBytes ? payload.size() : state.first_entries(payload, kGroupBytes);
    writer->group(group, payload.substr(0, size));
    payload.remove_prefix(size);
  }
}

StatusOr<bool> put_groups(AggregateState* state, SectionWriter* writer, uint64_t* bytes) {
  return state->snapshot_step([&](KeyGroup group, std::string_view payload) {
    *bytes += payload.size();
    put_entries(*state, group, payload, writer);
  });
}

FormerState::FormerState(const FormerStage& stage, LogStore* logs, Incarnation reader,
                         const std::function<void()>& woken, Spool* spool, CircuitLogs* circuits)
    : stage_(stage), woken_(woken), circuits_(circuits) {
  RS_CHECK(!stage.member || circuits != nullptr, "the log of a circuit is read once for all its members");
  RS_CHECK(stage.last.value > 0 && stage.number < stage.tasks, "a place in a stage that has something to take over");
  if (stage.fill)
    fill_ = std::make_unique<FormerState>(FormerStage{stage.last, {*stage.fill}, stage.number, stage.tasks}, logs,
                                          reader, woken, spool);
  if (stage.logs.empty() || stage.member) return;  // An update has added the stage, or it had no log of its own.
  std::map<uint32_t, bool> holders;                // For each one, whether this task owns the first of its key groups.
  std::set<uint32_t> seen;
  for (uint16_t group = 0; group < kKeyGroups; ++group) {
    const uint32_t holder = owner_of(KeyGroup(group), stage.logs.size());
    const bool is_first = seen.insert(holder).second;
    if (owner_of(KeyGroup(group), stage.tasks) == stage.number) holders.emplace(holder, is_first);
  }
  for (const auto& [holder, takes_counts] : holders) {
    Source& source = sources_.emplace_back();
    source.takes_counts = takes_counts;
    source.contents = {.may_stay_on_disk = true, .spool = spool};
    source.log = logs->open(stage.logs[holder], reader, &source.contents, woken);
  }
}

// A log must end with the last epoch of the layout before.
Status FormerState::read_step() {
  Source& source = sources_[histories_.size()];
  if (!reader_) reader_.emplace(std::move(source.contents));
  RS_ASSIGN_OR_RETURN(is_read, reader_->step());
  if (!is_read) return Ok();
  TaskHistory& history = histories_.emplace_back(reader_->take());
  reader_.reset();
  if (stage_.is_sink && !history.snapshot && history.synced) history.epochs.clear();  // That sink kept no backlog.
  Epoch known = history.snapshot ? history.snapshot->record.epoch : Epoch(0);
  std::erase_if(history.epochs, [&](const LoggedEpoch& logged) { return logged.record.epoch <= known; });
  for (LoggedEpoch& logged : history.epochs) {
    if (logged.record.epoch != known.next()) return damaged("an epoch is missing from a log of the previous layout");
    known = logged.record.epoch;
    logged.outputs.clear();
  }
  if (known != stage_.last && (known.value > 0 || !stage_.is_sink))
    return damaged("a log of the previous layout does not end where this layout starts");
  if (const TimeRecord* time = last_time(history)) times_.push_back({*time, source.takes_counts});
  return Ok();
}

StatusOr<std::string> FormerState::own_entries(const AggregateState& state, std::string_view payload) const {
  std::string own;
  own.reserve(payload.size());
  while (!payload.empty()) {
    const size_t bytes = state.entry_bytes(payload);
    if (bytes == 0) return damaged("could not read the state in a log of the previous layout");
    const std::string_view key = KeptErrors::is_own(payload) ? "" : aggregate::entry_key(payload);
    if (owner_of(key_group(hash64(key)), stage_.tasks) == stage_.number || key == aggregate::kKeyOfAllTasks ||
        KeptErrors::begins_with_errors(payload))
      own.append(payload.substr(0, bytes));
    payload.remove_prefix(bytes);
  }
  return own;
}

Status FormerState::fold_later() const {
  woken_();
  return absl::UnavailableError("the state of the previous layout is being read");
}

// Sets replay_ once all logs have been read.
Status FormerState::read_logs() {
  for (const Source& source : sources_) {
    RS_RETURN_IF_ERROR(source.log.status());
    RS_RETURN_IF_ERROR((*source.log)->status());
  }
  if (replay_) return Ok();
  if (stage_.member) {
    RS_ASSIGN_OR_RETURN(entries, circuits_->entries_of(stage_));
    replay_.emplace().add_payloads(std::move(entries));
    return Ok();
  }
  if (histories_.size() < sources_.size()) RS_RETURN_IF_ERROR(read_step());
  if (histories_.size() < sources_.size()) return fold_later();
  replay_.emplace().add(histories_);
  histories_.clear();
  return Ok();
}

StatusOr<std::deque<StoredPtr>> FormerState::take_payloads() {
  RS_RETURN_IF_ERROR(read_logs());
  return replay_.value().take_payloads();
}

Status FormerState::fold_into(AggregateState* state) {
  RS_RETURN_IF_ERROR(read_logs());
  if (state == nullptr) return Ok();
  const StateReplay::Filter own = [&](std::string_view payload) { return own_entries(*state, payload); };
  RS_RETURN_IF_ERROR(replay_.value().step(kStepBytes, state, stage_.tasks > 1 ? own : nullptr));
  if (!replay_.value().done()) return fold_later();
  return fill_ ? fill_->fold_into(state) : Ok();
}
}  // namespace rs
