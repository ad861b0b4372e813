#include "lifecycle/input_identity.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "connectors/remaining_input.h"

namespace rs {
namespace {

constexpr char kNextInput[] = "join";  // See JobIdentity::sources.
using InputLines = std::vector<std::string>;

std::vector<InputLines> inputs_of(const JobIdentity& job) {
  std::vector<InputLines> inputs(1);
  for (const std::string& line : job.sources)
    line == kNextInput ? void(inputs.emplace_back()) : inputs.back().push_back(line);
  return inputs;
}

InputLines without_spelling(const InputLines& lines) {
  constexpr std::string_view kKafka = "kafka://", kSettings = "with ";
  constexpr std::string_view kKeyTypes = "key_types=";  // It belongs to the state of the table, which is then rebuilt.
  InputLines kept;
  for (const std::string& line : lines) {
    if (!line.starts_with(kSettings)) {
      kept.push_back(line.starts_with(kKafka) ? "kafka:" + line.substr(line.rfind('/')) : line);
      continue;
    }
    const std::vector<std::string> settings = absl::StrSplit(line.substr(kSettings.size()), ' ');
    for (const std::string& setting : settings)
      if (!is_harmless_setting(setting) && !setting.starts_with(kKeyTypes)) kept.push_back(setting);
  }
  return kept;
}

// Returns the view at the end of the id of a branch or a sink, or nothing.
std::string view_in_id(const std::string& id) {
  const size_t at = id.rfind(" view:");
  return at == std::string::npos ? "" : id.substr(at, id.find(' ', at + 1) - at);
}

// The views of the pipelines that an input reaches. The stages of a second input stand right before its join.
std::set<std::string> views_of_input(const JobIdentity& job, size_t input) {
  std::set<std::string> views;
  for (size_t i = 0; i < job.stages.size(); ++i) {
    const StageIdentity& stage = job.stages[i];
    const bool merges = stage.type() == VerbType::kJoin || stage.type() == VerbType::kUnion;
    if (stage.input != input && (!merges || i == 0 || job.stages[i - 1].input != input)) continue;
    if (stage.input == 0 && stage.branch == 0) views.insert(view_in_id(job.sink));
    for (const uint32_t branch : {stage.branch, stage.other_branch})
      if (branch != 0) views.insert(view_in_id(job.branches.at(branch - 1)));
  }
  views.erase("");
  return views;
}

}  // namespace

std::string input_name(const JobIdentity& job, size_t input) { return inputs_of(job).at(input).at(0); }

// A script may read one source several times. Such inputs are paired by the views that they share, or else in order.
std::vector<std::optional<uint32_t>> match_inputs(const JobIdentity& before, const JobIdentity& after) {
  const std::vector<InputLines> old_inputs = inputs_of(before), inputs = inputs_of(after);
  std::vector<std::set<std::string>> old_views;
  for (size_t old = 0; old < old_inputs.size(); ++old) old_views.push_back(views_of_input(before, old));
  std::set<std::tuple<int64_t, size_t, uint32_t>> pairs;
  for (size_t input = 0; input < inputs.size(); ++input) {
    const std::set<std::string> views = views_of_input(after, input);
    const auto is_shared = [&views](const std::string& view) { return views.contains(view); };
    for (uint32_t old = 0; old < old_inputs.size(); ++old)
      if (old_inputs[old] == inputs[input])
        pairs.emplace(-std::ranges::count_if(old_views[old], is_shared), input, old);
  }
  std::vector<std::optional<uint32_t>> origins(inputs.size());
  for (const auto& [rank, input, old] : pairs)
    if (!origins[input] && std::ranges::count(origins, std::optional(old)) == 0) origins[input] = old;
  return origins;
}

StatusOr<std::vector<std::string>> respell_inputs(const JobIdentity& after, const ReadsSameData& reads_same_data,
                                                  JobIdentity* before) {
  std::vector<std::optional<uint32_t>> origins = match_inputs(*before, after);
  std::vector<InputLines> old_inputs = inputs_of(*before);
  const std::vector<InputLines> inputs = inputs_of(after);
  std::vector<std::string> changes;
  for (size_t input = 0; input < inputs.size(); ++input) {
    for (uint32_t old = 0; old < old_inputs.size() && !origins[input]; ++old) {
      if (std::ranges::count(origins, std::optional(old)) > 0) continue;
      if (without_spelling(old_inputs[old]) != without_spelling(inputs[input])) continue;
      RS_ASSIGN_OR_RETURN(is_same, reads_same_data(old, input));
      if (!is_same) continue;
      changes.push_back(absl::StrCat("keep the position in ", inputs[input][0], ", with its new address and options"));
      origins[input] = old;
      old_inputs[old] = inputs[input];
    }
  }
  before->sources.clear();
  for (const InputLines& lines : old_inputs) {
    if (!before->sources.empty()) before->sources.emplace_back(kNextInput);
    before->sources.insert(before->sources.end(), lines.begin(), lines.end());
  }
  return changes;
}

InputToResolve input_to_resolve_again(const JobSpec& job, size_t input) {
  const SourceSpec& source = job.source_of(input);
  if (!has_retention(source)) return {job, input};
  InputToResolve bare;
  bare.job.source.scheme = source.scheme;
  bare.job.source.paths = source.paths;
  return bare;
}

}  // namespace rs
