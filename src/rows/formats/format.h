// How a text becomes the columns of a row, and how columns become a line.
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/fields.h"
#include "base/status.h"
#include "format/field_spec.h"
#include "format/json/scanner.h"
#include "format/stored_fields.h"
#include "rows/value/arena.h"
#include "rows/value/refusals.h"
#include "rows/value/value.h"
#include "rows/vector/columns.h"

namespace rs::rows {
struct InputFormat {
  enum class Kind : uint8_t {
    kJson,
    kLogfmt,
    kCsv,
    kCombined,
    kSyslog,
    kRegex,
    kTyped,         // Values of put_typed(), separated by tabs: how rows travel between the tasks of a job.
    kSpacedSyslog,  // Replaces kSyslog with Rules::reads_spaced_syslog. A program's name may have spaces.
  };
  Kind kind = Kind::kJson;
  CsvDialect dialect = {};   // Of kCsv.
  uint32_t width = 0;        // Of kCsv and kTyped: the number of cells that a row must have, or 0 for any number.
  std::string pattern = {};  // Of kRegex.

  // True if each record names its own columns, so that they are found by path instead of by position.
  bool is_open() const { return kind == Kind::kJson || kind == Kind::kLogfmt; }
  bool is_syslog() const { return kind == Kind::kSyslog || kind == Kind::kSpacedSyslog; }
};

// A column that a job uses. No other column is converted.
struct ParsedColumn {
  static constexpr uint32_t kOfTimes = UINT32_MAX;
  // From 0, in a format with fixed columns. In JSON it is kOfTimes for a column whose type is a date or a timestamp.
  uint32_t position = 0;
  JsonPath path = {};  // In an open format. If it is empty, the column is the whole record as a JSON object.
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
  // kJsonWithNan is like kJson, but keeps NaN and the infinities instead of writing null.
  // kPacked is like kTyped, but packs numbers and times (rows/vector/packed.h).
  // kBinaryRow is the binary form of kJsonWithNan, with the places of `columns` (binary_row.h). If there is an object,
  // that is the line of JSON, and the columns only give their names.
  enum class Kind : uint8_t { kCsv, kJson, kTyped, kJsonWithNan, kPacked, kBinaryRow };
  Kind kind = Kind::kCsv;
  CsvDialect dialect = {};  // Of kCsv, which writes a line feed within a cell as kCellBreak.
  std::vector<WrittenColumn> columns = {};
  // Of kJson: objects whose members are written first; other values are skipped. A member of a later object, and then
  // a column, replaces the member with its name in place. A name such as user.id refers to a member of `user`.
  std::vector<Slot> objects = {};
  Slot slot = 0;  // Receives the line as kText, without a line feed.
  // Of kJsonWithNan: the types with which rows are packed instead (rows/parquet/packed_row.h). Only jobs without a
  // state have them, so they are not stored.
  std::string packed_schema = {};
};

// The names of the columns of kCombined, kSyslog and kRegex, by position. Errors: kVerbUse for a malformed pattern.
StatusOr<std::vector<std::string>> column_names(const InputFormat& format);

// Both kinds of step fill their slots for the selected rows. Each slot has room for all rows of the batch. A parser
// skips a blank input line by adding a Refusal whose status is OK; the caller drops that row without a message.
class FormatStep {
 public:
  virtual ~FormatStep() = default;
  virtual void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals* refusals) = 0;
  // A step that needs no values does here what run() would, and returns true. kPacked and kBinaryRow require it.
  virtual bool run_on_vectors(Columns* /*slots*/, Selected /*rows*/, Arena* /*arena*/) { return false; }
  // The slots for which the last run() has made a vector of words instead of values, or beside them.
  virtual std::span<const std::pair<Slot, Vector>> vectors() const { return {}; }
  virtual bool keeps_values() const { return false; }
};
std::unique_ptr<FormatStep> make_parser(const Parse& parse);
std::unique_ptr<FormatStep> make_writer(const Write& write);

// Returns the value of a token that a JsonScanner has found, as the parser reads it. JSON's null is a plain null.
Value read_json_token(JsonSpan::Kind kind, std::string_view token, Arena* arena);

// Reads into values of the type kJson. It keeps what it has learned about their keys, so use one for many rows.
class JsonReader {
 public:
  explicit JsonReader(const JsonPath& path = {});
  ~JsonReader();
  // Finds the value at the path, which is null if there is none. Returns false unless `json` is an object or an array.
  bool member(const Value& json, Arena* arena, Value* member);
  // Appends the elements. Returns false unless `array` is an array.
  bool elements(const Value& array, Arena* arena, std::vector<Value>* elements);
  // Appends the keys and their values. Returns false unless `object` is an object.
  bool members(const Value& object, Arena* arena, std::vector<std::pair<Value, Value>>* members);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

template <class Fields>
void fields_of(InputFormat& format, Fields& f) {
  f(choice(format.kind, InputFormat::Kind::kSpacedSyslog), format.dialect, format.width, format.pattern);
}
template <class Fields>
void fields_of(ParsedColumn& column, Fields& f) {
  f(column.position, column.path, choice(column.mark, DecimalMark::kText), column.slot);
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
  f(choice(write.kind, Write::Kind::kBinaryRow), write.dialect, write.columns, write.objects, write.slot);
}
}  // namespace rs::rows
