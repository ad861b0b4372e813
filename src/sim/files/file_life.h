// One life of one node of the file system: a process whose loop does what a daemon's does for HyDFS, over the simulated
// network, disk and meta store. Who lives is told to it by the harness, late and sometimes wrongly, as membership's
// hints are.
#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "hydfs/file_system.h"
#include "io/runner.h"
#include "io/sim/wire.h"
#include "io/sim/world.h"
#include "meta/guard.h"
#include "meta/sim_meta.h"

namespace rs::sim {
struct FileHome {  // what outlives a life
  io::HostId host;
  io::Endpoint address;
  std::string name, folder;
  Uuid node;
  double rate = 1;       // at which its clock goes
  int64_t ahead_ns = 0;  // and what it has leapt
};

class HomeClock final : public io::Clock {  // monotonic, and wrong
 public:
  HomeClock(io::SimClock* world, const FileHome* home) : world_(*world), home_(*home) {}
  int64_t now_ns() override {
    return home_.ahead_ns + static_cast<int64_t>(static_cast<double>(world_.now_ns()) * home_.rate);
  }
  int64_t wall_ns() override { return world_.wall_ns(); }
  int64_t in_world(int64_t at_ns) {  // when it shows that
    const int64_t left_ns = std::max<int64_t>(at_ns - now_ns(), 0);
    return world_.now_ns() + static_cast<int64_t>(static_cast<double>(left_ns) / home_.rate) + 1;
  }

 private:
  io::SimClock& world_;
  const FileHome& home_;
};

struct FileLifeOptions {
  hydfs::HostOptions host;
  hydfs::StoreOptions store;
  bool guarded = false;  // The node checks its meta store and keeps a copy of it, as a daemon does (L7).
};

class FileLife final : public io::Loop {
 public:
  using Command = std::function<void(hydfs::FileSystem&)>;

  // All borrowed. `stepped`: after each step. A store that can't be opened is a dead process: ok() says so.
  FileLife(FileHome* home, io::SimWire* wire, io::SimMeta* meta, const FileLifeOptions& options,
           std::function<void(FileLife&)> stepped);
  ~FileLife() override;

  io::Wake step() override;
  void command(Command command);
  void see(std::shared_ptr<const membership::MemberView> view);

  const Status& opened() const { return opened_; }
  hydfs::FileSystem& files() { return *files_; }
  io::MetaGuard& guard() { return guard_.value(); }
  const io::MetaCopy& meta_copy() const { return *copy_; }
  const FileHome& home() const { return home_; }
  const io::NetworkMetrics& network() const { return network_->metrics(); }
  io::ProcessId process() const { return process_.id; }
  bool tail_was_cut() const { return tail_was_cut_; }

 private:
  Status attach(io::SimMeta* meta, bool guarded, const hydfs::StoreDeps& disk);

  FileHome& home_;
  io::SimWorld& world_;
  const std::function<void(FileLife&)> stepped_;
  io::SimProcess process_;
  HomeClock clock_;
  Status opened_;
  bool tail_was_cut_ = false;
  std::unique_ptr<hydfs::Store> store_;
  std::unique_ptr<io::Network> network_;
  std::unique_ptr<io::MetaCopy> copy_;
  std::optional<io::MetaGuard> guard_;
  std::unique_ptr<io::MetaStore> meta_;
  std::optional<hydfs::FileSystem> files_;
  std::vector<Command> commands_;
};
}  // namespace rs::sim
