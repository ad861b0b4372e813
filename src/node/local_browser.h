// The web browser of the user of this machine.
#pragma once
#include <string>

#include "node/cluster_folder.h"

namespace rs {
bool has_browser(const Environment& environment);

// Starts $BROWSER, or xdg-open if there is a display. Returns false if neither starts. Other users can read the
// arguments of a process, so the browser gets a private file that redirects to `url`. Any thread.
bool start_browser(const std::string& url, const Environment& environment);
}  // namespace rs
