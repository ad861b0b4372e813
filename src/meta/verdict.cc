#include "meta/verdict.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"

namespace rs::io {
namespace {
constexpr char kBringItBack[] =
    "make the original store available (check meta.etcd and meta.host); if it is lost, start an empty one and run "
    "`rainstorm node recover-meta`";
constexpr char kStartAnew[] = "stop this node, move its directory aside and restart it; it will receive new replicas";

MetaTransaction write_identity(const MetaFacts& facts, const MetaIdentity& identity) {
  return {{key_unchanged(facts.store, kMetaIdKey)}, {{kMetaIdKey, encode(identity), {}}}};
}

MetaTransaction write_own_key(const MetaFacts& facts, const MetaWrite& write) {
  RS_CHECK(facts.store.contains(kMetaIdKey), "a store gets its identity before anything else");
  return {{key_unchanged(facts.store, kMetaIdKey), key_unchanged(facts.store, write.key)}, {write}};
}

uint16_t next_era(const MetaFacts& facts) {
  uint16_t era = era_of(facts.shown);
  for (const MetaKeys* keys : {&facts.store, &facts.copy})
    if (const auto identity = identity_in(*keys)) era = std::max(era, identity->era);
  return static_cast<uint16_t>(era + 1);
}

MetaTransaction begin_recovery(const MetaFacts& facts, const std::set<Uuid>& without) {
  const std::optional<MetaIdentity> own = identity_in(facts.copy);
  RS_CHECK(own && !own->recovering, "a copy is made only of a store that was in use");
  return write_identity(facts, {own->id, next_era(facts), facts.fresh, true, without});
}

MetaVerdict preparing(const MetaFacts& facts, MetaTransaction write) {
  return {make_error(ErrorId::kMetaAway,
                     absl::StrCat("the meta store (", facts.where, ") has not registered this node yet")),
          std::move(write)};
}

Status being_recovered(const MetaFacts& facts, const std::string& how, const ErrorDetails& details = {}) {
  return make_error(ErrorId::kMetaAway,
                    absl::StrCat("the meta store (", facts.where, ") has lost changes and is being recovered: ", how),
                    details);
}

MetaVerdict refuse_store(const MetaFacts& facts, const std::string& expected, const std::string& next) {
  const std::optional<MetaIdentity> identity = identity_in(facts.store);
  const bool has_files = has_key_below(facts.store, facts.user.data_keys);
  std::string found = has_files ? "a store without an identity" : "an empty store";
  if (identity) found = absl::StrCat(has_files ? "store " : "the empty store ", uuid_text(identity->id));
  return {make_error(ErrorId::kMetaRefused,
                     absl::StrCat(facts.user.name, " rejects the meta store (", facts.where, "): expected ", expected,
                                  ", found ", found),
                     {{"next", next}}),
          std::nullopt};
}

std::vector<MetaReport> reports_below(const MetaKeys& keys, std::string_view prefix) {
  std::vector<MetaReport> reports;
  for (const MetaEntry& entry : keys_below(keys, prefix))
    if (std::optional<MetaReport> report = decode_meta_report(entry.value)) reports.push_back(*std::move(report));
  return reports;
}

// True if a recovery has dropped changes that this node has seen. Counters can't tell: they have risen again since.
bool was_left_behind(const MetaFacts& facts, const MetaIdentity& own) {
  const std::vector<MetaReport> bases = reports_below(facts.store, kMetaBaseKeys);
  return std::any_of(bases.begin(), bases.end(), [&](const MetaReport& base) {
    return base.era > own.era && !covers(base.version, version_in(facts.copy));
  });
}

// Every node that may have used the store. One whose name is unknown or ambiguous is called by its UUID.
std::map<Uuid, std::string> roster_of(const MetaFacts& facts) {
  std::map<Uuid, std::string> nodes = nodes_in(facts.copy);
  nodes.merge(nodes_in(facts.store));
  std::multiset<std::string> names;
  for (const auto& [node, name] : nodes) names.insert(name);
  for (const MetaReport& report : reports_below(facts.store, kMetaReportKeys)) {
    nodes.try_emplace(report.node);
    for (const auto& [writer, count] : report.version) nodes.try_emplace(writer.first);
  }
  for (auto& [node, name] : nodes)
    if (name.empty() || names.count(name) != 1) name = uuid_text(node);
  return nodes;
}

// The next part of making the store equal to this node's copy; the last part opens it. Each part rewrites the identity,
// so several nodes may try at once.
MetaTransaction refill(const MetaFacts& facts, const MetaIdentity& found, MetaReport base) {
  RS_CHECK(found.recovering && base.era < found.era, "a store is refilled while it is closed, for a new era");
  MetaKeys wanted = facts.copy;
  base.era = found.era;
  const std::string base_key = absl::StrCat(kMetaBaseKeys, found.era);
  wanted[base_key] = {base_key, encode(base), {}};
  wanted[kMetaIdKey] = facts.store.at(kMetaIdKey);
  for (const Uuid& node : found.without) {
    const MetaWrite given_up = write_counter({node, 0}, base.version[{node, 0}], "");
    wanted[given_up.key] = {given_up.key, *given_up.value, {}};
  }
  MetaTransaction part = write_identity(facts, found);
  size_t bytes = 0;
  for (MetaWrite& write : facts.user.difference(facts.store, wanted)) {
    if (part.writes.size() + 1 == kMaxMetaOperations || bytes > kMaxMetaTransactionBytes / 2) return part;
    bytes += write.key.size() + (write.value ? write.value->size() : 0);
    part.writes.push_back(std::move(write));
  }
  part.writes.front().value = encode(MetaIdentity{found.id, found.era, found.recovery, false, {}});
  return part;
}

// `own` is the identity of the node's copy, if that is a copy of this store.
MetaVerdict join_recovery(const MetaFacts& facts, const MetaIdentity& found, const std::optional<MetaIdentity>& own) {
  RS_CHECK(found.recovering && (!own || own->id == found.id), "only a copy of the same store is reported");
  MetaReport mine{found.recovery, facts.user.node, 0, {}};
  if (own) mine = {found.recovery, facts.user.node, own->era, version_in(facts.copy)};
  std::vector<MetaReport> reports = reports_below(facts.store, kMetaReportKeys);
  std::erase_if(reports, [&](const MetaReport& report) { return report.recovery != found.recovery; });
  if (std::find(reports.begin(), reports.end(), mine) == reports.end())
    return {being_recovered(facts, "this node is reporting its copy"),
            write_own_key(facts, {kMetaReportKeys + uuid_text(mine.node), encode(mine), {}})};

  const std::map<Uuid, std::string> roster = roster_of(facts);
  std::set<std::string> missing;
  for (const auto& [node, name] : roster)
    if (!found.without.contains(node)) missing.insert(name);
  for (const auto& [node, name] : nodes_in(facts.copy))
    if (name.empty()) missing.erase(roster.at(node));
  for (const MetaReport& report : reports) missing.erase(roster.at(report.node));
  if (!missing.empty() && !broken(Variant::kMetaRecoversEarly))
    return {
        being_recovered(facts, "waiting for " + absl::StrJoin(missing, ", "),
                        {{"next", absl::StrCat("start these nodes; if they are permanently lost, run `rainstorm node "
                                               "recover-meta ",
                                               absl::StrJoin(missing, " "), "`")}}),
        std::nullopt};

  const auto ahead_of = [&](const MetaReport& one) {
    std::set<std::string> names;
    for (const MetaReport& other : reports)
      if (other.era > one.era || !covers(one.version, other.version)) names.insert(roster.at(other.node));
    return names;
  };
  if (own && ahead_of(mine).empty())
    return {being_recovered(facts, "this node is restoring it"), refill(facts, found, mine)};
  for (const MetaReport& report : reports)
    if (ahead_of(report).empty())
      return {being_recovered(facts, roster.at(report.node) + " is restoring it"), std::nullopt};
  return {
      being_recovered(
          facts,
          absl::StrCat("no node has all changes; ", facts.user.name, " lacks some that are known to ",
                       absl::StrJoin(ahead_of(mine), ", ")),
          {{"next",
            "stop the nodes whose changes can be discarded, and pass their names to `rainstorm node recover-meta`"}}),
      std::nullopt};
}

// The node's copy is of this store. nullopt: nothing is missing from it.
std::optional<MetaVerdict> judge_age(const MetaFacts& facts, const MetaIdentity& found, const MetaIdentity& own) {
  RS_CHECK(found.id == own.id, "counters of different stores can't be compared");
  if (found.recovering && found.era > own.era) return join_recovery(facts, found, own);
  if (was_left_behind(facts, own))
    return refuse_store(facts, "changes that were dropped when the store was recovered without this node", kStartAnew);
  const bool older = found.era < own.era || (found.era == own.era && found != own) ||
                     in_era(found.era, facts.at) < facts.shown ||
                     !covers(version_in(facts.store), version_in(facts.copy));
  if (!older || broken(Variant::kMetaOlderStore)) return std::nullopt;
  return MetaVerdict{
      being_recovered(facts, absl::StrCat("store ", uuid_text(own.id), " is older than this node's copy")),
      begin_recovery(facts, {})};
}
}  // namespace

bool MetaUser::copies(std::string_view key) const {
  return !key.starts_with("session/") && !key.starts_with(kMetaReportKeys) &&
         std::none_of(leased.begin(), leased.end(), [&](const std::string& prefix) { return key.starts_with(prefix); });
}

std::vector<MetaWrite> MetaUser::difference(const MetaKeys& from, const MetaKeys& to) const {
  std::vector<MetaWrite> writes;
  for (const auto& [key, entry] : from)
    if (copies(key) && !to.contains(key)) writes.push_back({key, std::nullopt, {}});
  for (const auto& [key, entry] : to) {
    const auto old = from.find(key);
    if (copies(key) && (old == from.end() || old->second.value != entry.value))
      writes.push_back({key, entry.value, {}});
  }
  return writes;
}

MetaVerdict judge_store(const MetaFacts& facts) {
  const MetaUser& user = facts.user;
  RS_CHECK(user.unknown_to && facts.fresh != Uuid(), "the node's disk can be asked, and a new store named");
  const std::optional<MetaIdentity> found = identity_in(facts.store), own = identity_in(facts.copy);
  if (!found && facts.store.contains(kMetaIdKey))
    return refuse_store(facts, "an identity that this version can read", "run the same version as the other nodes");
  const bool same = found && own && found->id == own->id;
  const bool trusts = broken(same ? Variant::kMetaOlderStore : Variant::kMetaAnyStore);
  Uuid expected = has_key_below(facts.store, user.data_keys) ? Uuid() : facts.of_peers.id;
  if (own && has_key_below(facts.copy, user.data_keys)) expected = own->id;
  if (expected != Uuid() && (!found || found->id != expected) && !trusts)
    return refuse_store(facts, "store " + uuid_text(expected), kBringItBack);
  if (same) {
    if (std::optional<MetaVerdict> verdict = judge_age(facts, *found, *own)) return *std::move(verdict);
  } else if (found && found->recovering) {
    return join_recovery(facts, *found, std::nullopt);
  }
  if (const std::string unknown = facts.in_use || trusts ? "" : user.unknown_to(facts.store); !unknown.empty())
    return refuse_store(
        facts, "a store that records " + unknown,
        absl::StrCat("make the original store available (check meta.etcd and meta.host); if this is that store, ",
                     kStartAnew));
  if (!found) return preparing(facts, write_identity(facts, {.id = facts.fresh}));
  if (!facts.in_use && found->id == facts.of_peers.id && progress_in(facts.store) < facts.of_peers.progress)
    return {make_error(ErrorId::kMetaAway,
                       absl::StrCat("the meta store (", facts.where, ") lacks changes that another node has seen")),
            std::nullopt};
  // A running node without files changes to this store. Its clients must not see revisions fall.
  if (!same && facts.shown.value != 0 && found->era <= era_of(facts.shown))
    return preparing(facts, write_identity(facts, {found->id, next_era(facts), found->recovery, false, {}}));
  const std::map<Uuid, std::string> nodes = nodes_in(facts.store);
  if (nodes.contains(user.node) && !nodes.at(user.node).empty()) return {};
  // The return of a node that was given up counts as a change: the next recovery must wait for it again.
  const uint64_t count = nodes.contains(user.node) ? version_in(facts.store)[{user.node, 0}] + 1 : 0;
  return preparing(facts, write_own_key(facts, write_counter({user.node, 0}, count, user.name)));
}

StatusOr<std::set<Uuid>> find_nodes(const MetaFacts& facts, const std::vector<std::string>& names) {
  const std::map<Uuid, std::string> roster = roster_of(facts);
  std::set<Uuid> nodes;
  for (const std::string& name : names) {
    const auto found = std::find_if(roster.begin(), roster.end(), [&](const auto& node) {
      return node.second == name || uuid_text(node.first) == name;
    });
    if (found == roster.end())
      return make_error(ErrorId::kMetaRecover, "unknown or ambiguous node " + name,
                        {{"next",
                          "run the command without node names; `rainstorm status` then lists the nodes that recovery "
                          "is waiting for"}});
    nodes.insert(found->first);
  }
  return nodes;
}

StatusOr<MetaTransaction> order_recovery(const MetaFacts& facts, std::set<Uuid> without) {
  const std::optional<MetaIdentity> found = identity_in(facts.store), own = identity_in(facts.copy);
  if (facts.in_use)
    return make_error(ErrorId::kMetaRecover, absl::StrCat("the meta store (", facts.where, ") needs no recovery"));
  if (!own || !has_key_below(facts.copy, facts.user.data_keys))
    return make_error(ErrorId::kMetaRecover, facts.user.name + " has no meta store copy that contains file metadata",
                      {{"next", "choose another node with --node"}});
  const bool same = found && found->id == own->id;
  if (same && was_left_behind(facts, *own))
    return make_error(ErrorId::kMetaRecover, "the meta store was recovered without " + facts.user.name,
                      {{"next", kStartAnew}});
  if (!same && has_key_below(facts.store, facts.user.data_keys))
    return make_error(ErrorId::kMetaRecover,
                      absl::StrCat("the meta store (", facts.where, ") contains metadata of other files"),
                      {{"next", "point the nodes at an empty store"}});
  if (same) without.insert(found->without.begin(), found->without.end());
  return begin_recovery(facts, without);
}
}  // namespace rs::io
