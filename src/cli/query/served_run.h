// Runs a job that serves views, and starts it again for each change that a client makes to its script.
#pragma once

#include <optional>

#include "cli/cli.h"
#include "cli/options.h"
#include "embedded/run.h"

namespace rs {

// The script of a state, without the mark of a served one. It is empty if the state has no job yet.
StatusOr<std::string> script_of_state(const std::optional<std::string>& state, io::Directory* files);

// Returns the script of a state that began with the `given` one, and that statements have changed since. The command
// that started a server can therefore also resume it.
std::optional<std::string> edited_script_of_state(const std::string& state, std::string_view given,
                                                  io::Directory* files);

// It replaces invocation->run with the options of each start. REQUIRES: watch.serve is set.
StatusOr<RunReport> run_served_job(Invocation* invocation, const RunWatch& watch, const Console& console,
                                   const Backend& backend);

}  // namespace rs
