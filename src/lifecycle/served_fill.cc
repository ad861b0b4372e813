#include "lifecycle/served_fill.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "absl/strings/str_cat.h"
#include "format/text/scan.h"
#include "lifecycle/served_values.h"
#include "operators/ends/views/views.h"
#include "rows/value/convert.h"

namespace rs {
namespace {

Status served_rows_refused(const std::string& view, const std::string& why, const char* first_choice = "") {
  return make_error(
      ErrorId::kUpdateRefused,
      absl::StrCat("a result needs earlier rows that only the view ", view, " holds, but ", why),
      {{"next", absl::StrCat(first_choice, "use --from-now or --replay (in psql: WITH NO DATA or WITH DATA)")}});
}

}  // namespace

// A row that fails ends the fill. Its line is gone, so no later repair could make up for it (I1).
ServedFill::Reader::Reader(const ServedRoute& served, FillInput* input, Spool* spool)
    : columns(served.rewritten.columns),
      route(served.rewritten.edge, {.combiner = served.rewritten.combiner}, input, spool) {}

void ServedFill::connect(const ServedRoute& route, FillInput* input) {
  View& view = views_[route.view.id];
  view.name = route.view.name;
  view.types = views::columns_of(route.view).value();
  view.readers.emplace_back(route, input, &spool_);
}

void ServedFill::copy(const views::Definition& view, size_t place, FillInput* views) {
  View& own = views_[view.id];
  own.name = view.name;
  own.copy = views;
  own.copy_prefix = absl::StrCat(place, " ");
}

// No row of a view with routes is ever deleted, so the log's changes need not be summed.
Status ServedFill::fold(std::string_view payload) {
  if (views_.empty()) return Ok();
  const auto take_row = [this](uint64_t id, std::string_view line) {
    const auto view = views_.find(id);
    if (view == views_.end()) return;
    view->second.lines.append(line).push_back('\n');
    if (view->second.lines.size() >= kChunkBytes) keep_lines(&view->second);
  };
  const auto take_errors = [this](uint64_t id, RowErrors errors) {
    if (const auto view = views_.find(id); view != views_.end()) view->second.errors = std::move(errors);
  };
  RS_RETURN_IF_ERROR(read_view_entries(payload, take_row, take_errors));
  return spool_.status();
}

void ServedFill::keep_lines(View* view) {
  if (view->lines.empty()) return;
  view->chunks.push_back(
      spool_.keep(make_chunk(Epoch(), Origin(), PayloadKind::kLines, std::exchange(view->lines, {}), 0)));
}

StatusOr<bool> ServedFill::step() {
  if (sent_views_ == views_.size()) {
    sent_views_ = 0;
    return true;
  }
  View& view = std::next(views_.begin(), static_cast<std::ptrdiff_t>(sent_views_))->second;
  if (const Status error = view.errors.first(); !error.ok())
    return served_rows_refused(view.name, "that has failed: " + report_of(error).message,
                               "repair that view first, or ");
  keep_lines(&view);
  if (sent_bytes_ < sending_.size()) {
    RS_RETURN_IF_ERROR(send_part(&view));
  } else if (!view.chunks.empty()) {
    RS_ASSIGN_OR_RETURN(chunk, loaded(std::move(view.chunks.front())));
    view.chunks.pop_front();
    sending_ = view.readers.empty() ? "" : *chunk.payload;
    sent_bytes_ = 0;
    if (view.copy != nullptr) {
      std::string lines;
      for_each_line(*chunk.payload, [&](std::string_view line) {
        lines.append(view.copy_prefix).append(line).push_back('\n');
        ++rows_;
      });
      view.copy->chunks.push_back(spool_.keep(make_chunk(Epoch(), Origin(), PayloadKind::kLines, std::move(lines), 0)));
    }
  } else {
    for (Reader& reader : view.readers) reader.route.finish({});
    ++sent_views_;
  }
  return false;
}

// One line can stand for any number of rows, so a step may end within it.
Status ServedFill::send_part(View* view) {
  typed_.assign(view->readers.size(), "");
  const auto is_full = [](const std::string& lines) { return lines.size() >= kChunkBytes; };
  while (sent_bytes_ < sending_.size() && std::ranges::none_of(typed_, is_full)) {
    const std::string_view rest = std::string_view(sending_).substr(sent_bytes_),
                           line = rest.substr(0, rest.find('\n'));
    int64_t copies = 0;
    const char* const space = std::from_chars(line.begin(), line.end(), copies).ptr;
    if (copies <= 0 || space == line.end())
      return make_error(ErrorId::kStateDamaged, "a row of the view " + view->name + " is malformed");
    const int64_t most = std::max<int64_t>(1, static_cast<int64_t>(kChunkBytes / line.size()));
    const int64_t count = std::min(copies - sent_copies_, most);
    RS_RETURN_IF_ERROR(send_row({space + 1, line.end()}, count, view));
    sent_copies_ = (sent_copies_ + count) % copies;
    if (sent_copies_ == 0) sent_bytes_ += line.size() + 1;
  }
  for (size_t reader = 0; reader < typed_.size(); ++reader)
    RS_RETURN_IF_ERROR(view->readers[reader].route.add(typed_[reader]));
  return Ok();
}

Status ServedFill::send_row(std::string_view row, int64_t copies, View* view) {
  rows_ += static_cast<size_t>(copies);
  arena_.clear();
  for (size_t reader = 0; reader < typed_.size(); ++reader) {
    std::string line;
    for (const ViewTerms::Column& column : view->readers[reader].columns) {
      const DataType& type = view->types.at(column.place);
      const std::optional<rows::Value> value = restored_value(row, column, type, &arena_);
      if (!value) return served_rows_refused(view->name, "it has not kept a value of `" + type.name + "` exactly");
      rows::put_typed(*value, &line);
      line.push_back('\t');
    }
    rows::put_typed(rows::Value::of_boolean(true), &line);
    for (int64_t copy = 0; copy < copies; ++copy) typed_[reader].append(line).push_back('\n');
  }
  return Ok();
}

}  // namespace rs
