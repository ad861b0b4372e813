#include "node/jobs/job_files.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "hydfs/name.h"
#include "node/jobs/job_directory.h"
#include "node/released/job_faults.h"

namespace rs {
std::string spec_name(const std::string& job, uint32_t layout, const Uuid& spec) {
  const std::string first = absl::StrCat(std::string(kJobFolder), job, "/spec");
  return layout == 1 ? first : absl::StrCat(first, ".", uuid_text(spec));
}

WholeFile::WholeFile(const files::Deps& deps, std::string name, const Uuid& file, Done done, Take take)
    : calls_(deps, files::kJobPatienceMs),
      name_(std::move(name)),
      file_(file),
      done_(std::move(done)),
      take_(std::move(take)) {
  read();
}

void WholeFile::read() {
  const hydfs::BytesAsk ask{file_, offset_, hydfs::kMaxPayloadBytes, token_, false};
  calls_.call({0, hydfs::group_of(name_), ask}, [this](StatusOr<hydfs::Reply> reply) {
    if (!reply.ok()) return done_(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kBytes) return done_(hydfs::missing(name_));
    token_ = reply->index;
    offset_ += reply->text.size();
    if (!take_) bytes_ += reply->text;
    if (const Status taken = take_ ? take_(reply->text) : Ok(); !taken.ok()) return done_(taken);
    if (offset_ < reply->size) return read();
    done_(std::move(bytes_));
  });
}

JobFiles::JobFiles(Deps deps) : deps_(std::move(deps)) {
  deps_.folder = deps_.directory.real_path(deps_.folder).value_or(deps_.folder);  // Programs need it absolute.
}
JobFiles::~JobFiles() = default;

JobFiles::Found JobFiles::find(const JobRecord& record, ProcessId process) {
  RS_CHECK(record.spec != Uuid(), "a record names its plan");
  Entry& entry = jobs_[record.id];
  if (entry.spec != record.spec) read_plan(record, &entry);
  const bool fills = record.fills_behind && process.value == 0;
  if (fills && entry.next_spec != record.next.value().spec) read_next_plan(record, &entry);
  if (fills) entry.trouble.Update(entry.next_trouble);
  entry.failed |= !entry.trouble.ok();
  if (fills)
    return {.trouble = entry.trouble, .job = entry.next_job.empty() ? nullptr : entry.job, .next_job = entry.next_job};
  if (!entry.job || !runs_program(*entry.job, process)) return {.trouble = entry.trouble, .job = entry.job};
  if (!entry.directory) {
    entry.directory = std::make_unique<JobDirectory>(deps_, new_root(record.id), *entry.job, record.secret);
    deps_.files.news();
  }
  JobDirectory& directory = *entry.directory;
  directory.step();
  entry.failed |= !directory.status().ok();
  if (!directory.ready()) return {.trouble = directory.status(), .waits_for = directory.waits_for()};
  return {.job = entry.job, .directory = directory.root(), .environment = directory.environment()};
}

std::optional<std::string_view> JobFiles::find_next(const JobRecord& record) {
  Entry& entry = jobs_[record.id];
  if (entry.next_spec != record.next.value().spec) read_next_plan(record, &entry);
  if (entry.next_job.empty() && entry.next_trouble.ok()) return std::nullopt;
  return entry.next_job;
}

// A rescale keeps the directory. After a change of files, tasks of the old plan keep theirs until they exit.
void JobFiles::read_plan(const JobRecord& record, Entry* entry) {
  entry->spec = record.spec;
  entry->job = nullptr;
  entry->trouble = Ok();
  const auto read = [this, entry](StatusOr<std::string> bytes) {
    StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
    entry->trouble = job.status();
    if (!job.ok()) return;
    for (const std::string& warning : known_fault_warnings(*job))
      log_event(LogLevel::kWarn, "a job has a fault of an earlier release", {{"job", job->id}, {"warning", warning}});
    entry->job = std::make_shared<const SubmittedJob>(*std::move(job));
    const std::string former = std::exchange(entry->fingerprint, JobDirectory::fingerprint(*entry->job));
    if (former == entry->fingerprint || !entry->directory) return;
    entry->directory.reset();
    remove_ns_ = 0;
  };
  entry->reading = std::make_unique<WholeFile>(deps_.files, spec_name(record), record.spec, read);
}

void JobFiles::read_next_plan(const JobRecord& record, Entry* entry) const {
  entry->next_spec = record.next.value().spec;
  entry->next_job.clear();
  entry->next_trouble = Ok();
  const auto read = [entry](StatusOr<std::string> bytes) {
    entry->next_trouble = bytes.status();
    entry->next_job = std::move(bytes).value_or("");
  };
  entry->reading_next = std::make_unique<WholeFile>(
      deps_.files, spec_name(record.id, record.layout + 1, entry->next_spec), entry->next_spec, read);
}

std::string JobFiles::new_root(const std::string& job) {
  for (;;) {
    std::string root = absl::StrCat(deps_.folder, "/work/", job, ".", ++last_root_);
    if (!deps_.directory.stat(root).ok()) return root;
  }
}

int64_t JobFiles::step(const KnownJobs& jobs, const JobChildren& children) {
  constexpr int64_t kBuilderPollNs = 20 * kMillisecond;
  const int64_t now_ns = deps_.files.clock.now_ns();
  int64_t next_ns = kNever;
  for (auto at = jobs_.begin(); at != jobs_.end();) {
    const KnownJob* known = jobs.find(at->first);
    JobDirectory* const directory = at->second.directory.get();
    if (known == nullptr || has_ended(known->record.state) || at->second.failed) {
      if (directory != nullptr) remove_ns_ = 0;
      at = jobs_.erase(at);
      continue;
    }
    if (directory != nullptr) directory->step();
    if (directory != nullptr && directory->polls()) next_ns = now_ns + kBuilderPollNs;
    ++at;
  }
  if (now_ns >= retire_ns_) retire_environments();
  if (now_ns >= remove_ns_) remove_ns_ = remove_unused(children);
  return std::min(next_ns, remove_ns_);
}

// Moves the virtual environments that no job on this node has used for a day into work/, from where they are removed. A
// stopped job builds its own again when it is resumed.
void JobFiles::retire_environments() {
  constexpr int64_t kIntervalNs = 60 * kSecond, kUnusedNs = 24 * 3600 * kSecond;
  const int64_t now_ns = deps_.files.clock.wall_ns();
  retire_ns_ = deps_.files.clock.now_ns() + kIntervalNs;
  std::set<std::string> settings;
  for (const auto& [id, entry] : jobs_) {
    if (entry.directory && !entry.directory->ready()) return;  // Its builder may be about to choose any of them.
    if (entry.directory) settings.insert(entry.directory->environment().begin(), entry.directory->environment().end());
  }
  const std::string cache = deps_.folder + "/venvs";
  std::map<std::string, int64_t> before = std::exchange(unused_since_ns_, {});
  for (const std::string& name : deps_.directory.list(cache).value_or(std::vector<std::string>())) {
    const std::string path =
        absl::StrCat(cache, "/", name.substr(0, name.find('.')));  // Each has a file NAME.lock too.
    if (settings.contains("VIRTUAL_ENV=" + path)) continue;
    const int64_t since_ns = unused_since_ns_[path] = before.try_emplace(path, now_ns).first->second;
    if (now_ns - since_ns < kUnusedNs || !deps_.directory.make(deps_.folder + "/work").ok()) continue;
    deps_.directory.rename(absl::StrCat(cache, "/", name), new_root("venv")).IgnoreError();
    remove_ns_ = 0;
  }
}

// Programs may have created any number of files, so one step removes only some. Returns when to continue.
int64_t JobFiles::remove_unused(const JobChildren& children) {
  constexpr size_t kRemovalsPerStep = 256;
  const int64_t now_ns = deps_.files.clock.now_ns();
  const std::string work = deps_.folder + "/work";
  size_t budget = kRemovalsPerStep;
  int64_t next_ns = kNever;
  for (const std::string& name : deps_.directory.list(work).value_or(std::vector<std::string>())) {
    const std::string root = absl::StrCat(work, "/", name);
    const auto has_it = [&](const auto& job) { return job.second.directory && job.second.directory->root() == root; };
    if (std::ranges::any_of(jobs_, has_it)) continue;
    const std::string real = absl::StrCat(deps_.directory.real_path(work).value_or(work), "/", name);
    if (children.uses(root))
      next_ns = now_ns + kSecond;
    else if (!remove_tree(real, &deps_.directory, &budget))
      return now_ns + 10 * kMillisecond;
  }
  return next_ns;
}
}  // namespace rs
