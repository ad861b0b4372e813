// Tells the short form of `where` (column, sign, value) from an expression. The short form is older and keeps its own
// rules: its value needs no quotes, so `day=2026-03-01` is a date and `city=Oslo` is a text.
#pragma once
#include <functional>
#include <string>
#include <string_view>

namespace rs::rows {
struct ConditionForm {
  bool is_expression = false;
  // Of the short form: its value, if that is a bare word that names a column. It is still a text, but deserves a note.
  std::string column_as_value = {};
};

// `condition` is what follows the verb, as typed; if all of it is one quoted word, pass that word's content.
// `is_column` receives a name such as user.id and is true only for a column that is known to exist.
// A condition that is neither form counts as an expression, so that its mistake is shown with a caret.
ConditionForm condition_form(std::string_view condition, const std::function<bool(std::string_view)>& is_column);

// For a caller that does not know the columns yet: true if the condition is an expression when every word is a column.
bool may_be_expression(std::string_view condition);
}  // namespace rs::rows
