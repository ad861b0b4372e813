#include "io/yaml_document.h"

#include <yaml-cpp/eventhandler.h>

#include <algorithm>
#include <optional>
#include <sstream>
#include <string_view>

#include "absl/strings/str_cat.h"

namespace rs {
namespace {
constexpr const char* kQuoted = "!";  // the tag of a scalar in quotation marks

// Is there an end to the quotation that begins at `at`? The library takes all up to the end of the text for it.
bool closes(std::string_view text, size_t at) {
  const char mark = text[at];
  for (++at; at < text.size(); ++at) {
    if (mark == '"' && text[at] == '\\') {
      ++at;
    } else if (text[at] == mark) {
      if (mark == '"' || at + 1 == text.size() || text[at + 1] != mark) return true;
      ++at;  // '' is one
    }
  }
  return false;
}

// Where the last document began that the parser was asked for. YAML::LoadAll() would ask for all of them, and never
// ends where a document ends before its text does, as in ",".
class Reading final : public YAML::EventHandler {
 public:
  explicit Reading(std::string_view text) : text_(text) {}
  void OnDocumentStart(const YAML::Mark& mark) override { mark_ = mark; }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& /*mark*/, YAML::anchor_t /*anchor*/) override {}
  void OnAlias(const YAML::Mark& /*mark*/, YAML::anchor_t /*anchor*/) override {}
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t /*anchor*/,
                const std::string& /*value*/) override {
    const auto at = static_cast<size_t>(std::max(0, mark.pos));
    const bool quoted = tag == kQuoted && at < text_.size() && (text_[at] == '"' || text_[at] == '\'');
    if (quoted && !closes(text_, at)) open_ = mark;
  }
  void OnSequenceStart(const YAML::Mark& /*mark*/, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                       YAML::EmitterStyle::value /*style*/) override {}
  void OnSequenceEnd() override {}
  void OnMapStart(const YAML::Mark& /*mark*/, const std::string& /*tag*/, YAML::anchor_t /*anchor*/,
                  YAML::EmitterStyle::value /*style*/) override {}
  void OnMapEnd() override {}

  const YAML::Mark& mark() const { return mark_; }
  const std::optional<YAML::Mark>& open() const { return open_; }  // a quotation that nobody ends

 private:
  const std::string_view text_;
  YAML::Mark mark_;
  std::optional<YAML::Mark> open_;
};
}  // namespace

std::variant<YAML::Node, YamlFault> load_yaml(const std::string& text) {
  try {
    std::istringstream input(text);
    YAML::Parser parser(input);
    constexpr std::string_view kByteOrder = "\xef\xbb\xbf";  // which the library does not count
    Reading reading(std::string_view(text).substr(text.starts_with(kByteOrder) ? kByteOrder.size() : 0));
    if (parser.HandleNextDocument(reading) && parser.HandleNextDocument(reading))
      return YamlFault{reading.mark(), "only one YAML document is allowed"};
    if (reading.open()) return YamlFault{*reading.open(), "unterminated quoted string"};
    return YAML::Load(text);
  } catch (const YAML::Exception& failure) {  // the library's way to say it; errors are values from here on
    return YamlFault{failure.mark, failure.msg};
  }
}

std::string yaml_place(const std::string& path, const YAML::Mark& mark) {
  return mark.is_null() ? path : absl::StrCat(path, ":", mark.line + 1, ":", mark.column + 1);
}
}  // namespace rs
