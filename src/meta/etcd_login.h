// Adds etcd's password authentication to an HttpCaller. Belongs to one thread.
//
// Calls wait until the user is logged in, and then carry the token. etcd forgets a token when it expires or a member
// restarts, and rejects such a call without executing it. The call is then repeated once, after a new login. A failed
// login fails the calls that wait for it.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/clock.h"
#include "io/http_caller.h"

namespace rs::io {
class EtcdLogin final : public HttpCaller {
 public:
  // `http` and `clock` are borrowed, and nobody else may use `http`. `password` is called for each login.
  EtcdLogin(std::string user, std::function<std::string()> password, HttpCaller* http, Clock* clock);
  ~EtcdLogin() override;

  HttpCallId call(const Endpoint& to, HttpCall call, HttpForm form) override;
  void hang_up(HttpCallId id) override;
  std::vector<HttpHeard> take() override;

 private:
  struct Call {
    Endpoint to;
    HttpCall call;
    HttpForm form;
    HttpCallId sent;     // Its id in http_; 0 while it waits for a login.
    uint64_t login = 0;  // The number of the login whose token it carries.
    bool repeated = false;
  };
  void send_waiting();
  void hear_login(const HttpHeard& heard);
  void hear_call(HttpHeard heard);
  void fail_waiting(const Endpoint& at, const Status& why);

  const std::string user_;
  const std::function<std::string()> password_;
  HttpCaller& http_;
  Clock& clock_;
  std::optional<std::string> token_;  // Empty if etcd has authentication disabled.
  uint64_t logins_ = 0;
  HttpCallId login_;  // Of the login in progress, at login_at_.
  Endpoint login_at_;
  Status refusal_;  // Of the last login. Calls fail with it until retry_ns_.
  int64_t retry_ns_ = INT64_MIN;
  HttpCallId last_;
  std::map<HttpCallId, Call> calls_;
  std::vector<HttpHeard> heard_;
};
}  // namespace rs::io
