// The side of an inspection that asks a backend for the answer to a query (serve/api_query.h).
#pragma once
#include <functional>
#include <string>
#include <string_view>

#include "api/inspection_service.h"
#include "pgwire/backend_start.h"
#include "storage/protocol.h"

namespace rs::serve {
pgwire::BackendStart start_of_query(const InspectionOrder& order, const std::string& database);
std::string query_message(std::string_view text);

// Asks the node that `place` names, and passes on its output until `take` returns false. An error means that there was
// none. It blocks.
Status query_node(const InspectionOrder& order, const storage::ViewPage& place, const std::string& key_file,
                  const std::function<bool(std::string_view bytes)>& take);
}  // namespace rs::serve
