// Follows the columns of a job's rows from stage to stage, and compiles consecutive stages into one rows::Program.
#pragma once
#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/released/revision.h"
#include "base/status.h"
#include "format/data_type.h"
#include "operators/planning/named_columns.h"
#include "operators/planning/time_use.h"
#include "operators/table_columns.h"
#include "operators/verb.h"
#include "rows/expr/bind.h"
#include "rows/program/program.h"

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

// For the columns that a compiler has named, what errors call them instead.
using ColumnLabels = std::map<std::string, std::string>;

struct RowJoin;

// A copy is an independent builder, so a verb can try something out on one.
class RowBuilder {
 public:
  // Starts with plain lines: rows whose only column is `line`. With `multiline`, kCellBreak in them is a line feed.
  explicit RowBuilder(bool multiline = false);

  // Finds a column by its exact name, else by its name in any case, else by its number. In JSON and logfmt the name is
  // a path. On plain lines 3, csv:3, tsv:3 and json:.a are fields of the line. Errors: kNoColumn, with a suggestion.
  StatusOr<RowColumn> find(const std::string& name);
  // Each word after the verb is a name, or names with commas between them. There must be at least one.
  StatusOr<std::vector<RowColumn>> find_all(VerbWords argv);
  bool has_column(std::string_view name) const;  // True only for a column that is known to exist.
  // The columns that have a fixed place, in order. JSON and logfmt records have further ones if is_open().
  const std::vector<RowColumn>& columns() const { return columns_.list(); }
  const NamedColumns& named_columns() const { return columns_; }
  bool is_open() const { return !objects_.empty(); }
  bool is_plain() const;  // The rows are still unchanged lines without named columns.
  // The rows come from plain lines, in which a quote is ordinary text.
  bool is_unquoted() const { return from_lines_; }

  // Returns a kStruct, in which the other columns are kAny, or null if no column has a declared type.
  DeclaredType declared_columns() const;
  // The same, followed by the columns of `right`. For one whose name is taken, `on_shared` edits the result instead.
  using SharedColumn = std::function<void(const DataType& column, DataType* all)>;
  DeclaredType declared_with(const RowBuilder& right, const SharedColumn& on_shared) const;

  // A blob is held in Base64. The second returns a slot whose values are ordered by the bytes of such a column, and
  // for any other column its own slot.
  bool is_blob(const DeclaredType& type) const;
  rows::Slot ordered_slot(const RowColumn& column);

  // Resolves the names of an expression against the current columns. It refers to this builder.
  rows::Scope scope();
  // Adds the steps that compute `tree`, which was parsed from `text`. The column is named as it was typed.
  StatusOr<RowColumn> compile(const rows::Syntax& tree, std::string_view text);
  // The same for an element of a list such as that of `by`: a number or a quoted text names a column, as in find(), and
  // the result has the item's name if it has one.
  StatusOr<RowColumn> compile_item(const rows::ListItem& item, std::string_view text);
  rows::Slot compute(rows::Expression value);                    // A plain column needs no step.
  const rows::Expression* expression_in(rows::Slot slot) const;  // Null unless the current program computes it.
  rows::Slot new_slot() { return program_.slots++; }
  void add_step(rows::Step step);
  uint32_t slots() const { return program_.slots; }
  size_t unnests() const;  // In the current program.

  void set(const RowColumn& column);            // Replaces the column with that name, or appends it.
  void select(std::vector<RowColumn> columns);  // From now on the rows have exactly these columns.
  void make_names_distinct();  // For whoever needs that of a header with repeated names. See distinct_names().
  // Sets window_start and window_end in rows that are open, and makes them the first members of json().
  void set_leading_bounds(const RowColumn& start, const RowColumn& end);
  // From now on the rows are the JSON objects in this slot, with `columns` in place of the members of those names.
  void replace_record(rows::Slot text, SampledNames sample, std::vector<RowColumn> columns);
  // Parses the row's line. Its columns replace the present ones. `columns` names those of a format that is not open.
  void parse_line(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample = {});
  // Parses one column. The new columns are added to the present ones, and win over those of the same name.
  void parse_column(const RowColumn& from, const rows::InputFormat& format, std::vector<RowColumn> columns);

