// What a node writes to the standard input of `rainstorm inspector`.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "api/inspection_service.h"

namespace rs {
constexpr std::string_view kInspectorCommand = "inspector";

struct InspectorStart {
  InspectionOrder order;
  std::string cluster, node;  // The cluster's directory and the node's name, by which the inspector finds the API.
  std::string key_file;       // For TLS to tasks.
  std::string spec = {};      // The HyDFS file with the job's present plan. Empty if the node does not know the job.
  uint32_t layout = 0;        // Of that plan.
};

std::string encode_inspector_start(const InspectorStart& start);
StatusOr<InspectorStart> decode_inspector_start(std::string_view bytes);  // kPeerVersion
}  // namespace rs
