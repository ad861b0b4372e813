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
#include "format/text/scan.h"
#include "io/real/own_limits.h"
#include "io/real/real.h"
#include "pgwire/backend_start.h"
#include "rows/value/convert.h"
#include "serve/seek.h"

namespace rs::serve {
namespace {
constexpr const char* kStalePlan = "the views have been changed";
constexpr size_t kFedBytes = 32u << 10;
constexpr uint64_t kQueryMemoryBytes = pgwire::kMaxBackendBytes / 2;  // Beyond this, the states of its job spill.
constexpr uint64_t kThreadStackBytes = 8u << 20;
// A chain that takes longer copies its remaining rows, so that it need not keep the snapshot or the job's priority.
constexpr int64_t kQuickChainNs = 20 * kMillisecond;

StatusOr<JobPlan> plan_on_spools(const JobSpec& job, const std::function<io::FileStat(const std::string&)>& stat_of) {
  constexpr uint64_t kLongestRowBytes = 64u << 20;
  PlanOptions options{.cores = 1, .memory_bytes = kQueryMemoryBytes, .max_line_bytes = kLongestRowBytes};
  std::vector<InputFile> first;
  for (size_t input = 0; input < job.inputs(); ++input) {
    const SourceSpec& source = job.source_of(input);
    const std::string& path = source.paths.at(0).text;
    std::vector<InputFile>& files = input == 0 ? first : options.joined.emplace_back().files;
    if (source.is_generated()) files.push_back(range_file(source));
    if (!source.is_generated()) files.push_back({path, stat_of(path)});
  }
  RS_ASSIGN_OR_RETURN(plan, plan_job(job, first, options));
  const auto runs_program = [](const TaskSpec& task) { return task.program.has_value(); };
  if (plan.programs.empty() && std::ranges::none_of(plan.segments.at(0).tasks, runs_program)) return std::move(plan);
  return make_error(ErrorId::kQueryDenied, "a query on views cannot run a program");
}

// A result may be larger than its input, but a join must not fill the disk.
uint64_t most_result_bytes(uint64_t input_bytes) { return pgwire::kMaxBackendBytes + 4 * input_bytes; }
}  // namespace

// Finds the rows of each table that the query reads, at one epoch.
class QueryPlan::Reads {
 public:
  Reads(Database* database, uint64_t catalog, const Settings& settings, std::span<const std::string> parameters)
      : database_(*database), catalog_(catalog), settings_(settings) {
    for (size_t number = 1; number <= parameters.size(); ++number)
      absl::StrAppend(&members_, ",\"", sql::parameter_member(number), "\":", parameters[number - 1]);
    members_ += "}\n";
    if (parameters.empty()) return;
    thread_local rows::JsonReader json;
    std::vector<std::pair<rows::Value, rows::Value>> members;
    json.members(rows::Value::of_json(arena_.copy("{" + members_.substr(1, members_.size() - 2))), &arena_, &members);
    for (const auto& [name, value] : members) values_.push_back(value);
  }

