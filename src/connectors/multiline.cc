#include "connectors/multiline.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/file/read_range.h"
#include "format/file_view.h"
#include "format/line_limit.h"
#include "format/table/dialect.h"
#include "format/table/live_records.h"
#include "format/text/scan.h"

namespace rs {
namespace {
constexpr std::string_view kIndentRule = "indent", kTableRule = "table:";

// The lines of stack traces that are not indented.
constexpr std::string_view kTraceLines =
    // The name of an exception in Java, Python and JavaScript.
    R"((([A-Za-z_][\w$]*\.)+[A-Z][\w$]*|[A-Z]\w*(Error|Exception|Interrupt|Exit|Iteration)|Exception)(: |:?$))"
    R"(|Caused by:)"
    R"(|Traceback \(most recent call last\):|During handling of the above exception|The above exception was )"
    // Go prints each function on a line of its own.
    R"(|goroutine \d+ .*\]:$|created by \S+( in goroutine \d+)?$|\[signal SIG|exit status \d+$)"
    R"(|(panic|[\w./-]+\.[^ ]+)\(.*\)$)";

Regex anchored(std::string_view pattern) {
  return {absl::StrCat("\\A(?:", std::string(pattern), ")"), Regex::Prefer::kFirst};
}

// True if more bytes of the line cannot change what Multiline::starts_record() says.
bool has_whole_head(std::string_view text) {
  return text.size() >= Multiline::kHeadBytes || text.find('\n') != text.npos;
}

class JoinedFile final : public FileView {
 public:
  JoinedFile(std::unique_ptr<io::File> text, const Multiline* rule, uint64_t size)
      : FileView(std::move(text)), rule_(*rule), size_(size) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    const size_t wanted = to.size() + Multiline::kHeadBytes;
    buffer_.resize(std::min<uint64_t>(wanted, size_ - std::min(size_, offset)));
    RS_ASSIGN_OR_RETURN(got, read_into(*file_, offset, buffer_));
    if (got == 0) return io::ReadResult{};
    const size_t decided = rule_.join({buffer_.data(), got}, got < wanted);
    RS_CHECK(decided >= std::min(got, to.size()), "the bytes after the range decide all of its line feeds");
    return io::ReadResult{io::ReadResult::Kind::kData, buffer_.copy(to.data(), std::min(got, to.size()))};
  }

 private:
  const Multiline& rule_;
  const uint64_t size_;
  std::string buffer_;
};

class JoinedPipe final : public FileView {
 public:
  JoinedPipe(io::File* pipe, const Multiline* rule, io::Clock* clock)
      : FileView(nullptr), pipe_(*pipe), rule_(*rule), clock_(clock) {}
  void await_data(int64_t ms) override { pipe_.await_data(ms); }

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    RS_CHECK(offset + held_.size() == received_, "a pipe is read in order");
    while (decided_ == 0 && !ended_) {
      RS_ASSIGN_OR_RETURN(moved, receive(to));
      if (!moved) return io::ReadResult{io::ReadResult::Kind::kWait};
    }
    if (decided_ == 0) return io::ReadResult{};
    const size_t size = held_.copy(to.data(), std::min(decided_, to.size()));
    held_.erase(0, size);
    decided_ -= size;
    return io::ReadResult{io::ReadResult::Kind::kData, size};
  }

 private:
  // Returns false if there is nothing to do but wait.
  StatusOr<bool> receive(std::span<char> scratch) {
    RS_ASSIGN_OR_RETURN(got, pipe_.read(received_, scratch));
    if (got.kind == io::ReadResult::Kind::kWait) {
      if (clock_ != nullptr && clock_->now_ns() - received_ns_ >= Multiline::kQuietNs)
        decided_ = rule_.complete_bytes(held_, true);
      return decided_ > 0;
    }
    ended_ = got.kind == io::ReadResult::Kind::kEof;
    held_.append(scratch.data(), got.size);
    received_ += got.size;
    if (clock_ != nullptr) received_ns_ = clock_->now_ns();
    decided_ = rule_.join(held_, ended_);
    return true;
  }

