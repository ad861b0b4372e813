// Writes a row that has only fixed columns as one line of JSON. Plain texts and numbers, which most values are, are
// copied straight into the line.
#include "rows/formats/json_columns_writer.h"

#include <cmath>
#include <cstring>

#include "format/json/json_null.h"
#include "format/json/text.h"
#include "rows/value/convert.h"

namespace rs::rows {
namespace {
enum class JsonForm { kBare, kQuoted, kOther };

// Returns how put_json() writes the text of a cell or of a number, where that is easy to tell.
inline JsonForm json_form_of(const Value& value) {
  if (value.size == 0 || value.mark == DecimalMark::kComma) return JsonForm::kOther;
  const char *const begin = value.data + (value.data[0] == '-'), *const end = value.data + value.size;
  const auto after_digits = [end](const char* at) {
    while (at != end && static_cast<uint8_t>(*at - '0') <= 9) ++at;
    return at;
  };
  const char* const next = after_digits(begin);
  const bool is_number = next != begin && (*begin != '0' || next == begin + 1);
  if (is_number && next == end) return JsonForm::kBare;
  if (!is_number || (*next != '.' && (*next | 0x20) != 'e'))
    return value.type == Type::kCell ? JsonForm::kQuoted : JsonForm::kOther;
  const bool has_point = *next == '.' && (value.mark == DecimalMark::kPlain || value.mark == DecimalMark::kPoint);
  return has_point && next + 1 != end && after_digits(next + 1) == end ? JsonForm::kBare : JsonForm::kOther;
}

class JsonColumnsWriter final : public FormatStep {
 public:
  explicit JsonColumnsWriter(const Write& write) : kind_(write.kind), slot_(write.slot) {
    RS_CHECK(write.objects.empty() && !write.columns.empty(), "the rows have only columns");
    for (const WrittenColumn& column : write.columns) {
      std::string key = members_.empty() ? "{" : ",";
      put_json_string(column.name, &key);
      members_.push_back({key + ':' + std::string(kKeyStep, ' '), key.size() + 1, column.slot});
    }
  }

  void run(std::span<Column> slots, Selected rows, Arena* arena, Refusals*) override {
    for (const uint32_t row : rows) {
      size_t size = 0;
      for (const Member& member : members_) size = put_member(member, slots[member.slot][row], size);
      line_[size] = '}';
      slots[slot_][row] = Value::of_text(arena->copy({line_.data(), size + 1}));
    }
  }

 private:
  static constexpr size_t kKeyStep = 32;  // Keys are padded, and copied in pieces of this size.
  struct Member {
    std::string key;  // It begins with a brace or a comma, and ends with a colon.
    size_t key_bytes = 0;
    Slot slot = 0;
  };

  char* room_at(size_t size, size_t more) {
    if (line_.size() < size + more + kKeyStep) line_.resize(2 * (size + more + kKeyStep));
    return line_.data() + size;
  }

  // These take the size of the line, and return its new size.
  size_t put_member(const Member& member, const Value& value, size_t size) {
    const bool is_spelled = value.type == Type::kCell || (value.is_number() && value.data != nullptr);
    const JsonForm form = is_spelled                  ? json_form_of(value)
                          : value.type == Type::kText ? JsonForm::kQuoted
                                                      : JsonForm::kOther;
    const std::string_view text = form == JsonForm::kOther ? std::string_view() : value.text();
    const size_t key_bytes = member.key_bytes, quotes = form == JsonForm::kQuoted ? 1 : 0;
    char* to = room_at(size, key_bytes + text.size());
    for (size_t at = 0; at < key_bytes; at += kKeyStep) std::memcpy(to + at, member.key.data() + at, kKeyStep);
    to += key_bytes;
    to[0] = to[text.size() + 1] = '"';
    if (form == JsonForm::kOther || !copy_if_unescaped(text, to + quotes)) return put_other(value, size + key_bytes);
    return size + key_bytes + text.size() + 2 * quotes;
  }

  [[gnu::noinline]] size_t put_other(const Value& value, size_t size) {
    other_.clear();
    if (value.type == Type::kJson)
      put_strict_json(value.text(), &other_, kind_ == Write::Kind::kJsonWithNan);
    else
      put_json_member(value, kind_, &other_);
    return size + other_.copy(room_at(size, other_.size()), other_.size());
  }

  const Write::Kind kind_;
  const Slot slot_;
  std::vector<Member> members_;
  std::string line_, other_;
};
}  // namespace

std::unique_ptr<FormatStep> make_json_columns_writer(const Write& write) {
  return std::make_unique<JsonColumnsWriter>(write);
}

void put_json_member(const Value& value, Write::Kind kind, std::string* out) {
  RS_CHECK(kind == Write::Kind::kJson || kind == Write::Kind::kJsonWithNan, "the line is JSON");
  if (kind == Write::Kind::kJsonWithNan && value.is_null() && value.data == kJsonNullBytes) {
    out->append(kJsonNull);
    return;
  }
  if (kind == Write::Kind::kJson || value.type != Type::kFloat || std::isfinite(value.real))
    return put_json(value, out);
  out->append(std::isnan(value.real) ? "NaN" : value.real < 0 ? "-Infinity" : "Infinity");
}
}  // namespace rs::rows
