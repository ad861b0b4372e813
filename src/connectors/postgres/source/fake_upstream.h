// A PostgreSQL server for the tests of the source. It has two tables, t0 and t1, with the integer columns k and v, a
// log of transactions, and one replication slot. It belongs to one thread, and must outlive its clients.
#pragma once
#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/table_review.h"
#include "connectors/postgres/database.h"
#include "connectors/postgres/source/upstream.h"
#include "io/sim/random.h"

namespace rs::postgres {
// The inverse of decode_stream_message().
inline std::string encode_stream_message(const StreamMessage& message) {
  using Kind = StreamMessage::Kind;
  std::string out;
  const auto put = [&out](uint64_t number, int bytes) {
    while (bytes-- > 0) out.push_back(static_cast<char>(bytes < 8 ? number >> (8 * bytes) : 0));
  };
  const auto put_row = [&](char tag, const Cells& row) {
    if (row.empty()) return;
    out.push_back(tag);
    put(row.size(), 2);
    for (const Cell& cell : row) {
      out.push_back("ntu"[static_cast<int>(cell.kind)]);
      if (cell.kind == Cell::Kind::kText) put(cell.text.size(), 4);
      out.append(cell.text);
    }
  };
  if (message.kind != Kind::kKeepalive) {
    out.push_back('w');
    put(message.lsn, 8);
    out.append(16, '\0');
  }
  out.push_back("kBCRIUDTMO"[static_cast<int>(message.kind)]);
  if (message.kind == Kind::kCommit || message.kind == Kind::kOther) out.append(9, '\0');
  if (message.kind <= Kind::kCommit) {
    put(message.lsn, 8);
    put(message.time, 8);
    put(message.transaction, message.kind == Kind::kKeepalive ? 1 : message.kind == Kind::kBegin ? 4 : 0);
  }
  if (message.kind == Kind::kMessage) {
    put(message.lsn, 8 + 1);
    out.append(message.prefix).push_back('\0');
    put(message.content.size(), 4);
    out.append(message.content);
  }
  if (message.kind == Kind::kTruncate) put(message.tables.size() << 8, 5);
  for (const uint32_t oid : message.tables) put(oid, 4);
  if (message.kind == Kind::kRelation) {
    out.append(message.schema).append(1, '\0').append(message.name).append(1, '\0');
    out.push_back(message.has_full_identity ? 'f' : 'd');
    put(message.columns.size(), 2);
  }
  for (const StreamMessage::Column& column : message.columns) {
    out.append(1, column.is_identity ? '\1' : '\0').append(column.name).push_back('\0');
    put(uint64_t{column.type} << 32 | static_cast<uint32_t>(column.modifier), 8);
  }
  put_row(message.has_full_identity ? 'O' : 'K', message.old_row);
  put_row('N', message.new_row);
  return out;
}

class FakeUpstream final : public PostgresLibrary, public SlotLibrary {
 public:
  using Rows = std::map<int, int>;
  using Tables = std::array<Rows, 2>;
  static constexpr uint32_t kFirstOid = 100, kIntegerOid = 23;

  explicit FakeUpstream(uint64_t seed) : random_(seed, "upstream") {}

  // Commits a transaction that inserts, updates, moves and deletes rows, and seldom truncates a table.
  void commit(uint64_t changes) {
    Tables tables = states.back();
    std::vector<std::string>& messages = log_.emplace_back();
    messages.push_back(
        encode_stream_message({.kind = StreamMessage::Kind::kBegin, .lsn = log_end() - 5, .time = states.size()}));
    while (changes-- > 0) {
      const auto table = static_cast<uint32_t>(random_.below(2));
      messages.push_back(change(kFirstOid + table, &tables[table]));
    }
    messages.push_back(encode_stream_message({StreamMessage::Kind::kCommit, log_end()}));
    states.push_back(tables);
    logged_states_.push_back(tables);
  }

