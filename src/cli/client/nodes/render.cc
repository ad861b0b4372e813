#include "cli/client/nodes/render.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <utility>

#include "cli/client/fields.h"
#include "cli/client/screen.h"
#include "cli/format.h"
#include "cli/table.h"

namespace rs {
namespace {
// A field that is missing, or of another type, shows as nothing: fields are only added, so a newer node has them all.
std::string text(const Json& object, const char* name) {
  const auto found = object.is_object() ? object.find(name) : object.end();
  if (!object.is_object() || found == object.end()) return {};
  return found->is_string() ? found->get<std::string>() : found->is_primitive() ? dumped(*found) : "";
}

const Json& part(const Json& object, const char* name) {
  static const Json kNothing = Json::object();
  const auto found = object.find(name);
  return found == object.end() ? kNothing : *found;
}

std::string pair_text(const Json& protocol) {
  return "<" + text(protocol, "mode") + ", " + (flag_in(protocol, "suspicion") ? "suspect" : "nosuspect") + ">";
}

std::string percent_text(const Json& object, const char* name) {
  const auto found = object.find(name);
  const double value = found != object.end() && found->is_number() ? found->get<double>() : 0;
  char text[32];
  std::snprintf(text, sizeof text, "%.4g %%", value * 100);
  return text;
}

std::string meta_text(const Json& meta) {
  std::string at;
  for (const std::string& each : texts_in(meta, "at")) at += (at.empty() ? " at " : ", ") + each;
  return text(meta, "store") + at;
}
}  // namespace

namespace {
constexpr size_t kShownGroups = 10;

std::string copying_text(const Json& files) {
  const uint64_t left = number_in(files, "copy_bytes"), rate = number_in(files, "copy_bytes_per_s");
  if (left == 0) return {};
  std::string shown = bytes_text(static_cast<double>(left)) + " left";
  if (rate > 0) shown += ", " + bytes_text(static_cast<double>(rate)) + "/s";
  if (const uint64_t seconds = number_in(files, "copy_seconds"); seconds > 0)
    shown += ", about " + duration_text(static_cast<double>(seconds));
  return shown;
}

std::string disk_text(const Json& disk) {
  const uint64_t size = number_in(disk, "bytes"), bad = number_in(disk, "bad_records");
  std::string shown = text(disk, "node") + ": ";
  if (size > 0)
    shown += bytes_text(static_cast<double>(number_in(disk, "free_bytes"))) + " of " +
             bytes_text(static_cast<double>(size)) + " free, ";
  shown += text(disk, "scrubbed_percent") + " % scrubbed";
  if (bad > 0) shown += ", " + count_of(bad, "bad record", "bad records") + " found";
  if (const std::string forbids = text(disk, "forbids"); !forbids.empty()) shown += "; FULL: no " + forbids;
  return shown;
}

// Whether all groups are whole, the copies under way, and each disk.
void add_files(const Json& files, Table* rows) {
  if (files.empty()) return;
  const size_t unwell = part(files, "unwell").size();
  const std::string whole = unwell == 0 ? "all fully replicated" : std::to_string(unwell) + " not fully replicated";
  rows->push_back({"files", count_of(number_in(files, "copies"), "replica", "replicas") + " of each; " +
                                count_of(number_in(files, "groups"), "placement group", "placement groups") +
                                " in use, " + whole});
  if (const std::string copying = copying_text(files); !copying.empty()) rows->push_back({"copying", copying});
  for (const Json& disk : part(files, "disks")) rows->push_back({"disk", disk_text(disk)});
}

std::string group_warning(const Json& group, const std::string& copies) {
  std::string shown =
      "placement group " + text(group, "group") + " has " + text(group, "replicas") + " of " + copies + " replicas";
  for (const std::string& node : texts_in(group, "in_doubt")) shown += ", the replica on " + node + " is in doubt";
  const std::string why = text(group, "waits_for");
  return shown + (why.empty() ? "" : ": " + why);
}

std::string file_warnings(const Json& files) {
  std::string shown;
  size_t told = 0;
  const Json& unwell = part(files, "unwell");
  for (const Json& group : unwell)
    if (told < kShownGroups) ++told, shown += "warning: " + group_warning(group, text(files, "copies")) + "\n";
  if (told < unwell.size())
    shown += "warning: and " + std::to_string(unwell.size() - told) + " more groups; --json shows all\n";
  for (const Json& node : part(files, "silent"))
    if (node.is_string()) shown += "warning: " + node.get<std::string>() + " has not reported the state of its files\n";
  return shown;
}

// Shows the newest first, each with the first line of its error.
std::string failed_job_warnings(const Json& jobs) {
  constexpr size_t kShownJobs = 5;
  std::string shown;
  for (size_t i = 0; jobs.is_array() && i < std::min(jobs.size(), kShownJobs); ++i) {
    const Json& job = jobs[jobs.size() - 1 - i];
    const std::string name = job.contains("name") ? " (" + text(job, "name") + ")" : "", reason = text(job, "reason");
    shown += "warning: job " + text(job, "job") + name +
             " has failed: " + printable(reason.substr(0, reason.find('\n'))) + "\n";
  }
  if (jobs.size() > kShownJobs) shown += "warning: more jobs have failed; rainstorm jobs lists them\n";
  return shown;
}
}  // namespace

StatusOr<std::string> nodes_text(std::string_view json) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  Table rows = {{"NAME", "ID", "STATE", "GENERATION", "REFUTATION", "UPDATED"}};
  for (const Json& node : part(answer, "nodes"))
    rows.push_back({text(node, "name"), text(node, "id"), text(node, "state"), text(node, "generation"),
                    text(node, "refutation"), text(node, "updated")});
  return aligned(rows);
}

