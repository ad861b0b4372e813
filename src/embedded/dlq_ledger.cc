#include "embedded/dlq_ledger.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/hash.h"
#include "io/path.h"
#include "io/real/signals.h"

namespace rs {
template <class Fields>
void fields_of(DlqJob& job, Fields& f) {
  f(job.id, job.line, job.folder, job.state, job.output, job.output_bytes, job.output_identity);
}
template <class Fields>
void fields_of(DlqDecision& decision, Fields& f) {
  f(decision.replayed, decision.rows, decision.result, decision.offset);
}
template <class Fields>
void fields_of(DlqDelivered&, Fields&) {}
template <class Fields>
void fields_of(DlqWithdrawn&, Fields&) {}
template <class Fields>
void fields_of(DlqUpload& upload, Fields& f) {
  f(upload.ticket);
}

std::string encode_dlq_record(const DlqRecord& record) {
  std::string body = write_fields(record);
  if (const auto* job = std::get_if<DlqJob>(&record)) body += job->definition;
  std::string bytes;
  put_string(&bytes, body);
  put_fixed<uint32_t>(&bytes, crc32c(body));
  return bytes;
}

StatusOr<std::vector<DlqRecord>> decode_ledger(std::string_view bytes) {
  std::vector<DlqRecord> records;
  for (ByteReader in(bytes); !in.done();) {
    const std::string_view body = in.string();
    ByteReader fields(body);
    StructReader reader(&fields);
    reader(records.emplace_back());
    if (auto* const job = std::get_if<DlqJob>(&records.back())) job->definition = fields.raw(fields.remaining());
    if (in.fixed<uint32_t>() != crc32c(body) || !in.ok() || !reader.ok() || !fields.done())
      return make_error(ErrorId::kQuarantineDamaged, "the record of replayed and dropped lines is damaged",
                        {{"next", "rainstorm explain RS3212"}});
  }
  return records;
}

DlqJob job_in(const std::vector<DlqRecord>& ledger) {
  const DlqJob* job = ledger.empty() ? nullptr : std::get_if<DlqJob>(&ledger[0]);
  return job == nullptr ? DlqJob{} : *job;
}

bool owes_result(const DlqRecord& record) {
  const auto* decision = std::get_if<DlqDecision>(&record);
  return decision != nullptr && !decision->result.empty();
}

std::vector<DlqRecord> without_withdrawn(const std::vector<DlqRecord>& ledger) {
  std::vector<DlqRecord> standing;
  for (const DlqRecord& record : ledger) {
    if (!std::holds_alternative<DlqWithdrawn>(record)) {
      standing.push_back(record);
    } else if (const auto owed = std::find_if(standing.rbegin(), standing.rend(), owes_result);
               owed != standing.rend()) {
      standing.erase(std::next(owed).base());
    }
  }
  return standing;
}

std::string output_fingerprint(const DlqJob& job, io::Directory* directory) {
  std::string end(std::min<uint64_t>(job.output_bytes, 64u << 10), '\0');
  const StatusOr<std::unique_ptr<io::File>> file = directory->open(job.output, io::OpenMode::kRead);
  if (!file.ok() || (!end.empty() && !(*file)->read(job.output_bytes - end.size(), end).ok())) return "";
  return std::to_string(hash64(end));
}

std::string quarantine_path(const std::string& path) { return io::follow_links(path).value_or(path); }

std::string ledger_path(const std::string& quarantine) {
  constexpr size_t kLongestStem = 200;  // of the 255 bytes that a name may have
  RS_CHECK(quarantine.starts_with('/'), "the path is absolute");
  const size_t begin = quarantine.rfind('/') + 1;
  std::string name = quarantine.substr(begin);
  if (name.size() > kLongestStem) name = name.substr(0, kLongestStem) + std::to_string(hash64(name));
  return quarantine.substr(0, begin) + "." + name + ".dlq";
}

StatusOr<std::vector<DlqRecord>> read_ledger(const std::string& quarantine, io::Directory* directory) {
  const StatusOr<std::string> bytes = io::read_whole(ledger_path(quarantine), SIZE_MAX, directory);
  if (!bytes.ok() && !absl::IsNotFound(bytes.status())) return bytes.status();
  return decode_ledger(bytes.value_or(""));
}

Status write_ledger(const std::string& quarantine, const std::vector<DlqRecord>& records, io::Directory* directory) {
  RS_CHECK(!records.empty(), "an empty ledger has no file");
  const std::string path = ledger_path(quarantine), temporary = path + ".new";
  directory->remove(temporary).IgnoreError();
  RS_ASSIGN_OR_RETURN(file, directory->open_like(temporary, io::OpenMode::kCreateNew, quarantine));
  for (const DlqRecord& record : records) RS_RETURN_IF_ERROR(file->append(encode_dlq_record(record)));
  RS_RETURN_IF_ERROR(file->fdatasync());
  RS_RETURN_IF_ERROR(directory->rename(temporary, path));
  return directory->sync(io::folder_of(path));
}

Status begin_ledger(const std::string& quarantine, DlqJob job, io::Directory* directory) {
  const bool is_empty = directory->stat(quarantine).value_or(io::FileStat{}).size == 0;
  if (job.state.empty() && is_empty) return Ok();
  StatusOr<std::vector<DlqRecord>> ledger = read_ledger(quarantine, directory);
  if (!ledger.ok() && !job.state.empty() && !is_empty) return Ok();  // dlq reports it; the job does not depend on it.
  if (!ledger.ok() || ledger->empty() || job_in(*ledger).id != job.id)
    return write_ledger(quarantine, {job}, directory);
  if (job_in(*ledger) == job) return Ok();
  if (job_in(*ledger).line != job.line) ledger->emplace_back(job_in(*ledger));  // Earlier rows number its stages.
  ledger->front() = std::move(job);  // The job resumes, so what was decided about its lines stands.
  return write_ledger(quarantine, *ledger, directory);
}

StatusOr<std::string> set_waiting_lines_aside(const std::string& quarantine, io::Directory* directory) {
  if (directory->stat(quarantine).value_or(io::FileStat{}).size == 0) return std::string();
  const std::vector<DlqRecord> ledger = read_ledger(quarantine, directory).value_or(std::vector<DlqRecord>());
  std::set<std::pair<uint64_t, uint64_t>> decided;
  for (const DlqRecord& record : without_withdrawn(ledger))
    if (const auto* decision = std::get_if<DlqDecision>(&record))
      decided.insert(decision->rows.begin(), decision->rows.end());
  if (!decided.empty()) {
    RS_ASSIGN_OR_RETURN(rows, io::read_whole(quarantine, SIZE_MAX, directory));
    if (std::cmp_equal(std::ranges::count(rows, '\n'), decided.size())) return std::string();
  }
  std::string aside = quarantine;
  for (int number = 1; directory->stat(aside).ok(); ++number) aside = quarantine + ".old" + std::to_string(number);
  // The ledger is copied first, so the rows have it under either name after a crash.
  directory->remove(ledger_path(aside)).IgnoreError();
  if (!ledger.empty()) RS_RETURN_IF_ERROR(write_ledger(aside, ledger, directory));
  RS_RETURN_IF_ERROR(directory->rename(quarantine, aside));
  RS_RETURN_IF_ERROR(directory->sync(io::folder_of(aside)));
  return aside;
}
}  // namespace rs
