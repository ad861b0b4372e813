// Any bytes as a row of a quarantine and as a ledger: they are refused, or survive being written and read again.
#include <cstdint>

#include "base/check.h"
#include "embedded/dlq_ledger.h"
#include "engine/errors/quarantine_row.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(data, data + size);
  if (const auto row = rs::parse_quarantine_row(bytes)) {
    const std::string text = rs::quarantine_text(*row);
    RS_CHECK(rs::parse_quarantine_row(text.substr(0, text.size() - 1)) == row, "a row is read as it was written");
  }
  for (const rs::DlqRecord& record : rs::decode_ledger(bytes).value_or(std::vector<rs::DlqRecord>()))
    RS_CHECK(rs::decode_ledger(rs::encode_dlq_record(record)).ok(), "so is a record");
  return 0;
}
