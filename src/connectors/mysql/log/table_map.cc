#include "connectors/mysql/log/table_map.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/hash.h"
#include "connectors/mysql/packet.h"

namespace rs::mysql {
namespace {
// The parts that binlog_row_metadata adds. A list of character sets has either a default and exceptions, or one for
// each column.
enum MapPart : uint8_t {
  kSignsPart = 1,
  kDefaultCharsetPart = 2,
  kNamesPart = 4,
  kSetLabelsPart = 5,
  kEnumLabelsPart = 6,
  kKeyPart = 8,
  kPrefixKeyPart = 9,
  kDefaultLabelCharsetPart = 10,
};
using MapParts = std::map<uint8_t, std::string_view>;

// A fixed string has its real type in its first byte, in which two inverted bits extend its length.
bool take_string_type(ByteReader* in, LoggedColumn* column) {
  const uint32_t first = in->fixed<uint8_t>(), size = in->fixed<uint8_t>() | ((first & 0x30) ^ 0x30) << 4;
  column->type.field = static_cast<Field>(first | 0x30);
  column->bytes = column->type.field != Field::kString ? size : size > 255 ? 2 : 1;
  column->padded_bytes = size;
  return column->bytes <= 8 &&
         std::ranges::contains(std::array{Field::kString, Field::kEnum, Field::kSet}, column->type.field);
}

// Returns false for a type that is unknown, or has impossible parameters.
bool take_type(ByteReader* in, LoggedColumn* column) {
  NativeType& type = column->type;
  switch (type.field) {
    using enum Field;
    case kFloat:
    case kDouble:
      return in->fixed<uint8_t>() != 0;
    case kVarchar:
      column->bytes = in->fixed<uint16_t>() > 255 ? 2 : 1;
      return true;
    case kBlob:
    case kGeometry:
    case kJson:
    case kVector:
      column->bytes = in->fixed<uint8_t>();
      return column->bytes >= 1 && column->bytes <= 4;
    case kBit:
      type.precision = in->fixed<uint8_t>();
      type.precision += 8 * in->fixed<uint8_t>();
      return type.precision <= 64;
    case kDecimal:
      type.precision = in->fixed<uint8_t>();
      type.scale = in->fixed<uint8_t>();
      return true;
    case kTimestamp2:
    case kDatetime2:
    case kTime2:
      type.scale = in->fixed<uint8_t>();
      return type.scale <= 6;
    case kString:
      return take_string_type(in, column);
    default:
      return std::ranges::contains(std::array{kTiny, kShort, kInt24, kLong, kLongLong, kDate, kYear}, type.field);
  }
}

std::vector<LoggedColumn*> columns_with(TableMap* map, std::initializer_list<Field> fields) {
  std::vector<LoggedColumn*> found;
  for (LoggedColumn& column : map->columns)
    if (std::ranges::contains(fields, column.type.field)) found.push_back(&column);
  return found;
}

bool take_signs(std::string_view bits, TableMap* map) {
  using enum Field;
  const auto numbers = columns_with(map, {kTiny, kShort, kInt24, kLong, kLongLong, kYear, kFloat, kDouble, kDecimal});
  if (bits.size() * 8 < numbers.size()) return false;
  for (size_t i = 0; i < numbers.size(); ++i) numbers[i]->type.is_unsigned = (bits[i / 8] & 0x80 >> i % 8) != 0;
  return true;
}

std::optional<std::vector<uint64_t>> take_collations(MapParts& parts, uint8_t default_part, size_t count) {
  const bool has_default = parts.contains(default_part);
  ByteReader in(parts[has_default ? default_part : default_part + 1]);
  std::vector<uint64_t> collations(count, has_default ? take_packed(&in) : 0);
  for (size_t next = 0; has_default ? !in.done() : next < count; ++next) {
    const uint64_t index = has_default ? take_packed(&in) : next;
    if (index >= count) return std::nullopt;
    collations[index] = take_packed(&in);
  }
  return in.ok() ? std::optional(collations) : std::nullopt;
}

bool take_charsets(MapParts& parts, const Charsets& charsets, bool of_labels, TableMap* map) {
  using enum Field;
  const auto columns =
      of_labels ? columns_with(map, {kEnum, kSet}) : columns_with(map, {kVarchar, kString, kBlob, kVector});
  const auto collations =
      take_collations(parts, of_labels ? kDefaultLabelCharsetPart : kDefaultCharsetPart, columns.size());
  for (size_t i = 0; collations && i < columns.size(); ++i) {
    const uint64_t collation = (*collations)[i];
    const auto found = charsets.find(collation);
    columns[i]->type.is_binary = collation == kBinaryCollation && !of_labels;
    columns[i]->charset = found != charsets.end() ? found->second : std::make_shared<Charset>();
    if (found == charsets.end() && collation != kBinaryCollation)
      map->fault = "has had a column in a character set that the job cannot read";
  }
  return collations.has_value();
}

bool take_labels(std::string_view bytes, Field field, TableMap* map) {
  ByteReader in(bytes);
  std::string buffer;
  for (LoggedColumn* const column : columns_with(map, {field}))
    for (uint64_t count = take_packed(&in); count > 0 && in.ok(); --count)
      column->labels.emplace_back(column->charset->to_utf8(take_packed_text(&in), &buffer));
  return in.ok();
}

bool take_names(MapParts& parts, TableMap* map) {
  Relation& relation = map->relation;
  ByteReader names(parts[kNamesPart]);
  for (const LoggedColumn& column : map->columns)
    relation.columns.push_back(column_of(std::string(take_packed_text(&names)), column.type));
  const bool has_prefixes = parts.contains(kPrefixKeyPart);
  ByteReader key(parts[has_prefixes ? kPrefixKeyPart : kKeyPart]);
  while (!key.done()) {
    const uint64_t index = take_packed(&key);
    if (index >= relation.columns.size()) return false;
    relation.identity.push_back(relation.columns[index].name);
    if (has_prefixes) take_packed(&key);
  }
  return names.ok() && key.ok();
}
}  // namespace

uint32_t oid_of(const TableName& table) { return std::max(static_cast<uint32_t>(hash64(quoted_table(table))), 1U); }

std::optional<TableMap> decode_table_map(TableName table, std::string_view bytes, const Charsets& charsets) {
  TableMap map{.relation = {.oid = oid_of(table), .name = std::move(table)}};
  ByteReader in(bytes);
  const std::string_view fields = take_packed_text(&in);
  ByteReader types(take_packed_text(&in));
  in.raw((fields.size() + 7) / 8);
  MapParts parts;
  while (!in.done()) {
    const auto part = in.fixed<uint8_t>();
    parts[part] = take_packed_text(&in);
  }
  if (!in.ok() || fields.empty()) return std::nullopt;
  for (const char field : fields)
    if (!take_type(&types, &map.columns.emplace_back(NativeType{static_cast<Field>(field)})))
      map.fault = "has had a column of a type that the job cannot read";
  if (!parts.contains(kNamesPart)) map.fault = "was changed while binlog_row_metadata was not FULL";
  if (!map.fault.empty()) return map;
  const bool is_read = types.ok() && take_signs(parts[kSignsPart], &map) &&
                       take_charsets(parts, charsets, false, &map) && take_charsets(parts, charsets, true, &map) &&
                       take_labels(parts[kSetLabelsPart], Field::kSet, &map) &&
                       take_labels(parts[kEnumLabelsPart], Field::kEnum, &map) && take_names(parts, &map);
  return is_read ? std::optional(std::move(map)) : std::nullopt;
}
}  // namespace rs::mysql
