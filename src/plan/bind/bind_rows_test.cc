#include "plan/bind/bind_rows.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "engine/task/chunk_router.h"
#include "operators/stored_form.h"
#include "plan/plan.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
constexpr std::string_view kSales = "Oslo,tea,5\nRome,tea,7\nOslo,jam,1.5\n";
constexpr std::string_view kEvents = R"({"path":"/a","ms":120,"tags":["x","y"],"user":{"id":1}})"
                                     "\n"
                                     R"({"path":"/b","ms":900,"tags":[],"user":{"id":2},"msg":"level=warn n=3"})"
                                     "\n";

// A csv: source has the columns of kSales, and a json: source the keys of kEvents.
StatusOr<JobSpec> job_on_tables(std::string_view line) {
  RS_ASSIGN_OR_RETURN(job, parse_job(line));
  if (job.source.format == TableFormat::kNone) return job;
  SourceTable table;
  table.format = job.source.format;
  table.names = {"path", "ms", "tags", "user", "user.id", "msg"};
  if (table.format == TableFormat::kCsv) {
    table.names = {"city", "product", "amount"};
    table.decimals.assign(3, DecimalMark::kPoint);
  }
  job.source.table = table;
  return job;
}

StatusOr<JobPlan> plan_on_tables(std::string_view line, const PlanOptions& options = {}) {
  RS_ASSIGN_OR_RETURN(job, job_on_tables(line));
  return plan_job(job, {}, options);
}

// Passes the lines through the chains and folds of a plan that has one task for each stage.
class PlanDriver final : public Emitter {
 public:
  StatusOr<std::string> run(const Graph& graph, std::string_view input) {
    batches_ = {{std::string(input), {}}};
    for (const TaskSpec& task : graph.tasks) {
      if (task.fold) RS_RETURN_IF_ERROR(fold(*task.fold));
      Chain chain(task, this);
      RS_RETURN_IF_ERROR(drain([&](const Batch& batch) { return chain.process(batch); }));
    }
    std::string output;
    for (const Held& batch : batches_) output += batch.text;
    return output;
  }

  Status emit(const Batch& batch) override {
    Held& held = batches_.emplace_back();
    for (const Run& run : batch.runs) held.text += text_of(batch, run);
    held.keys.assign(batch.keys.begin(), batch.keys.end());
    return Ok();
  }

 private:
  struct Held {
    std::string text;
    std::vector<std::string> keys;
  };

  Status drain(const std::function<Status(const Batch&)>& to) {
    for (const Held& held : std::exchange(batches_, {})) {
      const Run all{0, static_cast<uint32_t>(held.text.size())};
      const std::vector<std::string_view> keys(held.keys.begin(), held.keys.end());
      if (!held.text.empty()) RS_RETURN_IF_ERROR(to({held.text, {&all, 1}, !keys.empty(), keys}));
    }
    return Ok();
  }

  Status fold(const OperatorSpec& verb) {
    RS_CHECK(verb.traits().stateful, "a fold has state");
    const std::unique_ptr<Combiner> combiner = verb.make_combiner();
    RS_RETURN_IF_ERROR(drain([&](const Batch& batch) { return combiner->add(batch, *this); }));
    std::vector<std::string> payloads(1);
    combiner->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    const std::unique_ptr<AggregateState> state = verb.make_state();
    RS_RETURN_IF_ERROR(state->fold(payloads[0]));
    state->finals([&](std::string_view lines) { batches_.push_back({std::string(lines), {}}); });
    return Ok();
  }

  std::vector<Held> batches_;
};

