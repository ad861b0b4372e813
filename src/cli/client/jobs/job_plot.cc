#include "cli/client/jobs/job_plot.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/format.h"
#include "cli/svg.h"

namespace rs {
namespace {
// Pixels.
constexpr int kPlotLeft = 70, kPlotWidth = 820, kPlotRight = 50, kPlotHead = 60, kRateHeight = 90, kSizeHeight = 36;
constexpr int kPanel = kRateHeight + kSizeHeight + 54;  // with its title, and room below it
constexpr const char *kRateColour = "#1f5fa8", *kMarkColour = "#2e8540", *kSizeColour = "#c8511b";

struct PlottedEvent {
  double at = 0;  // seconds since 1970
  std::string what;
  std::map<std::string, std::string, std::less<>> fields;
};

template <class Number>
Number number_of(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// "2026-01-31T23:59:59.123Z"
std::optional<double> seconds_of(std::string_view time) {
  using std::chrono::day, std::chrono::month, std::chrono::year;
  constexpr size_t kLength = 24;
  if (time.size() != kLength || time[10] != 'T' || time.back() != 'Z') return std::nullopt;
  const auto part = [time](size_t at, size_t size) { return number_of<unsigned>(time.substr(at, size)); };
  const std::chrono::year_month_day date = year(static_cast<int>(part(0, 4))) / month(part(5, 2)) / day(part(8, 2));
  if (!date.ok()) return std::nullopt;
  const double days = static_cast<double>(std::chrono::sys_days(date).time_since_epoch().count());
  return ((days * 24 + part(11, 2)) * 60 + part(14, 2)) * 60 + part(17, 2) + part(20, 3) / 1000.0;
}

// As log_line() wrote it. What it escaped stays so, but for quotes.
std::string take_value(std::string_view* rest) {
  std::string value;
  const bool quoted = rest->starts_with('"');
  if (quoted) rest->remove_prefix(1);
  while (!rest->empty() && rest->front() != (quoted ? '"' : ' ')) {
    if (rest->size() > 1 && rest->front() == '\\' && ((*rest)[1] == '"' || (*rest)[1] == '\\')) rest->remove_prefix(1);
    value += rest->front();
    rest->remove_prefix(1);
  }
  if (quoted && !rest->empty()) rest->remove_prefix(1);
  return value;
}

// TIME LEVEL WHAT HAPPENED KEY=VALUE ...
std::optional<PlottedEvent> read_event(std::string_view line) {
  const size_t level = line.find(' '), what = line.find(' ', std::min(level, line.size() - 1) + 1);
  const auto at = seconds_of(line.substr(0, level));
  if (!at || what == std::string_view::npos) return std::nullopt;
  PlottedEvent event{.at = *at};
  for (std::string_view rest = line.substr(what); !rest.empty();) {
    if (rest.front() == ' ') rest.remove_prefix(1);
    const size_t end = std::min(rest.find_first_of(" ="), rest.size());
    const std::string word(rest.substr(0, end));
    rest.remove_prefix(end);
    if (!rest.starts_with('=')) {
      event.what += (event.what.empty() ? "" : " ") + word;
      continue;
    }
    rest.remove_prefix(1);
    event.fields[word] = take_value(&rest);
  }
  return event;
}

struct PlottedStage {
  std::string name;
  std::vector<std::pair<double, double>> rates;    // when, and the tuples/s of the average task
  std::vector<std::pair<double, uint32_t>> sizes;  // since when, and how many tasks
  std::vector<double> replaced;                    // when a task was
  std::optional<std::pair<double, double>> marks;  // between which its rate is to be
};

class JobHistory {
 public:
  void take(const PlottedEvent& event) {
    const auto field = [&event](std::string_view name) {
      const auto found = event.fields.find(name);
      return found == event.fields.end() ? std::string() : found->second;
    };
    if (event.what == "job runs") {
      text_ = field("text");
      take_marks(field("marks"), field("stages"));
    }
    if (event.what == "job has a new layout") {
      is_new_layout_ = true;
      processes_.clear();
    }
    if (event.what == "task runs") take_start(event.at, field("task"), field("node") + " " + field("pid"));
    if (event.what == "tuples per second") take_rates(event.at, field("tasks"));
  }

  std::string picture() const;

 private:
  // "35-50" and "1 2". Both empty: the job has none.
  void take_marks(std::string_view marks, std::string_view stages) {
    const size_t dash = marks.find('-');
    if (dash == std::string_view::npos) return;
    for (size_t end = 0; end != std::string_view::npos; stages.remove_prefix(std::min(stages.size(), end + 1))) {
      end = stages.find(' ');
      stages_[number_of<uint32_t>(stages)].marks = {number_of<double>(marks),
                                                    number_of<double>(marks.substr(dash + 1))};
    }
  }

  // "2x count (task 1 of stage 3)". A new leader tells of each task again, and of one that died with the leader before
  // it knows no name: so a task was replaced if it runs as another process.
  void take_start(double at, const std::string& task, const std::string& process) {
    constexpr std::string_view kOf = " of stage ";
    const size_t name = task.rfind(" (task "), number = task.rfind(kOf);
    if (name == std::string::npos || number == std::string::npos) return;
    PlottedStage& stage = stages_[number_of<uint32_t>(std::string_view(task).substr(number + kOf.size()))];
    stage.name = task.substr(0, name);
    std::string& last = processes_[task];
    if (!last.empty() && last != process) stage.replaced.push_back(at);
    last = process;
  }

  // "0.1=20000 1.1=92800 1.2=90912": stage, task, rate. A task that starts is not there for a moment, so a stage gets
  // smaller with a new layout alone.
  void take_rates(double at, std::string_view tasks) {
    std::map<uint32_t, std::pair<double, uint32_t>> sums;  // by stage: of how many tasks
    std::map<uint32_t, uint32_t> last;                     // by stage: its last task
    while (!tasks.empty()) {
      const std::string_view task = tasks.substr(0, tasks.find(' '));
      tasks.remove_prefix(std::min(tasks.size(), task.size() + 1));
      const size_t dot = std::min(task.find('.'), task.size() - 1), equals = std::min(task.find('='), task.size() - 1);
      const auto stage = number_of<uint32_t>(task);
      sums[stage].first += number_of<double>(task.substr(equals + 1));
      ++sums[stage].second;
      last[stage] = std::max(last[stage], number_of<uint32_t>(task.substr(dot + 1)));
    }
    for (const auto& [number, sum] : sums) {
      PlottedStage& stage = stages_[number];
      stage.rates.emplace_back(at, sum.first / sum.second);
      if (stage.sizes.empty() || is_new_layout_ || last[number] > stage.sizes.back().second)
        stage.sizes.emplace_back(at, last[number]);
    }
    is_new_layout_ = false;
    begin_ = begin_ == 0 ? at : begin_;
    end_ = at;
  }

  int x(double at) const {
    return kPlotLeft + static_cast<int>(std::lround(kPlotWidth * (at - begin_) / std::max(end_ - begin_, 1.0)));
  }
  std::string rate_path(const PlottedStage& stage, double most, int bottom) const;
  std::string panel(uint32_t number, const PlottedStage& stage, int top) const;
  std::string time_axis(int y) const;

  std::string text_;
  std::map<uint32_t, PlottedStage> stages_;
  std::map<std::string, std::string> processes_;  // of this layout: by task
  double begin_ = 0, end_ = 0;
  bool is_new_layout_ = false;
};

// One point for each pixel: the average of what was measured there.
std::string JobHistory::rate_path(const PlottedStage& stage, double most, int bottom) const {
  std::string path;
  for (size_t i = 0; i < stage.rates.size();) {
    const int at = x(stage.rates[i].first);
    double sum = 0;
    size_t count = 0;
    for (; i < stage.rates.size() && x(stage.rates[i].first) == at; ++i, ++count) sum += stage.rates[i].second;
    RS_CHECK(count > 0, "the point itself is there");
    const double height = kRateHeight * sum / static_cast<double>(count) / most;
    absl::StrAppend(&path, path.empty() ? "M" : "L", at, " ", std::lround(bottom - height));
  }
  return path;
}

std::string JobHistory::panel(uint32_t number, const PlottedStage& stage, int top) const {
  const int bottom = top + kRateHeight, size_bottom = bottom + 10 + kSizeHeight, right = kPlotLeft + kPlotWidth;
  double most_rate = stage.marks ? stage.marks->second : 1;
  for (const auto& [at, rate] : stage.rates) most_rate = std::max(most_rate, rate);
  most_rate *= 1.05;
  std::string svg = svg_text(kPlotLeft, top - 8, absl::StrCat("stage ", number, ": ", svg_escaped(stage.name, 90)),
                             " font-weight=\"bold\"");
  const auto line = [&svg](int from, int y, int to, const char* more) {
    absl::StrAppend(&svg, "<path d=\"M", from, " ", y, "H", to, "\" ", more, "/>\n");
  };
  line(kPlotLeft, bottom, right, "stroke=\"#999\"");
  line(kPlotLeft, size_bottom, right, "stroke=\"#999\"");
  if (stage.marks) {
    const auto y = [&](double rate) { return static_cast<int>(std::lround(bottom - kRateHeight * rate / most_rate)); };
    for (const double mark : {stage.marks->first, stage.marks->second}) {
      line(kPlotLeft, y(mark), right, absl::StrCat("stroke=\"", kMarkColour, "\" stroke-dasharray=\"6 4\"").c_str());
      svg += svg_text(right + 4, y(mark) + 4, count_text(mark), absl::StrCat(" fill=\"", kMarkColour, "\""));
    }
  }
  const std::string end = " text-anchor=\"end\"";
  svg += svg_text(kPlotLeft - 6, top + 10, count_text(most_rate / 1.05), end);
  svg += svg_text(kPlotLeft - 6, bottom, "0", end);
  absl::StrAppend(&svg, "<path d=\"", rate_path(stage, most_rate, bottom), "\" fill=\"none\" stroke=\"", kRateColour,
                  "\" stroke-width=\"1.5\"/>\n");

  uint32_t most = 1;
  for (const auto& [since, tasks] : stage.sizes) most = std::max(most, tasks);
  std::string steps = absl::StrCat("M", kPlotLeft, " ", size_bottom);
  for (const auto& [since, tasks] : stage.sizes)
    absl::StrAppend(&steps, "H", x(since), "V", size_bottom - kSizeHeight * tasks / most);
  absl::StrAppend(&svg, "<path d=\"", steps, "H", right, "V", size_bottom, "Z\" fill=\"", kSizeColour,
                  "\" fill-opacity=\"0.25\" stroke=\"", kSizeColour, "\"/>\n");
  svg += svg_text(kPlotLeft - 6, size_bottom - kSizeHeight + 10, std::to_string(most), end);
  for (const double at : stage.replaced)
    if (at >= begin_ && at <= end_)
      absl::StrAppend(&svg, "<path d=\"M", x(at), " ", bottom, "l-4 8h8Z\" fill=\"#b00020\"/>\n");
  return svg;
}

std::string JobHistory::time_axis(int y) const {
  constexpr std::array kSteps = {1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1'200, 1'800, 3'600, 7'200, 14'400, 43'200};
  constexpr double kMostTicks = 10;
  const double span = end_ - begin_;
  const auto* const fit =
      std::find_if(kSteps.begin(), kSteps.end(), [span](int seconds) { return span / seconds <= kMostTicks; });
  const double step = fit == kSteps.end() ? span / kMostTicks : *fit;
  std::string svg;
  for (double at = 0; at <= span; at += std::max(step, 1.0))
    svg += svg_text(x(begin_ + at), y, at == 0 ? "0" : duration_text(at), " text-anchor=\"middle\"");
  return svg;
}

std::string JobHistory::picture() const {
  if (end_ == 0) return "";
  const int height = kPlotHead + kPanel * static_cast<int>(stages_.size()) + 30;
  std::string svg = absl::StrCat(
      "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"", kPlotLeft + kPlotWidth + kPlotRight, "\" height=\"", height,
      "\" font-family=\"sans-serif\" font-size=\"12\">\n", "<rect width=\"100%\" height=\"100%\" fill=\"#fafafa\"/>\n");
  svg += svg_text(20, 22, svg_escaped(text_, 120), " font-family=\"monospace\"");
  const bool has_marks =
      std::any_of(stages_.begin(), stages_.end(), [](const auto& stage) { return stage.second.marks.has_value(); });
  int at = 20;
  for (const auto& [name, colour, shown] :
       {std::tuple("tuples/s of the average task", kRateColour, true), std::tuple("thresholds", kMarkColour, has_marks),
        std::tuple("number of tasks", kSizeColour, true), std::tuple("a task was replaced", "#b00020", true)}) {
    if (!shown) continue;
    absl::StrAppend(&svg, "<rect x=\"", at, "\" y=\"32\" width=\"10\" height=\"10\" fill=\"", colour, "\"/>\n");
    svg += svg_text(at + 14, 41, name);
    at += 30 + 7 * static_cast<int>(std::string_view(name).size());
  }
  int top = kPlotHead + 20;
  for (const auto& [number, stage] : stages_) {
    svg += panel(number, stage, top);
    top += kPanel;
  }
  return svg + time_axis(top - 16) + "</svg>\n";
}
}  // namespace

std::string job_plot(const std::vector<std::string>& lines) {
  JobHistory history;
  for (const std::string& line : lines)
    if (const auto event = read_event(line)) history.take(*event);
  return history.picture();
}
}  // namespace rs
