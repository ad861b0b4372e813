// The parts of the sink that need no server. test/connectors/postgres/sink tests the rest against a real one.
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
#include "connectors/postgres/key_spellings.h"
#include "connectors/postgres/row_batch.h"
#include "connectors/postgres/sink.h"
#include "connectors/postgres/sql_database.h"
#include "connectors/postgres/statements.h"
#include "engine/errors/row_framing.h"
#include "io/sim/call_threads.h"
#include "io/sim/random.h"
#include "rows/value/convert.h"

namespace rs::postgres {
namespace {
TableMapping mapping_of(TableColumns columns, bool fills_columns = false) {
  return {.table = {.columns = std::move(columns)}, .fills_columns = fills_columns};
}

std::vector<std::string> lines_of(const std::string& text) { return absl::StrSplit(text, '\n', absl::SkipEmpty()); }

// Returns the rows, with the columns of each run in brackets before it.
StatusOr<std::string> copied(TableMapping mapping, const std::string& lines) {
  RowReader reader(std::move(mapping));
  CopyEncoder encoder(&reader);
  TextBuffer out;
  for (const std::string& line : lines_of(lines)) {
    RS_ASSIGN_OR_RETURN(fits, reader.read(line));
    if (!fits) return std::string(out.view()) + "?" + reader.unknown_member();
    if (!encoder.continues_run()) {
      RS_RETURN_IF_ERROR(encoder.begin_run());
      out.append("[" + absl::StrJoin(encoder.run_columns(), ",") + "]");
    }
    RS_RETURN_IF_ERROR(encoder.encode(&out));
  }
  return std::string(out.view());
}

std::string converted(Conversion conversion, const std::string& json) {
  const std::string text =
      copied(mapping_of({{.name = "v", .conversion = conversion}}), "{\"v\":" + json + "}").value();
  return text.substr(3, text.size() - 4);
}

// Returns the text for the server, or "rejected".
std::string field_for(const TableColumn& column, const std::string& json, bool is_key, bool is_guessed = false) {
  JsonScanner scanner({});
  RS_CHECK(scanner.scan(json), "the test has valid JSON");
  ValueConverter converter(is_guessed);
  Field field;
  const Status status = is_key ? converter.convert_key(scanner.whole(), json, column, &field)
                               : converter.convert(scanner.whole(), json, column, &field);
  return error_id(status) == ErrorId::kRowRejected ? "rejected" : std::string(field.value_or("null"));
}

// Returns the rows of a batch whose key is the first column. A dash stands for an absent value.
StatusOr<std::string> batched(Table table, const std::string& lines) {
  RowReader reader({.table = std::move(table), .key = {{}}});
  RowBatch batch(&reader);
  for (const std::string& line : lines_of(lines)) {
    RS_RETURN_IF_ERROR(reader.read(line).status());
    RS_RETURN_IF_ERROR(batch.add());
  }
  std::string text;
  RowShape shape;
  for (size_t row = 0; row < batch.size(); ++row) {
    batch.get_shape(row, &shape);
    for (uint32_t column = 0; column < shape.size(); ++column)
      text += shape[column] == Presence::kAbsent ? "-" : batch.field(row, column).value_or("N");
    text += ' ';
  }
  return text;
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

TEST(PostgresSink, EachEpochDeletesFirstAndASearchFindsTheLineOfARejectedChange) {
  io::SimWorld world(1);
  FakePostgres server;
  server.rejects = [](const std::string&, std::string_view lines) { return lines.find("bad") != lines.npos; };
  const std::unique_ptr<io::CallThreads> threads = io::sim_call_threads(&world, world.boot().id);
  std::string token;
  const ExternalSinkContext context{
      .access = {.threads = threads.get()},
      .writer = "writer",
      .incarnation = 1,
      .clock = &world.clock,
      .last_token = &token,
      .other_tables = {{{}, {.table_shape = encode_table_shape({.key = {"k"}, .has_signs = true})}}}};
  PostgresSink sink(context, server.open({.table = {.name = "log"}, .other_tables = {{.table = {.name = "t"}}}}));
  const auto write = [&](const std::vector<std::vector<std::string>>& epochs) {
    for (const std::vector<std::string>& pieces : epochs) {
      for (const std::string& piece : pieces) sink.write({std::make_shared<const std::string>(piece)});
      sink.append("token", {});
    }
    do {
      sink.step();
    } while (world.scheduler.step());
  };
  write({});
  write({{"0+a\n0-b\n", "1-5\n", "0-c\n"}, {"0+b\n0-a\n"}});
  EXPECT_EQ(server.table("t"), "-b\n-c\n+a\n-a\n+b\n");
  EXPECT_EQ(server.table("log"), "-5\n");
  write({{"1x\n", "0+d\n0-bad\n0-b\n"}});
  const RejectedRow row = sink.take_rejected().at(0);
  EXPECT_EQ(std::tuple(row.piece, row.begin, row.size), std::tuple(1U, 4U, 6U));
  const RowFraming framing = framing_of(row.why).value();
  EXPECT_TRUE(framing.place_bytes == 1 && framing.has_sign && framing.key == std::vector<std::string>{"k"});
  EXPECT_EQ(place_prefix(3, 11) + place_prefix(0, 1), "03");
}

TEST(PostgresCopy, MembersGoToTheirColumnsInAnyOrder) {
  EXPECT_EQ(copied(mapping_of({{"a"}, {"b"}}, true),
                   "{\"a\":1,\"b\":\"x\"}\n{\"b\":true,\"\\u0061\":[1, 2]}\n{\"b\":\"\",\"c\":null}\n{\"c\":1}\n")
                .value(),
            "[a,b]1\tx\n[1, 2]\ttrue\n\\N\t\n?c");
}

TEST(PostgresCopy, AColumnWithADefaultIsOmittedUnlessTheRowHasIt) {
  EXPECT_EQ(copied(mapping_of({{.name = "id", .has_default = true}, {"v"}}, true),
                   "{\"v\":1}\n{}\n{\"id\":null}\n{\"v\":2}\n")
                .value(),
            "[v]1\n\\N\n[id,v]\\N\t\\N\n[v]2\n");
  EXPECT_EQ(error_id(copied(mapping_of({{"v"}}), "{}\n").status()), ErrorId::kRowRejected);
  EXPECT_EQ(error_id(copied(mapping_of({{"v"}}), "[1]\n").status()), ErrorId::kRowRejected);
}

TEST(PostgresCopy, AnExactNameWinsOverOneInAnotherCase) {
  EXPECT_EQ(copied(mapping_of({{"id"}, {"ID"}, {"v"}}), R"({"ID":1,"V":2})").value(), "[ID,v]1\t2\n");
  EXPECT_EQ(copied({.table = {.columns = {{"v"}}}, .is_own = true}, R"({"V":2})").value(), "?V");
  EXPECT_EQ(copied(mapping_of({{"v"}}), R"({"v":1,"v":2})").value(), "[v]2\n");
  EXPECT_EQ(error_id(copied(mapping_of({{"v"}}), R"({"v":1,"V":2})").status()), ErrorId::kRowRejected);
}

TEST(PostgresBatch, RowsAreMergedOnlyIfThatHidesNoRejection) {
  const TableColumns columns = {{"k"}, {.name = "a", .max_characters = 1, .is_not_null = true}, {"b"}};
  const std::string lines = "{\"k\":1,\"a\":2}\n{\"k\":\"1\",\"a\":3}\n{\"k\":1,\"b\":null}\n{\"k\":1,\"a\":4}\n";
  EXPECT_EQ(batched({.columns = columns}, lines).value(), "13- 14N ");
  EXPECT_EQ(batched({.columns = columns, .checks_rows = true}, lines).value(), "12- 13- 1-N 14- ");
  EXPECT_EQ(batched({.columns = columns}, "{\"k\":1,\"a\":null}\n{\"k\":1,\"a\":22}\n{\"k\":1,\"a\":3}\n").value(),
            "1N- 122- 13- ");
  EXPECT_EQ(error_id(batched({.columns = columns}, R"({"a":1})").status()), ErrorId::kRowRejected);
}

TEST(PostgresKeys, AKeyThatWouldChangeIsRejected) {
  const auto key = [](Conversion conversion, const std::string& json, bool is_guessed = false) {
    return field_for({.conversion = conversion}, json, true, is_guessed);
  };
  for (const char* json : {"\"NA\"", "\"\"", "\"01\"", "\"+1\"", "\" 1\"", "\"1 \"", "-0", "1.0", "\"1_0\""})
    EXPECT_EQ(key(Conversion::kInteger, json), "rejected") << json;
  for (const char* json : {R"("a\u0000")", R"("a\ud800")", "\"a\ufffd\"", R"(["\ufffd"])"})
    EXPECT_EQ(key(Conversion::kNone, json), "rejected") << json;
  EXPECT_EQ(key(Conversion::kInteger, "\"-10\""), "-10");
  EXPECT_EQ(key(Conversion::kNone, "\"NA\""), "NA");
  EXPECT_EQ(key(Conversion::kDate, "\"2026-03-01T00:00:00Z\""), "2026-03-01T00:00:00Z");
  EXPECT_EQ(key(Conversion::kDate, "\"2026-03-01T00:00:00Z\"", true), "rejected");
  EXPECT_EQ(key(Conversion::kDate, "\"2026-03-01T10:00:00Z\""), "rejected");
  EXPECT_EQ(key(Conversion::kTime, "\"2026-03-01T10:00:00.000000001Z\""), "rejected");
  EXPECT_EQ(field_for({.max_characters = 2}, "\"éé \"", true), "rejected");
  EXPECT_EQ(field_for({.max_characters = 2}, "\"é \"", true), "é ");
}

TEST(PostgresKeys, TheFirstSpellingOfARecentKeyStaysInForce) {
  KeySpellings spellings;
  ASSERT_TRUE(spellings.admit(0, 1));
  for (uint64_t key = 1; key <= KeySpellings::kRememberedKeys; ++key) ASSERT_TRUE(spellings.admit(key, key));
  EXPECT_FALSE(spellings.admit(0, 2));
  EXPECT_TRUE(spellings.admit(0, 1));
}

TEST(PostgresArrays, OnlyRectangularArraysAreAccepted) {
  const TableColumn texts{.array_delimiter = ','};
  EXPECT_EQ(field_for(texts, R"([["a\"", null], ["NULL", {"x":1}]])", false), R"({{"a\"",NULL},{"NULL","{\"x\":1}"}})");
  EXPECT_EQ(field_for(texts, R"("[1]")", false), R"({"1"})");
  EXPECT_EQ(field_for(texts, R"("{1}")", false), "{1}");
  EXPECT_EQ(field_for({.conversion = Conversion::kJson, .array_delimiter = ','}, R"([[1],"a"])", false),
            R"({"[1]","\"a\""})");
  for (const char* json : {"[[1],2]", "[1,[2]]", "[[1],[2,3]]", "[[1],[[2]]]", "[[]]", "{}", "1", "[[[[[[[1]]]]]]]"})
    EXPECT_EQ(field_for(texts, json, false), "rejected") << json;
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
    const std::string row = copied(mapping_of({{"a"}, {"b"}}), line + "}\n").value().substr(5);
    ASSERT_EQ(row.find_first_of("\r\n"), row.size() - 1) << line;
    const std::vector<std::string> fields = absl::StrSplit(row.substr(0, row.size() - 1), '\t');
    ASSERT_EQ(fields.size(), 2u) << line;
    for (size_t i = 0; i < 2; ++i) ASSERT_EQ(read_copy_field(fields[i]), texts[i]) << line;
  }
}

