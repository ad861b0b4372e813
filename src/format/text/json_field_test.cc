#include "format/text/json_field.h"

#include <gtest/gtest.h>

#include <random>

#include "format/test_program.h"

namespace rs {
namespace {
std::string get(std::string_view path, std::string_view line) {
  const std::optional<JsonPath> steps = parse_json_path(path);
  if (!steps) return "NO PATH";
  JsonField field(*steps);
  const auto value = field.read(line);
  return value ? std::string(*value) : "FAULT: " + field.fault();
}

TEST(JsonField, IsWhatThePathLeadsTo) {
  const std::string line =
      R"( {"a":{"b":[1,{"c":"x\"\u00e9\t"}],"a":"inner"},"b":-1.50e2,"big":123456789012345678901234567890,"t":true,)"
      R"("n":null,"":"empty","a b":{"x.y":0.10}} )";
  EXPECT_EQ(get(".a.b[0]", line), "1");
  EXPECT_EQ(get(".a.b[1].c", line), "x\"\xc3\xa9\t");
  EXPECT_EQ(get(".a", R"({"a":"x\ny\""})"), R"("x\ny\"")") << "a line end is no part of a line";
  EXPECT_EQ(get(".a.a", line), "inner");
  EXPECT_EQ(get(".b", line), "-1.50e2") << "a number stays as it is written";
  EXPECT_EQ(get(".big", line), "123456789012345678901234567890");
  EXPECT_EQ(get(".t", line), "true");
  EXPECT_EQ(get(".\"a b\".\"x.y\"", line), "0.10");
  EXPECT_EQ(get(".\"\"", line), "empty");
  for (const char* none : {".n", ".c", ".a.c", ".a.b[2]", ".a[0]", ".a.b.c", ".b.c", ".[0]"})
    EXPECT_EQ(get(none, line), "") << none;
  EXPECT_EQ(get(".[1]", "[1,[2],3]"), "FAULT: the path refers to an object or an array");
  EXPECT_EQ(get(".[1][0]", "[1,[2],3]"), "2");
  EXPECT_EQ(get(".a", "{\"a\":{\"b\":1},\"a\":\"last\"}"), "last") << "of equal names the last one counts, as for jq";
  EXPECT_EQ(get(".a", " \r"), "") << "an empty line has no fields";
  EXPECT_EQ(get(".a", "\xEF\xBB\xBF{\"a\":1}"), "1") << "nor is a byte order mark one";
  EXPECT_EQ(get(".a", "3"), "");
}

TEST(JsonField, TellsWhatIsNoWholeValue) {
  for (const char* line : {"{\"a\":1", "{\"a\":1}}", "{\"a\":1} {}", "a", "{'a':1}", "{\"a\":01}", "{\"a\":\"x"})
    EXPECT_TRUE(get(".a", line).starts_with("FAULT")) << line;
  EXPECT_TRUE(get(".a", std::string(2000, '[')).starts_with("FAULT")) << "no stack is filled";
  EXPECT_EQ(get(".a", "{\"a\":\"\xff\"}"), "\xff") << "lines are bytes";
}

TEST(JsonField, LenientUseAcceptsWhatPythonWrites) {
  const std::string line = R"({"a":NaN,"b":-Infinity,"c":"\ud800x","d":"NaN"})";
  for (const auto& [key, value] : {std::pair{"a", ""}, {"b", ""}, {"c", "\ufffdx"}, {"d", "NaN"}}) {
    EXPECT_EQ(JsonField({{key}}, JsonField::Use::kLenientField).read(line), value);
    EXPECT_FALSE(JsonField({{key}}).read(line)) << "a replay of an earlier release must refuse the same lines";
  }
  EXPECT_FALSE(JsonField({{"a"}}, JsonField::Use::kLenientField).read(R"({"a":NaN)"));
}

