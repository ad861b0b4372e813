// The real half of the S3 connector: HTTP and TLS by libcurl.
#include <curl/curl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/external/external.h"
#include "connectors/s3/http.h"
#include "io/real/call_threads.h"
#include "io/real/signals.h"

namespace rs::s3 {
namespace {
constexpr size_t kMaxResponseHeaders = 200;
constexpr long kBufferBytes = 512 << 10;
constexpr size_t kStoredBytesPerSecond = size_t{4} << 20;  // A server gets this much longer to confirm an upload.

// The binary is static, so it cannot know at build time where a distribution keeps its certificates.
const char* system_certificates() {
  for (const char* path : {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
                           "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"})
    if (::access(path, R_OK) == 0) return path;
  return nullptr;
}

// The state of one exchange, which libcurl's callbacks get.
struct Exchange {
  const HttpRequest& request;
  HttpResponse response = {};
  size_t sent = 0;
  curl_off_t moved = 0;
  std::chrono::steady_clock::time_point moved_at = std::chrono::steady_clock::now();
};

size_t give_body(char* to, size_t, size_t most, void* argument) {
  auto& exchange = *static_cast<Exchange*>(argument);
  const size_t size = exchange.request.body.copy(to, most, exchange.sent);
  exchange.sent += size;
  return size;
}

// libcurl rewinds the body if a kept connection turns out to be closed.
int seek_body(void* argument, curl_off_t offset, int origin) {
  auto& exchange = *static_cast<Exchange*>(argument);
  if (origin != SEEK_SET || static_cast<size_t>(offset) > exchange.request.body.size()) return CURL_SEEKFUNC_FAIL;
  exchange.sent = static_cast<size_t>(offset);
  return CURL_SEEKFUNC_OK;
}

size_t take_body(char* bytes, size_t, size_t size, void* argument) {
  auto& exchange = *static_cast<Exchange*>(argument);
  std::string& body = exchange.response.body;
  exchange.response.truncated = body.size() + size > exchange.request.max_response_bytes;
  if (exchange.response.truncated) return 0;
  body.append(bytes, size);
  return size;
}

size_t take_header(char* bytes, size_t, size_t size, void* argument) {
  auto& exchange = *static_cast<Exchange*>(argument);
  Headers& headers = exchange.response.headers;
  const absl::string_view line(bytes, size);
  const size_t colon = line.find(':');
  if (std::string_view(bytes, size).starts_with("HTTP/")) headers.clear();  // An interim response came before.
  if (colon == absl::string_view::npos || headers.size() >= kMaxResponseHeaders) return size;
  const std::string name = absl::AsciiStrToLower(line.substr(0, colon));
  headers[name] = std::string(absl::StripAsciiWhitespace(line.substr(colon + 1)));
  if (name == "content-range") exchange.response.body.reserve(exchange.request.max_response_bytes);
  return size;
}

// libcurl calls this at least once a second. A result other than zero ends the exchange.
int watch_progress(void* argument, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent) {
  auto& exchange = *static_cast<Exchange*>(argument);
  const auto now = std::chrono::steady_clock::now();
  if (std::exchange(exchange.moved, received + sent) != received + sent) exchange.moved_at = now;
  const bool has_sent_all = exchange.sent == exchange.request.body.size();
  const std::chrono::seconds storing(has_sent_all ? exchange.sent / kStoredBytesPerSecond : 0);
  const std::chrono::nanoseconds silence(exchange.request.silence_ns);
  return io::is_call_abandoned() || now - exchange.moved_at >= silence + storing ? 1 : 0;
}

class CurlHttp final : public Http {
 public:
  explicit CurlHttp(HttpOptions options) : options_(std::move(options)), curl_(::curl_easy_init()) {
    RS_CHECK(curl_ != nullptr, "there is memory for a handle");
  }
  ~CurlHttp() override { ::curl_easy_cleanup(curl_); }

  StatusOr<HttpResponse> send(const HttpRequest& request) override {
    RS_CHECK(request.body.empty() || request.method == "PUT" || request.method == "POST", "only these have a body");
    RS_CHECK(request.silence_ns > 0, "an exchange has a time limit");
    const std::string server = absl::StrCat(request.tls ? "https://" : "http://", request.host);
    const std::string url = absl::StrCat(server, request.path, request.query.empty() ? "" : "?", request.query);
    curl_slist* headers = nullptr;
    for (const auto& [name, value] : request.headers)
      headers = ::curl_slist_append(headers, absl::StrCat(name, ": ", value).c_str());
    Exchange exchange{request};
    ::curl_easy_reset(curl_);
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_HTTPHEADER, headers);
    set_connection();
    set_transfer(&exchange);
    const CURLcode code = ::curl_easy_perform(curl_);
    ::curl_slist_free_all(headers);
    if (code != CURLE_OK && !exchange.response.truncated) return failure(code, server, request.silence_ns);
    long status = 0;
    ::curl_easy_getinfo(curl_, CURLINFO_RESPONSE_CODE, &status);
    exchange.response.status = static_cast<int>(status);
    return std::move(exchange.response);
  }

