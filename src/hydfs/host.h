// The replicas of one node: gives them time, messages, the disk and the meta store, and carries out what they say.
//
// One thread, the node's loop: handle() what the network brought, then step(). Nothing here decides what is right; that
// is the replica's, and when to do it is the keeper's.
#pragma once
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "hydfs/authority.h"
#include "hydfs/copying.h"
#include "hydfs/health.h"
#include "hydfs/keeper.h"
#include "hydfs/links.h"
#include "hydfs/operations.h"
#include "hydfs/payload_cache.h"
#include "hydfs/proposals.h"
#include "hydfs/replica.h"
#include "hydfs/room.h"
#include "hydfs/store/store.h"
#include "io/clock.h"
#include "io/network.h"
#include "membership/view.h"
#include "meta/identity.h"
#include "meta/meta_store.h"

namespace rs::hydfs {
struct HostOptions {
  Uuid node;
  size_t copies = 3;  // n, if this node founds the cluster; else copies() is
  KeeperTiming timing;
  RoomLimits room;
  size_t window_bytes = size_t{8} << 20;            // sent to one peer of one group, not acknowledged
  uint64_t copy_bytes_per_s = uint64_t{100} << 20;  // to all learners together (H14)
  // H19: differs between the node's directory and every copy of it. Empty if the directory cannot be copied.
  std::string home;
  bool trust_moved = false;  // The operator has declared that the directory was moved, and lacks nothing.
};

struct HostDeps {  // borrowed
  io::Clock& clock;
  io::Random& random;
  io::Network& network;
  io::MetaStore& meta;
  Store& store;
};

class Host {
 public:
  Host(const HostOptions& options, const HostDeps& deps, Recovered found);
  // Who hears the answers of the replicas, and of bytes that were read for load().
  std::function<void(GroupId, const Answer&)> answered;
  using Loaded = std::function<void(const StatusOr<Payload>&)>;

  bool handle(io::NetEvent* event);  // false: it is not for the file system. Else it may take the bytes of the frame
  void see(std::shared_ptr<const membership::MemberView> view);
  int64_t step();  // the next time to call it, or after any other call

  // nullptr: this node has no replica of the group.
  Replica* replica(GroupId group);
  void touch(GroupId group);  // something was asked of its replica: step() looks at it
  void load(GroupId group, LogIndex index, Loaded loaded);
  using Located = std::function<void(std::optional<DiskPlace>)>;
  void locate(GroupId group, LogIndex index, Located located);  // It is answered in a later step (H20).
  // The process is told to end, and so perhaps are all: it answers, and decides nothing any more. Else the views of
  // nodes that stop one by one would leave files on whoever stops last.
  void end() { ending_ = true; }
  void found_group(GroupId group);  // proposes its first record, if it has none

  // L7: names a replica of this node that a store with these keys does not know; empty: it knows them all.
  std::string unknown_to(const io::MetaKeys& keys) const;
  size_t registered_nodes() const { return around(GroupId()).targets.size(); }  // That live, and can take replicas.
  Status meta_health() const { return deps_.meta.health(); }
  // False after a start, until this node has rejoined the group and heard what is committed: it would show too few
  // files.
  bool can_list(GroupId group) const;
  // True if no replica here is in doubt, and no group that lacks a replica waits for this node.
  bool has_caught_up() const;

  Links& links() { return links_; }
  const Authority& authority() const { return authority_; }
  const Status& disk() const { return disk_; }  // H16: not OK, and the process must end
  // H19: true once another directory has been registered for this node. The host then does nothing, and must be closed.
  bool replaced() const { return replaced_; }
  std::string waits_for(GroupId group) const;
  NodeHealth health();
  uint64_t disk_bytes() const { return deps_.store.space().disk_bytes; }
  bool overloaded() const { return deps_.store.full(); }
  // By the fullest of the group's members, for people; empty: there is room for this proposal.
  std::string lacks_room(GroupId group, const EntryHead& proposal) const;
  DiskState disk_of(const Uuid& node) const { return node == options_.node ? own_disk_ : disks_.of(node); }
  std::string name_of(const Uuid& node) const;             // for people
  std::vector<Uuid> living() const;                        // nodes, this one too
  std::set<GroupId> groups() const;                        // of which this node has a replica
  void confirm_unfounded(std::function<void(bool)> done);  // no group got its first record that this node missed
  const HostOptions& options() const { return options_; }
  // n is the cluster's, as it was founded, whatever this node was told.
  size_t copies() const { return authority_.copies() > 0 ? authority_.copies() : options_.copies; }

