// The work of a fill for one group of one of its two plans.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/variants.h"
#include "engine/task/fold_work.h"
#include "lifecycle/fill_route.h"
#include "lifecycle/past_rows.h"

namespace rs {

class FillNode final : public Emitter {
 public:
  FillNode(const TaskSpec& spec, Scratch* scratch)
      : task(spec), chain(std::span<const OperatorSpecPtr>(), this), scratch_(scratch) {}

  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) RS_RETURN_IF_ERROR(send(batch.text.substr(run.begin, run.end - run.begin)));
    return Ok();
  }
  Status send(std::string_view lines) {
    for (FillRoute& route : routes) RS_RETURN_IF_ERROR(route.add(lines));
    return Ok();
  }
  // Ends a round, after which the group has these errors.
  void finish_routes(const RowErrors& errors) {
    const RowErrors changes = errors.changes_since(std::exchange(sent_errors_, errors));
    for (FillRoute& route : routes) route.finish(broken(Variant::kFillOmitsErrors) ? RowErrors() : changes);
  }
  std::unique_ptr<StatefulOperator> make_work() { return make_fold_work(task, &chain, scratch_); }

  const TaskSpec& task;
  Chain chain;
  PastRows::Way way = PastRows::Way::kComputed;
  FillInput input;
  std::deque<FillRoute> routes;
  std::unique_ptr<StatefulOperator> work;
  std::optional<uint32_t> replaces;  // The old converter or gate whose state it begins with.
  std::optional<TaskId> member;      // It is set once the next circuit has the state, and needs its later changes.
  // A join finds some rows in the circuit, but must keep them during the fill. This one has only the others (R11).
  std::unique_ptr<StatefulOperator> stored_join;

 private:
  Scratch* const scratch_;
  RowErrors sent_errors_;
};

}  // namespace rs
