// Carries rows along one edge of a plan during a fill, to the input of a group.
#pragma once

#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "engine/errors/row_errors.h"
#include "engine/task/chunk_router.h"
#include "engine/task/spool.h"
#include "plan/group_graph.h"

namespace rs {

struct FillInput {
  std::deque<Chunk> chunks;
  RowErrors errors;

  StatusOr<Chunk> take_chunk() {  // REQUIRES: there is one.
    Chunk first = std::move(chunks.front());
    chunks.pop_front();
    return loaded(std::move(first));
  }
};

class FillRoute final : private Emitter {
 public:
  struct Options {
    OperatorSpecPtr combiner = nullptr;  // Without one, the input gets lines, which begin with the edge's prefix.
    uint32_t error_owner = 0;            // See OutputSpec.
    bool skips_failed_rows = false;      // The job has already dealt with them.
    OperatorSpecPtr last = nullptr;      // If it is set, it follows the operators of the edge.
  };

  // The edge, the input and the spool must outlive the route.
  FillRoute(const GroupEdge& edge, Options options, FillInput* input, Spool* spool);

  Status add(std::string_view lines);
  Status add(const Batch& batch) { return chain_.process(batch); }
  Status add(const Chunk& chunk) { return chain_.process_chunk(chunk); }
  void finish(const RowErrors& errors);  // Ends a round. They are the changes of those in the sender's own input.

 private:
  Status emit(const Batch& batch) override;
  Status refuse(std::string_view line, const Status& why) override;
  void flush();

  const GroupEdge& edge_;
  const Options options_;
  FillInput& input_;
  Spool& spool_;
  Chain chain_;
  const std::unique_ptr<Combiner> combiner_;
  std::string lines_;
  bool has_keys_ = false;  // The lines are a payload of the kind kKeyed.
  RowErrors errors_;
};

}  // namespace rs