// JsonScanner accepts all of these.
TEST(JsonField, RefusesWhatEarlierReleasesRefused) {
  for (const char* value : {"NaN", "-Infinity", "\v1", R"("\ud800")", R"("\udc00")", R"("\ud800\u0041")",
                            R"("\uD800\uD800\uDC00")", "1e2147483648", "0.5E-99999999999"}) {
    const std::string line = std::string(R"({"a":1,"b":)") + value + "}";
    EXPECT_TRUE(get(".a", line).starts_with("FAULT")) << line;
    std::set<std::string> names;
    EXPECT_FALSE(collect_json_names(line, &names)) << line;
  }
  for (const char* value :
       {"1e400", "1E+00000000000001", R"("\ud83d\ude00")", R"("\\ud800")", R"("\"NaN 1e99999999999")"})
    EXPECT_EQ(get(".a", std::string(R"({"a":1,"b":)") + value + "}"), "1") << value;
  EXPECT_EQ(get(".a", std::string(1000, '[') + std::string(1000, ']')), "");
  EXPECT_TRUE(get(".a", std::string(1001, '[') + std::string(1001, ']')).starts_with("FAULT"));
}

TEST(JsonField, LenientUseReplacesBadBytesOnlyInLinesThatAreNotStrict) {
  JsonField field({{"a"}}, JsonField::Use::kLenientField);
  EXPECT_EQ(field.read("{\"a\":\"\xff\"}"), "\xff");
  EXPECT_EQ(field.read("{\"a\":\"\xff\",\"b\":NaN}"), "\ufffd");
  EXPECT_FALSE(field.read(R"({"a":NaN,"b":1e99999999999})"));
}

TEST(JsonField, SpellsATextWithALineFeedAnew) {
  const std::string line = "{\"a\":\"\\u000a\\/\\u0041\\u001F\\b\xff\"}";
  EXPECT_EQ(get(".a", line), "\"\\n/A\\u001f\\b\xff\"");
  EXPECT_EQ(JsonField({{"a"}}, JsonField::Use::kCell).read(line), "\v/A\x1f\b\xff");
}

TEST(JsonField, FormerUseKnowsNeitherDottedKeysNorArraysOfRecords) {
  JsonField former({{"a"}, {"b"}}, JsonField::Use::kFormerField);
  EXPECT_EQ(get(".a.b", R"({"a.b":1})"), "1");
  EXPECT_EQ(former.read(R"({"a.b":1})"), "");
  EXPECT_EQ(former.read(R"({"a":{"b":2},"a.b":1})"), "2");
  EXPECT_EQ(get(".a.b", "[1,{}]"), "FAULT: it is an array of records; use the source json:FILE");
  EXPECT_EQ(get(".a.b", "[1,[{}]]"), "");
  EXPECT_EQ(former.read("[1,{}]"), "");
}

TEST(JsonNames, AreThePathsOfTheLastOfEqualKeys) {
  std::set<std::string> names;
  EXPECT_TRUE(collect_json_names(R"({"a":{"x":1},"b":{"c":[{"d":1}],"e":{}},"\u0061":2})", &names));
  EXPECT_EQ(names, (std::set<std::string>{"a", "b.c"}));
  EXPECT_FALSE(collect_json_names("[{}]", &names));
}

TEST(JsonPathText, IsOfTheFormOfJq) {
  for (const char* bad : {"", "a", ".", "..a", ".a.", ".a[", ".a[]", ".a[-1]", ".a[x]", ".\"a", ".a b", "[0]x"})
    EXPECT_FALSE(parse_json_path(bad)) << bad;
  EXPECT_EQ(*parse_json_path(".a[3].\"b c\""), (JsonPath{{"a"}, {"", 3}, {"b c"}}));
}

std::string random_json(std::mt19937_64& dice, int depth) {
  static const char* const kScalars[] = {"0",    "-12",  "1.25",    "true",          "false",
                                         "null", "\"\"", "\"x y\"", "\"\\u0041\\t\""};
  if (depth == 0 || dice() % 3 == 0) return kScalars[dice() % std::size(kScalars)];
  const bool array = dice() % 3 == 0;
  std::string text = array ? "[" : "{";
  for (size_t i = dice() % 4; i > 0; --i) {
    if (!array) text += std::string("\"") + "abc"[dice() % 3] + "\": ";
    text += random_json(dice, depth - 1) + (i > 1 ? ", " : "");
  }
  return text + (array ? "]" : "}");
}

TEST(JsonField, AnswersLikeJq) {
  std::mt19937_64 dice(77);
  for (const std::string path : {".a", ".b.a", ".a[1]", ".c.b[0].a"}) {
    std::string text, expected;
    for (int i = 0; i < 400; ++i)
      text += "{\"a\": " + random_json(dice, 3) + ", \"c\": " + random_json(dice, 3) + "}\n";
    // What is not there, or has parts, is one thing each here; jq fails where a step doesn't fit.
    const std::string program = "try (" + path +
                                " | if type == \"object\" or type == \"array\" then \"PARTS\" elif . == null then \"\""
                                " else tostring end) catch \"\" | @json";
    expected = run_program({"jq", "-r", program}, text);
    std::string got;
    JsonField field(*parse_json_path(path));
    for (size_t at = 0, end; at < text.size(); at = end + 1) {
      end = text.find('\n', at);
      const auto value = field.read(std::string_view(text).substr(at, end - at));
      std::string shown = value ? std::string(*value) : "PARTS";
      if (shown == "A\t") shown = "A\\t";
      got += "\"" + shown + "\"\n";
    }
    EXPECT_EQ(got, expected) << path;
  }
}
}  // namespace
}  // namespace rs
