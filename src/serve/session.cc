#include "serve/session.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "pgwire/replies.h"
#include "rows/expr/caret.h"
#include "serve/error_states.h"

namespace rs::serve {
using pgwire::put_empty_reply;
using pgwire::Reply;
using pgwire::sql_error;

namespace {
constexpr size_t kSentBytes = 64u << 10;
constexpr size_t kMostNamedObjects = 10'000, kMostPortals = 100;

bool sends_plain_rows(const Command& command) { return command.has_rows() && !command.copy && !command.cursor; }
}  // namespace

Status Session::start() { return ready(); }

Status Session::take(const pgwire::Message& message) {
  const bool is_sync = std::holds_alternative<pgwire::Sync>(message),
             is_query = std::holds_alternative<pgwire::Query>(message) || (copy_ && copy_->text);
  position_ = 0;
  has_more_changes_ = false;
  if (const auto waiting = std::exchange(waiting_write_, std::nullopt)) {
    is_last_statement_ = is_sync;
    if (const Status status = execute_portal(waiting->first, waiting->second); !status.ok())
      RS_RETURN_IF_ERROR(end_with(status, false));
  }
  is_last_statement_ = false;
  if (skips_until_sync_ && !is_sync && !std::holds_alternative<pgwire::Terminate>(message)) return Ok();
  const Status status = dispatch(message);
  if (status.ok()) return out_.size() >= kSentBytes ? flush() : status;
  return end_with(status, is_query);
}

Status Session::dispatch(const pgwire::Message& message) {
  const auto fits_copy = []<class Kind>(const Kind&) {
    return std::is_same_v<Kind, pgwire::CopyInput> || std::is_same_v<Kind, pgwire::Sync> ||
           std::is_same_v<Kind, pgwire::Flush> || std::is_same_v<Kind, pgwire::Terminate>;
  };
  if (copy_ && !std::visit(fits_copy, message)) return pgwire::malformed_message("expected the data of COPY");
  return std::visit([this](const auto& each) { return this->handle(each); }, message);
}

Status Session::end_with(const Status& error, bool is_query) {
  copy_.reset();
  RS_RETURN_IF_ERROR(report(error));
  skips_until_sync_ = !is_query;
  return is_query ? ready() : flush();
}

// An error of the connection itself has no code.
Status Session::report(const Status& cause) {
  const Status error = with_postgres_state(cause);
  if (absl::IsUnavailable(error) && !error_id(error)) return error;
  const bool is_fatal = pgwire::is_fatal(error);
  put_texts([&](std::string* out) { pgwire::put_error(error, is_fatal, position_, out); });
  if (transaction_) transaction_->has_failed = true;
  if (!transaction_) end_transaction(false);
  if (!is_fatal) return Ok();
  flush().IgnoreError();
  return error;
}

Status Session::ready() {
  skips_until_sync_ = false;
  if (const Status committed = transaction_ ? Ok() : commit_writes(); !committed.ok())
    RS_RETURN_IF_ERROR(report(committed));
  if (!transaction_) end_transaction(true);
  if (std::exchange(reported_version_, settings_.version()) != settings_.version()) {
    for (const auto& [key, entry] : settings_.all()) {
      if (!entry.is_reported || (reported_.contains(key) && reported_[key] == entry.value)) continue;
      reported_[key] = entry.value;
      put_texts([&entry = entry](std::string* out) { Reply('S', out).text(entry.name).text(entry.value); });
    }
  }
  Reply('Z', &out_).bytes(!transaction_ ? "I" : transaction_->has_failed ? "E" : "T");
  return flush();
}

Status Session::flush() {
  const Status sent = out_.empty() ? Ok() : client_.send(out_);
  out_.clear();
  return sent;
}

// `put` appends one reply that consists of texts.
void Session::put_texts(const std::function<void(std::string*)>& put) {
  constexpr size_t kHeadBytes = 5;
  const size_t begin = out_.size();
  put(&out_);
  to_client(settings_.encoding(), begin + kHeadBytes, &out_);
  pgwire::fill_in_length(begin + 1, begin + 1, &out_);
}

// Waiting for the changes of a view takes as long as the client allows.
int64_t Session::allowed_ns(const Command& command) const {
  const int64_t own_ns = settings_.timeout_ns() > 0 ? settings_.timeout_ns() : kNever;
  return command.is_query() || command.write ? std::min(own_ns, kMaxStatementNs) : own_ns;
}

void Session::begin_reading(const Command& command) {
  if (transaction_ && (command.is_query() || command.write || command.kind == Command::Kind::kSubscribe) &&
      !std::exchange(transaction_->has_read, true))
    database_.hold_epoch(settings_.held_epoch_ns());
}

template <class Work>
auto Session::compute(const Statement& statement, const Work& work) {
  const Command& command = statement.command();
  begin_reading(command);
  database_.begin_statement(allowed_ns(command));
  return command.is_query() || command.write ? database_.compute(allowed_ns(command), work) : work();
}

StatusOr<Command> Session::located(StatusOr<Command> command, std::string_view text) {
  if (const auto placed = rows::placed_error(command.status())) position_ = position_in(text, placed->offset);
  return command;
}

Status Session::handle(const pgwire::Query& query) {
  statements_.erase("");
  return run_statements(std::make_shared<const std::string>(from_client(settings_.encoding(), query.text)), 0);
}

// The statements after a COPY FROM wait for its data.
Status Session::run_statements(const std::shared_ptr<const std::string>& text, size_t at) {
  for (bool is_first = at == 0;; is_first = false) {
    RS_ASSIGN_OR_RETURN(command, located(next_command(*text, &at), *text));
    if (command.kind == Command::Kind::kEmpty && !is_first) return ready();
    size_t next = at;
    const bool looks_ahead = command.kind == Command::Kind::kChange || command.write;
    const Command::Kind following =
        looks_ahead ? next_command(*text, &next).value_or(Command{command.kind}).kind : command.kind;
    has_more_changes_ = command.kind == Command::Kind::kChange && following == command.kind;
    is_last_statement_ = following == Command::Kind::kEmpty;
    RS_ASSIGN_OR_RETURN(portal, open(std::make_shared<Statement>(deps_, text, std::move(command)), {}));
    if (sends_plain_rows(portal.statement->command()))
      put_row_description(portal.bound.columns, {}, settings_.encoding(), &out_);
    RS_RETURN_IF_ERROR(execute(&portal, UINT64_MAX));
    if (!copy_) continue;
    copy_->text = text;
    copy_->rest = at;
    copy_->is_last_statement = is_last_statement_;
    return Ok();
  }
}

Status Session::handle(const pgwire::Parse& parse) {
  const std::string name(parse.statement);
  if (name.empty()) statements_.erase(name);
  const auto text = std::make_shared<const std::string>(from_client(settings_.encoding(), parse.text));
  RS_ASSIGN_OR_RETURN(command, located(only_command(*text), *text));
  RS_RETURN_IF_ERROR(check_transaction(command));
  RS_RETURN_IF_ERROR(add_statement(name, std::make_shared<Statement>(deps_, text, std::move(command), parse.types)));
  put_empty_reply('1', &out_);
  return Ok();
}

Status Session::add_statement(const std::string& name, std::shared_ptr<Statement> statement) {
  if (statements_.contains(name))
    return sql_error(ErrorId::kClientMessage, "42P05", "the statement " + name + " already exists");
  if (statements_.size() >= kMostNamedObjects)
    return sql_error(ErrorId::kQueryLimit, "54000", "there are too many prepared statements", "DEALLOCATE some");
  const Status checked = compute(*statement, [&] { return statement->check(); });
  position_ = statement->position_of(checked);
  if (checked.ok()) statements_[name] = std::move(statement);
  return checked;
}

// A query computes the arguments as texts, which are then read like those of a Bind message.
StatusOr<Session::Portal> Session::open_prepared(const Command& execution, const pgwire::Formats& formats) {
  RS_ASSIGN_OR_RETURN(statement, statement_named(execution.name));
  const std::vector<WireType>& types = statement->parameter_types();
  if (!statement->command().is_query() || types.size() != execution.arguments.size())
    return sql_error(ErrorId::kQuery, "42601",
                     absl::StrCat("expected a prepared query with ", execution.arguments.size(), " parameters"));
  pgwire::Bind values{.portal = {}, .statement = {}, .result_formats = formats};
  if (types.empty()) return open(statement, values);
  Command arguments{.kind = Command::Kind::kQuery, .text = "SELECT "};
  for (size_t i = 0; i < types.size(); ++i)
    absl::StrAppend(&arguments.text, i > 0 ? ", (" : "(", execution.arguments[i],
                    ")::", types[i].element == nullptr ? "text" : types[i].sql_name(), "::text");
  RS_ASSIGN_OR_RETURN(portal, open(std::make_shared<Statement>(deps_, nullptr, std::move(arguments)), {}));
  RS_ASSIGN_OR_RETURN(rows, compute(*portal.statement, portal.bound.run));
  RS_RETURN_IF_ERROR(rows->next(&row_).status());
  std::deque<std::string> texts;
  for (const rows::Value& value : row_) {
    to_client(settings_.encoding(), 0, &texts.emplace_back(value.text()));
    values.values.push_back(value.is_null() ? std::nullopt : std::optional<std::string_view>(texts.back()));
  }
  return open(statement, values);
}

StatusOr<std::shared_ptr<Statement>> Session::statement_named(std::string_view name) const {
  const auto found = statements_.find(name);
  if (found != statements_.end()) return found->second;
  return sql_error(ErrorId::kClientMessage, "26000", "there is no prepared statement `" + std::string(name) + "`");
}

StatusOr<Session::Portal*> Session::portal_named(const std::string& name) {
  const auto found = portals_.find(name);
  if (found != portals_.end()) return &found->second;
  return sql_error(ErrorId::kClientMessage, "34000", "there is no cursor `" + name + "`",
                   "a cursor ends with its transaction");
}

StatusOr<Session::Portal> Session::open(std::shared_ptr<Statement> statement, const pgwire::Bind& values) {
  const Command& command = statement->command();
  RS_RETURN_IF_ERROR(check_transaction(command));
  if (values.formats.has_unknown_code || values.result_formats.has_unknown_code)
    return sql_error(ErrorId::kClientMessage, "22023", "a format must be 0 for text, or 1 for binary");
  if (!values.formats.fits(values.values.size()))
    return sql_error(ErrorId::kClientMessage, "08P01", "the formats do not match the parameters");
  if (command.kind == Command::Kind::kExecute) return open_prepared(command, values.result_formats);
  const bool is_kept = command.cursor || !values.portal.empty();
  if (is_kept && portals_.size() >= kMostPortals)
    return sql_error(ErrorId::kQueryLimit, "54000", "there are too many cursors", "CLOSE some");
  StatusOr<BoundStatement> bound = compute(*statement, [&] { return statement->bind(values); });
  position_ = statement->position_of(bound.status());
  RS_RETURN_IF_ERROR(bound.status());
  if (command.kind == Command::Kind::kFetch) {
    RS_ASSIGN_OR_RETURN(cursor, portal_named(command.name));
    bound->columns = cursor->bound.columns;
  }
  if (!sends_plain_rows(command)) return Portal{std::move(statement), *std::move(bound)};
  if (!values.result_formats.fits(bound->columns.size()))
    return sql_error(ErrorId::kClientMessage, "08P01", "the formats do not match the columns");
  return Portal{std::move(statement), *std::move(bound), values.result_formats};
}

Status Session::handle(const pgwire::Bind& bind) {
  const std::string name(bind.portal);
  if (!name.empty() && portals_.contains(name))
    return sql_error(ErrorId::kClientMessage, "42P03", "the cursor " + name + " already exists");
  RS_ASSIGN_OR_RETURN(statement, statement_named(bind.statement));
  RS_ASSIGN_OR_RETURN(portal, open(std::move(statement), bind));
  portals_.insert_or_assign(name, std::move(portal));
  put_empty_reply('2', &out_);
  return Ok();
}

void Session::put_columns(const Command& command, const std::vector<DataType>& columns,
                          const pgwire::Formats& formats) {
  sends_plain_rows(command) && !columns.empty() ? put_row_description(columns, formats, settings_.encoding(), &out_)
                                                : put_empty_reply('n', &out_);
}

Status Session::handle(const pgwire::Describe& describe) {
  if (describe.is_portal) {
    RS_ASSIGN_OR_RETURN(portal, portal_named(std::string(describe.name)));
    const Command& command = portal->statement->command();
    put_columns(command.cursor == describe.name ? Command{Command::Kind::kQuery} : command, portal->bound.columns,
                portal->formats);
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(statement, statement_named(describe.name));
  const bool executes = statement->command().kind == Command::Kind::kExecute;
  RS_ASSIGN_OR_RETURN(query, executes ? statement_named(statement->command().name) : statement);
  StatusOr<std::vector<DataType>> columns = compute(*query, [&query = query] { return query->describe(); });
  position_ = statement->position_of(columns.status());
  RS_RETURN_IF_ERROR(columns.status());
  const Command& command = statement->command();
  if (command.kind == Command::Kind::kFetch && portals_.contains(command.name))
    columns = portals_.at(command.name).bound.columns;
  {
    Reply parameters('t', &out_);
    parameters.int16(statement->parameter_types().size());
    for (const WireType& type : statement->parameter_types()) parameters.int32(type.oid());
  }
  put_columns(command, *columns, {});
  return Ok();
}

Status Session::handle(const pgwire::Close& close) {
  close.is_portal ? portals_.erase(std::string(close.name)) : statements_.erase(std::string(close.name));
  put_empty_reply('3', &out_);
  return Ok();
}

Status Session::handle(const pgwire::Execute& request) {
  RS_ASSIGN_OR_RETURN(portal, portal_named(std::string(request.portal)));
  const Command& command = portal->statement->command();
  if (!command.write || command.copy) return execute_portal(std::string(request.portal), request.most_rows);
  waiting_write_.emplace(request.portal, request.most_rows);
  return Ok();
}

// The command may close any portal, so this one is taken out of the map meanwhile.
Status Session::execute_portal(const std::string& name, uint32_t most_rows) {
  auto taken = portals_.extract(name);
  RS_RETURN_IF_ERROR(check_transaction(taken.mapped().statement->command()));
  RS_RETURN_IF_ERROR(execute(&taken.mapped(), most_rows == 0 ? UINT64_MAX : most_rows));
  if (taken.mapped().rows != nullptr || taken.mapped().fetched > 0) portals_.insert(std::move(taken));
  return Ok();
}

Status Session::execute(Portal* portal, uint64_t most_rows) {
  const std::shared_ptr<Statement> statement = portal->statement;
  const Command& command = statement->command();
  database_.begin_statement(allowed_ns({}));
  if (command.kind == Command::Kind::kEmpty) {
    put_empty_reply('I', &out_);
    return Ok();
  }
  if (command.write && command.copy) return begin_copy(portal);
  if (command.write && portal->tag.empty()) RS_RETURN_IF_ERROR(write(portal));
  if (portal->bound.run && portal->rows == nullptr) {
    if (command.kind == Command::Kind::kSetConfig) RS_RETURN_IF_ERROR(change_setting(command));
    RS_ASSIGN_OR_RETURN(rows, compute(*statement, portal->bound.run));
    portal->rows = std::move(rows);
    if (command.cursor) return declare(portal);
    if (command.is_query()) database_.begin_statement(allowed_ns({}));
  }
  const bool moves = command.kind == Command::Kind::kMove, uses_cursor = moves || command.kind == Command::Kind::kFetch;
  if (portal->rows == nullptr && !uses_cursor) {
    RS_ASSIGN_OR_RETURN(tag, command.write ? portal->tag : run_command(command));
    Reply('C', &out_).text(tag);
    return Ok();
  }
  RS_ASSIGN_OR_RETURN(source, uses_cursor ? portal_named(command.name) : portal);
  if (source->rows == nullptr)
    return sql_error(ErrorId::kClientMessage, "55000", "the portal " + command.name + " has not been executed");
  RowWriter writer(portal->bound.columns, portal->formats, command.copy, &values_);
  writer.begin(&out_);
  const uint64_t wanted = uses_cursor ? command.count - portal->fetched : UINT64_MAX;
  const uint64_t most = moves || command.copy ? wanted : std::min(wanted, most_rows);
  RS_ASSIGN_OR_RETURN(
      sent, send_rows(source->rows.get(), moves ? nullptr : &writer, most, !uses_cursor && most == UINT64_MAX));
  writer.end(&out_);
  const bool is_suspended = !sent.has_ended && (!uses_cursor || (sent.rows == most && most < wanted));
  if (uses_cursor) portal->fetched = is_suspended ? portal->fetched + sent.rows : 0;
  const char* const verb = moves ? "MOVE " : uses_cursor ? "FETCH " : command.copy ? "COPY " : "SELECT ";
  const std::string& tag = command.write ? portal->tag : command.tag;
  if (is_suspended)
    put_empty_reply('s', &out_);
  else
    Reply('C', &out_).text(tag.empty() ? absl::StrCat(verb, sent.rows) : tag);
  return Ok();
}

// Unless it waits for all rows, it waits only for the first.
StatusOr<Session::Sent> Session::send_rows(ResultRows* rows, RowWriter* writer, uint64_t most, bool waits_for_all) {
  constexpr int64_t kLongestPauseMs = 25, kPausesOfEachLength = 100;
  Sent sent;
  for (int64_t pauses = 0; sent.rows < most;) {
    RS_ASSIGN_OR_RETURN(next, rows->next(&row_));
    sent.has_ended = next == ResultRows::Next::kEnd;
    if (sent.has_ended || (next == ResultRows::Next::kLater && sent.rows > 0 && !waits_for_all)) break;
    if (next == ResultRows::Next::kRow) {
      if (writer != nullptr) RS_RETURN_IF_ERROR(writer->add(row_, &out_));
      ++sent.rows;
      pauses = 0;
      if (out_.size() < kSentBytes) continue;
    }
    RS_RETURN_IF_ERROR(flush());
    if (next == ResultRows::Next::kLater)
      RS_RETURN_IF_ERROR(client_.pause(std::min(1 + pauses++ / kPausesOfEachLength, kLongestPauseMs)));
    RS_RETURN_IF_ERROR(database_.check_time());
  }
  return sent;
}
}  // namespace rs::serve
