#include "plan/bind/lookup_tables.h"

#include <algorithm>
#include <memory>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/file/inputs.h"
#include "connectors/file/split_reader.h"
#include "engine/selection.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "operators/lookup/lookup.h"
#include "operators/table_columns.h"
#include "plan/syntax/words.h"
#include "plan/table/ends.h"
#include "plan/table/recognize.h"
#include "rows/program/lookup_table.h"
#include "rows/program/runner.h"
#include "rows/value/convert.h"

namespace rs {
namespace {
constexpr size_t kMostLookupColumns = 1000;

Status lookup_too_large(const std::string& name, const std::string& limit) {
  return make_error(ErrorId::kLookupTable, absl::StrCat(name, " is too large for lookup: the limit is ", limit),
                    {{"next", "write the rows and columns that you need to a smaller file, with where and select"}});
}
Status lookup_too_long(const std::string& name) {
  return lookup_too_large(name, absl::StrCat(kMostLookupBytes >> 20, " MiB"));
}

// The error of a source, with the table as its place. Advice on quarantines and line limits does not apply to a table.
Status in_lookup_table(const Status& error, const std::string& name) {
  return make_error(ErrorId::kLookupTable, absl::StrCat(name, ": ", report_of(error).message),
                    {{"next", "fix the file, or give the options of its source before `on`"}});
}

class CollectedRows final : public Emitter {
 public:
  Status emit(const Batch& batch) override {
    for (const Run& run : batch.runs) lines.append(text_of(batch, run));
    return Ok();
  }
  std::string lines;
};

// Returns a job with only this source, and the files of that source.
StatusOr<JobSpec> recognize_lookup(const LookupWords& words, io::Directory* directory, std::vector<InputFile>* files) {
  std::string line;
  for (const std::string& word : words.source) absl::StrAppend(&line, quote_word(word), " ");
  RS_ASSIGN_OR_RETURN(job, parse_job(line));
  if (job.source.scheme != "file" || !job.source.settings.empty())
    return make_error(ErrorId::kLookupTable,
                      "the table of lookup must be a local file, and " + words.source[0] + " is not",
                      {{"next", "copy it to a file first; for a file in HyDFS, use rainstorm fs get"}});
  RS_ASSIGN_OR_RETURN(inputs, expand_inputs(job.source, *directory));
  uint64_t bytes = 0;
  for (const InputPath& input : inputs) bytes += input.stat.size;
  if (bytes > kMostLookupBytes) return lookup_too_long(words.source[0]);
  JobSpec hinted = job;  // The names of the keys help to find the header.
  hinted.stages = {{.kind = StageSpec::Kind::kVerb, .argv = {"by"}}};
  for (const LookupWords::Key& key : words.keys) hinted.stages[0].argv.push_back(key.of_table);
  RS_ASSIGN_OR_RETURN(table, recognize_table(hinted, inputs.size(), [&](size_t file) {
                        return sample_file(inputs[file].path, inputs[file].stat.size, *directory);
                      }));
  RS_CHECK(table.files.size() == inputs.size(), "each file of the table was looked at");
  for (size_t i = 0; i < inputs.size(); ++i)
    files->push_back({.path = inputs[i].path, .at_start = inputs[i].stat, .records = table.files[i]});
  std::vector<std::string> paths;
  for (const InputPath& input : inputs) paths.push_back(input.path);
  add_directory_columns(job, paths, &table);
  job.source.table = std::move(table);
  return job;
}

// Reads the files as a source task would, and returns one line for each row.
StatusOr<std::string> read_lookup_rows(const JobSpec& job, const std::vector<InputFile>& files,
                                       io::Directory* directory) {
  const VerbPtr verb = table_reader(job, false);
  const std::unique_ptr<Operator> cleaner = verb->make();
  SplitReader reader(&files, directory, SplitReader::Kind::kPacked, kLargestLineLimitBytes);
  CollectedRows rows;
  uint64_t bytes = 0;
  for (uint32_t file = 0; file < files.size(); ++file) {
    RS_ASSIGN_OR_RETURN(size, reader.size(file));
    const uint64_t first = verb->preamble_bytes(file);
    for (uint64_t offset = first; offset < size;) {
      RS_ASSIGN_OR_RETURN(block, reader.block(file, offset, size, true));
      if (block.empty()) break;
      bytes += block.size();
      if (bytes > kMostLookupBytes + files.size()) return lookup_too_long(files[file].path);
      const bool has_mark = offset == 0 && block.starts_with(kByteOrderMark);
      const std::string_view text = block.substr(has_mark ? kByteOrderMark.size() : 0);
      const Run all{0, static_cast<uint32_t>(text.size())};
      const Status status = cleaner->process(
          {.text = text, .runs = {&all, 1}, .file = file, .starts_file = offset == 0, .file_name = files[file].path},
          rows);
      if (!status.ok()) return in_lookup_table(status, files[file].path);
      offset += block.size();
    }
    RS_RETURN_IF_ERROR(reader.unchanged(file));
  }
  return std::move(rows.lines);
}

// The keys of all records, in the order in which they first appear. It stops after too many.
std::vector<std::string> json_keys_of(std::string_view lines) {
  JsonScanner scanner({});
  std::vector<JsonSpan> children;
  std::unordered_set<std::string> seen;
  std::vector<std::string> names;
  std::string name;
  for_each_line(lines, [&](std::string_view line) {
    children.clear();
    const size_t start = line.find_first_not_of(" \t\r");
    if (start == line.npos || line[start] != '{' || !scanner.scan_children(line, &children)) return;
    for (size_t i = 0; i < children.size() && names.size() <= kMostLookupColumns; i += 2) {
      const std::string_view quoted = children[i].in(line);
      RS_CHECK(quoted.size() >= 2, "a key has quotes");
      name.resize(quoted.size());
      name.resize(static_cast<size_t>(unescape_json(quoted.substr(1, quoted.size() - 2), name.data()) - name.data()));
      if (seen.insert(name).second) names.push_back(name);
    }
  });
  return names;
}

// Writes the parsed rows in the typed form. Slot 1 and those after it hold the keys, and then the other columns.
class LookupWriter final : public rows::RowReceiver {
 public:
  LookupWriter(const LookupWords& words, LookupTable* table)
      : name_(words.source[0]), allows_repeats_(!words.adds_keys), table_(*table) {}

