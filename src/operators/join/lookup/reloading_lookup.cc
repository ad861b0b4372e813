#include "operators/join/lookup/reloading_lookup.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_split.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "format/text/scan.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/passive_state.h"
#include "operators/aggregate/stats/groups.h"
#include "operators/join/epoch_output.h"
#include "operators/join/row_sender.h"
#include "rows/program/lookup_table.h"
#include "rows/value/convert.h"

namespace rs {
namespace reloading {
namespace {
bool has_valid_rows(const LookupTable& table, const std::string& rows) {
  return rows::is_valid_table(
      {std::vector<rows::Slot>(table.keys), rows, std::vector<rows::Slot>(table.columns.size())});
}

// The key of an entry is that of the row, or empty if the row can match nothing.
class KeySender final : public joins::RowSender {
 public:
  explicit KeySender(const ReloadingLookupSpec& spec) : RowSender(spec.program), spec_(spec) {}

 private:
  void encode(const rows::RowBatch& batch, std::string_view) override {
    for (const uint32_t row : batch.rows) {
      key_.clear();
      const auto put = [&](rows::Slot slot) { return rows::put_lookup_key(batch.slots[slot][row], &key_); };
      if (!std::ranges::all_of(spec_.keys, put)) key_.clear();
      send(key_, batch.slots[spec_.row][row].text());
    }
  }

  const ReloadingLookupSpec& spec_;
  std::string key_;
};

// The rows of the last version that was used. It is logged in pieces, the first of which replaces the version before.
// A piece names the first version of its plan, so that an update which takes another table ignores the old pieces.
class CurrentVersion final : public aggregate::PassiveState {
 public:
  explicit CurrentVersion(const ReloadingLookupSpec& spec)
      : first_(spec.first), origin_(hash64(encode_lookup_table(spec.first))) {}

  const std::string& rows() const { return later_ ? *later_ : first_.rows; }
  void replace(std::string rows) { later_ = std::move(rows); }

  Status fold(std::string_view payload) override {
    for (ByteReader entries(payload); !entries.done();) {
      entries.string();
      ByteReader piece(entries.string());
      const auto origin = piece.fixed<uint64_t>();
      const uint64_t offset = piece.varint();
      if (!entries.ok() || !piece.ok()) return aggregate::malformed_payload();
      if (origin != origin_) continue;
      if (offset == 0) later_.emplace();
      if (!later_ || offset != later_->size()) return aggregate::malformed_payload();
      later_->append(piece.raw(piece.remaining()));
    }
    return Ok();
  }
  void snapshot(const Groups& sink) const override {
    for (size_t offset = 0; later_ && (offset == 0 || offset < later_->size()); offset += kChunkBytes) {
      std::string piece, entry;
      put_fixed(&piece, origin_);
      put_varint(&piece, offset);
      piece.append(*later_, offset, kChunkBytes);
      put_string(&entry, "");
      put_string(&entry, piece);
      sink(key_group(hash64("")), entry);
    }
  }
  size_t keys() const override { return later_ ? 1 : 0; }
  size_t bytes() const override { return later_ ? later_->size() : 0; }

 private:
  const LookupTable& first_;
  const uint64_t origin_;
  std::optional<std::string> later_;
};

// The typed values of a table by its keys. It refers to the text of the rows.
class VersionIndex {
 public:
  VersionIndex(const LookupTable& table, std::string_view rows) {
    rows::Arena arena;
    std::string key;
    for_each_line(rows, [&](std::string_view line) {
      const size_t first = values_.size();
      size_t position = 0;
      key.clear();
      arena.clear();
      for (const absl::string_view cell : absl::StrSplit(absl::string_view(line.data(), line.size()), '\t')) {
        const std::string_view text(cell.data(), cell.size());
        if (position++ < table.keys)
          rows::put_lookup_key(rows::read_typed(text, &arena).value_or(rows::Value()), &key);
        else
          values_.push_back(text);
      }
      RS_CHECK(position == table.keys + table.columns.size(), "the table has been checked");
      if (!key.empty()) rows_.try_emplace(key, first);
    });
  }

  const std::string_view* find(std::string_view key) const {  // Returns the first of the row's values, or null.
    const auto found = rows_.find(absl::string_view(key.data(), key.size()));
    return found == rows_.end() ? nullptr : &values_[found->second];
  }

 private:
  std::vector<std::string_view> values_;
  absl::flat_hash_map<std::string, size_t> rows_;
};

// The emitted rows are logged, and a committed epoch is never computed again (E4). No replay therefore reads the table.
class LookupOperator final : public stats::EpochOperator {
 public:
  LookupOperator(const ReloadingLookupSpec& spec, std::unique_ptr<TableWatch> watch, Chain* chain)
      : EpochOperator(chain), spec_(spec), watch_(std::move(watch)), version_(spec), out_(chain) {
    RS_CHECK(spec.positions.size() == spec.first.columns.size(), "each column of the table has a position");
    for (size_t column = 0; column < spec.positions.size(); ++column)
      if (spec.positions[column] != kUnusedLookupColumn) places_.emplace_back(spec.positions[column], column);
    std::ranges::sort(places_);
  }

  void seal() override {
    RS_CHECK(closing_.empty(), "one epoch at a time");
    EpochOperator::seal();
    sort_by_split(&closing_);
    out_.clear_changes();
  }

