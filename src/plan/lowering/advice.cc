#include "plan/lowering/advice.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "operators/registry.h"
#include "plan/syntax/spelling.h"

namespace rs {
const char* bounded_input_advice(const JobSpec& job) {
  RS_CHECK(job.unbounded(), "only an unbounded source needs this advice");
  const SourceSpec& source =
      job.source.unbounded() ? job.source : *std::ranges::find_if(job.joined, &SourceSpec::unbounded);
  if (source.scheme == "stream") return "read the stream's current contents with until=end";
  return source.on_cluster() ? "read the current contents with hydfs: instead of tail:hydfs:"
                             : "read the current contents with file: instead of tail:";
}

std::string needs_end(const JobSpec& job, const std::string& verb) {
  return verb + " produces its result only at the end of the input, " +
         (job.unbounded() ? "but this source never ends" : "so it cannot emit changes");
}

Status refuse_updates(const JobSpec& job, const std::string& updating, const StageSpec& stage) {
  const std::string message = absl::StrCat("`", updating, "` emits a row for each change, and `", stage.text,
                                           "` would have to retract what it made of the earlier ones");
  const std::string next = absl::StrCat("put a window before `", updating, "`, or ", final_result_advice(job));
  return at_stage(job, stage, make_error(ErrorId::kNeedsRetractions, message, {{"next", next}}));
}

Status check_weights_are_kept(const JobSpec& job, const LogicalPlan& plan) {
  for (const LogicalNode& node : plan.nodes) {
    // A sink that deletes rows has no converter yet if the job's sources have not been looked at.
    const bool is_plain_sink = node.is_sink() && !node.sink.settings.contains("changes") &&
                               !(plan.input_of(node).has_weights && node.sink.connector().takes_deletions &&
                                 !node.sink.settings.contains("mode"));
    if (is_plain_sink && !plan.input_of(node).deleted_at.empty())
      return make_error(ErrorId::kNeedsRetractions,
                        absl::StrCat("after `", plan.input_of(node).deleted_at,
                                     "` rows can be deleted, but the sink cannot take a row back"),
                        {{"next", "add changes=weights after the sink, or write to postgres: or kafka:"}});
    if (node.is_sink() ? !node.sink.settings.contains("changes") : !node.output.has_weights || node.converter) continue;
    for (const size_t input : node.inputs) {
      const Edge& rows = plan.nodes[input].output;
      if (rows.has_weights || rows.only_appends()) continue;
      if (!node.is_sink()) return refuse_updates(job, rows.updated_at, node.stage);
      return make_error(
          ErrorId::kNeedsRetractions,
          absl::StrCat("the results of `", rows.updated_at, "` lose their weights in a later stage"),
          {{"next",
            "use verbs in place of programs and `top N` in place of `sort`, or remove changes= from the sink"}});
    }
  }
  return Ok();
}

const char* final_result_advice(const JobSpec& job) {
  return job.unbounded() ? bounded_input_advice(job) : "omit --emit changes";
}

std::string meant_instead(const std::vector<std::string>& argv, bool follows_stdin) {
  const VerbDescriptor* second = argv.size() > 1 ? find_verb(argv[1]) : nullptr;
  if (argv[0] == "left" && second != nullptr && second->type == VerbType::kJoin)
    return "write join left, in this order";
  if (const VerbDescriptor* verb = find_verb(argv[0]); verb != nullptr && verb->type == VerbType::kUnion)
    return "for the verb, begin with a source, as in union csv:FILE or union file:FILE";
  if (const std::string verb = near_verb(argv[0]); !verb.empty()) return "did you mean the verb " + verb + "?";
  const bool reads_stdin = follows_stdin && argv.size() == 1;
  return reads_stdin ? "if it is a file to read, use file:" + argv[0] + " as the source" : "";
}
}  // namespace rs
