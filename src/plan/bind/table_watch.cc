#include "plan/bind/table_watch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/file/inputs.h"
#include "connectors/hydfs/lookup.h"
#include "io/memory_directory.h"
#include "operators/join/lookup/reloading_lookup.h"
#include "plan/bind/lookup_tables.h"

namespace rs {
namespace {
constexpr int64_t kLongestSettlingNs = kSecond;
constexpr int64_t kTableReplyNs = 2 * kMillisecond;  // How often the reply to a request is looked for.
constexpr int kUnsettledChecks = 5;                  // A table that changes so often in a row is reported.

// The files of a table. Each function returns nothing while it waits for a reply, and must then be called again.
class WatchedFiles {
 public:
  virtual ~WatchedFiles() = default;
  virtual std::optional<std::string> stamp() = 0;  // A text that changes whenever the files do, or go missing.
  virtual std::optional<StatusOr<LookupTable>> read(
      uint32_t revision) = 0;  // The version of the last stamp, or a later one.
};

class WatchedLocalFiles final : public WatchedFiles {
 public:
  WatchedLocalFiles(LookupWords words, const LookupTable& first, io::Directory* files)
      : words_(std::move(words)), source_(lookup_source(words_).value_or(SourceSpec())), first_(first), files_(files) {}

  std::optional<std::string> stamp() override {
    std::string text;
    for (const std::string& path : list_paths(source_, *files_).value_or(std::vector<std::string>())) {
      const io::FileStat file = files_->stat(path).value_or(io::FileStat());
      absl::StrAppend(&text, path, " ", file.inode, " ", file.size, " ", file.mtime_ns, " ", file.ctime_ns, "\n");
    }
    return text;
  }
  std::optional<StatusOr<LookupTable>> read(uint32_t revision) override {
    return read_later_version(words_, first_, revision, files_);
  }

 private:
  const LookupWords words_;
  const SourceSpec source_;
  const LookupTable& first_;
  io::Directory* const files_;
};

// A file in HyDFS only grows, and gets a new id when it is replaced.
class WatchedStoredFile final : public WatchedFiles {
 public:
  WatchedStoredFile(LookupWords words, const LookupTable& first, StorageClient* storage)
      : words_(std::move(words)), name_(stored_table_name(words_)), first_(first), storage_(*storage) {}

  std::optional<std::string> stamp() override {
    if (!pending_) pending_ = storage_.send(storage::ListFiles{name_}, [] {});
    const std::optional<StatusOr<storage::FileChanges>> listed = take_reply<storage::FileChanges>(&pending_);
    if (!listed) return std::nullopt;
    file_ = listed->ok() ? no_such_input(name_) : listed->status();
    if (listed->ok() && !(*listed)->files.empty()) file_ = (*listed)->files[0];
    return file_.ok() ? absl::StrCat(uuid_text(file_->id), " ", file_->size) : "";
  }

  std::optional<StatusOr<LookupTable>> read(uint32_t revision) override {
    const std::optional<Status> fetched = fetch();
    if (!fetched) return std::nullopt;
    io::MemoryDirectory copy;
    copy.put(name_, std::exchange(content_, {}));
    return fetched->ok() ? read_later_version(words_, first_, revision, &copy) : StatusOr<LookupTable>(*fetched);
  }

 private:
  std::optional<Status> fetch() {
    if (!file_.ok()) return file_.status();
    RS_CHECK(content_.empty() || pending_ != nullptr, "a part of the file is kept only while the next one is awaited");
    const uint64_t size = file_->size;
    if (const Status fits = check_lookup_file_bytes(words_, size); !fits.ok()) return fits;
    while (content_.size() < size) {
      const auto length = static_cast<uint32_t>(std::min<uint64_t>(size - content_.size(), storage::kMaxTextBytes));
      const storage::Target target{storage::Target::Kind::kFile, name_, file_->id};
      if (!pending_) pending_ = storage_.send(storage::Read{target, content_.size(), length}, [] {});
      const std::optional<StatusOr<storage::Bytes>> bytes = take_reply<storage::Bytes>(&pending_);
      if (!bytes) return std::nullopt;
      if (!bytes->ok()) return bytes->status();
      if ((*bytes)->text.empty()) return make_error(ErrorId::kApiAnswer, name_ + " ends before its size");
      content_ += (*bytes)->text;
    }
    return Ok();
  }

  const LookupWords words_;
  const std::string name_;
  const LookupTable& first_;
  StorageClient& storage_;
  StatusOr<storage::FileChange> file_;
  std::unique_ptr<PendingReply> pending_;
  std::string content_;
};

// Reads the files when their stamp changes. The result counts only if the stamp is still the same a while later, so a
// file that is being written or replaced is neither used nor reported.
class SettlingWatch final : public TableWatch {
 public:
  SettlingWatch(std::unique_ptr<WatchedFiles> files, const LookupWords& words, const TableWatchDeps& deps, TaskId task,
                uint32_t revision)
      : files_(std::move(files)),
        name_(words.source[0]),
        period_ns_(words.reload_ns),
        deps_(deps),
        task_(task),
        revision_(revision) {
    RS_CHECK(period_ns_ > 0, "the stage has reload=");
  }

