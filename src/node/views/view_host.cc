#include "node/views/view_host.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/log.h"
#include "io/address.h"
#include "io/seal.h"
#include "node/machines/node_keys.h"
#include "worker/task_process.h"

namespace rs {
ViewHost::ViewHost(Options options, Deps deps)
    : options_(std::move(options)),
      deps_(std::move(deps)),
      places_(options_.node, options_.folder + kViewsFolder, &deps_.core.jobs().jobs(), &deps_.core.file_deps(),
              &deps_.directory),
      statuses_(&deps_.core.jobs(), &places_),
      requests_(options_.node, {deps_.core.file_deps(), deps_.network, places_, [this] { return port_for_nodes(); }}),
      queue_(deps_.wake),
      gateway_(gateway_options()) {
  deps_.core.storage().read_views_with(&requests_);
}

ViewHost::~ViewHost() {
  queue_.close();
  deps_.core.storage().read_views_with(nullptr);
}

pgwire::GatewayOptions ViewHost::gateway_options() {
  const auto is_admitted = [this](const std::string& password, const std::string& database) {
    return queue_.ask<pgwire::Rights>([=, this](const auto& answer) { answer(admits(password, database)); })
        .value_or(pgwire::Rights::kNone);
  };
  const auto is_current = [this](const pgwire::Route& route) {
    const auto look = [this, route](const auto& answer) {
      const std::optional<StatusOr<ViewPlace>> place = places_.find(route.job);
      answer(!place || (place->ok() && (*place)->node == route.node));
    };
    return queue_.ask<bool>(look).value_or(false);
  };
  const auto find_route = [this](const std::string& database) {
    return queue_.ask<StatusOr<pgwire::Route>>([this, database](const auto& answer) { route(database, answer); })
        .value_or(make_error(ErrorId::kViewsAway, "the node is stopping"));
  };
  return {.program = options_.program,
          .children = &deps_.children,
          .temp_directory = options_.folder,
          .admits = is_admitted,
          .is_current = is_current,
          .route = find_route,
          .certificate = deps_.certificate,
          .node_keys = deps_.node_keys,
          .update_command = {options_.program, "update", "--json", "--cluster", deps_.config.cluster.path, "--node",
                             deps_.config.name}};
}

// A token for the views of a job holds for its name and for its id alike.
pgwire::Rights ViewHost::admits(const std::string& password, const std::string& database) {
  using enum pgwire::Rights;
  if (io::same_secret(password, options_.token)) return kChange;
  const std::optional<TokenInfo> token = deps_.access.authenticate(password);
  if (!token || !token->append_to.empty()) return kNone;
  if (token->views_of.empty()) return token->read_only ? kQuery : kChange;
  const KnownJobs& jobs = deps_.core.jobs().jobs();
  const bool is_its_job = jobs.resolve(database) != nullptr && jobs.resolve(database) == jobs.resolve(token->views_of);
  return token->views_of == database || is_its_job ? kQuery : kNone;
}

void ViewHost::route(const std::string& database, const std::function<void(StatusOr<pgwire::Route>)>& done) {
  const auto route_of = [this](const StatusOr<storage::Reply>& reply) -> StatusOr<pgwire::Route> {
    if (error_id(reply.status()) == ErrorId::kNoView) {  // To a client, such a job is no database.
      const ErrorReport report = report_of(reply.status());
      return make_error(ErrorId::kNoJob, report.message, report.details);
    }
    RS_RETURN_IF_ERROR(reply.status());
    const auto* const page = std::get_if<storage::ViewPage>(&*reply);
    if (page == nullptr) return make_error(ErrorId::kApiAnswer, "unexpected response from the node of the views");
    RS_ASSIGN_OR_RETURN(port, io::parse_endpoint(page->port));
    return pgwire::Route{page->node == options_.node ? places_.directory(page->job) : "", port, page->job, page->node};
  };
  const auto call = routing_.emplace(routing_.end());
  *call = requests_.call(storage::ReadView{database.substr(0, storage::kMaxLabelBytes)},
                         [=, this](const StatusOr<storage::Reply>& reply) {
                           done(route_of(reply));
                           routing_.erase(call);
                         });
}

// Like a task, it takes a port of `task-ports` unless the node listens on loopback.
StatusOr<io::Endpoint> ViewHost::port_for_nodes() {
  if (port_) return *port_;
  io::Endpoint at = options_.address;
  const bool is_remote = io::is_remote(at);
  for (at.port = is_remote ? deps_.config.last_task_port : 0;; --at.port) {
    const StatusOr<io::Endpoint> bound = gateway_.listen_to_nodes(at);
    if (bound.ok()) return *(port_ = *bound);
    if (!is_remote || at.port == deps_.config.first_task_port)
      return make_error(ErrorId::kViewsAway,
                        absl::StrCat("could not listen for other nodes: ", bound.status().message()),
                        {{"next", "widen the setting task-ports of " + deps_.config.name}});
  }
}

Status ViewHost::listen() {
  if (!deps_.config.sql) return Ok();
  RS_ASSIGN_OR_RETURN(addresses, api_addresses(*deps_.config.sql));
  const io::Endpoint& at = addresses.at(0);
  StatusOr<io::Endpoint> bound = gateway_.listen(at);
  if (!bound.ok() && at.host == "::" && !absl::IsAlreadyExists(bound.status()))
    bound = gateway_.listen({io::Endpoint::Kind::kIp4, "0.0.0.0", at.port});
  if (!bound.ok())
    return make_error(ErrorId::kNodeListen,
                      absl::StrCat("could not listen on ", at.text(), ": ", bound.status().message()),
                      {{"next", "stop the process that uses this address, or choose another address with --sql"}});
  address_ = is_wildcard(*bound) ? io::Endpoint{options_.address.kind, options_.address.host, bound->port}.text()
                                 : bound->text();
  gateway_.start();
  log_event(LogLevel::kInfo, "views listening", {{"address", bound->text()}});
  return Ok();
}

int64_t ViewHost::step() {
  queue_.step();
  places_.step();
  const int64_t statuses_ns = statuses_.step();
  return std::min(statuses_ns, requests_.step());
}
}  // namespace rs