// The sorted lines of the result, joined by semicolons, or else the error. Task borders must not change it.
std::string answer(std::string_view line, std::string_view input) {
  std::vector<std::string> answers;
  for (const bool no_chain : {false, true}) {
    const StatusOr<JobPlan> plan = plan_on_tables(line, {.cores = 1, .no_chain = no_chain});
    if (!plan.ok()) return report_of(plan.status()).message;
    RS_CHECK(plan->segments.size() == 1, "the test's job has no program");
    const StatusOr<std::string> output = PlanDriver().run(plan->segments[0], input);
    if (!output.ok()) return report_of(output.status()).message;
    std::vector<std::string> lines = absl::StrSplit(*output, '\n', absl::SkipEmpty());
    std::ranges::sort(lines);
    answers.push_back(absl::StrJoin(lines, ";"));
  }
  EXPECT_EQ(answers[0], answers[1]) << line;
  return answers[0];
}

std::string error_detail(const Status& error, std::string_view name) {
  for (const auto& [key, value] : report_of(error).details)
    if (key == name) return value;
  return "";
}

// The text from the caret on.
std::string from_caret(std::string_view line) {
  const Status error = plan_on_tables(line).status();
  RS_CHECK(!error.ok(), "the test's job is wrong");
  const std::vector<std::string> picture = absl::StrSplit(error_detail(error, "where"), '\n');
  RS_CHECK(picture.size() == 3, "the error has a column, the text and a caret");
  return picture[1].substr(picture[2].find('^'));
}

std::string notes(std::string_view line, const PlanOptions& options = {}) {
  return absl::StrJoin(plan_on_tables(line, options).value().notes, "\n");
}

TEST(Rows, ReleasedVerbsOnTables) {
  EXPECT_EQ(answer("csv:x | by CITY | sum amount", kSales), "Oslo\t6.5;Rome\t7");
  EXPECT_EQ(answer("csv:x | where \"amount > 2\" | select 3,city", kSales), "5,Oslo;7,Rome");
  EXPECT_EQ(answer("csv:x | by city | count | where count>1", kSales), "Oslo\t2");
  EXPECT_EQ(answer("csv:x | where amount '!=' 5 | where amount \\> 2 | select city", kSales), "Rome");
  EXPECT_EQ(answer("csv:x | select product | distinct", kSales), "jam;tea");
  EXPECT_EQ(answer("json:x | select user.id,path", kEvents), "1,/a;2,/b");
  EXPECT_EQ(answer("json:x | count", kEvents), "2");
}

TEST(Rows, KeysSurviveLineVerbs) {
  EXPECT_EQ(answer("csv:x | by city | grep tea | sum amount", kSales), "Oslo\t5;Rome\t7");
  EXPECT_EQ(answer("csv:x | where amount > 2 | by city | grep Oslo | count", kSales), "Oslo\t1");
  EXPECT_EQ(answer("csv:x | by city | replace Oslo Bern | sum amount", kSales), "Oslo\t6.5;Rome\t7");
  EXPECT_EQ(answer("csv:x | by city | select amount | max amount", kSales), "Oslo\t5;Rome\t7");
  EXPECT_EQ(answer("json:x | set slow = ms > 500 | by slow | grep true | count", kEvents), "true\t1");
}

TEST(Rows, ChangedRowsKeepTheirForm) {
  EXPECT_EQ(answer("csv:x | set twice = amount * 2, more = twice + 1 | where more > 12", kSales), "Rome,tea,7,14,15");
  EXPECT_EQ(answer("csv:x | where amount < 2 | select town = city, upper(product), *", kSales),
            "Oslo,JAM,Oslo,jam,1.5");
  EXPECT_EQ(answer("json:x | set ms = ms + 1", "{\"ms\":1,\"a\":2}\n"), R"({"ms":2,"a":2})");
  EXPECT_EQ(answer("json:x | unnest tags | select path, tags", kEvents), "/a,x;/a,y");
  EXPECT_EQ(answer("json:x | set u = user | where u.id = 2 | select path", kEvents), "/b");
  EXPECT_EQ(answer("json:x | parse logfmt from msg | where n > 2 | select path, level", kEvents), "/b,warn");
  EXPECT_EQ(answer("csv:x | where amount > 6 > json:-", kSales), R"({"city":"Rome","product":"tea","amount":7})");
  EXPECT_EQ(answer("file:x > json:-", "a \"b\"\n"), R"({"line":"a \"b\""})");
  EXPECT_EQ(answer("json:x | where ms > 500 | select path, f = '=' || path > csv:-", kEvents), "/b,'=/b");
}

