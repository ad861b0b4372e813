// The public API of a node: takes what the HTTP server brings, lets in who may, asks the node, and keeps streams going.
// All of it on the node's loop, which steps it whenever it is woken.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "api/access_service.h"
#include "api/audit.h"
#include "api/login_codes.h"
#include "api/metric_sheet.h"
#include "api/routes.h"
#include "api/upload_sessions.h"
#include "io/clock.h"
#include "io/http.h"

namespace rs {
// The requests for streams and storage that a node serves at once. Its listeners take some more, for its operator.
constexpr size_t kMostStreamRequests = 4096, kMostApiConnections = kMostStreamRequests + 512;

class Api {
 public:
  // `server`, `node` and `clock` are borrowed. The token is not empty, and goes into no log and no answer.
  Api(io::HttpServer& server, const NodeService& node, std::string token, io::Clock& clock);

  // Limits the API to the page, its login and the routes with these path templates, and makes the token read-only. The
  // page then shows one job and no cluster. The texts must outlive this object.
  void serve_single_job(std::vector<std::string_view> paths);
  // Lets further callers in after serve_single_job(). The function knows them by their tokens. Those who are not
  // read-only can change the job's script and its dashboards, and nothing else.
  using FindCaller = std::function<std::optional<Caller>(const std::string& token)>;
  void admit_callers(FindCaller find) { find_caller_ = std::move(find); }
  // Returns a code for a link of the form /#login=CODE, which works as long as this object exists. The first code
  // depends only on the token.
  std::string login_code() { return logins_.issue(token_, LoginCodes::Use::kLasting); }

  // True: there is more to do at once.
  bool step();
  size_t streams() const { return streams_.size(); }  // that are under way
  void measure(MetricSheet* sheet) const;             // its own metrics, for StatusService::measure

  // For HttpServerOptions. Pure.
  static size_t body_bound(std::string_view method, std::string_view target);

 private:
  struct Stream {
    std::unique_ptr<BodySource> source;
    std::string beat;
    int64_t said_ns = 0;
    std::string token;  // Empty unless it can be revoked.
  };
  struct Late {
    std::unique_ptr<LateReply> reply;
    std::optional<AuditLine> audit;
    Caller caller;
    int64_t asked_ns = 0;
    bool head_only = false;
  };
  void serve(io::ExchangeId id, io::HttpRequest* request);
  StatusOr<ApiReply> decide(io::HttpRequest* request, const std::optional<Caller>& caller,
                            std::optional<AuditLine>* audit, int* http_status);
  bool serves(const Route& route) const;
  bool settle(io::ExchangeId id, Late* late);
  void send(io::ExchangeId id, StatusOr<ApiReply> reply, bool head_only, const Caller& caller);
  void send_whole(io::ExchangeId id, io::HttpAnswer answer);
  std::optional<Caller> caller_of(const io::HttpRequest& request) const;
  bool pump(io::ExchangeId id, Stream* stream, bool* end);

  io::HttpServer& server_;
  const NodeService node_;
  const std::string token_;
  io::Clock& clock_;
  UploadSessions uploads_;
  LoginCodes logins_;
  std::optional<std::vector<std::string_view>> single_job_paths_;
  FindCaller find_caller_;
  std::map<io::ExchangeId, Late> late_;
  std::map<io::ExchangeId, Stream> streams_;
  std::map<int, uint64_t> answers_;  // by status
};
}  // namespace rs
