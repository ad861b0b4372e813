#include "engine/program/border_check.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/time.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr size_t kSampleBytes = 1u << 20;
constexpr int64_t kSampleNs = 250 * kMillisecond;  // A slow program gets what it handles in about this time,
constexpr size_t kSampleLines = 16;                // but at least so many lines.
constexpr int64_t kSlowTrialNs = kSecond;          // A program that still takes this long gets only two pieces.

// A difference must repeat so often that chance hardly explains it, and for more than a second, because awk's srand()
// and its like seed with the time in seconds. Slow programs get fewer repeats.
constexpr int kRepeats = 10;
constexpr int64_t kRepeatEveryNs = 125 * kMillisecond;
constexpr int64_t kRepeatAtMostNs = 5 * kSecond;
static_assert((kRepeats - 1) * kRepeatEveryNs > kSecond);

std::string_view line_from(std::string_view text, size_t begin) {
  return text.substr(begin, line_end(text, begin) - begin);
}

// The offset of the first line in which two texts differ.
size_t first_different_line(std::string_view a, std::string_view b) {
  return line_begin(a, static_cast<size_t>(std::mismatch(a.begin(), a.end(), b.begin(), b.end()).first - a.begin()));
}

std::string sample_of(const std::vector<std::string_view>& batch, size_t bytes) {
  std::string sample;
  size_t lines = 0;
  for (std::string_view part : batch) {
    for (size_t at = 0; at < part.size() && (sample.size() < bytes || lines < kSampleLines); ++lines) {
      const std::string_view line = line_from(part, at);
      sample += line;
      at += line.size();
    }
  }
  return lines == 1 ? sample + sample : sample;  // A border needs a line on each side.
}

// Offsets in `input` at which a program with a memory is likely to give itself away.
std::set<size_t> telling_borders(std::string_view input, std::string_view output) {
  std::set<size_t> borders = {line_end(input, 0)};  // headers, counters, pairs of lines
  const auto cut_after_first = [&](auto&& wanted) {
    for (size_t at = 0; at < input.size();) {
      const std::string_view line = line_from(input, at);
      at += line.size();
      if (!wanted(line, at)) continue;
      borders.insert(at);
      return;
    }
  };
  const size_t changed = first_different_line(input, output);
  // The start of a range that is printed, the start of one that is dropped or edited, and a repeated line.
  cut_after_first([&](std::string_view line, size_t) { return output.starts_with(line); });
  cut_after_first([&](std::string_view, size_t end) { return end > changed; });
  cut_after_first([&](std::string_view line, size_t end) { return input.substr(end).starts_with(line); });
  if (changed > 0) borders.insert(changed);  // The lines before it may be why this one was changed.
  return borders;
}

std::string excerpt_at(std::string_view output, size_t begin) {
  constexpr size_t kShownBytes = 100;
  if (begin == output.size()) return "(end of output)";
  const std::string line(output.substr(begin, line_end(output, begin) - 1 - begin));
  if (line.empty()) return "(an empty line)";
  return line.size() > kShownBytes ? line.substr(0, kShownBytes) + "..." : line;
}
}  // namespace

BorderCheck::BorderCheck(const ProgramSpec& program, io::Children* children, const std::vector<std::string_view>& batch,
                         std::string_view output, int64_t took_ns, const ProgramLimits& limits)
    : program_(program),
      children_(*children),
      limits_(limits),
      most_output_bytes_(2 * output.size() + kLongestMadeLineBytes),
      patience_ns_(10 * kSecond + 2 * took_ns) {
  size_t bytes = 0;
  for (std::string_view part : batch) bytes += part.size();
  const double share = static_cast<double>(kSampleNs) / static_cast<double>(std::max(took_ns, kSampleNs));
  sample_ = sample_of(batch, std::min(kSampleBytes, static_cast<size_t>(static_cast<double>(bytes) * share)));
  RS_CHECK(sample_.ends_with('\n'), "a batch is one or more whole lines");
  if (sample_.size() != bytes) return;
  whole_output_ = output;  // The real run serves as the first trial.
  cut_sample(took_ns);
}

void BorderCheck::cut_sample(int64_t whole_ns) {
  std::set<size_t> borders;
  if (whole_ns < kSlowTrialNs) borders = telling_borders(sample_, *whole_output_);
  borders.insert(std::max(line_begin(sample_, sample_.size() / 2), line_end(sample_, 0)));
  borders.insert(sample_.size());
  size_t begin = 0;
  for (const size_t end : borders) {
    RS_CHECK(end > begin && sample_[end - 1] == '\n', "a piece is one or more whole lines");
    pieces_.push_back(std::string_view(sample_).substr(begin, end - begin));
    begin = end;
  }
  RS_CHECK(pieces_.size() > 1, "a sample has two lines or more");
  piece_ = 0;
}

