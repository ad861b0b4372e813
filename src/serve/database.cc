#include "serve/database.h"

#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "pgwire/backend_watch.h"
#include "pgwire/replies.h"

namespace rs::serve {
StatusOr<std::unique_ptr<Database>> Database::open(const std::string& name, DatabaseDeps deps) {
  RS_ASSIGN_OR_RETURN(snapshot, views::Snapshot::take(deps.file));
  RS_ASSIGN_OR_RETURN(catalog, Catalog::of(name, &snapshot));
  return std::unique_ptr<Database>(new Database(std::move(deps), std::move(catalog), snapshot.header()));
}

StatusOr<std::shared_ptr<views::Snapshot>> Database::snapshot() {
  if (held_for_ms() >= 0) return held_;
  if (held_until_ns_ > 0)
    return pgwire::sql_error(
        ErrorId::kQueryLimit, "40001",
        absl::StrCat("the transaction has kept its epoch for more than ", most_held_ns_ / kMillisecond, " ms"),
        "run it again, and end it sooner");
  StatusOr<views::Snapshot> snapshot = views::Snapshot::take(deps_.file);
  if (!snapshot.ok() && error_id(snapshot.status()) != ErrorId::kViewsAway) return snapshot.status();
  if (!snapshot.ok() || snapshot->header().epoch < epoch_ ||
      (identity_ != 0 && snapshot->header().identity != identity_))
    return pgwire::sql_error(ErrorId::kViewsAway, "57P01", "the views have moved, or their job has ended",
                             "connect again");
  identity_ = snapshot->header().identity;
  epoch_ = snapshot->header().epoch;
  auto taken = std::make_shared<views::Snapshot>(*std::move(snapshot));
  if (!holds_epoch()) return taken;
  held_until_ns_ = deps_.clock->now_ns() + most_held_ns_;
  return held_ = std::move(taken);
}

void Database::release_epoch() {
  held_.reset();
  most_held_ns_ = held_until_ns_ = 0;
}

int64_t Database::held_for_ms() {
  const int64_t left_ns = held_ ? held_until_ns_ - deps_.clock->now_ns() : 0;
  if (left_ns <= 0) held_.reset();
  return held_ ? left_ns / kMillisecond + 1 : -1;
}

Status Database::refresh() {
  RS_ASSIGN_OR_RETURN(now, snapshot());
  if (Catalog::version_of(now.get()) == catalog_.version) return Ok();
  RS_ASSIGN_OR_RETURN(catalog, Catalog::of(catalog_.database, now.get()));
  catalog_ = std::move(catalog);
  return Ok();
}

void Database::begin_statement(int64_t most_ns) {
  begun_ns_ = deps_.clock->now_ns();
  most_ns_ = most_ns;
  interrupts_ = deps_.interrupts();
}

Status Database::without_limit(const std::function<Status()>& work) {
  const std::tuple before(begun_ns_, most_ns_, interrupts_);
  begin_statement(kNever);
  Status status = work();
  std::tie(begun_ns_, most_ns_, interrupts_) = before;
  return status;
}

const char* advice_on_rights(const Database& database) {
  return database.deps().update_command.empty() ? "use the password in the URL that --listen prints"
                                                : "use a token that was created without --read-only and --views";
}

Status Database::check_time() const {
  if (deps_.interrupts() != interrupts_) return pgwire::statement_cancelled();
  return deps_.clock->now_ns() - begun_ns_ <= most_ns_ ? Ok() : pgwire::statement_timed_out(most_ns_);
}
}  // namespace rs::serve