  io::File& pipe_;
  const Multiline& rule_;
  io::Clock* const clock_;
  std::string held_;    // Received, and not yet passed on.
  size_t decided_ = 0;  // These bytes of held_ are final. The rest starts with a line feed.
  uint64_t received_ = 0;
  int64_t received_ns_ = 0;
  bool ended_ = false;
};
}  // namespace

// The ^ is required so that a mistyped name is not taken for a pattern that joins the whole input into one record.
Status check_multiline(std::string_view rule) {
  const bool is_pattern = rule.starts_with('^');
  if (rule == kIndentRule || (is_pattern && anchored(rule).ok())) return Ok();
  return make_error(
      ErrorId::kBadValue,
      absl::StrCat("multiline=", std::string(rule), is_pattern ? ": invalid regular expression" : ": invalid value"),
      {{"next", R"(use multiline=indent for stack traces, or a pattern for the first line: multiline="^[0-9]{4}-")"}});
}

std::unique_ptr<const Multiline> Multiline::of(std::string_view rule) {
  return rule.empty() ? nullptr : std::make_unique<const Multiline>(rule);
}

Multiline::Multiline(std::string_view rule)
    : table_(rule.starts_with(kTableRule)
                 ? decode_table_layout(absl::HexStringToBytes(std::string(rule.substr(kTableRule.size()))))
                 : std::nullopt),
      indent_(rule == kIndentRule),
      pattern_(anchored(indent_ ? kTraceLines : rule)) {
  RS_CHECK(!rule.empty(), "a source without a rule reads lines");
}

std::string Multiline::rule_of_table(const RecordLayout& layout) {
  return std::string(kTableRule) + absl::BytesToHexString(encode_table_layout({layout}));
}

bool Multiline::starts_record(std::string_view text) const {
  std::string_view line = text.substr(0, kHeadBytes);
  if (indent_ && !line.empty() && absl::ascii_isdigit(static_cast<unsigned char>(line[0]))) return true;
  line = line.substr(0, line.find('\n'));
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (!indent_) return pattern_.matches(line);
  return !line.empty() && line[0] != ' ' && line[0] != '\t' && !pattern_.matches(line);
}

size_t Multiline::join(std::span<char> text, bool ended) const {
  const std::string_view all(text.data(), text.size());
  if (table_) return join_live_records(table_->records, all, ended, text.data());
  for (size_t feed = all.find('\n'); feed != all.npos; feed = all.find('\n', feed + 1)) {
    const std::string_view next = all.substr(feed + 1);
    if (!ended && !has_whole_head(next)) return feed;
    if (!next.empty() && !starts_record(next)) text[feed] = kCellBreak;
  }
  return all.size();
}

size_t Multiline::complete_bytes(std::string_view text, bool quiet) const {
  if (table_) return join_live_records(table_->records, text, quiet, nullptr);
  for (size_t begin = line_begin(text, text.size()); begin > 0; begin = line_begin(text, begin - 1)) {
    const std::string_view next = text.substr(begin);
    if (next.empty() ? quiet : (quiet || has_whole_head(next)) && starts_record(next)) return begin;
  }
  return 0;
}

Status record_too_long(const std::string& place, size_t most) {
  return make_error(ErrorId::kLineTooLong, absl::StrCat(place, ": a record of more than ", most, " bytes"),
                    {{"next", absl::StrCat("check that multiline= fits the first line of each record",
                                           most < kLargestLineLimitBytes ? ", or use --max-line 16MiB" : "")}});
}

std::unique_ptr<io::File> joined_file(std::unique_ptr<io::File> text, const Multiline* rule, uint64_t size) {
  RS_CHECK(rule != nullptr, "only records are joined");
  return std::make_unique<JoinedFile>(std::move(text), rule, size);
}

std::unique_ptr<io::File> joined_pipe(io::File* pipe, const Multiline* rule, io::Clock* clock) {
  RS_CHECK(pipe != nullptr && rule != nullptr, "only the records of a pipe are joined");
  return std::make_unique<JoinedPipe>(pipe, rule, clock);
}
}  // namespace rs
