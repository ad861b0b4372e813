// The commands of a session that have no rows.
#include <algorithm>
#include <ranges>
#include <utility>

#include "pgwire/replies.h"
#include "serve/script_change.h"
#include "serve/session.h"
#include "sql/compile.h"

namespace rs::serve {
Status Session::check_transaction(const Command& command) const {
  using enum Command::Kind;
  const bool ends_failure = command.kind == kCommit || command.kind == kRollback || command.kind == kRollbackTo;
  if (!transaction_ || !transaction_->has_failed || ends_failure || command.kind == kEmpty) return Ok();
  return pgwire::sql_error(ErrorId::kClientMessage, "25P02", "an earlier statement of this transaction has failed",
                           "end it with ROLLBACK");
}

StatusOr<std::string> Session::run_command(const Command& command) {
  using enum Command::Kind;
  const bool names_all = command.name.empty();
  if (command.kind == kBegin && !transaction_) transaction_ = {settings_, settings_};
  if ((command.kind == kCommit || command.kind == kRollback) && transaction_) {
    const bool commits = command.kind == kCommit && !transaction_->has_failed;
    settings_ = commits ? transaction_->after : transaction_->before;
    transaction_.reset();
    std::erase_if(portals_, [](const auto& named) { return !named.second.is_held; });
    if (!commits) changes_.clear();
    RS_RETURN_IF_ERROR(make_changes());
    return commits ? "COMMIT" : "ROLLBACK";
  }
  if (command.kind == kChange) {
    if (changes_.size() <= sql::kMaxScriptBytes) changes_ += command.text;
    if (!transaction_ && !has_more_changes_) RS_RETURN_IF_ERROR(make_changes());
  }
  if (command.kind == kSavepoint || command.kind == kRelease || command.kind == kRollbackTo)
    RS_RETURN_IF_ERROR(change_savepoints(command));
  if (command.kind == kSet || command.kind == kReset || command.kind == kDiscard)
    RS_RETURN_IF_ERROR(change_setting(command));
  if (command.kind == kClose || command.kind == kDiscard) {
    if (!names_all) RS_RETURN_IF_ERROR(portal_named(command.name).status());
    names_all ? portals_.clear() : void(portals_.erase(command.name));
  }
  if (command.kind == kDeallocate || command.kind == kDiscard) {
    if (!names_all) RS_RETURN_IF_ERROR(statement_named(command.name).status());
    std::erase_if(statements_,
                  [&](const auto& named) { return names_all ? !named.first.empty() : named.first == command.name; });
  }
  return names_all && (command.kind == kDeallocate || command.kind == kClose) ? command.tag + " ALL" : command.tag;
}

Status Session::make_changes() {
  if (changes_.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(report, change_script(&database_, std::exchange(changes_, {}), false));
  for (const std::string& warning : report.warnings)
    pgwire::Reply('N', &out_)
        .bytes("S")
        .text("WARNING")
        .bytes("V")
        .text("WARNING")
        .bytes("C")
        .text("01000")
        .bytes("M")
        .text(warning)
        .text("");
  return Ok();
}

Status Session::change_setting(const Command& command) {
  const auto change = [&](Settings* settings) -> Status {
    if (command.kind == Command::Kind::kSet) return settings->set(command.name, command.text);
    if (command.name.empty()) {
      *settings = defaults_;
      return Ok();
    }
    RS_ASSIGN_OR_RETURN(usual, defaults_.find(command.name));
    return settings->set(command.name, usual.value);
  };
  if (command.is_local && !transaction_) return Ok();
  RS_RETURN_IF_ERROR(change(&settings_));
  return transaction_ && !command.is_local ? change(&transaction_->after) : Ok();
}

Status Session::change_savepoints(const Command& command) {
  if (!transaction_)
    return pgwire::sql_error(ErrorId::kClientMessage, "25P01", "a savepoint needs a transaction", "send BEGIN first");
  std::vector<Savepoint>& savepoints = transaction_->savepoints;
  if (command.kind == Command::Kind::kSavepoint) {
    savepoints.push_back({command.name, settings_, transaction_->after, changes_.size()});
    return Ok();
  }
  const auto found = std::ranges::find(savepoints.rbegin(), savepoints.rend(), command.name, &Savepoint::name);
  if (found == savepoints.rend())
    return pgwire::sql_error(ErrorId::kClientMessage, "3B001", "there is no savepoint " + command.name);
  const bool rolls_back = command.kind == Command::Kind::kRollbackTo;
  if (rolls_back) {
    settings_ = found->settings;
    transaction_->after = found->after;
    transaction_->has_failed = false;
    changes_.resize(found->change_bytes);
  }
  savepoints.erase(found.base() - (rolls_back ? 0 : 1), savepoints.end());
  return Ok();
}

// The rows of the portal move to the cursor.
Status Session::declare(Portal* portal) {
  const Command& command = portal->statement->command();
  Portal cursor{portal->statement, portal->bound, {}, std::move(portal->rows), command.is_held};
  if (!portals_.try_emplace(command.cursor.value(), std::move(cursor)).second)
    return pgwire::sql_error(ErrorId::kClientMessage, "42P03", "the cursor " + *command.cursor + " already exists");
  pgwire::Reply('C', &out_).text("DECLARE CURSOR");
  return Ok();
}
}  // namespace rs::serve
