// Finds the intervals that overlap another one among the rows of an OrderedStore
// (docs/internals/design/joins.md#ranges).
//
// A row begins with a tag, which tells the inputs of a join apart, and with its place. Places order the rows by the
// kind of their bounds, by a class of their length, and then by the lower bound. A single value is an interval of
// length 0.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "operators/join/range_bound.h"
#include "operators/weighted/ordered_store.h"

namespace rs::weighted {
// It refers to the bytes from which it was read.
struct RangePlace {
  joins::RangeBound::Kind kind = joins::RangeBound::Kind::kNull;
  uint8_t length_class = 0;
  std::string_view lower = {}, upper = {};  // Their bytes have the order of the bounds.
  std::string_view rest = {};               // What follows the place.
};
void put_range_place(const joins::RangeBound& lower, const joins::RangeBound& upper, std::string* out);
// A row whose bounds fail is paired with every row, so that the filter reports the same errors as without a range.
void put_failed_place(std::string* out);
RangePlace read_range_place(std::string_view bytes);

struct RangeSearch {
  char tag = 0;  // Of the wanted rows.
  RangePlace place = {};
  // Whether the upper bound of a row must reach the lower one of `place`, and its lower bound the upper one.
  bool has_floor = true, has_ceiling = true;
  // The rows that certainly match both places are left out. When a limit moves, this is its other place.
  std::optional<RangePlace> other_place = {};
};

// With kNever, the comparisons are false or null, and with kCertain they are true, even if they are strict. In both
// cases none of them fails.
enum class RangeMatch : uint8_t { kNever, kPossible, kCertain };
RangeMatch match_of(const RangePlace& row, const RangeSearch& search);  // It ignores `other_place`.

// It also stops at each row that it reads in vain, so that the caller can let the store spill.
class RangeCursor {
 public:
  explicit RangeCursor(OrderedStore* store) : rows_(store) {}

  // The bytes of the group and of the places must last until the next call.
  void seek(const OrderedStore::Group& group, const RangeSearch& search);
  void next();
  bool is_valid() const { return rows_.is_valid() && rows_.row()[0] == search_.tag; }
  RangeMatch match() const { return match_; }            // It is kNever for a row that is left out.
  std::string_view rest() const { return place_.rest; }  // It is valid until the cursor moves.
  int64_t count() const { return rows_.count(); }

 private:
  void examine_row();
  void aim_at(std::string_view lower);
  void aim_at_next_class();

  OrderedStore::Cursor rows_;
  OrderedStore::Group group_;
  RangeSearch search_;
  RangePlace place_;
  RangeMatch match_ = RangeMatch::kNever;
  std::string target_;  // Unless it is empty, all rows from the present one up to this are left out.
};
}  // namespace rs::weighted
