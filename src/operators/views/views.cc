#include "operators/views/views.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/variants.h"
#include "engine/entries.h"
#include "engine/spill/scratch.h"
#include "engine/stateful_operator.h"
#include "io/memory_sorted_file.h"
#include "views/writer.h"

namespace rs {
namespace {
struct KeptViews {
  static constexpr StoredForm kForm = {.name = "views"};
  static constexpr OperatorTraits kTraits = {
      .stateful = true, .keys = KeyEffect::kDrops, .one_task = "the task of the views"};
  std::vector<views::Definition> views;
};
template <class Fields>
void fields_of(KeptViews& kept, Fields& f) {
  f(kept.views);
}

// An entry of the log has the empty key, and an update as its body.
std::string entry_of_update(const views::Update& update) {
  views::Update head = update;
  head.lines = {};
  std::string body, entry(1, '\0');
  views::put_update(head, &body);
  put_varint(&entry, body.size() + update.lines.size());
  entry.append(body).append(update.lines);
  return entry;
}

class ViewsState final : public AggregateState {
 public:
  ViewsState(const KeptViews& kept, const Scratch* scratch) {
    StatusOr<std::unique_ptr<io::SortedFile>> file = io::MemorySortedFiles::create_private();
    if (scratch != nullptr && scratch->options().create_view_file) file = scratch->options().create_view_file();
    if (file.ok())
      writer_.emplace(kept.views, *std::move(file));
    else
      failure_ = make_error(ErrorId::kViewFile,
                            absl::StrCat("could not create the file of the views: ", file.status().message()),
                            {{"next", "check the free space and the permissions there, and start the job again"}});
  }
  StatusOr<views::Writer*> writer() {
    if (!writer_) return failure_;
    return &*writer_;
  }

  Status fold(std::string_view payload) override {
    RS_ASSIGN_OR_RETURN(to, writer());
    for (ByteReader in(payload); !in.done();) {
      in.string();
      RS_ASSIGN_OR_RETURN(update, views::read_update(in.string()));
      RS_RETURN_IF_ERROR(to->apply(update));
    }
    return Ok();
  }
  StatusOr<bool> snapshot_step(const Groups& sink) override {
    RS_ASSIGN_OR_RETURN(from, writer());
    return from->snapshot_step([&sink](const views::Update& update) { sink(KeyGroup(0), entry_of_update(update)); });
  }
  size_t keys() const override {
    if (!writer_) return 0;
    const std::vector<int64_t>& rows = writer_->header().rows;
    return static_cast<size_t>(std::accumulate(rows.begin(), rows.end(), int64_t{0}));
  }
  size_t bytes() const override { return 0; }
  size_t entry_bytes(std::string_view payload) const override { return aggregate::sized_entry_bytes(payload); }

  void finals(const Lines&) override {}
  void track_changes(bool) override {}
  void take_changed(const Lines&) override {}
  void snapshot(const Groups&) const override { RS_CHECK(false, "the snapshot of views is taken in steps"); }

 private:
  std::optional<views::Writer> writer_;
  Status failure_;
};

class ViewsOperator final : public StatefulOperator {
 public:
  ViewsOperator(const KeptViews& kept, const StatefulContext& context)
      : job_id_(context.job_id), state_(kept, context.scratch) {}

  void chunk(size_t, Chunk chunk) override { open_.push_back(without_keys(std::move(chunk))); }
  void discard() override { open_.clear(); }
  void seal() override {
    closing_ = std::exchange(open_, {});
    next_ = 0;
    changes_.clear();
  }
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    RS_ASSIGN_OR_RETURN(writer, state_.writer());
    const views::Header& header = writer->header();
    // A job that continues a snapshot gives the numbers of epochs to other changes, so its readers must start over.
    const bool is_new_job = header.identity == 0 || header.job_id != job_id_;
    views::Update update{
        .identity = is_new_job ? std::max(header.identity + 1, static_cast<uint64_t>(closed.time_ns)) : header.identity,
        .job_id = job_id_,
        .epoch = closed.epoch.value,
        .time_ns = closed.time_ns};
    if (next_ < closing_.size()) {
      lines_.clear();
      while (next_ < closing_.size() && lines_.size() < kStepBytes) lines_ += *closing_[next_++].payload;
      update.lines = lines_;
      RS_RETURN_IF_ERROR(apply(update, writer));
    }
    if (next_ < closing_.size()) {
      wake->kind = io::Wake::Kind::kAgain;
      return false;
    }
    closing_.clear();
    if (closed.partial) return true;
    RS_RETURN_IF_ERROR(writer->check_counts());
    update.lines = {};
    update.is_filled = !closed.is_filling;
    if (is_new_job || (update.is_filled && !header.is_filled)) RS_RETURN_IF_ERROR(apply(update, writer));
    if (broken(Variant::kViewsShownEarly)) RS_RETURN_IF_ERROR(writer->show());
    return true;
  }
  Status note_durable() override {
    changes_.clear();
    RS_ASSIGN_OR_RETURN(writer, state_.writer());
    return writer->show();
  }
  const std::vector<Chunk>& changes() const override { return changes_; }
  AggregateState* state() override { return &state_; }
  bool finals_follow_from_state() const override { return false; }

 private:
  static constexpr size_t kStepBytes = 4u << 20;

  Status apply(const views::Update& update, views::Writer* writer) {
    changes_.push_back(
        {.kind = PayloadKind::kEntries, .payload = std::make_shared<std::string>(entry_of_update(update))});
    return writer->apply(update);
  }

  const uint64_t job_id_;
  ViewsState state_;
  std::vector<Chunk> open_, closing_, changes_;
  std::string lines_;  // Those of one step.
  size_t next_ = 0;    // The chunks of closing_ before this one have been applied.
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
}  // namespace

VerbPtr views_verb(std::vector<views::Definition> views) { return make_verb<ViewsVerb>({std::move(views)}); }

std::vector<views::Definition> views_of(const Graph& graph) {
  const std::optional<TaskId> task = views_task(graph);
  const OperatorSpec* const fold = task ? graph.tasks[task->value].fold.get() : nullptr;
  const KeptViews* const kept = fold != nullptr ? options_of<KeptViews>(*fold) : nullptr;
  return kept != nullptr ? kept->views : std::vector<views::Definition>();
}

OperatorDescriptor describe_views() { return {.decoders = {decoder_of<ViewsVerb>()}}; }
}  // namespace rs
