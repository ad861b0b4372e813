#include "sim/changes/changing_ends.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/time.h"
#include "connectors/joined_source.h"
#include "engine/task/task.h"
#include "sim/compare.h"

namespace rs::sim {
namespace {
class DeadSink final : public Sink {
 public:
  void write(Bytes) override {}
  void drop() override {}
  void append(std::string, Bytes) override {}
  uint64_t committed() override { return 0; }
  Status status() override { return make_error(ErrorId::kIo, "the output is broken"); }
};

constexpr uint64_t kMostDeadOpens = 4;

struct WeightedLine {
  ModelRow row;
  int64_t weight = 0;
};

// Reads {"k":1,"v":null,"t":2,"weight":-1}, or the same without a weight. Returns nothing for any other text.
std::optional<WeightedLine> parse_weighted_line(std::string_view line, bool has_weight) {
  const std::vector<std::string> words =
      absl::StrSplit(std::string(line), absl::ByAnyChar("{}\":,"), absl::SkipEmpty());
  constexpr std::string_view kNames[] = {"k", "v", "t", "weight"};
  if (words.size() != (has_weight ? 8 : 6)) return std::nullopt;
  std::array<ModelCell, 4> cells = {};
  for (size_t i = 0; i < words.size() / 2; ++i) {
    if (words[2 * i] != kNames[i]) return std::nullopt;
    const bool is_null = i < 2 && words[2 * i + 1] == "null";
    if (!is_null && !absl::SimpleAtoi(words[2 * i + 1], &cells[i].emplace())) return std::nullopt;
  }
  return WeightedLine{{cells[0], cells[1], cells[2].value_or(0)}, cells[3].value_or(0)};
}

std::string shown_row(const ModelRow& row) {
  const auto text = [](const ModelCell& cell) { return cell ? absl::StrCat(*cell) : "null"; };
  return absl::StrCat("(", text(row.k), ", ", text(row.v), ", ", row.t, ")");
}
}  // namespace

// One input of the job. The inputs of a task share their place in the log, as the tables of one database do.
class ChangingEnds::LogSource final : public Source {
 public:
  struct Cursor {
    size_t offered = 0, recorded = 0;  // In pieces. The latter are those of the closed epochs.
    Epoch last;
  };
  LogSource(ChangingEnds* ends, const SourceContext& context, std::shared_ptr<Cursor> cursor)
      : ends_(*ends),
        pieces_(ends->log_.pieces),
        input_(context.input),
        self_(context.incarnation),
        is_sequential_(ends->is_sequential_ || context.sequential),
        clock_(*context.clock),
        cursor_(std::move(cursor)) {}

  SourceTraits traits() const override { return {.sequential = is_sequential_}; }

  Status restore(std::span<const LoggedSource> records) override {
    for (const auto& [record, place] : records) {
      RS_CHECK(absl::SimpleAtoi(record.position, &cursor_->offered), "a position is a number of pieces");
      *cursor_ = {cursor_->offered, cursor_->offered, record.epoch};
      ends_.end_epoch(record.epoch, {self_, cursor_->offered});
    }
    return Ok();
  }

  StatusOr<int64_t> discover() override { return is_caught_up() ? next()->arrival_ns : kNever; }
  bool is_caught_up() const override { return next() != nullptr && next()->arrival_ns > clock_.now_ns(); }
  bool is_within_batch() const override {
    return next() != nullptr && next()->continues_batch && next()->input == input_;
  }

  StatusOr<Offer> poll(const Demand&) override {
    const ChangePiece* const piece = next();
    if (piece == nullptr) return Offer{.kind = Offer::Kind::kEnd};
    if (piece->input != input_ || is_caught_up() || (piece->begins_epoch && cursor_->recorded < cursor_->offered))
      return Offer{.kind = is_sequential_ ? Offer::Kind::kRetry : Offer::Kind::kWait};
    ++cursor_->offered;
    Offer offer{.kind = Offer::Kind::kSplit, .begin = piece->begin, .end = piece->end};
    if (is_sequential_) offer.lines = text(piece->begin, piece->end);
    return offer;
  }

  // The engine asks each input once for each epoch.
  std::string position() override {
    if (input_ == 0) {
      *cursor_ = {cursor_->offered, cursor_->offered, cursor_->last.next()};
      ends_.end_epoch(cursor_->last, {self_, cursor_->offered});
    }
    return absl::StrFormat("%08d", cursor_->offered);
  }

  void partitions(const std::function<void(const PartitionInfo&)>& each) override { each({.name = name_}); }
  Status read(const Split& split, Purpose, const Lines& lines) override {
    return lines(split.begin, text(split.begin, split.end));
  }
  const std::string& name(uint32_t) override { return name_; }

