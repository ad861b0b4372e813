#include "api/handlers_inspection.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "api/caller.h"
#include "api/inspection_service.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {
using InspectionKind = InspectionOrder::Kind;
constexpr uint64_t kMaxInspectedRows = 1000, kUsualInspectedRows = 200, kMaxQueriedRows = 10'000;
constexpr size_t kMaxDraftBytes = size_t{64} << 10, kMaxDraftSampleBytes = size_t{256} << 10;
constexpr size_t kMaxInspectionBytes = size_t{32} << 20;

class InspectionStream final : public BodySource {
 public:
  explicit InspectionStream(std::unique_ptr<Inspection> inspection) : inspection_(std::move(inspection)) {}
  State pull(size_t at_most, std::string* to) override {
    const StatusOr<bool> ended = inspection_->read(at_most, to);
    if (!ended.ok()) return State::kCut;
    return *ended ? State::kEnd : State::kOpen;
  }

 private:
  const std::unique_ptr<Inspection> inspection_;
};

class InspectionReply final : public LateReply {
 public:
  enum class Body : uint8_t { kObject, kLines, kCsv };
  InspectionReply(std::unique_ptr<Inspection> inspection, Body body)
      : inspection_(std::move(inspection)), body_(body) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    constexpr int kLeastStatus = 200, kLeastError = 400, kLastStatus = 599;
    RS_CHECK(inspection_ != nullptr && output_.size() < kMaxInspectionBytes, "a reply is given once");
    const StatusOr<bool> ended = inspection_->read(kMaxInspectionBytes - output_.size(), &output_);
    if (!ended.ok()) return ended.status();
    if (output_.size() == kMaxInspectionBytes)
      return make_error(ErrorId::kInspectionLimit, "the response is too large", {{"next", "ask for fewer rows"}});
    const size_t body = output_.find('\n') + 1;
    int status = 0;
    const bool has_status =
        absl::SimpleAtoi(output_.substr(0, body), &status) && status >= kLeastStatus && status <= kLastStatus;
    const bool begins_stream = body_ == Body::kLines && has_status && status < kLeastError;
    if (!*ended && !begins_stream) return std::nullopt;
    if (!has_status) return make_error(ErrorId::kInspectionLimit, "the inspector ended without a response");
    if (body_ == Body::kCsv && status < kLeastError) return csv_reply(output_.substr(body));
    const std::string_view type = begins_stream          ? "application/x-ndjson"
                                  : status < kLeastError ? kJsonType
                                                         : "application/problem+json";
    ApiReply reply{status, std::string(type), output_.substr(body)};
    if (!*ended) reply.stream = std::make_unique<InspectionStream>(std::move(inspection_));
    return reply;
  }

 private:
  static StatusOr<ApiReply> csv_reply(std::string text) {
    if (!text.ends_with(kEndOfCsv))
      return make_error(ErrorId::kViewsAway, "the result was cut off", {{"next", "try again"}});
    text.pop_back();
    return ApiReply{200, "text/csv; charset=utf-8", std::move(text)};
  }

  std::unique_ptr<Inspection> inspection_;
  const Body body_;
  std::string output_;
};

InspectionReply::Body body_of_reply(const InspectionOrder& order) {
  using enum InspectionReply::Body;
  if (order.form != InspectionOrder::Form::kRows) return order.form == InspectionOrder::Form::kCsv ? kCsv : kObject;
  const bool has_all_rows = order.kind == InspectionKind::kQuery && order.rows == 0;
  return has_all_rows || order.kind == InspectionKind::kFollowTap ? kLines : kObject;
}

StatusOr<ApiReply> inspect(InspectionOrder order, const ApiRequest& request, const NodeService& node) {
  if (node.inspections == nullptr)
    return make_error(ErrorId::kNotYet, "this node does not run jobs", {{"next", "choose another node"}});
  RS_CHECK(order.kind != InspectionKind::kSubmit || !request.read_only, "the route needs a token that may write");
  order.read_only = request.read_only;
  if (!request.words.empty()) order.job = request.words[0];
  RS_ASSIGN_OR_RETURN(inspection, node.inspections->begin(order));
  ApiReply reply;
  reply.late = std::make_unique<InspectionReply>(std::move(inspection), body_of_reply(order));
  return reply;
}

StatusOr<uint64_t> bounded_parameter(const ApiRequest& request, const char* name, uint64_t usual, uint64_t most) {
  RS_CHECK(usual > 0 && usual <= most, "the default is a valid value");
  const std::string* text = request.parameter(name);
  if (text == nullptr) return usual;
  const StatusOr<uint64_t> number = read_number(name, *text);
  if (number.ok() && *number > 0 && *number <= most) return number;
  return bad_field(name, absl::StrCat("a number from 1 to ", most));
}

StatusOr<ApiReply> get_job_results(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(rows, bounded_parameter(request, "rows", kUsualInspectedRows, kMaxInspectedRows));
  return inspect({.kind = InspectionKind::kResults, .rows = rows}, request, node);
}

StatusOr<ApiReply> get_job_logs(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(lines, bounded_parameter(request, "lines", kUsualInspectedRows, kMaxInspectedRows));
  return inspect({.kind = InspectionKind::kLogs, .rows = lines}, request, node);
}

StatusOr<ApiReply> get_job_quarantine(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(rows, bounded_parameter(request, "rows", kUsualInspectedRows, kMaxInspectedRows));
  const std::string* kind = request.parameter("kind");
  const bool wants_late = kind != nullptr && *kind == "late";
  if (kind != nullptr && !wants_late && *kind != "refused") return bad_field("kind", "refused or late");
  return inspect({.kind = wants_late ? InspectionKind::kLateRows : InspectionKind::kRefusedRows, .rows = rows}, request,
                 node);
}

