#include "serve/result_rows.h"

#include <charconv>
#include <deque>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "pgwire/replies.h"
#include "rows/value/convert.h"
#include "serve/script_change.h"

namespace rs::serve {
namespace {
StatusOr<size_t> view_named(const Catalog& catalog, const std::string& name) {
  if (const std::optional<size_t> view = views::find_view(catalog.views, name)) return *view;
  return make_error(ErrorId::kNoView, "there is no view `" + name + "`",
                    {{"next", "SELECT name FROM rainstorm_views lists them"}});
}

// Its spool has lines with an epoch, a weight and a row.
class Subscription final : public ResultRows {
 public:
  Subscription(Database* database, size_t view)
      : database_(*database),
        view_(view),
        id_(database->catalog().views[view].id),
        catalog_(database->catalog().version_of_views),
        layout_(database->catalog().layouts[view]) {
    for (const DataType& column : database->catalog().tables[view].columns)
      readers_.emplace_back(JsonPath{{column.name}});
  }

  Status copy_rows() {
    RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
    RS_RETURN_IF_ERROR(find_view_again(snapshot.get()));
    const uint64_t epoch = snapshot->header().epoch;
    Spool spool = database_.new_spool();
    Status status;
    RS_RETURN_IF_ERROR(snapshot->scan(view_, {}, [&](std::string_view, const views::CountedRow& counted) {
      status = add(epoch, counted.count, counted.row, &spool);
      status.Update(database_.check_time());
      return status.ok();
    }));
    status.Update(add(epoch, 0, "{}", &spool));
    place_ = {epoch + 1};
    lines_.emplace(std::move(spool));
    return status;
  }

  StatusOr<Next> next(std::vector<rows::Value>* values) override {
    StatusOr<std::string_view> line = lines_->next_line();
    if (line.ok() && line->empty()) {
      RS_RETURN_IF_ERROR(copy_changes());
      line = lines_->next_line();
    }
    RS_RETURN_IF_ERROR(line.status());
    if (line->empty()) return Next::kLater;
    arena_.clear();
    values->clear();
    for (int number = 0; number < 2; ++number) {
      const char* const end = std::from_chars(line->data(), line->data() + line->size(),
                                              values->emplace_back(rows::Value::of_integer(0)).integer)
                                  .ptr;
      line->remove_prefix(static_cast<size_t>(end + 1 - line->data()));
    }
    for (rows::JsonReader& reader : readers_)
      reader.member(rows::Value::of_json(*line), &arena_, &values->emplace_back());
    return Next::kRow;
  }

 private:
  Status add(uint64_t epoch, int64_t weight, std::string_view row, Spool* spool) const {
    return spool->append(absl::StrCat(epoch, " ", weight, " ", layout_.json_of(row), "\n"));
  }

  // V6: a view that replaces this one with the same columns continues its changes.
  Status find_view_again(views::Snapshot* snapshot) {
    if (snapshot->header().catalog == catalog_) return Ok();
    RS_ASSIGN_OR_RETURN(views, snapshot->definitions());
    const auto found = std::ranges::find_if(
        views, [this](const views::Definition& view) { return view.id == id_ || (view.replaces == id_ && id_ != 0); });
    if (found == views.end())
      return make_error(ErrorId::kNoView, "the view has been dropped, or has got other columns",
                        {{"next", "subscribe anew"}});
    view_ = static_cast<size_t>(found - views.begin());
    id_ = found->id;
    catalog_ = snapshot->header().catalog;
    return Ok();
  }

  Status copy_changes() {
    constexpr size_t kBytesAtOnce = 256u << 10;
    RS_ASSIGN_OR_RETURN(snapshot, database_.snapshot());
    const bool is_within_epoch = snapshot->header().catalog != catalog_ && place_.piece > 0;
    RS_RETURN_IF_ERROR(find_view_again(snapshot.get()));
    RS_RETURN_IF_ERROR(snapshot->check_has_result(view_));
    if (is_within_epoch || !snapshot->has_changes_from(view_, place_))
      return pgwire::sql_error(ErrorId::kQueryLimit, "72000",
                               place_.epoch <= snapshot->header().failed_until[view_]
                                   ? "the view had an error for a time, or was replaced by one with too many other rows"
                                   : "the subscription has fallen behind the changes that are kept",
                               "connect again, and subscribe anew");
    if (place_.epoch > snapshot->header().epoch) return Ok();
    Spool spool = database_.new_spool();
    const auto reach = [&](uint64_t epoch) {
      if (open_epoch_ != 0 && open_epoch_ < epoch) add(std::exchange(open_epoch_, 0), 0, "{}", &spool).IgnoreError();
    };
    RS_RETURN_IF_ERROR(
        snapshot->read_changes(view_, kBytesAtOnce, &place_, [&](uint64_t epoch, const views::Change& change) {
          reach(epoch);
          open_epoch_ = epoch;
          add(epoch, change.after - change.before, change.row, &spool).IgnoreError();
        }));
    reach(place_.epoch);
    lines_.emplace(spool);
    return spool.status();
  }

