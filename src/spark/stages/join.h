// Translates `join` into DataFrame.join().
#pragma once
#include <array>
#include <string>
#include <vector>

#include "operators/join/specs.h"
#include "spark/stages/frame.h"

namespace rs::spark {
struct JoinInput {
  Frame* frame = nullptr;
  const JoinInputSpec* spec = nullptr;
  std::vector<Datum> slots = {};  // After its program.
};

// The left frame receives the joined rows. `zone` is the value of zone= in the window stage. Errors: kNotInSpark.
Status translate_join(const JoinSpec& spec, const std::array<JoinInput, 2>& inputs, const std::string& zone);
}  // namespace rs::spark
