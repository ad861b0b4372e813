#include "connectors/s3/bucket.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "connectors/external/backoff.h"
#include "io/digests.h"

namespace rs::s3 {
namespace {
constexpr char kDigestHeader[] = "x-amz-meta-rainstorm-digest";
constexpr int64_t kLookUpNs = 60 * kSecond;  // Credentials in a file may be replaced while the job runs.
constexpr size_t kErrorBytes = 64u << 10;    // Of a response that reports an error.
constexpr size_t kQuotedBytes = 300;         // Of a server's message.

std::string without_controls(std::string_view text) {
  std::string shown;
  for (const char& c : text)
    shown += absl::ascii_iscntrl(static_cast<unsigned char>(c)) ? encode_path({&c, 1}) : std::string(1, c);
  return shown;
}

std::string header_of(const HttpResponse& response, const char* name) {
  const auto found = response.headers.find(name);
  return found == response.headers.end() ? "" : found->second;
}

std::string etag_of(const HttpResponse& response) {
  std::string etag = header_of(response, "etag");
  std::erase(etag, '"');
  return etag;
}

std::string error_code(const HttpResponse& response) { return element_text(response.body, "Code").value_or(""); }

// A response with status 200 may still report an error, if the server sent the status before it had finished.
bool is_created(const HttpResponse& response) { return response.status == 200 && error_code(response).empty(); }

// 409 means that a concurrent upload of the same key is under way.
bool is_temporary(const HttpResponse& response) {
  const int status = response.status;
  const std::string code = error_code(response);
  return (status >= 500 && status != 501) || status == 408 || status == 409 || status == 429 ||
         code == "RequestTimeout" || code == "InternalError" || code == "SlowDown";
}
}  // namespace

std::string object_url(const Url& bucket, std::string_view key) {
  return absl::StrCat("s3://", bucket.host, "/", without_controls(key));
}

Bucket::Bucket(const ExternalAccess& access, Url url, int64_t silence_ns)
    : library_(*access.libraries.s3), connections_(access.connections), url_(std::move(url)), silence_ns_(silence_ns) {
  RS_CHECK(connections_ != nullptr, "the process has connections");
}

Status Bucket::connect() {
  RS_ASSIGN_OR_RETURN(connection, connections_->find(url_));
  if (!region_.empty()) connection.settings["region"] = region_;
  RS_ASSIGN_OR_RETURN(endpoint, endpoint_of(connection));
  if (!http_ || connection.get("ca_file") != connection_.get("ca_file"))
    http_ = library_.open({connection.get("ca_file"), silence_ns_});
  connection_ = std::move(connection);
  endpoint_ = std::move(endpoint);
  looked_up_ns_ = library_.wall_ns();
  return Ok();
}

// A refused request is sent once more if the server has named another region, or if the connection has changed.
StatusOr<HttpResponse> Bucket::send(const Request& request) {
  if (!http_ || library_.wall_ns() - looked_up_ns_ >= kLookUpNs) RS_RETURN_IF_ERROR(connect());
  StatusOr<HttpResponse> response = send_once(request);
  if (!response.ok()) http_.reset();
  if (!response.ok() || (response->status != 301 && response->status != 400 && response->status != 403))
    return response;
  if (const std::string region = header_of(*response, "x-amz-bucket-region"); is_region(region)) region_ = region;
  const auto settings = connection_.settings;
  RS_RETURN_IF_ERROR(connect());
  return settings == connection_.settings ? response : send_once(request);
}

StatusOr<HttpResponse> Bucket::send_once(const Request& request) {
  RS_CHECK(http_ != nullptr, "the connection has been looked up");
  const bool names_bucket = request.key.empty() && !endpoint_.root.empty();
  HttpRequest http{.method = request.method,
                   .tls = endpoint_.tls,
                   .host = endpoint_.host,
                   .path = names_bucket ? endpoint_.root : endpoint_.root + "/" + encode_path(request.key),
                   .query = request.query,
                   .headers = request.headers,
                   .body = request.body};
  if (request.range_bytes > 0) http.max_response_bytes = std::max<size_t>(request.range_bytes, kErrorBytes);
  if (!endpoint_.credentials.access_key_id.empty())
    sign(endpoint_.credentials, endpoint_.region, library_.wall_ns(), &http);
  return http_->send(http);
}

Status Bucket::refusal(const HttpResponse& response, const char* action, const std::string& key) const {
  const std::string code = error_code(response), text = element_text(response.body, "Message").value_or("");
  const std::string said =
      absl::StrCat("HTTP ", response.status, code.empty() ? "" : " ", code, text.empty() ? "" : ": ", text);
  const std::string message = absl::StrCat("could not ", action, " ", object_url(url_, key), " at ", endpoint_.host,
                                           ": ", without_controls(connection_.redact(said).substr(0, kQuotedBytes)));
  if (is_temporary(response)) return make_error(ErrorId::kServerAway, message);
  if (code == "NoSuchBucket")
    return make_error(ErrorId::kServerLacks,
                      absl::StrCat("bucket ", connection_.get("bucket"), " does not exist at ", endpoint_.host),
                      {{"next", "check its name and the endpoint, or create it"}});
  const bool is_denied = response.status == 401 || response.status == 403 || code.ends_with("Token");
  if (!is_denied) return make_error(ErrorId::kServerRefused, message);
  const char* next = "check the access key, its secret and its permissions for this bucket";
  if (code == "RequestTimeTooSkewed") next = "correct the clock of this machine";
  if (code == "InvalidObjectState") next = "restore the object from its archive";
  if (endpoint_.credentials.access_key_id.empty())
    next = "no credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a named connection";
  return make_error(ErrorId::kServerDenied, message, {{"next", next}});
}

StatusOr<Page> Bucket::list(const ListQuery& query, const std::string& token) {
  std::map<std::string, std::string> parameters = {{"encoding-type", "url"}, {"list-type", "2"}};
  if (!query.prefix.empty()) parameters["prefix"] = query.prefix;
  if (!query.recursive) parameters["delimiter"] = "/";
  if (!token.empty()) parameters["continuation-token"] = token;
  RS_ASSIGN_OR_RETURN(response, send({.method = "GET", .key = "", .query = encode_query(parameters)}));
  if (response.status != 200) return refusal(response, "list", query.prefix);
  std::optional<Page> page = parse_page(response.body);
  if (!page && is_temporary(response)) return refusal(response, "list", query.prefix);
  if (!page || (!token.empty() && page->next == token))
    return make_error(ErrorId::kServerRefused, endpoint_.host + " did not respond with a valid S3 listing",
                      {{"next", "check that the endpoint is the address of the server's S3 interface"}});
  if (broken(Variant::kS3FirstPageOnly)) page->next.clear();
  return *std::move(page);
}

// A response to HEAD has no body, so it could not say what is wrong. This asks for the first byte instead.
StatusOr<std::optional<Object>> Bucket::find(const std::string& key) {
  RS_CHECK(!key.empty(), "an object has a key");
  RS_ASSIGN_OR_RETURN(response,
                      send({.method = "GET", .key = key, .headers = {{"range", "bytes=0-0"}}, .range_bytes = 1}));
  if (response.status == 404 && error_code(response) != "NoSuchBucket") return std::nullopt;
  Object object{.key = key, .etag = etag_of(response)};
  if (response.status == 416 || (response.status == 200 && response.body.empty() && !response.truncated)) return object;
  const std::string range = header_of(response, "content-range");
  if (response.status != 206 || object.etag.empty() ||
      !absl::SimpleAtoi(range.substr(range.find('/') + 1), &object.size))
    return refusal(response, "read", key);
  return object;
}

StatusOr<std::string> Bucket::read(const Object& object, uint64_t offset, uint64_t length) {
  RS_CHECK(length > 0 && offset + length <= object.size, "a read lies within its object");
  Request request{.method = "GET", .key = object.key, .range_bytes = length};
  request.headers["range"] = absl::StrCat("bytes=", offset, "-", offset + length - 1);
  const bool pins = !broken(Variant::kS3NoIfMatch);
  if (pins) request.headers["if-match"] = "\"" + object.etag + "\"";
  RS_ASSIGN_OR_RETURN(response, send(request));
  const bool has_bytes = response.status == 206 || response.status == 200;
  const bool differs = pins && has_bytes && etag_of(response) != object.etag;  // The server has ignored If-Match.
  if (response.status == 404 || response.status == 412 || response.status == 416 || differs) {
    // Some servers respond with 412 to a request for a missing object too.
    const StatusOr<std::optional<Object>> present = find(object.key);
    if (is_outage(present.status())) return present.status();
    if (!has_bytes && present.ok() && *present && (*present)->etag == object.etag)
      return make_error(ErrorId::kServerAway, object_url(url_, object.key) + " exists, but the server did not find it");
    const char* const fate = !present.ok() ? " was deleted or replaced" : *present ? " was replaced" : " was deleted";
    return make_error(ErrorId::kSourceVanished,
                      absl::StrCat(object_url(url_, object.key), fate, " before the job had finished reading it"),
                      {{"next", "restore the object, or start over with --fresh; no wrong results were committed"}});
  }
  if (!has_bytes) return refusal(response, "read", object.key);
  if (response.truncated || response.body.size() != length || (response.status == 200 && length != object.size))
    return make_error(ErrorId::kServerRefused, absl::StrCat(endpoint_.host, " did not send the requested range of ",
                                                            object_url(url_, object.key)));
  return std::move(response.body);
}

// Without Content-MD5, SeaweedFS stores an empty object if the connection ends between the headers and the body.
StatusOr<HttpResponse> Bucket::put_if_absent(const std::string& key, std::string_view content,
                                             const std::string& digest) {
  RS_CHECK(!key.empty() && !digest.empty(), "an object has a key and a digest");
  const Headers headers = {
      {"content-md5", absl::Base64Escape(io::md5(content))}, {"if-none-match", "*"}, {kDigestHeader, digest}};
  return send({.method = "PUT", .key = key, .headers = headers, .body = content});
}

Status Bucket::create(const std::string& key, std::string_view content, const std::string& digest) {
  const StatusOr<HttpResponse> put = put_if_absent(key, content, digest);
  if (!put.ok()) return broken(Variant::kS3TimeoutIsSuccess) ? Ok() : put.status();
  if (is_created(*put)) return Ok();
  if (put->status != 412) return refusal(*put, "write", key);
  RS_ASSIGN_OR_RETURN(existing, send({.method = "HEAD", .key = key}));
  if (existing.status == 404)
    return make_error(ErrorId::kServerAway, object_url(url_, key) + " was deleted while it was being written");
  if (existing.status != 200) return refusal(existing, "read", key);
  const bool lost_body = !content.empty() && header_of(existing, "content-length") == "0";
  if (header_of(existing, kDigestHeader) == digest && !lost_body) return Ok();
  return make_error(ErrorId::kObjectConflict, object_url(url_, key) + " already exists with other content",
                    {{"next", "move that object away and resume the job, or start over with --fresh"}});
}

// The object may stay behind, because a sink does not need the permission to delete.
Status Bucket::probe(const std::string& key) {
  const auto unfit = [this](const char* what) {
    return make_error(ErrorId::kServerUnfit, absl::StrCat(endpoint_.host, what, ", so results could be written twice"),
                      {{"next", "use a version of the server that supports If-None-Match in PutObject"}});
  };
  RS_ASSIGN_OR_RETURN(first, put_if_absent(key, "", "first"));
  if (first.status == 501) return unfit(" does not implement conditional writes");
  if (!is_created(first) && first.status != 412) return refusal(first, "write", key.substr(0, key.rfind('/') + 1));
  const Status second = create(key, "", "second"), repeated = create(key, "", "first");
  send({.method = "DELETE", .key = key}).IgnoreError();
  if (second.ok()) return unfit(" ignores conditional writes");
  if (error_id(second) != ErrorId::kObjectConflict) return second;
  return error_id(repeated) == ErrorId::kObjectConflict ? unfit(" does not keep the metadata of objects") : repeated;
}
}  // namespace rs::s3
