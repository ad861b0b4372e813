#include "sim/streams/stream_clients.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

namespace rs::sim {
namespace {
using AppendOutcome = storage::Appended::Outcome;

Uuid writer_uuid(uint64_t writer) { return derived_uuid(absl::StrCat("writer ", writer)); }
std::string token_of(uint64_t sequence) { return sequence == 0 ? "" : absl::StrCat("token ", sequence); }
}  // namespace

StreamClients::StreamClients(io::SimWorld* world, StreamPort* port, Verdict* verdict)
    : world_(*world),
      port_(*port),
      verdict_(*verdict),
      random_(world->seed, "stream clients"),
      history_(verdict, &world->clock) {}

void StreamClients::begin(const std::string& name, const StreamHabits& habits) {
  habits_ = habits;
  target_ = {.name = name, .id = derived_uuid(name)};
  port_.insist(storage::Create{target_, habits.retention}, [this](const StatusOr<storage::Reply>& reply) {
    if (!reply.ok()) return give_up(Invariant::kReason, "create", reply.status());
    created_ = true;
    reading_ = habits_.readers;
    active_ = habits_.producers + habits_.readers;
    for (uint64_t writer = 0; writer < habits_.writers; ++writer) open_writer(writer);
    for (uint64_t producer = 0; producer < habits_.producers; ++producer) produce(producer, 1);
    for (uint64_t reader = 0; reader < habits_.readers; ++reader) follow(0);
  });
}

std::map<std::string, uint64_t> StreamClients::counts() const {
  std::map<std::string, uint64_t> counts = counts_;
  counts["stream appends"] = history_.appends();
  return counts;
}

void StreamClients::pause_then(std::function<void()> next) {
  port_.later(static_cast<int64_t>(random_.below(habits_.pause_ms * kMillisecond + 1)), std::move(next));
}

void StreamClients::give_up(Invariant invariant, const std::string& who, const Status& why) {
  verdict_.breach(invariant, absl::StrCat(who, ": ", report_of(why).message));
}

std::string StreamClients::random_lines(const std::string& author, uint64_t append) {
  std::string text;
  for (uint64_t line = 0, lines = random_.between(1, habits_.most_lines); line < lines; ++line)
    text += stream_line(author, append, line, random_.below(40));
  return text;
}

void StreamClients::append(const Sent& sent, const Committed& done) {
  send_part(sent, 0, random_.chance(0.2) ? static_cast<uint32_t>(random_.between(2, 4)) : 1, done);
}

void StreamClients::send_part(const Sent& sent, uint32_t part, uint32_t parts, const Committed& done) {
  storage::Append request = sent.request;
  const size_t size = request.text.size(), from = size * part / parts;
  request.text = request.text.substr(from, size * (part + 1) / parts - from);
  request.part = part;
  request.last = part + 1 == parts;
  port_.insist(request, [=, this](const StatusOr<storage::Reply>& reply) {
    if (!reply.ok()) return done(reply.status());
    const auto& answer = std::get<storage::Appended>(*reply);
    if (answer.outcome == AppendOutcome::kStaged) return send_part(sent, part + 1, parts, done);
    if (answer.outcome == AppendOutcome::kRestart) {
      ++counts_["stream appends that began again"];
      return send_part(sent, 0, parts, done);
    }
    history_.acknowledged(answer, sent.request.text, sent.sent_ns);
    done(answer);
  });
}

void StreamClients::open_writer(uint64_t writer) {
  ++active_;
  const uint64_t epoch = ++writers_[writer].epochs, acknowledged = writers_[writer].sequence;
  const storage::OpenWriter open{target_, {writer_uuid(writer), epoch}, absl::StrCat("w", writer)};
  port_.insist(open, [=, this](const StatusOr<storage::Reply>& reply) {
    if (error_id(reply.status()) == ErrorId::kFsFenced && epoch < writers_[writer].epochs) return void(--active_);
    if (!reply.ok()) return give_up(Invariant::kReason, "open", reply.status());
    const auto& state = std::get<storage::WriterState>(*reply);
    if (state.sequence < acknowledged || state.token != token_of(state.sequence))
      return verdict_.breach(Invariant::kAppendStays, absl::StrCat("a writer finds append ", state.sequence, " with ",
                                                                   state.token, " after ", acknowledged));
    writers_[writer].found[epoch] = state.sequence;
    write(writer, epoch, state.sequence + 1);
  });
}

void StreamClients::write(uint64_t writer, uint64_t epoch, uint64_t sequence) {
  if (stopping_) return void(--active_);
  const storage::Append request{.target = target_,
                                .writer = {writer_uuid(writer), epoch},
                                .sequence = sequence,
                                .text = random_lines(absl::StrCat("w", writer), sequence),
                                .token = token_of(sequence)};
  append({request, world_.clock.wall_ns()}, [=, this](const StatusOr<storage::Appended>& answer) {
    if (answer.ok()) return written(writer, epoch, sequence);
    if (error_id(answer.status()) != ErrorId::kFsFenced || epoch == writers_[writer].epochs)
      return give_up(Invariant::kReason, "a writer", answer.status());
    ++counts_["stream writers fenced"];
    --active_;
  });
}

void StreamClients::written(uint64_t writer, uint64_t epoch, uint64_t sequence) {
  WriterState& state = writers_[writer];
  state.sequence = std::max(state.sequence, sequence);
  const auto successor = state.found.upper_bound(epoch);
  if (successor != state.found.end() && successor->second < sequence)
    verdict_.breach(Invariant::kFenced, absl::StrCat("epoch ", epoch, " appends after the next one was opened"));
  if (epoch == state.epochs && random_.chance(0.05))
    pause_then([=, this] { stopping_ ? void() : open_writer(writer); });
  pause_then([=, this] { write(writer, epoch, sequence + 1); });
}

void StreamClients::produce(uint64_t producer, uint64_t number) {
  if (stopping_) return void(--active_);
  const auto next = [=, this] { pause_then([=, this] { produce(producer, number + 1); }); };
  if (!keyed_.empty() && random_.chance(0.2)) return repeat_key(next);
  const std::string author = absl::StrCat("p", producer), name = absl::StrCat(author, " ", number);
  const Sent sent{{.target = target_,
                   .upload = derived_uuid(name),
                   .text = random_lines(author, number),
                   .label = author,
                   .key = random_.coin() ? name : ""},
                  world_.clock.wall_ns()};
  append(sent, [=, this](const StatusOr<storage::Appended>& answer) {
    if (!answer.ok()) return give_up(Invariant::kReason, "a producer", answer.status());
    if (!sent.request.key.empty()) keyed_.push_back({sent.request, sent.sent_ns, *answer});
    next();
  });
}

void StreamClients::repeat_key(const std::function<void()>& next) {
  Sent sent = keyed_[random_.below(keyed_.size())];
  sent.request.upload = derived_uuid(absl::StrCat(random_.next()));
  const bool same_body = random_.chance(0.7);
  if (!same_body) sent.request.text[0] = 'x';
  append(sent, [=, this](const StatusOr<storage::Appended>& answer) {
    const bool right = same_body ? answer.ok() && answer->offset == sent.answer.offset
                                 : error_id(answer.status()) == ErrorId::kStreamKeyReused;
    if (!right) verdict_.breach(Invariant::kAppendOnce, "the key " + sent.request.key + " was forgotten");
    ++counts_["stream keys repeated"];
    next();
  });
}

void StreamClients::stat(const std::function<void(const storage::Info&)>& next) {
  const storage::Stat request{target_, world_.clock.wall_ns() - static_cast<int64_t>(random_.below(3 * kSecond))};
  port_.insist(request, [=, this, end_before = history_.acknowledged_end()](const StatusOr<storage::Reply>& reply) {
    if (!reply.ok()) return give_up(Invariant::kReason, "stat", reply.status());
    history_.check_stat(request, std::get<storage::Info>(*reply), end_before);
    next(std::get<storage::Info>(*reply));
  });
}

void StreamClients::follow(uint64_t offset) {
  if (stopping_ && active_ == reading_)
    return stat([this](const storage::Info& info) { read(info.range.first, UINT64_MAX); });
  if (random_.chance(0.1))
    return stat([=, this](const storage::Info& info) { follow(random_.chance(0.2) ? info.range.first : offset); });
  port_.insist(storage::WatchStream{target_, offset}, [=, this](const StatusOr<storage::Reply>& reply) {
    if (!reply.ok()) return give_up(Invariant::kReason, "watch", reply.status());
    const uint64_t end = std::get<storage::Range>(*reply).end;
    if (end < offset) return verdict_.breach(Invariant::kSeen, "the stream ends before what was read of it");
    pause_then([=, this] { read(offset, end); });
  });
}

// With an `end` of UINT64_MAX, this is the reader's last pass.
void StreamClients::read(uint64_t offset, uint64_t end) {
  if (offset >= end) return follow(offset);
  const storage::Read request{target_, offset, static_cast<uint32_t>(random_.between(1, 8'000))};
  port_.insist(request, [=, this](const StatusOr<storage::Reply>& reply) {
    if (error_id(reply.status()) == ErrorId::kStreamExpired) {
      ++counts_["stream reads overtaken by retention"];
      return stat([=, this](const storage::Info& info) { read(info.range.first, end); });
    }
    if (!reply.ok()) return give_up(Invariant::kAppendStays, "read", reply.status());
    const std::string& text = std::get<storage::Bytes>(*reply).text;
    history_.read(offset, text);
    if (!text.empty()) return read(offset + text.size(), end);
    if (end != UINT64_MAX || offset < history_.acknowledged_end())
      return verdict_.breach(Invariant::kAppendStays, absl::StrCat("a read finds the end at ", offset));
    RS_CHECK(reading_ > 0 && active_ == reading_, "readers end last");
    --reading_;
    --active_;
  });
}
}  // namespace rs::sim
