#include "connectors/s3/endpoint.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace rs::s3 {
namespace {
constexpr std::string_view kLabelBytes = "abcdefghijklmnopqrstuvwxyz0123456789-";

bool is_label(std::string_view text) {
  return !text.empty() && text.size() <= 63 && text.find_first_not_of(kLabelBytes) == std::string_view::npos;
}

bool is_bucket(std::string_view name) {
  const auto is_alphanumeric = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)); };
  const auto fits = [&](char c) { return is_alphanumeric(c) || c == '.' || c == '-' || c == '_'; };
  return !name.empty() && name.size() <= 255 && is_alphanumeric(name[0]) && std::ranges::all_of(name, fits);
}

Status bad_setting(const std::string& message) {
  return make_error(ErrorId::kConnectionsFile, message, {{"next", "see rainstorm help connections"}});
}

// The error does not quote the endpoint, because a mistaken one may contain a password.
Status take_address(std::string_view text, Endpoint* endpoint) {
  endpoint->tls = text.starts_with("https://");
  const bool has_scheme = endpoint->tls || text.starts_with("http://");
  const StatusOr<Url> url = parse_url("http", has_scheme ? text.substr(text.find("//")) : "");
  if (!url.ok() || url->host.empty() || url->host.find(',') != std::string::npos || !url->user.empty() ||
      !url->path.empty())
    return bad_setting("the S3 endpoint must have the form https://HOST[:PORT] or http://HOST[:PORT]");
  endpoint->host = url->host;
  return Ok();
}

Status check_credentials(const Credentials& credentials) {
  if (credentials.access_key_id.empty() != credentials.secret_access_key.empty())
    return bad_setting("S3 needs both an access key id and a secret access key, or neither");
  const auto is_visible = [](char c) { return absl::ascii_isgraph(static_cast<unsigned char>(c)); };
  if (!std::ranges::all_of(credentials.access_key_id + credentials.session_token, is_visible))
    return bad_setting("the access key id or the session token for S3 contains a space or a control character");
  return Ok();
}
}  // namespace

bool is_region(std::string_view text) { return is_label(absl::AsciiStrToLower(std::string(text))); }

StatusOr<Endpoint> endpoint_of(const Connection& connection) {
  const std::string bucket = connection.get("bucket"), address = connection.get("endpoint");
  if (!is_bucket(bucket))
    return make_error(ErrorId::kBadUrl, "an S3 URL must start with the name of a bucket or of a connection",
                      {{"next", "write s3://BUCKET/KEY; the server's address belongs in AWS_ENDPOINT_URL"}});
  Endpoint endpoint;
  endpoint.region = connection.get("region", "us-east-1");
  if (!is_region(endpoint.region)) return bad_setting("the S3 region must be a name such as eu-west-1");
  endpoint.credentials = {connection.get("access_key_id"), connection.get("secret_access_key"),
                          connection.get("session_token")};
  RS_RETURN_IF_ERROR(check_credentials(endpoint.credentials));
  endpoint.host =
      absl::StrCat("s3.", endpoint.region, ".amazonaws.com", endpoint.region.starts_with("cn-") ? ".cn" : "");
  if (!address.empty()) RS_RETURN_IF_ERROR(take_address(address, &endpoint));

  const std::string addressing = connection.get("addressing", address.empty() ? "virtual" : "path");
  if (addressing != "path" && addressing != "virtual") return bad_setting("addressing must be path or virtual");
  // A wildcard certificate covers one label, so other names of buckets go into the path.
  if (addressing == "virtual" && is_label(bucket))
    endpoint.host = bucket + "." + endpoint.host;
  else
    endpoint.root = "/" + bucket;
  return endpoint;
}
}  // namespace rs::s3
