#include "hydfs/host.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/variants.h"
#include "hydfs/placement.h"

namespace rs::hydfs {
namespace {
constexpr size_t kCacheBytes = size_t{32} << 20;
constexpr size_t kAppendEntries = 512;
constexpr size_t kAppendBytes = size_t{1} << 20;
constexpr int64_t kStillNs = 3'000'000'000;  // a disk that finishes nothing for so long
constexpr int64_t kSlowNs = 30'000'000'000;  // a disk that was slow and is not used any more may be well again
constexpr int64_t kTellNs = 1'000'000;  // the next entries are likely to come sooner, and to save a message each way
// After its start a node waits so long to hear of other nodes at all, and for those that it has heard of.
constexpr int64_t kUnheardNodesNs = 1'000'000'000, kStartingNodesNs = 5'000'000'000;

Uuid store_uuid(uint64_t store) {
  std::string bytes;
  put_fixed(&bytes, store);
  return derived_uuid(bytes);
}
}  // namespace

Host::Host(const HostOptions& options, const HostDeps& deps, Recovered found)
    : options_(options),
      deps_(deps),
      store_(store_uuid(found.store)),
      links_(&deps.network, &deps.clock, &deps.random),
      recovered_(std::move(found.groups)),
      cache_(kCacheBytes),
      tail_was_cut_(found.tail_was_cut),
      copying_(options.copy_bytes_per_s) {
  RS_CHECK(options.node != Uuid() && options.copies >= 1, "a node, and at least one copy");
  for (const auto& [group, disk] : recovered_) bad_records_ += disk.holes.size();
  if (bad_records_ > 0 || found.tail_was_cut)
    log_event(LogLevel::kWarn, "corrupt or torn records found; repairing from other replicas", {{"bad", bad_records_}});
  deps_.meta.watch(std::string(kMetaPrefix));
}

Host::Cell& Host::cell(GroupId group) {
  const auto found = cells_.find(group);
  if (found != cells_.end()) return found->second;
  RecoveredGroup disk;
  if (const auto recovered = recovered_.find(group); recovered != recovered_.end()) {
    disk = std::move(recovered->second);
    recovered_.erase(recovered);
  }
  // H2: a replica that was never written acts under the UUID that follows from the store's, once that is registered.
  if (disk.row.replica == Uuid()) disk.row.replica = initial_replica(store_, group);
  const ReplicaOptions options{options_.node, group, copies(), deps_.random.next()};
  GroupLog log(std::move(disk.log), std::move(disk.holes));
  Due& due = due_.at(group.value);
  due = {.tick_ns = 0, .dirty = true};
  return cells_.try_emplace(group, Replica(options, disk.row, std::move(log)), options_.timing, &due).first->second;
}

Replica* Host::replica(GroupId group) {
  const auto found = cells_.find(group);
  return found == cells_.end() ? nullptr : &found->second.replica;
}

void Host::touch(GroupId group) {
  const auto found = cells_.find(group);
  RS_CHECK(found != cells_.end(), "a group that is here");
  found->second.due.dirty = true;
}

std::set<GroupId> Host::groups() const {
  std::set<GroupId> here;
  for (const auto& [group, cell] : cells_)
    if (cell.replica.row().replica != Uuid() && cell.replica.row().view.value > 0) here.insert(group);
  return here;
}

bool Host::can_list(GroupId group) const {
  constexpr int64_t kRejoinNs = 10'000'000'000;  // For so long after a start, a list waits for groups to come back.
  if (!registered_) return false;
  const auto found = cells_.find(group);
  const Replica* replica = found == cells_.end() ? nullptr : &found->second.replica;
  const ViewRecord& record = authority_.record(group);
  if (record.view.value > 0 && (replica == nullptr || !replica->member())) {
    Around now = around(group);
    if (now.disk_is_full) return true;  // It gets no copy, so there is nothing to wait for.
    now.targets.resize(std::min(now.copies, now.targets.size()));
    if (now.now_ns - registered_ns_ < kRejoinNs && std::ranges::count(now.targets, options_.node) > 0) return false;
    // A replica whose group is whole without it is told no commit index any more; it only waits to be dropped.
    if (record.members.size() >= copies()) return true;
  }
  return replica == nullptr || replica->log().end().value == 0 || replica->commit().value > 0;
}

std::string Host::unknown_to(const io::MetaKeys& keys) const {
  Authority found;
  found.take(io::MetaSnapshot{std::string(kMetaPrefix), {}, io::keys_below(keys, kMetaPrefix)});
  std::map<GroupId, ViewNumber> views;
  for (const auto& [group, disk] : recovered_) views[group] = disk.row.view;
  for (const auto& [group, each] : cells_) views[group] = each.replica.row().view;
  for (const auto& [group, view] : views)
    if (view > found.record(group).view || (view.value > 0 && found.store(options_.node) == Uuid()))
      return absl::StrCat("its replica of placement group ", group.value, " in view ", view.value);
  return "";
}

std::vector<Uuid> Host::living() const { return {alive_.begin(), alive_.end()}; }

std::string Host::waits_for(GroupId group) const {
  const auto found = cells_.find(group);
  return found == cells_.end() ? "" : found->second.keeper.waits_for();
}

std::string Host::name_of(const Uuid& node) const {
  if (view_ != nullptr)
    for (const membership::ListedMember& listed : view_->members)
      if (listed.member.id.node == node) return listed.member.name;
  return uuid_text(node);
}

std::string Host::lacks_room(GroupId group, const EntryHead& proposal) const {
  std::string full;
  for (const Member& member : authority_.record(group).members) {
    const DiskState disk = disk_of(member.node);
    if (has_room(disk.room, proposal)) continue;
    absl::StrAppend(&full, full.empty() ? "" : ", ", "the disk of ", name_of(member.node), " is ", disk.percent,
                    " % full and accepts no ", disk.room == Room::kNoFiles ? "new files" : "appends");
  }
  return full;
}

// Why a group is not whole, for people.
std::string Host::reason(const Keeper& keeper) const {
  const Shortage& shortage = keeper.shortage();
  std::string text = keeper.waits_for();
  if (!text.empty() && shortage.why != Shortage::Why::kNone) text += "; ";
  switch (shortage.why) {
    case Shortage::Why::kNone:
      break;
    case Shortage::Why::kCopying:
      return absl::StrCat(text, "copying to ", name_of(shortage.node));
    case Shortage::Why::kNoNode:
      return absl::StrCat(text, "no other node is available to store it");
    case Shortage::Why::kFullDisk:
      return absl::StrCat(text, "the disk of ", name_of(shortage.node), " is full");
    case Shortage::Why::kSlowDisk:
      return absl::StrCat(text, "the disk of ", name_of(shortage.node), " is much slower than the others");
    case Shortage::Why::kSoon:
      return absl::StrCat(text, "a copy is about to start");
  }
  return text;
}

bool Host::has_caught_up() const {
  if (!registered_) return false;
  return std::ranges::all_of(authority_.groups(), [this](GroupId group) {
    const auto found = cells_.find(group);
    if (found != cells_.end() && found->second.replica.member()) return found->second.replica.sound();
    const ViewRecord& record = authority_.record(group);
    if (record.view.value == 0 || (record.members.size() >= copies() && record.member(options_.node) == nullptr))
      return true;
    Around now = around(group);
    now.targets.resize(std::min(now.copies, now.targets.size()));
    return now.disk_is_full || std::ranges::count(now.targets, options_.node) == 0;
  });
}

NodeHealth Host::health() {
  const StoreSpace space = deps_.store.space();
  NodeHealth health{.disk_bytes = space.disk.size,
                    .free_bytes = space.disk.free,
                    .room = own_disk_.room,
                    .scrubbed_percent = space.scrubbed_percent,
                    .bad_records = bad_records_,
                    .copy_bytes_per_s = copying_.bytes_per_s()};
  for (const auto& [group, each] : cells_) {
    const Replica& replica = each.replica;
    const bool in_doubt = replica.member() && !replica.sound();
    const std::string why = reason(each.keeper);
    if (why.empty() && !in_doubt) continue;
    health.groups.push_back(
        {group, static_cast<uint32_t>(each.keeper.shortage().replicas), in_doubt, copying_.bytes_left(replica), why});
  }
  return health;
}

// ------------------------------------------------------------------------------------------------ the meta store

void Host::hear_meta() {
  for (const io::MetaEvent& event : deps_.meta.take()) {
    std::set<GroupId> changed;
    if (const auto* snapshot = std::get_if<io::MetaSnapshot>(&event)) {
      changed = authority_.take(*snapshot);
      registered_ &= authority_.store(options_.node) != Uuid();  // A node without files may change its store (L7).
    }
    if (const auto* change = std::get_if<io::MetaChange>(&event)) changed = authority_.take(*change);
    // H19: this comes before any view that the copy has caused, so the two never act in the same one.
    const std::string home = authority_.home(options_.node);
    replaced_ = at_home_ && !home.empty() && home != options_.home && !broken(Variant::kHydfsOriginalContinues);
    if (replaced_) return;
    learn(changed);
    if (const auto* committed = std::get_if<io::MetaCommitted>(&event)) proposals_.hear(*committed);
  }
  if (authority_.ready() && !registered_ && register_home()) register_store();
}

// H2: before any replica of an empty store acts, the store is registered; then whoever knew the old one knows that it
// is lost. A store that is not new finds itself registered.
void Host::register_store() {
  if (authority_.store(options_.node) == store_ && authority_.copies() > 0) {
    registered_ = true;
    registered_ns_ = deps_.clock.now_ns();
    if (copies() != options_.copies)
      log_event(LogLevel::kWarn, "files.copies overridden by the cluster",
                {{"cluster", copies()}, {"setting", options_.copies}});
    std::set<GroupId> all = authority_.groups();
    for (const auto& [group, disk] : recovered_) all.insert(group);
    return learn(all);
  }
  if (registering_) return;
  registering_ = true;
  proposals_.add(authority_.register_store(options_.node, store_, options_.copies), Proposals::Priority::kNormal,
                 [this](const Status&) { registering_ = false; });
}

void Host::learn(const std::set<GroupId>& changed) {
  if (!registered_) return;
  for (const GroupId group : changed) {
    const ViewRecord& record = authority_.record(group);
    const bool here = cells_.count(group) > 0 || recovered_.count(group) > 0;
    if (!here && record.member(options_.node) == nullptr) continue;
    Cell& changed_cell = cell(group);
    if (record.view.value > 0) changed_cell.replica.learn(record, authority_.registered(group));
    changed_cell.due.dirty = true;
    changed_cell.due.tick_ns = 0;
  }
}

// Nodes that start together appear in membership and in the meta store one by one.
bool Host::expects_more_nodes(GroupId group, size_t targets) const {
  RS_CHECK(registered_, "the wait begins when this node has registered");
  std::set<Uuid> heard_of = alive_;
  for (const auto& [node, replica] : authority_.registered(group))
    if (lives(node)) heard_of.insert(node);
  return deps_.clock.now_ns() - registered_ns_ < (heard_of.size() > targets ? kStartingNodesNs : kUnheardNodesNs);
}

void Host::found_group(GroupId group) {
  const std::vector<Uuid> nodes = around(group).targets;
  if (!registered_ || nodes.size() < std::min<size_t>(copies(), 2)) return;
  if (proposing_.contains(group) || (nodes.size() < copies() && expects_more_nodes(group, nodes.size()))) return;
  const std::vector<Uuid> first(nodes.begin(), nodes.begin() + static_cast<int64_t>(std::min(nodes.size(), copies())));
  propose(group, authority_.found(group, first), Proposals::Priority::kAwaited);
}

// Proposals are repeated until they succeed. Unless a group has only one under way, the repetitions come faster than a
// slow meta store works them off, and every other transaction of the node waits behind them.
void Host::propose(GroupId group, std::optional<io::MetaTransaction> record, Proposals::Priority priority) {
  if (!record) return;
  RS_CHECK(proposing_.insert(group).second, "a group has one proposal under way");
  // H19: an original may reach the store before it hears that a copy has taken over.
  record->compares.push_back(authority_.same_home(options_.node));
  proposals_.add(*std::move(record), priority, [this, group](const Status&) { proposing_.erase(group); });
}

void Host::confirm_unfounded(std::function<void(bool)> done) {
  unconfirmed_.push_back(std::move(done));
  if (!confirming_) confirm_next();
}

// One transaction answers all who asked before it began: a list asks for every group.
void Host::confirm_next() {
  confirming_ = true;
  auto confirmed = [this, asked = std::exchange(unconfirmed_, {})](const Status& outcome) {
    confirming_ = false;
    for (const auto& done : asked) done(outcome.ok());
    if (!confirming_ && !unconfirmed_.empty()) confirm_next();
  };
  proposals_.add(authority_.nothing_founded(), Proposals::Priority::kAwaited, std::move(confirmed));
}

// ------------------------------------------------------------------------------------------------ around

void Host::see(std::shared_ptr<const membership::MemberView> view) {
  if (view_ != nullptr && view->number <= view_->number) return;
  view_ = std::move(view);
  alive_.clear();
  for (const membership::ListedMember& listed : view_->members)
    if (!final(listed.member.standing.state)) alive_.insert(listed.member.id.node);
  alive_.insert(options_.node);
  links_.see(*view_);
  for (auto& [group, each] : cells_) each.due.tick_ns = 0;
}

// A node that has just booted has not heard of the others yet. They are not dead for that.
bool Host::lives(const Uuid& node) const {
  if (view_ == nullptr || alive_.count(node) > 0) return true;
  const auto listed = [&](const membership::ListedMember& each) { return each.member.id.node == node; };
  const bool starts = deps_.clock.now_ns() - registered_ns_ < kStartingNodesNs;
  return (starts || view_->presence != membership::Presence::kIn) &&
         std::none_of(view_->members.begin(), view_->members.end(), listed);
}

Around Host::around(GroupId group) const {
  Around around;
  around.now_ns = deps_.clock.now_ns();
  around.copies = copies();
  std::vector<Uuid> stores;  // nodes that take replicas: their store is registered
  for (const Uuid& node : alive_)
    if (authority_.store(node) != Uuid()) stores.push_back(node);
  around.targets = successors(group, std::move(stores));
  around.alive = [this](const Uuid& node) { return lives(node); };
  around.full = [this](const Uuid& node) { return disk_of(node).room == Room::kNoAppends; };
  around.disk_is_full = around.full(options_.node);
  around.disk_stands_still = !written_.empty() && around.now_ns - disk_moved_ns_ >= kStillNs;
  around.drags = [this, group](const Uuid& node) {
    std::vector<DiskState> others;
    for (const Member& member : authority_.record(group).members)
      if (member.node != node) others.push_back(disk_of(member.node));
    return drags(disk_of(node), others);
  };
  around.unreachable_since_ns = [this](const Uuid& node) { return links_.unreachable_since_ns(node); };
  const std::set<Uuid> moved = authority_.moved_members(group);
  around.member_moved = !moved.empty() && !broken(Variant::kHydfsCopyClearedEarly);
  around.self_moved = around.member_moved && moved.contains(options_.node);
  around.primary_moved = around.member_moved && moved.contains(authority_.record(group).primary);
  return around;
}

void Host::tell_disk() {
  const StoreSpace space = deps_.store.space();
  own_disk_ = state_of(space.disk, options_.room);
  if (deps_.clock.now_ns() - space.synced_ns < kSlowNs) own_disk_.sync = sync_class(space.sync_ns);
  for (const Uuid& node : disks_.untold(own_disk_, living())) {
    const bool dials = own_disk_.room != Room::kEnough;  // else who is spoken with hears it
    if (node == options_.node || !(dials || links_.up(node))) continue;
    if (links_.send(node, encode(own_disk_)).ok()) disks_.told(node, own_disk_);
  }
}

void Host::hear_links() {
  for (const LinkChange& change : links_.take()) {
    if (!change.up) disks_.lost(change.node);
    for (auto& [group, each] : cells_) {
      if (!change.up) {
        each.replica.lost_touch(change.node);
        each.keeper.touch_lost();
        each.out.erase(change.node);
      }
      each.due.dirty = true;
      each.due.tick_ns = 0;
    }
  }
  for (const Uuid& node : links_.writable())
    for (auto& [group, each] : cells_)
      each.due.dirty |= each.out.count(node) > 0 || each.replica.peers().count(node) > 0;
}

bool Host::handle(io::NetEvent* event) {
  if (links_.handle(*event)) return true;
  if (const auto* accepted = std::get_if<io::Accepted>(event)) {
    accepted_[accepted->connection] = accepted->peer.node;
    return false;  // others may want to know too
  }
  if (const auto* closed = std::get_if<io::Closed>(event)) return hear_closed(closed->connection), false;
  auto* received = std::get_if<io::Received>(event);
  if (received == nullptr) return false;
  io::Frame& frame = received->frame;
  if (frame.type != kReplicationFrame && frame.type != kDiskFrame) return false;
  const auto from = accepted_.find(received->connection);
  if (from == accepted_.end()) return true;
  if (frame.type == kReplicationFrame) {
    receive(from->second, std::move(frame));
  } else if (const StatusOr<DiskState> disk = decode_disk(frame); disk.ok()) {
    disks_.heard(from->second, *disk, received->connection);
  }
  return true;
}

void Host::hear_closed(io::ConnectionId connection) {
  disks_.closed(connection);
  const auto found = accepted_.find(connection);
  if (found == accepted_.end()) return;
  const Uuid node = found->second;
  links_.want(node);  // did it die? Whoever dials it learns that
  accepted_.erase(found);
}

void Host::receive(const Uuid& from, io::Frame frame) {
  StatusOr<Envelope> envelope = decode(std::move(frame));
  if (!envelope.ok()) return log_event(LogLevel::kError, "malformed replica message", {{"from", uuid_text(from)}});
  if (!registered_) return;
  Cell& meant = cell(envelope->group);
  if (meant.replica.record().view.value == 0 && authority_.record(envelope->group).view.value > 0)
    meant.replica.learn(authority_.record(envelope->group), authority_.registered(envelope->group));
  meant.replica.receive(from, envelope->from, envelope->to, envelope->message);
  meant.due.dirty = true;
}

// ------------------------------------------------------------------------------------------------ the disk

void Host::hear_store() {
  for (StoreEvent& event : deps_.store.take()) {
    if (const auto* durable = std::get_if<Durable>(&event)) {
      std::map<GroupId, uint64_t> upto;
      disk_moved_ns_ = deps_.clock.now_ns();
      durable_ = durable->upto;
      for (; !written_.empty() && written_.front().id <= durable->upto; written_.pop_front())
        upto[written_.front().group] = written_.front().count;
      for (const auto& [group, count] : upto) {
        Cell& written = cells_.at(group);
        written.replica.durable(count);
        written.due.dirty = true;
      }
    } else if (auto* read = std::get_if<ReadDone>(&event)) {
      const auto found = reads_.find(read->id);
      RS_CHECK(found != reads_.end(), "a read is answered once");
      reads_.extract(found).mapped()(*read);
    } else if (const auto* bad = std::get_if<FoundBad>(&event)) {
      log_event(LogLevel::kError, "corrupt record", {{"group", bad->group.value}, {"index", bad->index.value}});
      ++bad_records_;
      Cell& hurt = cell(bad->group);
      hurt.replica.found_bad(bad->index);
      hurt.due.dirty = true;
      hurt.due.tick_ns = 0;
    } else if (const auto* failed = std::get_if<Failed>(&event)) {
      disk_ = failed->why;
    }
  }
}

void Host::load(GroupId group, LogIndex index, Loaded loaded) {
  const GroupLog& log = cells_.at(group).replica.log();
  if (index > log.end()) return loaded(absl::AbortedError("the entry no longer exists"));
  const Position at = log.position(index);
  if (Payload cached = cache_.find(group, at)) return loaded(cached);
  reads_[deps_.store.read(group, index)] = [this, group, index, at, loaded](const ReadDone& done) {
    const StatusOr<Payload>& read = done.payload;
    Cell& here = cells_.at(group);
    const bool same = index <= here.replica.log().end() && here.replica.log().position(index) == at;
    if (!read.ok() && same && absl::IsDataLoss(read.status())) {
      ++bad_records_;
      here.replica.found_bad(index);
      here.due.dirty = true;
      here.due.tick_ns = 0;
    }
    loaded(same ? read : absl::AbortedError("the entry no longer exists"));
  };
}

void Host::locate(GroupId group, LogIndex index, Located located) {
  reads_[deps_.store.locate(group, index)] = [located = std::move(located)](ReadDone& done) {
    located(std::move(done.place));
  };
}

void Host::write(GroupId group, Cell* cell, Write write) {
  WriteId id;
  if (auto* entry = std::get_if<WriteEntry>(&write)) {
    // Readers ask the primary. A huge upload would push all else out of its page cache, so only its beginning stays.
    constexpr uint32_t kCachedParts = 256;
    const bool read_here = cell->replica.leads() && entry->entry.head.part < kCachedParts;
    cache_.put(group, entry->entry.head.at, entry->entry.payload);
    operations_.received(group, entry->entry.head, &cell->replica, deps_.clock.now_ns());
    id = deps_.store.append(group, std::move(entry->entry), read_here);
  } else if (const auto* cut = std::get_if<WriteCut>(&write)) {
    id = deps_.store.cut(group, cut->last_kept);
  } else {
    id = deps_.store.set_row(group, std::get<WriteRow>(write).row);
  }
  RS_CHECK(written_.empty() || written_.back().id < id, "writes are done in the order they were asked for");
  if (written_.empty()) disk_moved_ns_ = deps_.clock.now_ns();
  written_.push_back({id, group, ++cell->asked_writes});
}

// ------------------------------------------------------------------------------------------------ what replicas say

void Host::work(GroupId group, Cell* cell) {
  cell->due.dirty = false;
  for (bool more = true; more;) {
    more = false;
    for (Write& each : cell->replica.take_writes()) write(group, cell, std::move(each)), more = true;
    for (Output& each : cell->replica.take()) perform(group, cell, std::move(each)), more = true;
  }
  pump(group, cell);
}

void Host::perform(GroupId group, Cell* cell, Output output) {
  if (auto* send = std::get_if<Send>(&output)) return dispatch(group, cell, std::move(*send));
  if (const auto* answer = std::get_if<Answer>(&output)) {
    if (failpoints_armed() && answer->kind == Answer::Kind::kDone &&
        cell->replica.log().at(answer->index).kind == EntryKind::kAppend)
      failpoint("hydfs.append-unanswered");
    return answered(group, *answer);
  }
  if (const auto* swap = std::get_if<Swap>(&output)) {
    if (proposing_.contains(group)) return;
    log_event(LogLevel::kInfo, "view proposed",
              {{"group", group.value}, {"view", swap->next.view.value}, {"members", swap->next.members.size()}});
    // Without a primary, the group serves nobody until the swap is done.
    const auto priority = cell->replica.leads() ? Proposals::Priority::kNormal : Proposals::Priority::kAwaited;
    return propose(group, authority_.swap(group, *swap), priority);
  }
  const Register& asked = std::get<Register>(output);
  if (cell->registering) return;  // a start that came twice is one session
  const Uuid fresh = random_uuid(deps_.random.next(), deps_.random.next());
  std::optional<io::MetaTransaction> transaction = authority_.start_copy(group, options_.node, asked.view, fresh);
  if (!transaction) return;
  cell->registering = true;
  proposals_.add(*std::move(transaction), Proposals::Priority::kNormal,
                 [this, group, asked, fresh](const Status& done) {
                   Cell& learner = cells_.at(group);
                   learner.registering = false;
                   if (!done.ok()) return;
                   learner.replica.registered(asked, fresh);
                   learner.due.dirty = true;
                 });
}

void Host::dispatch(GroupId group, Cell* cell, Send send) {
  links_.want(send.to_node);
  if (std::holds_alternative<StartCopy>(send.message))
    log_event(LogLevel::kInfo, "replica copy started", {{"group", group.value}, {"to", uuid_text(send.to_node)}});
  const auto outgoing = std::make_shared<Outgoing>(Outgoing{std::move(send), 0});
  cell->out[outgoing->send.to_node].push_back(outgoing);
  fill(group, outgoing.get(), outgoing);
  flush(group, cell, outgoing->send.to_node);
}

// The payloads that a message carries: from memory, else from the disk.
void Host::fill(GroupId group, Outgoing* outgoing, const std::shared_ptr<Outgoing>& held) {
  std::vector<Entry*> entries;
  if (auto* append = std::get_if<Append>(&outgoing->send.message))
    for (Entry& entry : append->entries) entries.push_back(&entry);
  if (auto* told = std::get_if<TellEntry>(&outgoing->send.message)) entries.push_back(&told->entry);
  for (Entry* entry : entries) {
    if (entry->head.length == 0) continue;
    if ((entry->payload = cache_.find(group, entry->head.at)) != nullptr) continue;
    ++outgoing->missing;
    load(group, entry->head.at.index, [this, group, entry, held](const StatusOr<Payload>& read) {
      const Uuid node = held->send.to_node;
      Cell& source = cells_.at(group);
      source.due.dirty = true;
      if (!read.ok()) {  // what follows it must not overtake it
        source.out.erase(node);
        source.replica.lost_touch(node);
        return;
      }
      entry->payload = *read;
      --held->missing;
    });
  }
}

void Host::flush(GroupId group, Cell* cell, const Uuid& node) {
  const auto queue = cell->out.find(node);
  if (queue == cell->out.end()) return;
  while (!queue->second.empty() && queue->second.front()->missing == 0) {
    const Send& next = queue->second.front()->send;
    const Envelope envelope{group, cell->replica.row().replica, next.to_replica, next.message};
    const Status sent = links_.send(node, encode(envelope));
    if (absl::IsResourceExhausted(sent)) return;
    if (!sent.ok()) cell->replica.lost_touch(node);
    queue->second.pop_front();
  }
  if (queue->second.empty()) cell->out.erase(queue);
}

bool Host::window_open(const Cell& cell, const Replica::Peer& peer) const {
  uint64_t bytes = 0;
  const GroupLog& log = cell.replica.log();
  for (LogIndex index = peer.acked.next(); index <= peer.sent && index <= log.end();) {
    const EntryHead& head = log.at(index);
    bytes += 256 + head.length;
    if (bytes >= options_.window_bytes) return false;
    index = head.at.index.next();
  }
  return true;
}

// A group that waits for its copy is not held back (H14).
bool Host::may_send(GroupId group, const Cell& cell, const Uuid& node) {
  const Replica::Peer& peer = cell.replica.peers().at(node);
  if (!window_open(cell, peer)) return false;
  const bool learner = cell.replica.learner() && cell.replica.learner()->node == node;
  if (!learner || !peer.matched || !cell.keeper.waits_for().empty()) return true;
  return copying_.may_send(group, peer, deps_.clock.now_ns());
}

void Host::pump(GroupId group, Cell* cell) {
  copying_.look(group, cell->replica);
  operations_.look(group, cell->replica);
  std::vector<Uuid> nodes;
  for (const auto& [node, peer] : cell->replica.peers()) nodes.push_back(node);
  const int64_t now_ns = deps_.clock.now_ns();
  const bool tell = now_ns >= cell->tell_ns;
  for (const Uuid& node : nodes) {
    flush(group, cell, node);
    while (cell->out.count(node) == 0 && cell->replica.peers().count(node) > 0 && links_.up(node) &&
           may_send(group, *cell, node)) {
      // A crash test ends a primary that has an entry durable and has sent it to nobody: there it syncs first.
      if (failpoints_armed() && cell->replica.durable_end() < cell->replica.log().end()) break;
      std::optional<Send> next = cell->replica.next_append(node, kAppendEntries, kAppendBytes, tell);
      if (!next) break;
      const Append& append = std::get<Append>(next->message);
      if (cell->replica.learner() && cell->replica.learner()->node == node) copying_.sent(group, append);
      if (!append.entries.empty() && append.entries.back().head.kind == EntryKind::kAppend)
        failpoint("hydfs.append-unsent");
      dispatch(group, cell, *std::move(next));
    }
  }
  const auto behind = [&](const Uuid& node) { return cell->replica.owes_commit(node); };
  const bool later = !tell && std::any_of(nodes.begin(), nodes.end(), behind);
  cell->tell_ns = later ? std::min(cell->tell_ns, now_ns + kTellNs) : INT64_MAX;
  cell->due.tick_ns = std::min(cell->due.tick_ns, cell->tell_ns);
}

void Host::tick(GroupId group, Cell* cell) {
  const bool led = cell->replica.leads();
  cell->due.tick_ns = cell->keeper.tick(&cell->replica, around(group));
  if (led && !cell->replica.leads())
    cell->out.clear();  // entries that may wait for the disk, before the word that it quit
  cell->due.dirty = true;
}

int64_t Host::step() {
  if (replaced_) return INT64_MAX;
  hear_meta();
  if (replaced_) return INT64_MAX;
  hear_store();
  hear_links();
  tell_disk();
  operations_.step(deps_.clock.now_ns());
  for (const GroupId group : copying_.due(deps_.clock.now_ns())) cells_.at(group).due.dirty = true;
  proposals_.send(&deps_.meta, [this](const io::MetaCompare& compare) { return authority_.holds(compare); });
  int64_t next_ns = std::min(links_.step(), deps_.meta.step());
  const int64_t now_ns = deps_.clock.now_ns();
  const bool decides = registered_ && !ending_;
  for (uint16_t number = 0; number < kGroups; ++number) {
    const GroupId group(number);
    const Due& due = due_[number];
    if (decides && now_ns >= due.tick_ns) tick(group, &cells_.at(group));
    while (due.dirty) work(group, &cells_.at(group));
    if (decides) next_ns = std::min(next_ns, due.tick_ns);
  }
  hear_links();
  return std::min(next_ns, copying_.next_ns());
}
}  // namespace rs::hydfs
