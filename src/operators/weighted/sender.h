// Sends each row to an operator on weighted rows, as an entry whose body is the weight and the row's bytes.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "operators/aggregate/stats/group_key.h"
#include "operators/join/row_sender.h"
#include "operators/weighted/specs.h"

namespace rs::weighted {
class WeightedSender : public joins::RowSender {
 public:
  // Rows are grouped by the text of `keys`, as in `stats`.
  WeightedSender(const rows::Program& program, std::vector<rows::Slot> keys, WeightSlot weight,
                 bool null_is_empty = false);

 protected:
  // Appends the bytes of the row to *body, and may replace its key. Returns false to drop the row.
  virtual bool put_row(const rows::RowBatch& batch, uint32_t row, std::string_view* key, std::string* body) = 0;

 private:
  void encode(const rows::RowBatch& batch, std::string_view input) final;

  const bool has_keys_;
  const WeightSlot weight_;
  stats::KeyBuilder keys_;
  std::vector<aggregate::StagedKey> staged_;
  std::string body_;
};

// Appends the typed values of these slots, with tabs between them.
void put_typed_values(const rows::RowBatch& batch, std::span<const rows::Slot> slots, uint32_t row, std::string* out);
// Appends eight bytes that have the order of the number, and reads them from the start of a text.
void put_sortable(int64_t number, std::string* out);
int64_t read_sortable(std::string_view bytes);
}  // namespace rs::weighted
