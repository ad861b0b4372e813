// The first operator after csv: and json:. It passes on one record for each line, in UTF-8 and in the table's own
// dialect and column order. Most lines need nothing, and are passed on without a copy after one pass over the block.
#include <algorithm>
#include <array>
#include <set>
#include <unordered_set>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/error.h"
#include "engine/selection.h"
#include "format/json/scanner.h"
#include "format/json/text.h"
#include "format/table/cells.h"
#include "format/table/directory_columns.h"
#include "format/table/irregular_lines.h"
#include "format/table/json_records.h"
#include "format/table/log_fields.h"
#include "format/table/marks.h"
#include "format/table/row_errors.h"
#include "format/text/field.h"
#include "operators/ends/rows/rows.h"
#include "operators/ends/rows/strict_table.h"

namespace rs {
namespace {
// Collects lines of the input and rewritten ones, and emits them in order. Whether a row is copied must not depend on
// its neighbours, because SourcePipeline tells refused lines apart by that.
class TableReading : public Operator {
 public:
  explicit TableReading(const ReadTable& spec)
      : spec_(spec),
        directory_types_(parse_schema(spec.syntax.directories).value_or(DataType{DataType::Kind::kStruct})) {}

  Status process(const Batch& in, Emitter& out) final {
    RS_CHECK(!in.keyed, "rows come straight from the source");
    if (in.typed != nullptr) return out.emit(in);
    in_ = &in;
    out_ = &out;
    if (!spec_.syntax.directories.empty() && in.file_name != file_name_) {
      file_name_ = in.file_name;
      directories_ = spec_.syntax.directories == kAnyDirectories
                         ? directory_columns(in.file_name)
                         : directory_columns(in.file_name, directory_types_, in.file);
      begin_file();
    }
    for (const Run& run : in.runs) {
      if (status_.ok()) read(text_of(in, run));
    }
    flush();
    return std::exchange(status_, Ok());
  }

 protected:
  virtual void read(std::string_view lines) = 0;
  virtual void begin_file() = 0;  // directories() has changed.
  virtual void put_with_directories(std::string_view row, std::string* out) = 0;
  const std::vector<DirectoryColumn>& directories() const { return directories_; }

  // Passes on the input from `begin` to `end`, which are the borders of lines.
  void keep(const char* begin, const char* end) {
    if (begin == end) return;
    if (!directories_.empty()) return for_each_line({begin, end}, [this](std::string_view line) { pass(line, line); });
    if (!copies_.empty()) flush();
    add_run({static_cast<uint32_t>(begin - in_->text.data()), static_cast<uint32_t>(end - in_->text.data())}, &kept_);
  }
  // Passes on `row`, which was made from `line`.
  void pass(std::string_view row, std::string_view line) {
    if (!directories_.empty()) {
      put_with_directories(row, &copies_);
      copies_ += '\n';
      if (copies_.size() >= kMostCopiedBytes) flush();
      return;
    }
    if (row.data() == line.data() && row.size() == line.size()) return keep(line.data(), line.data() + line.size() + 1);
    if (!kept_.empty()) flush();
    copies_.append(row).push_back('\n');
    if (lacks_columns_ && copies_.size() >= kMostCopiedBytes) flush();
  }
  // The rows before it go first, so that the earliest fault is the one that is reported.
  void refuse(std::string_view row, const Status& why) {
    flush();
    if (status_.ok()) status_ = out_->refuse(row, why);
  }
  void fail(const Status& why) {
    flush();
    status_.Update(why);
  }

  // Returns the line in UTF-8, without a byte-order mark or carriage returns at its end.
  std::string_view converted(std::string_view line) {
    while (line.ends_with('\r')) line.remove_suffix(1);
    if (line.starts_with(kByteOrderMark)) line.remove_prefix(kByteOrderMark.size());
    const Encoding encoding = spec_.rows.encoding;
    if (encoding == Encoding::kUtf8 || (encoding == Encoding::kAuto && is_utf8(line))) return line;
    utf8_.clear();
    put_as_utf8(line, Encoding::kWindows1252, &utf8_);
    return utf8_;
  }
  bool starts_comment(std::string_view row) const {
    return spec_.syntax.comment != '\0' && row.starts_with(spec_.syntax.comment);
  }
  const ReadTable& spec() const { return spec_; }
  const Batch& input() const { return *in_; }

