#include "pgwire/gateway.h"

#include <map>
#include <mutex>  // tidy-allow(sharing): the threads of all connections share the table of sessions.
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "io/real/own_limits.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "pgwire/backend_watch.h"
#include "pgwire/login.h"
#include "pgwire/replies.h"

namespace rs::pgwire {
namespace {
constexpr size_t kMostSockets = 3 * kMaxConnections;  // With those that have not logged in yet.
constexpr int64_t kNodeAnswerMs = 5'000;

Status too_many_connections() {
  return sql_error(ErrorId::kQueryLimit, "53300", absl::StrCat("there are already ", kMaxConnections, " connections"),
                   "close some, or use a smaller pool");
}

Status session_ended(std::string_view why) { return sql_error(ErrorId::kViewsAway, "57P01", why, "connect again"); }

Status refused_password() {
  return sql_error(ErrorId::kQueryDenied, "28P01", "the password is not valid for this database",
                   "use a token of the cluster, or the password in the URL that --listen prints");
}

// An error without a code means that the peer has left.
void end_connection(io::Socket* socket, const Status& why) {
  if (error_id(why)) socket->send(fatal_reply(why), 0).IgnoreError();
  socket->finish();
}

Status outcome_of(const io::ChildExit& exit, io::Child* backend) {
  if (exit.signal == 0 && exit.code == 0) return Ok();
  if (exit.signal == 0 && exit.code == error_row(ErrorId::kOutOfMemory).exit_code)
    return make_error(ErrorId::kQueryLimit,
                      absl::StrCat("the connection needed more than ", kMaxBackendBytes >> 20, " MiB of memory"),
                      {{"next", "connect again, and ask for less at once"}});
  return session_ended(absl::StrCat("the process of this connection has ended ",
                                    exit.signal != 0 ? "with signal " : "with code ",
                                    exit.signal != 0 ? exit.signal : exit.code, " ", backend->stderr_tail()));
}

// Calls a check once a second, and keeps its first error.
class PeriodicCheck {
 public:
  explicit PeriodicCheck(const std::function<Status()>& check) : check_(check) {}
  bool passes() {
    if (status.ok() && clock_->now_ns() >= next_ns_) {
      status = check_();
      next_ns_ = clock_->now_ns() + kSecond;
    }
    return status.ok();
  }
  Status status;

 private:
  const std::function<Status()>& check_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  int64_t next_ns_ = clock_->now_ns() + kSecond;
};
}  // namespace

class Gateway::Sessions {
 public:
  struct Target {
    int64_t pid = 0;  // Of a backend on this machine, once it can be interrupted.
    std::optional<io::Endpoint> port = {};
    int64_t cancelled_ns = 0;  // The time of the last request to cancel its statement.
  };
  // Takes one of the places while it lives. `key` is zero if there was none.
  struct Place {
    Sessions& sessions;
    const uint64_t key;
    ~Place() {
      sessions.with([this](auto& all) { all.erase(key); });
    }
  };

  Place add(uint64_t key) {
    if (key == 0) key = io::real_random()->next() | 1;
    return {*this,
            with([key](auto& all) { return all.size() < kMaxConnections && all.try_emplace(key).second; }) ? key : 0};
  }
  void set(uint64_t key, const Target& target) {
    with([&](auto& all) {
      if (all.contains(key)) all[key] = target;
    });
  }
  std::optional<Target> find(uint64_t key) {
    return with([key](auto& all) { return all.contains(key) ? std::optional(all.at(key)) : std::nullopt; });
  }
  void stop() {
    with([this](auto&) { is_stopping_ = true; });
  }
  bool is_stopping() {
    return with([this](auto&) { return is_stopping_; });
  }

