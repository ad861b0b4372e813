#include "serve/query_plan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/range/range.h"
#include "embedded/embedded.h"
#include "embedded/journal/null_log.h"
#include "engine/task/first_readers.h"
#include "format/text/scan.h"
#include "io/real/own_limits.h"
#include "io/real/real.h"
#include "pgwire/backend_start.h"
#include "rows/program/pushdown.h"
#include "rows/value/convert.h"
#include "serve/binary_lines.h"
#include "serve/inline_runner.h"
#include "serve/seek.h"

namespace rs::serve {
namespace {
constexpr size_t kFedBytes = 32u << 10;
constexpr uint64_t kQueryMemoryBytes = pgwire::kMaxBackendBytes / 2;  // Beyond this, the states of its job spill.
constexpr uint64_t kThreadStackBytes = 8u << 20;
// A chain that takes longer copies its remaining rows, so that it need not keep the snapshot or the job's priority.
constexpr int64_t kQuickChainNs = 20 * kMillisecond;

StatusOr<JobPlan> plan_on_spools(const JobSpec& job) {
  constexpr uint64_t kLongestRowBytes = 64u << 20;
  const PlanOptions options{.cores = 1, .memory_bytes = kQueryMemoryBytes, .max_line_bytes = kLongestRowBytes};
  std::vector<ResolvedInput> inputs(job.inputs());
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const InputFile spool{source.paths.at(0).text, {.type = io::FileStat::Type::kRegular, .size = 1}};
    inputs[input].files = {source.is_generated() ? range_file(source) : spool};
  }
  RS_ASSIGN_OR_RETURN(plan, plan_job(job, inputs, options));
  const auto runs_program = [](const TaskSpec& task) { return task.program.has_value(); };
  if (plan.programs.empty() && std::ranges::none_of(plan.segments.at(0).tasks, runs_program)) return std::move(plan);
  return make_error(ErrorId::kQueryDenied, "a query on views cannot run a program");
}

// A dotted key may stand for a path, so a path of several steps uses all columns.
void add_used_columns(const RowInput& reader, const rows::RowLayout& layout, std::vector<bool>* used) {
  const auto paths = reader.program != nullptr ? rows::typed_paths(*reader.program, reader.results) : std::nullopt;
  if (!paths || std::ranges::any_of(*paths, [](const JsonPath& path) { return path.size() > 1; }))
    return used->assign(used->size(), true);
  for (const JsonPath& path : *paths)
    if (const std::optional<size_t> place = layout.place_of(path[0].name)) (*used)[*place] = true;
}

// Puts the decoder of binary rows before each input from a view, and returns the columns that those inputs use.
UsedColumns prepare_inputs(const JobSpec& job, std::span<const sql::TableRead> reads, const Catalog& catalog,
                           TaskSpec* source) {
  UsedColumns used;
  for (const sql::TableRead& read : reads)
    if (read.table < catalog.layouts.size()) used[read.table].resize(catalog.layouts[read.table].size());
  for (uint32_t input = 0; input < job.inputs(); ++input) {
    if (job.source_of(input).is_generated()) continue;
    const size_t view = reads[std::stoul(job.source_of(input).paths.at(0).text)].table;
    if (!used.contains(view)) continue;
    const std::vector<RowInput> readers = first_readers(*source, input);
    for (const RowInput& reader : readers)
      if (!reader.reads_table) add_used_columns(reader, catalog.layouts[view], &used[view]);
    std::vector<OperatorSpecPtr>& chain = chain_of(*source, input);
    chain.insert(chain.begin(), binary_line_decoder(catalog.layouts[view], readers));
  }
  return used;
}

bool has_all_columns(const UsedColumns& all, const UsedColumns& some) {
  return std::ranges::all_of(some, [&all](const auto& view) {
    return std::ranges::equal(all.at(view.first), view.second, std::greater_equal());
  });
}

// A result may be larger than its input, but a join must not fill the disk.
uint64_t most_result_bytes(uint64_t input_bytes) { return pgwire::kMaxBackendBytes + 4 * input_bytes; }

void describe_session(const Database& database, const Settings& settings, sql::DatabaseOptions* options) {
  const Catalog& catalog = database.catalog();
  if (options->tables == nullptr) options->tables = &catalog.tables;
  options->constants = {{"user", kUserName},          {"current_user", kUserName},
                        {"session_user", kUserName},  {"current_role", kUserName},
                        {"current_schema", "public"}, {"current_catalog", catalog.database}};
  options->time_zone = settings.zone_name();
  options->announces_postgres_types = settings.has_postgres_dialect();
  options->start = {database.deps().clock->wall_ns() / 1000, database.deps().random->next()};
}

std::unique_ptr<SpooledRows> result_of(const sql::DatabaseQuery& query, Spool output) {
  return std::make_unique<SpooledRows>(std::move(output), query.offset, query.limit.value_or(UINT64_MAX));
}

// True if a job on the ends of its table has found all that it would find in the whole.
StatusOr<bool> has_whole_result(const Spool& output, const sql::NeededEnds& needed) {
  SpooledRows rows(output);
  std::vector<rows::Value> row;
  if (needed.required_column)
    return rows.next(&row).ok() && *needed.required_column < row.size() && !row[*needed.required_column].is_null();
  for (uint64_t count = 0; count < needed.least_results; ++count) {
    RS_ASSIGN_OR_RETURN(line, rows.next_line());
    if (line.empty()) return false;
  }
  return true;
}
}  // namespace

