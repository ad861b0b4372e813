#include "engine/log/circuit_log.h"

#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
constexpr size_t kMemberSectionBytes = 500U << 10;
constexpr size_t kDividingStepBytes = 4U << 20;

// The entries in a payload of a circuit, which may stay on disk.
class MemberEntries final : public StoredBytes {
 public:
  MemberEntries(StoredPtr payload, size_t bytes) : StoredBytes(bytes), payload_(std::move(payload)) {}
  StatusOr<std::shared_ptr<const std::string>> read() const override {
    RS_ASSIGN_OR_RETURN(whole, payload_->read());
    return std::make_shared<const std::string>(*whole, whole->size() - size());
  }

 private:
  const StoredPtr payload_;
};
}  // namespace

std::string encode_member_payload(const MemberPayload& payload) {
  std::string bytes;
  put_varint(&bytes, payload.member.value);
  bytes.append(payload.entries);
  return bytes;
}

StatusOr<MemberPayload> decode_member_payload(std::string_view bytes) {
  ByteReader in(bytes);
  const uint64_t member = in.varint();
  if (!in.ok() || member > UINT32_MAX)
    return make_error(ErrorId::kStateDamaged, "a record in the log of a circuit names no operator");
  return MemberPayload{TaskId(static_cast<uint32_t>(member)), in.raw(in.remaining())};
}

StatusOr<bool> member_snapshot_step(TaskId member, AggregateState* state, const AggregateState::Groups& sink) {
  return state->snapshot_step([&](KeyGroup group, std::string_view entries) {
    while (!entries.empty()) {
      const size_t bytes =
          entries.size() <= kMemberSectionBytes ? entries.size() : state->first_entries(entries, kMemberSectionBytes);
      sink(group, encode_member_payload({member, entries.substr(0, bytes)}));
      entries.remove_prefix(bytes);
    }
  });
}

FormerStage stage_with_logs(const Graph& graph, const std::vector<TaskId>& group, Epoch last) {
  const std::optional<TaskId> circuit = group.empty() ? std::nullopt : graph.tasks[group[0].value].circuit;
  if (!circuit) return {.last = last, .logs = group};
  return {.last = last, .logs = {*circuit}, .member = group[0]};
}

StatusOr<std::vector<StoredPtr>> CircuitLogs::entries_of(const FormerStage& stage) {
  RS_CHECK(stage.member && stage.logs.size() == 1, "the stage was a member of a circuit");
  CircuitLog& log = logs_[stage.logs[0]];
  if (log.reader == nullptr)
    log.reader = std::make_unique<FormerState>(FormerStage{stage.last, stage.logs}, store_, reader_, woken_, spool_);
  if (!log.undivided) {
    RS_ASSIGN_OR_RETURN(payloads, log.reader->take_payloads());
    log.undivided = std::move(payloads);
  }
  std::deque<StoredPtr>& undivided = *log.undivided;
  for (size_t bytes = 0; !undivided.empty() && bytes < kDividingStepBytes; undivided.pop_front()) {
    RS_ASSIGN_OR_RETURN(whole, undivided.front()->read());
    if (whole->empty()) continue;
    RS_ASSIGN_OR_RETURN(payload, decode_member_payload(*whole));
    log.entries[payload.member].push_back(std::make_shared<MemberEntries>(undivided.front(), payload.entries.size()));
    bytes += whole->size();
  }
  if (undivided.empty()) return log.entries[*stage.member];
  woken_();
  return absl::UnavailableError("the log of a former circuit is being read");
}
}  // namespace rs
