#include "cli/client/client.h"

#include <charconv>
#include <nlohmann/json.hpp>

#include "api/output_frames.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/api_client.h"
#include "cli/client/failover.h"
#include "cli/client/files/fs.h"
#include "cli/client/files/fs_render.h"
#include "cli/client/jobs/job_lifecycle.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/jobs/submit.h"
#include "cli/client/jobs/tap.h"
#include "cli/client/jobs/top.h"
#include "cli/client/jobs/why.h"
#include "cli/client/nodes/browser.h"
#include "cli/client/nodes/grep.h"
#include "cli/client/nodes/machine.h"
#include "cli/client/nodes/render.h"
#include "cli/client/shell/shell.h"
#include "cli/dlq/dlq.h"
#include "cli/exit_codes.h"
#include "cli/json.h"
#include "cli/notes.h"
#include "cli/render.h"
#include "cli/snapshot/take.h"
#include "cli/stream/stream.h"
#include "io/local_path.h"

namespace rs {
namespace {
using Kind = ClientCommand::Kind;
constexpr int64_t kPollMs = 50;
constexpr int kPolls = 200;  // 10 s: a leave waits until it has spread, a join until a seed answers

Status bad_value(std::string_view message, std::string_view next) {
  return make_error(ErrorId::kBadValue, message, {{"next", std::string(next)}});
}

// "0.3" or "30%".
StatusOr<double> read_fraction(std::string_view text) {
  const bool percent = text.ends_with('%');
  const std::string_view digits = text.substr(0, text.size() - percent);
  double value = 0;
  const auto read = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  const bool whole = read.ec == std::errc() && read.ptr == digits.data() + digits.size();
  if (percent) value /= 100;
  if (whole && value >= 0 && value <= 1) return value;
  return bad_value("drop " + std::string(text) + ": no fraction", "drop 0.3, or drop 30%");
}

// Checks the options and arguments that name local files.
Status check_local_paths(const ClientCommand& command, io::Directory* files) {
  for (const char* option : {"--cluster", "--requirements", "--plot", "--key", "--tls-cert", "--tls-key",
                             "--meta-etcd-ca", "--meta-etcd-cert", "--meta-etcd-key", "--meta-etcd-password-file"}) {
    const auto given = command.given.find(option);
    if (given != command.given.end()) RS_RETURN_IF_ERROR(io::check_local_path(option, given->second, files));
  }
  for (const std::string& path : command.shipped_files) RS_RETURN_IF_ERROR(io::check_local_path("--file", path, files));
  const Kind kind = command.kind;
  for (size_t i = 0; i < command.words.size(); ++i) {
    const char* const what = i == 0 && kind == Kind::kPut           ? "fs put"
                             : i == 0 && is_dlq(kind)               ? "dlq"
                             : i > 0 && kind == Kind::kGet          ? "fs get"
                             : i > 0 && kind == Kind::kAppend       ? "fs append"
                             : i > 0 && kind == Kind::kStreamAppend ? "stream append"
                                                                    : nullptr;
    if (what != nullptr) RS_RETURN_IF_ERROR(io::check_local_path(what, command.words[i], files));
  }
  return Ok();
}

class Client {
 public:
  Client(const ClientCommand& command, const Console& console, const ClientBackend& backend)
      : command_(command), console_(console), backend_(backend), api_(command, console, backend) {}

  StatusOr<int> run(const std::function<bool()>& cancelled) {
    api_.set_cancelled(cancelled);
    RS_RETURN_IF_ERROR(check_local_paths(command_, backend_.directory));
    if (is_machine_command(command_, console_, backend_))
      return run_machine_command(command_, console_, backend_, &api_);
    if (is_fs(command_.kind)) return run_fs(command_, console_, backend_, &api_, cancelled);
    if (is_stream_command(command_.kind)) return run_stream_command(command_, console_, &api_, cancelled);
    if (is_dlq(command_.kind)) return run_dlq(command_, console_, backend_, &api_, cancelled);
    if (command_.kind == Kind::kSubmit) return run_submit(command_, console_, backend_, &api_, cancelled);
    if (command_.kind == Kind::kSnapshot) return run_snapshot(command_, console_, &api_);
    if (is_lifecycle_command(command_.kind)) return run_lifecycle_command(command_, console_, &api_, cancelled);
    if (explains_state(command_)) {
      RS_RETURN_IF_ERROR(explain_state(command_, console_));
      return static_cast<int>(Exit::kOk);
    }
    RS_RETURN_IF_ERROR(api_.choose(whose()));
    if (command_.kind == Kind::kGrep) return run_grep(command_, console_, &api_);
    if (command_.kind == Kind::kUi) return run_ui(command_, console_, &api_);
    if (command_.kind == Kind::kTap) return run_tap(command_, console_, &api_, cancelled);
    if (command_.kind == Kind::kTop) return run_top(command_, console_, backend_, &api_);
    if (is_about_jobs(command_)) return run_jobs(command_, console_, backend_, &api_, cancelled);
    RS_RETURN_IF_ERROR(act());
    return static_cast<int>(Exit::kOk);
  }

