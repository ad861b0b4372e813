// Creating, changing, listing and removing streams.
#include <algorithm>
#include <deque>

#include "absl/strings/str_cat.h"
#include "api/handlers.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"
#include "storage/pending_reply.h"
#include "storage/start.h"

namespace rs {
namespace {
Json json_of_stream(const std::string& name, const storage::Info& info, bool with_writers) {
  const storage::Range& range = info.range;
  Json json = {{"name", name},
               {"id", uuid_text(info.id)},
               {"keep", storage::retention_text(info.retention)},
               {"lines", info.end_line - info.first_line},
               {"bytes", range.end - range.first},
               {"first_offset", range.first},
               {"end_offset", range.end},
               {"lines_appended", info.end_line}};
  if (info.retention.age_ns > 0) json["keep_seconds"] = static_cast<double>(info.retention.age_ns) / kSecond;
  if (info.retention.bytes > 0) json["keep_bytes"] = info.retention.bytes;
  if (range.first < range.end) {
    json["oldest"] = time_text(info.oldest_ns);
    json["newest"] = time_text(info.newest_ns);
  }
  for (const storage::PartitionRange& each : info.partitions)
    json["partitions"].push_back(
        {{"lines", each.end_line - each.first_line}, {"first_offset", each.first}, {"end_offset", each.end}});
  if (!with_writers) return json;
  json["writers"] = Json::array();
  for (const storage::WriterInfo& writer : info.writers) {
    json["writers"].push_back({{"name", writer.label}, {"last_append", time_text(writer.last_append_ns)}});
    if (writer.watermark_ns) json["writers"].back()["watermark"] = time_text(*writer.watermark_ns);
  }
  return json;
}

class StreamInfoReply final : public LateReply {
 public:
  StreamInfoReply(storage::Service* service, storage::Request request)
      : name_(storage::target_of(request)->name),
        status_(std::holds_alternative<storage::Create>(request) ? 201 : 200),
        with_writers_(std::holds_alternative<storage::Stat>(request)) {
    pending_.send(service, std::move(request));
  }

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    const std::optional<StatusOr<storage::Reply>> reply = pending_.take();
    if (!reply) return std::nullopt;
    if (!reply->ok()) return reply->status();
    return json_reply(json_of_stream(name_, std::get<storage::Info>(**reply), with_writers_), status_);
  }

 private:
  const std::string name_;
  const int status_;
  const bool with_writers_;
  storage::PendingReply pending_;
};

// A stream that cannot be examined is listed with its error, and a group that cannot be listed under "problems".
class StreamListReply final : public LateReply {
 public:
  StreamListReply(storage::Service* service, std::unique_ptr<FileOperation> listing)
      : service_(service), listing_(std::move(listing)) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    if (const Status listed = take_names(); !listed.ok()) return listed;
    for (; !rows_.empty(); rows_.pop_front()) {
      const std::string& name = rows_.front().name;
      const std::optional<StatusOr<storage::Reply>> reply = rows_.front().stat.take();
      if (!reply) return std::nullopt;
      if (reply->ok()) {
        streams_.push_back(json_of_stream(name, std::get<storage::Info>(**reply), false));
        if (!streams_.back().contains("partitions")) streams_.back()["replicas"] = rows_.front().nodes;
      } else if (error_id(reply->status()) != ErrorId::kStreamMissing) {
        streams_.push_back({{"name", name}, {"error", problem_json(reply->status())}});
      }
    }
    if (listing_ != nullptr) return std::nullopt;
    return json_reply({{"streams", streams_}, {"problems", problems_}});
  }

 private:
  struct Row {
    std::string name;
    std::vector<std::string> nodes;  // All files of a stream lie in the placement group of its definition.
    storage::PendingReply stat;
  };

  Status take_names() {
    while (listing_ != nullptr) {
      const FileStep step = listing_->next();
      if (step.kind == FileStep::Kind::kNothing) break;
      RS_RETURN_IF_ERROR(step.status);
      if (step.kind == FileStep::Kind::kEnd) listing_ = nullptr;
      if (step.kind == FileStep::Kind::kProblem) problems_.push_back(step.problem.what);
      const std::string name = step.file.name.substr(step.file.name.find('/') + 1);
      if (step.kind != FileStep::Kind::kFile || !storage::check_stream_name(name).ok()) continue;
      rows_.emplace_back().name = name;
      rows_.back().nodes = step.file.nodes;
      rows_.back().stat.send(service_, storage::Stat{{.name = name}});
    }
    return Ok();
  }

  storage::Service* const service_;
  std::unique_ptr<FileOperation> listing_;
  std::deque<Row> rows_;
  Json streams_ = Json::array(), problems_ = Json::array();
};

// Returns nothing if the body names no retention.
StatusOr<std::optional<storage::Retention>> read_retention(const Json& body) {
  if (!body.contains("keep")) return std::nullopt;
  const Json limits = body["keep"].is_array() ? body["keep"] : Json::array({body["keep"]});
  if (limits.empty() || !std::all_of(limits.begin(), limits.end(), [](const Json& limit) { return limit.is_string(); }))
    return bad_field("keep", R"("7d", "10GB", ["7d", "10GB"] or "forever")");
  RS_ASSIGN_OR_RETURN(retention, storage::parse_retention(limits.get<std::vector<std::string>>()));
  return retention;
}

StatusOr<ApiReply> answer_with_info(const NodeService& node, storage::Request request) {
  RS_ASSIGN_OR_RETURN(service, storage_of(node));
  ApiReply reply;
  reply.late = std::make_unique<StreamInfoReply>(service, std::move(request));
  return reply;
}
}  // namespace

std::string stream_json(const std::string& name, const storage::Info& info, bool with_writers) {
  return json_line(json_of_stream(name, info, with_writers));
}

StatusOr<ApiReply> get_streams(const ApiRequest&, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(streams, streams_of(node));
  ApiReply reply;
  reply.late = std::make_unique<StreamListReply>(node.storage, streams->list());
  return reply;
}

StatusOr<ApiReply> get_stream(const ApiRequest& request, const NodeService& node) {
  return answer_with_info(node, storage::Stat{.target = {.name = request.words.at(0)}, .with_writers = true});
}

StatusOr<ApiReply> put_stream(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(streams, streams_of(node));
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"keep", "partitions"}));
  RS_ASSIGN_OR_RETURN(retention, read_retention(body));
  const Json partitions = body.value("partitions", Json(1U));
  if (!partitions.is_number_unsigned() || partitions < 1 || partitions > storage::kMaxPartitions)
    return bad_field("partitions", absl::StrCat("a number from 1 to ", storage::kMaxPartitions));
  return answer_with_info(node, storage::Create{{.name = request.words.at(0), .id = streams->new_id()},
                                                retention.value_or(storage::kDefaultRetention),
                                                false,
                                                partitions.get<uint32_t>()});
}

StatusOr<ApiReply> patch_stream(const ApiRequest& request, const NodeService& node) {
  RS_ASSIGN_OR_RETURN(body, read_object(request.http, {"keep"}));
  RS_ASSIGN_OR_RETURN(retention, read_retention(body));
  if (!retention) return bad_field("keep", "the new retention");
  return answer_with_info(node, storage::SetRetention{{.name = request.words.at(0)}, *retention});
}

StatusOr<ApiReply> delete_stream(const ApiRequest& request, const NodeService& node) {
  return answer_with_info(node, storage::Remove{{.name = request.words.at(0)}});
}
}  // namespace rs
