#include <gtest/gtest.h>

#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "format/table/record_view.h"
#include "plan/sample/ends.h"
#include "plan/sample/recognize.h"
#include "plan/stored/identity.h"
#include "plan/syntax/job_file.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
using TableTexts = std::vector<std::string>;

JobSpec table_job(const std::string& line) {
  StatusOr<JobSpec> job = parse_job(line);
  RS_CHECK(job.ok(), "the jobs of these tests are valid");
  return *std::move(job);
}

StatusOr<SourceTable> table_in(const JobSpec& job, const TableTexts& files) {
  return recognize_table(job, files.size(), [&](size_t file) {
    TableSample sample{"in", files[file], true};
    return is_live(job.source) ? live_sample(sample) : sample;
  });
}

struct RowCollector : Emitter {
  Status emit(const Batch& batch) override {
    RS_CHECK(!batch.keyed, "a source sets no keys");
    for (const Run& run : batch.runs) rows += text_of(batch, run);
    return Ok();
  }
  Status refuse(std::string_view line, const Status& /*why*/) override {
    rows.append("refused ").append(line).append("\n");
    return Ok();
  }
  std::string rows;
};

// The rows that the first stage gets, or the error. The table goes through its words, as it does for a node. `later`
// are further files of a live source.
std::string rows_read(const std::string& line, TableTexts files, const TableTexts& later = {}) {
  JobSpec job = table_job(line);
  const StatusOr<SourceTable> found = table_in(job, files);
  if (!found.ok()) return "error: " + report_of(found.status()).message;
  job.source.options = words_of(*found);
  job.source.table = table_of(job.source.format, table_job(one_line(job)).source.options).value();
  const VerbPtr reader = table_reader(job, false);
  files.insert(files.end(), later.begin(), later.end());
  RowCollector out;
  for (uint32_t file = 0; file < files.size(); ++file) {
    if (!is_live(job.source)) RecordScanner(found->files[file]).rewrite(files[file]);
    const std::string text = files[file].substr(reader->preamble_bytes(file)) + "\n";
    const Run all{0, static_cast<uint32_t>(text.size())};
    const Status status =
        reader->make()->process({.text = text, .runs = {&all, 1}, .file = file, .starts_file = true}, out);
    if (!status.ok()) return out.rows + "error: " + report_of(status).message;
  }
  return out.rows;
}

size_t warnings_of(const std::string& line, const std::string& text) {
  return table_in(table_job(line), {text}).value().notes.size();
}

TEST(ReadingCsv, CommentsAreSkippedOnlyWhereNoRowIsLost) {
  const std::string above = "# one\n# two, three\n#four\n# five, six\nk,n\na,1\n";
  EXPECT_EQ(rows_read("csv:-", {above}), "a,1\n");
  EXPECT_EQ(warnings_of("csv:-", above), 0U);
  EXPECT_EQ(rows_read("csv:-", {"## format\n#k,n\na,1\n"}), "a,1\n");
  EXPECT_EQ(table_in(table_job("csv:- | sum x"), {"# x,y\n1,2\n"}).value().names, (TableTexts{"x", "y"}));
  EXPECT_EQ(rows_read("csv:-", {"k,n\na,1\n# one\nb,2\n"}), "a,1\nb,2\n");
  EXPECT_EQ(warnings_of("csv:-", "k,n\na,1\n# one\nb,2\n"), 1U);
  EXPECT_EQ(rows_read("csv:-", {"k,n\n#fff,1\n#000,2\n"}), "#fff,1\n#000,2\n");
  EXPECT_EQ(warnings_of("csv:-", "k,n\n#a,1\nb,2\nc,3\n"), 1U);
  const std::string doubtful = "k,n\na,1\n# one, two\nb,2\n";
  EXPECT_EQ(rows_read("csv:-", {doubtful}), "error: line 3 of in starts with #, and may be either a comment or a row");
  EXPECT_EQ(rows_read("csv:- comment=none", {doubtful}), "a,1\n# one, two\nb,2\n");
  EXPECT_EQ(rows_read("csv:- comment=#", {doubtful + "#,\"open\nc,3\n"}), "a,1\nb,2\nc,3\n");
  EXPECT_EQ(rows_read("csv:a csv:b", {"k,n\n# one\na,1\n", "k,n\n#b,2\n"}), "a,1\nrefused #b,2\n");
}

