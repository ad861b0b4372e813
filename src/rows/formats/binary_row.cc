#include "rows/formats/binary_row.h"

#include "format/json/json_null.h"
#include "format/json/text.h"
#include "format/text/short_copy.h"
#include "rows/value/convert.h"
#include "rows/value/spelling.h"

namespace rs::rows {
namespace {
absl::string_view map_key(std::string_view text) { return {text.data(), text.size()}; }

char* put_json_of_cell(const BinaryCell& cell, char* to) {
  if (cell.tag == kStringCell || cell.tag == kDateCell) {
    *to++ = '"';
    to = cell.tag == kDateCell ? spell_day(cell.word, to) : copy_short(cell.text, to);
    *to++ = '"';
    return to;
  }
  if (cell.tag < kDateCell) return spell_decimal(cell.word, cell.tag - kNumberCell, to);
  constexpr std::string_view kWords[] = {"null", "false", "true", kJsonNull};
  return copy_short(cell.tag <= kJsonNullCell ? kWords[cell.tag - kNullValueCell] : cell.text, to);
}

bool repeats_a_place(std::string_view row, size_t places) {
  thread_local std::vector<bool> is_taken;
  is_taken.assign(places, false);
  BinaryCell cell;
  for (BinaryCellReader reader(row); reader.next(&cell);) {
    if (cell.tag == kMemberCell) continue;
    if (is_taken[cell.place]) return true;
    is_taken[cell.place] = true;
  }
  return false;
}
}  // namespace

RowLayout::RowLayout(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    places_.emplace(name, keys_.size());
    put_json_string(name, &keys_.emplace_back());
    has_escaped_key_ |= keys_.back().substr(1, keys_.back().size() - 2) != name;
    places_of_keys_.emplace(keys_.back(), keys_.size() - 1);
  }
}

std::optional<size_t> RowLayout::place_of(std::string_view name) const {
  const auto found = places_.find(map_key(name));
  return found != places_.end() ? std::optional(found->second) : std::nullopt;
}

// `*next` is the place that needs no kSeekCell. It returns null for a key that may be another spelling of a name.
char* RowLayout::put_member(std::string_view json, const JsonSpan& key, const JsonSpan& value, size_t* next,
                            char* to) const {
  const std::string_view name = key.in(json);
  if (*next >= keys_.size() || keys_[*next] != name) [[unlikely]] {
    const auto found = places_of_keys_.find(map_key(name));
    if (found == places_of_keys_.end()) {
      if (key.kind != JsonSpan::Kind::kString || place_of(name.substr(1, name.size() - 2))) return nullptr;
      return put_text_cell(kMemberCell, json.substr(key.begin, value.end - key.begin), to);
    }
    *to = static_cast<char>(kSeekCell);
    *next = found->second;
    to = put_cell_number(*next, to + 1);
  }
  ++*next;
  return put_token_cell(value.kind, value.in(json), to);
}

char* RowLayout::put_binary(std::string_view json, char* to) const {
  thread_local JsonScanner scanner({});
  thread_local std::vector<JsonSpan> children;
  if (!json.starts_with('{') || !json.ends_with('}') || !scanner.scan_children(json, &children)) return nullptr;
  const std::span<JsonSpan> spans = children;
  const bool is_spaced = !spans.empty() && json[spans[0].end + 1] == ' ';
  const auto follows = [&](const JsonSpan& span, uint32_t at, char sign) {
    return span.begin == at + (is_spaced ? 2 : 1) && json[at] == sign && (!is_spaced || json[at + 1] == ' ');
  };
  const char* const begin = to;
  *to++ = is_spaced ? kSpacedRow : kCompactRow;
  uint32_t at = 1;
  bool is_in_order = true;
  for (size_t i = 0, next = 0; i + 1 < spans.size() && to != nullptr; i += 2) {
    JsonSpan &key = spans[i], &value = spans[i + 1];
    if (!(i == 0 ? key.begin == at : follows(key, at, ',')) || !follows(value, key.end, ':')) return nullptr;
    if (value.kind == JsonSpan::Kind::kNull && begins_with_json_null(json.substr(value.begin)))
      value.end = value.begin + kJsonNull.size();
    const size_t before = next;
    to = put_member(json, key, value, &next, to);
    is_in_order &= next == before + 1;
    at = value.end;
  }
  if (to == nullptr || at + 1 != json.size()) return nullptr;
  return is_in_order || !repeats_a_place({begin, to}, size()) ? to : nullptr;
}

// A key cannot be shorter than its usual spelling, so the distance between two values proves the bytes between them.
char* RowLayout::put_scanned(std::string_view text, const JsonSpan& object, std::span<const JsonSpan> values,
                             char* to) const {
  *to++ = kCompactRow;
  size_t at = object.begin;
  for (size_t place = 0; place < keys_.size(); ++place) {
    const JsonSpan& value = values[place];
    if (!value.nested || value.begin != at + keys_[place].size() + 2 || has_escaped_key_) return nullptr;
    to = put_token_cell(value.kind, value.in(text), to);
    at = value.end;
  }
  return at + 1 == object.end ? to : nullptr;
}

void RowLayout::put_json(std::string_view row, TextBuffer* out, const std::vector<bool>* wanted) const {
  if (!is_binary_row(row)) return void(out->append(row));
  const size_t sign_bytes = row[0] == kSpacedRow ? 2 : 1;
  bool is_first = true;
  out->push_back('{');
  BinaryCell cell;
  for (BinaryCellReader reader(row); reader.next(&cell);) {
    const bool has_key = cell.tag != kMemberCell;
    if (has_key && (cell.place >= keys_.size() || (wanted != nullptr && !(*wanted)[cell.place]))) continue;
    const std::string_view key = has_key ? std::string_view(keys_[cell.place]) : "";
    char* const begin = out->room(key.size() + cell.text.size() + kSpellingBytes);
    char* to = begin;
    const auto put_sign = [&](char sign) {
      to[0] = sign;
      to[1] = ' ';
      to += sign_bytes;
    };
    if (!std::exchange(is_first, false)) put_sign(',');
    to = copy_short(key, to);
    if (has_key) put_sign(':');
    out->added(static_cast<size_t>(put_json_of_cell(cell, to) - begin));
  }
  out->push_back('}');
}

std::string RowLayout::json_of(std::string_view row) const {
  thread_local TextBuffer json;
  json.clear();
  put_json(row, &json);
  return std::string(json.view());
}

Value RowLayout::member(std::string_view binary_row, size_t place, Arena* arena) {
  BinaryCell cell;
  for (BinaryCellReader reader(binary_row); reader.next(&cell);)
    if (cell.place == place) return value_of_cell(cell, arena);
  return {};
}
}  // namespace rs::rows
