// The names that a stage can use: the columns of the rows, and the members of their records. Finding a name may add
// the step that reads it.
#pragma once
#include <functional>
#include <set>

#include "operators/planning/program_builder.h"
#include "operators/table_columns.h"
#include "rows/expr/bind.h"

namespace rs {
constexpr CsvDialect kUnquotedTabs = {'\t', '\0'};  // How rows that come from plain lines are written.

DeclaredType declared_row(const std::string& schema);  // See SourceTable::schema.
DeclaredType declared_within(DeclaredType type, std::span<const JsonStep> path);
DeclaredType declared_element(const DeclaredType& list);
DeclaredType common_declared(const DeclaredType& first, const DeclaredType& second);  // Null if they differ.

// What is known about the keys of JSON or logfmt records before the job runs.
struct SampledNames {
  std::vector<std::string> names = {};  // Paths, joined by dots. If there are none, every name is accepted.
  bool complete = false;                // No record has any other.
  DeclaredType types = nullptr;         // A kStruct.

  // It is built by the first search, after which the members above must not change.
  struct Index {
    std::set<std::string, std::less<>> names;
    std::map<std::string_view, const DataType*> types;
  };
  const Index& index() const;
  mutable std::shared_ptr<const Index> built_index = nullptr;
};

// A sample lists the paths of members, so the name of an object may occur only as the beginning of such a path.
bool is_sampled(const SampledNames& sample, std::string_view name);

// The detail in which a kNoColumn error holds the name, so that the planner can put the caret under it.
constexpr const char* kColumnDetail = "column";

class RowScope : public ProgramBuilder {
 public:
  // Finds a column by its exact name, else by its name in any case, else by its number. In JSON and logfmt the name is
  // a path. On plain lines 3, csv:3, tsv:3 and json:.a are fields of the line. Errors: kNoColumn, with a suggestion.
  StatusOr<RowColumn> find(const std::string& name);
  StatusOr<std::vector<RowColumn>> find_all(std::span<const std::string> names);
  // Each word after the verb is a name, or names with commas between them. There must be at least one.
  StatusOr<std::vector<std::string>> names_in(VerbWords argv) const;
  bool has_column(std::string_view name) const;  // True only for a column that is known to exist.
  // The columns that have a fixed place, in order. JSON and logfmt records have further ones if is_open().
  const std::vector<RowColumn>& columns() const { return columns_.list(); }
  const NamedColumns& named_columns() const { return columns_; }
  bool is_open() const { return !objects_.empty(); }
  bool is_plain() const;  // The rows are still unchanged lines without named columns.
  // The rows are the program's input lines, unchanged.
  bool is_input() const { return record_ && record_->text == rows::kLineSlot; }
  bool is_csv() const;  // line() is CSV in dialect() with the cells of columns().
  // line() is a JSON object.
  bool is_json() const { return is_open() && (!record_ || record_->format->kind == rows::InputFormat::Kind::kJson); }
  bool accepts_any_name() const;                   // Nothing is known about the keys of the records.
  bool knows_all_names() const;                    // No row has a column that known_names() lacks.
  CsvDialect dialect() const { return dialect_; }  // Of line(), unless is_open().
  std::vector<std::string> known_names() const;
  // The rows come from plain lines, in which a quote is ordinary text.
  bool is_unquoted() const { return from_lines_; }

  // Returns a kStruct, in which the other columns are kAny, or null if no column has a declared type.
  DeclaredType declared_columns() const;
  // The same, followed by the columns of `right`. For one whose name is taken, `on_shared` edits the result instead.
  using SharedColumn = std::function<void(const DataType& column, DataType* all)>;
  DeclaredType declared_with(const RowScope& right, const SharedColumn& on_shared) const;

  // A blob is held in Base64. The second returns a slot whose values are ordered by the bytes of such a column, and
  // for any other column its own slot.
  bool is_blob(const DeclaredType& type) const;
  rows::Slot ordered_slot(const RowColumn& column);

  // Resolves the names of an expression against the current columns. It refers to this object.
  rows::Scope scope();
  // Adds the steps that compute `tree`, which was parsed from `text`. The column is named as it was typed.
  StatusOr<RowColumn> compile(const rows::Syntax& tree, std::string_view text);
  // The same for an element of a list such as that of `by`: a number or a quoted text names a column, as in find(), and
  // the result has the item's name if it has one.
  StatusOr<RowColumn> compile_item(const rows::ListItem& item, std::string_view text);

