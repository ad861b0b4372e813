// Calls over HTTP that nobody waits for: the client of a loop. One thread of its own moves the bytes.
//
// Bounds. Each call has a connection of its own, and the time limits and the size of its HttpCall. What was heard and
// not taken fills a bound, then sockets are not read.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "io/http.h"

namespace rs::io {
using HttpCallId = Id<struct HttpCallTag, uint64_t>;  // never reused by one HttpCaller; 0: none
enum class HttpForm { kWhole, kStreamed };            // a streamed answer of success comes in pieces

struct HttpHeard {
  HttpCallId id;
  Status trouble;  // as http_call() has it: the answer is not whole, and nothing follows
  int status = 0;
  std::string body;  // all of it, or the next piece
  bool last = true;  // nothing follows
};

class HttpCaller {  // one owner thread; its end hangs up
 public:
  virtual ~HttpCaller() = default;
  virtual HttpCallId call(const Endpoint& to, HttpCall call, HttpForm form) = 0;
  virtual void hang_up(HttpCallId id) = 0;  // nothing more is heard of it. One that is over: nothing happens
  virtual std::vector<HttpHeard> take() = 0;
};

class TlsTrust;
using TrustSource = std::function<std::shared_ptr<const TlsTrust>()>;  // Called by the owner thread for each call.

// `wake` is called from any thread when there is something to take, and must not call the caller. With `trust`, all
// calls use TLS. A call to a host name tries each of its addresses, and the name is looked up again after a failure.
std::unique_ptr<HttpCaller> real_http_caller(std::function<void()> wake, TrustSource trust = nullptr);
}  // namespace rs::io
