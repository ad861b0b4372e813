// An as-of join whose results follow the changes of both inputs. A left row costs one search among the versions of its
// key, and a version visits only the left rows that it gains or loses. Of the versions with one time, the one with the
// greatest bytes counts.
#include "base/check.h"
#include "operators/weighted/join_rows.h"
#include "operators/weighted/operators.h"

namespace rs::weighted {
namespace {
class ChangingAsOfJoin final : public OrderedJoin {
 public:
  ChangingAsOfJoin(const JoinSpec& spec, const StatefulContext& context)
      : OrderedJoin(spec, EpochInput::Order::kRows, context), cursor_(&state_.rows()) {}

 private:
  // A pair that exists only in the middle of the epoch cancels among the differences (R2).
  Steps update(Group key) override {
    for (; input_.is_in(key); input_.pop()) {
      const Change& change = input_.front();
      if (key.bytes.empty()) {
        if (change.row[0] == kLeftRow) add_pair(change.row, "", change.weight);
      } else if (change.row[0] == kLeftRow) {
        add_row(key, change.row, change.weight);
        add_pair(change.row, version_at(key, time_of(change.row) - least_age()), change.weight);
      } else {
        co_await apply_version(key, change);
      }
      co_await pause();
    }
    co_await emit_differences();
  }

  Steps apply_version(Group key, Change change) {
    const int64_t time = time_of(change.row);
    before_.assign(version_at(key, time));
    add_row(key, change.row, change.weight);
    after_.assign(version_at(key, time));
    if (before_ == after_) co_return;
    cursor_.seek(key, start_of(kRightRow, time + 1));
    const int64_t end = cursor_.is_valid() ? time_of(cursor_.row()) + least_age() : kEndOfTime;
    for (cursor_.seek(key, start_of(kLeftRow, time + least_age()));
         is_on(kLeftRow, cursor_) && time_of(cursor_.row()) < end; cursor_.next()) {
      add_pair(cursor_.row(), before_, -cursor_.count());
      add_pair(cursor_.row(), after_, cursor_.count());
      co_await pause();
    }
  }

  void add_pair(std::string_view left, std::string_view version, int64_t weight) {
    const bool matches = !version.empty() && !ends_key(version);
    if (matches || spec_.type == JoinType::kLeft)
      add_difference(pair_of(typed_part(left), matches ? typed_part(version) : right_nulls_), weight);
  }

  Cursor cursor_;
  std::string before_, after_;  // The version that is valid at the time of a change.
};
}  // namespace

std::unique_ptr<StatefulOperator> make_changing_asof_join(const JoinSpec& spec, const StatefulContext& context) {
  RS_CHECK(has_versions(spec.as_of) && spec.has_weights, "the results change");
  return std::make_unique<ChangingAsOfJoin>(spec, context);
}
}  // namespace rs::weighted
