// One connection after its login: the simple and the extended protocol, transactions and cursors. It does no I/O
// itself, and belongs to one thread.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pgwire/messages.h"
#include "serve/row_writer.h"
#include "serve/session_change.h"
#include "serve/statement.h"
#include "serve/writes/write_transaction.h"

namespace rs::serve {
// An error of either function ends the session.
class Client {
 public:
  virtual ~Client() = default;
  virtual Status send(std::string_view bytes) = 0;
  virtual Status pause(int64_t ms) = 0;  // It fails if the client leaves meanwhile.
};

class Session {
 public:
  Session(Database* database, Client* client, const Settings& settings)
      : database_(*database), client_(*client), defaults_(settings), settings_(settings) {}

  // After an error of these, the session has ended, and the client has been told why if it can be.
  Status start();
  Status take(const pgwire::Message& message);

 private:
  struct Portal {
    std::shared_ptr<Statement> statement;  // It may be closed before its portals.
    BoundStatement bound = {};
    pgwire::Formats formats = {};
    std::unique_ptr<ResultRows> rows = nullptr;  // From the first Execute on.
    bool is_held = false;
    bool is_committed = false;  // A held cursor has outlived the transaction that declared it.
    uint64_t fetched = 0;       // The rows that earlier messages have taken of this FETCH.
    std::string tag = {};       // Of a write that has run.
  };
  struct IncomingCopy {
    Portal portal;
    std::string data = {};
    // If it came in a Query message: the text of that, and where its remaining statements begin.
    std::shared_ptr<const std::string> text = nullptr;
    size_t rest = 0;
    bool is_last_statement = false;
  };
  struct Sent {
    uint64_t rows = 0;
    bool has_ended = false;
  };
  struct Savepoint {
    std::string name;
    Settings settings, after;
    size_t change_bytes = 0;  // Of changes_.
    size_t writes = 0;        // A mark of writes_.
  };
  struct Transaction {
    Settings before, after;  // What ROLLBACK and COMMIT leave.
    std::vector<Savepoint> savepoints = {};
    bool has_failed = false;
    bool has_read = false;  // Its modes can no longer change.
  };

  Status handle(const pgwire::Query& query);
  Status handle(const pgwire::Parse& parse);
  Status handle(const pgwire::Bind& bind);
  Status handle(const pgwire::Describe& describe);
  Status handle(const pgwire::Execute& execute);
  Status handle(const pgwire::Close& close);
  Status handle(const pgwire::Sync&) { return copy_ ? Ok() : ready(); }
  Status handle(const pgwire::Flush&) { return flush(); }
  static Status handle(const pgwire::Terminate&) { return absl::UnavailableError("the client has left"); }
  static Status handle(const pgwire::Password&) { return pgwire::malformed_message("the login is already complete"); }
  Status dispatch(const pgwire::Message& message);
  Status end_with(const Status& error, bool is_query);
  Status run_statements(const std::shared_ptr<const std::string>& text, size_t at);
  Status execute_portal(const std::string& name, uint32_t most_rows);
  StatusOr<Command> located(StatusOr<Command> command, std::string_view text);
  Status report(const Status& error);
  Status ready();
  Status flush();
  void put_texts(const std::function<void(std::string*)>& put);
  int64_t allowed_ns(const Command& command) const;
  void begin_reading(const Command& command);
  template <class Work>
  auto compute(const Statement& statement, const Work& work);
  Status add_statement(const std::string& name, std::shared_ptr<Statement> statement);
  StatusOr<Portal> open_prepared(const Command& execution, const pgwire::Formats& formats);
  StatusOr<Portal> open(std::shared_ptr<Statement> statement, const pgwire::Bind& values);
  StatusOr<Portal*> portal_named(const std::string& name);
  StatusOr<std::shared_ptr<Statement>> statement_named(std::string_view name) const;
  void put_columns(const Command& command, const std::vector<DataType>& columns, const pgwire::Formats& formats);
  Status execute(Portal* portal, uint64_t most_rows);
  StatusOr<Sent> send_rows(ResultRows* rows, RowWriter* writer, uint64_t most, bool waits_for_all);

  // These are defined in session_commands.cc.
  Status check_transaction(const Command& command) const;
  StatusOr<std::string> run_command(const Command& command);  // Returns the tag of its reply.
  void end_transaction(bool commits);
  Status add_change(const SessionChange& change);
  Status make_changes();
  Status change_modes(const Command& command);
  Status change_setting(const Command& command);
  Status change_savepoints(const Command& command);
  Status declare(Portal* portal);

  // These are defined in session_writes.cc.
  Status handle(const pgwire::CopyInput& input);
  Status begin_copy(Portal* portal);
  Status write(Portal* portal, std::string copied = {});
  Status commit_writes();
  template <class Work>
  auto compute_write(const Work& work);

  Database& database_;
  Client& client_;
  const Settings defaults_;
  Settings settings_;
  std::optional<uint64_t> reported_version_;  // Of the settings that the client knows.
  std::map<std::string, std::string> reported_;
  ValueWriter values_{&settings_};
  PlanCache plans_{&database_, &settings_};
  WriteQueries write_queries_{&database_, &settings_, &plans_};
  const StatementDeps deps_{&database_, &settings_, &plans_, &write_queries_};
  std::map<std::string, std::shared_ptr<Statement>, std::less<>> statements_;
  std::map<std::string, Portal> portals_;
  std::optional<Transaction> transaction_;
  // Outside a block, the statements up to the next Sync, or those of one Query, are a transaction too. An error brings
  // these settings back. They are kept only once a statement has changed any.
  std::optional<Settings> before_statements_;
  std::string changes_;            // The CREATE and DROP statements of the transaction, which make one update.
  bool has_more_changes_ = false;  // Another one follows in the same message.
  WriteTransaction writes_{&database_};
  bool is_last_statement_ = false;  // Of a Query message, or before a Sync.
  // The Execute of a write waits for the next message, which shows whether it is the last one.
  std::optional<std::pair<std::string, uint32_t>> waiting_write_;
  std::optional<IncomingCopy> copy_;
  bool skips_until_sync_ = false;
  size_t position_ = 0;  // Of the error that is being returned.
  std::vector<rows::Value> row_;
  std::string out_;
};
}  // namespace rs::serve
