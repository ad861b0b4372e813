// The bytes as a schema with a message, as a message of a fixed schema, as a container file, and as one of its blocks.
#include "codecs/avro/container.h"
#include "codecs/avro/encoder.h"
#include "codecs/avro/test_columns.h"
#include "codecs/test_messages.h"

constexpr char kSchema[] = R"({"type":"record","name":"R","fields":[{"name":"a","type":[
  "null","boolean","float","double","long","string","R",{"type":"array","items":"R"},
  {"type":"enum","name":"E","symbols":["A"]},{"type":"int","logicalType":"date"},
  {"type":"bytes","logicalType":"big-decimal"},{"type":"fixed","name":"F","size":12,"logicalType":"duration"},
  {"type":"fixed","name":"D","size":9,"logicalType":"decimal","precision":20,"scale":3},
  {"type":"map","values":["bytes",{"type":"array","items":"null"},{"type":"string","rainstorm.type":"json"},
    {"type":"long","logicalType":"timestamp-millis"},{"type":"int","logicalType":"time-millis"}]}]}]})";

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace rs::codecs;
  static const auto schema = rs::kAvroCodec.messages->compile({kSchema}).value();
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  exercise_schema(*schema, bytes);
  exercise_codec(rs::kAvroCodec, bytes);
  std::string file = "Obj\x01\x04";
  for (const char* word : {"avro.schema", R"("string")", "avro.codec"}) avro::put_bytes(word, &file);
  avro::put_bytes(avro::kBlockCodecs[size % 4].name, &file);
  avro::put_long(2, &file.append(1 + avro::kMarkerBytes, '\0'));
  avro::put_bytes(bytes, &file);
  const std::string_view container = bytes.starts_with("Obj") ? bytes : file.append(avro::kMarkerBytes, '\0');
  avro_file_text(container, 1 + size / 2, 1 << 16);
  avro_text_by_ranges(std::string(container), 20);
  return 0;
}
