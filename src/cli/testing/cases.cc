#include "cli/testing/cases.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/error.h"
#include "base/suggest.h"
#include "base/time.h"
#include "embedded/scripted_run.h"
#include "io/yaml_document.h"
#include "re2/re2.h"
#include "storage/start.h"

namespace rs {
namespace {
constexpr std::string_view kCaseFields[] = {"name",    "now",   "input", "steps",      "expect",
                                            "ordered", "error", "late",  "quarantined"};
constexpr std::string_view kStepFields[] = {"wait", "input", "expect"};
constexpr int64_t kDefaultCaseTime = 1'767'225'600 * kSecond;  // It is the start of 2026.
constexpr size_t kMostCaseFileBytes = size_t{16} << 20;

class CaseReader {
 public:
  CaseReader(const std::string& path, io::Directory* files) : path_(path), files_(files) {}

  StatusOr<JobCase> read_case(const YAML::Node& map, size_t number) const {
    RS_RETURN_IF_ERROR(check_fields(map, "a test", kCaseFields));
    JobCase test{.name = map["name"] ? map["name"].Scalar() : "", .place = yaml_place(path_, map.Mark())};
    if (test.name.empty()) test.name = absl::StrCat("test ", number);
    RS_RETURN_IF_ERROR(read_ends(map["input"], &test.input));
    RS_RETURN_IF_ERROR(read_ends(map["expect"], &test.expect));
    RS_RETURN_IF_ERROR(read_steps(map["steps"], &test.steps));
    RS_RETURN_IF_ERROR(read_count(map["late"], &test.late));
    RS_RETURN_IF_ERROR(read_count(map["quarantined"], &test.quarantined));
    if (const YAML::Node ordered = map["ordered"]; ordered && !absl::SimpleAtob(ordered.Scalar(), &test.ordered))
      return fault(ordered.Mark(), "ordered must be true or false");
    if (const YAML::Node error = map["error"]) {
      if (error.Scalar().empty()) return fault(error.Mark(), "error must be a part of the message that is expected");
      test.error = error.Scalar();
    }
    const bool expects = !test.expect.empty() ||
                         std::ranges::any_of(test.steps, [](const CaseStep& step) { return !step.expect.empty(); });
    if ((expects || test.late || test.quarantined) && test.error)
      return fault(map.Mark(), "a test expects either rows or an error");
    if (!expects && !test.error && !test.late && !test.quarantined)
      return fault(map.Mark(), "this test expects nothing; add expect:");
    if (!map["now"] && !test.steps.empty())
      return fault(map.Mark(), "a test with steps must set its clock, as in now: 2026-03-01T10:00:00Z");
    RS_ASSIGN_OR_RETURN(wall_ns, map["now"] ? read_time(map["now"]) : kDefaultCaseTime);
    test.wall_ns = wall_ns;
    return test;
  }

  Status fault(const YAML::Mark& mark, const std::string& what) const {
    return make_error(ErrorId::kJobFile, yaml_place(path_, mark) + ": " + what, {{"next", "see rainstorm help test"}});
  }

 private:
  Status check_fields(const YAML::Node& map, const char* what, std::span<const std::string_view> known) const {
    if (!map.IsMap()) return fault(map.Mark(), absl::StrCat(what, " must be a map"));
    std::vector<std::string> seen;
    for (const auto& entry : map) {
      const std::string name = entry.first.Scalar(), near(nearest(name, known));
      if (std::ranges::count(known, name) == 0)
        return fault(entry.first.Mark(), absl::StrCat("unknown field `", name, "` in ", what,
                                                      near.empty() ? "" : "; did you mean " + near + "?"));
      if (std::ranges::count(seen, name) > 0) return fault(entry.first.Mark(), name + " appears twice");
      seen.push_back(name);
    }
    return Ok();
  }

