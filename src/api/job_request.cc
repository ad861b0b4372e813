#include "api/job_request.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "api/job_name.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
using Kind = JobOrder::Kind;
constexpr uint64_t kMaxPeriodMs = uint64_t{3650} * 24 * 3600 * 1000;  // Ten years still fit into nanoseconds.
constexpr size_t kMaxRequestIdBytes = 64;

std::vector<std::string_view> fields_of(Kind kind) {
  std::vector<std::string_view> fields = {"programs",
                                          "files",
                                          "requirements",
                                          "env",
                                          "quarantine",
                                          "max_line_bytes",
                                          "retry_for_ms",
                                          "batch_timeout_ms",
                                          "program_memory_bytes",
                                          "program_processes",
                                          "memory_bytes",
                                          "latency_ms",
                                          "backlog_bytes"};
  if (kind != Kind::kResume)
    fields.insert(fields.end(), {"text", "typed", "classic", "exactly_once", "emit_changes", "rate", "compresses",
                                 "query", "definition", "typed_definition"});
  if (kind == Kind::kSubmit)
    fields.insert(fields.end(),
                  {"marks", "dry_run", "name", "request_id", "fresh", "overwrite", "keep_state_ms", "from_snapshot",
                   "snapshot_every_ms", "snapshot_to", "snapshot_keep", "submitted_by", "accept_loss"});
  else
    fields.emplace_back("skip_missing");
  if (kind == Kind::kUpdate)
    fields.insert(fields.end(), {"history", "accept_loss", "plan", "replaces", "former_names"});
  if (kind == Kind::kResume) fields.emplace_back("force");
  return fields;
}

StatusOr<uint64_t> read_hash(const Json& object) {
  RS_ASSIGN_OR_RETURN(text, read_text(object, "hash"));
  uint64_t hash = 0;
  const char* const end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, hash, 16);
  if (read.ec != std::errc() || read.ptr != end) return bad_field("hash", "up to 16 hexadecimal digits");
  return hash;
}

// A list that is absent is empty.
StatusOr<Json> read_objects(const Json& body, const char* name) {
  Json list = body.value(name, Json::array());
  if (list.is_array() && std::all_of(list.begin(), list.end(), [](const Json& each) { return each.is_object(); }))
    return list;
  return bad_field(name, "a list of objects");
}

Status read_files(const Json& body, JobRequest* job) {
  RS_ASSIGN_OR_RETURN(programs, read_objects(body, "programs"));
  for (const Json& each : programs) {
    RS_ASSIGN_OR_RETURN(argv0, read_text(each, "argv0"));
    RS_ASSIGN_OR_RETURN(file, read_text(each, "file"));
    RS_ASSIGN_OR_RETURN(hash, read_hash(each));
    job->programs.push_back({argv0, file, hash});
  }
  RS_ASSIGN_OR_RETURN(files, read_objects(body, "files"));
  for (const Json& each : files) {
    RS_ASSIGN_OR_RETURN(path, read_text(each, "path"));
    RS_ASSIGN_OR_RETURN(file, read_text(each, "file"));
    RS_ASSIGN_OR_RETURN(hash, read_hash(each));
    RS_ASSIGN_OR_RETURN(executable, read_boolean(each, "executable", false));
    job->files.push_back({path, file, hash, executable});
  }
  return Ok();
}

bool is_variable_name(std::string_view name) {
  return !name.empty() && !absl::ascii_isdigit(name[0]) &&
         std::ranges::all_of(name, [](char c) { return absl::ascii_isalnum(c) || c == '_'; });
}

// The error repeats neither names nor values: a malformed name may well be "TOKEN=secret".
Status read_variables(const Json& body, JobRequest* job) {
  constexpr const char* kExpected = "an object that maps names of variables to strings without NUL";
  const auto env = body.find("env");
  if (env == body.end()) return Ok();
  if (!env->is_object()) return bad_field("env", kExpected);
  for (const auto& [name, value] : env->items()) {
    if (!is_variable_name(name) || !value.is_string() || value.get<std::string>().find('\0') != std::string::npos)
      return bad_field("env", kExpected);
    job->env.emplace_back(name, value.get<std::string>());
  }
  return Ok();
}

