#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"
#include "base/bytes.h"
#include "codecs/test_messages.h"

namespace rs::codecs::protobuf {
namespace {
// JSON is written with single quotes here.
std::string json(const std::string& text) { return absl::StrReplaceAll(text, {{"'", "\""}}); }

std::string file_with(const std::string& fields, const std::string& syntax = "proto3") {
  std::string text = "syntax = '" + syntax + "'; package google; import 'confluent/types/decimal.proto';";
  for (const std::string name : {"protobuf/timestamp", "protobuf/duration", "protobuf/struct", "protobuf/wrappers",
                                 "type/date", "type/timeofday", "type/phone_number", "type/localized_text"})
    text += "import 'google/" + name + ".proto';";
  return text + "message M {" + fields + "} enum E { A = 0; B = -1; }";
}
std::unique_ptr<MessageSchema> compiled(const std::string& fields, const std::string& syntax = "proto3") {
  return kProtobufCodec.messages->compile({file_with(fields, syntax)}).value();
}

// Replays compare this text, so it must never change.
TEST(Protobuf, EachTypeHasAFixedText) {
  const std::string ones = "ffffffffffffffffff01";
  const std::array<std::string, 4> cases[] = {
      {"bool", "0801", "true", "boolean"},
      {"int32", "08" + ones, "-1", "integer"},
      {"int64", "", "0", "bigint"},
      {"optional int64", "", "null", "bigint"},
      {"optional int64", "0800", "0", "bigint"},
      {"uint64", "08" + ones, "18446744073709551615", "ubigint"},
      {"sint32", "0803", "-2", "integer"},
      {"sint64", "08" + ones, "-9223372036854775808", "bigint"},
      {"fixed32", "0d ffffffff", "4294967295", "uinteger"},
      {"sfixed64", "09 ffffffffffffffff", "-1", "bigint"},
      {"float", "0d 00000080", "-0.0", "float"},
      {"double", "", "0.0", "double"},
      {"string", "0a03 c3a90a", "'é\\n'", "text"},
      {"bytes", "0a01 00", "'AA=='", "blob"},
      {"E", "", "'A'", "text"},
      {"E", "08" + ones, "'B'", "text"},
      {"E", "0807", "'7'", "text"},
      {"repeated sint32", "0a02 0102", "[-1,1]", "list(integer)"},
      {"repeated string", "", "[]", "list(text)"},
      {"map<int32, string>", "0a05 0801 120161", "{'1':'a'}", "map(integer,text)"},
      {"M", "0a00", "{'a_b':null}", "json"},
      {"protobuf.Int32Value", "0a00", "0", "integer"},
      {"protobuf.Timestamp", "0a0d 08" + ones + "1001", "'1969-12-31T23:59:59.000000001Z'", "timestamptz"},
      {"protobuf.Duration", "0a0b 10" + ones, "'-PT0.000000001S'", "text"},
      {"protobuf.Duration", "0a02 085a", "'PT90S'", "text"},
      {"protobuf.Struct", "0a11 0a0f 0a016b 120a 3208 0a020800 0a022000", "{'k':[null,false]}", "map(text,json)"},
      {"type.Date", "0a07 08ea0f 1003 1801", "'2026-03-01'", "date"},
      {"type.Date", "0a04 1003 1801", "{'year':0,'month':3,'day':1}", "date"},
      {"type.TimeOfDay", "0a04 080a 1801", "'10:00:01'", "time"},
      {"type.PhoneNumber", "0a0b 1206 0a0155 120131 1a0137",
       "{'e164_number':null,'short_code':{'region_code':'U','number':'1'},'extension':'7'}",
       "struct(e164_number:text,short_code:struct(region_code:text,number:text),extension:text)"},
      {"type.LocalizedText", "0a06 0a0161 120162", "{'text':'a','language_code':'b'}",
       "struct(text:text,language_code:text)"},
      {"confluent.type.Decimal", "0a08 0a02fb1e 1004 1802", "-12.50", "json"}};
  for (const auto& [text, hex, value, type] : cases) {
    const auto schema = compiled(text + " a_b = 1;");
    const std::string row = json("{'a_b':" + value + "}");
    EXPECT_EQ(decoded(*schema, from_hex(hex)), row);
    EXPECT_EQ(encoded(*schema, row), from_hex(hex)) << row;
    EXPECT_EQ(schema_text(schema->row_type()), "a_b:" + type);
  }
}

TEST(Protobuf, MergesSkipsAndChecksFields) {
  const std::array<std::string, 3> cases[] = {
      {"int32 a = 2; int32 b = 1;", "1001 0802 1003", "{'a':3,'b':2}"},
      {"int32 a = 1;", "0801 0a00 1001 1b 1b1c 1c 2500000000", "{'a':1}"},
      {"repeated int32 a = 1;", "0801 0a020203 0a00 0804", "{'a':[1,2,3,4]}"},
      {"protobuf.Duration a = 1;", "0a020801 0a021002", "{'a':'PT1.000000002S'}"},
      {"oneof o { protobuf.Duration a = 1; int32 b = 2; }", "0a021002 1005 0a020801", "{'a':'PT1S','b':null}"},
      {"map<bool, M> a = 1;", "0a00", "{'a':{'false':{'a':{}}}}"},
      {"repeated N a = 1; message N { option map_entry = true; string key = 1; int32 value = 2; }", "0a00",
       "{'a':{'':0}}"},
      {"M a = 1;", "0a01 08 0801", "the column a is cut off"},
      {"repeated float a = 1;", "0a03 000000", "the column a is cut off"},
      {"", "0a ffffffffffffffffff01", "the row is cut off"},
      {"", "00", "the row has an invalid field number"},
      {"", "0b 14", "the row has an invalid wire type"},
      {"", std::string(100'000, '3'), "the row is nested too deeply"}};
  for (const auto& [fields, hex, result] : cases) EXPECT_EQ(decoded(*compiled(fields), from_hex(hex)), json(result));
  std::string nested;
  for (int i = 0; i < 300; ++i) put_string(&nested, std::exchange(nested, "\x0a"));
  EXPECT_TRUE(decoded(*compiled("M a = 1;"), nested).ends_with("nested too deeply"));
  EXPECT_EQ(encoded(*compiled("oneof o { int32 a = 1; int32 b = 2; }"), json("{'a':0,'b':0}")),
            "the column b shares a oneof with a, so one of them must be null");
}

TEST(Protobuf, Proto2HasDefaultsRequiredFieldsAndGroups) {
  const auto schema =
      compiled(R"(required int32 a = 1; optional bytes b = 2 [default = "\377"]; optional E c = 3 [default = B];
      optional double d = 4 [default = -inf]; repeated int32 e = 5; repeated int32 f = 6 [packed = true];
      optional group G = 7 { optional int32 h = 1; })",
               "proto2");
  const std::string message = from_hex("0800 2801 320102 3b3c");
  EXPECT_EQ(encoded(*schema, json("{'a':0,'e':[1],'f':[2],'g':{}}")), message);
  EXPECT_EQ(decoded(*schema, message), json("{'a':0,'b':'/w==','c':'B','d':-Infinity,'e':[1],'f':[2],'g':{'h':null}}"));
  EXPECT_EQ(decoded(*schema, ""), "the column a is required, but missing");
  EXPECT_EQ(encoded(*schema, json("{'a':0,'c':7}")), "the column c has the type E, which cannot hold 7");
}

TEST(Protobuf, IndexesChooseTheMessage) {
  SchemaText text{
      "syntax = 'proto3'; message A { int32 a = 1; } message B { map<string, A> m = 1; message C { bool c = 1; } }"};
  const auto schema = kProtobufCodec.messages->compile(text).value();
  EXPECT_EQ(encoded(*schema, "{}", Framing::kRegistry), from_hex("00"));
  EXPECT_EQ(decoded(*schema, from_hex("0200 0801"), Framing::kRegistry), json("{'a':1}"));
  EXPECT_EQ(decoded(*schema, from_hex("040200 0801"), Framing::kRegistry), json("{'c':true}"));
  EXPECT_EQ(schema_text(schema->row_type_of(from_hex("040200"))), "c:boolean");
  for (const char* bad : {"", "01", "0204", "0201", "feffffff0f00"})
    EXPECT_TRUE(decoded(*schema, from_hex(bad), Framing::kRegistry).starts_with("the indexes")) << bad;
  text.message = "C";
  EXPECT_EQ(encoded(*kProtobufCodec.messages->compile(text).value(), "{}", Framing::kRegistry), from_hex("040200"));
}

TEST(Protobuf, ImportsAreTextDescriptorsOrBuiltIn) {
  std::string text =
      "package p.q; import 'd.proto'; import 'a.proto'; message M { optional D d = 1 [(unknown).x = 1]; }";
  for (const std::string name :
       {"protobuf/any", "protobuf/empty", "protobuf/field_mask", "type/calendar_period", "type/color", "type/datetime",
        "type/dayofweek", "type/decimal", "type/expr", "type/fraction", "type/interval", "type/latlng", "type/money",
        "type/month", "type/postal_address", "type/quaternion"})
    text += "import 'google/" + name + ".proto';";
  // This is protoc's descriptor of a message p.D with a decimal whose field_meta has a precision and a scale.
  const std::string descriptor =
      "CgdkLnByb3RvEgFwGhRjb25mbHVlbnQvbWV0YS5wcm90bxocY29uZmx1ZW50L3R5cGUvZGVjaW1hbC5wcm90byJTCgFEEk4KBXByaWNlGAEgASgL"
      "MhcuY29uZmx1ZW50LnR5cGUuRGVjaW1hbEIfgkQcEgoKBXNjYWxlEgEyEg4KCXByZWNpc2lvbhIBOVIFcHJpY2ViBnByb3RvMw==";
  EXPECT_EQ(kProtobufCodec.messages->imports_of(text).value(), (std::vector<std::string>{"d.proto", "a.proto"}));
  EXPECT_EQ(compiled_columns(kProtobufCodec, {text, {{"d.proto", descriptor}}}), "d:struct(price:decimal(9,2))");
  EXPECT_EQ(compiled_columns(kProtobufCodec, {text, {{"a.proto", "import 'a.proto';"}}}),
            "the schema does not define the type D, and lacks its import d.proto");
}

TEST(Protobuf, RefusesBadSchemasQuietly) {
  std::string deep, disguised;
  for (int i = 0; i < 20'000; ++i) {
    deep += "message M {";
    disguised += "message M { optional E e = 1 [default = }];";
  }
  const std::array<std::string, 2> cases[] = {
      {"edition = '2023';", "uses editions"},
      {absl::Base64Escape("\x62\10editions"), "uses editions"},
      {deep, "too deeply"},
      {disguised, "too deeply"},
      {"message M {\n int32", "line 2"},
      {"enum E { A = 0; }", "has no message"},
      {"AAAA", "nor a descriptor"},
      {file_with("int32 a = 1; int32 b = 1;"), "a repeated number"},
      {file_with("int32 a = 0;"), "an invalid number"},
      {file_with("map<M, M> a = 1;"), "type of keys"},
      {file_with("optional E a = 1 [default = C];", "proto2"), "an invalid default"}};
  ::testing::internal::CaptureStderr();
  for (const auto& [text, words] : cases)
    EXPECT_NE(compiled_columns(kProtobufCodec, {text}).find(words), std::string::npos) << words;
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "");
}
}  // namespace
}  // namespace rs::codecs::protobuf
