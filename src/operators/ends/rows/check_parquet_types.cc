// The last operator before a sink of container files. The converter sees a row only after it has been committed, when
// it can no longer be refused, so the same casts are tried here.
#include <unordered_map>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "engine/selection.h"
#include "format/text/field.h"
#include "operators/ends/rows/check_final_types.h"
#include "rows/parquet/clock_text.h"
#include "rows/parquet/packed_row.h"
#include "rows/parquet/parse_value.h"
#include "rows/value/interval.h"
#include "rows/value/times.h"

namespace rs {
namespace {
class CheckParquetTypesOperator final : public Operator {
 public:
  CheckParquetTypesOperator(const CheckFinalTypes& spec, bool reads_all_years)
      : casts_(parse_schema(spec.casts.types).value()),
        planned_(parse_schema(spec.planned).value()),
        partitioned_(spec.casts.partitioned),
        reads_all_years_(reads_all_years),
        is_avro_(spec.is_avro) {
    for (const DataType& column : casts_.children) columns_.emplace(column.name, Column{&column, true});
    for (const DataType& column : planned_.children) columns_.emplace(column.name, Column{&column, false});
  }

  Status process(const Batch& in, Emitter& out) override {
    Status status;
    selection_.keep(in, [&](std::string_view line) {
      if (!status.ok()) return false;
      if (!partitioned_ && rows::is_packed_row(line)) return true;
      const std::string_view row = partitioned_ ? line.substr(line.find('\t') + 1) : line;
      const std::vector<JsonValue>* const members = json_.members_of_row(row);
      RS_CHECK(members != nullptr, "the stage before writes one object for each row");
      if (columns_fit(*members)) return true;
      status = out.refuse(row, refusal(row));
      return false;
    });
    RS_RETURN_IF_ERROR(status);
    return out.emit(selection_.of(in));
  }

 private:
  using JsonValue = codecs::JsonValue;

  struct Column {
    const DataType* type = nullptr;
    bool is_cast = false;  // Its type is that of types=, and not that of the plan.
  };

  // A row may have further columns. Of equal keys the last one counts.
  bool columns_fit(std::span<const JsonValue> members) {
    for (size_t i = 0; i < members.size(); i += 2) {
      const auto found = columns_.find(members[i].content(&key_));
      if (found == columns_.end()) continue;
      column_ = found->second;
      if (!fits(*column_.type, members[i + 1], 1) && !is_repeated(members, i)) return false;
    }
    return true;
  }

  // A struct of the plan may gain members, but one of types= may not.
  bool members_fit(const DataType& type, std::span<const JsonValue> members, size_t depth) {
    for (size_t i = 0; i < members.size(); i += 2) {
      const DataType* const member = type.member(members[i].content(&key_));
      if (member == nullptr && column_.is_cast) return misfit(type, "the member " + std::string(members[i].text));
      if (member == nullptr || fits(*member, members[i + 1], depth + 1) || is_repeated(members, i)) continue;
      path_.insert(0, "." + member->name);
      return false;
    }
    return true;
  }

  bool is_repeated(std::span<const JsonValue> members, size_t key) {
    const std::string name(members[key].content(&key_));
    for (size_t later = key + 2; later < members.size(); later += 2)
      if (members[later].content(&key_) == name) return true;
    return false;
  }

  bool leaf_fits(const DataType& type, const JsonValue& value, size_t depth) {
    scratch_.clear();
    if (type.is_numeric()) {
      const std::optional<codecs::NumberWidth> width = codecs::width_of_number(value.content(&key_));
      return width && std::max(width->whole, width->places) <= kDecimalTypeDigits &&
             (is_avro_ || width->whole + width->places <= kDecimalTypeDigits);
    }
    if (is_avro_ && type.kind == DataType::Kind::kTimeUtc) return codecs::parse_clock(value.content(&key_)).has_value();
    if (is_avro_ && type.kind == DataType::Kind::kDuration) {
      const std::optional<rows::CalendarInterval> parts = rows::parse_calendar_interval(value.content(&key_));
      return parts && parts->months == 0;
    }
    if (!column_.is_cast) {
      const bool has_more_dimensions = depth > 1 && type.kind == DataType::Kind::kText && value.is_array();
      return !has_more_dimensions && codecs::parse_unchanged(type, value, &scratch_);
    }
    // A replay must refuse what the job refused at first.
    if (!reads_all_years_ && (type.kind == DataType::Kind::kDate || type.is_timestamp()) && value.is_string()) {
      const std::string_view text = value.content(&key_);
      if (!text.ends_with("infinity") && !rows::parse_time(text)) return false;
    }
    return codecs::parse_value(type, value, &scratch_);
  }

  bool fits(const DataType& type, const JsonValue& value, size_t depth) {
    if (value.is_null() || type.kind == DataType::Kind::kUnion || (!column_.is_cast && !type.is_final())) return true;
    if (!type.is_nested()) return leaf_fits(type, value, depth) || misfit(type, value.text);
    if (type.kind == DataType::Kind::kList ? !value.is_array() : !value.is_object()) return misfit(type, value.text);
    const std::span<const JsonValue> children = json_.children(value, depth);
    if (type.kind == DataType::Kind::kStruct) return members_fit(type, children, depth);
    for (size_t i = 0; i < children.size(); ++i) {  // The keys and values of a map alternate.
      if (fits(type.children[i % type.children.size()], children[i], depth + 1)) continue;
      path_.insert(0, "[]");
      return false;
    }
    return true;
  }

  // Notes what does not fit, and returns false. The callers put their names before path_.
  bool misfit(const DataType& type, std::string_view value) {
    constexpr size_t kShownBytes = 80;
    path_.clear();
    problem_ = absl::StrCat(" has the type ", data_type_text(type), ", which cannot hold ",
                            std::string(value.substr(0, kShownBytes)));
    if (type.kind == DataType::Kind::kInterval || (type.is_interval() && !is_avro_))
      problem_ += " in this format, whose intervals have whole milliseconds and no negative part";
    if (type.kind == DataType::Kind::kTimeUtc && !is_avro_) problem_ += " in this format, whose times are in UTC";
    return false;
  }

  Status refusal(std::string_view row) const {
    const DataType as_text{.kind = DataType::Kind::kStruct, .children = {{DataType::Kind::kText, column_.type->name}}};
    const std::string next = column_.is_cast
                                 ? "change or omit types="
                                 : "give the sink another type, as in " + quote_word("types=" + schema_text(as_text));
    return make_error(
        ErrorId::kParquetType, absl::StrCat("the column ", column_.type->name, path_, problem_),
        {{"tuple", shown_line(row)}, {"next", next + ", or convert the column in a stage before the sink"}});
  }

  const DataType casts_, planned_;
  const bool partitioned_, reads_all_years_, is_avro_;
  std::unordered_map<std::string_view, Column> columns_;
  Column column_;  // The one that is being checked.
  Selection selection_;
  codecs::JsonLevels json_;
  codecs::ColumnBatch scratch_;
  std::string key_, path_, problem_;
};
}  // namespace

std::unique_ptr<Operator> make_check_parquet_types(const CheckParquetTypes& spec) {
  return std::make_unique<CheckParquetTypesOperator>(CheckFinalTypes{spec, ""}, false);
}
std::unique_ptr<Operator> make_check_final_types(const CheckFinalTypes& spec) {
  return std::make_unique<CheckParquetTypesOperator>(spec, true);
}
}  // namespace rs
