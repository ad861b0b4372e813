// Arbitrary bytes as a response of an S3 server, as a pattern with a key, and as the stored forms of the S3 source.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "connectors/s3/key_pattern.h"
#include "connectors/s3/object_queue.h"
#include "connectors/s3/signature.h"

namespace rs::s3 {
namespace {
void read_response(std::string_view text) {
  RS_CHECK(decode_key(encode_path(text)) == text, "every key survives its encoding");
  element_text(text, "Code");
  const std::string page =
      "<IsTruncated>false</IsTruncated><Contents>" + std::string(text) + "</Contents></ListBucketResult>";
  for (const std::string_view xml : {text, std::string_view(page)})
    for (const Object& object : parse_page(xml).value_or(Page()).objects)
      RS_CHECK(!object.key.empty() && object.etag.find_first_of("\r\n\"") == std::string::npos, "it fits a header");
}

void match_key(std::string_view text) {
  const std::string_view key = text.substr(text.find('\n') + 1);
  const KeyPattern pattern(text.substr(0, text.find('\n')), true);
  const ListQuery& query = pattern.query();
  RS_CHECK(!pattern.matches(key) ||
               (key.starts_with(query.prefix) && (query.recursive || key.find('/', query.prefix.size()) == key.npos)),
           "the listing has every key that matches");
}

void restore_position(const std::string& text) {
  decode_config("S3C1" + text);
  for (const auto mode : {SourceConfig::Mode::kInOrder, SourceConfig::Mode::kFollow}) {
    ObjectQueue queue({.mode = mode, .objects = {{"a", 1}}});
    const LoggedSource records[] = {{{.position = queue.position()}}, {{.position = "S3P1" + text}}};
    if (!queue.restore(records)) continue;
    while (queue.current() < queue.end()) queue.finish_current();
    RS_CHECK(ObjectQueue::is_complete(records[0].record.position) && !queue.position().empty(), "it can be recorded");
  }
}
}  // namespace
}  // namespace rs::s3

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  rs::s3::read_response(text);
  rs::s3::match_key(text);
  rs::s3::restore_position(text);
  return 0;
}
