// The file beside the directory of a job's views that tells other processes how the job is doing
// (docs/reference/details/isolation-status.md#the-status-file). `views` is the path of that directory.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/job_service.h"
#include "io/file.h"

namespace rs {
constexpr char kStatusFileSuffix[] = ".status";

// Readers see the old content or the new one. The file is not synced.
Status replace_file(const std::string& path, std::string_view bytes, io::Directory* directory);

struct PartFlow {
  std::optional<uint64_t> rows = {};  // PartCount::total. The next three are those of PartCount too.
  std::optional<uint32_t> firing_keys = {};
  uint64_t behind_bytes = 0, fill_rows = 0;
  std::optional<double> rate = {};  // In rows per second. It is unset until they have been counted twice.
};

class StatusFileWriter {
 public:
  // Call it about once a second. It skips a status that has not changed, unless the file would become too old. A
  // failure is not reported, because readers notice the age of the file.
  void write(const std::string& views, const JobInfo& job, int64_t wall_ns, io::Directory* directory);

 private:
  struct Meter {
    PartCount last;
    std::optional<double> rate = {};
  };
  std::vector<PartFlow> measure(const std::vector<PartStatus>& parts);

  std::map<std::pair<PartKind, std::string>, Meter> meters_;
  std::string written_;
  int64_t written_wall_ns_ = 0;
};

struct JobStatus {
  int64_t wall_ns = 0;                 // When it was written. It is zero if there is no file.
  std::string job = {};                // The job as JSON, with the fields that `why` shows.
  std::vector<PartStatus> parts = {};  // If the file is too old, none of them is healthy.
  std::vector<PartFlow> flows = {};    // One for each of those parts.
  PartStatus unlisted_view = {};       // What is known of a view that `parts` lacks.
};
JobStatus read_status_file(const std::string& views, int64_t wall_ns, io::Directory* directory);
}  // namespace rs
