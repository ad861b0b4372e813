// Turns the failure of a `rainstorm run` into the error that the user sees, with advice that fits this run.
#pragma once
#include "base/error.h"
#include "embedded/run.h"
#include "embedded/run_site.h"

namespace rs {
struct RunFacts {
  const RunOptions& options;
  const RunSite& site;
  bool resumed = false;       // An earlier run created the state.
  bool draining = false;      // The failure came while the old job was finishing its recorded epochs for --update.
  bool is_repaired = false;   // Its failing rows passed through the new stages.
  std::string obstacle = {};  // See RepairPlan.
  bool has_weights = false;   // The job computes with weights, so an update cannot change its stages (R3).
  bool is_filling = false;    // The failure came while an update computed its new state from the old one.
};

Status with_advice(const Status& failure, const RunFacts& run);

bool never_ends(const JobSpec& job);  // True if it has a live source without until=.

// A declared type converts its column before the query sees it, so a repair within the query would not help. If the
// script may declare types, this says so after the advice on a value that has the wrong type.
void add_advice_on_declarations(std::string_view query, ErrorDetails* details);

// True if the program of a stage is at fault, rather than a line or the machine.
bool is_program_failure(const Status& failure);
bool is_row_failure(const Status& failure);  // True if a verb or the sink has refused a row.

// These two take the error of check_same_job().
Status without_update_advice(const Status& changed);  // For a state that cannot be updated.
// For a state that began with another query. The error keeps only the differences of sources and sinks.
Status with_query_message(const Status& changed, const std::string& state, bool serves_views);
}  // namespace rs
