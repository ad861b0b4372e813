#include "connectors/kafka/run.h"

#include <algorithm>

#include "base/check.h"
#include "engine/source/source.h"

namespace rs {
void KafkaRun::add(int64_t offset, const MessageLines& made) {
  RS_CHECK(made.count > 0 && (count == 0 || offset >= end), "the messages of a partition arrive in order");
  if (count == 0)
    first = offset;
  else if (offset != end)
    jumps.emplace_back(count, offset);
  for (uint32_t line = 1; line < made.count; ++line) jumps.emplace_back(count + line, offset);
  end = offset + 1;
  count += made.count;
  lines.append(made.text);
  if (!made.text.ends_with('\n')) lines.push_back('\n');
  for (const WriterSchemaPtr* const schema : {made.key_schema, made.schema})
    if (schema != nullptr && *schema != nullptr && std::ranges::find(schemas, *schema) == schemas.end())
      schemas.push_back(*schema);
}

uint32_t KafkaRun::whole_messages(uint64_t wanted) const {
  RS_CHECK(wanted > 0, "a split has lines");
  auto taken = static_cast<uint32_t>(std::min<uint64_t>(wanted, count));
  while (taken < count && offset_of(taken) == offset_of(taken - 1)) ++taken;
  return taken;
}

int64_t KafkaRun::offset_of(uint32_t line) const {
  const auto after = std::ranges::upper_bound(jumps, line, {}, &std::pair<uint32_t, int64_t>::first);
  return after == jumps.begin() ? first + line : std::prev(after)->second + (line - std::prev(after)->first);
}

KafkaRun KafkaRun::take_first(uint32_t taken) {
  RS_CHECK(taken > 0 && taken < count, "both parts have lines");
  KafkaRun front{partition, first, offset_of(taken - 1) + 1, taken, refusal, std::string(first_lines(lines, taken))};
  front.schemas = schemas;
  first = offset_of(taken);
  RS_CHECK(front.end <= first, "a position never lies within a message");
  count -= taken;
  lines.erase(0, front.lines.size());
  for (const auto& [line, offset] : std::exchange(jumps, {})) {
    if (line < taken) front.jumps.emplace_back(line, offset);
    if (line > taken) jumps.emplace_back(line - taken, offset);
  }
  return front;
}
}  // namespace rs
