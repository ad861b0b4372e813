#include "operators/ends/flatten/flatten.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "engine/task/chunk_router.h"
#include "format/json/text.h"
#include "format/table/cells.h"
#include "format/table/json_records.h"
#include "format/table/marks.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "operators/aggregate/combiners.h"
#include "operators/aggregate/payload.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/ends/flatten/flat_state.h"
#include "operators/ends/rows/rows.h"

namespace rs {
namespace flatten {
namespace {
// Sends each record, and each path once in every split. A path is sent again when it first has a value.
class RecordSender final : public aggregate::OneTaskSender<Combiner> {
 public:
  void begin(Epoch epoch, const Origin& origin) override {
    origin_.clear();
    for (const uint64_t number : {epoch.value, origin.split, uint64_t{origin.task.value}, uint64_t{origin.piece}})
      aggregate::put_ordered(number, &origin_);
    records_ = 0;
    sent_.clear();
  }
  Status add(const Batch& in, Emitter& to) override {
    Status status;
    for (const Run& run : in.runs)
      for_each_line(in.text.substr(run.begin, run.end - run.begin), [&](std::string_view record) {
        if (status.ok()) status = add_record(record, to);
      });
    return status;
  }

 private:
  enum class Sent : uint8_t { kNothing, kAsNull, kWithValue };
  struct Path {
    Sent sent = Sent::kNothing;
    uint64_t last_record = 0;  // The last one that had a value there, counted from 1.
  };
  using Paths = std::unordered_map<std::string, Path>;

  Status add_record(std::string_view record, Emitter& to) {
    ++records_;
    news_.clear();
    std::string problem;
    const bool is_listed = visit_json_leaves(record, [&](std::string_view path, std::string_view value) {
      Paths::value_type& known = *sent_.try_emplace(path_.assign(path)).first;
      const Sent wanted = value == "null" ? Sent::kAsNull : Sent::kWithValue;
      // A column holds one value, so the keys "a.b" and "a": {"b": ...} compete for it.
      if (wanted == Sent::kWithValue && std::exchange(known.second.last_record, records_) == records_)
        problem = "two values for the column `" + shown_line(path) + "`";
      if (known.second.sent < wanted) news_.emplace_back(&known, wanted);
    });
    if (sent_.size() > kMaxFlatColumns) return too_many_paths();
    if (!is_listed) problem = "a key that is too long or too deeply nested for a column";
    if (!problem.empty())
      return to.refuse(record, make_error(ErrorId::kValueType, "a record has " + problem,
                                          {{"tuple", shown_line(record)},
                                           {"next", "select the columns: ... | select A,B > csv:FILE"}}));
    send(record);
    return Ok();
  }

  void send(std::string_view record) {
    aggregate::put_ordered(records_, &position_.assign(origin_));
    put_record_entry(position_, record, &entries_);
    for (size_t i = 0; i < news_.size(); ++i) {
      const auto [known, sent] = news_[i];
      std::string position = position_;
      aggregate::put_ordered(i, &position);
      put_path_entry(position, sent == Sent::kWithValue, known->first, &entries_);
      known->second.sent = std::max(known->second.sent, sent);
    }
  }

  std::string origin_, position_, path_;
  uint64_t records_ = 0;
  Paths sent_;
  std::vector<std::pair<Paths::value_type*, Sent>> news_;  // Of the present record.
};

// The entries are logged as they came. The result follows from them, so it is not logged.
class FlattenOperator final : public stats::EpochOperator, private Emitter {
 public:
  FlattenOperator(const FlattenSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain), spec_(spec), chain_(*context.chain), state_(context.scratch) {}

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    RS_CHECK(closed.final || writer_ == nullptr, "no epoch follows the final one");
    if (writer_ == nullptr) {
      for (const Chunk& chunk : closing_) RS_RETURN_IF_ERROR(state_.fold(*chunk.payload));
      if (closed.final) table_.names = state_.columns(spec_.first_paths);
      if (table_.names.empty()) return true;
      RS_RETURN_IF_ERROR(begin_table());
    }
    Status status;
    RS_ASSIGN_OR_RETURN(done, state_.finals_step([&](std::string_view records) {
      for_each_line(records, [&](std::string_view record) {
        if (status.ok()) status = add_row(record);
      });
    }));
    RS_RETURN_IF_ERROR(status);
    RS_RETURN_IF_ERROR(write_rows());
    if (!done) wake->kind = io::Wake::Kind::kAgain;
    return done;
  }
  AggregateState* state() override { return &state_; }