StatusOr<sql::DatabaseQuery> compile_query(Database& database, const Settings& settings, std::string_view text,
                                           sql::DatabaseOptions options) {
  RS_RETURN_IF_ERROR(database.refresh());
  const std::string functions = database.catalog().functions_for(text, settings);
  options.definitions = functions;
  describe_session(database, settings, &options);
  return sql::compile_database_query(text, options);
}

bool differs_in_script(Database& database, const Settings& settings, std::string_view text) {
  if (!database.refresh().ok()) return false;
  const sql::ScriptParts& script = database.catalog().script;
  sql::DatabaseOptions options{.definitions = script.macros};
  describe_session(database, settings, &options);
  return sql::differs_in_script(text, options, script.settings);
}

StatusOr<std::unique_ptr<QueryPlan>> QueryPlan::of(sql::DatabaseQuery query, const Catalog& catalog) {
  std::unique_ptr<QueryPlan> plan(new QueryPlan(std::move(query)));
  plan->catalog_ = catalog.version;
  RS_ASSIGN_OR_RETURN(job, plan_on_spools(plan->query_.job));
  plan->job_ = std::move(job);
  std::vector<TaskSpec>& tasks = plan->job_.segments[0].tasks;
  if (!plan->query_.reads.empty())
    plan->used_ = prepare_inputs(plan->query_.job, plan->query_.reads, catalog, &tasks.at(0));
  if (plan->query_.job.inputs() == 1 && tasks.size() == 2 && tasks[0].forks.empty() && tasks[1].chain.empty())
    plan->chain_.emplace(std::span<const OperatorSpecPtr>(tasks[0].chain), static_cast<Emitter*>(plan.get()));
  return plan;
}

std::vector<std::string> QueryPlan::explanation(const Catalog& catalog) const {
  std::vector<std::string> lines = absl::StrSplit(query_.explanation, '\n', absl::SkipEmpty());
  for (size_t number = 0; const sql::TableRead& read : query_.reads) {
    const sql::StoredTable& table = catalog.tables[read.table];
    std::vector<views::KeyRange> ranges = {{}};
    if (read.table < catalog.views.size())
      ranges = ranges_for(catalog.views[read.table], table.columns, read.tests, {});
    views::KeyRange first = ranges.empty() ? views::KeyRange{.from = "none"} : ranges[0];
    std::string which;
    if (read.table < catalog.views.size()) {
      const views::Definition& view = catalog.views[read.table];
      const auto end =
          read.ends.ends.empty() ? std::nullopt : range_for_end(view, table.columns, read.tests, {}, read.ends.ends[0]);
      if (end) first = {.index = end->range.index, .from = "end"};
      if (end) which = ", from one end";
      if (!read.joined_keys.empty() && first.from.empty() && first.through.empty())
        which = ", unless its key or an index finds the few rows that its join needs";
    }
    lines.push_back(absl::StrCat("file:", number++, " is ", table.name, ", which is read ",
                                 first.index > 0
                                     ? "by its index " + catalog.views[read.table].indexes[first.index - 1].name
                                 : first.from.empty() && first.through.empty() ? "in full"
                                                                               : "by its key",
                                 which));
  }
  return lines;
}

StatusOr<std::unique_ptr<SpooledRows>> QueryPlan::run(Database* database, const Settings& settings,
                                                      std::span<const std::string> parameters) {
  RS_CHECK(parameters.empty() || is_chain() || !query_.needs_chain, "the rows keep their parameters");
  TableReader reader(database, catalog_, settings, parameters, used_);
  if (!is_chain()) return run_on_copies(database, &reader);
  RS_ASSIGN_OR_RETURN(output, run_chain(database, &reader));
  return result_of(query_, std::move(output));
}

