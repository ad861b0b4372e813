// The rows of each partition are numbered first. Every later step depends only on that number and on the bounds of its
// frame, so it does not matter in which order Spark leaves peers.
#include "spark/stages/over.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "spark/stages/groups.h"
#include "spark/stages/steps.h"
#include "spark/values/operations.h"

namespace rs::spark {
namespace {
using over::Bound;
using over::WindowCall;
using CallKind = WindowCall::Kind;

// Spark counts the rows of a partition in 32 bits, so a larger distance means the same as this one.
int64_t within_partition(int64_t rows) { return std::clamp<int64_t>(rows, 1 - INT32_MAX, INT32_MAX - 1); }

bool is_at_row(const Bound& bound, int64_t offset) { return bound == Bound{Bound::Unit::kRows, offset}; }

std::string bounds_text(const Bound& start, const Bound& end) {
  const auto text = [](const Bound& bound, const char* unbounded) {
    if (!bound.is_bounded()) return std::string(unbounded);
    return absl::StrCat(bound.is_range() ? bound.offset : within_partition(bound.offset));
  };
  return absl::StrCat("(", text(start, "Window.unboundedPreceding"), ", ", text(end, "Window.unboundedFollowing"), ")");
}

// Returns the value where the condition holds, and null elsewhere.
Value only_where(const Value& condition, Value value) {
  value.code = call(value.type, "F.when", {condition.code, value.code}).code;
  value.is_operation = false;
  value.column = value.constant = std::nullopt;
  return value;
}

// Returns a value of the same type and traits that has this code.
Value with_code(Value value, std::string code) {
  value.code = std::move(code);
  value.is_operation = false;
  value.column = value.constant = std::nullopt;
  value.accepts = Value::Accepts::kAnything;
  return value;
}

std::optional<Aggregation::Kind> aggregation_of(const WindowCall& call) {
  using Kind = Aggregation::Kind;
  const Kind kind = call.aggregate()->kind;
  if (kind == Kind::kCountRows) return call.is_distinct ? Kind::kCountDistinct : Kind::kCount;
  if (call.is_distinct || kind > Kind::kPopulationVariance) return std::nullopt;
  if (call.rank) return kind == Kind::kMin ? Kind::kArgMin : Kind::kArgMax;
  return kind;
}

class OverTranslator {
 public:
  OverTranslator(const over::OverSpec& spec, std::span<const Datum> slots, Frame* frame)
      : spec_(spec), slots_(slots), frame_(*frame) {}

  Status translate() {
    if (frame_.phase != Frame::Phase::kFinite)
      return cannot_translate("a streaming query has no window functions", "use the embedded engine");
    if (spec_.time) return cannot_translate("window functions do not follow a watermark there", "omit delay=");
    const std::vector<std::string> result_order = number_rows();
    Datum row = slots_[spec_.row];
    RS_CHECK(row.kind == Datum::Kind::kTuple && row.parts.size() >= spec_.calls.size() + spec_.trailing_cells,
             "the typed line has a cell for each call");
    size_t cell = row.parts.size() - spec_.trailing_cells - spec_.calls.size();
    for (const WindowCall& call : spec_.calls) {
      RS_ASSIGN_OR_RETURN(result, result_of(call));
      row.parts[cell++] = Datum::of(frame_.add_column("result", result));
    }
    frame_.line = std::move(row);
    frame_.forget_records();
    frame_.pending_order = result_order;
    return Ok();
  }

 private:
  Value column_of(const std::string& wish, const Value& value) {
    const Value stored = storable(value);
    if (stored.column) return stored;
    return frame_.add_column(wish, stored.type == Type::kNull ? cast_to(Type::kInteger, stored, "long") : stored);
  }
  Value input(over::Input index) const { return storable(value_of(slots_[spec_.inputs.at(index.value())])); }
  static std::string ordered_by(const std::string& order) { return "partition.orderBy(" + order + ")"; }
  static Value counted(const std::string& function, const std::string& window) {
    return computed(Type::kInteger, absl::StrCat(function, ".over(", window, ").cast(\"long\")"));
  }