TEST(PostgresTypes, PlannedTypesWinAndOthersFitTheSample) {
  const TableShape shape{{{"n", {DataType::Kind::kInt64}}, {"sum"}, {"none"}, {"t", {DataType::Kind::kTimestampUtc}}},
                         false};
  EXPECT_EQ(inferred(shape, "{\"n\":1,\"sum\":2,\"none\":null,\"t\":\"Mar  1 10:00:00\"}\n{\"sum\":\"NA\"}\n"),
            "n bigint, sum numeric, none text, t text");
  EXPECT_EQ(
      inferred({},
               "{\"a\":1,\"b\":\"2026-03-01\",\"c\":1,\"d\":1}\n{\"a\":\"x\",\"b\":\"2026-03-01 10:00\",\"c\":{}}\n",
               {{"d"}}),
      "a text, b timestamptz, c jsonb");
}

TEST(PostgresTypes, FinalTypesStayAndInferredOnesAreWidened) {
  TableShape shape{.schema = "a:integer,b:decimal(4,2),c:list(date),d:list(list(date)),e:bigint?,f:date?,k:float",
                   .has_final_types = true};
  shape.key = {"k"};
  EXPECT_EQ(inferred(shape, ""), "a integer, b numeric(4,2), c date[], d jsonb, e numeric, f date, k real");
  EXPECT_EQ(inferred(shape, "{\"e\":\"x\",\"f\":\"2026-03-01 10:00\"}\n", {{"a"}, {"b"}, {"c"}, {"d"}, {"k"}}),
            "e text, f timestamptz");
  shape.has_final_types = false;
  EXPECT_EQ(inferred(shape, "{\"a\":1,\"b\":1,\"c\":[],\"k\":1.5}\n"), "a bigint, b numeric, c jsonb, k text");
}

