#include "sim/files/file_life.h"

#include <utility>

#include "base/check.h"

namespace rs::sim {
FileLife::FileLife(FileHome* home, io::SimWire* wire, io::SimMeta* meta, const FileLifeOptions& options,
                   std::function<void(FileLife&)> stepped)
    : home_(*home),
      world_(wire->world()),
      stepped_(std::move(stepped)),
      process_(wire->world().boot()),
      clock_(&world_.clock, home) {
  const auto wake = [this] { process_.runner->wake(this); };
  const hydfs::StoreDeps deps{
      process_.directory.get(), &process_.random, &world_.clock, process_.runner.get(), home->folder, wake, [this] {
        return world_.disk.space(home_.folder);
      }};
  hydfs::Recovered found;
  StatusOr<std::unique_ptr<hydfs::Store>> store = hydfs::Store::open(deps, options.store, &found);
  opened_ = store.status();
  if (!store.ok()) return;
  store_ = *std::move(store);
  tail_was_cut_ = found.tail_was_cut;
  io::NetworkOptions network{.self = {"simulated", home->node, home->name, "node"}, .cluster_key = "a key"};
  network.limits.frame_bytes = hydfs::frame_bounds();
  network.wake = wake;
  network_ = wire->attach(home->host, process_.id, std::move(network), &process_.random);
  RS_CHECK(network_->listen(home->address).ok(), "one life at a time");
  opened_ = attach(meta, options.guarded, deps);
  if (!opened_.ok()) return;
  hydfs::HostOptions host = options.host;
  host.node = home->node;
  files_.emplace(host, hydfs::HostDeps{clock_, process_.random, *network_, *meta_, *store_}, std::move(found));
  process_.runner->start(store_.get(), home->name + " store");
  process_.runner->start(this, home->name);
}

Status FileLife::attach(io::SimMeta* meta, bool guarded, const hydfs::StoreDeps& disk) {
  std::unique_ptr<io::MetaLine> line = meta->line(process_.id, home_.node, disk.wake);
  if (guarded) {
    auto copy = io::MetaCopy::open(disk.folder, {disk.directory, disk.runner, disk.space, disk.wake});
    if (!copy.ok()) return copy.status();
    copy_ = *std::move(copy);
    const auto unknown_to = [this](const io::MetaKeys& keys) { return files_->host().unknown_to(keys); };
    guard_.emplace(io::MetaUser{home_.node, home_.name, hydfs::kGroupPrefix, {}, unknown_to},
                   io::MetaGuard::Deps{copy_.get(), &clock_, &process_.random, disk.wake});
    guard_->use(std::move(line), "simulated");
    line = guard_->client_line();
  }
  meta_ = std::make_unique<io::MetaClient>(io::MetaClientOptions{.client = home_.node}, std::move(line), &clock_,
                                           &process_.random);
  return Ok();
}

FileLife::~FileLife() = default;

io::Wake FileLife::step() {
  for (io::NetEvent& event : network_->take()) files_->handle(&event);
  for (const Command& command : std::exchange(commands_, {})) command(*files_);
  const int64_t next_ns = files_->step();
  stepped_(*this);
  if (!files_->host().disk().ok()) return {io::Wake::Kind::kDone};  // H16: the process ends; the harness boots it again
  if (next_ns == INT64_MAX) return {io::Wake::Kind::kIdle};
  return {io::Wake::Kind::kAt, clock_.in_world(next_ns)};
}

void FileLife::command(Command command) {
  commands_.push_back(std::move(command));
  process_.runner->wake(this);
}

void FileLife::see(std::shared_ptr<const membership::MemberView> view) {
  command([view = std::move(view)](hydfs::FileSystem& files) { files.see(view); });
}
}  // namespace rs::sim
