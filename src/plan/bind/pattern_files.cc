#include "plan/bind/pattern_files.h"

#include <utility>

#include "base/check.h"
#include "operators/registry.h"
#include "plan/sample/doubtful_lines.h"

namespace rs {
Status take_in_patterns(io::Directory* files, JobSpec* job) {
  for (StageSpec& stage : job->stages) {
    RS_CHECK(!stage.argv.empty(), "a stage has a name");
    const VerbDescriptor* verb = stage.kind == StageSpec::Kind::kVerb ? find_verb(stage.argv[0]) : nullptr;
    if (verb == nullptr || verb->inline_files == nullptr) continue;
    std::vector<std::string> argv;
    const StatusOr<bool> rewritten = verb->inline_files(stage.argv, files, &argv, &stage.reads);
    if (!rewritten.ok()) return rewritten.status();
    if (!*rewritten) continue;
    stage.reads.clear();  // they stand in its words now
    const StatusOr<ParsedVerb> parsed = parse_verb(argv);
    if (!parsed.ok()) return parsed.status();
    stage.argv = std::move(argv);
    stage.stands_in = std::holds_alternative<StandIn>(*parsed);
  }
  note_doubtful_lines(*files, job);
  return Ok();
}
}  // namespace rs
