#include "operators/ends/views/views.h"

#include <algorithm>
#include <charconv>
#include <numeric>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/errors/kept_errors.h"
#include "engine/errors/row_errors.h"
#include "engine/spill/scratch.h"
#include "engine/task/stateful_operator.h"
#include "format/text/scan.h"
#include "io/memory_sorted_file.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/passive_state.h"
#include "operators/weighted/net_changes.h"
#include "views/writer.h"

namespace rs {
namespace {
struct KeptViews {
  static constexpr StoredForm kForm = {.name = "views"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .one_task = "the task of the views", .awaits_input = true};
  std::vector<views::Definition> views;
  bool fills_from_views = false;  // These two are those of ViewFill.
  std::vector<ViewFill::Copy> copies = {};
};
template <class Fields>
void fields_of(KeptViews& kept, Fields& f) {
  f(kept.views);
  f.tail(kept, &KeptViews::fills_from_views, &KeptViews::copies);
}

// The first byte of the body of an entry. All entries have the empty key.
enum EntryKind : char {
  kUpdateEntry = 'U',
  kErrorsEntry = 'E',  // The id of a view, an epoch, and all errors of the view after it.
  kChangeEntry = 'C',  // A fill begins. The byte after it is a ViewSwap.
  kShownEntry = 'F',   // An epoch, whether any view is unfilled, and the ids of the others (I4).
  kSwapEntry = 'S',    // The epoch of the swap, and replacements_of() the views at that time.
};

std::string entry_of(EntryKind kind, std::string_view head, std::string_view rest = {}) {
  std::string entry(1, '\0');
  put_varint(&entry, 1 + head.size() + rest.size());
  entry.append(1, kind).append(head).append(rest);
  return entry;
}

std::string entry_of_update(const views::Update& update) {
  views::Update head = update;
  head.lines = {};
  std::string body;
  views::put_update(head, &body);
  return entry_of(kUpdateEntry, body, update.lines);
}

std::string entry_of_numbers(EntryKind kind, uint64_t first, uint64_t second, std::string_view rest = {}) {
  std::string head;
  put_fixed(&head, first);
  put_fixed(&head, second);
  return entry_of(kind, head, rest);
}

uint64_t replacements_of(const std::vector<views::Definition>& views) {
  uint64_t sum = 0;
  for (const views::Definition& view : views) sum += view.replaces != 0 ? view.id ^ view.replaces : 0;
  return sum;
}

std::string entry_of_shown(uint64_t epoch, bool has_unfilled, const std::set<uint64_t>& ids) {
  std::string bytes;
  for (const uint64_t id : ids) put_fixed(&bytes, id);
  return entry_of_numbers(kShownEntry, epoch, has_unfilled ? 1 : 0, bytes);
}

std::string with_advice(const ErrorReport& error) {
  for (const auto& [name, text] : error.details)
    if (name == "next") return absl::StrCat(error.message, "; ", text.substr(0, text.find('\n')));
  return error.message;
}

// The rows of views, followed by the other entries of a snapshot.
class ViewsCopy final : public aggregate::SteppedState {
 public:
  ViewsCopy(views::Writer* writer, const std::optional<std::vector<uint64_t>>& ids, std::vector<std::string> entries)
      : rows_(writer, ids), entries_(std::move(entries)) {}

  Status fold(std::string_view /*payload*/) override { return absl::InternalError("a copy is only read"); }
  size_t keys() const override { return 0; }
  size_t bytes() const override { return 0; }

 private:
  StatusOr<bool> visit_step(const Groups& sink) const override {
    RS_ASSIGN_OR_RETURN(
        is_done, rows_.step([&sink](const views::Update& update) { sink(KeyGroup(0), entry_of_update(update)); }));
    for (size_t i = 0; is_done && i < entries_.size(); ++i) sink(KeyGroup(0), entries_[i]);
    return is_done;
  }

