#include "codecs/protobuf/built_in.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace rs::codecs::protobuf {
namespace {
// Fields are numbered from 1, and symbols from 0. A member `-` is an unused number, and `nested` is text that stands
// before the members. A file that only defines options needs no types.
struct BuiltInType {
  const char *file, *heading = "", *members = "", *oneof = "", *nested = "";
};
constexpr BuiltInType kBuiltInTypes[] = {
    {"confluent/meta"},
    {"confluent/type/decimal", "message Decimal", "bytes value;uint32 precision;int32 scale"},
    {"confluent/type/variant", "message Variant", "bytes metadata;bytes value"},
    {"google/protobuf/any", "message Any", "string type_url;bytes value"},
    {"google/protobuf/api",
     "import 'google/protobuf/source_context.proto'; import 'google/protobuf/type.proto'; message Api",
     "string name;repeated Method methods;repeated Option options;string version;SourceContext source_context;"
     "repeated Mixin mixins;Syntax syntax;string edition"},
    {"google/protobuf/api", "message Method",
     "string name;string request_type_url;bool request_streaming;string response_type_url;bool response_streaming;"
     "repeated Option options;Syntax syntax;string edition"},
    {"google/protobuf/api", "message Mixin", "string name;string root"},
    {"google/protobuf/descriptor"},
    {"google/protobuf/duration", "message Duration", "int64 seconds;int32 nanos"},
    {"google/protobuf/empty", "message Empty"},
    {"google/protobuf/field_mask", "message FieldMask", "repeated string paths"},
    {"google/protobuf/source_context", "message SourceContext", "string file_name"},
    {"google/protobuf/struct", "message Struct", "map<string, Value> fields"},
    {"google/protobuf/struct", "message Value", "",
     "NullValue null_value;double number_value;string string_value;bool bool_value;Struct struct_value;ListValue "
     "list_value"},
    {"google/protobuf/struct", "message ListValue", "repeated Value values"},
    {"google/protobuf/struct", "enum NullValue", "NULL_VALUE"},
    {"google/protobuf/timestamp", "message Timestamp", "int64 seconds;int32 nanos"},
    {"google/protobuf/type",
     "import 'google/protobuf/any.proto'; import 'google/protobuf/source_context.proto'; message Type",
     "string name;repeated Field fields;repeated string oneofs;repeated Option options;SourceContext source_context;"
     "Syntax syntax;string edition"},
    {"google/protobuf/type", "message Field",
     "Kind kind;Cardinality cardinality;int32 number;string name;-;string type_url;int32 oneof_index;bool packed;"
     "repeated Option options;string json_name;string default_value",
     "",
     "enum Kind {TYPE_UNKNOWN=0;TYPE_DOUBLE=1;TYPE_FLOAT=2;TYPE_INT64=3;TYPE_UINT64=4;TYPE_INT32=5;TYPE_FIXED64=6;"
     "TYPE_FIXED32=7;TYPE_BOOL=8;TYPE_STRING=9;TYPE_GROUP=10;TYPE_MESSAGE=11;TYPE_BYTES=12;TYPE_UINT32=13;"
     "TYPE_ENUM=14;TYPE_SFIXED32=15;TYPE_SFIXED64=16;TYPE_SINT32=17;TYPE_SINT64=18;}"
     "enum Cardinality {CARDINALITY_UNKNOWN=0;CARDINALITY_OPTIONAL=1;CARDINALITY_REQUIRED=2;CARDINALITY_REPEATED=3;}"},
    {"google/protobuf/type", "message Enum",
     "string name;repeated EnumValue enumvalue;repeated Option options;SourceContext source_context;Syntax syntax;"
     "string edition"},
    {"google/protobuf/type", "message EnumValue", "string name;int32 number;repeated Option options"},
    {"google/protobuf/type", "message Option", "string name;Any value"},
    {"google/protobuf/type", "enum Syntax", "SYNTAX_PROTO2;SYNTAX_PROTO3;SYNTAX_EDITIONS"},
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
    {"google/type/localized_text", "message LocalizedText", "string text;string language_code"},
    {"google/type/money", "message Money", "string currency_code;int64 units;int32 nanos"},
    {"google/type/month", "enum Month",
     "MONTH_UNSPECIFIED;JANUARY;FEBRUARY;MARCH;APRIL;MAY;JUNE;JULY;AUGUST;SEPTEMBER;OCTOBER;NOVEMBER;DECEMBER"},
    {"google/type/phone_number", "message PhoneNumber", "-;-;string extension", "",
     "message ShortCode {string region_code=1;string number=2;}"
     "oneof kind {string e164_number=1;ShortCode short_code=2;}"},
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
    for (const absl::string_view member : absl::StrSplit(members, ';', absl::SkipEmpty())) {
      if (member != "-") absl::StrAppend(&text, member, "=", number, ";");
      ++number;
    }
    return text;
  };
  const std::string members = numbered(type.members);
  return absl::StrCat(type.heading, "{", type.nested, members,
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