  // Goes back to a copy of the disk that lacks the last transactions.
  void restore(size_t lost) {
    log_.resize(log_.size() - std::min(lost, log_.size()));
    logged_states_.resize(log_.size() + 1);
    states.push_back(logged_states_.back());
    confirmed = slot_created_ > log_end() ? 0 : std::min(confirmed, log_end());
    ++starts_;
  }

  // Replaces the only partition of t0 by one with other rows, in a transaction that sends none.
  void exchange_partition() {
    commit(0);
    Rows& rows = states.back()[0];
    rows.clear();
    for (uint64_t left = random_.below(20); left > 0; --left) rows[static_cast<int>(random_.below(30))] = ++last_value_;
    logged_states_.back() = states.back();
    ++partition_;
  }

  // Moves the slot to the end of a new log, as pg_upgrade does, even if somebody has had to advance it first.
  void upgrade() {
    upgrade_ = {.first_transaction = next_transaction()};
    commit(0);
    upgraded_slot_ = confirmed = log_end();
    ++starts_;
  }

  size_t changes_from(Lsn lsn) const {
    size_t changes = 0;
    for (size_t i = lsn / 10 - 1; i < log_.size(); ++i) changes += log_[i].size() - 2;
    return changes;
  }
  Lsn slot_created() const { return slot_created_; }
  Lsn log_end() const { return 10 * (log_.size() + 1); }

  std::vector<Tables> states = {{}};  // After each transaction.
  Lsn confirmed = 0;                  // Of the slot. Zero if there is none.
  bool is_partitioned = false;        // Of t0.
  std::array<int, 2> copies = {};     // How often a copy of each table has begun or continued.
  bool is_keyless = false;            // Of t1, which then has the full replica identity.
  double break_chance = 0;            // That a call loses its connection.

  StatusOr<Placement> prepare(const Target&, bool) override { return Placement(); }
  std::unique_ptr<Database> open(const Target&) override { return nullptr; }
  SourceLibrary* sources() override { return this; }

  StatusOr<Description> describe(const Subscription& wanted) override {
    const SourceTable& given = wanted.inputs.at(0).table;
    SourceTable table = whole_table(given, state_of(given.name.name == "t1" ? 1 : 0));
    table.follows_truncate = given.follows_truncate;
    table.capture = given.capture;
    table.has_types = true;
    if (wanted.slot.empty()) table = {.name = table.name, .columns = table.columns};
    return Description{table};
  }
  std::unique_ptr<Snapshot> read(const Subscription&) override { return std::make_unique<Copy>(this, false); }
  std::unique_ptr<Upstream> follow(const Subscription& subscription) override {
    return std::make_unique<Client>(this, subscription.is_temporary);
  }
  Status unsubscribe(const Subscription&) override { return Ok(); }
  StatusOr<uint64_t> held_bytes(const Subscription&) override { return log_end() - confirmed; }

 private:
  uint32_t next_transaction() const { return static_cast<uint32_t>(log_.size() + 1); }
  bool has_key(size_t table) const { return table == 0 || !is_keyless; }
  Status survive() { return random_.chance(break_chance) ? make_error(ErrorId::kServerAway, "connection lost") : Ok(); }

  TableState state_of(uint32_t table) const {
    TableState state{.name = {"public", "t" + std::to_string(table)}, .oid = kFirstOid + table, .membership = 1};
    state.columns = {{{"k", kIntegerOid, -1, kIntegerOid, 1}, has_key(table) ? 1U : 0U},
                     {{"v", kIntegerOid, -1, kIntegerOid, 2}}};
    state.is_partitioned = is_partitioned && table == 0;
    state.files = {{.oid = state.oid, .node = state.oid, .identity = has_key(table) ? 'd' : 'f'}};
    if (state.is_partitioned) state.files = {{.oid = partition_, .node = partition_, .link = partition_}};
    return state;
  }

