#include "engine/log/continued_snapshots.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/bytes.h"
#include "base/variants.h"
#include "engine/log/circuit_log.h"

namespace rs {
namespace {
// A payload of a circuit in an earlier layout.
class RenamedPayload final : public StoredBytes {
 public:
  RenamedPayload(StoredPtr payload, std::shared_ptr<const MemberIds> ids)
      : StoredBytes(payload->size()), payload_(std::move(payload)), ids_(std::move(ids)) {}

  StatusOr<std::shared_ptr<const std::string>> read() const override {
    RS_ASSIGN_OR_RETURN(bytes, payload_->read());
    RS_ASSIGN_OR_RETURN(payload, decode_member_payload(*bytes));
    const auto id = ids_->find(payload.member);
    if (id == ids_->end()) return broken(Variant::kMembersNotRenamed) ? bytes : std::make_shared<const std::string>();
    if (id->second == payload.member) return bytes;
    return std::make_shared<const std::string>(encode_member_payload({id->second, payload.entries}));
  }

 private:
  const StoredPtr payload_;
  const std::shared_ptr<const MemberIds> ids_;
};
}  // namespace

std::string encode_continued(const std::optional<MemberIds>& members) {
  std::string body(1, members ? 1 : 0);
  for (const auto& [before, after] : members.value_or(MemberIds())) {
    put_varint(&body, before.value);
    put_varint(&body, after.value);
  }
  return body;
}

bool ContinuedSnapshots::take_section(std::string_view body) {
  ByteReader in(body);
  continues_ = true;
  members_ = in.fixed<uint8_t>() != 0 ? std::optional(MemberIds()) : std::nullopt;
  while (members_ && in.ok() && !in.done()) {
    const TaskId before(static_cast<uint32_t>(in.varint()));
    (*members_)[before] = TaskId(static_cast<uint32_t>(in.varint()));
  }
  return in.ok() && in.done();
}

void ContinuedSnapshots::add(LoggedSnapshot snapshot, TaskHistory* history) {
  if (!std::exchange(continues_, false)) {
    *this = {};
    history->snapshot = std::move(snapshot);
    return;
  }
  LoggedSnapshot earlier = std::move(history->snapshot).value_or(LoggedSnapshot());
  if (earlier.position == 0)
    earlier.position = history->epochs.empty() ? snapshot.position : history->epochs[0].position;
  Epoch last = earlier.record.epoch;
  for (LoggedEpoch& logged : std::exchange(history->epochs, {})) {
    if (logged.record.epoch <= earlier.record.epoch) continue;
    lacks_state_ |= logged.record.epoch != last.next();
    last = logged.record.epoch;
    std::ranges::move(logged.states, std::back_inserter(earlier.groups));
  }
  lacks_state_ |= last != snapshot.record.epoch;
  if (members_) rename_members(&earlier.groups);
  std::ranges::move(snapshot.groups, std::back_inserter(earlier.groups));
  earlier.record = std::move(snapshot.record);
  history->snapshot = std::move(earlier);
}

// Each payload is wrapped only once, however many layouts follow.
void ContinuedSnapshots::rename_members(std::vector<StoredPtr>* groups) {
  const MemberIds& next = members_.value();
  for (const std::shared_ptr<MemberIds>& ids : layouts_) {
    std::erase_if(*ids, [&next](const auto& id) { return !next.contains(id.second); });
    for (auto& [logged, present] : *ids) present = next.at(present);
  }
  layouts_.push_back(std::make_shared<MemberIds>(next));
  for (; renamed_groups_ < groups->size(); ++renamed_groups_) {
    StoredPtr& group = (*groups)[renamed_groups_];
    group = std::make_shared<RenamedPayload>(std::move(group), layouts_.back());
  }
}
}  // namespace rs
