// For tests: a resolver that answers from a table at the next take().
#pragma once
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/resolver.h"

namespace rs::io {
class TestResolver final : public Resolver {
 public:
  void look_up(const Endpoint& name) override { lookups += pending_.insert(name).second; }

  std::vector<Resolved> take() override {
    std::vector<Resolved> results;
    for (const Endpoint& name : std::exchange(pending_, {})) {
      std::vector<Endpoint> addresses;
      for (const std::string& host : hosts[name.host])
        addresses.push_back(parse_endpoint(with_default_port(host, name.port)).value());
      results.push_back({name, addresses});
      if (addresses.empty()) results.back().addresses = absl::UnavailableError("could not resolve " + name.host);
    }
    return results;
  }

  std::map<std::string, std::vector<std::string>> hosts;  // IPv6 addresses are in brackets.
  int lookups = 0;

 private:
  std::set<Endpoint> pending_;
};
}  // namespace rs::io