 private:
  void flush() {
    RS_CHECK(copies_.empty() || kept_.empty(), "rows keep their order");
    RS_CHECK(copies_.size() < (size_t{1} << 31), "a batch is below 2 GiB");
    const Run all{0, static_cast<uint32_t>(copies_.size())};
    if (status_.ok() && !kept_.empty()) status_ = out_->emit({in_->text, kept_});
    if (status_.ok() && !copies_.empty()) status_ = out_->emit({copies_, {&all, 1}});
    copies_.clear();
    kept_.clear();
  }

  static constexpr size_t kMostCopiedBytes = size_t{1} << 20;  // Added columns can make short rows many times as long.
  const ReadTable spec_;
  const bool lacks_columns_ = spec_.syntax.lacks_columns();
  const DataType directory_types_;
  std::optional<std::string> file_name_;
  std::vector<DirectoryColumn> directories_;  // Of that file.
  const Batch* in_ = nullptr;
  Emitter* out_ = nullptr;
  Status status_;
  std::vector<Run> kept_;
  std::string copies_, utf8_;
};

class JsonReading final : public TableReading {
 public:
  using TableReading::TableReading;

 private:
  void read(std::string_view lines) override {
    const bool parser_suffices = spec().parsed_next && spec().syntax.comment == '\0' && !spec().syntax.glued;
    (parser_suffices ? find_glued_json : find_irregular_json)(lines, &irregular_);
    const char* next = lines.data();
    for (const std::string_view line : irregular_) {
      keep(next, line.data());
      read_line(line);
      next = line.data() + line.size() + 1;
    }
    keep(next, lines.data() + lines.size());
  }

  // Only the ends of an object are examined here. Whoever reads a column parses all of it.
  void read_line(std::string_view line) {
    std::string_view row = converted(line);
    if (is_blank_line(row) || starts_comment(row)) return;
    if (spec().syntax.glued && row[row.find_first_not_of(" \t")] != '{') row = opened_.assign("{").append(row);
    if (row[row.find_first_not_of(" \t")] != '{' || row[row.find_last_not_of(" \t")] != '}')
      return refuse(row, incomplete_object(row));
    if (!may_hold_several_objects(row, !spec().parsed_next)) return pass(row, line);
    if (!split_objects(row, &objects_)) return refuse(row, incomplete_object(row));
    if (objects_.size() == 1) return pass(row, line);
    for (const std::string_view object : objects_) pass(object, line);
  }

  void begin_file() override {
    keys_.clear();
    std::ranges::transform(directories(), std::back_inserter(keys_), json_key_of);
  }

  // A line that is no object stays as it is, and the next operator refuses it.
  void put_with_directories(std::string_view row, std::string* out) override {
    RS_CHECK(keys_.size() == directories().size(), "each directory has its key");
    const size_t close = row.find_last_not_of(" \t");
    const size_t last = row.substr(0, close).find_last_not_of(" \t");
    if (last == row.npos || row[close] != '}') return void(out->append(row));
    out->append(row.substr(0, last + 1));
    for (size_t i = 0; i < keys_.size(); ++i)
      if (!has_member(row, i))
        out->append(out->back() == '{' ? "" : ",").append(keys_[i]).append(":").append(directories()[i].json);
    out->push_back('}');
  }

  bool has_member(std::string_view row, size_t column) {
    const std::string& name = directories()[column].name;
    if (row.find(name) == row.npos && row.find('\\') == row.npos) return false;
    members_.clear();
    if (!scanner_.scan_children(row, &members_) || row[row.find_first_not_of(" \t")] != '{') return true;
    for (size_t i = 0; i < members_.size(); i += 2) {
      const std::string_view key = members_[i].in(row);
      key_.resize(key.size());
      if (std::string_view(key_.data(), unescape_json(key.substr(1, key.size() - 2), key_.data())) == name) return true;
    }
    return false;
  }

