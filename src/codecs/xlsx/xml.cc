#include "codecs/xlsx/xml.h"

#include <expat.h>

#include <charconv>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/text/utf8_bytes.h"

namespace rs::codecs::xlsx {
namespace {
constexpr uint64_t kMostMemberBytes = uint64_t{2} << 30;
// Sheets shrink to between a fifth and a fiftieth. Deflate can reach a thousandth.
constexpr uint64_t kMostExpansion = 200, kHarmlessMemberBytes = 16 << 20;
constexpr size_t kMostCellBytes = size_t{256} << 10;  // Excel allows 32,767 characters.

// Expat reuses its memory, so the sum of its requests stays small unless a document has huge tokens, deep nesting or
// countless names. Its allocator gets no argument, so the parser that is running lends its allowance to the thread.
constexpr size_t kParserAllowanceBytes = size_t{8} << 20;
thread_local size_t* lent_allowance = nullptr;

void* reallocate_within_allowance(void* old, size_t bytes) {
  if (bytes > *lent_allowance) return nullptr;
  *lent_allowance -= bytes;
  return std::realloc(old, bytes);
}

constexpr XML_Memory_Handling_Suite kBoundedMemory = {
    [](size_t bytes) { return reallocate_within_allowance(nullptr, bytes); }, reallocate_within_allowance,
    [](void* block) { std::free(block); }};

std::string_view without_prefix(std::string_view name) { return name.substr(name.find(':') + 1); }

// XML cannot hold control characters, so a workbook spells them as _x000D_.
std::string without_character_escapes(std::string_view text) {
  constexpr size_t kEscapeBytes = 7;
  std::string plain;
  for (size_t at = text.find("_x"); at != text.npos && at + kEscapeBytes <= text.size(); at = text.find("_x")) {
    uint16_t code = 0;
    const char* const last = text.data() + at + kEscapeBytes - 1;
    const bool is_escape = std::from_chars(last - 4, last, code, 16).ptr == last && *last == '_';
    plain += text.substr(0, is_escape ? at : at + 2);
    text.remove_prefix(at + (is_escape ? kEscapeBytes : 2));
    if (char bytes[4]; is_escape)
      plain.append(bytes, write_utf8(code >= 0xd800 && code < 0xe000 ? 0xfffd : code, bytes));
  }
  return plain.append(text);
}
}  // namespace

std::string_view Attributes::operator[](std::string_view name) const {
  for (const char** pair = pairs; *pair != nullptr; pair += 2)
    if (without_prefix(pair[0]) == name) return pair[1];
  return "";
}

XmlReader::XmlReader(const ZipMember& member)
    : member_(member), pieces_(member), allowance_bytes_(kParserAllowanceBytes) {
  lent_allowance = &allowance_bytes_;
  parser_ = XML_ParserCreate_MM(nullptr, &kBoundedMemory, nullptr);
  lent_allowance = nullptr;
  RS_CHECK(parser_ != nullptr, "a parser fits its allowance");
  XML_SetUserData(parser_, this);
  XML_SetStartElementHandler(parser_, [](void* self, const char* name, const char** pairs) {
    if (auto* reader = static_cast<XmlReader*>(self); reader->fault_.ok()) reader->open(without_prefix(name), {pairs});
  });
  XML_SetEndElementHandler(parser_, [](void* self, const char* name) {
    if (auto* reader = static_cast<XmlReader*>(self); reader->fault_.ok()) reader->close(without_prefix(name));
  });
  XML_SetCharacterDataHandler(parser_, [](void* self, const char* text, int size) {
    if (auto* reader = static_cast<XmlReader*>(self); reader->fault_.ok())
      reader->add_text({text, static_cast<size_t>(size)});
  });
  XML_SetStartDoctypeDeclHandler(parser_, [](void* self, const char*, const char*, const char*, int) {
    auto* reader = static_cast<XmlReader*>(self);
    reader->fail(reader->member_.name + " has a DOCTYPE, which no workbook needs");
  });
  if (member.size > kMostMemberBytes)
    fault_ = absl::DataLossError(member.name + " is larger than 2 GiB");
  else if (member.size > kHarmlessMemberBytes && member.size > member.packed.size() * kMostExpansion)
    fault_ =
        absl::DataLossError(absl::StrCat(member.name, " expands to more than ", kMostExpansion, " times its size"));
}

XmlReader::~XmlReader() { XML_ParserFree(parser_); }

void XmlReader::fail(const std::string& why) {
  fault_.Update(absl::DataLossError(why));
  XML_StopParser(parser_, XML_FALSE);
}

StatusOr<bool> XmlReader::step() {
  RS_RETURN_IF_ERROR(fault_);
  const StatusOr<std::string_view> piece = pieces_.next();
  fault_ = piece.status();
  RS_RETURN_IF_ERROR(fault_);
  lent_allowance = &allowance_bytes_;
  const XML_Status parsed = XML_Parse(parser_, piece->data(), static_cast<int>(piece->size()), piece->empty());
  lent_allowance = nullptr;
  if (parsed == XML_STATUS_OK) return !piece->empty();
  const XML_Error error = XML_GetErrorCode(parser_);
  fault_.Update(absl::DataLossError(error == XML_ERROR_NO_MEMORY
                                        ? member_.name + " has XML that is too complex"
                                        : member_.name + " has invalid XML: " + XML_ErrorString(error)));
  return fault_;
}

Status XmlReader::read_all() {
  StatusOr<bool> has_more = true;
  while (has_more.value_or(false)) has_more = step();
  return has_more.status();
}

void RichText::open(std::string_view name) {
  is_phonetic_ |= name == "rPh";
  is_wanted_ = !is_phonetic_ && (name == "t" || name == "v");
}

void RichText::close(std::string_view name) {
  is_phonetic_ &= name != "rPh";
  is_wanted_ = false;
}

bool RichText::add(std::string_view text) {
  if (is_wanted_) text_ += text;
  return text_.size() <= kMostCellBytes;
}

std::string RichText::take() {
  std::string text = std::exchange(text_, {});
  return text.find("_x") == text.npos ? std::move(text) : without_character_escapes(text);
}
}  // namespace rs::codecs::xlsx