 private:
  template <class Use>
  std::invoke_result_t<Use, std::map<uint64_t, Target>&> with(const Use& use) {
    const std::lock_guard lock(mutex_);
    return use(all_);
  }
  std::mutex mutex_;  // tidy-allow(sharing): it protects the following members.
  std::map<uint64_t, Target> all_;
  bool is_stopping_ = false;
};

StatusOr<io::Socket> dial_gateway(const io::Endpoint& port, const io::KeySource& node_keys, const BackendStart& start) {
  StatusOr<io::Socket> node = io::Socket::dial(port, kNodeAnswerMs);
  Status status = node.status();
  if (status.ok())
    status = node->start_tls(std::make_unique<io::Tls>(io::Tls::Role::kClient, node_keys), kNodeAnswerMs);
  if (status.ok()) status = node->send(encode_backend_start(start), kNodeAnswerMs);
  if (status.ok()) return node;
  return make_error(ErrorId::kViewsAway,
                    absl::StrCat("could not reach the views at ", port.text(), ": ", status.message()),
                    {{"next", "connect again in a moment"}});
}

Gateway::Gateway(GatewayOptions options) : options_(std::move(options)), sessions_(std::make_unique<Sessions>()) {
  RS_CHECK(options_.children != nullptr && options_.admits && options_.route, "a gateway can admit and serve a client");
  const auto turn_away = [](io::Socket client) { client.send(fatal_reply(too_many_connections()), 0).IgnoreError(); };
  clients_.emplace(
      kMostSockets, [this](io::Socket client) { end_connection(&client, serve_client(&client)); }, turn_away);
  nodes_.emplace(
      kMostSockets, [this](io::Socket node) { end_connection(&node, serve_node(&node)); }, [](io::Socket) {});
}

Gateway::~Gateway() {
  sessions_->stop();
  clients_.reset();
  nodes_.reset();
}

StatusOr<io::Endpoint> Gateway::listen_to_nodes(const io::Endpoint& at) {
  RS_CHECK(options_.node_keys != nullptr, "nodes prove the cluster's key");
  RS_ASSIGN_OR_RETURN(port, nodes_->listen(at));
  nodes_->start();
  return port;
}

Status Gateway::check(const Route& route) const {
  if (sessions_->is_stopping()) return session_ended("the server is stopping");
  return !options_.is_current || options_.is_current(route)
             ? Ok()
             : session_ended("the views have moved, or their job has ended");
}

Status Gateway::serve_client(io::Socket* client) {
  RS_ASSIGN_OR_RETURN(login, read_login(client, options_.certificate));
  if (login.startup.kind == Startup::Kind::kCancel) {
    cancel(login.startup.cancel_key);
    return Ok();
  }
  const Rights rights = options_.admits(login.password, login.database);
  if (rights == Rights::kNone) return refused_password();
  const Sessions::Place place = sessions_->add(0);
  if (place.key == 0) return too_many_connections();
  std::string replies;
  Reply('R', &replies).int32(0);
  RS_RETURN_IF_ERROR(client->send(std::exchange(replies, {}), kLoginMs));
  RS_ASSIGN_OR_RETURN(route, options_.route(login.database));
  Reply('K', &replies).int32(place.key >> 32).int32(place.key);
  RS_RETURN_IF_ERROR(client->send(replies, kLoginMs));
  const BackendStart start{.database = login.database,
                           .job = route.job,
                           .settings = login.startup.settings,
                           .cancel_key = place.key,
                           .may_change = rights == Rights::kChange};
  const Check still_admitted = [this, &login = login, &route = route] {
    const bool is_admitted = options_.admits(login.password, login.database) != Rights::kNone;
    RS_RETURN_IF_ERROR(check(route));
    return is_admitted ? Ok() : sql_error(ErrorId::kQueryDenied, "28P01", "the token has been revoked, or has expired");
  };
  if (route.directory.empty()) return relay_to_node(client, start, route, still_admitted);
  return run_backend(client, start, route, still_admitted, "");
}

Status Gateway::serve_node(io::Socket* node) {
  if (!node->start_tls(std::make_unique<io::Tls>(io::Tls::Role::kServer, options_.node_keys), kNodeAnswerMs).ok())
    return Ok();
  std::string input;
  std::string_view unread;
  std::optional<BackendStart> start;
  while (!start) {
    RS_RETURN_IF_ERROR(node->receive(&input, kNodeAnswerMs));
    unread = input;
    RS_ASSIGN_OR_RETURN(taken, take_backend_start(&unread));
    start = std::move(taken);
  }
  if (start->kind == BackendStart::Kind::kCancel) {
    cancel(start->cancel_key);
    return Ok();
  }
  const Sessions::Place place = sessions_->add(start->cancel_key);
  if (place.key == 0) return too_many_connections();
  start->cancel_key = place.key;
  RS_ASSIGN_OR_RETURN(route, options_.route(start->job));
  if (route.directory.empty()) return make_error(ErrorId::kViewsAway, "the views are moving to another node");
  return run_backend(
      node, *start, route, [this, &route = route] { return check(route); }, unread);
}

StatusOr<std::unique_ptr<io::Child>> Gateway::start_backend(BackendStart start, const Route& route,
                                                            const io::Socket& socket) const {
  start.directory = route.directory;
  start.temp_directory = options_.temp_directory;
  start.update_command = options_.update_command;
  if (!start.update_command.empty()) start.update_command.push_back(route.job);
  const std::unique_ptr<io::File> connection = socket.duplicate();
  StatusOr<std::unique_ptr<io::Child>> backend = options_.children->start(
      {.argv = {options_.program, std::string(kBackendCommand)},
       .env = {absl::StrCat(kBackendVariable, "=", absl::BytesToHexString(encode_backend_start(start)))},
       .stderr_path = "/dev/null",
       .stdin_file = connection.get()});
  if (backend.ok()) return backend;
  return sql_error(ErrorId::kQueryLimit, "53000",
                   absl::StrCat("could not start a backend: ", backend.status().message()));
}

// A backend gets a plain connection itself, so that no thread stands between it and its client.
Status Gateway::run_backend(io::Socket* peer, const BackendStart& start, const Route& route, const Check& check,
                            std::string_view unread) {
  constexpr int64_t kExitPollNs = 50 * kMillisecond, kRelayedPolls = 4;
  std::optional<std::pair<io::Socket, io::Socket>> ends;
  if (peer->tls() != nullptr) {
    RS_ASSIGN_OR_RETURN(pair, io::Socket::pair());
    ends = std::move(pair);
  }
  std::optional<io::Socket> of_backend = ends ? std::move(ends->second) : peer->copy();
  RS_ASSIGN_OR_RETURN(started, start_backend(start, route, *of_backend));
  of_backend.reset();  // The relay sees the backend's end only when this copy is closed.
  io::Child& backend = *started;
  PeriodicCheck periodic(check);
  BackendWatch watch(&backend);
  const auto goes_on = [&] {
    const Sessions::Target target = sessions_->find(start.cancel_key).value_or(Sessions::Target());
    periodic.status.Update(watch.check(target.cancelled_ns, peer->has_peer()));
    if (target.pid != watch.pid()) sessions_->set(start.cancel_key, {watch.pid()});
    return periodic.passes();
  };
  const bool is_relayed = ends.has_value();
  if (is_relayed && ends->first.send(unread, kNodeAnswerMs).ok()) io::Socket::relay(peer, &ends->first, goes_on);
  ends.reset();
  for (int64_t polls = 0; goes_on() && (!is_relayed || polls < kRelayedPolls); ++polls) {
    if (const io::ChildExit exit = watch.has_ended() ? backend.exit() : io::ChildExit(); exit.exited)
      return sessions_->is_stopping() ? check() : outcome_of(exit, &backend);
    io::nap_ns(watch.has_ended() ? kExitPollNs / 10 : kExitPollNs);
  }
  return periodic.status;
}

Status Gateway::relay_to_node(io::Socket* client, const BackendStart& start, const Route& route,
                              const Check& check) const {
  RS_ASSIGN_OR_RETURN(node, dial_gateway(route.port, options_.node_keys, start));
  sessions_->set(start.cancel_key, {.port = route.port});
  PeriodicCheck periodic(check);
  io::Socket::relay(client, &node, [&periodic] { return periodic.passes(); });
  return periodic.status.ok() ? session_ended("the node of the views has ended the connection") : periodic.status;
}

// A client may already have sent a statement when its backend's pid becomes known here.
void Gateway::cancel(uint64_t key) const {
  constexpr int kMostNaps = 100;
  std::optional<Sessions::Target> found = sessions_->find(key);
  for (int naps = 0; found && found->pid == 0 && !found->port && naps < kMostNaps; ++naps) {
    io::nap_ns(10 * kMillisecond);
    found = sessions_->find(key);
  }
  const Sessions::Target target = found.value_or(Sessions::Target());
  if (target.pid > 0) {
    sessions_->set(key, {.pid = target.pid, .cancelled_ns = io::real_clock()->now_ns()});
    io::interrupt_process(target.pid);
  }
  if (!target.port) return;
  StatusOr<io::Socket> node =
      dial_gateway(*target.port, options_.node_keys, {.kind = BackendStart::Kind::kCancel, .cancel_key = key});
  // The other node ends the connection. It would discard a request that arrived together with the end.
  for (std::string ignored; node.ok() && node->receive(&ignored, kNodeAnswerMs).ok();) ignored.clear();
}
}  // namespace rs::pgwire
