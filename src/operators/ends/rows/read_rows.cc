// The first operator after csv: and json: in released plans, whose replays need exactly this behaviour. It passes on
// sound rows in UTF-8, without carriage returns at their ends, and drops blank rows and repetitions of the header.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "format/table/cells.h"
#include "format/text/field.h"
#include "operators/ends/rows/rows.h"

namespace rs {
namespace {
class ReadRowsOperator final : public Operator {
 public:
  explicit ReadRowsOperator(const ReadRows& spec)
      : names_(spec.names),
        dialect_(spec.dialect),
        encoding_(spec.encoding),
        ragged_(spec.ragged),
        has_header_(spec.has_header),
        only_checks_(spec.only_checks) {}

  Status process(const Batch& in, Emitter& out) override {
    if (only_checks_) return pass(in, out);
    RS_CHECK(!in.keyed, "rows come straight from the source");
    if (std::ranges::all_of(in.runs, [&](Run run) { return is_clean(text_of(in, run)); })) return pass(in, out);
    // Whether a row is copied must not depend on its neighbours: SourcePipeline tells refused lines apart by that.
    Status status;
    for (const Run& run : in.runs) {
      const Encoding encoding = encoding_ == Encoding::kAuto && is_utf8(text_of(in, run)) ? Encoding::kUtf8 : encoding_;
      for_each_line(text_of(in, run), [&](std::string_view row) {
        if (!status.ok()) return;
        const bool clean = !row.ends_with('\r') && is_clean(row);
        if (clean ? !text_.empty() : !clean_.empty()) status = flush(in, out);
        const auto begin = static_cast<uint32_t>(row.data() - in.text.data());
        if (clean) return add_run({begin, begin + static_cast<uint32_t>(row.size()) + 1}, &clean_);
        while (row.ends_with('\r')) row.remove_suffix(1);
        put_as_utf8(row, encoding, &text_);
        text_ += '\n';
      });
    }
    if (status.ok()) return flush(in, out);
    text_.clear();
    clean_.clear();
    return status;
  }

 private:
  bool is_clean(std::string_view text) const {
    return encoding_ != Encoding::kWindows1252 && text.find('\r') == text.npos &&
           (encoding_ == Encoding::kUtf8 || is_utf8(text));
  }

  Status flush(const Batch& in, Emitter& out) {
    RS_CHECK(text_.empty() || clean_.empty(), "rows keep their order");
    RS_CHECK(text_.size() < (size_t{1} << 31), "a batch is below 2 GiB");
    const Run all{0, static_cast<uint32_t>(text_.size())};
    const Status status = pass(text_.empty() ? Batch{in.text, clean_} : Batch{text_, {&all, 1}}, out);
    text_.clear();
    clean_.clear();
    return status;
  }

  Status pass(const Batch& rows, Emitter& out) {
    Status status;
    selection_.keep(rows, [&](std::string_view row) {
      const StatusOr<bool> is_data = names_.empty() ? examine_json(row) : examine(row);
      if (!is_data.ok() && status.ok()) status = out.refuse(row, is_data.status());
      return is_data.value_or(false);
    });
    RS_RETURN_IF_ERROR(status);
    return out.emit(selection_.of(rows));
  }

  // Only its ends are looked at here; whoever reads a column parses all of it.
  static StatusOr<bool> examine_json(std::string_view line) {
    if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
    if (is_blank_line(line)) return false;
    if (line[line.find_first_not_of(" \t")] == '{' && line[line.find_last_not_of(" \t")] == '}') return true;
    return make_error(ErrorId::kBrokenJson, "a record is not a complete JSON object",
                      {{"tuple", shown_line(line)}, {"next", "set such lines aside with --on-error quarantine"}});
  }

  StatusOr<bool> examine(std::string_view row) {
    if (is_blank_line(row)) return only_checks_;
    CellReader reader(row.substr(row.starts_with(kByteOrderMark) ? kByteOrderMark.size() : 0), dialect_);
    size_t cells = 0;
    bool blank = !only_checks_ && names_.size() > 1, header = has_header_;
    for (std::string_view cell; (blank || header) && reader.next(&scratch_, &cell); ++cells) {
      blank = blank && cell.empty();
      header = header && cells < names_.size() && cell == names_[cells];
    }
    cells += reader.skip(SIZE_MAX, &scratch_);
    if (reader.broken())
      return make_error(ErrorId::kBrokenCsv, "a cell starts with a quote but does not end with one",
                        {{"tuple", shown_line(row)},
                         {"next",
                          "double each quote inside a quoted cell; if quotes are ordinary text, use csv:FILE "
                          "quote=none; for a table in HyDFS, see rainstorm explain RS1030"}});
    if (blank || (header && cells > 1 && cells == names_.size())) return false;
    if (cells == names_.size() || ragged_) return true;
    return make_error(
        ErrorId::kRowWidth,
        absl::StrCat(only_checks_ ? "after replace or sed, " : "", "a row has ", cells, cells == 1 ? " cell" : " cells",
                     ", but the table has ", names_.size(), names_.size() == 1 ? " column" : " columns"),
        {{"tuple", shown_line(row)},
         {"next", only_checks_ ? "change the replacement so that it does not add or remove an unquoted separator"
                               : absl::StrCat(cells > names_.size() ? "quote cells that contain the separator; " : "",
                                              "accept such rows with csv:FILE ragged=true, or set them aside with "
                                              "--on-error quarantine")}});
  }

  const std::vector<std::string> names_;
  const CsvDialect dialect_;
  const Encoding encoding_;
  const bool ragged_, has_header_, only_checks_;
  Selection selection_;
  std::vector<Run> clean_;  // Rows that wait to be passed on as they are,
  std::string text_;        // or copies that do; never both.
  std::string scratch_;
};
}  // namespace

std::unique_ptr<Operator> make_read_rows(const ReadRows& spec) { return std::make_unique<ReadRowsOperator>(spec); }
}  // namespace rs