  mutable views::Writer::Copy rows_;
  const std::vector<std::string> entries_;
};

class ViewsState final : public aggregate::PassiveState {
 public:
  ViewsState(const KeptViews& kept, const Scratch* scratch) : views_(kept.views), errors_(kept.views.size()) {
    StatusOr<std::unique_ptr<io::SortedFile>> file = io::MemorySortedFiles::create_private();
    if (scratch != nullptr && scratch->options().create_view_file) file = scratch->options().create_view_file();
    if (file.ok())
      writer_ = std::make_unique<views::Writer>(kept.views, *std::move(file));
    else
      failure_ = make_error(ErrorId::kViewFile,
                            absl::StrCat("could not create the file of the views: ", file.status().message()),
                            {{"next", "check the free space and the permissions there, and start the job again"}});
  }

  StatusOr<views::Writer*> writer() {
    if (!writer_) return failure_;
    return writer_.get();
  }
  const std::vector<RowErrors>& errors() const { return errors_; }  // For each view.
  const views::Header* header() const { return writer_ ? &writer_->header() : nullptr; }
  bool is_changing() const { return fills_ > 0; }
  bool awaits_input() const { return awaits_input_; }
  bool awaits_swap(size_t view) const { return awaits_input_ && !shown_.contains(views_[view].id); }  // See V6.

  // Returns the entry that shows further views after this epoch, or nothing. `lacking` has the places of those whose
  // inputs this incarnation has not filled. Unless an input is new or has never been filled, that does not matter,
  // because the views have got their rows from the states of the job.
  std::string entry_to_show(const std::set<uint32_t>& lacking, bool was_filled, uint64_t epoch) const {
    const bool has_all_rows = (was_filled && !has_new_input_ && !has_unfilled_) || broken(Variant::kLackOfInputIgnored);
    std::set<uint64_t> ids;
    for (uint32_t view = 0; view < views_.size(); ++view)
      if (has_all_rows || !lacking.contains(view) || shown_.contains(views_[view].id) ||
          (!has_new_input_ && shown_.contains(views_[view].replaces)))
        ids.insert(views_[view].id);
    const bool has_unfilled = ids.size() < views_.size();
    return ids == shown_ && has_unfilled == has_unfilled_ ? "" : entry_of_shown(epoch, has_unfilled, ids);
  }

  // Returns true when the swap is complete. If a fill has overtaken another, the replaced rows are not those that the
  // readers have.
  StatusOr<bool> swap_step(uint64_t epoch) {
    RS_ASSIGN_OR_RETURN(to, writer());
    RS_ASSIGN_OR_RETURN(is_done, to->swap_step());
    if (is_done && fills_ > 1) to->forget_changes(epoch);
    if (is_done) end_change();
    return is_done;
  }

  Status fold(std::string_view payload) override {
    RS_ASSIGN_OR_RETURN(to, writer());
    for (ByteReader in(payload); !in.done();) {
      in.string();
      const std::string_view body = in.string();
      if (body.empty()) return aggregate::malformed_payload();
      RS_RETURN_IF_ERROR(fold_entry(body[0], body.substr(1), to));
    }
    return Ok();
  }

  // Returns null if the file could not be created.
  std::unique_ptr<AggregateState> copy(const std::optional<std::vector<uint64_t>>& ids = {}) {
    std::vector<std::string> entries;
    for (size_t view = 0; view < views_.size(); ++view)
      if (!errors_[view].empty()) entries.push_back(view_errors_entry(views_[view], 0, errors_[view]));
    if (has_unfilled_ || !shown_.empty()) entries.push_back(entry_of_shown(0, has_unfilled_, shown_));
    const ViewSwap swap = awaits_input_    ? ViewSwap::kAfterInput
                          : has_new_input_ ? ViewSwap::kBeforeInput
                                           : ViewSwap::kAtOnce;
    entries.insert(entries.end(), static_cast<size_t>(fills_), view_change_entry(swap));
    return writer_ ? std::make_unique<ViewsCopy>(writer_.get(), ids, std::move(entries)) : nullptr;
  }

