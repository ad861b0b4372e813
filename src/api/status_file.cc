#include "api/status_file.h"

#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/job_diagnosis_json.h"
#include "api/json.h"
#include "api/part_status_json.h"
#include "base/time.h"

namespace rs {
namespace {
constexpr int64_t kRewriteStatusNs = 2'500 * kMillisecond, kOldestStatusNs = 10 * kSecond;
constexpr size_t kMostStatusBytes = 16u << 20;

Json silent_job(const std::string& cause, const std::vector<PartStatus>& parts) {
  const JobDiagnosis why{JobCause::kStarting, "The job is starting or changing: " + cause + ".",
                         "ask again in a moment, or see the messages of the job"};
  Json job = {{"state", "WAITING"}, {"why", diagnosis_json(why)}};
  if (!parts.empty()) job["parts"] = parts_json(parts);
  return job;
}

void mark_outdated(const std::string& cause, int64_t age_ns, PartStatus* part) {
  if (part->lag_ms) *part->lag_ms += static_cast<uint64_t>(age_ns / kMillisecond);
  part->status = part->kind == PartKind::kSource ? PartState::kUnknown : PartState::kStale;
  part->cause = cause;
  part->missing_source.clear();
}
}  // namespace

Status replace_file(const std::string& path, std::string_view bytes, io::Directory* directory) {
  directory->remove(path + ".new").IgnoreError();
  RS_ASSIGN_OR_RETURN(file, directory->open(path + ".new", io::OpenMode::kCreateNew));
  RS_RETURN_IF_ERROR(file->append(bytes));
  return directory->rename(path + ".new", path);
}

void StatusFileWriter::write(const std::string& views, const JobInfo& job, int64_t wall_ns, io::Directory* directory) {
  Json json = {{"job", job.id}, {"state", job.state}};
  if (job.why) json["why"] = diagnosis_json(*job.why);
  if (!job.parts.empty()) json["parts"] = parts_json(job.parts);
  std::string content = json_line(json);
  if (content == written_ && std::abs(wall_ns - written_wall_ns_) < kRewriteStatusNs) return;
  json["wall_ns"] = wall_ns;
  if (!replace_file(views + kStatusFileSuffix, json_line(json), directory).ok()) return;
  written_ = std::move(content);
  written_wall_ns_ = wall_ns;
}

JobStatus read_status_file(const std::string& views, int64_t wall_ns, io::Directory* directory) {
  JobStatus status{.job = io::read_whole(views + kStatusFileSuffix, kMostStatusBytes, directory).value_or(""),
                   .unlisted_view = {.cause = "the job has not reported its status"}};
  const Json json = Json::parse(status.job, nullptr, false);
  if (!json.contains("wall_ns") || !json["wall_ns"].is_number_integer()) {
    status.job = json_line(silent_job("it has not reported its status yet", {}));
    return status;
  }
  status.wall_ns = json["wall_ns"].get<int64_t>();
  status.parts = parts_in(json);
  if (const int64_t age_ns = std::abs(wall_ns - status.wall_ns); age_ns > kOldestStatusNs) {
    const std::string cause = absl::StrCat("the last report is ", age_ns / kSecond, " s old");
    for (PartStatus& part : status.parts) mark_outdated(cause, age_ns, &part);
    mark_outdated(cause, age_ns, &status.unlisted_view);
    status.job = json_line(silent_job(cause, status.parts));
    return status;
  }
  // Without a leader, nothing is known about the parts, but the diagnosis names what is missing.
  const Json text = json.value(Json::json_pointer("/why/text"), Json());
  if (json.value("state", Json()) == "WAITING" && text.is_string())
    status.unlisted_view = {.status = PartState::kStale, .cause = text.get<std::string>()};
  return status;
}
}  // namespace rs
