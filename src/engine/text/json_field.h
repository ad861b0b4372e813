// One value of a line of JSON. Boost.JSON's parser calls back as it reads: nothing is built, and a number stays as it
// was written.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "engine/aggregate.h"
#include "engine/text/utf8_bytes.h"

namespace rs {
// `.user.name`, `.items[0].id`, `."a key with spaces"`, as jq writes them; nullopt: it is none of these.
std::optional<JsonPath> parse_json_path(std::string_view text);

class JsonField {
 public:
  explicit JsonField(const JsonPath& path);  // not empty
  ~JsonField();
  // The text of a string, a number as it is written, true or false; empty where there is none, or null. A text with a
  // line end stays JSON, in its quotes, for it is to be a part of a line. Good until the next call. nullopt: fault().
  std::optional<std::string_view> read(std::string_view line);
  const std::string& fault() const { return fault_; }

 private:
  class Parser;
  std::unique_ptr<Parser> parser_;
  std::string fault_;
};
}  // namespace rs
