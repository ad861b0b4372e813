#include "node/daemon.h"

#include "absl/strings/str_cat.h"
#include "api/api.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "connectors/external/configured_connections.h"
#include "io/durable_file.h"
#include "io/real/call_threads.h"
#include "io/real/credential_sources.h"
#include "io/real/guardian.h"
#include "io/real/heap_trimmer.h"
#include "io/real/host.h"
#include "io/real/network.h"
#include "io/real/processes.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/real/subtree.h"
#include "node/copied_node.h"
#include "node/file_api.h"
#include "node/full_disk.h"
#include "node/inspect/inspectors.h"
#include "node/jobs/job_api.h"
#include "node/jobs/job_dashboards.h"
#include "node/log_api.h"
#include "node/machines/api_server.h"
#include "node/machines/node_keys.h"
#include "node/member_api.h"
#include "node/network_limits.h"
#include "node/node_core.h"
#include "node/node_meta.h"
#include "node/node_metrics.h"
#include "node/seeds.h"
#include "node/storage/stream_api.h"
#include "node/views/view_host.h"

namespace rs {
namespace {
constexpr int64_t kSignalPollNs = 100'000'000;
constexpr int64_t kFirstLookupNs = 2'000'000'000;

// Whichever comes first; `most_ns` is the latest.
io::Wake sooner(const io::Wake& a, int64_t most_ns) {
  if (a.kind == io::Wake::Kind::kAgain) return a;
  return {io::Wake::Kind::kAt, a.kind == io::Wake::Kind::kAt ? std::min(a.at_ns, most_ns) : most_ns};
}

// The order of the members is the order in which they may be destroyed: what wakes the loop ends before the runner.
class Daemon final : public io::Loop, public StatusService {
 public:
  Daemon(const DaemonOptions& options, io::Children* children) : options_(options), children_(children) {
    RS_CHECK(options.sources.environment && options.sources.directory, "the configuration can be read");
  }

  Status run() {
    RS_RETURN_IF_ERROR(open_folder());
    io::catch_signals();
    RS_RETURN_IF_ERROR(open_node_log());
    RS_RETURN_IF_ERROR(open_network());
    look_up_seeds();
    if (const StatusOr<bool> copy = wait_if_copy(); !copy.ok() || *copy) return copy.status();
    if (const Status opened = open_services(); !opened.ok()) {
      close_disks();
      runner_->join();
      return opened;
    }
    tell_ready();
    runner_->start(this, "node");
    runner_->join();
    // Without this record, the next start at a new address only takes longer.
    if (config_.address_changes && failed_.ok()) release_address(paths_, directory_.get()).IgnoreError();
    log_event(LogLevel::kInfo, "node stopped");
    return failed_;
  }

  const NodePaths& paths() const { return paths_; }
  bool has_served() const { return api_.has_value(); }

  io::Wake step() override {
    RS_CHECK(api_ && core_ && lock_, "the node's services are open and its folder is locked before the first step");
    heed_signals();
    heap_.step(clock_->now_ns());
    if (seeds_->step(*core_->members().view())) use_new_seeds();
    for (io::NetEvent& event : relaying_->take())
      if (!access_->handle(event) && !meta_->handle(event) && !views_->handle(event)) core_->handle(&event);
    const io::Wake core = core_->step([this] { return api_->step(); });
    server_->step();
    const int64_t views_ns = views_->step();
    const int64_t meta_ns = meta_->step(*core_->members().view());
    if (stopping_ && (stop_now_ || core_->members().view()->presence == membership::Presence::kOut))
      return close_disks();
    if (!files().host().disk().ok()) return disk_failed();
    if (files().host().replaced()) {
      failed_ = report_replaced(paths_);
      return close_disks();
    }
    return sooner(core, std::min({meta_ns, views_ns, access_->step(), inspectors_->next_poll_ns(),
                                  clock_->now_ns() + kSignalPollNs}));
  }