  Status take(const rows::RowBatch& batch) override {
    RS_CHECK(batch.slots.size() == 1 + table_.keys + table_.columns.size(), "each column has a slot");
    for (const uint32_t row : batch.rows) RS_RETURN_IF_ERROR(add(batch, row));
    return table_.rows.size() > kMostEncodedLookupBytes / 4 * 3 ? lookup_too_long(name_) : Ok();
  }
  Status refuse(std::string_view, const Status& why) override { return in_lookup_table(why, name_); }

 private:
  // A row without a key matches nothing. A row that is repeated exactly changes nothing.
  Status add(const rows::RowBatch& batch, uint32_t row) {
    std::string key;
    for (size_t slot = 1; slot <= table_.keys; ++slot)
      if (!rows::put_lookup_key(batch.slots[slot][row], &key)) return Ok();
    std::string& text = table_.rows;
    const size_t begin = text.size();
    size_t values = begin;
    for (size_t slot = 1; slot < batch.slots.size(); ++slot) {
      rows::put_typed(batch.slots[slot][row], &text);
      text += slot + 1 < batch.slots.size() ? '\t' : '\n';
      if (slot == table_.keys) values = text.size();
    }
    const auto [earlier, is_new] = values_at_.try_emplace(std::move(key), values);
    if (is_new) return Ok();
    const std::string_view own = std::string_view(text).substr(values);
    if (!allows_repeats_ || text.compare(earlier->second, own.size(), own) != 0) return duplicate(batch, row);
    text.resize(begin);
    return Ok();
  }

  Status duplicate(const rows::RowBatch& batch, uint32_t row) const {
    constexpr size_t kShownBytes = 100;
    std::string key;
    for (size_t slot = 1; slot <= table_.keys; ++slot) {
      key += slot > 1 ? ", " : "";
      key += rows::to_text(batch.slots[slot][row], batch.arena).substr(0, kShownBytes);
    }
    return make_error(
        ErrorId::kLookupTable,
        absl::StrCat(name_, allows_repeats_ ? " has different" : " has several", " rows with the key `", key, "`"),
        {{"next", "name more columns after `on`, or keep one row for each key with dedup"}});
  }

