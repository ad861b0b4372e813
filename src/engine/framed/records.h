// The lines of a keyed operator as text, for the search for a bad line (engine/program/bisection.h), which knows only
// lines.
//
// A record is "KEY-SIZE STATE-SIZE " followed by the key, the state and the line. The state is normally empty. A
// witness carries the state with which it succeeded, because it might fail with the state that its key has now.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/task/chunk.h"

namespace rs::framed {
struct Record {
  std::string_view key;
  std::string_view line;  // With its newline.
  bool has_state = false;
  std::optional<std::string_view> value = {};  // Of that state.
};

void put_record(std::string* out, const Record& record);
Record parse_record(std::string_view text);  // Takes the first one.

// Calls visit(key, line with its newline) for each tuple of a keyed chunk.
template <class Visit>
void for_each_tuple(const Chunk& chunk, Visit&& visit) {
  RS_CHECK(chunk.kind == PayloadKind::kKeyed, "lines that are routed by key bring their keys");
  for (ByteReader in(*chunk.payload); !in.done();) {
    const std::string_view key = in.string(), line = in.string();
    RS_CHECK(in.ok(), "a chunk is as its sender made it");
    visit(key, line);
  }
}

std::string records_of(const Chunk& keyed);
Chunk chunk_of(std::string_view records);  // There must be at least one.
Record first_record(const Chunk& keyed);
}  // namespace rs::framed
