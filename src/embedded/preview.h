// Runs a job on samples of its inputs, in memory. The samples end, so every window closes and every aggregate is final.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "io/memory_directory.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"

namespace rs {
constexpr int64_t kPreviewSeconds = 10;

struct Preview {
  RowShape shape;
  std::string lines;    // What a plain sink would write.
  std::string refused;  // The lines of a quarantine, with the late rows.
  uint64_t input_lines = 0;
  std::vector<std::string> warnings;
};

struct Sample {
  std::string path, text;
  bool is_whole = false;    // If false, the rest of the input may have further keys.
  int64_t now_seconds = 0;  // A time without a year gets the year of this time.
};
// Makes one input of the job read the sample, which it stores in `files`.
StatusOr<InputFile> read_sample_instead(size_t input, const Sample& sample, JobSpec* job, io::MemoryDirectory* files);

// `samples` has one or more files for each input, of which only the path and the text count. The path may be empty. The
// job's sources and its sink are not opened. Unless `runs_programs`, a job that needs one fails with kReadOnlyToken.
// Fails with kInspectionLimit after kPreviewSeconds, with kSpillFailed if memory does not suffice, or as the job would.
// REQUIRES: the process has no other thread.
StatusOr<Preview> preview_job(JobSpec job, std::vector<std::vector<Sample>> samples, bool runs_programs);
}  // namespace rs