TEST(PostgresTypes, TheShapesOfReleasesKeepTheirBytes) {
  const std::string bytes("\1\11\1a\0\1b\1\1c\2\1d\3\1e\4\1f\5\1g\6\1h\7\1i\10\0\1\1a\6a:uuid\3", 41);
  TableShape shape = decode_table_shape(bytes).value();
  EXPECT_EQ(schema_text(column_types_of(shape)),
            "a:uuid,b:boolean,c:bigint,d:numeric,e:double,f:timestamptz,g:duration,h:text,i:json");
  EXPECT_TRUE(!shape.open && shape.has_signs && shape.transaction == 1 && !shape.has_final_types);
  EXPECT_EQ(encode_table_shape(shape), bytes);
  shape.has_final_types = true;
  shape.columns[0].type = parse_data_type("list(decimal(4,2)?)").value();
  const std::string later = encode_table_shape(shape);
  EXPECT_EQ(decode_table_shape(later).value().columns[0].type, shape.columns[0].type);
  for (size_t size = 1; size < 30; ++size) EXPECT_FALSE(decode_table_shape(later.substr(0, size)).ok()) << size;
}

TEST(PostgresTypes, AValueOfAFinalTypeIsKeptOrRejected) {
  using Kind = DataType::Kind;
  const TableColumn interval{.conversion = Conversion::kDuration, .final_kind = Kind::kInterval};
  EXPECT_EQ(field_for(interval, R"("P1DT0S")", false), "P1DT0S");
  EXPECT_EQ(field_for(interval, R"("-1h30m")", false), "-5400000000 microseconds");
  const TableColumn json{.conversion = Conversion::kJson, .array_delimiter = ',', .final_kind = Kind::kJson};
  EXPECT_EQ(field_for(json, "[null,null\t ,\"NaN\"]", false), R"({NULL,"null","\"NaN\""})");
  EXPECT_EQ(field_for(json, R"([{"a":NaN}])", false), "rejected");
  EXPECT_EQ(field_for({.conversion = Conversion::kJson}, R"([{"a":NaN}])", false), R"([{"a":null}])");
  EXPECT_EQ(converted(Conversion::kNumber, "NaN"), "\\N") << "the column has no final type";
  const TableColumn decimal{.conversion = Conversion::kNumber, .final_kind = Kind::kDecimal, .most_places = 2};
  EXPECT_EQ(field_for(decimal, "1.230", false, true), "1.230");
  EXPECT_EQ(field_for(decimal, "1.231", false, true), "rejected");
  const TableColumn day{.conversion = Conversion::kDate, .gets_declared_times = true, .final_kind = Kind::kDate};
  EXPECT_EQ(field_for(day, R"("-0043-03-15")", true, true), "0044-03-15 BC");
}

