#include "operators/weighted/state.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/log/entries.h"
#include "engine/log/group_payloads.h"
#include "operators/aggregate/faults.h"
#include "operators/aggregate/stats/big_number.h"
#include "operators/weighted/epoch_input.h"
#include "operators/weighted/join_paths.h"

namespace rs::weighted {
namespace {
// The first byte of a body. The number of the Values is added to kValueTag and kErasureTag.
enum EntryTag : uint8_t { kRowsTag = 0, kValueTag = 1, kErasureTag = 3, kErrorsTag = 5, kTagLimit = 6 };
constexpr size_t kPrefetchedEntries = 32;

void put_state_entry(std::string_view key, int tag, uint64_t number, std::string_view bytes, std::string* payload) {
  std::string head(1, static_cast<char>(tag));
  put_varint(&head, number);
  put_string(payload, key);
  put_varint(payload, head.size() + bytes.size());
  payload->append(head).append(bytes);
}

// The usual due time, which is none, becomes zero.
uint64_t due_code(int64_t due) { return static_cast<uint64_t>(due ^ StateStore::kNeverDue); }

// Prefetches the keys of the next entries, which are taken for current values.
void prefetch_entries(ByteReader in, const StateStore& store) {
  std::vector<StateStore::Key> keys;
  keys.reserve(kPrefetchedEntries);
  for (; keys.size() < kPrefetchedEntries && in.ok() && !in.done(); in.string()) keys.emplace_back(in.string());
  store.prefetch(keys);
}
}  // namespace

void put_rows_entry(std::string_view group, std::string_view row, int64_t weight, std::string* payload) {
  put_state_entry(group, kRowsTag, stats::zigzag(weight), row, payload);
}

void put_value_entry(Values values, const StateStore::Entry& entry, std::string* payload) {
  put_state_entry(entry.key.bytes, kValueTag + static_cast<int>(values), due_code(entry.due), entry.value, payload);
}

void put_erasure_entry(Values values, std::string_view key, std::string* payload) {
  put_state_entry(key, kErasureTag + static_cast<int>(values), 0, "", payload);
}

void put_errors_entry(const RowErrors& errors, std::string* payload) {
  put_state_entry("", kErrorsTag, 0, errors.encode(), payload);
}

void WeightedState::stop(std::string* payload) {
  has_final_errors_ = true;
  put_state_entry(aggregate::kKeyOfAllTasks, kErrorsTag, 0, errors_.encode(), payload);
}

Status WeightedState::make_room() {
  RS_RETURN_IF_ERROR(rows_.make_room());
  RS_RETURN_IF_ERROR(values_[0].make_room());
  return values_[1].make_room();
}

bool WeightedState::stores(std::string_view row) const {
  return unstored_sides_ == 0 || !is_unstored(unstored_sides_, row.starts_with(kLeftRow) ? kLeftSide : kRightSide);
}

Status WeightedState::fold(std::string_view payload) {
  constexpr size_t kEntriesBetweenSpills = 256;
  ByteReader in(payload);
  for (size_t entries = 1; !in.done(); ++entries) {
    if (entries % kPrefetchedEntries == 1) prefetch_entries(in, values_[0]);
    const std::string_view key = in.string();
    ByteReader body(in.string());
    const auto tag = body.fixed<uint8_t>();
    const uint64_t number = body.varint();
    if (!in.ok() || !body.ok() || tag >= kTagLimit || (tag == kRowsTag && number == 0))
      return aggregate::malformed_payload();
    const std::string_view bytes = body.raw(body.remaining());
    if (tag == kErrorsTag) {
      RS_ASSIGN_OR_RETURN(errors, RowErrors::decode(bytes));
      if (!has_final_errors_) errors_ = std::move(errors);
      has_final_errors_ |= key == aggregate::kKeyOfAllTasks;
      continue;
    }
    if (tag == kRowsTag && !stores(bytes)) continue;
    if (tag == kRowsTag)
      rows_.add(key, form_ != nullptr ? form_->kept(bytes) : bytes, stats::unzigzag(number));
    else if (tag < kErasureTag)
      values_[tag - kValueTag].put(key, bytes, static_cast<int64_t>(number) ^ StateStore::kNeverDue);
    else
      values_[tag - kErasureTag].erase(key);
    if (entries % kEntriesBetweenSpills == 0) RS_RETURN_IF_ERROR(make_room());
  }
  return make_room();
}

StatusOr<bool> WeightedState::visit_step(const Groups& sink) const {
  GroupPayloads groups(sink);
  const auto put_row = [&](std::string_view group, std::string_view row, int64_t count) {
    if (stores(row)) put_rows_entry(group, logged_row(row), count, groups.of(group));
  };
  const auto put_value = [&](const StateStore::Entry& entry) {
    put_value_entry(static_cast<Values>(snapshot_part_), entry, groups.of(entry.key.bytes));
  };
  const bool is_last = snapshot_part_ == values_.size();
  RS_ASSIGN_OR_RETURN(is_done, is_last ? rows_.scan_step(put_row) : values_[snapshot_part_].scan_step(put_value));
  if (is_done && is_last && !errors_.empty())
    put_state_entry(has_final_errors_ ? aggregate::kKeyOfAllTasks : "", kErrorsTag, 0, errors_.encode(), groups.of(""));
  if (is_done) snapshot_part_ = is_last ? 0 : snapshot_part_ + 1;
  return is_done && is_last;
}

bool WeightedState::share_with(AggregateState* empty) {
  auto& copy = dynamic_cast<WeightedState&>(*empty);
  RS_CHECK((form_ == nullptr) == (copy.form_ == nullptr), "the copy belongs to an operator of the same verb");
  copy.errors_ = errors_;
  copy.has_final_errors_ = has_final_errors_;
  rows_.share_with(&copy.rows_);
  for (size_t part = 0; part < values_.size(); ++part) values_[part].share_with(&copy.values_[part]);
  return true;
}

std::unique_ptr<WeightedState> WeightedState::copy() {
  auto copy = std::make_unique<WeightedState>(scratch_, unstored_sides_);
  copy->form_ = form_;
  copy->errors_ = errors_;
  copy->has_final_errors_ = has_final_errors_;
  rows_.copy_to(&copy->rows_);
  for (size_t part = 0; part < values_.size(); ++part) values_[part].copy_to(&copy->values_[part]);
  return copy;
}

void WeightedState::take_over(WeightedState* former) {
  RS_CHECK(scratch_ == former->scratch_ && unstored_sides_ == former->unstored_sides_ &&
               (form_ == nullptr) == (former->form_ == nullptr),
           "both states keep the same rows in the same way");
  errors_ = former->errors_;
  has_final_errors_ = former->has_final_errors_;
  rows_.swap(&former->rows_);
  for (size_t part = 0; part < values_.size(); ++part) values_[part].swap(&former->values_[part]);
}

std::string WeightedState::stored_entries(std::string_view payload) const {
  std::string stored;
  while (!payload.empty()) {
    ByteReader in(payload);
    in.string();
    ByteReader body(in.string());
    const bool is_row = body.fixed<uint8_t>() == kRowsTag;
    body.varint();
    RS_CHECK(in.ok() && body.ok(), "an operator of this process has made the entry");
    const size_t bytes = payload.size() - in.remaining();
    if (!is_row || stores(body.raw(body.remaining()))) stored.append(payload.substr(0, bytes));
    payload.remove_prefix(bytes);
  }
  return stored;
}

size_t WeightedState::keys() const { return std::max(rows_.groups(), values_[0].keys()) + values_[1].keys(); }
}  // namespace rs::weighted
