#include "operators/order/recurse/recurse.h"

#include <algorithm>
#include <array>
#include <deque>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "engine/spill/scratch.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/order/sort/sorted_rows.h"
#include "rows/expr/evaluator.h"
#include "rows/value/convert.h"

namespace rs {
namespace recursion {
namespace {
constexpr size_t kBatchPairs = 256;
constexpr size_t kPairsPerStep = 16 * kBatchPairs;  // The task can do other work after so many.
constexpr size_t kRowOverheadBytes = 64;

// Returns the first values of a typed line, and removes them and their tab from it.
std::string_view take_values(std::string_view* line, size_t count) {
  size_t end = 0;
  for (; count > 0 && end <= line->size(); --count) end = std::min(line->find('\t', end), line->size()) + 1;
  const std::string_view values = line->substr(0, end - 1);
  line->remove_prefix(std::min(end, line->size()));
  return values;
}

// Evaluates expressions for pairs of a row of a round and a row of the table. Either may be empty.
class PairBatch {
 public:
  explicit PairBatch(const RecurseSpec& spec)
      : width_(spec.values.size()), slots_(std::vector(spec.slots + size_t{1}, rows::Column(kBatchPairs))) {}

  bool is_full() const { return rows_.size() == kBatchPairs; }
  const std::vector<uint32_t>& rows() const { return rows_; }
  Status status() const { return refusals_.empty() ? Ok() : refusals_[0].why; }

  void clear() {
    rows_.clear();
    arena_.clear();
    slots_.begin_batch(&rows_, &arena_);
  }

  // The texts must stay valid until clear().
  void add(std::string_view of_round, std::string_view of_table) {
    const std::span<rows::Column> columns = slots_.writable();
    const auto row = static_cast<uint32_t>(rows_.size());
    rows_.push_back(row);
    columns[rows::kLineSlot][row] = rows::Value::of_text(of_round.empty() ? of_table : of_round);
    for (size_t slot = 1; slot < columns.size(); ++slot)
      columns[slot][row] =
          rows::read_typed(take_values(slot <= width_ ? &of_round : &of_table, 1), &arena_).value_or(rows::Value());
  }

  void filter(rows::Evaluator* condition) { condition->filter({&slots_, &arena_, &refusals_}, &rows_); }

  // Returns a text for each row. put(value, text) appends a value, and returns false if the row shall have none.
  template <class Put>
  std::vector<std::optional<std::string>> texts(std::deque<rows::Evaluator>* expressions, Put put) {
    std::vector<std::optional<std::string>> texts(rows_.size(), "");
    for (size_t k = 0; k < expressions->size() && !rows_.empty(); ++k) {
      const rows::Vector values = (*expressions)[k].compute({&slots_, &arena_, &refusals_}, rows_, space_.data());
      rows::copy_values(values, rows_, &arena_, values_.data());
      for (size_t i = 0; i < rows_.size(); ++i)
        if (texts[i] && !put(values_[rows_[i]], &texts[i]->append(k > 0 ? "\t" : ""))) texts[i].reset();
    }
    return texts;
  }

  // A row with a null key has none.
  std::vector<std::optional<std::string>> keys(std::deque<rows::Evaluator>* expressions) {
    return texts(expressions, [this](const rows::Value& value, std::string* key) {
      rows::put_typed(rows::Value::of_text(rows::to_text(value, &arena_)), key);
      return !rows::is_absent(value);
    });
  }

 private:
  const size_t width_;
  rows::Columns slots_;
  std::vector<uint32_t> rows_;
  rows::Column space_ = rows::Column(kBatchPairs), values_ = rows::Column(kBatchPairs);
  rows::Arena arena_;
  rows::Refusals refusals_;
};

// The input is sorted by its text, so the rounds depend neither on the order of arrival nor on what has spilled.
class RecurseOperator final : public stats::EpochOperator {
 public:
  RecurseOperator(const RecurseSpec& spec, const StatefulContext& context)
      : EpochOperator(context.chain),
        spec_(spec),
        scratch_(context.scratch),
        input_(make_sorted_rows(context.scratch)),
        batch_(spec),
        values_(spec.values.begin(), spec.values.end()),
        conditions_(spec.conditions.begin(), spec.conditions.end()),
        round_keys_(spec.round_keys.begin(), spec.round_keys.end()),
        table_keys_(spec.table_keys.begin(), spec.table_keys.end()) {
    if (!spec.has_table) table_[""].emplace_back();
  }

  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    for (size_t i = 0; !has_begun_ && i < closing_.size(); ++i) RS_RETURN_IF_ERROR(input_->fold(*closing_[i].payload));
    if (!closed.final) return true;
    has_begun_ = true;
    RS_RETURN_IF_ERROR(is_loaded_ ? advance() : load());
    RS_RETURN_IF_ERROR(batch_.status());
    if (scratch_ != nullptr && bytes_ > scratch_->state_bytes())
      return make_error(ErrorId::kMemory, "the tables and the last two rounds of the recursion do not fit into memory",
                        {{"next", "check that the step ends, select fewer columns, or raise --memory"}});
    Status emitted;
    emitter (&emitted)(std::exchange(output_, {}));
    RS_RETURN_IF_ERROR(emitted);
    const bool is_done = is_loaded_ && pending_.empty() && active_.empty();
    if (!is_done) wake->kind = io::Wake::Kind::kAgain;
    return is_done;
  }