Status read_former_names(const Json& body, JobRequest* job) {
  const Json names = body.value("former_names", Json::object());
  if (!names.is_object() || !std::ranges::all_of(names, [](const Json& name) { return name.is_string(); }))
    return bad_field("former_names", "an object of texts");
  job->former_names = names.get<FormerNames>();
  return Ok();
}

Status read_scalars(const Json& body, JobRequest* job) {
  for (const auto& [name, value] :
       {std::pair("typed", &job->typed), std::pair("requirements", &job->requirements), std::pair("name", &job->name),
        std::pair("request_id", &job->request_id), std::pair("from_snapshot", &job->from_snapshot),
        std::pair("snapshot_to", &job->snapshots.to), std::pair("submitted_by", &job->submitted_by),
        std::pair("replaces", &job->replaces)}) {
    if (!body.contains(name)) continue;
    RS_ASSIGN_OR_RETURN(given, read_text(body, name));
    *value = given;
  }
  for (const auto& [name, value] :
       {std::pair("classic", &job->classic), std::pair("exactly_once", &job->exactly_once),
        std::pair("emit_changes", &job->emit_changes), std::pair("dry_run", &job->dry_run),
        std::pair("quarantine", &job->quarantine), std::pair("fresh", &job->fresh),
        std::pair("overwrite", &job->overwrite), std::pair("skip_missing", &job->skip_missing),
        std::pair("force", &job->force), std::pair("plan", &job->only_plans),
        std::pair("accept_loss", &job->accepts_loss)}) {
    RS_ASSIGN_OR_RETURN(given, read_boolean(body, name, *value));
    *value = given;
  }
  for (const auto& [name, value] :
       {std::pair("max_line_bytes", &job->max_line_bytes), std::pair("batch_timeout_ms", &job->batch_timeout_ms),
        std::pair("program_memory_bytes", &job->program_memory_bytes),
        std::pair("program_processes", &job->program_processes), std::pair("keep_state_ms", &job->keep_state_ms),
        std::pair("memory_bytes", &job->memory_bytes), std::pair("latency_ms", &job->latency_ms),
        std::pair("backlog_bytes", &job->backlog_bytes), std::pair("snapshot_every_ms", &job->snapshots.every_ms),
        std::pair("snapshot_keep", &job->snapshots.keep)}) {
    if (body.contains(name) && !body[name].is_number_unsigned())
      return bad_field(name, "a non-negative integer (0 for the default)");
    *value = body.value(name, uint64_t{0});
  }
  if (job->latency_ms > 60'000) return bad_field("latency_ms", "at most 60000");
  return read_former_names(body, job);
}

Status read_rates(const Json& body, JobRequest* job) {
  if (const auto rate = body.find("rate"); rate != body.end() && *rate == "none") {
    job->rate = -1;
  } else if (rate != body.end()) {
    if (!rate->is_number() || !(rate->get<double>() >= 0) || !std::isfinite(rate->get<double>()))
      return bad_field("rate", "tuples per second (0 for no limit)");
    job->rate = rate->get<double>();
  }
  if (const auto marks = body.find("marks"); marks != body.end()) {
    const bool two =
        marks->is_array() && marks->size() == 2 && (*marks)[0].is_number_unsigned() && (*marks)[1].is_number_unsigned();
    if (two) job->marks.emplace((*marks)[0].get<uint64_t>(), (*marks)[1].get<uint64_t>());
    if (!two || job->marks->second == 0 || job->marks->first > job->marks->second)
      return bad_field("marks", "[LOW, HIGH] in tuples per second, with LOW <= HIGH and HIGH > 0");
  }
  return Ok();
}

Status read_retries(const Json& body, JobRequest* job) {
  const auto given = body.find("retry_for_ms");
  if (given == body.end()) return Ok();
  const bool forever = given->is_string() && given->get<std::string>() == "forever";
  if (!forever && (!given->is_number_unsigned() || given->get<uint64_t>() > kMaxPeriodMs))
    return bad_field("retry_for_ms", "up to ten years in milliseconds, or \"forever\"");
  job->retry_for_ms = forever ? kRetryWithoutLimit : given->get<uint64_t>();
  return Ok();
}

Status read_encoded(const Json& body, JobRequest* job) {
  for (const auto& [name, value] : {std::pair("query", &job->query), std::pair("definition", &job->definition),
                                    std::pair("typed_definition", &job->typed_definition)}) {
    const auto given = body.find(name);
    if (given != body.end() && (!given->is_string() || !absl::Base64Unescape(given->get<std::string>(), value)))
      return bad_field(name, "a string in base64");
  }
  return Ok();
}

Status read_missing_history(const Json& body, JobRequest* job) {
  const Json given = body.value("history", Json());
  job->history = given == "from_now" ? History::kFromNow : given == "replay" ? History::kReplay : History::kAsk;
  return given.is_null() || job->history != History::kAsk ? Ok() : bad_field("history", R"("from_now" or "replay")");
}

Status check_submission(const JobRequest& job) {
  if (job.keep_state_ms > kMaxPeriodMs) return bad_field("keep_state_ms", "up to ten years in milliseconds");
  const auto is_id_character = [](char c) { return absl::ascii_isalnum(c) || c == '-'; };
  if (job.request_id.size() > kMaxRequestIdBytes || !std::ranges::all_of(job.request_id, is_id_character))
    return bad_field("request_id", "up to 64 letters, digits and dashes");
  if (const SnapshotSchedule& schedule = job.snapshots; schedule.every_ms > 0 || !schedule.to.empty()) {
    if (schedule.every_ms < 1000 || schedule.every_ms > kMaxPeriodMs)
      return bad_field("snapshot_every_ms", "from a second to ten years");
    if (!schedule.to.starts_with('/') && !schedule.to.starts_with("s3://"))
      return bad_field("snapshot_to", "an absolute path or an S3 URL");
    if (schedule.keep == 0) return bad_field("snapshot_keep", "at least 1");
  }
  if (job.fresh && !job.from_snapshot.empty()) return make_error(ErrorId::kApiRequest, "fresh excludes from_snapshot");
  if (job.fresh && job.name.empty()) return make_error(ErrorId::kApiRequest, "fresh requires a name");
  if (job.overwrite && !job.fresh) return make_error(ErrorId::kApiRequest, "overwrite requires fresh");
  return job.name.empty() ? Ok() : check_job_name(job.name);
}
}  // namespace

