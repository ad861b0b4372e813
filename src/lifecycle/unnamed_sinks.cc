#include "lifecycle/unnamed_sinks.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "codecs/codec.h"
#include "connectors/alert.h"
#include "plan/query.h"
#include "rows/expr/lexer.h"

namespace rs {
namespace {

struct ScriptStatement {
  std::string verb;    // Its first keyword. CREATE SINK and CREATE ALERT count as COPY.
  std::string target;  // The name that CREATE defines, or the sink of COPY.
  std::string words;   // Without CREATE and OR REPLACE.
  std::string alert;   // The name after CREATE ALERT.
};

std::string script_text(const JobSpec& job) {
  if (const std::optional<std::string> served = served_script(listed_query(&job))) return *served;
  const auto compiled =
      std::ranges::find_if(job.stages, [](const StageSpec& stage) { return stage.origin != nullptr; });
  return compiled == job.stages.end() ? "" : compiled->origin->script->text;
}

std::vector<ScriptStatement> script_statements(const JobSpec& job) {
  const std::string script = script_text(job);
  std::vector<ScriptStatement> statements(1);
  rows::Lexeme last{.end = script.starts_with("\xef\xbb\xbf") ? 3U : 0U};
  for (rows::Lexeme word;; last = word) {
    word = rows::next_lexeme(script, last.end, rows::Dialect::kSql);
    if (word.kind == rows::Lexeme::Kind::kEnd) return statements;
    if (word.keyword == ";") {
      statements.emplace_back();
      continue;
    }
    ScriptStatement& statement = statements.back();
    if (statement.verb.empty()) statement.verb = word.keyword;
    if (statement.verb == "create" && statement.target.empty() && (last.keyword == "sink" || last.keyword == "alert")) {
      statement.verb = "copy";
      if (last.keyword == "alert" && !word.path.empty()) statement.alert = word.path.back().name;
    }
    const bool is_name = statement.target.empty() && (last.keyword == "view" || last.keyword == "table");
    if (statement.verb == "create" && is_name && !word.path.empty()) statement.target = word.path.back().name;
    if (statement.verb == "copy" && last.keyword == "to") statement.target = word.text;
    if (statement.verb == "create" && statement.target.empty()) continue;
    absl::StrAppend(&statement.words, " ",
                    word.keyword.empty() ? script.substr(word.begin, word.end - word.begin) : word.keyword);
  }
}

// The target of COPY is [FORMAT:][SCHEME:]PATH, perhaps with partitions and options after it.
bool defines_sink(const ScriptStatement& statement, const SinkSpec& sink) {
  if (statement.verb == "create") return sink.is_view() && absl::EqualsIgnoreCase(statement.target, sink.path);
  if (!statement.alert.empty() && statement.alert != alert_name(sink)) return false;
  std::string target = statement.target + " ";
  std::erase_if(target, [](char c) { return c == '"' || c == '\''; });
  const std::string format = sink.codec != nullptr ? std::string(sink.codec->name) : sink.csv ? "csv" : "json";
  if (target.starts_with(format + ":")) target.erase(0, format.size() + 1);
  if (sink.is_stdout()) return target.starts_with("- ") || target.starts_with("stdout:");
  const auto is_at = [&](const std::string& place) {
    return target.starts_with(place + " ") ||
           (!sink.partitions.empty() &&
            (target.starts_with(place + "/ ") || target.starts_with(place + "/" + sink.partitions)));
  };
  return is_at(sink.scheme + ":" + sink.path) || (sink.is_local_file() && is_at(sink.path));
}

// For each sink, a hash of its statement, or else of its name and the stages before it.
std::vector<uint64_t> sink_definitions(const JobSpec& job) {
  std::vector<uint64_t> ends(job.pipelines()), definitions;
  for (const StageSpec& stage : job.stages) {
    uint64_t& own = ends[job.pipeline_of(stage)];
    if (stage.is_tee()) {
      ends[job.other_pipeline(stage)] = own;
      continue;
    }
    if (stage.has_second_input()) own = hash64(absl::StrCat(own, " ", ends[job.other_pipeline(stage)]));
    for (const std::string& word : stage.argv) own = hash64(absl::StrCat(own, " ", word));
  }
  const std::vector<ScriptStatement> statements = script_statements(job);
  for (const uint32_t branch : job.sinks()) {
    const SinkSpec& sink = job.sink_of(branch);
    std::string text;
    for (const ScriptStatement& statement : statements)
      if (defines_sink(statement, sink)) text += statement.words;
    definitions.push_back(
        hash64(text.empty() ? absl::StrCat(sink.scheme, ":", sink.path, " ", ends[job.pipeline(0, branch)]) : text));
  }
  return definitions;
}

}  // namespace

std::set<size_t> unnamed_sinks(const JobSpec& before, const JobSpec& after) {
  const std::vector<uint64_t> old = sink_definitions(before), definitions = sink_definitions(after);
  std::set<size_t> places;
  for (size_t place = 0; place < definitions.size(); ++place)
    if (std::ranges::count(old, definitions[place]) > 0) places.insert(place);
  return places;
}

}  // namespace rs
