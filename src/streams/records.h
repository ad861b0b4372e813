// The contents of a stream's files (docs/internals/formats/stream.md): the definition, the records of a journal, and
// the index of a segment.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "storage/protocol.h"

namespace rs::streams {
struct Definition {
  std::string name;
  Uuid id;
  storage::Retention retention;
  uint32_t partitions = 1;
};

// The first answer to an append, and what identifies its repeats.
struct Receipt {
  uint64_t digest = 0;
  uint64_t offset = 0, bytes = 0, lines = 0;
};

struct WriterRow {
  storage::WriterId writer;
  bool temporary = false, closed = false;
  int64_t active_ns = 0;  // When it was last opened, appended or was closed.
  uint64_t sequence = 0;
  Receipt receipt = {};  // Of the append with that sequence number.
  std::string label = {}, token = {};
};

struct KeyRow {
  Uuid key;  // An upload id, or a hash of an idempotency key.
  int64_t time_ns = 0;
  Receipt receipt = {};
};

struct PartitionRow {
  std::string label;
  int64_t last_append_ns = 0;
  std::optional<int64_t> watermark_ns = {};
};

// S5: the first record of each journal.
struct Checkpoint {
  uint64_t end = 0, end_line = 0;
  int64_t time_ns = 0;
  storage::Retention retention = {};
  std::vector<WriterRow> writers = {};
  std::vector<KeyRow> keys = {}, uploads = {};  // Oldest first.
  std::vector<PartitionRow> partitions = {};
};

struct WriterOpened {
  int64_t time_ns = 0;
  storage::WriterId writer;
  std::string label = {};
  bool temporary = false;
};

struct WriterClosed {
  int64_t time_ns = 0;
  storage::WriterId writer;
};

struct LogRun {
  std::string log;
  uint64_t bytes = 0;
};

// One append. Its text follows the record.
struct Lines {
  int64_t time_ns = 0;
  uint64_t bytes = 0, lines = 0, digest = 0;
  Uuid writer = {};  // With a writer: its sequence number and token. Without: the key, or else the upload id.
  uint64_t sequence = 0;
  std::string token = {};
  Uuid key = {}, upload = {};
  std::string label = {};
  std::optional<int64_t> watermark_ns = {};
  std::vector<LogRun> runs = {};
};

struct RetentionSet {
  storage::Retention retention;
};

struct Seal {};  // S4: the last record of a journal that has a successor.

// The order is part of the format.
using Record = std::variant<Checkpoint, WriterOpened, WriterClosed, Lines, RetentionSet, Seal>;

// A run of lines with one append, one writer and one log. It ends where the next row begins.
struct IndexRow {
  uint64_t offset = 0;
  int64_t time_ns = 0;
  uint32_t label = 0, log = 0;  // Positions in Index::names.
  std::optional<int64_t> watermark_ns = {};
};

struct Index {
  std::vector<std::string> names;
  std::vector<IndexRow> rows;  // Offsets and times never decrease.

  std::optional<uint64_t> offset_at(int64_t time_ns) const;  // Of the first row appended at or after that time.
  // Adds the runs from `offset` to `end` to an empty page, or as many of them as fit into a reply.
  void fill_page(uint64_t offset, uint64_t end, storage::IndexPage* page) const;
};

bool runs_cover(const std::vector<LogRun>& runs, uint64_t bytes);  // True also if there are none.

std::string encode_definition(Definition definition);
std::string encode_record(Record record);
std::string encode_index(Index index);

// Each returns nothing if the bytes are malformed or of another version.
std::optional<Definition> decode_definition(std::string_view bytes);
std::optional<Index> decode_index(std::string_view bytes);
// Consumes one record and its text from the front of `journal`.
std::optional<Record> take_record(std::string_view* journal, std::string_view* text);
}  // namespace rs::streams
