#include "cli/inspect/inspector.h"

#include <array>
#include <utility>

#include "api/problem.h"
#include "api/routes.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/failover.h"
#include "cli/client/jobs/send_submission.h"
#include "cli/client/jobs/submit_table.h"
#include "embedded/external_ends.h"
#include "serve/node_query.h"

namespace rs {
namespace {
StatusOr<InspectorStart> read_inspector_start(const ClientBackend& backend) {
  const std::unique_ptr<io::File> in = backend.std_in();
  std::string bytes;
  std::array<char, 16384> piece;
  for (;;) {
    RS_ASSIGN_OR_RETURN(read, in->read(0, piece));
    if (read.kind == io::ReadResult::Kind::kEof) return decode_inspector_start(bytes);
    if (read.kind == io::ReadResult::Kind::kWait) backend.nap(1);
    bytes.append(piece.data(), read.size);
  }
}

StatusOr<Json> carry_out(const InspectorContext& context) {
  using Kind = InspectionOrder::Kind;
  RS_RETURN_IF_ERROR(context.client->choose(ApiClient::Whose::kAny));
  switch (context.start.order.kind) {
    case Kind::kResults:
      return inspect_results(context);
    case Kind::kRefusedRows:
    case Kind::kLateRows:
      return inspect_quarantine(context);
    case Kind::kLogs:
      return inspect_logs(context);
    case Kind::kTap:
    case Kind::kFollowTap:
      return inspect_tap(context);
    case Kind::kCheck:
      return check_draft(context);
    case Kind::kPreview:
      return preview_draft(context);
    case Kind::kSubmit:
      return submit_draft(context);
    case Kind::kQuery:
      break;
  }
  RS_CHECK(false, "all kinds but queries are served here");
}

// The backend writes the output in its final form.
Status relay_query(const InspectorStart& start, ApiClient* client, const Console& console) {
  RS_RETURN_IF_ERROR(client->choose(ApiClient::Whose::kAny));
  const storage::ReadView request{start.order.job.substr(0, storage::kMaxLabelBytes)};
  RS_ASSIGN_OR_RETURN(place, reply_as<storage::ViewPage>(storage_calls(client)(request)));
  return serve::query_node(start.order, place, start.key_file, [&console](std::string_view bytes) {
    console.out(bytes);
    return !console.out_fault();
  });
}

// The node takes an inspector for its own user. For a read-only token, the inspector therefore gives up both ways to
// another system: the routes that the token may not call itself, and the connections of this process.
void keep_only_read_rights(ClientBackend* backend) {
  const Status refusal =
      make_error(ErrorId::kReadOnlyToken, "this needs a connection to another system, and the token is read-only",
                 {{"next", "preview on your own lines, or use a token that was created without --read-only"}});
  forbid_connections(refusal);
  backend->call = [send = backend->call, refusal](const io::Endpoint& to, const io::HttpCall& call,
                                                  const io::HttpReader& reader,
                                                  const std::function<bool()>& cancelled) -> StatusOr<io::HttpAnswer> {
    int http_status = 0;
    const std::string path = call.target.substr(0, call.target.find('?'));
    const StatusOr<RouteMatch> match = find_route(call.method, path, &http_status);
    if (!match.ok() || !admits_read_only_token(*match->route)) return problem_answer(refusal);
    return send(to, call, reader, cancelled);
  };
}

class InspectorOutput {
 public:
  explicit InspectorOutput(const Console& console) : console_(console) {}

  bool send(const Json& object, int status = 200) {
    const std::string head = std::exchange(has_begun_, true) ? "" : std::to_string(status) + "\n";
    console_.out(head + dumped(object) + "\n");
    return !console_.out_fault();
  }
  void fail(const Status& why) {
    RS_CHECK(!has_begun_, "an error has no place in a response that has begun");
    const io::HttpAnswer problem = problem_answer(why);
    console_.out(std::to_string(problem.status) + "\n" + problem.body);
  }

 private:
  const Console& console_;
  bool has_begun_ = false;
};
}  // namespace

int run_inspector(const Console& console, const ClientBackend& backend) {
  constexpr int kOk = 200, kCreated = 201;
  InspectorOutput output(console);
  const StatusOr<InspectorStart> start = read_inspector_start(backend);
  if (!start.ok()) {
    output.fail(start.status());
    return 0;
  }
  io::MemoryDirectory files;
  ClientBackend confined = waiting_for_connections(backend);
  confined.directory = &files;
  if (start->order.read_only) keep_only_read_rights(&confined);
  const Console silent{.out = [](std::string_view) {},
                       .err = [](std::string_view) {},
                       .out_fault = [] { return std::error_code(); },
                       .environment = [](const std::string&) { return std::optional<std::string>(); },
                       .working_directory = "/"};
  ClientCommand command;
  command.cluster = start->cluster;
  command.node = start->node;
  ApiClient client(command, silent, confined);
  if (start->order.kind == InspectionOrder::Kind::kQuery) {
    if (const Status relayed = relay_query(*start, &client, console); !relayed.ok()) output.fail(relayed);
    return 0;
  }
  const StatusOr<Json> response =
      carry_out({*start, silent, confined, &files, &client, [&](const Json& object) { return output.send(object); }});
  if (response.ok())
    output.send(*response,
                start->order.kind == InspectionOrder::Kind::kSubmit && is_new_job(*response) ? kCreated : kOk);
  else
    output.fail(response.status());
  return 0;
}
}  // namespace rs
