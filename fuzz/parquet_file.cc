// The bytes as a Parquet file, or as triples that each change one byte of a valid file. Files of other writers make a
// good corpus, because they have more encodings and often no checksums.
#include <cstdint>
#include <string>

#include "codecs/parquet/test_reads.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static const std::string valid = rs::codecs::example_parquet(12);
  std::string file(reinterpret_cast<const char*>(data), size);
  if (!file.ends_with("PAR1")) {
    file = valid;
    for (size_t i = 0; i + 3 <= size; i += 3)
      file[(data[i] * 256u + data[i + 1]) % file.size()] = static_cast<char>(data[i + 2]);
  }
  rs::codecs::read_in_all_ways(file).IgnoreError();
  return 0;
}