TEST(ReadingCsv, BackslashesEscapeOnlyIfThatExplainsMoreRows) {
  EXPECT_EQ(rows_read("csv:-", {"t,n\n\"a \\\"b\\\", c\\\\\",1\n"}), "\"a \"\"b\"\", c\\\",1\n");
  EXPECT_EQ(rows_read("csv:-", {"t,n\n\"C:\\\",1\n\"D:\\\",2\n"}), "\"C:\\\",1\n\"D:\\\",2\n");
  const TableTexts mixed = {"t,n\n\"a \\\"b\\\" c\",1\n", "t,n\n\\\\host,2\n"};
  EXPECT_EQ(table_in(table_job("csv:a csv:b"), mixed).value().notes.size(), 1U);
}

TEST(ReadingCsv, FilesMayOrderTheirColumnsDifferently) {
  EXPECT_EQ(rows_read("csv:a csv:b csv:c", {"k,n\na,1\n", "", "n,k\r\n2,\"b,c\"\r\nn,k\r\n3\r\n"}),
            "a,1\n\"b,c\",2\nrefused 3\n");
  EXPECT_EQ(rows_read("csv:a csv:b ragged=true", {"k,n\na,1\n", "n,k\n2,b\n3\n4,c\n"}), "a,1\nb,2\n,3\nc,4\n");
  EXPECT_EQ(rows_read("csv:a csv:b", {"k,n\na,1\n", "n,m\n2,3\nn,m\n4,5\n6,7,8\n"}),
            "a,1,\n,2,3\n,4,5\nrefused 6,7,8\n");
  EXPECT_TRUE(rows_read("csv:a csv:b", {"k,n\na,1\n", "l,m\n2,3\n"}).starts_with("error: in has different columns"));
  EXPECT_TRUE(
      rows_read("csv:-", {"id,k,n\n7,a,1\nid,n,k\n8,2,b\n"}).starts_with("7,a,1\nerror: the input has a new header"));
}

TEST(ReadingCsv, RaggedRowsDoNotShiftUnderAShortHeader) {
  const std::string text = "x\ty\nr1\t1\t10\nr2\t2\t20\n";
  EXPECT_EQ(rows_read("csv:- ragged=true | sum y", {text}),
            "error: the header of in has 2 names, but its rows have 3 cells");
  EXPECT_EQ(rows_read("csv:- header=1 columns=row,x,y | sum y", {text}), text.substr(4));
  EXPECT_EQ(warnings_of("csv:- ragged=true | sum y", text + "r3\t3\n"), 1U);
}

TEST(ReadingCsv, ALiveTableDropsItsHeadersAndStopsAtAnother) {
  EXPECT_EQ(rows_read("csv:tail:x", {"k,n\na,1\n"}, {"k,n\nb,2\n", "c,3\n"}), "a,1\nb,2\nc,3\n");
  EXPECT_EQ(rows_read("csv:tail:x", {"k\na\nk\n"}, {"k\nb\n"}), "a\nk\nb\n");
  EXPECT_EQ(rows_read("csv:tail:x", {"Sales\n\nk,n\na,1\n"}, {"Sales\n\nk,n\nb,2\n"}), "a,1\nb,2\n");
  EXPECT_EQ(rows_read("csv:tail:x columns=k,n", {""}, {"k,n\na,1\n"}), "a,1\n");
  EXPECT_EQ(rows_read("csv:tail:x header=1 columns=x,y", {"k,n\na,1\n"}), "a,1\n");
  EXPECT_EQ(rows_read("csv:tail:x", {"k,"}), "error: the table has no header yet");
  EXPECT_EQ(rows_read("csv:tail:x", {"k,n\na,1\n"}, {"b,n\n", "n,n\n"}), "a,1\nb,n\nn,n\n");
  for (const char* next : {"n,k\n2,b\n", "k,n,m\nb,2,3\n"})
    EXPECT_TRUE(rows_read("csv:tail:x", {"k,n\na,1\n"}, {next}).starts_with("a,1\nerror: the input has a new header"))
        << next;
}

