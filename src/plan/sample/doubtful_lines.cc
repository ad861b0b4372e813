#include "plan/sample/doubtful_lines.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "format/text/scan.h"
#include "plan/bind/inputs.h"
#include "plan/sample/columns.h"
#include "plan/sample/csv_shape.h"
#include "plan/sample/doubtful_values.h"
#include "plan/sample/input_files.h"
#include "re2/re2.h"
#include "rows/time/ambiguous_times.h"

namespace rs {
namespace {
std::vector<TableSample> samples_of_lines(const SourceSpec& source, io::Directory& files, size_t most) {
  std::vector<TableSample> samples;
  if (source.format != TableFormat::kNone || source.on_cluster() || source.is_stdin() || source.is_generated())
    return samples;
  for (const InputPath& file : list_inputs(source, files).value_or(std::vector<InputPath>())) {
    if (samples.size() == most || file.stat.type != io::FileStat::Type::kRegular) break;
    if (StatusOr<TableSample> sample = sample_file(file.path, file.stat.size, files); sample.ok())
      samples.push_back(*std::move(sample));
  }
  return samples;
}

std::string_view whole_lines(std::string_view text) { return text.substr(0, line_begin(text, text.size())); }

bool starts_by_parsing(const JobSpec& alone, std::string_view format) {
  if (alone.stages.empty()) return false;
  const StageSpec& first = alone.stages[0];
  return first.type() == VerbType::kParse && first.argv.size() == 2 && first.argv[1] == format;
}

// After any other first stage, a filter may have removed the header.
void note_header(const JobSpec& alone, io::Directory& files, std::vector<std::string>* notes) {
  const StageSpec& first = alone.stages[0];
  if (!first.type() || (first.type() != VerbType::kKey && !groups_rows(*first.type())) || first.argv.size() != 2)
    return;
  const bool is_csv = first.argv[1].starts_with("csv:");
  if (!is_csv && !first.argv[1].starts_with("tsv:")) return;
  for (const TableSample& sample : samples_of_lines(alone.source, files, 1)) {
    const StatusOr<CsvShape> shape = find_csv_shape(sample, {.separator = is_csv ? ',' : '\t'}, {});
    if (shape.ok() && shape->header_line == 1 && shape->header_is_sure)
      notes->push_back(absl::Substitute(
          "$0 seems to have a header, which `$1` takes as data; to skip it, put csv: before the source", sample.name,
          first.text));
  }
}

void note_day_numbers(const JobSpec& alone, io::Directory& files, std::vector<std::string>* notes) {
  static const RE2 numbered_time(R"(\son\s+(?:field\()?([1-9]\d{0,2})\)?(?:$|\s+\w+=))");
  const auto window = std::ranges::find_if(alone.stages, [](const StageSpec& stage) {
    return stage.type() != VerbType::kFilter && stage.type() != VerbType::kKey;
  });
  size_t field = 0;
  if (window == alone.stages.end() || window->type() != VerbType::kWindow ||
      !RE2::PartialMatch(window->text, numbered_time, &field))
    return;
  for (const TableSample& sample : samples_of_lines(alone.source, files, 1)) {
    size_t dates = 0, others = 0;
    for_each_line(whole_lines(sample.text), [&](std::string_view line) {
      const std::vector<std::string> fields =
          absl::StrSplit(std::string(line), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
      if (fields.size() < field) return;
      const rows::NumericDate date = rows::date_in_number(fields[field - 1]);
      ++(date == rows::NumericDate::kDayNumber || date == rows::NumericDate::kShort ? dates : others);
    });
    if (dates > 0 && others == 0)
      notes->push_back(absl::Substitute(
          "field $0 is read as Unix seconds in 1970, but may hold dates; write to_timestamp(round((field($0) - 25569) "
          "* 86400)) for a spreadsheet's day numbers, strptime(field($0), \"%y%m%d\") for 260301, or "
          "to_timestamp(field($0)) for seconds",
          field));
  }
}

// The beginning and the end of a file do not show the months between them. If those are in order, it stays in one year.
void note_syslog_times(const JobSpec& alone, io::Directory& files, std::vector<std::string>* notes) {
  constexpr size_t kMostLogs = 16, kTimeBytes = std::string_view("Mar  1 10:30:05").size();
  if (!starts_by_parsing(alone, "syslog")) return;
  const std::span<const StageSpec> stages = std::span(alone.stages).subspan(1);
  const auto orders_times = [](const ColumnUse& use) {
    return use.kind == ColumnUse::Kind::kOrder && use.column == "time";
  };
  if (std::ranges::none_of(column_uses(stages), orders_times)) return;
  static const RE2 stamp(R"((?m)^(?:<\d+>)?([A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d) )"), late("Oct|Nov|Dec"),
      early("Jan|Feb|Mar");
  std::vector<std::vector<std::string>> ends;
  for (const TableSample& sample : samples_of_lines(alone.source, files, kMostLogs)) {
    const std::string text = sample.text + "\n" + sample.end;
    std::string first, last;
    for (re2::StringPiece rest(text); RE2::FindAndConsume(&rest, stamp, &last);)
      if (first.empty()) first = last;
    if (first.size() != kTimeBytes) continue;
    if (RE2::PartialMatch(first, early) && RE2::PartialMatch(last, late)) return;
    ends.insert(ends.end(), {{first}, {last}});
  }
  DoubtfulValues values(alone.source, stages);
  values.add_cells({"time"}, ends, std::array{DecimalMark::kPlain});
  values.add_notes(notes);
}

std::set<std::string> members_in(const std::vector<TableSample>& samples, const RE2& member) {
  std::set<std::string> names;
  for (const TableSample& sample : samples) {
    std::string name;
    for (re2::StringPiece rest(sample.text); RE2::FindAndConsume(&rest, member, &name);) names.insert(name);
  }
  return names;
}

// Without known columns, a bare name means the first input in which it is not null.
void note_joined_nulls(const JobSpec& job, size_t index, io::Directory& files, std::vector<std::string>* notes) {
  const StageSpec& join = job.stages[index];
  const JobSpec left = input_job(job, join.input), right = input_job(job, join.other_input);
  if (join.origin || !starts_by_parsing(left, "json") || !starts_by_parsing(right, "json")) return;
  const auto keeps_members = [](const JobSpec& input) {
    return std::ranges::all_of(std::span(input.stages).subspan(1),
                               [](const StageSpec& stage) { return stage.type() && selects_rows(*stage.type()); });
  };
  const std::vector<std::string> used =
      names_in_job({.stages = {job.stages.begin() + static_cast<std::ptrdiff_t>(index) + 1, job.stages.end()}});
  if (used.empty() || !keeps_members(left) || !keeps_members(right)) return;
  static const RE2 null_member(R"re("(\w+)"\s*:\s*null)re"), other_member(R"re("(\w+)"\s*:\s*[^n\s])re");
  const std::set<std::string> nulls = members_in(samples_of_lines(left.source, files, 1), null_member),
                              values = members_in(samples_of_lines(right.source, files, 1), other_member);
  for (const std::string& name : std::set(used.begin(), used.end()))
    if (nulls.contains(name) && values.contains(name) &&
        !RE2::PartialMatch(join.text, R"(\bon\b.*\b)" + name + R"(\b)"))
      notes->push_back(absl::Substitute(
          "both inputs of the join have `$0`, so it gives the right value where the left one is null; write left.$0 "
          "for the left one alone",
          name));
}
}  // namespace

void note_doubtful_lines(io::Directory& files, JobSpec* job) {
  for (size_t input = 0; input < job->inputs(); ++input) {
    if (job->source_of(input).format != TableFormat::kNone) continue;
    const JobSpec alone = input_job(*job, input);
    if (alone.stages.empty()) continue;
    note_header(alone, files, &job->notes);
    note_day_numbers(alone, files, &job->notes);
    note_syslog_times(alone, files, &job->notes);
  }
  for (size_t index = 0; index < job->stages.size(); ++index)
    if (job->stages[index].is_join()) note_joined_nulls(*job, index, files, &job->notes);
}
}  // namespace rs
