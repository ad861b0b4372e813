#include "engine/task/line_limit.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "engine/selection.h"
#include "engine/task/chunk.h"

namespace rs {
namespace {
class LineLimit final : public Operator {
 public:
  explicit LineLimit(size_t max_line_bytes) : max_line_bytes_(max_line_bytes) {}

  Status process(const Batch& in, Emitter& out) override {
    if (std::ranges::none_of(in.runs, [this](Run run) { return run.end - run.begin > max_line_bytes_; }))
      return out.emit(in);
    Status status;
    const bool keeps_all = selection_.keep(in, [&](std::string_view line) {
      const Status why = check_made_line(line, max_line_bytes_);
      if (!why.ok()) status.Update(out.refuse(line, why));
      return why.ok();
    });
    RS_RETURN_IF_ERROR(status);
    const Batch rest = keeps_all ? in : selection_.of(in);
    return rest.runs.empty() ? Ok() : out.emit(rest);
  }

 private:
  const size_t max_line_bytes_;
  Selection selection_;
};
}  // namespace

Status check_made_line(std::string_view line, size_t max_line_bytes) {
  if (line.size() <= max_line_bytes + kKeyRoom) return Ok();
  return make_error(ErrorId::kLineTooLong,
                    absl::StrCat("a stage produced a line of ", line.size(), " bytes; the limit is ", max_line_bytes),
                    {{"next", "make the stage write shorter lines, splitting them if necessary"}});
}

OperatorSpecPtr line_limit(size_t max_line_bytes) {
  return custom_operator([max_line_bytes] { return std::make_unique<LineLimit>(max_line_bytes); });
}
}  // namespace rs
