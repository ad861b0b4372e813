// Any text stays within its Python literal, and any valid pattern is translated or refused.
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "format/text/java_regex.h"
#include "format/text/python_text.h"
#include "format/text/regex.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using rs::Regex;
  static const Regex kLiteral(R"(\A[br]?"(?:[^"\\\x00-\x1f]|\\[ -~])*"\z)", Regex::Prefer::kFirst);
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  RS_CHECK(kLiteral.matches(rs::python_bytes(text)) && kLiteral.matches(rs::python_str(text)), "it is one literal");
  rs::python_glob(text);
  if (size > 40) return 0;
  for (const Regex::Unit unit : {Regex::Unit::kBytes, Regex::Unit::kCharacters}) {
    if (!Regex(text, Regex::Prefer::kFirst, unit).ok()) continue;
    const rs::StatusOr<rs::JavaRegex> regex = rs::java_regex(text, {.unit = unit, .keeps_groups = size % 2 == 0});
    RS_CHECK(!regex.ok() || kLiteral.matches(regex->code()), "a pattern is one literal");
  }
  return 0;
}
