#include "api/handlers.h"
#include "api/json.h"
#include "base/check.h"
#include "base/error.h"

namespace rs {
namespace {

Json json_of(const StoreUsage& usage) {
  return {{"node", usage.node},
          {"address", usage.address},
          {"files", usage.files},
          {"bytes", usage.bytes},
          {"disk_bytes", usage.disk_bytes}};
}

Json json_of(const FileProblem& problem) {
  Json json = {{"problem", problem.what}};
  if (!problem.node.empty()) json["node"] = problem.node;
  if (!problem.name.empty()) json["name"] = problem.name;
  return json;
}

struct RowFormat {
  bool with_replicas = true;
  uint64_t limit = UINT64_MAX;  // Files after this many are counted in the last line, but not listed.
};

// Writes one object on each line. The last one has the totals and the outcome.
class RowSource final : public BodySource {
 public:
  RowSource(std::unique_ptr<FileOperation> operation, const RowFormat& format)
      : operation_(std::move(operation)), format_(format) {}

  State pull(size_t at_most, std::string* to) override {
    const size_t limit = to->size() + at_most;
    while (to->size() < limit) {
      if (at_ == pending_.size() && (ended_ || !take(operation_->next()))) break;
      const size_t size = std::min(limit - to->size(), pending_.size() - at_);
      to->append(pending_, at_, size);
      at_ += size;
    }
    return ended_ && at_ == pending_.size() ? State::kEnd : State::kOpen;
  }

  // False: it was nothing.
  bool take(const FileStep& step) {
    RS_CHECK(!ended_ && at_ == pending_.size(), "a row is handed out before the next one comes");
    at_ = 0;
    pending_.clear();
    switch (step.kind) {
      case FileStep::Kind::kNothing:
        return false;
      case FileStep::Kind::kFile:
        ++files_;
        bytes_ += step.file.size;
        if (files_ <= format_.limit) pending_ = json_line(rs::json_of(step.file, format_.with_replicas));
        return true;
      case FileStep::Kind::kUsage:
        files_ += step.usage.files;
        bytes_ += step.usage.bytes;
        pending_ = json_line(json_of(step.usage));
        return true;
      case FileStep::Kind::kProblem:
        ++problems_;
        pending_ = json_line(json_of(step.problem));
        return true;
      case FileStep::Kind::kHealth:
        RS_CHECK(false, "health is no list");
      case FileStep::Kind::kEnd:
        end(step.status);
        return true;
    }
    RS_CHECK(false, "a step is of one kind");
  }

 private:
  void end(const Status& status) {
    ended_ = true;
    Json json = {{"end", true}, {"files", files_}, {"bytes", bytes_}, {"problems", problems_}};
    if (!status.ok()) json["error"] = problem_json(status);
    pending_ = json_line(json);
  }

  const std::unique_ptr<FileOperation> operation_;
  const RowFormat format_;
  std::string pending_;  // one row
  size_t at_ = 0;        // of it: what is handed out
  bool ended_ = false;
  uint64_t files_ = 0, bytes_ = 0, problems_ = 0;
};

// Rows as they come. An error that comes at once is the answer's status; a later one stands in the last line.
class RowsReply final : public LateReply {
 public:
  RowsReply(std::unique_ptr<FileOperation> operation, const RowFormat& format)
      : operation_(std::move(operation)), format_(format) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t waited_ms) override {
    RS_CHECK(operation_ != nullptr, "it is asked until it has answered");
    const FileStep first = operation_->next();
    if (first.kind == FileStep::Kind::kNothing && waited_ms < kErrorMs) return std::nullopt;
    if (first.kind == FileStep::Kind::kEnd && !first.status.ok()) return first.status;
    auto rows = std::make_unique<RowSource>(std::move(operation_), format_);
    rows->take(first);
    return ApiReply{200, "application/jsonl", "", std::move(rows), "\n"};
  }

 private:
  std::unique_ptr<FileOperation> operation_;
  const RowFormat format_;
};

// The one file that the order is about, with what was wrong on the way.
class FileReply final : public LateReply {
 public:
  explicit FileReply(std::unique_ptr<FileOperation> operation) : operation_(std::move(operation)) {}

