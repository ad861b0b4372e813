// What a person is told of a program that ended badly.
#pragma once
#include <string>

#include "engine/graph.h"
#include "io/child.h"

namespace rs {
constexpr int64_t kHungMinutes = 10;  // Without --batch-timeout, a program that uses no CPU time for so long is killed.

// Returns the name of the GNU tool if `program` runs one in place of a verb, and an empty string otherwise.
std::string gnu_tool_of(const ProgramSpec& program);

std::string left_unread(const ProgramSpec& program);  // a note, of one that ended well
bool ended_well(const ProgramSpec& program, const io::ChildExit& exit);
std::string how_it_ended(const io::ChildExit& exit);
std::string too_much_output(uint64_t most_bytes);
std::string last_words_of(io::Child& child);  // The caller shows them; the child no longer does.
Status program_failed(const ProgramSpec& program, const std::string& how, const std::string& last_words,
                      const std::string& where, bool on_cluster = false);
Status program_not_started(const ProgramSpec& program, const Status& why);

// The command, for messages. The values of `env` are quoted, so that without_variable_values() finds their ends.
std::string command_text(const ProgramSpec& program);
}  // namespace rs