  // The columns that the last `by` named, until a stage takes them. The planner refuses a `by` that none takes.
  const std::vector<RowColumn>& keys() const { return keys_; }
  void set_keys(std::vector<RowColumn> keys) { keys_ = std::move(keys); }
  std::vector<RowColumn> take_keys() { return std::exchange(keys_, {}); }

  // What `window` and `expire` have set, until a verb takes it. The planner refuses one that the next stateful verb
  // leaves behind, and ends no program in between, so the slot of the time stays valid.
  const std::optional<PendingWindow>& window() const { return window_; }
  void set_window(PendingWindow window) { window_ = std::move(window); }
  std::optional<PendingWindow> take_window() { return std::exchange(window_, {}); }
  std::optional<int64_t> expiry_micros() const { return expiry_micros_; }
  void set_expiry(int64_t micros) { expiry_micros_ = micros; }
  std::optional<int64_t> take_expiry() { return std::exchange(expiry_micros_, {}); }

  // The slot of each row's weight, if rows can be deleted. It is no column. It is the last value of a typed line, so a
  // verb that emits weighted rows sets it before pack() or read_results(), and any other text of the row lacks it.
  std::optional<rows::Slot> weight() const { return weight_; }
  void set_weight(std::optional<rows::Slot> slot) { weight_ = slot; }

  // A verb that follows event time marks the times in its result, after it has taken the program. No row that it emits
  // after announcing the watermark W has a value below W - `micros` in this slot (T7). A mark follows its value
  // through renaming and through pack(), and the planner drops it after a verb without OperatorTraits::passes_rows.
  void set_lag(rows::Slot slot, int64_t micros) { mark_of(slot).lag_micros = micros; }
  std::optional<int64_t> lag_of(rows::Slot slot) const;
  // Marks the start or the end of a fixed window: all rows with the same value in this slot come in one epoch.
  void set_window_bound(rows::Slot slot) { mark_of(slot).bounds_window = true; }
  bool is_window_bound(rows::Slot slot) const;
  // A slot with that mark if the rows are the results of fixed windows, even if `select` has dropped its column.
  std::optional<rows::Slot> inherited_window() const;
  void forget_time_marks() { time_marks_.clear(); }

  // Each of these returns a slot that holds one kText without a line feed.
  rows::Slot line();  // What a program or a plain sink sees of the row.
  // The row as a JSON object. See rows::Write for the schema.
  rows::Slot json(bool keeps_nan = false, std::string packed_schema = "");
  rows::Slot write(rows::Write::Kind kind, std::span<const RowColumn> columns, CsvDialect dialect = kResultDialect);

  // A stateful verb ends the program in one of two ways. Afterwards the builder describes the lines that it emits.
  //
  // 1. It keeps whole rows (top, dedup, sort): it calls pack() and then take_program(), and emits the packed texts
  //    unchanged, one per line. Later stages see the same columns, types and keys. An untouched record is its own
  //    packed form, so the result may be rows::kLineSlot.
  rows::Slot pack();
  // 2. It computes new rows (stats): it calls take_program() and then read_results(), and emits lines of
  //    InputFormat::Kind::kTyped with these columns, whose slots are ignored. The first `keys` of them identify a row.
  //    To finish the results with expressions, it can go on with compute() and select().
  void read_results(std::vector<RowColumn> columns, size_t keys);
  // A join ends the programs of both inputs later, in the next take_program(), when it is known which of their columns
  // the job uses (row_join.h). From now on the builder describes the joined rows.
  // Returns the slot of the weight or the flag, if its lines have one.
  std::optional<rows::Slot> read_join(RowJoin join);
  void forget_right_input();  // From now on the rows of that join have only the columns of its left input.
  // Must be called before the builder is copied for a branch. If the rows come from a join, that carries all columns.
  void prepare_fork();
  // After the programs of both inputs of a union have been taken: the rows are typed lines with these columns.
  void read_union(std::vector<RowColumn> columns, const RowBuilder& right);
  size_t joins() const { return joins_; }                 // How many joins the rows have passed.
  bool follows_join() const { return join_ != nullptr; }  // The current program reads the lines of a join.
  // For a copy that was made while follows_join(), after the original has ended its program. The join emits only the
  // values that the original uses, so the program shows as much of the copy's rows as can be computed from those.
  struct JoinSample {
    rows::Program program = {};
    rows::Slot line = 0;
    std::vector<RowColumn> columns = {};  // The cells of the line, in dialect(). If there are none, it is JSON.
    bool lacks_columns = false;
  };
  JoinSample take_join_sample();
  // Returns the steps so far, pruned to what `results` need, and starts a new program.
  rows::Program take_program(std::span<const rows::Slot> results);

