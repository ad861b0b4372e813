// Collects the rows of a copy and the changes of the stream as the lines of a batch.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "connectors/postgres/source/fetcher.h"

namespace rs::postgres {
class BatchBuilder {
 public:
  // The tables must outlive it. `is_holding`: the job holds back lines of earlier batches.
  BatchBuilder(const std::vector<SourceTable>* tables, bool is_holding);

  void add_row(size_t table, const Cells& row);
  // Takes a relation, a change or a truncation. Errors: kTableChanged, kServerRefused.
  Status add_message(const StreamMessage& message);
  void clear(size_t table);  // Deletes all rows that the table has had so far.

  size_t bytes() const { return bytes_; }
  bool is_holding() const { return is_holding_; }
  // With `holds`, the job holds these lines back. Otherwise it applies them, together with all that it holds.
  LineBatch take(bool holds, ReadPosition position);

 private:
  struct Part {
    std::string lines = {};
    bool clears = false;
    size_t width = 0;                 // The number of columns in the stream's rows.
    std::vector<size_t> places = {};  // Of the job's columns among those.
  };
  Status map_columns(size_t table, const StreamMessage& relation);
  Status add_change(size_t table, const StreamMessage& change);

  const std::vector<SourceTable>& tables_;
  std::vector<Part> parts_;
  size_t bytes_ = 0;
  bool is_holding_;
  Cells old_row_, new_row_;
};

Status malformed_stream();  // kServerRefused
}  // namespace rs::postgres
