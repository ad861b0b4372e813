#include "hydfs/writer.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "hydfs/name.h"

namespace rs::hydfs {
Status missing(const std::string& name) {
  if (name.starts_with("hydfs:"))
    return make_error(ErrorId::kFileMissing, "there is no file " + name,
                      {{"name", name}, {"next", "omit the prefix hydfs:, which is used only in pipelines"}});
  return make_error(ErrorId::kFileMissing, "there is no file " + name, {{"name", name}});
}

Status refusal(Verdict::Kind verdict, const std::string& name) {
  using Kind = Verdict::Kind;
  switch (verdict) {
    case Kind::kExists:
      return make_error(ErrorId::kFileExists, absl::StrCat(name, " exists already"), {{"name", name}});
    case Kind::kMissing:
      return missing(name);
    case Kind::kFenced:
      return make_error(ErrorId::kFsFenced, absl::StrCat("a newer writer has taken over ", name), {{"name", name}});
    case Kind::kUnknownWriter:
    case Kind::kOldSequence:
    case Kind::kGap:
      return make_error(ErrorId::kFsUnknownOutcome,
                        absl::StrCat("the session that appends to ", name, " is no longer valid"), {{"name", name}});
    case Kind::kNew:
    case Kind::kRepeat:
      break;
  }
  RS_CHECK(false, "what was done is no refusal");
}

namespace {
// The entry with which an append happens or does not.
bool decides(EntryKind kind) {
  return kind == EntryKind::kCreate || kind == EntryKind::kAppend || kind == EntryKind::kCommitStage;
}

Status unknown(const std::string& name, const Status& why) {
  if (error_id(why) == ErrorId::kFsNoSpace || error_id(why) == ErrorId::kMetaRefused) return why;  // it was refused
  return make_error(ErrorId::kFsUnknownOutcome,
                    absl::StrCat("could not determine whether ", name, " was written: ", report_of(why).message),
                    {{"name", name}});
}
}  // namespace

Writer::Writer(Caller* caller, WriterOptions options, std::function<void()> moved)
    : caller_(*caller),
      options_(std::move(options)),
      group_(group_of(options_.name)),
      moved_(std::move(moved)),
      epoch_(options_.epoch) {
  RS_CHECK(options_.file != Uuid() && options_.writer != Uuid() && moved_, "somebody writes to some file");
}

Writer::~Writer() {
  for (const auto& [id, sequence] : calls_) caller_.cancel(id);
}

void Writer::give_up() {
  RS_CHECK(options_.owner == kOfClient, "a job's session is ended with the job");
  if (!std::exchange(staged_, false)) return;
  EntryHead end = abort_of(options_.file, options_.writer, options_.creates ? options_.name : "");
  caller_.call({0, group_, SubmitAsk{std::move(end), nullptr}}, {}, [](const auto&) {});
}

void Writer::keep_alive() {
  RS_CHECK(options_.owner == kOfClient, "a job's session is never idle");
  if (!staged_ || !status_.ok()) return;
  caller_.call({0, group_, SubmitAsk{keepalive_of(options_.file, options_.writer), nullptr}}, {}, [](const auto&) {});
}

// An append never opens its session again: if that has expired, the append would be taken for a new one.
void Writer::resume(uint32_t parts) {
  RS_CHECK(session_ == Session::kNone && options_.owner == kOfClient, "an upload is resumed before all else");
  if (!options_.creates || parts > 0) session_ = Session::kOpen;
  parts_ = parts;
  staged_ = parts > 0;
}

EntryHead Writer::head(EntryKind kind) const {
  EntryHead head;
  head.kind = kind;
  head.file = options_.file;
  const bool names = kind != EntryKind::kAppend && kind != EntryKind::kStage;
  if (names && options_.creates) head.name = options_.name;
  if (kind == EntryKind::kCreate) return head;
  head.writer = options_.writer;
  head.epoch = epoch_;
  if (kind != EntryKind::kOpenWriter) head.sequence = last_.next();
  return head;
}

void Writer::open(std::function<void(const StatusOr<Opened>&)> done) {
  RS_CHECK(!options_.creates, "a session that creates opens when it must");
  const auto opened = [this, done](const StatusOr<Reply>& reply) {
    if (!reply.ok()) return done(reply.status());
    last_ = reply->last;
    done(Opened{reply->last, reply->text, reply->index});
  };
  if (!options_.ensures) return begin(opened);
  EntryHead empty = head(EntryKind::kCreate);  // the same create again changes nothing
  empty.name = options_.name;
  empty.digest = hash64("");
  send({std::move(empty), std::string(), [this, done, opened](const StatusOr<Reply>& reply) {
          if (!reply.ok()) return done(reply.status());
          begin(opened);
        }});
}

void Writer::append(Pieces bytes, std::string note, Done done) {
  for (Pieces::value_type& piece : bytes) add(std::move(piece));
  if (waiting_.empty() || waiting_.back().done) waiting_.emplace_back();
  waiting_.back().note = std::move(note);
  waiting_.back().done = std::move(done);
  pump();
}

void Writer::add(Pieces::value_type bytes) {
  RS_CHECK(bytes != nullptr, "something is added");
  if (waiting_.empty() || waiting_.back().done) waiting_.emplace_back();
  waiting_.back().bytes.push_back(std::move(bytes));
  pump();
}

void Writer::drop() {
  RS_CHECK(options_.owner == kOfJob, "a client's session is given up");
  if (waiting_.empty() || waiting_.back().done) return;
  waiting_.pop_back();
  if (!waiting_.empty()) return;  // it had not begun
  piece_ = taken_ = 0;
  whole_ = nullptr;
  buffer_.clear();
  digests_.clear();
  if (std::exchange(parts_, 0) == 0) return;
  renews_ = true;
  renew();
}

// An entry of the old epoch that came behind the new one would be refused, and end the session.
void Writer::renew() {
  if (!renews_ || !calls_.empty() || !status_.ok()) return;
  renews_ = false;
  session_ = Session::kNone;
  epoch_ = epoch_.next();
  begin([](const StatusOr<Reply>&) {});
}

void Writer::pump() {
  while (!waiting_.empty() && room() > 0) {
    if (piece_ == waiting_.front().bytes.size()) {
      if (!waiting_.front().done) break;
      const Whole whole = std::move(waiting_.front());
      waiting_.pop_front();
      piece_ = 0;
      commit(whole.note, whole.done);
      continue;
    }
    Pieces::value_type& piece = waiting_.front().bytes[piece_];
    if (taken_ == 0 && waiting_bytes() % kMaxPayloadBytes == 0 && piece->size() == kMaxPayloadBytes) {
      write(std::exchange(piece, nullptr));  // it fills an entry alone, which shares its bytes
      ++piece_;
      continue;
    }
    const std::string_view rest = std::string_view(*piece).substr(taken_);
    const std::string_view part = rest.substr(0, room());
    copy(part);
    taken_ += part.size();
    if (part.size() < rest.size()) continue;
    piece = nullptr;
    ++piece_;
    taken_ = 0;
  }
  if (status_.ok()) return;
  for (const Whole& whole : std::exchange(waiting_, {}))
    if (whole.done) whole.done(status_);
}

// H8: the first entry follows the answer, so that no OPEN_WRITER is repeated behind an append.
void Writer::begin(Answered answered) {
  RS_CHECK(session_ == Session::kNone, "a session is opened once");
  session_ = Session::kOpening;
  EntryHead open = head(EntryKind::kOpenWriter);
  open.part = options_.owner;
  open.digest = hash64("");
  send({std::move(open), std::string(), [this, answered = std::move(answered)](const StatusOr<Reply>& reply) {
          session_ = Session::kOpen;
          answered(reply);
          for (Entry& entry : std::exchange(held_, {})) {
            if (reply.ok())
              send(std::move(entry));
            else
              entry.answered(reply.status());
          }
        }});
}

size_t Writer::room() const {
  const bool ready = session_ == Session::kOpen || (session_ == Session::kNone && options_.creates);
  const bool ahead = !calls_.empty() && last_.value >= calls_.begin()->second.value + kMostAhead;
  if (!status_.ok() || !ready || renews_ || ahead || calls_.size() >= kMostEntries) return 0;
  const size_t left = kMaxPayloadBytes - waiting_bytes();
  return left > 0 ? left : kMaxPayloadBytes;
}

void Writer::write(const Payload& bytes) {
  RS_CHECK(bytes->size() <= room(), "no more than there is room for");
  if (bytes->empty()) return;
  if (waiting_bytes() == kMaxPayloadBytes) stage(0);
  if (waiting_bytes() > 0) return copy(*bytes);
  whole_ = bytes;
}

void Writer::copy(std::string_view bytes) {
  if (bytes.empty()) return;
  if (waiting_bytes() == kMaxPayloadBytes) stage(0);
  buffer_.append(*std::exchange(whole_, nullptr)).append(bytes);
}

Payload Writer::take() { return whole_ != nullptr ? std::exchange(whole_, nullptr) : std::exchange(buffer_, {}); }

void Writer::commit(std::string_view note, Done done) {
  RS_CHECK(note.size() <= kMaxPayloadBytes, "a note fits into an entry");
  RS_CHECK(!options_.creates || (note.empty() && last_ == Sequence()), "a session that creates makes one append");
  if (!status_.ok()) return done(status_);
  if (waiting_bytes() + note.size() > kMaxPayloadBytes) stage(0);
  copy(note);
  if (parts_ > 0 && waiting_bytes() > 0) stage(note.size());
  const EntryKind whole = options_.creates ? EntryKind::kCreate : EntryKind::kAppend;
  EntryHead last = head(parts_ > 0 ? EntryKind::kCommitStage : whole);
  last.part = std::exchange(parts_, 0);
  last.note = static_cast<uint32_t>(last.part > 0 ? 0 : note.size());
  Payload bytes = take();
  last.digest = hash64(last.part > 0 ? digests_ : *bytes);
  if (digests_.size() < last.part * sizeof(uint64_t)) last.digest = 0;  // It was resumed: the primary fills it in.
  digests_.clear();
  last_ = last_.next();
  submit({std::move(last), std::move(bytes), [this, done = std::move(done)](const StatusOr<Reply>& reply) {
            if (!reply.ok()) return done(reply.status());
            staged_ = false;
            done(Written{reply->offset, reply->index, reply->size});
          }});
}

// H17. The session is open before the first part, or it could be taken for a stranger's.
void Writer::stage(size_t note) {
  if (session_ == Session::kNone) begin([](const StatusOr<Reply>&) {});
  staged_ = true;
  EntryHead part = head(EntryKind::kStage);
  part.part = parts_++;
  part.note = static_cast<uint32_t>(note);
  Payload bytes = take();
  part.digest = hash64(*bytes);
  put_fixed(&digests_, part.digest);
  submit({std::move(part), std::move(bytes), [](const StatusOr<Reply>&) {}});
}

void Writer::submit(Entry entry) {
  if (session_ == Session::kOpening) return held_.push_back(std::move(entry));
  send(std::move(entry));
}

void Writer::send(Entry entry) {
  SubmitAsk ask;
  ask.head = std::move(entry.head);
  ask.head.length = static_cast<uint32_t>(entry.payload->size());
  ask.payload = std::move(entry.payload);
  const EntryKind kind = ask.head.kind;
  const Sequence sequence = ask.head.sequence;
  const uint32_t bytes = ask.head.length - ask.head.note;
  const auto id = std::make_shared<CallId>();  // shared: it is known after the callback was made
  *id = caller_.call({0, group_, std::move(ask)}, {options_.patience_ns, std::nullopt, options_.waits_for_room},
                     [this, id, kind, bytes, answered = std::move(entry.answered)](StatusOr<Reply> reply) {
                       calls_.erase(*id);
                       if (reply.ok() && reply->kind == Reply::Kind::kRefused)
                         reply = refusal(reply->verdict, options_.name);
                       else if (!reply.ok() && decides(kind))
                         reply = unknown(options_.name, reply.status());
                       if (reply.ok()) safe_bytes_ += bytes;
                       if (status_.ok()) status_ = reply.status();
                       answered(reply);
                       renew();
                       pump();
                       moved_();  // may end this writer
                     });
  calls_[*id] = sequence;
}
}  // namespace rs::hydfs
