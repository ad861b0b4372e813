#include "operators/project/by/by.h"

#include <deque>

#include "base/check.h"
#include "base/rules.h"
#include "engine/selection.h"
#include "format/text/field.h"
#include "operators/descriptor.h"
#include "operators/option_fields.h"
#include "operators/parse_words.h"
#include "operators/planning/parse_verb.h"
#include "operators/table_columns.h"

namespace rs {
namespace {
struct By {
  static constexpr StoredForm kForm = {.name = "by", .tag = 2};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kSets};
  FieldSpec key;
};
template <class Fields>
void fields_of(By& by, Fields& f) {
  f(by.key);
}

class ByOperator final : public Operator {
 public:
  explicit ByOperator(const By& by) : key_(by.key) {
    RS_CHECK(by.key.kind != FieldSpec::Kind::kWords, "`words` makes lines, `by` keys");
  }

  Status process(const Batch& in, Emitter& out) override {
    keys_.clear();
    copies_.resize(1);
    copies_[0].clear();
    Status status;
    const bool all = selection_.keep(in, [&](std::string_view line) {
      std::string_view key;
      if (!status.ok() || key_.skips(line)) return false;
      if (!key_.read(line, &key)) return status = out.refuse(line, key_.broken(line)), false;
      keys_.push_back(lies_in(key, line) ? key : kept(key));
      return true;
    });
    RS_RETURN_IF_ERROR(status);
    if (keys_.empty()) return Ok();
    return out.emit({in.text, all ? in.runs : selection_.runs, true, keys_});
  }

 private:
  std::string_view kept(std::string_view key) {
    constexpr size_t kBlockBytes = size_t{64} << 10;
    if (!copies_.back().empty() && copies_.back().capacity() - copies_.back().size() < key.size())
      copies_.emplace_back();
    std::string& block = copies_.back();
    if (block.empty()) block.reserve(kBlockBytes);
    const size_t at = block.size();
    return std::string_view(block.append(key)).substr(at);
  }

  FieldReader key_;
  Selection selection_;
  std::deque<std::string> copies_;  // Keys that don't stand in their lines, in blocks that never move.
  std::vector<std::string_view> keys_;
};

class ByVerb final : public VerbOf<By> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<ByOperator>(options()); }
  std::optional<FieldSpec> key() const override { return options().key; }
};

StatusOr<ParsedVerb> parse_by(const VerbCall& call) {
  // A path may contain a comma, so a list of paths would pass for one.
  if (call.argv.size() != 2 || call.argv[1].find(",json:") != std::string::npos)
    return wrong_use("by", "expected one field", "by 3, by csv:4, by json:.user");
  RS_ASSIGN_OR_RETURN(key, parse_field("by", call.argv[1]));
  key.former_rules = !call.rules->cleans_text;
  return by_verb(key);
}

StatusOr<VerbPtr> parse_by_columns(const VerbCall& call, TableColumns* table) {
  RS_ASSIGN_OR_RETURN(columns, table->find_all(call.argv));
  FieldSpec key = table->key_of(columns);
  key.former_rules = !call.rules->cleans_text;
  table->keys = columns;
  table->key_lost_at.clear();
  return by_verb(key);
}

Status plan_by(const ColumnArguments& list, const StageContext& stage, RowBuilder* rows) {
  RS_ASSIGN_OR_RETURN(keys, plan_column_list(list, stage.text, true, rows));
  rows->set_keys(std::move(keys));
  return Ok();
}
}  // namespace

VerbPtr by_verb(const FieldSpec& key) { return make_verb<ByVerb>({key}); }

OperatorDescriptor describe_by() {
  return {.verbs = {{.name = "by",
                     .type = VerbType::kKey,
                     .example = {"by", "2"},
                     .traits = By::kTraits,
                     .parse = parse_by,
                     .columns = ColumnRule::kNames,
                     .parse_columns = parse_by_columns,
                     .plan_rows = parse_then_plan<parse_column_list, plan_by>,
                     .reads_text = true,
                     .is_new_spelling = is_expression_list}},
          .help = {{"by F,...", "sets the key: 3 is awk's $3; csv:4, tsv:2, json:.user.id;\na column, or NAME=EXPR"}},
          .decoders = {decoder_of<ByVerb>()}};
}
}  // namespace rs
