// What a slot of a row program holds on Spark. The embedded engine writes rows into lines wherever they cross to
// another task, and parses them again. A Datum remembers what such a line is made of, so Spark keeps the columns
// instead.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "spark/values/value.h"

namespace rs::spark {
struct Datum {
  enum class Kind : uint8_t {
    kValue,
    kNested,  // `value` is a struct, a map or an array of Parquet.
    kTuple,   // A typed line of `parts`.
    kRow,     // A row of CSV whose cells are `parts`.
    kObject,  // The members of `objects`, and then `parts` under `names`, which replace members of the same name.
    kMerged,  // The two `objects` of a join. names[0] is the prefix of repeated names, and the others are shared keys.
  };
  Kind kind = Kind::kValue;
  Value value = {};
  std::vector<Datum> parts = {};
  std::vector<std::string> names = {};
  std::vector<Datum> objects = {};
  CsvDialect dialect = {};

  static Datum of(Value value) { return {.value = std::move(value)}; }
  static Datum tuple(std::vector<Datum> parts) { return {.kind = Kind::kTuple, .parts = std::move(parts)}; }
  bool has_known_members() const { return kind == Kind::kObject && objects.empty(); }
};

// These two resolve what they can of objects whose members are known.
Datum edited_object(std::vector<Datum> objects, const std::vector<std::string>& names, std::vector<Datum> parts);
Datum merged_object(Datum left, Datum right, const std::string& prefix, const std::vector<std::string>& keys);

// The datum as one Column. A row or an object becomes its line of text.
Value value_of(const Datum& datum);
Value line_of(const Datum& datum);  // kText, and never null.

void for_each_value(Datum* datum, const std::function<void(Value&)>& visit);

// Keyword arguments of the functions of python/cells.py, each with a comma before it.
std::string dialect_arguments(CsvDialect dialect);
}  // namespace rs::spark
