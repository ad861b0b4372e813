// Jobs for the cluster that a seed draws: as a person types them, with what must come out.
#pragma once
#include <string>
#include <vector>

#include "api/job_service.h"
#include "engine/graph.h"
#include "io/sim/random.h"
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

struct RandomJob {
  JobRequest request;  // its text ends before the name of the output
  Expected expected, quarantined;
  uint64_t input_lines = 0;
  bool totals = false;  // which are there at the end alone
  bool lies = false;
};

struct JobHabits {
  uint64_t classic = 0;   // percent
  uint64_t programs = 0;  // percent of the stages
  double rate = 0;
  uint64_t mark = 0;  // a classic job scales: each task gets at most so many tuples/s, and half of it at least
  Oddity oddity = Oddity::kNone;
  uint64_t size = 3;  // the most stages, and the most tasks of each; at least 2
};

std::string random_text(uint64_t lines, Oddity oddity, io::SimRandom* random);
bool is_lying(const std::string& job_text);
bool names_nondeterminism(std::string_view error);
void vary_lie(Graph* graph, Incarnation incarnation);  // Leaves other jobs as they are.
// Reads `inputs`, which all lie in `folder`, in the order of their names.
RandomJob random_job(const std::string& folder, const std::vector<InputText>& inputs, const JobHabits& habits,
                     io::SimRandom* random);
}  // namespace rs::sim
