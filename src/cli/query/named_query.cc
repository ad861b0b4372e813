#include "cli/query/named_query.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/files/download.h"
#include "cli/client/files/upload.h"
#include "cli/client/jobs/job_definition.h"
#include "cli/client/jobs/job_revision.h"
#include "cli/client/jobs/submit_table.h"
#include "cli/json.h"
#include "cli/query/sources.h"
#include "control/submitted_job.h"
#include "plan/syntax/job_text.h"
#include "rows/expr/syntax.h"

namespace rs {
namespace {
std::string queries_file(const std::string& name) {
  RS_CHECK(!name.empty(), "only a named job is submitted again");
  return std::string(kJobFolder) + "queries/" + name;
}

std::string queries_target(const std::string& name) { return "/api/v1/files/" + encode_component(queries_file(name)); }

// The oldest comes first.
StatusOr<std::vector<NamedQuery>> read_named_queries(const std::string& name, ApiClient client) {
  std::string content;
  const auto add = [&content](std::string_view bytes) {
    content += bytes;
    return Ok();
  };
  client.stream_to_file();
  const Status read = download({.name = queries_file(name), .bytes = add}, &client).status();
  if (error_id(read) != ErrorId::kFileMissing) RS_RETURN_IF_ERROR(read);
  std::vector<NamedQuery> entries;
  for (const absl::string_view line : absl::StrSplit(content, '\n', absl::SkipEmpty())) {
    const Json entry = read_json({line.data(), line.size()});
    entries.push_back({text_in(entry, "query"), text_in(entry, "job"), text_in(entry, "text")});
  }
  return entries;
}

// The file also has the entries of earlier jobs with this name, and of submissions that were refused.
StatusOr<std::vector<NamedQuery>> queries_behind(const Json& job, ApiClient* client) {
  if (text_in(job, "name").empty()) return std::vector<NamedQuery>();
  RS_ASSIGN_OR_RETURN(entries, read_named_queries(text_in(job, "name"), *client));
  const std::string text = recorded_part(text_in(job, "text"));
  std::erase_if(entries, [&text](const NamedQuery& entry) { return entry.text != text; });
  return std::move(entries);
}

StatusOr<JobSpec> job_of_entry(const NamedQuery& entry) { return parse_job(entry.line); }

Status has_another_query(const Json& job, const Query& query) {
  const std::string name = text_in(job, "name");
  const std::string argument = query.path.empty() ? "\"QUERY\"" : query.path;
  return make_error(
      ErrorId::kNameTaken,
      absl::StrCat("the name ", name, " belongs to ", text_in(job, "job"), ", which has a different query"),
      {{"next", absl::StrCat("see it with rainstorm jobs ", name, "; change it with rainstorm update ", name, " ",
                             argument, ", stop it and use --fresh and a new output, or choose another name")}});
}
}  // namespace

bool serves_script(const Json& job, ApiClient* client) {
  if (text_in(job, "job").empty()) return false;
  if (const DefinitionFacts facts = facts_in(job); facts.digest != 0)
    return std::ranges::count(facts.sinks, kViewScheme) > 0;
  const std::optional<SubmittedJob> plan = plan_of_job(job, *client);
  return plan && serves_views(plan->graph);
}

StatusOr<std::string> script_of_job(const Json& job, ApiClient* client) {
  const std::optional<SubmittedJob> plan = plan_of_job(job, *client);
  if (std::optional<std::string> script = plan ? served_script(listed_query(plan->definition.get())) : std::nullopt)
    return *std::move(script);
  return make_error(
      ErrorId::kUpdateRefused, "job " + text_in(job, "job") + " is not a script that serves views",
      {{"next", "see it with rainstorm jobs " + text_in(job, "job") + ", and update it with the whole job"}});
}

StatusOr<sql::CompiledQuery> compile_for_cluster(const Query& query, const Json& job, bool may_change,
                                                 const Console& console, ApiClient* client) {
  RS_ASSIGN_OR_RETURN(known, queries_behind(job, client));
  const auto same = std::ranges::find(known.rbegin(), known.rend(), as_utf8(query.identity()), &NamedQuery::query);
  const bool exists = !text_in(job, "job").empty();
  const std::optional<SubmittedJob> plan = exists ? plan_of_job(job, *client) : std::nullopt;
  // A long clause cannot be read from its text, so its query is compiled again once the job's plan has been deleted.
  const bool is_readable = same != known.rend() && (plan || same->line.size() <= rows::kMaxExpressionBytes);
  if (is_readable && !(may_change && query.serves_views)) {
    RS_ASSIGN_OR_RETURN(known_job, job_of_entry(*same));
    if (plan && plan->definition) inherit_query(*plan->definition, &known_job);  // Its stages get their operands.
    return sql::CompiledQuery{.job = std::move(known_job)};
  }
  Query to_compile = query;
  if (!exists) {
    to_compile.revision = std::min(query.revision, revision_of_new_jobs(client));
  } else if (plan) {
    to_compile.continue_job(plan->graph.revision, plan->definition.get());
    // A command of 0.4.0 has compiled the job's query, and the keys must keep the form that it gave them.
    if (!known.empty() && plan->definition && !plan->definition->query) to_compile.revision = kRevision040;
  }
  const ClusterCall call = [client](const storage::Request& request, const auto&) {
    return storage_calls(client)(request);
  };
  to_compile.allow_running([call] { return call; }, console, client->backend());
  sql::InspectSource sources = sources_of_submit(console, client);
  if (query.serves_views && plan && plan->definition)
    sources = with_recorded_tables(std::move(sources), [&earlier = *plan->definition](const SourceSpec& source) {
      return input_of_source(earlier, source).and_then([&](size_t input) { return earlier.source_of(input).table; });
    });
  RS_ASSIGN_OR_RETURN(compiled, compile_query(to_compile, sources, client->backend().directory));
  // While an update is pending, the node also accepts the job that it leads to.
  const bool must_match = !may_change && !known.empty() && !compiled.explains && !flag_in(job, "changing");
  const auto is_compiled_job = [line = as_utf8(compiled.line())](const NamedQuery& entry) {
    const StatusOr<JobSpec> recorded = job_of_entry(entry);
    return recorded.ok() && one_line(*recorded) == line;  // Earlier releases printed it in another way.
  };
  if (must_match && std::ranges::none_of(known, is_compiled_job)) return has_another_query(job, query);
  return std::move(compiled);
}

Status keep_named_query(const std::string& name, const NamedQuery& entry, ApiClient* client) {
  RS_CHECK(!entry.line.empty() && !entry.text.empty(), "the query was compiled to a job");
  const auto encoded = [](const NamedQuery& each) {
    return dumped({{"query", each.query}, {"job", each.line}, {"text", each.text}}) + "\n";
  };
  const std::string line = encoded({entry.query, entry.line, recorded_part(entry.text)});
  RS_ASSIGN_OR_RETURN(earlier, read_named_queries(name, *client));
  if (!earlier.empty() && encoded(earlier.back()) == line) return Ok();
  const auto send = [&](const char* kind) {
    LocalInput input = LocalInput::of(line);
    return upload({.kind = kind, .name = queries_file(name)}, &input, client, client->backend()).status();
  };
  const Status created = send(earlier.empty() ? "create" : "append");
  return error_id(created) == ErrorId::kFileExists ? send("append") : created;
}

void forget_named_queries(const std::string& name, ApiClient* client) {
  if (client->send({.target = queries_target(name)}).ok())
    client->send({.method = "DELETE", .target = queries_target(name)}).IgnoreError();
}

// The state of a job is needed most while its cluster cannot serve files, so this does not wait long for one.
std::string query_of_job(const Json& job, ApiClient* client) {
  constexpr int64_t kAnswerMs = 1'000;
  const std::string name = text_in(job, "name");
  if (name.empty() || !client->send({.target = queries_target(name), .answer_ms = kAnswerMs}).ok()) return "";
  const StatusOr<std::vector<NamedQuery>> known = queries_behind(job, client);
  return known.ok() && !known->empty() ? known->back().query : "";
}
}  // namespace rs
