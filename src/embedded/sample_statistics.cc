#include "embedded/sample_statistics.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/hash.h"
#include "rows/program/runner.h"
#include "rows/value/convert.h"
#include "rows/value/reading.h"

namespace rs {
namespace {
constexpr size_t kMostSampledRows = 1000, kMostSampledColumns = 100;

struct SampledColumn {
  absl::flat_hash_set<uint64_t> hashes;
  uint64_t last_hash = 0;
  size_t values = 0, runs = 0;  // A run is equal values in adjacent rows.
  std::vector<double> magnitudes;

  // The first rows of a column that is sorted, or nearly so, tell nothing about the values of the others.
  ColumnStatistics statistics(size_t rows, bool is_whole) const {
    ColumnStatistics found{.null_share = 1 - static_cast<double>(values) / static_cast<double>(rows)};
    if (is_whole || (hashes.size() <= values / 4 && runs >= 2 * hashes.size()))
      found.distinct_values = static_cast<double>(hashes.size());
    if (values < 2 || magnitudes.size() < values) return found;
    const auto [least, greatest] = std::ranges::minmax(magnitudes);
    const auto [early_least, early_greatest] = std::ranges::minmax(std::span(magnitudes).first(values / 2));
    if (is_whole || early_greatest - early_least > 0.8 * (greatest - least)) found.range = {least, greatest};
    return found;
  }
};

class SampleReader final : public rows::RowReceiver {
 public:
  Status take(const rows::RowBatch& batch) override {
    rows += batch.rows.size();
    for (size_t i = 0; i < columns.size(); ++i)
      for (const uint32_t row : batch.rows)
        add(batch.slots[static_cast<rows::Slot>(i + 1)][row], batch.arena, &columns[i]);
    return Ok();
  }
  Status refuse(std::string_view, const Status&) override { return Ok(); }

  std::vector<SampledColumn> columns;
  size_t rows = 0;

 private:
  static void add(const rows::Value& value, rows::Arena* arena, SampledColumn* column) {
    if (rows::is_missing(value)) return;
    const uint64_t hash = hash64(rows::to_text(value, arena));
    column->hashes.insert(hash);
    column->runs += hash != column->last_hash ? 1 : 0;
    column->last_hash = hash;
    if (column->magnitudes.size() != column->values++) return;
    if (const std::optional<double> magnitude = rows::magnitude_of_value(value))
      column->magnitudes.push_back(*magnitude);
  }
};
}  // namespace

TableStatistics statistics_of_sample(const SourceTable& table, const TableSample& sample) {
  const bool is_json = table.format == TableFormat::kJson;
  using Kind = rows::InputFormat::Kind;
  rows::Parse parse{.format = {.kind = is_json ? Kind::kJson : Kind::kCsv, .dialect = table.dialect}};
  if (!is_json) parse.format.width = static_cast<uint32_t>(table.names.size());
  for (uint32_t i = 0; i < std::min(table.names.size(), kMostSampledColumns); ++i) {
    parse.columns.push_back(
        {.position = i, .mark = i < table.decimals.size() ? table.decimals[i] : DecimalMark::kPlain, .slot = i + 1});
    if (is_json) parse.columns.back().path = {{.name = table.names[i]}};
  }
  SampleReader reader;
  reader.columns.resize(parse.columns.size());
  const rows::Program program{static_cast<uint32_t>(parse.columns.size() + 1), {parse}};
  const std::string_view text = std::string_view(sample.text).substr(table.has_header ? sample.text.find('\n') + 1 : 0);
  size_t end = 0;
  for (size_t lines = 0; lines < kMostSampledRows && text.find('\n', end) != text.npos; ++lines)
    end = text.find('\n', end) + 1;
  rows::Runner runner(program);
  if (!runner.add(text.substr(0, end), reader).ok() || !runner.flush(reader).ok() || reader.rows == 0) return {};
  TableStatistics statistics;
  for (size_t i = 0; i < reader.columns.size(); ++i)
    statistics[table.names[i]] = reader.columns[i].statistics(reader.rows, sample.whole && end == text.size());
  return statistics;
}
}  // namespace rs