  std::optional<std::string> poll(const std::string& current, io::Wake* wake) override {
    std::optional<std::string> rows;
    if (deps_.clock->now_ns() >= due_ns_ && !is_reading_) rows = check();
    if (deps_.clock->now_ns() >= due_ns_ && is_reading_) read(current);
    *wake = {io::Wake::Kind::kAt, std::max(due_ns_, deps_.clock->now_ns() + kTableReplyNs)};
    return rows;
  }
  bool has_looked() const override { return has_looked_; }

 private:
  std::optional<std::string> check() {
    RS_CHECK(!is_reading_, "the files answer one request at a time");
    std::optional<std::string> stamp = files_->stamp();
    if (!stamp) return std::nullopt;
    std::optional<StatusOr<LookupTable>> found = std::exchange(found_, {});
    if (stamp != stamp_) {
      has_looked_ |= found.has_value();
      if (found && ++unsettled_ == kUnsettledChecks) warn("it changes too often to tell when it is complete");
      stamp_ = std::move(stamp);
      is_reading_ = true;
      return std::nullopt;
    }
    rest();
    if (!found) return std::nullopt;
    if (!found->ok()) {
      warn(report_of(found->status()).message);
      return std::nullopt;
    }
    note_recovery();
    return std::move((*found)->rows);
  }

  void read(const std::string& current) {
    RS_CHECK(stamp_ && !found_, "the files are read once for each stamp");
    found_ = files_->read(revision_);
    if (!found_) return;
    is_reading_ = false;
    due_ns_ = deps_.clock->now_ns() + std::min(period_ns_, kLongestSettlingNs);
    if (!found_->ok() || (*found_)->rows != current) return;
    found_.reset();
    note_recovery();
    rest();
  }

  void rest() {
    has_looked_ = true;
    unsettled_ = 0;
    due_ns_ = deps_.clock->now_ns() + period_ns_;
  }

  void warn(const std::string& why) {
    if (std::exchange(warned_of_, why) != why)
      deps_.events->task_noted(task_, absl::StrCat("lookup keeps the previous version of ", name_, ": ", why));
  }
  void note_recovery() {
    if (!std::exchange(warned_of_, {}).empty())
      deps_.events->task_noted(task_, "lookup uses the current version of " + name_ + " again");
  }

  const std::unique_ptr<WatchedFiles> files_;
  const std::string name_;
  const int64_t period_ns_;
  const TableWatchDeps deps_;
  const TaskId task_;
  const uint32_t revision_;
  int64_t due_ns_ = INT64_MIN;
  std::optional<std::string> stamp_;            // The last one.
  std::optional<StatusOr<LookupTable>> found_;  // What was read after that stamp, until the next check.
  bool is_reading_ = false, has_looked_ = false;
  int unsettled_ = 0;
  std::string warned_of_;
};

const ReloadingLookupSpec* reloading_lookup_of(const TaskSpec& task) {
  return task.fold ? options_of<ReloadingLookupSpec>(*task.fold) : nullptr;
}
}  // namespace

void watch_lookup_tables(const TableWatchDeps& deps, Graph* graph) {
  for (uint32_t task = 0; task < graph->tasks.size(); ++task) {
    OperatorSpecPtr& fold = graph->tasks[task].fold;
    const ReloadingLookupSpec* const spec = reloading_lookup_of(graph->tasks[task]);
    if (spec == nullptr) continue;
    const LookupWords words = parse_lookup_words(spec->words).value();
    const bool is_stored = !stored_table_name(words).empty();
    if (is_stored ? deps.storage == nullptr : deps.files == nullptr) continue;
    // The old verb stays alive, because the watch refers to its table.
    fold = reloading_lookup_verb(*spec, [old = fold, spec, words, is_stored, deps, task, revision = graph->revision] {
      std::unique_ptr<WatchedFiles> files;
      if (is_stored) files = std::make_unique<WatchedStoredFile>(words, spec->first, deps.storage);
      if (!is_stored) files = std::make_unique<WatchedLocalFiles>(words, spec->first, deps.files);
      return std::make_unique<SettlingWatch>(std::move(files), words, deps, TaskId(task), revision);
    });
  }
}

bool watches_stored_table(const Graph& graph, const std::string& name) {
  return !name.empty() && std::ranges::any_of(graph.tasks, [&](const TaskSpec& task) {
    const ReloadingLookupSpec* const spec = reloading_lookup_of(task);
    return spec != nullptr && stored_table_name(parse_lookup_words(spec->words).value()) == name;
  });
}
}  // namespace rs