Status QueryPlan::emit(const Batch& batch) {
  for (const Run& run : batch.runs) {
    const std::string_view lines = batch.text.substr(run.begin, run.end - run.begin);
    rows_ += count_newlines(lines);
    RS_RETURN_IF_ERROR(output_->append(lines));
  }
  return Ok();
}

Status QueryPlan::feed(const Database& database, std::string_view lines) {
  RS_RETURN_IF_ERROR(database.check_time());
  const Run all{0, static_cast<uint32_t>(lines.size())};
  return chain_->process({lines, {&all, 1}});
}

Status QueryPlan::feed_range(const Database& database) {
  const uint64_t count = range_count(query_.job.source);
  Status status;
  const auto feed_all = [&] {
    for (uint64_t number = 0; number < count && status.ok() && !has_enough();) {
      std::string lines;
      while (number < count && lines.size() < kFedBytes) absl::StrAppend(&lines, number++, "\n");
      status = feed(database, lines);
    }
  };
  count <= kFedBytes ? feed_all() : io::run_at_low_priority(feed_all);
  return status;
}

Status QueryPlan::feed_copy(const Database& database, const Spool& copy) {
  Status status;
  const auto feed_all = [&] {
    for (SpoolReader reader(copy); status.ok() && !has_enough();) {
      const StatusOr<std::string_view> lines = reader.next_lines();
      if (lines.ok() && lines->empty()) return;
      status = lines.ok() ? feed(database, *lines) : lines.status();
    }
  };
  copy.bytes() <= kFedBytes ? feed_all() : io::run_at_low_priority(feed_all);
  return status;
}

// Runs a query without state that stands in for a part of this one. The copy is null if its source is a range. After an
// error there is no result, because the whole query may never compute the value that has failed.
std::optional<Spool> QueryPlan::run_part(Database* database, const sql::DatabaseQuery& part, const Spool* copy) {
  std::unique_ptr<QueryPlan>& plan = parts_[&part];
  if (!plan) {
    sql::DatabaseQuery query = part;
    query.reads = query_.reads;
    plan = of(std::move(query), database->catalog()).value_or(nullptr);
  }
  if (!plan || !plan->is_chain() || !has_all_columns(used_, plan->used_)) return std::nullopt;
  plan->rows_ = 0;
  plan->output_ = database->new_spool(most_result_bytes(0));
  const Status status = copy != nullptr ? plan->feed_copy(*database, *copy) : plan->feed_range(*database);
  std::optional<Spool> output = std::exchange(plan->output_, std::nullopt);
  return status.ok() ? output : std::nullopt;
}

std::optional<sql::ColumnTest> QueryPlan::find_keys(Database* database, const sql::JoinedKey& key, const Spool* other) {
  std::optional<Spool> values = run_part(database, *key.values, other);
  if (!values || parts_.at(key.values.get())->has_enough()) return std::nullopt;
  SpooledRows keys(*std::move(values));
  sql::ColumnTest test{key.column};
  for (std::vector<rows::Value> row;;) {
    const StatusOr<ResultRows::Next> next = keys.next(&row);
    if (!next.ok()) return std::nullopt;
    if (*next == ResultRows::Next::kEnd) return test;
    if (!row.at(0).is_null()) rows::put_typed(row[0], &test.operands.emplace_back().constant);
  }
}

StatusOr<Spool> QueryPlan::run_chain(Database* database, TableReader* reader) {
  rows_ = 0;
  const bool is_generated = query_.job.source.is_generated();
  const sql::TableRead* const table =
      is_generated ? nullptr : &query_.reads.at(std::stoul(query_.job.source.paths.at(0).text));
  output_ = database->new_spool(most_result_bytes(0));
  if (is_generated) {
    const Status status = feed_range(*database);
    Spool output = *std::exchange(output_, std::nullopt);
    RS_RETURN_IF_ERROR(status);
    return output;
  }
  const int64_t slow_ns = database->deps().clock->now_ns() + kQuickChainNs;
  Spool rest = database->new_spool();
  Status status =
      reader->read(*table, query_.limit ? kFedBytes / 16 : kFedBytes, [&](std::string_view lines, bool* is_enough) {
        if (database->deps().clock->now_ns() >= slow_ns)
          return rest.append(lines).ok() ? database->check_time() : rest.status();
        const Status fed = feed(*database, lines);
        *is_enough = has_enough();
        return fed;
      });
  reader->release();
  if (status.ok() && rest.bytes() > 0) {
    output_->allow(most_result_bytes(rest.bytes() + reader->saved_bytes()));
    status = feed_copy(*database, rest);
  }
  Spool output = *std::exchange(output_, std::nullopt);
  RS_RETURN_IF_ERROR(status);
  return output;
}

