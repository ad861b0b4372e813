// The operators that keep whole rows: before a sink that upserts, after a finite source, and for later views.
#include "base/check.h"
#include "base/error.h"
#include "base/variants.h"
#include "format/text/field.h"
#include "operators/weighted/operators.h"
#include "operators/weighted/sender.h"
#include "operators/weighted/weighted_operator.h"

namespace rs::weighted {
namespace {
class LineSender final : public WeightedSender {
 public:
  LineSender(const KeyedRows& input, bool is_own_key)
      : WeightedSender(input.program, input.keys, input.weight), line_(input.row), is_own_key_(is_own_key) {}

 private:
  bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view* key, std::string* body) override {
    const std::string_view line = batch.slots[line_][row].text();
    is_own_key_ ? void(*key = line) : void(body->append(line));
    return true;
  }

  const rows::Slot line_;
  const bool is_own_key_;
};

// It keeps all rows, so that it notices two with one key even if they come in different epochs.
class SinkRowsOperator final : public WeightedOperator {
 public:
  explicit SinkRowsOperator(const StatefulContext& context)
      : WeightedOperator(EpochInput::Order::kAny, context), cursor_(&state_.rows()) {}

 private:
  Steps update(Group key) override {
    for (; input_.is_in(key); input_.pop()) {
      const Change& change = input_.front();
      add_row(key, change.row, change.weight);
      if (change.weight < 0) deleted_.assign(change.row);
      if (broken(Variant::kUpsertsByArrival)) emit(change.row, change.weight);
      co_await pause();
    }
    if (!broken(Variant::kUpsertsByArrival)) emit_current(key);
  }

  void emit_current(const Group& key) {
    cursor_.seek(key, "");
    if (!cursor_.is_valid()) return emit(deleted_, -1);
    emit(cursor_.row(), 1);
    if (cursor_.count() == 1) cursor_.next();
    if (cursor_.count() <= 0) return;
    fail(make_error(ErrorId::kDuplicateKey,
                    "the result has several rows with the key \"" + shown_line(key.bytes) + "\"",
                    {{"row", shown_values(cursor_.row())}, {"next", "name more columns in key= after the sink"}}));
  }

  Cursor cursor_;
  std::string deleted_;
};

// Each line is a group with one empty row.
class KeptRowsOperator final : public WeightedOperator {
 public:
  explicit KeptRowsOperator(const StatefulContext& context) : WeightedOperator(EpochInput::Order::kAny, context) {}

 private:
  Steps update(Group line) override {
    const int64_t weight = input_.front().weight;
    input_.pop();
    if (add_row_unchecked(line, "", weight) < 0) co_return fail_negative_count(line.bytes);
    emit(line.bytes, weight);
  }
};

// Weighted lines are groups with one empty row. Messages are the rows of one group, each after its place in the input.
class FinalRowsOperator final : public WeightedOperator {
 public:
  FinalRowsOperator(bool has_messages, const StatefulContext& context)
      : WeightedOperator(has_messages ? EpochInput::Order::kArrival : EpochInput::Order::kAny, context),
        has_messages_(has_messages),
        cursor_(&state_.rows()) {}

 private:
  Steps apply_epoch() override {
    number_ = 0;
    if ((input_.controls() & kDiscard) != 0) co_await remove_messages(false);
    co_await update_groups();
    if ((input_.controls() & kRelease) != 0) co_await remove_messages(true);
    const OrderedStore::Visit emit_copies = [this](std::string_view line, std::string_view, int64_t count) {
      if (count < 0) fail_negative_count(line);
      for (int64_t copy = 0; copy < count; ++copy) emit(line, 1);
    };
    for (bool is_done = has_messages_ || !closed_.final; !is_done;) {
      const StatusOr<bool> step = state_.rows().scan_step(emit_copies);
      fail(step.status());
      is_done = step.value_or(true);
      co_await pause_after_scan_step();
    }
  }

  Steps update(Group group) override {
    for (; input_.is_in(group); input_.pop()) {
      row_.clear();
      if (has_messages_) {
        put_sortable(static_cast<int64_t>(closed_.epoch.value), &row_);
        put_sortable(number_++, &row_);
      }
      add_row_unchecked(group, row_.append(input_.front().row), input_.front().weight);
      co_await pause();
    }
  }

  Steps remove_messages(bool emits) {
    RS_CHECK(has_messages_, "only messages come with controls");
    const Group all("");
    for (cursor_.seek(all, ""); cursor_.is_valid(); cursor_.next()) {
      if (emits) emit(cursor_.row().substr(2 * sizeof(int64_t)), 1);
      add_row_unchecked(all, cursor_.row(), -cursor_.count());
      co_await pause();
    }
  }

  const bool has_messages_;
  Cursor cursor_;
  int64_t number_ = 0;  // Of the next message in the epoch.
  std::string row_;
};
}  // namespace

std::unique_ptr<Combiner> make_sender(const WeightsToUpserts& spec) {
  return std::make_unique<LineSender>(spec.input, false);
}

std::unique_ptr<StatefulOperator> make_operator(const WeightsToUpserts&, const StatefulContext& context) {
  return std::make_unique<SinkRowsOperator>(context);
}

std::unique_ptr<Combiner> make_sender(const KeptRows& spec) { return std::make_unique<LineSender>(spec.input, true); }

std::unique_ptr<StatefulOperator> make_operator(const KeptRows&, const StatefulContext& context) {
  return std::make_unique<KeptRowsOperator>(context);
}

std::unique_ptr<Combiner> make_sender(const FinalRows& spec) {
  return spec.input.messages ? make_message_sender(spec.input, false) : std::make_unique<LineSender>(spec.input, true);
}

std::unique_ptr<StatefulOperator> make_operator(const FinalRows& spec, const StatefulContext& context) {
  return std::make_unique<FinalRowsOperator>(spec.input.messages.has_value(), context);
}
}  // namespace rs::weighted
