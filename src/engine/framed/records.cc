#include "engine/framed/records.h"

#include <charconv>

#include "absl/strings/str_cat.h"

namespace rs::framed {
namespace {
size_t take_size(std::string_view* text) {
  size_t size = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), size);
  RS_CHECK(error == std::errc() && size < text->size(), "a record is as put_record() made it");
  text->remove_prefix(static_cast<size_t>(end - text->data()) + 1);
  return size;
}
}  // namespace

void put_record(std::string* out, const Record& record) {
  const std::string state = !record.has_state ? "" : record.value ? "+" + std::string(*record.value) : "-";
  absl::StrAppend(out, record.key.size(), " ", state.size(), " ");
  out->append(record.key).append(state).append(record.line);
}

Record parse_record(std::string_view text) {
  text = text.substr(0, text.find('\n') + 1);
  const size_t key_size = take_size(&text), state_size = take_size(&text);
  RS_CHECK(key_size + state_size < text.size(), "a line follows the key and the state");
  const std::string_view state = text.substr(key_size, state_size);
  Record record{
      .key = text.substr(0, key_size), .line = text.substr(key_size + state_size), .has_state = state_size > 0};
  if (state.starts_with('+')) record.value = state.substr(1);
  return record;
}

std::string records_of(const Chunk& keyed) {
  std::string records;
  for_each_tuple(keyed, [&](std::string_view key, std::string_view line) { put_record(&records, {key, line}); });
  return records;
}

Chunk chunk_of(std::string_view records) {
  std::string payload;
  uint64_t tuples = 0;
  for (; !records.empty(); records.remove_prefix(records.find('\n') + 1), ++tuples) {
    const Record record = parse_record(records);
    put_string(&payload, record.key);
    put_string(&payload, record.line);
  }
  return make_chunk(Epoch(0), {}, PayloadKind::kKeyed, std::move(payload), tuples);
}

Record first_record(const Chunk& keyed) {
  RS_CHECK(keyed.kind == PayloadKind::kKeyed, "only a keyed chunk has records");
  ByteReader in(*keyed.payload);
  return {.key = in.string(), .line = in.string()};
}
}  // namespace rs::framed
