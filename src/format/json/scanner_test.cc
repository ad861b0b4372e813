#include "format/json/scanner.h"

#include <gtest/gtest.h>
#include <simdjson.h>

#include <random>

#include "base/check.h"
#include "format/json/text.h"
#include "format/text/json_field.h"
#include "format/text/regex.h"

namespace rs {
namespace {
JsonPath path_of(std::string_view text) {
  const std::optional<JsonPath> path = parse_json_path(text);
  RS_CHECK(path.has_value(), "the test's paths are well formed");
  return *path;
}

std::string unescaped(std::string_view text) {
  std::string result(text);
  result.resize(static_cast<size_t>(unescape_json(text, result.data()) - result.data()));
  return result;
}

std::string strict(std::string_view json) {
  std::string result;
  put_strict_json(json, &result);
  return result;
}

bool simdjson_accepts(const std::string& json) {
  static simdjson::dom::parser parser;
  return parser.parse(json).error() == simdjson::SUCCESS;
}

// Few different keys, so that predictions often hold, and often hold in the wrong place.
std::string random_value(std::mt19937_64& dice, int depth, bool object = false) {
  static const char* const kScalars[] = {"0",
                                         "-12",
                                         "12345678901234567",
                                         "1.25",
                                         "-2E+3",
                                         "true",
                                         "false",
                                         "null",
                                         R"("")",
                                         R"("\u0041\t\\")",
                                         R"("a text that is longer than 32 bytes, with a \" near its end")"};
  static const char* const kKeys[] = {"a",   "b",     "a",         "b",
                                      "a.b", "a.b.a", R"(\u0061)", "a key that is too long to be predicted"};
  const auto space = [&] { return dice() % 8 == 0 ? " " : ""; };
  if (!object && (depth == 0 || dice() % 3 == 0)) return kScalars[dice() % std::size(kScalars)];
  object |= dice() % 3 != 0;
  std::string text = object ? "{" : "[";
  for (size_t left = dice() % 4; left > 0; --left) {
    text += space();
    if (object) text.append("\"").append(kKeys[dice() % std::size(kKeys)]).append("\"").append(space()).append(":");
    text.append(space()).append(random_value(dice, depth - 1)).append(space()).append(left > 1 ? "," : "");
  }
  return text.append(space()).append(object ? "}" : "]");
}

TEST(JsonScanner, FindsWhatJsonFieldFinds) {
  std::vector<JsonPath> paths;
  for (const char* path : {".a", ".a.b", ".a.b.a", ".\"a.b\".a", ".b[1]", ".b[0].a", ".a.b[0][1]", ".a",
                           ".\"a key that is too long to be predicted\".b"})
    paths.push_back(path_of(path));
  JsonScanner scanner(paths);
  std::mt19937_64 dice(1);
  for (int round = 0; round < 10'000; ++round) {
    const std::string json = random_value(dice, 4, true);
    ASSERT_TRUE(scanner.scan(json)) << json;
    for (size_t i = 0; i < paths.size(); ++i) {
      const JsonSpan span = scanner.found(i);
      std::optional<std::string> found(span.in(json));
      if (span.kind == JsonSpan::Kind::kNull) found = "";
      if (found->starts_with('"')) found = unescaped(found->substr(1, found->size() - 2));
      if (span.kind == JsonSpan::Kind::kObject || span.kind == JsonSpan::Kind::kArray) {
        ASSERT_TRUE(simdjson_accepts(*found)) << json;
        found.reset();
      }
      ASSERT_EQ(found, JsonField(paths[i]).read(json)) << json << " path " << i;
    }
  }
}

TEST(JsonScanner, AcceptsWhatSimdjsonAccepts) {
  constexpr std::string_view kBytes("{}[],:\"\\ \t0-.etn\0\x1f", 18);
  JsonScanner scanner({path_of(".a.b"), path_of(".b[1]")});
  std::vector<JsonSpan> children;
  const Regex huge_exponent("[0-9]e[0-9]{3}", Regex::Prefer::kFirst);
  std::mt19937_64 dice(2);
  for (int round = 0; round < 30'000; ++round) {
    std::string json = "[" + random_value(dice, 3) + "]";
    ASSERT_TRUE(scanner.scan(json)) << json;
    const size_t at = 1 + dice() % (json.size() - 1), removed = dice() % 2, added = dice() % 2;
    json.replace(at, removed, added, kBytes[dice() % kBytes.size()]);
    const bool accepted = scanner.scan(json);
    ASSERT_EQ(scanner.scan_children(json, &children), accepted) << json;
    // simdjson also refuses numbers that are too large for it.
    if (huge_exponent.matches(json)) continue;
    ASSERT_EQ(accepted, simdjson_accepts(json)) << json;
  }
}

TEST(JsonScanner, StaysRightWithMoreKeysThanItRemembers) {
  JsonScanner scanner({path_of(".k77"), path_of(".last")});
  std::string json = "{";
  for (int i = 0; i < 5000; ++i) json += "\"k" + std::to_string(i) + "\":" + std::to_string(i) + ",";
  json += R"("last":"x"})";
  for (int round = 0; round < 3; ++round) {
    ASSERT_TRUE(scanner.scan(json));
    EXPECT_EQ(scanner.found(0).in(json), "77");
    EXPECT_EQ(scanner.found(1).in(json), "\"x\"");
  }
}

TEST(JsonScanner, NamesTheFault) {
  JsonScanner scanner({});
  const auto fault = [&](const std::string& json) { return scanner.scan(json) ? "none" : scanner.fault(); };
  const std::string deepest = std::string(kJsonDepthLimit, '[') + std::string(kJsonDepthLimit, ']');
  EXPECT_EQ(fault(deepest), "none");
  EXPECT_EQ(fault("[" + deepest + "]"), "more than 1000 levels of nesting");
  EXPECT_EQ(fault("{} {}"), "unexpected text after the value");
  EXPECT_EQ(fault(R"({"a":1)"), "incomplete JSON");
  EXPECT_EQ(fault(R"({"a":01})"), "syntax error at byte 7");
  EXPECT_EQ(fault(""), "incomplete JSON");
}

TEST(JsonScanner, ListsChildren) {
  JsonScanner scanner({});
  std::vector<JsonSpan> children;
  const std::string_view json = R"( { "a" : [1, 2] , "b":{} } )";
  ASSERT_TRUE(scanner.scan_children(json, &children));
  ASSERT_EQ(children.size(), 4u);
  EXPECT_EQ(children[1].in(json), "[1, 2]");
  EXPECT_EQ(children[2].in(json), "\"b\"");
  for (const char* wrong : {"1", "{1:2}", R"({"a"})", R"({"a":1,})", "[1,]", "[1 2]", "[1]]"})
    EXPECT_FALSE(scanner.scan_children(wrong, &children)) << wrong;
}

TEST(JsonText, BecomesStrict) {
  const std::string lax = "[NaN,\v-Infinity,Infinity,\"NaN \\\" \\ud800 \\ud83d\\ude00 \xff \xed\xa0\x80 é\"]";
  JsonScanner scanner({});
  EXPECT_TRUE(scanner.scan(lax) && scanner.has_non_finite_number() && may_need_strict_json(lax));
  EXPECT_EQ(strict(lax), "[null, null,null,\"NaN \\\" \\ufffd \\ud83d\\ude00 \ufffd \ufffd\ufffd\ufffd é\"]");
  EXPECT_TRUE(simdjson_accepts(strict(lax)));
  EXPECT_FALSE(may_need_strict_json(R"({"plain":"text with \"quotes\""})"));
  EXPECT_EQ(unescaped(R"(\ud83d\ude00\udc00\u00e9\u0000\/\x\)"), std::string("😀\ufffdé") + '\0' + "/\\x\\");
}
}  // namespace
}  // namespace rs
