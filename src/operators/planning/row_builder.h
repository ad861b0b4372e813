// Follows a job's rows from stage to stage. It ends the program at a stateful verb, and begins the next one from the
// lines that the verb emits. Its bases, each of which uses only the later ones, are RowScope, ProgramBuilder and
// RowProperties.
#pragma once
#include "operators/planning/row_scope.h"

namespace rs {
struct RowJoin;

// A copy is an independent builder, so a verb can try something out on one.
class RowBuilder : public RowScope {
 public:
  // Starts with plain lines: rows whose only column is `line`. With `multiline`, kCellBreak in them is a line feed.
  explicit RowBuilder(bool multiline = false);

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
  // Starts with the records of a source, which an earlier verb has checked.
  void read_source(const rows::InputFormat& format, std::vector<RowColumn> columns, SampledNames sample);
  bool parsed_input() const { return parsed_input_; }  // The first program after the source parses each of its lines.
  void forget_decimal_marks();

 private:
  struct PendingJoin;

  // These are defined in row_join.cc.
  static void for_each_object(std::vector<Object>* objects, const std::function<void(Object&)>& visit);
  static void add_slots(std::vector<Object>* objects, NamedColumns* columns, QualifiedNames* qualified,
                        std::vector<rows::Slot*>* slots);
  JoinedInput carry_input(size_t side, PendingJoin* pending);
  void join_columns(JoinedInput left, JoinedInput right);
  void join_records(std::vector<JoinedInput> inputs, const RowJoin& join);
  std::vector<rows::Step> computable_join_steps(std::vector<RowColumn>* members, std::vector<bool>* known);
  void complete_join(rows::Program* program, std::span<const rows::Slot> results, bool is_fork = false);

  void read_packed();
  void read_lines_from(rows::Slot text);
  void read_record(rows::Slot text);
  void read_typed(std::span<rows::Slot* const> slots);
  std::vector<rows::Slot*> packed_slots();
  bool packs_as_record() const { return record_ && keys_.empty() && !inherited_window() && !weight_; }

  std::shared_ptr<const PendingJoin> join_;  // Shared by the copies of the builder.
  size_t joins_ = 0;
  std::optional<rows::InputFormat::Kind> source_format_;  // Set while the program reads the records of a source.
  bool parsed_input_ = false;
  bool reads_checked_ = false;  // The first step parses lines that are known to be well formed.
  bool packed_ = false;         // pack() was called for the current program.
};
}  // namespace rs
