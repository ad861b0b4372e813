#include "format/table/json_records.h"

#include <algorithm>

#include "base/check.h"
#include "format/json/text.h"

namespace rs {
namespace {
constexpr std::string_view kJsonSpaces = " \t\r";

// Returns the position of the quote that closes the string at `open`, or the size of the text.
size_t closing_quote(std::string_view text, size_t open) {
  RS_CHECK(text[open] == '"', "a string starts with a quote");
  size_t at = open + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at, text.size());
}

class JsonOutliner {
 public:
  JsonOutliner(std::string_view text, JsonNames* names, const JsonLeafVisitor* visit = nullptr)
      : text_(text), names_(*names), visit_(visit) {}

  JsonOutline run() {
    while (!at_end()) {
      if (!take('{') || !members(1, true)) return at_end() ? JsonOutline::kTruncated : JsonOutline::kBroken;
    }
    return JsonOutline::kValid;
  }

 private:
  static constexpr size_t kMostLevels = 1000, kMostPaths = 10'000, kLongestPath = 1000;

  bool at_end() {
    at_ = std::min(text_.find_first_not_of(kJsonSpaces, at_), text_.size());
    return at_ == text_.size();
  }
  bool take(char c) {
    if (at_end() || text_[at_] != c) return false;
    ++at_;
    return true;
  }
  bool take_string(std::string_view* quoted) {
    if (at_end() || text_[at_] != '"') return false;
    const size_t begin = at_;
    at_ = closing_quote(text_, at_);
    if (at_ == text_.size()) return false;
    *quoted = text_.substr(begin, ++at_ - begin);
    return true;
  }

  // Appends the key to path_. Returns false if the path cannot be listed.
  bool add_path(std::string_view quoted) {
    const size_t begin = path_.size();
    path_.resize(begin + quoted.size());
    const char* const end = unescape_json(quoted.substr(1, quoted.size() - 2), path_.data() + begin);
    path_.resize(static_cast<size_t>(end - path_.data()));
    const bool fits = path_.size() <= kLongestPath && names_.paths.size() < kMostPaths;
    if (fits && visit_ == nullptr && names_.paths.insert(path_).second) names_.in_order.push_back(path_);
    names_.complete &= fits;
    path_ += '.';
    return fits;
  }

  // Members of objects within arrays are not `named`.
  bool members(size_t depth, bool named) {
    if (take('}')) return true;
    const size_t prefix = path_.size();
    do {
      std::string_view key;
      if (!take_string(&key) || !take(':') || !value(depth, named && add_path(key))) return false;
      path_.resize(prefix);
    } while (take(','));
    return take('}');
  }

  bool value(size_t depth, bool named) {
    if (at_end() || depth >= kMostLevels) return false;
    if (take('{')) return members(depth + 1, named);
    const size_t begin = at_;
    if (!leaf(depth)) return false;
    if (named && visit_ != nullptr) (*visit_)({path_.data(), path_.size() - 1}, text_.substr(begin, at_ - begin));
    return true;
  }

  bool leaf(size_t depth) {
    if (take('[')) {
      if (take(']')) return true;
      do {
        if (!value(depth + 1, false)) return false;
      } while (take(','));
      return take(']');
    }
    if (std::string_view quoted; text_[at_] == '"') return take_string(&quoted);
    const size_t begin = at_;
    at_ = std::min(text_.find_first_of(",}] \t\r{[\":", at_), text_.size());
    return at_ > begin;
  }

  const std::string_view text_;
  JsonNames& names_;
  const JsonLeafVisitor* const visit_;  // If it is set, no paths are collected.
  size_t at_ = 0;
  std::string path_;
};
}  // namespace

bool visit_json_leaves(std::string_view object, const JsonLeafVisitor& visit) {
  JsonNames names;
  return JsonOutliner(object, &names, &visit).run() == JsonOutline::kValid && names.complete;
}

bool split_objects(std::string_view line, std::vector<std::string_view>* objects) {
  objects->clear();
  for (size_t at = line.find_first_not_of(kJsonSpaces); at != line.npos; at = line.find_first_not_of(kJsonSpaces, at)) {
    if (line[at] != '{') return false;
    const size_t begin = at++;
    for (size_t depth = 1; depth > 0; ++at) {
      if (at >= line.size()) return false;
      if (line[at] == '{') ++depth;
      if (line[at] == '}') --depth;
      if (line[at] == '"') at = closing_quote(line, at);
    }
    RS_CHECK(line[at - 1] == '}', "an object ends with a brace");
    objects->push_back(line.substr(begin, at - begin));
  }
  return true;
}

bool may_hold_several_objects(std::string_view line, bool commas) {
  for (size_t at = line.find('}'); at != line.npos; at = line.find('}', at)) {
    at = line.find_first_not_of(commas ? ", \t\r" : kJsonSpaces, at + 1);
    if (at != line.npos && line[at] == '{') return true;
  }
  return false;
}

JsonOutline outline_objects(std::string_view line, JsonNames* names) { return JsonOutliner(line, names).run(); }
}  // namespace rs
