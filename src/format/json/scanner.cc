#include "format/json/scanner.h"

#include <bit>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "format/json/text.h"

namespace rs {
namespace {
using SpanKind = JsonSpan::Kind;
constexpr size_t kKeyCount = 1024, kKeyProbes = 4;
constexpr int64_t kInObject = -1, kOutside = -2;

// The functions below read a PaddedText. No token contains a zero byte, so each of them stops at the end of the text.
// They return the end of what they have read, or null if it is malformed.
inline const char* after_space(const char* at) {
  while (*at == ' ' || *at == '\t' || *at == '\r' || *at == '\n' || *at == kCellBreak) ++at;
  return at;
}

const char* after_escape(const char* at) {
  if (at[1] == 'u') return std::all_of(at + 2, at + 6, absl::ascii_isxdigit) ? at + 6 : nullptr;
  return std::string_view("\"\\/bfnrt").find(at[1]) != std::string_view::npos ? at + 2 : nullptr;
}

[[gnu::always_inline]] inline const char* after_string(const char* at, SpanKind* kind) {
  *kind = SpanKind::kString;
  for (++at;;) {
    // The exclusive or moves the quote next to the control characters, so that one comparison finds them all.
    const uint32_t stops = bits_of_32(at, [](ByteVector bytes) { return ((bytes ^ 2) <= 0x20) | (bytes == '\\'); });
    if (stops == 0) {
      at += 32;
      continue;
    }
    at += std::countr_zero(stops);
    if (*at == '"') [[likely]]
      return at + 1;
    at = *at == '\\' ? after_escape(at) : nullptr;
    if (at == nullptr) return nullptr;
    *kind = SpanKind::kEscapedString;
  }
}

[[gnu::always_inline]] inline const char* after_digits(const char* at) {
  if (static_cast<uint8_t>(*at - '0') > 9) return nullptr;
  for (;; at += 16) {
    const uint32_t others = bits_of(load_bytes(at) - '0' <= 9) ^ 0xffff;
    if (others != 0) return at + std::countr_zero(others);
  }
}

// `at` follows the sign.
[[gnu::always_inline]] inline const char* after_number(const char* at, SpanKind* kind) {
  at = *at == '0' ? at + 1 : after_digits(at);
  *kind = SpanKind::kInteger;
  if (at != nullptr && *at == '.') {
    *kind = SpanKind::kNumber;
    at = after_digits(at + 1);
  }
  if (at != nullptr && (*at | 0x20) == 'e') {
    *kind = SpanKind::kNumber;
    at = after_digits(at + 1 + (at[1] == '+' || at[1] == '-'));
  }
  return at;
}
}  // namespace

// An entry of a small hash table, which later keys may overwrite. `object`, `bytes` and `value` state a fact about the
// paths, whereas `next` and `first` are only guesses.
struct alignas(64) JsonScanner::Key {
  char bytes[32] = {};  // From the comma or brace before the key to its value, both excluded.
  uint32_t mask = 0;    // One bit for each byte that counts.
  uint16_t size = 0;
  uint16_t next = 0;   // The key that followed this one last time.
  uint16_t first = 0;  // The first key within this one's value.
  PathState* object = nullptr;
  PathState* value = nullptr;