  std::vector<std::string> keys_;  // Of directories(), in quotes.
  JsonScanner scanner_{std::vector<JsonPath>()};
  std::vector<JsonSpan> members_;
  std::string key_;
  LineViews irregular_, objects_;
  std::string opened_;
};

class CsvReading final : public TableReading {
 public:
  // See ReadStrictTable for the two flags.
  CsvReading(const ReadTable& table, bool is_strict, bool refuses_long_rows)
      : TableReading(table),
        is_strict_(is_strict),
        refuses_long_rows_(refuses_long_rows),
        names_(spec().rows.names),
        dialect_(spec().rows.dialect),
        known_names_(names_.begin(), names_.end()),
        skipped_(spec().syntax.skipped.begin(), spec().syntax.skipped.end()) {
    const auto mark = [this](char c) { starts_special_.at(static_cast<uint8_t>(c)) = true; };
    for (const char c : {'\n', ' ', '\t', '\r', '\x1a', dialect_.separator, dialect_.quote, table.syntax.comment})
      mark(c);
    for (const std::string& line : table.syntax.skipped) mark(line[0]);
    for (const std::string& name : names_) {
      if (table.rows.has_header) mark(name[0]);
    }
  }

 private:
  void read(std::string_view lines) override {
    const auto& orders = spec().syntax.orders;
    order_ = input().file < orders.size() ? std::span(orders[input().file]) : std::span<const uint32_t>();
    width_ = names_.size() - std::ranges::count(order_, kAbsentColumn);
    find_lines_to_convert(lines, spec().syntax.backslashes, &irregular_, spec().removes_guards);
    const char* const first = spec().live && input().starts_file ? input().text.data() : nullptr;
    const bool trusts = spec().parsed_next && order_.empty() && !spec().syntax.spaces;
    auto next_irregular = irregular_.begin();
    const char* unexamined = lines.data();
    for_each_line(lines, [&](std::string_view line) {
      const bool converts = next_irregular != irregular_.end() && next_irregular->data() == line.data();
      if (trusts && !converts && line.data() != first && !is_special(line)) return;
      if (converts) ++next_irregular;
      keep(unexamined, line.data());
      read_row(converts ? converted(line) : line, line, line.data() == first);
      unexamined = line.data() + line.size() + 1;
    });
    RS_CHECK(next_irregular == irregular_.end(), "each irregular line is a line of the block");
    keep(unexamined, lines.data() + lines.size());
  }

  void begin_file() override {
    suffix_.clear();
    for (const DirectoryColumn& column : directories())
      put_cell(column.cell, dialect_, &suffix_.append(1, dialect_.separator));
  }

  // In a ragged row, the cells without a name come after those of the directories.
  void put_with_directories(std::string_view row, std::string* out) override {
    if (!spec().rows.ragged) return void(out->append(row).append(suffix_));
    std::vector<std::string> cells = split_cells(row, dialect_);
    cells.resize(std::max(cells.size(), names_.size()));
    for (size_t i = 0; i < cells.size(); ++i) {
      put_cell(cells[i], dialect_, &out->append(i > 0 ? 1 : 0, dialect_.separator));
      if (i + 1 == names_.size()) out->append(suffix_);
    }
  }

  // False if the first byte shows that the row is not blank, a comment, a title or a header.
  bool is_special(std::string_view row) const { return row.empty() || starts_special_[static_cast<uint8_t>(row[0])]; }

