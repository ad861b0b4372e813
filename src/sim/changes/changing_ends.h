// The sources and sinks of a job on changing rows. The sources offer the pieces of a change log in its order, and note
// which of them each epoch has. Whenever a sink commits an epoch, its table is compared with the model's.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/task/transport.h"
#include "io/sim/world.h"
#include "sim/changes/changing_query.h"
#include "sim/changes/modeled_ends.h"
#include "sim/changes/view_readers.h"
#include "sim/invariants.h"
#include "sim/sim_sinks.h"

namespace rs::sim {
class ChangingEnds final : public ModeledEnds {
 public:
  // Unless `is_sequential`, the pieces are dealt to all source tasks. `world` and `verdict` are borrowed.
  ChangingEnds(ChangingQuery query, ChangeLog log, bool is_sequential, io::SimWorld* world, Verdict* verdict);

  std::unique_ptr<Source> open_source(const SourceContext& context) override;
  std::unique_ptr<Task> make_local_sink(TaskId id, Incarnation self, const TaskWorld& world,
                                        std::function<void()> woken) override;
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override;

  std::optional<ErrorId> expected_failure() const override {
    return log_.sound_pieces != SIZE_MAX ? std::optional(ErrorId::kNegativeCount) : std::nullopt;
  }
  ViewReaders* views() override { return views_ ? &*views_ : nullptr; }
  void finished() override;
  void change_query(Epoch last, const ChangingQuery& query) { updates_[last] = query; }  // For the later epochs.
  bool fails_in_the_end(const ChangingQuery& query) const;
  uint64_t compared_epochs() const override { return compared_epochs_; }

 private:
  class LogSource;
  using Weights = std::map<ModelRow, int64_t>;  // No weight is zero.
  struct Table {
    Weights rows;
    Epoch compared;
  };
  struct EpochEnd {
    Incarnation pacer;
    size_t pieces = 0;  // Those of this epoch and of all earlier ones.
  };
  const ChangingQuery& query_in(Epoch epoch) const;
  void end_epoch(Epoch epoch, EpochEnd end);
  void commit(size_t sink, Epoch epoch, std::string_view lines);
  void compare_views(uint64_t epoch, const std::map<size_t, ViewRows>& views);
  void apply_weights(size_t sink, std::string_view lines);
  void apply_signs(size_t sink, std::string_view lines);
  void compare_through(size_t sink, Epoch last);
  void compare(size_t sink, size_t pieces, bool is_whole);
  void breach(size_t sink, const std::string& what);

  const ChangingQuery query_;
  std::map<Epoch, ChangingQuery> updates_;  // By the last epoch before each.
  const ChangeLog log_;
  const bool is_sequential_;
  Verdict& verdict_;
  io::SimRandom random_;
  SimSinks sinks_;
  bool has_backlogs_ = false;
  uint64_t dead_opens_ = 0;
  std::map<Epoch, EpochEnd> epochs_;
  std::vector<Table> tables_;
  uint64_t compared_epochs_ = 0;
  bool has_failed_views_ = false;  // For good, because a missing row was deleted.
  std::optional<ViewReaders> views_;
  std::optional<int64_t> started_ns_;
};
}  // namespace rs::sim