  // The planner ends a program with take_program() too. Then it says what the next program reads.
  void read_line_form();  // The lines of line(), which line verbs may have filtered or edited.
  // The same, but each line is typed: its first values are `keys`, and the last one is the line.
  void read_keyed_lines(std::vector<RowColumn> keys);
  bool has_work() const { return has_work_; }  // The program must run even if its output is its input.
  void forget_work() { has_work_ = false; }    // An earlier verb has already done what the steps so far do.
  // Starts with the records of a source, which an earlier verb has checked.
  void read_source(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample);
  // The rows are the program's input lines, unchanged.
  bool is_input() const { return record_ && record_->text == rows::kLineSlot; }
  bool parsed_input() const { return parsed_input_; }  // The first program after the source parses each of its lines.
  bool is_csv() const;                                 // line() is CSV in dialect() with the cells of columns().
  // line() is a JSON object.
  bool is_json() const { return is_open() && (!record_ || record_->format->kind == rows::InputFormat::Kind::kJson); }
  bool accepts_any_name() const;                   // Nothing is known about the keys of the records.
  bool knows_all_names() const;                    // No row has a column that known_names() lacks.
  CsvDialect dialect() const { return dialect_; }  // Of line(), unless is_open().
  void forget_decimal_marks();
  std::vector<std::string> known_names() const;

  // What the rows are, for messages and for the terminal.
  struct Facts {
    bool aggregated = false;  // They are, or derive from, the results of an aggregate.
    bool ranked = false;      // Their last column is the aggregate by which `top N` ranks them.
    size_t keys = 0;          // How many leading columns were the key of that aggregate.
  };
  Facts facts;
  // What the planner and the stateful verb that it is about to plan tell each other about changing results.
  struct Changes {
    bool are_emitted = false;         // The verb emits after each epoch, and not only when its input has ended.
    bool need_weights = false;        // If its results change, it must delete the earlier ones.
    bool marks_empty_groups = false;  // A group that vanishes also gives the result of no rows, with the weight 0.
    bool has_deletions = false;       // Set by the verb: one of its rows can vanish without a replacement.
    VerbPtr converter = {};           // Set by the verb. See LogicalNode.
    std::array<std::vector<std::string>, 2> join_keys = {};  // Set by a join: the names of each input's keys.
  };
  Changes changes;
  const Rules* rules = &current_rules();  // Those of the job.
  rows::YearHint year_hint;
  std::vector<std::string> numeric_dates;  // See SourceTable.
  bool guesses_columns = false;     // If accepts_any_name(), a word in a condition such as a = b + 1 may be a column.
  std::optional<TimeUse> time_use;  // Set through operators/planning/event_time.h, and taken by the planner.
  std::vector<std::string> notes;   // Warnings that the result may not be what the user means.
  const ColumnLabels* labels = nullptr;  // Those of the current stage. They must outlive the builder.

