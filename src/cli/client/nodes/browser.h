// `rainstorm ui`: opens the web page of a node in the user's browser.
#pragma once
#include <string>

#include "cli/client/api_client.h"

namespace rs {
// Opens an http:// or https:// address with start_browser(). Returns false if there is no browser. Any thread.
bool open_browser(const std::string& url, const Console& console);

StatusOr<int> run_ui(const ClientCommand& command, const Console& console, ApiClient* client);
}  // namespace rs
