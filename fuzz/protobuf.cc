// The bytes as a schema with a message, as a descriptor, and as a message of a fixed schema.
#include "codecs/test_messages.h"

constexpr char kSchema[] = R"(package google; import "confluent/type/decimal.proto"; import "google/type/date.proto";
  import "google/type/timeofday.proto"; import "google/protobuf/struct.proto";
  import "google/protobuf/timestamp.proto"; import "google/protobuf/duration.proto";
  message M {
    repeated M a = 1; map<sint32, M> b = 2; repeated float c = 3 [packed = true]; repeated E d = 4;
    oneof o { M e = 5; string f = 6; bytes g = 7; }
    optional group H = 8 { required fixed64 a = 1; }
    optional protobuf.Value i = 9; optional protobuf.Timestamp j = 10; optional protobuf.Duration k = 11;
    optional type.Date l = 12; optional type.TimeOfDay m = 13; optional confluent.type.Decimal n = 15;
  }
  enum E { A = 1; })";

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace rs::codecs;
  static const auto schema = rs::kProtobufCodec.messages->compile({kSchema}).value();
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  exercise_schema(*schema, bytes);
  exercise_codec(rs::kProtobufCodec, bytes);
  exercise_codec(rs::kProtobufCodec, absl::Base64Escape(bytes) + '\0' + bytes);
  return 0;
}
