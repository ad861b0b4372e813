// Any bytes as the messages of a tap, as the order of an inspector, as the lines of a table and as a job with an error.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "cli/inspect/draft_error.h"
#include "cli/inspect/row_table.h"
#include "node/inspect/inspector_start.h"
#include "plan/job.h"
#include "worker/tap_message.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using Format = rs::RowShape::Format;
  const std::string bytes(data, data + size);
  if (const auto request = rs::decode_tap_request({rs::kTapRequestFrame, bytes}))
    RS_CHECK(rs::decode_tap_request(rs::encode_tap(*request)) == request, "it means the same");
  if (const auto sample = rs::decode_tap_sample({rs::kTapSampleFrame, bytes}))
    RS_CHECK(rs::decode_tap_sample(rs::encode_tap(*sample)) == sample, "it means the same");
  rs::decode_inspector_start(bytes).IgnoreError();
  for (const Format format : {Format::kLines, Format::kCells, Format::kJson, Format::kTotals}) {
    const rs::Json table = rs::row_table(
        {.format = format, .columns = {"a", "b"}, .keys = {"a"}, .has_whole_key = true}, bytes + "\n", 4, true);
    for (const rs::Json& row : table["rows"])
      RS_CHECK(row.size() == table["columns"].size(), "each row has a cell for each column");
    RS_CHECK(rs::read_json(rs::dumped(table)).is_object(), "a table is valid JSON");
  }
  if (const rs::Status error = rs::parse_job(bytes).status(); !error.ok())
    RS_CHECK(rs::number_in(rs::draft_error(error, bytes), "column") <= size + 1, "a place lies in the text");
  return 0;
}
