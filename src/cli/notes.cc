#include "cli/notes.h"

#include "absl/strings/str_split.h"
#include "base/check.h"
#include "cli/client/screen.h"
#include "cli/json.h"

namespace rs {
namespace {
// Messages quote names and values from the input.
std::string labelled_message(std::string label, std::string_view text) {
  RS_CHECK(!text.empty(), "a message has a text");
  for (const absl::string_view line : absl::StrSplit(absl::string_view(text.data(), text.size()), '\n'))
    label += printable({line.data(), line.size()}) + "\n";
  return label;
}
}  // namespace

std::string note_line(std::string_view text, bool json) {
  return json ? JsonObject().text("note", text).str() + "\n" : labelled_message("note: ", text);
}

std::string warning_line(std::string_view text, bool json) {
  if (!json) return labelled_message("warning: ", text);
  return JsonObject().text("note", text).boolean("warning", true).str() + "\n";
}
}  // namespace rs
