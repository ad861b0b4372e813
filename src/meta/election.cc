#include "meta/election.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/bytes.h"
#include "base/check.h"

namespace rs::io {
namespace {
constexpr uint8_t kOfferFormat = 1;

// True if the store was recovered onto another node since, or if a twin of it is in use. Of two twins that are both in
// use a node keeps the one that it has, and else takes neither.
bool is_superseded(const MetaElection& election, const Endpoint& at) {
  const MetaOffer &offer = election.offers.at(at), &own = election.offers.at(election.self);
  RS_CHECK(offer.hosts, "only a store has an era");
  const bool known = at == election.self || at == election.current;
  if (!known && own.expects != Uuid() && offer.store == own.expects && offer.era < election.era) return true;
  return std::any_of(election.offers.begin(), election.offers.end(), [&](const auto& other) {
    const MetaOffer& twin = other.second;
    if (!twin.hosts || twin.store != offer.store || twin.process == offer.process) return false;
    return twin.era > offer.era || (twin.era == offer.era && twin.uses && !(offer.uses && at == election.current));
  });
}

bool may_found(const MetaElection& election) {
  const MetaOffer& own = election.offers.at(election.self);
  if (own.founder == MetaOffer::Founder::kNever) return false;
  for (const auto& [at, offer] : election.offers)
    if (offer.uses || offer.has_files || std::tie(offer.founder, offer.node) > std::tie(own.founder, own.node))
      return false;
  std::set<Endpoint> voters(election.seeds.begin(), election.seeds.end());
  voters.insert(election.self);
  size_t heard = 0;
  for (const Endpoint& voter : voters) heard += election.offers.count(voter);
  if (heard == voters.size()) return true;
  if (election.was_member) return false;
  return own.founder == MetaOffer::Founder::kFirstSeed || (election.majority_founds && 2 * heard > voters.size());
}
}  // namespace

std::optional<Endpoint> elect_meta_host(const MetaElection& election) {
  RS_CHECK(election.offers.contains(election.self), "a node takes part in its own election");
  const MetaOffer& own = election.offers.at(election.self);
  // Stores without files rank the same for everybody, so those that were founded apart become one.
  const auto rank = [&](const Endpoint& at) {
    const MetaOffer& offer = election.offers.at(at);
    const bool expected = own.expects != Uuid() && offer.store == own.expects;
    // Older versions have used the store of the first seed, and left no copy that names it.
    const bool as_before =
        own.expects == Uuid() && offer.groups > 0 && at == (election.seeds.empty() ? election.self : election.seeds[0]);
    return std::tuple(expected, expected && at == election.current, as_before, offer.groups, offer.founder, offer.node);
  };
  std::optional<Endpoint> best;
  for (const auto& [at, offer] : election.offers)
    if (offer.hosts && !is_superseded(election, at) && (!best || rank(at) > rank(*best))) best = at;
  if (!best && may_found(election)) return election.self;
  return best;
}

std::string encode(const MetaOffer& offer) {
  std::string out(1, static_cast<char>(kOfferFormat));
  for (const Uuid& id : {offer.node, offer.expects, offer.store}) put_uuid(&out, id);
  for (const bool flag : {offer.uses, offer.has_files, offer.hosts}) put_fixed<uint8_t>(&out, flag);
  put_fixed(&out, static_cast<uint8_t>(offer.founder));
  put_fixed(&out, offer.era);
  put_fixed(&out, offer.groups);
  put_fixed(&out, offer.progress);
  put_fixed(&out, offer.process);
  return out;
}

std::optional<MetaOffer> decode_meta_offer(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.fixed<uint8_t>() != kOfferFormat) return std::nullopt;
  MetaOffer offer;
  for (Uuid* id : {&offer.node, &offer.expects, &offer.store}) *id = take_uuid(&in);
  for (bool* flag : {&offer.uses, &offer.has_files, &offer.hosts}) *flag = in.fixed<uint8_t>() != 0;
  offer.founder = static_cast<MetaOffer::Founder>(in.fixed<uint8_t>());
  offer.era = in.fixed<uint16_t>();
  offer.groups = in.fixed<uint32_t>();
  offer.progress = in.fixed<uint64_t>();
  offer.process = in.fixed<uint64_t>();
  if (!in.ok() || !in.done() || offer.founder > MetaOffer::Founder::kFirstSeed) return std::nullopt;
  return offer;
}
}  // namespace rs::io
