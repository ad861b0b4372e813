#include "operators/weighted/upsert_values.h"

#include <algorithm>

#include "base/bytes.h"
#include "format/json/json_null.h"
#include "format/json/scanner.h"
#include "rows/value/convert.h"

namespace rs::weighted {
namespace {
constexpr char kCountedMark = '\0';  // No line begins with it.
}  // namespace

RowCopies copies_in(std::string_view value) {
  if (!value.starts_with(kCountedMark)) return {value, value.empty() ? 0 : 1};
  ByteReader in(value.substr(1));
  const auto count = static_cast<int64_t>(in.varint());
  return {in.raw(in.remaining()), count, true};
}

void add_copy(std::string_view line, int64_t sign, std::string* value) {
  const int64_t count = copies_in(*value).count + sign;
  value->clear();
  if (count <= 0) return;
  value->push_back(kCountedMark);
  put_varint(value, static_cast<uint64_t>(count));
  value->append(line);
}

void apply_patch(std::string_view patch, std::string* line) {
  ByteReader in(patch);
  const std::vector<std::string_view> kept = children_of(in.string());
  rows::Arena arena;
  const std::string_view next = json_in_line(in.raw(in.remaining()), &arena), old = json_in_line(*line, &arena);
  const std::vector<std::string_view> members = children_of(next), old_members = children_of(old);
  std::string row;
  const char* copied = next.begin();
  for (size_t i = 0; i + 1 < members.size(); i += 2) {
    const std::string_view value = std::ranges::count(kept, members[i]) > 0 ? member_in(old_members, members[i]) : "";
    if (value.empty()) continue;
    row.append(copied, members[i + 1].begin());
    row.append(begins_with_json_null({value.begin(), old.end()}) ? kJsonNull : value);
    copied = members[i + 1].end();
  }
  *line = line_of_json(row.append(copied, next.end()));
}

std::vector<std::string_view> children_of(std::string_view json) {
  thread_local JsonScanner scanner({});
  std::vector<JsonSpan> spans;
  std::vector<std::string_view> children;
  if (!scanner.scan_children(json, &spans)) return children;
  children.reserve(spans.size());
  for (const JsonSpan& span : spans) children.push_back(span.in(json));
  return children;
}

std::string_view member_in(const std::vector<std::string_view>& members, std::string_view key) {
  for (size_t i = 0; i + 1 < members.size(); i += 2)
    if (members[i] == key) return members[i + 1];
  return "";
}

std::string_view json_in_line(std::string_view line, rows::Arena* arena) {
  return rows::read_typed(line.substr(0, line.find('\t')), arena).value_or(rows::Value()).text();
}

std::string line_of_json(std::string_view json) {
  std::string line;
  rows::put_typed(rows::Value::of_text(json), &line);
  return line + '\t';
}
}  // namespace rs::weighted
