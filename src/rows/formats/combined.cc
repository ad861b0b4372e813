// Reads the access logs of Apache and nginx, in the combined or the common format:
//
//   client ident user [time] "method path?query protocol" status bytes "referer" "agent" extra
#include <array>
#include <bit>

#include "format/text/byte_vector.h"
#include "rows/formats/parse_step.h"
#include "rows/value/short_number.h"

namespace rs::rows {
namespace {
class CombinedFormat {
 public:
  // The positions are stored in plans.
  enum Field {
    kClient,
    kIdent,
    kUser,
    kTime,
    kMethod,
    kPath,
    kQuery,
    kProtocol,
    kStatus,
    kBytes,
    kReferer,
    kAgent,
    kExtra
  };
  static constexpr std::array kNames = {"client",   "ident",  "user",  "time",    "method", "path", "query",
                                        "protocol", "status", "bytes", "referer", "agent",  "extra"};

  explicit CombinedFormat(const Parse& parse) : parse_(parse) {}

  bool read(std::string_view text, ParsedRow row, Arena* arena) {
    begin_ = padded_.assign(text);
    end_ = begin_ + text.size();
    has_escapes_ = false;
    const char* at = read_origin(begin_);
    if (at != nullptr) at = read_request(at);
    if (at != nullptr) at = read_number(at, kStatus);
    if (at != nullptr) at = read_number(at, kBytes);
    if (at == nullptr || !read_rest(at) || !read_time()) return false;
    for (size_t i = 0; i < parse_.columns.size(); ++i) {
      const uint32_t field = parse_.columns[i].position;
      const Range range = field < fields_.size() ? fields_[field] : Range();
      convert(field, {text.data() + range.begin, range.size}, arena, &row[i]);
    }
    return true;
  }

  Status refusal(std::string_view text) const {
    return no_match(parse_, text, "in the combined or common log format",
                    "expected CLIENT - USER [TIME] \"REQUEST\" STATUS BYTES; read other layouts with parse regex");
  }

 private:
  struct Range {
    uint32_t begin = 0, size = 0;
  };

  void set(Field field, const char* begin, const char* end) {
    fields_[field] = {static_cast<uint32_t>(begin - begin_), static_cast<uint32_t>(end - begin)};
  }

  // Returns the first `a` or `b` from `at` on, or `limit` if there is none before it.
  [[gnu::always_inline]] static const char* find(const char* at, const char* limit, char a, char b) {
    for (; at < limit; at += 32) {
      const uint32_t hits =
          bits_of_32(at, [&](ByteVector bytes) { return (bytes == each_byte(a)) | (bytes == each_byte(b)); });
      if (hits != 0) return std::min(at + std::countr_zero(hits), limit);
    }
    return limit;
  }
  [[gnu::always_inline]] static const char* find(const char* at, const char* limit, char c) {
    return find(at, limit, c, c);
  }

  // Returns the quote that closes the text at `at`, or the end of the line.
  [[gnu::always_inline]] const char* closing_quote(const char* at) {
    for (at = find(at, end_, '"', '\\'); *at == '\\'; at = find(at + 2, end_, '"', '\\')) has_escapes_ = true;
    return at;
  }

  // Each of these returns the end of what it has read, or null if the line is in another format.
  const char* read_origin(const char* client) {
    const char* const ident = find(client, end_, ' ') + 1;
    const char* const user = std::memcmp(ident, "- ", 2) == 0 ? ident + 2 : find(ident, end_, ' ') + 1;
    const char* bracket = user + 2;
    if (std::memcmp(user, "- [", 3) != 0) {
      for (bracket = find(user, end_, '['); bracket != end_ && bracket[-1] != ' ';)
        bracket = find(bracket + 1, end_, '[');
      if (bracket == end_ || bracket < user + 2) return nullptr;
      // A user's name may contain spaces, but after a real ident they mean that the line has further leading fields.
      if (user != ident + 2 && find(user, end_, ' ') != bracket - 1) return nullptr;
    }
    const char* const close = find(bracket, end_, ']');
    if (ident == client + 1 || std::memcmp(close, "] \"", 3) != 0) return nullptr;
    set(kClient, client, ident - 1);
    set(kIdent, ident, user - 1);
    set(kUser, user, bracket - 1);
    set(kTime, bracket + 1, close);
    return close + 3;
  }

