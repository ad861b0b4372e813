// Warns when the sample of a source has values that a stage of the job would not compare as a person does. The job is
// refused only if its answer is sure to be wrong, since a filter may remove those rows.
#pragma once
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "format/table/dialect.h"
#include "plan/job.h"
#include "plan/sample/column_uses.h"
#include "rows/value/arena.h"
#include "rows/value/value.h"

namespace rs {
class DoubtfulValues {
 public:
  // `stages` are those that get the rows of `source`, which must outlive this object.
  DoubtfulValues(const SourceSpec& source, std::span<const StageSpec> stages);

  // `marks` has one element for each name. A row may lack its last cells.
  void add_cells(const std::vector<std::string>& names, std::span<const std::vector<std::string>> rows,
                 std::span<const DecimalMark> marks);
  void add_records(std::string_view text, const RecordLayout& layout);  // Of JSON.
  void add_notes(std::vector<std::string>* notes) const;
  Status check(const JobSpec& job) const;  // `job` has these stages. Errors: kVerbUse.

 private:
  bool is_full() const;
  std::vector<std::string> groups_of(const ColumnUse& use) const;  // For each row, its values of `use.others`.
  Status check_units(const ColumnUse& use) const;
  Status check_empty_keys(const ColumnUse& use) const;
  std::string note_of(const ColumnUse& use) const;  // These return the empty text if nothing is doubtful.
  std::string note_of_order(const ColumnUse& use) const;
  std::string note_of_change_key(const std::string& column) const;

  const SourceSpec& source_;
  const std::vector<ColumnUse> uses_;
  std::vector<std::string> change_key_;
  std::map<std::string, std::vector<rows::Value>> columns_;  // Those that matter. All have the same number of values.
  rows::Arena arena_;
};
}  // namespace rs
