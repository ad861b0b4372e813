#include "node/jobs/job_directory.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "control/shipment.h"
#include "io/path.h"

namespace rs {
namespace {
constexpr size_t kFileFetchesAtOnce = 8;
}  // namespace

JobDirectory::JobDirectory(const JobFiles::Deps& deps, std::string root, const SubmittedJob& job, const Uuid& secret)
    : deps_(deps), root_(std::move(root)) {
  status_ = begin(job, secret);
}

std::string JobDirectory::fingerprint(const SubmittedJob& job) {
  const std::string end(1, '\0');
  std::string all = has_own_directory(job) ? "own" : "shared";
  for (const ShippedProgram& program : job.programs) absl::StrAppend(&all, end, program.argv0, end, program.hash);
  for (const ShippedFile& file : job.environment.files)
    absl::StrAppend(&all, end, file.path, end, file.hash, file.executable ? "x" : "-");
  if (job.environment.requirements.empty()) return all;
  absl::StrAppend(&all, end, job.environment.requirements);
  for (const std::string& sealed : job.environment.sealed_values) all += sealed;  // pip gets the variables.
  return all;
}

Status JobDirectory::begin(const SubmittedJob& job, const Uuid& secret) {
  RS_ASSIGN_OR_RETURN(tree, job_tree(job, root_));
  RS_RETURN_IF_ERROR(deps_.directory.make(tree.working_directory.empty() ? root_ : tree.working_directory));
  missing_ = std::move(tree.copies);
  if (job.environment.requirements.empty()) return Ok();
  RS_CHECK(!tree.working_directory.empty(), "a job with requirements has a directory of its own");
  RS_ASSIGN_OR_RETURN(variables, open_variables(job.environment, secret));
  // pip looks for the files that this one includes beside it.
  const std::string name = ".rainstorm-requirements.txt";
  build_ = VirtualEnvironment::Order{deps_.folder + "/venvs", tree.working_directory, name, std::move(variables)};
  RS_ASSIGN_OR_RETURN(file, create(tree.working_directory + "/" + name, false));
  return file->append(job.environment.requirements);
}

void JobDirectory::step() {
  if (ready_ || !status_.ok()) return;
  std::erase_if(fetches_, [](const Fetch& each) { return each.done; });
  while (status_.ok() && !missing_.empty() && fetches_.size() < kFileFetchesAtOnce) {
    const auto next = missing_.extract(missing_.begin());
    status_.Update(fetch(next.key(), next.mapped()));
  }
  if (!status_.ok() || !fetches_.empty()) return;
  RS_CHECK(missing_.empty(), "no program and no pip starts before all files are complete");
  if (build_) builder_.emplace(*build_, &deps_.children);
  build_.reset();
  if (builder_) {
    std::optional<StatusOr<std::vector<std::string>>> built = builder_->poll();
    if (!built) return;
    builder_.reset();
    status_ = built->status();
    if (built->ok()) environment_ = **std::move(built);
  }
  ready_ = status_.ok();
}

std::string JobDirectory::waits_for() const {
  return builder_ ? "pip to install the job's requirements" : "the files of the job to arrive";
}

Status JobDirectory::fetch(const std::string& path, const ShippedFile& file) {
  RS_ASSIGN_OR_RETURN(copy, create(path, file.executable));
  Fetch* const started = &fetches_.emplace_back();
  started->copy = std::move(copy);
  const auto take = [started](std::string_view piece) {
    started->hash.add(piece);
    return piece.empty() ? Ok() : started->copy->append(piece);
  };
  const auto done = [this, started, file](const StatusOr<std::string>& read) {
    started->done = true;
    status_.Update(read.status());
    if (!status_.ok() || started->hash.value() == file.hash) return;
    status_ = make_error(ErrorId::kStateDamaged, absl::StrCat(file.path, " differs from the file that was submitted"),
                         {{"next", "remove hydfs:" + file.file + ", and send the file again with resume --file"}});
  };
  started->reading = std::make_unique<WholeFile>(deps_.files, file.file, file.id, done, take);
  return Ok();
}

StatusOr<std::unique_ptr<io::File>> JobDirectory::create(const std::string& path, bool executable) {
  RS_CHECK(!ready_, "a directory does not change once tasks may use it");
  RS_CHECK(!deps_.own_path.empty(), "an executable copy gets the mode of this program");
  RS_RETURN_IF_ERROR(deps_.directory.make(io::folder_of(path)));
  return deps_.directory.open_like(path, io::OpenMode::kCreateNew, executable ? deps_.own_path : "");
}

// A link in a read-only directory cannot be removed, and must not be entered either.
bool remove_tree(const std::string& path, io::Directory* directory, size_t* budget) {
  if (*budget == 0) return false;
  const Status removed = directory->remove(path);
  if (removed.ok()) --*budget;
  if (removed.ok() || directory->real_path(path).value_or("") != path) return true;
  for (const std::string& name : directory->list(path).value_or(std::vector<std::string>()))
    if (!remove_tree(absl::StrCat(path, "/", name), directory, budget)) return false;
  directory->remove(path).IgnoreError();
  return true;
}
}  // namespace rs