  StatusOr<bool> snapshot_step(const Groups& sink) override {
    RS_RETURN_IF_ERROR(writer().status());
    if (snapshot_ == nullptr) snapshot_ = copy();
    RS_ASSIGN_OR_RETURN(is_done, snapshot_->snapshot_step(sink));
    if (is_done) snapshot_.reset();
    return is_done;
  }

  // The result is that of folding the log with this state's views.
  void take_over(ViewsState* former, std::string description) {
    RS_CHECK(former->writer_ && !former->is_changing(), "the former state has been suspended");
    writer_ = std::move(former->writer_);
    writer_->redefine(views_, std::move(description));
    for (size_t view = 0; view < views_.size(); ++view)
      if (const auto old = std::ranges::find(former->views_, views_[view].id, &views::Definition::id);
          old != former->views_.end())
        errors_[view] = former->errors_[static_cast<size_t>(old - former->views_.begin())];
    shown_ = former->shown_;
    has_unfilled_ = former->has_unfilled_;
    writer_->set_unfilled(unfilled_views(), 0);
  }

  size_t keys() const override {
    if (!writer_) return 0;
    const std::vector<int64_t>& rows = writer_->header().rows;
    return static_cast<size_t>(std::accumulate(rows.begin(), rows.end(), int64_t{0}));
  }
  size_t bytes() const override { return 0; }

  void snapshot(const Groups&) const override { RS_CHECK(false, "the snapshot of views is taken in steps"); }

 private:
  void end_change() {
    fills_ = 0;
    awaits_input_ = has_new_input_ = false;
  }

  Status fold_entry(char kind, std::string_view body, views::Writer* writer) {
    if (kind == kUpdateEntry) {
      RS_ASSIGN_OR_RETURN(update, views::read_update(body));
      return writer->apply(update);
    }
    if (kind == kChangeEntry) {
      ++fills_;
      awaits_input_ |= body.starts_with(static_cast<char>(ViewSwap::kAfterInput));
      has_new_input_ |= !body.starts_with(static_cast<char>(ViewSwap::kAtOnce));
      writer->begin_replacing();
      return Ok();
    }
    ByteReader in(body);
    const auto first = in.fixed<uint64_t>(), second = in.fixed<uint64_t>();
    if (in.ok() && kind == kShownEntry) return fold_shown(first, second != 0, &in, writer);
    if (!in.ok() || (kind != kSwapEntry && kind != kErrorsEntry)) return aggregate::malformed_payload();
    return kind == kSwapEntry ? fold_swap(first, second, writer)
                              : fold_errors(first, second, in.raw(in.remaining()), writer);
  }

  Status fold_shown(uint64_t epoch, bool has_unfilled, ByteReader* ids, views::Writer* writer) {
    has_unfilled_ = has_unfilled;
    for (shown_.clear(); !ids->done();) shown_.insert(ids->fixed<uint64_t>());
    writer->set_unfilled(unfilled_views(), epoch);
    return ids->ok() ? Ok() : aggregate::malformed_payload();
  }

  std::vector<uint32_t> unfilled_views() const {
    std::vector<uint32_t> unfilled;
    for (uint32_t view = 0; has_unfilled_ && view < views_.size(); ++view)
      if (!shown_.contains(views_[view].id)) unfilled.push_back(view);
    return unfilled;
  }

  // The log of the previous layout may have the swap of other views, whose difference can no longer be computed.
  Status fold_swap(uint64_t epoch, uint64_t replacements, views::Writer* writer) {
    if (replacements != replacements_of(views_)) {
      writer->forget_changes(replacements != 0 ? epoch : 0);
      end_change();
    }
    while (is_changing()) RS_RETURN_IF_ERROR(swap_step(epoch).status());
    return Ok();
  }

