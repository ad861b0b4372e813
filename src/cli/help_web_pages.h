// The pages about the web page and HTTPS; help.cc finds and prints them.
#pragma once
#include "cli/help_pages.h"

namespace rs {
inline constexpr HelpPage kUiPage = {"ui", "show the cluster and its jobs in a browser",
                                     R"(rainstorm ui [--print]

Opens the page that every node serves, and prints its link. The link logs you in
with your own rights. It works once, within ten minutes. Without it, the page
asks for a token (see rainstorm help machines).

  --print        only print the link
  --node NODE    the node that serves the page: a name, or HOST:PORT of its API
  --cluster DIR  the cluster directory

The browser is $BROWSER, or xdg-open if there is a display. A node without a TCP
address for its API opens a port on 127.0.0.1 for the page.

  rainstorm dev cluster 3 --detach && rainstorm ui
  RAINSTORM_TOKEN=$(cat alice.token) rainstorm ui --node m1.example.com:7080
)"};

inline constexpr HelpPage kHttpsPage = {
    "https", "certificates for curl, browsers and Prometheus",
    R"help(Every TCP address of a node's API accepts HTTPS with TLS 1.3. Plain HTTP works
only over loopback. These options belong to node init, node join and node run:

  --api ADDRESSES    one or more HOST:PORT, separated by commas; '*:7080' means
                     all addresses, and 0.0.0.0:7080 all IPv4 addresses
  --tls-cert FILE    a PEM certificate, followed by its intermediates
  --tls-key FILE     its PEM private key, without a passphrase
  --tls-names NAMES  further host names or addresses for the node's own
                     certificate, separated by commas

SIGHUP reloads the files and these three tls settings. If they are unusable, the
node keeps its certificate and `rainstorm status` reports the reason.

Without --tls-cert, each node issues and renews its own certificate. Clients
trust all of them through one file, ca.pem in the cluster directory. It changes
when the cluster's key is replaced.

  curl --cacert ~/.local/state/rainstorm-cluster/ca.pem \
    -H "Authorization: Bearer $(cat alice.token)" https://m1:7080/api/v1/jobs

The rainstorm commands need no certificate: they check the node with the token.
)help"};
}  // namespace rs
