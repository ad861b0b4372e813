// Reads the output of a job as lines, and JSON records as rows. Pure.
#pragma once
#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "format/json/scanner.h"

namespace rs {
// Calls visit(line) for each line that `bytes` completes, and keeps the rest in *partial.
template <class Visit>
void for_each_complete_line(std::string_view bytes, std::string* partial, Visit&& visit) {
  for (size_t end = bytes.find('\n'); end != bytes.npos; end = bytes.find('\n')) {
    *partial += bytes.substr(0, end);
    visit(std::exchange(*partial, {}));
    bytes.remove_prefix(end + 1);
  }
  *partial += bytes;
}

class RecordReader {
 public:
  const std::vector<std::string>& columns() const { return columns_; }
  size_t column_named(const std::string& name);  // A new name adds a column.

  // Returns the JSON text of each column, which is `null` if the record lacks it. A new key adds a column. The result
  // is empty unless the line is an object. It refers to the line, and is valid until the next call.
  const std::vector<std::string_view>& values_of(std::string_view line);

 private:
  std::vector<std::string> columns_;
  std::map<std::string, size_t> places_;
  JsonScanner scanner_{std::vector<JsonPath>()};
  std::vector<JsonSpan> members_;
  std::vector<std::string_view> values_;
};

std::string text_of_value(std::string_view json);  // A string loses its quotes and escapes, and null is empty.
std::string marked_value(std::string_view json);   // The same, but null is NULL, and that word keeps its quotes.
}  // namespace rs
