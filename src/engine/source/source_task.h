// A source: works on the splits that the pacer deals, applies its chain to them, and records which splits an epoch
// has before it ends it (E1). The first source of a job owns the pacer.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>

#include "engine/log/task_log.h"
#include "engine/source/input_health.h"
#include "engine/source/live_input.h"
#include "engine/source/pacer.h"
#include "engine/source/source.h"
#include "engine/source/source_lanes.h"
#include "engine/source/source_reports.h"
#include "engine/task/task.h"
#include "engine/time/reader_skew.h"
#include "engine/time/source_time.h"

namespace rs {
class SourceTask : public Task, ChunkSink {
 public:
  SourceTask(const Graph& graph, TaskId id, Incarnation self, const TaskWorld& world, std::function<void()> woken);
  Chain* chain(size_t number) override { return lanes_.pipeline(0).chain(number); }
  // The last epoch that all receivers have acknowledged. While the counters of a task to which the pacer deals have
  // more or less than its ended epochs, it is the one before: a rescale may remove the task, and keeps its last counts.
  Epoch reported_epoch() const;

 private:
  struct Dealt {
    Epoch epoch;
    Split split;
  };
  struct Draft {              // an epoch that this task has not ended
    std::vector<Split> done;  // worked off, in order
    uint64_t tuples = 0, bytes = 0;
    uint64_t made_bytes = 0;  // Counted only for a partitioned source.
    std::optional<PacerClose> close;
    uint64_t name_bytes = 0;  // Of the partitions of its splits, if they are carried.
    // The key filters of an input are chosen with its first split, and stay the same for the rest of the epoch.
    std::vector<OutputFilter> filters;
    std::set<size_t> begun_inputs;
    std::map<size_t, uint64_t> input_tuples;  // They are counted only if the job isolates failures.
    std::map<size_t, uint64_t> new_tuples;    // The same, without those that a backfill reads again.
  };
  struct LoggedCount {
    uint64_t position = 0;
    uint64_t needs_from = 0;  // The log is kept from here: this count, or the next epoch's record if earlier.
  };
  struct Peer {  // another source, as the pacer knows it
    TaskId task;
    Incarnation incarnation;
    ConnectionId connection = 0, newest = 0;  // 0: broken; numbers of dials rise
    Epoch recorded, told;                     // recorded: durably; told: closed epochs it was told of
    uint64_t outstanding = 0;                 // dealt, not yet worked off
    std::optional<PacerIntake> intake = {};   // The last one that was sent on this connection.
  };
  struct Closing {  // An epoch that the pacer has closed, but not yet recorded.
    SourceRecord record;
    uint64_t done_inputs = 0;
  };
  Status recover(LogContents&& contents) override;
  StatusOr<io::Wake> work() override;
  bool finished() const override { return outbox_.drained() && uncounted_.empty() && !source_->is_acknowledging(); }
  void control(const Message& message) override;
  void inbox_chunk(size_t, Chunk) override {}
  void inbox_discard() override {}
  void outbox_base(Epoch base) override;
  void outbox_acknowledged(Epoch epoch) override;
  void made(size_t out, Chunk chunk) override;
  void quarantined() override { counters_.quarantined_rows.add(1); }

  static void wake_by(io::Wake* wake, int64_t at_ns);  // Moves the wake-up to that time, unless it is earlier.

