#include "streams/router.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "storage/partitions.h"
#include "streams/client.h"

namespace rs::streams {
namespace {
using Answer = StatusOr<storage::Reply>;

template <class... Kinds>
bool is_one_of(const storage::Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

storage::Retention share_of(storage::Retention retention, uint32_t partitions) {
  RS_CHECK(partitions > 0, "a stream has a partition");
  retention.bytes = retention.bytes / partitions + (retention.bytes % partitions == 0 ? 0 : 1);
  return retention;
}

storage::Request with_target(storage::Request request, const storage::Target& target) {
  std::visit(
      [&target](auto& message) {
        if constexpr (requires { message.target; }) message.target = target;
      },
      request);
  return request;
}

void add_writers(const std::vector<storage::WriterInfo>& writers, std::vector<storage::WriterInfo>* all) {
  constexpr size_t kMostWriters = 256;
  for (const storage::WriterInfo& writer : writers) {
    const auto same = std::ranges::find(*all, writer.label, &storage::WriterInfo::label);
    if (same == all->end())
      all->push_back(writer);
    else if (same->last_append_ns < writer.last_append_ns)
      *same = writer;
  }
  std::ranges::stable_sort(*all, std::greater(), &storage::WriterInfo::last_append_ns);
  all->resize(std::min(all->size(), kMostWriters));
}

void add_partition(const storage::Info& part, storage::Info* whole) {
  whole->partitions.push_back({part.range.first, part.range.end, part.first_line, part.end_line, part.offset_at_time});
  whole->range.first += part.range.first;
  whole->range.end += part.range.end;
  whole->first_line += part.first_line;
  whole->end_line += part.end_line;
  whole->offset_at_time += part.offset_at_time;
  if (part.oldest_ns != 0 && (whole->oldest_ns == 0 || part.oldest_ns < whole->oldest_ns))
    whole->oldest_ns = part.oldest_ns;
  whole->newest_ns = std::max(whole->newest_ns, part.newest_ns);
  add_writers(part.writers, &whole->writers);
}
}  // namespace

// A stream is created before its partitions and removed after them, so `stream rm` can clean up after any crash.
class Router::RoutedCall final : public storage::Call {
 public:
  RoutedCall(Router* router, storage::Request request, storage::Service::Done done)
      : router_(*router), target_(*storage::target_of(request)), request_(std::move(request)), done_(std::move(done)) {}

  void start() {
    if (std::holds_alternative<storage::Remove>(request_)) return look_up();
    if (is_one_of<storage::Create, storage::Stat, storage::SetRetention>(request_))
      return send(request_, [this](const Answer& answer) { take_whole(answer); });
    const auto known = router_.known_.find(target_.name);
    is_guess_ = known != router_.known_.end() && (target_.id == Uuid() || target_.id == known->second.id);
    if (is_guess_) return distribute(known->second);
    send(request_, [this](Answer answer) {
      error_id(answer.status()) == ErrorId::kStreamPartitions ? look_up() : finish(std::move(answer));
    });
  }

 private:
  void send(storage::Request request, storage::Service::Done next) {
    calls_.push_back(call_stream(router_.fs_, router_.random_, std::move(request), std::move(next)));
  }
  void finish(Answer answer) { std::exchange(done_, nullptr)(std::move(answer)); }

  void look_up() {
    send(storage::Stat{target_}, [this](const Answer& answer) {
      const bool is_partitioned = answer.ok() && !std::get<storage::Info>(*answer).partitions.empty();
      if (is_partitioned || storage::is_transient(answer.status())) return take_whole(answer);
      if (answer.ok() && std::holds_alternative<storage::Remove>(request_))
        target_.id = std::get<storage::Info>(*answer).id;
      send(with_target(request_, target_), [this](Answer last) { finish(std::move(last)); });
    });
  }

  void take_whole(const Answer& answer) {
    const storage::Info* const info = answer.ok() ? std::get_if<storage::Info>(&*answer) : nullptr;
    if (info == nullptr || info->partitions.empty()) {
      if (!storage::is_transient(answer.status())) router_.known_.erase(target_.name);
      return finish(answer);
    }
    whole_ = {.id = info->id, .retention = info->retention};
    distribute(router_.known_[target_.name] = {info->id, static_cast<uint32_t>(info->partitions.size())});
  }

