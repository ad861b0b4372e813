#include "cli/stream/stream.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "api/problem.h"
#include "api/stream_service.h"
#include "base/check.h"
#include "base/time_text.h"
#include "cli/client/client.h"
#include "cli/client/fields.h"
#include "cli/exit_codes.h"
#include "cli/format.h"
#include "cli/json.h"
#include "cli/stream/session.h"
#include "cli/table.h"
#include "storage/start.h"

namespace rs {
namespace {
using Kind = ClientCommand::Kind;

std::string size_text(const storage::Info& info) {
  return count_of(info.end_line - info.first_line, "line", "lines") + ", " +
         bytes_text(static_cast<double>(info.range.end - info.range.first));
}

std::string stat_text(const std::string& name, const storage::Info& info) {
  Table facts = {{"stream", name},
                 {"id", uuid_text(info.id)},
                 {"keep", storage::retention_text(info.retention)},
                 {"holds", size_text(info)},
                 {"offsets", absl::StrCat(info.range.first, " to ", info.range.end)},
                 {"appended", count_of(info.end_line, "line", "lines")}};
  if (info.range.first < info.range.end)
    facts.insert(facts.end(), {{"oldest", time_text(info.oldest_ns)}, {"newest", time_text(info.newest_ns)}});
  Table partitions = {{"PARTITION", "LINES", "SIZE", "OFFSETS"}};
  for (const storage::PartitionRange& each : info.partitions)
    partitions.push_back({absl::StrCat(partitions.size() - 1), grouped(each.end_line - each.first_line),
                          bytes_text(static_cast<double>(each.end - each.first)),
                          absl::StrCat(each.first, " to ", each.end)});
  if (!info.partitions.empty()) std::erase_if(facts, [](const auto& fact) { return fact[0] == "offsets"; });
  const std::string text = aligned(facts) + (info.partitions.empty() ? "" : "\n" + aligned(partitions));
  if (info.writers.empty()) return text;
  Table writers = {{"WRITER", "LAST APPEND", "WATERMARK"}};
  for (const storage::WriterInfo& writer : info.writers)  // A label may hold bytes that a terminal would act on.
    writers.push_back({absl::Utf8SafeCHexEscape(as_utf8(writer.label)), time_text(writer.last_append_ns),
                       writer.watermark_ns ? time_text(*writer.watermark_ns) : "-"});
  return text + "\n" + aligned(writers);
}

StatusOr<int> list_streams(const ClientCommand& command, const Console& console, ApiClient* client) {
  constexpr int64_t kAnswerMs = 40'000;  // The node waits up to 15 s for the list, and again for each stream.
  constexpr int kAnyError = 500;
  RS_ASSIGN_OR_RETURN(text, client->send({.target = "/api/v1/streams", .answer_ms = kAnswerMs}));
  const Json answer = read_json(text);
  std::vector<Status> problems;
  for (const Json& problem : list_in(answer, "problems"))
    problems.push_back(make_error(ErrorId::kFsTimedOut, "some streams may be missing: " + dumped(problem)));
  Table rows = {{"STREAM", "LINES", "SIZE", "KEEP", "NEWEST"}};
  for (const Json& stream : list_in(answer, "streams")) {
    if (command.json) console.out(dumped(stream) + "\n");
    if (has(stream, "error")) {
      problems.push_back(problem_status({kAnyError, {}, dumped(stream["error"])}));
      rows.push_back({text_in(stream, "name"), "?", "?", "?", "?"});
      continue;
    }
    rows.push_back({text_in(stream, "name"), grouped(number_in(stream, "lines")), bytes_text(real_in(stream, "bytes")),
                    text_in(stream, "keep"), has(stream, "newest") ? text_in(stream, "newest") : "-"});
  }
  if (!command.json && rows.size() > 1) console.out(aligned(rows));
  for (const Status& problem : problems) client_failed(problem, command.json, console);
  return static_cast<int>(problems.empty() ? Exit::kOk : Exit::kPartial);
}

void report_change(const StreamSession& session, const std::string& name, const storage::Info& info,
                   const std::string& text) {
  if (session.command().json) return session.console().out(stream_json(name, info, false));
  if (!session.command().quiet) session.console().out(text + "\n");
}

StatusOr<uint32_t> wanted_partitions(const ClientCommand& command) {
  const auto given = command.given.find("--partitions");
  uint32_t partitions = 1;
  if (given == command.given.end() ||
      (absl::SimpleAtoi(given->second, &partitions) && partitions >= 1 && partitions <= storage::kMaxPartitions))
    return partitions;
  return make_error(
      ErrorId::kBadValue,
      absl::StrCat("--partitions ", given->second, ": expected a number from 1 to ", storage::kMaxPartitions),
      {{"next", "--partitions 8"}});
}

// A node that has just started seems to run an older release until it has announced its own.
StatusOr<storage::Info> call_when_announced(const storage::Request& request, StreamSession* session) {
  constexpr int64_t kPauseMs = 100, kPatienceMs = 3000;
  for (int64_t waited_ms = 0;; waited_ms += kPauseMs) {
    StatusOr<storage::Info> info = session->call<storage::Info>(request);
    if (error_id(info.status()) != ErrorId::kPeerVersion || waited_ms >= kPatienceMs) return info;
    session->client().backend().nap(kPauseMs);
  }
}

Status create_or_set(StreamSession* session, const storage::Retention& retention) {
  const std::string& name = session->command().words[0];
  const bool creates = session->command().kind == Kind::kStreamCreate;
  storage::Request request = storage::SetRetention{{.name = name}, retention};
  RS_ASSIGN_OR_RETURN(partitions, wanted_partitions(session->command()));
  if (creates) request = storage::Create{{.name = name, .id = session->new_id()}, retention, false, partitions};
  RS_ASSIGN_OR_RETURN(info, call_when_announced(request, session));
  report_change(*session, name, info,
                (creates ? "created stream " : "changed stream ") + name +
                    " (retention: " + storage::retention_text(info.retention) +
                    (partitions > 1 ? absl::StrCat("; ", partitions, " partitions)") : ")"));
  return Ok();
}

Status stat_stream(StreamSession* session, const std::string& name) {
  RS_ASSIGN_OR_RETURN(info,
                      session->call<storage::Info>(storage::Stat{.target = {.name = name}, .with_writers = true}));
  session->console().out(session->command().json ? stream_json(name, info, true) : stat_text(name, info));
  return Ok();
}

Status remove_stream(StreamSession* session, const std::string& name) {
  StatusOr<storage::Info> info = session->call<storage::Info>(storage::Remove{{.name = name}});
  if (error_id(info.status()) == ErrorId::kStreamMissing && session->was_repeated()) info = storage::Info();
  RS_RETURN_IF_ERROR(info.status());
  report_change(*session, name, *info, "removed " + name + (info->range.end > 0 ? ": " + size_text(*info) : ""));
  return Ok();
}

Status run_on_streams(StreamSession* session, const storage::Retention& retention,
                      const std::function<bool()>& cancelled) {
  const Kind kind = session->command().kind;
  if (kind == Kind::kStreamCreate || kind == Kind::kStreamSet) return create_or_set(session, retention);
  if (kind == Kind::kStreamAppend) return append_to_stream(session, cancelled);
  if (kind == Kind::kStreamCat || kind == Kind::kStreamTail) return print_stream(session);
  for (const std::string& name : session->command().words)
    RS_RETURN_IF_ERROR(kind == Kind::kStreamStat ? stat_stream(session, name) : remove_stream(session, name));
  return Ok();
}
}  // namespace

bool is_stream_command(Kind kind) { return kind >= Kind::kStreamCreate && kind <= Kind::kStreamRemove; }

StatusOr<int> run_stream_command(const ClientCommand& command, const Console& console, ApiClient* client,
                                 const std::function<bool()>& cancelled) {
  RS_CHECK(is_stream_command(command.kind), "it is a command about streams");
  const size_t names = command.kind == Kind::kStreamAppend ? 1 : command.words.size();
  for (size_t i = 0; i < names; ++i) RS_RETURN_IF_ERROR(storage::check_stream_name(command.words.at(i)));
  if (command.kind == Kind::kStreamSet && command.keep.empty())
    return make_error(ErrorId::kUsage, "stream set needs --keep", {{"next", "rainstorm stream set NAME --keep 7d"}});
  const StatusOr<storage::Retention> retention =
      command.keep.empty() ? storage::kDefaultRetention : storage::parse_retention(command.keep);
  RS_RETURN_IF_ERROR(retention.status());
  RS_RETURN_IF_ERROR(choose_patiently(client));
  if (command.kind == Kind::kStreamList) return list_streams(command, console, client);
  StreamSession session(command, console, client);
  RS_RETURN_IF_ERROR(run_on_streams(&session, *retention, cancelled));
  return static_cast<int>(Exit::kOk);
}
}  // namespace rs
