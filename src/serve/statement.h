// A statement of a client, which may run many times with different parameters. It belongs to one thread.
#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "pgwire/messages.h"
#include "serve/command.h"
#include "serve/plan_cache.h"
#include "serve/types.h"
#include "serve/writes/write_queries.h"

namespace rs::serve {
struct BoundStatement {
  std::vector<DataType> columns = {};
  std::function<StatusOr<std::unique_ptr<ResultRows>>()> run =
      nullptr;                      // It is null unless the command has its own rows.
  QueryParameters parameters = {};  // Of a write, which the session runs.
};

// What the statements of a session share. All of it must outlive them, and all that they bind.
struct StatementDeps {
  Database* database = nullptr;
  const Settings* settings = nullptr;
  PlanCache* plans = nullptr;
  WriteQueries* writes = nullptr;
};

class Statement {
 public:
  // `text` is the client's, in which the command stands. `types` are those of the first parameters, or zero.
  Statement(const StatementDeps& deps, std::shared_ptr<const std::string> text, Command command,
            const std::vector<uint32_t>& types = {});

  const Command& command() const { return command_; }
  // Returns the position of an error of this statement for pgwire::put_error().
  size_t position_of(const Status& error) const;

  // Returns an error that the statement has for all values of its parameters. Its plan is kept for bind().
  Status check();
  // Finds the types of the parameters and of the columns. All later results have those columns.
  StatusOr<std::vector<DataType>> describe();
  const std::vector<WireType>& parameter_types() const { return types_; }
  StatusOr<BoundStatement> bind(const pgwire::Bind& values);

 private:
  StatusOr<std::vector<DataType>> infer_types();
  std::shared_ptr<QueryPlan> reusable_plan();
  StatusOr<CompiledQuery> plan_for(const std::vector<sql::Parameter>& values);
  StatusOr<CompiledQuery> compile_with(const std::vector<sql::Parameter>& values);
  bool keeps_columns(const QueryPlan& plan);
  StatusOr<BoundStatement> bind_query(const std::vector<sql::Parameter>& values);
  StatusOr<std::unique_ptr<ResultRows>> run_again(const QueryPlan& stale, const std::vector<sql::Parameter>& values);
  StatusOr<BoundStatement> bind_show() const;
  StatusOr<BoundStatement> bind_write(const pgwire::Bind& values);
  StatusOr<std::vector<sql::Parameter>> read_parameters(const pgwire::Bind& values) const;

  Database& database_;
  const Settings& settings_;
  PlanCache& plans_;
  WriteQueries& writes_;
  const std::shared_ptr<const std::string> text_;  // The statements of one message share it.
  const Command command_;
  std::vector<WireType> types_;
  std::optional<std::vector<DataType>> described_;  // The client has been told these, or may assume them.
  uint64_t described_in_ = 0;                       // The version of the catalog that has them.
  bool has_inferred_ = false;
  CompiledQuery kept_;                  // Portals share its plan, which may be null.
  std::optional<uint64_t> planned_in_;  // The version of the settings for which that was decided.
};

size_t position_in(std::string_view text, size_t offset);  // It counts characters, from 1.
}  // namespace rs::serve
