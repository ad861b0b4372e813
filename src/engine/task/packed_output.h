// Compresses the output of a sink whose file is named .gz or .zst (E12e).
#pragma once
#include <memory>
#include <string>

#include "engine/graph.h"
#include "engine/sink.h"
#include "engine/task/spool.h"
#include "format/packer.h"

namespace rs {
// The compression of a sink that writes one file, locally or in HyDFS, in a job with these rules. Any other sink has
// kNone; a partitioned one finds its compression in the name of its files.
Packing packing_of_sink(const SinkSpecPhysical& sink, const Rules& rules);

// Returns a sink that passes each append to `file` as one member, or `file` itself with kNone. A writer without a token
// first appends an empty member, so that an output without lines is valid too. `last_token` is the one that `file` was
// opened with. It and `spool` outlive the sink.
std::unique_ptr<Sink> with_packing(Packing packing, std::unique_ptr<Sink> file, const std::string* last_token,
                                   Spool* spool);
}  // namespace rs
