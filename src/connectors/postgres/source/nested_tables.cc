#include "connectors/postgres/source/nested_tables.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "connectors/capture/partitions.h"
#include "connectors/capture/subscription.h"

namespace rs::postgres {
Status check_nested_tables(std::string_view config, std::span<const SourceAddress> sources,
                           const ExternalAccess& access) {
  RS_ASSIGN_OR_RETURN(end, decode_end(config));
  const auto is_followed = [](const SourceAddress& source) {
    return source.scheme == "postgres" && source.settings.contains("changes");
  };
  if (end.url.scheme != "postgres" || std::ranges::count_if(sources, is_followed) < 2) return Ok();
  RS_ASSIGN_OR_RETURN(whole, decode_source_table(end.config));
  if (!whole.is_partitioned) return Ok();
  std::vector<SourceInput> inputs;
  std::vector<TableState> states;
  for (const SourceAddress& source : sources) {
    if (!is_followed(source)) continue;
    RS_ASSIGN_OR_RETURN(url, parse_url(source.scheme, source.paths.at(0).text));
    if (url.user != end.url.user || url.host != end.url.host) continue;  // It has a publication of its own.
    Settings settings = source.settings;
    if (whole.has_types) settings[kWithTypes] = "";
    RS_ASSIGN_OR_RETURN(found, describe_source({.url = url, .settings = settings}, access));
    if (found.table.database != whole.database || found.table.capture.has_events != whole.capture.has_events ||
        found.table.capture.publication != whole.capture.publication)
      continue;
    inputs.push_back({std::move(found.table)});
    states.push_back(std::move(found.state));
  }
  return check_not_nested(inputs, states);
}
}  // namespace rs::postgres
