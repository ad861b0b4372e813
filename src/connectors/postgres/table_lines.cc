#include "connectors/postgres/table_lines.h"

#include <cstdint>
#include <utility>

#include "base/check.h"
#include "connectors/external/row_search.h"
#include "connectors/postgres/described_rows.h"
#include "engine/errors/row_framing.h"
#include "format/text/scan.h"

namespace rs::postgres {
std::string place_prefix(size_t place, size_t tables) {
  RS_CHECK(place < tables, "the transaction has the table");
  if (tables == 1) return "";
  const std::string digits = std::to_string(place);
  return std::string(std::to_string(tables - 1).size() - digits.size(), '0') + digits;
}

TableLines::TableLines(std::vector<TableShape> shapes)
    : shapes_(std::move(shapes)), place_bytes_(place_prefix(0, shapes_.size()).size()) {
  for (size_t table = shapes_.size(); table-- > 0;)
    if (shapes_[table].has_signs) passes_.push_back({table, true});
  if (takes_described_rows(shapes_.at(0))) passes_.push_back({.has_marks = true});
  for (size_t table = 0; table < shapes_.size(); ++table) passes_.push_back({table, false});
}

TableLines::Pass TableLines::pass_of(std::string_view line) const {
  size_t table = 0;
  for (const char digit : line.substr(0, place_bytes_)) table = 10 * table + static_cast<size_t>(digit - '0');
  RS_CHECK(line.size() >= place_bytes_ && table < shapes_.size(), "a line begins with the place of its table");
  if (!shapes_[table].has_signs) return {table, false};
  line.remove_prefix(place_bytes_);
  RS_CHECK(line.starts_with('+') || line.starts_with('-') || line == kClearTableLine, "a change has a sign");
  return {table, line[0] != '+', line[0] == '+' && passes_[1].has_marks && is_table_mark(line.substr(1))};
}

Status TableLines::write(size_t pass, std::string_view lines, WriteMode mode, Database* database) const {
  const Pass wanted = passes_.at(pass);
  if (passes_.size() == 1) return database->write(wanted.table, lines, mode);
  std::string selected;
  for_each_line(lines, [&](std::string_view line) {
    if (pass_of(line) == wanted) selected.append(line.substr(place_bytes_)).push_back('\n');
  });
  Status status = selected.empty() ? Ok() : database->write(wanted.table, selected, mode);
  if (!is_rejection(status)) return status;
  const TableShape& shape = shapes_[wanted.table];
  return with_framing(std::move(status), {static_cast<uint32_t>(place_bytes_), shape.has_signs, shape.key});
}
}  // namespace rs::postgres
