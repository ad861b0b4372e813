#include "node/machines/access_host.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variants.h"
#include "io/address.h"
#include "io/seal.h"

namespace rs {
namespace {
constexpr size_t kMostSeeds = 64;  // as in the configuration

bool lives(const membership::Member& member) { return !membership::final(member.standing.state); }
bool has_expired(const TokenInfo& token, int64_t wall_ns) {
  return token.expires_wall_ns != 0 && wall_ns >= token.expires_wall_ns;
}
}  // namespace

AccessHost::AccessHost(Options options, Deps deps)
    : options_(std::move(options)),
      deps_(std::move(deps)),
      credentials_{options_.ring},
      checks_(options_.self,
              {deps_.clock, deps_.random, deps_.network, [this] { return credentials_.ring.keys; },
               std::bind_front(&AccessHost::request, this), std::bind_front(&AccessHost::answer, this)}) {
  const StatusOr<std::string> bytes = deps_.read(options_.tokens_file);
  if (auto tokens = decode_tokens(bytes.value_or(""))) {
    credentials_.tokens = *std::move(tokens);
  } else if (!absl::IsNotFound(bytes.status())) {
    log_event(LogLevel::kError, "could not read tokens; all are rejected until another node sends them",
              {{"file", options_.tokens_file}});
  }
  read_peers();
  tokens_in_doubt_ = !peers_.empty() && !credentials_.tokens.empty();
  apply();
  see_members();
}

void AccessHost::read_peers() {
  const std::vector<std::string> lines = absl::StrSplit(deps_.read(options_.peers_file).value_or(""), '\n');
  for (const std::string& line : lines) {
    const std::pair<std::string, std::string> words = absl::StrSplit(line, ' ');
    const StatusOr<io::Endpoint> address = io::parse_endpoint(words.first);
    if (address.ok() && words.first != options_.self.address) peers_[*address] = words.second;
  }
  saved_peers_ = peers_;
}

void AccessHost::write_peers() {
  if (peers_ == saved_peers_) return;
  std::string text;
  for (const auto& [address, name] : peers_) absl::StrAppend(&text, address.text(), " ", name, "\n");
  if (deps_.write(options_.peers_file, text).ok()) saved_peers_ = peers_;  // Else it is tried again in a second.
}

void AccessHost::set_seeds(std::vector<io::Endpoint> seeds) {
  seeds_ = std::move(seeds);
  view_ = nullptr;  // The next step chooses again whom to check.
}

int64_t AccessHost::step() {
  if (deps_.clock.now_ns() >= read_key_ns_) {
    read_key_file();
    write_peers();
  }
  see_members();
  const auto agrees = [this](const auto& peer) { return is_current(peer.first); };
  if (tokens_in_doubt_ && (peers_.empty() || std::ranges::any_of(peers_, agrees))) {
    tokens_in_doubt_ = false;
    apply();
  }
  advance_key();
  return std::min(read_key_ns_, checks_.step());
}

// Somebody may have copied the key here, or another node of this folder has written it.
void AccessHost::read_key_file() {
  read_key_ns_ = deps_.clock.now_ns() + kSecond;
  const StatusOr<std::string> text = deps_.read(options_.key_file);
  const std::optional<io::KeyRing> ring = io::parse_key_ring(text.value_or(""));
  key_file_trouble_ = ring        ? ""
                      : text.ok() ? options_.key_file + " does not contain a key"
                                  : std::string(text.status().message());
  if (!ring || *ring == credentials_.ring) return;
  if (ring->step < credentials_.ring.step) {  // Tasks read the file too, so it is put right.
    log_event(LogLevel::kWarn, "key file contains an older key; restoring the newer one");
    key_file_trouble_ = std::string(deps_.write(options_.key_file, credentials_.ring.text()).message());
    return;
  }
  credentials_.ring = *ring;
  log_event(LogLevel::kInfo, "key file changed", {{"key", key().fingerprint}, {"step", ring->step}});
  apply();
}

// A change is on disk before it is used or confirmed, so a restart never takes a node back by a step.
Status AccessHost::save(const Credentials& newer) {
  if (newer == credentials_) return Ok();
  RS_CHECK(newer.ring >= credentials_.ring && newer.tokens.size() >= credentials_.tokens.size(),
           "credentials only move forward");
  for (const StoredToken& token : newer.tokens)
    if (token.info.revoked) revoked_.insert(token.verifier);
  Status saved =
      newer.tokens == credentials_.tokens ? Ok() : deps_.write(options_.tokens_file, encode_tokens(newer.tokens));
  if (saved.ok()) credentials_.tokens = newer.tokens;
  if (saved.ok() && newer.ring != credentials_.ring) {
    saved = deps_.write(options_.key_file, newer.ring.text());
    if (saved.ok()) {
      credentials_.ring = newer.ring;
      log_event(LogLevel::kInfo, newer.ring.replacing() ? "key is being replaced" : "key was replaced",
                {{"key", key().fingerprint}, {"step", newer.ring.step}});
    }
  }
  save_trouble_ = std::string(saved.message());
  apply();
  return saved.ok() ? saved
                    : make_error(ErrorId::kNodeFolder, "could not save the change: " + save_trouble_,
                                 {{"next", "repeat the command on another node, with --node"}});
}

void AccessHost::apply() {
  RS_CHECK(!credentials_.ring.keys.empty(), "a node always has a key");
  valid_.clear();
  for (const std::string& key : credentials_.ring.keys) valid_[token_verifier(machine_token(key))] = {"cluster key"};
  for (const StoredToken& token : credentials_.tokens)
    if (!tokens_in_doubt_ && !token.info.revoked && !revoked_.contains(token.verifier))
      valid_[token.verifier] = token.info;
  std::vector<std::string> verifiers;
  for (const auto& [verifier, info] : valid_) verifiers.push_back(verifier);
  deps_.use_keys(credentials_.ring.keys, std::move(verifiers));
  const std::string before = std::exchange(digest_, credentials_.digest());
  if (before == digest_) return;
  view_ = nullptr;  // Whom to check depends on the credentials.
  checks_.check_soon();
}

void AccessHost::see_members() {
  if (view_ == deps_.view()) return;
  view_ = deps_.view();
  const io::Endpoint& self = view_->self.id.address;
  members_.clear();
  for (const membership::ListedMember& listed : view_->members) {
    const membership::Member& member = listed.member;
    if (member.id.address != self && (lives(member) || !members_.contains(member.id.address)))
      members_[member.id.address] = member;
  }
  // On loopback there is no firewall and one clock, so members are checked only if there are credentials to send.
  const bool check_members = io::is_remote(self) || credentials_.ring.step > 0 || !credentials_.tokens.empty();
  std::map<io::Endpoint, PeerChecks::Target> targets;
  for (const io::Endpoint& seed : seeds_)
    if (seed != self && !seed.is_name() && view_->presence == membership::Presence::kJoining) targets[seed] = {};
  for (const auto& [address, member] : members_) {
    if ((check_members || wants_versions_) && member.standing.state != membership::State::kLeft)
      targets[address] = {member.name, lives(member) ? member.id.generation.value : 0};
    if (awaited_ && lives(member)) awaited_->insert(address);
    if (!check_members || !lives(member) || peers_[address] == member.name) continue;
    std::erase_if(peers_, [&name = member.name](const auto& peer) { return peer.second == name; });  // It has moved.
    peers_[address] = member.name;
  }
  write_peers();
  for (const auto& [address, name] : peers_)
    members_.try_emplace(address, membership::Member{.name = name, .standing = {membership::State::kLeft}});
  checks_.set_targets(targets);
}

// Credentials travel only in requests to living members. Nobody gets them by asking.
PeerMessage AccessHost::request(const PeerChecks::Target& to, const PeerChecks::Result& last) const {
  if (to.generation == 0 || (last.answer && last.answer->digest == digest_)) return {};
  return {.ring = credentials_.ring.text(), .tokens = encode_tokens(credentials_.tokens)};
}

PeerMessage AccessHost::answer(const PeerMessage& request) {
  const auto ring = io::parse_key_ring(request.ring);
  if (const auto tokens = decode_tokens(request.tokens); ring && tokens) {
    Credentials merged = credentials_;
    merged.merge({*ring, *tokens});
    for (StoredToken& token : merged.tokens) token.info.revoked |= revoked_.contains(token.verifier);
    save(merged).IgnoreError();  // The digest tells the sender, who tries again.
  }
  // A node that could not save a revocation must not vouch for its old tokens.
  const auto unsaved = [this](const StoredToken& token) {
    return !token.info.revoked && revoked_.contains(token.verifier);
  };
  PeerMessage answer{.digest = std::ranges::any_of(credentials_.tokens, unsaved) ? "" : digest_};
  if (request.candidate == 0) return answer;
  std::vector<std::string> seeds = {options_.self.address};
  answer.names = {options_.self.name};
  for (const auto& [address, member] : members_) {
    if (address.text() == request.from.address || member.standing.state == membership::State::kLeft) continue;
    if (lives(member)) answer.names.push_back(member.name);
    if (seeds.size() < kMostSeeds) seeds.push_back(address.text());
  }
  answer.settings = options_.settings;
  answer.settings.emplace_back("join", absl::StrJoin(seeds, ","));
  return answer;
}

bool AccessHost::is_current(const io::Endpoint& address) const {
  const std::optional<PeerMessage>& answer = checks_.result(address).answer;
  return answer && answer->digest == digest_;
}

Status AccessHost::replace_key(bool force) {
  see_members();
  if (view_->presence != membership::Presence::kIn)
    return make_error(ErrorId::kKeyNotReplaced, options_.self.name + " is not in the cluster",
                      {{"next", "choose another node with --node"}});
  std::set<io::Endpoint> living;
  std::vector<std::string> absent;
  for (const auto& [address, member] : members_) {
    if (lives(member)) living.insert(address);
    if (!lives(member)) absent.push_back(member.name);
  }
  if (!absent.empty() && !force)
    return make_error(ErrorId::kKeyNotReplaced,
                      "a new key would lock out the nodes that are down: " + absl::StrJoin(absent, ", "),
                      {{"next", "start them, or run `rainstorm key replace --force` to continue without them"}});
  if (!credentials_.ring.replacing())
    RS_RETURN_IF_ERROR(save({credentials_.ring.next(&deps_.random), credentials_.tokens}));
  std::erase_if(peers_, [&](const auto& peer) { return !living.contains(peer.first); });
  awaited_ = std::move(living);
  advance_key();
  return Ok();
}

// The next step is taken only when all have this one, so no node dials with a key that another one refuses.
void AccessHost::advance_key() {
  while (awaited_ && credentials_.ring.replacing()) {
    const bool confirmed = std::ranges::all_of(*awaited_, std::bind_front(&AccessHost::is_current, this));
    if (!confirmed && !broken(Variant::kKeyStepsUnconfirmed)) return;
    if (!save({credentials_.ring.next(&deps_.random), credentials_.tokens}).ok()) break;
  }
  awaited_.reset();
}

KeyInfo AccessHost::key() { return {key_fingerprint(credentials_.ring.keys[0]), credentials_.ring.replacing()}; }

std::optional<TokenInfo> AccessHost::authenticate(std::string_view token) {
  if (!io::is_secret(token)) return std::nullopt;
  const std::string given = token_verifier(token);
  for (const auto& [verifier, info] : valid_)
    if (io::same_secret(verifier, given) && !has_expired(info, deps_.clock.wall_ns())) return info;
  return std::nullopt;
}

std::vector<TokenInfo> AccessHost::tokens() {
  std::vector<TokenInfo> list;
  for (const StoredToken& token : credentials_.tokens) list.push_back(token.info);
  for (TokenInfo& token : list) token.expired = has_expired(token, deps_.clock.wall_ns());
  std::ranges::stable_sort(list, {}, &TokenInfo::created_wall_ns);
  return list;
}

StatusOr<std::string> AccessHost::create_token(const TokenInfo& wanted, int64_t lifetime_ns) {
  RS_CHECK(!wanted.revoked && (!wanted.read_only || wanted.append_to.empty()), "a token has one kind of access");
  const std::string& name = wanted.name;
  if (!membership::valid_name(name))
    return make_error(ErrorId::kApiRequest, "invalid token name: use 1-64 of A-Z a-z 0-9 . _ : -");
  for (const StoredToken& token : credentials_.tokens)
    if (token.info.name == name && !token.info.revoked && !has_expired(token.info, deps_.clock.wall_ns()))
      return make_error(ErrorId::kTokenExists, "token " + name + " already exists",
                        {{"next", "choose another name, or run `rainstorm token revoke " + name + "` first"}});
  if (credentials_.tokens.size() >= kMostTokens)
    return make_error(ErrorId::kTokenExists, absl::StrCat("a cluster can create at most ", kMostTokens, " tokens"));
  const std::string token = io::new_secret(&deps_.random);
  Credentials newer = credentials_;
  const int64_t now_ns = deps_.clock.wall_ns();
  TokenInfo info{name,  wanted.read_only, now_ns, false, wanted.append_to, wanted.expires_wall_ns,
                 false, wanted.views_of};
  if (lifetime_ns > 0 && !has_expired(info, now_ns + lifetime_ns)) info.expires_wall_ns = now_ns + lifetime_ns;
  newer.merge({.tokens = {{token_verifier(token), info}}});
  RS_RETURN_IF_ERROR(save(newer));
  RS_CHECK(tokens_in_doubt_ || valid_.contains(token_verifier(token)), "a new token works at once on this node");
  const std::string access = wanted.read_only           ? "read-only"
                             : !wanted.views_of.empty() ? "views:" + wanted.views_of
                             : wanted.append_to.empty() ? "full"
                                                        : "append:";
  log_event(LogLevel::kInfo, "token created", {{"name", name}, {"access", access + wanted.append_to}});
  return token;
}

// Two nodes may each have created a token of this name. All of them are revoked.
Status AccessHost::revoke_token(const std::string& name) {
  if (std::ranges::count(tokens(), name, &TokenInfo::name) == 0)
    return make_error(ErrorId::kNoSuchToken, "unknown token " + name,
                      {{"next", "run `rainstorm token ls` to list the tokens"}});
  Credentials newer = credentials_;
  for (StoredToken& token : newer.tokens) token.info.revoked |= token.info.name == name;
  log_event(LogLevel::kInfo, "token revoked", {{"name", name}});
  return save(newer);
}

std::vector<MachineInfo> AccessHost::machines() {
  if (!std::exchange(wants_versions_, true)) view_ = nullptr;
  see_members();
  std::vector<MachineInfo> list = {{options_.self.name, options_.self.api, options_.self.version, true, true}};
  for (const auto& [address, member] : members_) {
    const std::optional<PeerMessage>& answer = checks_.result(address).answer;
    list.push_back({member.name, answer ? answer->from.api : "", answer ? answer->from.version : "", lives(member),
                    is_current(address)});
  }
  std::ranges::sort(list, {}, &MachineInfo::name);
  return list;
}

std::vector<std::string> AccessHost::warnings() const {
  std::vector<std::string> lines = checks_.warnings();
  if (credentials_.ring.replacing())
    lines.push_back("the key is being replaced, and the old one still works; run `rainstorm key replace` to finish");
  if (tokens_in_doubt_) lines.push_back("tokens are refused until another node confirms that none was revoked");
  if (!key_file_trouble_.empty()) lines.push_back("the key file cannot be used: " + key_file_trouble_);
  if (!save_trouble_.empty()) lines.push_back("could not save a change to the key or the tokens: " + save_trouble_);
  return lines;
}
}  // namespace rs