  Status fold_errors(uint64_t id, uint64_t epoch, std::string_view bytes, views::Writer* writer) {
    RS_ASSIGN_OR_RETURN(errors, RowErrors::decode(bytes));
    for (size_t view = 0; view < views_.size(); ++view) {
      if (views_[view].id != id) continue;
      writer->set_error(view, errors.empty() ? "" : report_of(errors.first()).message, epoch);
      errors_[view] = errors;
    }
    return Ok();
  }

  const std::vector<views::Definition>& views_;
  std::unique_ptr<views::Writer> writer_;
  std::unique_ptr<AggregateState> snapshot_;  // While it is being written.
  Status failure_;
  std::vector<RowErrors> errors_;
  int fills_ = 0;  // Since the last swap.
  bool awaits_input_ = false, has_new_input_ = false;
  std::set<uint64_t> shown_;  // The ids of the views that have been filled.
  bool has_unfilled_ = false;
};

class ViewsOperator final : public StatefulOperator {
 public:
  ViewsOperator(const KeptViews& kept, const StatefulContext& context)
      : views_(kept.views),
        in_views_(context.in_views),
        job_id_(context.job_id),
        scratch_(context.scratch),
        state_(kept, context.scratch),
        net_(context.scratch) {}

  void chunk(size_t, Chunk chunk) override {
    (chunk.kind == PayloadKind::kErrors ? open_errors_ : open_).push_back(without_keys(std::move(chunk)));
  }
  void discard() override {
    open_.clear();
    open_errors_.clear();
  }
  void seal() override {
    closing_ = std::exchange(open_, {});
    std::ranges::move(std::exchange(open_errors_, {}), std::back_inserter(epoch_errors_));
    next_ = 0;
    changes_.clear();
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    is_durable_ = false;
    RS_ASSIGN_OR_RETURN(writer, state_.writer());
    RS_ASSIGN_OR_RETURN(is_done, is_swapping_ ? state_.swap_step(closed.epoch.value) : apply_step(closed, writer));
    if (!is_done) wake->kind = io::Wake::Kind::kAgain;
    if (is_done) is_swapping_ = false;
    if (is_done && !closed.partial && broken(Variant::kViewsShownEarly)) RS_RETURN_IF_ERROR(writer->show());
    return is_done;
  }

  // V6: until the swap, readers keep the file of the previous layout, or its views if this operator has that file.
  Status note_durable() override {
    changes_.clear();
    RS_ASSIGN_OR_RETURN(writer, state_.writer());
    is_durable_ = true;
    if (state_.is_changing()) return state_.awaits_input() && writer->has_former_views() ? writer->show() : Ok();
    writer->erase_step();  // A busy job has no time between its epochs.
    return writer->show();
  }

  Status between_epochs(io::Wake* wake) override {
    RS_ASSIGN_OR_RETURN(writer, state_.writer());
    if (!is_durable_ || state_.is_changing() || !writer->erase_step()) return Ok();
    wake->kind = io::Wake::Kind::kAgain;
    return writer->show();
  }

  ViewsState& views_state() { return state_; }
  std::unique_ptr<AggregateState> copy_state() override { return state_.copy(); }
  void record_results(std::string* to) override { recorded_ = to; }
  bool suspend() override { return state_.writer().ok() && !state_.is_changing() && (*state_.writer())->commit().ok(); }
  void take_over(StatefulOperator* former) override {
    state_.take_over(&dynamic_cast<ViewsOperator&>(*former).state_,
                     scratch_ != nullptr ? scratch_->options().script_description : "");
  }

  std::string row_error() const override {
    for (size_t view = 0; view < views_.size(); ++view)
      if (const Status error = state_.errors()[view].first(); !error.ok())
        return "the view " + views_[view].name + " has no result: " + with_advice(report_of(error));
    return "";
  }

  std::vector<ResultSymptoms> results() const override {
    const views::Header* const header = in_views_.empty() ? nullptr : state_.header();
    std::vector<ResultSymptoms> results;
    for (size_t view = 0; header != nullptr && view < views_.size(); ++view)
      results.push_back({header->error_of(view), header->has_filled(view) && !state_.awaits_swap(view)});
    return results;
  }

