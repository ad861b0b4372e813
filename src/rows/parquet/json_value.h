// The values within a line of JSON, one level at a time.
#pragma once
#include <deque>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "format/json/scanner.h"
#include "format/json/text.h"

namespace rs::codecs {
struct JsonValue {
  using Kind = JsonSpan::Kind;
  Kind kind = Kind::kNull;
  std::string_view text = {};  // As it is written, with its quotes or brackets.

  bool is_null() const { return kind == Kind::kNull; }
  bool is_boolean() const { return kind == Kind::kFalse || kind == Kind::kTrue; }
  bool is_number() const { return kind >= Kind::kInteger && kind <= Kind::kNotFinite; }
  bool is_string() const { return kind == Kind::kString || kind == Kind::kEscapedString; }
  bool is_object() const { return kind == Kind::kObject; }
  bool is_array() const { return kind == Kind::kArray; }

  // The characters of a string, and the text of any other value. The result may lie in *scratch.
  [[gnu::always_inline]] std::string_view content(std::string* scratch) const {
    if (!is_string()) return text;
    const std::string_view inside = {text.data() + 1, text.size() - 2};
    return kind == Kind::kString ? inside : unescaped(inside, scratch);
  }

 private:
  [[gnu::noinline]] static std::string_view unescaped(std::string_view inside, std::string* scratch) {
    scratch->resize(inside.size());
    return {scratch->data(), unescape_json(inside, scratch->data())};
  }
};

class JsonLevels {
 public:
  // Lists the elements of an array, or the keys and values of an object in turn. The list is valid until the next call
  // with the same depth. Null if the text is neither.
  const std::vector<JsonValue>* children(std::string_view text, size_t depth) {
    if (!scanner_.scan_children(text, &spans_)) return nullptr;
    if (levels_.size() <= depth) levels_.resize(depth + 1);
    std::vector<JsonValue>& values = levels_[depth];
    values.resize(spans_.size());
    JsonValue* value = values.data();
    for (const JsonSpan& span : spans_) *value++ = {span.kind, span.in(text)};
    return &values;
  }

  // The same for a value that was listed before.
  std::span<const JsonValue> children(const JsonValue& value, size_t depth) {
    const std::vector<JsonValue>* values = children(value.text, depth);
    RS_CHECK(values != nullptr, "the value is an object or an array");
    return *values;
  }

  // Null unless the line is one object.
  const std::vector<JsonValue>* members_of_row(std::string_view line) {
    const std::vector<JsonValue>* members = children(line, 0);
    return members != nullptr && scanner_.whole().kind == JsonValue::Kind::kObject ? members : nullptr;
  }

 private:
  JsonScanner scanner_{{}};
  std::vector<JsonSpan> spans_;
  std::deque<std::vector<JsonValue>> levels_;
};
}  // namespace rs::codecs