  void read_row(std::string_view row, std::string_view line, bool starts_log) {
    if (is_special(row) && (is_blank_line(row) || (!skipped_.empty() && skipped_.contains(row)))) return;
    const bool like_comment = starts_comment(row);
    if (like_comment && spec().syntax.has_fields) return check_fields(row);
    if (spec().syntax.spaces) {
      separate_by_tabs(row, width_, &with_tabs_);
      row = with_tabs_;
    }
    if (like_comment && (!spec().syntax.guessed_comment || split_cells(row, dialect_).size() != width_)) return;
    const bool is_marked = spec().knows_marks && is_marked_row(row, dialect_);
    if (spec().syntax.backslashes && row.find('\\') != row.npos) {
      unescaped_.clear();
      put_without_escapes(row, dialect_, &unescaped_);
      row = unescaped_;
    }
    if (spec().removes_guards && row.find('\'') != row.npos) row = without_guards(row);
    if (width_ != names_.size() && !is_row_of_file(row, is_marked)) return;
    if (!order_.empty()) row = reordered(row);
    if ((is_special(row) || starts_log) && !is_marked && !is_data(row, starts_log)) return;
    if (like_comment)
      return refuse(row, make_error(ErrorId::kRowWidth, "a line starts like the comments, but has the cells of a row",
                                    {{"tuple", shown_line(row)},
                                     {"next", "add comment=# after the source to skip it, or comment=none"}}));
    if (spec().parsed_next) return pass(row, line);
    CellReader reader(row, dialect_);
    const size_t cells = reader.skip(SIZE_MAX, &scratch_);
    if (reader.broken()) return refuse(row, broken_quotes(row));
    if (!fits(cells, names_.size())) return refuse(row, wrong_row_width(row, cells, names_.size()));
    pass(row, line);
  }

  bool fits(size_t cells, size_t columns) const {
    return cells == columns || (spec().rows.ragged && (cells < columns || !refuses_long_rows_));
  }

  // IIS writes the names again whenever it restarts, and its settings may have changed by then.
  void check_fields(std::string_view comment) {
    const std::vector<std::string> fields = declared_fields(comment);
    bool same = fields.size() == width_;
    for (size_t i = 0; same && i < names_.size(); ++i) {
      const size_t from = i < order_.size() ? order_[i] : i;
      same = from == kAbsentColumn || (from < fields.size() && fields[from] == names_[i]);
    }
    if (same || fields.empty()) return;
    fail(make_error(ErrorId::kTableUnclear,
                    "the input has a new #Fields line, whose columns differ from those before it",
                    {{"tuple", shown_line(comment)}, {"next", "read the rows with the new columns in another job"}}));
  }

  // Returns the row itself if it has no guarded formula, or if its quotes are broken.
  std::string_view without_guards(std::string_view row) {
    CellReader reader(row, dialect_);
    bool found = false;
    unguarded_.clear();
    for (std::string_view cell; reader.next(&scratch_, &cell); unguarded_ += dialect_.separator) {
      const bool is_guarded = is_guarded_formula(cell);
      found |= is_guarded;
      const CellPlace place = unguarded_.empty() ? CellPlace::kFirst : CellPlace::kLater;
      put_exact_cell(cell.substr(is_guarded ? 1 : 0), place, dialect_.separator, false, false, &unguarded_);
    }
    return found && !reader.broken() ? std::string_view(unguarded_).substr(0, unguarded_.size() - 1) : row;
  }

  // For a file that lacks columns. Drops its repeated header, and refuses a row that does not fit that header.
  bool is_row_of_file(std::string_view row, bool is_marked) {
    CellReader reader(row, dialect_);
    size_t cells = 0, names = 0, blanks = 0;
    for (std::string_view cell; (names == cells || blanks == cells) && reader.next(&scratch_, &cell); ++cells) {
      const auto column = std::ranges::find(order_, cells);
      names += column != order_.end() && cell == names_.at(column - order_.begin());
      blanks += cell.empty();
    }
    cells += reader.skip(SIZE_MAX, &scratch_);
    if (reader.broken()) return true;
    if (!is_marked && cells > 1 && (blanks == cells || (names == cells && cells == width_))) return false;
    if (fits(cells, width_)) return true;
    refuse(row, wrong_row_width(row, cells, width_));
    return false;
  }

  // A row that is going to be refused is returned as it is.
  std::string_view reordered(std::string_view row) {
    CellReader reader(row, dialect_);
    size_t count = 0;
    for (std::string_view cell; reader.next(&scratch_, &cell); ++count) {
      if (count == cells_.size()) cells_.emplace_back();
      cells_[count] = cell;
    }
    if (reader.broken() || (count != width_ && !spec().rows.ragged)) return row;
    reordered_.clear();
    for (size_t column = 0; column < order_.size() + count - std::min(count, width_); ++column) {
      const size_t from = column < order_.size() ? order_[column] : column - order_.size() + width_;
      if (from < count) put_cell(cells_[from], dialect_, &reordered_);
      reordered_ += dialect_.separator;
    }
    reordered_.pop_back();
    return reordered_;
  }

