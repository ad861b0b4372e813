// A model of the stage after a source of tables with the integer columns k and v.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "connectors/changes.h"
#include "format/text/scan.h"

namespace rs::postgres {
// What docs/internals/formats/changes.md says of the lines of one source.
struct AppliedTable {
  using Values = std::map<std::string, std::multimap<int, int>>;  // The copies of the row that each key has.

  void apply(const std::string& epoch) {
    const auto has = [&](std::string_view control) { return epoch.find(control) != std::string::npos; };
    if (has(kDiscardLine)) held.clear();
    for (const auto& [key, copies] : has(kClearLine) ? current : Values()) held[key] = {};
    Values& changed = has(kHoldLine) || has(kClearLine) ? held : current;
    for_each_line(epoch, [&](std::string_view text) {
      const std::string line(text);
      if (line.starts_with("{\"control")) return;
      const std::string key =
          line.starts_with("{\"key") ? line.substr(0, line.find(",\"value")) : std::to_string(++read);
      std::multimap<int, int>& copies = changed.try_emplace(key, current[key]).first->second;
      if (line.find("\"copies\":") == std::string::npos) copies.clear();
      if (line.ends_with("-1}") && !copies.empty()) copies.erase(copies.begin());
      if (!line.ends_with("-1}") && !line.ends_with("null}")) copies.insert(row_after("\"value\":", line));
    });
    for (auto& [key, copies] : has(kReleaseLine) ? std::exchange(held, {}) : Values()) current[key] = copies;
  }

  // Returns false unless the events are in the order of the log, with each change once.
  bool replay(const std::string& epoch) {
    bool is_in_order = true;
    for_each_line(epoch, [&](std::string_view text) {
      const std::string line(text);
      const auto is = [&line](const char* operation) { return line.substr(7).starts_with(operation); };
      const auto number = [&line](const std::string& name) {
        return std::stoul(line.substr(line.find(name) + name.size()));
      };
      const std::pair place(number("\"position\":"), number("\"number\":"));
      is_in_order &= place.second == 0 ? place >= last_event : place > last_event;
      last_event = place;
      read += place.second == 0 ? 0 : 1;
      if (is("reset") || is("truncate")) current.clear();
      if (is("update") || is("delete")) current.erase(std::to_string(row_after("\"old\":", line).first));
      if (line.find("\"new\":null") != std::string::npos) return;
      const std::pair<int, int> row = row_after("\"new\":", line);
      std::multimap<int, int>& copies = current[std::to_string(row.first)];
      if (line.find("\"key\":null") == std::string::npos) copies.clear();
      copies.insert(row);
    });
    return is_in_order;
  }

  static std::pair<int, int> row_after(const std::string& member, const std::string& line) {
    const size_t key = line.find(member + "{\"k\":") + member.size() + 5, value = line.find_first_of(",}", key);
    return {std::stoi(line.substr(key)), line[value] == ',' ? std::stoi(line.substr(value + 5)) : 0};
  }

  // A second row with the same k shows as a negative one.
  std::map<int, int> rows() const {
    std::map<int, int> all;
    for (const auto& [key, copies] : current)
      for (const auto& [k, v] : copies)
        if (!all.emplace(k, v).second) all[-1] = v;
    return all;
  }

  Values current, held;
  size_t read = 0;  // The rows without a key, or the events that are changes.
  std::pair<uint64_t, uint64_t> last_event;
};
}  // namespace rs::postgres
