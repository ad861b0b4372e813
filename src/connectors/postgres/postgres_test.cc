// The parts of the sink that need no server. test/connectors/postgres tests the rest against a real one.
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/broken.h"
#include "base/error.h"
#include "connectors/postgres/address.h"
#include "connectors/postgres/column_types.h"
#include "connectors/postgres/copy_encoder.h"
#include "connectors/postgres/fake_postgres.h"
#include "connectors/postgres/sink.h"
#include "connectors/postgres/sql_database.h"
#include "connectors/postgres/statements.h"
#include "io/sim/call_threads.h"
#include "io/sim/random.h"
#include "rows/value/convert.h"

namespace rs::postgres {
namespace {
// Returns the rows, with the columns of each run in brackets before it.
StatusOr<std::string> copied(CopyEncoder::Options options, std::string_view lines) {
  CopyEncoder encoder(std::move(options));
  TextBuffer out;
  while (true) {
    RS_ASSIGN_OR_RETURN(stop, encoder.encode(&lines, &out));
    if (stop == CopyEncoder::Stop::kEnd) return std::string(out.view());
    if (stop == CopyEncoder::Stop::kUnknownMember) return std::string(out.view()) + "?" + encoder.unknown_member();
    encoder.begin_run();
    out.append("[" + absl::StrJoin(encoder.run_columns(), ",") + "]");
  }
}

std::string converted(Conversion conversion, const std::string& json) {
  const std::string text = copied({{{.name = "v", .conversion = conversion}}}, "{\"v\":" + json + "}\n").value();
  return text.substr(3, text.size() - 4);
}

// Reads a field as the manual of COPY describes it.
std::string read_copy_field(std::string_view field) {
  std::string text;
  for (size_t at = 0; at < field.size(); ++at) {
    if (field[at] == '\\') {
      text += std::string_view("\n\t\r\\").at(std::string_view("ntr\\").find(field.at(++at)));
    } else {
      text += field[at];
    }
  }
  return text;
}

std::string inferred(const TableShape& shape, std::string_view sample, const TableColumns& existing = {}) {
  return absl::StrJoin(missing_columns(existing, shape, sample).value(), ", ",
                       [](std::string* out, const TableColumn& column) { *out += column.name + " " + column.type; });
}

// Both incarnations of a writer append the same epoch. The successor could not end the older one's session.
std::string table_after_zombie(Status* zombie_status) {
  io::SimWorld world(1);
  FakePostgres server;
  server.linger_chance = 1;
  const std::unique_ptr<io::CallThreads> threads = io::sim_call_threads(&world, world.boot().id);
  std::string token;
  const auto settle = [&](Sink* sink) {
    do {
      sink->step();
    } while (world.scheduler.step());
  };
  const auto open = [&](uint64_t incarnation) {
    const ExternalSinkContext context{.access = {.threads = threads.get()},
                                      .writer = "writer",
                                      .incarnation = incarnation,
                                      .clock = &world.clock,
                                      .last_token = &token};
    auto sink = std::make_unique<PostgresSink>(context, server.open({.table = {.name = "t"}}));
    settle(sink.get());
    return sink;
  };
  const std::unique_ptr<Sink> zombie = open(1), successor = open(2);
  for (Sink* sink : {zombie.get(), successor.get()}) {
    sink->append("token", {std::make_shared<const std::string>("row\n")});
    settle(sink);
  }
  *zombie_status = zombie->status();
  return server.table("t");
}

TEST(PostgresSink, AZombieWithAnOpenSessionWritesNothing) {
  Status zombie_status;
  EXPECT_EQ(table_after_zombie(&zombie_status), "row\n");
  EXPECT_EQ(error_id(zombie_status), ErrorId::kWriterFenced);
  const ScopedVariant variant(Variant::kPostgresIgnoresFence);
  EXPECT_EQ(table_after_zombie(&zombie_status), "row\nrow\n");
}

TEST(PostgresCopy, MembersGoToTheirColumnsInAnyOrder) {
  EXPECT_EQ(copied({.columns = {{"a"}, {"b"}}, .fills_columns = true},
                   "{\"a\":1,\"b\":\"x\"}\n{\"b\":true,\"\\u0061\":[1, 2]}\n{\"b\":\"\",\"c\":null}\n{\"c\":1}\n")
                .value(),
            "[a,b]1\tx\n[1, 2]\ttrue\n\\N\t\n?c");
}

TEST(PostgresCopy, AColumnWithADefaultIsOmittedUnlessTheRowHasIt) {
  EXPECT_EQ(copied({.columns = {{.name = "id", .has_default = true}, {"v"}}, .fills_columns = true},
                   "{\"v\":1}\n{}\n{\"id\":null}\n{\"v\":2}\n")
                .value(),
            "[v]1\n\\N\n[id,v]\\N\t\\N\n[v]2\n");
  EXPECT_EQ(error_id(copied({{{"v"}}}, "{}\n").status()), ErrorId::kRowRejected);
  EXPECT_EQ(error_id(copied({{{"v"}}}, "[1]\n").status()), ErrorId::kRowRejected);
}

TEST(PostgresCopy, AnExactNameWinsOverOneInAnotherCase) {
  EXPECT_EQ(copied({.columns = {{"id"}, {"ID"}, {"v"}}, .any_case = true}, "{\"ID\":1,\"V\":2}\n").value(),
            "[ID,v]1\t2\n");
  EXPECT_EQ(copied({{{"v"}}}, "{\"V\":2}\n").value(), "?V");
}

TEST(PostgresCopy, RowsWithAKeyAreNumberedAndNeedTheirKey) {
  const std::string lines = "{\"k\":\"a\"}\n{\"k\":null}\n";
  EXPECT_EQ(copied({.columns = {{"k"}}, .key = {0}, .allows_null_keys = true}, lines).value(), "[k]a\t1\n\\N\t2\n");
  EXPECT_EQ(error_id(copied({.columns = {{"k"}}, .key = {0}}, lines).status()), ErrorId::kRowRejected);
}

TEST(PostgresCopy, ValuesAreConvertedForTheirColumns) {
  EXPECT_EQ(converted(Conversion::kTime, "\"01/Mar/2026:10:30:05 +0100\""), "2026-03-01T09:30:05Z");
  EXPECT_EQ(converted(Conversion::kTime, "1772359200500"), "2026-03-01T10:00:00.500Z");
  EXPECT_EQ(converted(Conversion::kTime, "20260301"), "20260301");
  EXPECT_EQ(converted(Conversion::kTime, "\"Mar  1 10:00:00\""), "Mar  1 10:00:00") << "no year is invented";
  EXPECT_EQ(converted(Conversion::kDuration, "\"1.5s\""), "1500000 microseconds");
  EXPECT_EQ(converted(Conversion::kNumber, "\"NA\""), "\\N");
  EXPECT_EQ(converted(Conversion::kNone, "\"NA\""), "NA");
  EXPECT_EQ(converted(Conversion::kNone, R"("a\u0000\\N")"), "a\ufffd\\\\N");
  EXPECT_EQ(converted(Conversion::kJson, R"("\u0000\\u0000")"), "\"\ufffd\\\\\\\\u0000\"");
}

TEST(PostgresCopy, AnyTextStaysInItsField) {
  const std::vector<std::string> pieces = {"\\", "\t", "\n", "\r", "\"", ".", "N", "x", "é", " ", "\v", "\x01"};
  io::SimRandom random(1, "texts");
  for (int round = 0; round < 2000; ++round) {
    std::string texts[2], line = "{\"a\":";
    for (std::string& text : texts)
      for (uint64_t left = random.below(8); left > 0; --left) text += random.pick(pieces);
    rows::put_json_string(texts[0], &line);
    rows::put_json_string(texts[1], &line.append(",\"b\":"));
    const std::string row = copied({{{"a"}, {"b"}}}, line + "}\n").value().substr(5);
    ASSERT_EQ(row.find_first_of("\r\n"), row.size() - 1) << line;
    const std::vector<std::string> fields = absl::StrSplit(row.substr(0, row.size() - 1), '\t');
    ASSERT_EQ(fields.size(), 2u) << line;
    for (size_t i = 0; i < 2; ++i) ASSERT_EQ(read_copy_field(fields[i]), texts[i]) << line;
  }
}

TEST(PostgresTypes, PlannedTypesWinAndOthersFitTheSample) {
  const TableShape shape{{{"n", ColumnType::kInteger}, {"sum"}, {"none"}, {"t", ColumnType::kTime}}, false};
  EXPECT_EQ(inferred(shape, "{\"n\":1,\"sum\":2,\"none\":null,\"t\":\"Mar  1 10:00:00\"}\n{\"sum\":\"NA\"}\n"),
            "n bigint, sum numeric, none text, t text");
  EXPECT_EQ(
      inferred({},
               "{\"a\":1,\"b\":\"2026-03-01\",\"c\":1,\"d\":1}\n{\"a\":\"x\",\"b\":\"2026-03-01 10:00\",\"c\":{}}\n",
               {{"d"}}),
      "a text, b timestamptz, c jsonb");
}

TEST(PostgresTypes, DifferentKeysStayDifferent) {
  EXPECT_EQ(inferred({.key = {"a", "b", "c", "d"}}, "{\"a\":1,\"b\":1.0,\"c\":\"2026-03-01T10:00:00Z\"}\n"),
            "a bigint, b text, c text, d text");
}

TEST(PostgresTypes, LimitsOfTheServerAreRefused) {
  std::string wide;
  for (size_t i = 0; i <= kMaxColumns; ++i) absl::StrAppend(&wide, "{\"c", i, "\":1}\n");
  for (const std::string& sample :
       {wide, std::string("{\"\":1}\n"), std::string("{\"a\\u0000\":1}\n"), "{\"" + std::string(64, 'x') + "\":1}\n"})
    EXPECT_EQ(error_id(missing_columns({}, {}, sample).status()), ErrorId::kTableUnfit) << sample.substr(0, 80);
}

TEST(PostgresAddress, APathNamesDatabaseSchemaAndTable) {
  const TablePath path = parse_table_path("db.1/web.Page Views").value();
  EXPECT_EQ(path.database + " " + quote_table(path.table), R"(db.1 "web"."Page Views")");
  EXPECT_EQ(quote_table(parse_table_path("a\"b").value().table), R"("a""b")");
  for (const char* bad : {"", "db/", "/t", "a/b/c", "a.b.c", ".t", "t?sslmode=disable", "rainstorm_progress", "\xff"})
    EXPECT_EQ(error_id(parse_table_path(bad).status()), ErrorId::kBadUrl) << bad;
}

TEST(PostgresAddress, TheStoredFormIsStable) {
  const std::string bytes("\1\1\3web");
  EXPECT_EQ(encode_placement({"web", true}), bytes);
  EXPECT_TRUE(decode_placement(bytes).value().creates_table);
  for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(decode_placement(bytes.substr(0, size)).ok());
}

TEST(PostgresSession, OnlyAServerOnThisMachineNeedsNoCertificate) {
  const auto mode = [](Keywords settings) { return session_keywords({std::move(settings)}, "", "")["sslmode"]; };
  for (const char* host : {"127.0.0.1", "localhost", "::1", "/run/postgresql"}) EXPECT_EQ(mode({{"host", host}}), "");
  for (const char* host : {"db.example", "127.example", "localhost,10.0.0.1"})
    EXPECT_EQ(mode({{"host", host}}), "verify-full");
  EXPECT_EQ(mode({{"host", "db.example"}, {"sslmode", "disable"}}), "disable");
}

TEST(PostgresSession, NamesFitAndSortByIncarnation) {
  const std::string writer(48, 'a');
  EXPECT_LT(session_name({writer, 9}), session_name({writer, 16}));
  EXPECT_LE(session_name({writer, kRetiredIncarnation}).size(), kMaxNameBytes);
}

TEST(PostgresSession, OnlyErrorsThatPassAreOutages) {
  const auto of_state = [](const char* state) { return error_id(statement_error({state, "x"}, "db:1", {"s", "t"})); };
  for (const char* state : {"", "57P01", "40P01", "53100", "55P03", "25006"})
    EXPECT_EQ(of_state(state), ErrorId::kServerAway);
  for (const char* state : {"22P02", "23505", "P0001"}) EXPECT_EQ(of_state(state), ErrorId::kRowRejected);
  EXPECT_EQ(of_state("42501"), ErrorId::kTableUnfit);
  EXPECT_EQ(of_state("XX001"), ErrorId::kServerRefused);
  const auto of_login = [](const std::string& cause) {
    return error_id(login_error({.message = "connection to server at \"db\", port 1 failed: " + cause + "\n"}, "db:1"));
  };
  EXPECT_EQ(of_login("FATAL:  57P03: the database system is starting up"), ErrorId::kServerAway);
  EXPECT_EQ(of_login("SSL SYSCALL error: EOF detected"), ErrorId::kServerAway);
  EXPECT_EQ(of_login("FATAL:  28P01: Passwort-Authentifizierung fehlgeschlagen"), ErrorId::kServerDenied);
}
}  // namespace
}  // namespace rs::postgres
