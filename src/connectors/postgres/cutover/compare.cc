#include "connectors/postgres/cutover/compare.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/error.h"
#include "connectors/capture/fetcher.h"
#include "connectors/postgres/cutover/change_window.h"
#include "connectors/postgres/cutover/job_progress.h"
#include "connectors/postgres/source/slot_checks.h"
#include "connectors/postgres/source/sql_snapshot.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr int64_t kPollPauseMs = 100, kLockCheckMs = 1000;
constexpr uint64_t kMostBalanceBytes = 256u << 20;  // Of all tables together.
constexpr uint64_t kLeastBalanceBytes = 1u << 20;   // Each table gets these, also after the others have used up theirs.

constexpr const char* kEndOfLog =
    "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END";
constexpr const char* kFilterOfTable = R"(SELECT pg_get_expr(prqual, prrelid) FROM pg_publication_rel
  WHERE prpubid = (SELECT oid FROM pg_publication WHERE pubname = $1) AND prrelid = $2::oid)";

StatusOr<std::string> query_value(SqlSession* sql, const char* query, const std::vector<std::string>& parameters = {}) {
  RS_ASSIGN_OR_RETURN(rows, sql->query(query, parameters, 1));
  if (rows.size() != 1) return sql->unexpected_response();
  return rows[0][0];
}

StatusOr<int> money_places(SqlSession* sql) {
  RS_ASSIGN_OR_RETURN(text, query_value(sql, "SELECT scale(0::money::numeric)"));
  int places = 0;
  if (!absl::SimpleAtoi(text, &places)) return sql->unexpected_response();
  return places;
}

// Compares one snapshot of the copy with the source. `job` is null unless one follows the source.
class ComparisonRound {
 public:
  ComparisonRound(CopyEnds* ends, const CopyingJob* job, const CompareOptions& options)
      : ends_(*ends), job_(job), options_(options) {}

  StatusOr<Comparison> run() {
    RS_ASSIGN_OR_RETURN(known, ends_.read_tables());
    RS_ASSIGN_OR_RETURN(start, open_source());
    RS_ASSIGN_OR_RETURN(sources, lock_tables(&*source_, known, false));
    if (job_ != nullptr) RS_RETURN_IF_ERROR(await_job(start));
    RS_ASSIGN_OR_RETURN(present, ends_.read_tables());
    RS_RETURN_IF_ERROR(copy_.emplace(ends_.copy, ends_.connection, SqlSnapshot::Links()).open().status());
    RS_ASSIGN_OR_RETURN(copies, lock_tables(&*copy_, present, true));
    RS_RETURN_IF_ERROR(choose_tables(sources, copies));
    RS_ASSIGN_OR_RETURN(end, query_value(&ends_.source_link->sql, kEndOfLog));
    ChangeWindow window(tables_, &source_->session(), parse_lsn(end));
    if (job_ != nullptr) RS_RETURN_IF_ERROR(read_window(start, &window));
    for (const RowChange& change : window.transactions | std::views::join) balances_[change.table].expect(change);
    for (size_t table = 0; table < tables_.size(); ++table) RS_RETURN_IF_ERROR(scan(table));
    const size_t applied = apply_until_closest(window.transactions, balances_);
    if (job_ != nullptr) result_.position = lsn_text(applied == 0 ? start : window.commits[applied - 1]);
    for (size_t table = 0; table < tables_.size(); ++table)
      result_.tables[table].rows = balances_[table].differences(options_.most_named);
    return std::move(result_);
  }

 private:
  // Calls `is_done` until it returns true. It must itself wait for a moment otherwise.
  Status await(const std::string& what, const std::function<StatusOr<bool>()>& is_done) {
    for (const int64_t deadline_ms = options_.now_ms() + options_.patience_ms; options_.now_ms() < deadline_ms;) {
      RS_ASSIGN_OR_RETURN(has_ended, is_done());
      if (has_ended) return Ok();
      RS_RETURN_IF_ERROR(yield_locks());
    }
    return make_error(ErrorId::kNotCompared, "the command has waited too long for " + what,
                      {{"next", "repeat it later, or with a longer --timeout"}});
  }

  // Writers would queue behind a command that waits for the locks of a snapshot.
  Status yield_locks() {
    if (!has_locks_ || options_.now_ms() < next_lock_check_ms_) return Ok();
    next_lock_check_ms_ = options_.now_ms() + kLockCheckMs;
    Status yielded = source_->yield_locks();
    if (yielded.ok() && copy_) yielded = copy_->yield_locks();
    if (!is_deliberate(yielded)) return yielded;
    return make_error(ErrorId::kNotCompared, "the command has given way to another session that needs a table's lock",
                      {{"next", "repeat it when that session has altered the table"}});
  }

