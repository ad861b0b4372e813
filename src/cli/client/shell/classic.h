// The classic names of the shell, as the commands that they stand for.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rs {
// {"list_mem"} is {"node", "ls"}. Of any other word: the words as they are.
std::vector<std::string> modern_words(const std::vector<std::string>& words);

// Of `multiappend FILE NODE LOCAL ...`, all nodes and then all files, or pairs of both, whose words behind the name
// these are. kUsage. `is_node`: whether a node has such a name.
StatusOr<std::vector<std::string>> modern_multiappend(const std::vector<std::string>& words,
                                                      const std::function<bool(const std::string&)>& is_node);

// Of `RainStorm STAGES TASKS OP ARGS ...`, whose words behind the name these are: {"submit", "--classic", ...}. kUsage
// names the word that is wrong; kNotYet: autoscale.
StatusOr<std::vector<std::string>> modern_rainstorm(const std::vector<std::string>& words);

std::vector<std::string_view> classic_names();
// What a classic name, or an action without its command, is short for: "rainstorm node watch"; empty: nothing.
std::string whole_command(const std::string& word);
}  // namespace rs
