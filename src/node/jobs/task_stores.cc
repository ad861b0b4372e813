#include "node/jobs/task_stores.h"

#include <algorithm>
#include <array>
#include <deque>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "control/layout.h"

namespace rs {
namespace {
constexpr size_t kMostBatchBytes = size_t{1} << 20;  // of records in one message
constexpr unsigned kDropBits = 24;                   // so often may an incarnation drop something

StoreFailed failed(TaskId task, const Status& why) { return {task, why.code(), report_of(why).message}; }

// LAYOUT.TASK
std::string place_of(const SubmittedJob& job, uint32_t layout, TaskId task) {
  const auto tasks = static_cast<uint32_t>(job.graph.tasks.size());
  if (task >= kFirstFillLog) return absl::StrCat(layout, ".", tasks + task.value - kFirstFillLog.value);
  const bool former = is_former(job, task);
  const uint32_t number = task.value - (former ? tasks : 0);
  if (number >= (former ? job.former.at(0) : job.graph.sources.size()))
    return absl::StrCat(layout - (former ? 1 : 0), ".", number);
  return absl::StrCat(number < job.source_layouts.size() ? job.source_layouts[number] : 1, ".", number);
}
}  // namespace

std::string log_name(const SubmittedJob& job, uint32_t layout, TaskId task) {
  if (broken(Variant::kLogNamedByTaskNumber)) layout = is_former(job, task) ? 2 : 1;
  return absl::StrCat(std::string(kJobFolder), job.id, "/log/", place_of(job, layout, task));
}

Uuid sink_writer(const SubmittedJob& job, uint32_t layout, TaskId task) {
  const auto tasks = static_cast<uint32_t>(job.graph.tasks.size());
  return is_former(job, task) ? sink_writer_id(job.id, layout - 1, task.value - tasks)
                              : sink_writer_id(job.id, layout, task.value);
}

hydfs::WriterEpoch sink_epoch(Incarnation incarnation) { return hydfs::WriterEpoch(incarnation.value << kDropBits); }

class TaskStores::TaskLog {
 public:
  TaskLog(const TaskStores& stores, TaskId task, bool skips_records)
      : stores_(stores),
        task_(task),
        is_former_(is_former(stores.options_.job, task)),
        chain_(stores.deps_,
               {log_name(stores.options_.job, stores.options_.layout, task),
                is_former_ && !broken(Variant::kOldLogOpenedByEach) ? kReaderOfFormer : stores.options_.incarnation,
                stores.options_.segment_bytes, files::LogChainOptions().segment_records, skips_records},
               {[this](LogContents found, uint64_t end) { hand_over(std::move(found), end); },
                [this](uint64_t end) {
                  stores_.say_(LogDurable{task_, end});
                },
                [this](const Status& why) { stores_.say_(failed(task_, why)); },
                [this](LogContents found) { return hand_over_part(std::move(found)); }}) {
    const bool continues = stores.options_.continues_circuit && task == views_task(stores.options_.job.graph);
    continues ? chain_.begin(std::bind_front(&TaskLog::seal_former_logs, this)) : chain_.begin();
  }
  bool takes_records() const { return open_ && !is_former_; }
  void append(std::string record) {
    RS_CHECK(open_, "the process has got all records before it adds one");
    chain_.append(std::move(record));
  }
  void trim(uint64_t before) { chain_.trim(before); }
  void read_on() { chain_.read_on(); }

 private:
  void seal_former_logs(const files::LogChain::TakeExtents& take) {
    const Options& options = stores_.options_;
    const std::array<TaskId, 2> logs = continued_logs(options.job);
    extents_.resize(logs.size());
    for (size_t i = 0; i < logs.size(); ++i) {
      formers_
          .emplace_back(stores_.deps_,
                        files::LogChainOptions{log_name(options.job, options.layout, logs[i]), kReaderOfFormer},
                        files::LogEvents{.failed = [this](const Status& why) { stores_.say_(failed(task_, why)); }})
          .seal([this, i, take](files::LogExtent extent) {
            extents_[i] = std::move(extent);
            if (std::ranges::any_of(extents_, [](const auto& each) { return each.files.empty(); })) return;
            take(broken(Variant::kFillLogNotInherited) ? std::vector{extents_[0]} : extents_);
          });
    }
  }

  void hand_over(LogContents found, uint64_t end) {
    RS_CHECK(found.records.empty() || found.records.back().position == end, "a log is open behind its last record");
    open_ = true;
    LogRecords batch = say_all_but_last(std::move(found));
    if (batch.records.empty()) batch.first = end + 1;
    batch.last = true;
    batch.end = end;
    if (stores_.options_.continues_circuit) batch.inherited_files = chain_.adopted_files();
    stores_.say_(std::move(batch));
  }

  // Returns false if the process must catch up before more is read.
  bool hand_over_part(LogContents found) {
    if (!found.records.empty()) stores_.say_(say_all_but_last(std::move(found)));
    return !stores_.options_.is_congested || !stores_.options_.is_congested();
  }

  // Divides the records into messages, and returns the last one instead of sending it.
  LogRecords say_all_but_last(LogContents found) {
    LogRecords batch{.task = task_, .first = found.records.empty() ? 0 : found.records.front().position};
    size_t bytes = 0;
    for (LogRecord& record : found.records) {
      if (bytes > 0 && bytes + record.bytes.size() > kMostBatchBytes) {
        stores_.say_(std::exchange(batch, {.task = task_, .first = record.position}));
        bytes = 0;
      }
      bytes += record.bytes.size();
      batch.records.push_back(std::move(record.bytes));
    }
    return batch;
  }

