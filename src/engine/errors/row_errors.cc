#include "engine/errors/row_errors.h"

#include <algorithm>
#include <array>
#include <tuple>
#include "base/bytes.h"
#include "base/check.h"
#include "base/failed_row.h"

namespace rs {
namespace {

constexpr unsigned kBucketBits = 8, kOwnerShift = 32;
constexpr uint32_t kStopBit = 1U << 31;

uint64_t key_of_owner(uint32_t owner) { return uint64_t{owner} << kOwnerShift; }

int64_t wrapping_sum(int64_t a, int64_t b) {
  return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}

}  // namespace

void RowErrors::add_row(const Status& error) {
  const std::optional<FailedRow> row = failed_row_of(error);
  RS_CHECK(row.has_value(), "the weight of the row is known");
  const ErrorReport report = report_of(error);
  Count count{row->weight, report.message};
  for (const auto& [name, value] : report.details) {
    if (name == "tuple") count.row = value;
    if (name == "next") count.next = value;
  }
  // The result must not depend on the order of the rows, because a replay may refuse them in another one (E3).
  Count& sum = counts_[static_cast<uint64_t>(report.row->number) << kBucketBits | row->hash % (1U << kBucketBits)];
  const int64_t rows = wrapping_sum(sum.rows, count.rows);
  if (count.rows > 0 && std::tie(count.message, count.row, count.next) > std::tie(sum.message, sum.row, sum.next))
    sum = std::move(count);
  sum.rows = rows;
}

void RowErrors::add_appended_row(const Status& error) { add_row(with_failed_row(error, {.weight = 1})); }

void RowErrors::add_stop(const Status& error) {
  RowErrors row;
  row.add_appended_row(error);
  for (const auto& [key, count] : row.counts_) add_count(key | kStopBit, count);
}

bool RowErrors::has_stop() const {
  return std::ranges::any_of(counts_, [](const auto& each) { return (each.first & kStopBit) != 0; });
}

// The message is that of the last insertion, which is the most likely to have remained.
void RowErrors::add_count(uint64_t key, const Count& change) {
  Count& count = counts_[key];
  const int64_t rows = wrapping_sum(count.rows, change.rows);
  if (change.rows > 0) count = change;
  count.rows = rows;
  if (rows == 0) counts_.erase(key);
}

void RowErrors::add(const RowErrors& changes) {
  for (const auto& [key, change] : changes.counts_) add_count(key, change);
}

RowErrors RowErrors::changes_since(const RowErrors& earlier) const {
  RowErrors changes = *this;
  for (const auto& [key, count] : earlier.counts_) changes.add_count(key, {.rows = -count.rows});
  return changes;
}

RowErrors RowErrors::apply(const RowErrors& changes) {
  RowErrors effect;
  for (auto [key, change] : changes.counts_) {
    const auto known = counts_.find(key);
    change.rows = std::max(change.rows, known == counts_.end() ? 0 : -known->second.rows);
    add_count(key, change);
    effect.add_count(key, change);
  }
  return effect;
}

RowErrors RowErrors::given_to(uint32_t owner) const {
  RowErrors given;
  for (const auto& [key, count] : counts_) given.add_count(key_of_owner(owner) | static_cast<uint32_t>(key), count);
  return given;
}

RowErrors RowErrors::of_owner(uint32_t owner) const {
  RowErrors own;
  for (auto each = counts_.lower_bound(key_of_owner(owner)); each != counts_.end(); ++each) {
    if (each->first >> kOwnerShift != owner) break;
    own.counts_.insert(*each);
  }
  return own;
}

void RowErrors::erase_owner(uint32_t owner) {
  std::erase_if(counts_, [owner](const auto& each) { return each.first >> kOwnerShift == owner; });
}

Status RowErrors::first() const {
  if (counts_.empty()) return Ok();
  const auto& [key, count] = *counts_.begin();
  const ErrorRow* const code = find_error(static_cast<int>((static_cast<uint32_t>(key) & ~kStopBit) >> kBucketBits));
  ErrorDetails details;
  if (!count.row.empty()) details.emplace_back("tuple", count.row);
  if (!count.next.empty()) details.emplace_back("next", count.next);
  return make_error(code != nullptr ? code->id : ErrorId::kValueType, count.message, details);
}

std::string RowErrors::encode() const {
  std::string bytes;
  for (const auto& [key, count] : counts_) {
    put_varint(&bytes, key);
    put_fixed(&bytes, count.rows);
    for (const std::string* text : {&count.message, &count.row, &count.next}) put_string(&bytes, *text);
  }
  return bytes;
}

StatusOr<RowErrors> RowErrors::decode(std::string_view bytes) {
  RowErrors errors;
  for (ByteReader in(bytes); !in.done();) {
    const uint64_t key = in.varint();
    Count count{.rows = in.fixed<int64_t>()};
    for (std::string* text : {&count.message, &count.row, &count.next}) *text = in.string();
    if (!in.ok() || count.rows == 0) return make_error(ErrorId::kStateDamaged, "the errors of rows are malformed");
    errors.counts_[key] = std::move(count);
  }
  return errors;
}

Chunk RowErrors::to_chunk(Epoch epoch, const Origin& origin) const {
  RS_CHECK(!empty(), "a chunk has a payload");
  return make_chunk(epoch, origin, PayloadKind::kErrors, encode(), 0);
}

bool is_malformed_line(const Status& error) {
  using enum ErrorId;
  return std::ranges::count(std::array{kBrokenJson, kBrokenCsv, kRowWidth, kNoMatch}, error_id(error)) > 0;
}

bool is_caused_by_rows(const Status& error) {
  using enum ErrorId;
  constexpr std::array kIds = {kValueType,     kNotANumber,  kNumberOverflow,  kDuplicateKey,
                               kNegativeCount, kLineTooLong, kNeedsRetractions};
  return std::ranges::count(kIds, error_id(error)) > 0;
}

}  // namespace rs
