#include "operators/weighted/table_index.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/variants.h"
#include "operators/weighted/range_cursor.h"
#include "operators/weighted/upsert_values.h"
#include "rows/program/lookup_table.h"

namespace rs::weighted {
namespace {
// Writes the integers and texts of a join's key as TypedKey does. Returns false if it has other values. No two keys
// have the same result, so a text that looks like an integer has none.
bool put_primary_key(std::string_view key, std::string* primary_key) {
  primary_key->clear();
  for (ByteReader in(key); !in.done();) {
    const char kind = static_cast<char>(in.fixed<uint8_t>());
    primary_key->push_back('v');
    if (kind == 'i') {
      std::array<char, sizeof("-9223372036854775808")> digits{};
      put_string(primary_key, {digits.data(), std::to_chars(digits.begin(), digits.end(), in.fixed<int64_t>()).ptr});
    } else if (kind == 's') {
      const std::string_view text = in.string();
      if (text.find_first_not_of("-0123456789") == std::string_view::npos) return false;
      put_string(primary_key, text);
    } else {
      return false;
    }
    if (!in.ok()) return false;
  }
  return !key.empty();
}
}  // namespace

TableIndex::TableIndex(IndexKey key, Scratch* scratch) : key_(std::move(key)), entries_(scratch), exceptions_(scratch) {
  if (key_.key) key_runner_.emplace(key_.key->program);
  if (key_.bounds) bounds_runner_.emplace(key_.bounds->program);
}

Status TableIndex::compute_keys(const Batch& lines, const TableBatch& batch) {
  batch_ = &batch;
  computed_.resize(batch.size());
  for (std::optional<rows::Runner>* const runner : {&key_runner_, &bounds_runner_}) {
    if (!*runner) continue;
    takes_bounds_ = runner == &bounds_runner_;
    (*runner)->read_from(lines.typed);
    RS_RETURN_IF_ERROR((*runner)->add(lines.text, *this));
    RS_RETURN_IF_ERROR((*runner)->flush(*this));
  }
  return Ok();
}

Status TableIndex::take(const rows::RowBatch& batch) {
  const std::vector<rows::Slot>& slots = (takes_bounds_ ? key_.bounds : key_.key).value().slots;
  for (const uint32_t row : batch.rows) {
    const size_t begin = computed_bytes_.size();
    const auto put_value = [&](rows::Slot slot) {
      return rows::put_lookup_key(batch.slots[slot][row], &computed_bytes_);
    };
    if (takes_bounds_)
      put_range_place(joins::bound_of(batch.slots[slots[0]][row]), joins::bound_of(batch.slots[slots[1]][row]),
                      &computed_bytes_);
    else if (!std::ranges::all_of(slots, put_value))
      continue;
    Computed& computed = computed_[batch_->number_of(batch.slots[rows::kLineSlot][row].data)];
    (takes_bounds_ ? computed.place : computed.key) = std::pair(begin, computed_bytes_.size() - begin);
  }
  return Ok();
}

// The result is valid until the next call.
std::string_view TableIndex::entry_of(size_t row, std::string_view primary_key) {
  if (!key_.bounds) return primary_key;
  entry_.assign(1, kTag).append(bytes_at(computed_[row].place));
  if (entry_.size() == 1) put_failed_place(&entry_);
  return entry_.append(primary_key);
}

// An update that keeps the key and the bounds changes nothing.
void TableIndex::apply(std::span<const Change> changes) {
  for (const Computed& row : computed_) keys_.emplace_back(key_.key ? bytes_at(row.key) : kOnlyKey);
  for (size_t i = 0, prefetched = 0; i < changes.size(); ++i) {
    const Change& change = changes[i];
    if (i + 1 < changes.size() && change.sign != changes[i + 1].sign && keys_[i].bytes == keys_[i + 1].bytes &&
        change.primary_key == changes[i + 1].primary_key &&
        bytes_at(computed_[i].place) == bytes_at(computed_[i + 1].place)) {
      ++i;
      continue;
    }
    if (key_.is_primary && put_primary_key(keys_[i].bytes, &implied_) && implied_ == change.primary_key) continue;
    prefetch_from(i, keys_, entries_, &prefetched);
    if (key_.is_primary) exceptions_.add(change.primary_key, "", change.sign);
    if (!keys_[i].bytes.empty()) entries_.add(keys_[i], entry_of(i, change.primary_key), change.sign);
  }
  computed_.clear();
  keys_.clear();
  computed_bytes_.clear();
}

bool TableIndex::put_implied_key(std::string_view key, std::string* primary_key) {
  return key_.is_primary && put_primary_key(key, primary_key) &&
         (exceptions_.groups() == 0 || !exceptions_.has(std::string_view(*primary_key)));
}

Status TableIndex::make_room() {
  RS_RETURN_IF_ERROR(entries_.make_room());
  return exceptions_.make_room();
}

TableIndex& SharedTable::index(const IndexKey& key) {
  RS_CHECK(!batch_, "all indexes begin with the table");
  return indexes_.try_emplace(id_of(key), key, scratch_).first->second;
}

TableIndex* SharedTable::find_complete(const IndexKey& key) {
  if (TableIndex* const built = next_ != nullptr ? next_->find_complete(key) : nullptr) return built;
  const auto found = indexes_.find(id_of(key));
  const bool is_same = found != indexes_.end() && found->second.key().is_primary == key.is_primary;
  return is_same && has_indexed_rows_ ? &found->second : nullptr;
}

// The counts of an index are sums, so it does not matter whether a row or its later deletion comes first.
void SharedTable::begin_indexes(std::span<const IndexKey> keys) {
  drop_new_indexes();
  auto next = std::make_unique<SharedTable>(&rows_, layout_, emits_vectors_, scratch_);
  for (const IndexKey& key : keys)
    if (find_complete(key) == nullptr) next->index(key);
  if (!next->has_indexes()) return;
  next_ = std::move(next);
  unindexed_rows_ = std::make_unique<StateStore>(scratch_);
  rows_.copy_to(unindexed_rows_.get());
}

StatusOr<bool> SharedTable::index_step() {
  if (unindexed_rows_ == nullptr) return true;
  RS_ASSIGN_OR_RETURN(is_done, unindexed_rows_->scan_step([this](const StateStore::Entry& entry) {
    if (const RowCopies row = copies_in(entry.value); row.count > 0) next_->note_row(entry.key.bytes, row.line, 1);
  }));
  next_->flush();
  RS_RETURN_IF_ERROR(next_->make_room());
  if (!is_done) return false;
  unindexed_rows_.reset();
  next_->note_indexed_rows();
  return true;
}

void SharedTable::drop_new_indexes() {
  unindexed_rows_.reset();
  next_.reset();
}

void SharedTable::take_indexes(SharedTable* former) {
  for (const auto& [id, index] : indexes_)
    if (former->find_complete(index.key()) == nullptr) return;
  for (auto& [id, index] : indexes_) index.take_over(former->find_complete(index.key()));
  has_indexed_rows_ = true;
}

void SharedTable::note_row(std::string_view primary_key, std::string_view line, int64_t sign) {
  if (next_ != nullptr && !broken(Variant::kNewIndexMissesChanges)) next_->note_row(primary_key, line, sign);
  if (indexes_.empty()) return;
  if (!batch_) {
    std::vector<RowInput> readers;
    for (const auto& [id, index] : indexes_)
      for (const std::optional<IndexValues>* const values : {&index.key().key, &index.key().bounds})
        if (*values) readers.push_back({&(*values)->program, (*values)->slots});
    batch_.emplace(layout_, readers);
  }
  if (batch_->is_full()) flush();
  changes_.push_back({primary_keys_.copy(primary_key), sign});
  batch_->add(line, 1);
}

void SharedTable::flush() {
  if (next_ != nullptr) next_->flush();
  if (!batch_) return;
  TableBatch& batch = *batch_;
  status_.Update(batch.flush([&](const Batch& lines) {
    Status status;
    for (auto& [id, index] : indexes_) status.Update(index.compute_keys(lines, batch));
    return status;
  }));
  for (auto& [id, index] : indexes_) index.apply(changes_);
  changes_.clear();
  primary_keys_.clear();
}

Status SharedTable::make_room() {
  if (next_ != nullptr) RS_RETURN_IF_ERROR(next_->make_room());
  for (auto& [id, index] : indexes_) RS_RETURN_IF_ERROR(index.make_room());
  RS_RETURN_IF_ERROR(rows_.make_room());
  return status_;
}
}  // namespace rs::weighted
