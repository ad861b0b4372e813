// Work that shares the thread of a circuit, because it reads the states of the members (design.md V9).
#pragma once
#include <cstdint>
#include <functional>

#include "base/ids.h"

namespace rs {
class StatefulOperator;

// A circuit between two epochs. The commit of the first of them is durable.
struct IdleCircuit {
  std::function<StatefulOperator*(TaskId)> member;
  Epoch epoch;
  int64_t time_ns = 0;  // Of that epoch.
};

class CircuitReader {
 public:
  virtual ~CircuitReader() = default;
  // It is called at least once after each epoch, and from then on whenever the idle task is woken. It works for a few
  // milliseconds, and returns true if it has more to do at once.
  virtual bool read_step(const IdleCircuit& circuit) = 0;
};
}  // namespace rs
