// When the input has ended, the results of the aggregate are sorted by key, which also shows all names. Each run of
// equal keys then becomes one record.
#include "operators/project/reshape/pivot_verb.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/spill/scratch.h"
#include "engine/spill/sorter.h"
#include "engine/task/chunk_router.h"
#include "engine/task/stateful_operator.h"
#include "format/text/scan.h"
#include "operators/aggregate/faults.h"
#include "operators/project/reshape/reshape.h"
#include "operators/spark_writer.h"
#include "rows/value/convert.h"

namespace rs {
namespace reshape {
namespace {
constexpr size_t kCellStepBytes = size_t{2} << 20;
constexpr size_t kLongestName = 1000;

// Keys are compared as text, so the text decides both the order and which keys are equal.
void put_text_order(const rows::Value& value, rows::Arena* arena, std::string* out) {
  const std::string_view text = rows::to_text(value, arena);
  rows::put_order_key(value.is_null() ? value : rows::recognize(rows::Value::of_cell(text)), false, out);
  out->push_back(value.is_null() ? '1' : '0');
  put_string(out, text);
}

// Orders cells by key. A small result stays in memory, so that it needs no temporary file.
class SortedCells {
 public:
  explicit SortedCells(Scratch* scratch) : scratch_(scratch) {}

  void add(std::string key, std::string cell) {
    bytes_ += key.size() + cell.size() + sizeof(Held);
    held_.emplace_back(std::move(key), std::move(cell));
    if (scratch_ == nullptr || bytes_ < std::min<uint64_t>(kCellStepBytes, scratch_->buffer_bytes())) return;
    if (!sorter_) sorter_.emplace(scratch_, scratch_->buffer_bytes());
    for (const auto& [held_key, held_cell] : held_) sorter_->add(0, held_key, held_cell);
    held_.clear();
  }

  // Passes on some whole cells. Returns true after the last one.
  StatusOr<bool> emit_step(const std::function<void(std::string_view cells)>& sink) {
    if (sorter_) return sorter_->emit_step(kCellStepBytes, sink);
    std::ranges::sort(held_);
    for (const auto& [key, cell] : std::exchange(held_, {})) sink(cell);
    return true;
  }

 private:
  using Held = std::pair<std::string, std::string>;
  Scratch* const scratch_;
  std::vector<Held> held_;
  size_t bytes_ = 0;  // Of all cells so far.
  std::optional<spill::Sorter> sorter_;
};

class PivotOperator final : public StatefulOperator, private Emitter {
 public:
  PivotOperator(const PivotSpec& spec, const Verb& cells, StatefulContext context)
      : spec_(spec),
        chain_(*context.chain),
        results_(std::span<const OperatorSpecPtr>(), this),
        cells_(context.scratch) {
    context.chain = &results_;
    aggregate_ = cells.make_stateful(context);
  }

  void chunk(size_t in, Chunk chunk) override { aggregate_->chunk(in, std::move(chunk)); }
  void discard() override { aggregate_->discard(); }
  void seal() override { aggregate_->seal(); }
  const std::vector<Chunk>& changes() const override { return aggregate_->changes(); }
  AggregateState* state() override { return aggregate_->state(); }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (!has_all_cells_) {
      RS_ASSIGN_OR_RETURN(done, aggregate_->run(closed, wake));
      if (!done || !closed.final) return done;
      has_all_cells_ = true;
      order_members();
    }
    Status status;
    RS_ASSIGN_OR_RETURN(done, cells_.emit_step([&](std::string_view cells) {
      if (status.ok()) status = take_cells(cells);
    }));
    RS_RETURN_IF_ERROR(status);
    if (done) RS_RETURN_IF_ERROR(end_record());
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }

 private:
  Status emit(const Batch& batch) override {
    Status status;
    for (const Run& run : batch.runs)
      for_each_line(batch.text.substr(run.begin, run.end - run.begin), [&](std::string_view line) {
        if (status.ok()) status = add_cell(line);
      });
    return status;
  }

  // A cell is four strings: the order of its key, the key's members, its name, and its value as JSON.
  Status add_cell(std::string_view line) {
    arena_.clear();
    std::vector<rows::Value> values;
    for (const absl::string_view typed : absl::StrSplit(absl::string_view(line.data(), line.size()), '\t')) {
      const std::optional<rows::Value> value = rows::read_typed({typed.data(), typed.size()}, &arena_);
      if (!value) return aggregate::malformed_payload();
      values.push_back(*value);
    }
    const size_t keys = spec_.key_names.size();
    RS_CHECK(values.size() == keys + 2, "a result has the keys, the name and the aggregate");
    std::string order, members, json, cell;
    for (size_t i = 0; i < keys; ++i) {
      put_text_order(values[i], &arena_, &order);
      rows::put_json_string(spec_.key_names[i], &members);
      rows::put_json(values[i], &members.append(":"));
      members += ',';
    }
    const std::string_view name = rows::to_text(values[keys], &arena_);
    RS_RETURN_IF_ERROR(add_name(name));
    rows::put_json(values[keys + 1], &json);
    for (const std::string_view part : std::initializer_list<std::string_view>{order, members, name, json})
      put_string(&cell, part);
    cells_.add(order.append(name), std::move(cell));
    return Ok();
  }

