// Decodes the kept messages of a split: into vectors if the job reads only named columns, and otherwise into JSON.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/kafka/kept_message.h"
#include "connectors/kafka/run.h"
#include "connectors/kafka/schemas/decoder.h"
#include "engine/source/source.h"
#include "format/typed_rows.h"
#include "rows/vector/vector.h"

namespace rs {
class KafkaMessageRows final : public TypedRows {
 public:
  // The format outlives this object. See columnar::ScanPlan for the paths.
  KafkaMessageRows(const KafkaLineFormat& format, std::optional<std::vector<JsonPath>> paths);

  // Passes the lines of the run in blocks, whose offsets grow from `offset` on.
  Status read(const KafkaRun& run, uint64_t offset, const SplitReading::Lines& lines);
  // These two refer to the block that was passed last.
  bool has_vectors() const { return !messages_.empty(); }
  uint32_t line_at(uint64_t offset) const;  // Its number in the run, from 0.

  const char* first_line() const override { return block_.data(); }
  const rows::Vector& column(const JsonPath& path) const override;
  std::string json(size_t row) const override { return whole_row(row).value_or("{}"); }
  StatusOr<std::string> whole_row(size_t row) const override;

 private:
  void learn_schemas(const WriterSchemas& schemas);
  Status read_text(std::string_view* lines);
  Status read_vectors(std::string_view* lines);

  const KafkaLineFormat& format_;
  const std::optional<std::vector<JsonPath>> paths_;
  WriterSchemas known_;
  mutable std::optional<ValueDecoder> decoder_;

  std::string block_;
  uint64_t block_offset_ = 0;
  uint32_t block_line_ = 0;
  std::vector<KeptMessage> messages_;
  std::vector<rows::Vector> columns_;
  rows::Arena arena_;
};
}  // namespace rs
