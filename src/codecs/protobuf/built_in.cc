#include "codecs/protobuf/built_in.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace rs::codecs::protobuf {
namespace {
// Fields are numbered from 1, and symbols from 0. A file that only defines options needs no types.
struct BuiltInType {
  const char *file, *heading = "", *members = "", *oneof = "";
};
constexpr BuiltInType kBuiltInTypes[] = {
    {"confluent/meta"},
    {"confluent/type/decimal", "message Decimal", "bytes value;uint32 precision;int32 scale"},
    {"confluent/type/variant", "message Variant", "bytes metadata;bytes value"},
    {"google/protobuf/any", "message Any", "string type_url;bytes value"},
    {"google/protobuf/descriptor"},
    {"google/protobuf/duration", "message Duration", "int64 seconds;int32 nanos"},
    {"google/protobuf/empty", "message Empty"},
    {"google/protobuf/field_mask", "message FieldMask", "repeated string paths"},
    {"google/protobuf/struct", "message Struct", "map<string, Value> fields"},
    {"google/protobuf/struct", "message Value", "",
     "NullValue null_value;double number_value;string string_value;bool bool_value;Struct struct_value;ListValue "
     "list_value"},
    {"google/protobuf/struct", "message ListValue", "repeated Value values"},
    {"google/protobuf/struct", "enum NullValue", "NULL_VALUE"},
    {"google/protobuf/timestamp", "message Timestamp", "int64 seconds;int32 nanos"},
    {"google/protobuf/wrappers", "message DoubleValue", "double value"},
    {"google/protobuf/wrappers", "message FloatValue", "float value"},
    {"google/protobuf/wrappers", "message Int64Value", "int64 value"},
    {"google/protobuf/wrappers", "message UInt64Value", "uint64 value"},
    {"google/protobuf/wrappers", "message Int32Value", "int32 value"},
    {"google/protobuf/wrappers", "message UInt32Value", "uint32 value"},
    {"google/protobuf/wrappers", "message BoolValue", "bool value"},
    {"google/protobuf/wrappers", "message StringValue", "string value"},
    {"google/protobuf/wrappers", "message BytesValue", "bytes value"},
    {"google/type/calendar_period", "enum CalendarPeriod",
     "CALENDAR_PERIOD_UNSPECIFIED;DAY;WEEK;FORTNIGHT;MONTH;QUARTER;HALF;YEAR"},
    {"google/type/color", "import 'google/protobuf/wrappers.proto'; message Color",
     "float red;float green;float blue;protobuf.FloatValue alpha"},
    {"google/type/date", "message Date", "int32 year;int32 month;int32 day"},
    {"google/type/datetime", "import 'google/protobuf/duration.proto'; message DateTime",
     "int32 year;int32 month;int32 day;int32 hours;int32 minutes;int32 seconds;int32 nanos",
     "protobuf.Duration utc_offset;TimeZone time_zone"},
    {"google/type/datetime", "message TimeZone", "string id;string version"},
    {"google/type/dayofweek", "enum DayOfWeek",
     "DAY_OF_WEEK_UNSPECIFIED;MONDAY;TUESDAY;WEDNESDAY;THURSDAY;FRIDAY;SATURDAY;SUNDAY"},
    {"google/type/decimal", "message Decimal", "string value"},
    {"google/type/expr", "message Expr", "string expression;string title;string description;string location"},
    {"google/type/fraction", "message Fraction", "int64 numerator;int64 denominator"},
    {"google/type/interval", "import 'google/protobuf/timestamp.proto'; message Interval",
     "protobuf.Timestamp start_time;protobuf.Timestamp end_time"},
    {"google/type/latlng", "message LatLng", "double latitude;double longitude"},
    {"google/type/money", "message Money", "string currency_code;int64 units;int32 nanos"},
    {"google/type/month", "enum Month",
     "MONTH_UNSPECIFIED;JANUARY;FEBRUARY;MARCH;APRIL;MAY;JUNE;JULY;AUGUST;SEPTEMBER;OCTOBER;NOVEMBER;DECEMBER"},
    {"google/type/postal_address", "message PostalAddress",
     "int32 revision;string region_code;string language_code;string postal_code;string sorting_code;"
     "string administrative_area;string locality;string sublocality;repeated string address_lines;"
     "repeated string recipients;string organization"},
    {"google/type/quaternion", "message Quaternion", "double x;double y;double z;double w"},
    {"google/type/timeofday", "message TimeOfDay", "int32 hours;int32 minutes;int32 seconds;int32 nanos"},
};

std::string definition_of(const BuiltInType& type) {
  int number = std::string_view(type.heading).starts_with("enum") ? 0 : 1;
  RS_CHECK(number == 1 || *type.oneof == '\0', "only a message has a oneof");
  const auto numbered = [&number](const char* members) {
    std::string text;
    for (const absl::string_view member : absl::StrSplit(members, ';', absl::SkipEmpty()))
      absl::StrAppend(&text, member, "=", number++, ";");
    return text;
  };
  const std::string members = numbered(type.members);
  return absl::StrCat(type.heading, "{", members,
                      *type.oneof == '\0' ? "" : "oneof kind {" + numbered(type.oneof) + "}", "}");
}
}  // namespace

std::optional<std::string> built_in_file(std::string_view name) {
  // Older versions of Confluent's Python client use this path.
  if (name == "confluent/types/decimal.proto") return "import public 'confluent/type/decimal.proto';";
  std::string package(name.substr(0, name.rfind('/')));
  std::ranges::replace(package, '/', '.');
  std::optional<std::string> text;
  for (const BuiltInType& type : kBuiltInTypes) {
    if (absl::StrCat(type.file, ".proto") != name) continue;
    if (!text) text = "syntax = 'proto3'; package " + package + ";";
    if (*type.heading != '\0') *text += definition_of(type);
  }
  return text;
}
}  // namespace rs::codecs::protobuf
