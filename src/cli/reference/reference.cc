#include "cli/reference/reference.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "cli/json.h"
#include "cli/render.h"

namespace rs {
namespace {
std::string with_margin(const std::string& text, size_t spaces) {
  std::string result;
  for (const absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty()))
    absl::StrAppend(&result, std::string(spaces, ' '), line, "\n");
  return result;
}

std::string on_one_line(std::string_view text) { return absl::StrReplaceAll(std::string(text), {{"\n", " "}}); }
}  // namespace

std::vector<ReferenceGroup> reference_of(std::string_view topic) {
  if (topic == "statements") return statement_reference();
  if (topic == "verbs") return verb_reference();
  if (topic == "functions") return function_reference();
  return {};
}

std::string reference_text(std::span<const ReferenceGroup> groups, size_t columns) {
  constexpr size_t kUsageMargin = 2, kTextMargin = 6, kExampleMargin = 8;
  std::string page;
  for (const ReferenceGroup& group : groups) {
    absl::StrAppend(&page, page.empty() ? "" : "\n", std::string(group.title), ":\n");
    if (!group.text.empty()) page += with_margin(wrapped(group.text, columns - kUsageMargin), kUsageMargin) + "\n";
    for (const ReferenceEntry& entry : group.entries) {
      page += with_margin(std::string(entry.usage), kUsageMargin);
      page += with_margin(std::string(entry.types), kTextMargin);
      page += with_margin(wrapped(on_one_line(entry.text), columns - kTextMargin), kTextMargin);
      page += with_margin(std::string(entry.example), kExampleMargin);
    }
  }
  return page;
}

std::string reference_json(std::span<const ReferenceGroup> groups) {
  const auto append_entry = [](std::string* json, const ReferenceEntry& entry) {
    *json += JsonObject()
                 .text("usage", entry.usage)
                 .text("text", on_one_line(entry.text))
                 .text("example", entry.example)
                 .text("types", entry.types)
                 .str();
  };
  return absl::StrJoin(groups, ",", [&append_entry](std::string* json, const ReferenceGroup& group) {
    JsonObject object;
    object.text("title", group.title).text("text", group.text).text("table", group.table);
    *json += object.array("entries", absl::StrJoin(group.entries, ",", append_entry)).str();
  });
}
}  // namespace rs
