// Watches what tasks say on the channels of a job: invariants 5, 6 and 11, as far as they can be seen there.
#pragma once
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "engine/graph.h"
#include "engine/task/message.h"
#include "sim/invariants.h"

namespace rs::sim {
class ChannelWatch {
 public:
  struct Flow {              // of one connection
    uint64_t under_way = 0;  // bytes of chunks sent and not returned as credit
    Epoch epoch;             // that is being sent,
    uint64_t sent = 0;       // and how much of it
  };
  using IsCurrent = std::function<bool(TaskId, Incarnation)>;
  ChannelWatch(const Graph& graph, IsCurrent is_current, Verdict* verdict)  // borrowed
      : graph_(graph), is_current_(std::move(is_current)), verdict_(*verdict) {}

  void sent(const Message& message, Flow* flow);
  static void returned(const Credit& credit, Flow* flow);

  void begin_anew();               // a job without a state: nothing of an earlier start counts
  void ignore(ChannelId channel);  // Its messages are not shown to this watch, so it holds no window back.
  void begin_behind(Epoch epoch);  // a later layout: everybody has that from the one before
  void begin_layout(Epoch epoch);  // The same, after the graph has been replaced by that of the later layout.
  void lying(const std::set<ChannelId>& channels) { lying_ = channels; }
  // A record that looks like a torn tail is cut: its epoch may come with other content while nobody has committed it,
  // and a task may state a smaller last, until its peers see that and stop the job.
  void state_was_damaged() { damaged_ = true; }
  uint64_t largest_chunk() const { return largest_chunk_; }
  uint64_t largest_epoch(TaskId sender) const;        // bytes on all its channels
  std::string not_acknowledged(TaskId sender) const;  // what is on its way; empty: nothing

 private:
  void sent_data(const Message& message, const Data& data, Flow* flow);
  void check_window(const Message& message, Epoch epoch);
  void acknowledged(ChannelId channel, Epoch epoch);
  Epoch acknowledged_to(TaskId sender);  // by all its receivers
  std::string where(ChannelId channel, Epoch epoch) const;

  const Graph& graph_;
  const IsCurrent is_current_;
  Verdict& verdict_;
  uint64_t largest_chunk_ = 0;                                // goes alone when it is above the credit
  std::map<std::pair<ChannelId, Epoch>, uint64_t> released_;  // digest of the first END
  std::map<ChannelId, Epoch> acked_;
  std::map<ChannelId, Epoch> sending_;                           // of the present connection
  std::map<std::pair<ChannelId, Epoch>, uint64_t> epoch_bytes_;  // the most that came of it over one connection
  std::set<ChannelId> lying_;
  bool damaged_ = false;
};
}  // namespace rs::sim
