// How the sink `stream:` writes to a stream with several partitions (S9). Results with a key are distributed by it. All
// others go to one partition, which is drawn when the job first starts, and so keep their order.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "connectors/connector.h"

namespace rs {
// The planner passes the key to the connector in this setting, which users cannot write.
constexpr char kStreamKeySetting[] = " key";

struct StreamKey {
  std::vector<std::string> members = {};  // Of a JSON object.
  std::vector<uint32_t> fields = {};      // Of a line with tabs, from 1.
  bool empty() const { return members.empty() && fields.empty(); }
};
std::string encode_stream_key(StreamKey key);

// Returns SinkSpecPhysical::config for the stream that `info` describes. `random` chooses the partition.
std::string stream_sink_config(const SinkAddress& sink, const storage::Info& info, const Uuid& random);

std::string stored_stream_key(const SinkSpecPhysical& sink);  // Empty unless the sink distributes its rows.

// The partition that the sink writes, or the whole stream. REQUIRES: the sink is a resolved `stream:`.
storage::Target output_stream(const SinkSpecPhysical& sink);
std::unique_ptr<Sink> open_stream_sink(const SinkContext& context);
}  // namespace rs
