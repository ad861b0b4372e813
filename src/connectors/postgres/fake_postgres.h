// A PostgreSQL server for tests and the simulator. It models what the sink's protocol depends on: transactions, the
// lock on a progress row, sessions that outlive their clients, delayed commits, and commits that a crash takes back. A
// table is the concatenation of its lines. It belongs to one thread, and must outlive the calls of its clients.
#pragma once
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "connectors/postgres/database.h"
#include "io/sim/random.h"

namespace rs::postgres {
class FakePostgres final : public PostgresLibrary {
 public:
  explicit FakePostgres(uint64_t seed = 1) : random_(seed, "postgres") {}

  StatusOr<Placement> prepare(const Target& target, bool) override {
    if (is_down) return away();
    return Placement{"public", !state_.tables.contains(target.table.name)};
  }
  std::unique_ptr<Database> open(const Target& target) override {
    std::vector<std::string> tables;
    for (const Target& other : target.other_tables) tables.push_back(other.table.name);
    tables.push_back(target.table.name);
    return std::make_unique<Client>(this, std::move(tables));
  }

  std::string table(const std::string& name) const {
    return state_.tables.contains(name) ? state_.tables.at(name) : "";
  }
  size_t locks() const {
    return std::ranges::count_if(backends_, [](const auto& each) { return each->holds_lock(); });
  }

  // Ends all sessions, and loses the commits that did not wait for the disk.
  void crash() {
    for (const auto& backend : std::exchange(backends_, {})) backend->is_alive = false;
    if (durable_) state_ = *std::exchange(durable_, std::nullopt);
    notify();
  }
  void take_backup() { backup_ = state_; }
  // The tables may be restored in a running server, so idle sessions may remain.
  void restore_backup() {
    for (const auto& backend : backends_) backend->is_alive &= !backend->holds_lock() && random_.coin();
    durable_.reset();
    state_ = backup_;
    notify();
  }

  bool is_down = false;
  uint64_t breaks = 0;       // So many connections will break, each before or after a call has taken effect.
  double linger_chance = 0;  // That a session outlives its client, or an attempt to end it.
  std::function<bool(const std::string& table, std::string_view lines)> rejects = nullptr;  // A constraint.
  std::function<void(const std::string& table, const std::string& lines)> on_change = nullptr;

 private:
  struct State {
    std::map<std::string, Progress> progress;
    std::map<std::string, std::string> tables;
  };
  struct Backend {
    Session session;
    std::string table;
    bool is_alive = true;
    std::optional<Progress> next = {};              // What the open transaction has made of the progress row.
    std::map<std::string, std::string> lines = {};  // By table.
    bool commit_is_delayed = false;
    bool holds_lock() const { return is_alive && next.has_value(); }
  };

  class Client final : public Database {
   public:
    Client(FakePostgres* server, std::vector<std::string> tables) : server_(*server), tables_(std::move(tables)) {}
    // The simulated world may destroy a client after the server, so this must not use the server.
    ~Client() override {
      if (backend_ && !lingers_) backend_->is_alive = false;
    }

    Status connect(const Session& session) override {
      disconnect();
      if (server_.is_down) return away();
      backend_ = server_.backends_.emplace_back(std::make_shared<Backend>(Backend{session, tables_.back()}));
      lingers_ = server_.random_.chance(server_.linger_chance);
      return request([] {});
    }
    // Some sessions are missed, as if they had connected a moment later. Safety must not depend on ending them.
    Status end_older_sessions() override {
      return request([&] {
        const Session& own = backend_->session;
        for (const auto& other : server_.backends_) {
          const bool is_older = other->session.writer == own.writer && other->session.incarnation <= own.incarnation;
          if (other != backend_ && is_older && !server_.random_.chance(server_.linger_chance)) other->is_alive = false;
        }
      });
    }
    StatusOr<Progress> fence() override {
      std::optional<Progress> result;
      RS_RETURN_IF_ERROR(request([&] {
        if (server_.is_locked(writer())) return;
        result = server_.state_.progress[writer()];
        result->incarnation = std::max(result->incarnation, backend_->session.incarnation);
        backend_->next = result;
        server_.apply(backend_.get());
      }));
      if (!result) return away();
      return *result;
    }
    StatusOr<bool> begin(uint64_t appends, const Progress& next) override {
      bool is_blocked = false;
      RS_RETURN_IF_ERROR(request([&] {
        RS_CHECK(!backend_->next && backend_->lines.empty(), "transactions are not nested");
        const Progress& row = server_.state_.progress[writer()];
        if (row.incarnation != next.incarnation || row.appends != appends) return;
        is_blocked = server_.is_locked(writer());
        if (!is_blocked) backend_->next = next;
      }));
      if (is_blocked) return away();
      return backend_->next.has_value();
    }
    Status write(size_t table, std::string_view lines, WriteMode) override {
      const bool is_rejected = server_.rejects && server_.rejects(tables_.at(table), lines);
      RS_RETURN_IF_ERROR(request([&] { backend_->lines[tables_.at(table)] += is_rejected ? "" : lines; }));
      return is_rejected ? make_error(ErrorId::kRowRejected, "the fake table rejected a row") : Ok();
    }
    Status commit() override {
      bool has_arrived = false;
      const Status status = request([&] {
        has_arrived = true;
        server_.apply(backend_.get());
      });
      if (!has_arrived && server_.random_.coin()) backend_->commit_is_delayed = lingers_ = true;
      return status;
    }
    void disconnect() override {
      if (backend_ && !lingers_) backend_->is_alive = false;
      backend_.reset();
    }

   private:
    const std::string& writer() const { return backend_->session.writer; }
    Status request(const std::function<void()>& effect) {
      RS_CHECK(backend_ != nullptr, "a client connects first");
      server_.deliver_delayed_commits();
      if (!backend_->is_alive || server_.is_down) return away();
      const bool is_broken = server_.breaks > 0 && server_.random_.chance(0.2);
      server_.breaks -= is_broken ? 1 : 0;
      if (!is_broken || server_.random_.coin()) effect();
      return is_broken ? away() : Ok();
    }

    FakePostgres& server_;
    const std::vector<std::string> tables_;
    std::shared_ptr<Backend> backend_;
    bool lingers_ = false;
  };

  static Status away() { return make_error(ErrorId::kServerAway, "the fake PostgreSQL server does not respond"); }

  bool is_locked(const std::string& writer) const {
    return std::ranges::any_of(backends_,
                               [&](const auto& each) { return each->holds_lock() && each->session.writer == writer; });
  }
  void apply(Backend* backend) {
    if (backend->session.commits_durably) {
      durable_.reset();
    } else if (!durable_ || random_.coin()) {
      durable_ = state_;
    }
    if (backend->next) state_.progress[backend->session.writer] = *std::exchange(backend->next, std::nullopt);
    state_.tables.try_emplace(backend->table);
    for (const auto& [table, lines] : std::exchange(backend->lines, {})) state_.tables[table] += lines;
    notify();
  }
  void deliver_delayed_commits() {
    std::erase_if(backends_, [](const auto& each) { return !each->is_alive; });
    for (const auto& backend : backends_) {
      if (!backend->commit_is_delayed || !random_.chance(0.3)) continue;
      apply(backend.get());
      backend->is_alive = false;
    }
  }
  void notify() const {
    if (!on_change) return;
    for (const auto& [name, lines] : state_.tables) on_change(name, lines);
  }

  io::SimRandom random_;
  State state_, backup_;
  std::optional<State> durable_;  // Set while the disk is behind state_.
  std::vector<std::shared_ptr<Backend>> backends_;
};
}  // namespace rs::postgres
