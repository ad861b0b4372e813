#include "cli/dlq/connector_output.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "cli/client/cluster_call.h"

namespace rs {
namespace {
// Waits for each reply before send() returns.
class BlockingClient final : public StorageClient {
 public:
  explicit BlockingClient(ApiClient* client) : client_(*client) {}
  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()>) override {
    auto answered = std::make_unique<Answered>();
    io::HttpCall call = storage_call(std::move(request));
    const StatusOr<std::string> body = client_.send(&call);
    answered->reply = body.ok() ? storage::decode_reply(*body) : body.status();
    return answered;
  }

 private:
  struct Answered final : PendingReply {
    std::optional<StatusOr<storage::Reply>> take() override { return std::exchange(reply, std::nullopt); }
    std::optional<StatusOr<storage::Reply>> reply;
  };
  ApiClient& client_;
};

StatusOr<std::string> resolve_output(const SinkAddress& sink, ApiClient* client) {
  BlockingClient blocking(client);
  const uint64_t high = client->backend().random();
  Resolver resolver(&blocking, random_uuid(high, client->backend().random()), nullptr);
  return resolver.run([&sink](Resolver* asked) { return sink.connector().resolve(sink, asked); }).value();
}
}  // namespace

StatusOr<std::string> connector_output_identity(const SinkAddress& sink, ApiClient* client) {
  RS_ASSIGN_OR_RETURN(config, resolve_output(sink, client));
  return absl::BytesToHexString(config);
}

Status append_once(const SinkAddress& sink, const storage::WriterId& writer, const std::string& token,
                   const std::string& lines, ApiClient* client) {
  RS_CHECK(!token.empty(), "an empty token means that nothing was appended");
  RS_ASSIGN_OR_RETURN(config, resolve_output(sink, client));
  const SinkSpecPhysical spec{.mode = SinkMode::kToken, .path = sink.path, .connector = sink.scheme, .config = config};
  BlockingClient blocking(client);
  std::string last_token;
  const std::unique_ptr<Sink> output = sink.connector().open(
      {.spec = spec, .storage = &blocking, .writer = writer, .label = "dlq", .last_token = &last_token});
  RS_RETURN_IF_ERROR(output->status());
  if (last_token == token) return Ok();
  output->append(token, {std::make_shared<const std::string>(lines)});
  while (output->committed() == 0) RS_RETURN_IF_ERROR(output->status());
  return Ok();
}
}  // namespace rs
