// URLs, the stored form of external ends, and the files that hold connections.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "connectors/external/external.h"
#include "connectors/external/settings_files.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const rs::StatusOr<rs::Url> url = rs::parse_url("s3", "//" + text); url.ok())
    RS_CHECK(rs::parse_url("s3", url->text().substr(3)).value() == *url, "a URL survives being written");
  RS_CHECK(rs::mask_passwords("s3://" + text).starts_with("s3://"), "a scheme is never masked");
  if (const rs::StatusOr<rs::ExternalEnd> end = rs::decode_end(text); end.ok())
    RS_CHECK(rs::decode_end(rs::encode_end(*end)).ok(), "an end survives being stored");
  RS_CHECK(!rs::parse_properties(text).contains(""), "a property has a name");
  RS_CHECK(rs::parse_ini_section(text, "default").size() <= size, "a setting takes a byte");
  for (const auto& [name, settings] :
       rs::parse_connections("c", text).value_or(std::map<std::string, rs::ConnectionSettings>()))
    RS_CHECK(rs::is_connection_name(name) && settings.contains("type"), "a connection has a name and a type");
  return 0;
}
