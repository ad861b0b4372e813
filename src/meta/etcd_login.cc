#include "meta/etcd_login.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/time.h"
#include "meta/etcd.h"

namespace rs::io {
namespace {
// etcd hashes each password with bcrypt, so a node with a wrong one must not retry at the pace of other requests.
constexpr int64_t kLoginPauseNs = 2 * kSecond;
}  // namespace

EtcdLogin::EtcdLogin(std::string user, std::function<std::string()> password, HttpCaller* http, Clock* clock)
    : user_(std::move(user)), password_(std::move(password)), http_(*http), clock_(*clock) {
  RS_CHECK(!user_.empty() && password_, "a login needs a user and a password");
}

EtcdLogin::~EtcdLogin() {
  http_.hang_up(login_);
  for (const auto& [id, call] : calls_) http_.hang_up(call.sent);
}

HttpCallId EtcdLogin::call(const Endpoint& to, HttpCall call, HttpForm form) {
  last_ = last_.next();
  calls_.emplace(last_, Call{to, std::move(call), form, {}});
  if (clock_.now_ns() < retry_ns_) fail_waiting(to, refusal_);
  send_waiting();
  return last_;
}

void EtcdLogin::hang_up(HttpCallId id) {
  if (const auto call = calls_.extract(id)) http_.hang_up(call.mapped().sent);
  std::erase_if(heard_, [id](const HttpHeard& heard) { return heard.id == id; });
}

std::vector<HttpHeard> EtcdLogin::take() {
  for (HttpHeard& heard : http_.take()) heard.id == login_ ? hear_login(heard) : hear_call(std::move(heard));
  send_waiting();
  return std::exchange(heard_, {});
}

void EtcdLogin::send_waiting() {
  for (auto& [id, call] : calls_) {
    if (call.sent.value != 0) continue;
    if (token_) {
      HttpCall with_token = call.call;
      if (!token_->empty()) with_token.headers.emplace_back("Authorization", *token_);
      call.sent = http_.call(call.to, std::move(with_token), call.form);
      call.login = logins_;
    } else if (login_.value == 0) {
      const EtcdCall login = etcd_login_call(user_, password_());
      HttpCall post = call.call;  // For its time limit and headers.
      post.target = login.path;
      post.body = login.body;
      login_at_ = call.to;
      login_ = http_.call(login_at_, std::move(post), HttpForm::kWhole);
    }
  }
}

void EtcdLogin::hear_login(const HttpHeard& heard) {
  RS_CHECK(heard.last && !token_, "a login has one response, and is made only without a token");
  login_ = {};
  const StatusOr<std::string> token = heard.trouble.ok() ? etcd_token(heard.status, heard.body) : heard.trouble;
  if (token.ok()) {
    token_ = *token;
    ++logins_;
    return;
  }
  if (!absl::IsPermissionDenied(token.status())) return fail_waiting(login_at_, token.status());
  refusal_ = absl::PermissionDeniedError(absl::StrCat("login as ", user_, ": ", token.status().message()));
  retry_ns_ = clock_.now_ns() + kLoginPauseNs;
  fail_waiting(login_at_, refusal_);
}

void EtcdLogin::hear_call(HttpHeard heard) {
  const auto found = std::ranges::find(calls_, heard.id, [](const auto& each) { return each.second.sent; });
  RS_CHECK(found != calls_.end(), "nothing is heard of a call that has ended");
  Call& call = found->second;
  if (heard.trouble.ok() && heard.last && etcd_wants_login(heard.status, heard.body)) {
    if (call.login == logins_) token_.reset();
    if (!std::exchange(call.repeated, true)) {
      call.sent = {};
      return;
    }
  }
  heard.id = found->first;
  if (heard.last) calls_.erase(found);
  heard_.push_back(std::move(heard));
}

// Calls to other members keep waiting, and start a login of their own.
void EtcdLogin::fail_waiting(const Endpoint& at, const Status& why) {
  RS_CHECK(!why.ok(), "a call fails for a reason");
  std::erase_if(calls_, [&](const auto& each) {
    const bool fails = each.second.sent.value == 0 && each.second.to == at;
    if (fails) heard_.push_back({each.first, why, 0, {}, true});
    return fails;
  });
}
}  // namespace rs::io