  NodeStatus status() override {
    NodeStatus now{.version = options_.version,
                   .pid = io::own_pid(),
                   .started_wall_ns = started_wall_ns_,
                   .folder = paths_.folder,
                   .meta = meta_->where(),
                   .warnings = restart_needed_,
                   .sql = views_->address()};
    for (std::string& warning : access_->warnings()) now.warnings.push_back(std::move(warning));
    for (std::string& warning : seeds_->warnings()) now.warnings.push_back(std::move(warning));
    for (std::string& warning : server_->warnings()) now.warnings.push_back(std::move(warning));
    if (std::string warning = key_file_warning(config_); !warning.empty()) now.warnings.push_back(std::move(warning));
    MemberHost& members = core_->members();
    if (const double drop = members.view()->drop; drop > 0)
      now.warnings.push_back(absl::StrCat("dropping ", drop * 100, " % of received datagrams"));
    now.warnings.insert(now.warnings.end(), options_.warnings.begin(), options_.warnings.end());
    for (const std::string& pair : members.view()->duplicates)
      now.warnings.push_back(pair + " have the same identity: stop the copy and restart it with an empty directory");
    if (!members.unsaved().empty())
      now.warnings.push_back("cannot join the cluster until its generation is saved: " + members.unsaved());
    if (const std::string meta = meta_->warning(); !meta.empty()) now.warnings.push_back(meta);
    for (std::string& warning : core_->files().warnings()) now.warnings.push_back(std::move(warning));
    for (std::string& warning : core_->jobs().warnings()) now.warnings.push_back(std::move(warning));
    return now;
  }
  std::string why_not_ready() override {
    if (stopping_) return "the node is stopping";
    if (core_->members().view()->presence != membership::Presence::kIn) return "the node has not joined the cluster";
    // A node that has started serves files and streams without the meta store, whose outage would make all unready.
    if (!was_ready_ && !files().host().meta_health().ok()) return "the meta store cannot be reached";
    if (!files().host().has_caught_up()) return "the node's replicas have not caught up";
    was_ready_ = true;
    return "";
  }
  std::vector<ConfigValue> config() override { return config_.values; }
  Status recover_meta(const std::vector<std::string>& without) override { return meta_->recover(without); }
  StatusOr<std::string> page_url(bool for_this_machine) override { return server_->page_url(for_this_machine); }
  void measure(MetricSheet* sheet) override {
    measure_membership(*core_->members().view(), core_->members().metrics(), sheet);
    measure_network(network_->metrics(), sheet);
    measure_files(files::local_health(core_->file_deps()), sheet);
    core_->jobs().measure(sheet);
    api_->measure(sheet);
  }

 private:
  Status open_folder() {
    RS_ASSIGN_OR_RETURN(config, read_config(options_.sources));
    config_ = std::move(config);
    RS_RETURN_IF_ERROR(resolve_listen(&config_));
    paths_ = config_.cluster.node(config_.name);
    RS_RETURN_IF_ERROR(import_key(config_, directory_.get()));
    RS_RETURN_IF_ERROR(require_key(config_, directory_.get()));
    RS_ASSIGN_OR_RETURN(secrets, open_secrets(config_.cluster, directory_.get(), random_.get()));
    secrets_ = std::move(secrets);
    RS_ASSIGN_OR_RETURN(lock, lock_node(paths_, directory_.get()));
    lock_ = std::move(lock);
    StatusOr<NodeIdentity> identity = NodeIdentity::open(paths_.folder, directory_.get(), random_.get());
    if (!identity.ok()) return folder_refused(paths_.folder, identity.status());
    identity_.emplace(*std::move(identity));
    return Ok();
  }

  Status open_node_log() {
    const LogTarget target{paths_.log, config_.log_bytes, config_.log_files};
    const Status created = directory_->open(paths_.log, io::OpenMode::kCreate).status();
    if (absl::IsResourceExhausted(created)) return created;  // open_log() does not tell this from other failures.
    const Status opened = open_log(target, config_.log_level);
    if (!opened.ok()) return folder_refused(paths_.log_root, absl::PermissionDeniedError(opened.message()));
    started_wall_ns_ = clock_->wall_ns();
    log_event(LogLevel::kInfo, "node starting",
              {{"version", options_.version},
               {"pid", io::own_pid()},
               {"name", config_.name},
               {"uuid", uuid_text(identity_->uuid())},
               {"generation", identity_->generation()}});
    return Ok();
  }

  Status open_network() {
    io::NetworkOptions options{.self = {config_.cluster_name, identity_->uuid(), config_.name, "node"},
                               .cluster_key = secrets_.key};
    const io::Peer self = options.self;
    options.limits = node_network_limits();
    options.wake = [this] { runner_->wake(this); };
    keys_.of_nodes.set(secrets_.ring.keys);
    network_ = io::real_network(std::move(options), random_.get(), {keys_.of_nodes.source(), keys_.of_nodes.source()});
    relaying_.emplace(network_.get(), self, clock_.get());
    const StatusOr<io::Endpoint> listens = network_->listen(config_.listen);
    if (!listens.ok()) return cannot_listen(config_.listen, listens.status(), "--listen");
    const StatusOr<io::Endpoint> bound = network_->bind_datagrams(*listens);
    if (!bound.ok()) return cannot_listen(*listens, bound.status(), "--listen");
    RS_CHECK(bound->port == listens->port, "a node has one address");
    listens_ = *listens;
    StatusOr<std::unique_ptr<io::Subtree>> logs = io::real_subtree(paths_.log_root);
    if (!logs.ok()) return folder_refused(paths_.log_root, logs.status());
    logs_ = *std::move(logs);
    return Ok();
  }