  void set(const RowColumn& column);            // Replaces the column with that name, or appends it.
  void select(std::vector<RowColumn> columns);  // From now on the rows have exactly these columns.
  void make_names_distinct();  // For whoever needs that of a header with repeated names. See distinct_names().
  // Sets window_start and window_end, and makes them the first columns, or the first members of json().
  void set_leading_bounds(const RowColumn& start, const RowColumn& end);
  // From now on the rows are the JSON objects in this slot, with `columns` in place of the members of those names.
  void replace_record(rows::Slot text, SampledNames sample, std::vector<RowColumn> columns);
  // Parses the row's line. Its columns replace the present ones. `columns` names those of a format that is not open.
  void parse_line(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample = {});
  // Parses one column. The new columns are added to the present ones, and win over those of the same name.
  void parse_column(const RowColumn& from, const rows::InputFormat& format, std::vector<RowColumn> columns);

  // Each of these returns a slot that holds one kText without a line feed.
  rows::Slot line();  // What a program or a plain sink sees of the row.
  // The row as a JSON object. See rows::Write for the schema.
  rows::Slot json(bool keeps_nan = false, std::string packed_schema = "");

  bool guesses_columns = false;  // If accepts_any_name(), a word in a condition such as a = b + 1 may be a column.

 protected:
  struct JoinedInput;
  // A JSON or logfmt record. Its members are parsed when a stage first names them.
  struct Object {
    rows::InputFormat format;
    rows::Slot text = 0;
    std::optional<size_t> step = {};  // The index of its rows::Parse, once it has one.
    SampledNames sample = {};
    // The left and the right input, if the record is the result of a join. It then has no text of its own.
    std::vector<JoinedInput> inputs = {};
    bool follows_bounds = false;                    // See set_leading_bounds().
    std::map<std::string, rows::Slot> parsed = {};  // The members that `step` reads, by their encoded paths.
  };
  // Names of the form INPUT.column that do not appear in the row.
  struct QualifiedNames {
    std::vector<RowColumn> hidden = {};  // The keys of the right input that are named like those of the left.
    std::multimap<std::string, std::string, std::less<>> aliases = {};  // To names of columns. Later ones win.
  };
  // What a scope knew about the rows of one input of a join, with slots of the current program.
  struct JoinedInput {
    std::string name;
    std::vector<Object> objects = {};
    NamedColumns columns = {};
    QualifiedNames qualified = {};
    std::vector<std::string> used = {};         // The join has used these columns, so they are known to exist.
    std::vector<std::string> shared_keys = {};  // Both inputs have a key with this name.
    bool is_named = false;                      // The user has written `as NAME`.
    bool follows_window = false;                // Of the left input: window_start and window_end come first.
    DeclaredType types = nullptr;
  };
  // The text that all columns were parsed from, as long as no stage has changed them.
  struct Record {
    rows::Slot text = rows::kLineSlot;
    std::optional<rows::InputFormat> format = {};  // nullopt: a plain line.
  };

  void set_names(std::vector<Object> objects, std::vector<RowColumn> columns);  // It forgets all earlier ones.
  rows::Slot member_of(Object& object, const JsonPath& path);
  void swap_names(JoinedInput& input);

  std::vector<Object> objects_;  // Later ones win.
  NamedColumns columns_;
  QualifiedNames qualified_;
  std::multimap<std::string, std::string> ambiguous_;  // Columns of both inputs, with the right one's name.
  std::optional<Record> record_ = Record();
  CsvDialect dialect_ = kUnquotedTabs;
  bool multiline_ = false;
  bool from_lines_ = true;  // No format has been applied to the whole line.

 private:
  // These are defined in row_join.cc.
  static bool input_has(const JoinedInput& input, std::string_view name);
  static bool has_qualified_name(const Object& object, std::string_view name);
  std::optional<rows::Slot> input_member(JoinedInput& input, const JsonPath& path);
  rows::Slot input_json(JoinedInput& input);
  rows::Slot joined_member(Object& object, const JsonPath& path);
  rows::Slot joined_json(Object& object);
  void note_ambiguous(const std::string& name, const std::string& right_name);
  void note_if_ambiguous(const std::string& name);

  // These are defined in row_types.cc.
  DeclaredType declared_at(const JsonPath& path, const std::string& name) const;
  DeclaredType declared_of(const rows::Syntax& tree) const;

  StatusOr<rows::BoundColumn> bind(const rows::Syntax& column);
  StatusOr<RowColumn> find_field(const std::string& name);
  StatusOr<RowColumn> find_member(std::string name);
  Status check_member(const std::string& name, bool in_expression);
  Status no_column(const std::string& name, bool in_expression = false) const;
  const RowColumn* named(std::string_view name) const;
  const RowColumn* numbered(const std::string& name) const;
  rows::Slot member(const JsonPath& path, const std::string& name);
  rows::Slot first_present(rows::Slot first, rows::Slot second, const std::string& name);
  rows::Parse& parser_of(Object& object);
  std::optional<rows::BoundColumn> named_prefix(const JsonPath& path) const;
  StatusOr<std::optional<RowColumn>> find_named(const std::string& name) const;
  bool has_fields() const;
};
}  // namespace rs
