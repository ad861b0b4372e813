#include "operators/weighted/table_index.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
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

TableIndex::TableIndex(IndexKey key, Scratch* scratch)
    : key_(std::move(key)), runner_(key_.program), entries_(scratch), exceptions_(scratch) {}

Status TableIndex::compute_keys(const Batch& lines, const TableBatch& batch) {
  batch_ = &batch;
  key_places_.resize(batch.size());
  runner_.read_from(lines.typed);
  RS_RETURN_IF_ERROR(runner_.add(lines.text, *this));
  return runner_.flush(*this);
}

Status TableIndex::take(const rows::RowBatch& batch) {
  for (const uint32_t row : batch.rows) {
    const size_t begin = key_bytes_.size();
    const auto put_value = [&](rows::Slot slot) { return rows::put_lookup_key(batch.slots[slot][row], &key_bytes_); };
    if (std::ranges::all_of(key_.slots, put_value))
      key_places_[batch_->number_of(batch.slots[rows::kLineSlot][row].data)] = {begin, key_bytes_.size() - begin};
  }
  return Ok();
}

// An update that keeps the key changes nothing.
void TableIndex::apply(std::span<const Change> changes) {
  for (const auto& [begin, size] : key_places_) keys_.emplace_back(std::string_view(key_bytes_).substr(begin, size));
  for (size_t i = 0, prefetched = 0; i < changes.size(); ++i) {
    const Change& change = changes[i];
    if (i + 1 < changes.size() && change.sign != changes[i + 1].sign && keys_[i].bytes == keys_[i + 1].bytes &&
        change.primary_key == changes[i + 1].primary_key) {
      ++i;
      continue;
    }
    if (key_.is_primary && put_primary_key(keys_[i].bytes, &implied_) && implied_ == change.primary_key) continue;
    prefetch_from(i, keys_, entries_, &prefetched);
    if (key_.is_primary) exceptions_.add(change.primary_key, "", change.sign);
    if (!keys_[i].bytes.empty()) entries_.add(keys_[i], change.primary_key, change.sign);
  }
  key_places_.clear();
  keys_.clear();
  key_bytes_.clear();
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
  return indexes_.try_emplace(key.id, key, scratch_).first->second;
}

void SharedTable::note_row(std::string_view primary_key, std::string_view line, int64_t sign) {
  if (!batch_) {
    std::vector<RowInput> readers;
    for (const auto& [id, index] : indexes_) readers.push_back({&index.key().program, index.key().slots});
    batch_.emplace(layout_, readers);
  }
  if (batch_->is_full()) flush();
  changes_.push_back({primary_keys_.copy(primary_key), sign});
  batch_->add(line, 1);
}

void SharedTable::flush() {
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
  for (auto& [id, index] : indexes_) RS_RETURN_IF_ERROR(index.make_room());
  RS_RETURN_IF_ERROR(rows_.make_room());
  return status_;
}
}  // namespace rs::weighted
