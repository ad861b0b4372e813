// A MySQL server for the tests of the source. It has the tables t0 and t1, with the integer columns k and v. Its
// commits go on between any two calls, in the three steps of a real server. It must outlive its clients.
#pragma once
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "connectors/capture/table_review.h"
#include "connectors/mysql/upstream.h"
#include "io/sim/random.h"

namespace rs::mysql {
class FakeServer final : public LogLibrary {
 public:
  using Tables = std::array<std::map<int, int>, 2>;
  static constexpr const char* kUuid = "00000000-0000-0000-0000-000000000001";

  explicit FakeServer(uint64_t seed) : random_(seed, "mysql") {}

  double break_chance = 0, commit_chance = 0;  // For each call.
  std::vector<Tables> states = {{}};           // After each number of transactions.

  void commit(uint64_t changes) {
    Transaction& transaction = log_.emplace_back(++micros_);
    Tables tables = states.back();
    for (uint64_t i = 0; i < changes; ++i) {
      Change change{.table = random_.below(2), .key = static_cast<int>(random_.below(60))};
      std::map<int, int>& rows = tables[change.table];
      if (const auto old = rows.extract(change.key)) change.old_value = old.mapped();
      if (change.old_value == 0 || random_.chance(0.7)) change.new_value = rows[change.key] = ++last_value_;
      transaction.changes.push_back(change);
    }
    states.push_back(tables);
  }

  // The log then has a statement that has changed rows, as TRUNCATE PARTITION does.
  void alter() {
    log_.push_back({.micros = ++micros_, .is_statement = true});
    states.push_back(states.back());
    std::erase_if(states.back()[0], [](const auto& row) { return row.first % 2 == 0; });
  }

  // The server loses its last transactions, and will use their GTIDs again. REQUIRES: it has no client.
  void restore(size_t lost) {
    log_.resize(log_.size() - std::min(lost, log_.size()));
    states.resize(log_.size() + 1);
    executed_ = visible_ = log_.size();
  }

  static TableState state_of(size_t table) {
    const TableName name{"db", "t" + std::to_string(table)};
    TableState state{.name = name, .oid = oid_of(name), .files = {{1, 1}}, .membership = 1};
    for (const char* column : {"k", "v"}) state.columns.emplace_back(column_of(column, {Field::kLong}));
    state.columns[0].place_in_key = 1;
    return state;
  }

  StatusOr<postgres::Description> describe(const Subscription& wanted) override {
    const SourceTable& input = wanted.inputs.at(0).table;
    SourceTable table = postgres::whole_table(input, state_of(input.name.name == "t1" ? 1 : 0));
    table.capture = input.capture;
    return postgres::Description{table};
  }
  std::unique_ptr<Snapshot> read(const Subscription&) override { return std::make_unique<Copy>(this); }
  std::unique_ptr<Upstream> follow(const Subscription&) override { return std::make_unique<Client>(this); }

 private:
  struct Change {
    size_t table = 0;
    int key = 0, old_value = 0, new_value = 0;  // Zero stands for no row.
  };
  struct Transaction {
    uint64_t micros = 0;
    std::vector<Change> changes = {};
    bool is_statement = false;
  };

  Status step() {
    if (random_.chance(commit_chance)) commit(random_.chance(0.1) ? 20 : 2);
    if (random_.chance(0.3)) visible_ += random_.below(log_.size() - visible_ + 1);
    if (random_.chance(0.3)) executed_ += random_.below(visible_ - executed_ + 1);
    return random_.chance(break_chance) ? make_error(ErrorId::kServerAway, "lost the connection") : Ok();
  }

  class Copy final : public Snapshot {
   public:
    explicit Copy(FakeServer* server) : server_(*server) {}
    StatusOr<std::optional<postgres::Lsn>> open() override {
      RS_RETURN_IF_ERROR(server_.step());
      tables_ = server_.states[server_.visible_];
      return std::optional<postgres::Lsn>(0);
    }
    StatusOr<std::vector<TableState>> lock(std::span<const TableName>) override {
      RS_RETURN_IF_ERROR(server_.step());
      return std::vector{state_of(0), state_of(1)};
    }
    Status start_copy(const SourceTable& table, const std::vector<std::string>& after) override {
      rows_ = tables_[table.name.name == "t1" ? 1 : 0];
      if (!after.empty()) rows_.erase(rows_.begin(), rows_.upper_bound(std::stoi(after[0])));
      return server_.step();
    }
    StatusOr<postgres::Copied> next_row(Cells* row) override {
      RS_RETURN_IF_ERROR(server_.step());
      if (rows_.empty()) return postgres::Copied::kEnd;
      const auto first = rows_.extract(rows_.begin());
      texts_ = {std::to_string(first.key()), std::to_string(first.mapped())};
      *row = {cell_of(texts_[0]), cell_of(texts_[1])};
      return postgres::Copied::kRow;
    }
    Status yield_locks() override { return server_.step(); }

