#include "operators/weighted/bookmarks.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/spill/scratch.h"

namespace rs::weighted {
namespace {
constexpr uint64_t kRowsBetweenBookmarks = 16;

uint64_t most_bookmark_bytes(const Scratch* scratch) {
  constexpr uint64_t kLeast = 256U << 10U, kMost = 64U << 20U;
  return scratch == nullptr ? kMost : std::clamp(scratch->state_bytes() / 16, kLeast, kMost);
}

std::string bookmark_key(int64_t number) {
  std::string key;
  put_fixed(&key, number);
  return key;
}
}  // namespace

Bookmarks::Bookmarks(Scratch* scratch)
    : most_bytes_(most_bookmark_bytes(scratch)),
      places_(scratch),
      evaluators_(scratch),
      totals_(scratch),
      next_(&places_) {}

Status Bookmarks::resume(const Group& group, std::string* row, std::initializer_list<over::Partition*> evaluators) {
  group_ = group;
  passed_rows_ = passed_bytes_ = 0;
  const int64_t number = places_.step_back(group, row);
  number != 0 ? row->push_back('\0') : row->clear();
  next_.seek(group, *row);
  if (number == 0) return make_room();
  bytes_.assign(evaluators_.get({bookmark_key(number)}).value_or(StateStore::Entry()).value);
  RS_RETURN_IF_ERROR(make_room());
  for (over::Partition* const evaluator : evaluators) {
    over::PieceReader in(bytes_);
    RS_RETURN_IF_ERROR(evaluator->read(in));
  }
  return Ok();
}

// A bookmark stays at half the usual distance, so that most changes move none.
Status Bookmarks::pass(std::string_view row, over::Partition* evaluator) {
  const bool has_one = next_.is_valid() && next_.row() == row;
  if (evaluator != nullptr) {
    ++passed_rows_;
    passed_bytes_ += row.size();
  }
  const uint64_t factor = has_one ? 2 : 1;
  bool keeps_one = evaluator != nullptr && passed_rows_ * factor >= kRowsBetweenBookmarks &&
                   evaluator->follows_from_rows() &&
                   evaluator->written_bytes() <= std::min(passed_bytes_ * factor, most_bytes_);
  if (keeps_one) {
    passed_rows_ = passed_bytes_ = 0;
    bytes_.clear();
    over::PieceWriter out(&bytes_);
    RS_RETURN_IF_ERROR(evaluator->write(&out));
    keeps_one = bytes_.size() <= most_bytes_;
  }
  if (!has_one && !keeps_one) return Ok();
  const int64_t number = has_one ? next_.count() : ++last_number_;
  const std::string key = bookmark_key(number);
  if (has_one) next_.next();
  if (has_one != keeps_one) places_.add(group_, row, keeps_one ? number : -number);
  keeps_one ? evaluators_.put({key}, bytes_) : evaluators_.erase({key});
  return make_room();
}

Bookmarks::Totals Bookmarks::totals(const Group& group) {
  Totals totals;
  for (ByteReader in(totals_.get(group).value_or(StateStore::Entry()).value); !in.done();) {
    const bool has_value = in.varint() != 0;
    totals.push_back(has_value ? std::optional(std::string(in.string())) : std::nullopt);
    RS_CHECK(in.ok(), "put_totals() has written them");
  }
  return totals;
}

void Bookmarks::put_totals(const Group& group, const Totals& totals) {
  if (totals.empty()) return totals_.erase(group);
  bytes_.clear();
  for (const std::optional<std::string>& total : totals) {
    put_varint(&bytes_, total ? 1 : 0);
    if (total) put_string(&bytes_, *total);
  }
  totals_.put(group, bytes_);
}

Status Bookmarks::make_room() {
  RS_RETURN_IF_ERROR(places_.make_room());
  RS_RETURN_IF_ERROR(evaluators_.make_room());
  return totals_.make_room();
}
}  // namespace rs::weighted
