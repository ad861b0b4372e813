#include "serve/node_query.h"

#include "base/error.h"
#include "io/real/key_sources.h"
#include "pgwire/gateway.h"
#include "pgwire/replies.h"

namespace rs::serve {
pgwire::BackendStart start_of_query(const InspectionOrder& order, const std::string& database) {
  using Kind = pgwire::BackendStart::Kind;
  return {.kind = order.form == InspectionOrder::Form::kGraph ? Kind::kGraph
                  : order.form == InspectionOrder::Form::kCsv ? Kind::kCsv
                  : order.rows > 0                            ? Kind::kTable
                                                              : Kind::kAllRows,
          .database = database,
          .job = database,
          .most_rows = order.rows,
          .may_change = order.may_change};
}

std::string query_message(std::string_view text) {
  std::string message;
  pgwire::Reply('Q', &message).text(text);
  return message;
}

Status query_node(const InspectionOrder& order, const storage::ViewPage& place, const std::string& key_file,
                  const std::function<bool(std::string_view bytes)>& take) {
  constexpr int64_t kSendMs = 5'000;
  RS_ASSIGN_OR_RETURN(port, io::parse_endpoint(place.port));
  RS_ASSIGN_OR_RETURN(node, pgwire::dial_gateway(port, io::keys_in_file(key_file), start_of_query(order, place.job)));
  std::string bytes;
  Status open = node.send(query_message(order.text), kSendMs);
  while (open.ok() && (bytes.empty() || bytes.starts_with('E'))) open = node.receive(&bytes, -1);
  if (bytes.empty() || bytes.starts_with('E')) return pgwire::error_in_fatal_reply(bytes);
  for (; take(bytes) && open.ok(); open = node.receive(&bytes, -1)) bytes.clear();
  return Ok();
}
}  // namespace rs::serve
