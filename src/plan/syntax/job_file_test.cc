#include "plan/syntax/job_file.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "io/yaml_document.h"
#include "operators/registry.h"
#include "plan/stored/identity.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
std::string identity(JobSpec job) {
  fix_parallelism(nullptr, 2, &job);
  return identity_of(job, "/w").text();
}

constexpr const char* kLines[] = {
    "file:logs/*.log 'file:a b.txt' | 4x grep -i ' 500 ' | by csv:7 | count > file:out.tsv",
    "file:'odd*name'[0-9].txt file:'q?' | words | sum json:.a > 'file:o p'",
    "dir:logs | ./enrich.py --fast | exec sort -k2 | 3x exec 4x a=b > file:out",
    "tail:logs/*.log tail:x.log",
    "tail:a[12].log",
    "tail:access.log | exec a:b 'it'\\''s' '' | top 3",
    "| words | grep -F -e '\t\"\\' -e true",
    "> file:copy",
};

TEST(JobText, ALineAndAFileAreTheSameJob) {
  for (std::string line : kLines) {
    if (line[0] == '|') line.insert(0, "- ");
    const StatusOr<JobSpec> job = parse_job(line);
    ASSERT_TRUE(job.ok()) << line << job.status();
    const StatusOr<JobSpec> again = parse_job(one_line(*job));
    ASSERT_TRUE(again.ok()) << one_line(*job) << again.status();
    EXPECT_EQ(identity(*again), identity(*job)) << one_line(*job);
    const StatusOr<std::string> text = job_file_text(*job, {{"state", "wc"}, {"rate", "10/s"}});
    ASSERT_TRUE(text.ok());
    const JobFile file = parse_job_file("job.yaml", *text);
    ASSERT_TRUE(file.faults.empty()) << *text << file.faults[0];
    EXPECT_EQ(identity(file.job), identity(*job)) << *text;
    ASSERT_EQ(file.options.size(), 2u);
    EXPECT_EQ(file.options[1].value, "10/s");
  }
  EXPECT_EQ(error_id(job_file_text(*parse_job("grep '\xff'"), {}).status()), ErrorId::kSaveJob);
}

TEST(JobFile, ReadsTheWholeForm) {
  const JobFile file = parse_job_file("job.yaml", R"(
apiVersion: rainstorm/v1
name: errors-by-path
source: { file: ["logs/*.log", 'odd\*'] }
stages:
  - name: only-500
    run: [grep, " 500 "]
    parallel: 4
  - by: csv:7
    aggregate: [sum, 3]
  - exec: [grep, x]
sink: { file: errors.tsv }
options: { state: errors }
)");
  ASSERT_TRUE(file.faults.empty()) << file.faults[0];
  EXPECT_EQ(file.name, "errors-by-path");
  EXPECT_EQ(one_line(file.job),
            "file:logs/*.log file:'odd*' | 4x grep ' 500 ' | by csv:7 | sum 3 | exec grep x > file:errors.tsv");
  EXPECT_EQ(file.job.stages[0].text, "grep ' 500 '");
  EXPECT_NE(identity(file.job).find("stage only-500 verb 4x"), std::string::npos);
  EXPECT_EQ(file.options[0].place, "job.yaml:13:12");
}

struct Fault {
  const char *text, *message, *next;
};