 private:
  ApiClient::Whose whose() const {
    switch (command_.kind) {
      case Kind::kJoin:
      case Kind::kLeave:
      case Kind::kConfig:
        return ApiClient::Whose::kOne;
      case Kind::kLogs:
        return command_.words.empty() ? ApiClient::Whose::kOne : ApiClient::Whose::kAny;
      case Kind::kDrop:
        return command_.all ? ApiClient::Whose::kAny : ApiClient::Whose::kOne;
      default:
        return ApiClient::Whose::kAny;
    }
  }

  Status act() {
    switch (command_.kind) {
      case Kind::kNodes:
        if (command_.ring)
          return show_list("/api/v1/ring", "members",
                           [](std::string_view json) -> StatusOr<std::string> { return ring_table(json); });
        return show_list("/api/v1/nodes", "nodes", nodes_text);
      case Kind::kSelf:
        return show("/api/v1/node", self_text);
      case Kind::kSuspects:
        return show_list(command_.all ? "/api/v1/suspects?all" : "/api/v1/suspects", "suspects",
                         [this](std::string_view json) { return suspects_text(json, command_.all); });
      case Kind::kStatus:
        return status();
      case Kind::kConfig:
        return show_list("/api/v1/config", "values",
                         [this](std::string_view json) { return config_text(json, command_.origin); });
      case Kind::kProtocol:
        return protocol();
      case Kind::kDrop:
        return drop();
      case Kind::kRecoverMeta:
        return recover_meta();
      case Kind::kJoin:
        return join();
      case Kind::kLeave:
        return change("/api/v1/leave", "", "out");
      case Kind::kWatch:
        return watch();
      case Kind::kLogs:
        return logs();
      case Kind::kGrep:
      default:
        break;
    }
    RS_CHECK(false, "every other command is served elsewhere");
  }

  template <class Text>
  Status print(const StatusOr<std::string>& json, Text text) {
    if (!json.ok()) return json.status();
    RS_ASSIGN_OR_RETURN(shown, command_.json ? json : text(*json));
    console_.out(shown);
    return Ok();
  }

  // Of what was changed: how it is now, unless -q was said.
  template <class Text>
  Status print_change(const StatusOr<std::string>& json, Text text) {
    return command_.quiet ? json.status() : print(json, text);
  }

  template <class Text>
  Status show(const std::string& target, Text text) {
    return print(api_.ask("GET", target), text);
  }

  template <class Text>
  Status show_list(const std::string& target, std::string_view name, Text text) {
    RS_ASSIGN_OR_RETURN(json, api_.ask("GET", target));
    RS_ASSIGN_OR_RETURN(shown, command_.json ? lines_of(json, name) : text(json));
    console_.out(shown);
    return Ok();
  }

  Status status() {
    return show("/api/v1/status", [this](std::string_view json) -> StatusOr<std::string> {
      RS_ASSIGN_OR_RETURN(rest, status_text(json));
      return absent_node_warnings(api_.ask("GET", "/api/v1/nodes").value_or("")) + rest;
    });
  }

  Status protocol() {
    if (command_.words.empty()) return show("/api/v1/protocol", protocol_text);
    const std::string mode = command_.words[0], suspicion = command_.words.size() > 1 ? command_.words[1] : "";
    if ((mode != "gossip" && mode != "ping") || (suspicion != "suspect" && suspicion != "nosuspect"))
      return bad_value("a protocol is two words", "gossip suspect | gossip nosuspect | ping suspect | ping nosuspect");
    JsonObject body;
    body.text("mode", mode).boolean("suspicion", suspicion == "suspect");
    return print_change(api_.ask("PUT", "/api/v1/protocol", body.str()), protocol_text);
  }

  Status recover_meta() {
    const nlohmann::json body = {{"without", command_.words}};
    const std::string text = body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    return print_change(api_.ask("POST", "/api/v1/meta/recover", text), [](std::string_view) -> StatusOr<std::string> {
      return std::string("recovery started; `rainstorm status` shows what it is waiting for\n");
    });
  }

  Status drop() {
    if (command_.words.empty()) return show("/api/v1/drop", drop_text);
    RS_ASSIGN_OR_RETURN(fraction, read_fraction(command_.words[0]));
    JsonObject body;
    body.real("fraction", fraction).boolean("all", command_.all);
    return print_change(api_.ask("PUT", "/api/v1/drop", body.str()), drop_text);
  }

  Status join() {
    if (command_.words.empty()) return change("/api/v1/join", "", "in");
    const nlohmann::json body = {{"seeds", command_.words}};
    return change("/api/v1/join", body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), "in");
  }

