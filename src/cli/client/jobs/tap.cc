#include "cli/client/jobs/tap.h"

#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "cli/client/failover.h"
#include "cli/client/jobs/job_request.h"
#include "cli/client/jobs/jobs.h"
#include "cli/client/screen.h"
#include "cli/exit_codes.h"
#include "cli/values.h"
#include "format/table/cells.h"

namespace rs {
namespace {
constexpr uint64_t kUsualTapRate = 20, kMaxTapRate = 1000;  // Rows per second.

class TapCommand {
 public:
  TapCommand(const ClientCommand& command, const Console& console, ApiClient* client)
      : command_(command), console_(console), client_(client) {}

  Status run(const std::function<bool()>& cancelled) {
    constexpr int64_t kPauseMs = 200;
    RS_RETURN_IF_ERROR(read_options());
    RS_RETURN_IF_ERROR(find_job());
    Failover failover(client_);
    // The node ends the response when a task of the stage is replaced.
    for (;; client_->backend().nap(kPauseMs)) {
      const Status ended = read_tables(&failover);
      if (rows_left_ == 0 || console_.out_fault()) return Ok();
      if (cancelled && cancelled()) return absl::CancelledError("cancelled");
      if (error_id(ended) == ErrorId::kApiPath) return older_node_error(ended, client_->node());
      if (has_begun_ && error_id(ended) == ErrorId::kJobEnded) break;
      // A rescale may delete the plan while the node is reading it, and the node may not know a new job yet.
      const bool lacks_plan = error_id(ended) == ErrorId::kFileMissing || error_id(ended) == ErrorId::kNoJob;
      if (lacks_plan && !std::exchange(missed_plan_, true)) continue;
      if (!ended.ok()) RS_RETURN_IF_ERROR(failover.recover(ended));
    }
    note(job_ + " has ended");
    return Ok();
  }

 private:
  Status read_options() {
    if (!command_.lines.empty() && (!absl::SimpleAtoi(command_.lines, &rows_left_) || rows_left_ == 0))
      return make_error(ErrorId::kBadValue, "--lines " + command_.lines + ": expected a positive number");
    // A user who asks for some rows wants them soon.
    if (!command_.lines.empty()) rate_ = std::clamp(rows_left_, kUsualTapRate, kMaxTapRate);
    if (command_.rate.empty()) return Ok();
    RS_ASSIGN_OR_RETURN(rate, parse_rate(command_.rate));
    if (rate < 1 || rate > kMaxTapRate)
      return make_error(ErrorId::kBadValue, "--rate " + command_.rate + ": a tap shows 1 to 1,000 rows per second",
                        {{"next", "to get all rows, submit a job that writes them to a stream"}});
    rate_ = static_cast<uint64_t>(std::llround(rate));
    return Ok();
  }

  // The names of jobs and of programs may contain dots, so the longest name of a job wins.
  Status find_job() {
    const std::string& word = command_.words[0];
    RS_ASSIGN_OR_RETURN(listed, ask_json({.target = "/api/v1/jobs"}, client_));
    size_t length = 0;
    for (const Json& job : list_in(listed, "jobs"))
      for (const std::string& name : {text_in(job, "job"), text_in(job, "name")})
        if (word == name || word.starts_with(name + ".")) length = std::max(length, name.size());
    if (length == 0) length = std::min(word.find('.', 1), word.size());  // The node may know it by now.
    job_ = word.substr(0, length);
    stage_ = word.substr(std::min(length + 1, word.size()));
    return Ok();
  }

  Status read_tables(Failover* failover) {
    std::string input;
    const io::HttpCall call{
        .target = absl::StrCat(job_target(job_), "/tap?follow&rows=", rate_, "&stage=", encode_component(stage_)),
        .answer_ms = kJobAnswerMs};
    return failover->stream(call, [&](std::string_view piece) {
      failover->progressed();
      input.append(piece);
      for (size_t end = input.find('\n'); end != input.npos; end = input.find('\n')) {
        show(read_json(std::string_view(input).substr(0, end)));
        input.erase(0, end + 1);
      }
      return rows_left_ > 0 && !console_.out_fault();
    });
  }

