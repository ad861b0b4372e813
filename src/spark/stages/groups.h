// Translates the verbs that group rows: stats and the simple aggregates, top and dedup, each with or without windows.
#pragma once
#include <span>
#include <string>
#include <vector>

#include "operators/aggregate/stats/specs.h"
#include "operators/window/timed_spec.h"
#include "spark/stages/frame.h"

namespace rs::spark {
constexpr uint64_t kMostLimitedRows = 100'000;  // orderBy().limit() holds this many rows in the memory of each task.

struct GroupContext {
  std::span<const Datum> slots;  // After the verb's program.
  const TimedSpec* timed = nullptr;
  std::string zone = {};                // The value of zone= in the window stage.
  std::vector<std::string> names = {};  // Of the values in the verb's result, as far as they are known.
  bool keeps_order = true;              // False for `distinct`, whose results come in any order.
};

// Each sets Frame::line to what the verb emits. Errors: kNotInSpark.
Status translate_stats(const StatsSpec& spec, const GroupContext& context, Frame* frame);
Status translate_top(const TopSpec& spec, const GroupContext& context, Frame* frame);
Status translate_dedup(const DedupSpec& spec, const GroupContext& context, Frame* frame);

// Appends an argument of orderBy(), in which nulls come last.
void add_sort_order(const Value& value, bool descending, std::vector<std::string>* order);

// These are shared by stats.cc and ranking.cc.
Value group_key(const Datum& key);  // Keys are compared as text.
// Fails unless the next statement can keep state from one micro-batch to the next. With `accepts_updates`, it
// can follow running totals, and takes each total that a batch emits as a new row.
Status keep_state(Frame* frame, bool accepts_updates = false);
// Gives each row its time, and for fixed windows also those. Returns nullopt if the verb has no window of its own.
StatusOr<std::optional<Value>> put_time(const GroupContext& context, Frame* frame);
bool has_timing(const GroupContext& context, Timing::Kind kind);
}  // namespace rs::spark
