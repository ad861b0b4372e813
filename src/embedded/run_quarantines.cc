#include "embedded/run_quarantines.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace rs {
Status retire_earlier_quarantines(const std::vector<std::string>& paths, const RunSite& site, bool overwrites,
                                  const RunWatch& watch, io::Directory* directory) {
  const bool keeps_lines = !overwrites && !site.quarantine.empty();  // Without that name, the job keeps only late rows.
  const std::string replaced = site.job.sink.partitions.empty() ? site.last_file() : "";
  for (const std::string& path : paths) {
    const DlqJob earlier = job_in(read_ledger(path, directory).value_or(std::vector<DlqRecord>()));
    if (!keeps_lines || (!replaced.empty() && earlier.output == replaced)) continue;
    RS_ASSIGN_OR_RETURN(aside, set_waiting_lines_aside(path, directory));
    if (!aside.empty() && watch.note) watch.note("lines quarantined by an earlier run were moved to " + aside);
  }
  for (const std::string& path : paths) directory->remove(ledger_path(path)).IgnoreError();
  return Ok();
}

Status begin_ledgers(const std::vector<std::string>& paths, DlqJob job, bool finished, io::Directory* directory) {
  if (!paths.empty() && finished && !job.output.empty()) {
    job.output_bytes = directory->stat(job.output).value_or(io::FileStat{}).size;
    job.output_identity = output_fingerprint(job, directory);
  }
  for (const std::string& path : paths) RS_RETURN_IF_ERROR(begin_ledger(path, job, directory));
  return Ok();
}

Status check_limit_of_added_quarantine(uint64_t max_line_bytes, uint64_t largest_so_far) {
  if (max_line_bytes >= largest_so_far) return Ok();
  return make_error(ErrorId::kJobChanged,
                    absl::StrCat("this state has accepted lines of up to ", largest_so_far,
                                 " bytes, so a quarantine cannot be added with a lower limit"),
                    {{"next", absl::StrCat("use --max-line ", largest_so_far, "B")}});
}
}  // namespace rs