TEST(Rows, ANestedMemberAndItsObjectAgree) {
  EXPECT_EQ(answer("json:x | where ms < 500 | set user.id = 7 | select u = user > json:-", kEvents),
            R"({"u":{"id":7}})");
  EXPECT_EQ(answer("json:x | set u = user, user.id = 7, user = u | where user.id = 7", kEvents), "");
  EXPECT_EQ(answer(R"(json:x | select p = replace(path, "/", "\") | where p != "x")", kEvents), "\\a;\\b");
}

TEST(Rows, LikelyMistakesAreNotEvaluated) {
  EXPECT_EQ(from_caret("json:x | by tags | unnest tags | count"), "tags | count");
  EXPECT_EQ(from_caret("json:x | by ms=120 | count"), "ms=120 | count");
  EXPECT_EQ(from_caret("json:x | select tgas[0]"), "tgas[0]");
  EXPECT_EQ(from_caret("json:x | where path = lower(pth)"), "pth)");
  EXPECT_EQ(answer("file:x | parse json | where path = lower(path) | count", kEvents), "2");
  EXPECT_NE(notes("file:x | parse json | by ms/10 | count").find("arithmetic"), std::string::npos);
}

TEST(Rows, ParseNamesTheColumnsOfLines) {
  EXPECT_EQ(answer("file:x | grep ^{ | parse json | by a | count", "#\n{\"a\":1}\n"), "1\t1");
  EXPECT_EQ(answer("file:x | parse csv a, b | where b > 1", "x,1\ny,2\n"), "y,2");
  EXPECT_EQ(answer(R"(file:x | parse regex (?<k>a|b)=(?<v>\d+) | select v, k)", "so b=12\n"), "12\tb");
  EXPECT_EQ(answer(R"x(file:x | parse regex "\"(?<q>[^\"]*) from x\"" | select q)x", "\"a from x\"\n"), "a");
  EXPECT_EQ(answer("file:x | parse logfmt | where a = b + 1 | where id=x-y | select a", "a=2 b=1 id=x-y\n"), "2");
  EXPECT_EQ(from_caret("file:x | parse jsno | count"), "jsno | count");
}

TEST(Rows, PlainLinesHaveTheColumnLine) {
  constexpr std::string_view kLines = "\"a x 1\nb y 2\nb y 3\n";
  EXPECT_EQ(answer("file:x | by 1,2 | count", kLines), "\"a\tx\t1;b\ty\t2");
  EXPECT_EQ(answer("file:x | by 1,2 | where 3>1 | sum 3", kLines), "b\ty\t5");
  EXPECT_EQ(answer("file:x | by 1 | stats n=count(), sum(field(3))", kLines), "\"a\t1\t1;b\t2\t5");
  EXPECT_EQ(answer("file:x | by 2 | where field(3) > 1 | count", kLines), "y\t2");
  EXPECT_EQ(answer("file:x | words | where length(line) > 1 | count", kLines), "\"a\t1");
  EXPECT_EQ(answer("file:x | set n = field(3) * 2 | where n = 6", kLines), "b y 3\t6");
  EXPECT_EQ(answer("file:x | by 2 | count | where (count > 1) > json:-", kLines), R"x({"field(2)":"y","count":2})x");
  EXPECT_EQ(answer("file:x | by json:.path,json:.ms | count", kEvents), "/a\t120\t1;/b\t900\t1");
  EXPECT_EQ(answer("file:x | top 1 field(3)", kLines), "b y 3");
}