  // Seeds may know that the meta store is outdated, so the node gives the DNS a moment before it looks for the store.
  void look_up_seeds() {
    seeds_.emplace(Seeds::Options{listens_, config_.listen_name, config_.join, config_.meta_host, io::host_name()},
                   resolver_.get(), clock_.get());
    const int64_t until_ns = clock_->now_ns() + kFirstLookupNs;
    for (; !seeds_->has_first_results() && clock_->now_ns() < until_ns; io::nap_ns(kFirstLookupNs / 1000))
      seeds_->step({});
  }

  void use_new_seeds() {
    core_->members().set_seeds(seeds_->requested());
    meta_->set_addresses(seeds_->configured(), seeds_->meta_host());
    access_->set_seeds(seeds_->configured());
  }

  // Returns true, after INT or TERM, if this folder is a copy of that of a running node.
  StatusOr<bool> wait_if_copy() {
    membership::Codec codec(config_.cluster_name, secrets_.key);
    codec.set_keys(secrets_.ring.keys);
    const membership::Member self{{identity_->uuid(), listens_, membership::Generation(1)}, config_.name};
    CopyCheck check{paths_, self, codec, *network_, *directory_};
    RS_ASSIGN_OR_RETURN(original, check.find_original());
    if (original) check.stay_out(*original, seeds_->configured(), options_.waits);
    return original.has_value();
  }

  // From here on loops run that must end before this does.
  Status open_services() {
    RS_RETURN_IF_ERROR(open_meta());
    RS_RETURN_IF_ERROR(open_core());
    RS_RETURN_IF_ERROR(open_api());
    return core_->members().join(seeds_->configured());
  }

  Status open_core() {
    const std::string folder = paths_.folder + "/hydfs";
    RS_ASSIGN_OR_RETURN(program, io::own_program());
    RS_CHECK(meta_ && listens_.port != 0, "others reach a member where it says that it listens");
    RS_ASSIGN_OR_RETURN(own_home, identify_home(paths_, listens_, directory_.get()));
    RS_ASSIGN_OR_RETURN(home, config_.address_changes ? inherit_home(paths_, own_home, directory_.get()) : own_home);
    const NodeCoreOptions options{
        .member = {.cluster = config_.cluster_name,
                   .cluster_key = secrets_.key,
                   .node = identity_->uuid(),
                   .name = config_.name,
                   .address = listens_,
                   .last_generation = membership::Generation(identity_->generation()),
                   .protocol = config_.protocol},
        .files = {identity_->uuid(), folder, config_.file_copies, config_.file_room, config_.file_copy_bytes_per_s,
                  io::real_disk_gauge(folder), home, config_.files_moved},
        .jobs = {identity_->uuid(),
                 config_.name,
                 paths_.folder + "/tasks",
                 paths_.log_root,
                 program,
                 {listens_.kind, listens_.host, config_.first_task_port},
                 config_.last_task_port,
                 config_.cluster.key(),
                 JobHostOptions().log_segment_bytes,
                 config_.connections,
                 config_.cluster.path}};
    const NodeCoreDeps deps{
        *clock_,
        *random_,
        *directory_,
        *logs_,
        *children_,
        *runner_,
        *relaying_,
        meta_->of_files(),
        meta_->of_jobs(),
        [this](const SubmittedJob& job) { return network_of(job); },
        *identity_,
        [this] { runner_->wake(this); },
        [this](const membership::Event& event) { tell(event); },
        linked_access(call_threads_.get(), io::real_credential_sources(), {config_.connections, true})};
    StatusOr<std::unique_ptr<NodeCore>> core = NodeCore::open(options, deps);
    if (!core.ok()) return folder_refused(folder, core.status());
    core_ = *std::move(core);
    file_api_.emplace(core_->file_deps());
    stream_api_.emplace(core_->file_deps());
    return Ok();
  }

  std::unique_ptr<io::Network> network_of(const SubmittedJob& job) {
    io::NetworkOptions options = job_network(job, identity_->uuid(), config_.name, "node");
    options.wake = [this] { runner_->wake(this); };
    return io::real_network(std::move(options), random_.get());
  }