  // Passes on blocks of lines until `take` fails, or sets *has_enough.
  using Take = std::function<Status(std::string_view lines, bool* has_enough)>;
  Status read(const sql::TableRead& table, size_t first_block_bytes, const Take& take) {
    if (!snapshot_) {
      RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
      if (snapshot->header().catalog != catalog_ || database_.catalog().version != catalog_)
        return absl::AbortedError(kStalePlan);
      snapshot_ = std::move(snapshot);
    }
    std::string lines;
    Status status;
    bool has_enough = false;
    const auto add = [&, block_bytes = first_block_bytes](std::string_view, const views::CountedRow& counted) mutable {
      for (int64_t copy = 0; copy < counted.count && status.ok() && !has_enough; ++copy) {
        const std::string_view open = counted.row.substr(0, counted.row.size() - 1);
        lines.append(open).append(members_, open.size() == 1 && !values_.empty() ? 1 : 0);
        if (lines.size() < block_bytes) continue;
        status = take(lines, &has_enough);
        lines.clear();
        block_bytes = kFedBytes;
      }
      return status.ok() && !has_enough;
    };
    const views::Snapshot::VisitRow visit = add;
    const Catalog& catalog = database_.catalog();
    if (table.table >= catalog.views.size()) {
      const std::string all =
          catalog.rows_of(table.table, snapshot_->header(), settings_, database_.deps().clock->wall_ns());
      for_each_line(all, [&](std::string_view row) { visit("", {1, row}); });
    } else {
      RS_RETURN_IF_ERROR(snapshot_->check_has_result(table.table));
      for (const views::KeyRange& range :
           ranges_for(catalog.views[table.table], catalog.tables[table.table].columns, table.tests, values_))
        if (status.ok() && !has_enough) RS_RETURN_IF_ERROR(snapshot_->scan(table.table, range, visit));
    }
    return status.ok() && !lines.empty() ? take(lines, &has_enough) : status;
  }
  void release() { snapshot_.reset(); }

