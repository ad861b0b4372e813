#include "engine/program/program_error.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"

namespace rs {
namespace {
constexpr char kNotGnu[] = " (not the GNU version, which this stage needs)";

// Between quotes, as names are; what has quotes of its own stands between backticks, as words of a job do.
std::string quoted(const std::string& stage) {
  const char quote = stage.find('"') == std::string::npos ? '"' : '`';
  return absl::StrCat("stage ", std::string(1, quote), stage, std::string(1, quote));
}

std::string gnu_advice(const std::string& tool) {
  RS_CHECK(!tool.empty(), "the stage runs a GNU tool");
  const std::string package = tool == "grep" || tool == "sed" ? tool : "coreutils";
  return absl::StrCat("install GNU ", tool, " (the package ", package, ") and put it first in PATH");
}

std::string failure_advice(const ProgramSpec& program, const std::string& how, const std::string& last_words) {
  if (program.spills && absl::StrContains(last_words, "No space left"))
    return "free some disk space or point --temp-dir at a directory on a larger disk";
  const std::string tool = gnu_tool_of(program);
  return !tool.empty() && absl::StrContains(how, kNotGnu) ? gnu_advice(tool) : "fix the program";
}

std::string start_advice(const ProgramSpec& program, const Status& why) {
  if (const std::string tool = gnu_tool_of(program); !tool.empty() && absl::IsNotFound(why)) return gnu_advice(tool);
  if (!program.meant.empty()) return program.meant;
  if (absl::IsPermissionDenied(why))
    return "make the file executable with chmod +x; a script also needs a first line such as #!/usr/bin/env python3";
  if (absl::StrContains(program.argv[0], "/"))
    return "check the path, and for a script, the interpreter in its #! line";
  return "check the name and PATH; for a program in the current directory, write ./" + program.argv[0];
}
}  // namespace

// The planner sets LC_ALL for exactly those programs that stand in for a verb.
std::string gnu_tool_of(const ProgramSpec& program) {
  RS_CHECK(!program.argv.empty(), "a program has a name");
  const std::string& name = program.argv[0];
  const bool stands_in = !program.env.empty() && program.env[0].starts_with("LC_ALL=");
  return stands_in && (name == "grep" || name == "sed" || name == "sort" || name == "cut") ? name : "";
}

std::string left_unread(const ProgramSpec& program) { return quoted(program.stage) + " left part of its input unread"; }

bool ended_well(const ProgramSpec& program, const io::ChildExit& exit) {
  return !exit.exceeded && exit.signal == 0 &&
         std::count(program.ok_exits.begin(), program.ok_exits.end(), exit.code) > 0;
}

std::string how_it_ended(const io::ChildExit& exit) {
  if (exit.exceeded == io::ChildLimit::kMemory) return "killed: it used more memory than --program-memory allows";
  if (exit.exceeded == io::ChildLimit::kProcesses)
    return "killed: it started more processes than --program-processes allows";
  if (exit.exceeded) return absl::StrCat("killed: it did nothing for ", kHungMinutes, " minutes (see --batch-timeout)");
  return exit.signal ? absl::StrCat("signal ", exit.signal)
                     : absl::StrCat("exit ", exit.code, exit.not_gnu ? kNotGnu : "");
}

std::string too_much_output(uint64_t most_bytes) {
  return absl::StrCat("it wrote more than ", most_bytes >> 20, " MiB for one batch (see --program-memory)");
}

std::string last_words_of(io::Child& child) {
  return std::string(absl::StripTrailingAsciiWhitespace(child.stderr_tail()));
}

std::string command_text(const ProgramSpec& program) {
  return absl::StrJoin(program.argv, " ", [&](std::string* out, const std::string& word) {
    out->append(program.argv[0] == "env" && absl::StrContains(word, "=") ? quote_word(word) : word);
  });
}

Status program_failed(const ProgramSpec& program, const std::string& how, const std::string& last_words,
                      const std::string& where, bool on_cluster) {
  ErrorDetails details = {{"where", where}, {"program", absl::StrCat(command_text(program), "  ", how)}};
  if (!last_words.empty()) details.emplace_back("stderr", last_words);
  details.emplace_back("next", failure_advice(program, how, last_words));
  // On a cluster the leader decides whether the job stops.
  const char* const consequence = on_cluster ? "" : "; stopping the job";
  return make_error(ErrorId::kProgramFailed, absl::StrCat(quoted(program.stage), " failed", consequence), details);
}

Status program_not_started(const ProgramSpec& program, const Status& why) {
  return make_error(ErrorId::kProgramStart,
                    absl::StrCat(quoted(program.stage), " could not be started: ", why.message()),
                    {{"program", command_text(program)}, {"next", start_advice(program, why)}});
}
}  // namespace rs