  AggregateState* state() override { return input_.get(); }
  bool finals_follow_from_state() const override { return false; }

 private:
  struct Row {
    std::string values;
    uint64_t round = 0;
    std::span<const std::string> matches = {};  // Those of the table that it has not yet been paired with.
    bool has_pair = false;
  };

  Status load() {
    std::string lines;
    RS_ASSIGN_OR_RETURN(is_done, input_->finals_step([&lines](std::string_view some) { lines += some; }));
    is_loaded_ = is_done;
    std::vector<std::string_view> of_table;
    rows::Arena arena;
    for (std::string_view rest = lines; !rest.empty();) {
      std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      const bool is_start = rows::read_typed(take_values(&line, 1), &arena).value_or(rows::Value()).is_true();
      const std::string_view own = take_values(&line, values_.size());
      if (is_start) RS_RETURN_IF_ERROR(add_row(std::string(own), 0));
      if (!is_start) of_table.push_back(line);
    }
    for (size_t next = 0; next < of_table.size();) {
      const size_t begin = next;
      for (batch_.clear(); next < of_table.size() && !batch_.is_full(); ++next) batch_.add({}, of_table[next]);
      size_t place = begin;
      for (const std::optional<std::string>& key : batch_.keys(&table_keys_)) {
        const std::string_view row = of_table[place++];
        if (!key) continue;
        table_[*key].emplace_back(row);
        bytes_ += key->size() + row.size() + kRowOverheadBytes;
      }
    }
    return Ok();
  }

  // Values of different forms, such as a cell and a text, are the same if their texts are.
  bool is_new(std::string_view values) {
    std::string key;
    key_arena_.clear();
    for (size_t i = 0; i < values_.size(); ++i) {
      const rows::Value value = rows::read_typed(take_values(&values, 1), &key_arena_).value_or(rows::Value());
      rows::put_typed(rows::is_absent(value) ? rows::Value() : rows::Value::of_text(rows::to_text(value, &key_arena_)),
                      &key.append("\t"));
    }
    const size_t size = key.size();
    if (!seen_.insert(std::move(key)).second) return false;
    bytes_ += size + kRowOverheadBytes;
    return true;
  }

  Status add_row(std::string values, uint64_t round) {
    if (spec_.is_distinct && !is_new(values)) return Ok();
    if (round > spec_.most_rounds)
      return make_error(ErrorId::kValueType,
                        absl::StrCat("the recursion still finds rows after ", spec_.most_rounds, " rounds"),
                        {{"next",
                          "end it with a condition, or with UNION instead of UNION ALL if the data has a cycle; "
                          "SET max_recursion_rounds, or rounds(N) in the verb, raises the limit"}});
    if (values.size() > kLongestMadeLineBytes - kKeyRoom)
      return make_error(ErrorId::kLineTooLong, "a row of the recursion has grown too long",
                        {{"next", "check that the step ends"}});
    output_.append(values).push_back('\n');
    bytes_ += values.size() + kRowOverheadBytes;
    pending_.push_back({std::move(values), round});
    return Ok();
  }

  // Takes the next rows of one round, and finds their matches.
  void activate() {
    batch_.clear();
    for (; !pending_.empty() && !batch_.is_full() && (active_.empty() || pending_[0].round == active_[0].round);
         pending_.pop_front())
      batch_.add(active_.emplace_back(std::move(pending_[0])).values, {});
    auto row = active_.begin();
    for (const std::optional<std::string>& key : batch_.keys(&round_keys_)) {
      if (const auto found = key ? table_.find(*key) : table_.end(); found != table_.end())
        row->matches = found->second;
      ++row;
    }
  }