 private:
  const ChangePiece* next() const { return cursor_->offered < pieces_.size() ? &pieces_[cursor_->offered] : nullptr; }
  std::string_view text(uint64_t begin, uint64_t end) const {
    return std::string_view(ends_.log_.texts.at(input_)).substr(begin, end - begin);
  }

  ChangingEnds& ends_;
  const std::vector<ChangePiece>& pieces_;
  const size_t input_;
  const Incarnation self_;
  const bool is_sequential_;
  io::Clock& clock_;
  const std::shared_ptr<Cursor> cursor_;
  const std::string name_ = absl::StrCat("table ", input_);
};

ChangingEnds::ChangingEnds(ChangingQuery query, ChangeLog log, bool is_sequential, io::SimWorld* world,
                           Verdict* verdict)
    : query_(std::move(query)),
      log_(std::move(log)),
      is_sequential_(is_sequential),
      verdict_(*verdict),
      random_(world->seed, "dead sinks"),
      sinks_(world, kMillisecond),
      tables_(query_.sinks.size()) {
  sinks_.on_append = [this](const std::string& output, const std::string& token, std::string_view lines) {
    commit(static_cast<size_t>(output.back() - '0'), decode_token(token).value().inbox.last, lines);
  };
  if (query_.sinks[0].is_view)
    views_.emplace(world->seed, std::bind_front(&ChangingEnds::compare_views, this), verdict);
}

const ChangingQuery& ChangingEnds::query_in(Epoch epoch) const {
  const auto later = updates_.lower_bound(std::max(epoch, Epoch(1)));
  return later == updates_.begin() ? query_ : std::prev(later)->second;
}

bool ChangingEnds::fails_in_the_end(const ChangingQuery& query) const {
  return query.has_error(query.sinks.size() - 1, log_.tables_after(log_.pieces.size()));
}

void ChangingEnds::compare_views(uint64_t epoch, const std::map<size_t, ViewRows>& views) {
  const size_t pieces = epoch == 0 ? 0 : epochs_.at(Epoch(epoch)).pieces;
  if (pieces < log_.pieces.size() && log_.pieces[pieces].arrival_ns <= started_ns_.value_or(kNever))
    return verdict_.breach(Invariant::kViewsFilled,
                           absl::StrCat("epoch ", epoch, " is shown after ", pieces, " pieces"));
  // I2: a deletion of a missing row fails the job, or else every view, since each depends on the step that notices it.
  const bool is_unsound = pieces > log_.sound_pieces;
  has_failed_views_ = is_unsound;
  for (size_t sink = 0; sink < tables_.size(); ++sink)
    if (views.contains(sink) == (is_unsound || query_in(Epoch(epoch)).has_error(sink, log_.tables_after(pieces))))
      return verdict_.breach(Invariant::kRecomputed,
                             absl::StrCat("view ", sink, " is wrong about an error in epoch ", epoch));
  for (const auto& [sink, rows] : views) {
    Table& table = tables_.at(sink) = {.compared = Epoch(epoch)};
    for (const auto& [line, count] : rows) {
      const std::optional<WeightedLine> read = parse_weighted_line(line, false);
      if (!read) return breach(sink, "the view has the row " + shown(line));
      table.rows[read->row] += count;
    }
    compare(sink, pieces, !query_.closes_windows());
    ++compared_epochs_;
  }
}

std::unique_ptr<Source> ChangingEnds::open_source(const SourceContext& context) {
  has_backlogs_ = context.graph.backlog_bytes > 0;
  if (!started_ns_) started_ns_ = context.clock->now_ns();
  const auto open = [this, cursor = std::make_shared<LogSource::Cursor>()](const SourceContext& input) {
    return std::unique_ptr<Source>(std::make_unique<LogSource>(this, input, cursor));
  };
  return context.graph.inputs() > 1 ? std::make_unique<JoinedSource>(context, open) : open(context);
}

std::unique_ptr<Task> ChangingEnds::make_local_sink(TaskId, Incarnation, const TaskWorld&, std::function<void()>) {
  RS_CHECK(false, "all sinks of the job keep tokens");
  return nullptr;
}

// A sink keeps its token when a rescale gives its task another id. One with a backlog may find its output broken.
std::unique_ptr<Sink> ChangingEnds::open(TaskId, Incarnation writer, const std::string& output, std::string* last_token,
                                         std::function<void()> woken) {
  if (has_backlogs_ && dead_opens_ < kMostDeadOpens && random_.coin()) {
    ++dead_opens_;
    return std::make_unique<DeadSink>();
  }
  return sinks_.open(TaskId(0), writer, output, last_token, std::move(woken));
}

// A pacer that has been replaced may still close an epoch, but cannot record it.
void ChangingEnds::end_epoch(Epoch epoch, EpochEnd end) {
  EpochEnd& known = epochs_[epoch];
  if (end.pacer >= known.pacer) known = end;
}

void ChangingEnds::breach(size_t sink, const std::string& what) {
  verdict_.breach(Invariant::kRecomputed,
                  absl::StrCat("sink ", sink, ", epoch ", tables_[sink].compared.value, ": ", what));
}

void ChangingEnds::commit(size_t sink, Epoch epoch, std::string_view lines) {
  if (epoch <= tables_.at(sink).compared) return breach(sink, absl::StrCat("epoch ", epoch.value, " comes again"));
  compare_through(sink, Epoch(epoch.value - 1));
  if (!lines.empty() && query_in(epoch).has_error(sink, log_.tables_after(epochs_.at(epoch).pieces)))
    return breach(sink, "the next epoch has an error, and yet the lines " + shown(std::string(lines)));
  query_.sinks[sink].has_signs ? apply_signs(sink, lines) : apply_weights(sink, lines);
  compare_through(sink, epoch);
}

void ChangingEnds::apply_weights(size_t sink, std::string_view lines) {
  Weights& rows = tables_[sink].rows;
  for (const std::string& line : lines_of(std::string(lines))) {
    const std::optional<WeightedLine> change = parse_weighted_line(line, true);
    if (!change || change->weight == 0) return breach(sink, "the next epoch has the line " + shown(line));
    rows[change->row] += change->weight;
    if (rows[change->row] == 0) rows.erase(change->row);
  }
}

void ChangingEnds::apply_signs(size_t sink, std::string_view lines) {
  Weights& rows = tables_[sink].rows;
  // Of the changes that a gate has held, it releases the last one for each key, which may delete a row that it held
  // too.
  const Epoch last = tables_[sink].compared;
  const bool was_held =
      (last.value > 0 && query_in(last).has_error(sink, log_.tables_after(epochs_.at(last).pieces))) ||
      updates_.contains(last);
  std::set<ModelCell> keys;
  for (const std::string& line : lines_of(std::string(lines))) {
    const bool has_sign = line.starts_with('+') || line.starts_with('-');
    const std::optional<WeightedLine> change =
        parse_weighted_line(std::string_view(line).substr(has_sign ? 1 : 0), false);
    if (!change) return breach(sink, "the next epoch has the line " + shown(line));
    if (!keys.insert(change->row.k).second)
      return verdict_.breach(Invariant::kOneChange, absl::StrCat("sink ", sink, " gets ", shown(std::string(lines))));
    if (line[0] == '-' && !was_held && !rows.contains(change->row))
      return breach(sink, "the next epoch deletes " + shown(line));
    std::erase_if(rows, [&](const auto& entry) { return entry.first.k == change->row.k; });
    if (line[0] != '-') rows[change->row] = 1;
  }
}

void ChangingEnds::compare_through(size_t sink, Epoch last) {
  for (Epoch& epoch = tables_[sink].compared; epoch < last && !verdict_.first();) {
    epoch = epoch.next();
    RS_CHECK(epochs_.contains(epoch), "the pacer has closed each epoch that reaches a sink");
    compare(sink, epochs_.at(epoch).pieces, !query_.closes_windows());
    ++compared_epochs_;
  }
}

// Unless `is_whole`, the sink may lack rows, because their windows are still open.
void ChangingEnds::compare(size_t sink, size_t pieces, bool is_whole) {
  if (pieces > log_.sound_pieces) return breach(sink, "the job has continued after deleting a row that does not exist");
  const ChangingQuery& query = query_in(tables_[sink].compared);
  if (query.has_error(sink, log_.tables_after(pieces))) return;
  std::map<ModelRow, std::pair<int64_t, int64_t>> counts;
  for (const auto& [row, weight] : tables_[sink].rows) counts[row].first = weight;
  for (const ModelRow& row : query.result(sink, log_.tables_after(pieces))) ++counts[row].second;
  for (const auto& [row, count] : counts) {
    if (count.first == count.second || (count.first == 0 && !is_whole)) continue;
    return breach(sink, absl::StrCat("after ", pieces, " pieces, ", shown_row(row), " has the weight ", count.first,
                                     " instead of ", count.second));
  }
}

// Epochs that a dead pacer closed beyond the final one never took place.
void ChangingEnds::finished() {
  RS_CHECK(!epochs_.empty(), "a job ends with an epoch");
  const auto last = std::ranges::max_element(
      epochs_, {}, [](const auto& entry) { return std::pair(entry.second.pacer, entry.first); });
  if (views_) views_->finish();
  if (has_failed_views_) return;
  for (size_t sink = 0; sink < tables_.size(); ++sink) {
    if (!views_) compare_through(sink, last->first);
    compare(sink, log_.pieces.size(), true);
  }
}
}  // namespace rs::sim