// A filter may drop the rows at an end of a table, so the job then runs again on more of them.
StatusOr<std::unique_ptr<SpooledRows>> QueryPlan::run_on_copies(Database* database, TableReader* reader) {
  constexpr uint64_t kGrowth = 32, kMostEndRows = 200'000;
  sql::NeededEnds needed;
  for (const sql::TableRead& read : query_.reads)
    if (!read.ends.ends.empty()) needed = read.ends;
  const auto keys = [&](const sql::JoinedKey& key, const Spool* other) { return find_keys(database, key, other); };
  // The row at the bound of a condition such as id > 1000 is read too.
  for (uint64_t rows = std::min(needed.rows, kMostEndRows) + 1;; rows *= kGrowth) {
    RS_ASSIGN_OR_RETURN(inputs, reader->copy(query_.reads, rows <= kMostEndRows ? rows : UINT64_MAX, keys));
    reader->release();
    const sql::DatabaseQuery* const sorted = reader->has_sorted_rows() ? needed.for_sorted_rows.get() : nullptr;
    if (std::optional<Spool> output = sorted != nullptr ? run_part(database, *sorted, inputs.data()) : std::nullopt) {
      if (reader->has_read_ends() && !parts_.at(sorted)->has_enough()) continue;
      return result_of(*sorted, *std::move(output));
    }
    RS_ASSIGN_OR_RETURN(output, run_job(database, std::move(inputs), reader->saved_bytes()));
    RS_ASSIGN_OR_RETURN(is_whole, reader->has_read_ends() ? has_whole_result(output, needed) : true);
    if (is_whole) return result_of(query_, std::move(output));
  }
}

StatusOr<Spool> QueryPlan::run_job(Database* database, std::vector<Spool> inputs, uint64_t saved_bytes) const {
  constexpr uint64_t kMostInlineBytes = 256u << 10;
  const DatabaseDeps& deps = database->deps();
  uint64_t input_bytes = 0;
  for (const Spool& copy : inputs) input_bytes += copy.bytes();
  SpoolDirectory files(std::move(inputs), deps.directory);
  JobPlan plan = job_;
  Graph& graph = plan.segments[0];
  for (size_t input = 0; input < graph.inputs(); ++input) {
    if (query_.job.source_of(input).is_generated()) continue;
    InputFile& file = (input == 0 ? graph.files : graph.joined[input - 1].files).at(0);
    file.at_start = files.stat(file.path).value();
  }
  io::limit_own_memory(pgwire::kMaxBackendBytes + (graph.tasks.size() + 2) * kThreadStackBytes);
  Spool output = database->new_spool(most_result_bytes(input_bytes + saved_bytes));
  InlineRunner own_thread(deps.clock);
  const std::unique_ptr<io::Runner> threads = input_bytes > kMostInlineBytes ? io::thread_runner(*deps.clock) : nullptr;
  NullLogStore logs;
  const EmbeddedWorld world{.clock = deps.clock,
                            .directory = &files,
                            .runner = threads ? threads.get() : &own_thread,
                            .logs = &logs,
                            .is_replayable = false,
                            .stream_out = &output,
                            .signals = [database] { return database->check_time().ok() ? 0 : 1; }};
  const RunOptions options{
      .memory_bytes = kQueryMemoryBytes, .is_memory_default = true, .temp_folder = deps.temp_directory};
  const RunWatch watch;
  EmbeddedJob job(std::move(plan), world, options, watch);
  Status status;
  if (threads) {
    io::run_at_low_priority([&] { status = job.start(); });
    threads->join();
  } else {
    status = job.start();
    if (!own_thread.run_until(deps.clock->now_ns() + kQuickChainNs))
      io::run_at_low_priority([&] { own_thread.join(); });
  }
  RS_RETURN_IF_ERROR(status);
  RS_RETURN_IF_ERROR(output.status());
  RS_ASSIGN_OR_RETURN(report, job.report());
  if (report.end == RunEnd::kFinished) return output;
  RS_RETURN_IF_ERROR(database->check_time());
  return absl::InternalError("the job of the query has stopped early");
}
}  // namespace rs::serve
