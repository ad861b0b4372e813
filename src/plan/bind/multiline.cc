#include "plan/bind/multiline.h"

#include "base/check.h"
#include "base/error.h"
#include "operators/lines/records/records.h"

namespace rs {
Status bind_multiline(const SourceSpec& input, bool has_state, SourceBinding* source) {
  const auto rule = input.settings.find("multiline");
  if (rule == input.settings.end()) return Ok();
  RS_CHECK(!rule->second.empty(), "the parser has checked the rule");
  if (input.format != TableFormat::kNone)
    return make_error(ErrorId::kOptionClash,
                      "multiline= does not apply to csv: and json:, which find their own records",
                      {{"next", "omit multiline=, or read the input as text, with file: or tail:"}});
  source->multiline = rule->second;
  source->resent = has_state && input.is_stdin();
  return Ok();
}

// A table writes line feeds in its own way. In a stream a record stays one line, so that it is one tuple for its
// readers.
VerbPtr record_writer(const SourceSpec& source, const SinkSpec& sink) {
  const bool needed = source.settings.contains("multiline") && !sink.is_table() && sink.scheme != "stream";
  return needed ? write_records_verb() : nullptr;
}
}  // namespace rs
