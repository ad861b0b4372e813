#include "sim/changes/failing_tables.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/time.h"
#include "connectors/backfill_source.h"
#include "connectors/joined_source.h"
#include "engine/circuit/members.h"
#include "lifecycle/rebuild.h"
#include "plan/plan.h"
#include "plan/sample/recognize.h"
#include "sim/changes/alert_receiver.h"
#include "sim/changes/modeled_ends.h"
#include "sim/sim_sinks.h"

namespace rs::sim {
namespace {
constexpr const char* kAlertOutput = "out/alerts";

struct TableLine {
  int64_t k = 0, v = 0, divisor = 1;
  int64_t arrival_ns = 0;
  size_t begin = 0;  // In the text of its log.
};

struct TableLog {
  std::vector<TableLine> lines;  // A malformed one may follow them in the text.
  std::string text;
  size_t good_bytes = 0;

  size_t lines_before(size_t offset) const {
    return static_cast<size_t>(std::ranges::lower_bound(lines, offset, {}, &TableLine::begin) - lines.begin());
  }
};

TableLog draw_table_log(bool has_zeros, bool is_malformed, io::SimRandom* random) {
  TableLog log;
  const uint64_t count = random->between(5, 60), present = random->between(1, count);
  for (int64_t arrival_ns = 0; log.lines.size() < count;) {
    if (log.lines.size() >= present) arrival_ns += static_cast<int64_t>(random->below(3 * kMillisecond));
    const TableLine& line = log.lines.emplace_back(
        TableLine{static_cast<int64_t>(random->below(3)), static_cast<int64_t>(random->between(1, 1000)),
                  has_zeros && random->below(8) == 0 ? 0 : 1, arrival_ns, log.text.size()});
    absl::StrAppendFormat(&log.text, "{\"k\":%d,\"v\":%d,\"d\":%d}\n", line.k, line.v, line.divisor);
  }
  log.good_bytes = log.text.size();
  if (is_malformed) log.text += "{\"k\":\n";
  return log;
}

class FailingEnds final : public ModeledEnds {
 public:
  FailingEnds(bool has_alert, io::SimWorld* world, Verdict* verdict)
      : random_(world->seed, "failing tables"),
        logs_{draw_table_log(false, random_.below(3) == 0, &random_), draw_table_log(random_.coin(), false, &random_)},
        has_totals_{random_.coin(), random_.coin()},
        verdict_(*verdict),
        sinks_(world, kMillisecond),
        views_(world->seed, std::bind_front(&FailingEnds::compare, this), verdict) {
    if (!has_alert) return;
    alert_.emplace(verdict);
    sinks_.on_append = [this](const std::string&, const std::string& token, std::string_view messages) {
      if (messages.empty()) return;
      const Epoch epoch = decode_token(token).value().inbox.last;
      const Position& position = positions_[epoch.value][0];
      const size_t lines = logs_[0].lines_before(position.offset);
      if (position.has_stopped)
        verdict_.breach(Invariant::kRecomputed, absl::StrCat("the alert speaks in epoch ", epoch.value, " of a stop"));
      alert_->take(messages);
      alert_->expect(keys_with_odd_counts(lines), absl::StrCat("after epoch ", epoch.value));
    };
  }

  // Each `version` of the alert's query has other rows for the same keys, and needs a backfill.
  std::string job_text(bool is_guarded, bool has_late_view, uint32_t version) const {
    const std::string alert = absl::StrCat(" | tee (by k | stats n=count(), q=sum(v + ", version,
                                           ") | where n % 2 = 1 > json:stream:alerts alert=odd)");
    const auto branch = [&](size_t input) {
      return absl::StrCat(
          " | set q = v // ", is_guarded ? "nullif(d, 0)" : "d",
          has_totals_[input] ? " | by k | stats n=count(), q=coalesce(sum(q), 0)" : " | select k, v as n, q",
          " > view:out", input);
    };
    return absl::StrCat("json:tail:/in/0 | also (json:tail:/in/1", branch(1), ")",
                        has_late_view ? " | tee (by k | stats n=count(), q=coalesce(sum(v * d), 0) > view:out2)" : "",
                        alert_ ? alert : "", branch(0));
  }
  const std::string& text_of(size_t input) const { return logs_[input].text; }
  void add_late_view(Epoch last) {
    if (inputs_of_views_.size() == 3) return;
    inputs_of_views_.push_back(0);
    views_.is_hidden_version = [this, last](const ViewRows& rows) {
      return std::any_of(positions_.upper_bound(last.value), positions_.end(), [&](const auto& epoch) {
        return wanted_rows(1, logs_[1].lines_before(epoch.second[1].offset), epoch.first > guarded_after_) == rows;
      });
    };
  }
  void guard_after(Epoch last) { guarded_after_ = std::min(guarded_after_, last.value); }