  hydfs::FileSystem& files() { return core_->files().files(); }

  io::Wake close_disks() {
    if (core_) core_->close();
    if (meta_) meta_->close();
    return {io::Wake::Kind::kDone};
  }

  // H16: the process ends, and its next start trusts nothing of that disk that was not durable.
  io::Wake disk_failed() {
    log_event(LogLevel::kError, "disk failed",
              {{"reason", std::string_view(std::string(files().host().disk().message()))}});
    failed_ = folder_refused(paths_.folder, files().host().disk());
    return close_disks();
  }

  Status open_api() {
    RS_ASSIGN_OR_RETURN(server, ApiServer::open(config_, secrets_.token,
                                                {*clock_, *directory_, keys_, [this] { runner_->wake(this); }}));
    server_ = std::move(server);
    const MachineFacts self{options_.version, config_.name, listens_.text(), server_->advertised()};
    RS_ASSIGN_OR_RETURN(access, open_access(config_, self, secrets_.ring,
                                            {*clock_, *random_, *directory_, *network_, core_->members(), keys_}));
    access_ = std::move(access);
    access_->set_seeds(seeds_->configured());
    member_api_.emplace(core_->members(), book_, *clock_, *seeds_);
    log_api_.emplace(core_->queries(), core_->members(), paths_.log, directory_.get());
    job_api_.emplace(core_->jobs());
    dashboards_.emplace(core_->jobs());
    RS_ASSIGN_OR_RETURN(program, io::own_program());
    inspectors_.emplace(Inspectors::Options{program, config_.cluster.path, config_.name, config_.cluster.key()},
                        &core_->jobs().jobs(), children_, clock_.get());
    views_.emplace(ViewHost::Options{identity_->uuid(), listens_, paths_.folder + "/tasks", program, secrets_.token},
                   ViewHost::Deps{config_, *core_, *access_, *relaying_, *directory_, *children_,
                                  server_->certificate(), keys_.of_nodes.source(), [this] { runner_->wake(this); }});
    RS_RETURN_IF_ERROR(views_->listen());
    api_.emplace(server_->http(),
                 NodeService{*member_api_, *member_api_, *log_api_, *this, &*file_api_, &*job_api_, access_.get(),
                             &core_->storage(), &*stream_api_, &*inspectors_, &*dashboards_},
                 secrets_.token, *clock_);
    return Ok();
  }

  Status open_meta() {
    const NodeMetaOptions options{.node = identity_->uuid(),
                                  .name = config_.name,
                                  .cluster = config_.cluster_name,
                                  .etcd = config_.etcd,
                                  .self = listens_,
                                  .seeds = seeds_->configured(),
                                  .host = seeds_->meta_host(),
                                  .folder = paths_.folder,
                                  .wake = [this] { runner_->wake(this); },
                                  .unknown_to = [this](const auto& keys) { return files().host().unknown_to(keys); }};
    StatusOr<std::unique_ptr<NodeMeta>> meta =
        NodeMeta::open(options, {clock_.get(), random_.get(), directory_.get(), &*relaying_, runner_.get()});
    if (!meta.ok()) return folder_refused(options.folder, meta.status());
    meta_ = *std::move(meta);
    return Ok();
  }

  void tell_ready() {
    RS_CHECK(!server_->endpoints().empty(), "who starts a node reads here where it is reached");
    const DaemonReady ready{member_api_->self(), paths_.folder, server_->endpoints(), io::own_pid()};
    log_event(LogLevel::kInfo, "node listening", {{"address", ready.self.address}, {"api", ready.api.back()}});
    if (options_.ready) options_.ready(ready);
  }

  void tell(const membership::Event& event) {
    const MemberEvent& told = book_.add(event, clock_->wall_ns());
    const bool bad = event.kind == membership::Event::Kind::kSuspected ||
                     event.kind == membership::Event::Kind::kFailed ||
                     event.kind == membership::Event::Kind::kDuplicate;
    const LogLevel level = bad ? LogLevel::kWarn : LogLevel::kInfo;
    if (told.id.empty())
      log_event(level, told.kind, {{"to", told.detail}});
    else if (told.detail.empty())
      log_event(level, told.kind, {{"node", told.node}, {"id", told.id}});
    else
      log_event(level, told.kind, {{"node", told.node}, {"id", told.id}, {"detail", told.detail}});
  }