  Status advance() {
    constexpr size_t kOutputBytes = size_t{1} << 20;
    for (size_t pairs = 0; pairs < kPairsPerStep && output_.size() < kOutputBytes && batch_.status().ok(); ++pairs) {
      if (active_.empty()) activate();
      if (active_.empty()) break;
      const uint64_t round = active_[0].round + 1;
      pairs += pair_with_matches();
      RS_RETURN_IF_ERROR(add_successors(round));
      if (spec_.is_left_join) {
        pairs += pair_with_nulls();
        RS_RETURN_IF_ERROR(add_successors(round));
      }
      for (; !active_.empty() && active_[0].matches.empty(); active_.pop_front())
        bytes_ -= active_[0].values.size() + kRowOverheadBytes;
    }
    return Ok();
  }

  // Each of these two fills the batch, and returns the number of pairs that it has tried.
  size_t pair_with_matches() {
    batch_.clear();
    std::array<Row*, kBatchPairs> owners;
    for (Row& row : active_) {
      for (; !row.matches.empty() && !batch_.is_full(); row.matches = row.matches.subspan(1)) {
        owners[batch_.rows().size()] = &row;
        batch_.add(row.values, row.matches[0]);
      }
    }
    const size_t tried = batch_.rows().size();
    if (!spec_.is_left_join) return tried;
    batch_.filter(&conditions_[0]);
    for (const uint32_t pair : batch_.rows()) owners[pair]->has_pair = true;
    return tried;
  }

  size_t pair_with_nulls() {
    batch_.clear();
    for (auto row = active_.begin(); row != active_.end() && row->matches.empty(); ++row)
      if (!row->has_pair) batch_.add(row->values, {});
    return batch_.rows().size();
  }

  Status add_successors(uint64_t round) {
    for (size_t i = spec_.is_left_join ? 1 : 0; i < conditions_.size(); ++i) batch_.filter(&conditions_[i]);
    const auto put = [](const rows::Value& value, std::string* line) {
      rows::put_typed(value, line);
      return true;
    };
    for (std::optional<std::string>& line : batch_.texts(&values_, put))
      RS_RETURN_IF_ERROR(add_row(std::move(line).value_or(""), round));
    return Ok();
  }

  const RecurseSpec& spec_;
  const Scratch* const scratch_;
  const std::unique_ptr<AggregateState> input_;
  PairBatch batch_;
  std::deque<rows::Evaluator> values_, conditions_, round_keys_, table_keys_;

  bool has_begun_ = false, is_loaded_ = false;
  absl::flat_hash_map<std::string, std::vector<std::string>> table_;  // By key. It does not change once it is loaded.
  absl::flat_hash_set<std::string> seen_;
  rows::Arena key_arena_;
  std::deque<Row> pending_, active_;  // They have been emitted, and their successors have not.
  std::string output_;
  size_t bytes_ = 0;
};

class RecurseVerb final : public VerbOf<RecurseSpec> {
 public:
  explicit RecurseVerb(RecurseSpec spec) : VerbOf(std::move(spec)), sort_(sort_verb(options().input)) {}

  Status check() const override {
    const RecurseSpec& spec = options();
    bool is_sound = !spec.values.empty() && spec.values.size() <= spec.slots && spec.slots <= rows::kMaxSlots;
    is_sound &= !spec.is_left_join || !spec.conditions.empty();
    for (const auto* list : {&spec.values, &spec.conditions, &spec.round_keys, &spec.table_keys}) {
      for (const rows::Expression& expression : *list) {
        RS_RETURN_IF_ERROR(rows::check_expression(expression));
        is_sound &=
            std::ranges::all_of(expression.nodes, [&](const rows::Node& node) { return node.slot <= spec.slots; });
      }
    }
    return is_sound ? sort_->check()
                    : make_error(ErrorId::kStateDamaged, "the stored plan of `recurse` has a wrong column");
  }
  RowInput row_input() const override { return sort_->row_input(); }
  std::unique_ptr<Combiner> make_combiner() const override { return sort_->make_combiner(); }
  std::unique_ptr<AggregateState> make_state() const override { return sort_->make_state(); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return std::make_unique<RecurseOperator>(options(), context);
  }

 private:
  const VerbPtr sort_;
};
}  // namespace
}  // namespace recursion

VerbPtr recurse_verb(RecurseSpec spec) { return make_verb<recursion::RecurseVerb>(std::move(spec)); }
VerbDecoder recurse_decoder() { return decoder_of<recursion::RecurseVerb>(); }
}  // namespace rs