TEST(PostgresTypes, DifferentKeysStayDifferent) {
  EXPECT_EQ(inferred({.key = {"a", "b", "c", "d"}}, "{\"a\":1,\"b\":1.0,\"c\":\"2026-03-01T10:00:00Z\"}\n"),
            "a bigint, b text, c text, d text");
}

TEST(PostgresTypes, LimitsOfTheServerLeaveAMemberOutAndRefuseAPlannedColumn) {
  std::string wide;
  for (size_t i = 0; i <= kMaxColumns; ++i) absl::StrAppend(&wide, "{\"c", i, "\":1}\n");
  EXPECT_EQ(missing_columns({}, {}, wide).value().size(), kMaxColumns);
  for (const std::string& name : {std::string(), std::string("a\0", 2), std::string(64, 'x'), std::string("xmin")}) {
    std::string line = "{\"v\":1,";
    rows::put_json_string(name, &line);
    EXPECT_EQ(inferred({}, line + ":1}\n"), "v numeric") << name;
    EXPECT_EQ(error_id(missing_columns({}, {.columns = {{name}}}, "").status()), ErrorId::kTableUnfit) << name;
  }
}

TEST(PostgresTypes, AGuessedTypeChangesNoValue) {
  EXPECT_EQ(field_for({.conversion = Conversion::kNumber}, "\"007\"", false, true), "rejected");
  EXPECT_EQ(field_for({.conversion = Conversion::kNumber}, "\"007\"", false, false), "007");
  EXPECT_EQ(field_for({.conversion = Conversion::kDate}, "\"2026-03-01 10:00\"", false, true), "rejected");
  EXPECT_EQ(field_for({.conversion = Conversion::kTime}, "\"yesterday\"", false, true), "rejected");
  EXPECT_EQ(field_for({.conversion = Conversion::kTime}, "\"NA\"", false, true), "null");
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
  const auto mode = [](Keywords settings) { return session_keywords({std::move(settings)}, "")["sslmode"]; };
  for (const char* host : {"127.0.0.1", "localhost", "::1", "/run/postgresql"}) EXPECT_EQ(mode({{"host", host}}), "");
  for (const char* host : {"db.example", "127.example", "localhost,10.0.0.1"})
    EXPECT_EQ(mode({{"host", host}}), "verify-full");
  EXPECT_EQ(mode({{"host", "db.example"}, {"sslmode", "disable"}}), "disable");
}

