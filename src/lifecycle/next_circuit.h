// Takes what a fill computes for the circuit of the next layout, if that continues the running one (design.md V9, V10).
// It writes the new entries to that circuit's log, keeps the new operators, and sends the rows of new views to the
// file.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "engine/spill/sorter.h"
#include "engine/task/kept_layout.h"
#include "lifecycle/fill_queue.h"
#include "views/row_keys.h"

namespace rs {
class NextCircuit {
 public:
  // The writer has begun a snapshot. It and the queue must outlive this. Each new member gets the budget of `scratch`.
  NextCircuit(const Graph& before, const Graph& after, SectionWriter* writer, FillQueue* queue, ScratchOptions scratch);

  Scratch* scratch_of(TaskId member);
  Status check_room() const;  // kUnavailable: the log or the circuit is behind, and will wake the fill.
  void put(TaskId member, std::string_view entries);
  void keep(TaskId member, OperatorSpecPtr spec, std::unique_ptr<StatefulOperator> work);

  void put_view_entry(std::string entry);      // The operator of the views folds it when the next layout starts.
  void add_view_rows(std::string_view lines);  // See views::Update.
  StatusOr<bool> send_view_rows_step();        // Returns true when all that were added have been sent.

  void move_to(KeptLayout* next);  // REQUIRES: that has the operator of the views.

 private:
  struct View {
    explicit View(const views::Definition& view) : order(view.order()), keys(view) {}
    std::vector<uint32_t> order;
    views::RowKeys keys;
  };
  void sort_rows(std::string_view lines);
  void send_view_rows(std::string_view lines);

  const std::vector<views::Definition> definitions_;
  const TaskId views_member_;
  SectionWriter& writer_;
  FillQueue& queue_;
  Scratch scratch_;
  std::map<size_t, View> new_views_;  // By place.
  std::string unsorted_;              // Few rows are not worth sorting.
  std::optional<spill::Sorter> sorter_;
  std::vector<std::string> view_entries_;
  std::map<TaskId, KeptOperator> operators_;
};
}  // namespace rs
