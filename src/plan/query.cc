#include "plan/query.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "plan/bind/lookup_tables.h"
#include "plan/job.h"
#include "plan/syntax/compiled_stage.h"
#include "plan/syntax/words.h"

namespace rs {
namespace {
constexpr std::string_view kNameOfArgument = "query", kPlaceDetail = "where";

// The table of a lookup may have other content in each version of a job, and the user's own stages other files.
bool fits_origin(const StageSpec& earlier, const StageSpec& stage) {
  return (!earlier.origin && !earlier.operands) || (is_lookup(earlier) ? is_lookup(stage) : earlier.argv == stage.argv);
}
}  // namespace

std::map<size_t, std::string> QueryScript::places_of(const std::set<size_t>& offsets) const {
  std::map<size_t, std::string> places;
  size_t next = 0, line = 1, column = 1;
  for (const size_t offset : offsets) {
    for (; next < std::min(offset, text.size()); ++next) {
      const bool ends_line = text[next] == '\n',
                 begins_character = (static_cast<unsigned char>(text[next]) & 0xC0) != 0x80;
      line = next + 1 == hidden_bytes ? 1 : line + (ends_line ? 1 : 0);
      column = ends_line ? 1 : column + (begins_character ? 1 : 0);
    }
    places[offset] = absl::StrCat(path.empty() ? std::string(kNameOfArgument) : path, ":", line, ":", column);
  }
  return places;
}

// An error of a source keeps its code and its details, but points at the string in the script.
Status QueryScript::error_at(size_t offset, const Status& error) const {
  RS_CHECK(!error.ok() && hidden_bytes <= text.size(), "only an error has a place");
  const ErrorReport cause = report_of(error);
  const ErrorId id = cause.row->id == ErrorId::kExpression ? ErrorId::kQuery : cause.row->id;
  const bool has_lines = text.find('\n') < text.find_last_not_of(" \n");
  const size_t begin = offset >= hidden_bytes ? hidden_bytes : 0;
  ErrorReport report =
      report_of(rs::error_at(id, std::string_view(text).substr(begin), std::min(offset, text.size()) - begin,
                             cause.message, "", path.empty() && has_lines ? kNameOfArgument : path));
  for (const auto& [name, value] : cause.details)
    if (name != "offset" && name != kPlaceDetail) report.details.emplace_back(name, value);
  if (offset < hidden_bytes)
    report.details.emplace_back("note", "this is an earlier definition; leave the prompt to discard it");
  return make_error(id, report.message, report.details);
}

std::string StageOrigin::result_name(const std::string& name) const {
  const auto found = results.find(name);
  return found != results.end() ? found->second : name;
}

void StageOrigin::rename_results(std::vector<std::string>* names) const {
  for (std::string& name : *names) name = result_name(name);
}

QueryFacts query_facts_of(const JobSpec& job) {
  QueryFacts facts{.query = job.query};
  for (const StageSpec& stage : job.stages) {
    facts.origins.push_back(stage.origin);
    facts.operands.push_back(stage.operands);
  }
  return facts;
}

void add_query_facts(const QueryFacts& facts, JobSpec* job) {
  if (facts.query == nullptr) return;
  job->query = facts.query;
  for (size_t i = 0; i < std::min(facts.origins.size(), job->stages.size()); ++i) {
    StageSpec& stage = job->stages[i];
    if (i < facts.operands.size() && facts.operands[i] != stage.operands && facts.operands[i] != nullptr)
      set_operands(*facts.operands[i], &stage);
    if (facts.origins[i] == nullptr) continue;
    stage.origin = facts.origins[i];
    stage.text = stage.origin->text;
  }
}

void inherit_query(const JobSpec& earlier, JobSpec* job) {
  if (job->query != nullptr) return;
  job->query = earlier.query;
  if (std::ranges::equal(earlier.stages, job->stages, fits_origin)) add_query_facts(query_facts_of(earlier), job);
}

uint32_t script_parallelism(const JobSpec& job) { return job.query ? job.query->parallelism : 0; }

std::string listed_query(const JobSpec* job) {
  const auto is_compiled = [](const StageSpec& stage) { return stage.origin != nullptr; };
  if (job == nullptr || !job->query) return "";
  const std::string& text = job->query->listed_text;
  return served_script(text) || std::ranges::any_of(job->stages, is_compiled) ? text : "";
}

std::optional<std::string> served_script(std::string_view listed) {
  if (!listed.ends_with(kServedMark)) return std::nullopt;
  return std::string(listed.substr(0, listed.size() - kServedMark.size()));
}

std::string script_digest(std::string_view script) { return absl::StrCat(absl::Hex(hash64(script))); }

bool has_same_scripts(const JobSpec& a, const JobSpec& b) {
  if (served_script(listed_query(&a)) != served_script(listed_query(&b))) return false;
  return std::ranges::equal(a.stages, b.stages, [](const StageSpec& x, const StageSpec& y) {
    return x.origin && y.origin ? x.origin->script->text == y.origin->script->text : x.origin == y.origin;
  });
}
}  // namespace rs