  // Whatever a client sent is logged, so a request without a method is kept as the path.
  const char* read_request(const char* method) {
    const char* const end = closing_quote(method);
    if (end == end_) return nullptr;
    const char* const space = find(method, end, ' ');
    const bool has_method = space != end && *method >= 'A' && *method <= 'Z';
    const char* const path = has_method ? space + 1 : method;
    const char* protocol = end;
    if (has_method && end - path > 9 && std::memcmp(end - 9, " HTTP/", 6) == 0) protocol = end - 8;
    if (has_method && end - path > 7 && std::memcmp(end - 7, " HTTP/", 6) == 0) protocol = end - 6;
    const char* const target_end = protocol == end ? end : protocol - 1;
    const char* const mark = has_method ? find(path, target_end, '?') : end;
    set(kMethod, method, has_method ? space : method);
    set(kPath, path, mark);
    set(kQuery, std::min(mark + 1, target_end), target_end);
    set(kProtocol, protocol, end);
    return end + 1;
  }

  const char* read_number(const char* space, Field field) {
    const char* const digits = space + 1;
    const auto count = *digits == '-' ? 1 : std::countr_one(bits_of(load_bytes(digits) - '0' <= 9));
    const char* const end = digits + count;
    if (*space != ' ' || count == 0 || (end != end_ && *end != ' ' && *end != kCellBreak)) return nullptr;
    set(field, digits, end);
    return end;
  }

  bool read_rest(const char* at) {
    fields_[kReferer] = fields_[kAgent] = {};
    for (const Field field : {kReferer, kAgent}) {
      if (std::memcmp(at, " \"", 2) != 0) break;
      const char* const end = closing_quote(at + 2);
      if (end == end_) return false;
      set(field, at + 2, end);
      at = end + 1;
    }
    while (*at == ' ' || *at == kCellBreak) ++at;
    RS_CHECK(at <= end_, "the padding stops every search");
    set(kExtra, at, end_);
    return true;
  }

  // The time is read even if the job does not use it, so that all jobs agree on which lines are rows.
  bool read_time() {
    const std::string_view text(begin_ + fields_[kTime].begin, fields_[kTime].size);
    if (text == last_time_text_) return !text.empty();
    const std::optional<Value> time = as_time(Value::of_text(text));
    if (!time || time->is_null()) return false;
    last_time_text_ = text;
    last_time_ = time->integer;
    return true;
  }

  // Removes the backslash before a quote or a backslash. Escapes of other bytes, such as \x16, stay readable.
  static std::string_view without_escapes(std::string_view text, Arena* arena) {
    char* to = arena->reserve(text.size());
    for (size_t i = 0; i < text.size(); ++i) {
      i += text[i] == '\\' && i + 1 < text.size() && (text[i + 1] == '"' || text[i + 1] == '\\');
      *to++ = text[i];
    }
    return arena->commit(to);
  }

  void convert(uint32_t field, std::string_view text, Arena* arena, Value* value) const {
    if (text.empty() || text == "-") {
      *value = {};
    } else if (field == kStatus || field == kBytes) {
      const bool is_number = parse_short_number(text, DecimalMark::kPlain, value);
      RS_CHECK(is_number, "read_number() has checked the digits");
      value->data = text.data();
      value->size = static_cast<uint32_t>(text.size());
    } else if (field == kTime) {
      *value = Value::of_time(last_time_);
    } else if (field == kExtra) {
      *value = Value::of_cell(with_line_feeds(text, arena));
    } else {
      *value = Value::of_text(has_escapes_ && field >= kMethod ? without_escapes(text, arena) : text);
    }
  }

  const Parse& parse_;
  PaddedText padded_;
  const char* begin_ = nullptr;
  const char* end_ = nullptr;
  std::array<Range, kNames.size()> fields_;
  bool has_escapes_ = false;
  std::string last_time_text_;  // Neighbouring lines usually have the same time.
  int64_t last_time_ = 0;
};
}  // namespace

std::vector<std::string> combined_columns() { return {CombinedFormat::kNames.begin(), CombinedFormat::kNames.end()}; }

std::unique_ptr<FormatStep> make_combined_parser(const Parse& parse) {
  return std::make_unique<ParseStep<CombinedFormat>>(parse);
}
}  // namespace rs::rows