  std::vector<uint64_t> result_ids() const override {
    std::vector<uint64_t> ids;
    ids.reserve(views_.size());
    for (const views::Definition& view : views_) ids.push_back(view.id);
    return ids;
  }

  bool wants_another_part() const override { return wants_another_part_; }
  const std::vector<Chunk>& changes() const override { return changes_; }
  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return false; }

 private:
  static constexpr size_t kStepBytes = 4u << 20;

  StatusOr<bool> apply_step(const ClosedEpoch& closed, views::Writer* writer) {
    const views::Header& header = writer->header();
    // A job that continues a snapshot gives the numbers of epochs to other changes, so its readers must start over.
    const bool is_new_job = header.identity == 0 || header.job_id != job_id_;
    views::Update update{
        .identity = is_new_job ? std::max(header.identity + 1, static_cast<uint64_t>(closed.time_ns)) : header.identity,
        .job_id = job_id_,
        .epoch = closed.epoch.value,
        .time_ns = closed.time_ns,
        .ids = result_ids()};
    if (next_ < closing_.size()) {
      lines_.clear();
      // A small entry lies in one record of the log, and so need not stay in memory during a recovery.
      const size_t step_bytes = header.is_filled ? kStepBytes : kChunkBytes;
      while (next_ < closing_.size() && lines_.size() < step_bytes) lines_ += *closing_[next_++].payload;
      update.lines = lines_;
      // R8: the writer cancels changes only within one update, and subscribers would see those between two.
      const bool is_whole_epoch = !closed.partial && next_ == closing_.size() && net_.empty();
      RS_RETURN_IF_ERROR(is_whole_epoch || !header.is_filled ? apply(entry_of_update(update)) : add_net_lines());
    }
    if (next_ < closing_.size()) return false;
    closing_.clear();
    if (closed.partial) return true;
    if (!net_.empty()) {
      RS_RETURN_IF_ERROR(take_net_lines());
      update.lines = lines_;
      RS_RETURN_IF_ERROR(apply(entry_of_update(update)));
    }
    wants_another_part_ = !net_.empty();
    if (wants_another_part_) return true;
    RS_ASSIGN_OR_RETURN(errors, take_errors());
    RS_RETURN_IF_ERROR(writer->end_epoch(stopped_views(errors)));
    update.lines = {};
    update.is_filled = !closed.is_filling;
    is_swapping_ = state_.is_changing() && (update.is_filled || !state_.awaits_input());
    const bool shows_views = (update.is_filled || header.is_filled) && is_swapping_ == state_.is_changing();
    const std::string shown = shows_views && !in_views_.empty()
                                  ? state_.entry_to_show(lacking_views(closed), header.is_filled, update.epoch)
                                  : "";
    if (is_new_job || is_swapping_ || !errors.empty() || !shown.empty() || (update.is_filled && !header.is_filled))
      RS_RETURN_IF_ERROR(apply(entry_of_update(update)));
    RS_RETURN_IF_ERROR(apply_errors(errors, closed));
    if (!shown.empty()) RS_RETURN_IF_ERROR(apply(shown));
    if (is_swapping_) log(entry_of_numbers(kSwapEntry, update.epoch, replacements_of(views_)));
    return !is_swapping_;
  }

  // The rows of net_ are lines without the digits of their weights.
  Status add_net_lines() {
    std::string row;
    bool is_valid = true;
    for_each_line(lines_, [&](std::string_view line) {
      const char* const digits = line.begin() + (line.find(' ') + 1);
      int64_t weight = 0;
      const std::from_chars_result read = std::from_chars(digits, line.end(), weight);
      is_valid &= read.ec == std::errc();
      net_.add(row.assign(line.begin(), digits).append(read.ptr, line.end()), weight);
    });
    return is_valid ? net_.status() : aggregate::malformed_payload();
  }

