// The work of a DURABLE task that runs a batch program: one process for each epoch (design.md section 5).
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "engine/program/bisection.h"
#include "engine/program/outage.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "engine/task/transport.h"

namespace rs {
struct ProgramPolicy {
  bool tries_borders = true;           // See engine/program/border_check.h.
  bool tries_repeated_lines = false;   // See BorderCheck::try_repeated_lines().
  bool refuses_repeated_lines = true;  // Otherwise a program that fails only that trial causes a warning.
  int tries = kProgramTries;           // Of a whole batch.
  ProgramLimits limits = {};
  uint64_t output_bytes = UINT64_MAX;  // The most that one batch may yield.
  ChunkRouter* quarantine = nullptr;   // Takes the lines on which the program fails. Null: they fail the task.
  uint32_t stage = 1;                  // Its number in the job as that was written.
  OutagePolicy outage = {};
  // Adds some of the later input that the task has not given to the program yet, for Bisection::LaterLines.
  std::function<std::vector<Chunk>(std::vector<Chunk>)> with_held_input = std::identity();
  // These serve an operator in event time.
  FiredTimers* fired_timers = nullptr;
  Emitter* late_rows = nullptr;
  bool timers_hold_time = false;  // The watermark of its results waits for the rows that have set timers (T7).
};
// `router` and `inbox` are those of the task.
ProgramPolicy program_policy(const Graph& graph, TaskId task, const TaskWorld& world, ChunkRouter* router,
                             const Inbox* inbox);
std::unique_ptr<StatefulOperator> make_program_work(const TaskSpec& spec, Chain* chain, io::Children* children,
                                                    io::Clock* clock, const ProgramPolicy& policy = {});

// For Bisection::LaterLines: some of the lines in `open_epoch`, and of later epochs in `inbox`, which may be null.
std::string later_lines(std::vector<Chunk> open_epoch, const Inbox* inbox);
}  // namespace rs
