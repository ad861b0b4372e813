// Reads and writes the lines in which rows travel between tasks: values of put_typed(), separated by tabs.
#include "base/error.h"
#include "format/text/field.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
class TypedFormat {
 public:
  explicit TypedFormat(const Parse& parse) : parse_(parse) {}

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    cells_.clear();
    for (size_t begin = 0; begin <= text.size(); begin += cells_.back().size() + 1)
      cells_.push_back(text.substr(begin, text.find('\t', begin) - begin));
    if (parse_.format.width != 0 && cells_.size() != parse_.format.width) return false;
    for (size_t i = 0; i < parse_.columns.size(); ++i) {
      const uint32_t position = parse_.columns[i].position;
      const std::optional<Value> value = position < cells_.size() ? read_typed(cells_[position], arena) : Value();
      if (!value) return false;
      row[i] = *value;
    }
    return true;
  }

  static Status refusal(std::string_view text) {
    return make_error(ErrorId::kNoMatch, "a row from an earlier stage is malformed", {{"tuple", shown_line(text)}});
  }

 private:
  const Parse& parse_;
  std::vector<std::string_view> cells_;
};

class TypedWriter final : public FormatStep {
 public:
  explicit TypedWriter(const Write& write) : write_(write) {}

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    for (const uint32_t row : rows) {
      line_.clear();
      for (const WrittenColumn& column : write_.columns) {
        if (&column != write_.columns.data()) line_ += '\t';
        put_typed(slots[column.slot][row], &line_);
      }
      RS_CHECK(line_.find('\n') == line_.npos, "a row is one line");
      slots[write_.slot][row] = Value::of_text(arena->copy(line_));
    }
  }

 private:
  const Write write_;
  std::string line_;
};
}  // namespace

std::unique_ptr<FormatStep> make_typed_parser(const Parse& parse) {
  return std::make_unique<ParseStep<TypedFormat>>(parse);
}
std::unique_ptr<FormatStep> make_typed_writer(const Write& write) { return std::make_unique<TypedWriter>(write); }
}  // namespace rs::rows