 private:
  struct Outgoing {  // to one peer, in order; the first may wait for bytes from the disk
    Send send;
    size_t missing = 0;
  };
  struct Due {
    int64_t tick_ns = INT64_MAX;
    bool dirty = false;  // The replica may have something to write or to send.
  };
  struct Cell {
    Cell(Replica made, const KeeperTiming& timing, Due* its) : replica(std::move(made)), keeper(timing), due(*its) {}
    Replica replica;
    Keeper keeper;
    uint64_t asked_writes = 0;
    bool registering = false;                                   // a fresh UUID
    std::map<Uuid, std::deque<std::shared_ptr<Outgoing>>> out;  // shared: a read that comes late finds it gone
    int64_t tell_ns =
        INT64_MAX;  // when peers hear of the commit index, if no entries take it along; INT64_MAX: they know
    Due& due;
  };
  struct Written {
    WriteId id;
    GroupId group;
    uint64_t count = 0;  // of the replica's writes
  };

  Cell& cell(GroupId group);
  std::string reason(const Keeper& keeper) const;
  void confirm_next();
  void hear_meta();
  void learn(const std::set<GroupId>& changed);
  void register_store();
  bool register_home();
  void doubt_replicas();
  void trust_replicas();
  void rewrite_row(GroupId group, const ReplicaRow& row);
  void hear_store();
  void hear_links();
  void hear_closed(io::ConnectionId connection);
  void tell_disk();
  void receive(const Uuid& from, io::Frame frame);
  void work(GroupId group, Cell* cell);
  void write(GroupId group, Cell* cell, Write write);
  void perform(GroupId group, Cell* cell, Output output);
  void dispatch(GroupId group, Cell* cell, Send send);
  void fill(GroupId group, Outgoing* outgoing, const std::shared_ptr<Outgoing>& held);
  void flush(GroupId group, Cell* cell, const Uuid& node);
  void pump(GroupId group, Cell* cell);
  bool may_send(GroupId group, const Cell& cell, const Uuid& node);
  bool window_open(const Cell& cell, const Replica::Peer& peer) const;
  void tick(GroupId group, Cell* cell);
  bool expects_more_nodes(GroupId group, size_t targets) const;
  bool lives(const Uuid& node) const;
  void propose(GroupId group, std::optional<io::MetaTransaction> record, Proposals::Priority priority);
  Around around(GroupId group) const;

  const HostOptions options_;
  const HostDeps deps_;
  const Uuid store_;  // the UUID of this node's store
  Links links_;
  Authority authority_;
  std::shared_ptr<const membership::MemberView> view_;
  std::set<Uuid> alive_;
  std::map<GroupId, RecoveredGroup> recovered_;  // not yet made a cell of
  std::map<GroupId, Cell> cells_;
  std::array<Due, kGroups> due_;               // Kept apart from the cells, so that a step touches no quiet cell.
  std::map<io::ConnectionId, Uuid> accepted_;  // who dialled
  std::deque<Written> written_;
  int64_t disk_moved_ns_ = 0;  // when the first of these was asked for, or some became durable
  std::map<ReadId, std::function<void(ReadDone&)>> reads_;
  PayloadCache cache_;
  Proposals proposals_;
  std::vector<std::function<void(bool)>> unconfirmed_;  // who asks whether groups have no record
  bool confirming_ = false;                             // a transaction for others is under way
  bool registering_ = false, registered_ = false, ending_ = false;
  bool at_home_ = false, replaced_ = false;  // The meta store has named this directory; and then another one.
  const bool tail_was_cut_;
  WriteId rewritten_, durable_;  // The last write of rewrite_row(), and the last write that is durable.
  int64_t registered_ns_ = 0;
  std::set<GroupId> proposing_;  // A record of each of these is on its way to the meta store.
  Status disk_;
  DiskState own_disk_;
  DiskNews disks_;
  Copying copying_;
  OperationLog operations_;
  uint64_t bad_records_ = 0;
};
}  // namespace rs::hydfs
