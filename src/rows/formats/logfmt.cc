// Reads lines such as: level=info msg="request done" took=12ms cached
#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "format/json/text.h"
#include "rows/formats/parse_step.h"

namespace rs::rows {
namespace {
class LogfmtFormat {
 public:
  explicit LogfmtFormat(const Parse& parse) : parse_(parse) {
    for (const ParsedColumn& column : parse.columns) keys_.push_back(logfmt_key(column.path));
  }

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    if (!split(text)) return false;
    for (size_t i = 0; i < keys_.size(); ++i) {
      const auto last =
          std::find_if(pairs_.rbegin(), pairs_.rend(), [&](const Pair& pair) { return pair.key == keys_[i]; });
      row[i] = keys_[i].empty() ? as_object(arena) : last != pairs_.rend() ? value_of(*last, arena) : Value();
    }
    return true;
  }

  Status refusal(std::string_view text) const {
    if (has_open_quote_)
      return no_match(parse_, text, "valid logfmt: a quote is not closed", "check whether the line was cut off");
    return no_match(parse_, text, "valid logfmt: it has no key=value", "read other layouts with parse regex");
  }

 private:
  struct Pair {
    enum class Form : uint8_t { kBare, kPlain, kQuoted, kEscaped };
    std::string_view key, value;
    Form form = Form::kBare;
  };

  static bool is_space(char c) { return static_cast<uint8_t>(c) <= ' '; }

  bool split(std::string_view text) {
    pairs_.clear();
    has_open_quote_ = false;
    bool has_value = false;
    const char* const end = text.data() + text.size();
    for (const char* at = text.data(); at != end;) {
      if (is_space(*at)) {
        ++at;
        continue;
      }
      const char* const key = at;
      at = std::find_if(at + 1, end, [](char c) { return c == '=' || is_space(c); });
      Pair& pair = pairs_.emplace_back(Pair{{key, at}, {}});
      if (at == end || *at != '=') continue;
      has_value = true;
      const bool is_quoted = ++at != end && *at == '"';
      const char* const value = at + is_quoted;
      pair.form = is_quoted ? Pair::Form::kQuoted : Pair::Form::kPlain;
      for (at = value; at != end && (is_quoted ? *at != '"' : !is_space(*at)); ++at) {
        if (!is_quoted || *at != '\\' || at + 1 == end) continue;
        pair.form = Pair::Form::kEscaped;
        ++at;
      }
      pair.value = {value, at};
      has_open_quote_ = is_quoted && at == end;
      if (has_open_quote_) return false;
      at += is_quoted;
    }
    return has_value;
  }

  static Value value_of(const Pair& pair, Arena* arena) {
    if (pair.form == Pair::Form::kBare) return Value::of_boolean(true);
    if (pair.form == Pair::Form::kPlain) return cell_or_null(pair.value);
    if (pair.value.empty()) return Value::of_text("");
    const std::string_view text = with_line_feeds(pair.value, arena);
    if (pair.form == Pair::Form::kQuoted) return Value::of_cell(text);
    return Value::of_cell(arena->commit(unescape_json(text, arena->reserve(text.size()))));
  }

  Value as_object(Arena* arena) {
    RS_CHECK(!pairs_.empty(), "a record has a pair");
    object_.clear();
    last_of_key_.clear();
    for (const Pair& pair : pairs_) last_of_key_[pair.key] = &pair;
    for (const Pair& pair : pairs_) {
      if (last_of_key_.size() < pairs_.size() && last_of_key_[pair.key] != &pair) continue;
      object_ += object_.empty() ? '{' : ',';
      put_json_string(pair.key, &object_);
      object_ += ':';
      put_json(value_of(pair, arena), &object_);
    }
    return Value::of_json(arena->copy(object_ += '}'));
  }

  const Parse& parse_;
  std::vector<std::string> keys_;  // Of each column; empty for the whole record.
  std::vector<Pair> pairs_;
  bool has_open_quote_ = false;
  absl::flat_hash_map<std::string_view, const Pair*> last_of_key_;
  std::string object_;
};
}  // namespace

std::string logfmt_key(const JsonPath& path) {
  std::string key;
  for (const JsonStep& step : path) {
    if (step.index >= 0)
      absl::StrAppend(&key, "[", step.index, "]");
    else
      absl::StrAppend(&key, &step == path.data() ? "" : ".", step.name);
  }
  return key;
}

std::unique_ptr<FormatStep> make_logfmt_parser(const Parse& parse) {
  return std::make_unique<ParseStep<LogfmtFormat>>(parse);
}
}  // namespace rs::rows
