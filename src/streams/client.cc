#include "streams/client.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "hydfs/name.h"
#include "streams/names.h"
#include "streams/records.h"

namespace rs::streams {
namespace {
using Needs = hydfs::ServiceAsk::Needs;
using ReplyKind = hydfs::Reply::Kind;

// Create and Remove act on the definition file directly; the owner learns of both from its table.
class StreamCall final : public storage::Call {
 public:
  StreamCall(hydfs::FileSystem* fs, storage::Target target, storage::Service::Done done)
      : fs_(*fs),
        target_(std::move(target)),
        group_(hydfs::group_of(definition_name(target_.name))),
        done_(std::move(done)) {}
  ~StreamCall() override { fs_.caller().cancel(call_); }

  void start(storage::Request request) {
    if (const auto* create = std::get_if<storage::Create>(&request)) return create_definition(*create);
    if (std::holds_alternative<storage::Remove>(request)) return find_definition();
    send(std::move(request));
  }

 private:
  using Next = std::function<void(hydfs::Reply)>;

  void finish(StatusOr<storage::Reply> reply) {
    RS_CHECK(done_ != nullptr, "a call ends once");
    std::exchange(done_, nullptr)(std::move(reply));
  }

  void ask(decltype(hydfs::Ask::body) body, Next next) {
    call_ = fs_.caller().call({0, group_, std::move(body)}, {.waits_for_room = false},
                              [this, next = std::move(next)](StatusOr<hydfs::Reply> reply) {
                                if (!reply.ok()) return finish(reply.status());
                                next(*std::move(reply));
                              });
  }

  void create_definition(const storage::Create& create) {
    const std::string bytes = encode_definition({target_.name, target_.id, create.retention, create.partitions});
    const hydfs::EntryHead head{.kind = hydfs::EntryKind::kCreate,
                                .file = target_.id,
                                .length = static_cast<uint32_t>(bytes.size()),
                                .digest = hash64(bytes),
                                .name = definition_name(target_.name)};
    ask(hydfs::SubmitAsk{head, bytes}, [this, may_exist = create.may_exist](const hydfs::Reply& reply) {
      if (reply.kind == ReplyKind::kDone) return send(storage::Stat{target_});
      if (reply.verdict != hydfs::Verdict::Kind::kExists && !may_exist) return finish(missing_stream(target_.name));
      if (may_exist) return send(storage::Stat{{.name = target_.name}});
      finish(
          make_error(ErrorId::kStreamExists, "stream " + target_.name + " already exists", {{"name", target_.name}}));
    });
  }

  void find_definition() {
    ask(hydfs::LookAsk{.name = definition_name(target_.name), .exact = true}, [this](const hydfs::Reply& reply) {
      if (reply.files.empty() || (target_.id != Uuid() && target_.id != reply.files[0].id))
        return finish(missing_stream(target_.name));
      target_.id = reply.files[0].id;
      ask(hydfs::ServiceAsk{Needs::kConfirmedPrimary, storage::encode(storage::Stat{target_})},
          [this](const hydfs::Reply& stat) { delete_definition(storage::decode_reply(stat.text)); });
    });
  }

  // A damaged stream has no Info, and is removed all the same.
  void delete_definition(const StatusOr<storage::Reply>& stat) {
    const storage::Reply info = stat.value_or(storage::Info{.id = target_.id});
    ask(hydfs::SubmitAsk{hydfs::deletion_of(target_.id), nullptr}, [this, info](const hydfs::Reply&) { finish(info); });
  }

  // An append that succeeds has been confirmed by its own commit, and committed lines never change. A report is
  // repeated every second, so a deposed owner may take one, unless it announces a log whose lines are to follow.
  void send(storage::Request request) {
    const auto* report = std::get_if<storage::ReportShipper>(&request);
    const bool needs_round =
        std::holds_alternative<storage::Stat>(request) || std::holds_alternative<storage::OpenWriter>(request) ||
        std::holds_alternative<storage::CloseWriter>(request) ||
        std::holds_alternative<storage::SetRetention>(request) || (report != nullptr && !report->new_logs.empty());
    request_ = storage::encode(std::move(request));
    ask_owner(needs_round ? Needs::kConfirmedPrimary : Needs::kPrimary);
  }

  void ask_owner(Needs needs) {
    ask(hydfs::ServiceAsk{needs, request_}, [this](const hydfs::Reply& reply) {
      if (reply.kind == ReplyKind::kNoFile) return finish(missing_stream(target_.name));
      if (reply.kind == ReplyKind::kRefused) return ask_owner(Needs::kConfirmedPrimary);
      if (reply.kind != ReplyKind::kFiles || reply.files.empty()) return finish(storage::decode_reply(reply.text));
      read_nearby({reply.files[0].id, reply.offset, static_cast<uint32_t>(reply.size), reply.index});
    });
  }

  void read_nearby(const hydfs::BytesAsk& bytes) {
    constexpr int64_t kNearbyPatienceNs = 200 * kMillisecond;
    const hydfs::Replica* replica = fs_.host().replica(group_);
    if (replica == nullptr || !replica->member()) return read_at_primary(bytes);
    call_ = fs_.caller().call({0, group_, bytes}, {kNearbyPatienceNs, fs_.host().options().node},
                              [this, bytes](StatusOr<hydfs::Reply> reply) {
                                if (!reply.ok() || reply->kind != ReplyKind::kBytes) return read_at_primary(bytes);
                                finish(storage::Bytes{std::move(reply->text)});
                              });
  }

  // If the segment was deleted meanwhile, the owner knows why.
  void read_at_primary(const hydfs::BytesAsk& bytes) {
    ask(bytes, [this](hydfs::Reply reply) {
      if (reply.kind != ReplyKind::kBytes) return ask_owner(Needs::kConfirmedPrimary);
      finish(storage::Bytes{std::move(reply.text)});
    });
  }

  hydfs::FileSystem& fs_;
  storage::Target target_;
  const hydfs::GroupId group_;
  storage::Service::Done done_;
  hydfs::Payload request_;
  hydfs::CallId call_;
};
}  // namespace

std::unique_ptr<storage::Call> call_stream(hydfs::FileSystem* fs, io::Random* random, storage::Request request,
                                           storage::Service::Done done) {
  const storage::Target* target = storage::target_of(request);
  RS_CHECK(target != nullptr && target->kind == storage::Target::Kind::kStream, "the request is for a stream");
  // The owner recognizes the repeats of an append without a writer by its upload id.
  auto* append = std::get_if<storage::Append>(&request);
  if (append != nullptr && append->writer.id == Uuid() && append->upload == Uuid() && append->part == 0 &&
      append->last) {
    const uint64_t high = random->next();
    append->upload = random_uuid(high, random->next());
  }
  auto call = std::make_unique<StreamCall>(fs, *target, std::move(done));
  call->start(std::move(request));
  return call;
}

hydfs::Reply service_reply(StatusOr<storage::Reply> reply) {
  return {.kind = ReplyKind::kService, .text = storage::encode(std::move(reply))};
}
}  // namespace rs::streams
