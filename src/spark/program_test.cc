// What the programs compute is compared with the embedded engine by test/spark/run.
#include "spark/program.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "format/text/python_text.h"
#include "io/real/real.h"

namespace rs {
namespace {
StatusOr<SparkProgram> exported(const std::string& line, RunOptions options = {}) {
  options.job = parse_job(line).value();
  options.working_directory = "/";
  return spark_program(options, *io::real_directory());
}

void expect_refused(const std::string& line, const std::string& name, const RunOptions& options = {}) {
  const Status status = exported(line, options).status();
  ASSERT_EQ(error_id(status), ErrorId::kNotInSpark) << line;
  EXPECT_NE(report_of(status).message.find(name), std::string::npos) << status;
}

TEST(SparkProgram, RefusesByName) {
  expect_refused("hydfs:a | count", "hydfs:");
  expect_refused("file:a > hydfs:b", "hydfs:");
  expect_refused("stream:a", "stream:");
  expect_refused("json:a > postgres://db/t", "postgres:");
  expect_refused("json:a | join (json:hydfs:b) on id", "hydfs:");
  expect_refused("file:a multiline=indent", "multiline=");
  expect_refused("file:a > file:/dev/stdout", "descriptor");
  expect_refused("csv:- | count", "standard input");
  expect_refused("tail:a | sort", "`sort`");
  expect_refused("select n = 1 | recurse n = n * 2, while(n < 8)", "the verb recurse");
  expect_refused("tail:a | ./mine", "`./mine`");
  expect_refused("by 1 | operator ./mine", "`operator ./mine`");
  expect_refused("where '1 ~ a\\B'", "\\B");
  expect_refused("file:[a\\*]", "brackets");
  expect_refused("file:a > file:b", "--state", {.state = "s"});
  expect_refused("tail:a > file:b", "--fresh", {.state = "s", .fresh = true});
  expect_refused("count", "--emit", {.emit_changes = true});
  expect_refused("count", "quarantine", {.quarantine = "q"});
  expect_refused("count", "--max-line", {.max_line_bytes = 10});
  expect_refused("2x cat", "--batch-timeout", {.program_limits = {.timeout_ms = 1}});
  expect_refused("count", "--rate", {.rate = 1});
}

TEST(SparkProgram, HoldsOnlyWhatTheJobNeeds) {
  const std::string text = exported("file:a | grep json_field | words | 2-16x count").value().text;
  EXPECT_NE(text.find("def read_files("), text.npos);
  for (const char* absent : {"def json_field(", "def use_bucket(", "Mailbox", "sqlite3", "ainstorm", "RainStorm"})
    EXPECT_EQ(text.find(absent), text.npos) << absent;
}

TEST(SparkProgram, AsksSparkForTheColumnsOfParquetAtAUrl) {
  RunOptions options{.job =
                         parse_job("parquet:hdfs://nn:8020/in/ | by city | sum n > csv:hdfs://nn:8020/out/").value()};
  int probes = 0;
  const auto probe = [&](const SparkProgram& program) -> StatusOr<std::vector<std::string>> {
    EXPECT_NE(program.text.find(R"(describe_parquet(run, find_objects(run, "hdfs://nn:8020/in/")))"),
              std::string::npos);
    ++probes;
    return std::vector<std::string>{"city:text,n:integer", "city STRING,n INT"};
  };
  const std::string text = spark_program(options, *io::real_directory(), {.probe = probe}).value().text;
  EXPECT_EQ(probes, 1);
  EXPECT_NE(text.find(R"("city STRING,n INT", ordered=False))"), text.npos);
  EXPECT_NE(text.find(R"(write_folder(run, rows, "hdfs://nn:8020/out", TextParts(run, "csv", header=)"), text.npos);
}

TEST(SparkProgram, WritesToAUrlOnlyBelowASlash) {
  EXPECT_EQ(error_id(exported("file:a > hdfs://nn:8020/out").status()), ErrorId::kBadSink);
}

TEST(PythonText, StaysInItsLiteral) {
  EXPECT_EQ(python_bytes("\"\\\n\xff"), R"(b"\"\\\n\xff")");
  EXPECT_EQ(python_str("ä\r\xff\u2028\xed\xa0\x80"), R"("ä\r\udcff\U00002028\udced\udca0\udc80")");
}
}  // namespace
}  // namespace rs
