// A job whose output shows which of its versions handled each input line, and the check of that output. Pure.
//
// An input line is `KEY NUMBER KEY:V`, numbered from 1. Version 2 of a job is, with all optional stages:
//
//   SOURCE | replace V v2 | grep -v skip | 2x tag 2 @rules | by 1 | 2x operator tally @rules > SINK
//
// It turns `a 7 a:V` into `a 7 a:v2t2 #3`, if that is the third line with the key `a`. versioned_programs.h has the
// two programs.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/sim/random.h"

namespace rs::sim {
constexpr std::string_view kBadKey = "bad";    // The programs fail on lines with this key until they are corrected.
constexpr std::string_view kLongKey = "long";  // Lines with this key exceed kLineLimitBytes.
constexpr uint64_t kLineLimitBytes = 64;

struct VersionedJob {
  enum class Fold { kNone, kCount, kOperator };
  enum class Check { kNone, kFirst, kLast };
  struct Version {
    bool filters = false;        // Drops the lines with the key `skip`.
    uint64_t program_tasks = 0;  // Zero if it has no program.
  };
  std::string source, sink;
  std::vector<std::string> lines;  // The input, without newlines.
  std::vector<Version> versions;   // Version 1 comes first.
  Fold fold = Fold::kNone;         // The last stage of all versions.
  uint64_t fold_tasks = 1;
  // The place of a filter that drops nothing. In version 1 it fails on lines with kBadKey, so an update must repair it.
  Check check = Check::kNone;

  std::string text(size_t version) const;
};

// Returns `count` lines. If `flaw` is kBadKey or kLongKey, one or two of them have that key. The last is ordinary.
std::vector<std::string> numbered_lines(uint64_t count, std::string_view flaw, io::SimRandom* random);

struct VersionedResult {
  enum class Coverage {
    kAll,
    kPrefix,  // The job was drained, so it has handled the lines up to some point.
    kSome,    // The job was stopped, or has skipped input.
  };
  std::string output, quarantine;
  Coverage coverage = Coverage::kAll;
  bool finished = true;     // An operator has had its last call.
  size_t last_version = 1;  // With kAll, no earlier version may have handled the last line.
};

// Checks that each line was handled once or quarantined once, that no version follows a later one, and that counts
// continue across versions. Returns what is wrong, or an empty string.
std::string wrong_result(const VersionedJob& job, const VersionedResult& result);
// True if the output of a running job shows the last input line, and an operator's timers have reported all lines.
bool has_caught_up(const VersionedJob& job, const std::string& output);
}  // namespace rs::sim