// A trial that can't be started, or that hangs, proves nothing and must not stop a job that works.
StatusOr<bool> BorderCheck::step(int64_t now_ns, std::span<char> buffer, io::Wake* wake) {
  if (now_ns < next_start_ns_) {
    *wake = {io::Wake::Kind::kAt, next_start_ns_};
    return false;
  }
  if (!process_) {
    io::ChildSpec spec = batch_command(program_, limits_);
    spec.stderr_path = "/dev/null";
    spec.env.push_back("RAINSTORM_TRIAL=1");
    StatusOr<std::unique_ptr<io::Child>> child = children_.start(spec);
    if (!child.ok()) return true;
    process_.emplace(*std::move(child), std::vector{piece_ ? pieces_[*piece_] : std::string_view(sample_)});
    started_ns_ = now_ns;
  }
  const StatusOr<bool> exited = process_->pump(now_ns, buffer, &output_, wake);
  if (!exited.ok()) return exited;
  if (!*exited) return now_ns - started_ns_ > patience_ns_ || output_.size() > most_output_bytes_;
  const bool failed = !process_->failure(program_).empty();
  if (!output_.empty() && output_.back() != '\n') return true;  // It was killed within a line.
  process_.reset();
  *wake = {io::Wake::Kind::kAgain};
  if (!piece_) return failed ? StatusOr<bool>(true) : judge_whole(now_ns);
  ++*piece_;  // Only the output of a piece counts: a script around grep exits with 1 if no line matches.
  if (*piece_ < pieces_.size()) return false;
  if (!pieces_output_) suspected_ns_ = now_ns;
  return judge_pieces();
}

StatusOr<bool> BorderCheck::judge_whole(int64_t now_ns) {
  std::string output = std::exchange(output_, {});
  if (!whole_output_ && pieces_output_) {  // The sample was repeated.
    if (output == *pieces_output_) return true;
    whole_output_ = std::move(output);
    suspected_ns_ = now_ns;
    piece_ = 0;
    return false;
  }
  if (!whole_output_) {
    whole_output_ = std::move(output);
    cut_sample(now_ns - started_ns_);
    return false;
  }
  if (output != *whole_output_) return true;
  ++repeats_;
  if (repeats_ == kRepeats || started_ns_ - suspected_ns_ > kRepeatAtMostNs) return refusal();
  next_start_ns_ = suspected_ns_ + repeats_ * kRepeatEveryNs;
  piece_ = 0;
  return false;
}

bool BorderCheck::judge_pieces() {
  RS_CHECK(whole_output_.has_value(), "the whole sample runs first");
  std::string output = std::exchange(output_, {});
  if (output == *whole_output_ && !pieces_output_ && std::exchange(tries_repeated_lines_, false)) {
    repeat_sample();
    return false;
  }
  if (output == *whole_output_ || (pieces_output_ && output != *pieces_output_)) return true;
  pieces_output_ = std::move(output);
  piece_.reset();
  return false;
}

// The output of both pieces is known, so a good program runs only once more.
void BorderCheck::repeat_sample() {
  has_repeated_lines_ = true;
  const size_t half = sample_.size();
  sample_ += std::string(sample_);
  pieces_ = {std::string_view(sample_).substr(0, half), std::string_view(sample_).substr(half)};
  const std::string once = std::exchange(whole_output_, std::nullopt).value();
  pieces_output_ = once + once;
  piece_.reset();
}

Status BorderCheck::refusal() const {
  const std::string_view whole = *whole_output_, cut = *pieces_output_;
  RS_CHECK(whole != cut, "equal outputs pass");
  const size_t at = first_different_line(whole, cut);
  return make_error(
      ErrorId::kBeyondLine,
      absl::StrCat("`", program_.stage, "` depends on more than one line, so it cannot run in batches"),
      {{"why", absl::StrCat("it was given the same ", count_newlines(sample_), " lines whole and then cut into ",
                            pieces_.size(), " batches, and line ", count_newlines(whole.substr(0, at)) + 1,
                            " of its output differs")},
       {"whole", excerpt_at(whole, at)},
       {"cut", excerpt_at(cut, at)},
       {"next",
        "make it process each line independently, or use rainstorm run without --state and Nx, so that one process "
        "reads the whole stream. A program that works on batches by design should exit with 1 when RAINSTORM_TRIAL is "
        "set"}});
}
}  // namespace rs