  std::unique_ptr<Source> open_source(const SourceContext& context) override {
    const auto open_log = [this, task = std::make_shared<TaskMemory>()](const SourceContext& input) {
      return std::unique_ptr<Source>(std::make_unique<LogSource>(this, input, task));
    };
    const auto open = [open_log](const SourceContext& input) -> std::unique_ptr<Source> {
      return backfill_of_input(input) != nullptr ? std::make_unique<BackfillSource>(input, open_log) : open_log(input);
    };
    return std::make_unique<JoinedSource>(context, open);
  }
  std::unique_ptr<Task> make_local_sink(TaskId, Incarnation, const TaskWorld&, std::function<void()>) override {
    RS_CHECK(false, "no sink of the job is local");
    return nullptr;
  }
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override {
    // The alert keeps its token when an update gives its task another id.
    return sinks_.open(output == kAlertOutput ? TaskId(0) : task, writer, output, last_token, std::move(woken));
  }

  // A view that still has an error at the end of the input fails the job.
  std::optional<ErrorId> expected_failure() const override {
    return wanted_rows(1, logs_[1].lines.size(), guarded_after_ != UINT64_MAX) ? std::nullopt
                                                                               : std::optional(ErrorId::kValueType);
  }
  ViewReaders* views() override { return &views_; }
  uint64_t compared_epochs() const override { return compared_epochs_; }
  void finished() override {
    views_.finish();
    if (alert_) alert_->expect(keys_with_odd_counts(logs_[0].lines.size()), "in the end");
    for (size_t view = 0; view < inputs_of_views_.size(); ++view)
      if (shown_[view] != wanted_rows(view, logs_[inputs_of_views_[view]].lines.size(), true))
        verdict_.breach(Invariant::kRecomputed, absl::StrCat("view ", view, " does not end with all rows of its log"));
  }

 private:
  struct TaskMemory {  // It outlasts the connectors of one incarnation.
    std::array<Epoch, 2> last = {};
    std::array<int64_t, 2> stopped_until_ns = {};  // A log that has failed is not tried again before this time.
    bool has_offered_bad_line = false;
  };
  struct Position {
    Incarnation pacer;
    size_t offset = 0;
    bool has_stopped = false;
  };

  // So that the job can finish, a log ends once it has gone back to its malformed line.
  class LogSource final : public Source {
   public:
    LogSource(FailingEnds* ends, const SourceContext& context, std::shared_ptr<TaskMemory> task)
        : ends_(*ends),
          input_(context.input),
          log_(ends->logs_[input_]),
          self_(context.incarnation),
          clock_(*context.clock),
          task_(std::move(task)) {
      if (size_t end = 0; absl::SimpleAtoi(context.graph.source.config, &end)) history_end_ = end;
    }

    SourceTraits traits() const override { return {.sequential = true}; }
    Status restore(std::span<const LoggedSource> records) override {
      for (const auto& [record, place] : records) {
        RS_CHECK(absl::SimpleAtoi(record.position, &offset_), "a position is an offset");
        note_position(record.epoch, false);
      }
      return Ok();
    }
    StatusOr<int64_t> discover() override { return is_caught_up() ? arrival_ns() : kNever; }
    bool is_caught_up() const override { return arrival_ns() > clock_.now_ns(); }
    StatusOr<std::string> history_config(const std::string&) override { return absl::StrCat(offset_); }
    bool is_input_done(size_t) const override {
      if (history_end_) return offset_ == *history_end_;
      return offset_ == log_.good_bytes && (offset_ == log_.text.size() || task_->has_offered_bad_line);
    }

    StatusOr<Offer> poll(const Demand& demand) override {
      if (is_input_done(0)) return Offer{.kind = Offer::Kind::kEnd};
      if (is_caught_up()) return Offer{.kind = Offer::Kind::kRetry};
      if (ends_.failures_left_ > 0 && ends_.random_.below(12) == 0) {
        --ends_.failures_left_;
        if (!history_end_) task_->stopped_until_ns[input_] = clock_.now_ns() + kSecond;
        return make_error(ErrorId::kIo, "the log cannot be read");
      }
      const size_t begin = offset_;
      for (uint64_t lines = std::min(demand.lines, ends_.random_.between(1, 6));
           lines > 0 && offset_ < history_end_.value_or(log_.text.size()) && !is_caught_up(); --lines)
        offset_ = log_.text.find('\n', offset_) + 1;
      task_->has_offered_bad_line |= offset_ > log_.good_bytes;
      return Offer{.kind = Offer::Kind::kSplit, .begin = begin, .end = offset_, .lines = text(begin, offset_)};
    }