  // After a start, rows wait for the first check. Otherwise a backlog would get a version that was replaced long ago.
  StatusOr<bool> run(const ClosedEpoch& closed, io::Wake* wake) override {
    if (done_ == 0) {
      io::Wake later;
      poll(&later);
      if (watch_ && !watch_->has_looked()) {
        *wake = later;
        return false;
      }
      RS_RETURN_IF_ERROR(take_next_version());
    }
    return out_.end_step(add_columns(), closed.epoch, wake);
  }
  Status between_epochs(io::Wake* wake) override {
    poll(wake);
    return Ok();
  }
  const std::vector<Chunk>& changes() const override { return out_.changes(); }
  AggregateState* state() override { return &version_; }
  bool finals_follow_from_state() const override { return false; }

 private:
  void poll(io::Wake* wake) {
    if (!watch_) return;
    if (std::optional<std::string> rows = watch_->poll(next_ ? *next_ : version_.rows(), wake)) next_ = std::move(rows);
  }

  Status take_next_version() {
    RS_CHECK(done_ == 0, "the version changes only before the first row of a part");
    if (next_) {
      index_.reset();
      version_.replace(*std::exchange(next_, {}));
      version_.snapshot([this](KeyGroup, std::string_view entry) { out_.entry()->append(entry); });
    }
    if (index_) return Ok();
    if (!has_valid_rows(spec_.first, version_.rows())) return aggregate::malformed_payload();
    index_.emplace(spec_.first, version_.rows());
    return Ok();
  }

  StatusOr<bool> add_columns() {
    RS_CHECK(index_.has_value(), "the version of this epoch has been chosen");
    for (; done_ < closing_.size(); ++done_) {
      if (out_.is_step_full()) return false;
      for (ByteReader in(*closing_[done_].payload); !in.done();) {
        const std::string_view key = in.string(), row = in.string();
        if (!in.ok() || !emit(row, index_->find(key))) return aggregate::malformed_payload();
      }
    }
    closing_.clear();
    done_ = 0;
    return true;
  }

  // Returns false if the row has too few values.
  bool emit(std::string_view row, const std::string_view* values) {
    size_t copied = 0, begin = 0, position = 0;  // The value at `position` starts at `begin`.
    for (size_t i = 0; values != nullptr && i < places_.size(); ++i) {
      for (; position < places_[i].first; ++position) {
        begin = row.find('\t', begin) + 1;
        if (begin == 0) return false;
      }
      out_.line().append(row.substr(copied, begin - copied));
      out_.line().append(values[places_[i].second]);
      copied = std::min(row.find('\t', begin), row.size());
    }
    out_.line().append(row.substr(copied));
    out_.end_line();
    return true;
  }

  const ReloadingLookupSpec& spec_;
  const std::unique_ptr<TableWatch> watch_;
  std::vector<std::pair<size_t, size_t>> places_;  // Ascending positions in a row, each with a column of the table.
  CurrentVersion version_;
  std::optional<VersionIndex> index_;
  std::optional<std::string> next_;  // A newer version. Only run() may change the state.
  joins::EpochOutput out_;
  size_t done_ = 0;  // Of closing_.
};

class ReloadingLookupVerb final : public VerbOf<ReloadingLookupSpec> {
 public:
  using Watcher = std::function<std::unique_ptr<TableWatch>()>;
  explicit ReloadingLookupVerb(ReloadingLookupSpec spec, Watcher watch = nullptr)
      : VerbOf(std::move(spec)), watch_(std::move(watch)) {}

  std::string computation() const override {
    ReloadingLookupSpec spec = options();
    spec.first.rows.clear();  // The task replaces them whenever the table changes.
    return without_slots(std::move(spec));
  }
  Status check() const override {
    const ReloadingLookupSpec& spec = options();
    std::vector<uint32_t> used = spec.positions;
    std::erase(used, kUnusedLookupColumn);
    std::ranges::sort(used);
    const LookupWords words =
        spec.words.empty() ? LookupWords() : parse_lookup_words(spec.words).value_or(LookupWords());
    if (words.reload_ns == 0 || words.keys.size() != spec.keys.size() || spec.keys.size() != spec.first.keys ||
        spec.first.columns.empty() || spec.positions.size() != spec.first.columns.size() ||
        std::ranges::adjacent_find(used) != used.end() || !has_valid_rows(spec.first, spec.first.rows))
      return make_error(ErrorId::kStateDamaged, "a lookup of the stored plan is malformed");
    return rows::check_program(spec.program, row_input().results);
  }
  std::unique_ptr<Combiner> make_combiner() const override { return std::make_unique<KeySender>(options()); }
  std::unique_ptr<AggregateState> make_state() const override { return std::make_unique<CurrentVersion>(options()); }
  std::unique_ptr<StatefulOperator> make_stateful(const StatefulContext& context) const override {
    return std::make_unique<LookupOperator>(options(), watch_ ? watch_() : nullptr, context.chain);
  }

 private:
  const Watcher watch_;
};
}  // namespace
}  // namespace reloading

VerbPtr reloading_lookup_verb(ReloadingLookupSpec spec, std::function<std::unique_ptr<TableWatch>()> watch) {
  return std::make_shared<reloading::ReloadingLookupVerb>(std::move(spec), std::move(watch));
}
VerbDecoder reloading_lookup_decoder() { return decoder_of<reloading::ReloadingLookupVerb>(); }
}  // namespace rs
