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
  if (transaction_ && transaction_->has_failed && !ends_failure && command.kind != kEmpty)
    return pgwire::sql_error(ErrorId::kClientMessage, "25P02", "an earlier statement of this transaction has failed",
                             "end it with ROLLBACK");
  if (command.write ? changes_.empty() : command.kind != kChange || writes_.is_empty()) return Ok();
  return pgwire::sql_error(ErrorId::kReadOnlyViews, "0A000",
                           "writing rows in a transaction that also has CREATE, ALTER or DROP is not supported",
                           "commit the one before you send the other");
}

StatusOr<std::string> Session::run_command(const Command& command) {
  using enum Command::Kind;
  const bool names_all = command.name.empty();
  if (command.kind == kBegin && !transaction_)
    transaction_ = {std::exchange(before_statements_, std::nullopt).value_or(settings_), settings_};
  if (command.kind == kBegin || command.kind == kSetModes) RS_RETURN_IF_ERROR(change_modes(command));
  if (command.kind == kCommit || command.kind == kRollback) {
    const bool commits = command.kind == kCommit && !(transaction_ && transaction_->has_failed);
    const Status written = commits ? commit_writes() : Ok();
    end_transaction(commits && written.ok());
    RS_RETURN_IF_ERROR(written);
    RS_RETURN_IF_ERROR(make_changes());
    return commits ? "COMMIT" : "ROLLBACK";
  }
  if (command.kind == kChange) {
    RS_ASSIGN_OR_RETURN(change, session_change(command.text, settings_));
    RS_RETURN_IF_ERROR(add_change(change));
    if (!change.was_temporary) return command.tag;
    put_texts([](std::string* out) {
      pgwire::put_notice("NOTICE",
                         "TEMPORARY has no effect: this becomes a part of the job's script, where all sessions see it "
                         "until it is dropped",
                         out);
    });
    return change.command.tag;
  }
  if (command.kind == kPrepare) {
    const Command query{.kind = kQuery, .text = command.text, .parameter_types = command.parameter_types};
    RS_RETURN_IF_ERROR(add_statement(command.name, std::make_shared<Statement>(deps_, nullptr, query)));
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

void Session::end_transaction(bool commits) {
  if (transaction_) settings_ = commits ? transaction_->after : transaction_->before;
  if (before_statements_ && !commits) settings_ = *before_statements_;
  if (transaction_ || before_statements_) settings_.reset_modes();
  transaction_.reset();
  before_statements_.reset();
  writes_.roll_back();
  database_.release_epoch();
  for (auto& [name, portal] : portals_) portal.is_committed |= commits && portal.is_held;
  std::erase_if(portals_, [](const auto& named) { return !named.second.is_committed; });
  if (!commits) changes_.clear();
}

// A login that can only read gets the error of its missing right instead, which says how to go on.
Status Session::add_change(const SessionChange& change) {
  const Command& command = change.command;
  if (settings_.is_read_only() && database_.deps().may_change)
    return pgwire::sql_error(ErrorId::kReadOnlyViews, "25006", command.tag + " cannot run in a read-only transaction",
                             "send it after BEGIN READ WRITE");
  if (!command.query.empty() && !settings_.has_postgres_dialect() && database_.deps().may_change &&
      command.text.substr(0, command.text.find(command.query)).find("'postgres'") == std::string::npos &&
      database_.compute(kMaxStatementNs, [&] { return differs_in_script(database_, settings_, command.query); })) {
    put_texts([](std::string* out) {
      pgwire::put_notice(
          "NOTICE",
          "this view has the dialect and the time zone of the job's script, in which its query means something else "
          "than in this session; for the session's meaning, send SET dialect = 'postgres' before CREATE",
          out);
    });
  }
  database_.begin_statement(allowed_ns(command));  // The limit of that comparison does not apply to a fill.
  if (changes_.size() <= sql::kMaxScriptBytes) changes_ += change.text;
  const bool can_wait = database_.deps().may_change && (transaction_ || has_more_changes_);
  return can_wait ? Ok() : make_changes();
}

Status Session::make_changes() {
  if (changes_.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(report, change_script(&database_, std::exchange(changes_, {}), false));
  for (const std::string& notice : report.notices)
    put_texts([&notice](std::string* out) { pgwire::put_notice("NOTICE", notice, out); });
  for (const std::string& warning : report.warnings)
    put_texts([&warning](std::string* out) { pgwire::put_notice("WARNING", warning, out); });
  return Ok();
}

Status Session::change_modes(const Command& command) {
  for (const auto& [name, value] : command.modes)
    RS_RETURN_IF_ERROR(change_setting({.kind = Command::Kind::kSet, .name = name, .text = value}));
  return Ok();
}

Status Session::change_setting(const Command& command) {
  const auto change = [&](Settings* settings) -> Status {
    if (command.kind == Command::Kind::kSet || command.kind == Command::Kind::kSetConfig)
      return settings->set(command.name, command.text);
    if (command.name.empty()) {
      *settings = defaults_;
      return Ok();
    }
    RS_RETURN_IF_ERROR(settings->find(command.name).status());
    return settings->set(command.name, defaults_.find(command.name).value_or(Settings::Entry()).value);
  };
  if (!transaction_) {
    if (command.is_local) return Ok();
    if (!before_statements_) before_statements_ = settings_;
    return change(&settings_);
  }
  Settings changed = settings_;
  RS_RETURN_IF_ERROR(change(&changed));
  if (command.name.empty())  // As in PostgreSQL, RESET ALL leaves the modes of the transaction.
    for (const char* mode : {"transaction_isolation", "transaction_read_only"})
      RS_RETURN_IF_ERROR(changed.set(mode, settings_.all().at(mode).value));
  if (transaction_->has_read && ((changed.held_epoch_ns() > 0) != (settings_.held_epoch_ns() > 0) ||
                                 (settings_.is_read_only() && !changed.is_read_only())))
    return pgwire::sql_error(ErrorId::kClientMessage, "25001",
                             "the mode of a transaction must be set before its first query");
  settings_ = std::move(changed);
  return command.is_local ? Ok() : change(&transaction_->after);
}

Status Session::change_savepoints(const Command& command) {
  if (!transaction_)
    return pgwire::sql_error(ErrorId::kClientMessage, "25P01", "a savepoint needs a transaction", "send BEGIN first");
  std::vector<Savepoint>& savepoints = transaction_->savepoints;
  if (command.kind == Command::Kind::kSavepoint) {
    savepoints.push_back({command.name, settings_, transaction_->after, changes_.size(), writes_.mark()});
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
    writes_.roll_back_to(found->writes);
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
