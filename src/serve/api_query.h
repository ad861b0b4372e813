// Answers one query for the API, in the form of an Inspection's output (api/inspection_service.h).
#pragma once
#include <string>
#include <string_view>

#include "pgwire/backend_start.h"
#include "serve/session.h"

namespace rs::serve {
// Sends the response for the statement, or returns why there is none. The start is not that of a session.
Status answer_api_query(const pgwire::BackendStart& start, std::string_view text, Database* database, Client* client);
std::string api_failure(const Status& error);
}  // namespace rs::serve
