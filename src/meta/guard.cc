#include "meta/guard.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"

namespace rs::io {
namespace {
constexpr int64_t kGuardRetryNs = 200 * kMillisecond;
constexpr int64_t kGuardAnswerNs = 3 * kSecond;
constexpr int64_t kGuardForgetNs = 15 * kSecond;  // Clients have long given up by then.
constexpr int64_t kStalledDiskNs = kSecond;       // A disk that stands still must not cut its node off from the store.
constexpr int64_t kRecoveryOrderNs = 15 * kSecond, kFullDiskRetryNs = kSecond;
constexpr uint64_t kStoreRevisionMask = (uint64_t{1} << kMetaEraShift) - 1;
}  // namespace

class MetaGuard::ClientLine final : public MetaLine {
 public:
  ClientLine(MetaGuard* guard, size_t client) : guard_(*guard), client_(client) {}
  bool send(const MetaAsk& ask) override { return guard_.forward(client_, ask); }
  std::vector<MetaReply> take() override { return std::exchange(guard_.clients_[client_].replies, {}); }
  int64_t step() override { return guard_.step(); }
  Status health() override { return guard_.health(); }
  Revision saved() const override { return guard_.saved_; }

 private:
  MetaGuard& guard_;
  const size_t client_;
};

MetaGuard::MetaGuard(MetaUser user, Deps deps) : user_(std::move(user)), deps_(std::move(deps)) {
  RS_CHECK(deps_.wake && !user_.data_keys.empty(), "clients can be woken, and an empty store can be told");
}

std::unique_ptr<MetaLine> MetaGuard::client_line() {
  RS_CHECK(clients_.size() <= UINT8_MAX, "a counter names its client by one byte");
  clients_.emplace_back();
  return std::make_unique<ClientLine>(this, clients_.size() - 1);
}

void MetaGuard::use(std::unique_ptr<MetaLine> line, std::string where) {
  disconnect();
  line_ = std::move(line);
  where_ = std::move(where);
  watch_ns_ = INT64_MIN;
}

void MetaGuard::peers_expect(const MetaOfPeers& store) {
  if (std::exchange(of_peers_, store) != store) judged_ = false;
}

Status MetaGuard::recover(const std::vector<std::string>& without) {
  const MetaFacts now = facts();
  const StatusOr<std::set<Uuid>> nodes = find_nodes(now, without);
  RS_RETURN_IF_ERROR(order_recovery(now, {}).status());
  RS_RETURN_IF_ERROR(nodes.status());
  order_ = Order{now.fresh, *nodes, deps_.clock->now_ns() + kRecoveryOrderNs};
  judged_ = false;
  deps_.wake();
  return Ok();
}

Status MetaGuard::health() {
  if (!line_) return absent_;
  if (const Status line = line_->health(); !line.ok())
    return error_id(absent_) ? make_error(ErrorId::kMetaAway, std::string(line.message()), report_of(absent_).details)
                             : line;
  if (!connected_) return absl::UnavailableError(absl::StrCat("the meta store (", where_, ") has not responded yet"));
  if (deps_.clock->now_ns() < full_until_ns_)
    return absl::ResourceExhaustedError(absl::StrCat("the meta store (", where_, ") is full"));
  return verdict_.status;
}

// ------------------------------------------------------------------------------------------------ asking

MetaAskId MetaGuard::send(MetaQuestion question) {
  RS_CHECK(line_, "there is a store to ask");
  last_ask_ = last_ask_.next();
  return line_->send({last_ask_, std::move(question)}) ? last_ask_ : MetaAskId();
}

bool MetaGuard::forward(size_t client, const MetaAsk& ask) {
  if (!accepted_) return false;
  if (const auto* watch = std::get_if<MetaWatch>(&ask.question)) {
    RS_CHECK(clients_[client].watches.emplace(ask.id, watch->prefix).second, "a watch has a number of its own");
    show(client, {ask.id, true, true, at_, keys_below(store_, watch->prefix), {}});
    return true;
  }
  MetaQuestion question = ask.question;
  auto* transact = std::get_if<MetaTransact>(&question);
  const Forwarded forwarded{client, ask.id, transact != nullptr, at_, deps_.clock->now_ns(), std::nullopt};
  if (transact != nullptr) {
    stamp(client, &transact->transaction);
    if (const Status within = check_bounds(transact->transaction, MetaBounds::kWithSession); !within.ok()) {
      reply(client, MetaAnswer{ask.id, within, 0, {}});
      return true;
    }
  }
  const MetaAskId id = send(std::move(question));
  if (id.value != 0) forwarded_[id] = forwarded;
  return id.value != 0;
}

// The client's counter is up to date here: it has heard of its last transaction only after the watch had shown it.
void MetaGuard::stamp(size_t client, MetaTransaction* transaction) const {
  for (MetaCompare& compare : transaction->compares) {
    const bool can_hold = compare.modified.value == 0 || era_of(compare.modified) == era_of(shown_);
    compare.modified = Revision(can_hold ? compare.modified.value & kStoreRevisionMask : kStoreRevisionMask);
  }
  transaction->compares.push_back(key_unchanged(store_, kMetaIdKey));
  bool counts = false;
  for (const MetaWrite& write : transaction->writes) {
    RS_CHECK(write.lease.value == 0 || !user_.copies(write.key),
             "a recovery would bring this key back without a lease");
    counts |= user_.copies(write.key);
  }
  const MetaWriter writer(user_.node, static_cast<uint8_t>(client));
  if (counts) transaction->writes.push_back(write_counter(writer, version_in(store_)[writer] + 1, user_.name));
}

// While clients can't ask, the guard does: a line notices a dead store only by a question that gets no answer.
int64_t MetaGuard::ask() {
  const int64_t now_ns = deps_.clock->now_ns();
  if (watch_.value == 0 && now_ns >= watch_ns_) {
    watch_ = send(MetaWatch{"", {}});
    if (watch_.value != 0) deps_.wake();  // A store in this process has the answer at once.
  }
  if (watch_.value == 0) return now_ns + kGuardRetryNs;
  if (accepted_ || !connected_) return INT64_MAX;
  if (now_ns < ask_ns_) return ask_ns_;
  const bool writes = verdict_.write && check_bounds(*verdict_.write, MetaBounds::kOfCaller).ok();
  own_ask_ = writes ? send(MetaTransact{*verdict_.write, kMetaIdKey}) : send(MetaRead{kMetaIdKey});
  ask_ns_ = now_ns + (own_ask_.value == 0 ? kGuardRetryNs : kGuardAnswerNs);
  deps_.wake();
  return ask_ns_;
}

// ------------------------------------------------------------------------------------------------ hearing

int64_t MetaGuard::step() {
  if (!line_) return release_saved();
  const int64_t line_ns = line_->step();
  for (const MetaReply& heard : line_->take()) {
    if (const auto* answer = std::get_if<MetaAnswer>(&heard)) hear(*answer);
    if (const auto* seen = std::get_if<MetaSeen>(&heard); seen && seen->id == watch_) see(*seen);
    if (const auto* unseen = std::get_if<MetaUnseen>(&heard); unseen && unseen->id == watch_) disconnect();
  }
  if (connected_ && !judged_) judge();
  release_answers();
  return std::min({line_ns, ask(), release_saved()});
}

void MetaGuard::hear(const MetaAnswer& answer) {
  const int64_t now_ns = deps_.clock->now_ns();
  if (absl::IsResourceExhausted(answer.status)) full_until_ns_ = now_ns + kGuardAnswerNs;
  if (answer.id == own_ask_) {
    own_ask_ = {};
    // What the watch shows next brings a new verdict, and that is written at once. The watch may have been faster.
    const bool watched = answer.status.ok() && answer.number <= at_.value;
    if (verdict_.write) ask_ns_ = now_ns + (watched ? 0 : kGuardRetryNs);
    if (verdict_.write && absl::IsFailedPrecondition(answer.status)) ask_ns_ = now_ns + kGuardRetryNs / 10;
  }
  const auto found = forwarded_.find(answer.id);
  if (found == forwarded_.end()) return;
  Forwarded& asked = found->second;
  // The answer comes from an older store than the watch does, which has not noticed yet.
  if (asked.transacts && answer.status.ok() && answer.number <= asked.sent_at.value) return disconnect();
  asked.answer = answer;
  asked.answer->id = asked.id;
}

void MetaGuard::see(const MetaSeen& seen) {
  if (!seen.snapshot) return see_change(seen);
  partial_.insert(partial_.end(), seen.set.begin(), seen.set.end());
  if (!seen.last) return;
  suspend();
  store_.clear();
  for (const MetaEntry& entry : std::exchange(partial_, {})) store_[entry.key] = entry;
  at_ = seen.at;
  connected_ = true;
  judged_ = false;
}

void MetaGuard::see_change(const MetaSeen& change) {
  if (!connected_ || change.at <= at_) return;
  at_ = change.at;
  const Revision identity = key_unchanged(store_, kMetaIdKey).modified;
  std::vector<MetaWrite> writes;
  for (const MetaEntry& entry : change.set) {
    store_[entry.key] = entry;
    if (user_.copies(entry.key)) writes.push_back({entry.key, entry.value, {}});
  }
  for (const std::string& key : change.gone) {
    store_.erase(key);
    if (user_.copies(key)) writes.push_back({key, std::nullopt, {}});
  }
  if (key_unchanged(store_, kMetaIdKey).modified != identity) suspend();
  if (!accepted_) {
    judged_ = false;
    return;
  }
  deps_.copy->apply(writes);
  shown_ = in_era(era_of(shown_), at_);
  for (size_t client = 0; client < clients_.size(); ++client) {
    for (const auto& watch : clients_[client].watches) {
      MetaSeen part{watch.first, false, true, at_, change.set, change.gone};
      std::erase_if(part.set, [&](const MetaEntry& entry) { return !entry.key.starts_with(watch.second); });
      std::erase_if(part.gone, [&](const std::string& key) { return !key.starts_with(watch.second); });
      if (!part.set.empty() || !part.gone.empty()) show(client, std::move(part));
    }
  }
}

// ------------------------------------------------------------------------------------------------ judging

MetaFacts MetaGuard::facts() {
  const uint64_t high = deps_.random->next();
  return {user_,     store_,    deps_.copy->keys(),
          where_,    at_,       shown_,
          accepted_, of_peers_, random_uuid(high, deps_.random->next())};
}

void MetaGuard::judge() {
  RS_CHECK(connected_, "a store is judged by all its keys");
  judged_ = true;
  MetaFacts now = facts();
  const Status before = std::exchange(verdict_, judge_store(now)).status;
  if (verdict_.status.ok()) return accept();
  suspend();
  const std::optional<MetaIdentity> found = identity_in(store_);
  if (order_ && (deps_.clock->now_ns() > order_->until_ns || (found && found->recovery == order_->recovery)))
    order_.reset();
  if (order_) {
    now.fresh = order_->recovery;
    if (const auto ordered = order_recovery(now, order_->without); ordered.ok()) verdict_.write = *ordered;
  }
  if (verdict_.write && own_ask_.value == 0) ask_ns_ = INT64_MIN;
  const bool refused = error_id(verdict_.status) == ErrorId::kMetaRefused;
  if (before != verdict_.status && (refused || identity_in(now.copy)))
    log_event(refused ? LogLevel::kError : LogLevel::kWarn, "meta store not in use",
              {{"reason", report_of(verdict_.status).message}});
}

void MetaGuard::accept() {
  if (std::exchange(accepted_, true)) return;
  const std::optional<MetaIdentity> identity = identity_in(store_);
  RS_CHECK(identity && !identity->recovering, "an accepted store has an identity and is open");
  RS_CHECK(forwarded_.empty(), "no answer of an earlier store is taken for one of this store");
  order_.reset();
  deps_.copy->apply(user_.difference(deps_.copy->keys(), store_));
  shown_ = in_era(identity->era, at_);
  for (size_t client = 0; client < clients_.size(); ++client)
    for (const auto& [id, prefix] : clients_[client].watches)
      show(client, {id, true, true, at_, keys_below(store_, prefix), {}});
  log_event(LogLevel::kInfo, "meta store in use",
            {{"where", where_}, {"id", uuid_text(identity->id)}, {"era", identity->era}});
  deps_.wake();
}

// Clients find out later, by their sessions, what became of the questions under way.
void MetaGuard::suspend() {
  accepted_ = false;
  for (const auto& [id, asked] : std::exchange(forwarded_, {}))
    reply(asked.client, MetaAnswer{asked.id, absl::UnavailableError("the meta store is unavailable"), 0, {}});
}

void MetaGuard::disconnect() {
  suspend();
  connected_ = false;
  store_.clear();
  partial_.clear();
  watch_ = own_ask_ = {};
  watch_ns_ = deps_.clock->now_ns() + kGuardRetryNs;
}

// ------------------------------------------------------------------------------------------------ replying

void MetaGuard::show(size_t client, MetaSeen seen) {
  RS_CHECK(accepted_ && seen.at == at_, "clients see the present keys of an accepted store");
  seen.at = shown_;
  for (MetaEntry& entry : seen.set) entry.modified = in_era(era_of(shown_), entry.modified);
  hold(client, std::move(seen));
}

void MetaGuard::hold(size_t client, std::optional<MetaSeen> seen) {
  unsaved_.push_back({client, std::move(seen), shown_, deps_.copy->applied(), deps_.clock->now_ns() + kStalledDiskNs});
}

void MetaGuard::reply(size_t client, MetaReply reply) {
  RS_CHECK(client < clients_.size(), "a reply goes to a client");
  clients_[client].replies.push_back(std::move(reply));
  deps_.wake();
}

void MetaGuard::release_answers() {
  RS_CHECK(accepted_ || forwarded_.empty(), "only an accepted store answers clients");
  for (auto at = forwarded_.begin(); at != forwarded_.end();) {
    std::optional<MetaAnswer>& answer = at->second.answer;
    const bool wrote = answer && at->second.transacts && answer->status.ok();
    const Revision needs = wrote                     ? Revision(answer->number)
                           : answer && answer->entry ? answer->entry->modified
                                                     : Revision();
    if (answer && needs <= at_) {
      if (wrote) answer->number = in_era(era_of(shown_), needs).value;
      if (saved_ < shown_) hold(at->second.client, std::nullopt);
      if (answer->entry) answer->entry->modified = in_era(era_of(shown_), answer->entry->modified);
      reply(at->second.client, *std::move(answer));
    } else if (deps_.clock->now_ns() - at->second.sent_ns < kGuardForgetNs) {
      ++at;
      continue;
    } else if (answer) {
      return disconnect();  // The store answers, and the watch does not follow.
    }
    at = forwarded_.erase(at);
  }
}

int64_t MetaGuard::release_saved() {
  const int64_t now_ns = deps_.clock->now_ns();
  if (now_ns >= retry_copy_ns_) {
    retry_copy_ns_ = now_ns + kFullDiskRetryNs;
    deps_.copy->retry();
  }
  for (; !unsaved_.empty(); unsaved_.pop_front()) {
    Unsaved& first = unsaved_.front();
    const uint64_t durable = deps_.copy->durable();
    const bool saved = first.needs <= durable || broken(Variant::kMetaUsedUnsaved);
    if (!saved && now_ns >= first.until_ns) stalled_at_ = durable;
    if (!saved && stalled_at_ != durable && deps_.copy->health().ok()) return first.until_ns;
    saved_ = std::max(saved_, first.at);
    if (first.seen) reply(first.client, *std::move(first.seen));
    deps_.wake();
  }
  return INT64_MAX;
}
}  // namespace rs::io
