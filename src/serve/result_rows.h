// The rows of a statement, which a client takes in as many parts as it likes. They hold no snapshot meanwhile.
#pragma once
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "rows/formats/format.h"
#include "serve/database.h"

namespace rs::serve {
class ResultRows {
 public:
  enum class Next : uint8_t { kRow, kLater, kEnd };  // Only a subscription has to be asked again later.
  virtual ~ResultRows() = default;
  virtual StatusOr<Next> next(std::vector<rows::Value>* values) = 0;  // The values last until the next call.
};

// Each line of the spool is a JSON object with one member for each column.
class SpooledRows final : public ResultRows {
 public:
  explicit SpooledRows(Spool spool, uint64_t skipped = 0, uint64_t most = UINT64_MAX)
      : reader_(std::move(spool)), skipped_(skipped), left_(most) {}
  StatusOr<std::string_view> next_line();  // It has no line feed, and is empty at the end.
  StatusOr<Next> next(std::vector<rows::Value>* values) override;

 private:
  SpoolReader reader_;
  uint64_t skipped_, left_;
  std::string_view lines_;
  rows::Arena arena_;
  std::vector<std::pair<rows::Value, rows::Value>> members_;
};
std::unique_ptr<SpooledRows> rows_of_texts(const Database& database, const std::vector<std::vector<std::string>>& texts,
                                           const char* first_name = "0");

// The columns are `epoch`, `weight`, and those of the view. The rows are first the current ones, and then the changes
// of each epoch. After those of an epoch comes a row with the weight 0. Errors: kNoView, kViewFilling, and later
// kQueryLimit if the changes have been dropped before the client took them.
StatusOr<std::vector<DataType>> subscription_columns(Database* database, const std::string& view);
StatusOr<std::unique_ptr<ResultRows>> subscribe(Database* database, const std::string& view);

// Calls change_script(), and returns a row for each line of its report.
StatusOr<std::unique_ptr<SpooledRows>> rows_of_change(Database* database, const std::string& statements,
                                                      bool only_plans);
}  // namespace rs::serve
