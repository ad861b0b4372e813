// The base of operators that write each row anew, and refuse those that they cannot read.
#pragma once
#include <string_view>

#include "operators/line_output.h"

namespace rs {
class RowRewriter : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override {
    output_.begin();
    Status status;
    const auto add = [&](std::string_view line) {
      if (!status.ok()) return;
      const StatusOr<std::string_view> row = rewrite(line);
      if (row.ok()) output_.text.append(*row).push_back('\n');
      if (!row.ok() || output_.full()) status = output_.emit(in, out);
      if (row.ok() || !status.ok()) return;
      output_.skip();
      status = out.refuse(line, row.status());
    };
    for (const Run& run : in.runs) for_each_line(text_of(in, run), add);
    return status.ok() ? output_.emit(in, out) : status;
  }

 private:
  virtual StatusOr<std::string_view> rewrite(std::string_view line) = 0;  // Valid until the next call.
  LineOutput output_;
};
}  // namespace rs