  Status take_net_lines() {
    lines_.clear();
    for (size_t bytes = 0; bytes < kStepBytes && !net_.empty();) {
      const auto [row, weight] = net_.take();
      bytes += row.size() + 1;
      if (weight == 0) continue;
      const size_t digits = row.find(' ') + 1;
      lines_.append(row.substr(0, digits)).append(std::to_string(weight)).append(row.substr(digits)).push_back('\n');
    }
    return net_.status();
  }

  std::set<uint32_t> lacking_views(const ClosedEpoch& closed) const {
    std::set<uint32_t> views;
    for (const size_t in : closed.lacking_channels) views.insert(in_views_.at(in));
    return views;
  }

  std::vector<size_t> stopped_views(const RowErrors& of_epoch) const {
    std::vector<size_t> views;
    for (uint32_t view = 0; view < views_.size(); ++view)
      if (state_.errors()[view].has_stop() || of_epoch.of_owner(view).has_stop()) views.push_back(view);
    return views;
  }

  StatusOr<RowErrors> take_errors() {
    RowErrors all;
    for (const Chunk& chunk : std::exchange(epoch_errors_, {})) {
      RS_ASSIGN_OR_RETURN(errors, RowErrors::decode(*chunk.payload));
      all.add(errors);
    }
    return all;
  }

  Status apply_errors(const RowErrors& all, const ClosedEpoch& closed) {
    for (uint32_t view = 0; view < views_.size() && (closed.final || !all.empty()); ++view) {
      RowErrors errors = state_.errors()[view];
      if (!errors.apply(all.of_owner(view).given_to(0)).empty())
        RS_RETURN_IF_ERROR(apply(view_errors_entry(views_[view], closed.epoch.value, errors)));
      if (closed.final) RS_RETURN_IF_ERROR(errors.first());
    }
    return Ok();
  }

  void log(std::string entry) {
    if (recorded_ != nullptr) recorded_->append(entry);
    changes_.push_back({.kind = PayloadKind::kEntries, .payload = std::make_shared<std::string>(std::move(entry))});
  }

  Status apply(std::string entry) {
    log(std::move(entry));
    return state_.fold(*changes_.back().payload);
  }

  const std::vector<views::Definition>& views_;
  const std::vector<uint32_t> in_views_;  // It is empty unless the job isolates failures.
  const uint64_t job_id_;
  const Scratch* const scratch_;
  std::string* recorded_ = nullptr;
  bool is_durable_ = false;  // So is all that has been applied.
  ViewsState state_;
  weighted::NetChanges net_;  // Those of an epoch that takes several steps.
  bool wants_another_part_ = false;
  std::vector<Chunk> open_, closing_, changes_, open_errors_, epoch_errors_;
  std::string lines_;  // Those of one step.
  size_t next_ = 0;    // The chunks of closing_ before this one have been applied.
  bool is_swapping_ = false;
};

class ViewsVerb final : public VerbOf<KeptViews> {
 public:
  using VerbOf::VerbOf;
  Status check() const override {
    for (const views::Definition& view : options().views) RS_RETURN_IF_ERROR(views::columns_of(view).status());
    return Ok();
  }
  std::unique_ptr<AggregateState> make_state() const override {
    return std::make_unique<ViewsState>(options(), nullptr);
  }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return std::make_unique<ViewsOperator>(options(), context);
  }
};

const KeptViews* kept_views_of(const Graph& graph) {
  const std::optional<TaskId> task = views_task(graph);
  const OperatorSpec* const fold = task ? graph.tasks[task->value].fold.get() : nullptr;
  return fold != nullptr ? options_of<KeptViews>(*fold) : nullptr;
}

ViewsState& views_state_of(StatefulOperator* work) {
  return dynamic_cast<ViewsOperator&>(*work->inner()).views_state();
}

views::Update fill_of(const std::vector<views::Definition>& views, std::string_view lines) {
  views::Update update{.is_fill = true, .lines = lines};
  for (const views::Definition& view : views) update.ids.push_back(view.id);
  return update;
}