StatusOr<std::string> self_text(std::string_view json) {
  RS_ASSIGN_OR_RETURN(node, answer_object(json));
  Table rows;
  for (const char* name : {"name", "id", "uuid", "state", "presence", "refutation", "updated"})
    rows.push_back({name, text(node, name)});
  return aligned(rows);
}

StatusOr<std::string> suspects_text(std::string_view json, bool all) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  const Json& suspects = part(answer, "suspects");
  if (suspects.empty()) return std::string(all ? "nobody was suspected\n" : "nobody is suspected\n");
  Table rows = {{"NODE", "ID", "SINCE", "UNTIL", "OUTCOME"}};
  for (const Json& each : suspects)
    rows.push_back({text(each, "node"), text(each, "id"), text(each, "since"),
                    each.is_object() && each.contains("until") ? text(each, "until") : "-", text(each, "outcome")});
  return aligned(rows);
}

StatusOr<std::string> protocol_text(std::string_view json) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  return pair_text(answer) + "\n";
}

StatusOr<std::string> drop_text(std::string_view json) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  return percent_text(answer, "fraction") + "\n";
}

StatusOr<std::string> status_text(std::string_view json) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  const Json &node = part(answer, "node"), &counts = part(answer, "nodes");
  std::string nodes;
  for (const char* state : {"alive", "suspect", "failed", "left"})
    nodes += (nodes.empty() ? "" : ", ") + std::to_string(number_in(counts, state)) + " " + state;
  Table rows = {{"node", text(node, "name") + " (" + text(node, "id") + "), " + text(node, "state")},
                {"nodes", nodes},
                {"protocol", pair_text(part(answer, "protocol"))},
                {"drop", percent_text(answer, "drop")},
                {"process", text(answer, "pid") + ", since " + text(answer, "started")},
                {"version", text(answer, "version")},
                {"directory", text(answer, "folder")},
                {"meta store", meta_text(part(answer, "meta"))}};
  if (answer.contains("sql")) rows.push_back({"sql", text(answer, "sql")});
  add_files(part(answer, "files"), &rows);
  std::string shown =
      aligned(rows) + file_warnings(part(answer, "files")) + failed_job_warnings(part(answer, "failed_jobs"));
  for (const std::string& warning : texts_in(answer, "warnings")) shown += "warning: " + warning + "\n";
  return shown;
}

std::string absent_node_warnings(std::string_view json) {
  const Json answer = read_json(json);
  const Json& nodes = list_in(answer, "nodes");
  std::set<std::string> named;
  for (const Json& node : nodes)
    if (text(node, "state") == "alive") named.insert(text(node, "name"));
  std::string shown;
  for (const auto& [state, fate] : {std::pair("failed", " is down\n"), std::pair("suspect", " does not respond\n")})
    for (const Json& node : nodes)
      if (text(node, "state") == state && named.insert(text(node, "name")).second)
        shown += "warning: node " + printable(text(node, "name")) + fate;
  return shown;
}

StatusOr<std::string> config_text(std::string_view json, bool origin) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  Table rows = {{"NAME", "VALUE"}};
  if (origin) rows[0].push_back("ORIGIN");
  for (const Json& value : part(answer, "values")) {
    rows.push_back({text(value, "name"), text(value, "value")});
    if (origin) rows.back().push_back(text(value, "origin"));
  }
  return aligned(rows);
}

StatusOr<std::string> event_text(std::string_view json) {
  RS_ASSIGN_OR_RETURN(event, answer_object(json));
  if (event.contains("missed")) return text(event, "missed") + " events were missed\n";
  std::string line = text(event, "time");
  for (const char* name : {"kind", "node", "id", "detail"})
    if (const std::string word = text(event, name); !word.empty()) line += " " + word;
  return line + "\n";
}

StatusOr<std::string> lines_of(std::string_view json, std::string_view name) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  std::string lines;
  for (const Json& each : part(answer, std::string(name).c_str())) lines += dumped(each) + "\n";
  return lines;
}

StatusOr<std::string> presence_of(std::string_view json) {
  RS_ASSIGN_OR_RETURN(node, answer_object(json));
  return text(node, "presence");
}

StatusOr<GrepSummary> read_summary(std::string_view json) {
  RS_ASSIGN_OR_RETURN(answer, answer_object(json));
  return GrepSummary{flag_in(answer, "end"),     text(answer, "node"),
                     text(answer, "problem"),    number_in(answer, "matches"),
                     flag_in(answer, "partial"), static_cast<int>(number_in(answer, "exit_code"))};
}

void EventReader::feed(std::string_view piece, const std::function<void(std::string_view)>& sink) {
  constexpr std::string_view kData = "data: ";
  input_.append(piece);
  size_t at = 0;
  for (size_t end; (end = input_.find('\n', at)) != std::string::npos; at = end + 1) {
    const std::string_view line = std::string_view(input_).substr(at, end - at);
    if (line.starts_with(kData)) sink(line.substr(kData.size()));
  }
  input_.erase(0, at);
}
}  // namespace rs
