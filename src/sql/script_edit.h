// Applies CREATE, ALTER and DROP statements to the script of a job that serves views. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/update_history.h"

namespace rs::sql {

struct EditedScript {
  std::string text;
  History history = History::kAsk;  // From WITH DATA or WITH NO DATA.
  bool accepts_loss = false;        // A statement ends with ACCEPT LOSS.
  FormerNames former_names = {};
};

// The other statements keep their text, their dialect and their time to live. A new one has none but its own,
// and the dialect that an earlier one of `statements` has set.
//
// Three more statements can come first (docs/internals/design/updates.md#pending-views). After `PREPARE VIEWS a, b`,
// the others only add pending copies of what they would make of those views. After `COMMIT PREPARED`, the same
// statements take effect, and get the rows of those copies. `ROLLBACK PREPARED` drops the copies. Errors: kQuery,
// kNoView, kUpdateRefused.
StatusOr<EditedScript> edit_script(std::string_view script, std::string_view statements);

// The parts of a script that a catalog shows, and those that its queries depend on. They are empty if it is malformed.
struct ScriptParts {
  struct Relation {
    bool is_materialized = false, is_table = false;
    std::string query = {};  // Of a view.
  };
  std::map<std::string, Relation> relations;  // By their names in lower case.
  std::string macros, settings;               // Statements.
};
ScriptParts parts_of_script(const std::string& script);

}  // namespace rs::sql