  std::string change(uint32_t oid, Rows* rows) {
    using Kind = StreamMessage::Kind;
    if (random_.chance(0.005)) {
      rows->clear();
      return encode_stream_message({Kind::kTruncate, 0, {oid}});
    }
    const auto key = static_cast<int>(random_.below(30)), other = static_cast<int>(random_.below(30));
    const bool is_full = !has_key(oid - kFirstOid);
    const std::string old_value = std::to_string(rows->contains(key) ? rows->at(key) : 0);
    const bool exists = rows->erase(key) > 0, moves = exists && !rows->contains(other) && random_.coin();
    const std::string old_key = std::to_string(key), new_key = std::to_string(moves ? other : key);
    const Cells old_row = {{Cell::Kind::kText, old_key}, is_full ? Cell{Cell::Kind::kText, old_value} : Cell()};
    if (exists && random_.chance(0.2))
      return encode_stream_message(
          {.kind = Kind::kDelete, .tables = {oid}, .old_row = old_row, .has_full_identity = is_full});
    (*rows)[moves ? other : key] = ++last_value_;
    const std::string value = std::to_string(last_value_);
    const Cells new_row = {{Cell::Kind::kText, new_key}, {Cell::Kind::kText, value}};
    return encode_stream_message({.kind = exists ? Kind::kUpdate : Kind::kInsert,
                                  .tables = {oid},
                                  .old_row = moves || (exists && is_full) ? old_row : Cells(),
                                  .new_row = new_row,
                                  .has_full_identity = is_full});
  }

  // Texts that the server has yet to send. Sometimes it is silent.
  struct Queue {
    StatusOr<std::optional<std::string_view>> next(FakeUpstream* server) {
      RS_RETURN_IF_ERROR(server->survive());
      if (server->random_.chance(0.2)) return std::nullopt;
      last = std::move(unsent.at(0));
      unsent.pop_front();
      return std::optional<std::string_view>(last);
    }
    std::deque<std::string> unsent;
    std::string last;
  };

  class Copy final : public Snapshot {
   public:
    Copy(FakeUpstream* server, bool creates_slot) : server_(*server), creates_slot_(creates_slot) {}

    StatusOr<std::optional<Lsn>> open() override {
      if (server_.confirmed + (creates_slot_ ? 1 : 0) != 0 && server_.random_.chance(0.2)) return std::nullopt;
      RS_CHECK(!creates_slot_ || server_.confirmed == 0, "a slot is not replaced");
      if (creates_slot_) server_.slot_created_ = server_.confirmed = server_.log_end();
      RS_RETURN_IF_ERROR(server_.survive());
      tables_ = server_.states.back();
      states_ = {server_.state_of(0), server_.state_of(1)};
      return std::optional(server_.log_end());
    }
    StatusOr<std::vector<TableState>> lock(std::span<const TableName>) override { return states_; }
    Status start_copy(const SourceTable& table, const std::vector<std::string>& after) override {
      ++server_.copies.at(table.name.name == "t1" ? 1 : 0);
      for (const auto& [key, value] : tables_.at(table.name.name == "t1" ? 1 : 0))
        if (after.empty() || key > std::stoi(after[0]))
          rows_.unsent.push_back(std::to_string(key) + "\t" + std::to_string(value) + "\n");
      rows_.unsent.emplace_back();
      return server_.survive();
    }
    StatusOr<Copied> next_row(Cells* cells) override {
      RS_ASSIGN_OR_RETURN(row, rows_.next(&server_));
      if (!row || row->empty()) return row ? Copied::kEnd : Copied::kNothing;
      RS_CHECK(decode_copy_row(&rows_.last, cells), "the row is well-formed");
      return Copied::kRow;
    }
    Status yield_locks() override { return server_.survive(); }

   private:
    FakeUpstream& server_;
    const bool creates_slot_;
    Tables tables_;
    std::vector<TableState> states_;
    Queue rows_;
  };

