#include "hydfs/store/store.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/check.h"
#include "base/variants.h"
#include "hydfs/store/cleaner.h"
#include "hydfs/store/journal.h"
#include "hydfs/store/queue.h"
#include "hydfs/store/scrubber.h"

namespace rs::hydfs {
namespace {
constexpr uint64_t kCarriedBytes = uint64_t{512} << 10;  // with each turn, while a segment is being cleaned
constexpr size_t kHeadBytes = 256;                       // what anything that waits takes, beside its payload
constexpr int64_t kNoRoomRetryNs = 100'000'000;          // until a disk without room is asked again
constexpr int64_t kMeasureNs = 1'000'000'000;            // an idle store looks how much room there is
}  // namespace

class Store::Impl {
 public:
  Impl(StoreDeps deps, const StoreOptions& options, std::unique_ptr<store::Journal> journal)
      : deps_(std::move(deps)),
        options_(options),
        journal_(std::move(journal)),
        cleaner_(journal_.get()),
        scrubber_(journal_.get(), options.scrub_bytes_per_s, deps_.clock->now_ns()) {
    queue_.publish({}, journal_->space());
  }

  const StoreDeps& deps() const { return deps_; }
  store::StoreQueue& queue() { return queue_; }
  const StoreOptions& options() const { return options_; }
  WriteId ask(Store* loop, store::Work work, size_t bytes) {
    const auto asked = queue_.write(std::move(work), bytes);
    if (asked.wake) deps_.runner->wake(loop);
    return WriteId(asked.id);
  }

  io::Wake step() {
    if (ended_) return {io::Wake::Kind::kDone};
    const Status status = advance();
    if (!status.ok()) events_.push_back(Failed{status});
    publish();
    if (!status.ok() || done_) {
      ended_ = true;
      return {io::Wake::Kind::kDone};
    }
    if (busy_ || (queue_.waiting() && !full_)) return {io::Wake::Kind::kAgain};
    const int64_t now_ns = deps_.clock->now_ns();
    int64_t next_ns = scrubber_.is_on() ? scrubber_.next_ns() : INT64_MAX;
    if (full_) next_ns = std::min(next_ns, now_ns + kNoRoomRetryNs);
    if (deps_.space) next_ns = std::min(next_ns, now_ns + kMeasureNs);
    if (next_ns == INT64_MAX) return {io::Wake::Kind::kIdle};
    return {io::Wake::Kind::kAt, next_ns};
  }

 private:
  Status advance() {
    RS_RETURN_IF_ERROR(journal_->roll_if_due());
    const uint64_t most = options_.group_bytes + kMaxPayloadBytes + kHeadBytes;
    const size_t asked = queue_.queued_bytes();  // more may come at any time
    const StatusOr<bool> room = journal_->make_room(std::min<uint64_t>(asked, most));
    if (!room.ok()) return room.status();
    full_ = !*room;
    store::Turn turn = full_ ? queue_.take_reads() : queue_.take({options_.group_bytes, asked});
    if (!turn.changes.empty()) RS_RETURN_IF_ERROR(change(turn.changes));
    const int64_t put_begin_ns = deps_.clock->now_ns();
    RS_RETURN_IF_ERROR(put(turn.records));
    const int64_t put_ns = deps_.clock->now_ns() - put_begin_ns;
    if (broken(Variant::kHydfsAckBeforeSync)) say_durable(turn);
    const StatusOr<bool> unclean = cleaner_.has_work();
    if (!unclean.ok()) return unclean.status();
    busy_ = *unclean;
    if (busy_ && !turn.closed) RS_RETURN_IF_ERROR(cleaner_.carry(kCarriedBytes, &events_));
    if (!reads_.empty()) RS_RETURN_IF_ERROR(answer_reads());
    if (!journal_->is_synced()) RS_RETURN_IF_ERROR(sync(put_ns));
    if (!broken(Variant::kHydfsAckBeforeSync)) say_durable(turn);
    publish();  // whoever waits for that need not wait for what follows
    if (std::exchange(new_hole_, false)) RS_RETURN_IF_ERROR(journal_->write_superblock());
    if (busy_ && !turn.closed) RS_RETURN_IF_ERROR(cleaner_.finish());
    if (turn.closed) return end();
    if (busy_ || queue_.waiting()) return Ok();
    RS_RETURN_IF_ERROR(scrubber_.step(deps_.clock->now_ns(), &events_));
    return journal_->needs_mark() ? journal_->put_mark() : Ok();
  }

  Status change(const std::vector<store::Work>& changes) {
    for (const store::Work& work : changes) {
      if (const auto* row = std::get_if<store::SetRow>(&work)) journal_->set_row(row->group, row->row);
      if (const auto* cut = std::get_if<store::CutLog>(&work)) journal_->cut(cut->group, cut->last_kept);
    }
    return journal_->write_superblock();
  }

  Status put(const std::vector<store::Work>& records) {
    for (const store::Work& work : records) {
      if (const auto* append = std::get_if<store::AppendEntry>(&work))
        RS_RETURN_IF_ERROR(journal_->append(append->group, append->entry, append->read_here));
      if (const auto* read = std::get_if<store::ReadPayload>(&work)) reads_.push_back(*read);
    }
    return Ok();
  }

