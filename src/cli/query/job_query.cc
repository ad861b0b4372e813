#include "cli/query/job_query.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "api/problem.h"
#include "base/error.h"
#include "cli/client/api_client.h"
#include "cli/client/fields.h"
#include "cli/client/jobs/jobs.h"
#include "cli/result/formatted.h"
#include "cli/result/records.h"
#include "cli/values.h"
#include "serve/local_server.h"

namespace rs {
namespace {
// Reads the lines of the response: the columns, each row, and the number of the rows.
class JobQueryPrinter {
 public:
  JobQueryPrinter(const ResultStyle& style, const Console& console) : style_(style), console_(console) {}

  bool take(std::string_view bytes) {
    for_each_complete_line(bytes, &partial_, [this](const std::string& line) { status_.Update(take_line(line)); });
    if (display_ != nullptr) status_.Update(display_->take(std::exchange(records_, {})));
    return status_.ok();
  }
  Status finish(const Status& received) {
    status_.Update(received);
    if (status_.ok() && !is_complete_ && !console_.out_fault())
      status_ = make_error(ErrorId::kViewsAway, "the result was cut off",
                           {{"next", "repeat the query; for one that takes more than 60 s, use psql"}});
    if (display_ != nullptr) status_.Update(display_->finish(status_.ok()));
    return status_;
  }

 private:
  Status take_line(std::string_view line) {
    constexpr std::string_view kRow = R"({"row":)";
    if (display_ != nullptr && line.starts_with(kRow) && line.ends_with('}')) {
      records_.append(line.substr(kRow.size(), line.size() - kRow.size() - 1)).push_back('\n');
      return Ok();
    }
    const Json object = read_json(line);
    is_complete_ |= has(object, "rows");
    if (!has(object, "columns") || display_ != nullptr) return Ok();
    std::vector<DataType> columns;
    for (const Json& column : list_in(object, "columns")) {
      columns.push_back(parse_data_type(text_in(column, "type")).value_or(DataType()));
      columns.back().name = text_in(column, "name");
    }
    display_ = open_record_display(std::move(columns), style_, console_);
    return Ok();
  }

  const ResultStyle& style_;
  const Console& console_;
  std::unique_ptr<ResultDisplay> display_;
  std::string partial_, records_;
  bool is_complete_ = false;
  Status status_;
};

// The first line of a backend's output is an HTTP status.
Status query_local_state(const JobQueryOrder& order, const Console& console, JobQueryPrinter* printer) {
  constexpr std::string_view kSuccess = "200\n";
  RS_ASSIGN_OR_RETURN(state, state_folder(console, order.job));
  std::string head;  // The whole output, unless the query has succeeded.
  const auto take = [&](std::string_view bytes) {
    if (head.starts_with(kSuccess)) return printer->take(bytes);
    head += bytes;
    return !head.starts_with(kSuccess) || printer->take(std::string_view(head).substr(kSuccess.size()));
  };
  const InspectionOrder query{.kind = InspectionOrder::Kind::kQuery, .text = order.text, .may_change = true};
  RS_RETURN_IF_ERROR(serve::query_state(state, query, console.environment("TMPDIR").value_or("/tmp"), take));
  io::HttpAnswer problem;
  if (head.starts_with(kSuccess) || !absl::SimpleAtoi(head.substr(0, head.find('\n')), &problem.status)) return Ok();
  problem.body = head.substr(head.find('\n') + 1);
  return problem_status(problem);
}
}  // namespace

Status print_job_query(const JobQueryOrder& order, const Console& console, const ClientBackend& backend) {
  constexpr int64_t kAnswerMs = 65'000;  // A node gives a statement 60 s.
  ResultStyle style = order.style;
  if (!style.has_format()) style.format = console.stdout_is_terminal ? ResultFormat::kTable : ResultFormat::kCsv;
  JobQueryPrinter printer(style, console);
  if (order.job.find('/') != std::string::npos) return printer.finish(query_local_state(order, console, &printer));
  ClientCommand command;
  command.cluster = order.cluster;
  command.node = order.node;
  ApiClient client(command, console, backend);
  RS_RETURN_IF_ERROR(client.choose(ApiClient::Whose::kAny));
  io::HttpCall call{.method = "POST",
                    .target = job_target(order.job) + "/query",
                    .body = dumped({{"text", order.text}, {"may_change", true}}),
                    .answer_ms = kAnswerMs};
  return printer.finish(
      client.stream(std::move(call), [&printer](std::string_view bytes) { return printer.take(bytes); }));
}
}  // namespace rs
