#include "connectors/capture/table_rows.h"

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/fetcher.h"
#include "connectors/capture/row_lines.h"
#include "connectors/capture/subscription.h"
#include "connectors/external/resolve.h"

namespace rs::postgres {
StatusOr<std::string> read_table_rows(const SourceAddress& source, const ExternalAccess& access, size_t most_bytes) {
  RS_CHECK(source.paths.size() == 1, "an external source has one URL");
  if (!source.connector().external->is_linked(access.libraries)) return not_linked(source.scheme);
  if (source.settings.contains("changes"))
    return make_error(ErrorId::kLookupTable, "`lookup` reads its table only once",
                      {{"next", "use `join` to follow the table, or remove changes="}});
  RS_ASSIGN_OR_RETURN(url, parse_url(source.scheme, source.paths[0].text));
  RS_ASSIGN_OR_RETURN(found, describe_source({.url = url, .settings = source.settings}, access));
  const std::unique_ptr<Snapshot> snapshot =
      source_library(url, access).read({url, access.connections, {{found.table}}});
  RS_RETURN_IF_ERROR(snapshot->open().status());
  RS_RETURN_IF_ERROR(snapshot->start_copy(found.table, {}));
  std::string lines;
  if (found.table.has_types) put_string(&lines, source_schema(found.table));
  Cells cells;
  while (lines.size() <= most_bytes) {
    RS_ASSIGN_OR_RETURN(copied, snapshot->next_row(&cells));
    if (copied == Copied::kNothing) continue;
    if (copied == Copied::kEnd) return lines;
    put_row_object(found.table, cells, &lines);
    lines.push_back('\n');
  }
  return make_error(ErrorId::kLookupTable, absl::StrCat(url.text(), " has more than ", most_bytes, " bytes of rows"),
                    {{"next", "use `join`, or select fewer rows and columns with query="}});
}
}  // namespace rs::postgres