    std::string position() override {
      note_position(task_->last[input_].next(), clock_.now_ns() < task_->stopped_until_ns[input_] && !is_input_done(0));
      return absl::StrFormat("%08d", offset_);
    }
    Status read(const Split& split, Purpose, const Lines& lines) override {
      return lines(split.begin, text(split.begin, split.end));
    }
    const std::string& name(uint32_t) override { return name_; }

   private:
    int64_t arrival_ns() const {
      const size_t line = log_.lines_before(offset_);
      return line < log_.lines.size() ? log_.lines[line].arrival_ns : 0;
    }
    std::string_view text(size_t begin, size_t end) const {
      return std::string_view(log_.text).substr(begin, end - begin);
    }
    // A pacer that has been replaced may still close an epoch, but cannot record it.
    void note_position(Epoch epoch, bool has_stopped) {
      if (history_end_) return;
      task_->last[input_] = epoch;
      Position& known = ends_.positions_[epoch.value][input_];
      if (self_ >= known.pacer) known = {self_, offset_, has_stopped || (self_ == known.pacer && known.has_stopped)};
    }

    FailingEnds& ends_;
    const size_t input_;
    const TableLog& log_;
    const Incarnation self_;
    io::Clock& clock_;
    const std::shared_ptr<TaskMemory> task_;
    const std::string name_ = absl::StrCat("log ", input_);
    size_t offset_ = 0;
    std::optional<size_t> history_end_;  // It is set in the source of a backfill.
  };

  std::set<int64_t> keys_with_odd_counts(size_t lines) const {
    std::set<int64_t> keys;
    for (const TableLine& line : std::span(logs_[0].lines).first(lines))
      if (keys.erase(line.k) == 0) keys.insert(line.k);
    return keys;
  }

  // Returns nothing if one of the lines fails.
  std::optional<ViewRows> wanted_rows(size_t view, size_t lines, bool is_guarded) const {
    const size_t input = inputs_of_views_.at(view);
    const auto row = [](int64_t k, int64_t n, const std::string& q) {
      return absl::StrFormat(R"({"k":%d,"n":%d,"q":%s})", k, n, q);
    };
    ViewRows rows;
    std::map<int64_t, std::pair<int64_t, int64_t>> totals;
    for (const TableLine& line : std::span(logs_[input].lines).first(lines)) {
      if (line.divisor == 0 && !is_guarded) return std::nullopt;
      ++totals[line.k].first;
      totals[line.k].second += line.v * line.divisor;
      ++rows[row(line.k, line.v, line.divisor == 0 ? "null" : absl::StrCat(line.v))];
    }
    if (view == input && !has_totals_[input]) return rows;
    rows.clear();
    for (const auto& [k, total] : totals) ++rows[row(k, total.first, absl::StrCat(total.second))];
    return rows;
  }

  void compare(uint64_t epoch, const std::map<size_t, ViewRows>& views) {
    for (size_t number = 0; number < inputs_of_views_.size(); ++number) {
      const size_t input = inputs_of_views_[number];
      const TableLog& log = logs_[input];
      const size_t lines = log.lines_before(positions_[epoch][input].offset);
      const std::optional<ViewRows> wanted = wanted_rows(number, lines, epoch > guarded_after_);
      const std::string view = absl::StrCat("view ", number, " in epoch ", epoch, ", after ", lines, " lines, ");
      if (!views.contains(number)) {
        // If an update also begins a backfill, a view that it rebuilds waits until its log is filled again (I4).
        const bool is_rebuilt = inputs_of_views_.size() == 3 && number == input && has_totals_[input] &&
                                epoch > guarded_after_ && shown_epochs_[number] <= guarded_after_;
        if (shown_[number] && wanted && !is_rebuilt)
          verdict_.breach(Invariant::kViewsAdvance, view + "has lost its result");
        continue;
      }
      if (lines < log.lines.size() && log.lines[lines].arrival_ns == 0)
        return verdict_.breach(Invariant::kViewsFilled, view + "is shown");
      if ((shown_[number] = views.at(number)) != wanted)
        return verdict_.breach(Invariant::kRecomputed, view + (wanted ? "has other rows" : "reports no error"));
      shown_epochs_[number] = epoch;
      ++compared_epochs_;
    }
  }

