// For tests: a cluster's streams and files in memory. Requests wait until the test calls answer().
#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "connectors/resolver.h"

namespace rs {
class TestStorage final : public StorageClient {
 public:
  using Kind = storage::Target::Kind;
  struct Writer {
    uint64_t epoch = 0;
    storage::WriterState state;
    std::string staged;
    uint32_t parts = 0;
  };
  struct Run {
    uint64_t end = 0;
    std::string label, log;
  };
  struct Object {
    Uuid id;
    std::string text;
    uint64_t first = 0, expiring = 0;  // Retention has deleted the bytes before `first`.
    uint64_t version = 0;              // Of its last change.
    std::map<Uuid, Writer> writers;
    std::vector<storage::Span> spans;
    std::vector<Run> runs;  // The index. A test that reads it fills it in.
    std::vector<storage::ShipperInfo> shippers;
    std::vector<std::string> new_logs;
    bool has_older_owner = false;
  };
  struct Call {
    storage::Request request;
    std::function<void()> woken;
    std::optional<StatusOr<storage::Reply>> reply;
  };

  // Creates the object if it is missing.
  Object& append(Kind kind, const std::string& name, std::string_view text) {
    Object& object = objects[{kind, name}];
    object.version = ++version_;
    if (object.id == Uuid()) object.id = derived_uuid(std::to_string(version_));
    object.text += text;
    return object;
  }

  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()> woken) override {
    EXPECT_TRUE(storage::is_within_limits(request));
    calls.push_back(std::make_shared<Call>(Call{std::move(request), std::move(woken), {}}));
    return std::make_unique<Handle>(calls.back());
  }

  // Answers all waiting requests, the last one first. A watch without news keeps waiting unless `watches_expire`.
  void answer(bool watches_expire = false) {
    std::vector<std::shared_ptr<Call>> waiting = std::exchange(calls, {});
    for (auto call = waiting.rbegin(); call != waiting.rend(); ++call) {
      if (!watches_expire && !has_news((*call)->request)) {
        calls.push_back(*call);
        continue;
      }
      (*call)->reply = std::visit([this](const auto& request) { return this->serve(request); }, (*call)->request);
      if ((*call)->woken) (*call)->woken();
    }
  }

  template <class Function>
  auto resolve(const Function& function) {
    Resolver resolver(this, derived_uuid("fresh" + std::to_string(++version_)), [] {});
    for (;; answer())
      if (auto result = resolver.run(function)) return *std::move(result);
  }

  std::map<std::pair<Kind, std::string>, Object> objects;
  std::vector<std::shared_ptr<Call>> calls;  // Those that wait, in the order in which they were sent.
  uint64_t bytes_read = 0;
  uint32_t longest_read = UINT32_MAX;  // A read is answered with at most so many bytes.

 private:
  using Answer = StatusOr<storage::Reply>;
  struct Handle : PendingReply {
    explicit Handle(std::shared_ptr<Call> c) : call(std::move(c)) {}
    ~Handle() override { call->woken = nullptr; }
    std::optional<Answer> take() override { return std::move(call->reply); }
    std::shared_ptr<Call> call;
  };

  StatusOr<Object*> find(const storage::Target& target) {
    const auto found = objects.find({target.kind, target.name});
    if (found != objects.end() && (target.id == Uuid() || target.id == found->second.id)) return &found->second;
    return make_error(target.kind == Kind::kFile ? ErrorId::kFileMissing : ErrorId::kStreamMissing,
                      "the cluster has no " + target.name);
  }
  static storage::Range range_of(const Object& object) { return {object.first, object.text.size(), object.expiring}; }
  storage::FileChanges changes(const std::vector<std::string>& names, uint64_t since) const {
    storage::FileChanges found{.files = {}, .cursor = std::to_string(version_)};
    for (const auto& [key, object] : objects) {
      const std::string& name = key.second;
      const auto matches = [&](const std::string& n) { return n.ends_with('/') ? name.starts_with(n) : name == n; };
      if (key.first == Kind::kFile && object.version > since && std::ranges::any_of(names, matches))
        found.files.push_back({object.id, name, object.text.size()});
    }
    return found;
  }
  storage::FileChanges changes(const storage::WatchFiles& watch) const {
    return changes(watch.names, watch.cursor.empty() ? 0 : std::stoull(watch.cursor));
  }
  bool has_news(const storage::Request& request) {
    if (const auto* files = std::get_if<storage::WatchFiles>(&request)) return !changes(*files).files.empty();
    if (const auto* index = std::get_if<storage::ReadIndex>(&request))
      return has_news(storage::WatchStream{index->target, index->offset});
    const auto* watch = std::get_if<storage::WatchStream>(&request);
    if (watch == nullptr) return true;
    const StatusOr<Object*> stream = find(watch->target);
    return !stream.ok() || (*stream)->text.size() > watch->end;
  }