  const std::string name_;
  const bool allows_repeats_;
  LookupTable& table_;
  std::unordered_map<std::string, size_t> values_at_;  // For each key, where the rest of its row starts in table_.rows.
};

// The indexes of the table's columns, with the keys first.
StatusOr<std::vector<uint32_t>> lookup_order(const LookupWords& words, TableColumns columns) {
  std::vector<uint32_t> order;
  for (const LookupWords::Key& key : words.keys) {
    const StatusOr<NamedColumn> column = columns.find(key.of_table);
    if (!column.ok())
      return make_error(ErrorId::kNoColumn, absl::StrCat(words.source[0], ": ", report_of(column.status()).message),
                        {{"columns", names_text(columns.names)},
                         {"next", absl::StrCat("name the table's column too: on ", key.of_row, "=COLUMN")}});
    order.push_back(column->place.number - 1);
  }
  const std::vector<uint32_t> keys = order;
  for (uint32_t i = 0; i < columns.names.size(); ++i)
    if (words.adds_keys || std::ranges::count(keys, i) == 0) order.push_back(i);
  if (order.size() > keys.size()) return order;
  return make_error(
      ErrorId::kLookupTable, words.source[0] + " has only the key, so lookup would add no column",
      {{"next", "add add=all before `on`; to keep only the rows that match, test the added key with `is not null`"}});
}

StatusOr<LookupTable> read_lookup_table(const LookupWords& words, io::Directory* directory,
                                        std::vector<std::string>* notes) {
  std::vector<InputFile> files;
  RS_ASSIGN_OR_RETURN(job, recognize_lookup(words, directory, &files));
  RS_ASSIGN_OR_RETURN(lines, read_lookup_rows(job, files, directory));
  const SourceTable source = job.source.table.value_or(SourceTable());
  notes->insert(notes->end(), source.notes.begin(), source.notes.end());
  const bool is_json = source.format == TableFormat::kJson;
  TableColumns columns{.names = is_json ? json_keys_of(lines) : source.names, .decimals = source.decimals};
  if (columns.names.size() > kMostLookupColumns)
    return lookup_too_large(words.source[0], absl::StrCat(kMostLookupColumns, " columns"));
  columns.decimals.resize(columns.names.size(), DecimalMark::kPlain);
  RS_ASSIGN_OR_RETURN(order, lookup_order(words, columns));

  LookupTable table{.keys = static_cast<uint32_t>(words.keys.size())};
  if (job.source.codec != nullptr) table.schema = source.schema;
  using Kind = rows::InputFormat::Kind;
  rows::Parse parse{.format = {.kind = is_json ? Kind::kJson : Kind::kCsv, .dialect = source.dialect}};
  rows::Program program;
  for (const uint32_t i : order) {
    parse.columns.push_back({.position = i, .mark = columns.decimals[i], .slot = program.slots++});
    if (is_json) parse.columns.back().path = {{.name = columns.names[i]}};
    if (parse.columns.size() > table.keys) table.columns.push_back({columns.names[i], columns.decimals[i]});
  }
  program.steps.emplace_back(std::move(parse));
  LookupWriter writer(words, &table);
  rows::Runner runner(program);
  if (!lines.empty()) RS_RETURN_IF_ERROR(runner.add(lines, writer));
  RS_RETURN_IF_ERROR(runner.flush(writer));
  return table;
}
}  // namespace

bool is_lookup(const StageSpec& stage) { return stage.type() == VerbType::kLookup; }

Status read_lookup_tables(io::Directory* files, JobSpec* job) {
  Status first_error;
  for (StageSpec& stage : job->stages) {
    if (!is_lookup(stage)) continue;
    RS_ASSIGN_OR_RETURN(words, parse_lookup_words(stage.argv));
    if (!words.pin.empty()) stage.argv.pop_back();  // The stage was copied from a job on a cluster.
    StatusOr<LookupTable> table = read_lookup_table(words, files, &job->notes);
    first_error.Update(table.status());
    if (!table.ok()) continue;  // A state may have a copy of this one, and still needs to know the others.
    stage.reads = table_pin(encode_lookup_table(*table));
    stage.table = std::make_shared<const LookupTable>(*std::move(table));
  }
  return first_error;
}

Status restore_lookup_table(const std::string& pin, std::string_view encoded, StageSpec* stage) {
  RS_CHECK(is_lookup(*stage), "only lookup has a table");
  std::optional<LookupTable> table = table_pin(encoded) == pin ? decode_lookup_table(encoded) : std::nullopt;
  if (!table)
    return make_error(ErrorId::kStateDamaged, "the job's copy of the table of `" + stage->text + "` is damaged");
  stage->table = std::make_shared<const LookupTable>(*std::move(table));
  return Ok();
}

Status check_shipped_table_bytes(size_t bytes) {
  constexpr size_t kMostBytes = size_t{4} << 20;
  if (bytes <= kMostBytes) return Ok();
  return make_error(
      ErrorId::kLookupTable,
      absl::StrCat("on a cluster, the tables of a job's lookups may have ", kMostBytes >> 20, " MiB in all"),
      {{"next", "write the rows and columns that you need to a smaller file, or use rainstorm run"}});
}

Status give_shipped_tables(const PinnedTables& tables, JobSpec* job) {
  for (StageSpec& stage : job->stages) {
    const auto table = is_lookup(stage) ? tables.find(stage.argv.back()) : tables.end();
    if (table != tables.end()) RS_RETURN_IF_ERROR(restore_lookup_table(table->first, table->second, &stage));
    if (is_lookup(stage) && !stage.table)
      return make_error(ErrorId::kLookupTable, "the table of `" + stage.text + "` did not come with the job",
                        {{"next", "submit the job with rainstorm submit, which reads the table and sends it"}});
  }
  return Ok();
}
}  // namespace rs
