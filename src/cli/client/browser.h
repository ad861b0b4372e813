// `rainstorm ui`: opens the web page of a node in the user's browser.
#pragma once
#include <string>

#include "cli/client/api_client.h"

namespace rs {
// Starts $BROWSER, or xdg-open if there is a display. Returns false if there is no browser. Other users can read the
// arguments of a process, so the browser gets a private file that redirects to `url`. Any thread.
bool open_browser(const std::string& url, const Console& console);

StatusOr<int> run_ui(const ClientCommand& command, const Console& console, ApiClient* client);
}  // namespace rs