  const TaskStores& stores_;
  const TaskId task_;
  const bool is_former_;
  bool open_ = false;
  files::LogChain chain_;
  std::deque<files::LogChain> formers_;
  std::vector<files::LogExtent> extents_;  // Of those.
};

// E12: an epoch is one append, and its token that append's note.
class TaskStores::TaskSink {
 public:
  TaskSink(const TaskStores& stores, TaskId task)
      : stores_(stores), task_(task), writer_(&stores.deps_.fs.caller(), options(stores, task), [this] { moved(); }) {
    writer_.open([this](const StatusOr<hydfs::Opened>& opened) {
      if (!opened.ok()) return;
      open_ = true;
      stores_.say_(SinkTaken{task_, 0});  // This tells the process that it can wait for later ones.
      stores_.say_(SinkOpened{task_, opened->note});
    });
  }
  bool is_open() const { return open_; }

  void append(AppendSink piece) {
    RS_CHECK(open_, "only who knows the last token knows what to append (E12)");
    if (!piece.bytes.empty()) writer_.add(std::make_shared<const std::string>(std::move(piece.bytes)));
    if (!piece.last) {
      ++pieces_;
      return report_taken();
    }
    writer_.append({}, std::move(piece.token), [this](const StatusOr<hydfs::Written>& written) {
      if (written.ok()) stores_.say_(SinkCommitted{task_, ++committed_});
    });
  }
  void drop() {
    writer_.drop();
    report_taken();
  }

 private:
  static hydfs::WriterOptions options(const TaskStores& stores, TaskId task) {
    const JobOutput* output = output_of(stores.options_.job, task);
    RS_CHECK(output != nullptr, "only a sink has an output");
    hydfs::WriterOptions options{.name = output->name, .file = output->file};
    options.writer = sink_writer(stores.options_.job, stores.options_.layout, task);
    options.epoch = sink_epoch(stores.options_.incarnation);
    options.owner = hydfs::kOfJob;
    options.patience_ns = hydfs::kAsLongAsItTakes;
    return options;
  }
  void moved() {
    if (!writer_.status().ok() && !std::exchange(failed_, true)) stores_.say_(failed(task_, writer_.status()));
    report_taken();
  }
  // The writer has room only when none of its pieces waits.
  void report_taken() {
    if (reported_pieces_ == pieces_ || writer_.room() == 0) return;
    reported_pieces_ = pieces_;
    stores_.say_(SinkTaken{task_, pieces_});
  }

  const TaskStores& stores_;
  const TaskId task_;
  hydfs::Writer writer_;
  bool open_ = false, failed_ = false;
  uint64_t committed_ = 0, pieces_ = 0, reported_pieces_ = 0;
};

TaskStores::TaskStores(const files::Deps& deps, const Options& options, std::function<void(NodeMessage)> say)
    : deps_(deps), options_(options), say_(std::move(say)), requests_(deps, options.job, options.storage, say_) {
  RS_CHECK(options_.incarnation.value > 0 && say_, "it writes as an incarnation, which fences the older ones");
  RS_CHECK(options_.job.inputs.size() == options_.job.graph.files.size(), "a file is read by its name and its id");
}
TaskStores::~TaskStores() = default;

bool TaskStores::handle(NodeMessage message) {
  if (const auto* open = std::get_if<OpenLog>(&message)) return open_log(*open);
  if (const auto* open = std::get_if<OpenSink>(&message)) return open_sink(open->task);
  if (auto* append = std::get_if<AppendLog>(&message)) {
    const auto log = logs_.find(append->task);
    if (log == logs_.end() || !log->second->takes_records()) return false;
    log->second->append(std::move(append->record));
    return true;
  }
  if (const auto* trim = std::get_if<TrimLog>(&message)) {
    const auto log = logs_.find(trim->task);
    if (log == logs_.end() || !log->second->takes_records()) return false;
    log->second->trim(trim->before);
    return true;
  }
  if (auto* append = std::get_if<AppendSink>(&message)) {
    const auto sink = sinks_.find(append->task);
    if (sink == sinks_.end() || !sink->second->is_open() || append->token.size() > hydfs::kMaxPayloadBytes)
      return false;
    sink->second->append(std::move(*append));
    return true;
  }
  if (const auto* drop = std::get_if<DropSink>(&message)) {
    const auto sink = sinks_.find(drop->task);
    if (sink == sinks_.end() || !sink->second->is_open()) return false;
    sink->second->drop();
    return true;
  }
  if (const auto* cancel = std::get_if<CancelRequest>(&message)) {
    requests_.cancel(cancel->call);
    return true;
  }
  auto* request = std::get_if<StorageRequest>(&message);
  return request != nullptr && requests_.start(std::move(*request));
}

void TaskStores::decongested() {
  for (const auto& [task, log] : logs_) log->read_on();
}

bool TaskStores::open_log(const OpenLog& order) {
  const TaskId task = order.task;
  const std::vector<uint32_t>& former = options_.job.former;
  const size_t known = std::accumulate(former.begin(), former.end(), options_.job.graph.tasks.size());
  const bool is_taken = logs_.contains(task) && !is_former(options_.job, task);  // Several tasks may read a former one.
  if ((task.value >= known && task < kFirstFillLog) || is_taken) return false;
  logs_[task] = std::make_unique<TaskLog>(*this, task, order.skips_records);
  return true;
}

bool TaskStores::open_sink(TaskId task) {
  if (output_of(options_.job, task) == nullptr || sinks_.contains(task)) return false;
  sinks_.emplace(task, std::make_unique<TaskSink>(*this, task));
  return true;
}
}  // namespace rs
