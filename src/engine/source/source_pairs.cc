// Processes two splits of a sequential source at the same time (E25).
#include <array>

#include "base/check.h"
#include "engine/source/source_task.h"
#include "format/text/scan.h"

namespace rs {
// True if the split can be processed without a call of the source, which belongs to the task's own thread.
bool SourceTask::has_plain_text(const Split& split) {
  return source_->offers_text(split) && source_->typed_rows(split) == nullptr && !source_->names_lines(split) &&
         source_->refusal(split).ok();
}

// A split that has been taken is processed even if the other one fails, because its input may go on (I3).
//
// The source chooses the second split as if the first had advanced its partition's watermark as usual. The clock of a
// partition serves one thread, so two splits of that partition take turns.
Status SourceTask::take_pair(const Split& first, const Offer& offer, int64_t now_ns) {
  const Epoch epoch = pacer_->open();
  RS_CHECK(is_pacer() && graph_.sources.size() == 1, "the pacer processes all splits itself");
  const auto input = static_cast<uint32_t>(time_.input_of(first));
  const uint64_t partition = time_.has_clocks() ? source_->partition_of(first) : 0;
  const int64_t watermark = time_.has_clocks() ? time_.watermark_of(input, partition) : kNoWatermark;
  std::array offers = {offer, Offer()};
  offers[0].lines = first_text_.assign(offer.lines);
  Demand demand = new_demand();
  if (demand.watermark_of) {
    demand.watermark_of = [&, known = demand.watermark_of](uint32_t of, uint64_t each) {
      return of == input && each == partition ? held_back(watermark, -split_span_micros_) : known(of, each);
    };
  }
  const StatusOr<LiveInput::Piece> piece = live_->next(now_ns, demand);
  if (piece.ok() && piece->offer.kind == Offer::Kind::kEnd) pacer_->end_input();
  if (!piece.ok() || piece->offer.kind != Offer::Kind::kSplit) {
    const Status processed = process(epoch, first, offers[0]);
    return piece.ok() ? processed : piece.status();
  }
  offers[1] = piece->offer;
  const std::array splits = {first, pacer_->add(0, piece->offer, now_ns)};
  const bool shares_clock =
      time_.has_clocks() && time_.input_of(splits[1]) == input && source_->partition_of(splits[1]) == partition;
  if (shares_clock || lanes_.lane_of(splits[0]) == lanes_.lane_of(splits[1]) || !has_plain_text(splits[1])) {
    Status processed = process(epoch, first, offers[0]);
    if (!processed.ok() && (!health_ || time_.input_of(splits[1]) == input)) return processed;
    const int64_t reached = time_.has_clocks() ? time_.watermark_of(input, partition) : kNoWatermark;
    if (watermark != kNoWatermark && reached != kEndOfTime) split_span_micros_ = reached - watermark;
    processed.Update(process(epoch, splits[1], offers[1]));
    return processed;
  }
  return process_pair(splits, offers);
}

Status SourceTask::process_pair(std::span<const Split, 2> splits, std::span<const Offer, 2> offers) {
  const Epoch epoch = pacer_->open();
  enter(epoch);
  std::array<SourcePipeline*, 2> pipelines = {};
  for (size_t i = 0; i < splits.size(); ++i) {
    pipelines[i] = &lanes_.pipeline(lanes_.lane_of(splits[i]));
    begin_split(pipelines[i], {epoch, splits[i]}, time_.begin_split(epoch, splits[i], offers[i].appended_ns),
                choose_filters(epoch, splits[i]));
    if (splits[i].begin == 0) warn_if_binary(splits[i], offers[i].lines);
  }
  std::array<Status, 2> results;
  std::array<uint64_t, 2> tuples = {};
  const auto run = [&](size_t i) {
    tuples[i] = count_newlines(offers[i].lines);
    results[i] = pipelines[i]->lines(splits[i].file, splits[i].begin, offers[i].lines);
    if (results[i].ok()) pipelines[i]->end_split();
  };
  lanes_.run_both(
      world_.runner, lanes_.lane_of(splits[0]), [&] { run(0); }, [&] { run(1); });
  Status all;
  for (size_t i = 0; i < splits.size(); ++i) {
    counters_.tuples_in.add(tuples[i]);
    if (!results[i].ok()) {
      Fault fault{pipelines[i]->fault()};
      if (fault.offset)
        fault.line =
            counters_.tuples_in.get() - count_newlines(offers[i].lines.substr(*fault.offset - splits[i].begin)) + 1;
      all.Update(bad_split({epoch, splits[i]}, offers[i].lines, fault, results[i]));
      continue;
    }
    count_processed({epoch, splits[i]}, tuples[i]);
  }
  return all;
}
}  // namespace rs
