#include "operators/planning/grok.h"

#include <gtest/gtest.h>

#include <random>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "re2/re2.h"
#include "rows/expr/caret.h"

namespace rs {
namespace {
// Returns what the pattern finds in the text, or "none".
std::string found_by_grok(const std::string& name, const std::string& text) {
  std::string found;
  const RE2 regex(expand_grok("%{" + name + ":all}").value().regex);
  return RE2::PartialMatch(text, regex, &found) ? found : "none";
}

TEST(Grok, EachNamedPatternIsValidAndDefinedOnce) {
  for (const NamedPattern& named : grok_patterns()) {
    const StatusOr<ExpandedGrok> grok = expand_grok("%{" + std::string(named.name) + "}");
    ASSERT_TRUE(grok.ok()) << named.name << ": " << grok.status();
    EXPECT_EQ(RE2(grok->regex).NumberOfCapturingGroups(), std::ssize(grok->columns)) << named.name;
    EXPECT_EQ(std::ranges::count(grok_patterns(), named.name, &NamedPattern::name), 1) << named.name;
  }
}

TEST(Grok, APatternAtTheEndTakesTheWholeValue) {
  const std::pair<const char*, std::vector<std::string>> kValues[] = {
      {"NUMBER", {"7", "-12.50", ".5"}},
      {"IP", {"192.0.2.255", "::", "::1", "fe80::", "fe80::1%eth0", "1:2:3:4:5:6:7:8", "1:2::7:8", "::ffff:192.0.2.1"}},
      {"IPORHOST", {"10.0.0.1", "1.2.3.4.example.org", "web-1", "2001:db8::1"}},
      {"HOSTPORT", {"db.example:5432"}},
      {"MAC", {"00:1A:2b:3c:4d:5e", "001a.2b3c.4d5e"}},
      {"UUID", {"123e4567-e89b-12d3-a456-426614174000"}},
      {"EMAILADDRESS", {"ada+x@mail.example.org"}},
      {"QS", {R"("a \" b")", "''"}},
      {"URI", {"https://ada:pw@example.org:8443/a/b.c?d=e&f#g", "file:///etc/hosts", "http://[::1]:80/"}},
      {"PATH", {"/var/log/app.log", R"(C:\Temp\a.txt)"}},
      {"LOGLEVEL", {"WARNING", "warn", "Error"}},
      {"TIMESTAMP_ISO8601", {"2026-12-31T23:59:60.123+05:30", "2026-03-02 10:00", "2026-03-02 10:00:00,5"}},
      {"HTTPDATE", {"02/Mar/2026:10:00:00 -0700"}},
      {"SYSLOGTIMESTAMP", {"Mar  2 10:00:00"}},
      {"DATESTAMP", {"12/31/2026 23:59:59", "31.12.2026-08:00:00"}},
      {"DATESTAMP_RFC2822", {"Mon, 2 Mar 2026 10:00:00 +0100"}},
      {"DATESTAMP_OTHER", {"Mon Mar  2 10:00:00 CEST 2026"}}};
  for (const auto& [name, values] : kValues)
    for (const std::string& value : values) EXPECT_EQ(found_by_grok(name, " " + value), value) << name;
  for (const char* text : {"192.0.2.256", "1.2.3", "10:00:00", "std::vector"})
    EXPECT_EQ(found_by_grok("IP", text), "none");
}

TEST(Grok, RefusesCyclesAndExponentialGrowth) {
  const NamedPattern kCycle[] = {{"A", "x%{B}"}, {"B", "%{A}"}};
  const std::optional<rows::PlacedError> cycle = rows::placed_error(expand_grok("ab%{A}", kCycle).status());
  ASSERT_TRUE(cycle.has_value());
  EXPECT_EQ(cycle->offset, 2u);
  EXPECT_NE(cycle->message.find("nested"), std::string::npos);

  const NamedPattern kGrowth[] = {{"A", ""},
                                  {"B", "%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}%{A}"},
                                  {"C", "%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}%{B}"},
                                  {"D", "%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}%{C}"},
                                  {"E", "%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}%{D}"}};
  EXPECT_NE(report_of(expand_grok("%{E}", kGrowth).status()).message.find("expands to more"), std::string::npos);
}

// A line that is built from values of the patterns gives these values back.
TEST(Grok, RandomPatternsCaptureTheirValues) {
  std::mt19937_64 random(1);
  const auto number = [&](uint64_t below) { return random() % below; };
  const auto sample = [&]() -> std::pair<std::string, std::string> {
    switch (number(5)) {
      case 0:
        return {"INT", absl::StrCat(number(2) == 0 ? "-" : "", number(100'000))};
      case 1:
        return {"WORD", std::string(1 + number(5), static_cast<char>('a' + number(26)))};
      case 2:
        return {"IP", absl::StrCat(number(256), ".", number(256), ".", number(256), ".", number(256))};
      case 3:
        return {"IP", absl::StrCat(absl::Hex(number(65'536)), "::", absl::Hex(number(65'536)))};
      default:
        return {"TIME", absl::StrCat(number(24), ":", 10 + number(50), ":", 10 + number(50))};
    }
  };
  for (int round = 0; round < 100; ++round) {
    std::string pattern, line;
    std::vector<std::string> expected;
    for (uint64_t part = 0, parts = 1 + number(5); part < parts; ++part) {
      const auto [name, value] = sample();
      const bool is_named = number(3) > 0;
      absl::StrAppend(&pattern, " %{", name, is_named ? absl::StrCat(":c", part) : "", "}");
      absl::StrAppend(&line, " ", value);
      if (is_named) expected.push_back(value);
    }
    const RE2 regex(expand_grok(pattern).value().regex);
    std::vector<re2::StringPiece> groups(expected.size() + 1);
    ASSERT_TRUE(regex.Match(line, 0, line.size(), RE2::UNANCHORED, groups.data(), static_cast<int>(groups.size())))
        << pattern << " on " << line;
    for (size_t i = 0; i < expected.size(); ++i) EXPECT_EQ(std::string(groups[i + 1]), expected[i]) << pattern;
  }
}

TEST(Grok, RandomTextIsExpandedOrRefusedWithAPlace) {
  constexpr const char* kPieces[] = {"%{", "}", ":", "IP", "WORD", "a", "int", "\\", "[", "]", "%{URI}", "%{QS:q}"};
  std::mt19937_64 random(2);
  for (int round = 0; round < 5000; ++round) {
    std::string pattern;
    for (uint64_t pieces = random() % 10; pieces > 0; --pieces) pattern += kPieces[random() % std::size(kPieces)];
    const StatusOr<ExpandedGrok> grok = expand_grok(pattern);
    if (grok.ok()) {
      EXPECT_LE(grok->regex.size(), kMaxGrokBytes);
    } else {
      EXPECT_LT(rows::placed_error(grok.status()).value().offset, pattern.size()) << pattern;
    }
  }
}
}  // namespace
}  // namespace rs
