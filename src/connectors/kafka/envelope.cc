#include "connectors/kafka/envelope.h"

#include <algorithm>
#include <charconv>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "base/time_text.h"
#include "format/json/text.h"
#include "format/text/utf8_bytes.h"
#include "storage/start.h"

namespace rs {
namespace {
// The paths of the scanners. A member that may be binary is followed by its base64 form. A header has the first four.
enum EnvelopeMember : size_t { kKeyMember, kValueMember = 2, kHeadersMember = 4, kTimestampMember };
constexpr int64_t kYear2200Ms = 7'258'118'400'000;  // Times from 1970 until then are written as text.

std::vector<JsonPath> member_paths(std::initializer_list<const char*> names) {
  std::vector<JsonPath> paths;
  for (const char* name : names) paths.push_back({{.name = name}});
  return paths;
}

void put_escaped_text(std::string_view text, std::string* out) {
  size_t copied = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    if (byte >= 0x20 && byte != '"' && byte != '\\') continue;
    out->append(text.substr(copied, i - copied)).push_back('\\');
    copied = i + 1;
    if (byte >= 0x20 || byte == '\n')
      out->push_back(byte == '\n' ? 'n' : text[i]);
    else
      absl::StrAppend(out, "u", absl::Hex(byte, absl::kZeroPad4));
  }
  out->append(text.substr(copied));
}

void put_bytes_member(std::string_view name, std::optional<std::string_view> bytes, std::string* out) {
  out->append("\"").append(name);
  if (!bytes) {
    out->append("\":null");
  } else if (is_unicode_text(*bytes)) {
    out->append("\":\"");
    put_escaped_text(*bytes, out);
    out->push_back('"');
  } else {
    absl::StrAppend(out, "_base64\":\"", absl::Base64Escape({bytes->data(), bytes->size()}), "\"");
  }
}

Status bad_envelope(const std::string& why) {
  return make_error(ErrorId::kKafkaRejected, "a result is not a valid envelope: " + why,
                    {{"next", R"(with format=envelope, each line is a JSON object such as {"key":"k","value":"v"})"}});
}

StatusOr<std::optional<std::string_view>> bytes_member(const JsonScanner& scanner, size_t member, std::string_view text,
                                                       MessageStore* store) {
  const std::optional<std::string_view> encoded = json_value_bytes(scanner.found(member + 1), text, store);
  if (!encoded) return json_value_bytes(scanner.found(member), text, store);
  std::string& decoded = store->texts.emplace_back();
  if (!absl::Base64Unescape({encoded->data(), encoded->size()}, &decoded)) return bad_envelope("invalid base64");
  return std::optional<std::string_view>(decoded);
}

std::optional<int64_t> timestamp_ms_of(std::string_view text) {
  int64_t ms = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), ms);
  if (error == std::errc() && end == text.data() + text.size()) return ms >= 0 ? std::optional(ms) : std::nullopt;
  const std::optional<int64_t> ns = storage::parse_time_ns(text);
  return ns ? std::optional(*ns / kMillisecond) : std::nullopt;
}
}  // namespace

// is_utf8() lets surrogates, overlong forms and numbers beyond Unicode pass, which readers of JSON would replace.
bool is_unicode_text(std::string_view text) {
  if (!is_utf8(text)) return false;
  for (size_t i = 0; i + 1 < text.size(); ++i) {
    const auto lead = static_cast<uint8_t>(text[i]), next = static_cast<uint8_t>(text[i + 1]);
    if (lead < 0xe0) continue;
    if ((lead == 0xe0 && next < 0xa0) || (lead == 0xed && next > 0x9f)) return false;
    if ((lead == 0xf0 && next < 0x90) || (lead == 0xf4 && next > 0x8f)) return false;
  }
  return true;
}

void put_envelope(const KafkaMessage& message, std::string* out, const DecodedParts& decoded) {
  out->push_back('{');
  if (decoded.key.empty())
    put_bytes_member("key", message.key, out);
  else
    out->append("\"key\":").append(decoded.key);
  out->push_back(',');
  if (decoded.value.empty())
    put_bytes_member("value", message.value, out);
  else
    out->append("\"value\":").append(decoded.value);
  out->append(",\"headers\":[");
  for (const KafkaHeader& header : message.headers) {
    out->append(out->back() == '[' ? "{" : ",{");
    put_bytes_member("key", header.name, out);
    out->push_back(',');
    put_bytes_member("value", header.value, out);
    out->push_back('}');
  }
  out->append("],\"timestamp\":");
  const int64_t ms = message.timestamp_ms.value_or(-1);
  if (ms < 0)
    out->append("null");
  else if (ms < kYear2200Ms)
    absl::StrAppend(out, "\"", time_text(ms * kMillisecond), "\"");
  else
    absl::StrAppend(out, ms);
  if (!message.topic.empty()) put_bytes_member("topic", message.topic, &out->append(","));
  absl::StrAppend(out, ",\"partition\":", message.partition, ",\"offset\":", message.offset);
  if (!decoded.record.empty()) out->append(",\"record\":").append(decoded.record);
  out->push_back('}');
}

