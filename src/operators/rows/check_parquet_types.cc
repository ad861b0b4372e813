// The last operator before a parquet: sink with types=. The converter sees a row only after it has been committed, when
// it can no longer be refused, so the same casts are tried here.
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "format/text/field.h"
#include "operators/rows/rows.h"
#include "rows/parquet/parse_value.h"

namespace rs {
namespace {
class CheckParquetTypesOperator final : public Operator {
 public:
  explicit CheckParquetTypesOperator(const CheckParquetTypes& spec)
      : columns_(parse_schema(spec.types).value()), partitioned_(spec.partitioned) {}

  Status process(const Batch& in, Emitter& out) override {
    Status status;
    selection_.keep(in, [&](std::string_view line) {
      if (!status.ok()) return false;
      const std::string_view row = partitioned_ ? line.substr(line.find('\t') + 1) : line;
      const std::vector<JsonValue>* const members = json_.members_of_row(row);
      RS_CHECK(members != nullptr, "the stage before writes one object for each row");
      if (members_fit(columns_, *members, 0)) return true;
      status = out.refuse(row, refusal(row));
      return false;
    });
    RS_RETURN_IF_ERROR(status);
    return out.emit(selection_.of(in));
  }

 private:
  using JsonValue = codecs::JsonValue;

  // A row may have further columns, but a struct has only its declared members. Of equal keys the last one counts.
  bool members_fit(const DataType& type, std::span<const JsonValue> members, size_t depth) {
    for (size_t i = 0; i < members.size(); i += 2) {
      const DataType* const member = type.member(members[i].content(&key_));
      if (member == nullptr && depth > 0) return misfit(type, "the member " + std::string(members[i].text));
      if (member == nullptr || fits(*member, members[i + 1], depth + 1) || is_repeated(members, i)) continue;
      path_.insert(0, (depth > 0 ? "." : "") + member->name);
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

  bool fits(const DataType& type, const JsonValue& value, size_t depth) {
    if (value.is_null()) return true;
    scratch_.clear();
    if (!type.is_nested()) return codecs::parse_value(type, value, &scratch_) || misfit(type, value.text);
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
    return false;
  }

  Status refusal(std::string_view row) const {
    return make_error(ErrorId::kParquetType, absl::StrCat("the column ", path_, problem_),
                      {{"tuple", shown_line(row)},
                       {"next", "change or omit types=, or convert the column in a stage before the sink"}});
  }

  const DataType columns_;
  const bool partitioned_;
  Selection selection_;
  codecs::JsonLevels json_;
  codecs::ColumnBatch scratch_;
  std::string key_, path_, problem_;
};
}  // namespace

std::unique_ptr<Operator> make_check_parquet_types(const CheckParquetTypes& spec) {
  return std::make_unique<CheckParquetTypesOperator>(spec);
}
}  // namespace rs