  // Pacer's side.
  Status pace(io::Wake* wake);
  void report_caught_up(const SourceRecord& record);
  void note_fill(Epoch open);
  void observe_outage(Epoch open);
  bool needs_epoch(Epoch open) const { return open == filled_in_ || open == input_filled_in_; }  // To say so.
  void report_symptoms(IntakeLimit limit, int64_t now_ns);
  Status take_lines(int64_t now_ns, io::Wake* wake);
  Status take_split(const Offer& offer, int64_t now_ns);
  StatusOr<bool> take_resent(io::Wake* wake);
  void count_resent(std::string_view lines);
  Status deal(int64_t now_ns);
  Demand new_demand() const;
  void hand_out(size_t reader, const Dealt& dealt);
  void close_if_due(int64_t now_ns, bool live, io::Wake* wake);
  void close_epoch();
  bool record_closed_epoch();
  bool dealt_at_hand();
  bool recorded_at_hand(Epoch epoch);
  std::vector<Split> fetched_runs(const std::vector<Split>& splits) const;
  bool nothing_open() const;  // every epoch is ended and acknowledged: a drained job may leave
  void tell_peers();
  void pacer_message(const Message& message);
  Peer* peer_of(TaskId task);
  size_t choose_reader(size_t asking, uint32_t file) const;
  void tick(int64_t now_ns, io::Wake* wake);
  int64_t time_to_deadline(int64_t horizon_ns);
  int64_t pause_after(const SourceRecord& record);

  // With a partitioned source (E20).
  Status read_partitions(io::Wake* wake);
  Epoch reading_epoch() const;
  bool may_read(int64_t now_ns) const;
  bool is_full(Epoch epoch) const;
  void report_intake();
  void pace_partitions(io::Wake* wake);
  void take_intake(const PacerIntake& intake);

  // In a job that isolates failures (I3, I4). These are defined in source_stops.cc.
  Status take_input(io::Wake* wake);
  // Returns the error with its place. `text` is empty unless the source has offered the lines.
  Status bad_split(const Dealt& dealt, std::string_view text, const Fault& fault, const Status& why);
  bool is_ready_to_stop_input() const;
  Status stop_input(const InputHealth::Failure& failure);
  Status discard_open_splits(uint64_t inputs);
  void observe_inputs(Epoch open);
  void report_lack(Epoch epoch);

  // Key filters (E3). These are defined in source_filters.cc.
  bool awaits_filter(const Dealt& dealt) const;
  std::span<const OutputFilter> choose_filters(Epoch epoch, const Split& split);
  bool logs_filters() const { return world_.key_filters != nullptr && log_->keeps_records(); }
  std::vector<OutputFilter> filters_to_record(Epoch epoch);
  Epoch oldest_with_needed_keys(Epoch acknowledged) const;

  // Every source's side.
  void dial_pacer();
  void lose_pacer();
  bool has_ended() const;
  Epoch recorded_for_pacer() const;
  void source_message(const Message& message);
  Status work_split();
  Status process(Epoch epoch, const Split& split, const Offer& offer = {});
  void count_processed(const Dealt& dealt, uint64_t tuples);
  // `text` holds the lines that a sequential source offered; if it is empty, the split is read. `tuples` counts them.
  Status make(SourcePipeline* pipeline, const Dealt& dealt, const SetClocks& clocks,
              std::span<const OutputFilter> filters, std::string_view text, Counter* tuples);
  void begin_split(SourcePipeline* pipeline, const Dealt& dealt, const SetClocks& clocks,
                   std::span<const OutputFilter> filters);
  // These are defined in source_pairs.cc.
  bool has_plain_text(const Split& split);
  Status take_pair(const Split& first, const Offer& offer, int64_t now_ns);
  Status process_pair(std::span<const Split, 2> splits, std::span<const Offer, 2> offers);
  void warn_if_binary(const Split& split, std::string_view beginning);
  void report_time();
  void write_record(SourceRecord record, uint64_t done_inputs);
  void close_outbox(const SourceRecord& record);
  void enter(Epoch epoch);
  uint64_t combiner_budget() const;
  bool exceeds_memory(uint64_t made_bytes) const;
  Status finish_epochs();
  void settle();
  Status make_again(Epoch epoch);
  void restore_counts(const TaskHistory& history);
  bool count_again();
  void log_count();
  void count_earlier(uint64_t tuples, uint64_t bytes);
  void count_earlier_of_input(size_t input, uint64_t tuples);
  bool is_pacer() const { return graph_.sources[0] == id_; }
  void acknowledge_source(Epoch epoch);
  Epoch oldest_needed() const;
  void report_drained();
  void trim();

