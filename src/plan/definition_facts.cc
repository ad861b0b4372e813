#include "plan/definition_facts.h"

#include <algorithm>
#include <set>

#include "base/hash.h"
#include "connectors/changes.h"
#include "operators/over/over.h"
#include "plan/programs/command_files.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
std::set<std::string> scripts_of_job(const JobSpec& job) {
  std::set<std::string> scripts;
  for (const StageSpec& stage : job.stages) {
    if (stage.kind != StageSpec::Kind::kProgram) continue;
    if (stage.argv[0].starts_with("./") && stage.argv[0].find('/', 2) == std::string::npos)
      scripts.insert(stage.argv[0].substr(2));
    for (const CommandFile& file : files_of_command(stage.argv))
      if (file.role == CommandFile::Role::kScript)
        scripts.insert(file.word.substr(file.word.starts_with("./") ? 2 : 0));
  }
  return scripts;
}

template <class Words>
std::vector<std::string> cut_facts(const Words& words) {
  std::vector<std::string> kept;
  size_t bytes = 0;
  for (const std::string& word : words) {
    bytes += word.size() + 1;
    kept.push_back(bytes <= kMostFactBytes ? word : kMoreFacts);
    if (bytes > kMostFactBytes) break;
  }
  return kept;
}
}  // namespace

DefinitionFacts facts_of_definition(const JobSpec& typed) {
  const std::string line = one_line(typed);
  DefinitionFacts facts{.digest = std::max<uint64_t>(hash64(line), 1), .sends_requests = typed.sends_requests()};
  std::set<std::string> sources, sinks;
  std::vector<std::string> outputs;
  for (size_t input = 0; input < typed.inputs(); ++input) {
    const SourceSpec& source = typed.source_of(input);
    sources.insert(source.scheme);
    facts.follows_postgres |= source.scheme == "postgres" && source.unbounded();
  }
  for (const uint32_t branch : typed.sinks()) {
    const SinkSpec& sink = typed.sink_of(branch);
    sinks.insert(sink.scheme);
    if (branch != 0) outputs.push_back(sink.scheme + ":" + sink.path);
  }
  facts.sources = {sources.begin(), sources.end()};
  facts.sinks = {sinks.begin(), sinks.end()};
  facts.has_changing_rows =
      reads_changes(typed) || typed.any_sink(&SinkSpec::takes_changes) || typed.any_sink(&SinkSpec::is_view);
  facts.branch_outputs = cut_facts(outputs);
  facts.scripts = cut_facts(scripts_of_job(typed));
  facts.inferred_time = inferred_event_time(line).substr(0, kMostFactBytes);
  return facts;
}

bool reads_changes(const JobSpec& job) {
  const auto deletes = [](const SourceSpec& source) {
    return has_changing_rows(source) || has_change_messages(source);
  };
  return deletes(job.source) || std::ranges::any_of(job.joined, deletes);
}
}  // namespace rs