  class Client final : public Upstream {
   public:
    Client(FakeUpstream* server, bool is_temporary) : server_(*server), is_temporary_(is_temporary) {}
    ~Client() override {
      if (is_temporary_) server_.confirmed = 0;
    }

    StatusOr<Inspection> inspect(const KnowsFile&) override {
      RS_RETURN_IF_ERROR(server_.survive());
      return Inspection{
          .slot = {.exists = server_.confirmed != 0, .confirmed = server_.confirmed, .log_end = server_.log_end()},
          .publication = {.exists = true},
          .tables = {server_.state_of(0), server_.state_of(1)},
          .server_start = server_.starts_,
          .horizon = {server_.next_transaction(), server_.log_end()},
          .upgrade = server_.confirmed == server_.upgraded_slot_ ? server_.upgrade_ : std::nullopt};
    }
    StatusOr<bool> publish(std::span<const TableName>, std::span<const TableName>) override {
      return absl::InternalError("the publication has both tables");
    }
    StatusOr<std::unique_ptr<Snapshot>> snapshot(bool creates_slot) override {
      return std::make_unique<Copy>(&server_, creates_slot);
    }
    StatusOr<Lsn> place_without_rows(std::span<const TableState> tables) override {
      const auto is_empty = [this](const TableState& table) {
        return server_.states.back()[table.oid - kFirstOid].empty();
      };
      return std::ranges::all_of(tables, is_empty) ? server_.log_end() : 0;
    }
    Status describe_types(std::span<SourceColumn> columns) override {
      for (SourceColumn& column : columns) column.base_type = column.type;
      return server_.survive();
    }
    Status start_stream(Lsn from) override {
      next_ = std::max(from, server_.confirmed) / 10 - 1;
      return server_.survive();
    }
    StatusOr<std::optional<std::string_view>> receive(bool) override {
      if (messages_.unsent.empty()) decode_next();
      return messages_.next(&server_);
    }
    Status confirm(Lsn durable) override {
      server_.confirmed = std::max(server_.confirmed, durable);
      return server_.survive();
    }

   private:
    // A keepalive comes before each transaction, even before one that the client has partly seen.
    void decode_next() {
      std::deque<std::string>& unsent = messages_.unsent;
      unsent.push_back(encode_stream_message({StreamMessage::Kind::kKeepalive, 10 * (next_ + 1)}));
      if (next_ == server_.log_.size()) return;
      std::set<uint32_t> described;  // Like a server, it describes a table just before the change that needs that.
      for (const std::string& bytes : server_.log_.at(next_++)) {
        StreamMessage message;
        RS_CHECK(decode_stream_message(bytes, &message), "the log is sound");
        for (const uint32_t oid : message.tables)
          if (described.insert(oid).second) unsent.push_back(description_of(oid - kFirstOid));
        unsent.push_back(bytes);
      }
    }
    std::string description_of(uint32_t table) const {
      return encode_stream_message({.kind = StreamMessage::Kind::kRelation,
                                    .tables = {kFirstOid + table},
                                    .columns = {{"k", kIntegerOid, -1, true}, {"v", kIntegerOid}},
                                    .has_full_identity = !server_.has_key(table),
                                    .schema = "public",
                                    .name = table == 0 ? "t0" : "t1"});
    }

    FakeUpstream& server_;
    const bool is_temporary_;
    Queue messages_;
    size_t next_ = 0;  // The transaction that the stream sends next.
  };

  io::SimRandom random_;
  std::vector<std::vector<std::string>> log_;
  std::vector<Tables> logged_states_ = {{}};  // Those that have not been lost.
  Lsn slot_created_ = 0, upgraded_slot_ = 0;
  std::optional<UpgradeTrace> upgrade_;
  int64_t starts_ = 1;
  uint32_t partition_ = 1000;
  int last_value_ = 0;
};
}  // namespace rs::postgres
