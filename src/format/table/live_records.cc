#include "format/table/live_records.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "format/text/scan.h"

namespace rs {
namespace {
enum class LiveRecord { kOpen, kWhole, kBroken };

class LiveCsvRecord {
 public:
  explicit LiveCsvRecord(const RecordLayout& layout) : layout_(layout) {}
  bool stands_alone(std::string_view line) const {
    return layout_.dialect.quote == '\0' || line.find(layout_.dialect.quote) == line.npos ||
           (layout_.comment != '\0' && line.starts_with(layout_.comment));
  }
  LiveRecord add(std::string_view text, size_t at) {
    const char quote = layout_.dialect.quote;
    for (; text[at] != '\n'; ++at) {
      const char c = text[at];
      if (c == '\\' && layout_.backslashes && text[at + 1] != '\n') {
        ++at;
        if (state_ == kStart) state_ = kPlain;
      } else if (state_ == kQuoted) {
        if (c == quote) state_ = kClosed;
      } else if (c == layout_.dialect.separator) {
        state_ = kStart;
      } else if (c == quote && state_ != kPlain) {
        state_ = kQuoted;
      } else if (c != ' ' && c != '\r' && std::exchange(state_, kPlain) == kClosed) {
        return LiveRecord::kBroken;
      }
    }
    return state_ == kQuoted ? LiveRecord::kOpen : LiveRecord::kWhole;
  }
  void join(size_t begin, size_t end, char* out) const {
    RS_CHECK(state_ != kQuoted, "only a whole row is joined");
    std::replace(out + begin, out + end - 1, '\n', kCellBreak);
  }

 private:
  const RecordLayout& layout_;
  enum { kStart, kPlain, kQuoted, kClosed } state_ = kStart;
};

class LiveJsonRecord {
 public:
  explicit LiveJsonRecord(const RecordLayout&) {}
  static bool stands_alone(std::string_view line) { return line.starts_with('{') && line.ends_with("}\n"); }
  LiveRecord add(std::string_view text, size_t at) {
    for (; text[at] != '\n'; ++at) {
      const char c = text[at];
      if (c == ' ' || c == '\t' || c == '\r') continue;
      const char before = std::exchange(last_, c);
      if (depth_ == 0 && c != '{') {
        if (c != '[' && c != ']' && c != ',') return LiveRecord::kBroken;
        around_.push_back(at);
      } else if (c == '{' || c == '[') {
        if (depth_++ > 0 && before != '[' && before != ',' && before != ':') return LiveRecord::kBroken;
      } else if (c == '}' || c == ']') {
        --depth_;
      } else if (c == '"') {
        for (++at; text[at] != '"'; at += text[at] == '\\' && text[at + 1] != '\n' ? 2 : 1)
          if (text[at] == '\n') return LiveRecord::kBroken;
      }
    }
    return depth_ > 0 ? LiveRecord::kOpen : LiveRecord::kWhole;
  }
  void join(size_t begin, size_t end, char* out) const {
    RS_CHECK(depth_ == 0, "only a whole record is joined");
    const auto is_break = [](char c) { return c == '\n' || c == '\r'; };
    if (end - begin > 2) std::replace_if(out + begin, out + end - 2, is_break, ' ');  // A final CRLF stays.
    for (const size_t at : around_) out[at] = ' ';
  }

 private:
  size_t depth_ = 0;
  char last_ = '\0';
  std::vector<size_t> around_;  // The positions of the brackets and commas of an array of records.
};

// After a failure, the search resumes at the line that caused it, so each line is scanned at most twice.
template <class Record>
size_t join_records_of(const RecordLayout& layout, std::string_view text, bool ended, char* out) {
  RS_CHECK(text.empty() || text.back() == '\n', "the scans stop at a line feed");
  for (size_t begin = 0, end = 0; begin < text.size(); begin = end) {
    Record record(layout);
    end = line_end(text, begin);
    if (record.stands_alone(text.substr(begin, end - begin))) continue;
    LiveRecord state = record.add(text, begin);
    while (state == LiveRecord::kOpen && end - begin < kLiveRecordBytes) {
      if (end == text.size()) return ended ? end : begin;
      state = record.add(text, end);
      if (state != LiveRecord::kBroken) end = line_end(text, end);
    }
    if (state == LiveRecord::kWhole && out != nullptr) record.join(begin, end, out);
  }
  return text.size();
}
}  // namespace

size_t join_live_records(const RecordLayout& layout, std::string_view text, bool ended, char* out) {
  text = text.substr(0, text.rfind('\n') + 1);
  return layout.kind == RecordLayout::Kind::kCsv ? join_records_of<LiveCsvRecord>(layout, text, ended, out)
                                                 : join_records_of<LiveJsonRecord>(layout, text, ended, out);
}
}  // namespace rs
