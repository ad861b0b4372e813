// The storage protocol over HTTP. The errors of a request travel in its encoded reply.
#include "api/handlers.h"
#include "api/json.h"
#include "api/secrets.h"
#include "base/error.h"
#include "storage/pending_reply.h"

namespace rs {
namespace {
bool changes_nothing(const storage::Request& request) {
  return std::holds_alternative<storage::Stat>(request) || std::holds_alternative<storage::Read>(request) ||
         std::holds_alternative<storage::WatchStream>(request) || std::holds_alternative<storage::ReadIndex>(request) ||
         std::holds_alternative<storage::WatchFiles>(request) || std::holds_alternative<storage::ListFiles>(request) ||
         std::holds_alternative<storage::ReadView>(request);
}

ApiReply encoded_reply(StatusOr<storage::Reply> reply) {
  return {200, "application/octet-stream", storage::encode(std::move(reply))};
}

class StorageReply final : public LateReply {
 public:
  // A file is read by its id alone. With `checks_name`, a lookup first proves that the id is that of the named file.
  StorageReply(storage::Service* service, storage::Request request, bool checks_name) : service_(service) {
    if (checks_name) postponed_ = std::exchange(request, storage::Stat{*storage::target_of(request)});
    pending_.send(service, std::move(request));
  }

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    std::optional<StatusOr<storage::Reply>> reply = pending_.take();
    if (reply && reply->ok() && postponed_) {
      pending_.send(service_, std::exchange(postponed_, std::nullopt).value());
      reply = pending_.take();
    }
    if (!reply) return std::nullopt;
    return encoded_reply(*std::move(reply));
  }

 private:
  storage::Service* const service_;
  std::optional<storage::Request> postponed_;
  storage::PendingReply pending_;
};
}  // namespace

StatusOr<ApiReply> post_storage(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(service, storage_of(node));
  StatusOr<storage::Request> decoded = storage::decode_request(request.http.body);
  if (!decoded.ok()) return encoded_reply(decoded.status());
  if (request.read_only && !changes_nothing(*decoded))
    return make_error(ErrorId::kReadOnlyToken, "this token is read-only",
                      {{"next", "use a token that was created without --read-only"}});
  if (!request.caller->append_to.empty()) RS_RETURN_IF_ERROR(limit_to_stream(*request.caller, &*decoded));
  const auto* const read = request.read_only ? std::get_if<storage::Read>(&*decoded) : nullptr;
  const bool checks_name = read != nullptr && read->target.kind == storage::Target::Kind::kFile;
  if (checks_name && holds_job_text(read->target.name)) return job_text_is_hidden(read->target.name);
  ApiReply reply;
  reply.late = std::make_unique<StorageReply>(service, *std::move(decoded), checks_name);
  return reply;
}
}  // namespace rs
