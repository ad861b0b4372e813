// The errors of rows that can change (design.md R9). They are counted like rows, and pass every operator unchanged.
//
// The rows of one error code are counted in 256 buckets, so the memory is bounded however many rows fail. A bucket
// keeps the message of one of its rows. Messages are not compared, because an update can move the places that they
// name.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "engine/task/chunk.h"

namespace rs {

class RowErrors {
 public:
  bool empty() const { return counts_.empty(); }

  // Counts the row of an error that has a FailedRow. This alone may leave a count of zero, which given_to() removes.
  void add_row(const Status& error);
  // These two add an error that nothing takes back: that of an appended row (I1), or one that stops an operator (I2).
  void add_appended_row(const Status& error);
  void add_stop(const Status& error);
  bool has_stop() const;
  void add(const RowErrors& changes);
  RowErrors changes_since(const RowErrors& earlier) const;
  // Adds the sum of an epoch's changes, and returns those that had an effect. No count falls below zero, because a
  // quarantine takes an insertion whose deletion still arrives here.
  RowErrors apply(const RowErrors& changes);

  // The task of several views or sinks keeps their errors apart by a number for each. Elsewhere, the owner is 0.
  RowErrors given_to(uint32_t owner) const;
  RowErrors of_owner(uint32_t owner) const;
  void erase_owner(uint32_t owner);

  Status first() const;  // It is OK if there are no errors.

  std::string encode() const;
  static StatusOr<RowErrors> decode(std::string_view bytes);  // Errors: kStateDamaged.
  Chunk to_chunk(Epoch epoch, const Origin& origin) const;

 private:
  struct Count {
    int64_t rows = 0;
    std::string message, row, next;
  };

  void add_count(uint64_t key, const Count& change);

  std::map<uint64_t, Count> counts_;  // A key has the owner, a bit for a stop, the error code and the bucket.
};

bool is_malformed_line(const Status& error);  // No query could use the line.
bool is_caused_by_rows(const Status& error);  // Any machine would fail so on the same rows.

}  // namespace rs
