// A PostgreSQL server for the tests of the source. It has two tables, t0 and t1, with the integer columns k and v, a
// log of transactions, and one replication slot. It belongs to one thread, and must outlive its clients.
#pragma once
#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "connectors/postgres/database.h"
#include "connectors/postgres/source/upstream.h"
#include "io/sim/random.h"

namespace rs::postgres {
// The inverse of decode_stream_message().
inline std::string encode_stream_message(const StreamMessage& message) {
  using Kind = StreamMessage::Kind;
  std::string out;
  const auto put = [&out](uint64_t number, int bytes) {
    while (bytes-- > 0) out.push_back(static_cast<char>(number >> (8 * bytes)));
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
  if (message.kind != Kind::kKeepalive) out.append("w").append(24, '\0');
  out.push_back("kBCRIUDTO"[static_cast<int>(message.kind)]);
  if (message.kind == Kind::kCommit || message.kind == Kind::kOther) out.append(9, '\0');
  if (message.kind <= Kind::kCommit) {
    put(message.lsn, 8);
    put(message.time, 8);
    out.append(message.kind == Kind::kKeepalive ? 1 : message.kind == Kind::kBegin ? 4 : 0, '\0');
  }
  if (message.kind == Kind::kTruncate) put(message.tables.size() << 8, 5);
  for (const uint32_t oid : message.tables) put(oid, 4);
  if (message.kind == Kind::kRelation) {
    out.append("s\0t\0d", 5);
    put(message.columns.size(), 2);
  }
  for (const StreamMessage::Column& column : message.columns) {
    out.append(1, '\0').append(column.name).push_back('\0');
    put(uint64_t{column.type} << 32, 8);
  }
  put_row('O', message.old_row);
  put_row('N', message.new_row);
  return out;
}

class FakeUpstream final : public PostgresLibrary, public SourceLibrary {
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

  Lsn log_end() const { return 10 * (log_.size() + 1); }

  std::vector<Tables> states = {{}};  // After each transaction.
  Lsn confirmed = 0;                  // Of the slot. Zero if there is none.
  bool is_partitioned = false;        // Of t0.
  double break_chance = 0;            // That a call loses its connection.

  StatusOr<Placement> prepare(const Target&, bool) override { return Placement(); }
  std::unique_ptr<Database> open(const Target&) override { return nullptr; }
  SourceLibrary* sources() override { return this; }

  StatusOr<Description> describe(const Subscription& wanted) override {
    SourceTable table = wanted.tables.at(0);
    table.name.schema = "public";
    table.columns = {{"k", kIntegerOid, -1, kIntegerOid, 1}, {"v", kIntegerOid, -1, kIntegerOid, 2}};
    table.oid = kFirstOid + (table.name.name == "t1" ? 1 : 0);
    if (!wanted.slot.empty()) table.key = {0};
    table.is_partitioned = is_partitioned && table.oid == kFirstOid;
    return Description{table};
  }
  std::unique_ptr<Upstream> open(const Subscription& subscription) override {
    return std::make_unique<Client>(this, subscription);
  }
  Status unsubscribe(const Subscription&) override { return Ok(); }

 private:
  std::string change(uint32_t oid, Rows* rows) {
    using Kind = StreamMessage::Kind;
    if (random_.chance(0.005)) {
      rows->clear();
      return encode_stream_message({Kind::kTruncate, 0, {oid}});
    }
    const auto key = static_cast<int>(random_.below(30)), other = static_cast<int>(random_.below(30));
    const bool exists = rows->erase(key) > 0, moves = exists && !rows->contains(other) && random_.coin();
    const std::string old_key = std::to_string(key), new_key = std::to_string(moves ? other : key);
    const Cells old_row = {{Cell::Kind::kText, old_key}, {}};
    if (exists && random_.chance(0.2)) return encode_stream_message({Kind::kDelete, 0, {oid}, {}, old_row});
    (*rows)[moves ? other : key] = ++last_value_;
    const std::string value = std::to_string(last_value_);
    const Cells new_row = {{Cell::Kind::kText, new_key}, {Cell::Kind::kText, value}};
    return encode_stream_message(
        {exists ? Kind::kUpdate : Kind::kInsert, 0, {oid}, {}, moves ? old_row : Cells(), new_row});
  }

  class Client final : public Upstream {
   public:
    Client(FakeUpstream* server, Subscription subscription)
        : server_(*server), subscription_(std::move(subscription)) {}
    ~Client() override {
      if (subscription_.is_temporary) server_.confirmed = 0;
    }

    Status connect(int64_t*) override { return survive(); }

    StatusOr<Inspection> inspect(std::span<const TableVersion>) override {
      RS_RETURN_IF_ERROR(survive());
      Inspection seen{{.exists = server_.confirmed != 0, .confirmed = server_.confirmed, .log_end = server_.log_end()}};
      seen.publication = {.is_complete = true, .version = 1};
      seen.server_start = server_.starts_;
      for (const SourceTable& table : subscription_.tables) {
        seen.tables.push_back({table.oid, {{"k", kIntegerOid, 1, 1, 1}, {"v", kIntegerOid, 2, 1}}});
        const uint32_t file = server_.partition_;
        if (table.is_partitioned) seen.tables.back().files = {{.oid = file, .node = file, .link = file}};
      }
      return seen;
    }

    StatusOr<std::optional<Lsn>> open_snapshot(Snapshot kind) override {
      if (kind != Snapshot::kPlain && server_.random_.chance(0.2)) return std::nullopt;
      RS_CHECK(kind != Snapshot::kOfNewSlot || server_.confirmed == 0, "a slot is not replaced");
      if (kind == Snapshot::kOfNewSlot) server_.slot_created_ = server_.confirmed = server_.log_end();
      RS_RETURN_IF_ERROR(survive());
      snapshot_ = server_.states.back();
      return std::optional(server_.log_end());
    }

    Status start_copy(size_t table, const std::vector<std::string>& after) override {
      for (const auto& [key, value] : snapshot_.at(subscription_.tables.at(table).oid - kFirstOid))
        if (after.empty() || key > std::stoi(after[0]))
          unsent_.push_back(std::to_string(key) + "\t" + std::to_string(value) + "\n");
      unsent_.emplace_back();
      return survive();
    }

    Status start_stream(Lsn from) override {
      next_ = std::max(from, server_.confirmed) / 10 - 1;
      return survive();
    }

    StatusOr<std::optional<std::string_view>> receive(bool) override {
      RS_RETURN_IF_ERROR(survive());
      if (server_.random_.chance(0.2)) return std::nullopt;
      if (unsent_.empty()) decode_next();
      last_ = std::move(unsent_.front());
      unsent_.pop_front();
      return std::optional<std::string_view>(last_);
    }

    Status confirm(Lsn durable) override {
      server_.confirmed = std::max(server_.confirmed, durable);
      return survive();
    }

   private:
    Status survive() {
      return server_.random_.chance(server_.break_chance) ? make_error(ErrorId::kServerAway, "connection lost") : Ok();
    }

    // A keepalive comes before each transaction, even before one that the client has partly seen.
    void decode_next() {
      unsent_.push_back(encode_stream_message({StreamMessage::Kind::kKeepalive, 10 * (next_ + 1)}));
      if (next_ == server_.log_.size()) return;
      const std::vector<std::string>& messages = server_.log_.at(next_++);
      unsent_.push_back(messages.front());
      for (const uint32_t oid : {kFirstOid, kFirstOid + 1})
        unsent_.push_back(encode_stream_message(
            {StreamMessage::Kind::kRelation, 0, {oid}, {{"k", kIntegerOid}, {"v", kIntegerOid}}}));
      unsent_.insert(unsent_.end(), messages.begin() + 1, messages.end());
    }

    FakeUpstream& server_;
    const Subscription subscription_;
    Tables snapshot_;
    std::deque<std::string> unsent_;
    std::string last_;
    size_t next_ = 0;  // The transaction that the stream sends next.
  };

  io::SimRandom random_;
  std::vector<std::vector<std::string>> log_;
  std::vector<Tables> logged_states_ = {{}};  // Those that have not been lost.
  Lsn slot_created_ = 0;
  int64_t starts_ = 1;
  uint32_t partition_ = 1000;
  int last_value_ = 0;
};
}  // namespace rs::postgres
