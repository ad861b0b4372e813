// Writes events of the binary log, for the tests and the fuzzer of its decoder.
#pragma once
#include <isa-l/crc.h>

#include <string>
#include <string_view>
#include <vector>

#include "connectors/mysql/log/log_decoder.h"

namespace rs::mysql {
inline std::string log_event(uint8_t type, std::string_view body) {
  std::string event(4, '\0');
  event.append(1, static_cast<char>(type)).append(4, '\0');
  put_fixed(&event, static_cast<uint32_t>(19 + body.size() + 4));
  event.append(6, '\0').append(body);
  put_fixed(&event, crc32_gzip_refl(0, reinterpret_cast<const unsigned char*>(event.data()), event.size()));
  return event;
}

inline std::string gtid_event(uint64_t number) {
  std::string body(17, '\1');
  put_fixed(&body, number);
  return log_event(33, body.append(17 + 7, '\1'));
}

// Returns a line for each entry, and "damaged" for the first error.
inline std::vector<std::string> decoded_entries(const std::vector<std::string>& events) {
  LogDecoder decoder(
      {{255, std::make_shared<Charset>()}}, [](const TableName&) { return true; }, 0);
  std::vector<std::string> lines;
  for (const std::string& event : events) {
    StatusOr<const LogEntry*> entry = decoder.add(event).ok() ? decoder.next() : absl::DataLossError("");
    for (; entry.ok() && *entry != nullptr; entry = decoder.next()) {
      std::string& line = lines.emplace_back(std::to_string(static_cast<int>((*entry)->kind)));
      if ((*entry)->kind != LogEntry::Kind::kChange) continue;
      for (const Cells* row : {&(*entry)->change.old_row, &(*entry)->change.new_row})
        for (const Cell& cell : *row) line.append("|").append(cell.kind == Cell::Kind::kText ? cell.text : "NULL");
    }
    if (entry.ok()) continue;
    lines.emplace_back("damaged");
    break;
  }
  return lines;
}
}  // namespace rs::mysql
