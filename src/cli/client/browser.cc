#include "cli/client/browser.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/fields.h"
#include "io/durable_file.h"
#include "io/real/processes.h"
#include "io/real/secret_file.h"
#include "node/client_machine.h"

namespace rs {
namespace {
// $BROWSER is a list of commands separated by colons. In each, %s stands for the address, which is otherwise appended.
std::vector<std::string> browser_commands(const Console& console) {
  const auto value = [&](const char* name) { return console.environment(name).value_or(""); };
  std::vector<std::string> commands = absl::StrSplit(value("BROWSER"), ':', absl::SkipWhitespace());
  if (commands.empty() && !(value("DISPLAY").empty() && value("WAYLAND_DISPLAY").empty())) commands = {"xdg-open"};
  return commands;
}

StatusOr<std::string> write_redirect(const std::string& url, const Console& console) {
  std::string folder = console.environment("XDG_RUNTIME_DIR").value_or("");
  if (!folder.starts_with('/')) folder = console.environment("HOME").value_or("~") + "/.cache";
  if (!folder.starts_with('/')) return absl::NotFoundError("the user has no private directory");
  RS_RETURN_IF_ERROR(make_durably(folder, local_directory()));
  const std::string link = absl::StrReplaceAll(url, {{"&", "&amp;"}, {"\"", "&quot;"}, {"<", "&lt;"}});
  const std::string path = folder + "/rainstorm-ui.html";
  RS_RETURN_IF_ERROR(io::replace_secret(
      path, absl::StrCat("<!doctype html>\n<title>RainStorm</title>\n<meta http-equiv=\"refresh\" content=\"0;url=",
                         link, "\">\n<a href=\"", link, "\">Open RainStorm</a>\n")));
  return path;
}

bool is_page_url(const std::string& url) {
  const auto printable = [](unsigned char c) { return c > ' ' && c < 0x7f; };
  return (url.starts_with("http://") || url.starts_with("https://")) && std::ranges::all_of(url, printable);
}
}  // namespace

bool open_browser(const std::string& url, const Console& console) {
  RS_CHECK(is_page_url(url), "a browser is given only the address of a page");
  const std::vector<std::string> commands = browser_commands(console);
  if (commands.empty()) return false;
  const StatusOr<std::string> file = write_redirect(url, console);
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

StatusOr<int> run_ui(const ClientCommand& command, const Console& console, ApiClient* client) {
  const bool opens = !command.print && !command.json && !browser_commands(console).empty();
  const StatusOr<std::string> text = client->ask("POST", opens ? "/api/v1/login-codes?local" : "/api/v1/login-codes");
  if (error_id(text.status()) == ErrorId::kApiPath)
    return make_error(ErrorId::kPeerVersion, client->node() + " runs a release without the web page",
                      {{"next", "upgrade that node, or choose another one with --node"}});
  RS_RETURN_IF_ERROR(text.status());
  const Json answer = read_json(*text);
  const std::string page = client->named_url().empty() ? text_in(answer, "url") : client->named_url();
  const std::string url = page + "#login=" + text_in(answer, "code");
  if (!is_page_url(url)) return make_error(ErrorId::kApiAnswer, "unexpected response from the node");
  console.out((command.json ? dumped({{"url", url}, {"node", client->node()}}) : url) + "\n");
  const bool opened = opens && open_browser(url, console);
  if (command.json || command.quiet || command.print) return 0;
  console.err(opened ? "Opening the page in your browser. If nothing appears, use the link above.\n"
                     : "Open this link in a browser. It logs you in once, within ten minutes.\n");
  if (url.starts_with("https://"))
    console.err("If the browser does not trust the certificate, see `rainstorm help https`.\n");
  return 0;
}
}  // namespace rs