  // Before the sync, which a reader need not wait for. What an error of the disk means here, the checksums tell.
  Status answer_reads() {
    RS_RETURN_IF_ERROR(journal_->flush());
    for (const store::ReadPayload& read : reads_) {
      if (read.only_locates) {
        auto& done = std::get<ReadDone>(events_.emplace_back(std::in_place_type<ReadDone>));
        done.id = read.id;
        done.payload = Payload();
        done.place = journal_->locate(read.group, read.index);
        continue;
      }
      auto payload = journal_->read(read.group, read.index);
      if (absl::IsDataLoss(payload.status())) new_hole_ = journal_->set_bad(read.group, read.index) || new_hole_;
      events_.push_back(ReadDone{read.id, std::move(payload)});
    }
    reads_.clear();
    return Ok();
  }

  // The time of the writes counts too: those that bypass the page cache have waited for the disk already.
  Status sync(int64_t put_ns) {
    const int64_t begin_ns = deps_.clock->now_ns();
    RS_RETURN_IF_ERROR(journal_->sync());
    synced_ns_ = deps_.clock->now_ns();
    syncs_ns_[syncs_++ % syncs_ns_.size()] = put_ns + synced_ns_ - begin_ns;
    return Ok();
  }

  void say_durable(const store::Turn& turn) {
    if (turn.upto.value == 0) return;
    queue_.durable(turn);
    events_.push_back(Durable{turn.upto});
  }

  Status end() {  // the superblock names what is durable, so a tail that vanishes while nobody runs is seen
    done_ = true;
    return journal_->write_superblock();
  }

  void publish() {
    const bool any = !events_.empty();
    StoreSpace space = journal_->space();
    space.scrubbed_percent = scrubber_.percent();
    space.sync_ns = *std::min_element(syncs_ns_.begin(), syncs_ns_.end());
    space.synced_ns = synced_ns_;
    queue_.publish(std::exchange(events_, {}), space);
    if (any && deps_.wake) deps_.wake();
  }

  const StoreDeps deps_;
  const StoreOptions options_;
  store::StoreQueue queue_;

  // Of the loop.
  std::unique_ptr<store::Journal> journal_;
  store::Cleaner cleaner_;
  store::Scrubber scrubber_;
  std::vector<StoreEvent> events_;
  std::vector<store::ReadPayload> reads_;
  bool new_hole_ = false;  // found by a reader, not durable yet
  bool full_ = false;      // the disk has no room for what waits
  bool busy_ = false, done_ = false, ended_ = false;
  std::array<int64_t, 4> syncs_ns_{};  // how long the last ones took
  size_t syncs_ = 0;
  int64_t synced_ns_ = 0;
};

Store::Store(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Store::~Store() = default;

StatusOr<std::unique_ptr<Store>> Store::open(const StoreDeps& deps, const StoreOptions& options, Recovered* found) {
  RS_CHECK(deps.directory != nullptr && deps.random != nullptr && deps.clock != nullptr && deps.runner != nullptr,
           "a store needs a directory, randomness, a clock and a runner");
  auto journal = store::Journal::open(deps, options, found);
  if (!journal.ok()) return journal.status();
  return std::unique_ptr<Store>(new Store(std::make_unique<Impl>(deps, options, *std::move(journal))));
}

io::Wake Store::step() { return impl_->step(); }

WriteId Store::append(GroupId group, Entry entry, bool read_here) {
  const size_t bytes = kHeadBytes + entry.head.name.size() + (entry.payload == nullptr ? 0 : entry.payload->size());
  return impl_->ask(this, store::AppendEntry{group, std::move(entry), read_here}, bytes);
}
WriteId Store::cut(GroupId group, LogIndex last_kept) {
  return impl_->ask(this, store::CutLog{group, last_kept}, kHeadBytes);
}
WriteId Store::set_row(GroupId group, const ReplicaRow& row) {
  return impl_->ask(this, store::SetRow{group, row}, kHeadBytes);
}
ReadId Store::read(GroupId group, LogIndex index) {
  const auto asked = impl_->queue().read(group, index);
  if (asked.wake) impl_->deps().runner->wake(this);
  return ReadId(asked.id);
}

ReadId Store::locate(GroupId group, LogIndex index) {
  const auto asked = impl_->queue().read(group, index, true);
  if (asked.wake) impl_->deps().runner->wake(this);
  return ReadId(asked.id);
}

std::vector<StoreEvent> Store::take() { return impl_->queue().take_events(); }
bool Store::full() const { return impl_->queue().queued_bytes() >= impl_->options().queued_bytes; }
StoreSpace Store::space() const {
  StoreSpace space = impl_->queue().space();
  if (space.disk.size != UINT64_MAX) space.disk.free -= std::min(space.disk.free, impl_->queue().queued_bytes());
  return space;
}
void Store::close() {
  if (impl_->queue().close()) impl_->deps().runner->wake(this);
}
}  // namespace rs::hydfs