  Status add_name(std::string_view name) {
    if (positions_.contains(name)) return Ok();
    std::string problem;
    if (std::ranges::count(spec_.key_names, name) > 0)
      problem = "the value `" + std::string(name) + "`, which names a key";
    if (name.size() > kLongestName) problem = absl::StrCat("a value of more than ", kLongestName, " bytes");
    if (positions_.size() == kMaxPivotColumns) problem = absl::StrCat("more than ", kMaxPivotColumns, " values");
    positions_.emplace(name, 0);
    if (problem.empty()) return Ok();
    return make_error(ErrorId::kValueType,
                      absl::StrCat("`pivot` cannot make columns of `", spec_.column, "`: it has ", problem),
                      {{"next", "list the values that you need: pivot COLUMN in (VALUE, VALUE as NAME)"}});
  }

  void order_members() {
    std::map<std::string, std::string> ordered;
    for (const auto& [name, position] : positions_) {
      std::string order;
      put_text_order(rows::Value::of_text(name), &arena_, &order);
      ordered.emplace(std::move(order), name);
    }
    for (const auto& [order, name] : ordered) {
      positions_[name] = quoted_names_.size();
      rows::put_json_string(name, &quoted_names_.emplace_back());
    }
    values_.resize(quoted_names_.size());
  }

  Status take_cells(std::string_view cells) {
    for (ByteReader in(cells); !in.done();) {
      const std::string_view order = in.string(), members = in.string(), name = in.string(), json = in.string();
      const auto position = positions_.find(name);
      RS_CHECK(in.ok() && position != positions_.end(), "add_cell() has written the cell");
      if (record_.empty() || order != order_) {
        RS_RETURN_IF_ERROR(end_record());
        order_ = order;
        record_.append("{").append(members);
      }
      values_[position->second] = json;
    }
    return Ok();
  }

  Status end_record() {
    if (record_.empty()) return Ok();
    for (size_t i = 0; i < values_.size(); ++i) {
      const char* const absent = spec_.counts ? "0" : "null";
      absl::StrAppend(&record_, i > 0 ? "," : "", quoted_names_[i], ":", values_[i].empty() ? absent : values_[i]);
      values_[i].clear();
    }
    const std::string line = std::exchange(record_, {}) + "}\n";
    if (line.size() > kLongestMadeLineBytes)
      return make_error(ErrorId::kLineTooLong, absl::StrCat("`pivot` made a row of ", line.size(), " bytes"),
                        {{"next", "shorten the values first, as in: set text = left(text, 1000)"}});
    const Run all{0, static_cast<uint32_t>(line.size())};
    return chain_.process(Batch{line, {&all, 1}});
  }

  const PivotSpec& spec_;
  Chain& chain_;
  Chain results_;  // It leads from the aggregate to emit().
  std::unique_ptr<StatefulOperator> aggregate_;
  SortedCells cells_;
  bool has_all_cells_ = false;
  rows::Arena arena_;
  std::map<std::string, size_t, std::less<>> positions_;  // Of each name in quoted_names_ and values_.
  std::vector<std::string> quoted_names_;

  // The record that is being assembled.
  std::string order_, record_;
  std::vector<std::string> values_;
};

class PivotVerb final : public VerbOf<PivotSpec> {
 public:
  explicit PivotVerb(PivotSpec spec) : VerbOf(std::move(spec)), cells_(stats_verb(options().cells)) {}

  Status check() const override {
    const PivotSpec& spec = options();
    if (spec.cells.keys.size() != spec.key_names.size() + 1 || spec.cells.aggregations.size() != 1)
      return make_error(ErrorId::kStateDamaged, "the plan of `pivot` is malformed");
    return cells_->check();
  }
  void to_spark(SparkWriter& spark) const override {
    spark.refuse("Spark needs to know the columns of `pivot`", "list them: pivot COLUMN in (A, B)");
  }
  RowInput row_input() const override { return cells_->row_input(); }
  std::unique_ptr<Combiner> make_combiner() const override { return cells_->make_combiner(); }
  std::unique_ptr<AggregateState> make_state() const override { return cells_->make_state(); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    RS_CHECK(!context.emit_changes, "the columns are known only at the end");
    return std::make_unique<PivotOperator>(options(), *cells_, context);
  }

 private:
  const VerbPtr cells_;
};
}  // namespace
}  // namespace reshape

VerbPtr pivot_verb(PivotSpec spec) { return make_verb<reshape::PivotVerb>(std::move(spec)); }
VerbDecoder pivot_decoder() { return decoder_of<reshape::PivotVerb>(); }
}  // namespace rs
