// What the tests and the fuzzers of Avro and Protobuf share.
#pragma once
#include <string>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "codecs/codec.h"
#include "codecs/field_columns.h"
#include "codecs/file_codec.h"
#include "codecs/message_codec.h"
#include "format/file_view.h"
#include "format/json/scanner.h"
#include "format/text/byte_vector.h"
#include "rows/value/convert.h"

namespace rs::codecs {
using Framing = MessageSchema::Framing;

inline std::string from_hex(std::string digits) {
  std::erase(digits, ' ');
  return absl::HexStringToBytes(digits);
}

// These three return the error's message in place of a result.
inline std::string decoded(MessageSchema& schema, std::string_view message, Framing framing = Framing::kBare,
                           size_t most_bytes = 1 << 16) {
  static JsonScanner scanner({});
  std::string json = " ";
  const Status status = schema.decode(message, framing, most_bytes, &json);
  RS_CHECK(status.ok() || (absl::IsInvalidArgument(status) && json == " "), "an error leaves the output as it was");
  if (!status.ok()) return std::string(status.message());
  RS_CHECK(scanner.scan(json) && json[1] == '{' && json.find('\n') == json.npos, "a row is one object on one line");
  RS_CHECK(json.size() - 1 <= most_bytes, "a row keeps its limit");
  return json.substr(1);
}

inline std::string encoded(MessageSchema& schema, std::string_view json, Framing framing = Framing::kBare) {
  std::string message = " ";
  const Status status = schema.encode(json, framing, &message);
  RS_CHECK(status.ok() || (absl::IsInvalidArgument(status) && message == " "), "an error leaves the output as it was");
  return status.ok() ? message.substr(1) : std::string(status.message());
}

inline std::string compiled_columns(const Codec& codec, const SchemaText& text) {
  const auto schema = codec.messages->compile(text);
  return schema.ok() ? schema_text((*schema)->row_type()) : std::string(schema.status().message());
}

// Checks that the vectors of a message stand for what parsing its row gives, and that a message without a row has none.
inline void check_vectors_of_message(MessageSchema& schema, std::string_view message, Framing framing) {
  std::vector<JsonPath> paths;
  for (const DataType& column : schema.row_type().children) paths.push_back({{column.name}});
  PaddedText padded;
  std::string_view body(padded.assign(message), message.size());
  FieldColumns* const reader = schema.columns_of(&body, framing, paths);
  const std::string row = decoded(schema, message, framing);
  if (reader == nullptr || row.ends_with("as JSON")) return;
  rows::Arena arena;
  reader->begin_batch(1);
  const Status status = reader->read(&body, 0, &arena);
  if (std::string(status.message()).ends_with("64 bytes")) return;
  RS_CHECK((status.ok() && body.empty()) == (row[0] == '{'), "both accept the same messages");
  if (row[0] != '{') return;
  std::vector<rows::Vector> columns(paths.size());
  reader->end_batch(1, columns, &arena);
  for (size_t i = 0; i < paths.size(); ++i) {
    const rows::Value of_vector = rows::value_at(columns[i], 0, &arena);
    const rows::Value of_row = ValueMaker(paths[i]).of_json(row, &arena);
    RS_CHECK(of_vector.type == of_row.type && rows::to_text(of_vector, &arena) == rows::to_text(of_row, &arena),
             "a vector has the values of the rows");
  }
}

// Takes any bytes as a message and as a row.
inline void exercise_schema(MessageSchema& schema, std::string_view bytes) {
  decoded(schema, bytes, Framing::kRegistry, 500);
  check_vectors_of_message(schema, bytes, Framing::kBare);
  for (const std::string& row : {decoded(schema, bytes, Framing::kBare, 2000), std::string(bytes)}) {
    if (std::string message; schema.encode(row, Framing::kBare, &message).ok()) {
      const std::string again = decoded(schema, message);
      RS_CHECK(
          again[0] == '{' || again.ends_with("as JSON") || again.ends_with("decimal") || again.ends_with("64 bytes"),
          "what is written can be read, unless it is too long or the schema has a bad default for a decimal");
    }
  }
}

// The bytes up to the first NUL are a schema, and the others a message.
inline void exercise_codec(const Codec& codec, std::string_view bytes) {
  const auto schema = codec.messages->compile({std::string(bytes.substr(0, bytes.find('\0')))});
  if (!schema.ok()) return;
  RS_CHECK(parse_schema(schema_text((*schema)->row_type())).value() == (*schema)->row_type(),
           "the columns can be stored");
  exercise_schema(**schema, bytes.substr(bytes.find('\0') + 1));
}

// A pipe that gives a few bytes at a time, and waits before each read.
class TricklingFile final : public FileView {
 public:
  TricklingFile(std::string_view bytes, size_t step) : FileView(nullptr), bytes_(bytes), step_(step) {}
  StatusOr<uint64_t> size() override { return absl::UnimplementedError("a pipe has no size"); }
  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    RS_CHECK(offset == offset_, "a pipe is read forwards");
    if (++reads_ % 2 == 1) return io::ReadResult{io::ReadResult::Kind::kWait};
    offset_ += bytes_.copy(to.data(), std::min(to.size(), step_), offset);
    return offset_ == offset ? io::ReadResult{} : io::ReadResult{io::ReadResult::Kind::kData, offset_ - offset};
  }

 private:
  std::string_view bytes_;
  size_t step_, offset_ = 0, reads_ = 0;
};

// Returns the lines, followed by the error's message if there is one.
inline std::string avro_file_text(std::string_view bytes, size_t step = SIZE_MAX, size_t enough_bytes = SIZE_MAX) {
  TricklingFile file(bytes, step);
  const std::unique_ptr<FileDecoder> decoder = kAvroCodec.files->open_decoder(&file);
  std::string lines;
  while (lines.size() < enough_bytes) {
    const StatusOr<io::ReadResult::Kind> outcome = decoder->read(&lines);
    RS_CHECK(outcome.ok() || absl::IsDataLoss(outcome.status()), "damage has one code");
    if (!outcome.ok() || *outcome == io::ReadResult::Kind::kEof) return lines + std::string(outcome.status().message());
  }
  return lines;
}
}  // namespace rs::codecs