StatusOr<JobRequest> read_job_request(const io::HttpRequest& http, Kind kind) {
  RS_CHECK(kind == Kind::kSubmit || kind == Kind::kResume || kind == Kind::kUpdate, "other orders carry no request");
  RS_ASSIGN_OR_RETURN(body, read_object(http, fields_of(kind)));
  JobRequest job;
  if (kind != Kind::kResume) {
    RS_ASSIGN_OR_RETURN(text, read_text(body, "text"));
    job.text = text;
  }
  for (const auto read :
       {read_scalars, read_rates, read_retries, read_files, read_variables, read_encoded, read_missing_history})
    RS_RETURN_IF_ERROR(read(body, &job));
  RS_RETURN_IF_ERROR(check_submission(job));
  if (job.rate < 0 && kind != Kind::kUpdate) return bad_field("rate", "tuples per second (0 for no limit)");
  RS_CHECK(kind == Kind::kSubmit || (job.name.empty() && !job.fresh), "only a submission names or replaces a job");
  RS_CHECK(job.text.empty() == (kind == Kind::kResume), "a resumed job keeps its text");
  return job;
}

StatusOr<JobRequest> read_connection_check(const io::HttpRequest& http) {
  RS_ASSIGN_OR_RETURN(body, read_object(http, {"text", "definition", "sink_content"}));
  RS_ASSIGN_OR_RETURN(text, read_text(body, "text"));
  RS_ASSIGN_OR_RETURN(content, body.contains("sink_content") ? read_text(body, "sink_content") : std::string());
  JobRequest job{.text = text, .only_connects = true, .sink_content = content};
  RS_RETURN_IF_ERROR(read_encoded(body, &job));
  return job;
}
}  // namespace rs
