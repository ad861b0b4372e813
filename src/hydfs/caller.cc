#include "hydfs/caller.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::hydfs {
namespace {
constexpr int64_t kFirstPauseNs = 2'000'000, kLongestPauseNs = 50'000'000;
constexpr int64_t kGoneNs = 100'000'000;
constexpr int64_t kFullNs = 500'000'000;      // until a full disk is tried again, with all bytes of the append
constexpr int64_t kAnswerNs = 2'000'000'000;  // until an unanswered question is asked again, and longer each time
constexpr int64_t kCommandPatienceNs = 60'000'000'000;
}  // namespace

CallId Caller::call(Ask ask, const CallOptions& options, Done done) {
  RS_CHECK(done && options.patience_ns > 0, "somebody waits, for some time");
  const CallId id(++last_);
  Call& call = calls_[id];
  call.ask = std::move(ask);
  call.ask.id = id.value;
  call.options = options;
  call.done = std::move(done);
  call.until_ns = clock_.now_ns() + options.patience_ns;
  call.due_ns = clock_.now_ns();
  due_.emplace(call.due_ns, id);
  return id;
}

void Caller::cancel(CallId id) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  leave_queue(id, found->second);
  due_.erase({found->second.due_ns, id});
  calls_.erase(found);
}

void Caller::leave_queue(CallId id, const Call& call) {
  const auto queue = call.asked_node ? queues_.find(*call.asked_node) : queues_.end();
  if (queue != queues_.end() && queue->second.erase(id) > 0 && queue->second.empty()) queues_.erase(queue);
}

// kResourceExhausted: it stands in the queue of the node.
Status Caller::send(CallId id, const Call& call, const Uuid& node) {
  const auto queue = queues_.find(node);
  Status sent = absl::ResourceExhaustedError("earlier requests are queued");
  if (queue == queues_.end() || id < *queue->second.begin()) sent = host_.links().send(node, encode(call.ask));
  if (absl::IsResourceExhausted(sent)) queues_[node].insert(id);
  return sent;
}

void Caller::again(CallId id, Call* call, int64_t pause_ns) {
  due_.erase({call->due_ns, id});
  call->due_ns = std::min(clock_.now_ns() + pause_ns, call->until_ns);
  due_.emplace(call->due_ns, id);
}

void Caller::finish(CallId id, StatusOr<Reply> reply) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  const Done done = std::move(found->second.done);
  cancel(id);
  done(std::move(reply));
}

int64_t Caller::step() {
  look_for_news();
  while (!due_.empty() && due_.begin()->first <= clock_.now_ns()) {
    const CallId id = due_.begin()->second;
    Call& call = calls_.at(id);
    if (clock_.now_ns() >= call.until_ns) {
      finish(id, gave_up(call));
      continue;
    }
    attempt(id, &call);
  }
  return due_ns();
}

// Who waits for a group's first view, asked a primary that is none any more, or one whose node is gone, asks again.
void Caller::look_for_news() {
  for (auto& [id, call] : calls_) {
    const ViewNumber view = host_.authority().record(call.ask.group).view;
    const bool moved = !call.options.node && view != call.asked_view;
    const bool lost = call.asked && call.asked_node && *call.asked_node != host_.options().node &&
                      !host_.links().up(*call.asked_node);
    if (!moved && !lost) continue;
    call.asked = false;
    if (moved) call.asked_view = view, call.pause_ns = 0;  // its primary will be ready soon
    again(id, &call, moved ? 0 : kLongestPauseNs);
  }
}

