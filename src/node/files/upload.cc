// Create and append: a writer's session (hydfs/writer.h) behind the interface of the API.
#include <optional>

#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "hydfs/name.h"
#include "hydfs/placement.h"
#include "hydfs/ticket.h"
#include "node/files/deps.h"

namespace rs::files {
namespace {
constexpr int64_t kShowMs = 200;  // How long an upload that is committed waits for the members to show it.

StatusOr<hydfs::Ticket> ticket_of(const std::string& text, const std::string& name) {
  RS_RETURN_IF_ERROR(hydfs::check_name(name));
  if (const auto ticket = hydfs::parse_ticket(text, name)) return *ticket;
  return make_error(ErrorId::kApiRequest, "invalid ticket for an upload to " + name,
                    {{"next", "copy the name and the ticket exactly as they were shown"}});
}

class Upload final : public FileUpload {
 public:
  Upload(const Deps& deps, const UploadOrder& order)
      : deps_(deps), order_(order), calls_(deps, order.patience_ms), member_calls_(deps, kShowMs) {
    const bool fresh = order.ticket.empty() || broken(Variant::kHydfsResumedAnew);
    if (const Status begun = fresh ? begin() : resume(); !begun.ok()) fail(begun);
  }

  const UploadState& state() override {
    if (writer_) state_.safe_bytes = writer_->safe_bytes();
    return state_;
  }
  size_t room() override { return state_.phase == UploadState::Phase::kWriting ? writer_->room() : 0; }
  void write(const SharedBytes& bytes) override {
    writer_->write(bytes);
    state_.taken_bytes += bytes->size();
    deps_.news();
  }
  void commit() override {
    RS_CHECK(state_.phase == UploadState::Phase::kWriting, "a commit ends the writing");
    state_.phase = UploadState::Phase::kCommitting;
    writer_->commit("", [this](const StatusOr<hydfs::Written>& written) {
      if (!written.ok()) return fail(written.status());
      finished(*written);
    });
    deps_.news();
  }
  void keep_alive() override {
    if (!writer_ || deps_.clock.now_ns() - kept_alive_ns_ < hydfs::kUploadKeepaliveNs) return;
    kept_alive_ns_ = deps_.clock.now_ns();
    writer_->keep_alive();
    deps_.news();
  }
  void abort() override {
    if (writer_) writer_->give_up();
    deps_.news();
  }

 private:
  bool creates() const { return order_.kind == UploadOrder::Kind::kCreate; }

  void fail(const Status& why) {
    if (state_.phase == UploadState::Phase::kFailed || state_.phase == UploadState::Phase::kDone) return;
    state_.phase = UploadState::Phase::kFailed;
    state_.failure = why;
    deps_.news();
  }

  Status begin() {
    RS_RETURN_IF_ERROR(hydfs::check_name(order_.name));
    calls_.look_up(order_.name, [this](const StatusOr<hydfs::Reply>& reply) { opened(reply); });
    return Ok();
  }

  Status resume() {
    RS_ASSIGN_OR_RETURN(ticket, ticket_of(order_.ticket, order_.name));
    const uint64_t parts = order_.from / hydfs::kMaxPayloadBytes;
    if (ticket.creates != creates() || order_.from % hydfs::kMaxPayloadBytes != 0 || parts > INT32_MAX)
      return make_error(ErrorId::kApiRequest,
                        "an upload must be resumed with the same operation, at a multiple of 1 MiB");
    make_writer(ticket);
    writer_->resume(static_cast<uint32_t>(parts));
    begin_writing();
    return Ok();
  }

  void make_writer(const hydfs::Ticket& ticket) {
    RS_CHECK(!writer_, "an upload has one session");
    ticket_ = ticket;
    hydfs::WriterOptions options{
        .name = order_.name, .file = ticket.file, .writer = ticket.writer, .creates = creates()};
    options.patience_ns = order_.patience_ms * 1'000'000;
    options.waits_for_room = false;
    writer_.emplace(&deps_.fs.caller(), std::move(options), [this] { moved(); });
  }

  void opened(const StatusOr<hydfs::Reply>& reply) {
    if (!reply.ok()) return fail(reply.status());
    const bool there = reply->kind == hydfs::Reply::Kind::kFiles;
    if (creates() && there) return fail(refusal(hydfs::Verdict::Kind::kExists, order_.name));
    if (!creates() && !there) return fail(missing(order_.name));
    const Uuid file = there ? reply->files.front().id : random_uuid(deps_.random.next(), deps_.random.next());
    make_writer({creates(), file, random_uuid(deps_.random.next(), deps_.random.next())});
    if (creates()) return begin_writing();
    writer_->open([this](const StatusOr<hydfs::Opened>& session) {
      if (session.ok()) begin_writing();
    });
  }
  void begin_writing() {
    state_.phase = UploadState::Phase::kWriting;
    state_.ticket = hydfs::ticket_text(ticket_, order_.name);
    if (order_.ticket.empty()) state_.primary = replica_of(deps_, primary()).node;
  }
  // Of the file's group, or who will be the first one.
  Uuid primary() const {
    const hydfs::GroupId group = hydfs::group_of(order_.name);
    const hydfs::ViewRecord& record = deps_.fs.host().authority().record(group);
    return record.view.value > 0 ? record.primary : hydfs::successors(group, deps_.fs.host().living()).front();
  }

