#include "embedded/pinned_tables.h"

#include <algorithm>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "io/durable_file.h"
#include "operators/join/lookup/lookup.h"
#include "plan/bind/lookup_tables.h"

namespace rs {
namespace {
constexpr std::string_view kTableStem = "table";

std::string table_file_name(const std::string& pin) {
  RS_CHECK(is_table_pin(pin), "a table that was read has a pin");
  return "/" + std::string(kTableStem) + pin;
}
}  // namespace

Status use_pinned_tables(const JobIdentity& recorded, const std::string& folder, io::Directory* directory,
                         const std::function<void(const std::string&)>& warn, JobSpec* job) {
  for (size_t i = 0; i < std::min(job->stages.size(), recorded.stages.size()); ++i) {
    StageSpec& stage = job->stages[i];
    const std::vector<std::string>& words = recorded.stages[i].argv;
    RS_CHECK(!words.empty(), "a stage has a name");
    const std::string& pin = words.back();
    const bool same_words = std::equal(stage.argv.begin(), stage.argv.end(), words.begin(), words.end() - 1);
    if (!is_lookup(stage) || !same_words || !is_table_pin(pin) || (stage.table && stage.reads == pin)) continue;
    const StatusOr<std::string> encoded =
        io::read_whole(folder + table_file_name(pin), kMostEncodedLookupBytes, directory);
    if (!encoded.ok())
      return make_error(ErrorId::kStateDamaged, "could not read the state's copy of the table of `" + stage.text +
                                                    "`: " + std::string(encoded.status().message()));
    if (warn && !is_reloading_lookup(stage))
      warn(stage.argv[1] + (stage.table ? " has changed" : " cannot be read now") +
           "; using the state's copy of the table (--update takes the new content)");
    RS_RETURN_IF_ERROR(restore_lookup_table(pin, *encoded, &stage));
    stage.reads = pin;
  }
  return Ok();
}

Status pin_tables(const JobSpec& job, const std::string& folder, io::Directory* directory) {
  for (const StageSpec& stage : job.stages)
    if (stage.table)
      RS_RETURN_IF_ERROR(
          replace_durably(folder, table_file_name(stage.reads), encode_lookup_table(*stage.table), directory));
  return Ok();
}

void unpin_other_tables(const JobSpec& job, const std::string& folder, io::Directory* directory) {
  for (const std::string& name : directory->list(folder).value_or(std::vector<std::string>())) {
    const std::string pin = name.starts_with(kTableStem) ? name.substr(kTableStem.size()) : "";
    if (is_table_pin(pin) && std::ranges::count(job.stages, pin, &StageSpec::reads) == 0)
      directory->remove(folder + table_file_name(pin)).IgnoreError();
  }
}
}  // namespace rs
