// Reads lines from the terminal with editing, history and completion (by libedit). The prompt and the line are drawn
// on standard error. It belongs to the main thread.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace rs::io {
struct Completion {
  std::string insert;                // goes in at the cursor
  std::vector<std::string> choices;  // are listed if there is nothing to insert
};

struct LineEditorOptions {
  std::string prompt;
  std::string history_path;  // If it is empty or cannot be written, the history ends with the editor.
  std::function<Completion(const std::string& before_cursor)> complete;
  // If `is_complete` is set, further lines are read after this prompt until it accepts their text. The history,
  // `complete` and the caller see them as one line that has line feeds.
  std::string continuation_prompt = {};
  std::function<bool(const std::string& text)> is_complete = nullptr;
};

// Returns a line without its end, an empty line after Ctrl-C, and nullopt at the end of the input.
using ReadLine = std::function<std::optional<std::string>()>;

// Returns null if the machine has no UTF-8 locale, because the editor would then drop letters outside ASCII.
ReadLine open_line_editor(LineEditorOptions options);
}  // namespace rs::io
