// A place is the kind, the class, and the keys of those bounds that the class needs. The key of a number is its double
// in eight bytes, and that of a text is its beginning and a zero byte.
#include "operators/weighted/range_cursor.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::weighted {
namespace {
using BoundKind = joins::RangeBound::Kind;

// kNoKeys has the rows with a null or an unordered bound, and kInverted those whose upper bound is the lesser. In the
// class kShortest + n, numbers are less than 4^(n + kLeastPower) apart, and texts have their first n bytes in common.
enum LengthClass : uint8_t { kNoKeys, kSingleValue, kInverted, kShortest, kUnlimited = 254 };
constexpr int kLeastPower = -30;
constexpr size_t kMostKeyLetters = 128;
constexpr uint64_t kSignOfDouble = uint64_t{1} << 63;

bool has_text_keys(BoundKind kind) { return kind >= BoundKind::kWord; }

void put_double_key(double number, std::string* out) {
  const auto bits = std::bit_cast<uint64_t>(number == 0 ? 0.0 : number);
  put_fixed(out, __builtin_bswap64((bits & kSignOfDouble) != 0 ? ~bits : bits | kSignOfDouble));
}

double double_of_key(std::string_view key) {
  const uint64_t bits = __builtin_bswap64(ByteReader(key).fixed<uint64_t>());
  return std::bit_cast<double>((bits & kSignOfDouble) != 0 ? bits ^ kSignOfDouble : ~bits);
}

// Cutting a text keeps the order, although it may make two texts equal.
std::string_view letters_of_key(std::string_view text) {
  return text.substr(0, std::min(text.find('\0'), kMostKeyLetters));
}

void put_bound_key(const joins::RangeBound& bound, std::string* out) {
  if (has_text_keys(bound.kind))
    out->append(letters_of_key(bound.text)).push_back('\0');
  else
    put_double_key(bound.number, out);
}

std::string_view take_bound_key(BoundKind kind, std::string_view* bytes) {
  const std::string_view key = bytes->substr(0, has_text_keys(kind) ? bytes->find('\0') + 1 : sizeof(double));
  bytes->remove_prefix(key.size());
  return key;
}

int length_class_of(const joins::RangeBound& lower, const joins::RangeBound& upper) {
  if (has_text_keys(lower.kind)) {
    const std::string_view first = letters_of_key(lower.text), last = letters_of_key(upper.text);
    if (first >= last) return first == last ? kSingleValue : kInverted;
    return kShortest + static_cast<int>(std::ranges::mismatch(first, last).in1 - first.begin());
  }
  if (lower.number >= upper.number) return lower.number == upper.number ? kSingleValue : kInverted;
  const int power = (std::ilogb(upper.number - lower.number) >> 1) + 1;
  return std::clamp<int>(kShortest + power - kLeastPower, kShortest, kUnlimited);
}

// Appends a key that does not exceed the lower bound of any row of this class whose upper bound reaches `floor`.
void put_earliest_key(const RangePlace& row, std::string_view floor, std::string* out) {
  if (row.length_class == kUnlimited) return;
  if (row.length_class < kShortest)
    out->append(floor);
  else if (has_text_keys(row.kind))
    out->append(floor.substr(0, row.length_class - kShortest));
  else
    put_double_key(double_of_key(floor) - std::ldexp(1.0, 2 * (row.length_class - kShortest + kLeastPower)), out);
}

// Returns the match of all rows with the kind and the class of this one, unless it depends on their bounds.
std::optional<RangeMatch> match_of_class(const RangePlace& row, const RangePlace& wanted) {
  if (row.kind == BoundKind::kUnordered || wanted.kind == BoundKind::kUnordered) return RangeMatch::kPossible;
  if (row.kind == BoundKind::kNull || wanted.kind == BoundKind::kNull) return RangeMatch::kNever;
  if (row.kind != wanted.kind) return RangeMatch::kPossible;
  if (row.length_class == kNoKeys || wanted.length_class == kNoKeys) return RangeMatch::kNever;
  return std::nullopt;
}

RangeMatch match_with(const RangePlace& row, const RangePlace& wanted, const RangeSearch& search) {
  if (const std::optional<RangeMatch> match = match_of_class(row, wanted)) return *match;
  const int least = std::min(search.has_floor ? row.upper.compare(wanted.lower) : 1,
                             search.has_ceiling ? wanted.upper.compare(row.lower) : 1);
  return least < 0 ? RangeMatch::kNever : least == 0 ? RangeMatch::kPossible : RangeMatch::kCertain;
}
}  // namespace

