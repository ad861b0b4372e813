#include "engine/log/log_progress.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/log/task_log.h"

namespace rs {
Status LogProgress::add(std::string_view record) {
  for (ByteReader in(record); !in.done();) {
    const auto kind = in.fixed<uint8_t>();
    const std::string_view body = in.string();
    if (!in.ok()) return make_error(ErrorId::kStateDamaged, "a record of a task's log cannot be read");
    if (static_cast<Section>(kind) == Section::kPart) {
      ByteReader part(body);
      if (part.varint() == 0) parts_.clear();
      parts_ += part.raw(part.remaining());
    } else if (static_cast<Section>(kind) == Section::kRest && !body.empty()) {
      RS_RETURN_IF_ERROR(take_section(static_cast<uint8_t>(body[0]), std::exchange(parts_, {}).append(body.substr(1))));
    } else {
      RS_RETURN_IF_ERROR(take_section(kind, body));
    }
  }
  return Ok();
}

Status LogProgress::take_section(uint8_t kind, std::string_view body) {
  const auto section = static_cast<Section>(kind);
  if (section == Section::kCommit || section == Section::kSnapshot) {
    ByteReader in(body);
    last_ = std::max(last_, Epoch(in.varint()));
    is_final_ |= section == Section::kCommit && (in.fixed<uint8_t>() & 1) != 0;
  } else if (section == Section::kSource || section == Section::kTimedSource || section == Section::kFilteredSource) {
    std::string alone(1, static_cast<char>(kind));
    put_string(&alone, body);
    RS_ASSIGN_OR_RETURN(history, read_history({.records = {{1, std::move(alone)}}}));
    RS_CHECK(history.sources.size() == 1, "the record has one section");
    last_ = history.sources[0].record.epoch;
    is_final_ = history.sources[0].record.shares.at(0).final;
  }
  return Ok();
}
}  // namespace rs