  Answer serve(const storage::Create& create) {
    const storage::Target& target = create.target;
    if (!objects.contains({target.kind, target.name})) append(target.kind, target.name, "").id = target.id;
    return serve(storage::Stat{{target.kind, target.name}});
  }
  Answer serve(const storage::Stat& stat) {
    RS_ASSIGN_OR_RETURN(object, find(stat.target));
    return storage::Info{.id = object->id, .range = range_of(*object)};
  }
  Answer serve(const storage::Read& read) {
    RS_ASSIGN_OR_RETURN(object, find(read.target));
    if (read.offset < object->first) return make_error(ErrorId::kStreamExpired, "retention has deleted the offset");
    storage::Bytes bytes{
        object->text.substr(std::min(read.offset, object->text.size()), std::min(read.length, longest_read))};
    bytes_read += bytes.text.size();
    return bytes;
  }
  Answer serve(const storage::WatchStream& watch) {
    RS_ASSIGN_OR_RETURN(stream, find(watch.target));
    return range_of(*stream);
  }
  Answer serve(const storage::ReadIndex& read) {
    RS_ASSIGN_OR_RETURN(stream, find(read.target));
    if (read.with_details && stream->has_older_owner) return make_error(ErrorId::kApiRequest, "malformed");
    storage::IndexPage page{.range = range_of(*stream), .shippers = stream->shippers};
    uint64_t offset = read.offset;
    for (const Run& run : stream->runs) {
      if (run.end <= offset) continue;
      const auto label = static_cast<uint32_t>(page.names.size());
      page.names.insert(page.names.end(), {run.label, run.log});
      page.runs.push_back({run.end - offset, kSecond, label, label + 1});
      offset = run.end;
    }
    return page;
  }
  Answer serve(const storage::ReportShipper& report) {
    using State = storage::ShipperInfo::State;
    RS_ASSIGN_OR_RETURN(stream, find(report.target));
    if (!report.new_logs.empty() && stream->has_older_owner) return make_error(ErrorId::kApiRequest, "malformed");
    stream->new_logs = report.new_logs;
    if (!report.results) stream->shippers = {{report.label, report.caught_up ? State::kCaughtUp : State::kBehind}};
    return range_of(*stream);
  }
  Answer serve(const storage::WatchFiles& watch) { return changes(watch); }
  Answer serve(const storage::ListFiles& list) { return changes({list.name}, 0); }
  Answer serve(const storage::OpenWriter& open) {
    RS_ASSIGN_OR_RETURN(object, find(open.target));
    Writer& writer = object->writers[open.writer.id];
    if (open.writer.epoch < writer.epoch) return make_error(ErrorId::kFsFenced, "a later writer has opened it");
    writer.epoch = open.writer.epoch;
    return writer.state;
  }
  Answer serve(const storage::Append& part) {
    using Outcome = storage::Appended::Outcome;
    RS_ASSIGN_OR_RETURN(object, find(part.target));
    Writer& writer = object->writers[part.writer.id];
    if (writer.epoch == 0) return make_error(ErrorId::kFsUnknownOutcome, "the writer is not known");
    if (part.writer.epoch < writer.epoch) return make_error(ErrorId::kFsFenced, "a later writer has opened it");
    EXPECT_EQ(part.sequence, writer.state.sequence + 1);
    if (part.part == 0) writer.staged.clear(), writer.parts = 0;
    if (part.part != writer.parts++) return storage::Appended{Outcome::kRestart};
    writer.staged += part.text;
    if (!part.last) return storage::Appended{Outcome::kStaged};
    writer.state = {part.sequence, part.token};
    append(part.target.kind, part.target.name, writer.staged);
    object->spans.insert(object->spans.end(), part.spans.begin(), part.spans.end());
    return storage::Appended{};
  }
  static Answer serve(const auto&) { return absl::UnimplementedError("connectors don't send this request"); }

  uint64_t version_ = 0;
};
}  // namespace rs
