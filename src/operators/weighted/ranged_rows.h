// The form in which a join with a JoinRange keeps its rows: the letter of the side, a place (range_cursor.h), and the
// row as it is logged. The log has no places, so an update that changes the comparisons keeps the state.
#pragma once
#include <array>
#include <string>
#include <string_view>

#include "operators/join/specs.h"
#include "operators/weighted/range_cursor.h"
#include "operators/weighted/state.h"
#include "rows/program/runner.h"

namespace rs::weighted {
// A row that begins with the letter of neither side stays as it is.
class RangedRows final : public RowForm, private rows::RowReceiver {
 public:
  explicit RangedRows(const JoinRange& range);  // The range must outlive this.

  std::string_view kept(std::string_view row) override;
  std::string_view logged(std::string_view kept) const override;
  // For the rows of the other side that may match this kept row. `other` is empty, or gives the `other_place`.
  RangeSearch search_for(std::string_view kept, std::string_view other) const;

 private:
  Status take(const rows::RowBatch& batch) override;
  Status refuse(std::string_view, const Status&) override { return Ok(); }

  const JoinRange& range_;
  std::array<rows::Runner, 2> runners_;  // By side.
  std::string line_, kept_;
};
}  // namespace rs::weighted
