// Arbitrary bytes as the events of MySQL's binary log, and as each of the texts and values within them.
#include <absl/strings/str_split.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/check.h"
#include "connectors/mysql/log/binary_json.h"
#include "connectors/mysql/log/test_events.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace mysql = rs::mysql;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::vector<std::string> parts = absl::StrSplit(text, "||", absl::SkipEmpty());
  std::vector<std::string> events = {mysql::gtid_event(1)};
  for (const std::string& part : parts)
    events.push_back(mysql::log_event(static_cast<uint8_t>(part[0]), part.substr(1)));
  mysql::decoded_entries(events);
  mysql::decoded_entries({events.back(), text});
  // The fuzzer would rarely find a description and rows with the same id by itself.
  if (const auto map = parts.size() > 1
                           ? mysql::decode_table_map({}, parts[0], {{8, std::make_shared<mysql::Charset>()}})
                           : std::nullopt) {
    rs::ByteReader in(parts[1]);
    mysql::Cells cells;
    if (mysql::RowImage image; map->fault.empty() && image.decode(*map, &in, &cells))
      RS_CHECK(cells.size() == map->relation.columns.size(), "a row has all columns");
  }
  std::string json;
  mysql::print_binary_json(text, &json);
  mysql::parse_statement(text, "db", size % 2 == 0 ? 0 : ~uint64_t{0});
  if (const auto set = mysql::GtidSet::parse(text)) {
    RS_CHECK(mysql::GtidSet::parse(set->text()) == set && set->without(*set).empty(), "a set survives its text");
    set->encoded();
  }
  return 0;
}
