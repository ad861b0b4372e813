#include "lifecycle/view_fill.h"

#include <algorithm>

#include "engine/errors/kept_errors.h"
#include "engine/source/input_slots.h"
#include "lifecycle/backfill.h"

namespace rs {
namespace {
// Returns true if the old plan has this view under its name, with other rows.
bool is_rebuilt_view(const Graph& before, const views::Definition& view) {
  return std::ranges::any_of(
      views_of(before), [&view](const views::Definition& old) { return old.name == view.name && old.id != view.id; });
}
}  // namespace

bool gains_input(const Graph& before, const Graph& after) {
  return !new_slots(before, after).empty() || begins_backfill(before, after);
}

// V6: readers can get the new views before their input only if they lose no old result by that.
ViewSwap view_swap(const Graph& before, const Graph& after) {
  if (!gains_input(before, after)) return ViewSwap::kAtOnce;
  const auto is_rebuilt = [&before](const views::Definition& view) { return is_rebuilt_view(before, view); };
  const bool waits = !after.isolates_failures || std::ranges::any_of(views_of(after), is_rebuilt);
  return waits ? ViewSwap::kAfterInput : ViewSwap::kBeforeInput;
}

// A view that is rebuilt may already have had its errors, and then must not block the update.
Status check_created_views(const Graph& before, const Graph& after, const RowErrors& errors) {
  if (errors.empty() || !after.isolates_failures) return Ok();
  const std::vector<views::Definition> views = views_of(after);
  for (uint32_t view = 0; view < views.size(); ++view)
    if (const Status error = errors.of_owner(view).first(); !error.ok() && !is_rebuilt_view(before, views[view]))
      return error;
  return Ok();
}

std::vector<std::string> view_error_entries(const Graph& after, const RowErrors& errors,
                                            std::span<const size_t> repaired, Epoch epoch) {
  const std::vector<views::Definition> views = views_of(after);
  std::vector<std::string> entries;
  for (uint32_t view = 0; view < views.size(); ++view)
    if (const RowErrors own = errors.of_owner(view).given_to(0); !own.empty())
      entries.push_back(view_errors_entry(views[view], 0, own));
  for (const size_t view : repaired) {
    entries.push_back(view_errors_entry(views[view], epoch.value, {}));
    entries.push_back(KeptErrors::repair_entry(views[view].id));
  }
  return entries;
}
}  // namespace rs
