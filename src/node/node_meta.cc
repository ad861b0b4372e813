#include "node/node_meta.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "control/leadership.h"
#include "hydfs/authority.h"
#include "io/durable_file.h"

namespace rs {
namespace {
constexpr int64_t kGraceNs = 10 * kSecond;  // Nodes of a cluster do not start in one moment.
constexpr int64_t kFirstSurveysNs = 50 * kMillisecond, kLaterSurveysNs = kSecond;
constexpr io::LinkLimits kLink{.first_ns = 100'000'000, .longest_ns = 2'000'000'000};
constexpr char kRetiredFile[] = "/retired";
}  // namespace

NodeMeta::NodeMeta(const NodeMetaOptions& options, const Deps& deps)
    : options_(options),
      deps_(deps),
      store_folder_(options.folder + "/meta"),
      opened_ns_(deps.clock->now_ns()),
      retired_(deps.directory->stat(store_folder_ + kRetiredFile).ok()),
      server_(deps.network, nullptr),
      survey_({deps.network, deps.clock, deps.random}) {
  server_.offer = [this] {
    io::MetaOffer own = offer();
    own.hosts &= !chosen_ || chosen_ == options_.self;
    return io::encode(own);
  };
}

StatusOr<std::unique_ptr<NodeMeta>> NodeMeta::open(const NodeMetaOptions& options, const Deps& deps) {
  RS_CHECK(options.wake && options.node != Uuid() && !options.cluster.empty(), "a meta belongs to a node of a cluster");
  std::unique_ptr<NodeMeta> meta(new NodeMeta(options, deps));
  if (!options.etcd.members.empty()) {
    RS_ASSIGN_OR_RETURN(etcd, EtcdAccess::open(options.etcd, {*deps.clock, *deps.directory, options.wake}));
    meta->etcd_ = std::move(etcd);
  }
  const bool has_store = !meta->retired_ && deps.directory->stat(meta->store_folder_ + "/journal").ok();
  if (!meta->etcd_ && (options.host ? options.host == options.self : has_store)) RS_RETURN_IF_ERROR(meta->open_store());
  StatusOr<std::unique_ptr<io::MetaCopy>> copy = io::MetaCopy::open(
      options.folder, {deps.directory, deps.runner, io::real_disk_gauge(options.folder), options.wake});
  if (!copy.ok()) return copy.status();
  meta->copy_ = *std::move(copy);
  if (meta->host_) meta->start_store();
  meta->guard_.emplace(
      io::MetaUser{options.node, options.name, hydfs::kGroupPrefix, {std::string(kLeaderKey)}, options.unknown_to},
      io::MetaGuard::Deps{meta->copy_.get(), deps.clock, deps.random, options.wake});
  // No two clients of a store have the same name.
  const std::array<Uuid, 2> names = {options.node, derived_uuid("jobs/" + uuid_text(options.node))};
  for (size_t i = 0; i < names.size(); ++i)
    meta->clients_[i] = std::make_unique<io::MetaClient>(io::MetaClientOptions{.client = names[i]},
                                                         meta->guard_->client_line(), deps.clock, deps.random);
  return meta;
}

void NodeMeta::use_etcd() {
  RS_CHECK(etcd_ && !uses_etcd_ && !chosen_, "a node has one line to its etcd");
  uses_etcd_ = true;
  guard_->use(etcd_->line(options_.cluster), "etcd at " + absl::StrJoin(where().at, ","));
}

void NodeMeta::set_addresses(std::vector<io::Endpoint> seeds, std::optional<io::Endpoint> host) {
  RS_CHECK(seeds.empty() == options_.seeds.empty() && host.has_value() == options_.host.has_value(),
           "addresses change, but the settings do not");
  options_.seeds = std::move(seeds);
  options_.host = std::move(host);
  search_ns_ = 0;
}

Status NodeMeta::open_store() {
  RS_CHECK(!journal_ && !etcd_, "an embedded store is opened once");
  RS_RETURN_IF_ERROR(make_durably(store_folder_, deps_.directory));
  StatusOr<io::MetaJournal::Recovered> recovered =
      io::MetaJournal::recover({.folder = store_folder_, .space = io::real_disk_gauge(store_folder_)}, deps_.directory);
  if (!recovered.ok()) return recovered.status();
  journal_ = std::move(recovered->journal);
  journal_->wake = options_.wake;
  host_ = std::make_unique<io::MetaHost>(std::move(recovered->table), journal_.get(), deps_.runner, deps_.clock);
  return Ok();
}

void NodeMeta::start_store() {
  RS_CHECK(journal_ && host_, "a store is opened before it serves");
  deps_.runner->start(journal_.get(), "meta");
  server_.serve_from(host_.get());
}

bool NodeMeta::handle(const io::NetEvent& event) {
  if (!survey_.handle(event)) return (remote_ && remote_->handle(event)) || server_.handle(event);
  search_ns_ = 0;
  return true;
}

int64_t NodeMeta::step(const membership::MemberView& view) {
  if (deps_.clock->now_ns() >= search_ns_) search(view);
  int64_t next_ns = search_ns_;
  for (const auto& client : clients_) next_ns = std::min(next_ns, client->step());
  if (host_) next_ns = std::min(next_ns, host_->step());
  server_.pump();
  return next_ns;
}

// ------------------------------------------------------------------------------------------------ finding the store

io::MetaOffer NodeMeta::offer() const {
  using Founder = io::MetaOffer::Founder;
  io::MetaOffer offer{.node = options_.node, .uses = guard_->accepted(), .hosts = host_ && !retired_};
  if (!etcd_ && !options_.host)
    offer.founder =
        options_.seeds.empty() || options_.seeds[0] == options_.self ? Founder::kFirstSeed : Founder::kWilling;
  if (const auto own = io::identity_in(copy_->keys()); own && io::has_key_below(copy_->keys(), hydfs::kGroupPrefix))
    offer.expects = own->id;
  offer.has_files = offer.expects != Uuid() || !options_.unknown_to({}).empty();
  offer.progress = io::progress_in(copy_->keys());
  offer.process = process_;
  if (!offer.hosts) return offer;
  offer.groups = static_cast<uint32_t>(host_->table().below(hydfs::kGroupPrefix).size());
  const std::optional<io::MetaEntry> entry = host_->table().find(io::kMetaIdKey);
  if (const auto identity = io::decode_meta_identity(entry ? entry->value : "")) {
    offer.store = identity->id;
    offer.era = identity->era;
  }
  return offer;
}

// A node asks all others while it has no embedded store. A host always does, to find other hosts. Seeds are also asked
// before any store is accepted, and while it knows no files: they may know that it is an old or a wrong one.
void NodeMeta::search(const membership::MemberView& view) {
  const int64_t now_ns = deps_.clock->now_ns();
  const bool settled = guard_->accepted() && chosen_ != options_.self;
  const bool elects = !etcd_ && !settled;
  std::set<io::Endpoint> nodes;
  if (elects || !settled || !io::has_key_below(copy_->keys(), hydfs::kGroupPrefix))
    nodes.insert(options_.seeds.begin(), options_.seeds.end());
  living_.clear();
  for (const membership::ListedMember& listed : view.members) {
    if (final(listed.member.standing.state)) continue;
    living_.insert({listed.member.name, uuid_text(listed.member.id.node)});
    if (elects) nodes.insert(listed.member.id.address);
  }
  nodes.erase(options_.self);
  const bool hurries = elects && !guard_->connected() && now_ns - opened_ns_ < kGraceNs;
  search_ns_ = std::min(survey_.step(nodes, hurries ? kFirstSurveysNs : kLaterSurveysNs), now_ns + kLaterSurveysNs / 5);
  io::MetaOfPeers expected;
  for (const auto& [at, other] : survey_.offers())
    expected = std::max(expected, io::MetaOfPeers{other.expects, other.progress});
  guard_->peers_expect(expected);
  if (elects) elect();
  if (etcd_) etcd_->reload();
  if (etcd_ && !uses_etcd_ && survey_.complete()) use_etcd();
  if (settled && host_ && !retired_) retired_ = replace_durably(store_folder_, kRetiredFile, "", deps_.directory).ok();
}

void NodeMeta::elect() {
  const std::optional<io::MetaIdentity> own = io::identity_in(copy_->keys());
  io::MetaElection election{.self = options_.self,
                            .seeds = options_.seeds,
                            .offers = survey_.offers(),
                            .current = chosen_,
                            .era = own ? own->era : uint16_t{0},
                            .majority_founds = deps_.clock->now_ns() - opened_ns_ >= kGraceNs,
                            .was_member = own.has_value()};
  for (auto& [at, other] : election.offers)
    if (other.process == process_) other.hosts = false;  // A seed may be this node under another address.
  election.offers[options_.self] = offer();
  const std::optional<io::Endpoint> host = options_.host ? options_.host : io::elect_meta_host(election);
  if (!host) return guard_->explain_absence(absence(election));
  if ((host == options_.self || !chosen_) && !survey_.complete()) return;  // Another node may know better.
  if (const Status chosen = choose(*host); !chosen.ok()) guard_->explain_absence(chosen);
}

Status NodeMeta::choose(const io::Endpoint& host) {
  RS_CHECK(!etcd_, "an etcd is configured, and never chosen");
  if (host == chosen_) return Ok();
  std::unique_ptr<io::MetaLine> line;
  if (host == options_.self) {
    if (!host_) {
      if (const Status opened = open_store(); !opened.ok())
        return make_error(ErrorId::kMetaAway,
                          absl::StrCat("could not open the meta store in ", store_folder_, ": ", opened.message()));
      start_store();
    }
    if (retired_) {
      RS_RETURN_IF_ERROR(deps_.directory->remove(store_folder_ + kRetiredFile));
      retired_ = false;
      RS_RETURN_IF_ERROR(deps_.directory->sync(store_folder_));
    }
    remote_ = nullptr;
    line = std::make_unique<io::LocalMetaLine>(host_.get());
  } else {
    auto remote = std::make_unique<io::RemoteMetaLine>(
        io::RemoteMetaLine::Deps{deps_.network, deps_.clock, deps_.random}, host, kLink);
    remote_ = remote.get();
    line = std::move(remote);
  }
  chosen_ = host;
  server_.serve_from(remote_ ? nullptr : host_.get());
  guard_->use(std::move(line), "embedded at " + host.text());
  return Ok();
}

Status NodeMeta::recover(const std::vector<std::string>& without) {
  if (!guard_->connected() && (etcd_ || options_.host))
    return make_error(ErrorId::kMetaAway, report_of(guard_->health()).message,
                      {{"next", "start the meta store first; an empty one will do"}});
  for (const std::string& name : without)
    if (living_.contains(name))
      return make_error(ErrorId::kMetaRecover, name + " is alive",
                        {{"next", "list only nodes that are permanently lost"}});
  if (!guard_->connected() && !survey_.complete())
    return make_error(ErrorId::kMetaRecover, "this node is still looking for the meta store", {{"next", "try again"}});
  const Uuid expected = offer().expects;
  for (const auto& [at, other] : survey_.offers())
    if (!guard_->accepted() && other.uses && expected != Uuid() && other.expects == expected)
      return make_error(ErrorId::kMetaRecover,
                        absl::StrCat("the node at ", at.text(), " is still using the cluster's meta store"),
                        {{"next", "run `rainstorm status` to see why this node is not using it"}});
  RS_RETURN_IF_ERROR(guard_->recover(without));
  return guard_->connected() ? Ok() : choose(options_.self);
}

// ------------------------------------------------------------------------------------------------ for people

Status NodeMeta::absence(const io::MetaElection& election) const {
  for (const auto& [at, other] : election.offers) {
    if (!other.has_files && !other.uses) continue;
    const std::string id = other.expects == Uuid() ? "" : " " + uuid_text(other.expects);
    return make_error(ErrorId::kMetaAway, "no reachable node hosts the cluster's meta store" + id,
                      {{"next",
                        "start the node that hosts it, or set meta.etcd if it is in etcd; if it is lost, run "
                        "`rainstorm node recover-meta`"}});
  }
  std::string silent;
  for (const io::Endpoint& seed : options_.seeds)
    if (!election.offers.contains(seed))
      absl::StrAppend(&silent, silent.empty() ? ": no response from " : ", ", seed.text());
  return make_error(ErrorId::kMetaAway, "the nodes have not agreed on a host for the meta store" + silent,
                    {{"next", "start the nodes listed in `join`, or set the same meta.host on all nodes"}});
}

MetaWhere NodeMeta::where() const {
  MetaWhere where{etcd_ ? "etcd" : "embedded", {}};
  for (const io::Endpoint& at : options_.etcd.members) where.at.push_back(at.text());
  if (chosen_) where.at.push_back(chosen_->text());
  return where;
}

std::string NodeMeta::warning() {
  if (journal_ && journal_->waits_for_room())
    return "the meta store is waiting for free space on this disk: " + store_folder_;
  const Status health = of_files().health();
  const bool judged = error_id(health) == ErrorId::kMetaRefused ||
                      (guard_->connected() && !guard_->accepted() && io::identity_in(copy_->keys()));
  if (!health.ok() && (judged || deps_.clock->now_ns() - opened_ns_ >= kGraceNs)) {
    std::string text(health.message());
    if (error_id(health))
      for (const auto& [name, detail] : report_of(health).details) absl::StrAppend(&text, "; ", name, ": ", detail);
    return text;
  }
  for (const auto& [at, other] : survey_.offers())
    if (chosen_ == options_.self && other.hosts && other.process != process_ && (other.groups > 0 || options_.host))
      return absl::StrCat("the nodes do not agree on one meta store: this node hosts ", uuid_text(offer().store),
                          ", and ", at.text(), " hosts ", uuid_text(other.store),
                          "; next: download the files of one store, then restart its nodes with empty directories");
  if (etcd_ && !etcd_->health().ok())
    return absl::StrCat("could not reload ", etcd_->health().message(), "; the former contents are still used");
  if (const Status copy = copy_->health(); !copy.ok())
    return absl::StrCat("could not save this node's copy of the meta store: ", copy.message());
  return "";
}

void NodeMeta::close() {
  copy_->close();
  if (!journal_) return;
  journal_->close();
  deps_.runner->wake(journal_.get());
}
}  // namespace rs