 private:
  struct JoinedInput;
  struct PendingJoin;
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
    std::multimap<std::string, std::string, std::less<>> aliases =
        {};  // Each with the name of a column. Later ones win.
  };
  // What a builder knew about the rows of one input of a join, with slots of the current program.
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

  struct TimeMark {
    rows::Slot slot = 0;
    std::optional<int64_t> lag_micros = {};
    bool bounds_window = false;
  };

  // These are defined in row_join.cc.
  static void for_each_object(std::vector<Object>* objects, const std::function<void(Object&)>& visit);
  static void add_slots(std::vector<Object>* objects, NamedColumns* columns, QualifiedNames* qualified,
                        std::vector<rows::Slot*>* slots);
  static bool input_has(const JoinedInput& input, std::string_view name);
  static bool has_qualified_name(const Object& object, std::string_view name);
  JoinedInput carry_input(size_t side, PendingJoin* pending);
  void join_columns(JoinedInput left, JoinedInput right);
  void join_records(std::vector<JoinedInput> inputs, const RowJoin& join);
  void swap_names(JoinedInput& input);
  std::optional<rows::Slot> input_member(JoinedInput& input, const JsonPath& path);
  rows::Slot input_json(JoinedInput& input);
  rows::Slot joined_member(Object& object, const JsonPath& path);
  rows::Slot joined_json(Object& object);
  void note_ambiguous(const std::string& name, const std::string& right_name);
  void note_if_ambiguous(const std::string& name);
  std::vector<rows::Step> computable_join_steps(std::vector<RowColumn>* members, std::vector<bool>* known);
  void complete_join(rows::Program* program, std::span<const rows::Slot> results, bool is_fork = false);

  // These are defined in row_types.cc.
  DeclaredType declared_at(const JsonPath& path, const std::string& name) const;
  DeclaredType declared_of(const rows::Syntax& tree) const;

  TimeMark& mark_of(rows::Slot slot);
  void read_packed();
  StatusOr<rows::BoundColumn> bind(const rows::Syntax& column);
  StatusOr<RowColumn> find_field(const std::string& name);
  StatusOr<RowColumn> find_member(std::string name);
  Status check_member(const std::string& name, bool in_expression);
  Status no_column(const std::string& name, bool in_expression = false) const;
  const RowColumn* named(std::string_view name) const;
  const RowColumn* numbered(const std::string& name) const;
  rows::Slot member(const JsonPath& path, const std::string& name);
  rows::Slot member_of(Object& object, const JsonPath& path);
  rows::Slot first_present(rows::Slot first, rows::Slot second, const std::string& name);
  rows::Parse& parser_of(Object& object);
  std::optional<rows::BoundColumn> named_prefix(const JsonPath& path) const;
  StatusOr<std::optional<RowColumn>> find_named(const std::string& name) const;
  void read_lines_from(rows::Slot text);
  // Returns the columns with the slots of the step that it adds.
  std::vector<RowColumn> parse_fixed(const rows::InputFormat& format, rows::Slot text, std::vector<RowColumn> columns);
  void read_record(rows::Slot text);
  void read_typed(std::span<rows::Slot* const> slots);
  std::vector<rows::Slot*> packed_slots();
  bool packs_as_record() const { return record_ && keys_.empty() && !inherited_window() && !weight_; }
  bool has_fields() const;

  rows::Program program_;
  // By the index of a step. They are applied when the program is taken, because planning needs the real names.
  std::map<size_t, const ColumnLabels*> step_labels_;
  std::vector<Object> objects_;  // Later ones win.
  NamedColumns columns_;
  std::vector<RowColumn> keys_;
  QualifiedNames qualified_;
  std::multimap<std::string, std::string> ambiguous_;  // Columns of both inputs, with the right one's name.
  std::shared_ptr<const PendingJoin> join_;            // Shared by the copies of the builder.
  size_t joins_ = 0;
  std::optional<rows::Slot> weight_;
  std::optional<PendingWindow> window_;
  std::optional<int64_t> expiry_micros_;
  std::vector<TimeMark> time_marks_;
  std::optional<Record> record_;
  std::optional<rows::InputFormat::Kind> source_format_;  // Set while the program reads the records of a source.
  CsvDialect dialect_;
  bool multiline_ = false;
  bool from_lines_ = true;  // No format has been applied to the whole line.
  bool has_work_ = false, parsed_input_ = false;
  bool reads_checked_ = false;  // The first step parses lines that are known to be well formed.
  bool packed_ = false;         // pack() was called for the current program.
};
}  // namespace rs