void Caller::attempt(CallId id, Call* call) {
  call->pause_ns = std::clamp(call->pause_ns * 2, kFirstPauseNs, kLongestPauseNs);
  again(id, call, call->pause_ns);
  // Only an operator can mend a wrong store, so a command is told at once. A job waits.
  if (needs_meta(*call) && call->options.patience_ns <= kCommandPatienceNs &&
      error_id(host_.meta_health()) == ErrorId::kMetaRefused)
    return finish(id, gave_up(*call));
  if (!host_.authority().ready()) return;
  const ViewRecord& record = host_.authority().record(call->ask.group);
  if (record.view.value == 0 && !call->options.node) return attempt_unfounded(id, call);
  if (!call->options.node && is_lost(call->ask.group)) return finish(id, gave_up(*call));
  const Uuid node = call->options.node.value_or(record.primary);
  leave_queue(id, *call);
  call->asked_view = record.view;
  call->asked_node = node;
  if (node == host_.options().node) {
    call->asked = true;
    ++call->sent;
    again(id, call, kAnswerNs * call->sent);
    return server_.ask(call->ask, [this, id](Reply reply) { hear(id, std::move(reply)); });
  }
  const Status sent = send(id, *call, node);
  const int64_t since = host_.links().unreachable_since_ns(node);
  const bool gone = !sent.ok() && since != INT64_MAX && clock_.now_ns() - since >= kGoneNs;
  if (gone && call->options.node) {  // nobody else can answer
    call->waits_for = "the node is unreachable";
    return finish(id, gave_up(*call));
  }
  call->asked = sent.ok();
  if (sent.ok()) ++call->sent, again(id, call, kAnswerNs * call->sent);
}

// A group without a record has no files; but the record may be so new that this node has not heard of it.
void Caller::attempt_unfounded(CallId id, Call* call) {
  if (std::holds_alternative<SubmitAsk>(call->ask.body)) return host_.found_group(call->ask.group);
  again(id, call, kAnswerNs);
  host_.confirm_unfounded([this, id](bool true_still) {
    const auto found = calls_.find(id);
    if (found == calls_.end()) return;
    // Who asked while another question was under way is answered by what was known later than his.
    const bool founded = host_.authority().record(found->second.ask.group).view.value > 0;
    if (!true_still || founded) return again(id, &found->second, kFirstPauseNs);
    Reply none{.id = id.value};
    const auto* look = std::get_if<LookAsk>(&found->second.ask.body);
    none.kind = look && !look->exact ? Reply::Kind::kFiles : Reply::Kind::kNoFile;
    finish(id, std::move(none));
  });
}

bool Caller::handle(const io::NetEvent& event) {
  if (const auto* writable = std::get_if<io::Writable>(&event)) {
    const std::optional<Uuid> node = host_.links().node_of(writable->connection);
    const auto queue = node ? queues_.find(*node) : queues_.end();
    if (queue != queues_.end())
      for (const CallId id : queue->second) again(id, &calls_.at(id), 0);
    return false;  // the host has something to send too
  }
  const auto* received = std::get_if<io::Received>(&event);
  if (received == nullptr || received->frame.type != kReplyFrame) return false;
  StatusOr<Reply> reply = decode_reply(received->frame);
  if (!host_.links().node_of(received->connection) || !reply.ok()) return network_.close(received->connection), true;
  const CallId id(reply->id);
  hear(id, *std::move(reply));
  return true;
}

void Caller::hear(CallId id, Reply reply) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;  // it was answered before, or nobody waits any more
  Call& call = found->second;
  const bool gap = reply.kind == Reply::Kind::kRefused && reply.verdict == Verdict::Kind::kGap;
  call.full = reply.kind == Reply::Kind::kNoSpace;
  if (call.full || (reply.kind == Reply::Kind::kMoved && reply.index.value == 0)) ++call.refused;
  RS_CHECK(call.refused <= call.sent, "a try has one answer");
  if (call.full) {
    call.waits_for = reply.text;
    call.asked = false;
    return call.options.waits_for_room || !call.no_room() ? again(id, &call, kFullNs) : finish(id, gave_up(call));
  }
  if (reply.kind == Reply::Kind::kMoved || reply.kind == Reply::Kind::kFailed || gap) {
    if (!reply.text.empty()) call.waits_for = reply.text;
    call.asked = false;
    return again(id, &call, call.pause_ns);
  }
  finish(id, std::move(reply));
}