   private:
    FakeServer& server_;
    Tables tables_;
    std::map<int, int> rows_;
    std::array<std::string, 2> texts_;
  };

  class Client final : public Upstream {
   public:
    explicit Client(FakeServer* server) : server_(*server) {}

    StatusOr<LogState> log_state() override {
      RS_RETURN_IF_ERROR(server_.step());
      LogState state{.end = {1, server_.log_.size()}, .server_uuid = kUuid, .micros = server_.micros_};
      for (uint64_t number = 1; number <= server_.executed_; ++number) state.executed.add({kUuid, number});
      return state;
    }
    StatusOr<std::vector<TableState>> tables() override { return Copy(&server_).lock({}); }
    StatusOr<bool> await_executed(const GtidSet& gtids) override {
      const uint64_t last = gtids.last_of(kUuid).value_or(Gtid()).number;
      while (last <= server_.log_.size() && server_.executed_ < last) RS_RETURN_IF_ERROR(server_.step());
      return last <= server_.executed_;
    }
    std::unique_ptr<Snapshot> snapshot() override { return std::make_unique<Copy>(&server_); }
    Status start_stream(const GtidSet& skipped, uint64_t generation) override {
      sent_ = skipped.size();
      for (const size_t table : {0, 1}) {
        const TableState state = state_of(table);
        relations_[table] = {state.oid, state.name, {std::from_range, state.columns},
                             {"k"},     false,      generation + 1 + table};
      }
      return server_.step();
    }

    StatusOr<const LogEntry*> receive(bool) override {
      RS_RETURN_IF_ERROR(server_.step());
      if (server_.random_.chance(0.1)) return nullptr;
      entry_ = {.place = {1, sent_}};
      if (sent_ < server_.log_.size()) take_entry(server_.log_[sent_]);
      return &entry_;
    }

   private:
    void take_entry(const Transaction& transaction) {
      using enum postgres::StreamMessage::Kind;
      const size_t part = parts_++;
      if (part == 0) {
        entry_ = {.kind = LogEntry::Kind::kBegin, .gtid = {kUuid, sent_ + 1}, .commit_micros = transaction.micros};
      } else if (part == 1 && transaction.is_statement) {
        entry_ = {.kind = LogEntry::Kind::kStatement, .statement = {Statement::Kind::kReplace, {relations_[0].name}}};
      } else if (part <= transaction.changes.size()) {
        const Change& change = transaction.changes[part - 1];
        texts_ = {std::to_string(change.key), std::to_string(change.old_value), std::to_string(change.new_value)};
        entry_ = {.kind = LogEntry::Kind::kChange, .relation = &relations_[change.table]};
        entry_.change = {.kind = change.old_value == 0   ? kInsert
                                 : change.new_value == 0 ? kDelete
                                                         : kUpdate,
                         .has_full_identity = true};
        if (change.old_value != 0) entry_.change.old_row = {cell_of(texts_[0]), cell_of(texts_[1])};
        if (change.new_value != 0) entry_.change.new_row = {cell_of(texts_[0]), cell_of(texts_[2])};
      } else {
        entry_ = {.kind = LogEntry::Kind::kCommit, .place = {1, ++sent_}};
        parts_ = 0;
      }
    }

    FakeServer& server_;
    size_t sent_ = 0, parts_ = 0;  // The transactions, and the entries of the next one.
    std::array<Relation, 2> relations_;
    std::array<std::string, 3> texts_;
    LogEntry entry_;
  };

  io::SimRandom random_;
  std::deque<Transaction> log_;
  size_t visible_ = 0, executed_ = 0;  // So many transactions of the log.
  uint64_t micros_ = 1'800'000'000'000'000;
  int last_value_ = 0;
};
}  // namespace rs::mysql
