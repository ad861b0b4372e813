// The public API as one table. docs/api/openapi.yaml is held against it by a test.
#pragma once
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/caller.h"
#include "api/node_service.h"
#include "api/target.h"
#include "io/http.h"

namespace rs {
// The body of an answer that goes on. Pulled on the node's loop whenever the reader has room; destroyed when it is
// gone.
class BodySource {
 public:
  enum class State {
    kOpen,
    kEnd,
    kCut,  // it ends too early, and has no words to say so: the connection breaks
  };
  virtual ~BodySource() = default;
  // Appends at most so much of what is there now; nothing only between two events, lines or frames.
  virtual State pull(size_t at_most, std::string* to) = 0;
};

class LateReply;

struct ApiReply {
  int status = 200;
  std::string content_type;
  std::string body;                    // of a stream: what goes out first
  std::unique_ptr<BodySource> stream;  // nullptr: the answer is whole
  std::string beat;                    // of a stream that has nothing else to say: its reader hears that the node lives
  std::unique_ptr<LateReply> late;     // not nullptr: this one tells the answer, and nothing above counts
  io::HttpHeaders headers = {};        // further ones
};

// An answer whose head is not known yet. Asked on the node's loop whenever that is woken; destroyed when its client is
// gone.
class LateReply {
 public:
  virtual ~LateReply() = default;
  // nullopt: not yet. It is never late itself. `waited_ms`: since the request came.
  virtual std::optional<StatusOr<ApiReply>> poll(int64_t waited_ms) = 0;
};

class LoginCodes;
class UploadSessions;

struct ApiRequest {
  io::HttpRequest& http;  // whose body a handler may take
  const ApiTarget& target;
  UploadSessions& uploads;
  std::vector<std::string> words;  // of the path, decoded: what stands for {name}, in order
  bool read_only = false;          // The token may change nothing.
  const Caller* caller = nullptr;  // Null if the request has no valid token.
  LoginCodes* logins = nullptr;
  bool single_job = false;                                    // See Api::serve_single_job().
  const std::string* parameter(std::string_view name) const;  // nullptr: not given
};

// Who may call a route. A process of the same user at the Unix socket may call all of them.
enum class Access {
  kAnybody,  // It needs no token.
  kUser,     // It needs a token. A read-only one is enough only for GET and HEAD.
  kReader,   // A read-only token is enough for any method.
  kWriter,   // A read-only token is not enough for any method.
};

inline constexpr size_t kMostRequestBytes = 64 << 10;  // of a body
inline constexpr size_t kJobRequestBytes = 4 << 20;  // A job's request has its definition, its files and its variables.
inline constexpr size_t kStorageRequestBytes = storage::kMaxTextBytes + (8 << 10);

struct Route {
  std::string_view method, path;  // of the path a part in braces stands for any word but none
  Access access;
  size_t body_bytes;                         // 0: no body
  std::vector<std::string_view> parameters;  // any other is refused
  StatusOr<ApiReply> (*handle)(const ApiRequest& request, const NodeService& node);
};
std::span<const Route> api_routes();
bool admits_read_only_token(const Route& route);

struct RouteMatch {
  const Route* route = nullptr;
  std::vector<std::string_view> words;  // of the path, as they stand there
};
std::string allowed_methods(std::string_view path);  // for the header Allow: "GET, HEAD, PUT"

// HEAD finds the route of GET. kApiPath, with 404 or 405 for *http_status.
StatusOr<RouteMatch> find_route(std::string_view method, std::string_view path, int* http_status);
size_t body_bound(std::string_view method, std::string_view path);  // of no route: 0
}  // namespace rs
