// Digests, hexadecimal digits and Base64. They work on the bytes of a text.
#include <openssl/evp.h>
#include <algorithm>
#include <charconv>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "rows/functions/entries.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
absl::string_view bytes_in(Operands& in) { return {in[0].data, in[0].size}; }

template <const EVP_MD* (*kAlgorithm)()>
Value digest_of(Operands& in) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(in[0].data, in[0].size, digest, &size, kAlgorithm(), nullptr) != 1)
    return in.refuse(0, {"cannot be digested, because OpenSSL's configuration forbids the algorithm", "use sha256"});
  in.empty_buffer() = absl::BytesToHexString({reinterpret_cast<const char*>(digest), size});
  return in.buffered();
}

Value digits_in_base(Operands& in, int base) {
  char digits[64];
  char* const end = std::to_chars(digits, std::end(digits), static_cast<uint64_t>(in.integer(0)), base).ptr;
  absl::AsciiStrToUpper(&in.empty_buffer().append(digits, end));
  return in.buffered();
}

Value to_hexadecimal(Operands& in) {
  if (in[0].type == Type::kInteger) return digits_in_base(in, 16);
  const std::string_view text = to_text(in[0], in.arena());
  in.empty_buffer() = absl::AsciiStrToUpper(absl::BytesToHexString({text.data(), text.size()}));
  return in.buffered();
}

Value to_binary(Operands& in) { return digits_in_base(in, 2); }

Value from_hexadecimal(Operands& in) {
  const auto is_digit = [](char c) { return absl::ascii_isxdigit(static_cast<unsigned char>(c)); };
  if (!std::ranges::all_of(in.text(0), is_digit)) return in.refuse(0, {"is not hexadecimal", "use only 0-9 and a-f"});
  in.empty_buffer() = absl::HexStringToBytes(std::string(in[0].size % 2, '0').append(in.text(0)));
  return in.buffered();
}

Value to_base64(Operands& in) {
  absl::Base64Escape(bytes_in(in), &in.empty_buffer());
  return in.buffered();
}

Value from_base64(Operands& in) {
  if (absl::Base64Unescape(bytes_in(in), &in.empty_buffer())) return in.buffered();
  return in.refuse(0, {"is not Base64", "for the variant of URLs, write translate(COLUMN, '-_', '+/') first"});
}

constexpr Function kEncodingFunctions[] = {
    described({Topic::kText, "md5(text)", "bytes -> text", "the MD5 digest in hexadecimal", "md5('a')"},
              by_row<digest_of<EVP_md5>, Need::kText>),
    described({Topic::kText, "sha1(text)", "bytes -> text", "the SHA-1 digest", "sha1('a')"},
              by_row<digest_of<EVP_sha1>, Need::kText>),
    described({Topic::kText, "sha256(text)", "bytes -> text", "the SHA-256 digest", "sha256('a')"},
              by_row<digest_of<EVP_sha256>, Need::kText>),
    described({Topic::kText, "hex(x)", "bytes -> text", "an integer, or the bytes of a text, in hexadecimal",
               "hex(255)", "to_hex"},
              by_row<to_hexadecimal, Need::kAny>),
    described({Topic::kText, "unhex(text)", "text -> text", "the text that has these bytes", "decode(unhex('4F6B'))",
               "from_hex"},
              by_row<from_hexadecimal, Need::kText>),
    described({Topic::kText, "bin(n)", "integer -> text", "an integer in binary", "bin(10)", "to_binary"},
              by_row<to_binary, Need::kInteger>),
    described({Topic::kText, "to_base64(text)", "bytes -> text", "the bytes in Base64", "to_base64(encode('rain'))",
               "base64"},
              by_row<to_base64, Need::kText>),
    described({Topic::kText, "from_base64(text)", "text -> text", "the text that has these bytes",
               "decode(from_base64('cmFpbg=='))"},
              by_row<from_base64, Need::kText>),
};
}  // namespace

std::span<const Function> encoding_functions() { return kEncodingFunctions; }
}  // namespace rs::rows