  // A failure of the session is the upload's, until its last entry is under way: then that one's answer counts, unless
  // a part of it found no room.
  void moved() {
    const bool before = state_.phase == UploadState::Phase::kOpening || state_.phase == UploadState::Phase::kWriting;
    const bool full = error_id(writer_->status()) == ErrorId::kFsNoSpace;
    if ((before || full) && !writer_->status().ok()) return fail(writer_->status());
    deps_.news();
  }

  std::vector<Uuid> members() const {
    const hydfs::GroupId group = hydfs::group_of(order_.name);
    std::vector<Uuid> nodes;
    for (const hydfs::Member& member : deps_.fs.host().authority().record(group).members) nodes.push_back(member.node);
    return hydfs::successors(group, std::move(nodes));
  }

  // All members hold the bytes (H5), but show them only when they have heard of the commit. A short wait for that lets
  // the client's next look at a single replica find them. No other node is asked: one that stands still would delay
  // every upload of the cluster.
  void finished(const hydfs::Written& written) {
    state_.offset = written.offset;
    const uint64_t size = written.offset + order_.from + state_.taken_bytes;
    state_.file = info_of({ticket_.file, order_.name, size, std::max<uint64_t>(written.appends, 1)});
    const hydfs::LookAsk look{order_.name, true, "", written.index, false};
    for (const Uuid& node : members())
      member_calls_.call_node(node, {0, hydfs::group_of(order_.name), look},
                              [this](const auto&) { report_when_shown(); });
    report_when_shown();
  }
  void report_when_shown() {
    if (member_calls_.open() > 0) return;
    RS_CHECK(state_.file.replicas.empty(), "an upload is reported once");
    for (const Uuid& node : members()) {
      state_.file.replicas.push_back(replica_of(deps_, node));
      state_.file.replicas.back().bytes = state_.file.size;
    }
    state_.phase = UploadState::Phase::kDone;
    state_.failure = Ok();  // A part may have found no room here, while another node got the upload through.
  }

  const Deps& deps_;
  const UploadOrder order_;
  Calls calls_, member_calls_;
  hydfs::Ticket ticket_;
  std::optional<hydfs::Writer> writer_;
  int64_t kept_alive_ns_ = 0;
  UploadState state_;
};

// H18: whichever comes first in the group's log decides, the upload's last entry or its abort.
class Settle final : public FileOperation {
 public:
  Settle(const Deps& deps, const FileOrder& order)
      : name_(order.name), ticket_(ticket_of(order.ticket, order.name)), calls_(deps, order.patience_ms) {
    if (ticket_.ok())
      propose();
    else
      outcome_ = ticket_.status();
  }
  FileStep next() override {
    return outcome_ ? FileStep{.kind = FileStep::Kind::kEnd, .status = *outcome_} : FileStep{};
  }

 private:
  using Kind = hydfs::Verdict::Kind;

  // Only a repeat proves the abort: a primary of a release without H18 takes it for a plain EXPIRE, and accepts it even
  // behind the append.
  void propose() {
    RS_CHECK(!outcome_, "an outcome is final");
    hydfs::EntryHead abort = hydfs::abort_of(ticket_->file, ticket_->writer, ticket_->creates ? name_ : "");
    calls_.call({0, hydfs::group_of(name_), hydfs::SubmitAsk{std::move(abort), nullptr}},
                [this](const StatusOr<hydfs::Reply>& reply) {
                  const bool logged = reply.ok() && reply->verdict == Kind::kNew;
                  aborted_ |= logged;
                  if (logged) return propose();
                  outcome_ = reply.ok() ? outcome_of(reply->verdict) : reply.status();
                });
  }

  Status outcome_of(Kind verdict) const {
    if (verdict == Kind::kOldSequence) return Ok();
    if (verdict == Kind::kMissing && !ticket_->creates) return missing(name_);
    if (verdict == Kind::kMissing && !aborted_)  // Only the id is left of a deleted file, and of an aborted one.
      return make_error(ErrorId::kFileMissing,
                        "this put of " + name_ + " was aborted earlier, or its file was removed since",
                        {{"next", "start a new put if you still want the file"}});
    if (verdict == Kind::kMissing || verdict == Kind::kRepeat)
      return make_error(ErrorId::kUploadGone, "the upload to " + name_ + " was aborted");
    return make_error(
        ErrorId::kFsUnknownOutcome, "the cluster no longer has a record of this upload to " + name_,
        {{"next",
          "check whether the file contains the data before you send it again; this upload can no longer be written"}});
  }

  const std::string name_;
  const StatusOr<hydfs::Ticket> ticket_;
  Calls calls_;
  bool aborted_ = false;  // by this operation
  std::optional<Status> outcome_;
};
}  // namespace

std::unique_ptr<FileOperation> make_settle(const Deps& deps, const FileOrder& order) {
  return std::make_unique<Settle>(deps, order);
}

std::unique_ptr<FileUpload> make_upload(const Deps& deps, const UploadOrder& order) {
  return std::make_unique<Upload>(deps, order);
}
}  // namespace rs::files