  Database& database_;
  size_t view_;
  uint64_t id_, catalog_;
  const rows::RowLayout layout_;
  std::deque<rows::JsonReader> readers_;
  rows::Arena arena_;
  std::optional<SpooledRows> lines_;
  views::ChangePlace place_;
  uint64_t open_epoch_ = 0;  // Some of its changes have been copied, but not the row that ends it.
};
}  // namespace

StatusOr<std::string_view> SpooledRows::next_line() {
  while (left_ > 0) {
    if (lines_.empty()) {
      RS_ASSIGN_OR_RETURN(lines, reader_.next_lines());
      lines_ = lines;
      if (lines.empty()) break;
    }
    const std::string_view line = lines_.substr(0, lines_.find('\n'));
    lines_.remove_prefix(line.size() + 1);
    const bool is_skipped = skipped_ > 0;
    --(is_skipped ? skipped_ : left_);
    if (!is_skipped) return line;
  }
  return std::string_view();
}

StatusOr<ResultRows::Next> SpooledRows::next(std::vector<rows::Value>* values) {
  thread_local rows::JsonReader json;  // It is costly to make one for each statement.
  RS_ASSIGN_OR_RETURN(line, next_line());
  if (line.empty()) return Next::kEnd;
  arena_.clear();
  members_.clear();
  values->clear();
  json.members(rows::Value::of_json(line), &arena_, &members_);
  for (const auto& [name, value] : members_) values->push_back(value);
  return Next::kRow;
}

std::unique_ptr<SpooledRows> rows_of_texts(const Database& database, const std::vector<std::vector<std::string>>& texts,
                                           const char* first_name) {
  std::string lines;
  for (const std::vector<std::string>& row : texts) {
    for (size_t column = 0; column < row.size(); ++column) {
      absl::StrAppend(&lines, column == 0 ? "{\"" : ",\"", column == 0 ? first_name : std::to_string(column), "\":");
      rows::put_json_string(row[column], &lines);
    }
    lines += "}\n";
  }
  Spool spool = database.new_spool();
  spool.append(lines).IgnoreError();  // What it cannot spill stays in memory.
  return std::make_unique<SpooledRows>(std::move(spool));
}

StatusOr<std::unique_ptr<SpooledRows>> rows_of_change(Database* database, const std::string& statements,
                                                      bool only_plans) {
  RS_ASSIGN_OR_RETURN(report, change_script(database, statements, only_plans));
  std::vector<std::vector<std::string>> lines;
  for (const std::string& line : report.changes) lines.push_back({line});
  for (const std::string& line : report.warnings) lines.push_back({"warning: " + line});
  return rows_of_texts(*database, lines, "change");
}

StatusOr<std::vector<DataType>> subscription_columns(Database* database, const std::string& view) {
  RS_RETURN_IF_ERROR(database->refresh());
  const Catalog& catalog = database->catalog();
  RS_ASSIGN_OR_RETURN(number, view_named(catalog, view));
  std::vector<DataType> columns = catalog.tables[number].columns;
  columns.insert(columns.begin(), {{DataType::Kind::kInt64, "epoch"}, {DataType::Kind::kInt64, "weight"}});
  return columns;
}

StatusOr<std::unique_ptr<ResultRows>> subscribe(Database* database, const std::string& view) {
  if (database->holds_epoch())
    return make_error(ErrorId::kReadOnlyViews, "SUBSCRIBE is not supported in a transaction that keeps one epoch",
                      {{"next", "use READ COMMITTED"}});
  RS_ASSIGN_OR_RETURN(number, view_named(database->catalog(), view));
  auto subscription = std::make_unique<Subscription>(database, number);
  RS_RETURN_IF_ERROR(subscription->copy_rows());
  return subscription;
}
}  // namespace rs::serve