  storage::Request for_partition(const Whole& whole, uint32_t partition) const {
    const storage::Target target = storage::partition_target({.name = target_.name, .id = whole.id}, partition);
    if (const auto* create = std::get_if<storage::Create>(&request_)) {
      if (create->target.id != whole.id) return storage::Stat{target};
      return storage::Create{target, share_of(create->retention, whole.partitions)};
    }
    if (const auto* set = std::get_if<storage::SetRetention>(&request_))
      return storage::SetRetention{target, share_of(set->retention, whole.partitions)};
    return with_target(request_, target);
  }

  void distribute(Whole whole) {
    RS_CHECK(whole.partitions > 1 && whole.id != Uuid(), "the stream has several partitions");
    if (const auto* append = std::get_if<storage::Append>(&request_)) {
      const uint32_t partition = storage::partition_for(append->label, whole.partitions);
      return send(for_partition(whole, partition), [this, partition](Answer answer) {
        if (auto* appended = answer.ok() ? std::get_if<storage::Appended>(&*answer) : nullptr)
          appended->partition = partition;
        answers_ = {std::move(answer)};
        combine();
      });
    }
    answers_.assign(whole.partitions, Answer());
    unanswered_ = whole.partitions;
    for (uint32_t partition = 0; partition < whole.partitions; ++partition) {
      send(for_partition(whole, partition), [this, partition](Answer answer) {
        answers_[partition] = std::move(answer);
        RS_CHECK(unanswered_ > 0, "each partition answers once");
        if (--unanswered_ == 0) combine();
      });
    }
  }

  void combine() {
    RS_CHECK(!answers_.empty(), "a partition was asked");
    const bool removes = std::holds_alternative<storage::Remove>(request_);
    for (const Answer& answer : answers_) {
      const bool is_missing = error_id(answer.status()) == ErrorId::kStreamMissing;
      if (is_missing && !removes) return miss_partition();
      if (!answer.ok() && !is_missing) return finish(answer);
      if (const auto* info = answer.ok() ? std::get_if<storage::Info>(&*answer) : nullptr)
        add_partition(*info, &whole_);
    }
    if (!removes) return finish(whole_.partitions.empty() ? answers_[0] : Answer(whole_));
    router_.known_.erase(target_.name);
    send(storage::Remove{{.name = target_.name, .id = whole_.id}},
         [this](const Answer& answer) { finish(answer.ok() ? Answer(whole_) : answer); });
  }

  void miss_partition() {
    router_.known_.erase(target_.name);
    if (is_guess_) return start();
    finish(
        make_error(ErrorId::kStreamDamaged,
                   absl::StrCat("stream ", target_.name, " lacks a partition, because it is being created or removed"),
                   {{"name", target_.name},
                    {"next", "try again; if that command was interrupted, run rainstorm stream rm " + target_.name}}));
  }

  Router& router_;
  storage::Target target_;
  const storage::Request request_;
  storage::Service::Done done_;
  std::vector<std::unique_ptr<storage::Call>> calls_;
  bool is_guess_ = false;  // The partitions are those that the router remembered.
  storage::Info whole_;
  std::vector<Answer> answers_;
  uint32_t unanswered_ = 0;
};

std::unique_ptr<storage::Call> Router::call(storage::Request request, storage::Service::Done done) {
  const auto* const append = std::get_if<storage::Append>(&request);
  const std::string& name = storage::target_of(request)->name;
  if (is_one_of<storage::Read, storage::WatchStream, storage::ReadIndex>(request) || storage::stream_of(name) != name ||
      (append != nullptr && append->writer.id != Uuid()))
    return call_stream(fs_, random_, std::move(request), std::move(done));
  auto call = std::make_unique<RoutedCall>(this, std::move(request), std::move(done));
  call->start();
  return call;
}
}  // namespace rs::streams