  // Defines the Python variable `partition`. Returns the order in which the embedded engine emits the rows.
  std::vector<std::string> number_rows() {
    const Value tie =
        spec_.ties_follow_input ? frame_.add_position() : column_of("content", line_of(slots_[spec_.row]));
    frame_.shuffle();
    std::vector<std::string> keys, order;
    for (const rows::Slot slot : spec_.keys) keys.push_back(column_of("key", group_key(slots_[slot])).code);
    for (const over::OrderColumn& column : spec_.order) {
      const Value key = order_key(storable(value_of(slots_[column.slot])));
      order.push_back(absl::StrCat((key.column ? key : frame_.add_column("order", key)).code,
                                   column.descending ? ".desc" : ".asc",
                                   column.nulls_first ? "_nulls_first()" : "_nulls_last()"));
    }
    frame_.put("partition = Window.partitionBy(" + absl::StrJoin(keys, ", ") + ")");
    peers_ = ordered_by(order.empty() ? "F.lit(True)" : absl::StrJoin(order, ", "));
    order.push_back(tie.code);
    number_ = frame_.add_column("number", counted("F.row_number()", ordered_by(absl::StrJoin(order, ", "))));
    if (spec_.mode == over::OverSpec::Mode::kArrival) return {tie.code};
    keys.push_back(number_.code);
    return keys;
  }

  StatusOr<Value> result_of(const WindowCall& call) {
    switch (call.kind) {
      case CallKind::kRowNumber:
        return number_;
      case CallKind::kRank:
        return counted("F.rank()", peers_);
      case CallKind::kDenseRank:
        return counted("F.dense_rank()", peers_);
      case CallKind::kPercentRank:
        return computed(Type::kFloat, "F.percent_rank().over(" + peers_ + ")");
      case CallKind::kCumeDist:
        return computed(Type::kFloat, "F.cume_dist().over(" + peers_ + ")");
      case CallKind::kNtile:
        return counted(absl::StrCat("F.ntile(", within_partition(call.number), ")"), ordered_by(number_.code));
      case CallKind::kFromStart:
      case CallKind::kFromEnd:
        return pick(call);
      default:
        return aggregate(call);
    }
  }

  // Spark computes a frame that shrinks anew for each row, so such a frame grows in the reverse order instead.
  StatusOr<std::string> window_of(const WindowCall& call) {
    const Bound &start = call.start, &end = call.end;
    if (start.limit || end.limit)
      return cannot_translate("its frame counts months, or days in a time zone", "use the embedded engine");
    if (start.is_bounded() && end.is_bounded() && start.offset > end.offset)
      return cannot_translate("its frame ends before it starts", "exchange the ends of the frame");
    if (start.is_range() || end.is_range()) return range_window(call);
    if (start.unit == Bound::Unit::kGroups || end.unit == Bound::Unit::kGroups) {
      if (start.offset == 0 && end.offset == 0) return peers_ + ".rangeBetween" + bounds_text(start, end);
      const Value group = frame_.add_column("group", counted("F.dense_rank()", peers_));
      return ordered_by(group.code) + ".rangeBetween" + bounds_text(start, end);
    }
    if (!start.is_bounded() || end.is_bounded())
      return ordered_by(number_.code) + ".rowsBetween" + bounds_text(start, end);
    return ordered_by(number_.code + ".desc()") + ".rowsBetween" + bounds_text({}, {start.unit, -start.offset});
  }

  StatusOr<std::string> range_window(const WindowCall& call) {
    if (call.start.scale > 0 || call.end.scale > 0)
      return cannot_translate("the offset of its range has a fraction", "multiply the order column and the offset");
    Value value = input(spec_.range);
    if (value.type == Type::kDuration) {
      value = spark::call(Type::kInteger, "microseconds_in", {value.code});
    } else if (call.start.unit == Bound::Unit::kTime || call.end.unit == Bound::Unit::kTime) {
      RS_ASSIGN_OR_RETURN(time, as_time(value));
      value = spark::call(Type::kInteger, "F.unix_micros", {time.code});
    } else {
      RS_ASSIGN_OR_RETURN(number, as_exact(value));
      value = number.type == Type::kDecimal ? cast_to(Type::kDecimal, number, "decimal(38,18)") : number;
    }
    const over::OrderColumn& order = spec_.order.at(0);
    return absl::StrCat(ordered_by(absl::StrCat(column_of("range", value).code, order.descending ? ".desc" : ".asc",
                                                order.nulls_first ? "_nulls_first()" : "_nulls_last()")),
                        ".rangeBetween", bounds_text(call.start, call.end));
  }

  // Returns the row's number if the call takes the row into account, and null otherwise.
  StatusOr<Value> number_if_taken(const WindowCall& call, const Value& value) {
    Value number = number_;
    if (call.skips_nulls) number = only_where(method(Type::kBoolean, without_missing(value), "isNotNull()"), number);
    if (!call.filter) return number;
    RS_ASSIGN_OR_RETURN(condition, as_boolean(input(call.filter)));
    return only_where(condition, number);
  }