TEST(PostgresSession, EachHostGetsItsOwnPort) {
  EXPECT_EQ(split_hosts({{"host", "a,b"}, {"port", "1,"}}),
            (std::vector<Keywords>{{{"host", "a"}, {"port", "1"}}, {{"host", "b"}, {"port", "5432"}}}));
  EXPECT_EQ(split_hosts({{"host", "a,b"}, {"port", "1"}}).at(1), (Keywords{{"host", "b"}, {"port", "1"}}));
  EXPECT_EQ(split_hosts({}).size(), 1u);
  EXPECT_TRUE(split_hosts({{"host", "a"}, {"port", "1,2"}}).empty());
}

TEST(PostgresSession, NamesFitAndSortByIncarnation) {
  const std::string writer(48, 'a');
  EXPECT_LT(session_name({writer, 9}), session_name({writer, 16}));
  EXPECT_LE(session_name({writer, kRetiredIncarnation}).size(), kMaxNameBytes);
}

TEST(PostgresSession, OnlyErrorsThatPassAreOutages) {
  const auto of_error = [](const SqlError& error, Activity activity = Activity::kWritingRows) {
    return error_id(statement_error(error, "db:1", {"s", "t"}, activity));
  };
  const auto of_state = [&](const char* state) { return of_error({state, "x"}); };
  EXPECT_EQ(of_error({.state = "42501", .routine = "ExecWithCheckOptions"}), ErrorId::kRowRejected);
  EXPECT_EQ(of_error({.state = "U0001", .routine = "exec_stmt_raise"}), ErrorId::kRowRejected);
  EXPECT_EQ(of_error({"42601"}, Activity::kParsingValues), ErrorId::kRowRejected);
  EXPECT_EQ(of_error({"54000"}, Activity::kOther), ErrorId::kServerRefused);
  EXPECT_EQ(of_state("2200H"), ErrorId::kTableUnfit);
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
