#include "node/seeds.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "io/address.h"

namespace rs {
namespace {
constexpr int64_t kMissingSeedLookupNs = 2 * kSecond, kLivingSeedLookupNs = 30 * kSecond;
constexpr char kPeerRule[] = "either all nodes use loopback, or all use TLS with the same IP version";

std::string seed_hosts_text(const std::vector<io::Endpoint>& addresses) {
  return absl::StrJoin(addresses, ",", [](std::string* out, const io::Endpoint& each) { *out += each.host; });
}

bool has_living_member(const std::vector<io::Endpoint>& addresses, const membership::MemberView& view) {
  return std::ranges::any_of(view.members, [&](const membership::ListedMember& listed) {
    return listed.member.standing.state == membership::State::kAlive && listed.member.id != view.self.id &&
           std::ranges::count(addresses, listed.member.id.address) > 0;
  });
}
}  // namespace

Seeds::Seeds(Options options, io::Resolver* resolver, io::Clock* clock)
    : options_(std::move(options)), resolver_(*resolver), clock_(*clock) {
  RS_CHECK(!options_.self.is_name() && options_.self.port != 0, "the node listens already");
  watch_names();
}

void Seeds::request(std::vector<io::Endpoint> seeds) {
  requested_ = std::move(seeds);
  watch_names();
}

void Seeds::watch_names() {
  std::vector<io::Endpoint> wanted = options_.join;
  wanted.insert(wanted.end(), requested_.begin(), requested_.end());
  if (options_.meta_host) wanted.push_back(*options_.meta_host);
  std::erase_if(names_, [&](const auto& each) { return std::ranges::count(wanted, each.first) == 0; });
  for (const io::Endpoint& at : wanted)
    if (at.is_name() && names_.try_emplace(at, Name{.asked_ns = clock_.now_ns()}).second) resolver_.look_up(at);
}

bool Seeds::step(const membership::MemberView& view) {
  bool changed = false;
  for (const io::Resolved& result : resolver_.take()) changed |= record(result);
  if (names_.empty() || clock_.now_ns() < check_ns_) return changed;
  const int64_t now_ns = clock_.now_ns();
  check_ns_ = now_ns + kMissingSeedLookupNs / 4;
  for (auto& [at, name] : names_) {
    const bool reached = name.addresses == std::vector{options_.self} || has_living_member(name.addresses, view);
    if (now_ns - name.asked_ns < (reached ? kLivingSeedLookupNs : kMissingSeedLookupNs)) continue;
    name.asked_ns = now_ns;
    resolver_.look_up(at);
  }
  return changed;
}

// A failed lookup keeps the former addresses, so an outage of the DNS changes nothing.
bool Seeds::record(const io::Resolved& result) {
  const auto found = names_.find(result.name);
  if (found == names_.end()) return false;  // A later `node join` has named other seeds.
  Name& name = found->second;
  const StatusOr<std::vector<io::Endpoint>> addresses = usable(result);
  if (!addresses.ok() && name.outcome != addresses.status())
    log_event(LogLevel::kWarn, "name not resolved",
              {{"name", result.name.host}, {"reason", std::string(addresses.status().message())}});
  name.outcome = addresses.status();
  if (!addresses.ok() || *addresses == name.addresses) return false;
  name.addresses = *addresses;
  log_event(LogLevel::kInfo, "name resolved", {{"name", result.name.host}, {"addresses", seed_hosts_text(*addresses)}});
  return true;
}

StatusOr<std::vector<io::Endpoint>> Seeds::usable(const io::Resolved& result) const {
  const io::Endpoint& self = options_.self;
  if (result.name.port == self.port && result.name.host == options_.self_name) return std::vector{self};
  RS_RETURN_IF_ERROR(result.addresses.status());
  std::vector<io::Endpoint> addresses = *result.addresses;
  RS_CHECK(!addresses.empty(), "a name without addresses is an error");
  // Debian's /etc/hosts maps the machine's own name to 127.0.1.1.
  const std::string label = result.name.host.substr(0, result.name.host.find('.'));
  const bool is_own = result.name.port == self.port && absl::EqualsIgnoreCase(label, options_.machine_name);
  if (is_own && io::is_remote(self) && std::ranges::none_of(addresses, io::is_remote)) return std::vector{self};
  std::erase_if(addresses, [&](const io::Endpoint& each) { return !can_be_peers(each, self); });
  if (!addresses.empty()) return addresses;
  return absl::FailedPreconditionError(
      absl::StrCat(result.name.host, " resolves to ", seed_hosts_text(*result.addresses),
                   ", which is incompatible with listen ", self.text(), ": ", kPeerRule));
}

bool Seeds::has_first_results() const {
  return std::ranges::all_of(names_, [](const auto& each) { return each.second.outcome.has_value(); });
}

std::vector<io::Endpoint> Seeds::addresses(const std::vector<io::Endpoint>& seeds) const {
  std::vector<io::Endpoint> all;
  for (const io::Endpoint& seed : seeds) {
    const auto name = names_.find(seed);
    const bool resolved = name != names_.end() && !name->second.addresses.empty();
    for (const io::Endpoint& address : resolved ? name->second.addresses : std::vector{seed})
      if (std::ranges::count(all, address) == 0) all.push_back(address);
  }
  RS_CHECK(all.empty() == seeds.empty(), "a node that has seeds never seems to have none");
  return all;
}

// The lowest address is the same choice on every node.
std::optional<io::Endpoint> Seeds::meta_host() const {
  if (!options_.meta_host) return std::nullopt;
  return addresses({*options_.meta_host}).front();
}

std::vector<std::string> Seeds::warnings() const {
  std::vector<std::string> lines;
  for (const auto& [at, name] : names_)
    if (name.outcome && !name.outcome->ok())
      lines.push_back(absl::StrCat(at == options_.meta_host ? "meta.host: " : "join: ", name.outcome->message()));
  return lines;
}

bool can_be_peers(const io::Endpoint& a, const io::Endpoint& b) {
  RS_CHECK(!a.is_name() && !b.is_name(), "names are resolved first");
  return a.kind == b.kind && io::is_remote(a) == io::is_remote(b);
}

StatusOr<io::Endpoint> choose_listen_address(const std::vector<io::Endpoint>& local,
                                             const std::vector<io::Endpoint>& peers) {
  RS_CHECK(!local.empty(), "a name without a local address is an error");
  std::vector<io::Endpoint> suitable = local;
  for (const io::Endpoint& peer : peers) {
    if (!peer.is_name()) std::erase_if(suitable, [&](const io::Endpoint& each) { return !can_be_peers(each, peer); });
    if (suitable.empty())
      return make_error(ErrorId::kNodeWide,
                        absl::StrCat("listen resolves to ", seed_hosts_text(local), ", which is incompatible with ",
                                     peer.text(), ": ", kPeerRule),
                        {{"next", "correct the name in /etc/hosts or the DNS, or give --listen an address"}});
  }
  return std::ranges::min(suitable, {}, [](const io::Endpoint& each) { return std::pair(!io::is_remote(each), each); });
}
}  // namespace rs
