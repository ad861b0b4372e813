#include "format/text/json_field.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "format/json/scanner.h"
#include "format/json/text.h"

namespace rs {
namespace {
constexpr std::string_view kContainerFault = "the path refers to an object or an array";

enum class Surrogate : uint8_t { kNone, kHigh, kLow };

Surrogate surrogate_at(std::string_view json, size_t at) {
  uint32_t unit = 0;
  if (json.substr(at).starts_with("\\u")) std::from_chars(json.data() + at + 2, json.data() + at + 6, unit, 16);
  return unit < 0xd800 || unit > 0xdfff ? Surrogate::kNone : unit < 0xdc00 ? Surrogate::kHigh : Surrogate::kLow;
}

// Returns why a field refuses a text that JsonScanner has accepted, or the empty text. A replay must refuse the same
// lines as the release that first read them.
std::string_view strict_fault(std::string_view json) {
  bool in_string = false;
  for (size_t at = 0; at < json.size(); ++at) {
    const char byte = json[at];
    in_string ^= byte == '"';
    if (byte == '\\') {
      const Surrogate first = surrogate_at(json, at);
      const bool is_pair = first == Surrogate::kHigh && surrogate_at(json, at + 6) == Surrogate::kLow;
      if (first != Surrogate::kNone && !is_pair) return "a string has half of a surrogate pair";
      at += is_pair ? 11 : 1;
    }
    if (in_string) continue;
    if (byte == 'N' || byte == 'I' || byte == kCellBreak) return "syntax error";
    if ((byte == 'e' || byte == 'E') && absl::ascii_isdigit(json[at - 1])) {
      int32_t exponent = 0;
      const char* const digits = json.data() + at + (absl::ascii_isdigit(json[at + 1]) ? 1 : 2);
      if (std::from_chars(digits, json.data() + json.size(), exponent).ec != std::errc()) return "exponent overflow";
    }
  }
  return {};
}

std::string content_of_string(std::string_view quoted) {
  std::string content(quoted.size(), '\0');
  content.resize(unescape_json(quoted.substr(1, quoted.size() - 2), content.data()) - content.data());
  return content;
}

// Bytes that are not UTF-8 stay as they are.
std::string as_json_string(std::string_view content) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t", kLetters = "\"\\bfnrt";
  std::string json = "\"";
  for (const char byte : content) {
    if (const size_t known = kEscaped.find(byte); known != kEscaped.npos)
      json.append({'\\', kLetters[known]});
    else
      json += static_cast<uint8_t>(byte) < ' ' ? absl::StrFormat("\\u%04x", byte) : std::string(1, byte);
  }
  return json + '"';
}

// One step at the beginning of `text`; false: there is none.
bool take_step(std::string_view* text, JsonStep* step) {
  if (text->starts_with('[')) {
    const char* const end = text->data() + text->size();
    const auto [at, error] = std::from_chars(text->data() + 1, end, step->index);
    if (error != std::errc() || step->index < 0 || at == end || *at != ']') return false;
    text->remove_prefix(at + 1 - text->data());
    return true;
  }
  if (!text->starts_with('.')) return false;
  text->remove_prefix(1);
  const bool quoted = text->starts_with('"');
  if (quoted) text->remove_prefix(1);
  const size_t end = std::min(text->find_first_of(quoted ? "\"" : ".[\" "), text->size());
  if (quoted ? end == text->size() : end == 0) return false;
  step->name = text->substr(0, end);
  text->remove_prefix(end + quoted);
  return true;
}

bool collect_names(std::string_view object, const std::string& prefix, JsonScanner* scanner,
                   std::set<std::string>* names) {
  constexpr size_t kMostNames = 10'000, kLongestName = 1000;
  std::vector<JsonSpan> children;
  if (!scanner->scan_children(object, &children) || scanner->whole().kind != JsonSpan::Kind::kObject) return false;
  std::map<std::string, size_t> last_places;  // Of equal keys the last one counts.
  for (size_t i = 0; i < children.size(); i += 2) last_places[content_of_string(children[i].in(object))] = i;
  for (size_t i = 0; i < children.size(); i += 2) {
    const std::string key = content_of_string(children[i].in(object)), name = prefix + key;
    if (last_places.at(key) != i) continue;
    if (names->size() >= kMostNames || name.size() > kLongestName) return false;
    if (children[i + 1].kind != JsonSpan::Kind::kObject)
      names->insert(name);
    else if (!collect_names(children[i + 1].in(object), name + ".", scanner, names))
      return false;
  }
  return true;
}
}  // namespace

