#include "node/storage/file_watches.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/fields.h"
#include "hydfs/name.h"
#include "streams/client.h"

namespace rs {
namespace {
constexpr int64_t kSessionIdleNs = 5 * kSecond;
constexpr int64_t kNodeAnswerNs = 2 * storage::kWatchNs, kNodeRetryNs = 200 * kMillisecond;
constexpr uint64_t kScannedEntries = 256;  // A group that has moved further is listed instead.
constexpr size_t kChangesAtOnce = 1024;    // An answer ends with the group that reaches this number.

// An empty or malformed cursor starts over, which reports every file again.
std::vector<uint64_t> decode_cursor(std::string_view bytes) {
  std::vector<uint64_t> cursor;
  if (!read_fields(bytes, &cursor) || cursor.size() != hydfs::kGroups) cursor.assign(hydfs::kGroups, 0);
  return cursor;
}

bool is_watched(const std::vector<std::string>& names, const std::string& file) {
  return std::ranges::any_of(
      names, [&](const std::string& name) { return name.ends_with('/') ? file.starts_with(name) : file == name; });
}
}  // namespace

// The request of a watcher, while it waits for its reply.
class FileWatches::Waiter final : public storage::Call {
 public:
  explicit Waiter(storage::Service::Done done) : done(std::make_shared<storage::Service::Done>(std::move(done))) {}
  const std::shared_ptr<storage::Service::Done> done;  // Shared so that the session notices a cancellation.
};

// The questions to the nodes outlive a watcher's request, so the answer of a slow node is kept for the next one.
class FileWatches::Session {
 public:
  Session(const files::Deps& deps, const storage::WatchFiles& watch)
      : deps_(deps), watch_(watch), cursor_(decode_cursor(watch.cursor)) {}
  ~Session() {
    for (const auto& [node, state] : nodes_) deps_.fs.caller().cancel(state.call);
  }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // False if the watcher has missed a reply, or watches something else now.
  bool continues(const storage::WatchFiles& watch) const {
    return watch.cursor == watch_.cursor && watch.names == watch_.names;
  }
  void wait(const Waiter& waiter) {
    waiter_ = waiter.done;
    asked_ns_ = deps_.clock.now_ns();
  }
  bool has_waiter() const { return !waiter_.expired(); }
  int64_t expiry_ns() const { return asked_ns_ + kSessionIdleNs; }

  // Returns the next time to call it. A reply is left in `replies`, for the caller to deliver.
  int64_t step(std::vector<std::function<void()>>* replies) {
    if (!has_waiter()) return expiry_ns();
    const int64_t until_ns = asked_ns_ + storage::kWatchNs;
    if (changes_.empty() && deps_.clock.now_ns() < until_ns) return std::min(until_ns, ask_nodes());
    watch_.cursor = write_fields(cursor_);
    replies->push_back([waiter = std::exchange(waiter_, {}),
                        changes = storage::FileChanges{std::exchange(changes_, {}), watch_.cursor}] {
      if (const auto done = waiter.lock()) (*done)(changes);
    });
    return expiry_ns();
  }

 private:
  struct Node {
    hydfs::CallId call;  // Zero if no question is open.
    int64_t retry_ns = 0;
  };

  int64_t ask_nodes() {
    int64_t next_ns = kNever;
    for (const Uuid& node : deps_.fs.host().living()) {
      Node& state = nodes_[node];
      if (state.call != hydfs::CallId()) continue;
      if (state.retry_ns > deps_.clock.now_ns()) {
        next_ns = std::min(next_ns, state.retry_ns);
        continue;
      }
      const storage::WatchFiles watch{watch_.names, watch_.watcher, write_fields(cursor_)};
      const hydfs::ServiceAsk ask{hydfs::ServiceAsk::Needs::kAnyNode, storage::encode(watch)};
      state.call = deps_.fs.caller().call({0, hydfs::GroupId(), ask}, {kNodeAnswerNs, node},
                                          [this, &state](const auto& reply) { take_answer(reply, &state); });
    }
    return next_ns;
  }

