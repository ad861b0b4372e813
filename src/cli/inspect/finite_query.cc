#include "cli/inspect/finite_query.h"

#include <algorithm>
#include <ranges>

#include "base/check.h"
#include "cli/inspect/script_tables.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
bool has_setting(const SourceConnector& connector, std::string_view name) {
  return std::ranges::count(connector.settings, name, &Setting::name) > 0;
}

void end_source(SourceSpec* source) {
  constexpr std::string_view kTail = "tail:";
  const SourceConnector& endless = source->connector();
  if (has_setting(endless, "until")) {
    source->settings["until"] = "end";
  } else if (source->scheme.starts_with("tail")) {
    source->scheme = source->scheme.starts_with(kTail) ? source->scheme.substr(kTail.size()) : "file";
    std::erase_if(source->settings, [&](const auto& setting) {
      return has_setting(endless, setting.first) && !has_setting(source->connector(), setting.first);
    });
  } else {
    source->settings.clear();  // They make it follow the changes of a table.
  }
}
}  // namespace

bool end_sources(JobSpec* job) {
  bool was_endless = job->unbounded();
  for (size_t input = 0; input < job->inputs(); ++input)
    if (job->source_of(input).unbounded()) end_source(&job->source_of(input));
  for (StageSpec& stage : job->stages) {
    if (stage.type() != VerbType::kQuery) continue;
    const FiniteScript script(stage.argv.at(1));
    stage.argv[1] = script.text();
    was_endless |= script.was_endless();
  }
  return was_endless;
}

FiniteScript::FiniteScript(std::string_view script) {
  size_t copied = 0;
  for (const ScriptTable& table : tables_in_script(script)) {
    for (const SourceLiteral& source : table.sources) {
      StatusOr<JobSpec> job = parse_job(source.content);
      if (!job.ok() || !job->unbounded()) continue;  // The compiler reports the error.
      RS_CHECK(copied <= source.begin, "the sources are in the order of the text");
      end_sources(&*job);
      text_ += script.substr(copied, source.begin - copied);
      const size_t begin = text_.size();
      text_ += sql_literal(one_line(*job));
      edits_.push_back({begin, text_.size(), source.begin, source.end});
      copied = source.end;
    }
  }
  text_ += script.substr(copied);
}

size_t FiniteScript::original_offset(size_t offset) const {
  for (const Edit& edit : std::views::reverse(edits_))
    if (offset >= edit.begin) return offset < edit.end ? edit.original_begin : edit.original_end + offset - edit.end;
  return offset;
}
}  // namespace rs
