// The bases of combiners that run a row program, and of those that send to one task.
#pragma once
#include <string>
#include <vector>

#include "base/check.h"
#include "engine/aggregate.h"
#include "engine/selection.h"
#include "rows/program/runner.h"

namespace rs::aggregate {
// Runs a program on each batch, and passes its rows to take().
class ProgramCombiner : public Combiner, protected rows::RowReceiver {
 public:
  explicit ProgramCombiner(const rows::Program& program) : runner_(program) {}  // The program must outlive it.

  Status add(const Batch& in, Emitter& to) final {
    to_ = &to;
    input_ = in.text;
    runner_.read_from(in.typed);
    for (const Run& run : in.runs) RS_RETURN_IF_ERROR(runner_.add(text_of(in, run), *this));
    return runner_.flush(*this);
  }

 protected:
  Status refuse(std::string_view line, const Status& why) final { return to_->refuse(line, why); }
  PartitionClock* clock() final { return to_->clock(); }

  rows::Runner runner_;
  std::string_view input_;  // These two are valid during add().
  Emitter* to_ = nullptr;
};

// Sends its entries in the order of the input. It combines nothing, so the origin of a chunk is that of all its rows.
template <class Base>
class OneTaskSender : public Base {
 public:
  using Base::Base;
  void flush(const std::vector<uint32_t>&, std::vector<std::string>* payloads) final {
    RS_CHECK(payloads->size() == 1, "one task receives all rows");
    payloads->front().append(entries_);
    entries_.clear();
  }
  size_t bytes() const final { return entries_.size(); }
  bool combines() const final { return false; }

 protected:
  std::string entries_;
};
}  // namespace rs::aggregate