  bool reached_server() const override {
    long sent_bytes = 0;
    ::curl_easy_getinfo(curl_, CURLINFO_REQUEST_SIZE, &sent_bytes);
    return sent_bytes > 0;
  }

 private:
  template <class Value>
  void set(CURLoption option, Value value) {
    RS_CHECK(::curl_easy_setopt(curl_, option, value) == CURLE_OK, "libcurl was built with HTTP and OpenSSL");
  }

  void set_connection() {
    detail_[0] = '\0';
    set(CURLOPT_ERRORBUFFER, detail_);
    set(CURLOPT_NOSIGNAL, 1L);
    if (!options_.uses_proxy) set(CURLOPT_NOPROXY, "*");
    set(CURLOPT_PATH_AS_IS, 1L);  // A key may contain "/../".
    set(CURLOPT_USERAGENT, "rainstorm");
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(kServerPatienceNs / kMillisecond));
    set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    set(CURLOPT_CAINFO, options_.ca_file.empty() ? system_certificates() : options_.ca_file.c_str());
  }

  void set_transfer(Exchange* exchange) {
    const HttpRequest& request = exchange->request;
    set(CURLOPT_BUFFERSIZE, kBufferBytes);
    set(CURLOPT_WRITEFUNCTION, take_body);
    set(CURLOPT_HEADERFUNCTION, take_header);
    set(CURLOPT_READFUNCTION, give_body);
    set(CURLOPT_SEEKFUNCTION, seek_body);
    set(CURLOPT_XFERINFOFUNCTION, watch_progress);
    set(CURLOPT_NOPROGRESS, 0L);
    for (const CURLoption data :
         {CURLOPT_WRITEDATA, CURLOPT_HEADERDATA, CURLOPT_READDATA, CURLOPT_SEEKDATA, CURLOPT_XFERINFODATA})
      set(data, exchange);
    if (request.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    if (request.method == "DELETE") set(CURLOPT_CUSTOMREQUEST, "DELETE");
    if (request.method == "POST") {
      set(CURLOPT_POST, 1L);
      set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    }
    if (request.method != "PUT") return;
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_UPLOAD_BUFFERSIZE, kBufferBytes);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  }

  Status failure(CURLcode code, const std::string& server, int64_t silence_ns) const {
    std::string why = detail_[0] != '\0' ? detail_ : ::curl_easy_strerror(code);
    if (code == CURLE_ABORTED_BY_CALLBACK) why = absl::StrCat("no response for ", silence_ns / kSecond, " s");
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
      return make_error(ErrorId::kServerCertificate,
                        absl::StrCat("the certificate of ", server, " was not accepted: ", why),
                        {{"next", "name the authority's certificate in " + options_.ca_setting}});
    if (code == CURLE_SSL_CONNECT_ERROR && why.find("wrong version number") != std::string::npos)
      return make_error(ErrorId::kServerCertificate, server + " does not use TLS",
                        {{"next", "check the endpoint's port, or write it with http://"}});
    return make_error(ErrorId::kServerAway,
                      absl::StrCat("could not reach ", options_.service, " at ", server, ": ", why));
  }

  const HttpOptions options_;
  CURL* const curl_;
  char detail_[CURL_ERROR_SIZE] = {};
};

class CurlLibrary final : public S3Library {
 public:
  std::unique_ptr<Http> open(const HttpOptions& options) override {
    static const CURLcode initialized = ::curl_global_init(CURL_GLOBAL_DEFAULT);
    RS_CHECK(initialized == CURLE_OK, "libcurl starts");
    return std::make_unique<CurlHttp>(options);
  }
  bool pause(int64_t ns) override {
    constexpr int64_t kSliceNs = 50 * kMillisecond;
    for (; ns > 0 && !io::is_call_abandoned(); ns -= kSliceNs) io::nap_ns(std::min(ns, kSliceNs));
    return !io::is_call_abandoned();
  }
  int64_t wall_ns() override {
    return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
  }
};
}  // namespace
}  // namespace rs::s3

rs::S3Library* rs::linked_s3() {
  static auto* const library = new s3::CurlLibrary;
  return library;
}
