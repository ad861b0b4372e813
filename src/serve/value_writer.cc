#include "serve/value_writer.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "pgwire/replies.h"
#include "rows/formats/jsonb.h"
#include "rows/value/convert.h"
#include "rows/value/distant_times.h"
#include "rows/value/interval.h"
#include "rows/value/times.h"

namespace rs::serve {
namespace {
using pgwire::put_big_endian;

void put_signed(int64_t number, size_t bytes, std::string* out) {
  put_big_endian(static_cast<uint64_t>(number), bytes, out);
}

// The digits of a binary numeric have the base 10000.
void put_binary_numeric(std::string text, std::string* out) {
  if (text == "NaN" || text.ends_with("Infinity")) {
    const uint64_t sign = text == "NaN" ? kNanNumeric : text[0] == '-' ? kMinusInfiniteNumeric : kInfiniteNumeric;
    return put_big_endian(sign << 16, 8, out);
  }
  const bool is_negative = text.starts_with('-');
  text.erase(0, is_negative ? 1 : 0);
  const size_t whole = std::min(text.find('.'), text.size()), scale = text.size() - std::min(whole + 1, text.size());
  std::erase(text, '.');
  text.insert(0, (4 - whole % 4) % 4, '0').append((4 - scale % 4) % 4, '0');
  const size_t nonzero = text.find_first_not_of('0'), first = nonzero / 4;
  const size_t count = nonzero == std::string::npos ? 0 : text.find_last_not_of('0') / 4 + 1 - first;
  put_big_endian(count, 2, out);
  put_big_endian(count == 0 ? 0 : (whole + 3) / 4 - 1 - first, 2, out);
  put_big_endian(is_negative && count > 0 ? kNegativeNumeric : 0, 2, out);
  put_big_endian(scale, 2, out);
  for (size_t digit = first; digit < first + count; ++digit) put_signed(std::stoi(text.substr(4 * digit, 4)), 2, out);
}

template <class Real>
bool put_binary_real(const rows::Value& value, std::string* out) {
  const std::optional<rows::Value> number = rows::postgres_number(value);
  if (!number) return false;
  const auto real = static_cast<Real>(rows::signed_double(*number));
  put_big_endian(std::bit_cast<std::conditional_t<sizeof real == 4, uint32_t, uint64_t>>(real), sizeof real, out);
  return true;
}

bool put_binary_time(const PostgresType& type, const rows::Value& value, std::string* out) {
  const auto bytes = static_cast<size_t>(type.size);
  const bool is_clock = type.kind == DataType::Kind::kTime;
  const rows::Value time = (is_clock ? rows::as_duration(value) : rows::as_any_time(value)).value_or(rows::Value());
  const int64_t most = INT64_MAX >> (64 - 8 * bytes),
                micros = time.integer - (is_clock ? 0 : kPostgresEpochDays * rows::kDayMicros);
  if (rows::is_infinite_time(time))
    put_signed(time.integer < 0 ? -most - 1 : most, bytes, out);
  else
    put_signed(type.kind == DataType::Kind::kDate ? rows::floor_divide(micros, rows::kDayMicros) : micros, bytes, out);
  return !time.is_null();
}

bool put_binary_interval(const rows::Value& value, std::string* out) {
  const std::optional<rows::CalendarInterval> span = rows::as_calendar_interval(value);
  if (!span) return false;
  put_signed(span->micros, 8, out);
  put_signed(span->days, 4, out);
  put_signed(span->months, 4, out);
  return true;
}
}  // namespace

bool ValueWriter::write(const WireType& type, const rows::Value& value, bool is_binary, std::string* out) {
  has_foreign_letter_ = false;
  if (!is_binary) return write_text(type, value, out);
  arena_.clear();
  return type.is_array ? write_array(type, value, out) : write_scalar(type, value, out);
}

bool ValueWriter::write_text(const WireType& type, const rows::Value& value, std::string* out) {
  const size_t begin = out->size();
  if (!text_.put({type.element->kind, type.is_array, type.is_jsonb(), type.scale}, value, settings_.zone(), out))
    return false;
  has_foreign_letter_ = !to_client(encoding(), begin, out);
  return !has_foreign_letter_;
}

bool ValueWriter::write_scalar(WireType type, const rows::Value& value, std::string* out) {
  using enum DataType::Kind;
  const DataType::Kind kind = type.element->kind;
  type.is_array = false;
  if (type.is_jsonb()) out->push_back('\1');  // The version of the binary form.
  if (kind == kText || kind == kJson) return write_text(type, value, out);
  if (kind == kBlob) return out->append(rows::bytes_of_blob(value)), true;
  if (kind == kFloat || kind == kDouble)
    return kind == kFloat ? put_binary_real<float>(value, out) : put_binary_real<double>(value, out);
  if (kind == kInterval) return put_binary_interval(value, out);
  if (type.element->category == 'D') return put_binary_time(*type.element, value, out);
  std::string text;
  if (!write_text(type, value, &text)) return false;
  if (kind == kDecimal)
    put_binary_numeric(std::move(text), out);
  else if (kind == kUuid)
    out->append(absl::HexStringToBytes(absl::StrReplaceAll(text, {{"-", ""}})));
  else
    put_signed(kind == kBoolean ? (text == "t" ? 1 : 0) : std::stoll(text), static_cast<size_t>(type.size()), out);
  return true;
}

// The inner lists of each level must have one length, because they are a further dimension.
bool ValueWriter::write_array(const WireType& type, const rows::Value& array, std::string* out) {
  const auto is_list = [&type](const rows::Value& value) {
    return value.type == rows::Type::kJson && type.element->kind != DataType::Kind::kJson &&
           value.text().starts_with('[');
  };
  std::vector<rows::Value> elements = {array};
  std::vector<size_t> lengths;
  do {
    const std::vector<rows::Value> lists = std::exchange(elements, {});
    for (size_t i = 0; i < lists.size(); ++i) {
      if (!json_.elements(lists[i], &arena_, &elements)) return false;
      if (i == 0) lengths.push_back(elements.size());
      if (elements.size() != (i + 1) * lengths.back()) return false;
    }
  } while (!elements.empty() && is_list(elements[0]));
  if (elements.empty()) lengths.clear();
  put_big_endian(lengths.size(), 4, out);
  put_big_endian(std::ranges::any_of(elements, rows::is_sql_null) ? 1 : 0, 4, out);
  put_big_endian(type.element->oid, 4, out);
  for (const size_t length : lengths) put_big_endian(length << 32 | 1, 8, out);  // With its first index.
  for (const rows::Value& element : elements) {
    const size_t begin = out->append(4, '\xff').size();
    if (rows::is_sql_null(element)) continue;
    if (!write_scalar(type, element, out)) return false;
    pgwire::fill_in_length(begin - 4, begin, out);
  }
  return true;
}
}  // namespace rs::serve