  StatusOr<int64_t> read_time(const YAML::Node& node) const {
    absl::Time time;
    for (const char* format : {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M:%E*S", "%Y-%m-%d %H:%M:%E*S", "%Y-%m-%d"})
      if (absl::ParseTime(format, node.Scalar(), &time, nullptr) && time > absl::UnixEpoch() &&
          time < absl::FromUnixSeconds(int64_t{1} << 32))
        return absl::ToUnixNanos(time);
    return fault(node.Mark(), "now must be a time between 1970 and 2100, such as 2026-03-01T10:00:00Z");
  }

  Status read_count(const YAML::Node& node, std::optional<uint64_t>* count) const {
    return !node || absl::SimpleAtoi(node.Scalar(), &count->emplace())
               ? Ok()
               : fault(node.Mark(), "expected a number of rows");
  }

  Status read_steps(const YAML::Node& list, std::vector<CaseStep>* steps) const {
    if (!list) return Ok();
    if (!list.IsSequence()) return fault(list.Mark(), "steps must be a list");
    int64_t left_ns = kLongestScriptNs;
    for (const YAML::Node& map : list) {
      RS_RETURN_IF_ERROR(check_fields(map, "a step", kStepFields));
      CaseStep& step = steps->emplace_back();
      step.wait_ns = map["wait"] ? storage::parse_duration_ns(map["wait"].Scalar()).value_or(-1) : 0;
      if (step.wait_ns < 0 || (left_ns -= step.wait_ns) < 0)
        return fault(map["wait"].Mark(), "wait must be a duration such as 90s, and all waits at most ten years");
      RS_RETURN_IF_ERROR(read_ends(map["input"], &step.input));
      RS_RETURN_IF_ERROR(read_ends(map["expect"], &step.expect));
    }
    return Ok();
  }

  static bool names_file(const YAML::Node& node) { return node.IsMap() && node.size() == 1 && node["from"]; }

  Status read_ends(const YAML::Node& node, std::vector<NamedLines>* ends) const {
    if (!node) return Ok();
    if (!node.IsMap() || names_file(node)) return read_end("", node, node.Mark(), ends);
    if (node.size() == 0) return fault(node.Mark(), "this map names nothing; write [] for no lines");
    for (const auto& entry : node)
      RS_RETURN_IF_ERROR(read_end(entry.first.Scalar(), entry.second, entry.first.Mark(), ends));
    return Ok();
  }

  Status read_end(const std::string& name, const YAML::Node& node, const YAML::Mark& mark,
                  std::vector<NamedLines>* ends) const {
    const char* const forms =
        "expected a text, a list of lines, or { from: FILE }; quote a line that has braces or a colon";
    std::string text = node.Scalar();
    if (names_file(node)) {
      StatusOr<std::string> read = io::read_whole(node["from"].Scalar(), kMostCaseFileBytes, files_);
      if (!read.ok()) return fault(mark, std::string(read.status().message()));
      text = *std::move(read);
    } else if (node.IsSequence()) {
      for (const YAML::Node& row : node) {
        std::vector<std::string> fields;
        for (const YAML::Node& field :
             row.IsSequence() ? std::vector<YAML::Node>(row.begin(), row.end()) : std::vector{row}) {
          if (!field.IsScalar()) return fault(row.Mark(), forms);
          fields.push_back(field.Scalar());
        }
        text += absl::StrJoin(fields, "\t") + "\n";
      }
    } else if (node.IsMap()) {
      return fault(mark, forms);
    }
    if (!text.empty() && !text.ends_with('\n') && !text.starts_with("\xff\xfe")) text += '\n';
    ends->push_back({name, std::move(text), yaml_place(path_, mark)});
    return Ok();
  }

  const std::string& path_;
  io::Directory* const files_;
};
}  // namespace

StatusOr<std::vector<JobCase>> parse_cases(const std::string& path, const std::string& text, io::Directory* files) {
  RS_CHECK(files != nullptr, "a test may name files");
  const CaseReader reader(path, files);
  const auto loaded = load_yaml(text);
  if (const auto* wrong = std::get_if<YamlFault>(&loaded)) return reader.fault(wrong->mark, wrong->what);
  const YAML::Node& document = std::get<YAML::Node>(loaded);
  std::vector<JobCase> cases;
  bool has_tests = false;
  for (const auto& entry : document)
    if (document.IsMap() && entry.first.Scalar() == "tests" && std::exchange(has_tests, true))
      return reader.fault(entry.first.Mark(), "tests appears twice; put all of them into one list");
  if (!document.IsMap() || !document["tests"] || document["tests"].IsNull()) return cases;
  if (!document["tests"].IsSequence()) return reader.fault(document["tests"].Mark(), "tests must be a list");
  for (const YAML::Node& map : document["tests"]) {
    RS_ASSIGN_OR_RETURN(test, reader.read_case(map, cases.size() + 1));
    cases.push_back(std::move(test));
  }
  return cases;
}

std::string tests_in_script(const std::string& script) {
  static const auto& comment = *new RE2(R"((?ms)^/\*\s*(tests:.*?)(?:\*/|\z))", RE2::Latin1);
  std::string yaml;
  for (re2::StringPiece rest(script), tests; RE2::FindAndConsume(&rest, comment, &tests);) {
    RS_CHECK(tests.data() > script.data(), "the match lies in the script");
    yaml.append(static_cast<size_t>(std::count(script.data(), tests.data(), '\n') - std::ranges::count(yaml, '\n')),
                '\n');
    yaml += std::string(tests);
  }
  return yaml;
}
}  // namespace rs
