#include "cli/client/nodes/browser.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "cli/client/fields.h"
#include "node/local_browser.h"

namespace rs {
namespace {
bool is_page_url(const std::string& url) {
  const auto printable = [](unsigned char c) { return c > ' ' && c < 0x7f; };
  return (url.starts_with("http://") || url.starts_with("https://")) && std::ranges::all_of(url, printable);
}
}  // namespace

bool open_browser(const std::string& url, const Console& console) {
  RS_CHECK(is_page_url(url), "a browser is given only the address of a page");
  return start_browser(url, console.environment);
}

StatusOr<int> run_ui(const ClientCommand& command, const Console& console, ApiClient* client) {
  const bool opens = !command.print && !command.json && has_browser(console.environment);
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
