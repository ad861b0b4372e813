#include "node/jobs/sampled_tables.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/error.h"
#include "base/rules.h"
#include "codecs/codec.h"
#include "codecs/container_reading.h"
#include "plan/released/sampling.h"
#include "plan/sample/united_schema.h"

namespace rs {
namespace {
std::vector<std::string> columns_only_in(const SourceTable& table, const SourceTable& other) {
  std::vector<std::string> paths = member_paths(parse_schema(table.schema).value_or(DataType()));
  for (const std::string& path : member_paths(parse_schema(other.schema).value_or(DataType()))) std::erase(paths, path);
  return paths;
}

// The source goes on converting its files to the names of its first start.
Status check_same_case(const SourceTable& before, const SourceTable& now) {
  const std::vector<std::string> gained = columns_only_in(now, before);
  for (const std::string& lost : columns_only_in(before, now)) {
    const auto same =
        std::ranges::find_if(gained, [&](const std::string& path) { return absl::EqualsIgnoreCase(path, lost); });
    if (same != gained.end())
      return make_error(ErrorId::kUpdateRefused,
                        "the files now have `" + *same + "`, but the job reads that column as `" + lost + "`",
                        {{"next", "submit the changed job under a new name"}});
  }
  return Ok();
}

// True if a stage has the last name of the path as a word.
bool mentions_field(const JobSpec& job, const std::string& path) {
  const std::string name = absl::AsciiStrToLower(path.substr(path.rfind('.') + 1));
  const auto is_in_name = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
  std::string text = " ";
  for (const StageSpec& stage : job.stages)
    for (const std::string& word : stage.argv) text += absl::AsciiStrToLower(word) + " ";
  for (size_t at = text.find(name, 1); at != text.npos && at + name.size() < text.size(); at = text.find(name, at + 1))
    if (!is_in_name(text[at - 1]) && !is_in_name(text[at + name.size()])) return true;
  return false;
}
}  // namespace

Status prepared_for_later_rules() {
  return make_error(ErrorId::kBadValue, "the job has the rules of an earlier release, but was prepared for this one",
                    {{"next", "a node may have just started; repeat the command"}});
}

Status check_sampled_by_rules(const JobSpec& job) {
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const Rules& rules = job.rules();
    const bool may_have_reading =
        source.codec == &kAvroCodec ? rules.resolves_avro_schemas : rules.has_all_parquet_types;
    if (!source.table || source.table->reading.empty()) continue;
    if (!may_have_reading || !is_reading_for(source.table->reading, job.revision.number))
      return prepared_for_later_rules();
  }
  return Ok();
}

Status keep_reader_columns(const JobSpec& old, JobSpec* job) {
  for (size_t input = 0; input < std::min(old.inputs(), job->inputs()); ++input) {
    const std::optional<SourceTable>& before = old.source_of(input).table;
    std::optional<SourceTable>& table = job->source_of(input).table;
    if (!before || !table) continue;
    if (!columns_of_reading(before->reading).children.empty()) RS_RETURN_IF_ERROR(check_same_case(*before, *table));
    if (job->source_of(input).codec != &kAvroCodec) continue;
    const std::vector<std::string> lost = columns_only_in(*before, *table), gained = columns_only_in(*table, *before);
    if (lost.empty() || gained.empty()) continue;
    for (const std::string& path : gained) {
      if (mentions_field(*job, path) && !mentions_field(old, path))
        return make_error(ErrorId::kUpdateRefused,
                          "the source now has `" + path + "` and lacks `" + lost[0] +
                              "`, but the job reads it with the Avro schema of its first start",
                          {{"next", "submit a new job to use `" + path + "`"}});
    }
    table->schema = before->schema;
    table->names = before->names;
  }
  return Ok();
}
}  // namespace rs
