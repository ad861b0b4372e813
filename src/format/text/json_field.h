// One value of a line of JSON. JsonScanner finds it without building a document, so a number stays as it was written.
// Unlike the scanner, a field refuses NaN, the infinities and lone surrogates.
#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "format/field_spec.h"
#include "format/text/utf8_bytes.h"

namespace rs {
class JsonScanner;

// Ctrl-Z counts as blank: old Windows programs end a file with it.
inline bool is_blank_line(std::string_view line) { return line.find_first_not_of(" \t\r\x1a") == line.npos; }

// Adds the paths of a record's values, such as `user.name`. Returns false if it is no object, or `names` is full.
bool collect_json_names(std::string_view record, std::set<std::string>* names);

// `.user.name`, `.items[0].id`, `."a key with spaces"`, as jq writes them; nullopt: it is none of these.
std::optional<JsonPath> parse_json_path(std::string_view text);

class JsonField {
 public:
  enum class Use {
    kField,
    kLenientField,  // Also accepts what JsonScanner does. NaN and the infinities are read as null.
    kCell,          // A line feed in a text becomes kCellBreak.
    kFormerField,   // Keys with dots and arrays of records give empty values (FieldSpec::former_rules).
  };
  // `path` is not empty. `.a.b` finds the key "a.b" too, unless an object "a" has a key "b".
  explicit JsonField(const JsonPath& path, Use use = Use::kField);
  ~JsonField();
  // The text of a string, a number as it is written, true or false; empty where there is none, or null. A text with a
  // line end stays JSON, in its quotes, for it is to be a part of a line. Good until the next call. nullopt: fault().
  std::optional<std::string_view> read(std::string_view line);
  const std::string& fault() const { return fault_; }
  bool found_container()
      const;  // After read() has failed: the line is valid, and the path leads to an object or array.

 private:
  class Parser;
  std::unique_ptr<Parser> parser_;
  std::unique_ptr<JsonScanner> scanner_;  // Lists the elements of a line that is an array.
  const Use use_;
  std::string fault_;
};
}  // namespace rs
