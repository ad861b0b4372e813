// Collects the lines of a batch, and adds the controls by which the job holds them back (format/change_lines.h).
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "connectors/capture/fetcher.h"

namespace rs::postgres {
class BatchBuilder {
 public:
  // `is_holding`: the job holds back lines of earlier batches.
  BatchBuilder(const std::vector<SourceInput>& inputs, bool is_holding);

  void add(size_t place, std::string_view lines);
  // Deletes all rows that the input has had so far, if their keys begin with `prefix`.
  void clear(size_t place, const std::string& prefix);

  size_t bytes() const { return bytes_; }
  bool is_holding() const { return is_holding_; }
  // True if the batch must end before the next transaction, whose TRUNCATE would drop what a temporal join needs.
  bool has_versions() const { return has_versions_; }
  uint64_t releases() const { return releases_; }  // The number of batches that were not held.
  // With `holds`, the job holds these lines back. Otherwise it applies them, together with all that it holds.
  LineBatch take(bool holds, ReadPosition position);

 private:
  struct Part {
    bool is_dropped = false;
    bool keeps_versions = false;  // A temporal join reads the table, and the job expects it to be truncated.
    std::string lines = {};
    std::set<std::string> controls = {};  // Those that clear.
  };

  std::vector<Part> parts_;
  size_t bytes_ = 0;
  bool is_holding_;
  bool has_versions_ = false;
  uint64_t releases_ = 0;
};
}  // namespace rs::postgres