TEST(Rows, ByBeforeTopRanksEachKey) {
  EXPECT_EQ(answer("csv:x | by city,product | sum amount | by city | top 1", kSales), "Oslo\ttea\t5;Rome\ttea\t7");
  EXPECT_EQ(answer("csv:x | set n = 0 - amount | by product | top 1 n | select city", kSales), "Oslo;Oslo");
  EXPECT_EQ(answer("file:x | by 1 | top 1", "a\t1\na\t2\nb\t0\n"), "a\t2;b\t0");
}

TEST(Rows, ConsecutiveStagesAreOneProgram) {
  const JobPlan plan = plan_on_tables("json:x | where ms > 1 | set s = ms / 2 | by path | stats max(s)").value();
  EXPECT_EQ(plan.segments[0].tasks[0].chain.size(), 1U) << "only the reader of the table";
  EXPECT_EQ(plan.result.columns, (std::vector<std::string>{"path", "max_s"}));
  EXPECT_EQ(plan.result.keys, 1U);
}

TEST(Rows, AStoredProgramIsChecked) {
  const TaskSpec task = plan_on_tables("file:x | set n = length(line)").value().segments[0].tasks[0];
  std::string bytes = write_fields(task);
  Graph graph;
  ASSERT_TRUE(read_fields(bytes, &graph.tasks.emplace_back()));
  EXPECT_TRUE(check_operators(graph).ok());
  absl::StrReplaceAll({{"length", "lenxyz"}}, &bytes);
  graph.tasks[0] = {};
  ASSERT_TRUE(read_fields(bytes, graph.tasks.data()));
  EXPECT_EQ(error_id(check_operators(graph)), ErrorId::kJournalFormat);
}

TEST(RowSyntax, OnlyASinkEndsAnExpression) {
  const JobSpec job = parse_job("file:x | 2x where (a>1) || b<'|' | set c = `x|y` > 2*3>json:out").value();
  ASSERT_EQ(job.stages.size(), 2U);
  EXPECT_EQ(job.stages[0].arguments, "(a>1) || b<'|'");
  EXPECT_EQ(job.stages[1].arguments, "c = `x|y` > 2*3");
  EXPECT_TRUE(job.sink.json);
  EXPECT_EQ(parse_job("csv:x | where a > -1 > -").value().stages[0].argv,
            (std::vector<std::string>{"where", "a", ">", "-1"}));
  EXPECT_EQ(parse_job("csv:x | lookup csv:y on `a b`=c").value().stages[0].argv.back(), "a b=c");
  EXPECT_EQ(parse_job("csv:x | by a > \"file:a b\"").value().sink.path, "a b");
  EXPECT_NE(error_detail(parse_job("csv:x | where a > 5 > out.txt").status(), "next").find("file:out.txt"),
            std::string::npos);
}

TEST(RowSyntax, ReleasedSpellingsNeedNoRows) {
  for (const char* line : {"csv:x | where \"amount > 100\"", "csv:x | where city=New York", "csv:x | by \"Post code\"",
                           "file:x | where 9=500 | by 1 | top 3", "json:x | by user-agent | count",
                           "csv:x | where city=a-b", "csv:x | select a b"})
    EXPECT_FALSE(needs_rows(job_on_tables(line).value())) << line;
  for (const char* line : {"csv:x | where amount = city + 1", "file:x | by 6,9", "csv:x | top 3 amount",
                           "csv:x | select a = city", "file:x | dedup", "file:x > json:-"})
    EXPECT_TRUE(needs_rows(job_on_tables(line).value())) << line;
}

TEST(RowSyntax, AStageSurvivesItsText) {
  for (const char* line : {"csv:x | where \"a > 1 and b = 'x'\"", "csv:x | where a = b + 1", "csv:x | where a=\"b+1\"",
                           "file:x | 3x builtin set a = \"b\" || 'c'", "file:x | operator --rows ./a.py 'b c'"}) {
    const JobSpec job = parse_job(line).value(), again = parse_job(one_line(job)).value();
    EXPECT_EQ(one_line(again), one_line(job));
    EXPECT_EQ(again.stages[0].arguments, job.stages[0].arguments) << line;
    EXPECT_EQ(again.stages[0].argv, job.stages[0].argv) << line;
    EXPECT_EQ(again.stages[0].rows, job.stages[0].rows) << line;
  }
}