  void show(const Json& table) {
    missed_plan_ = false;
    if (!std::exchange(has_begun_, true))
      for (const Json& stage : list_in(table, "stages"))
        if (text_in(stage, "name") == text_in(table, "stage"))
          note("tapping " + job_ + " after `" + text_in(stage, "text") + "`; press Ctrl-C to stop");
    if (has(table, "note")) note(text_in(table, "note"));
    if (flag_in(table, "more") && command_.lines.empty())
      note(absl::StrCat("this is a sample of at most ", rate_, " rows per second; --rate changes that"));
    const std::string format = text_in(table, "format");
    const Json& rows = list_in(table, format == "json" ? "lines" : "rows");
    std::vector<std::string> names;
    for (const Json& column : list_in(table, "columns")) names.push_back(text_in(column, "name"));
    const bool aligns = format == "columns" && console_.stdout_is_terminal && !command_.json;
    std::string text = aligns && !rows.empty() ? widen(names, rows) : "";
    for (size_t i = 0; i < rows.size() && rows_left_ > 0; ++i, --rows_left_)
      text += (aligns ? aligned(cells_of(rows[i])) : row_text(format, names, rows[i])) + "\n";
    if (!text.empty()) console_.out(text);
  }

  static std::vector<std::string> cells_of(const Json& row) {
    std::vector<std::string> cells;
    for (const Json& cell : row) cells.push_back(cell.is_string() ? cell.get<std::string>() : "");
    return cells;
  }

  std::string row_text(const std::string& format, const std::vector<std::string>& names, const Json& row) const {
    std::string text;
    if (format == "json") {
      text = row.is_string() ? row.get<std::string>() : "{}";
    } else if (command_.json) {
      Json object = Json::object();
      for (size_t i = 0; row.is_array() && i < std::min(names.size(), row.size()); ++i) object[names[i]] = row[i];
      text = dumped(object);
    } else if (format == "lines") {
      for (const std::string& cell : cells_of(row)) text += cell;
    } else {
      for (const std::string& cell : cells_of(row)) {
        put_file_cell(cell, '\t', false, &text);
        text += '\t';
      }
      if (!text.empty()) text.pop_back();
    }
    return console_.stdout_is_terminal ? printable(text) : text;
  }

  static size_t shown_width(const std::string& cell) {
    return std::ranges::count_if(printable(cell),
                                 [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; });
  }

  // Makes the columns wide enough for these rows. Returns the header if it has to be printed.
  std::string widen(const std::vector<std::string>& names, const Json& rows) {
    static constexpr size_t kMaxWidth = 40;
    const bool is_new = std::exchange(header_, names) != names;
    if (is_new) widths_.assign(names.size(), 0);
    const auto fit = [this](const std::vector<std::string>& cells) {
      for (size_t i = 0; i < std::min(cells.size(), widths_.size()); ++i)
        widths_[i] = std::max(widths_[i], std::min(shown_width(cells[i]), kMaxWidth));
    };
    fit(names);
    for (const Json& row : rows) fit(cells_of(row));
    return is_new ? aligned(names) + "\n" : "";
  }

  std::string aligned(const std::vector<std::string>& cells) const {
    RS_CHECK(widths_.size() == header_.size(), "each column has a width");
    std::string text;
    for (size_t i = 0; i < cells.size(); ++i) {
      text += printable(cells[i]);
      if (i + 1 < std::min(cells.size(), widths_.size()))
        text.append(2 + widths_[i] - std::min(widths_[i], shown_width(cells[i])), ' ');
    }
    return text;
  }

  void note(const std::string& text) {
    if (!command_.quiet && !command_.json && noted_.insert(text).second) console_.err(printable(text) + "\n");
  }

  const ClientCommand& command_;
  const Console& console_;
  ApiClient* const client_;
  std::string job_, stage_;
  uint64_t rate_ = kUsualTapRate, rows_left_ = UINT64_MAX;
  bool has_begun_ = false, missed_plan_ = false;
  std::vector<std::string> header_;  // The one that was printed last.
  std::vector<size_t> widths_;
  std::set<std::string> noted_;  // Each note is printed once.
};
}  // namespace

StatusOr<int> run_tap(const ClientCommand& command, const Console& console, ApiClient* client,
                      const std::function<bool()>& cancelled) {
  RS_CHECK(command.words.size() == 1, "a tap names one stage");
  RS_RETURN_IF_ERROR(TapCommand(command, console, client).run(cancelled));
  return static_cast<int>(Exit::kOk);
}
}  // namespace rs
