// For tests: scratch space on a simulated disk.
#pragma once
#include "engine/spill/scratch.h"
#include "io/sim/world.h"

namespace rs {
struct TestScratch {
  explicit TestScratch(uint64_t state_bytes, uint64_t process_bytes = 0)
      : scratch({process.directory.get(), "scratch", state_bytes, state_bytes, process_bytes}) {
    process.directory->make("scratch").IgnoreError();
    world.disk.faults().write_back = 0;
  }

  io::SimWorld world{1};
  io::SimProcess process = world.boot();
  Scratch scratch;
};
}  // namespace rs