std::string Caller::waits_for(const Call& call) const {
  if (!call.waits_for.empty()) return call.waits_for;
  if (!host_.authority().ready()) return "waiting for the meta store";
  const ViewRecord& record = host_.authority().record(call.ask.group);
  const size_t n = host_.copies();
  if (record.view.value == 0 && !call.options.node)
    return absl::StrCat("waiting for nodes: ", host_.registered_nodes(), " of at least ", std::min<size_t>(n, 2),
                        " are registered");
  const size_t alive = record.members.size() - absent(record).size();
  if (call.options.node || alive == record.members.size())
    return absl::StrCat(host_.name_of(call.options.node.value_or(record.primary)), " is not responding");
  return absl::StrCat("waiting for a replica: ", alive, " of ", n, " replicas alive");
}

std::vector<std::string> Caller::absent(const ViewRecord& record) const {
  const std::vector<Uuid> living = host_.living();
  std::vector<std::string> names;
  for (const Member& member : record.members)
    if (std::find(living.begin(), living.end(), member.node) == living.end())
      names.push_back(host_.name_of(member.node));
  return names;
}

// All its replicas are known lost (H2), and that is for good.
bool Caller::is_lost(GroupId group) const {
  const ViewRecord& record = host_.authority().record(group);
  const std::map<Uuid, Uuid> registered = host_.authority().registered(group);
  return record.view.value > 0 && std::all_of(record.members.begin(), record.members.end(), [&](const Member& member) {
           const auto now = registered.find(member.node);
           return now != registered.end() && now->second != member.replica;
         });
}

// True if only the meta store can tell whom to ask.
bool Caller::needs_meta(const Call& call) const {
  return !host_.authority().ready() || (!call.options.node && host_.authority().record(call.ask.group).view.value == 0);
}

Status Caller::gave_up(const Call& call) const {
  const GroupId group = call.ask.group;
  const ViewRecord& record = host_.authority().record(group);
  const std::string where = absl::StrCat("placement group ", group.value);
  if (call.no_room())
    return make_error(
        ErrorId::kFsNoSpace, absl::StrCat("NO_SPACE: ", call.waits_for),
        {{"where", where}, {"next", "remove files with `rainstorm fs rm`, or free disk space on that node"}});
  if (is_lost(group))
    return make_error(ErrorId::kReplicasLost, absl::StrCat("all replicas of ", where, " are lost"), {{"where", where}});
  // Without the store no member can be replaced, so it is the first thing to mend.
  Status meta = host_.meta_health();
  const bool lacks_nodes = std::holds_alternative<SubmitAsk>(call.ask.body) &&
                           host_.registered_nodes() < std::min<size_t>(host_.copies(), 2);
  if (meta.ok() && needs_meta(call) && !lacks_nodes)
    meta = absl::UnavailableError("the meta store did not respond in time");
  if (!meta.ok() && (needs_meta(call) || !call.options.node)) {
    if (error_id(meta) && call.sent == 0) return meta;
    return make_error(ErrorId::kMetaAway, std::string(meta.message()),
                      {{"where", where},
                       {"waits for", "the meta store"},
                       {"next", "run `rainstorm status` to locate the meta store"}});
  }
  const std::vector<std::string> missing = absent(record);
  const bool few = record.members.size() - missing.size() < std::min<size_t>(host_.copies(), 2);
  const ErrorId id = few ? ErrorId::kNoQuorum : ErrorId::kFsTimedOut;
  std::string what = "more nodes";
  if (few && !missing.empty())
    what = absl::StrJoin(missing, ", ");
  else if (call.asked_node)
    what = host_.name_of(*call.asked_node);
  return make_error(
      id, waits_for(call),
      {{"where", where}, {"waits for", what}, {"next", "run `rainstorm status` to see which nodes are down"}});
}
}  // namespace rs::hydfs
