// For tests: an HttpCaller that records its calls, and hears what the test puts into `heard`.
#pragma once
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/http_caller.h"

namespace rs::io {
class FakeHttp final : public HttpCaller {
 public:
  struct Called {
    HttpCallId id;
    std::string to;
    HttpCall call;
  };
  HttpCallId call(const Endpoint& to, HttpCall call, HttpForm) override {
    calls.push_back({HttpCallId(calls.size() + 1), to.text(), std::move(call)});
    return calls.back().id;
  }
  void hang_up(HttpCallId id) override { hung_up.insert(id); }
  std::vector<HttpHeard> take() override { return std::exchange(heard, {}); }

  std::vector<Called> calls;
  std::set<HttpCallId> hung_up;
  std::vector<HttpHeard> heard;
};
}  // namespace rs::io