  // Returns the number of the row whose value a call picks, or null if there is none, and that value.
  StatusOr<std::pair<Value, Value>> picked_row(const WindowCall& call, const Value& value) {
    const bool is_lag = call.kind == CallKind::kFromEnd && !call.start.is_bounded() && is_at_row(call.end, -1);
    const bool is_lead = call.kind == CallKind::kFromStart && is_at_row(call.start, 1) && !call.end.is_bounded();
    const auto both = [&](const auto& pick) {
      return std::pair(with_code(number_, pick(number_.code)), with_code(value, pick(value.code)));
    };
    const int64_t nth = within_partition(call.number);
    if ((is_lag || is_lead) && !call.skips_nulls && !call.filter)
      return both([&](const std::string& code) {
        return absl::StrCat(is_lag ? "F.lag(" : "F.lead(", code, ", ", nth, ").over(", ordered_by(number_.code), ")");
      });
    RS_ASSIGN_OR_RETURN(window, window_of(call));
    RS_ASSIGN_OR_RETURN(taken, number_if_taken(call, value));
    const std::string number = column_of("taken", taken).code;
    if (nth == 1)
      return both([&](const std::string& code) {
        const char* const choose = call.kind == CallKind::kFromStart ? "F.min_by(" : "F.max_by(";
        return absl::StrCat(choose, code, ", ", number, ").over(", window, ")");
      });
    if (call.kind == CallKind::kFromEnd || call.start.is_bounded())
      return cannot_translate("nth_value() needs a frame from the first row, and `ignore nulls` an offset of 1",
                              "use the embedded engine");
    return both([&](const std::string& code) {
      return absl::StrCat("nth_taken(", code, ", ", number, ", ", nth, ", ", ordered_by(number_.code), ", ", window,
                          ")");
    });
  }

  StatusOr<Value> pick(const WindowCall& call) {
    const Value value = input(call.value), stored = column_of("value", value);
    RS_ASSIGN_OR_RETURN(row, picked_row(call, stored));
    const Value picked = value.type == Type::kNull ? value : row.second;
    if (!call.fallback) return picked;
    const Value exists = method(Type::kBoolean, frame_.add_column("picked", row.first), "isNotNull()");
    return translate_case(std::array{exists, column_of("value", picked), input(call.fallback)});
  }

  StatusOr<Value> aggregate(const WindowCall& call) {
    const std::optional<Aggregation::Kind> kind = aggregation_of(call);
    if (!kind)
      return cannot_translate(
          "quantiles, lists and `distinct` in any function but count() have no translation in a frame",
          "use the embedded engine");
    RS_ASSIGN_OR_RETURN(window, window_of(call));
    Value value = call.value ? input(call.value) : number_;
    if (call.filter) {
      RS_ASSIGN_OR_RETURN(condition, as_boolean(input(call.filter)));
      value = only_where(condition, value);
    }
    const AddColumn add_column = [this](const Value& summand) { return frame_.add_column(summand.name, summand); };
    return translate_aggregate({.kind = *kind}, column_of("value", value), call.rank ? input(call.rank) : Value(),
                               {.window = window}, add_column);
  }

  const over::OverSpec& spec_;
  const std::span<const Datum> slots_;
  Frame& frame_;
  std::string peers_;  // The window in which peers are equal.
  Value number_;       // The column with each row's number in its partition.
};
}  // namespace

Status translate_over(const over::OverSpec& spec, std::span<const Datum> slots, Frame* frame) {
  return OverTranslator(spec, slots, frame).translate();
}

// Spark's limit() alone may take any rows, so they are ordered by their position first.
Status translate_limit(const LimitSpec& spec, std::span<const Datum> slots, Frame* frame) {
  if (frame->phase != Frame::Phase::kFinite)
    return cannot_translate("a streaming query does not know the order of its rows", "use the embedded engine");
  const Value position = frame->add_position();
  frame->shuffle();
  if (spec.end <= kMostLimitedRows) {
    frame->apply("orderBy", {position.code});
    if (spec.begin > 0) frame->apply("offset", {absl::StrCat(spec.begin)});
    frame->apply("limit", {absl::StrCat(spec.end - spec.begin)});
    frame->is_sorted = true;
  } else {
    const std::string numbered = "F.row_number().over(Window.orderBy(" + position.code + "))";
    const Value number = frame->add_column("number", computed(Type::kInteger, numbered));
    const auto capped = [](uint64_t rows) { return std::min<uint64_t>(rows, INT64_MAX - 1); };
    frame->apply("where",
                 {absl::StrCat(number.code, ".between(", capped(spec.begin) + 1, ", ", capped(spec.end), ")")});
    frame->pending_order = {number.code};
  }
  frame->line = slots[spec.row];
  if (frame->line.value.column != "line") frame->forget_records();
  return Ok();
}
}  // namespace rs::spark
