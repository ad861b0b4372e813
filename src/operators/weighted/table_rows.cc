#include "operators/weighted/table_rows.h"

#include <algorithm>
#include <set>

#include "engine/task/first_readers.h"
#include "operators/weighted/specs.h"
#include "operators/weighted/upsert_values.h"
#include "rows/program/pushdown.h"

namespace rs::weighted {
std::string_view binary_line(const rows::RowLayout& layout, std::string_view line, std::string* buffer) {
  if (layout.size() == 0 || !line.starts_with("s:") || line.find('\t') + 1 != line.size()) return line;
  thread_local rows::Arena arena;
  arena.clear();
  const std::string_view json = json_in_line(line, &arena);
  const char* const end = layout.put_binary(json, arena.reserve(rows::RowLayout::most_bytes(json)));
  return end != nullptr ? buffer->assign(arena.commit(end)).append(1, '\t') : line;
}

std::string_view json_line(const rows::RowLayout& layout, std::string_view line, std::string* buffer) {
  if (!rows::is_binary_row(line)) return line;
  *buffer = line_of_json(layout.json_of(line.substr(0, line.size() - 1)));
  return *buffer;
}

const std::vector<std::string>* table_layout_of(const OperatorSpecPtr& verb) {
  const auto* const table = verb != nullptr ? options_of<UpsertsToWeights>(*verb) : nullptr;
  const bool emits_weights = table != nullptr && !table->emits_at_end && !table->emits_upserts && !table->window_end;
  return emits_weights ? &table->layout : nullptr;
}

OperatorSpecPtr with_table_layout(const OperatorSpec& table, std::vector<std::string> layout) {
  UpsertsToWeights spec = *options_of<UpsertsToWeights>(table);
  spec.layout = std::move(layout);
  return weighted_verb(std::move(spec));
}

void put_weighted_line(std::string_view line, int64_t weight, std::string* lines) {
  lines->append(line).append("i:").append(std::to_string(weight)).push_back('\n');
}

std::unique_ptr<rows::BinaryBlock> block_for(const rows::RowLayout& layout, std::span<const RowInput> readers) {
  const auto names = layout.size() > 0 ? members_read(readers) : std::nullopt;
  if (!names) return nullptr;
  std::vector<size_t> places;
  for (const std::string& name : *names) {
    const std::optional<size_t> place = layout.place_of(name);
    if (!place) return nullptr;
    places.push_back(*place);
  }
  return std::make_unique<rows::BinaryBlock>(layout, places);
}

std::unique_ptr<rows::BinaryBlock> block_for(const rows::RowLayout& layout, const TaskSpec& table) {
  return block_for(layout, first_readers(table));
}

bool emits_vectors(const TaskSpec& task) {
  const std::vector<std::string>* const names = table_layout_of(task.fold);
  return names != nullptr && block_for(rows::RowLayout(*names), task) != nullptr;
}

std::optional<std::vector<std::string>> members_read(std::span<const RowInput> inputs) {
  std::vector<std::vector<JsonPath>> readers;
  for (const RowInput& reader : inputs) {
    auto paths = reader.program != nullptr ? rows::weighted_paths(*reader.program, reader.results) : std::nullopt;
    if (!paths) return std::nullopt;
    readers.push_back(*std::move(paths));
  }
  std::ranges::stable_sort(readers, std::greater(), &std::vector<JsonPath>::size);
  std::vector<std::string> names;
  std::set<std::string_view> known;
  for (const std::vector<JsonPath>& paths : readers) {
    for (const JsonPath& path : paths) {
      if (path.size() != 1 || path[0].index >= 0) return std::nullopt;
      if (known.insert(path[0].name).second) names.push_back(path[0].name);
    }
  }
  return names;
}
}  // namespace rs::weighted
