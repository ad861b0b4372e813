// Knows which inputs of a job that isolates failures have stopped, why, and when they are tried again (I3). It also
// gathers their symptoms. It belongs to the thread of the job's only source task.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "engine/source/source.h"

namespace rs {

class InputHealth {
 public:
  struct Failure {
    size_t input = 0;
    Status why = {};
    uint64_t good_lines = 0;  // So many lines of the input come before the error in the open epoch.
    bool is_in_line = false;  // Such an error would only recur, so the input is not tried again.
  };

  // The graph is in the order of its slots. It and the source must outlive this.
  InputHealth(const Graph& graph, Source* source, int64_t now_ns, std::function<void(const std::string&)> note);

  // Returns the failure of an input whose connector has returned this error, if it was one.
  std::optional<Failure> failure_of_connector(const Status& why);
  bool can_stop(const std::vector<Failure>& failures) const;  // If not, the job must fail.
  void stop(const Failure& failure, int64_t now_ns);          // Call it after the input has been reopened.

  uint64_t close_epoch();  // Returns lacking_inputs() for that epoch.

  void note_outage(const std::string& cause);  // Of a job with one input.
  void note_rows(size_t input, int64_t now_ns) { symptoms_[input].rows_ns = now_ns; }
  // Lets the inputs continue whose time has come, and returns the next such time, or kNever.
  int64_t retry(int64_t now_ns);
  void observe(int64_t now_ns, TaskCounters* counters);  // Call it after each poll.
  // A bit for each that is unfilled, or has not been read to its end since it stopped or could not be reached (I4).
  uint64_t lacking_inputs() const { return unfilled_ | interrupted_; }

 private:
  struct Retry {
    int64_t at_ns = kNever, pause_ns = 0;
    int64_t begun_ns = kNever;  // Since then its connector is asked again, but has not shown that it works.
  };

  uint64_t stopped_inputs() const;

  const Graph& graph_;
  Source& source_;
  SeparateInputs* const separate_;
  const std::function<void(const std::string&)> note_;
  std::vector<SymptomGauge::Input> symptoms_;
  std::vector<Retry> retries_;
  uint64_t unfilled_ = UINT64_MAX, recorded_unfilled_ = UINT64_MAX, interrupted_ = 0;
};

}  // namespace rs
