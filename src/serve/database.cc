#include "serve/database.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "pgwire/replies.h"

namespace rs::serve {
StatusOr<std::unique_ptr<Database>> Database::open(const std::string& name, DatabaseDeps deps) {
  RS_ASSIGN_OR_RETURN(snapshot, views::Snapshot::take(deps.file));
  RS_ASSIGN_OR_RETURN(definitions, snapshot.definitions());
  RS_ASSIGN_OR_RETURN(catalog, Catalog::of(name, std::move(definitions), snapshot.header()));
  return std::unique_ptr<Database>(new Database(std::move(deps), std::move(catalog), snapshot.header()));
}

StatusOr<views::Snapshot> Database::snapshot() {
  StatusOr<views::Snapshot> snapshot = views::Snapshot::take(deps_.file);
  if (!snapshot.ok() && error_id(snapshot.status()) != ErrorId::kViewsAway) return snapshot;
  if (!snapshot.ok() || snapshot->header().epoch < epoch_ ||
      (identity_ != 0 && snapshot->header().identity != identity_))
    return pgwire::sql_error(ErrorId::kViewsAway, "57P01", "the views have moved, or their job has ended",
                             "connect again");
  identity_ = snapshot->header().identity;
  epoch_ = snapshot->header().epoch;
  return snapshot;
}

Status Database::refresh() {
  RS_ASSIGN_OR_RETURN(now, snapshot());
  if (now.header().catalog == catalog_.version) return Ok();
  RS_ASSIGN_OR_RETURN(definitions, now.definitions());
  RS_ASSIGN_OR_RETURN(catalog, Catalog::of(catalog_.database, std::move(definitions), now.header()));
  catalog_ = std::move(catalog);
  return Ok();
}

void Database::begin_statement(int64_t most_ns) {
  begun_ns_ = deps_.clock->now_ns();
  most_ns_ = most_ns;
  interrupts_ = deps_.interrupts();
}

Status Database::check_time() const {
  if (deps_.interrupts() != interrupts_)
    return pgwire::sql_error(ErrorId::kQueryLimit, "57014", "the statement was cancelled");
  if (deps_.clock->now_ns() - begun_ns_ <= most_ns_) return Ok();
  return pgwire::sql_error(ErrorId::kQueryLimit, "57014",
                           absl::StrCat("the statement took more than ", most_ns_ / kMillisecond, " ms"),
                           "move its work into a materialized view, or add an index");
}
}  // namespace rs::serve