TEST(RowSyntax, AProgramKeepsANameThatWasNotReserved) {
  JobSpec job = parse_job("file:x | 2x stats -n 'a b' | builtin dedup | set a = f(1) | count").value();
  prefer_programs(&job, [](const std::string&) { return true; });
  EXPECT_EQ(one_line(job), "file:x | 2x exec stats -n 'a b' | builtin dedup | set a = f(1) | count");
  EXPECT_EQ(job.stages[0].text, "2x exec stats -n 'a b'");
  ASSERT_EQ(job.notes.size(), 1U);
  EXPECT_NE(job.notes[0].find("builtin stats"), std::string::npos);
}

TEST(RowSyntax, MistakesGetACaretUnderTheJob) {
  EXPECT_EQ(from_caret("csv:x | where amount > 1 and ctiy = 'a' | count"), "ctiy = 'a' | count");
  EXPECT_EQ(from_caret("csv:x | by city,prodcut | count"), "prodcut | count");
  EXPECT_EQ(from_caret("csv:x | set a = lenght(city) | count"), "lenght(city) | count");
  EXPECT_EQ(from_caret("csv:x | where \"amount > 1 and ctiy = 'a'\""), "ctiy = 'a'\"");
  EXPECT_EQ(error_detail(plan_on_tables("csv:x | by ctiy | count").status(), "next"), "did you mean city?");
  EXPECT_NE(notes("csv:x | where city = product").find("parentheses"), std::string::npos);
  EXPECT_EQ(notes("csv:x | where city = \"product\""), "");
}

TEST(RowEffects, AKeyThatIsLostIsAnError) {
  for (const char* line : {"csv:x | by city | by product | count", "json:x | by path | jq -c . | count"}) {
    JobSpec job = job_on_tables(line).value();
    EXPECT_EQ(error_id(plan_job(job, {}, {}).status()), ErrorId::kIgnoredStage) << line;
    job.revision.former_tables = true;
    EXPECT_EQ(plan_job(job, {}, {}).value().notes.size(), 1U) << line;
  }
  EXPECT_NE(
      error_detail(plan_on_tables("csv:x | by city | by product | count").status(), "next").find("by city,product"),
      std::string::npos);
}

TEST(RowEffects, AUselessStageGetsAWarning) {
  for (const char* line :
       {"file:x | by 1 | 2x cat | count", "file:x | by 1 | words | count", "file:x | by 1 | count 2", "file:x | by 1",
        "file:x | by 1 | head", "file:x | sort | count", "csv:x | sort city | sort amount"})
    EXPECT_NE(notes(line).find("has no effect"), std::string::npos) << line;
  for (const char* line : {"file:x | by 1 | 2x cat", "file:x | by 1 | 2x cat | by 2 | count",
                           "file:x | sort -u | count", "file:x | sort | head | count", "csv:x | set a = 1 | count"})
    EXPECT_EQ(notes(line), "") << line;
  EXPECT_NE(notes("file:x | count | ./a | count", {.emit_changes = true}).find("each change"), std::string::npos);
  EXPECT_EQ(notes("file:x | count | count", {.emit_changes = true}), "");
  EXPECT_EQ(notes("file:x | distinct | count", {.emit_changes = true}), "");
}

TEST(RowEffects, AFormerPlanRefusesNewVerbsByName) {
  JobSpec job = job_on_tables("csv:x | set a = 1").value();
  job.revision.former_tables = true;
  EXPECT_TRUE(report_of(plan_job(job, {}, {}).status()).message.starts_with("`set a = 1` is not available"));
}
}  // namespace
}  // namespace rs