 private:
  Status emit(const Batch& batch) override { return chain_.process(batch); }

  Status begin_table() {
    table_.rows = {{.separator = spec_.separator}, spec_.separator, spec_.guards_formulas};
    writer_ = make_write_table(table_);
    for (size_t i = 0; i < table_.names.size(); ++i) columns_.emplace(table_.names[i], i);
    values_.resize(table_.names.size());
    std::string header = exact_header(table_.names, spec_.separator, spec_.guards_formulas);
    std::replace(header.begin(), header.end() - 1, '\n', kCellBreak);
    const Run all{0, static_cast<uint32_t>(header.size())};
    return emit({header, {&all, 1}});
  }

  Status add_row(std::string_view record) {
    visit_json_leaves(record, [&](std::string_view path, std::string_view value) {
      const auto column = columns_.find(path);
      if (column != columns_.end() && value != "null") values_[column->second] = value;
    });
    for (std::string_view& value : values_) {
      put_cell(text_of_json(std::exchange(value, {})), table_.rows.dialect, &rows_);
      rows_ += spec_.separator;
    }
    rows_.back() = '\n';
    return rows_.size() < kChunkBytes ? Ok() : write_rows();
  }

  std::string_view text_of_json(std::string_view value) {
    if (!value.starts_with('"')) return value;
    value = value.substr(1, value.size() - 2);
    if (value.find('\\') == std::string_view::npos) return value;
    unescaped_.resize(value.size());
    char* const end = unescape_json(value, unescaped_.data());
    std::replace(unescaped_.data(), end, '\n', kCellBreak);
    return {unescaped_.data(), end};
  }

  Status write_rows() {
    const Run all{0, static_cast<uint32_t>(rows_.size())};
    Status status = rows_.empty() ? Ok() : writer_->process({rows_, {&all, 1}}, *this);
    rows_.clear();
    return status;
  }

  const FlattenSpec& spec_;
  Chain& chain_;
  FlatState state_;

  // These are set when the input has ended.
  WriteTable table_;
  std::unique_ptr<Operator> writer_;
  std::unordered_map<std::string_view, size_t> columns_;  // The keys refer to table_.
  std::vector<std::string_view> values_;
  std::string rows_, unescaped_;
};

class FlattenVerb final : public VerbOf<FlattenSpec> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<RecordSender>(); }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<FlatState>(nullptr); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    RS_CHECK(!context.emit_changes, "the header is known only at the end");
    return std::make_unique<FlattenOperator>(options(), context);
  }
};

struct EndRows {
  static constexpr StoredForm kForm = {.name = "end-rows"};
  static constexpr OperatorTraits kTraits = {.writes_rows = true};
};
template <class Fields>
void fields_of(EndRows&, Fields&) {}

class EndRowsOperator final : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override { return out.emit(in); }
};

class EndRowsVerb final : public VerbOf<EndRows> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<EndRowsOperator>(); }
};
}  // namespace
}  // namespace flatten

VerbPtr flatten_verb(FlattenSpec spec) { return make_verb<flatten::FlattenVerb>(std::move(spec)); }
VerbPtr end_rows_verb() { return make_verb<flatten::EndRowsVerb>({}); }

OperatorDescriptor describe_flatten() {
  return {.decoders = {decoder_of<flatten::FlattenVerb>(), decoder_of<flatten::EndRowsVerb>()}};
}
}  // namespace rs