// A row with one null bound keeps the kind of the other, whose comparison may still fail.
void put_range_place(const joins::RangeBound& lower, const joins::RangeBound& upper, std::string* out) {
  const bool has_null = lower.kind == BoundKind::kNull || upper.kind == BoundKind::kNull;
  const BoundKind kind =
      has_null || lower.kind == upper.kind ? std::max(lower.kind, upper.kind) : BoundKind::kUnordered;
  const int length_class = has_null || kind == BoundKind::kUnordered ? kNoKeys : length_class_of(lower, upper);
  out->push_back(static_cast<char>(kind));
  out->push_back(static_cast<char>(length_class));
  if (length_class >= kSingleValue) put_bound_key(lower, out);
  if (length_class > kSingleValue) put_bound_key(upper, out);
}

void put_failed_place(std::string* out) { put_range_place({BoundKind::kUnordered}, {BoundKind::kUnordered}, out); }

RangePlace read_range_place(std::string_view bytes) {
  RS_CHECK(bytes.size() >= 2, "a place has a kind and a class");
  RangePlace place{static_cast<BoundKind>(bytes[0]), static_cast<uint8_t>(bytes[1])};
  place.rest = bytes.substr(2);
  if (place.length_class >= kSingleValue) place.lower = place.upper = take_bound_key(place.kind, &place.rest);
  if (place.length_class > kSingleValue) place.upper = take_bound_key(place.kind, &place.rest);
  return place;
}

RangeMatch match_of(const RangePlace& row, const RangeSearch& search) { return match_with(row, search.place, search); }

void RangeCursor::seek(const OrderedStore::Group& group, const RangeSearch& search) {
  group_ = group;
  search_ = search;
  target_.assign(1, search.tag);
  next();
}

void RangeCursor::next() {
  if (target_.empty())
    rows_.next();
  else
    rows_.seek(group_, target_);
  target_.clear();
  if (is_valid()) examine_row();
}

void RangeCursor::examine_row() {
  place_ = read_range_place(rows_.row().substr(1));
  const RangePlace& wanted = search_.place;
  match_ = match_of(place_, search_);
  if (match_ == RangeMatch::kCertain && search_.other_place &&
      match_with(place_, *search_.other_place, search_) == RangeMatch::kCertain) {
    match_ = RangeMatch::kNever;
    // Later intervals may end before the floor, so only single values are passed over in one seek.
    if (place_.length_class != kSingleValue) return;
    return search_.has_ceiling ? aim_at(std::min(wanted.upper, search_.other_place->upper)) : aim_at_next_class();
  }
  if (match_ != RangeMatch::kNever) return;
  if (match_of_class(place_, wanted) || (search_.has_ceiling && place_.lower > wanted.upper))
    return aim_at_next_class();
  aim_at("");
  put_earliest_key(place_, wanted.lower, &target_);
  if (target_ <= rows_.row()) target_.clear();
}

void RangeCursor::aim_at(std::string_view lower) {
  target_ = {search_.tag, static_cast<char>(place_.kind), static_cast<char>(place_.length_class)};
  target_.append(lower);
}

void RangeCursor::aim_at_next_class() {
  target_ = {search_.tag, static_cast<char>(place_.kind), static_cast<char>(place_.length_class + 1)};
}
}  // namespace rs::weighted
