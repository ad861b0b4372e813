#include "node/storage/node_storage.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "storage/partitions.h"
#include "storage/start.h"
#include "streams/client.h"

namespace rs {
namespace {
bool is_for_stream(const storage::Request& request) {
  const storage::Target* target = storage::target_of(request);
  return target != nullptr && target->kind == storage::Target::Kind::kStream;
}
}  // namespace

struct NodeStorage::Refusal final : storage::Call {
  std::shared_ptr<std::function<void()>> report;
};

NodeStorage::NodeStorage(const files::Deps& deps, const streams::Limits& limits)
    : deps_(deps), streams_(&deps.fs, &deps.clock, &deps.random, limits) {
  RS_CHECK(!deps.fs.server().service, "a node has one storage service");
  deps.fs.server().service = [this](hydfs::GroupId group, const hydfs::ServiceAsk& ask, hydfs::Server::Done done) {
    serve(group, ask, std::move(done));
  };
}

NodeStorage::~NodeStorage() { deps_.fs.server().service = nullptr; }

std::unique_ptr<storage::Call> NodeStorage::call(storage::Request request, Done done) {
  RS_CHECK(done != nullptr, "the caller waits for the reply");
  deps_.news();
  Done report = [&deps = deps_, done = std::move(done)](StatusOr<storage::Reply> reply) {
    deps.news();
    done(std::move(reply));
  };
  if (auto* watch = std::get_if<storage::WatchFiles>(&request))
    return watches_.call(std::move(*watch), std::move(report));
  if (std::holds_alternative<storage::ReadView>(request)) {
    if (views_ != nullptr) return views_->call(std::move(request), std::move(report));
    return refuse(make_error(ErrorId::kViewsAway, "this node does not serve views"), std::move(report));
  }
  if (!is_for_stream(request)) {
    if (Status fault = check_file_request(request); !fault.ok()) return refuse(std::move(fault), std::move(report));
    return files_.call(std::move(request), std::move(report));
  }
  const auto* const create = std::get_if<storage::Create>(&request);
  const bool needs_whole = create != nullptr || std::holds_alternative<storage::Remove>(request) ||
                           std::holds_alternative<storage::SetRetention>(request);
  const std::string& name = storage::target_of(request)->name;
  Status allowed = needs_whole ? storage::check_stream_name(name) : storage::check_stream_or_partition_name(name);
  if (create != nullptr && create->partitions > 1 && may_partition_) allowed.Update(may_partition_());
  if (!allowed.ok()) return refuse(std::move(allowed), std::move(report));
  return router_.call(std::move(request), std::move(report));
}

std::unique_ptr<storage::Call> NodeStorage::refuse(Status why, Done done) {
  RS_CHECK(!why.ok(), "a refusal has a reason");
  auto refusal = std::make_unique<Refusal>();
  refusal->report =
      std::make_shared<std::function<void()>>([why = std::move(why), done = std::move(done)] { done(why); });
  refusals_.push_back(refusal->report);
  return refusal;
}

void NodeStorage::serve(hydfs::GroupId group, const hydfs::ServiceAsk& ask, hydfs::Server::Done done) {
  StatusOr<storage::Request> request = storage::decode_request(*ask.request);
  if (!request.ok()) return done(streams::service_reply(request.status()));
  const bool confirmed = ask.needs == hydfs::ServiceAsk::Needs::kConfirmedPrimary;
  if (is_for_stream(*request)) return streams_.serve(group, *std::move(request), {std::move(done), confirmed});
  if (const auto* watch = std::get_if<storage::WatchFiles>(&*request)) return watches_.serve(*watch, std::move(done));
  done(streams::service_reply(make_error(ErrorId::kApiRequest, "this request cannot be forwarded")));
}

int64_t NodeStorage::step() {
  for (const auto& refusal : std::exchange(refusals_, {}))
    if (const auto report = refusal.lock()) (*report)();
  files_.step();
  return std::min(streams_.step(), watches_.step());
}
}  // namespace rs
