#include "format/text/json_field.h"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/src.hpp>
#include <charconv>

#include "base/check.h"
#include "format/json/scanner.h"
#include "format/json/text.h"

namespace rs {
namespace {
constexpr std::string_view kContainerFault = "the path refers to an object or an array";

using JsonText = boost::json::string_view;
using JsonError = boost::json::error_code;

}  // namespace

// What the parser calls. It keeps a Level for each open container that lies on the path.
class JsonPathFinder {
 public:
  static constexpr size_t max_object_size = -1, max_array_size = -1, max_key_size = -1, max_string_size = -1;

  JsonPathFinder(const JsonPath& path, bool dotted_keys) : path_(path), dotted_keys_(dotted_keys) {}

  std::string value;
  bool is_container = false;  // the path ends at an object or an array
  bool is_records = false;    // The line is an array of objects, and the path begins with a name.

  bool on_document_begin(JsonError&) {
    value.clear();
    key_.clear();
    levels_.clear();
    depth_ = 0;
    is_container = is_records = has_nested_ = in_scalar_ = false;
    return true;
  }
  bool on_document_end(JsonError&) { return true; }
  bool on_object_begin(JsonError&) { return enter(kNoArray); }
  bool on_object_end(size_t, JsonError&) { return leave(); }
  bool on_array_begin(JsonError&) { return enter(0); }
  bool on_array_end(size_t, JsonError&) { return leave(); }
  bool on_key_part(JsonText part, size_t, JsonError&) { return key_.append(part.data(), part.size()), true; }
  bool on_key(JsonText rest, size_t, JsonError&) {
    key_.append(rest.data(), rest.size());
    if (depth_ == levels_.size()) {
      key_steps_ = steps_of_key(levels_.back().steps);
      key_dotted_ = levels_.back().dotted || key_steps_ > 1;
      if (key_steps_ == 1 && !key_dotted_ && has_nested_) {  // Of equal keys the last one counts.
        value.clear();
        is_container = has_nested_ = false;
      }
    }
    key_.clear();
    return true;
  }
  bool on_string_part(JsonText part, size_t, JsonError&) { return scalar(part, false); }
  bool on_string(JsonText rest, size_t, JsonError&) { return scalar(rest, true); }
  bool on_number_part(JsonText part, JsonError&) { return scalar(part, false); }
  bool on_int64(int64_t, JsonText rest, JsonError&) { return scalar(rest, true); }
  bool on_uint64(uint64_t, JsonText rest, JsonError&) { return scalar(rest, true); }
  bool on_double(double, JsonText rest, JsonError&) { return scalar(rest, true); }
  bool on_bool(bool is, JsonError&) { return scalar(is ? "true" : "false", true); }
  bool on_null(JsonError&) { return scalar("", true); }
  bool on_comment_part(JsonText, JsonError&) { return true; }
  bool on_comment(JsonText, JsonError&) { return true; }

 private:
  static constexpr int64_t kNoArray = -1;

  struct Level {
    size_t steps = 0;          // Of the path, which lead to this value.
    bool dotted = false;       // A key on the way stood for several steps.
    int64_t index = kNoArray;  // Of an array: the elements that were seen.
  };

  // How many steps of the path, from `first` on, the key names; 0 if it is another key.
  size_t steps_of_key(size_t first) const {
    std::string_view rest = key_;
    for (size_t step = first; step < path_.size() && path_[step].index < 0 && rest.starts_with(path_[step].name);
         ++step) {
      rest.remove_prefix(path_[step].name.size());
      if (rest.empty()) return step + 1 - first;
      if (rest[0] != '.' || !dotted_keys_) break;
      rest.remove_prefix(1);
    }
    return 0;
  }
  // A value begins. Returns how far the path leads to it, or none if it lies beside the path.
  std::optional<Level> reached() {
    if (depth_ != levels_.size()) return std::nullopt;
    if (depth_ == 0) return Level{};
    Level& around = levels_.back();
    RS_CHECK(around.steps < path_.size(), "the path goes on within this container");
    const bool by_key = around.index == kNoArray;
    const size_t steps = by_key ? key_steps_ : path_[around.steps].index == around.index++;
    if (steps == 0) return std::nullopt;
    return Level{around.steps + steps, by_key ? key_dotted_ : around.dotted};
  }
  // Returns whether the value that begins at `level` replaces the answer so far.
  bool take(const std::optional<Level>& level) {
    if (!level || level->steps < path_.size() || (level->dotted && has_nested_)) return false;
    has_nested_ = !level->dotted;
    is_container = false;
    value.clear();
    return true;
  }
  bool enter(int64_t index) {
    is_records |= depth_ == 1 && index == kNoArray && levels_[0].index != kNoArray && path_[0].index < 0;
    const std::optional<Level> level = reached();
    if (take(level)) is_container = true;
    ++depth_;
    if (level && level->steps < path_.size()) levels_.push_back({level->steps, level->dotted, index});
    return true;
  }
  bool leave() {
    RS_CHECK(depth_ > 0 && levels_.size() <= depth_, "what closes was open");
    if (levels_.size() == depth_--) levels_.pop_back();
    return true;
  }
  bool scalar(JsonText part, bool ends) {
    if (!std::exchange(in_scalar_, !ends)) taken_ = take(reached());
    if (taken_) value.append(part.data(), part.size());
    return true;
  }