bool collect_json_names(std::string_view record, std::set<std::string>* names) {
  JsonScanner scanner({});
  return scanner.scan(record) && strict_fault(record).empty() && collect_names(record, "", &scanner, names);
}

std::optional<JsonPath> parse_json_path(std::string_view text) {
  JsonPath path;
  if (text.starts_with(".[")) text.remove_prefix(1);  // of an array: .[0]
  do {
    if (!take_step(&text, &path.emplace_back())) return std::nullopt;
  } while (!text.empty());
  return path;
}

class JsonField::Parser {
 public:
  explicit Parser(const JsonPath& path) : begins_with_name(path[0].index < 0), scanner(std::vector<JsonPath>{path}) {}

  // Returns why the line is refused, or the empty text. A lenient parser may replace the line by a strict copy.
  std::string parse(std::string_view* line, bool is_lenient) {
    if (!scanner.scan(*line)) return scanner.fault();
    const std::string_view fault = strict_fault(*line);
    if (fault.empty() || !is_lenient) return std::string(fault);
    strict_line_.clear();
    put_strict_json(*line, &strict_line_);
    *line = strict_line_;
    return parse(line, false);
  }

  const bool begins_with_name;
  JsonScanner scanner;
  std::string content;  // Of the string that was found, if it has escapes.

 private:
  std::string strict_line_;
};

JsonField::JsonField(const JsonPath& path, Use use) : use_(use) {
  RS_CHECK(!path.empty(), "a path leads somewhere");
  parser_ = std::make_unique<Parser>(path);
}
JsonField::~JsonField() = default;

bool JsonField::found_container() const { return fault_ == kContainerFault; }

std::optional<std::string_view> JsonField::read(std::string_view line) {
  using enum JsonSpan::Kind;
  if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
  if (is_blank_line(line)) return std::string_view();  // an empty line has no fields
  RS_CHECK(line.find('\n') == line.npos, "one line is read");
  fault_ = parser_->parse(&line, use_ == Use::kLenientField);
  if (!fault_.empty()) return std::nullopt;
  JsonSpan found = parser_->scanner.found(0);
  if (use_ == Use::kFormerField && !found.nested) found = {};
  if (found.kind == kObject || found.kind == kArray) fault_ = kContainerFault;
  if (parser_->scanner.whole().kind == kArray && parser_->begins_with_name && use_ != Use::kFormerField) {
    if (!scanner_) scanner_ = std::make_unique<JsonScanner>(std::vector<JsonPath>());
    std::vector<JsonSpan> elements;
    if (scanner_->scan_children(line, &elements) && std::ranges::count(elements, kObject, &JsonSpan::kind) > 0)
      fault_ = "it is an array of records; use the source json:FILE";
  }
  if (!fault_.empty()) return std::nullopt;
  if (found.kind == kString) return found.in(line).substr(1, found.end - found.begin - 2);
  if (found.kind != kEscapedString) return found.kind == kNull ? std::string_view() : found.in(line);
  std::string& content = parser_->content;
  content = content_of_string(found.in(line));
  if (use_ == Use::kCell) std::ranges::replace(content, '\n', kCellBreak);
  if (content.find('\n') != content.npos) content = as_json_string(content);
  return content;
}
}  // namespace rs
