#include "io/real/lmdb.h"

#include <fcntl.h>
#include <lmdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "io/real/descriptor.h"
#include "io/real/os_error.h"
#include "io/real/real.h"

namespace rs::io {
namespace {
constexpr size_t kLargestMapBytes = size_t{1} << 40, kSmallestMapBytes = size_t{16} << 20;  // Of address space.
constexpr unsigned kMostLmdbReaders = 1024;
constexpr unsigned kLmdbFlags = MDB_NOSUBDIR | MDB_NOSYNC | MDB_NOTLS | MDB_NOMEMINIT;
constexpr const char* kCurrentLink = "/current";
constexpr const char* kLmdbLockSuffix = "-lock";
constexpr size_t kLmdbLockBytes = 4096 + 64 * kMostLmdbReaders;  // A header, and a cache line for each reader.
constexpr int kMostTurnWaitsMs = 1000;
// A reader is stalled if it has kept one snapshot so long, while the file grew by so much and by more than its content.
constexpr int64_t kStalledReaderNs = 5 * kSecond;
constexpr size_t kStalledGrowthBytes = size_t{16} << 20;
constexpr size_t kCopiedBytesPerCommit = size_t{16} << 20;  // An open transaction holds its pages in memory.

struct EnvironmentCloser {
  void operator()(MDB_env* environment) const { mdb_env_close(environment); }
};
using LmdbEnvironment = std::unique_ptr<MDB_env, EnvironmentCloser>;

MDB_val lmdb_value(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
std::string_view bytes_of(const MDB_val& value) { return {static_cast<const char*>(value.mv_data), value.mv_size}; }

// LMDB reports a short write, which a full disk causes, as EIO. EAGAIN comes from its lock on the reader's pid.
Status lmdb_error(int code, const std::string& path) {
  if (code == EIO) return absl::ResourceExhaustedError(path + ": the disk is full or has failed");
  if (code == EAGAIN) return absl::AlreadyExistsError(path + ": another reader has the same pid");
  return code > 0 ? os_error(code, "use", path) : absl::InternalError(absl::StrCat(path, ": ", mdb_strerror(code)));
}

// The names of files begin with this text. After a restart of the machine, a file may lack some of its pages.
const std::string& boot_prefix() {
  static const std::string* const prefix = [] {
    std::array<char, 36> id = {};
    const Descriptor file(::open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC));
    const ssize_t size = file.valid() ? ::read(file.get(), id.data(), id.size()) : 0;
    return new std::string(std::string(id.data(), static_cast<size_t>(std::max<ssize_t>(size, 0))) + ".");
  }();
  return *prefix;
}

// Returns nothing for a name from before the machine has restarted.
std::optional<uint64_t> incarnation_in(const std::string& name) {
  uint64_t incarnation = 0;
  if (!name.starts_with(boot_prefix())) return std::nullopt;
  const std::string rest = name.substr(boot_prefix().size());
  return absl::SimpleAtoi(rest.substr(0, rest.find('.')), &incarnation) ? std::optional(incarnation) : std::nullopt;
}

std::string link_target(const std::string& link) {
  std::array<char, 128> target;
  const ssize_t size = ::readlink(link.c_str(), target.data(), target.size());
  return {target.data(), static_cast<size_t>(std::max<ssize_t>(size, 0))};
}

// A writer maps as much as the limit on its address space allows. So does a reader, if the writer's size does not fit.
StatusOr<LmdbEnvironment> open_environment(const std::string& path, unsigned flags) {
  for (size_t bytes = kLargestMapBytes;; bytes /= 4) {
    MDB_env* created = nullptr;
    int code = mdb_env_create(&created);
    LmdbEnvironment environment(created);
    if (code == 0 && ((flags & MDB_RDONLY) == 0 || bytes < kLargestMapBytes))
      code = mdb_env_set_mapsize(created, bytes);
    if (code == 0) code = mdb_env_set_maxreaders(created, kMostLmdbReaders);
    if (code == 0) code = mdb_env_open(created, path.c_str(), flags | kLmdbFlags, 0600);
    if (code == 0) return environment;
    if (code != ENOMEM || bytes <= kSmallestMapBytes) return lmdb_error(code, path);
  }
}

// Incarnations repeat after a fresh start, so a random number keeps a reader from taking the file for an earlier one.
std::string new_lmdb_name(uint64_t incarnation) {
  return absl::StrCat(boot_prefix(), incarnation, ".", absl::Hex(real_random()->next()));
}

void remove_environment(const std::string& path) {
  ::unlink(path.c_str());
  ::unlink((path + kLmdbLockSuffix).c_str());
}

// LMDB writes its lock file through a mapping, where a full disk would be SIGBUS, so its space is allocated first.
StatusOr<LmdbEnvironment> create_environment(const std::string& path) {
  const std::string lock_path = path + kLmdbLockSuffix;
  Descriptor lock(::open(lock_path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  const int error = lock.valid() ? write_all(lock.get(), std::string(kLmdbLockBytes, '\0')) : errno;
  lock.reset();  // Closing it later would release LMDB's locks.
  StatusOr<LmdbEnvironment> environment = error == 0 ? open_environment(path, 0) : os_error(error, "create", lock_path);
  if (!environment.ok()) remove_environment(path);
  return environment;
}

struct LmdbUsage {
  size_t file_bytes = 0, content_bytes = 0;
  size_t oldest_snapshot = SIZE_MAX;  // The id of its transaction, if a reader has one.
  int oldest_pid = 0;
};

LmdbUsage lmdb_usage(MDB_env* environment) {
  MDB_envinfo info = {};
  MDB_stat tree = {};
  mdb_env_info(environment, &info);
  mdb_env_stat(environment, &tree);
  LmdbUsage usage{
      .file_bytes = info.me_last_pgno * tree.ms_psize,
      .content_bytes = (tree.ms_branch_pages + tree.ms_leaf_pages + tree.ms_overflow_pages) * tree.ms_psize};
  // LMDB shows its readers only as lines with a pid, a thread and a transaction.
  const auto take_line = [](const char* line, void* context) {
    LmdbUsage& found = *static_cast<LmdbUsage*>(context);
    int pid = 0;
    size_t snapshot = 0;
    if (std::sscanf(line, "%d %*s %zu", &pid, &snapshot) == 2 && snapshot < found.oldest_snapshot) {
      found.oldest_snapshot = snapshot;
      found.oldest_pid = pid;
    }
    return 0;
  };
  mdb_reader_list(environment, take_line, &usage);
  return usage;
}

// A transaction that begins with its first use.
class LmdbTransaction {
 public:
  LmdbTransaction(MDB_env* environment, unsigned flags, const std::string* path)
      : environment_(environment), flags_(flags), path_(*path) {}
  ~LmdbTransaction() { abort(); }
  LmdbTransaction(const LmdbTransaction&) = delete;
  LmdbTransaction& operator=(const LmdbTransaction&) = delete;

  bool begin() {
    if (!status_.ok() || transaction_ != nullptr) return status_.ok();
    return check(mdb_txn_begin(environment_, nullptr, flags_, &transaction_)) &&
           check(mdb_dbi_open(transaction_, nullptr, 0, &table_)) &&
           check(mdb_cursor_open(transaction_, table_, &cursor_));
  }
  std::optional<std::string_view> get(std::string_view key) {
    MDB_val wanted = lmdb_value(key), found = {};
    current_key_ = {};
    if (!begin() || !check(mdb_cursor_get(cursor_, &wanted, &found, MDB_SET_KEY))) return std::nullopt;
    current_key_ = bytes_of(wanted);
    return bytes_of(found);
  }
  void scan(std::string_view from, const SortedEntries::Visit& visit) {
    MDB_cursor* cursor = nullptr;
    if (!begin() || !check(mdb_cursor_open(transaction_, table_, &cursor))) return;
    MDB_val key = lmdb_value(from), value = {};
    MDB_cursor_op step = MDB_SET_RANGE;
    while (check(mdb_cursor_get(cursor, &key, &value, step)) && visit(bytes_of(key), bytes_of(value))) step = MDB_NEXT;
    mdb_cursor_close(cursor);
  }
  void scan_back(std::string_view before, const SortedEntries::Visit& visit) {
    MDB_cursor* cursor = nullptr;
    if (!begin() || !check(mdb_cursor_open(transaction_, table_, &cursor))) return;
    MDB_val key = lmdb_value(before), value = {};
    MDB_cursor_op step = check(mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE)) ? MDB_PREV : MDB_LAST;
    while (check(mdb_cursor_get(cursor, &key, &value, step)) && visit(bytes_of(key), bytes_of(value))) step = MDB_PREV;
    mdb_cursor_close(cursor);
  }
  void put(std::string_view key, std::string_view value) {
    MDB_val stored_key = lmdb_value(key), stored_value = lmdb_value(value);
    current_key_ = {};
    if (begin()) check(mdb_cursor_put(cursor_, &stored_key, &stored_value, 0));
  }
  void erase(std::string_view key) {
    if (status_.ok() && (key == current_key_ || get(key))) check(mdb_cursor_del(cursor_, 0));
    current_key_ = {};
  }
  void commit() {
    if (status_.ok() && transaction_ != nullptr) check(mdb_txn_commit(release()));
  }
  void abort() {
    if (transaction_ != nullptr) mdb_txn_abort(release());
  }
  const Status& status() const { return status_; }

 private:
  MDB_txn* release() {
    current_key_ = {};
    mdb_cursor_close(std::exchange(cursor_, nullptr));
    return std::exchange(transaction_, nullptr);
  }
  bool check(int code) {
    if (code != 0 && code != MDB_NOTFOUND) status_.Update(lmdb_error(code, path_));
    return code == 0;
  }

  MDB_env* const environment_;
  const unsigned flags_;
  const std::string& path_;
  MDB_txn* transaction_ = nullptr;
  MDB_dbi table_ = 0;
  MDB_cursor* cursor_ = nullptr;  // It finds a key on the page of the previous one without a search from the root.
  std::string_view current_key_;  // That of the cursor, if nothing has changed since it was found.
  Status status_;
};

class LmdbFile final : public SortedFile {
 public:
  LmdbFile(LmdbEnvironment environment, std::string directory, std::string name)
      : environment_(std::move(environment)), directory_(std::move(directory)), name_(std::move(name)) {}

  std::optional<std::string_view> get(std::string_view key) override { return transaction_->get(key); }
  void scan(std::string_view from, const Visit& visit) override { transaction_->scan(from, visit); }
  void scan_back(std::string_view before, const Visit& visit) override { transaction_->scan_back(before, visit); }
  Status status() const override { return transaction_->status(); }
  void put(std::string_view key, std::string_view value) override { transaction_->put(key, value); }
  void erase(std::string_view key) override { transaction_->erase(key); }

  Status commit() override {
    transaction_->commit();
    if (const int64_t now_ns = clock_->now_ns(); now_ns >= next_check_ns_) {
      next_check_ns_ = now_ns + kSecond;
      RS_RETURN_IF_ERROR(check_readers(now_ns));
    }
    return transaction_->status();
  }

  Status publish() override {
    const std::optional<uint64_t> own = incarnation_in(name_);
    const std::string link = directory_ + kCurrentLink, next = path_ + "-link";
    if (!own || incarnation_in(link_target(link)) > own) return Ok();
    if (::symlink(name_.c_str(), next.c_str()) != 0 || ::rename(next.c_str(), link.c_str()) != 0)
      return os_error(errno, "create", link);
    std::error_code ignored;
    for (const auto& entry : std::filesystem::directory_iterator(directory_, ignored))
      if (entry.is_regular_file(ignored) && entry.path() != link && incarnation_in(entry.path().filename()) < own)
        ::unlink(entry.path().c_str());
    return Ok();
  }

 private:
  // A snapshot keeps the file from reusing its pages. That of a dead reader is released. A suspended one may read on at
  // any time, so it keeps the file, and the writer leaves.
  Status check_readers(int64_t now_ns) {
    mdb_reader_check(environment_.get(), nullptr);
    const LmdbUsage usage = lmdb_usage(environment_.get());
    if (usage.oldest_snapshot == SIZE_MAX || usage.oldest_snapshot != pinned_.oldest_snapshot) {
      pinned_ = usage;
      pinned_ns_ = now_ns;
    }
    const size_t growth = usage.file_bytes - pinned_.file_bytes;
    if (now_ns - pinned_ns_ < kStalledReaderNs || growth < std::max(kStalledGrowthBytes, usage.content_bytes) ||
        link_target(directory_ + kCurrentLink) != name_)
      return Ok();
    log_event(LogLevel::kWarn, "a stalled reader has made the file of the views grow, so they move to a new one",
              {{"pid", usage.oldest_pid}, {"held_bytes", usage.file_bytes}});
    return move_to_new_file();
  }

  Status move_to_new_file() {
    const std::string name = new_lmdb_name(incarnation_in(name_).value()), path = directory_ + "/" + name;
    RS_ASSIGN_OR_RETURN(environment, create_environment(path));
    if (Status copied = copy_to(environment.get(), path); !copied.ok()) {
      remove_environment(path);
      return copied;
    }
    transaction_.emplace(environment.get(), 0, &path_);
    environment_ = std::move(environment);
    name_ = name;
    pinned_ = {};
    const std::string old_path = std::exchange(path_, path);
    RS_RETURN_IF_ERROR(publish());
    remove_environment(old_path);
    return Ok();
  }

  // mdb_env_copy() would need the lock on this pid, which the stalled reader may hold.
  Status copy_to(MDB_env* environment, const std::string& path) {
    LmdbTransaction copy(environment, 0, &path);
    size_t bytes = 0;
    scan(std::string(1, '\0'), [&](std::string_view key, std::string_view value) {
      copy.put(key, value);
      bytes += key.size() + value.size();
      if (bytes >= kCopiedBytesPerCommit) {
        copy.commit();
        bytes = 0;
      }
      return copy.status().ok();
    });
    copy.commit();
    RS_RETURN_IF_ERROR(status());
    return copy.status();
  }

  LmdbEnvironment environment_;
  const std::string directory_;
  std::string name_, path_ = directory_ + "/" + name_;
  std::optional<LmdbTransaction> transaction_{std::in_place, environment_.get(), 0, &path_};  // It is never empty.
  LmdbUsage pinned_;  // As of the check that first saw the oldest snapshot, which was at `pinned_ns_`.
  int64_t pinned_ns_ = 0;
  const std::unique_ptr<Clock> clock_ = real_clock();
  int64_t next_check_ns_ = 0;
};

// A process must open a file only once, because closing any of its descriptors releases the locks of all.
StatusOr<std::shared_ptr<MDB_env>> shared_environment(const std::string& path) {
  struct Shared {
    LmdbEnvironment environment;
    size_t users = 0;
  };
  static auto* const mutex = new std::mutex;
  static auto* const opened = new std::map<std::string, Shared>;
  const std::lock_guard lock(*mutex);
  if (!opened->contains(path)) {
    RS_ASSIGN_OR_RETURN(environment, open_environment(path, MDB_RDONLY));
    (*opened)[path].environment = std::move(environment);
  }
  Shared& shared = opened->at(path);
  ++shared.users;
  return std::shared_ptr<MDB_env>(shared.environment.get(), [path](MDB_env*) {
    const std::lock_guard closing(*mutex);
    if (--opened->at(path).users == 0) opened->erase(path);
  });
}

class LmdbSnapshot final : public SortedEntries {
 public:
  LmdbSnapshot(std::shared_ptr<MDB_env> environment, const std::string* path)
      : environment_(std::move(environment)), transaction_(environment_.get(), MDB_RDONLY, path) {
    transaction_.begin();
  }
  std::optional<std::string_view> get(std::string_view key) override { return transaction_.get(key); }
  void scan(std::string_view from, const Visit& visit) override { transaction_.scan(from, visit); }
  void scan_back(std::string_view before, const Visit& visit) override { transaction_.scan_back(before, visit); }
  Status status() const override { return transaction_.status(); }

 private:
  const std::shared_ptr<MDB_env> environment_;
  LmdbTransaction transaction_;
};

class LmdbReader final : public SortedFileReader {
 public:
  LmdbReader(std::string directory, bool takes_turns)
      : directory_(std::move(directory)), link_(directory_ + kCurrentLink), takes_turns_(takes_turns) {}

  StatusOr<std::unique_ptr<SortedEntries>> snapshot() override {
    StatusOr<std::unique_ptr<SortedEntries>> taken = try_snapshot();
    for (int waited_ms = 0; absl::IsAlreadyExists(taken.status()) && waited_ms < kMostTurnWaitsMs; ++waited_ms) {
      ::usleep(1000);
      taken = try_snapshot();
    }
    if (takes_turns_) environment_.reset();
    return taken;
  }

 private:
  StatusOr<std::unique_ptr<SortedEntries>> try_snapshot() {
    for (std::string name = link_target(link_); name != name_ || environment_ == nullptr;) {
      environment_.reset();
      if (!incarnation_in(name)) return absl::UnavailableError(directory_ + " has no published file");
      name_ = std::move(name);
      path_ = directory_ + "/" + name_;
      StatusOr<std::shared_ptr<MDB_env>> opened = shared_environment(path_);
      name = link_target(link_);  // A later writer may have removed the file meanwhile.
      if (!opened.ok() && name == name_) return absl::UnavailableError(opened.status().message());
      if (opened.ok()) environment_ = *std::move(opened);
    }
    auto snapshot = std::make_unique<LmdbSnapshot>(environment_, &path_);
    RS_RETURN_IF_ERROR(snapshot->status());
    return snapshot;
  }

  const std::string directory_, link_;
  const bool takes_turns_;
  std::string name_, path_;
  std::shared_ptr<MDB_env> environment_;
};
}  // namespace

StatusOr<std::unique_ptr<SortedFile>> create_lmdb(const std::string& directory, uint64_t incarnation) {
  RS_RETURN_IF_ERROR(real_directory()->make(directory));
  const std::string name = new_lmdb_name(incarnation);
  const std::string published = link_target(directory + kCurrentLink);
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(directory, ignored)) {
    const std::string other = entry.path().filename();
    const bool is_shown = entry.is_symlink(ignored) || (!published.empty() && other.starts_with(published));
    if (!is_shown && incarnation_in(other) < incarnation) ::unlink(entry.path().c_str());  // Its writer has crashed.
  }
  RS_ASSIGN_OR_RETURN(environment, create_environment(directory + "/" + name));
  return std::make_unique<LmdbFile>(std::move(environment), directory, name);
}

StatusOr<std::unique_ptr<SortedFile>> create_private_lmdb(const std::string& directory) {
  const std::string name = absl::StrCat("rainstorm-views-", absl::Hex(real_random()->next()));
  StatusOr<LmdbEnvironment> environment = open_environment(directory + "/" + name, MDB_NOLOCK);
  ::unlink((directory + "/" + name).c_str());
  RS_RETURN_IF_ERROR(environment.status());
  return std::make_unique<LmdbFile>(*std::move(environment), directory, name);
}

std::unique_ptr<SortedFileReader> read_lmdb(std::string directory) {
  return std::make_unique<LmdbReader>(std::move(directory), false);
}

std::unique_ptr<SortedFileReader> read_lmdb_in_turns(std::string directory) {
  return std::make_unique<LmdbReader>(std::move(directory), true);
}

void remove_lmdb_directory(const std::string& directory) {
  RS_CHECK(!directory.empty(), "the directory has a name");
  ::unlink((directory + kCurrentLink).c_str());
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
}
}  // namespace rs::io
