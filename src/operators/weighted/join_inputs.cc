#include "operators/weighted/join_inputs.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/spill/scratch.h"
#include "operators/aggregate/stats/big_number.h"

namespace rs::weighted {
namespace {
constexpr size_t kJoinCacheBytes = size_t{1} << 20, kCachedKeyBytes = 48;  // The latter is what a store adds to a key.
}  // namespace

Change take_entry(std::string_view* entries) {
  ByteReader in(*entries);
  const std::string_view key = in.string();
  ByteReader body(in.string());
  const int64_t weight = stats::unzigzag(body.varint());
  RS_CHECK(in.ok() && body.ok() && !body.done(), "a sender of this task has made the entry");
  entries->remove_prefix(entries->size() - in.remaining());
  return {key, body.raw(body.remaining()), weight};
}

// A fill runs the join outside a circuit, where it keeps all rows until it has computed its result.
JoinInputs::JoinInputs(const JoinSpec& spec, const StatefulContext& context, OrderedStore* stored)
    : spec_(spec),
      stored_(*stored),
      most_cached_bytes_(context.scratch != nullptr ? std::min(kJoinCacheBytes, context.scratch->state_bytes() / 4)
                                                    : kJoinCacheBytes) {
  if (spec.range) ranged_.emplace(*spec.range);
  for (const size_t side : {kLeftSide, kRightSide}) {
    if (context.circuit == nullptr || !is_unstored(context.unstored_sides, side)) continue;
    Unstored& input = *(sides_.at(side) = std::make_unique<Unstored>(context.scratch));
    input.path = path_to_input(context.circuit->graph, context.circuit->id, side);
    if (input.path != nullptr) input.step = make_step(*input.path, *context.circuit, context.scratch);
  }
}

bool JoinInputs::request(size_t side, const StateStore::Key& key) {
  if (has(side, key)) return false;
  Unstored& input = *sides_.at(side);
  input.cache.add(key, "", 1);
  input.added_bytes += key.bytes.size() + kCachedKeyBytes;
  input.requested.push_back(key);
  return true;
}

void JoinInputs::request_range(const StateStore::Key& key, std::string_view kept, std::string_view other) {
  const size_t side = 1 - side_of_row(kept);
  if (stores(side)) return;
  Unstored& input = *sides_.at(side);
  input.requested.push_back(key);
  input.ranges.push_back(ranged_.value().search_for(input.arena.copy(kept), input.arena.copy(other)));
  input.range_bytes += kept.size() + other.size() + sizeof(RangeSearch);
}

bool JoinInputs::has_many_requests(size_t side) const {
  constexpr size_t kMostRangeBytes = size_t{128} << 10;
  return !stores(side) && sides_.at(side)->range_bytes >= kMostRangeBytes;
}

Steps JoinInputs::load(size_t side, WeightedOperator::Pause pause) {
  if (stores(side) || sides_.at(side)->requested.empty()) co_return;
  Unstored& input = *sides_.at(side);
  const JoinStep::Receive cache_rows = [&](std::string_view entries) -> Steps {
    while (!entries.empty()) {
      const Change entry = take_entry(&entries);
      add_cached(entry.group, ranged_ ? ranged_->kept(entry.row) : entry.row, entry.weight);
    }
    co_await pause;
  };
  if (input.step != nullptr)
    co_await input.step->find({input.requested, input.ranges}, pause, cache_rows);
  else
    pause.fail(make_error(ErrorId::kStateDamaged, "a join of the stored plan cannot find the rows of its input"));
  input.requested.clear();
  input.ranges.clear();
  input.arena.clear();
  input.range_bytes = 0;
  pause.fail(input.cache.make_room());
}

int64_t JoinInputs::add_cached(const StateStore::Key& key, std::string_view row, int64_t weight) {
  Unstored& input = *sides_.at(side_of_row(row));
  if (weight > 0) input.added_bytes += row.size();
  return input.cache.add(key, row, weight);
}

void JoinInputs::begin_reading() {
  if (readers_++ > 0) return;
  for (const std::unique_ptr<Unstored>& input : sides_) {
    if (input == nullptr || input->step == nullptr) continue;
    if (!ranged_ && input->added_bytes < most_cached_bytes_ && !input->cache.has_spilled()) continue;
    input->cache.clear();
    input->step->forget();
    input->added_bytes = 0;
  }
}
}  // namespace rs::weighted