  io::SimRandom random_;
  const std::array<TableLog, 2> logs_;
  const std::array<bool, 2> has_totals_;  // Otherwise the view has a row for each line.
  Verdict& verdict_;
  SimSinks sinks_;
  ViewReaders views_;
  std::optional<AlertReceiver> alert_;
  std::map<uint64_t, std::array<Position, 2>> positions_;  // By epoch.
  std::vector<size_t> inputs_of_views_ = {0, 1};
  std::array<std::optional<ViewRows>, 3> shown_;
  std::array<uint64_t, 3> shown_epochs_ = {};
  uint64_t failures_left_ = 2, guarded_after_ = UINT64_MAX, compared_epochs_ = 0;
};

StatusOr<NextLayout> plan_failing_tables(const FailingEnds& ends, const std::string& text, const Graph& settings,
                                         io::SimRandom* random) {
  RS_ASSIGN_OR_RETURN(job, parse_job(text));
  std::vector<ResolvedInput> inputs;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const std::string path = absl::StrCat("/in/", input),
                      first = ends.text_of(input).substr(0, ends.text_of(input).find('\n') + 1);
    const auto sample = [&](size_t) { return TableSample{path, first}; };
    RS_ASSIGN_OR_RETURN(table, recognize_table({.source = job.source_of(input)}, 1, sample));
    job.source_of(input).table = std::move(table);
    inputs.push_back({.files = {{path, {.type = io::FileStat::Type::kRegular, .size = 1 << 20}}}});
  }
  PlanOptions options{.cores = static_cast<uint32_t>(random->between(1, 5)), .state = true};
  options.has_circuit = random->below(4) > 0;
  fix_parallelism(nullptr, options.cores, &job);
  RS_ASSIGN_OR_RETURN(planned, plan_job(job, inputs, options));
  Graph& graph = planned.segments[0];
  graph.source = graph.joined.at(0).source = {.endless = true};
  for (TaskSpec& task : graph.tasks) {  // The host must not take the alert's sink for a stream of its cluster.
    if (!task.sink || is_view_sink(task)) continue;
    task.sink->connector = "hydfs";
    task.sink->path = kAlertOutput;
  }
  graph.result_inputs.clear();  // Both logs may have stopped at the same time.
  graph.policy = settings.policy;
  graph.credit_bytes = settings.credit_bytes;
  return NextLayout{std::move(graph), identity_of(job, "/")};
}
}  // namespace

Job make_job_with_failing_tables(const Workload& workload, io::SimWorld* world, Verdict* verdict) {
  const auto random = std::make_shared<io::SimRandom>(world->seed, "failing plan");
  const auto ends = std::make_shared<FailingEnds>(workload.knob("alerts").low > 0, world, verdict);
  Graph settings;
  settings.credit_bytes = workload.knob("credit_bytes").draw(random.get());
  SourcePolicy& policy = settings.policy;
  policy.epoch_bytes = policy.live_epoch_bytes = policy.first_epoch_bytes =
      workload.knob("epoch_bytes").draw(random.get());
  policy.live_min_ns = static_cast<int64_t>(random->between(10'000, 2'000'000));
  policy.epoch_ns = policy.live_max_ns = 4 * policy.live_min_ns;
  StatusOr<NextLayout> first = plan_failing_tables(*ends, ends->job_text(false, false, 0), settings, random.get());
  if (!first.ok()) verdict->breach(Invariant::kReason, first.status().ToString());
  RS_CHECK(first.ok(), "the planner accepts the job");
  Job job;
  job.graph = std::move(first->graph);
  job.identity = std::move(first->identity);
  job.mortal = running_tasks(job.graph);
  job.changes = ends;
  const auto is_guarded = std::make_shared<bool>();
  const bool backfills = workload.knob("backfills").low > 0;
  job.plan_again = [=, layout = uint32_t{0}](const ComparedJob& before) mutable -> StatusOr<NextLayout> {
    const bool guards = *is_guarded || random->below(3) > 0;
    RS_ASSIGN_OR_RETURN(
        next, plan_failing_tables(*ends, ends->job_text(guards, backfills, layout + 1), settings, random.get()));
    Graph former = before.graph;  // The planner must take the first input for a log, and the host must not.
    if (backfills) former.source.connector = next.graph.source.connector = "tail";
    RS_ASSIGN_OR_RETURN(change,
                        continue_job({before.identity, former}, next.identity, {.layout = layout++}, &next.graph));
    next.graph.source.connector = before.graph.source.connector;
    next.graph.policy.tick_ns = 0;  // The alert's backlog asks for ticks, but this job ends with its input.
    next.origins = std::move(change.groups);
    next.filled = std::move(change.filled);
    next.begins = [=](Epoch last) {
      if ((*is_guarded = guards)) ends->guard_after(last);
      if (backfills) ends->add_late_view(last);
    };
    return std::move(next);
  };
  return job;
}
}  // namespace rs::sim
