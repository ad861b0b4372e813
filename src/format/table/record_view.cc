#include "format/table/record_view.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <deque>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "format/file_view.h"
#include "format/text/bit_masks.h"
#include "format/text/kernels.h"

namespace rs {
namespace {
class RecordView final : public FileView {
 public:
  RecordView(std::unique_ptr<io::File> text, const RecordLayout& layout)
      : FileView(std::move(text)), first_(layout), scanner_(layout) {}

  StatusOr<io::ReadResult> read(uint64_t offset, std::span<char> to) override {
    while (!marks_.empty() && marks_.back().offset() > offset) marks_.pop_back();
    if (scanner_.offset() > offset) scanner_ = marks_.empty() ? first_ : marks_.back();
    while (scanner_.offset() < offset) {
      skipped_.resize(kSkipBytes);
      StatusOr<io::ReadResult> got = scan({skipped_.data(), std::min(kSkipBytes, offset - scanner_.offset())});
      if (!got.ok() || got->kind != io::ReadResult::Kind::kData) return got;
    }
    RS_CHECK(scanner_.offset() == offset, "the scanner has seen each byte before the read, and none behind");
    return scan(to);
  }

 private:
  static constexpr uint64_t kSkipBytes = 128u << 10;
  static constexpr size_t kMostMarks = 4096;

  StatusOr<io::ReadResult> scan(std::span<char> to) {
    if (marks_.empty() || marks_.back().offset() < scanner_.offset()) marks_.push_back(scanner_);
    if (marks_.size() > kMostMarks) marks_.pop_front();
    StatusOr<io::ReadResult> got = file_->read(scanner_.offset(), to);
    if (got.ok()) scanner_.rewrite(to.first(got->size));
    if (got.ok() && got->kind == io::ReadResult::Kind::kEof && scanner_.in_array())
      return make_error(ErrorId::kBrokenJson, "the input ends inside a JSON array");
    return got;
  }