  // Returns false for a row of empty cells and for a header. A header with other columns fails the job, since the rows
  // after it would be misread.
  bool is_data(std::string_view row, bool starts_log) {
    CellReader reader(row, dialect_);
    bool blank = names_.size() > 1, only_names = spec().rows.has_header;
    for (std::string_view cell; (blank || only_names) && reader.next(&scratch_, &cell);) {
      blank = blank && cell.empty();
      only_names = only_names && known_names_.contains(cell);
    }
    if (reader.broken()) return true;
    if (blank) return false;
    if (!only_names && !(starts_log && spec().rows.has_header)) return true;
    const std::vector<std::string> cells = split_cells(row, dialect_);
    if (cells == names_) return names_.size() == 1 && !starts_log;
    if (!is_other_header(cells, starts_log)) return true;
    fail(make_error(ErrorId::kTableUnclear, "the input has a new header, whose columns differ from those before it",
                    {{"tuple", shown_line(row)},
                     {"next", spec().live ? "read the rows with the new columns in another job"
                                          : "name the files separately instead of concatenating them: csv:A csv:B"}}));
    return false;
  }

  bool is_other_header(const std::vector<std::string>& cells, bool starts_log) const {
    const auto is_name = [this](const std::string& cell) { return known_names_.contains(cell); };
    const auto is_word = [](const std::string& cell) { return cell.size() > 1; };
    const auto is_number = [&](const std::string& cell) { return absl::ascii_isdigit(cell[0]) && !is_name(cell); };
    if (starts_log) {  // One name proves nothing, since a log may also start with a row such as `info,message`.
      const std::set<std::string_view> found(cells.begin(), cells.end());
      const auto names =
          std::ranges::count_if(found, [this](std::string_view cell) { return known_names_.contains(cell); });
      const bool has_names = (names >= 2 && names * 2 >= std::ssize(cells)) || (is_strict_ && has_moved_name(cells));
      return has_names && std::ranges::none_of(cells, is_number);
    }
    if (cells.size() < (is_strict_ ? 2 : 3)) return false;  // Single letters may well be data too.
    const std::unordered_set<std::string_view> distinct(cells.begin(), cells.end());
    return cells.size() == names_.size() && distinct == known_names_ && std::ranges::any_of(cells, is_word);
  }

  // With two columns, a changed header often keeps only one name. A header has no empty cell, no sentence, and no name
  // twice.
  bool has_moved_name(const std::vector<std::string>& cells) const {
    constexpr size_t kMostSpaces = 2;
    if (names_.size() != 2 || std::ranges::adjacent_find(cells) != cells.end()) return false;
    bool has_moved = false;
    for (size_t i = 0; i < cells.size(); ++i) {
      if (cells[i].empty() || std::cmp_greater(std::ranges::count(cells[i], ' '), kMostSpaces)) return false;
      has_moved |= known_names_.contains(cells[i]) && (i >= names_.size() || cells[i] != names_[i]);
    }
    return has_moved;
  }

  const bool is_strict_, refuses_long_rows_;
  const std::vector<std::string>& names_;
  const CsvDialect dialect_;
  const std::unordered_set<std::string_view> known_names_, skipped_;
  std::array<bool, 256> starts_special_ = {};
  std::span<const uint32_t> order_;  // Of the current file.
  size_t width_ = 0;                 // How many of the columns it has.
  std::string suffix_;               // The cells of directories(), each after a separator.
  LineViews irregular_;
  std::vector<std::string> cells_;
  std::string scratch_, unescaped_, unguarded_, reordered_, with_tabs_;
};
}  // namespace

std::unique_ptr<Operator> make_read_table(const ReadTable& spec) {
  if (spec.rows.names.empty()) return std::make_unique<JsonReading>(spec);
  return std::make_unique<CsvReading>(spec, false, false);
}

std::unique_ptr<Operator> make_read_table(const ReadStrictTable& spec) {
  return std::make_unique<CsvReading>(spec, true, spec.refuses_long_rows);
}
}  // namespace rs