  // The temporary slot ends with its connection.
  StatusOr<Lsn> open_source() {
    SqlSnapshot::Links links;
    if (job_ != nullptr) {
      RS_RETURN_IF_ERROR(stream_.emplace(ends_.source, ends_.connection, true).connect());
      RS_RETURN_IF_ERROR(stream_->sql.run("SET lc_monetary = 'C'"));
      RS_ASSIGN_OR_RETURN(pid, stream_->process_id());
      slot_ = absl::StrCat("rainstorm_compare_", pid);
      links = {&*ends_.source_link, &*stream_,
               "CREATE_REPLICATION_SLOT " + slot_ + " TEMPORARY LOGICAL pgoutput EXPORT_SNAPSHOT"};
    }
    source_.emplace(ends_.source, ends_.connection, std::move(links));
    Lsn start = 0;
    RS_RETURN_IF_ERROR(await("the open transactions of the source to end", [&]() -> StatusOr<bool> {
      RS_ASSIGN_OR_RETURN(opened, source_->open());
      start = opened.value_or(0);
      return opened.has_value();
    }));
    has_locks_ = true;
    return start;
  }

  // Without row security, a policy that would hide rows causes an error.
  static StatusOr<std::vector<TableState>> lock_tables(SqlSnapshot* snapshot, const std::vector<TablePair>& pairs,
                                                       bool are_copies) {
    RS_RETURN_IF_ERROR(snapshot->session().run("SET LOCAL row_security = off"));
    RS_RETURN_IF_ERROR(snapshot->session().run("SET LOCAL lc_monetary = 'C'"));
    for (const TablePair& pair : pairs)
      if (!are_copies || pair.copy)
        RS_RETURN_IF_ERROR(snapshot->session().run(
            "SELECT FROM " + quote_table(are_copies ? pair.copy_name : pair.source.name) + " LIMIT 0"));
    return snapshot->lock({});
  }

  // A slot shows only what the job has read. Its sink has followed once it is idle, or has committed several times.
  Status await_job(Lsn start) {
    constexpr int kEnough = 3;
    RS_RETURN_IF_ERROR(await("the job to read until " + lsn_text(start), [&] {
      options_.nap(kPollPauseMs);
      return has_read_until(&ends_, *job_, start);
    }));
    RS_ASSIGN_OR_RETURN(first, sink_activity(&ends_, *job_));
    int commits = 0, idle_polls = 0;
    return await("the job to commit its rows", [&, last = first.commits]() mutable -> StatusOr<bool> {
      options_.nap(kPollPauseMs);
      RS_ASSIGN_OR_RETURN(now, sink_activity(&ends_, *job_));
      const bool has_committed = std::exchange(last, now.commits) != now.commits;
      commits += has_committed ? 1 : 0;
      idle_polls = has_committed || now.is_writing ? 0 : idle_polls + 1;
      return commits >= kEnough || idle_polls >= kEnough;
    });
  }

  Status choose_tables(const std::vector<TableState>& sources, const std::vector<TableState>& copies) {
    RS_ASSIGN_OR_RETURN(pairs, ends_.pair_tables(sources, copies));
    RS_ASSIGN_OR_RETURN(source_places, money_places(&ends_.source_link->sql));
    RS_ASSIGN_OR_RETURN(copy_places, money_places(&ends_.copy_link->sql));
    for (TablePair& pair : pairs) {
      const ComparedTable& table =
          tables_.emplace_back(compared_table(std::move(pair), {job_ != nullptr, source_places, copy_places}));
      balances_.emplace_back(table.key);
      TableComparison& result = result_.tables.emplace_back(table.pair.source.name, table.pair.copy_name,
                                                            table.pair.copy.has_value(), table.missing_columns);
      for (size_t i = 0; i < (table.key.empty() ? table.columns.size() : table.key.size()); ++i)
        result.key.push_back(table.columns[table.key.empty() ? i : table.key[i]].name);
      if (!table.skipped_columns.empty())
        result_.warnings.push_back(absl::StrCat("these generated columns of table ", result.source.text(),
                                                " are not compared: ", absl::StrJoin(table.skipped_columns, ", ")));
    }
    return Ok();
  }