Status read_changes(std::string_view body, const std::function<void(uint64_t, std::string_view)>& take) {
  RS_ASSIGN_OR_RETURN(update, views::read_update(body));
  bool is_valid = true;
  for_each_line(update.lines, [&](std::string_view line) {
    size_t view = SIZE_MAX;
    const char* const space = std::from_chars(line.begin(), line.end(), view).ptr;
    is_valid &= view < update.ids.size() && space != line.end();
    if (is_valid) take(update.ids[view], {space + 1, line.end()});
  });
  return is_valid ? Ok() : aggregate::malformed_payload();
}
}  // namespace

VerbPtr views_verb(std::vector<views::Definition> views, ViewFill fill) {
  return make_verb<ViewsVerb>({std::move(views), fill.reads_rows, std::move(fill.copies)});
}

ViewFill view_fill_of(const Graph& graph) {
  const KeptViews* const kept = kept_views_of(graph);
  return kept != nullptr ? ViewFill{kept->fills_from_views, kept->copies} : ViewFill();
}

std::string view_change_entry(ViewSwap swap) { return entry_of(kChangeEntry, std::string(1, static_cast<char>(swap))); }

std::string view_fill_entry(const std::vector<views::Definition>& views, std::string_view lines) {
  return entry_of_update(fill_of(views, lines));
}

std::unique_ptr<AggregateState> copy_of_views(StatefulOperator* work, std::vector<uint64_t> ids) {
  std::unique_ptr<AggregateState> rows = views_state_of(work).copy(std::move(ids));
  const auto* const errors = dynamic_cast<const KeptErrors*>(work->state());
  return errors != nullptr ? errors->copy_with(std::move(rows)) : std::move(rows);
}

bool awaits_swap(StatefulOperator* work) { return views_state_of(work).is_changing(); }

Status stage_views(StatefulOperator* work, const std::vector<views::Definition>& next) {
  RS_ASSIGN_OR_RETURN(writer, views_state_of(work).writer());
  writer->stage(next);
  return Ok();
}

Status add_staged_rows(StatefulOperator* work, const std::vector<views::Definition>& next, std::string_view lines) {
  return views_state_of(work).writer().value()->add_staged_rows(fill_of(next, lines));
}

StatusOr<bool> index_staged_views(StatefulOperator* work) {
  return views_state_of(work).writer().value()->index_step();
}

void drop_staged_views(StatefulOperator* work) { views_state_of(work).writer().value()->drop_staged(); }

std::string view_errors_entry(const views::Definition& view, uint64_t epoch, const RowErrors& errors) {
  return entry_of_numbers(kErrorsEntry, view.id, epoch, errors.encode());
}

Status read_view_entries(std::string_view payload, const std::function<void(uint64_t, std::string_view)>& take_change,
                         const std::function<void(uint64_t, RowErrors)>& take_errors) {
  for (ByteReader in(payload); !in.done();) {
    in.string();
    const std::string_view body = in.string();
    if (body.empty()) return aggregate::malformed_payload();
    if (body[0] == kUpdateEntry) RS_RETURN_IF_ERROR(read_changes(body.substr(1), take_change));
    if (body[0] != kErrorsEntry) continue;
    ByteReader entry(body.substr(1));
    const auto id = entry.fixed<uint64_t>();
    entry.fixed<uint64_t>();  // The epoch.
    if (!entry.ok()) return aggregate::malformed_payload();
    RS_ASSIGN_OR_RETURN(errors, RowErrors::decode(entry.raw(entry.remaining())));
    take_errors(id, std::move(errors));
  }
  return Ok();
}

std::vector<views::Definition> views_of(const Graph& graph) {
  const KeptViews* const kept = kept_views_of(graph);
  return kept != nullptr ? kept->views : std::vector<views::Definition>();
}

OperatorDescriptor describe_views() { return {.decoders = {decoder_of<ViewsVerb>()}}; }
}  // namespace rs
