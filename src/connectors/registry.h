// Declares the descriptors that connectors.def lists. The file that defines one includes this header.
#pragma once
#include "connectors/connector.h"

namespace rs {
#define RS_SOURCE(name) extern const SourceConnector name;
#define RS_SINK(name) extern const SinkConnector name;
#include "connectors/connectors.def"
#undef RS_SOURCE
#undef RS_SINK
}  // namespace rs
