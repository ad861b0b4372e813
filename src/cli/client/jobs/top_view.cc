#include "cli/client/jobs/top_view.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "api/operation_text.h"
#include "base/check.h"
#include "cli/client/jobs/job_render.h"
#include "cli/format.h"
#include "cli/table.h"

namespace rs {
namespace {
const TopLoad& load_of_row(const TopRow& row) {
  return row.task != nullptr ? row.task->load : row.stage != nullptr ? row.stage->load : row.job->load;
}
double idle_share(const TopRow& row) { return std::max(0.0, 1 - load_of_row(row).busy - load_of_row(row).blocked); }
double job_value(const TopRow& row, uint64_t value) { return row.stage == nullptr ? static_cast<double>(value) : -1; }
std::string share_text(double share) { return absl::StrCat(std::lround(share * 100), "%"); }
std::string whole_text(double value) { return grouped(static_cast<uint64_t>(value)); }

// What stands behind the name. A negative value is of the whole job, and empty in the rows below it.
struct TopColumn {
  std::string_view title;
  size_t width;
  double (*value)(const TopRow& row);
  std::string (*text)(double value);
};
constexpr std::array<TopColumn, 8> kTopColumns = {{
    {"IN/S", 6, [](const TopRow& row) { return load_of_row(row).in; }, count_text},
    {"OUT/S", 6, [](const TopRow& row) { return load_of_row(row).out; }, count_text},
    {"BUSY", 4, [](const TopRow& row) { return load_of_row(row).busy; }, share_text},
    {"BLOCKED", 7, [](const TopRow& row) { return load_of_row(row).blocked; }, share_text},
    {"IDLE", 4, idle_share, share_text},
    {"LAG", 7, [](const TopRow& row) { return job_value(row, row.job->lag_bytes); }, bytes_text},
    {"STATE", 7, [](const TopRow& row) { return static_cast<double>(load_of_row(row).state_bytes); }, bytes_text},
    {"RESTARTS", 8, [](const TopRow& row) { return job_value(row, row.job->restarts); }, whole_text},
}};

std::string cell(const TopColumn& column, const TopRow& row) {
  if (row.job->ended && column.title != "RESTARTS") return "-";
  const double value = column.value(row);
  return value < 0 ? "" : column.text(value);
}

std::string id_of(const TopRow& row) {
  std::string id = row.job->id;
  if (row.stage != nullptr) absl::StrAppend(&id, ".", row.stage->number);
  if (row.task != nullptr) absl::StrAppend(&id, ".", row.task->number);
  return id;
}

std::string name_of(const TopRow& row) {
  if (row.task != nullptr) {
    const TopTask& task = *row.task;
    const std::string doing = task.state == "running" ? absl::StrCat("pid ", task.pid) : task.state;
    return absl::StrCat(task.number, " ", task.node, " ", doing);
  }
  if (row.stage != nullptr) {
    const size_t tasks = row.stage->tasks.size();
    return absl::StrCat(row.stage->number, " ", tasks > 1 ? absl::StrCat(tasks, "x ") : "",
                        std::string(without_task_count(row.stage->operation)));
  }
  const std::string name = row.job->name.empty() ? "" : row.job->name + " ";
  return absl::StrCat(row.job->id, " ", name, row.job->state == "RUNNING" ? "" : row.job->state + " ", row.job->text);
}

// "*" marks the bottleneck, "+" what can be opened.
std::string marked_name(const TopRow& row, bool open) {
  const size_t depth = row.task != nullptr ? 2 : row.stage != nullptr ? 1 : 0;
  const bool is_bottleneck = row.stage != nullptr && row.task == nullptr && row.stage->bottleneck;
  const char* const sign = row.task != nullptr ? "  " : open ? "- " : "+ ";
  return (is_bottleneck ? "*" : " ") + std::string(2 * depth, ' ') + sign + name_of(row);
}

// Equal ones keep their order.
void sort_rows(size_t column, std::vector<TopRow>* rows) {
  if (column == 0) return;
  const auto value = kTopColumns[column - 1].value;
  std::stable_sort(rows->begin(), rows->end(),
                   [value](const TopRow& a, const TopRow& b) { return value(a) > value(b); });
}
}  // namespace

void TopView::see(std::vector<TopJob> jobs) {
  jobs_ = std::move(jobs);
  trouble_.clear();
}

// Jobs begin open, and their stages closed.
bool TopView::is_open(const TopRow& row) const {
  return row.task == nullptr && (row.stage == nullptr) != toggled_.contains(id_of(row));
}

// Stages stay in the order in which tuples pass them.
std::vector<TopRow> TopView::rows() const {
  std::vector<TopRow> jobs, all;
  for (const TopJob& job : jobs_)
    if (!job.ended || shows_ended_) jobs.push_back({&job});
  sort_rows(sort_, &jobs);
  for (const TopRow& job : jobs) {
    all.push_back(job);
    if (!is_open(job)) continue;
    for (const TopStage& stage : job.job->stages) {
      all.push_back({job.job, &stage});
      if (!is_open(all.back())) continue;
      std::vector<TopRow> tasks;
      for (const TopTask& task : stage.tasks) tasks.push_back({job.job, &stage, &task});
      sort_rows(sort_, &tasks);
      all.insert(all.end(), tasks.begin(), tasks.end());
    }
  }
  return all;
}

size_t TopView::chosen(const std::vector<TopRow>& rows) const {
  const auto found =
      std::find_if(rows.begin(), rows.end(), [this](const TopRow& row) { return id_of(row) == chosen_; });
  if (found != rows.end()) return static_cast<size_t>(found - rows.begin());
  return std::min(chosen_at_, rows.empty() ? 0 : rows.size() - 1);
}

void TopView::move(size_t to, const std::vector<TopRow>& rows) {
  chosen_at_ = std::min(to, rows.size() - 1);
  chosen_ = id_of(rows[chosen_at_]);
}

void TopView::open_chosen(const TopRow& row) {
  if (row.task != nullptr || is_open(row)) return;
  if (toggled_.erase(id_of(row)) == 0) toggled_.insert(id_of(row));
}

// What is closed, or can't be, leads to the row above it.
void TopView::close_chosen(TopRow row) {
  if (is_open(row)) {
    if (toggled_.erase(id_of(row)) == 0) toggled_.insert(id_of(row));
    return;
  }
  if (row.task != nullptr) {
    row.task = nullptr;
  } else {
    row.stage = nullptr;
  }
  chosen_ = id_of(row);
}

void TopView::press(TopKey key) {
  constexpr size_t kSorts = kTopColumns.size() + 1;
  if (key == TopKey::kSort) sort_ = (sort_ + 1) % kSorts;
  if (key == TopKey::kSortBack) sort_ = (sort_ + kSorts - 1) % kSorts;
  if (key == TopKey::kEnded) shows_ended_ = !shows_ended_;
  const std::vector<TopRow> all = rows();
  if (all.empty()) return;
  const size_t at = chosen(all);
  if (key == TopKey::kUp) move(at - std::min<size_t>(at, 1), all);
  if (key == TopKey::kDown) move(at + 1, all);
  if (key == TopKey::kPageUp) move(at - std::min(at, room_), all);
  if (key == TopKey::kPageDown) move(at + room_, all);
  if (key == TopKey::kHome) move(0, all);
  if (key == TopKey::kEnd) move(all.size(), all);
  if (key == TopKey::kRight) open_chosen(all[at]);
  if (key == TopKey::kLeft) close_chosen(all[at]);
}

std::string TopView::head() const {
  size_t running = 0, tasks = 0;
  double in = 0;
  for (const TopJob& job : jobs_) {
    if (job.ended) continue;
    ++running;
    in += job.load.in;
    for (const TopStage& stage : job.stages) tasks += stage.tasks.size();
  }
  const std::string sorted(sort_ == 0 ? "age" : kTopColumns[sort_ - 1].title);
  return absl::StrCat("rainstorm top: ", count_of(running, "job", "jobs"), ", ", count_of(tasks, "task", "tasks"), ", ",
                      count_text(in), " tuples/s in, sorted by ", sorted);
}

// Of the chosen job: what it waits for, or what limits it.
ScreenLine TopView::message(const std::vector<TopRow>& rows) const {
  if (!trouble_.empty()) return {trouble_, ScreenLine::Style::kWarning};
  if (rows.empty()) return {"no jobs are running; start one with rainstorm submit", ScreenLine::Style::kPlain};
  const TopJob& job = *rows[chosen(rows)].job;
  if (!job.reason.empty() && !job.ended) return {job.id + " is waiting for " + job.reason, ScreenLine::Style::kWarning};
  const std::string limit = bottleneck_text(job);
  return {limit.empty() ? "" : "* " + limit, ScreenLine::Style::kPlain};
}

std::vector<ScreenLine> TopView::lines(io::ScreenSize size) {
  RS_CHECK(size.rows > 0 && size.columns > 0, "a screen has room for something");
  constexpr size_t kLeastName = 12;
  const bool shows_time = std::ranges::any_of(jobs_, [](const TopJob& job) { return !job.event_time_lines.empty(); });
  const size_t other_lines = shows_time ? 6 : 4;
  const size_t columns = static_cast<size_t>(size.columns), height = static_cast<size_t>(size.rows);
  const std::vector<TopRow> all = rows();
  room_ = height > other_lines ? height - other_lines : 1;
  const size_t at = chosen(all);
  first_ = std::clamp(first_, at + 1 - std::min(at + 1, room_), at);
  if (first_ + room_ > all.size()) first_ = all.size() - std::min(all.size(), room_);

  size_t numbers = 0, widest = kLeastName;
  for (const TopColumn& column : kTopColumns) numbers += column.width + 1;
  for (const TopRow& row : all) widest = std::max(widest, columns_of_text(marked_name(row, false)));
  const size_t name = std::min(widest, std::max(kLeastName, columns - std::min(columns, numbers)));
  const auto line = [&](std::string_view first, const auto& cell_of) {
    std::string text = fitted(first, name);
    for (const TopColumn& column : kTopColumns) {
      const std::string cell = cell_of(column);
      text += std::string(column.width + 1 - std::min(column.width, cell.size()), ' ') + cell;
    }
    return text;
  };

  std::vector<ScreenLine> lines = {{head(), ScreenLine::Style::kBold}};
  lines.push_back({line("   JOB, STAGE, TASK", [](const TopColumn& column) { return std::string(column.title); }),
                   ScreenLine::Style::kBold});
  for (size_t i = first_; i < std::min(all.size(), first_ + room_); ++i) {
    const TopRow& row = all[i];
    const bool warns = row.stage != nullptr && row.task == nullptr && row.stage->bottleneck;
    lines.push_back({line(marked_name(row, is_open(row)), [&](const TopColumn& column) { return cell(column, row); }),
                     i == at ? ScreenLine::Style::kChosen
                     : warns ? ScreenLine::Style::kWarning
                             : ScreenLine::Style::kPlain});
  }
  lines.resize(std::max(height, other_lines + 1) - (other_lines - 2));
  if (!all.empty())
    for (const std::string& text : all[at].job->event_time_lines) lines.push_back({text, ScreenLine::Style::kPlain});
  lines.resize(std::max(height, other_lines + 1) - 2);
  lines.push_back(message(all));
  lines.push_back({"arrows: move, open, close   s: sort   a: ended jobs   q: quit", ScreenLine::Style::kBold});
  lines.resize(height);
  for (ScreenLine& each : lines) each.text = fitted(each.text, columns);
  return lines;
}

std::string top_table(const std::vector<TopJob>& jobs) {
  Table table = {{" JOB, STAGE, TASK"}};
  for (const TopColumn& column : kTopColumns) table[0].emplace_back(column.title);
  std::string notes;
  const auto add = [&table](const TopRow& row) {
    table.push_back({fitted(marked_name(row, true), columns_of_text(marked_name(row, true)))});
    for (const TopColumn& column : kTopColumns) {
      const std::string text = cell(column, row);
      table.back().push_back(text.empty() ? "-" : text);
    }
  };
  for (const TopJob& job : jobs) {
    if (job.ended) continue;
    add({&job});
    for (const TopStage& stage : job.stages) {
      add({&job, &stage});
      for (const TopTask& task : stage.tasks) add({&job, &stage, &task});
    }
    if (!job.reason.empty()) absl::StrAppend(&notes, job.id, " is waiting for ", job.reason, "\n");
    for (const std::string& text : job.event_time_lines) absl::StrAppend(&notes, text, "\n");
    if (const std::string limit = bottleneck_text(job); !limit.empty()) absl::StrAppend(&notes, "* ", limit, "\n");
  }
  return table.size() == 1 ? "no jobs are running\n" : aligned(table) + notes;
}
}  // namespace rs