TEST(ReadingJson, RecordsMayShareOrSpanLines) {
  EXPECT_EQ(rows_read("json:-", {"{\"n\":1}{\"n\":\"}{\"} {}\n{}{}x}\n"}),
            "{\"n\":1}\n{\"n\":\"}{\"}\n{}\nrefused {}{}x}\n");
  EXPECT_EQ(rows_read("json:-", {"{\"a\":[\n{\"n\":2}\n]}\n"}), "{\"a\":[ {\"n\":2} ]}\n");
  EXPECT_EQ(rows_read("json:-", {"{}\n{\"a\":{}\n}\n"}), "{}\n{\"a\":{} }\n");
  EXPECT_EQ(rows_read("json:-", {"{\"a\":[\n{\"n\":2}\n{\"n\":3}\n"}), "refused {\"a\":[\n{\"n\":2}\n{\"n\":3}\n");
  EXPECT_EQ(rows_read("json:- comment=#", {"# a \" {\n{\n\"a\":1}\n"}), "{ \"a\":1}\n");
  EXPECT_EQ(rows_read("json:tail:x", {"{},{}\n{\"a\":[{},{}]}\n"}), "refused {},{}\n{\"a\":[{},{}]}\n");
  std::string glued, lines;
  for (int i = 0; i < 20'000; ++i) {
    glued += "{\"a\":{}}";
    lines += "{\"a\":{}}\n";
  }
  EXPECT_EQ(table_in(table_job("json:-"), {glued}).value().files[0].kind, RecordLayout::Kind::kGluedJson);
  EXPECT_TRUE(rows_read("json:-", {glued}) == lines);
}

TEST(Tables, AReleasedJobIsDetectedAsItWas) {
  JobSpec csv = table_job("csv:-"), json = table_job("json:-");
  EXPECT_EQ(new_feature_of_ends(csv), "");
  csv.source.options = words_of(table_in(csv, {"# one\nk,n\na,1\n"}).value());
  EXPECT_EQ(new_feature_of_ends(csv), "");
  csv.source.options.clear();
  csv.revision.former_tables = json.revision.former_tables = true;
  EXPECT_EQ(table_in(csv, {"k,n\na,1\n# one\nb,2\n"}).value().syntax.comment, '\0');
  EXPECT_FALSE(table_in(csv, {"k,n\na,1\n", "n,k\n2,b\n"}).ok());
  EXPECT_EQ(table_in(json, {"{\"a\":[\n{\"n\":2}\n]}\n"}).value().files[0].kind, RecordLayout::Kind::kLines);
}

TEST(Tables, EveryEndSurvivesTheJobTextAndTheJobFile) {
  std::set<std::string> identities;
  const TableTexts lines = {"json:tail:app.log > json:-",
                            "json:tail:logs/*.log comment='#' > json:stream:x",
                            "json:stream:web from=latest until=end > csv:stream:x separator=tab",
                            "json:tail:hydfs:x > json:hydfs:y",
                            "csv:hydfs:a csv:hydfs:b escape=backslash > csv:hydfs:y",
                            "json:dir:logs > json:out",
                            "json:dir:logs > csv:out",
                            "json:file:tail:x json:file:- > json:file:stream:y",
                            "json:- | where `a b` = 'x' and c > \"it's\" | set d = a || '|' > json:-",
                            "json:- | operator --rows ./a.py > json:-",
                            "json:- | operator ./a.py > json:-"};
  for (const std::string& line : lines) {
    JobSpec job = table_job(line);
    EXPECT_EQ(one_line(table_job(one_line(job))), one_line(job));
    JobFile file = parse_job_file("job.yaml", job_file_text(job, {}).value());
    EXPECT_TRUE(file.faults.empty()) << line;
    fix_parallelism(nullptr, 2, &job);
    fix_parallelism(nullptr, 2, &file.job);
    const JobIdentity identity = identity_of(job, "/");
    EXPECT_EQ(identity_of(file.job, "/").text(), identity.text());
    EXPECT_TRUE(parse_identity(identity.text()).value() == identity) << line;
    identities.insert(identity.text());
  }
  EXPECT_EQ(identities.size(), lines.size());
}
}  // namespace
}  // namespace rs