  void take_answer(const StatusOr<hydfs::Reply>& reply, Node* state) {
    state->call = {};
    deps_.news();
    StatusOr<storage::Reply> decoded = reply.ok() ? storage::decode_reply(reply->text) : reply.status();
    auto* answer = decoded.ok() ? std::get_if<storage::FileChanges>(&*decoded) : nullptr;
    if (answer == nullptr) {
      state->retry_ns = deps_.clock.now_ns() + kNodeRetryNs;
      return;
    }
    std::ranges::move(answer->files, std::back_inserter(changes_));
    std::ranges::transform(cursor_, decode_cursor(answer->cursor), cursor_.begin(), std::ranges::max);
  }

  const files::Deps& deps_;
  storage::WatchFiles watch_;     // With the cursor of the last reply.
  std::vector<uint64_t> cursor_;  // After changes_.
  std::vector<storage::FileChange> changes_;
  std::map<Uuid, Node> nodes_;
  std::weak_ptr<storage::Service::Done> waiter_;
  int64_t asked_ns_ = 0;
};

FileWatches::FileWatches(const files::Deps& deps) : deps_(deps) {}
FileWatches::~FileWatches() = default;

std::unique_ptr<storage::Call> FileWatches::call(storage::WatchFiles watch, storage::Service::Done done) {
  std::unique_ptr<Session>& session = sessions_[watch.watcher];
  if (!session || !session->continues(watch)) session = std::make_unique<Session>(deps_, watch);
  auto waiter = std::make_unique<Waiter>(std::move(done));
  session->wait(*waiter);
  return waiter;
}

void FileWatches::serve(const storage::WatchFiles& watch, hydfs::Server::Done done) {
  std::set<hydfs::GroupId> groups;
  for (const std::string& name : watch.names) {
    groups.insert(hydfs::group_of(name));
    for (uint16_t group = 0; name.ends_with('/') && group < hydfs::kGroups; ++group) groups.emplace(group);
  }
  questions_.push_back({watch.names,
                        {groups.begin(), groups.end()},
                        decode_cursor(watch.cursor),
                        deps_.clock.now_ns() + storage::kWatchNs,
                        std::move(done)});
  deps_.news();
}

void FileWatches::add_changes(Question* question, hydfs::GroupId group,
                              std::vector<storage::FileChange>* changes) const {
  hydfs::Replica* replica = deps_.fs.host().replica(group);
  uint64_t& seen = question->cursor[group.value];
  if (replica == nullptr || !replica->serves() || replica->shown().value <= seen) return;
  const hydfs::LogIndex shown = replica->shown();
  const hydfs::Table& table = replica->table();
  std::map<std::string_view, const hydfs::FileRow*> files;
  const auto add = [&](const hydfs::FileRow* file) {
    if (file != nullptr && file->exists(shown) && is_watched(question->names, file->name)) files[file->name] = file;
  };
  if (shown.value - seen <= kScannedEntries && replica->log().sound()) {
    for (uint64_t index = seen + 1; index <= shown.value; ++index)
      add(table.find(replica->log().at(hydfs::LogIndex(index)).file));
  } else {
    for (const std::string& name : question->names) std::ranges::for_each(table.files_below(name, shown), add);
  }
  for (const auto& [name, file] : files) changes->push_back({file->id, file->name, file->size_at(shown)});
  seen = shown.value;
}

int64_t FileWatches::answer_questions() {
  int64_t next_ns = kNever;
  for (auto question = questions_.begin(); question != questions_.end();) {
    storage::FileChanges changes;
    for (size_t i = 0; i < question->groups.size() && changes.files.size() < kChangesAtOnce; ++i)
      add_changes(&*question, question->groups[i], &changes.files);
    if (changes.files.empty() && deps_.clock.now_ns() < question->until_ns) {
      next_ns = std::min(next_ns, question->until_ns);
      ++question;
      continue;
    }
    changes.cursor = write_fields(question->cursor);
    const hydfs::Server::Done done = std::move(question->done);
    question = questions_.erase(question);
    done(streams::service_reply(std::move(changes)));
  }
  return next_ns;
}

int64_t FileWatches::step() {
  int64_t next_ns = answer_questions();
  const int64_t now_ns = deps_.clock.now_ns();
  std::erase_if(sessions_, [now_ns](const auto& session) {
    return !session.second->has_waiter() && session.second->expiry_ns() <= now_ns;
  });
  std::vector<std::function<void()>> replies;  // A callback may send the next watch, and so replace its session.
  for (const auto& [watcher, session] : sessions_) next_ns = std::min(next_ns, session->step(&replies));
  for (const auto& reply : replies) reply();
  return next_ns;
}
}  // namespace rs
