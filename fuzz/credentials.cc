// Any bytes as a key file, a file of tokens, a check between nodes, an address, a certificate, and as a stranger's side
// of TLS.
#include "node/machines/credentials.h"

#include "base/check.h"
#include "io/real/certificate.h"
#include "io/real/tls.h"
#include "node/machines/peer_message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  rs::Credentials credentials;
  if (const auto ring = rs::io::parse_key_ring(bytes)) credentials.merge({.ring = *ring});
  if (const auto tokens = rs::decode_tokens(bytes)) credentials.merge({.tokens = *tokens});
  if (const auto message = rs::decode_peer_message(bytes))
    RS_CHECK(rs::decode_peer_message(rs::encode_peer_message(*message)).has_value(), "what was read can be sent");
  if (const auto endpoint = rs::io::parse_endpoint(bytes); endpoint.ok())
    RS_CHECK(rs::io::parse_endpoint(endpoint->text()).value() == *endpoint, "an endpoint has one spelling");
  if (const auto address = rs::io::parse_server_address(bytes); address.ok())
    RS_CHECK(rs::io::parse_server_address(address->text()).value() == *address, "a host name has one spelling");
  using rs::io::Tls;
  Tls tls(size % 2 ? Tls::Role::kClient : Tls::Role::kServer, [] { return std::vector<std::string>{"key"}; });
  std::string plain;
  tls.decrypt_all(bytes, &plain).IgnoreError();
  RS_CHECK(!tls.established() && plain.empty(), "nobody gets in without the key");
  static const rs::io::Authority authority("key");
  static const auto certificate = authority.issue({"localhost"}, 0);
  Tls https(Tls::Role::kServer, [] { return std::vector<std::string>{"key"}; });
  https.offer(certificate);
  https.decrypt_all(bytes, &plain).IgnoreError();
  RS_CHECK(!https.has_shared_key(), "a certificate does not stand in for the key");
  if (const auto given = rs::io::Certificate::parse(bytes, bytes); given.ok()) (*given)->dns_names();
  if (rs::io::is_certificate_host(std::string(bytes))) authority.issue({std::string(bytes)}, 0);
  return 0;
}
