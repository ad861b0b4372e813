#include "connectors/kafka/message_rows.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "codecs/field_columns.h"
#include "format/text/scan.h"

namespace rs {
namespace {
std::string_view first_line_of(std::string_view lines) { return lines.substr(0, lines.find('\n')); }

Status undecodable_message(const Status& cause) {
  return make_error(ErrorId::kStateDamaged,
                    "a message that was valid when it was fetched cannot be decoded: " + std::string(cause.message()));
}
}  // namespace

KafkaMessageRows::KafkaMessageRows(const KafkaLineFormat& format, std::optional<std::vector<JsonPath>> paths)
    : format_(format), paths_(std::move(paths)), columns_(paths_ ? paths_->size() : 0) {}

// The decoder has no registry, so it is made again for each new schema.
void KafkaMessageRows::learn_schemas(const WriterSchemas& schemas) {
  constexpr size_t kMostKnownSchemas = 100;
  const auto is_known = [this](const WriterSchemaPtr& schema) {
    return std::ranges::any_of(known_, [&schema](const WriterSchemaPtr& other) { return other->id == schema->id; });
  };
  if (decoder_ && std::ranges::all_of(schemas, is_known)) return;
  if (known_.size() > kMostKnownSchemas) known_.clear();
  known_.insert(known_.end(), schemas.begin(), schemas.end());
  decoder_.emplace(format_, ValueDecoder::Part::kValue, known_, nullptr);
}

Status KafkaMessageRows::read(const KafkaRun& run, uint64_t offset, const SplitReading::Lines& lines) {
  learn_schemas(run.schemas);
  block_offset_ = offset;
  block_line_ = 0;
  block_.clear();
  for (std::string_view rest = run.lines; !rest.empty();) {
    block_line_ += static_cast<uint32_t>(count_newlines(block_));
    block_offset_ += block_.size();
    block_.clear();
    messages_.clear();
    arena_.clear();
    const Status decoded = paths_ && rest[0] == kKeptMessageMark ? read_vectors(&rest) : read_text(&rest);
    if (!decoded.ok()) return undecodable_message(decoded);
    RS_RETURN_IF_ERROR(lines(block_offset_, block_));
  }
  return Ok();
}

Status KafkaMessageRows::read_text(std::string_view* lines) {
  while (!lines->empty() && block_.size() < kReadBytes && !(paths_ && lines->front() == kKeptMessageMark)) {
    const std::string_view line = first_line_of(*lines);
    lines->remove_prefix(line.size() + 1);
    if (line.starts_with(kKeptMessageMark))
      RS_RETURN_IF_ERROR(decoder_->decode(read_kept_message(line, &arena_), &block_));
    else
      block_ += line;
    block_ += '\n';
  }
  return Ok();
}

// The messages of a block have one type.
Status KafkaMessageRows::read_vectors(std::string_view* lines) {
  constexpr size_t kBlockMessages = 1024;
  codecs::FieldColumns* batch = nullptr;
  while (lines->starts_with(kKeptMessageMark) && messages_.size() < kBlockMessages) {
    const std::string_view line = first_line_of(*lines);
    const KeptMessage message = read_kept_message(line, &arena_);
    std::string_view body;
    RS_ASSIGN_OR_RETURN(columns, decoder_->columns_of(message, paths_.value(), &body));
    if (columns == nullptr) return absl::InvalidArgumentError("its schema has changed");
    if (batch == nullptr) (batch = columns)->begin_batch(kBlockMessages);
    if (columns != batch || batch->json_bytes() >= kReadBytes) break;
    RS_RETURN_IF_ERROR(batch->read(&body, messages_.size(), &arena_));
    messages_.push_back(message);
    lines->remove_prefix(line.size() + 1);
  }
  RS_CHECK(batch != nullptr, "the first line is a kept message");
  batch->end_batch(messages_.size(), columns_, &arena_);
  block_.assign(messages_.size(), '\n');
  return Ok();
}

uint32_t KafkaMessageRows::line_at(uint64_t offset) const {
  RS_CHECK(offset >= block_offset_, "the line belongs to the last block");
  return block_line_ +
         static_cast<uint32_t>(count_newlines(std::string_view(block_).substr(0, offset - block_offset_)));
}

const rows::Vector& KafkaMessageRows::column(const JsonPath& path) const {
  const std::vector<JsonPath>& paths = paths_.value();
  return columns_.at(static_cast<size_t>(std::ranges::find(paths, path) - paths.begin()));
}

StatusOr<std::string> KafkaMessageRows::whole_row(size_t row) const {
  std::string json;
  const Status decoded = decoder_->decode(messages_.at(row), &json);
  if (!decoded.ok()) return undecodable_message(decoded);
  return json;
}
}  // namespace rs
