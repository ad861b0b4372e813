// What Tab offers in `rainstorm shell`: commands, actions, options, nodes, local files and files of the cluster.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "cli/client/backend.h"
#include "cli/client/options.h"
#include "cli/console.h"

namespace rs {
std::vector<std::string_view> shell_commands();

// `line` is the text before the cursor. A cluster that does not answer within two seconds offers no files.
io::Completion complete_in_shell(const std::string& line, const ClientCommand& shell, const Console& console,
                                 const ClientBackend& backend);
}  // namespace rs
