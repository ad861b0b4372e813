// min, max, arg_min and arg_max.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "operators/aggregate/stats/aggregates.h"
#include "operators/aggregate/stats/exact_sum.h"
#include "operators/aggregate/stats/units.h"
#include "rows/value/convert.h"
#include "rows/value/numbers.h"

namespace rs::stats {
namespace {
using rows::Value;

// Of two candidates, the one with the lesser rank wins, and among equal ranks the one with the lesser value.
struct Candidate {
  std::string rank;   // It begins with the order key.
  std::string value;  // As rows::put_typed() writes it.
  auto operator<=>(const Candidate&) const = default;
  size_t bytes() const { return rank.size() + value.size(); }
};

// Exact numbers of up to 64 bits compete without order keys. Their winner meets that of the other values at the end.
struct Best {
  int64_t mantissa = 0;
  std::unique_ptr<Candidate> other;
  uint8_t scale = 0;
  bool has_number = false;
  // Without such a number, `mantissa` may have the code of the best word of this type. Worse words need no order key.
  rows::WordType best_word = rows::WordType::kNone;
  uint8_t units = kNoUnit;
};

static_assert(sizeof(Best) == 24, "the size counts towards the flushes of a combiner, which a replay must repeat");

// A postal code with a leading zero keeps its spelling, and an address such as 10.100.100.100 is no number.
bool may_become_number(const Value& cell) {
  const std::string_view text = cell.text();
  if (text.size() > 1 && text[0] == '0' && absl::ascii_isdigit(static_cast<unsigned char>(text[1]))) return false;
  return cell.mark == DecimalMark::kComma || std::ranges::count(text, '.') <= 1;
}

class Extreme final : public PerGroup<Best> {
 public:
  Extreme(const Aggregation& aggregation, bool checks_units)
      : spec_(aggregation),
        checks_units_(checks_units),
        greatest_(spec_.kind == Aggregation::Kind::kMax || spec_.kind == Aggregation::Kind::kArgMax),
        has_order_(spec_.kind == Aggregation::Kind::kArgMin || spec_.kind == Aggregation::Kind::kArgMax) {}

  void add(const GroupedRows& in) override {
    const rows::Vector vector = in.slots.vector(spec_.argument);
    const bool has_codes = vector.has_words() && vector.form.type != rows::WordType::kShortestDecimal &&
                           vector.form.type != rows::WordType::kBoolean;
    if (states_.size() == 1 && in.rows.size() > 1 && !has_order_ && has_codes) {
      const uint32_t* const best =
          greatest_ ? best_row<std::greater<>>(in.rows, vector) : best_row<std::less<>>(in.rows, vector);
      if (best != nullptr) return add({in.slots, {best, 1}, in.groups.first(1), in.arena});
    }
    if (!has_order_ && vector.form.type == rows::WordType::kExact)
      return greatest_ ? add_exact<std::greater<>>(in, vector) : add_exact<std::less<>>(in, vector);
    if (!has_order_ && (vector.form.type == rows::WordType::kFloat || vector.has_times()))
      return greatest_ ? add_words<std::greater<>>(in, vector) : add_words<std::less<>>(in, vector);
    if (!has_order_) return for_each_value(in, spec_.argument, [this](Best& best, const Value& x) { add(best, x); });
    for (size_t i = 0; i < in.rows.size(); ++i) {
      const Value &value = in.slots[spec_.argument][in.rows[i]], &order = in.slots[spec_.order][in.rows[i]];
      if (rows::is_absent(value) || rows::is_missing(order)) continue;
      note_unit(states_[in.groups[i]], order);
      offer(states_[in.groups[i]], order, value);
    }
  }

  void write(GroupId group, PartWriter& out) const override {
    const Best& best = states_[group];
    if (!best.has_number && !best.other) return;
    if (best.units != kNoUnit) out.part()->append({static_cast<char>(kUnitsPart), static_cast<char>(best.units)});
    if (number_wins(best)) {
      out.put_short_part([&best](char* to) {
        *to = static_cast<char>(best.scale);
        return aggregate::put_varint(zigzag(best.mantissa), to + 1);
      });
    } else {
      std::string* const part = out.part();
      part->push_back(static_cast<char>(kOtherValue));
      put_string(part, best.other->rank);
      put_string(part, best.other->value);
    }
  }

