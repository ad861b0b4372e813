#include "connectors/postgres/source/table_places.h"

#include <algorithm>
#include <utility>

namespace rs::postgres {

size_t TablePlaces::table_at(size_t place) const {
  return static_cast<size_t>(
      std::count(is_dropped.begin(), is_dropped.begin() + static_cast<std::ptrdiff_t>(place), false));
}

std::optional<TablePlaces::Restored> TablePlaces::restore(ReadPosition stored) const {
  std::vector<TableVersion> versions = std::exchange(stored.versions, {});
  if (stored.copied_tables > is_dropped.size()) return std::nullopt;
  if (versions.size() > is_dropped.size() || (may_have_grown && !versions.empty())) {
    History history;
    const bool has_history = unpack_history(versions.back(), &history);
    if (!has_history && versions.size() > is_dropped.size()) return std::nullopt;
    if (has_history) {
      stored.history = std::move(history);
      versions.pop_back();
    }
  }
  if (!may_have_grown) {
    stored.versions = std::move(versions);
    return Restored{std::move(stored)};
  }
  if (versions.size() > is_dropped.size()) return std::nullopt;
  if (table_at(versions.size()) == 0) return Restored{{}, true};
  bool has_other_tables = versions.size() < is_dropped.size();
  for (size_t place = 0; place < versions.size(); ++place) {
    if (!is_dropped[place]) stored.versions.push_back(versions[place]);
    has_other_tables |= is_dropped[place] && !versions[place].columns.empty();
  }
  if (stored.copied_tables < is_dropped.size() && is_dropped[stored.copied_tables]) stored.last_key.clear();
  stored.copied_tables = static_cast<uint32_t>(table_at(stored.copied_tables));
  return Restored{std::move(stored), has_other_tables};
}

ReadPosition TablePlaces::to_store(ReadPosition position) const {
  if (position.versions.empty()) return position;
  const std::vector<TableVersion> versions = std::exchange(position.versions, {});
  const size_t copied = std::exchange(position.copied_tables, 0);
  for (size_t place = 0; place < is_dropped.size(); ++place) {
    const size_t table = table_at(place);
    position.versions.push_back(is_dropped[place] || table >= versions.size() ? TableVersion() : versions[table]);
    position.copied_tables += table < copied || (table == copied && is_dropped[place]) ? 1 : 0;
  }
  position.versions.push_back(pack_history(position.history));
  return position;
}

}  // namespace rs::postgres
