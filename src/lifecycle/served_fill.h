// The part of a fill that reads the rows of views from the log of their task, and passes them along their routes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lifecycle/fill_route.h"
#include "lifecycle/served_rows.h"
#include "operators/aggregate/passive_state.h"
#include "rows/value/arena.h"

namespace rs {

// All routes are connected first. Then the log is folded into this state, and then step() sends the rows. Later
// entries can be folded and sent in the same way.
class ServedFill final : public aggregate::PassiveState {
 public:
  explicit ServedFill(Spool* spool) : spool_(*spool) {}

  bool empty() const { return views_.empty(); }
  void connect(const ServedRoute& route, FillInput* input);  // Both must outlive this.
  // Passes the rows as they are to the view at this place of the new plan. The old one may also have lost rows.
  void copy(const views::Definition& view, size_t place, FillInput* views);

  Status fold(std::string_view payload) override;
  // Returns true after the last rows. Errors: kUpdateRefused, and that of a row on which a route fails.
  StatusOr<bool> step();

  size_t keys() const override { return rows_; }  // The rows that have been sent so far.
  size_t bytes() const override { return 0; }
  void snapshot(const Groups&) const override { RS_CHECK(false, "this state is only read"); }

 private:
  struct Reader {
    Reader(const ServedRoute& served, FillInput* input, Spool* spool);
    const std::vector<ViewTerms::Column>& columns;
    FillRoute route;
  };
  struct View {
    std::string name;
    std::vector<DataType> types;
    std::deque<Reader> readers;
    FillInput* copy = nullptr;
    std::string copy_prefix;  // Of each line for that input.
    RowErrors errors;
    std::deque<Chunk> chunks;  // Each line has the number of copies of a row, a space and that row.
    std::string lines;         // Those that are in no chunk yet.
  };

  void keep_lines(View* view);
  Status send_part(View* view);
  Status send_row(std::string_view row, int64_t copies, View* view);

  Spool& spool_;
  std::map<uint64_t, View> views_;  // By id.
  size_t sent_views_ = 0;           // In this round.
  std::string sending_;             // The lines of the chunk that is being sent.
  size_t sent_bytes_ = 0;           // Of those.
  int64_t sent_copies_ = 0;         // Of the next line.
  std::vector<std::string> typed_;  // By reader: the lines of one step.
  rows::Arena arena_;
  size_t rows_ = 0;
};

}  // namespace rs
