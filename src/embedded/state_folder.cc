#include "embedded/state_folder.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "embedded/dlq_ledger.h"
#include "embedded/page_login.h"
#include "embedded/state.h"
#include "io/durable_file.h"
#include "io/lock_file.h"
#include "io/real/signals.h"
#include "operators/join/lookup/lookup.h"

namespace rs {
namespace {
constexpr char kLock[] = "/lock", kJob[] = "/job", kFinished[] = "/finished", kDiscarded[] = "/discarded",
               kOutput[] = "/output", kQuarantine[] = "/quarantine", kLateRows[] = "/late-rows";
constexpr std::string_view kMarkNames[] = {"/mark-settled", "/mark-handed-over", "/mark-restored"};
std::string mark_name(StateMark mark) { return std::string(kMarkNames[static_cast<size_t>(mark)]); }
std::string name_of(OutputFile which) {
  if (which.is_quarantine) return kQuarantine;
  return which.sink == 0 ? kOutput : absl::StrCat(kOutput, "-", absl::Hex(which.sink, absl::kZeroPad16));
}
constexpr size_t kMaxRecord = INT32_MAX;  // A plan holds the tables of its lookups.

// A state may have been given a folder that holds other things too.
bool is_left_over(const std::string& name) {
  std::string_view stem = name;
  const bool unborn = stem.ends_with(".new");
  if (unborn) stem.remove_suffix(4);
  if (stem == kFinished || stem == kOutput || stem == kQuarantine || (unborn && stem == kJob)) return true;
  if (std::ranges::count(kMarkNames, stem) > 0 || stem == kPageTokenFile || stem == kPagePortFile) return true;
  if (stem == kLateRows || ledger_path(kLateRows) == stem) return true;
  constexpr std::string_view kTable = "/table";  // See pinned_tables.h.
  if (stem.starts_with(kTable) && is_table_pin(stem.substr(kTable.size()))) return true;
  const auto is_numbered = [stem](std::string_view prefix) {
    return stem.starts_with(prefix) && stem.size() == prefix.size() + 16 &&
           stem.find_first_not_of("0123456789abcdef", prefix.size()) == std::string_view::npos;
  };
  return is_numbered("/journal-") || is_numbered("/output-");
}

constexpr std::string_view kAnyMark = kRecordMark.substr(0, 3);

// nullopt: there is none.
template <class Record>
StatusOr<std::optional<Record>> load(const std::string& path, std::optional<Record> (*decode)(std::string_view),
                                     io::Directory* directory) {
  const StatusOr<std::string> bytes = read_whole(path, kMaxRecord, directory);
  if (bytes.status().code() == absl::StatusCode::kNotFound) return std::optional<Record>();
  const auto damaged = [&] { return make_error(ErrorId::kStateDamaged, absl::StrCat(path, " is damaged")); };
  if (bytes.status().code() == absl::StatusCode::kDataLoss) return damaged();
  if (!bytes.ok()) return bytes.status();
  if (bytes->starts_with(kFormerMark)) {
    return make_error(ErrorId::kJournalFormat, "the state was written by another version of rainstorm",
                      {{"where", path}, {"expected", "a record that starts with " + std::string(kRecordMark)}});
  }
  std::optional<Record> record = decode(*bytes);
  if (!record) return damaged();
  return record;
}

// What a state did not write it would not read, but replace or remove. A file that was cut may be a damaged record.
Status refuse_foreign(const std::string& folder, const char* name, io::Directory* directory) {
  const StatusOr<io::FileStat> stat = directory->stat(folder + name);
  if (stat.status().code() == absl::StatusCode::kNotFound) return Ok();
  const auto refused = [&] {
    return state_refused(
        folder, absl::FailedPreconditionError(absl::StrCat("its file ", name + 1, " does not belong to a state")));
  };
  if (stat.ok() && stat->type != io::FileStat::Type::kRegular) return refused();
  StatusOr<std::unique_ptr<io::File>> file = directory->open(folder + name, io::OpenMode::kRead);
  if (!file.ok()) return state_refused(folder, file.status());
  char head[kAnyMark.size()];
  RS_ASSIGN_OR_RETURN(got, (*file)->read(0, head));
  return kAnyMark.starts_with(std::string_view(head, got.size)) ? Ok() : refused();
}
}  // namespace

StatusOr<std::unique_ptr<StateFolder>> StateFolder::lock(const std::string& path, uint64_t nonce,
                                                         io::Directory* directory) {
  if (Status made = make_durably(path, directory); !made.ok()) return state_refused(path, made);
  for (const char* name : {kJob, kFinished, kDiscarded, kOutput, kQuarantine})
    RS_RETURN_IF_ERROR(refuse_foreign(path, name, directory));
  int64_t holder = 0;
  for (int i = 0; i < kLockTries; ++i) {
    StatusOr<LockTry> tried = try_lock(path + kLock, nonce, directory);
    if (tried.status().code() == absl::StatusCode::kNotFound) {  // `state rm` has held it, and the folder is gone too
      if (Status made = make_durably(path, directory); !made.ok()) return state_refused(path, made);
      continue;
    }
    if (!tried.ok()) return state_refused(path, tried.status());
    if (tried->file) return std::unique_ptr<StateFolder>(new StateFolder(path, directory, std::move(tried->file)));
    holder = tried->holder;
    io::nap_ns(kLockNapNs);
  }
  return make_error(ErrorId::kStateBusy, absl::StrCat("the state ", path, " is in use by process ", holder),
                    {{"next", "wait for that process to finish, stop it, or choose another --state"}});
}

Status state_refused(const std::string& folder, const Status& why) {
  if (error_id(why)) return why;
  switch (why.code()) {
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kNotFound:  // nothing can be made there
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:  // a file is in the way
      return make_error(ErrorId::kStateFolder,
                        absl::StrCat("the directory ", folder, " cannot hold a state: ", why.message()),
                        {{"next", "choose another directory: --state ./NAME"}});
    default:
      return why;
  }
}

StatusOr<std::optional<StateJob>> read_job_record(const std::string& folder, io::Directory* directory) {
  return load(folder + kJob, decode_state_job, directory);
}

StatusOr<std::optional<FinishedRecord>> read_finished_record(const std::string& folder, io::Directory* directory) {
  return load(folder + kFinished, decode_finished, directory);
}

bool holds_job(const std::string& folder, io::Directory* directory) {
  return !absl::IsNotFound(directory->stat(folder + kJob).status()) ||
         !absl::IsNotFound(directory->stat(folder + kDiscarded).status());
}

bool is_unused_state(const std::string& folder, io::Directory* directory) {
  const StatusOr<std::vector<std::string>> names = directory->list(folder);
  if (!names.ok() || !directory->stat(folder + kLock).ok()) return false;
  // A journal without any record may be a node's, which has a lock too.
  const bool was_discarded = directory->stat(folder + kDiscarded).ok();
  return std::all_of(names->begin(), names->end(), [&](const std::string& name) {
    const std::string file = "/" + name;
    return file == kLock || file == kDiscarded || file == kViewsDirectory || file == absl::StrCat(kJob, ".new") ||
           ((was_discarded || file.starts_with("/table")) && is_left_over(file));
  });
}

StatusOr<int64_t> holder_of(const std::string& folder, io::Directory* directory) {
  StatusOr<std::unique_ptr<io::File>> file = directory->open(folder + kLock, io::OpenMode::kReadWrite);
  if (file.status().code() == absl::StatusCode::kNotFound) return 0;
  if (!file.ok()) return state_refused(folder, file.status());
  return (*file)->lock("");
}

StatusOr<std::optional<StateJob>> StateFolder::job() { return read_job_record(path_, directory_); }
StatusOr<std::optional<FinishedRecord>> StateFolder::finished() { return read_finished_record(path_, directory_); }

Status StateFolder::save_job(const StateJob& record) {
  return replace_durably(path_, kJob, encode(record), directory_);
}

Status StateFolder::save_finished(const FinishedRecord& record) {
  return replace_durably(path_, kFinished, encode(record), directory_);
}

StatusOr<std::optional<OutputRecord>> StateFolder::output(OutputFile which) {
  return load(path_ + name_of(which), decode_output, directory_);
}

Status StateFolder::save_output(OutputFile which, const OutputRecord& record) {
  return replace_durably(path_, name_of(which), encode(record), directory_);
}

Status StateFolder::remove_lock() { return directory_->remove(path_ + kLock); }

Status StateFolder::set_mark(StateMark mark, const std::string& text) {
  return replace_durably(path_, mark_name(mark), text, directory_);
}

Status StateFolder::clear_mark(StateMark mark) {
  const Status removed = directory_->remove(path_ + mark_name(mark));
  return absl::IsNotFound(removed) ? Ok() : removed.ok() ? directory_->sync(path_) : removed;
}

std::optional<std::string> read_mark(const std::string& folder, StateMark mark, io::Directory* directory) {
  StatusOr<std::string> text = io::read_whole(folder + mark_name(mark), 1024, directory);
  return text.ok() ? std::optional(*std::move(text)) : std::nullopt;
}

Status StateFolder::give_up() {
  if (!directory_->stat(path_ + kJob).ok()) return Ok();
  RS_RETURN_IF_ERROR(directory_->rename(path_ + kJob, path_ + kDiscarded));
  return directory_->sync(path_);
}

StatusOr<std::optional<StateJob>> StateFolder::discarded() {
  return load(path_ + kDiscarded, decode_state_job, directory_);
}

// Removals that are not synced may be undone one by one. Without `job` what is left means nothing to anybody.
std::string StateFolder::late_rows_path(const std::string& folder) { return folder + kLateRows; }

Status StateFolder::clear() {
  RS_ASSIGN_OR_RETURN(names, directory_->list(path_));
  auto remove = [&](auto&& wanted) -> Status {
    for (const std::string& name : names) {
      if (wanted("/" + name)) RS_RETURN_IF_ERROR(directory_->remove(path_ + "/" + name));
    }
    return directory_->sync(path_);
  };
  RS_RETURN_IF_ERROR(remove([](const std::string& name) { return name == kJob; }));
  RS_RETURN_IF_ERROR(remove(is_left_over));
  return remove([](const std::string& name) { return name == kDiscarded; });
}
}  // namespace rs
