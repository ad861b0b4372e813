#include "operators/join/lookup/lookup.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "base/rules.h"
#include "base/time.h"
#include "operators/descriptor.h"
#include "operators/join/lookup/reloading_lookup.h"
#include "operators/parse_words.h"
#include "operators/planning/event_time.h"
#include "operators/planning/row_builder.h"

namespace rs {
namespace {
constexpr std::string_view kLookupMark = "RSL1", kTypedLookupMark = "RSL2", kReloadedLookupMark = "RSL3";
constexpr size_t kPinBytes = 17;

Status wrong_lookup(std::string_view what) {
  return wrong_use("lookup", what, "lookup csv:rates.csv on currency, or lookup json:users.jsonl on user=id, site");
}

std::string lookup_column_name(const std::string& text) {
  std::string name(absl::StripAsciiWhitespace(text));
  return name.size() > 2 && name.starts_with('`') && name.ends_with('`') ? name.substr(1, name.size() - 2) : name;
}

StatusOr<std::vector<std::string>> lookup_key_names(VerbWords argv) {
  RS_ASSIGN_OR_RETURN(words, parse_lookup_words(argv));
  std::vector<std::string> names;
  for (const LookupWords::Key& key : words.keys) names.push_back(key.of_row);
  return names;
}

Status lookup_name_clash(const std::string& name, const LookupWords& words) {
  return make_error(
      ErrorId::kLookupTable,
      absl::StrCat("the rows already have a column `", name, "`, which ", words.source[0], " would replace"),
      {{"next", "add prefix=t_ before `on` to rename the table's columns, or drop the column with select"}});
}

StatusOr<int64_t> parse_reload(std::string_view text) {
  constexpr int64_t kShortestNs = 100 * kMillisecond;
  const int64_t ns = parse_span({text}).value_or(0) * 1000;
  if (ns >= kShortestNs) return ns;
  return wrong_use("lookup", "reload= expects a duration of at least 100ms",
                   "lookup csv:rates.csv reload=10s on currency");
}

Status check_reloadable(const RowBuilder& builder) {
  if (!builder.rules->reloads_lookups)
    return make_error(ErrorId::kVerbUse, "a job under the rules of an older version lacks reload=",
                      {{"next", "start a new job, on a cluster after upgrading all nodes"}});
  if (!builder.weight()) return Ok();
  return make_error(
      ErrorId::kNeedsRetractions,
      "reload= cannot be used on rows that change, because a deletion could get other values than its insertion",
      {{"next", "remove reload=, move the lookup before the stage whose results change, or use join left"}});
}

// The added columns travel as nulls, which the task replaces. The builder thus describes its output like any packed
// row.
VerbPtr plan_reloading(const VerbCall& call, const LookupWords& words, const rows::Lookup& step, RowBuilder* builder) {
  ReloadingLookupSpec spec{.keys = step.keys, .row = builder->pack(), .first = *call.table};
  spec.words.assign(call.argv.begin(), call.argv.end() - (words.pin.empty() ? 0 : 1));
  std::vector<rows::Slot> results = spec.keys;
  results.push_back(spec.row);
  spec.program = builder->take_program(results);
  const auto* packed = std::get_if<rows::Write>(&spec.program.steps.back());
  RS_CHECK(packed != nullptr && packed->slot == spec.row, "a row with added columns is packed as typed values");
  for (const rows::Slot slot : step.slots) {
    const auto found = std::ranges::find(packed->columns, slot, &rows::WrittenColumn::slot);
    spec.positions.push_back(found == packed->columns.end() ? kUnusedLookupColumn
                                                            : static_cast<uint32_t>(found - packed->columns.begin()));
  }
  return reloading_lookup_verb(std::move(spec));
}

// A record that the sample has not shown may have a member with the name of an added column. The result is `value`, or
// refuses the row if that would replace another value. SQL, whose stages have labels, chooses names that no record has.
rows::Expression without_replacing(rows::Expression value, const std::string& name, const LookupWords& words,
                                   RowBuilder* builder) {
  if (!builder->rules->rejects_ambiguous_rows || builder->labels != nullptr || builder->knows_all_names() ||
      std::ranges::count(words.keys, name, &LookupWords::Key::of_row) > 0)
    return value;
  const StatusOr<RowColumn> own = builder->find("json:" + name);
  return own.ok() ? rows::call_expression("unless_replacing", {std::move(value), column_value(*own)}) : value;
}

StatusOr<PlannedVerb> plan_lookup(const VerbCall& call, RowBuilder* builder) {
  RS_ASSIGN_OR_RETURN(words, parse_lookup_words(call.argv));
  if (call.table == nullptr || call.table->keys != words.keys.size())
    return make_error(ErrorId::kLookupTable, "the table " + words.source[0] + " did not come with the job",
                      {{"next", "start the job with rainstorm run or rainstorm submit, which read the table"}});
  const bool reloads = words.reload_ns > 0;
  if (reloads) RS_RETURN_IF_ERROR(check_reloadable(*builder));
  rows::Lookup step{.keys = {}, .table = reloads ? "" : call.table->rows, .slots = {}};
  for (const LookupWords::Key& key : words.keys) {
    RS_ASSIGN_OR_RETURN(column, builder->find(key.of_row));
    step.keys.push_back(column.slot);
  }
  std::vector<RowColumn> added;
  const DeclaredType types = declared_row(call.table->schema);
  for (const LookupTable::Column& column : call.table->columns) {
    added.push_back({.name = words.prefix + column.name, .slot = builder->new_slot(), .mark = column.mark});
    if (builder->has_column(added.back().name)) return lookup_name_clash(added.back().name, words);
    if (types != nullptr) added.back().declared = DeclaredType(types, types->member(column.name));
    step.slots.push_back(added.back().slot);
  }
  if (reloads) {
    for (const RowColumn& column : added)
      builder->add_step(
          rows::Compute{without_replacing(rows::constant_expression({}), column.name, words, builder), column.slot});
  } else {
    builder->add_step(step);
    for (RowColumn& column : added)
      column.slot = builder->compute(without_replacing(column_value(column), column.name, words, builder));
  }
  for (const RowColumn& column : added) builder->set(column);
  return PlannedVerb{reloads ? plan_reloading(call, words, step, builder) : nullptr};
}
}  // namespace

StatusOr<LookupWords> parse_lookup_words(VerbWords argv) {
  RS_CHECK(!argv.empty(), "a stage has a name");
  LookupWords words;
  if (is_table_pin(argv.back())) {
    words.pin = argv.back();
    argv = argv.first(argv.size() - 1);
  }
  const auto names_table = [&](const char* prefix) { return argv.size() > 1 && argv[1].starts_with(prefix); };
  if (std::ranges::none_of(std::array{"csv:", "json:", "parquet:", "avro:", "postgres:", "postgresql:", "mysql:"},
                           names_table))
    return wrong_lookup("expected a table: csv:PATH, json:PATH or postgres://HOST/TABLE");
  const auto on = std::ranges::find(argv, "on");
  const auto count = [&](const char* option) {
    return std::count_if(argv.begin(), on, [option](const std::string& word) { return word.starts_with(option); });
  };
  if (on == argv.end() && count("where=") > 0)
    return wrong_use("lookup", "expected `on` and the key; a condition with spaces or `>` needs quotes",
                     "lookup csv:rates.csv where='rate > 1' on currency");
  if (on == argv.end()) return wrong_lookup("expected `on` and the key after the table");
  if (count("where=") > 1 || (count("add=") > 1 && count("add=") > std::count(argv.begin(), on, "add=all")))
    return wrong_use("lookup", "add= and where= can each be given once",
                     "lookup csv:rates.csv add=a,b where='a > 1 and b < 2' on currency");
  for (auto word = argv.begin() + 1; word != on; ++word) {
    if (word->starts_with("prefix=")) {
      words.prefix = word->substr(word->find('=') + 1);
    } else if (word->starts_with("reload=")) {
      RS_ASSIGN_OR_RETURN(ns, parse_reload(std::string_view(*word).substr(word->find('=') + 1)));
      words.reload_ns = ns;
    } else if (word->starts_with("add=")) {
      words.adds_keys = true;
      const std::vector<std::string> names = absl::StrSplit(word->substr(word->find('=') + 1), ',');
      if (std::ranges::count(names, "") > 0)
        return wrong_lookup("add= expects `all`, or columns with commas between them");
      words.added.clear();
      if (*word != "add=all") std::ranges::transform(names, std::back_inserter(words.added), lookup_column_name);
    } else if (word->starts_with("where=")) {
      words.condition = word->substr(word->find('=') + 1);
      if (words.condition.empty()) return wrong_lookup("where= expects a condition, as in where='rate > 1'");
    } else {
      words.source.push_back(*word);
    }
  }
  const std::vector<std::string> keys = absl::StrSplit(absl::StrJoin(on + 1, argv.end(), " "), ',');
  for (const std::string& key : keys) {
    const std::vector<std::string> names = absl::StrSplit(key, '=');
    words.keys.push_back({lookup_column_name(names.front()), lookup_column_name(names.back())});
    if (names.size() > 2 || words.keys.back().of_row.empty() || words.keys.back().of_table.empty())
      return wrong_lookup("expected COLUMN or COLUMN=TABLE_COLUMN after `on`, with commas between several");
  }
  RS_CHECK(!words.source.empty() && !words.keys.empty(), "a lookup has a table and a key");
  return words;
}

std::string encode_lookup_table(const LookupTable& table) {
  std::string head(table.is_reloaded ? kReloadedLookupMark : table.schema.empty() ? kLookupMark : kTypedLookupMark);
  if (head != kLookupMark) put_string(&head, table.schema);
  return head + write_fields(table);
}

std::optional<LookupTable> decode_lookup_table(std::string_view bytes) {
  LookupTable table;
  ByteReader in(bytes);
  const std::string_view mark = in.raw(kLookupMark.size()), schema = mark != kLookupMark ? in.string() : "";
  table.is_reloaded = mark == kReloadedLookupMark;
  const bool is_known = mark == kLookupMark || table.is_reloaded || (mark == kTypedLookupMark && !schema.empty());
  if (!is_known || !read_fields(in.raw(in.remaining()), &table)) return std::nullopt;
  table.schema = schema;
  return table;
}

std::string table_pin(std::string_view encoded) {
  return absl::StrCat("@", absl::Hex(hash64(encoded), absl::kZeroPad16));
}

bool is_table_pin(std::string_view word) {
  return word.size() == kPinBytes && word[0] == '@' && word.find_first_not_of("0123456789abcdef", 1) == word.npos;
}

OperatorDescriptor describe_lookup() {
  return {.verbs = {{.name = "lookup",
                     .type = VerbType::kLookup,
                     .example = {"lookup", "csv:rates.csv", "on", "currency"},
                     .traits = {},
                     .columns = ColumnRule::kNames,
                     .column_names = lookup_key_names,
                     .plan_rows = plan_lookup,
                     // The state of reload= is only a version of the table, so any update may follow it.
                     .added_results =
                         [](std::string_view, std::string_view) {
                           return StatusOr<std::vector<std::string>>(std::vector<std::string>());
                         }}},
          .help = {{"lookup TABLE on A", "adds the columns of a csv: or json: file, as a left join"}},
          .decoders = {reloading_lookup_decoder()}};
}
}  // namespace rs