  bool merge(GroupId group, ByteReader& in) override {
    const auto scale = in.fixed<uint8_t>();
    if (scale == kUnitsPart) {
      states_[group].units = united_units(states_[group].units, in.fixed<uint8_t>());
      return in.ok();
    }
    if (scale != kOtherValue) {
      if (scale > aggregate::kMaxDigits || has_order_) return false;
      offer_number(states_[group], unzigzag(in.varint()), scale);
      return in.ok();
    }
    const std::pair<std::string_view, std::string_view> part{in.string(), in.string()};
    const Candidate* const best = states_[group].other.get();
    if (best != nullptr && decltype(part)(best->rank, best->value) <= part) return in.ok();
    scratch_.clear();
    if (!in.ok() || !rows::read_typed(part.second, &scratch_)) return false;
    next_.rank = part.first;
    next_.value = part.second;
    offer_candidate(states_[group], next_);
    return true;
  }

  std::optional<Value> result(GroupId group, rows::Arena* arena) const override {
    const Best& best = states_[group];
    if (best.units == kSeveralUnits) return std::nullopt;
    if (number_wins(best)) return rows::exact_value({best.mantissa, best.scale});
    if (!best.other) return Value();
    const std::optional<Value> value = rows::read_typed(best.other->value, arena);
    RS_CHECK(value.has_value(), "merge() has checked the value");
    return value;
  }

 private:
  static constexpr uint8_t kOtherValue = 0xff, kUnitsPart = 0xfe;  // In a part, in place of a scale.
  static constexpr size_t kLongestRepeatedText = 40;

  // Returns null if there is no word, or if the best is a zero or NaN of doubles, which have several spellings.
  template <class IsBetter>
  static const uint32_t* best_row(rows::Selected rows, const rows::Vector vector) {
    const uint32_t* best = nullptr;
    int64_t best_code = 0;
    for (const uint32_t& row : rows) {
      const int64_t code = code_of_word(vector, vector.words[row]);
      if ((IsBetter()(code, best_code) || best == nullptr) && !vector.has_null_word(row)) [[unlikely]] {
        best = &row;
        best_code = code;
      }
    }
    return vector.has_doubles() && (best_code == 0 || best_code == kNanCode) ? nullptr : best;
  }

  template <class IsBetter>
  void add_exact(const GroupedRows& in, const rows::Vector& vector) {
    for_each_word(in, vector, [this, scale = vector.form.scale](Best& best, int64_t word) {
      if (!best.has_number || scale != best.scale || IsBetter()(word, best.mantissa)) offer_number(best, word, scale);
    });
  }

  // The best word of each group is found first, so that ascending times do not all become candidates. Of equal words,
  // another spelling may win.
  template <class IsBetter>
  void add_words(const GroupedRows& in, const rows::Vector vector) {
    const rows::WordType type = vector.form.type;
    bool has_candidate = false;
    for_each_word(in, vector, [&](Best& best, int64_t word) {
      const int64_t code = code_of_word(vector, word);
      if (IsBetter()(best.mantissa, code) && best.best_word == type && !best.has_number) return;
      has_candidate = true;
      if (best.has_number) return;
      best.mantissa = code;
      best.best_word = type;
    });
    if (!has_candidate) return;
    std::pair<const Best*, int64_t> offered;
    for_each_word(in, vector, [&](Best& best, int64_t word) {
      if (!best.has_number && code_of_word(vector, word) != best.mantissa) return;
      if (offered.first == &best && offered.second == word) return;
      offered = {&best, word};
      Value value;
      rows::set_from_word(vector.form, word, in.arena, &value);
      add_other(best, value);
    });
  }

  void add(Best& best, const Value& value) {
    if (value.type == rows::Type::kInteger) return offer_number(best, value.integer, 0);
    if (value.type == rows::Type::kDecimal && fits_64_bits(value.mantissa))
      return offer_number(best, static_cast<int64_t>(value.mantissa), value.scale);
    if (!value.is_null()) add_other(best, value);
  }

