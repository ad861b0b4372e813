#include "embedded/line_buffering.h"

#include <algorithm>

#include "base/check.h"
#include "format/text/regex.h"
#include "io/real/find_program.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/surroundings.h"
#include "plan/programs/beyond_line.h"

namespace rs {
namespace {
constexpr char kInteractive[] = "interactive";

// `awk` is a link to mawk on Debian and Ubuntu.
bool is_mawk(const std::string& path) { return io::follow_links(path).value_or(path).ends_with("/mawk"); }

bool mentions_record_separator(const std::vector<std::string>& awk) {
  constexpr size_t kMostScriptBytes = 1u << 20;
  const Regex name("(?:\\b|^-v)RS\\b", Regex::Prefer::kFirst);
  for (size_t i = 1; i < awk.size(); ++i) {
    if (name.matches(awk[i])) return true;
    if (!awk[i].starts_with("-f")) continue;
    const std::string path = awk[i] == "-f" && i + 1 < awk.size() ? awk[i + 1] : awk[i].substr(2);
    if (name.matches(io::read_whole(path, kMostScriptBytes, io::real_directory().get()).value_or(""))) return true;
  }
  return false;
}

// For programs that do their own buffering. mawk even waits for a full block of input, unless it is interactive; but
// then it ignores RS.
std::vector<std::string> with_buffering_option(std::vector<std::string> argv) {
  const StatusOr<io::ProgramFile> file = io::find_program(argv[0]);
  if (!file.ok()) return argv;
  const bool is_mawk_script = !file->interpreter.empty() && is_mawk(file->interpreter[0]);
  if (is_mawk_script) {
    argv[0] = file->path;
    argv.insert(argv.begin(), file->interpreter.begin(), file->interpreter.end());
  }
  if ((is_mawk_script || is_mawk(file->path)) && !mentions_record_separator(argv))
    argv.insert(argv.begin() + 1, {"-W", kInteractive});
  if (file->is_elf && file->path.ends_with("/rg")) argv.insert(argv.begin() + 1, "--line-buffered");
  // The jq of its own releases is linked statically, and so out of reach for stdbuf.
  if (file->is_elf && file->path.ends_with("/jq")) argv.insert(argv.begin() + 1, "--unbuffered");
  return argv;
}
}  // namespace

io::ChildSpec line_buffered(io::ChildSpec command) {
  std::vector<std::string>& argv = command.argv;
  RS_CHECK(!argv.empty(), "a stage has a name");
  const StatusOr<io::ProgramFile> file = io::find_program(argv[0]);
  if (!file.ok() || (!file->is_elf && file->interpreter.empty())) return command;  // stdbuf would hand it to a shell.
  // The awk of busybox is not the one in PATH.
  const std::vector<std::string> inner = file->path.ends_with("/busybox") ? argv : without_wrappers(argv);
  argv.resize(argv.size() - inner.size());
  for (std::string& word : with_buffering_option(inner)) argv.push_back(std::move(word));
  // These three are inherited, so they reach the commands of a script too.
  if (io::find_program("stdbuf").ok()) argv.insert(argv.begin(), {"stdbuf", "-oL", "--"});
  command.env.push_back("PYTHONUNBUFFERED=1");
  // PERL5OPT admits code only behind the name of a module; `use vars` alone does nothing.
  command.env.push_back("PERL5OPT=" + io::environment("PERL5OPT").value_or("") + " -Mvars;$|=1");
  return command;
}

bool garbles_nul_bytes(const io::ChildSpec& command, const io::ChildSpec& buffered) {
  return std::ranges::count(buffered.argv, kInteractive) > std::ranges::count(command.argv, kInteractive);
}
}  // namespace rs
