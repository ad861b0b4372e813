#include "operators/weighted/stored_rows.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "operators/aggregate/faults.h"

namespace rs::weighted {
StoredRows::Reader::Reader(over::RowPlace first, StoredRows* owner)
    : place(std::move(first)), cursor(&owner->store_), rows(owner->scratch_, 3 * owner->spec_.calls.size()) {}

void StoredRows::start_at(std::vector<over::RowPlace> places) {
  readers_.clear();
  for (over::RowPlace& place : places) readers_.push_back(std::make_unique<Reader>(std::move(place), this));
}

std::string_view StoredRows::at(uint64_t row) {
  const auto after = std::ranges::upper_bound(readers_, row, {}, [](const auto& reader) { return reader->place.row; });
  RS_CHECK(after != readers_.begin(), "frames only move forward from their places");
  Reader& reader = **std::prev(after);
  const uint64_t index = row - reader.place.row;
  while (status_.ok() && reader.rows.end() <= index) status_ = read_row(&reader);
  if (!status_.ok()) return {};
  const std::string_view bytes = reader.rows.at(index);
  status_ = reader.rows.status();
  return bytes;
}

Status StoredRows::read_row(Reader* reader) {
  const bool is_first = reader->rows.end() == 0;
  if (is_first) {
    reader->cursor.seek(group_, reader->place.order);
  } else if (reader->copies == reader->cursor.count()) {
    reader->cursor.next();
    reader->copies = 0;
  }
  RS_RETURN_IF_ERROR(store_.make_room());  // After a failed read, the cursor would skip rows.
  const std::optional<over::Record> record = over::read_record(reader->cursor.row(), spec_);
  if (!record) return aggregate::malformed_payload();
  const bool is_peer = record->order == reader->place.order;
  RS_CHECK(is_peer || !is_first, "a change of the row at a place renews the bookmark");
  if (!is_peer) {
    ++reader->place.group;
    reader->place.order = record->order;
  }
  ++reader->copies;
  row_.clear();
  put_row(*record, reader->place.group, is_first || !is_peer, &row_);
  reader->rows.push(row_);
  return Ok();
}
}  // namespace rs::weighted
