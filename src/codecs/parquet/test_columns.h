// Parquet files in memory, for tests and fuzzers.
#pragma once
#include <string>
#include <utility>

#include "codecs/codec.h"
#include "codecs/infer_types.h"
#include "codecs/memory_file.h"
#include "codecs/parquet/write_file.h"
#include "format/text/scan.h"

namespace rs::codecs {
inline StatusOr<DataType> inferred_columns(std::string_view lines, TypeHints hints = {}) {
  TypeInference inference(std::move(hints));
  Status status;
  for_each_line(lines, [&](std::string_view line) { status.Update(inference.add_row(line)); });
  RS_RETURN_IF_ERROR(status);
  return inference.columns();
}

inline StatusOr<std::string> rows_of_parquet(std::string bytes) {
  MemoryFile file(std::move(bytes));
  const std::unique_ptr<FileDecoder> decoder = kParquetCodec.files->open_decoder(&file);
  for (std::string lines;;) {
    RS_ASSIGN_OR_RETURN(got, decoder->read(&lines));
    if (got == io::ReadResult::Kind::kEof) return lines;
  }
}

// Writes the lines with these columns, and reads them again.
inline StatusOr<std::string> round_trip(std::string_view lines, const DataType& columns,
                                        const char* compression = "none") {
  std::string file;
  const auto append = [&file](std::string_view bytes) {
    file += bytes;
    return Ok();
  };
  RS_ASSIGN_OR_RETURN(encoder, open_parquet_encoder(columns, compression, append));
  Status status;
  for_each_line(lines, [&](std::string_view line) {
    if (status.ok()) status = encoder->add_row(line);
  });
  RS_RETURN_IF_ERROR(status);
  RS_RETURN_IF_ERROR(encoder->close());
  return rows_of_parquet(std::move(file));
}
}  // namespace rs::codecs
