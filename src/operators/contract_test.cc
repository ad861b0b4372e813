// What every registered operator promises. A new verb is covered by its line in registry.def.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "absl/strings/escaping.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "engine/test_emitter.h"
#include "operators/drive_test.h"
#include "operators/ends/rows/rows.h"
#include "operators/spark_writer.h"
#include "operators/stored_form.h"
#include "operators/table_columns.h"

namespace rs {
namespace {
struct Example {
  Argv argv;
  VerbPtr verb;
};

// Each verb's example, parsed for plain lines and for a table as far as the verb takes them.
std::vector<Example> all_examples() {
  std::vector<Example> examples;
  for (const std::string_view name : verb_names()) {
    const VerbDescriptor& descriptor = *find_verb(name);
    if (VerbPtr verb = built_in(descriptor.example)) examples.push_back({descriptor.example, std::move(verb)});
    if (descriptor.parse_columns == nullptr) continue;
    TableColumns table{.names = {"a", "b"}, .decimals = {DecimalMark::kPoint, DecimalMark::kPoint}, .ranked = true};
    examples.push_back({descriptor.example, descriptor.parse_columns({descriptor.example}, &table).value()});
  }
  return examples;
}

// Lines in which field 2 is a number for awk and as CSV, and which end with a number after a tab.
std::string numbered_lines(Dice& dice, const Verb& verb) {
  const bool is_table = verb.key() && verb.key()->kind == FieldSpec::Kind::kColumns;
  std::string text;
  for (int line = 0; line < 200; ++line) {
    const std::string word(1 + dice() % 3, "abc"[dice() % 3]), number = std::to_string(dice() % 20);
    text += is_table ? word + "," + number + "\n" : word + "ab " + number + " ,x\t" + number + "\n";
  }
  return text;
}

TaskSpec task_with(const VerbPtr& verb) {
  if (verb->traits().stateful) return {.fold = verb};
  return {.chain = {verb}};
}

std::string operator_bytes(TaskSpec task) {
  std::string bytes;
  StructWriter out(&bytes);
  out(task.chain, StatefulSlot{task.fold});
  return bytes;
}

StatusOr<VerbPtr> read_back(const std::string& bytes) {
  Graph graph;
  TaskSpec& task = graph.tasks.emplace_back();
  ByteReader in(bytes);
  StructReader reader(&in);
  reader(task.chain, StatefulSlot{task.fold});
  if (!reader.ok() || !in.done()) return absl::DataLossError("malformed");
  RS_RETURN_IF_ERROR(check_operators(graph));
  if (!task.fold && task.chain.empty()) return absl::DataLossError("no operator");
  return std::static_pointer_cast<const Verb>(task.fold ? task.fold : task.chain[0]);
}

// The sorted result of a stateful verb whose input comes in `pieces`, with a restart from a snapshot after each.
std::multiset<std::string> grouped(const Verb& verb, const std::vector<std::string>& pieces) {
  std::unique_ptr<AggregateState> state = verb.make_state();
  for (const std::string& piece : pieces) {
    const std::unique_ptr<Combiner> combiner = verb.make_combiner();
    const Run all{0, static_cast<uint32_t>(piece.size())};
    EXPECT_TRUE(combiner->add({piece, {&all, 1}}, nobody).ok());
    std::vector<std::string> payloads(1);
    combiner->flush(std::vector<uint32_t>(kKeyGroups, 0), &payloads);
    EXPECT_TRUE(state->fold(payloads[0]).ok());
    std::unique_ptr<AggregateState> restored = verb.make_state();
    state->snapshot([&](KeyGroup, std::string_view payload) { EXPECT_TRUE(restored->fold(payload).ok()); });
    state = std::move(restored);
  }
  std::string text;
  state->finals([&](std::string_view lines) { text += lines; });
  return absl::StrSplit(text, '\n', absl::SkipEmpty());
}

TEST(OperatorContract, NamesAndStoredFormsAreUnique) {
  const std::vector<std::string_view> names = verb_names();
  EXPECT_EQ(std::set(names.begin(), names.end()).size(), names.size());
  std::set<std::pair<std::string_view, uint32_t>> forms;
  std::multiset<int> tags;
  for (const OperatorDescriptor& folder : operator_descriptors()) {
    for (const VerbDecoder& decoder : folder.decoders) {
      EXPECT_TRUE(forms.emplace(decoder.form.name, decoder.form.version).second) << decoder.form.name;
      if (decoder.form.tag) tags.insert(*decoder.form.tag);
    }
  }
  EXPECT_EQ(tags, (std::multiset<int>{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})) << "new forms have no tag";
}

TEST(OperatorContract, EachVerbHasHelpAndAnExampleThatParses) {
  for (const OperatorDescriptor& folder : operator_descriptors()) {
    for (const VerbDescriptor& verb : folder.verbs) {
      ASSERT_EQ(verb.example.at(0), verb.name);
      EXPECT_TRUE(parse_verb(verb.example).ok() || verb.takes_columns()) << verb.name;
      EXPECT_TRUE(!verb.takes_columns() || verb.plan_rows != nullptr) << verb.name;
      const auto names_it = [&](const VerbHelp& row) { return row.usage.find(verb.name) != row.usage.npos; };
      EXPECT_TRUE(std::ranges::any_of(folder.help, names_it)) << verb.name;
    }
  }
  const std::vector<std::string> lines = absl::StrSplit(verbs_help(), '\n');
  for (const std::string& line : lines) EXPECT_LE(line.size(), 80u) << line;
}

TEST(OperatorContract, TheTraitsOfADescriptorHoldForItsVerbs) {
  for (const auto& [argv, verb] : all_examples()) {
    const OperatorTraits declared = find_verb(argv[0])->traits;
    EXPECT_EQ(verb->traits().stateful, declared.stateful) << shown(argv);
    EXPECT_EQ(verb->traits().keys, declared.keys) << shown(argv);
    EXPECT_TRUE(!declared.stateful || declared.keys == KeyEffect::kDrops) << shown(argv);
  }
}

TEST(OperatorContract, AStoredVerbIsReadBackAndDoesTheSame) {
  Dice dice(1);
  for (const auto& [argv, verb] : all_examples()) {
    const std::string bytes = operator_bytes(task_with(verb)), text = numbered_lines(dice, *verb);
    const StatusOr<VerbPtr> read = read_back(bytes);
    ASSERT_TRUE(read.ok()) << shown(argv) << ": " << read.status();
    EXPECT_EQ(operator_bytes(task_with(*read)), bytes) << shown(argv);
    if (verb->traits().stateful) {
      EXPECT_EQ(grouped(**read, {text}), grouped(*verb, {text})) << shown(argv);
    } else {
      EXPECT_EQ(drive(*(*read)->make(), text).text, drive(*verb->make(), text).text) << shown(argv);
    }
    for (size_t size = 0; size < bytes.size(); ++size) EXPECT_FALSE(read_back(bytes.substr(0, size)).ok());
  }
}

TEST(OperatorContract, BatchBordersDoNotChangeTheResult) {
  Dice dice(2);
  for (const auto& [argv, verb] : all_examples()) {
    const std::string first = numbered_lines(dice, *verb), second = numbered_lines(dice, *verb);
    if (verb->traits().stateful) {
      const std::multiset<std::string> whole = grouped(*verb, {first + second});
      EXPECT_FALSE(whole.empty()) << shown(argv);
      EXPECT_EQ(grouped(*verb, {second, first}), whole) << shown(argv);
      continue;
    }
    for (const bool keyed : {false, true}) {
      const Answer whole = drive(*verb->make(), first, nullptr, keyed), cut = drive(*verb->make(), first, &dice, keyed);
      EXPECT_TRUE(whole.status.ok() && !whole.text.empty()) << shown(argv) << ": " << whole.status;
      EXPECT_EQ(cut.text, whole.text) << shown(argv);
      EXPECT_EQ(cut.keyed, whole.keyed) << shown(argv);
    }
  }
}

TEST(OperatorContract, KeysAndLinesChangeOnlyAsTheTraitsSay) {
  Dice dice(3);
  for (const auto& [argv, verb] : all_examples()) {
    const OperatorTraits traits = verb->traits();
    if (traits.stateful) continue;
    const std::string text = numbered_lines(dice, *verb);
    const std::vector<std::string> lines = absl::StrSplit(text, '\n');
    const Answer answer = drive(*verb->make(), text, &dice, true);
    EXPECT_EQ(answer.keyed.empty(), traits.keys == KeyEffect::kSplits || traits.keys == KeyEffect::kDrops);
    if (traits.keys != KeyEffect::kKeeps) continue;
    for (const auto& [key, line] : answer.keyed) {  // The key is the number of the line that came in.
      const std::string& before = lines.at(std::stoul(key));
      const std::string made = traits.keeps_lines ? before + "\n" : drive(*verb->make(), before + "\n").text;
      ASSERT_NE(made.find(line + "\n"), made.npos) << shown(argv) << ": " << line;
    }
  }
}

TEST(OperatorContract, SparkTranslatesAVerbOrRefusesItByName) {
  for (const auto& [argv, verb] : all_examples()) {
    SparkWriter spark({.text = shown(argv), .argv = argv, .frame = "right"});
    verb->to_spark(spark);
    for (const std::string& statement : spark.statements) EXPECT_TRUE(statement.starts_with("right = ")) << statement;
    if (spark.refusal().ok()) continue;
    EXPECT_EQ(error_id(spark.refusal()), ErrorId::kNotInSpark);
    EXPECT_NE(report_of(spark.refusal()).message.find(argv[0]), std::string::npos);
  }
}

// A verb that this version does not have.
struct Novel {
  static constexpr StoredForm kForm = {.name = "novel", .version = 2};
  static constexpr OperatorTraits kTraits = {};
  uint32_t width = 0;
};
template <class Fields>
void fields_of(Novel& novel, Fields& f) {
  f(novel.width);
}

std::string step_bytes(OperatorSpecPtr verb) { return absl::CHexEscape(write_fields(std::move(verb))); }

TEST(StoredForm, ANewVerbIsStoredAndRefusedByName) {
  const VerbPtr novel = make_verb<VerbOf<Novel>>({7});
  EXPECT_EQ(step_bytes(novel), "\\xff\\x05novel\\x02\\x01\\x07");
  const Status status = read_back(operator_bytes(task_with(novel))).status();
  EXPECT_EQ(error_id(status), ErrorId::kJournalFormat);
  EXPECT_EQ(report_of(status).message, "the job needs the verb `novel` from a newer version");

  const Argv argv = {"novel", "7"};
  SparkWriter spark({.text = "novel 7", .argv = argv});
  novel->to_spark(spark);
  EXPECT_EQ(report_of(spark.refusal()).message, "`novel 7` cannot run on Spark: the verb novel has no translation");
}

TEST(StoredForm, AStatefulVerbInAChainIsDamage) {
  const TaskSpec task{.chain = {built_in({"count"})}};
  EXPECT_EQ(error_id(read_back(operator_bytes(task)).status()), ErrorId::kStateDamaged);
}

TEST(StoredForm, ReleasedVerbsKeepTheirBytes) {
  TableColumns table{.names = {"a", "b"}, .decimals = {DecimalMark::kPoint, DecimalMark::kPoint}};
  const Argv select = {"select", "b"};
  const auto released = [](const Argv& argv) {
    return std::get<VerbPtr>(parse_verb(argv, rules_of({.former_tables = true})).value());
  };
  const std::pair<VerbPtr, const char*> rows[] = {
      {built_in({"identity"}), "00"},
      {built_in({"words"}), "01"},
      {built_in({"by", "csv:4"}), "02030400"},
      {built_in({"grep", "-v", "a"}), "03010161010001610000000000010000"},
      {built_in({"replace", "a", "b"}), "0401610162"},
      {built_in({"cut", "-d,", "-f2-3"}), "06010203012c00"},
      {built_in({"transform", "csv:2,1"}), "07020201"},
      {released({"where", "2<5"}), "0902020002013501"},
      {find_verb("select")->parse_columns({select}, &table).value(), "0a0102002c22"},
      {read_rows_verb({.names = {"a"}, .offsets = {2}, .has_header = true}), "0b0101612c22000001020100"},
      {write_rows_verb({.separator = ';'}), "0c2c223b01"},
  };
  for (const auto& [verb, hex] : rows) EXPECT_EQ(absl::BytesToHexString(write_fields(OperatorSpecPtr(verb))), hex);
  OperatorSpecPtr sum = released({"sum", "2"});
  EXPECT_EQ(absl::BytesToHexString(write_fields(StatefulSlot{sum})), "010200000002020000");
}
}  // namespace
}  // namespace rs
