#include "plan/bind/lookup_tables.h"

#include <algorithm>
#include <bit>
#include <memory>
#include <numeric>
#include <unordered_set>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/rules.h"
#include "codecs/file_codec.h"
#include "connectors/capture/planned_settings.h"
#include "connectors/columnar/whole_file.h"
#include "connectors/file/inputs.h"
#include "connectors/file/split_reader.h"
#include "engine/selection.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "format/text/field.h"
#include "format/text/scan.h"
#include "io/memory_directory.h"
#include "operators/planning/row_builder.h"
#include "operators/table_columns.h"
#include "plan/released/sampling.h"
#include "plan/sample/ends.h"
#include "plan/sample/recognize.h"
#include "plan/syntax/ends.h"
#include "plan/syntax/words.h"
#include "rows/expr/bind.h"
#include "rows/program/lookup_table.h"
#include "rows/program/runner.h"
#include "rows/value/convert.h"
#include "rows/vector/packed.h"

namespace rs {
namespace {
constexpr size_t kMostLookupColumns = 1000;
constexpr std::string_view kCopiedRows = "rows";  // The file in memory that holds the rows of a database.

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

Status lookup_not_local(const LookupWords& words) {
  return make_error(ErrorId::kLookupTable,
                    "the table of lookup must be a local file, and " + words.source[0] + " is not",
                    {{"next", "copy it to a file first; rainstorm submit can also read one file in HyDFS"}});
}

Status check_reload_on_cluster(const LookupWords& words) {
  if (words.reload_ns == 0 || !stored_table_name(words).empty()) return Ok();
  const std::string format = words.source[0].substr(0, words.source[0].find(':'));
  return make_error(ErrorId::kLookupTable,
                    "on a cluster, reload= follows only a file in HyDFS, and " + words.source[0] + " is not one",
                    {{"next", "store it with rainstorm fs put FILE NAME, and write lookup " + format + ":hydfs:NAME"}});
}

// True if only some columns of the table's files are read, so that their size has no limit.
bool reads_by_columns(const LookupWords& words, const SourceSpec& source) {
  return !words.added.empty() && source.codec == &kParquetCodec;
}

// Returns a job with only this source, and the files of that source.
StatusOr<JobSpec> recognize_lookup(const LookupWords& words, uint32_t revision, io::Directory* directory,
                                   std::vector<InputFile>* files) {
  RS_ASSIGN_OR_RETURN(source, lookup_source(words));
  JobSpec job{.source = std::move(source), .revision = {.number = revision}};
  if (job.source.connector().gives_rows)
    job.source = {{.scheme = "file", .paths = {{std::string(kCopiedRows)}}}, TableFormat::kJson};
  if (!stored_table_name(words).empty()) job.source.scheme = "file";  // The directory has a copy.
  if (job.source.scheme != "file" || !job.source.settings.empty()) return lookup_not_local(words);
  if (job.source.options.contains("filename"))
    return make_error(ErrorId::kLookupTable,
                      "the table of lookup cannot have filename=", {{"next", "use join instead"}});
  RS_ASSIGN_OR_RETURN(inputs, expand_inputs(job.source, *directory));
  uint64_t bytes = 0;
  for (const InputPath& input : inputs) bytes += input.stat.size;
  const bool is_read_whole = !reads_by_columns(words, job.source);
  if (is_read_whole) RS_RETURN_IF_ERROR(check_lookup_file_bytes(words, bytes));
  JobSpec hinted = job;  // The names of the keys help to find the header.
  hinted.stages = {{.kind = StageSpec::Kind::kVerb, .argv = {"by"}}};
  for (const LookupWords::Key& key : words.keys) hinted.stages[0].argv.push_back(key.of_table);
  RS_ASSIGN_OR_RETURN(table, recognize_table(hinted, inputs.size(), [&](size_t file) {
                        return sample_file(inputs[file].path, inputs[file].stat.size, *directory, is_read_whole);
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
                                       io::Directory* directory, bool needs_last_break) {
  const VerbPtr verb = table_reader(job, false);
  const std::unique_ptr<Operator> cleaner = verb->make();
  SplitReader reader(&files, directory, SplitReader::Kind::kPacked, kLargestLineLimitBytes, "",
                     job.source.table.value().reading);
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
      if (needs_last_break && offset > size)  // The reader has added it.
        return make_error(ErrorId::kLookupTable, "its last line has no line break, so it may be incomplete");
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
  LookupWriter(const LookupWords& words, bool packs, LookupTable* table)
      : name_(words.source[0]),
        allows_repeats_(!words.adds_keys),
        table_(*table),
        slots_(table->keys + table->columns.size()),
        encoder_(packs) {
    std::iota(slots_.begin(), slots_.end(), 1);
  }

  Status take(const rows::RowBatch& batch) override {
    RS_CHECK(batch.slots.size() > slots_.size(), "each column has a slot");
    encoder_.begin_batch(batch.slots, slots_, batch.rows);
    const rows::Vector key = batch.slots.vector(slots_[0]);
    const bool has_words =
        !allows_repeats_ && table_.keys == 1 && key.form.type == rows::WordType::kExact && key.form.scale == 0;
    for (const uint32_t row : batch.rows) {
      if (has_words && !key.has_null_word(row)) {
        if (!add_integer(static_cast<uint64_t>(key.words[row]), row)) return duplicate(batch, row);
      } else {
        RS_RETURN_IF_ERROR(add(batch, row));
      }
    }
    return table_.rows.size() > kMostEncodedLookupBytes / 4 * 3 ? lookup_too_long(name_) : Ok();
  }
  Status refuse(std::string_view, const Status& why) override { return in_lookup_table(why, name_); }

  // Follows the last row. Sorting the other integers once costs far less than a growing set of them.
  Status finish() {
    std::ranges::sort(other_integers_);
    const auto repeated = std::ranges::adjacent_find(other_integers_);
    return repeated == other_integers_.end() ? Ok() : duplicate(absl::StrCat(*repeated));
  }

 private:
  // Returns false if the row has no key.
  bool read_key(const rows::RowBatch& batch, uint32_t row) {
    key_.clear();
    return std::ranges::all_of(std::span(slots_).first(table_.keys), [&](rows::Slot slot) {
      const rows::Vector vector = batch.slots.vector(slot);
      if (vector.form.type != rows::WordType::kExact || vector.form.scale != 0)
        return rows::put_lookup_key(batch.slots[slot][row], &key_);
      char key[rows::kIntegerKeyBytes];
      rows::put_integer_key(vector.words[row], key);
      key_.append(key, sizeof key);
      return !vector.has_null_word(row);
    });
  }

  std::string_view line_of(uint32_t row) {
    char* const begin = rows::room_in(&line_, encoder_.most_bytes(row) + 1);
    char* const end = encoder_.put(row, begin);
    *end = '\n';
    return {begin, end + 1};
  }

  // Returns false if the key is small and repeated.
  bool add_integer(uint64_t key, uint32_t row) {
    if (key < kSmallKeys) {
      uint8_t& bits = rows::room_in(&has_small_integer_, std::bit_ceil(key / 8 + 1))[key / 8];
      if ((std::exchange(bits, bits | 1 << key % 8) >> key % 8 & 1) != 0) return false;
    } else {
      other_integers_.push_back(static_cast<int64_t>(key));
    }
    table_.rows += line_of(row);
    return true;
  }

  // A row without a key matches nothing. A row that is repeated exactly changes nothing.
  Status add(const rows::RowBatch& batch, uint32_t row) {
    if (!read_key(batch, row)) return Ok();
    if (const std::optional<int64_t> number = rows::integer_of_key(key_); number && !allows_repeats_)
      return add_integer(static_cast<uint64_t>(*number), row) ? Ok() : duplicate(batch, row);
    const std::string_view line = line_of(row);
    std::string& text = table_.rows;
    size_t key_bytes = 0;
    for (size_t key = 0; key < table_.keys; ++key) key_bytes = line.find('\t', key_bytes) + 1;
    const std::string_view own = line.substr(key_bytes);
    const auto [earlier, is_new] = values_at_.try_emplace(key_, text.size() + key_bytes);
    if (is_new) text += line;
    return is_new || (allows_repeats_ && text.compare(earlier->second, own.size(), own) == 0) ? Ok()
                                                                                              : duplicate(batch, row);
  }

  Status duplicate(const rows::RowBatch& batch, uint32_t row) const {
    constexpr size_t kShownBytes = 100;
    std::string key;
    for (size_t slot = 1; slot <= table_.keys; ++slot) {
      key += slot > 1 ? ", " : "";
      key += rows::to_text(batch.slots[slot][row], batch.arena).substr(0, kShownBytes);
    }
    return duplicate(key);
  }
  Status duplicate(const std::string& key) const {
    return make_error(
        ErrorId::kLookupTable,
        absl::StrCat(name_, allows_repeats_ ? " has different" : " has several", " rows with the key `", key, "`"),
        {{"next", "name more columns after `on`, or keep one row for each key with dedup"}});
  }

  static constexpr uint64_t kSmallKeys = uint64_t{1} << 24;
  const std::string name_;
  const bool allows_repeats_;
  LookupTable& table_;
  std::vector<rows::Slot> slots_;
  rows::RowEncoder encoder_;
  std::string key_;
  std::vector<char> line_;
  // Where rows may not be repeated, these bits and this list stand in for the map.
  std::vector<uint8_t> has_small_integer_;
  std::vector<int64_t> other_integers_;
  absl::flat_hash_map<std::string, size_t> values_at_;  // For each key, where the rest of its row starts in the rows.
};

StatusOr<uint32_t> index_of_lookup_column(const LookupWords& words, const std::string& name, TableColumns* columns) {
  const StatusOr<NamedColumn> column = columns->find(name);
  if (column.ok()) return column->place.number - 1;
  return make_error(
      ErrorId::kNoColumn, absl::StrCat(words.source[0], ": ", report_of(column.status()).message),
      {{"columns", names_text(columns->names)}, {"next", "name only columns of the table in add= and where="}});
}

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
  for (const std::string& name : words.added) {
    RS_ASSIGN_OR_RETURN(index, index_of_lookup_column(words, name, &columns));
    if (std::count(order.begin() + std::ssize(words.keys), order.end(), index) == 0) order.push_back(index);
  }
  if (!words.added.empty()) return order;
  const std::vector<uint32_t> keys = order;
  for (uint32_t i = 0; i < columns.names.size(); ++i)
    if (words.adds_keys || std::ranges::count(keys, i) == 0) order.push_back(i);
  if (order.size() > keys.size()) return order;
  return make_error(
      ErrorId::kLookupTable, words.source[0] + " has only the key, so lookup would add no column",
      {{"next", "add add=all before `on`; to keep only the rows that match, test the added key with `is not null`"}});
}

// The same for a later version: the keys, and then the columns of the first one.
StatusOr<std::vector<uint32_t>> later_lookup_order(const LookupWords& words, const LookupTable& first,
                                                   const std::string& schema, TableColumns columns) {
  std::vector<uint32_t> order;
  const auto lacks = [](const std::string& name) {
    return make_error(ErrorId::kLookupTable, "it lacks the column `" + name + "`");
  };
  for (const LookupWords::Key& key : words.keys) {
    const StatusOr<NamedColumn> column = columns.find(key.of_table);
    if (!column.ok()) return lacks(key.of_table);
    order.push_back(column->place.number - 1);
  }
  const DeclaredType old_types = declared_row(first.schema);
  const DeclaredType types = declared_row(schema);
  for (const LookupTable::Column& column : first.columns) {
    const auto found = std::ranges::find(columns.names, column.name);
    if (found == columns.names.end()) return lacks(column.name);
    order.push_back(static_cast<uint32_t>(found - columns.names.begin()));
    if (old_types == nullptr || old_types->member(column.name) == nullptr) continue;
    if (types == nullptr || types->member(column.name) == nullptr ||
        !common_declared({old_types, old_types->member(column.name)}, {types, types->member(column.name)}))
      return make_error(ErrorId::kLookupTable, "the column `" + column.name + "` has another type");
  }
  return order;
}

// The program parses the columns of `order` into the slots from 1 on, and keeps the rows that meet where=.
StatusOr<rows::Program> lookup_program(const LookupWords& words, const JobSpec& job, TableColumns columns,
                                       const std::vector<uint32_t>& order) {
  const SourceTable& source = job.source.table.value();
  const bool is_json = source.format == TableFormat::kJson;
  using Kind = rows::InputFormat::Kind;
  rows::Parse parse{.format = {.kind = is_json ? Kind::kJson : Kind::kCsv, .dialect = source.dialect}};
  rows::Program program;
  const DataType types = parse_schema(job.rules().has_infinite_times ? source.schema : "").value_or(DataType());
  const auto add = [&](uint32_t i) {
    parse.columns.push_back({.position = i, .mark = columns.decimals[i], .slot = program.slots});
    if (is_json) parse.columns.back().path = {{.name = columns.names[i]}};
    const DataType* const type = is_json ? types.member(columns.names[i]) : nullptr;
    if (type != nullptr && (type->is_timestamp() || type->kind == DataType::Kind::kDate))
      parse.columns.back().position = rows::ParsedColumn::kOfTimes;
    return program.slots++;
  };
  std::ranges::for_each(order, add);
  if (!words.condition.empty()) {
    const auto bind_column = [&](const rows::Syntax& name) -> StatusOr<rows::BoundColumn> {
      RS_ASSIGN_OR_RETURN(index, index_of_lookup_column(words, name.path.at(0).name, &columns));
      return rows::BoundColumn{.slot = add(index), .rest = {name.path.begin() + 1, name.path.end()}};
    };
    const StatusOr<rows::Syntax> tree = rows::parse_expression(words.condition);
    StatusOr<rows::Expression> condition =
        tree.ok() ? rows::bind_condition(*tree, words.condition, {.column = bind_column, .rules = &job.rules()})
                  : tree.status();
    if (!condition.ok())
      return make_error(
          ErrorId::kLookupTable, "in where= of lookup: " + report_of(condition.status()).message,
          {{"columns", names_text(columns.names)},
           {"next", R"(write a condition on the table's columns, with text in quotes: where="city = 'Oslo'")"}});
    program.steps.emplace_back(rows::Filter{*std::move(condition)});
  }
  program.steps.emplace(program.steps.begin(), std::move(parse));
  return program;
}

Status scan_lookup_columns(const JobSpec& job, const std::vector<InputFile>& files, const rows::Program& program,
                           io::Directory* directory, LookupWriter* writer) {
  columnar::ScanPlan plan{.paths = std::vector<JsonPath>(),
                          .programs = {&program},
                          .directories = parse_schema(job.source.table.value().syntax.directories).value_or(DataType()),
                          .keeps_json_nulls = job.rules().has_all_parquet_types,
                          .reading = job.source.table->reading};
  for (const rows::ParsedColumn& column : std::get<rows::Parse>(program.steps[0]).columns)
    if (std::ranges::count(*plan.paths, column.path) == 0) plan.paths->push_back(column.path);
  for (const InputFile& file : files)
    RS_RETURN_IF_ERROR(columnar::scan_whole_file(file, *job.source.codec, plan, directory, *writer));
  return Ok();
}

// `first` is null unless this is a later version. `schema` has the types of rows that were copied from a database.
StatusOr<LookupTable> read_lookup_table(const LookupWords& words, uint32_t revision, const LookupTable* first,
                                        io::Directory* directory, std::vector<std::string>* notes,
                                        const std::string& schema = "") {
  std::vector<InputFile> files;
  RS_ASSIGN_OR_RETURN(job, recognize_lookup(words, revision, directory, &files));
  SourceTable source = job.source.table.value_or(SourceTable());
  source.schema = schema_for_rules(source.schema, job.rules());
  const bool is_json = source.format == TableFormat::kJson;
  const bool by_columns = reads_by_columns(words, job.source) && source.multiline != true;  // Not if it is compressed.
  RS_ASSIGN_OR_RETURN(
      lines, by_columns ? std::string() : read_lookup_rows(job, files, directory, first != nullptr && !is_json));
  notes->insert(notes->end(), source.notes.begin(), source.notes.end());
  TableColumns columns{.names = is_json ? json_keys_of(lines) : source.names, .decimals = source.decimals};
  const DataType declared = parse_schema(by_columns ? source.schema : "").value_or(DataType());
  for (const DataType& column : declared.children) columns.names.push_back(column.name);
  if (columns.names.size() > kMostLookupColumns)
    return lookup_too_large(words.source[0], absl::StrCat(kMostLookupColumns, " columns"));
  columns.decimals.resize(columns.names.size(), DecimalMark::kPlain);
  RS_ASSIGN_OR_RETURN(order, first != nullptr ? later_lookup_order(words, *first, source.schema, columns)
                                              : lookup_order(words, columns));

  LookupTable table{.keys = static_cast<uint32_t>(words.keys.size()), .is_reloaded = words.reload_ns > 0};
  if (job.source.codec != nullptr) table.schema = source.schema;
  for (const uint32_t i : std::span(order).subspan(table.keys))
    table.columns.push_back({columns.names[i], columns.decimals[i]});
  if (!schema.empty()) job.source.table.value().schema = schema;
  RS_ASSIGN_OR_RETURN(program, lookup_program(words, job, columns, order));
  LookupWriter writer(words, by_columns && job.rules().packs_words, &table);
  if (by_columns) RS_RETURN_IF_ERROR(scan_lookup_columns(job, files, program, directory, &writer));
  rows::Runner runner(program);
  if (!lines.empty()) RS_RETURN_IF_ERROR(runner.add(lines, writer));
  RS_RETURN_IF_ERROR(runner.flush(writer));
  RS_RETURN_IF_ERROR(writer.finish());
  return table;
}

StatusOr<LookupTable> read_database_table(const LookupWords& words, SourceSpec source, const TableServers& servers,
                                          uint32_t revision) {
  const JobRevision job_revision{.number = revision};
  const Rules& rules = rules_of(job_revision);
  if (words.reload_ns > 0)
    return make_error(ErrorId::kLookupTable, "reload= follows only files",
                      {{"next", "to follow the table, use: join left " + words.source[0] + " changes=on on KEY"}});
  if (!servers.database) return lookup_not_local(words);
  if (rules.has_postgres_types) source.settings[postgres::kWithTypes] = "";
  RS_ASSIGN_OR_RETURN(lines, servers.database(source, kMostLookupBytes));
  ByteReader in(lines);
  std::string schema(rules.has_postgres_types ? in.string() : "");
  lines.erase(0, lines.size() - in.remaining());
  if (lines.empty())
    return make_error(
        ErrorId::kLookupTable, words.source[0] + " has no rows, so lookup would find nothing",
        {{"next", "fill the table first, or follow it with: join left " + words.source[0] + " changes=on on KEY"}});
  io::MemoryDirectory copy;
  copy.put(std::string(kCopiedRows), std::move(lines));
  std::vector<std::string> notes;
  RS_ASSIGN_OR_RETURN(table, read_lookup_table(words, revision, nullptr, &copy, &notes, schema));
  table.schema = std::move(schema);
  return table;
}

StatusOr<LookupTable> read_first_version(const LookupWords& words, io::Directory* files, const TableServers& servers,
                                         uint32_t revision, std::vector<std::string>* notes) {
  RS_ASSIGN_OR_RETURN(source, lookup_source(words));
  if (source.connector().gives_rows) return read_database_table(words, std::move(source), servers, revision);
  const StorageCall& cluster = servers.cluster;
  if (cluster) RS_RETURN_IF_ERROR(check_reload_on_cluster(words));
  const std::string name = stored_table_name(words);
  if (name.empty()) return read_lookup_table(words, revision, nullptr, files, notes);
  if (!cluster) return lookup_not_local(words);
  storage::Target target{storage::Target::Kind::kFile, name};
  RS_ASSIGN_OR_RETURN(info, reply_as<storage::Info>(cluster(storage::Stat{target})));
  RS_RETURN_IF_ERROR(check_lookup_file_bytes(words, info.range.end));
  target.id = info.id;
  RS_ASSIGN_OR_RETURN(content, read_stored(target, 0, info.range.end, cluster));
  io::MemoryDirectory copy;
  copy.put(name, std::move(content));
  return read_lookup_table(words, revision, nullptr, &copy, notes);
}
}  // namespace

bool is_lookup(const StageSpec& stage) { return stage.type() == VerbType::kLookup; }

bool is_reloading_lookup(const StageSpec& stage) {
  return is_lookup(stage) && parse_lookup_words(stage.argv).value_or(LookupWords()).reload_ns > 0;
}

StatusOr<SourceSpec> lookup_source(const LookupWords& words) {
  std::string line;
  for (const std::string& word : words.source) absl::StrAppend(&line, quote_word(word), " ");
  return parse_source(line);
}

std::string stored_table_name(const LookupWords& words) {
  const SourceSpec source = lookup_source(words).value_or(SourceSpec());
  const bool is_one_file = source.scheme == "hydfs" && source.paths.size() == 1 && !source.paths[0].text.ends_with('/');
  return is_one_file ? source.paths[0].text : "";
}

Status check_lookup_file_bytes(const LookupWords& words, uint64_t bytes) {
  return bytes > kMostLookupBytes ? lookup_too_long(words.source[0]) : Ok();
}

StatusOr<LookupTable> read_later_version(const LookupWords& words, const LookupTable& first, uint32_t revision,
                                         io::Directory* files) {
  RS_CHECK(words.keys.size() == first.keys, "the first version was read for these words");
  std::vector<std::string> notes;
  StatusOr<LookupTable> table = read_lookup_table(words, reading_revision(revision), &first, files, &notes);
  if (table.ok() || first.schema.empty()) return table;
  // The first version has the types of 0.4.0 if that release has read it.
  StatusOr<LookupTable> released = read_lookup_table(words, kRevision040, &first, files, &notes);
  return released.ok() ? released : table;
}

Status read_lookup_tables(io::Directory* files, JobSpec* job, const TableServers& servers) {
  Status first_error;
  for (StageSpec& stage : job->stages) {
    if (!is_lookup(stage) || (stage.origin && stage.table && stage.table->is_current)) continue;
    RS_ASSIGN_OR_RETURN(words, parse_lookup_words(stage.argv));
    if (!words.pin.empty()) stage.argv.pop_back();  // The stage was copied from a job on a cluster.
    StatusOr<LookupTable> table =
        read_first_version(words, files, servers, sampling_revision(job->revision.number), &job->notes);
    first_error.Update(table.status());
    if (!table.ok()) continue;  // A state may have a copy of this one, and still needs to know the others.
    table->is_current = true;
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
    if (is_reloading_lookup(stage)) RS_RETURN_IF_ERROR(check_reload_on_cluster(parse_lookup_words(stage.argv).value()));
    if (is_lookup(stage) && !stage.table)
      return make_error(ErrorId::kLookupTable, "the table of `" + stage.text + "` did not come with the job",
                        {{"next", "submit the job with rainstorm submit, which reads the table and sends it"}});
  }
  return Ok();
}
}  // namespace rs
