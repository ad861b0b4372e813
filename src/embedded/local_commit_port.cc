#include "embedded/local_commit_port.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "io/key_ring.h"
#include "io/real/network.h"
#include "io/real/real.h"
#include "io/real/secret_file.h"

namespace rs {
namespace {
struct LocalNetwork {
  std::unique_ptr<io::Random> random = io::real_random();
  std::unique_ptr<io::Network> network = nullptr;
};

class LocalCommitPort final : LocalNetwork, public table::NetworkCommitPort {
 public:
  explicit LocalCommitPort(LocalNetwork own) : LocalNetwork(std::move(own)), NetworkCommitPort(network.get()) {}

  std::optional<Request> take() override {
    for (const io::NetEvent& event : network->take()) handle(event);
    return NetworkCommitPort::take();
  }
};
}  // namespace

table::OpenCommitPort local_commit_port(const std::string& views) {
  return [views](const std::function<void()>& woken) -> StatusOr<std::shared_ptr<table::CommitPort>> {
    LocalNetwork own;
    table::CommitAddress address{.cluster = "run", .key = io::new_secret(own.random.get())};
    io::NetworkOptions options = table::commit_network(address, derived_uuid("source"));
    options.wake = woken;
    own.network = io::real_network(std::move(options), own.random.get());
    const StatusOr<io::Endpoint> bound = own.network->listen({io::Endpoint::Kind::kIp4, "127.0.0.1", 0});
    if (bound.ok()) address.endpoint = bound->text();
    const Status opened =
        bound.ok() ? io::replace_secret(views + table::kCommitAddressSuffix, table::encode_commit_address(address))
                   : bound.status();
    if (opened.ok()) return std::make_shared<LocalCommitPort>(std::move(own));
    return make_error(ErrorId::kViewFile, absl::StrCat("could not open the port for commits: ", opened.message()),
                      {{"next", "check the free space and the limit of open files, and start the job again"}});
  };
}
}  // namespace rs
