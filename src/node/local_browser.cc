#include "node/local_browser.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "io/durable_file.h"
#include "io/real/processes.h"
#include "io/real/secret_file.h"
#include "node/client_machine.h"

namespace rs {
namespace {
// $BROWSER is a list of commands separated by colons. In each, %s stands for the address, which is otherwise appended.
std::vector<std::string> browser_commands(const Environment& environment) {
  const auto value = [&](const char* name) { return environment(name).value_or(""); };
  std::vector<std::string> commands = absl::StrSplit(value("BROWSER"), ':', absl::SkipWhitespace());
  if (commands.empty() && !(value("DISPLAY").empty() && value("WAYLAND_DISPLAY").empty())) commands = {"xdg-open"};
  return commands;
}

StatusOr<std::string> write_redirect(const std::string& url, const Environment& environment) {
  std::string folder = environment("XDG_RUNTIME_DIR").value_or("");
  if (!folder.starts_with('/')) folder = environment("HOME").value_or("~") + "/.cache";
  if (!folder.starts_with('/')) return absl::NotFoundError("the user has no private directory");
  RS_RETURN_IF_ERROR(make_durably(folder, local_directory()));
  const std::string link = absl::StrReplaceAll(url, {{"&", "&amp;"}, {"\"", "&quot;"}, {"<", "&lt;"}});
  const std::string path = folder + "/rainstorm-ui.html";
  RS_RETURN_IF_ERROR(io::replace_secret(
      path, absl::StrCat("<!doctype html>\n<title>RainStorm</title>\n<meta http-equiv=\"refresh\" content=\"0;url=",
                         link, "\">\n<a href=\"", link, "\">Open RainStorm</a>\n")));
  return path;
}
}  // namespace

bool has_browser(const Environment& environment) { return !browser_commands(environment).empty(); }

bool start_browser(const std::string& url, const Environment& environment) {
  const std::vector<std::string> commands = browser_commands(environment);
  if (commands.empty()) return false;
  const StatusOr<std::string> file = write_redirect(url, environment);
  if (!file.ok()) return false;
  for (const std::string& command : commands) {
    std::vector<std::string> argv = absl::StrSplit(command, ' ', absl::SkipEmpty());
    int replaced = 0;
    for (std::string& word : argv) replaced += absl::StrReplaceAll({{"%s", *file}}, &word);
    if (replaced == 0) argv.push_back(*file);
    if (io::start_detached(argv, "/dev/null").ok()) return true;
  }
  return false;
}
}  // namespace rs
