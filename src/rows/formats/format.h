// How a text becomes the columns of a row, and how columns become a line.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/fields.h"
#include "base/status.h"
#include "format/field_spec.h"
#include "format/stored_fields.h"
#include "rows/value/arena.h"
#include "rows/value/refusals.h"
#include "rows/value/value.h"

namespace rs::rows {
struct InputFormat {
  enum class Kind : uint8_t {
    kJson,
    kLogfmt,
    kCsv,
    kCombined,
    kSyslog,
    kRegex,
    kTyped,  // Values of put_typed(), separated by tabs: how rows travel between the tasks of a job.
  };
  Kind kind = Kind::kJson;
  CsvDialect dialect = {};   // Of kCsv.
  uint32_t width = 0;        // Of kCsv and kTyped: the number of cells that a row must have, or 0 for any number.
  std::string pattern = {};  // Of kRegex.

  // True if each record names its own columns, so that they are found by path instead of by position.
  bool is_open() const { return kind == Kind::kJson || kind == Kind::kLogfmt; }
};

// A column that a job uses. No other column is converted.
struct ParsedColumn {
  uint32_t position = 0;  // From 0, in a format with fixed columns.
  JsonPath path = {};     // In an open format. If it is empty, the column is the whole record as a JSON object.
  DecimalMark mark = DecimalMark::kPlain;
  Slot slot = 0;
};

struct Parse {
  InputFormat format;
  Slot from = 0;
  std::vector<ParsedColumn> columns = {};
};

struct WrittenColumn {
  std::string name;
  Slot slot = 0;
};

struct Write {
  enum class Kind : uint8_t { kCsv, kJson, kTyped };
  Kind kind = Kind::kCsv;
  CsvDialect dialect = {};  // Of kCsv, which writes a line feed within a cell as kCellBreak.
  std::vector<WrittenColumn> columns = {};
  // Of kJson: an object whose members are written first. A column replaces the member with its name in place.
  std::optional<Slot> object = {};
  Slot slot = 0;  // Receives the line as kText, without a line feed.
};

// The names of the columns of kCombined, kSyslog and kRegex, by position. Errors: kVerbUse for a malformed pattern.
StatusOr<std::vector<std::string>> column_names(const InputFormat& format);

// Both kinds of step fill their slots for the selected rows. Each slot has room for all rows of the batch.
class FormatStep {
 public:
  virtual ~FormatStep() = default;
  virtual void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) = 0;
};
std::unique_ptr<FormatStep> make_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_writer(const Write& write);

// These read a value of the type kJson. Each returns false if it is not of the expected kind.
bool json_elements(const Value& array, Arena* arena, std::vector<Value>* elements);      // Appends them.
bool json_member(const Value& json, const JsonPath& path, Arena* arena, Value* member);  // Null if there is none.

template <class Fields>
void fields_of(InputFormat& format, Fields& f) {
  f(choice(format.kind, InputFormat::Kind::kTyped), format.dialect, format.width, format.pattern);
}
template <class Fields>
void fields_of(ParsedColumn& column, Fields& f) {
  f(column.position, column.path, choice(column.mark, DecimalMark::kPlain), column.slot);
}
template <class Fields>
void fields_of(Parse& parse, Fields& f) {
  f(parse.format, parse.from, parse.columns);
}
template <class Fields>
void fields_of(WrittenColumn& column, Fields& f) {
  f(column.name, column.slot);
}
template <class Fields>
void fields_of(Write& write, Fields& f) {
  f(choice(write.kind, Write::Kind::kTyped), write.dialect, write.columns, write.object, write.slot);
}
}  // namespace rs::rows
