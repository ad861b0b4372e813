// Lists what a script defines, and what each of those things reads. Pure.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace rs::serve {
struct ScriptObject {
  enum class Kind : uint8_t { kTable, kView, kMaterializedView, kSink, kAlert };
  Kind kind = Kind::kSink;
  std::string name = {};               // It is empty for COPY and for a query.
  std::string statement = {};          // As it was typed.
  std::string end = {};                // The source of a table, or the output of a sink.
  std::set<std::string> tables = {};   // The tables and views that it reads, in lower case.
  std::set<std::string> sources = {};  // Those that it names in quotes.

  bool is_relation() const { return kind <= Kind::kMaterializedView; }
};

// They are in the order of the script. There are none if it is malformed.
std::vector<ScriptObject> objects_of_script(const std::string& script);
}  // namespace rs::serve