 private:
  Database& database_;
  const uint64_t catalog_;
  const Settings& settings_;
  std::string members_;  // It replaces the closing brace of each row.
  rows::Arena arena_;
  std::vector<rows::Value> values_;
  std::shared_ptr<views::Snapshot> snapshot_;
};

StatusOr<sql::DatabaseQuery> compile_query(Database& database, const Settings& settings, std::string_view text,
                                           sql::DatabaseOptions options) {
  RS_RETURN_IF_ERROR(database.refresh());
  const Catalog& catalog = database.catalog();
  const std::string functions = catalog.functions_for(text, settings);
  options.tables = &catalog.tables;
  options.definitions = functions;
  options.constants = {{"user", kUserName},          {"current_user", kUserName},
                       {"session_user", kUserName},  {"current_role", kUserName},
                       {"current_schema", "public"}, {"current_catalog", catalog.database}};
  options.time_zone = settings.zone_name();
  options.start = {database.deps().clock->wall_ns() / 1000, database.deps().random->next()};
  return sql::compile_database_query(text, options);
}

StatusOr<std::unique_ptr<QueryPlan>> QueryPlan::of(sql::DatabaseQuery query, const Catalog& catalog) {
  std::unique_ptr<QueryPlan> plan(new QueryPlan(std::move(query)));
  plan->catalog_ = catalog.version;
  if (plan->query_.job.inputs() > 1) return plan;
  const auto small_file = [](const std::string&) {
    return io::FileStat{.type = io::FileStat::Type::kRegular, .size = 1};
  };
  RS_ASSIGN_OR_RETURN(planned, plan_on_spools(plan->query_.job, small_file));
  const std::vector<TaskSpec>& tasks = planned.segments[0].tasks;
  if (tasks.size() != 2 || !tasks[0].forks.empty() || !tasks[1].chain.empty()) return plan;
  plan->operators_ = tasks[0].chain;
  plan->chain_.emplace(std::span<const OperatorSpecPtr>(plan->operators_), static_cast<Emitter*>(plan.get()));
  return plan;
}

bool is_stale_plan(const Status& error) { return error == absl::AbortedError(kStalePlan); }

std::vector<std::string> QueryPlan::explanation(const Catalog& catalog) const {
  std::vector<std::string> lines = absl::StrSplit(query_.explanation, '\n', absl::SkipEmpty());
  for (size_t number = 0; const sql::TableRead& read : query_.reads) {
    const sql::StoredTable& table = catalog.tables[read.table];
    std::vector<views::KeyRange> ranges = {{}};
    if (read.table < catalog.views.size())
      ranges = ranges_for(catalog.views[read.table], table.columns, read.tests, {});
    const views::KeyRange first = ranges.empty() ? views::KeyRange{.from = "none"} : ranges[0];
    lines.push_back(absl::StrCat("file:", number++, " is ", table.name, ", which is read ",
                                 first.index > 0
                                     ? "by its index " + catalog.views[read.table].indexes[first.index - 1].name
                                 : first.from.empty() && first.through.empty() ? "in full"
                                                                               : "by its key"));
  }
  return lines;
}

StatusOr<std::unique_ptr<SpooledRows>> QueryPlan::run(Database* database, const Settings& settings,
                                                      std::span<const std::string> parameters) {
  RS_CHECK(parameters.empty() || is_chain(), "only a chain reads its parameters");
  Reads reads(database, catalog_, settings, parameters);
  RS_ASSIGN_OR_RETURN(output, is_chain() ? run_chain(database, &reads) : run_job(database, &reads));
  return std::make_unique<SpooledRows>(std::move(output), query_.offset, query_.limit.value_or(UINT64_MAX));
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

StatusOr<Spool> QueryPlan::run_chain(Database* database, Reads* reads) {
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
      reads->read(*table, query_.limit ? kFedBytes / 16 : kFedBytes, [&](std::string_view lines, bool* is_enough) {
        if (database->deps().clock->now_ns() >= slow_ns)
          return rest.append(lines).ok() ? database->check_time() : rest.status();
        const Status fed = feed(*database, lines);
        *is_enough = has_enough();
        return fed;
      });
  reads->release();
  if (status.ok() && rest.bytes() > 0) {
    output_->allow(most_result_bytes(rest.bytes()));
    io::run_at_low_priority([&] {
      for (SpoolReader reader(rest); status.ok() && !has_enough();) {
        const StatusOr<std::string_view> lines = reader.next_lines();
        if (lines.ok() && lines->empty()) return;
        status = lines.ok() ? feed(*database, *lines) : lines.status();
      }
    });
  }
  Spool output = *std::exchange(output_, std::nullopt);
  RS_RETURN_IF_ERROR(status);
  return output;
}

StatusOr<Spool> QueryPlan::run_job(Database* database, Reads* reads) const {
  const DatabaseDeps& deps = database->deps();
  std::vector<Spool> inputs;
  uint64_t input_bytes = 0;
  for (const sql::TableRead& table : query_.reads) {
    Spool& copy = inputs.emplace_back(database->new_spool());
    RS_RETURN_IF_ERROR(reads->read(table, kFedBytes, [&](std::string_view lines, bool*) {
      return copy.append(lines).ok() ? database->check_time() : copy.status();
    }));
    input_bytes += copy.bytes();
  }
  reads->release();
  SpoolDirectory files(std::move(inputs), deps.directory);
  RS_ASSIGN_OR_RETURN(
      plan, plan_on_spools(query_.job, [&files](const std::string& path) { return files.stat(path).value(); }));
  io::limit_own_memory(pgwire::kMaxBackendBytes + (plan.segments[0].tasks.size() + 2) * kThreadStackBytes);
  Spool output = database->new_spool(most_result_bytes(input_bytes));
  const std::unique_ptr<io::Runner> runner = io::thread_runner(*deps.clock);
  NullLogStore logs;
  const EmbeddedWorld world{.clock = deps.clock,
                            .directory = &files,
                            .runner = runner.get(),
                            .logs = &logs,
                            .is_replayable = false,
                            .stream_out = &output,
                            .signals = [database] { return database->check_time().ok() ? 0 : 1; }};
  const RunOptions options{
      .memory_bytes = kQueryMemoryBytes, .is_memory_default = true, .temp_folder = deps.temp_directory};
  const RunWatch watch;
  EmbeddedJob job(std::move(plan), world, options, watch);
  Status status;
  io::run_at_low_priority([&] { status = job.start(); });
  runner->join();
  RS_RETURN_IF_ERROR(status);
  RS_RETURN_IF_ERROR(output.status());
  RS_ASSIGN_OR_RETURN(report, job.report());
  if (report.end == RunEnd::kFinished) return output;
  RS_RETURN_IF_ERROR(database->check_time());
  return absl::InternalError("the job of the query has stopped early");
}
}  // namespace rs::serve