// The key is percent-encoded, so that it needs no escapes. Each of several topics has keys of its own.
void put_change(const KafkaMessage& message, std::string_view value, std::string* out) {
  RS_CHECK(!value.empty(), "a deleted row is null");
  out->append(message.key ? "{\"key\":\"" : "{\"key\":null");
  if (message.key) {
    if (!message.topic.empty()) out->append(message.topic).push_back('/');
    for (const char c : *message.key) {
      const auto byte = static_cast<uint8_t>(c);
      if (byte >= ' ' && byte < 0x7f && c != '%' && c != '"' && c != '\\')
        out->push_back(c);
      else
        out->append({'%', "0123456789ABCDEF"[byte >> 4], "0123456789ABCDEF"[byte & 15]});
    }
    out->push_back('"');
  }
  out->append(",\"value\":").append(value);
  const auto is_line_break = [](char c) { return c == '\n' || c == '\r'; };
  std::replace_if(out->end() - static_cast<std::ptrdiff_t>(value.size()), out->end(), is_line_break, ' ');
  out->push_back('}');
}

std::optional<std::string_view> json_value_bytes(const JsonSpan& span, std::string_view text, MessageStore* store) {
  using Kind = JsonSpan::Kind;
  if (span.kind == Kind::kAbsent || span.kind == Kind::kNull) return std::nullopt;
  const std::string_view written = span.in(text);
  if (span.kind != Kind::kString && span.kind != Kind::kEscapedString) return written;
  const std::string_view content = written.substr(1, written.size() - 2);
  if (span.kind == Kind::kString) return content;
  std::string& plain = store->texts.emplace_back(content.size(), '\0');
  plain.resize(static_cast<size_t>(unescape_json(content, plain.data()) - plain.data()));
  return plain;
}

EnvelopeReader::EnvelopeReader()
    : envelope_(member_paths({"key", "key_base64", "value", "value_base64", "headers", "timestamp"})),
      header_(member_paths({"key", "key_base64", "value", "value_base64"})) {}

StatusOr<KafkaMessage> EnvelopeReader::read(std::string_view line, MessageStore* store) {
  using Kind = JsonSpan::Kind;
  if (!envelope_.scan(line)) return bad_envelope(envelope_.fault());
  if (envelope_.found(kValueMember).kind == Kind::kAbsent && envelope_.found(kValueMember + 1).kind == Kind::kAbsent)
    return bad_envelope("it has no member named value");
  RS_ASSIGN_OR_RETURN(key, bytes_member(envelope_, kKeyMember, line, store));
  RS_ASSIGN_OR_RETURN(value, bytes_member(envelope_, kValueMember, line, store));
  KafkaMessage message{.key = key, .value = value};
  if (const auto time = json_value_bytes(envelope_.found(kTimestampMember), line, store)) {
    message.timestamp_ms = timestamp_ms_of(*time);
    if (!message.timestamp_ms) return bad_envelope("its timestamp is neither a time nor milliseconds since 1970");
  }
  const JsonSpan& headers = envelope_.found(kHeadersMember);
  if (headers.kind == Kind::kAbsent || headers.kind == Kind::kNull || headers.in(line) == "[]") return message;
  if (headers.kind != Kind::kArray) return bad_envelope("its headers are not an array");
  RS_RETURN_IF_ERROR(read_headers(headers.in(line), store));
  message.headers = store->headers.back();
  return message;
}

Status EnvelopeReader::read_headers(std::string_view array, MessageStore* store) {
  std::vector<KafkaHeader>& headers = store->headers.emplace_back();
  const bool is_array = header_.scan_children(array, &elements_);
  RS_CHECK(is_array, "the scanner has accepted this array before");
  for (const JsonSpan& element : elements_) {
    const std::string_view text = element.in(array);
    if (!header_.scan(text)) return bad_envelope(header_.fault());
    RS_ASSIGN_OR_RETURN(name, bytes_member(header_, kKeyMember, text, store));
    RS_ASSIGN_OR_RETURN(value, bytes_member(header_, kValueMember, text, store));
    if (!name) return bad_envelope("a header has no key");
    headers.push_back({*name, value});
  }
  return Ok();
}
}  // namespace rs
