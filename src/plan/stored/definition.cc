#include "plan/stored/definition.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"
#include "base/rules.h"
#include "engine/graph.h"
#include "plan/stored/definition.pb.h"
#include "plan/stored/message_copier.h"
#include "plan/syntax/compiled_stage.h"
#include "rows/expr/printer.h"

namespace rs {
static_assert(static_cast<int>(DataType::Kind::kUnion) == 32, "the numbers of the kinds are stored");

static_assert(static_cast<int>(rows::Syntax::Kind::kCoalesce) == 7, "the numbers of the kinds are stored");

// A tree is stored as a list, because Protobuf limits the nesting of messages.
struct StoredNode {
  rows::Syntax node = {};  // Without its arguments and its path.
  std::vector<std::string> path = {};
  uint32_t arguments = 0;
};
struct StoredOrigin {
  uint32_t script = 0;
  StageOrigin origin = {};
};
struct StoredQuery {
  std::vector<QueryScript> scripts;
  std::vector<StoredOrigin> origins;
  std::vector<DataType> sampled_types;
  std::string listed_text;
  QueryStart start;
  std::vector<DataType> tables;
  uint32_t parallelism = 0;
};

template <class Copier>
void copy_fields(Copier& copier, std::pair<std::string, std::string>& word, stored::Word& message) {
  RS_COPY_VALUE(word.first, name);
  RS_COPY_VALUE(word.second, value);
}

template <class Copier, class List>
void copy_words(Copier& copier, std::map<std::string, std::string>* words, List* list) {
  std::vector<std::pair<std::string, std::string>> pairs(words->begin(), words->end());
  copier.messages(pairs, *list);
  *words = {pairs.begin(), pairs.end()};
}

template <class Copier, class End, class Message>
void copy_end(Copier& copier, End& end, Message& message) {
  RS_COPY_VALUE(end.scheme, scheme);
  copy_words(copier, &end.settings, message.mutable_settings());
  copy_words(copier, &end.options, message.mutable_options());
  std::string codec(end.codec != nullptr ? end.codec->name : "");
  RS_COPY_VALUE(codec, codec);
  end.codec = codec.empty() ? nullptr : find_codec(codec);
  copier.has_unknown_fields |= !codec.empty() && end.codec == nullptr;
}

template <class Copier>
void copy_fields(Copier& copier, PathPattern& path, stored::Pattern& message) {
  RS_COPY_VALUE(path.text, text);
  RS_COPY_VALUE(path.glob, glob);
}

template <class Copier>
void copy_fields(Copier& copier, SourceSpec& source, stored::DefinedSource& message) {
  copy_end(copier, source, message);
  copier.has_unknown_fields |= find_source(source.scheme) == nullptr;
  RS_COPY_MESSAGES(source.paths, paths);
  RS_COPY_VALUE(choice(source.format, TableFormat::kJson), format);
  TableWords table = source.table ? words_of(*source.table) : TableWords();
  copy_words(copier, &table, message.mutable_table());
  bool is_table_empty = source.table && table.empty();
  RS_COPY_VALUE(is_table_empty, is_table_empty);
  if (Copier::saves || (table.empty() && !is_table_empty) || source.format == TableFormat::kNone) return;
  StatusOr<SourceTable> read = table_of(source.format, table);
  copier.is_valid &= read.ok();
  if (read.ok()) source.table = *std::move(read);
}

template <class Copier>
void copy_fields(Copier& copier, SinkSpec& sink, stored::DefinedSink& message) {
  copy_end(copier, sink, message);
  copier.has_unknown_fields |= find_sink(sink.scheme) == nullptr;
  RS_COPY_VALUE(sink.path, path);
  RS_COPY_VALUE(sink.partitions, partitions);
  RS_COPY_VALUE(sink.csv, csv);
  RS_COPY_VALUE(sink.json, json);
  copier.is_valid &= sink.is_stdout() == sink.path.empty();
}

template <class Copier, class Message>
void copy_sink(Copier& copier, SinkSpec* sink, Message& message) {
  std::optional<SinkSpec> copy = *sink;
  RS_COPY_OPTIONAL(copy, sink);
  *sink = copy.value();
}

template <class Copier>
void copy_fields(Copier& copier, StageSpec& stage, stored::DefinedStage& message) {
  RS_COPY_VALUE(choice(stage.kind, StageSpec::Kind::kProgram), kind);
  RS_COPY_VALUES(stage.argv, argv);
  RS_COPY_VALUE(stage.stands_in, stands_in);
  RS_COPY_VALUE(stage.parallel, parallel);
  RS_COPY_VALUE(stage.parallel_most, parallel_most);
  RS_COPY_VALUE(stage.text, text);
  RS_COPY_VALUE(stage.framed, framed);
  RS_COPY_VALUE(stage.rows, rows);
  RS_COPY_VALUE(stage.arguments, arguments);
  RS_COPY_VALUE(stage.as_typed, as_typed);
  RS_COPY_VALUES(stage.program_argv, program_argv);
  RS_COPY_VALUE(stage.builtin, builtin);
  RS_COPY_VALUE(stage.time.column, time_column);
  RS_COPY_VALUE(stage.time.delay, time_delay);
  RS_COPY_VALUE(stage.time.idle, time_idle);
  RS_COPY_VALUE(stage.input, input);
  RS_COPY_VALUE(stage.branch, branch);
  RS_COPY_VALUE(choice(stage.link, StageSpec::Link::kTee), link);
  RS_COPY_VALUE(stage.other_input, other_input);
  RS_COPY_VALUE(stage.other_branch, other_branch);
  RS_COPY_VALUE(stage.second.begin, second_begin);
  RS_COPY_VALUE(stage.second.end, second_end);
  RS_COPY_VALUE(stage.reads, reads);
}

template <class Copier>
void copy_fields(Copier& copier, PipelineId& host, stored::Host& message) {
  RS_COPY_VALUE(host.input, input);
  RS_COPY_VALUE(host.branch, branch);
}

template <class Copier>
void copy_fields(Copier& copier, Branch& branch, stored::DefinedBranch& message) {
  RS_COPY_VALUE(choice(branch.kind, Branch::Kind::kReader), kind);
  RS_COPY_VALUE(branch.input, input);
  copy_sink(copier, &branch.sink, message);
  RS_COPY_VALUE(branch.name, name);
  RS_COPY_OPTIONAL(branch.host, host);
}

// Here the first source is the first of `joined`.
template <class Copier>
void copy_fields(Copier& copier, JobSpec& job, stored::Definition& message) {
  RS_COPY_MESSAGES(job.joined, sources);
  RS_COPY_MESSAGES(job.stages, stages);
  RS_COPY_MESSAGES(job.branches, branches);
  copy_sink(copier, &job.sink, message);
}

template <class Copier>
void copy_fields(Copier& copier, QueryScript& script, stored::Script& message) {
  RS_COPY_VALUE(script.text, text);
  RS_COPY_VALUE(script.path, path);
  RS_COPY_VALUE(script.hidden_bytes, hidden_bytes);
  copier.is_valid &= script.hidden_bytes <= script.text.size();
}

namespace {
void flatten_tree(const rows::Syntax& tree, std::vector<StoredNode>* nodes) {
  for (const rows::Syntax& argument : tree.arguments) flatten_tree(argument, nodes);
  StoredNode& stored = nodes->emplace_back(StoredNode{.arguments = static_cast<uint32_t>(tree.arguments.size())});
  stored.node = {.kind = tree.kind, .type = tree.type, .quoted = tree.quoted, .distinct = tree.distinct};
  if (tree.path.empty()) stored.node.text = tree.text;
  for (const JsonStep& step : tree.path) stored.path.push_back(step.name);
}

// Returns false unless the nodes form one valid tree for each item.
bool rebuild_trees(std::vector<StoredNode> nodes, std::vector<rows::ListItem>* items) {
  std::vector<rows::Syntax> trees;
  for (auto& [node, path, arguments] : nodes) {
    if (arguments > trees.size() || path.empty() == (node.kind == rows::Syntax::Kind::kColumn)) return false;
    if (!path.empty()) node = rows::column_syntax(path, node.quoted);
    const auto first = trees.end() - arguments;
    node.arguments.assign(std::make_move_iterator(first), std::make_move_iterator(trees.end()));
    trees.erase(first, trees.end());
    for (const rows::Syntax& argument : node.arguments) node.height = std::max(node.height, argument.height + 1);
    if (node.height > rows::kMaxExpressionDepth || !rows::is_valid_node(node)) return false;
    trees.push_back(std::move(node));
  }
  if (trees.size() != items->size()) return false;
  for (size_t i = 0; i < trees.size(); ++i) (*items)[i].value = std::move(trees[i]);
  return true;
}

}  // namespace

template <class Copier>
void copy_fields(Copier& copier, StoredNode& each, stored::SyntaxNode& message) {
  RS_COPY_VALUE(choice(each.node.kind, rows::Syntax::Kind::kCoalesce), kind);
  RS_COPY_VALUE(each.node.text, text);
  RS_COPY_VALUES(each.path, path);
  RS_COPY_VALUE(each.arguments, arguments);
  RS_COPY_VALUE(choice(each.node.type, rows::Type::kText), type);
  RS_COPY_VALUE(each.node.quoted, quoted);
  RS_COPY_VALUE(each.node.distinct, distinct);
}

template <class Copier>
void copy_fields(Copier& copier, rows::ListItem& item, stored::ListItem& message) {
  std::string name = item.name.value_or("");
  bool is_named = item.name.has_value();
  RS_COPY_VALUE(name, name);
  RS_COPY_VALUE(is_named, is_named);
  RS_COPY_VALUE(item.descending, direction);
  if (is_named) item.name = std::move(name);
}

template <class Copier>
void copy_fields(Copier& copier, TimeOptions& options, stored::StageOperands& message) {
  RS_COPY_VALUE(options.delay_micros, delay_micros);
  RS_COPY_VALUE(options.idle_micros, idle_micros);
}

// For loading, `operands` must already be of the kind that the verb takes.
template <class Copier>
void copy_fields(Copier& copier, Operands& operands, stored::StageOperands& message) {
  if (auto* const limit = std::get_if<LimitArguments>(&operands)) {
    RS_COPY_VALUE(limit->limit, limit);
    RS_COPY_VALUE(limit->offset, offset);
  } else if (auto* const top = std::get_if<TopArguments>(&operands)) {
    RS_COPY_VALUE(top->limit, limit);
    RS_COPY_VALUE(top->has_ties, has_ties);
  } else if (auto* const over = std::get_if<OverArguments>(&operands)) {
    copy_fields(copier, over->options, message);
    RS_COPY_VALUE(over->takes_any_order, takes_any_order);
  } else if (auto* const window = std::get_if<WindowArguments>(&operands)) {
    copy_fields(copier, window->time_options, message);
    RS_COPY_VALUE(window->is_session, is_session);
    RS_COPY_VALUE(window->is_cumulative, is_cumulative);
    RS_COPY_VALUE(window->size.text, size);
    RS_COPY_VALUE(window->step.text, step);
    std::map<std::string, std::string> options;
    for (const auto& [name, value] : window->options) options[name] = value.text;
    copy_words(copier, &options, message.mutable_options());
    for (const auto& [name, value] : options) window->options[name].text = value;
  } else if (auto* const join = std::get_if<JoinArguments>(&operands)) {
    copy_fields(copier, join->options, message);
    RS_COPY_VALUE(choice(join->type, JoinType::kAnti), join_type);
    RS_COPY_VALUE(choice(join->as_of, AsOf::kNow), as_of);
    RS_COPY_VALUE(join->stores_right, stores_right);
    RS_COPY_VALUE(join->within_micros, within_micros);
    RS_COPY_VALUE(join->expiry_micros, expiry_micros);
    RS_COPY_VALUE(join->takes_any_order, takes_any_order);
    RS_COPY_VALUE(join->deletes, deletes);
  }
  std::vector<rows::ListItem> items = items_of(operands);
  std::vector<StoredNode> nodes;
  for (const rows::ListItem& item : items) flatten_tree(item.value, &nodes);
  RS_COPY_MESSAGES(items, items);
  RS_COPY_MESSAGES(nodes, nodes);
  if (!Copier::saves)
    copier.is_valid &= rebuild_trees(std::move(nodes), &items) && set_items(std::move(items), &operands);
}

template <class Copier>
void copy_fields(Copier& copier, StoredOrigin& each, stored::Origin& message) {
  RS_COPY_VALUE(each.script, script);
  RS_COPY_VALUE(each.origin.offset, offset);
  RS_COPY_VALUE(each.origin.text, text);
  copy_words(copier, &each.origin.labels, message.mutable_labels());
  copy_words(copier, &each.origin.results, message.mutable_results());
}

template <class Copier>
void copy_fields(Copier& copier, DataType& type, stored::Type& message) {
  using enum DataType::Kind;
  RS_COPY_VALUE(choice(type.kind, kUnion), kind);
  RS_COPY_VALUE(type.name, name);
  RS_COPY_VALUE(type.precision, precision);
  RS_COPY_VALUE(type.scale, scale);
  RS_COPY_MESSAGES(type.children, children);
  RS_COPY_VALUE(type.is_inferred, is_inferred);
  RS_COPY_VALUE(choice(type.collation, DataType::Collation::kAmbiguousDates), collation);
  RS_COPY_VALUE(choice(type.spelling, DataType::Spelling::kVarious), spelling);
  copier.is_valid &=
      (type.kind != kList || type.children.size() == 1) && (type.kind != kMap || type.children.size() == 2);
}

template <class Copier>
void copy_fields(Copier& copier, StoredQuery& query, stored::Query& message) {
  RS_COPY_MESSAGES(query.scripts, scripts);
  RS_COPY_MESSAGES(query.origins, origins);
  RS_COPY_MESSAGES(query.sampled_types, sampled_types);
  RS_COPY_VALUE(query.listed_text, listed_text);
  RS_COPY_VALUE(query.start.micros, start_micros);
  RS_COPY_VALUE(query.start.seed, seed);
  RS_COPY_MESSAGES(query.tables, tables);
  RS_COPY_VALUE(query.parallelism, parallelism);
  copier.is_valid &= query.parallelism <= kMaxParallel;
}

namespace {
template <bool kSaves>
struct DefinitionCopier : MessageCopier<DefinitionCopier<kSaves>, kSaves> {
  using MessageCopier<DefinitionCopier, kSaves>::to_plain, MessageCopier<DefinitionCopier, kSaves>::from_plain;
  // A number that may be absent is stored plus one.
  template <class Number>
  static uint64_t to_plain(const std::optional<Number>& number) {
    return number ? static_cast<uint64_t>(*number) + 1 : 0;
  }
  template <class Number>
  void from_plain(const uint64_t& plain, std::optional<Number>& number) {
    if (plain > 0) number = static_cast<Number>(plain - 1);
    if constexpr (std::is_signed_v<Number>) this->is_valid &= number.value_or(0) >= 0;
  }
};

Status damaged_definition() { return make_error(ErrorId::kStateDamaged, "could not decode the definition of the job"); }

template <class Value, class Message>
Status load_definition_part(Message* message, Value* value) {
  DefinitionCopier<false> loader;
  loader.message(*value, *message);
  if (loader.has_unknown_fields)
    return make_error(ErrorId::kJournalFormat, "the job was defined by a newer version",
                      {{"next", "run that version, on all nodes of a cluster"}});
  return loader.is_valid ? Ok() : damaged_definition();
}

bool has_all_pipelines(const JobSpec& job) {
  const auto exists = [&job](uint32_t input, uint32_t branch) {
    return input < job.inputs() && branch <= job.branches.size();
  };
  const auto is_whole_stage = [&](const StageSpec& stage) {
    const bool links_later_pipeline =
        stage.link == StageSpec::Link::kNone ||
        (job.other_pipeline(stage) != job.pipeline_of(stage) && (!stage.is_tee() || stage.other_branch > 0));
    return !stage.argv.empty() && !stage.argv[0].empty() && exists(stage.input, stage.branch) &&
           exists(stage.other_input, stage.other_branch) && links_later_pipeline &&
           stage.second.begin <= stage.second.end && stage.second.end <= stage.arguments.size();
  };
  const auto is_whole_branch = [&](const Branch& branch) {
    return exists(branch.input, 0) && (!branch.host || exists(branch.host->input, branch.host->branch));
  };
  return std::ranges::all_of(job.stages, is_whole_stage) && std::ranges::all_of(job.branches, is_whole_branch);
}
}  // namespace

std::shared_ptr<JobSpec> definition_of(const JobSpec& typed, const JobSpec& planned) {
  if (!planned.rules().stores_definition) return nullptr;
  RS_CHECK(typed.inputs() == planned.inputs() && typed.branches.size() == planned.branches.size(),
           "both are versions of one job");
  auto job = std::make_shared<JobSpec>(JobSpec{.source = typed.source,
                                               .stages = planned.stages,
                                               .sink = typed.sink,
                                               .joined = typed.joined,
                                               .branches = typed.branches,
                                               .query = planned.query});
  for (size_t input = 0; input < job->inputs(); ++input) job->source_of(input).table.reset();
  for (StageSpec& stage : job->stages) stage.table.reset();
  return job;
}

std::string encode_definition(JobSpec job) {
  stored::Definition message;
  message.set_query(encode_query(query_facts_of(job)));
  for (StageSpec& stage : job.stages) {
    if (!stage.operands || !job.query) continue;  // The words of the others are printed again when they are read.
    stage.argv.resize(1);
    stage.arguments.clear();
    stage.second = {};
  }
  job.joined.insert(job.joined.begin(), job.source);
  DefinitionCopier<true>().message(job, message);
  return message.SerializeAsString();
}

StatusOr<JobSpec> decode_definition(std::string_view bytes) {
  stored::Definition message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return damaged_definition();
  const std::string query = message.query();
  message.clear_query();
  JobSpec job;
  RS_RETURN_IF_ERROR(load_definition_part(&message, &job));
  if (job.joined.empty() || job.joined.size() > kMaxInputs) return damaged_definition();
  job.source = std::move(job.joined[0]);
  job.joined.erase(job.joined.begin());
  if (!has_all_pipelines(job)) return damaged_definition();
  RS_RETURN_IF_ERROR(decode_query(query, &job));
  return job;
}

std::string encode_query(const QueryFacts& facts) {
  if (facts.query == nullptr) return "";
  StoredQuery query;
  std::map<const QueryScript*, uint32_t> numbers;
  for (const std::shared_ptr<const StageOrigin>& origin : facts.origins) {
    StoredOrigin& stored = query.origins.emplace_back();
    if (origin == nullptr) continue;
    const auto [number, is_new] = numbers.emplace(origin->script.get(), static_cast<uint32_t>(numbers.size() + 1));
    if (is_new) query.scripts.push_back(*origin->script);
    stored = {number->second, *origin};
  }
  for (const auto& [source, columns] : facts.query->sampled_types) query.sampled_types.push_back(columns.named(source));
  query.listed_text = facts.query->listed_text;
  query.start = facts.query->start;
  query.tables = facts.query->tables;
  query.parallelism = facts.query->parallelism;
  stored::Query message;
  DefinitionCopier<true>().message(query, message);
  for (size_t i = 0; i < facts.operands.size(); ++i) {
    if (facts.operands[i] == nullptr) continue;
    Operands operands = *facts.operands[i];
    DefinitionCopier<true>().message(operands, *message.mutable_origins(static_cast<int>(i))->mutable_operands());
  }
  return message.SerializeAsString();
}

Status decode_query(std::string_view bytes, JobSpec* job) {
  if (bytes.empty()) return Ok();
  stored::Query message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return damaged_definition();
  if (message.origins_size() != std::ssize(job->stages)) return damaged_definition();
  QueryFacts facts;
  for (stored::Origin& origin : *message.mutable_origins()) {
    std::optional<Operands> operands =
        origin.has_operands() ? operands_for(job->stages[facts.operands.size()]) : std::nullopt;
    if (origin.has_operands() && !operands) return damaged_definition();
    if (operands) RS_RETURN_IF_ERROR(load_definition_part(origin.mutable_operands(), &*operands));
    facts.operands.push_back(operands ? std::make_shared<const Operands>(*std::move(operands)) : nullptr);
    origin.clear_operands();
  }
  StoredQuery query;
  RS_RETURN_IF_ERROR(load_definition_part(&message, &query));
  std::vector<std::shared_ptr<const QueryScript>> scripts;
  for (QueryScript& script : query.scripts) scripts.push_back(std::make_shared<const QueryScript>(std::move(script)));
  JobQuery types{.listed_text = query.listed_text,
                 .start = query.start,
                 .tables = std::move(query.tables),
                 .parallelism = query.parallelism};
  for (const DataType& columns : query.sampled_types) types.sampled_types[columns.name] = columns.named("");
  facts.query = std::make_shared<const JobQuery>(std::move(types));
  for (auto& [script, origin] : query.origins) {
    if (script > scripts.size() || (script > 0 && origin.offset > scripts[script - 1]->text.size()))
      return damaged_definition();
    if (script > 0) origin.script = scripts[script - 1];
    facts.origins.push_back(script > 0 ? std::make_shared<const StageOrigin>(std::move(origin)) : nullptr);
  }
  add_query_facts(facts, job);
  return Ok();
}
}  // namespace rs
