#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "codecs/parquet/fields.h"
#include "codecs/parquet/test_columns.h"
#include "codecs/write_container.h"
#include "io/sim/random.h"
#include "rows/parquet/parse_value.h"

namespace rs::codecs {
namespace {
DataType columns_of(std::string_view text) { return parse_schema(text).value(); }

// Both functions take the values of the column `a`.
std::string rows_of(const std::vector<std::string>& values) {
  std::string lines;
  for (const std::string& value : values) absl::StrAppend(&lines, "{\"a\":", value, "}\n");
  return lines;
}
std::string type_for(const std::vector<std::string>& values, const std::string& preferred = "any",
                     bool continues = false) {
  const TypeHints hints{.preferred = columns_of("a:" + preferred), .continues = continues};
  return data_type_text(inferred_columns(rows_of(values), hints).value().children.at(0));
}
std::string cast(const std::string& value, const std::string& type) {
  const StatusOr<std::string> row = round_trip(rows_of({value}), columns_of("a:" + type));
  return row.ok() ? row->substr(5, row->size() - 7) : "refused";
}

TEST(ParquetTypes, TheNotationIsReadAndWritten) {
  const std::string text = "id:bigint,`a ``b`:list(struct(c:decimal(10,2),``:map(integer,text)))";
  EXPECT_EQ(schema_text(columns_of(text)), text);
  EXPECT_EQ(schema_text(columns_of(" a : VARCHAR , b:int")), "a:text,b:integer");
  for (const char* wrong : {"a", "a:", "a:text,", "a:text,a:text", "a:decimal(39,0)", "a:decimal(2,3)", "a:list(text",
                            "a:struct()", "a:map(list(text),text)", "`a:text", "a:text b"})
    EXPECT_FALSE(parse_schema(wrong).ok()) << wrong;
}

TEST(TypeInference, ATypeHoldsEveryValueOfItsColumn) {
  EXPECT_EQ(type_for({"1", "null", "-9223372036854775808"}), "bigint");
  EXPECT_EQ(type_for({"1", "9223372036854775809"}), "decimal(38,0)");
  EXPECT_EQ(type_for({"1", "0.1", "0.30000000000000004", "1e300"}), "double");
  EXPECT_EQ(type_for({"0.5", "9007199254740993"}), "decimal(38,1)");
  EXPECT_EQ(type_for({"0.10000000000000000000000000000000001", "123456789012"}), "json") << "no decimal is so wide";
  EXPECT_EQ(type_for({"0.10000000000000001", "1e300"}), "double");
  EXPECT_EQ(type_for({"1e400"}), "json");
  EXPECT_EQ(type_for({R"("2026-03-01")", R"("2026-03-01 10:00")"}), "timestamp");
  EXPECT_EQ(type_for({R"("2026-03-01T10:00:00.000000001Z")"}), "timestamptz_ns");
  EXPECT_EQ(type_for({R"("01/Mar/2026:10:30:05 +0000")"}), "timestamptz");
  EXPECT_EQ(type_for({R"("2026-03-01")", R"("2026-13-01")"}), "text");
  EXPECT_EQ(type_for({"true", "1"}), "text");
  EXPECT_EQ(type_for({"[1]", "1"}), "json");
  EXPECT_EQ(type_for({R"([{"b":1}])", R"([{"c":[]},null])"}), "list(struct(b:bigint,c:list(any)))");
}

TEST(TypeInference, APreferredTypeStaysOnlyIfNothingIsLost) {
  EXPECT_EQ(type_for({"127"}, "tinyint"), "tinyint");
  EXPECT_EQ(type_for({"128"}, "tinyint"), "bigint");
  EXPECT_EQ(type_for({"1.25"}, "decimal(4,1)"), "double");
  EXPECT_EQ(type_for({"0.123456789"}, "float"), "double");
  EXPECT_EQ(type_for({R"("2026-03-01T10:00:00Z")"}, "date"), "timestamptz");
  EXPECT_EQ(type_for({R"("2026-03-01")"}, "text"), "text");
  EXPECT_EQ(type_for({R"({"x":1})"}, "map(integer,tinyint)"), "map(text,tinyint)");
  EXPECT_EQ(type_for({"null"}, "list(uuid)"), "list(uuid)");
  EXPECT_EQ(type_for({"1"}, "text"), "bigint");
  EXPECT_EQ(type_for({"1"}, "text", true), "text") << "later files keep the type of earlier ones";
}

// The type in a Parquet file that follows one with the type `earlier`, if that is given.
std::string planned_type(const std::vector<std::string>& values, const std::string& planned,
                         const std::string& earlier = "") {
  const TypeHints hints{.preferred = columns_of(earlier.empty() ? "" : "a:" + earlier),
                        .continues = !earlier.empty(),
                        .planned = columns_of("a:" + planned),
                        .has_numeric = false};
  return data_type_text(inferred_columns(rows_of(values), hints).value().children.at(0));
}

TEST(TypeInference, AFinalTypeStaysAndAnInferredOneMayBeWidened) {
  EXPECT_EQ(planned_type({}, "list(decimal(10,2))"), "list(decimal(10,2))");
  EXPECT_EQ(planned_type({"128"}, "tinyint"), "tinyint");
  EXPECT_EQ(planned_type({"128"}, "tinyint?"), "bigint");
  EXPECT_EQ(planned_type({"1", R"("nan")"}, "double?"), "double");
  EXPECT_EQ(planned_type({"9007199254740993"}, "double?"), "bigint");
  EXPECT_EQ(planned_type({"1", R"("007")"}, "bigint?"), "text");
  EXPECT_EQ(planned_type({"1"}, "text?"), "text");
  EXPECT_EQ(planned_type({R"("True")"}, "boolean?"), "boolean");
  EXPECT_EQ(planned_type({R"("2026-03-01T10:00:00Z")", R"("2026-03-01")"}, "timestamp?"), "timestamp");
  EXPECT_EQ(planned_type({R"("2026-03-01T10:00:00+01:00")"}, "timestamp?"), "timestamptz");
  EXPECT_EQ(planned_type({R"("2026-03-01T10:00:00.000000001")"}, "timestamp?"), "timestamp_ns");
  EXPECT_EQ(planned_type({R"("2026-03-01T10:00:00Z")"}, "date?"), "timestamptz");
  EXPECT_EQ(planned_type({R"("1h")", R"("-1s")"}, "duration?"), "text");
  EXPECT_EQ(planned_type({R"({"x":300,"y":300,"z":1.5,"new":true})"}, "struct(x:tinyint,y:tinyint?,z:any)"),
            "struct(x:tinyint,y:bigint,z:double,new:boolean)");
  EXPECT_EQ(planned_type({"[1]", "1"}, "list(integer)"), "list(integer)");
  EXPECT_EQ(planned_type({"1", R"({"x":1})"}, "union(a:bigint,b:struct(x:bigint))"),
            "union(a:bigint,b:struct(x:bigint))");
  EXPECT_EQ(planned_type({"1"}, "bigint?", "double"), "double");
  EXPECT_EQ(planned_type({"1"}, "integer", "double"), "integer");
  EXPECT_EQ(planned_type({R"("2026-03-01T10:00:00Z")"}, "timestamp?", "timestamp"), "timestamp");
}

TEST(TypeInference, NumericIsADecimalWhicheverValuesComeFirst) {
  EXPECT_EQ(planned_type({}, "numeric"), "decimal(38,18)");
  EXPECT_EQ(planned_type({"1", "19.99"}, "numeric"), "decimal(38,18)");
  EXPECT_EQ(planned_type({"[0.33333333333333333333]"}, "list(numeric)"), "list(decimal(38,20))");
  EXPECT_EQ(planned_type({"1e29", "0.5000"}, "numeric"), "decimal(38,8)");
  EXPECT_EQ(planned_type({"1e29", "1e-18"}, "numeric"), "decimal(38,18)") << "the greater one is then refused";
}

TEST(RowWriter, IntervalsAndTimesKeepTheirValuesOrAreRefused) {
  const auto unchanged = [](const std::string& text, const std::string& type) {
    const std::string json = "\"" + text + "\"";
    ColumnBatch batch;
    if (!parse_unchanged(parse_data_type(type).value(), {JsonValue::Kind::kString, json}, &batch))
      return std::string("refused");
    const std::string read = cast(json, type);
    return read.substr(1, read.size() - 2);
  };
  constexpr const char* kCases[][3] = {{"P1Y2M3DT4H5M6.5S", "interval", "P14M3DT14706.500S"},
                                       {"1 year 2 mons 3 days 04:05:06.5", "interval", "P14M3DT14706.500S"},
                                       {"1 day", "interval", "P1DT0S"},
                                       {"24:00:00", "interval", "PT86400S"},
                                       {"P1Y-2M", "interval", "P10MT0S"},
                                       {"1 mon -1 days", "interval", "refused"},
                                       {"PT-1S", "interval", "refused"},
                                       {"-P1D", "interval", "refused"},
                                       {"PT0.0001S", "interval", "refused"},
                                       {"1200:00:00", "interval", "refused"},
                                       {"1200h0m1s", "duration", "P50DT1S"},
                                       {"P1M", "duration", "refused"},
                                       {"P", "interval", "refused"},
                                       {"10:00:00+00", "timetz", "10:00:00Z"},
                                       {"10:00:00+02", "timetz", "refused"},
                                       {"10:00:00.000000001", "time_ns", "10:00:00.000000001"},
                                       {"10:00:00.000000001", "time", "refused"},
                                       {"-0043-03-15", "date", "-0043-03-15"},
                                       {"12000-02-29 10:00:00Z", "timestamp", "12000-02-29T10:00:00"},
                                       {"2026-03-01T10:00:00Z", "date", "refused"},
                                       {"1.005", "decimal(4,2)", "refused"}};
  for (const auto& [text, type, expected] : kCases) EXPECT_EQ(unchanged(text, type), expected) << text;
  EXPECT_EQ(cast(R"("01:00:00+02")", "timetz"), R"("23:00:00Z")");
  EXPECT_EQ(cast(R"("1.0005s")", "interval"), R"("PT1S")");
  const DataType columns = columns_of("a:interval,b:timetz,c:time_ns");
  EXPECT_EQ(type_of(fields_of(schema_of(columns)).value()), columns);
}

TEST(TypeInference, ObjectsWithUnboundedKeysStayJson) {
  std::vector<std::string> objects;
  std::string wide;
  for (size_t i = 0; i <= kMaxStructMembers; ++i) objects.push_back(absl::StrCat("{\"k", i, "\":1}"));
  EXPECT_EQ(type_for(objects), "json");
  for (size_t i = 0; i <= kMaxColumns; ++i) absl::StrAppend(&wide, "{\"k", i, "\":1}\n");
  EXPECT_TRUE(schema_text(inferred_columns(wide).value()).ends_with(",k9999:bigint,_more_columns:json"));
}

TEST(RowWriter, ADeclaredTypeCasts) {
  EXPECT_EQ(cast(R"("12")", "smallint"), "12");
  EXPECT_EQ(cast("1.2e3", "integer"), "1200");
  EXPECT_EQ(cast("1.5", "integer"), "refused");
  EXPECT_EQ(cast("-1e999", "double"), "-Infinity");
  EXPECT_EQ(cast("1e-999", "double"), "0.0");
  EXPECT_EQ(cast("-1", "ubigint"), "refused");
  EXPECT_EQ(cast("-1.005", "decimal(4,2)"), "-1.01");
  EXPECT_EQ(cast("99.995", "decimal(4,2)"), "refused");
  EXPECT_EQ(cast("1e-50", "decimal(38,2)"), "0.00");
  EXPECT_EQ(cast("1772359200000", "timestamptz"), R"("2026-03-01T10:00:00Z")");
  EXPECT_EQ(cast(R"("9999-01-01")", "timestamp_ns"), "refused");
  EXPECT_EQ(cast(R"("yes")", "boolean"), "true");
  EXPECT_EQ(cast(R"({"b":1})", "text"), R"("{\"b\":1}")");
  EXPECT_EQ(cast(R"({"c":1})", "struct(b:bigint)"), "refused") << "a member is never dropped";
}

TEST(ParquetFields, ListsOfOlderWritersAreRecognized) {
  const auto number = [](const char* name, Repetition repetition) {
    return SchemaNode{name, repetition, Physical::kInt32};
  };
  const auto list = [](const char* name, SchemaNode entry) {
    return SchemaNode{.name = name, .logical = Logical::kList, .children = {std::move(entry)}};
  };
  const SchemaNode tuple{
      .name = "array", .repetition = Repetition::kRepeated, .children = {number("x", Repetition::kRequired)}};
  const SchemaNode root{.name = "schema",
                        .children = {number("bare", Repetition::kRepeated),
                                     list("short", number("e", Repetition::kRepeated)), list("tuples", tuple)}};
  EXPECT_EQ(schema_text(type_of(fields_of(root).value())),
            "bare:list(integer),short:list(integer),tuples:list(struct(x:integer))");
}

TEST(ParquetEncoder, ValuesSurviveTheEndsOfDictionariesAndPages) {
  std::string lines;
  for (int i = 0; i < 21'000; ++i)
    absl::StrAppend(&lines, "{\"run\":", i / 37, ",\"day\":\"",
                    absl::FormatCivilTime(absl::CivilDay(1600, 1, 1) + 11 * i), "\",\"real\":", i - 9000,
                    ".3,\"late\":", i < 20'900 ? "null" : "\"x\"", "}\n");
  EXPECT_TRUE(round_trip(lines, columns_of("run:bigint,day:date,real:double,late:text")).value() == lines);
  EXPECT_EQ(round_trip("", columns_of("a:text")).value(), "");
  EXPECT_EQ(cast(R"("2026-02-29")", "date"), "refused");
  for (const char* real : {"NaN", "-Infinity", "-0.0"}) EXPECT_EQ(cast(real, "double"), real);
}

TEST(ContainerWriter, ALateRowThatChangesTheTypesDiscardsTheDraft) {
  const std::string padding = ",\"pad\":\"" + std::string(size_t{1} << 20, 'x') + "\"";
  for (const char* late : {"2", "2.5", "\"3\"", "[4]", "5,\"b\":null", "9007199254740993.5"}) {
    const std::string lines = rows_of({"1" + padding, late, "6"});
    const StatusOr<std::string> file = encode_container(lines, encode_parquet_options({}));
    EXPECT_TRUE(rows_of_parquet(file.value()).value() == round_trip(lines, inferred_columns(lines).value()).value())
        << late;
  }
}

DataType random_type(io::SimRandom* random, int depth) {
  constexpr Kind kKinds[] = {Kind::kInt64, Kind::kText, Kind::kBoolean, Kind::kList, Kind::kMap, Kind::kStruct};
  DataType type{depth == 0 ? Kind::kStruct : kKinds[random->below(depth < 5 ? 6 : 3)]};
  if (type.kind == Kind::kMap) type.children.push_back({Kind::kText});
  for (uint64_t more = type.kind == Kind::kStruct ? random->between(1, 3) : type.is_nested(); more > 0; --more) {
    type.children.push_back(random_type(random, depth + 1));
    if (type.kind == Kind::kStruct) type.children.back().name = absl::StrCat("m", more);
  }
  return type;
}

std::string random_value(const DataType& type, io::SimRandom* random, bool may_be_null = true) {
  if (may_be_null && random->below(4) == 0) return "null";
  if (type.kind == Kind::kBoolean) return random->coin() ? "true" : "false";
  if (!type.is_nested())
    return absl::StrCat(type.kind == Kind::kText ? "\"t\\n" : "", random->below(100),
                        type.kind == Kind::kText ? "\"" : "");
  const bool is_struct = type.kind == Kind::kStruct, is_list = type.kind == Kind::kList;
  const size_t count = is_struct ? type.children.size() : random->below(3);
  std::string text;
  for (size_t i = 0; i < count; ++i) {
    const DataType& child = is_struct ? type.children[i] : type.children.back();
    const std::string key = is_list ? "" : absl::StrCat("\"", is_struct ? child.name : absl::StrCat(i), "\":");
    absl::StrAppend(&text, i > 0 ? "," : "", key, random_value(child, random));
  }
  return is_list ? "[" + text + "]" : "{" + text + "}";
}

TEST(RowWriter, RandomNestedRowsComeBackUnchanged) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    io::SimRandom random(seed, "rows");
    const DataType columns = random_type(&random, 0);
    std::string lines;
    for (uint64_t row = seed == 1 ? 5000 : 20; row > 0; --row) lines += random_value(columns, &random, false) + "\n";
    ASSERT_EQ(round_trip(lines, columns, std::array{"none", "zstd", "snappy", "gzip"}[seed % 4]).value(), lines)
        << seed;
    ASSERT_EQ(inferred_columns(lines, {.preferred = columns}).value(), columns) << seed;
    ASSERT_EQ(type_of(fields_of(schema_of(columns)).value()), columns) << seed;
    ASSERT_TRUE(round_trip(lines, inferred_columns(lines).value()).ok()) << seed;
  }
}
}  // namespace
}  // namespace rs::codecs