  [[gnu::noinline]] void add_other(Best& best, const Value& value) {
    if (value.type == rows::Type::kCell && may_become_number(value)) {
      if (const std::optional<Value> number = rows::as_number(value)) return add(best, *number);
    }
    note_unit(best, value);
    if (value.data == nullptr) return offer(best, value, value);
    // Neighbouring rows often have the same text, such as a date, whose candidate need not be made again.
    const bool repeats = value.type == previous_.type && value.mark == previous_.mark &&
                         value.collation() == previous_.collation() && value.text() == previous_text_ &&
                         (value.type >= rows::Type::kText || is_same_time(value));
    if (repeats && !has_repeated_) {
      repeated_.rank.clear();
      rows::put_order_key(value, greatest_, &repeated_.rank);
      complete(value, &repeated_);
    }
    has_repeated_ = repeats;
    if (repeats) return offer_candidate(best, repeated_);
    previous_ = value;
    previous_text_.assign(value.text().substr(0, kLongestRepeatedText));
    if (value.size > kLongestRepeatedText) previous_ = {};
    offer(best, value, value);
  }

  void note_unit(Best& best, const Value& value) const {
    if (checks_units_ && best.units != kAmongWords) best.units = united_units(best.units, unit_code(value));
  }

  bool is_same_time(const Value& value) const {
    return (value.type == rows::Type::kTime || value.type == rows::Type::kDuration) &&
           value.integer == previous_.integer;
  }

  [[gnu::always_inline]] void offer_number(Best& best, int64_t mantissa, uint8_t scale) const {
    if (!best.has_number || scale != best.scale) return offer_other_scale(best, mantissa, scale);
    best.mantissa = greatest_ ? std::max(best.mantissa, mantissa) : std::min(best.mantissa, mantissa);
  }

  // Of equal numbers, the one with more digits after the point wins.
  void offer_other_scale(Best& best, int64_t mantissa, uint8_t scale) const {
    if (best.has_number) {
      const int order = aggregate::compare_value({mantissa, scale}, {best.mantissa, best.scale});
      if (order == 0 ? scale < best.scale : (order > 0) != greatest_) return;
    }
    best.mantissa = mantissa;
    best.scale = scale;
    best.has_number = true;
  }

  // Completes a candidate whose rank holds the order key.
  void complete(const Value& value, Candidate* candidate) const {
    end_extreme_rank(value, has_order_, &candidate->rank);
    candidate->value.clear();
    rows::put_typed(value, &candidate->value);
  }

  void offer(Best& best, const Value& order, const Value& value) {
    next_.rank.clear();
    rows::put_order_key(order, greatest_, &next_.rank);
    if (best.other && best.other->rank.compare(0, next_.rank.size(), next_.rank) < 0) return;
    complete(value, &next_);
    offer_candidate(best, next_);
  }

  void offer_candidate(Best& best, const Candidate& candidate) {
    if (best.other && *best.other <= candidate) return;
    if (!best.other) {
      best.other = std::make_unique<Candidate>();
      heap_bytes_ += sizeof(Candidate);
    }
    count_text(best.other->bytes(), candidate.bytes());
    *best.other = candidate;
  }

  bool number_wins(const Best& best) const {
    if (!best.has_number || !best.other) return best.has_number;
    const Value number = rows::exact_value({best.mantissa, best.scale});
    Candidate candidate;
    rows::put_order_key(number, greatest_, &candidate.rank);
    complete(number, &candidate);
    return candidate <= *best.other;
  }

  const Aggregation spec_;
  const bool checks_units_, greatest_, has_order_;
  Candidate next_;
  rows::Arena scratch_;
  Value previous_;  // Its text is in previous_text_.
  std::string previous_text_;
  Candidate repeated_;  // That of previous_, if has_repeated_.
  bool has_repeated_ = false;
};
}  // namespace

Value extreme_candidate(const Value& value) {
  const bool is_cell = value.type == rows::Type::kCell;
  const Value read = is_cell && may_become_number(value) ? rows::as_number(value).value_or(value) : value;
  const bool is_short =
      read.type == rows::Type::kInteger || (read.type == rows::Type::kDecimal && fits_64_bits(read.mantissa));
  return is_short ? rows::exact_value(rows::to_decimal(read)) : read;
}

void end_extreme_rank(const Value& value, bool has_order, std::string* rank) {
  if (has_order) rows::put_order_key(value, false, rank);
  rank->push_back(static_cast<char>(0xff - (value.type == rows::Type::kDecimal ? value.scale : 0)));
}

std::unique_ptr<Aggregate> make_extreme(const Aggregation& aggregation) {
  return std::make_unique<Extreme>(aggregation, false);
}

std::unique_ptr<Aggregate> make_extreme_in_one_unit(const Aggregation& aggregation) {
  return std::make_unique<Extreme>(aggregation, true);
}
}  // namespace rs::stats
