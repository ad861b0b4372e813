// Turns a message into the lines that a job reads. The first read and a replay share it, so they cannot differ.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/kafka/line_format.h"
#include "connectors/kafka/run.h"
#include "connectors/kafka/schemas/decoder.h"
#include "format/json/scanner.h"

namespace rs {
class KafkaLineMaker {
 public:
  // The last two are as for ValueDecoder, and are ignored unless the values or the keys have a codec.
  KafkaLineMaker(const KafkaLineFormat& format, const WriterSchemas& known, std::unique_ptr<SchemaRegistry> registry);

  // *lines borrows from the message and from this object, until the next call. An error is not the message's fault.
  Status make(const KafkaMessage& message, MessageLines* lines);
  MessageLines refuse(const KafkaMessage& message, KafkaRefusal refusal, std::string reason = "");
  ValueDecoder* decoder() { return decoder_ ? &*decoder_ : nullptr; }
  Status refresh();  // See ValueDecoder for both.
  std::string take_warning();

 private:
  Status make_decoded(const KafkaMessage& message, MessageLines* lines);
  Status decode_key(const KafkaMessage& message);
  MessageLines change_line(const KafkaMessage& message);
  MessageLines text_lines(const KafkaMessage& message);
  std::optional<MessageLines> split_records(std::string_view value);

  const KafkaLineFormat format_;
  std::optional<ValueDecoder> decoder_, key_decoder_;
  const bool names_records_;
  JsonScanner scanner_{{}};
  std::string text_, scratch_, key_, reason_;
  std::vector<std::string_view> objects_;
};
}  // namespace rs