  // Begins it, and waits until the node says that it is done.
  Status change(const std::string& target, const std::string& body, const std::string& wanted) {
    if (const auto begun = api_.ask("POST", target, body); !begun.ok()) return begun.status();
    for (int i = 0; i < kPolls; ++i) {
      const auto self = api_.ask("GET", "/api/v1/node");
      if (!self.ok()) return self.status();
      RS_ASSIGN_OR_RETURN(presence, presence_of(*self));
      if (presence == wanted) return print_change(self, self_text);
      backend_.nap(kPollMs);
    }
    return make_error(
        ErrorId::kTimedOut,
        api_.node() + (wanted == "in" ? " has not joined" : " has not left") + " the cluster yet; it keeps trying",
        {{"next", "find the cause with rainstorm status --node " + api_.node()}});
  }

  // Events are one node's view. If the user named that node, its silence is an answer, and ends the command.
  Status watch() {
    const bool named = !api_.named_node().empty();
    const std::string first = api_.node();
    Failover failover(&api_);
    for (std::string lost;;) {
      const bool stays = named && api_.node() == first;
      Status ended = watch_node(&failover, stays, &lost);
      if (ended.ok() || (stays && error_id(ended) == ErrorId::kTimedOut)) return ended;
      if (lost.empty()) lost = api_.node();
      RS_RETURN_IF_ERROR(failover.recover(ended));
    }
  }

  // *lost: the node that was watched before, until the user was told of the change.
  Status watch_node(Failover* failover, bool stays, std::string* lost) {
    EventReader events;
    Status bad;
    const auto read = [&](std::string_view piece) {
      failover->progressed();
      if (!lost->empty())
        console_.err(warning_line(
            "lost " + *lost + ", watching " + api_.node() + " now; events in between are not shown", command_.json));
      lost->clear();
      events.feed(piece, [&](std::string_view data) {
        const auto shown = command_.json ? StatusOr<std::string>(std::string(data) + "\n") : event_text(data);
        if (!shown.ok()) bad = shown.status();
        if (shown.ok()) console_.out(*shown);
      });
      return bad.ok() && !console_.out_fault();
    };
    const io::HttpCall call{.target = "/api/v1/nodes/events"};
    const Status ended = stays ? api_.stream(call, read) : failover->stream(call, read);
    return bad.ok() ? ended : bad;
  }

  Status logs() {
    std::string target = "/api/v1/logs?follow=" + std::string(command_.follow ? "true" : "false");
    if (!command_.lines.empty()) target += "&lines=" + encode_component(command_.lines);
    FrameReader frames;
    std::string line;
    Status bad;
    const io::HttpCall call{.target = target, .headers = {{"Accept", std::string(kFramesType)}}};
    const Status ended = api_.stream(call, [&](std::string_view piece) {
      bad = frames.feed(piece, [&](OutputFrame, std::string_view text) {
        if (!command_.json) return console_.out(text);
        line.append(text);
        for (size_t end; (end = line.find('\n')) != std::string::npos; line.erase(0, end + 1))
          console_.out(JsonObject().text("line", std::string_view(line).substr(0, end)).str() + "\n");
      });
      return bad.ok() && !console_.out_fault();
    });
    return bad.ok() ? ended : bad;
  }

  const ClientCommand& command_;
  const Console& console_;
  const ClientBackend& backend_;
  ApiClient api_;
};
}  // namespace

int client_failed(const Status& status, bool json, const Console& console) {
  if (absl::IsCancelled(status)) return static_cast<int>(Exit::kInterrupted);
  console.err(json ? error_json(status) : error_text(status, console.may_colour()));
  return report_of(status).row->exit_code;
}

int run_client(const ClientCommand& command, const Console& console, const ClientBackend& backend,
               const std::function<bool()>& cancelled) {
  RS_CHECK(command.kind != Kind::kShell, "a shell runs no shell");
  const ClientBackend waiting = waiting_for_connections(backend);
  const auto code = Client(command, console, waiting).run(cancelled);
  if (code.ok()) return *code;
  const int failed = client_failed(code.status(), command.json, console);
  const bool mistakable = command.kind == Kind::kGrep && failed == static_cast<int>(Exit::kFailure);
  return mistakable ? static_cast<int>(Exit::kUsage) : failed;  // grep's 1 says that nothing was found, and 2 an error
}

int run_client(const std::vector<std::string>& arguments, const Console& console, const ClientBackend& backend) {
  ClientCommand command;
  if (const Status status = parse_client_command(arguments, &command); !status.ok())
    return client_failed(status, command.json, console);
  if (command.kind == Kind::kShell) return run_shell(command, console, backend);
  return run_client(command, console, backend, nullptr);
}
}  // namespace rs