  std::optional<StatusOr<ApiReply>> poll(int64_t) override {
    for (;;) {
      const FileStep step = operation_->next();
      switch (step.kind) {
        case FileStep::Kind::kNothing:
          return std::nullopt;
        case FileStep::Kind::kFile:
          RS_CHECK(file_.is_null(), "one file");
          file_ = rs::json_of(step.file);
          break;
        case FileStep::Kind::kProblem:
          problems_.push_back(json_of(step.problem));
          break;
        case FileStep::Kind::kUsage:
        case FileStep::Kind::kHealth:
          RS_CHECK(false, "neither is about a file");
        case FileStep::Kind::kEnd:
          if (!step.status.ok()) return step.status;
          RS_CHECK(!file_.is_null(), "an order about a file brings it, or fails");
          if (!problems_.empty()) file_["problems"] = problems_;
          return json_reply(file_);
      }
    }
  }

 private:
  const std::unique_ptr<FileOperation> operation_;
  Json file_;
  Json problems_ = Json::array();
};

StatusOr<ApiReply> rows(const ApiRequest& request, const NodeService& node, FileOrder::Kind kind) {
  const auto files = files_of(node);
  if (!files.ok()) return files.status();
  const std::string* prefix = request.parameter("prefix");
  RowFormat format{.with_replicas = kind != FileOrder::Kind::kList};
  if (const std::string* given = request.parameter("limit")) {
    RS_ASSIGN_OR_RETURN(limit, read_number("limit", *given));
    format.limit = limit;
  }
  ApiReply reply;
  reply.late = std::make_unique<RowsReply>((*files)->begin({.kind = kind, .name = prefix ? *prefix : ""}), format);
  return reply;
}

StatusOr<ApiReply> one_file(const ApiRequest& request, const NodeService& node, FileOrder::Kind kind) {
  const auto files = files_of(node);
  if (!files.ok()) return files.status();
  ApiReply reply;
  reply.late = std::make_unique<FileReply>((*files)->begin({.kind = kind, .name = request.words.at(0)}));
  return reply;
}
}  // namespace

StatusOr<ApiReply> get_files(const ApiRequest& request, const NodeService& node) {
  const auto store = read_flag("store", request.parameter("store"));
  if (!store.ok()) return store.status();
  if (*store && request.parameter("prefix")) return bad_field("store", "either store or prefix, not both");
  return rows(request, node, *store ? FileOrder::Kind::kStore : FileOrder::Kind::kList);
}

StatusOr<ApiReply> get_check(const ApiRequest& request, const NodeService& node) {
  return rows(request, node, FileOrder::Kind::kCheck);
}
StatusOr<ApiReply> get_usage(const ApiRequest& request, const NodeService& node) {
  return rows(request, node, FileOrder::Kind::kUsage);
}
StatusOr<ApiReply> get_file(const ApiRequest& request, const NodeService& node) {
  return one_file(request, node, FileOrder::Kind::kStat);
}
StatusOr<ApiReply> delete_file(const ApiRequest& request, const NodeService& node) {
  return one_file(request, node, FileOrder::Kind::kRemove);
}

// A merge may have much to mend, so its answer is a stream too.
StatusOr<ApiReply> post_merge(const ApiRequest& request, const NodeService& node) {
  const auto files = files_of(node);
  if (!files.ok()) return files.status();
  ApiReply reply;
  reply.late = std::make_unique<RowsReply>(
      (*files)->begin({.kind = FileOrder::Kind::kMerge, .name = request.words.at(0)}), RowFormat());
  return reply;
}

StatusOr<ApiReply> get_ring(const ApiRequest&, const NodeService& node) {
  const auto files = files_of(node);
  if (!files.ok()) return files.status();
  Json members = Json::array();
  for (const RingMember& member : (*files)->ring())
    members.push_back({{"name", member.node},
                       {"id", member.id},
                       {"address", member.address},
                       {"state", member.state},
                       {"ring_id", member.ring_id}});
  return json_reply({{"members", members}});
}
}  // namespace rs
