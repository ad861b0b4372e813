#include "connectors/capture/source_settings.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "connectors/capture/event_lines.h"
#include "connectors/capture/row_lines.h"
#include "connectors/capture/subscription.h"

namespace rs::postgres {
namespace {
Status check_given_key(const Settings& settings, const std::vector<std::string>& key) {
  if (!settings.contains("key") || !settings.contains("changes")) return Ok();
  if (key.empty())
    return make_error(ErrorId::kBadValue, "the server knows no key of these rows", {{"next", "remove key="}});
  const std::vector<std::string> given = absl::StrSplit(settings.at("key"), ',');
  if (std::ranges::is_permutation(given, key)) return Ok();
  return make_error(ErrorId::kBadValue, "the server identifies these rows by " + absl::StrJoin(key, ","),
                    {{"next", "remove key="}});
}
}  // namespace

Status check_source_query(std::string_view value) {
  const std::string text = absl::AsciiStrToLower(absl::StripLeadingAsciiWhitespace({value.data(), value.size()}));
  for (const char* start : {"select", "with", "table", "values", "(", "--", "/*"})
    if (text.starts_with(start) && text.find('\0') == std::string::npos) return Ok();
  return make_error(ErrorId::kBadValue, "query= expects a query", {{"next", "write it like query='SELECT * FROM t'"}});
}

Status check_only_value(const std::string& name, std::string_view value, const std::string& only,
                        const char* otherwise) {
  if (value == only) return Ok();
  return make_error(ErrorId::kBadValue, name + "=" + std::string(value) + ": invalid value",
                    {{"next", "use " + name + "=" + only + ", or omit it to " + otherwise}});
}

Status check_either_value(const std::string& name, std::string_view value, const std::string& one,
                          const std::string& other) {
  if (value == one || value == other) return Ok();
  return make_error(ErrorId::kBadValue, name + "=" + std::string(value) + ": invalid value",
                    {{"next", "use " + one + " or " + other}});
}

Status check_names(std::string_view value, const std::string& example, const char* names) {
  if (!value.empty()) return Ok();
  return make_error(ErrorId::kBadValue, example.substr(0, example.find('=') + 1) + " expects " + names,
                    {{"next", "write it like " + example}});
}

StatusOr<ExternalInput> resolve_table_source(const ExternalRequest& request) {
  RS_ASSIGN_OR_RETURN(found, describe_source(request.end, request.access));
  Capture& capture = found.table.capture;
  if (request.end.settings.contains(kAlwaysDescribed)) capture.rows_for = RowsFor::kTables;
  ExternalInput input{.config = encode_source_table(found.table),
                      .partitions = 1,
                      .sample = std::move(found.sample),
                      .schema = capture.has_events ? event_schema(found.table) : source_schema(found.table)};
  if (!capture.has_events) input.key = found.table.key_names();
  RS_RETURN_IF_ERROR(check_given_key(request.end.settings, input.key));
  if (capture.rows_for == RowsFor::kTables) input.key.clear();  // The description has it.
  return input;
}
}  // namespace rs::postgres
