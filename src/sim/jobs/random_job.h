// Jobs for the cluster that a seed draws: as a person types them, with what must come out.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "api/job_service.h"
#include "engine/graph.h"
#include "io/sim/random.h"
#include "sim/jobs/feed.h"
#include "sim/reference.h"

namespace rs::sim {
struct InputText {
  std::string name;  // of HyDFS
  std::string content;
};

enum class Oddity {
  kNone,
  kNondeterministic,  // a program that never answers twice alike
  kLying,             // a TRANSPARENT stage that gives other keys in each life: the job is right, or fails
  kOverloaded,        // nine lines in ten have one key, and one line makes 1,000 tuples
  kPoisoned,          // a program crashes on one line in six, and the job quarantines those
};

struct JobResult {
  Expected output, quarantine;
  uint64_t input_lines = 0;
};

struct RandomJob {
  JobRequest request;  // its text ends before the name of the output
  std::vector<InputText> inputs;
  // Computes the reference for `inputs`, or for the first lines of each of them.
  std::function<JobResult(const std::vector<InputText>&)> result_of;
  JobResult expected;  // For the whole input.
  bool lies = false;
  bool has_late_rows = false;   // They go to its quarantine, although it has not asked for one.
  std::vector<Feed*> feeds;     // Of a job that never ends. They begin when the job has been submitted.
  bool has_partitions = false;  // Its output may be a stream with several partitions.
  bool numbers_keys = false;    // Each line is a key and a rising number, and the sink has key=1.
};

struct JobHabits {
  uint64_t classic = 0;   // percent
  uint64_t programs = 0;  // percent of the stages
  uint64_t rows = 0;      // Percent of the jobs that end in stats, top or dedup.
  double rate = 0;
  uint64_t mark = 0;  // a classic job scales: each task gets at most so many tuples/s, and half of it at least
  Oddity oddity = Oddity::kNone;
  bool endless = false;
  bool numbers_keys = false;  // See RandomJob.
  uint64_t size = 3;          // the most stages, and the most tasks of each; at least 2
};

std::string random_text(uint64_t lines, Oddity oddity, io::SimRandom* random);
bool is_lying(const std::string& job_text);
bool names_nondeterminism(std::string_view error);
void vary_lie(Graph* graph, Incarnation incarnation);  // Leaves other jobs as they are.
bool may_be_overtaken(const std::string& job_text);    // Its stream's retention is meant to be too short.
constexpr std::string_view kBriefStream = "brief-";    // The names of such streams begin with this.
// `source` is as a person types it, and yields `inputs` in their order.
RandomJob random_job(const std::string& source, const std::vector<InputText>& inputs, const JobHabits& habits,
                     io::SimRandom* random);
// The same for the partitions of a stream, whose lines come in no order. The input of a job with
// JobHabits::numbers_keys must be from numbered_text().
RandomJob partitioned_job(const std::string& source, const std::vector<InputText>& partitions, const JobHabits& habits,
                          io::SimRandom* random);
// Each line has one of a few keys that begin with `prefix`, a tab, and its number.
std::string numbered_text(uint64_t lines, const std::string& prefix, io::SimRandom* random);
}  // namespace rs::sim
