// Adds up the output of a sink with changes=weights, to show the rows that exist now. Pure.
#pragma once
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "format/json/scanner.h"
#include "plan/bind/stage_output.h"
#include "plan/job.h"

namespace rs {
// True if the sink writes weights, after rows of this result_shape() that can be told apart.
bool writes_weights(const SinkSpec& sink, const RowShape& shape);

// If it misses the beginning of the output, its rows still exist, but others may exist too.
class CurrentRows {
 public:
  // `shape` lacks the weight. With `has_line_feeds`, a quoted cell may span lines, as in a csv: sink.
  CurrentRows(const RowShape& shape, bool has_line_feeds);

  // Takes the next bytes, divided anywhere. A line without a weight, such as a header, is skipped.
  void add(std::string_view bytes);

  // The first `most` rows in the order of their values, without their weights. A row is repeated as often as it exists.
  std::string lines(uint64_t most) const;
  uint64_t size() const { return size_; }    // Of all rows, with their repetitions.
  uint64_t bytes() const { return bytes_; }  // About the memory that they take.

 private:
  struct Row {
    size_t begin = 0;  // Of its line in the key, after the bytes that give the order.
    int64_t count = 0;
  };
  void add_line(std::string_view line);
  std::string order_of(std::string_view row);

  const bool is_json_;
  const CsvDialect dialect_;
  const bool has_line_feeds_;
  JsonScanner scanner_;
  std::vector<JsonSpan> members_;
  std::string partial_;
  std::map<std::string, Row> rows_;
  uint64_t size_ = 0, bytes_ = 0;
};
}  // namespace rs
