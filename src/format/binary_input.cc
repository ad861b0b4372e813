#include "format/binary_input.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "format/packing.h"

namespace rs {
std::string_view binary_input_kind(std::string_view beginning) {
  using namespace std::string_view_literals;
  static constexpr std::pair<std::string_view, std::string_view> kSignatures[] = {
      {"ORC", "an ORC file"},
      {"ARROW1", "an Arrow file"},
      {"FEA1", "a Feather file"},
      {"\xff\xff\xff\xff", "an Arrow stream"},
      {"PAR1", "a Parquet file"},
      {"PARE", "an encrypted Parquet file"},
      {"Obj\x01", "an Avro file"},
      {"\xc3\x01", "a single Avro object"},
      {"SEQ\x06", "a Hadoop SequenceFile"},
      {"\x89HDF", "an HDF5 file"},
      {"\x93NUMPY", "a NumPy array"},
      {"PGCOPY\n", "PostgreSQL's binary COPY format"},
      {"\xff\x06\0\0sNaPpY"sv, "compressed by Snappy"},
  };
  const std::string_view head = beginning.substr(0, kSignatureBytes);
  // Logs have colours and holes of NUL bytes, and Hive separates its fields by the bytes 1 to 3.
  const auto is_control = [](uint8_t c) { return c > 3 && c < 0x1b && (c < '\t' || c > '\r'); };
  const auto controls = static_cast<size_t>(std::ranges::count_if(head, is_control));
  if (controls == 0 && head.find('\0') == head.npos) return {};
  for (const auto& [signature, kind] : kSignatures)
    if (head.starts_with(signature)) return kind;
  // The prefix is a zero and an id of four bytes, which is small in practice.
  if (head.size() > 5 && head.starts_with("\0\0"sv) && head.substr(2, 3) != "\0\0\0"sv &&
      static_cast<uint8_t>(head[2]) < 8)
    return "Avro, Protobuf or JSON with the prefix of a schema registry";
  return controls >= 8 && controls * 32 >= head.size() ? "binary data of an unknown format" : "";
}

std::string binary_warning(std::string_view beginning, std::string_view name) {
  const std::string_view kind = binary_input_kind(beginning);
  RS_CHECK(kind.empty() || !beginning.empty(), "an empty input is text");
  return kind.empty() ? "" : std::string(name).append(" seems to be ").append(kind).append(", but is read as text");
}
}  // namespace rs