  bool is_at(const char* at, const PathState* in) const {
    const uint32_t equal =
        bits_of(load_bytes(at) == load_bytes(bytes)) | bits_of(load_bytes(at + 16) == load_bytes(bytes + 16)) << 16;
    return (~equal & mask) == 0 && object == in;
  }
};

// An object or array that is open.
struct JsonScanner::Level {
  PathState* state;
  Key* owner;     // The nearest key around it.
  int64_t index;  // Of the current element, or kInObject or kOutside.
  uint32_t begin;
};

// Passed only to functions that are inlined, so that it stays in registers.
struct JsonScanner::Cursor {
  const char* at;
  PathState* state;  // Of the value at `at`.
  Key* key;
  Level* level;
};

JsonScanner::JsonScanner(std::vector<JsonPath> paths)
    : found_(paths.size() + 1),
      states_(std::move(paths)),
      levels_(std::make_unique_for_overwrite<Level[]>(kJsonDepthLimit + 1)) {
  levels_[0] = {nullptr, nullptr, kOutside, 0};
}
JsonScanner::~JsonScanner() = default;

bool JsonScanner::fail(const char* at, Fault fault) {
  fault_ = fault;
  fault_offset_ = offset(at);
  RS_CHECK(fault_offset_ <= size_, "the scanner stops at the end of the text");
  return false;
}

std::string JsonScanner::fault() const {
  if (fault_ == Fault::kDepth) return absl::StrCat("more than ", kJsonDepthLimit, " levels of nesting");
  if (fault_ == Fault::kTrailingText) return "unexpected text after the value";
  return fault_offset_ == size_ ? "incomplete JSON" : absl::StrCat("syntax error at byte ", fault_offset_ + 1);
}

void JsonScanner::record_each(const PathState& state, const JsonSpan& span) {
  for (const PathPosition& position : state.positions) {
    JsonSpan& found = found_[position.path];
    if (position.complete && !(position.dotted && found.nested)) {
      found = span;
      found.nested = !position.dotted;
    } else if (!position.dotted && found.nested) {
      found = {};  // A repeated key discards what was found within its earlier value.
    }
  }
}

[[gnu::always_inline]] inline void JsonScanner::record(const PathState& state, const JsonSpan& span) {
  if (state.is_simple) [[likely]]
    found_[state.result] = span;
  else
    record_each(state, {span.begin, span.end, span.kind, true});
}

// Reads a key that was not predicted, and enters it in the table. Returns the start of its value, or null.
const char* JsonScanner::learn_key(const char* at, PathState* object, uint16_t* prediction, PathState** state) {
  const char* const quote = after_space(at);
  SpanKind kind = SpanKind::kString;
  const char* const end = *quote == '"' ? after_string(quote, &kind) : nullptr;
  const char* const colon = end != nullptr ? after_space(end) : nullptr;
  if (colon == nullptr || *colon != ':') {
    fail(colon != nullptr ? colon : quote);
    return nullptr;
  }
  const char* const value = after_space(colon + 1);
  const auto size = static_cast<size_t>(value - at);
  const bool fits = size <= sizeof(Key::bytes);
  size_t index = kKeyCount;  // A key that is too long uses the spare entry, which matches nothing.
  if (fits) {
    constexpr uint64_t kOdd = 0x9e3779b97f4a7c15;
    uint64_t head = 0;
    std::memcpy(&head, quote, sizeof head);
    head &= ~uint64_t{0} >> 8 * (8 - std::min<ptrdiff_t>(8, end - quote));
    const uint64_t tail = static_cast<uint8_t>(end[-2]) + (size << 8) + (reinterpret_cast<uintptr_t>(object) << 16);
    const size_t home = ((head * kOdd) ^ tail) * kOdd >> 32;
    for (size_t probe = 0; probe < kKeyProbes; ++probe) {
      index = (home + probe) % kKeyCount;
      if (keys_[index].object == nullptr) break;
      if (!keys_[index].is_at(at, object)) continue;
      *prediction = static_cast<uint16_t>(index);
      *state = keys_[index].value;
      return value;
    }
  }
  std::string_view name(quote + 1, end - 1);
  if (kind == SpanKind::kEscapedString) {
    unescaped_key_.resize(name.size());
    name = {unescaped_key_.data(), unescape_json(name, unescaped_key_.data())};
  }
  *state = states_.member(*object, name);
  *prediction = static_cast<uint16_t>(index);
  if (!fits) return value;
  Key& key = keys_[index];
  std::memcpy(key.bytes, at, sizeof key.bytes);
  key.mask = ~uint32_t{0} >> (32 - size);
  key.size = static_cast<uint16_t>(size);
  key.object = object;
  key.value = *state;
  return value;
}

[[gnu::always_inline]] inline bool JsonScanner::read_key(Cursor& cursor, uint16_t* prediction) {
  cursor.key = &keys_[*prediction];
  if (cursor.key->is_at(cursor.at, cursor.level->state)) [[likely]] {
    cursor.at += cursor.key->size;
    cursor.state = cursor.key->value;
    return true;
  }
  PathState* state = nullptr;
  cursor.at = learn_key(cursor.at, cursor.level->state, prediction, &state);
  cursor.state = state;
  cursor.key = &keys_[*prediction];
  return cursor.at != nullptr;
}

const char* JsonScanner::read_word(const char* at, SpanKind* kind) {
  static constexpr std::pair<std::string_view, SpanKind> kWords[] = {
      {"null", SpanKind::kNull},     {"true", SpanKind::kTrue},          {"false", SpanKind::kFalse},
      {"NaN", SpanKind::kNotFinite}, {"Infinity", SpanKind::kNotFinite}, {"-Infinity", SpanKind::kNotFinite}};
#pragma GCC unroll 6
  for (const auto& [word, its_kind] : kWords) {
    if (std::memcmp(at, word.data(), word.size()) != 0) continue;
    *kind = its_kind;
    has_non_finite_number_ |= its_kind == SpanKind::kNotFinite;
    return at + word.size();
  }
  return nullptr;
}

// Enters an object or an array that is not empty, and moves to its first value.
[[gnu::always_inline]] inline bool JsonScanner::open(Cursor& cursor) {
  const bool is_object = *cursor.at == '{';
  *++cursor.level = {cursor.state, cursor.key, is_object ? kInObject : 0, offset(cursor.at)};
  ++cursor.at;
  if (is_object) return read_key(cursor, &cursor.key->first);
  cursor.state = states_.element(cursor.state, 0);
  return true;
}

// Moves from the end of a value to the next one, closing levels on the way. `span` becomes the last one closed.
[[gnu::always_inline]] inline bool JsonScanner::advance(Cursor& cursor, JsonSpan* span) {
  for (;;) {
    Level& level = *cursor.level;
    if (level.index == kOutside) return true;
    if (*cursor.at == ',') [[likely]] {
      ++cursor.at;
      if (level.index == kInObject) return read_key(cursor, &cursor.key->next);
      ++level.index;
      cursor.state = level.state->elements.empty() ? states_.elsewhere() : states_.element(level.state, level.index);
      return true;
    }
    if (*cursor.at != (level.index == kInObject ? '}' : ']')) {
      const char* const next = after_space(cursor.at);
      if (next == cursor.at) return fail(next);
      cursor.at = next;
      continue;
    }
    *span = {level.begin, offset(++cursor.at), level.index == kInObject ? SpanKind::kObject : SpanKind::kArray, true};
    if (level.state->has_results)
      for (const PathPosition& position : level.state->positions)
        if (position.complete && found_[position.path].begin == level.begin) found_[position.path].end = span->end;
    cursor.key = level.owner;
    --cursor.level;
  }
}

// Reads one value with all that it contains. Returns its end, or null after fail().
const char* JsonScanner::read_value(const char* at, PathState* state, JsonSpan* whole) {
  Cursor cursor = {at, state, &keys_[kKeyCount], levels_.get()};
  JsonSpan span;
  do {
    const char first = *cursor.at;
    const char* end = nullptr;
    SpanKind kind = SpanKind::kAbsent;
    if (first == '"') {
      end = after_string(cursor.at, &kind);
    } else if (static_cast<uint8_t>(first - '0') <= 9) {
      end = after_number(cursor.at, &kind);
    } else if (first == '{' || first == '[') {
      if (cursor.level == &levels_[kJsonDepthLimit]) {
        fail(cursor.at, Fault::kDepth);
        return nullptr;
      }
      kind = first == '{' ? SpanKind::kObject : SpanKind::kArray;
      end = after_space(cursor.at + 1);
      if (*end != (first == '{' ? '}' : ']')) {
        record(*cursor.state, {offset(cursor.at), 0, kind, true});
        if (!open(cursor)) return nullptr;
        continue;
      }
      ++end;
    } else if (first == '-' && cursor.at[1] != 'I') {
      end = after_number(cursor.at + 1, &kind);
    } else if (after_space(cursor.at) != cursor.at) {
      cursor.at = after_space(cursor.at);
      continue;
    } else {
      SpanKind word = SpanKind::kAbsent;
      end = read_word(cursor.at, &word);
      kind = word;
    }
    if (end == nullptr) {
      fail(cursor.at);
      return nullptr;
    }
    span = {offset(cursor.at), offset(end), kind, true};
    record(*cursor.state, span);
    cursor.at = end;
    if (!advance(cursor, &span)) return nullptr;
  } while (cursor.level != levels_.get());
  RS_CHECK(span.kind != SpanKind::kAbsent && span.end <= size_, "a value was read within the text");
  *whole = span;
  return cursor.at;
}

const char* JsonScanner::start(std::string_view text) {
  if (keys_ == nullptr) [[unlikely]]  // Many scanners never get a text, and this table is most of their cost.
    keys_ = std::make_unique<Key[]>(kKeyCount + 1);
  RS_CHECK(text.size() < UINT32_MAX, "offsets have 32 bits");
  size_ = static_cast<uint32_t>(text.size());
  has_non_finite_number_ = false;
  for (JsonSpan& found : found_) found = {};
  return after_space(text_.assign(text));
}

bool JsonScanner::scan(std::string_view text) {
  const char* const end = read_value(start(text), states_.root(), &whole_);
  if (end == nullptr) return false;
  return offset(end) == size_ || offset(after_space(end)) == size_ || fail(end, Fault::kTrailingText);
}

// Lists the first members of the object at `at`, as long as they are strings or numbers without white space, as
// programs write them. Returns the end of the last one, or that of the brace.
const char* JsonScanner::read_flat_members(const char* at, std::vector<JsonSpan>* children) {
  RS_CHECK(*at == '{' && children->empty(), "the object begins here");
  const auto add = [children, text = text_.data()](const char* begin, const char* end, SpanKind kind) {
    JsonSpan& span = children->emplace_back();
    span.begin = static_cast<uint32_t>(begin - text);
    span.end = static_cast<uint32_t>(end - text);
    span.kind = kind;
    span.nested = true;
  };
  while (at[1] == '"') {
    SpanKind key_kind = SpanKind::kAbsent, kind = SpanKind::kAbsent;
    const char* const colon = after_string(at + 1, &key_kind);
    if (colon == nullptr || *colon != ':') break;
    const char* const value = colon + 1;
    const char* const end = *value == '"' ? after_string(value, &kind) : after_number(value + (*value == '-'), &kind);
    if (end == nullptr) break;
    add(at + 1, colon, key_kind);
    add(value, end, kind);
    at = end;
    if (*at != ',') break;
  }
  return children->empty() ? at + 1 : at;
}

bool JsonScanner::scan_children(std::string_view text, std::vector<JsonSpan>* children) {
  children->clear();
  const char* at = start(text);
  if (*at != '[' && *at != '{') return fail(at);
  const bool is_object = *at == '{';
  whole_ = {offset(at), 0, is_object ? SpanKind::kObject : SpanKind::kArray};
  for (at = after_space(is_object ? read_flat_members(at, children) : at + 1);; at = after_space(at)) {
    const bool follows_key = is_object && children->size() % 2 == 1;
    if (!follows_key && *at == (is_object ? '}' : ']')) break;
    if (!children->empty()) {
      if (*at != (follows_key ? ':' : ',')) return fail(at);
      at = after_space(at + 1);
    }
    if (is_object && !follows_key && *at != '"') return fail(at);
    at = read_value(at, states_.elsewhere(), &children->emplace_back());
    if (at == nullptr) return false;
  }
  whole_.end = offset(at + 1);
  return offset(after_space(at + 1)) == size_ || fail(at + 1, Fault::kTrailingText);
}
}  // namespace rs
