// Spells a CREATE or a DROP of a session as the job's script must get it. Pure.
#pragma once
#include <string>

#include "serve/command.h"
#include "serve/settings.h"

namespace rs::serve {
struct SessionChange {
  Command command;  // In a script, TEMPORARY has no effect and CREATE TABLE AS makes a view, so it is spelled that way.
  bool was_temporary = false;
  std::string text = {};  // That command with the session's dialect.
};

StatusOr<SessionChange> session_change(std::string text, const Settings& settings);  // Errors: those of only_command().
}  // namespace rs::serve