  bool has_warned_of_binary_ = false;
  Schedule schedule_;
  struct {
    double bytes = 0, ns = 0;  // Moving sums over the last few epochs.
    int64_t last_ns = 0;
  } recent_input_;
  int64_t looked_ahead_ns_ = 0;        // When the idle pacer last searched for its next deadline.
  std::optional<InputHealth> health_;  // It is set if the job isolates failures.
  const std::unique_ptr<Source> source_;
  const SourceTraits traits_;
  SourceLanes lanes_;
  std::string first_text_;         // The lines of the first of two splits that are processed together.
  int64_t split_span_micros_ = 0;  // By how much the last such split has advanced its watermark.
  SourceTime time_;
  std::optional<Pacer> pacer_;
  std::optional<Closing> closing_;
  ReaderSkew skew_;
  std::optional<LiveInput> live_;
  std::vector<Peer> peers_;  // of the pacer; index 0 is itself
  bool drain_ = false, drained_ = false;
  // The epoch in which the first copy of the input ends (V3). It is zero if this task has no say in that.
  std::optional<Epoch> filled_in_;
  // T9: for each epoch that the outbox has not closed, a bit for each input that was current during it; and for each
  // input, the time of the last closed epoch with that bit.
  const bool reports_caught_up_ = reports_caught_up(graph_);
  std::map<Epoch, uint64_t> current_inputs_;
  std::vector<int64_t> caught_up_micros_ = std::vector<int64_t>(graph_.inputs());
  size_t next_reader_ = 0;  // While the job keeps up with its input, the source tasks get splits in turn.

  std::vector<InputHealth::Failure> failures_;  // No input is taken until their inputs have been stopped.
  std::map<Epoch, uint64_t> lacking_inputs_;    // For each epoch of this incarnation that the outbox has not closed.
  Epoch input_filled_in_;  // The last epoch in which the lack of input changed after the job's fill.
  // Without health_: a server is away; the input has not been read to its end since; and the epoch in which it was.
  bool has_outage_ = false, is_interrupted_ = false;
  Epoch resumed_in_;
  bool ends_for_good_ = false;

  // With a partitioned source.
  SourceReports reports_;  // In the pacer.
  SourceReport reported_;
  PacerIntake intake_;
  uint64_t next_split_ = 0;  // The pacer's splits are numbered by pacer_.
  bool partitions_ended_ = false;

  std::deque<Dealt> queue_;
  std::map<Epoch, Draft> drafts_;
  Epoch working_;                // the epoch that the combiner holds
  SourceRecords recorded_;       // not yet acknowledged by all
  Epoch last_recorded_, ended_;  // recorded durably; END sent or to be sent
  Epoch told_source_;            // The connector knows that all splits up to here are acknowledged.
  std::optional<std::pair<Epoch, uint64_t>> recording_;  // record on its way to the disk
  uint64_t tuples_ended_ = 0, bytes_ended_ = 0;          // of all epochs up to ended_, for people
  std::vector<uint64_t> input_tuples_ended_ = std::vector<uint64_t>(graph_.inputs());  // The same, with health_.
  uint64_t resent_tuples_ = 0, resent_bytes_ = 0;      // that skip_recorded() consumed in this life
  std::deque<LoggedCount> counted_ = {LoggedCount{}};  // the last durable one, then the newer ones
  std::optional<int64_t> count_due_ns_;                // Set while the count of an ended epoch is not logged.
  std::deque<Split> uncounted_;                        // recorded input whose count was lost in a crash
  ConnectionId pacer_connection_ = 0;
  uint64_t dials_ = 0;
  Incarnation pacer_incarnation_;
};
}  // namespace rs
