#include "node/jobs/task_requests.h"

#include <algorithm>

#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "connectors/registry.h"
#include "node/storage/replica_places.h"
#include "plan/bind/table_watch.h"

namespace rs {
namespace {
// A task process runs beside the programs of users. It may use only the streams and files whose ids it was given, and
// learn only of those below the names that its sources or lookups follow. It may read only the views that its sources
// name, and create only the files of a partitioned output.
bool may_ask(const SubmittedJob& job, const storage::Request& request) {
  const auto* watch = std::get_if<storage::WatchFiles>(&request);
  const auto* list = std::get_if<storage::ListFiles>(&request);
  for (size_t input = 0; input < job.graph.inputs(); ++input) {
    const SourceConnector* const connector = find_source(job.graph.source_of(input).connector);
    if (connector != nullptr && connector->location == Location::kGenerated) continue;  // Its name is not a file's.
    const std::vector<std::string>& names = job.graph.source_of(input).names;
    if (const auto* view = std::get_if<storage::ReadView>(&request);
        view && job.graph.source_of(input).connector == kViewScheme)
      if (names.at(0) == view->job + "/" + view->view) return true;
    if ((watch && watch->names == names) || (list && std::ranges::count(names, list->name) > 0)) return true;
  }
  if (list != nullptr && watches_stored_table(job.graph, list->name)) return true;
  if (const auto* create = std::get_if<storage::Create>(&request)) {
    return create->target.kind == storage::Target::Kind::kFile &&
           std::ranges::any_of(job.graph.tasks, [create](const TaskSpec& task) {
             return task.sink && !task.sink->partitioning.empty() &&
                    create->target.name.starts_with(task.sink->path + "/");
           });
  }
  const bool reads_or_appends =
      std::holds_alternative<storage::Read>(request) || std::holds_alternative<storage::WatchStream>(request) ||
      std::holds_alternative<storage::OpenWriter>(request) || std::holds_alternative<storage::Append>(request) ||
      std::holds_alternative<storage::ReadIndex>(request) || std::holds_alternative<storage::ReportShipper>(request);
  return reads_or_appends && storage::target_of(request)->id != Uuid();
}

bool may_repeat(const storage::Request& request) {
  return std::holds_alternative<storage::WatchStream>(request) || std::holds_alternative<storage::ReadIndex>(request) ||
         std::holds_alternative<storage::ReportShipper>(request);
}

// Such a report says that the job has caught up, which the node knows only while it watches the input for the task.
bool vouches_for_input(const storage::Request& request) {
  const auto* report = std::get_if<storage::ReportShipper>(&request);
  return report != nullptr && !report->results;
}
}  // namespace

bool TaskRequests::repeats_watch() const {
  return std::ranges::any_of(requests_, [](const auto& each) { return each.second.repeated && each.second.known; });
}

bool TaskRequests::start(StorageRequest message) {
  constexpr int64_t kLongestRepeatNs = 600 * kSecond;
  const uint64_t number = message.call;
  const bool takes_places = message.takes_places;
  const int64_t repeat_ns = std::min(message.repeat_ns, kLongestRepeatNs);
  const std::optional<uint64_t> known = message.known;
  StatusOr<storage::Request> request = request_of(std::move(message));
  if (!request.ok() || service_ == nullptr || !may_ask(job_, *request)) return false;
  Request& entry = requests_[number] = {.known = known};
  if (repeat_ns > 0 && may_repeat(*request)) {
    entry.repeated = *request;
    entry.until_ns = deps_.clock.now_ns() + repeat_ns;
  }
  if (const auto* read = std::get_if<storage::Read>(&*request); read != nullptr && takes_places) {
    entry.call = find_replica_places(deps_, *read, [this, number, read = *read](std::vector<ReplicaPlace> places) {
      if (places.empty()) return send(number, read);
      answer(number, {.call = number, .places = std::move(places)});
    });
  }
  if (entry.call == nullptr) send(number, *std::move(request));
  return true;
}

void TaskRequests::send(uint64_t number, storage::Request request) {
  Request& entry = requests_.at(number);
  entry.sent_ns = deps_.clock.now_ns();
  entry.call = service_->call(std::move(request),
                              [this, number](StatusOr<storage::Reply> reply) { take(number, std::move(reply)); });
}

// A watch has waited already, and is repeated at once. A report is repeated together with all others of this node.
void TaskRequests::take(uint64_t number, StatusOr<storage::Reply> reply) {
  Request& entry = requests_.at(number);
  const int64_t now_ns = deps_.clock.now_ns();
  const bool has_news = !reply.ok() || (entry.known && *entry.known != storage::news_digest(*reply));
  if (has_news && entry.known)
    for (auto& [other_number, other] : requests_)
      if (other.repeated && vouches_for_input(*other.repeated)) other.until_ns = 0;
  if (!entry.repeated || has_news || now_ns >= entry.until_ns) {
    StorageReply message = storage_reply(number, std::move(reply));
    if (message.reply.size() > storage::kMaxListingBytes)
      message = storage_reply(number, make_error(ErrorId::kInputKind, "the job follows too many files"));
    return answer(number, std::move(message));
  }
  entry.next_ns =
      entry.known ? std::max(now_ns, entry.sent_ns + storage::kWatchNs / 4) : (now_ns / kSecond + 1) * kSecond;
  entry.call = nullptr;
}

void TaskRequests::answer(uint64_t number, StorageReply reply) {
  RS_CHECK(requests_.contains(number), "a request is answered once");
  say_(std::move(reply));
  requests_.erase(number);
}

// A task takes silence for the absence of news, so it is told soon when the owner of its stream does not respond.
int64_t TaskRequests::step() {
  const int64_t now_ns = deps_.clock.now_ns();
  int64_t next_ns = kNever;
  for (auto next = requests_.begin(); next != requests_.end();) {
    auto& [number, entry] = *next++;
    if (!entry.repeated) continue;
    if (entry.call == nullptr && vouches_for_input(*entry.repeated) && (entry.until_ns == 0 || !repeats_watch())) {
      answer(uint64_t{number}, storage_reply(number, storage::Range()));
      continue;
    }
    if (entry.call == nullptr && now_ns >= entry.next_ns) send(number, *entry.repeated);
    const int64_t due_ns = entry.call == nullptr ? entry.next_ns : entry.sent_ns + storage::kShipperSilenceNs;
    if (now_ns < due_ns)
      next_ns = std::min(next_ns, due_ns);
    else
      take(uint64_t{number}, make_error(ErrorId::kFsTimedOut, "the owner of the stream is not responding"));
  }
  return next_ns;
}
}  // namespace rs
