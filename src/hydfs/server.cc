#include "hydfs/server.h"

#include <algorithm>

#include "base/check.h"

namespace rs::hydfs {
namespace {
constexpr int64_t kBehindNs = 50'000'000;  // H10
constexpr size_t kMostReplies = 1024;      // that one connection leaves lying
constexpr size_t kMostHeldBytes = size_t{64} << 20;
constexpr size_t kRoomBehind = 64;  // spare capacity of a file's bytes: a node appends a few fields and sends them on

bool is_raw(const Ask& ask) {
  if (const auto* look = std::get_if<LookAsk>(&ask.body)) return look->raw;
  const auto* bytes = std::get_if<BytesAsk>(&ask.body);
  return bytes != nullptr && bytes->raw;
}

size_t held_cost(const Ask& ask) { return sizeof(Ask) + std::get<SubmitAsk>(ask.body).head.length; }
}  // namespace

Server::Server(Host* host, io::Network* network, io::Clock* clock) : host_(*host), network_(*network), clock_(*clock) {
  RS_CHECK(!host->answered, "one server for a host");
  host->answered = [this](GroupId group, const Answer& answer) { answered(group, answer); };
}

bool Server::handle(io::NetEvent* event) {
  if (const auto* writable = std::get_if<io::Writable>(event)) {
    if (replies_.count(writable->connection) == 0) return false;
    flush(writable->connection);
    return true;
  }
  if (const auto* closed = std::get_if<io::Closed>(event)) replies_.erase(closed->connection);
  auto* received = std::get_if<io::Received>(event);
  if (received == nullptr || received->frame.type != kAskFrame) return false;
  StatusOr<Ask> ask = decode_ask(std::move(received->frame));
  if (!ask.ok()) return network_.close(received->connection), true;
  const io::ConnectionId connection = received->connection;
  this->ask(*std::move(ask), [this, connection](Reply reply) { send(connection, std::move(reply)); });
  return true;
}

void Server::send(io::ConnectionId connection, Reply reply) {
  const auto waiting = replies_.find(connection);
  if (waiting == replies_.end()) {
    io::Frame frame = io::shareable(encode(reply));
    const Status sent = network_.send(connection, frame);
    if (absl::IsResourceExhausted(sent)) replies_[connection].push_back(std::move(frame));
    return;
  }
  waiting->second.push_back(io::shareable(encode(reply)));
  if (waiting->second.size() <= kMostReplies) return;
  replies_.erase(waiting);  // who asks without listening is not served
  network_.close(connection);
}

void Server::flush(io::ConnectionId connection) {
  auto& waiting = replies_.at(connection);
  while (!waiting.empty()) {
    const Status sent = network_.send(connection, waiting.front());
    if (absl::IsResourceExhausted(sent)) return;
    waiting.pop_front();
  }
  replies_.erase(connection);
}

// Appends that come while the disk is behind wait here, in order, so that nobody sends his bytes again.
void Server::ask(Ask ask, Done done) {
  const bool append = std::holds_alternative<SubmitAsk>(ask.body);
  if (!append || (held_.empty() && !host_.overloaded())) return serve(std::move(ask), std::move(done));
  if (held_bytes_ >= kMostHeldBytes) return done({.id = ask.id, .text = host_.waits_for(ask.group)});
  held_bytes_ += held_cost(ask);
  held_.emplace_back(std::move(ask), std::move(done));
}

void Server::serve(Ask ask, Done done) {
  if (std::holds_alternative<HealthAsk>(ask.body))
    return done({.id = ask.id, .kind = Reply::Kind::kHealth, .text = encode(host_.health())});
  if (std::holds_alternative<ServiceAsk>(ask.body)) return serve_service(std::move(ask), std::move(done));
  Replica* replica = host_.replica(ask.group);
  Reply moved{.id = ask.id};
  moved.text = host_.waits_for(ask.group);
  if (const auto* list = std::get_if<LookAsk>(&ask.body);
      list && list->raw && !list->exact && !host_.can_list(ask.group))
    return done({.id = ask.id, .text = "the node has just started and is waiting for the other replicas"});
  const bool here = replica != nullptr && replica->row().replica != Uuid();
  if (const auto* look = std::get_if<LookAsk>(&ask.body); look && look->raw && here)
    return this->look(ask.group, *look, replica->shown(), {.id = ask.id}, done);
  if (const auto* raw = std::get_if<BytesAsk>(&ask.body); raw && raw->raw && here)
    return bytes(ask.group, *raw, replica->shown(), {.id = ask.id}, done);
  if (!here && is_raw(ask)) {  // it holds nothing of the group, and that is the answer
    Reply nothing{.id = ask.id};
    const auto* look = std::get_if<LookAsk>(&ask.body);
    nothing.kind = look && !look->exact ? Reply::Kind::kFiles : Reply::Kind::kNoFile;
    nothing.size = host_.disk_bytes();
    return done(std::move(nothing));
  }
  if (!here) return done(std::move(moved));
  const RequestId id(++last_);
  if (const auto* submit = std::get_if<SubmitAsk>(&ask.body)) {
    // What is in the log already is answered as ever.
    const std::string full = host_.lacks_room(ask.group, submit->head);
    if (!full.empty() && replica->serves() && replica->table().admit(submit->head).kind == Verdict::Kind::kNew)
      return done({.id = ask.id, .kind = Reply::Kind::kNoSpace, .text = full});
    EntryHead head = submit->head;
    if (head.kind == EntryKind::kStage) idle_uploads_.heard(head.writer);
    if (head.kind == EntryKind::kCommitStage && head.digest == 0) head.digest = replica->table().commit_digest(head);
    const Payload payload = submit->payload;
    std::get<SubmitAsk>(ask.body).payload = nullptr;  // the replica has it
    pending_[id] = {std::move(ask), std::move(done)};
    replica->submit(id, head, payload);
    return host_.touch(pending_[id].ask.group);
  }
  const auto* look = std::get_if<LookAsk>(&ask.body);
  const std::optional<LogIndex> token = look ? look->token : std::get<BytesAsk>(ask.body).token;
  const GroupId group = ask.group;
  pending_[id] = {std::move(ask), std::move(done), token ? clock_.now_ns() + kBehindNs : INT64_MAX};
  replica->read(id, token);
  host_.touch(group);
}

void Server::serve_service(Ask ask, Done done) {
  using Needs = ServiceAsk::Needs;
  const Needs needs = std::get<ServiceAsk>(ask.body).needs;
  const GroupId group = ask.group;
  Replica* replica = host_.replica(group);
  if (!service || (needs != Needs::kAnyNode && (replica == nullptr || !replica->serves())))
    return done({.id = ask.id, .text = host_.waits_for(group)});
  if (needs != Needs::kConfirmedPrimary) return call_service(ask, std::move(done));
  const RequestId id(++last_);
  pending_[id] = {std::move(ask), std::move(done)};
  replica->read(id, std::nullopt);
  host_.touch(group);
}

void Server::call_service(const Ask& ask, Done done) {
  service(ask.group, std::get<ServiceAsk>(ask.body), [id = ask.id, done = std::move(done)](Reply reply) {
    reply.id = id;
    done(std::move(reply));
  });
}

int64_t Server::step() {
  idle_uploads_.abort_due(&host_, clock_.now_ns());
  size_t served = 0;  // what is served reaches the disk's queue only after this step
  while (!held_.empty() && !host_.overloaded() && served < kMaxPayloadBytes) {
    auto [ask, done] = std::move(held_.front());
    held_.pop_front();
    RS_CHECK(held_bytes_ >= held_cost(ask), "what is served was held");
    held_bytes_ -= held_cost(ask);
    served += held_cost(ask);
    serve(std::move(ask), std::move(done));
  }
  int64_t next_ns = INT64_MAX;
  for (auto& [id, pending] : pending_) {
    if (pending.until_ns > clock_.now_ns()) {
      next_ns = std::min(next_ns, pending.until_ns);
      continue;
    }
    pending.until_ns = INT64_MAX;  // the answer is on its way
    host_.replica(pending.ask.group)->give_up_read(id);
    host_.touch(pending.ask.group);
  }
  return next_ns;
}

void Server::answered(GroupId group, const Answer& answer) {
  const auto found = pending_.find(answer.id);
  RS_CHECK(found != pending_.end(), "a request is answered once");
  const Pending pending = std::move(found->second);
  pending_.erase(found);
  Reply reply{.id = pending.ask.id};
  reply.verdict = answer.verdict.kind;
  reply.last = answer.verdict.last;
  reply.offset = answer.verdict.offset;
  reply.index = answer.kind == Answer::Kind::kRead ? answer.commit : answer.index;
  switch (answer.kind) {
    case Answer::Kind::kMoved:
      reply.text = host_.waits_for(group);
      return pending.done(std::move(reply));
    case Answer::Kind::kDone:
      reply.kind = Reply::Kind::kDone;
      reply.size = answer.verdict.appends;
      if (answer.verdict.note.value > 0) return tell_note(group, answer.verdict.note, std::move(reply), pending.done);
      return pending.done(std::move(reply));
    case Answer::Kind::kRefused:
      reply.kind = Reply::Kind::kRefused;
      return pending.done(std::move(reply));
    case Answer::Kind::kRead:
      break;
  }
  // The answer may have waited for the disk: of files that were deleted since nothing is left, and what is shown may be
  // less by now (H10).
  const LogIndex commit = host_.replica(group)->shown();
  if (commit < answer.commit) return pending.done(std::move(reply));
  if (std::holds_alternative<ServiceAsk>(pending.ask.body)) return call_service(pending.ask, pending.done);
  if (const auto* asked = std::get_if<LookAsk>(&pending.ask.body))
    return look(group, *asked, commit, std::move(reply), pending.done);
  bytes(group, std::get<BytesAsk>(pending.ask.body), commit, std::move(reply), pending.done);
}

void Server::look(GroupId group, const LookAsk& look, LogIndex commit, Reply reply, const Done& done) {
  const Table& table = host_.replica(group)->table();
  const auto fact = [&](const FileRow& file) {
    return FileFact{file.id, file.name, file.size_at(commit), file.appends};
  };
  reply.kind = Reply::Kind::kFiles;
  reply.index = commit;
  if (look.raw) reply.size = host_.disk_bytes();
  if (look.exact) {
    const FileRow* file = table.find_name(look.name, commit);
    if (file == nullptr) reply.kind = Reply::Kind::kNoFile;
    if (file != nullptr) reply.files.push_back(fact(*file));
    return done(std::move(reply));
  }
  for (const FileRow* file : table.files_below(look.name, commit)) {
    if (file->name <= look.after) continue;
    reply.more = reply.files.size() == kMaxFacts;
    if (reply.more) break;
    reply.files.push_back(fact(*file));
  }
  done(std::move(reply));
}

// E12: who opens a writer hears with one answer what it appended last, and nobody has come between.
void Server::tell_note(GroupId group, LogIndex index, Reply reply, const Done& done) {
  const uint32_t note = host_.replica(group)->log().at(index).note;
  host_.load(group, index, [note, done, reply = std::move(reply)](const StatusOr<Payload>& read) mutable {
    const bool there = read.ok() && *read != nullptr && (*read)->size() >= note;
    if (there) reply.text = (*read)->substr((*read)->size() - note);
    if (!there) reply.kind = Reply::Kind::kFailed;  // it is asked again, and mended meanwhile (H7)
    done(std::move(reply));
  });
}

void Server::bytes(GroupId group, const BytesAsk& ask, LogIndex commit, Reply reply, const Done& done) {
  const FileRow* file = host_.replica(group)->table().find(ask.file);
  reply.index = commit;
  if (file == nullptr || !file->exists(commit)) {
    reply.kind = Reply::Kind::kNoFile;
    return done(std::move(reply));
  }
  const auto gather = std::make_shared<Gather>(Gather{std::move(reply), done});
  gather->reply.kind = Reply::Kind::kBytes;
  gather->reply.size = file->size_at(commit);
  const uint64_t end = std::min(gather->reply.size, ask.offset + ask.length);
  gather->length = end > ask.offset ? end - ask.offset : 0;
  const auto behind = [](uint64_t offset, const Extent& extent) { return offset < extent.offset + extent.length; };
  auto extent = std::upper_bound(file->extents.begin(), file->extents.end(), ask.offset, behind);
  std::vector<LogIndex> wanted;
  if (gather->length > 0) gather->skip = ask.offset - extent->offset;
  for (; gather->length > 0 && extent != file->extents.end() && extent->offset < end; ++extent)
    wanted.push_back(extent->index), gather->lengths.push_back(extent->length);
  gather->pieces.resize(wanted.size());
  gather->missing = wanted.size() + 1;  // and one for this function itself
  for (size_t i = 0; i < wanted.size(); ++i) {
    host_.load(group, wanted[i], [this, gather, i](const StatusOr<Payload>& read) {
      gather->failed |= !read.ok() || *read == nullptr;
      if (read.ok()) gather->pieces[i] = *read;
      if (--gather->missing == 0) finish(gather);
    });
  }
  if (--gather->missing == 0) finish(gather);
}

void Server::finish(const std::shared_ptr<Gather>& gather) {
  Reply& reply = gather->reply;
  if (gather->failed) {
    reply.kind = Reply::Kind::kFailed;
    return gather->done(std::move(reply));
  }
  reply.text.reserve(gather->length + kRoomBehind);
  for (size_t i = 0; i < gather->pieces.size(); ++i) {
    const std::string_view piece = std::string_view(*gather->pieces[i]).substr(0, gather->lengths[i]);  // no note
    const std::string_view part = piece.substr(std::exchange(gather->skip, 0));
    reply.text.append(part.substr(0, gather->length - reply.text.size()));
  }
  RS_CHECK(reply.text.size() == gather->length, "extents cover the file");
  gather->done(std::move(reply));
}
}  // namespace rs::hydfs