  // A status update without a place asks for a keepalive, and keeps the session from counting as a standby.
  Status read_window(Lsn start, ChangeWindow* window) {
    RS_RETURN_IF_ERROR(stream_->sql.run(absl::StrCat(
        "START_REPLICATION SLOT ", slot_, " LOGICAL ", lsn_text(start), " (proto_version '1', ", "publication_names '",
        absl::StrReplaceAll(quote_name(ends_.source.publication()), {{"'", "''"}}), "')")));
    RS_RETURN_IF_ERROR(await("the changes of the source", [&]() -> StatusOr<bool> {
      const CopyData data = stream_->wire.receive_copy(kPollPauseMs * kMillisecond);
      RS_RETURN_IF_ERROR(stream_->sql.status_of(data.error));
      if (data.has_ended) return stream_->sql.unexpected_response();
      RS_RETURN_IF_ERROR(data.bytes.empty() ? stream_->sql.send_copy(encode_status_update(0))
                                            : window->take(data.bytes));
      return window->is_complete();
    }));
    stream_.reset();
    return Ok();
  }

  // Returns false after the last row, which is otherwise in cells_.
  StatusOr<bool> read_row(SqlSnapshot* snapshot, size_t width) {
    while (true) {
      RS_RETURN_IF_ERROR(yield_locks());
      RS_ASSIGN_OR_RETURN(copied, snapshot->next_row(&cells_));
      if (copied == Copied::kNothing) continue;
      if (copied == Copied::kEnd) return false;
      if (cells_.size() != width) return snapshot->session().unexpected_response();
      return true;
    }
  }

  Status scan(size_t index) {
    const ComparedTable& table = tables_[index];
    if (table.columns.empty()) return Ok();
    RS_ASSIGN_OR_RETURN(filter, table.pair.source.has_row_filter
                                    ? query_value(&source_->session(), kFilterOfTable,
                                                  {ends_.source.publication(), absl::StrCat(table.pair.source.oid)})
                                    : std::string());
    RS_RETURN_IF_ERROR(source_->start_copy({.query = table.source_query(filter)}, {}));
    RS_RETURN_IF_ERROR(copy_->start_copy({.query = table.copy_query()}, {}));
    RowBalance& balance = balances_[index];
    bool& is_complete = result_.tables[index].is_complete;
    for (bool has_source = true, has_copy = true; has_source || has_copy;) {
      is_complete &= balance.bytes() < kLeastBalanceBytes || balance_bytes_ + balance.bytes() < kMostBalanceBytes;
      RS_ASSIGN_OR_RETURN(in_source, has_source ? read_row(&*source_, table.columns.size()) : false);
      if (in_source && is_complete) balance.add_source(cells_);
      RS_ASSIGN_OR_RETURN(in_copy, has_copy ? read_row(&*copy_, table.columns.size()) : false);
      if (in_copy && is_complete) balance.add_copy(cells_);
      has_source = in_source;
      has_copy = in_copy;
    }
    balance_bytes_ += balance.bytes();
    return Ok();
  }

  CopyEnds& ends_;
  const CopyingJob* const job_;
  const CompareOptions& options_;
  std::optional<SourceLink> stream_;
  std::string slot_;
  std::optional<SqlSnapshot> source_, copy_;
  bool has_locks_ = false;
  int64_t next_lock_check_ms_ = 0;
  std::vector<ComparedTable> tables_;
  std::vector<RowBalance> balances_;  // One for each of them.
  uint64_t balance_bytes_ = 0;        // Of those that have been scanned.
  Cells cells_;
  Comparison result_;
};
}  // namespace

// Equal tables prove that the job had caught up. Differences do not, so a second round must find some too.
StatusOr<Comparison> compare_copy(CopyEnds* ends, const CompareOptions& options) {
  RS_ASSIGN_OR_RETURN(job, find_copying_job(ends));
  if (job) ends->source.slot = job->slot;
  const CopyingJob* const running = job && job->is_streaming ? &*job : nullptr;
  const auto differs = [](const Comparison& found) {
    return !std::ranges::all_of(found.tables, &TableComparison::is_equal);
  };
  StatusOr<Comparison> found = ComparisonRound(ends, running, options).run();
  if (!found.ok() || !differs(*found)) return found;
  if (running != nullptr) return ComparisonRound(ends, running, options).run();
  found->warnings.emplace_back(
      "no job follows the source for this copy now, so its latest changes count as differences");
  return found;
}
}  // namespace rs::postgres
