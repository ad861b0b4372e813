// The tests in a job file or in an SQL script, as they are written (docs/guides/testing.md).
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "io/file.h"

namespace rs {
// The lines of one source or sink.
struct NamedLines {
  std::string name;   // It is empty if the test names no source or sink.
  std::string text;   // Each line has its line feed.
  std::string place;  // Such as "job.yaml:12:3".
};

struct CaseStep {
  int64_t wait_ns = 0;
  std::vector<NamedLines> input = {}, expect = {};
};

struct JobCase {
  std::string name, place;
  int64_t wall_ns = 0;
  std::vector<NamedLines> input = {}, expect = {};
  std::vector<CaseStep> steps = {};
  bool ordered = false;
  std::optional<std::string> error = {};  // The job must fail, with this text in its message.
  std::optional<uint64_t> late = {}, quarantined = {};
};

// `text` is a job file. `files` has those that the tests name. Errors: kJobFile.
StatusOr<std::vector<JobCase>> parse_cases(const std::string& path, const std::string& text, io::Directory* files);

// Returns the comments of a script that begin with "tests:", on the same lines as in the script, or the empty text.
std::string tests_in_script(const std::string& script);
}  // namespace rs
