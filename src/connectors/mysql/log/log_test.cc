// Seeded properties of the parsers of the binary log. test/connectors/mysql/values compares them with real servers.
#include <gtest/gtest.h>

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "connectors/mysql/log/binary_json.h"
#include "connectors/mysql/log/test_events.h"
#include "io/sim/random.h"

namespace rs::mysql {
namespace {
using namespace std::string_literals;

TEST(MysqlLogTest, ASetOfGtidsBehavesLikeASetOfNumbers) {
  const std::string uuid = uuid_of(std::string(16, '\x7a'));
  const std::string sources[] = {uuid, uuid + ":tag", uuid_of(std::string(16, '\1'))};
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    io::SimRandom random(seed, "gtids");
    GtidSet sets[2];
    std::set<std::pair<std::string, uint64_t>> models[2];
    for (int step = 0; step < 150; ++step) {
      const Gtid gtid{sources[random.below(3)], 1 + random.below(20)};
      const size_t which = random.below(2);
      const bool adds = random.chance(0.7);
      adds ? sets[which].add(gtid) : sets[which].remove(gtid);
      adds ? void(models[which].emplace(gtid.source, gtid.number))
           : void(models[which].erase({gtid.source, gtid.number}));
    }
    GtidSet rest;
    for (const auto& [source, number] : models[0]) {
      ASSERT_TRUE(sets[0].contains({source, number}));
      if (!models[1].contains({source, number})) rest.add({source, number});
    }
    ASSERT_EQ(sets[0].size(), models[0].size());
    ASSERT_EQ(sets[0].without(sets[1]), rest) << seed;
    ASSERT_EQ(GtidSet::parse(sets[0].text()), sets[0]) << seed;
  }
  EXPECT_EQ(GtidSet::parse(uuid + ":1-3:4:tag:7,\n" + uuid + ":9").value().text(), uuid + ":1-4:9," + uuid + ":tag:7");
  for (const std::string& bad : {uuid + ":0", uuid + ":3-2", uuid + ":", "x:1"s})
    EXPECT_FALSE(GtidSet::parse(bad)) << bad;
}

std::string big_endian_bytes(uint64_t number, size_t size) {
  std::string bytes;
  while (size-- > 0) bytes.push_back(static_cast<char>(number >> 8 * size));
  return bytes;
}

// The table has a MEDIUMINT, a DECIMAL(13, 4), a TIME(3), a VARCHAR(300) and a JSON.
std::string table_map_event() {
  return log_event(19,
                   "\7\0\0\0\0\0\0\0\1d\0\1t\0\5\x09\xf6\x13\x0f\xf5\6\x0d\4\3\x2c\1\4\x1f"
                   "\1\1\0\2\3\xfc\xff\0\4\x0a\1a\1b\1c\1d\1e\x08\1\0"s);
}

// Appends a random row of that table to *bytes, and its cells to *line.
void add_random_row(io::SimRandom* random, std::string* bytes, std::string* line) {
  const auto number = static_cast<int32_t>(random->below(1 << 24)) - (1 << 23);
  const uint64_t whole = random->below(random->coin() ? 2 : 1'000'000'000), fraction = 1 + random->below(9999);
  const uint64_t hours = random->below(839), seconds = random->below(60), millis = 1 + 2 * random->below(500);
  const bool is_negative = random->coin(), has_text = random->coin();
  const std::string text(random->below(300), 'x');
  bytes->push_back(has_text ? 0 : 8);
  put_fixed(bytes, number);
  bytes->pop_back();
  bytes->append(big_endian_bytes((whole << 16 | fraction) ^ (is_negative ? ~0ULL : 0) ^ 1ULL << 47, 6));
  const uint64_t time = (hours << 12 | seconds) << 16 | millis * 10;
  bytes->append(big_endian_bytes(is_negative ? (1ULL << 39) - time : (1ULL << 39) + time, 5));
  if (has_text) put_fixed(bytes, static_cast<uint16_t>(text.size()));
  if (has_text) bytes->append(text);
  bytes->append("\x0d\0\0\0\2\2\0\x0c\0\5\xfe\xff\x0c\x0a\0\1z"s);
  const char* const sign = is_negative ? "-" : "";
  absl::StrAppendFormat(line, "|%d|%s%d.%04d|%s%02d:00:%02d.%03d|%s|[-2, \"z\"]", number, sign, whole, fraction, sign,
                        hours, seconds, millis, has_text ? text : "NULL");
}

// Returns the events of a transaction, and sets the lines that decoded_entries() must return.
std::vector<std::string> random_transaction(io::SimRandom* random, std::vector<std::string>* lines) {
  std::vector<std::string> events = {gtid_event(7), log_event(2, std::string(14, '\0') + "BEGIN")};
  *lines = {"1"};
  for (uint64_t statements = 1 + random->below(3); statements > 0; --statements) {
    const auto type = static_cast<uint8_t>(30 + random->below(3));
    std::string body = "\7\0\0\0\0\0\0\0\2\0\5\xff"s + (type == 31 ? "\xff" : "");
    for (uint64_t rows = 1 + random->below(3); rows > 0; --rows) {
      add_random_row(random, &body, &lines->emplace_back("4"));
      if (type == 31) add_random_row(random, &body, &lines->back());
    }
    events.insert(events.end(), {table_map_event(), log_event(type, body)});
  }
  lines->emplace_back("2");
  events.push_back(log_event(16, std::string(8, '\0')));
  return events;
}

TEST(MysqlLogTest, RandomRowsAreDecoded) {
  for (uint64_t seed = 1; seed <= 300; ++seed) {
    io::SimRandom random(seed, "rows");
    std::vector<std::string> lines;
    const std::vector<std::string> events = random_transaction(&random, &lines);
    ASSERT_EQ(decoded_entries(events), lines) << seed;
  }
}

TEST(MysqlLogTest, AFlippedBitOrACutEventIsNoticed) {
  for (uint64_t seed = 1; seed <= 1000; ++seed) {
    io::SimRandom random(seed, "damage");
    std::vector<std::string> lines;
    std::vector<std::string> events = random_transaction(&random, &lines);
    std::string& event = events[random.below(events.size())];
    const size_t at = random.below(event.size());
    random.coin() ? event.resize(at) : void(event[at] = static_cast<char>(event[at] ^ 1 << random.below(8)));
    ASSERT_EQ(decoded_entries(events).back(), "damaged") << seed;
  }
}

// A server may have no checksums, so the decoder cannot rely on them.
TEST(MysqlLogTest, AnyContentGivesWholeRowsOrAnError) {
  for (uint64_t seed = 1; seed <= 5000; ++seed) {
    io::SimRandom random(seed, "content");
    std::vector<std::string> lines;
    std::vector<std::string> events = random_transaction(&random, &lines);
    std::string& event = events[random.below(events.size())];
    std::string body = event.substr(19, event.size() - 23);
    body[random.below(body.size())] = static_cast<char>(random.below(256));
    event = log_event(static_cast<uint8_t>(event[4]),
                      body.substr(0, random.coin() ? body.size() : random.below(body.size())));
    for (const std::string& line : decoded_entries(events))
      ASSERT_TRUE(!line.starts_with('4') || std::ranges::count(line, '|') >= 5) << seed << ": " << line;
  }
}

TEST(MysqlLogTest, JsonThatContainsItselfIsMalformed) {
  std::string text;
  EXPECT_FALSE(print_binary_json("\2\2\0\x0a\0\2\0\0\2\0\0"s, &text));
  EXPECT_LT(text.size(), 1000U);
}

TEST(MysqlLogTest, AStatementNamesWhatItMayHaveChanged) {
  using enum Statement::Kind;
  const TableName t{"db", "t"}, u{"other", "u`v"};
  const std::pair<std::string, Statement> cases[] = {
      {"TRUNCATE t", {kTruncate, {t}}},
      {"DROP TABLE IF EXISTS `t` , other . `u``v` /* generated by server */", {kReplace, {t, u}}},
      {"RENAME TABLE t TO other.`u``v`", {kReplace, {t, u}}},
      {"DROP DATABASE db", {kReplace, {{"db", ""}}}},
      {"CREATE TABLE t ( k int ) START TRANSACTION", {.kind = kCreate, .tables = {t}, .opens_block = true}},
      {"CREATE TABLE IF NOT EXISTS t ( k int )", {kAlter, {t}}},
      {"ALTER TABLE t ADD a decimal ( 5 , 2 ) DEFAULT NULL , ADD KEY ( a , b ) , COMMENT 'x\\',DROP' , ALGORITHM = "
       "INPLACE",
       {kAlter, {t}}},
      {"ALTER TABLE t ADD COLUMN A int DEFAULT 1 , ADD b int NOT NULL , ADD c int AFTER a",
       {kAlter, {t}, {"a", "b", "c"}}},
      {"ALTER TABLE t DROP a , MODIFY b int , CHANGE c d int , RENAME COLUMN e TO f",
       {kAlter, {t}, {"a", "b", "c", "d", "e", "f"}}},
      {"ALTER TABLE t EXCHANGE PARTITION p WITH TABLE other.`u``v`", {kReplace, {t, u}}},
      {"ALTER TABLE t RENAME TO other.`u``v`", {kReplace, {t, u}}},
      {"ALTER TABLE t DROP PARTITION p", {kRewrite, {t}}},
      {"ALTER TABLE t CONVERT TO CHARSET latin1", {kRewrite, {t}}},
      {"ALTER TABLE t COMMENT 'x' ENGINE BLACKHOLE", {kRewrite, {t}}},
      {"XA COMMIT X'78',X'',1", {.kind = kXaCommit, .xid = "X78,X,1"}},
      {"CREATE INDEX i ON t ( a )", {kHarmless}},
      {"GRANT SELECT ON t TO app", {kHarmless}},
      {"ROLLBACK TO a", {kRollback}},
      {"ALTER TABLE t ADD FOREIGN KEY ( a ) REFERENCES p ( k ) ON DELETE SET NULL", {kReplace, {t}}},
      {"ALTER TABLE t REORGANIZE PARTITION p INTO ( PARTITION q VALUES IN ( 1 ) )", {kRewrite, {t}}},
      {"INSERT INTO x VALUES ( 1 )", {kUnknown}}};
  const char* const blanks[] = {" ", "\n\t", " /* DROP t, */ ", " -- 'x\n", " # `\n", " /*!80000 */ "};
  for (uint64_t seed = 0; seed < 50; ++seed) {
    io::SimRandom random(seed, "statements");
    for (const auto& [plain, expected] : cases) {
      std::string text = blanks[random.below(std::size(blanks))];
      for (const char c : plain.substr(0, plain.find("/*")))
        c == ' ' ? text.append(blanks[random.below(std::size(blanks))]) : text.append(1, c);
      ASSERT_EQ(parse_statement(seed == 0 ? plain : text, "db", 0), expected) << text;
    }
  }
  EXPECT_EQ(parse_statement("TRUNCATE \"t\\\"", "db", 4).tables.at(0).name, "t\\");
}
}  // namespace
}  // namespace rs::mysql