  void heed_signals() {
    const int hangups = io::caught_hangups();
    if (hangups > hangups_) {
      hangups_ = hangups;
      make_durably(paths_.log_root, directory_.get()).IgnoreError();  // else the log goes on where it is
      reopen_log();
      logs_->reopen().IgnoreError();
      reload();
      server_->reload(config_.tls);
    }
    RS_CHECK(hangups == hangups_, "none is heard twice");
    const int stops = io::caught_stops();
    if (stops <= stops_) return;
    stops_ = stops;
    stop_now_ = stopping_;
    if (!std::exchange(stopping_, true)) {
      log_event(LogLevel::kInfo, "node leaving", {{"signal", io::last_signal()}});
      files().host().end();
      MemberHost& members = core_->members();
      stop_now_ = !members.leave().ok() && members.view()->presence != membership::Presence::kLeaving;
    }
  }

  void reload() {
    const StatusOr<NodeConfig> read = read_config(options_.sources);
    if (!read.ok()) {
      log_event(LogLevel::kError, "configuration not reloaded", {{"reason", report_of(read.status()).message}});
      return;
    }
    restart_needed_.clear();
    for (const ConfigChange& change : changes(config_, *read)) {
      log_event(LogLevel::kInfo, "setting changed",
                {{"setting", change.name},
                 {"before", change.before},
                 {"after", change.after},
                 {"effect", change.live ? "applied" : "needs a restart"}});
      if (!change.live) restart_needed_.push_back(change.name + " changed in the configuration and needs a restart");
    }
    set_log_level(read->log_level);
    limit_log(read->log_bytes, read->log_files);
    config_.take_live(*read);
    log_event(LogLevel::kInfo, "configuration reloaded");
  }

  const DaemonOptions& options_;
  io::HeapTrimmer heap_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  const std::unique_ptr<io::Random> random_ = io::real_random();
  const std::unique_ptr<io::Directory> directory_ = io::real_directory();
  io::Children* const children_;
  NodeConfig config_;
  NodePaths paths_;
  ClusterSecrets secrets_;
  NodeKeys keys_;
  std::unique_ptr<io::File> lock_;
  std::optional<NodeIdentity> identity_;
  int64_t started_wall_ns_ = 0;
  std::vector<std::string> restart_needed_;
  int hangups_ = 0, stops_ = 0;
  bool stopping_ = false, stop_now_ = false, was_ready_ = false;
  Status failed_;

  MemberBook book_;
  const std::unique_ptr<io::Runner> runner_ = io::thread_runner(*clock_);
  std::unique_ptr<io::Network> network_;
  std::optional<RelayingNetwork> relaying_;
  io::Endpoint listens_;
  const std::unique_ptr<io::Resolver> resolver_ = io::real_resolver([this] { runner_->wake(this); });
  std::optional<Seeds> seeds_;
  std::unique_ptr<NodeMeta> meta_;
  std::unique_ptr<ApiServer> server_;
  std::unique_ptr<io::Subtree> logs_;
  const std::unique_ptr<io::CallThreads> call_threads_ = io::real_call_threads();
  std::unique_ptr<NodeCore> core_;
  std::unique_ptr<AccessHost> access_;
  std::optional<FileApi> file_api_;
  std::optional<StreamApi> stream_api_;
  std::optional<MemberApi> member_api_;
  std::optional<LogApi> log_api_;
  std::optional<JobApi> job_api_;
  std::optional<JobDashboards> dashboards_;
  std::optional<Inspectors> inspectors_;
  std::optional<ViewHost> views_;
  std::optional<Api> api_;
};
}  // namespace

Status run_daemon(DaemonOptions options) {
  io::tune_allocator(size_t{32} << 20);
  const std::unique_ptr<io::Directory> directory = io::real_directory();
  options.sources.directory = directory.get();
  const StatusOr<std::unique_ptr<io::Children>> guardian = io::start_guardian();  // before any thread
  if (!guardian.ok()) return guardian.status();
  for (bool first = true;; first = false) {
    auto daemon = std::make_unique<Daemon>(options, guardian->get());
    const Status end = daemon->run();
    const NodePaths paths = daemon->paths();
    if (error_id(end) == ErrorId::kNodeReplaced) {
      daemon.reset();
      stay_replaced(paths, end, options.waits);
      return Ok();
    }
    if (!absl::IsResourceExhausted(end) || daemon->has_served() || paths.folder.empty()) return end;
    daemon.reset();
    const auto tell = [&](const Status& why) {
      if (first && options.waits) options.waits(why);
    };
    if (!wait_for_room(paths, end, tell)) return Ok();
  }
}
}  // namespace rs
