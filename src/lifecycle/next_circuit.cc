#include "lifecycle/next_circuit.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "engine/log/circuit_log.h"
#include "format/text/scan.h"
#include "operators/ends/views/views.h"
#include "views/layout.h"

namespace rs {
namespace {
constexpr uint64_t kPendingFillBytes = 2U << 20;  // The commits of the running job wait behind so much.
constexpr size_t kUnsortedRowBytes = 64U << 10;
constexpr size_t kMostSorterBytes = 16U << 20;  // On a cluster, the running job waits while one run is sorted.

size_t place_in(std::string_view line) {
  size_t place = 0;
  std::from_chars(line.begin(), line.end(), place);
  return place;
}
}  // namespace

NextCircuit::NextCircuit(const Graph& before, const Graph& after, SectionWriter* writer, FillQueue* queue,
                         ScratchOptions scratch)
    : definitions_(views_of(after)),
      views_member_(views_task(after).value()),
      writer_(*writer),
      queue_(*queue),
      scratch_(std::move(scratch)) {
  const std::vector<views::Definition> old = views_of(before);
  for (size_t place = 0; place < definitions_.size(); ++place)
    if (std::ranges::count(old, definitions_[place].id, &views::Definition::id) == 0)
      new_views_.try_emplace(place, definitions_[place]);
}

Scratch* NextCircuit::scratch_of(TaskId member) {
  std::shared_ptr<Scratch>& scratch = operators_[member].scratch;
  if (scratch == nullptr) scratch = std::make_shared<Scratch>(scratch_.options());
  return scratch.get();
}

Status NextCircuit::check_room() const {
  if (!writer_.is_congested(kPendingFillBytes) && queue_.has_room_for_view_rows()) return Ok();
  return absl::UnavailableError("the rows of the fill are being written");
}

void NextCircuit::put(TaskId member, std::string_view entries) {
  if (!entries.empty()) writer_.group(KeyGroup(0), encode_member_payload({member, entries}));
}

void NextCircuit::keep(TaskId member, OperatorSpecPtr spec, std::unique_ptr<StatefulOperator> work) {
  operators_.at(member).spec = std::move(spec);
  operators_.at(member).work = std::move(work);
}

void NextCircuit::put_view_entry(std::string entry) {
  put(views_member_, entry);
  view_entries_.push_back(std::move(entry));
}

// The rows that repair a kept view must not reach the file before the update has taken effect.
void NextCircuit::add_view_rows(std::string_view lines) {
  std::string repaired;
  for_each_line(lines, [&](std::string_view line) {
    (new_views_.contains(place_in(line)) ? unsorted_ : repaired).append(line).push_back('\n');
  });
  if (!repaired.empty()) put_view_entry(view_fill_entry(definitions_, repaired));
  if (unsorted_.size() >= kUnsortedRowBytes || sorter_) sort_rows(std::exchange(unsorted_, {}));
}

// In the order of their keys, the rows fill one page of the file after another.
void NextCircuit::sort_rows(std::string_view lines) {
  if (!sorter_) sorter_.emplace(&scratch_, std::min<uint64_t>(kMostSorterBytes, scratch_.state_bytes()));
  std::string key;
  for_each_line(lines, [&](std::string_view line) {
    const size_t place = place_in(line);
    View& view = new_views_.at(place);
    const std::string_view row = line.substr(line.find(' ', line.find(' ') + 1) + 1);
    key = {static_cast<char>(place >> 8), static_cast<char>(place)};
    view.keys.put_parts(view.order, row, &key);
    views::put_row_hash(row, &key);
    const uint64_t rank = __builtin_bswap64(ByteReader(key).fixed<uint64_t>());
    sorter_->add(rank, std::string_view(key).substr(sizeof rank), {line.data(), line.size() + 1});
  });
}

void NextCircuit::send_view_rows(std::string_view lines) {
  if (lines.empty()) return;
  put(views_member_, view_fill_entry(definitions_, lines));
  queue_.put_view_rows(std::string(lines));
}

StatusOr<bool> NextCircuit::send_view_rows_step() {
  RS_RETURN_IF_ERROR(check_room());
  send_view_rows(std::exchange(unsorted_, {}));
  if (!sorter_) return true;
  RS_ASSIGN_OR_RETURN(is_done, sorter_->emit_step(kChunkBytes, std::bind_front(&NextCircuit::send_view_rows, this)));
  if (is_done) sorter_.reset();
  return is_done;
}

void NextCircuit::move_to(KeptLayout* next) {
  next->operators.at(views_member_).entries = std::move(view_entries_);
  next->operators.merge(operators_);
}
}  // namespace rs
