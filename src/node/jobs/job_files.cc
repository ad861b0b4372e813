#include "node/jobs/job_files.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "hydfs/name.h"
#include "io/durable_file.h"
#include "worker/shipped_programs.h"

namespace rs {
std::string spec_name(const std::string& job, uint32_t layout, const Uuid& spec) {
  const std::string first = absl::StrCat(std::string(kJobFolder), job, "/spec");
  return layout == 1 ? first : absl::StrCat(first, ".", uuid_text(spec));
}

WholeFile::WholeFile(const files::Deps& deps, std::string name, const Uuid& file, Done done)
    : calls_(deps, files::kJobPatienceMs), name_(std::move(name)), file_(file), done_(std::move(done)) {
  read();
}

void WholeFile::read() {
  const hydfs::BytesAsk ask{file_, bytes_.size(), hydfs::kMaxPayloadBytes, token_, false};
  calls_.call({0, hydfs::group_of(name_), ask}, [this](StatusOr<hydfs::Reply> reply) {
    if (!reply.ok()) return done_(reply.status());
    if (reply->kind != hydfs::Reply::Kind::kBytes) return done_(hydfs::missing(name_));
    token_ = reply->index;
    bytes_ += reply->text;
    if (bytes_.size() < reply->size) return read();
    done_(std::move(bytes_));
  });
}

std::shared_ptr<const SubmittedJob> JobFiles::find(const JobRecord& record, Status* trouble) {
  if (const auto known = jobs_.find(record.id); known != jobs_.end() && known->second.spec != record.spec)
    jobs_.erase(known);  // of another layout
  const auto [found, is_new] = jobs_.try_emplace(record.id);
  Entry& entry = found->second;
  if (is_new) {
    entry.spec = record.spec;
    const auto read = [this, id = record.id](StatusOr<std::string> bytes) {
      Entry& it = jobs_.at(id);
      it.is_reading = false;
      StatusOr<SubmittedJob> job = bytes.ok() ? decode_job(*bytes) : bytes.status();
      it.trouble = job.status();
      if (job.ok()) it.job = std::make_shared<const SubmittedJob>(*std::move(job));
      deps_.files.news();
    };
    entry.reading = std::make_unique<WholeFile>(deps_.files, spec_name(record), record.spec, read);
  }
  *trouble = entry.trouble;
  if (!entry.job || !entry.trouble.ok()) return nullptr;
  if (entry.programs == entry.job->programs.size()) return entry.job;
  fetch_program(record.id, &entry);
  return entry.programs == entry.job->programs.size() ? entry.job : nullptr;
}

// A copy has the name of its content, so one serves all jobs, and a whole one is right.
void JobFiles::fetch_program(const std::string& id, Entry* entry) {
  RS_CHECK(entry->job && entry->programs < entry->job->programs.size(), "the job says which programs are missing");
  while (entry->programs < entry->job->programs.size() &&
         deps_.directory.stat(program_path(deps_.programs, entry->job->programs[entry->programs])).ok())
    ++entry->programs;
  if (entry->programs == entry->job->programs.size() || entry->is_reading) return;
  const ShippedProgram& program = entry->job->programs[entry->programs];
  const auto read = [this, id, program](const StatusOr<std::string>& content) {
    jobs_.at(id).is_reading = false;
    jobs_.at(id).trouble.Update(content.ok() ? keep_program(program, *content) : content.status());
    deps_.files.news();
  };
  entry->is_reading = true;
  entry->reading = std::make_unique<WholeFile>(deps_.files, program.file, program.id, read);
}

Status JobFiles::keep_program(const ShippedProgram& program, const std::string& content) {
  if (hash64(content) != program.hash)
    return make_error(ErrorId::kStateDamaged,
                      absl::StrCat("program ", program.argv0, " differs from the one that was submitted"));
  RS_RETURN_IF_ERROR(make_durably(deps_.programs, &deps_.directory));
  const std::string path = program_path(deps_.programs, program), temporary = path + ".new";
  RS_CHECK(!deps_.own_path.empty(), "a copy gets the mode of a program");
  deps_.directory.remove(temporary).IgnoreError();  // of an earlier life
  StatusOr<std::unique_ptr<io::File>> file =
      deps_.directory.open_like(temporary, io::OpenMode::kCreateNew, deps_.own_path);
  if (!file.ok()) return file.status();
  RS_RETURN_IF_ERROR((*file)->append(content));
  RS_RETURN_IF_ERROR((*file)->fdatasync());
  file->reset();  // a program that is open for writing can't be started
  return deps_.directory.rename(temporary, path);
}
}  // namespace rs
