#include "sim/jobs/workload.h"
#include "sim/jobs/job_faults.h"

namespace rs::sim {
namespace {
const WeatherTable& job_weather_table() {
  static const WeatherTable kTable = {
      {
          {"nodes", {3, 4}},
          {"jobs", {1, 3}},
          {"job_size", {3, 3}},  // JobHabits::size
          {"inputs", {1, 2}},
          {"lines", {100, 1000}},  // of an input
          {"seconds", {0, 6}},     // that a job lasts at least; 0: it has no rate
          {"epoch_bytes", {300, 4000}},
          {"window_epochs", {2, 8}},
          {"classic", {30, 30}},   // percent of the jobs
          {"programs", {10, 10}},  // percent of the stages
          {"rows", {0, 0}},        // Percent of the finite jobs that end in stats, top or dedup.
          {"timed", {0, 0}},       // 1: every job has windows, a join or `dedup within`.
          {"forgetting", {0, 0}},  // 1: those are temporal joins, or joins that decide their rows within a span.
          {"partitions", {0, 0}},  // Unless it is 0, timed and endless jobs use streams with up to so many partitions.
          {"live", {0, 0}},        // Percent of the jobs that never end.
          {"mark", {0, 0}},  // tuples/s for each task, above which a classic job gets more of them; 0: it does not
          {"change_step", {0, 5}},   // of the fault in_change: a ChangeStep
          {"change_fault", {0, 7}},  // and a ChangeFault
          {"job_step", {0, 7}},      // of the fault leader_at_step: a JobStep
          {"kinds", {0, 0}},         // of faults that a seed draws from those of its workload; 0: all
          {"outage_ms", {100, 6000}},
          {"uncut", {0, 0}},                        // of 1,000 faults of minutes; the others last for seconds
          {"odd_jobs", {0, 0}},                     // percent that have an Oddity
          {"credit_bytes", {0, 0}},                 // of a channel; 0: as planned
          {"segment_bytes", {16 << 20, 16 << 20}},  // of the logs of tasks
          {"weather_s", {4, 8}},
          {"signal_ms", {1, 20}},  // until a SIGKILL takes effect, at most
          {"breaks", {0, 3}},      // of 1,000 pieces of a stream
          {"delay_us", {100, 3000}},
          {"meta_late", {0, 5}},  // percent that arrive long after their time
          // Unless `direct_kb` is 0, tasks read their node's files, and ReplicaFaults uses the knobs after it.
          {"direct_kb", {0, 0}},  // The size of an input. Tasks ask for the places of reads of 256 KiB or more.
          {"damages", {0, 0}},
          {"cleanings", {0, 0}},  // At most 1.
          {"new_nodes", {0, 0}},
          // With `owners` = 1, a JobOwner runs one more job. It also uses `lines`, `seconds`, `live` and `outage_ms`.
          {"owners", {0, 0}},
          {"branching",
           {0, 0}},           // With 1, a BranchingOwner runs a job instead. It uses `lines`, `seconds` and `updates`.
          {"views", {0, 0}},  // With 1, a ViewsOwner does. It uses the same knobs.
          {"stops", {0, 0}},
          {"updates", {0, 0}},
          {"outages", {0, 0}},          // Of the database that its programs need.
          {"operators", {0, 0}},        // Percent of the jobs that end in an operator with state.
          {"bad_lines", {0, 0}},        // Percent whose input has a bad line.
          {"repairs", {0, 0}},          // 1: a verb fails on the bad line, and the only update corrects that verb.
          {"brief_retention", {0, 0}},  // Percent of the endless ones whose stream keeps too little.
          {"drains", {0, 0}},           // Percent of the finite ones that are drained early.
          {"abandons", {0, 0}},         // Percent whose state is removed or expires while they are being resumed.
      },
      JobFaults::names()};
  return kTable;
}
}  // namespace

StatusOr<Weather> parse_jobs_workload(const std::string& name, std::string_view text) {
  return parse_weather(&job_weather_table(), name, text);
}
}  // namespace rs::sim
