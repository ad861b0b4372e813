#include "connectors/mysql/log/binary_json.h"

#include <charconv>
#include <cmath>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "connectors/mysql/column_types.h"
#include "connectors/mysql/log/packed_values.h"
#include "connectors/mysql/packet.h"

namespace rs::mysql {
namespace {
enum JsonTag : uint8_t {
  kSmallObjectTag,
  kLargeObjectTag,
  kSmallArrayTag,
  kLargeArrayTag,
  kLiteralTag,
  kInt16Tag,
  kUint16Tag,
  kInt32Tag,
  kUint32Tag,
  kInt64Tag,
  kUint64Tag,
  kDoubleTag,
  kStringTag,
  kOpaqueTag = 15,
};
constexpr int kDeepestJson = 101;  // The server allows 100 containers around a value.

void put_json_text(std::string_view text, std::string* out) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  out->push_back('"');
  for (const char c : text) {
    if (static_cast<uint8_t>(c) >= ' ' && c != '"' && c != '\\')
      out->push_back(c);
    else if (const size_t at = kEscaped.find(c); at != std::string_view::npos)
      out->append({'\\', kLetters[at]});
    else
      absl::StrAppend(out, "\\u", absl::Hex(c, absl::kZeroPad4));
  }
  out->push_back('"');
}

// The server uses an exponent only if it would otherwise need more than 14 zeros after the point, or if a whole number
// has more than 15 digits.
bool put_json_double(double value, std::string* out) {
  if (!std::isfinite(value)) return false;
  char buffer[64];
  const std::string_view text(buffer,
                              std::to_chars(buffer, std::end(buffer), value, std::chars_format::scientific).ptr);
  const std::string mantissa(text.substr(0, text.find('e')));
  int exponent = 0;
  std::from_chars(text.data() + mantissa.size() + (text.contains('+') ? 2 : 1), text.data() + text.size(), exponent);
  if (exponent < -15 || (exponent >= 15 && value == std::trunc(value))) {
    absl::StrAppend(out, mantissa, "e", exponent);
    return true;
  }
  out->append(buffer, std::to_chars(buffer, std::end(buffer), value, std::chars_format::fixed).ptr);
  if (value == std::trunc(value)) out->append(".0");
  return true;
}

// An opaque value has a type of SQL.
bool put_opaque(ByteReader* in, std::string* out) {
  constexpr size_t kBase64LineBytes = 76;
  const auto field = static_cast<Field>(in->fixed<uint8_t>());
  const std::string_view bytes = in->string();
  ByteReader value(bytes);
  if (field == Field::kDecimal) {
    const auto precision = value.fixed<uint8_t>(), scale = value.fixed<uint8_t>();
    return print_decimal(&value, precision, scale, out);
  }
  out->push_back('"');
  if (field == Field::kTime) {
    print_duration(value.fixed<int64_t>(), out);
  } else if (field == Field::kDate || field == Field::kDatetime || field == Field::kTimestamp) {
    print_datetime(value.fixed<int64_t>(), out);
    if (field == Field::kDate) out->resize(out->rfind(' '));
  } else {
    absl::StrAppend(out, "base64:type", static_cast<int>(field), ":");
    const std::string text = absl::Base64Escape({bytes.data(), bytes.size()});
    for (size_t at = 0; at < text.size(); at += kBase64LineBytes)
      out->append(at > 0 ? "\\n" : "").append(text, at, kBase64LineBytes);
  }
  out->push_back('"');
  return value.ok();
}

class JsonPrinter {
 public:
  // Malformed offsets may name the same bytes again and again, so the size of the text is limited.
  JsonPrinter(size_t bytes, std::string* out) : out_(*out), most_bytes_(out->size() + 16 * bytes + 64) {}

  bool put(uint8_t tag, std::string_view bytes, int depth) {
    if (depth > kDeepestJson || out_.size() > most_bytes_) return false;
    if (tag <= kLargeArrayTag) return put_container(tag, bytes, depth);
    ByteReader in(bytes);
    return put_scalar(tag, &in) && in.ok();
  }

 private:
  template <class Number>
  bool put_integer(ByteReader* in) {
    absl::StrAppend(&out_, in->fixed<Number>());
    return true;
  }

  bool put_scalar(uint8_t tag, ByteReader* in) {
    switch (tag) {
      case kLiteralTag: {
        const auto literal = in->fixed<uint8_t>();
        out_.append(literal == 0 ? "null" : literal == 1 ? "true" : "false");
        return literal <= 2;
      }
      case kInt16Tag:
        return put_integer<int16_t>(in);
      case kUint16Tag:
        return put_integer<uint16_t>(in);
      case kInt32Tag:
        return put_integer<int32_t>(in);
      case kUint32Tag:
        return put_integer<uint32_t>(in);
      case kInt64Tag:
        return put_integer<int64_t>(in);
      case kUint64Tag:
        return put_integer<uint64_t>(in);
      case kDoubleTag:
        return put_json_double(std::bit_cast<double>(in->fixed<uint64_t>()), &out_);
      case kStringTag:
        put_json_text(in->string(), &out_);
        return true;
      default:
        return tag == kOpaqueTag && put_opaque(in, &out_);
    }
  }

  // It has its count and its size, the places of its keys, and for each value a tag and either the value or its place.
  bool put_container(uint8_t tag, std::string_view bytes, int depth) {
    const bool is_object = tag <= kLargeObjectTag;
    const size_t width = tag % 2 == 1 ? 4 : 2;
    ByteReader in(bytes);
    const uint64_t count = take_number(&in, width);
    bytes = bytes.substr(0, take_number(&in, width));
    ByteReader keys(in.raw(is_object ? count * (width + 2) : 0)), values(in.raw(count * (width + 1)));
    if (!in.ok()) return false;
    out_.push_back(is_object ? '{' : '[');
    for (uint64_t i = 0; i < count; ++i) {
      if (i > 0) out_.append(", ");
      if (is_object) {
        const uint64_t at = take_number(&keys, width), size = take_number(&keys, 2);
        if (at + size > bytes.size()) return false;
        put_json_text(bytes.substr(at, size), &out_);
        out_.append(": ");
      }
      const auto inner = values.fixed<uint8_t>();
      std::string_view value = values.raw(width);
      if (inner < kLiteralTag || inner > (width == 4 ? kUint32Tag : kUint16Tag)) {
        ByteReader place(value);
        value = bytes.substr(std::min<size_t>(take_number(&place, width), bytes.size()));
      }
      if (!put(inner, value, depth + 1)) return false;
    }
    out_.push_back(is_object ? '}' : ']');
    return true;
  }

  std::string& out_;
  const size_t most_bytes_;
};
}  // namespace

// A row that had no value when a NOT NULL column was added has no bytes.
bool print_binary_json(std::string_view bytes, std::string* out) {
  if (bytes.empty()) out->append("null");
  return bytes.empty() || JsonPrinter(bytes.size(), out).put(static_cast<uint8_t>(bytes[0]), bytes.substr(1), 0);
}
}  // namespace rs::mysql