  const RecordScanner first_;
  RecordScanner scanner_;
  std::deque<RecordScanner> marks_;  // The scanner as it was before each recent read, for readers that go back.
  std::string skipped_;
};

// Returns the offset of the last closing quote in the block, if no line feed is quoted and each opening quote directly
// follows a separator, a line feed or a closing quote. Otherwise it returns 0. REQUIRES: the block begins within
// quotes.
size_t skip_regular_quotes(const char* block, size_t size, CsvDialect dialect) {
  RS_CHECK(size <= kMaskBlock, "the masks cover the block");
  uint64_t quotes[kMasks], feeds[kMasks], separators[kMasks];
  kernels().equal(block, size, dialect.quote, quotes);
  kernels().equal(block, size, '\n', feeds);
  kernels().equal(block, size, dialect.separator, separators);
  uint64_t quoted = UINT64_MAX, may_open = 0;
  const size_t count = (size + 63) / 64;
  for (size_t i = 0; i < count; ++i) {
    quoted = quoted_bits(quotes[i], quoted);
    const uint64_t borders = quotes[i] | feeds[i] | separators[i];
    if ((quoted & (feeds[i] | (quotes[i] & ~(borders << 1 | may_open)))) != 0) return 0;
    may_open = borders >> 63;
    quotes[i] &= ~quoted;
  }
  for (size_t i = count; i-- > 0;)
    if (quotes[i] != 0) return 64 * i + 63 - static_cast<size_t>(std::countl_zero(quotes[i]));
  return 0;
}
}  // namespace

void RecordScanner::rewrite(std::span<char> piece) {
  const uint64_t above = layout_.offset - std::min(layout_.offset, offset_);
  offset_ += piece.size();
  piece = piece.subspan(std::min<uint64_t>(above, piece.size()));
  if (layout_.kind == RecordLayout::Kind::kCsv) rewrite_csv(piece.data(), piece.data() + piece.size());
  if (layout_.kind == RecordLayout::Kind::kJson || layout_.kind == RecordLayout::Kind::kGluedJson)
    for (char& c : piece) rewrite_json(c);
}

// Goes from quote to quote, and takes for an opening one what CellReader does.
void RecordScanner::rewrite_csv(char* at, char* const end) {
  const char quote = layout_.dialect.quote, separator = layout_.dialect.separator;
  RS_CHECK(quote != separator && separator != ' ', "quotes, separators and spaces can be told apart");
  if (layout_.cr_ends_rows) std::replace(at, end, '\r', '\n');
  if (quote != '\0' && (layout_.comment != '\0' || layout_.backslashes)) {
    for (; at != end; ++at) rewrite_csv_byte(*at);
    return;
  }
  State state = state_;
  const char* tested_end = at;  // No byte is tested twice for regular quotes.
  for (; at != end && quote != '\0'; ++at) {
    if (state == State::kQuoted) {
      if (at >= tested_end) {
        const size_t size = std::min(kMaskBlock, static_cast<size_t>(end - at));
        tested_end = at + size;
        at += skip_regular_quotes(at, size, layout_.dialect);
      }
      for (; at != end && *at != quote; ++at)
        if (*at == '\n') *at = kCellBreak;
      if (at == end) break;
      state = State::kBehindQuote;
      continue;
    }
    const char* const begin = at;
    at = static_cast<char*>(std::memchr(at, quote, end - at));
    if (at == nullptr) at = end;
    const char* last = at;
    while (last != begin && last[-1] == ' ') --last;
    if (last != begin) state = last[-1] == separator || last[-1] == '\n' ? State::kCellStart : State::kPlain;
    if (at != begin && state == State::kBehindQuote) state = State::kPlain;
    if (at == end) break;
    if (state != State::kPlain) state = State::kQuoted;
  }
  state_ = state;
}

// The slower scan, for a table with comments or backslash escapes.
void RecordScanner::rewrite_csv_byte(char& c) {
  const bool escapes = c == '\\' && layout_.backslashes;
  if (state_ == State::kQuoted || state_ == State::kEscaped) {
    if (c == '\n') c = kCellBreak;
    const bool counts = std::exchange(state_, State::kQuoted) == State::kQuoted;
    if (counts && escapes) state_ = State::kEscaped;
    if (counts && c == layout_.dialect.quote) state_ = State::kBehindQuote;
  } else if (c == '\n') {
    state_ = State::kLineStart;
  } else if (state_ == State::kComment || (state_ == State::kLineStart && c == layout_.comment && c != '\0')) {
    state_ = State::kComment;
  } else if (state_ == State::kPlainEscaped || escapes) {
    state_ = state_ == State::kPlainEscaped ? State::kPlain : State::kPlainEscaped;
  } else if (c == layout_.dialect.quote && state_ != State::kPlain) {
    state_ = State::kQuoted;
  } else {
    const bool before_cell = c == ' ' && (state_ == State::kLineStart || state_ == State::kCellStart);
    state_ = before_cell || c == layout_.dialect.separator ? State::kCellStart : State::kPlain;
  }
}

void RecordScanner::rewrite_json(char& c) {
  if (state_ == State::kComment && (c == '\n' || c == '\r')) state_ = State::kPlain;
  if (state_ == State::kEscaped) {
    state_ = State::kQuoted;
  } else if (state_ == State::kQuoted) {
    if (c == '\\') state_ = State::kEscaped;
    if (c == '"') state_ = State::kPlain;
  } else if (state_ == State::kComment || (c == layout_.comment && c != '\0' && (c != '-' || depth_ == 0))) {
    state_ = State::kComment;
    c = ' ';
  } else if (c == '"') {
    state_ = State::kQuoted;
  } else if (depth_ == 0 && c == (in_array_ ? ']' : '[')) {
    c = in_array_ ? '\n' : ' ';
    in_array_ = !in_array_;
  } else if (c == '{' || c == '[') {
    if (c == '{' && depth_ == 0 && behind_object_ && layout_.kind == RecordLayout::Kind::kGluedJson) c = '\n';
    ++depth_;
  } else if (c == '}' || c == ']') {
    depth_ -= depth_ > 0;
    behind_object_ = depth_ == 0;
  } else if (c == '\n' || c == '\r') {
    c = depth_ > 0 || in_array_ ? ' ' : '\n';
  } else if (c == ',' && depth_ == 0) {
    c = '\n';
  }
  if (c == '\n') behind_object_ = false;
}

std::unique_ptr<io::File> record_view(std::unique_ptr<io::File> text, const RecordLayout& layout) {
  if (layout.kind == RecordLayout::Kind::kLines) return text;
  return std::make_unique<RecordView>(std::move(text), layout);
}
}  // namespace rs