TEST(JobFile, EachFaultHasItsPlaceAndACure) {
  const std::string head = "apiVersion: rainstorm/v1\n";
  const Fault faults[] = {
      {"stages:\n  - run: [grep, x]\n    paralell: 2\n", "job.yaml:4:5: unknown field `paralell`", "`parallel`"},
      {"sourc: { file: a }\n", "job.yaml:2:1: unknown field `sourc` in the job", "`source`"},
      {"source: { flie: a }\n", "job.yaml:2:11: unknown field `flie` in the source", "`file`"},
      {"source: a\n", "job.yaml:2:9: the source must be a map", "file:"},
      {"source: { file: [] }\n", "job.yaml:2:17: the source has no path", "file:"},
      {"stages:\n  - run: grep x\n", "job.yaml:3:10: arguments must be a list", "run: [grep"},
      {"stages:\n  - run: [grep, 'a[']\n", "job.yaml:3:11: `grep`: invalid pattern `a[`", "fix"},
      {"stages:\n  - run: [top, many]\n", "job.yaml:3:11: `top`: expected the number of lines", "top 20"},
      {"stages:\n  - run: [a]\n    exec: [b]\n", "job.yaml:3:5: a stage must have exactly one of", "run:"},
      {"stages:\n  - {}\n", "job.yaml:3:5: a stage must have exactly one of", "run:"},
      {"stages:\n  - run: [a]\n    parallel: 0\n", "job.yaml:4:15: a stage must have 1 to 1024 tasks", "parallel: 4"},
      {"stages:\n  - run: [a]\n    limits: {}\n", "job.yaml:4:5: `limits` is not supported in this version", "remove"},
      {"stages:\n  - by: 7\n    aggregate: cuont\n", "job.yaml:4:16: `cuont` is not an aggregate", "`count`"},
      {"name: x\nname: y\n", "job.yaml:3:1: `name` appears twice", "remove"},
      {"source: { file: a\n", "job.yaml:3:1: ", "YAML"},
      {"---\na: b\n", "job.yaml:2:1: only one YAML document is allowed", "YAML"},
      {"name: \"x\nsource: { file: a }\n", "job.yaml:2:7: unterminated quoted string", "YAML"},
      {"name: 'it''s\nsource: { file: a }\n", "job.yaml:2:7: unterminated quoted string", "YAML"},
  };
  for (const Fault& fault : faults) {
    const JobFile file = parse_job_file("job.yaml", head + fault.text);
    ASSERT_EQ(file.faults.size(), 1u) << fault.text << (file.faults.empty() ? Ok() : file.faults[0]);
    const ErrorReport report = report_of(file.faults[0]);
    EXPECT_TRUE(report.message.starts_with(fault.message)) << report.message;
    EXPECT_EQ(report.row->exit_code, 2);
    ASSERT_EQ(report.details.back().first, "next");
    EXPECT_NE(report.details.back().second.find(fault.next), std::string::npos) << report.details.back().second;
  }
  EXPECT_EQ(parse_job_file("j", "a: 1\nstages: [{run: x}, {rum: [x]}]\n").faults.size(), 4u) << "all are told";
  EXPECT_EQ(parse_job_file("j", "").faults.size(), 1u);
  EXPECT_TRUE(parse_job_file("j", "\xef\xbb\xbf" + head + "source: { file: 'b' }\nname: 'c'").faults.empty());
}

// The schema lists no verbs: `run` takes the words of any.
TEST(JobFile, TakesEveryRegisteredVerb) {
  for (const std::string_view name : verb_names()) {
    const std::vector<std::string>& example = find_verb(name)->example;
    const std::string words = absl::StrJoin(example, "', '");
    const auto file =
        parse_job_file("j", "apiVersion: rainstorm/v1\nsource: {csv: a}\nstages: [run: ['" + words + "']]");
    ASSERT_TRUE(file.faults.empty()) << name;
    EXPECT_EQ(file.job.stages.at(0).kind, StageSpec::Kind::kVerb) << name;
    std::vector<std::string> argv = name == "join" ? std::vector<std::string>{"join", "on ad"} : example;
    if (name == "tee" || name == "union") argv.resize(1);  // A stage's words lack its other pipeline.
    if (name == "also") argv = {"count"};                  // Only the stages of its pipeline remain.
    EXPECT_EQ(file.job.stages.at(0).argv, argv);
  }
}

// docs/api/job.schema.json is JSON, which is YAML.
TEST(JobFile, HasTheFieldsOfItsSchema) {
  std::stringstream text;
  text << std::ifstream("docs/api/job.schema.json").rdbuf();
  const auto loaded = load_yaml(text.str());
  const auto* schema = std::get_if<YAML::Node>(&loaded);
  ASSERT_TRUE(schema != nullptr && schema->IsMap());
  const auto fields = [](const YAML::Node& object) {
    std::vector<std::string> names;
    for (const auto& property : object["properties"]) names.push_back(property.first.Scalar());
    return names;
  };
  const std::vector<std::string_view> job = job_fields(), stage = stage_fields();
  EXPECT_EQ(fields(*schema), std::vector<std::string>(job.begin(), job.end()));
  const YAML::Node stages = (*schema)["properties"]["stages"]["items"];
  EXPECT_EQ(fields(stages), std::vector<std::string>(stage.begin(), stage.end()));
}
}  // namespace
}  // namespace rs
