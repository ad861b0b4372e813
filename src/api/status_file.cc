#include "api/status_file.h"

#include <cmath>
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

Json flows_json(const std::vector<PartFlow>& flows) {
  Json list = Json::array();
  for (const PartFlow& flow : flows) {
    Json json = {{"behind_bytes", flow.behind_bytes}};
    if (flow.rows) json["rows"] = *flow.rows;
    if (flow.firing_keys) json["firing_keys"] = *flow.firing_keys;
    if (flow.fill_rows > 0) json["fill_rows"] = flow.fill_rows;
    if (flow.rate) json["rate"] = *flow.rate;
    list.push_back(std::move(json));
  }
  return list;
}

std::vector<PartFlow> flows_in(const Json& list) {
  std::vector<PartFlow> flows;
  for (const Json& json : list) {
    PartFlow& flow = flows.emplace_back();
    const auto has_number = [&json](const char* name) { return json.contains(name) && json[name].is_number(); };
    if (has_number("rows")) flow.rows = json["rows"].get<uint64_t>();
    if (has_number("behind_bytes")) flow.behind_bytes = json["behind_bytes"].get<uint64_t>();
    if (has_number("firing_keys")) flow.firing_keys = json["firing_keys"].get<uint32_t>();
    if (has_number("fill_rows")) flow.fill_rows = json["fill_rows"].get<uint64_t>();
    if (has_number("rate")) flow.rate = json["rate"].get<double>();
  }
  return flows;
}
}  // namespace

// A count or a clock that goes back belongs to a task that has started again.
std::vector<PartFlow> StatusFileWriter::measure(const std::vector<PartStatus>& parts) {
  constexpr int64_t kShortestSpanNs = 900 * kMillisecond;  // Tasks report once a second.
  const auto former = std::exchange(meters_, {});
  std::vector<PartFlow> flows;
  for (const PartStatus& part : parts) {
    PartFlow& flow = flows.emplace_back();
    if (!part.count) continue;
    const PartCount& now = *part.count;
    const auto known = former.find({part.kind, part.name});
    const bool goes_on =
        known != former.end() && now.rows >= known->second.last.rows && now.at_ns >= known->second.last.at_ns;
    Meter& meter = meters_[{part.kind, part.name}] = goes_on ? known->second : Meter{now};
    if (const int64_t span_ns = now.at_ns - meter.last.at_ns; span_ns >= kShortestSpanNs) {
      const double rate = static_cast<double>(now.rows - meter.last.rows) * kSecond / static_cast<double>(span_ns);
      meter = {now, std::round(rate * 10) / 10};
    }
    flow = {now.total, now.firing_keys, now.behind_bytes, now.fill_rows, meter.rate};
  }
  return flows;
}

Status replace_file(const std::string& path, std::string_view bytes, io::Directory* directory) {
  directory->remove(path + ".new").IgnoreError();
  RS_ASSIGN_OR_RETURN(file, directory->open(path + ".new", io::OpenMode::kCreateNew));
  RS_RETURN_IF_ERROR(file->append(bytes));
  return directory->rename(path + ".new", path);
}

void StatusFileWriter::write(const std::string& views, const JobInfo& job, int64_t wall_ns, io::Directory* directory) {
  Json json = {{"job", job.id}, {"state", job.state}};
  if (job.why) json["why"] = diagnosis_json(*job.why);
  if (!job.parts.empty()) json.update({{"parts", parts_json(job.parts)}, {"flows", flows_json(measure(job.parts))}});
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
  Json json = Json::parse(status.job, nullptr, false);
  if (!json.contains("wall_ns") || !json["wall_ns"].is_number_integer()) {
    status.job = json_line(silent_job("it has not reported its status yet", {}));
    return status;
  }
  status.wall_ns = json["wall_ns"].get<int64_t>();
  status.parts = parts_in(json);
  status.flows.resize(status.parts.size());
  if (const int64_t age_ns = std::abs(wall_ns - status.wall_ns); age_ns > kOldestStatusNs) {
    const std::string cause = absl::StrCat("the last report is ", age_ns / kSecond, " s old");
    for (PartStatus& part : status.parts) mark_outdated(cause, age_ns, &part);
    mark_outdated(cause, age_ns, &status.unlisted_view);
    status.job = json_line(silent_job(cause, status.parts));
    return status;
  }
  if (std::vector<PartFlow> flows = flows_in(json.value("flows", Json::array())); flows.size() == status.parts.size())
    status.flows = std::move(flows);
  json.erase("flows");
  status.job = json_line(json);
  // Without a leader, nothing is known about the parts, but the diagnosis names what is missing.
  const Json text = json.value(Json::json_pointer("/why/text"), Json());
  if (json.value("state", Json()) == "WAITING" && text.is_string())
    status.unlisted_view = {.status = PartState::kStale, .cause = text.get<std::string>()};
  return status;
}
}  // namespace rs
