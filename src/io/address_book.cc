#include "io/address_book.h"

#include <algorithm>

#include "base/check.h"

namespace rs::io {
std::vector<Endpoint> AddressBook::find(const Endpoint& to) {
  if (!to.is_name()) return {to};
  if (const auto known = addresses_.find(to); known != addresses_.end()) return known->second;
  resolver_.look_up(to);
  return {};
}

void AddressBook::failed(const Endpoint& to, const Endpoint& address) {
  RS_CHECK(!address.is_name(), "only numeric addresses are dialled");
  const auto known = addresses_.find(to);
  if (known == addresses_.end()) return;
  std::ranges::stable_partition(known->second, [&](const Endpoint& each) { return each != address; });
  resolver_.look_up(to);
}

std::vector<Resolved> AddressBook::take() {
  std::vector<Resolved> results = resolver_.take();
  for (const Resolved& result : results) {
    if (!result.addresses.ok()) continue;
    RS_CHECK(!result.addresses->empty(), "a name without addresses is an error");
    // New addresses come first. The others keep their order, in which those that failed are last.
    std::vector<Endpoint>& known = addresses_[result.name];
    std::erase_if(known, [&](const Endpoint& each) { return std::ranges::count(*result.addresses, each) == 0; });
    std::vector<Endpoint> added = *result.addresses;
    std::erase_if(added, [&](const Endpoint& each) { return std::ranges::count(known, each) > 0; });
    known.insert(known.begin(), added.begin(), added.end());
  }
  return results;
}
}  // namespace rs::io
