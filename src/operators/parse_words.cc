#include "operators/parse_words.h"

#include <charconv>
#include <optional>
#include <utility>

#include "base/error.h"
#include "format/text/json_field.h"

namespace rs {
Status wrong_use(const std::string& verb, std::string_view what, std::string_view form) {
  return make_error(ErrorId::kVerbUse, "`" + verb + "`: " + std::string(what),
                    {{"next", "write it like this: " + std::string(form)}});
}

Status wrong_end(const std::string& verb) {
  return wrong_use(verb, "NUL-terminated records are not supported",
                   "tr '\\0' '\\n' < FILE | rainstorm run '" + verb + " ...'");
}

bool parse_column(std::string_view text, uint32_t* column) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *column);
  return error == std::errc() && end == text.data() + text.size() && *column > 0;
}

StatusOr<FieldSpec> parse_field(const std::string& verb, std::string_view text) {
  FieldSpec field{FieldSpec::Kind::kAwk};
  if (text.starts_with("csv:")) field.kind = FieldSpec::Kind::kCsv;
  if (text.starts_with("tsv:")) field.kind = FieldSpec::Kind::kTsv;
  if (text.starts_with("json:")) {
    std::optional<JsonPath> path = parse_json_path(text.substr(5));
    if (!path)
      return wrong_use(verb, "`" + std::string(text) + "` is not a valid path",
                       verb + " json:.user, " + verb + " json:.items[0].id, " + verb + " 'json:.\"a name\"'");
    return FieldSpec{.kind = FieldSpec::Kind::kJson, .path = *std::move(path)};
  }
  if (!parse_column(text.substr(field.kind == FieldSpec::Kind::kAwk ? 0 : 4), &field.column))
    return wrong_use(
        verb, "`" + std::string(text) + "` is not a valid field",
        verb + " 3 (numbered as in awk), " + verb + " csv:4, " + verb + " tsv:2, " + verb +
            " json:.user; for names, use csv: or json:, or put `parse json` or `parse combined` before it");
  return field;
}

Status check_pattern(const std::string& verb, std::string_view pattern, Dialect dialect, const char* literally) {
  const std::string fault = pattern_fault(pattern, dialect);
  if (fault.empty()) return Ok();
  return make_error(ErrorId::kVerbUse, "`" + verb + "`: invalid pattern `" + std::string(pattern) + "`: " + fault,
                    {{"next", std::string("fix the pattern, or match it as plain text with ") + literally}});
}
}  // namespace rs