  const JsonPath path_;
  const bool dotted_keys_;
  std::vector<Level> levels_;
  size_t depth_ = 0, key_steps_ = 0;
  bool has_nested_ = false;  // The answer so far was found without a dotted key.
  bool key_dotted_ = false, in_scalar_ = false, taken_ = false;
  std::string key_;
};

namespace {
boost::json::parse_options options() {
  boost::json::parse_options options;
  options.max_depth = kJsonDepthLimit;
  options.allow_invalid_utf8 = true;  // lines are bytes
  return options;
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

bool collect_names(const boost::json::object& object, const std::string& prefix, std::set<std::string>* names) {
  constexpr size_t kMostNames = 10'000, kLongestName = 1000;
  for (const auto& entry : object) {
    const std::string name = prefix + std::string(entry.key());
    if (names->size() >= kMostNames || name.size() > kLongestName) return false;
    if (!entry.value().is_object())
      names->insert(name);
    else if (!collect_names(entry.value().get_object(), name + ".", names))
      return false;
  }
  return true;
}
}  // namespace

bool collect_json_names(std::string_view record, std::set<std::string>* names) {
  JsonError error;
  const boost::json::value value = boost::json::parse(JsonText(record.data(), record.size()), error, {}, options());
  return !error && value.is_object() && collect_names(value.get_object(), "", names);
}

std::optional<JsonPath> parse_json_path(std::string_view text) {
  JsonPath path;
  if (text.starts_with(".[")) text.remove_prefix(1);  // of an array: .[0]
  do {
    if (!take_step(&text, &path.emplace_back())) return std::nullopt;
  } while (!text.empty());
  return path;
}

class JsonField::Parser : public boost::json::basic_parser<JsonPathFinder> {
 public:
  Parser(const JsonPath& path, bool dotted_keys) : basic_parser(options(), path, dotted_keys) {}

  // Returns why the line is not one value, or the empty text.
  std::string parse(std::string_view line) {
    reset();
    JsonError error;
    const size_t read = write_some(false, line.data(), line.size(), error);
    return error ? error.message() : read < line.size() ? "unexpected text after the value" : "";
  }
};

JsonField::JsonField(const JsonPath& path, Use use)
    : parser_(std::make_unique<Parser>(path, use != Use::kFormerField)), use_(use) {
  RS_CHECK(!path.empty(), "a path leads somewhere");
}
JsonField::~JsonField() = default;

bool JsonField::found_container() const { return fault_ == kContainerFault; }

std::optional<std::string_view> JsonField::read(std::string_view line) {
  if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
  if (is_blank_line(line)) return std::string_view();  // an empty line has no fields
  RS_CHECK(line.find('\n') == line.npos, "one line is read");
  fault_ = parser_->parse(line);
  if (!fault_.empty() && use_ == Use::kLenientField) {
    if (!scanner_) scanner_ = std::make_unique<JsonScanner>(std::vector<JsonPath>());
    if (!scanner_->scan(line)) return std::nullopt;
    std::string strict;
    put_strict_json(line, &strict);
    fault_ = parser_->parse(strict);
  }
  if (!fault_.empty()) return std::nullopt;
  if (parser_->handler().is_container)
    fault_ = kContainerFault;
  else if (parser_->handler().is_records && use_ != Use::kFormerField)
    fault_ = "it is an array of records; use the source json:FILE";
  if (!fault_.empty()) return std::nullopt;
  std::string& value = parser_->handler().value;
  if (use_ == Use::kCell) std::replace(value.begin(), value.end(), '\n', kCellBreak);
  if (value.find('\n') != value.npos) value = boost::json::serialize(JsonText(value));
  return value;
}
}  // namespace rs