StatusOr<ApiReply> get_job_tap(const ApiRequest& request, const NodeService& node) {
  constexpr uint64_t kUsualRows = 100, kUsualWaitMs = 1'000, kMaxWaitMs = 10'000;
  RS_ASSIGN_OR_RETURN(rows, bounded_parameter(request, "rows", kUsualRows, kMaxInspectedRows));
  RS_ASSIGN_OR_RETURN(wait_ms, bounded_parameter(request, "wait_ms", kUsualWaitMs, kMaxWaitMs));
  RS_ASSIGN_OR_RETURN(follows, read_flag("follow", request.parameter("follow")));
  const std::string* stage = request.parameter("stage");
  return inspect({.kind = follows ? InspectionKind::kFollowTap : InspectionKind::kTap,
                  .rows = rows,
                  .stage = stage != nullptr ? *stage : "",
                  .wait_ms = wait_ms},
                 request, node);
}

StatusOr<InspectionOrder> read_draft(InspectionKind kind, const Json& body) {
  RS_ASSIGN_OR_RETURN(text, read_text(body, "text"));
  if (text.size() > kMaxDraftBytes) return bad_field("text", "at most 64 KiB");
  return InspectionOrder{.kind = kind, .rows = kUsualInspectedRows, .text = std::move(text)};
}

StatusOr<ApiReply> post_job_query(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"text", "rows", "may_change", "format"}));
  RS_ASSIGN_OR_RETURN(order, read_draft(InspectionKind::kQuery, body));
  RS_ASSIGN_OR_RETURN(may_change, read_boolean(body, "may_change", false));
  order.may_change =
      may_change && !request.read_only && (request.caller == nullptr || request.caller->views_of.empty());
  if (order.text.find('\0') != std::string::npos) return bad_field("text", "a query without the character NUL");
  const Json rows = body.value("rows", Json());
  if (!rows.is_null() && (!rows.is_number_integer() || rows < 1 || rows > kMaxQueriedRows))
    return bad_field("rows", absl::StrCat("a number from 1 to ", kMaxQueriedRows));
  order.rows = rows.is_null() ? 0 : rows.get<uint64_t>();
  if (body.contains("format")) {
    if (body["format"] != "csv") return bad_field("format", "csv");
    if (order.rows > 0) return bad_field("rows", "none with csv; write LIMIT in the query");
    order.form = InspectionOrder::Form::kCsv;
  }
  return inspect(std::move(order), request, node);
}

StatusOr<ApiReply> get_job_graph(const ApiRequest& request, const NodeService& node) {
  return inspect({.kind = InspectionKind::kQuery, .form = InspectionOrder::Form::kGraph}, request, node);
}

StatusOr<ApiReply> post_draft_check(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"text"}));
  RS_ASSIGN_OR_RETURN(order, read_draft(InspectionKind::kCheck, body));
  return inspect(std::move(order), request, node);
}

StatusOr<ApiReply> post_draft_preview(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"text", "sample"}));
  RS_ASSIGN_OR_RETURN(order, read_draft(InspectionKind::kPreview, body));
  if (body.contains("sample")) {
    RS_ASSIGN_OR_RETURN(sample, read_text(body, "sample"));
    if (sample.size() > kMaxDraftSampleBytes) return bad_field("sample", "at most 256 KiB");
    order.sample = std::move(sample);
  }
  return inspect(std::move(order), request, node);
}

StatusOr<ApiReply> post_draft_submit(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"text", "name", "quarantine", "rate"}));
  RS_ASSIGN_OR_RETURN(order, read_draft(InspectionKind::kSubmit, body));
  RS_ASSIGN_OR_RETURN(name, body.contains("name") ? read_text(body, "name") : std::string());
  RS_ASSIGN_OR_RETURN(quarantine, read_boolean(body, "quarantine", false));
  const Json rate = body.value("rate", Json(0));
  if (!rate.is_number() || (rate != 0 && (rate < 0.001 || rate > 1e12)))
    return bad_field("rate", "0.001 to 1e12 tuples per second, or 0 for no limit");
  order.name = std::move(name);
  order.quarantine = quarantine;
  order.rate = rate.get<double>();
  if (request.caller != nullptr && request.caller->name != "user") order.submitted_by = request.caller->token_name();
  return inspect(std::move(order), request, node);
}
}  // namespace

std::vector<Route> with_inspection_routes(std::vector<Route> routes) {
  routes.insert(
      routes.end(),
      {{"GET", "/api/v1/jobs/{job}/results", Access::kUser, 0, {"rows"}, get_job_results},
       {"GET", "/api/v1/jobs/{job}/logs", Access::kUser, 0, {"lines"}, get_job_logs},
       {"GET", "/api/v1/jobs/{job}/quarantine", Access::kUser, 0, {"kind", "rows"}, get_job_quarantine},
       {"GET", "/api/v1/jobs/{job}/tap", Access::kUser, 0, {"stage", "rows", "wait_ms", "follow"}, get_job_tap},
       {"POST", "/api/v1/jobs/{job}/query", Access::kReader, kJobRequestBytes, {}, post_job_query},
       {"GET", "/api/v1/jobs/{job}/graph", Access::kUser, 0, {}, get_job_graph},
       {"POST", "/api/v1/drafts/check", Access::kReader, kJobRequestBytes, {}, post_draft_check},
       {"POST", "/api/v1/drafts/preview", Access::kReader, kJobRequestBytes, {}, post_draft_preview},
       {"POST", "/api/v1/drafts/submit", Access::kUser, kJobRequestBytes, {}, post_draft_submit}});
  return routes;
}
}  // namespace rs
