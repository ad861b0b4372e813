// Decodes the values of a row in the log. See table_map.h.
#include <bit>
#include <charconv>

#include "absl/time/civil_time.h"
#include "connectors/mysql/log/binary_json.h"
#include "connectors/mysql/log/packed_values.h"
#include "connectors/mysql/log/table_map.h"
#include "connectors/mysql/packet.h"

namespace rs::mysql {
namespace {
constexpr int64_t kMicrosOfUnit[] = {0, 10'000, 100, 1};  // By the number of bytes that a fraction of a second has.

template <class Number>
Cell spell_integer(Number number, std::string* buffer) {
  char text[24];
  return cell_of(buffer->assign(text, std::to_chars(text, std::end(text), number).ptr));
}

Cell take_integer(const NativeType& type, size_t bytes, ByteReader* in, std::string* buffer) {
  const uint64_t bits = take_number(in, bytes);
  const size_t unused = 64 - 8 * bytes;
  return type.is_unsigned ? spell_integer(bits, buffer)
                          : spell_integer(static_cast<int64_t>(bits << unused) >> unused, buffer);
}

// A time and its fraction form one big-endian number, from which half of its range is subtracted.
int64_t take_packed_time(size_t whole_bytes, uint32_t scale, ByteReader* in) {
  const size_t fraction_bytes = (scale + 1) / 2, bytes = whole_bytes + fraction_bytes;
  const uint64_t stored = big_endian(in->raw(bytes)), zero = uint64_t{1} << (8 * bytes - 1);
  const uint64_t size = stored < zero ? zero - stored : stored - zero;
  const uint64_t fraction = size & ((uint64_t{1} << 8 * fraction_bytes) - 1);
  const uint64_t packed = (size >> 8 * fraction_bytes << 24) + fraction * kMicrosOfUnit[fraction_bytes];
  return static_cast<int64_t>(stored < zero ? -packed : packed);
}

// Zero stands for the date 0000-00-00.
int64_t take_packed_timestamp(uint32_t scale, ByteReader* in) {
  const auto seconds = static_cast<int64_t>(big_endian(in->raw(4)));
  const auto micros = static_cast<int64_t>(big_endian(in->raw((scale + 1) / 2))) * kMicrosOfUnit[(scale + 1) / 2];
  const absl::CivilSecond time = absl::CivilSecond(1970) + seconds;
  const int64_t day = (time.year() * 13 + time.month()) << 5 | time.day();
  return seconds == 0 ? 0 : (day << 17 | time.hour() << 12 | time.minute() << 6 | time.second()) << 24 | micros;
}

void print_time_of(const NativeType& type, ByteReader* in, std::string* out) {
  if (type.field == Field::kTime2) return print_duration(take_packed_time(3, type.scale, in), out);
  if (type.field == Field::kDatetime2) return print_datetime(take_packed_time(5, type.scale, in), out);
  if (type.field == Field::kTimestamp2) return print_datetime(take_packed_timestamp(type.scale, in), out);
  const uint64_t date = take_number(in, 3);
  print_datetime(static_cast<int64_t>((((date >> 9) * 13 + (date >> 5 & 15)) << 5 | (date & 31)) << 41), out);
  out->resize(out->find(' '));
}

// An enum counts its labels from 1, and has 0 for a value that was invalid. A set has a bit for each label.
std::optional<Cell> take_labels_of(const LoggedColumn& column, ByteReader* in, std::string* buffer) {
  uint64_t bits = take_number(in, column.bytes);
  if (column.type.field == Field::kEnum) {
    if (bits > column.labels.size()) return std::nullopt;
    return cell_of(bits == 0 ? std::string_view("") : column.labels[bits - 1]);
  }
  if (static_cast<size_t>(std::bit_width(bits)) > column.labels.size()) return std::nullopt;
  for (buffer->clear(); bits != 0; bits &= bits - 1)
    buffer->append(buffer->empty() ? "" : ",").append(column.labels[static_cast<size_t>(std::countr_zero(bits))]);
  return cell_of(*buffer);
}

std::optional<Cell> take_string(const LoggedColumn& column, const SourceColumn& target, ByteReader* in,
                                std::string* buffer) {
  const std::string_view bytes = in->raw(take_number(in, column.bytes));
  if (target.base_type == kTextType) return cell_of(column.charset->to_utf8(bytes, buffer));
  if (target.base_type == kJsonType)
    return print_binary_json(bytes, &buffer->erase()) ? std::optional(cell_of(*buffer)) : std::nullopt;
  if (bytes.size() >= column.padded_bytes) return spell_printed(target, bytes, buffer);
  return spell_printed(target, std::string(bytes).append(column.padded_bytes - bytes.size(), '\0'), buffer);
}

std::optional<Cell> take_value(const LoggedColumn& column, const SourceColumn& target, ByteReader* in,
                               std::string* printed, std::string* buffer) {
  const NativeType& type = column.type;
  switch (type.field) {
    using enum Field;
    case kTiny:
      return take_integer(type, 1, in, buffer);
    case kShort:
      return take_integer(type, 2, in, buffer);
    case kInt24:
      return take_integer(type, 3, in, buffer);
    case kLong:
      return take_integer(type, 4, in, buffer);
    case kLongLong:
      return take_integer(type, 8, in, buffer);
    case kYear: {
      const int year = in->fixed<uint8_t>();
      return spell_integer(year == 0 ? 0 : 1900 + year, buffer);
    }
    case kFloat:
      return spell_float(std::bit_cast<float>(in->fixed<uint32_t>()), buffer);
    case kDouble:
      return spell_double(std::bit_cast<double>(in->fixed<uint64_t>()), buffer);
    case kDecimal:
      return print_decimal(in, type.precision, type.scale, &buffer->erase()) ? std::optional(cell_of(*buffer))
                                                                             : std::nullopt;
    case kBit:
      return spell_bits(target, big_endian(in->raw((type.precision + 7) / 8)), buffer);
    case kDate:
    case kTime2:
    case kDatetime2:
    case kTimestamp2: {
      print_time_of(type, in, &printed->erase());
      const Cell cell = spell_printed(target, *printed, buffer);
      return cell.text.data() == printed->data() ? cell_of(buffer->assign(cell.text)) : cell;
    }
    case kEnum:
    case kSet:
      return take_labels_of(column, in, buffer);
    default:
      return take_string(column, target, in, buffer);
  }
}
}  // namespace

bool RowImage::decode(const TableMap& map, ByteReader* in, Cells* cells) {
  const size_t count = map.columns.size();
  const std::string_view nulls = in->raw((count + 7) / 8);
  if (buffers_.size() < count) buffers_.resize(count);
  cells->assign(count, Cell());
  for (size_t i = 0; i < count && in->ok(); ++i) {
    if ((nulls[i / 8] >> i % 8 & 1) != 0) continue;
    const std::optional<Cell> cell = take_value(map.columns[i], map.relation.columns[i], in, &printed_, &buffers_[i]);
    if (!cell) return false;
    (*cells)[i] = *cell;
  }
  return in->ok();
}
}  // namespace rs::mysql
