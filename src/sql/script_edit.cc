#include "sql/script_edit.h"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <ranges>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/pending_name.h"
#include "plan/query.h"
#include "rows/expr/caret.h"
#include "rows/expr/lexer.h"
#include "sql/compile.h"
#include "sql/script_rename.h"
#include "sql/syntax/ast.h"
#include "sql/written_table.h"

namespace rs::sql {
namespace {

using StatementKind = Statement::Kind;

// A statement keeps the values that these settings had where it was written, and a new one gets their defaults.
constexpr std::array<const char*, 2> kKeptSettings = {"state_ttl", "dialect"};
constexpr size_t kDialectSetting = 1;
using KeptValues = std::array<std::string, kKeptSettings.size()>;  // The SET statement of each.
KeptValues default_values() { return {"SET state_ttl = 'off';", "SET dialect = 'rainstorm';"}; }

struct ScriptItem {
  std::string text;  // With the comments before it, and its semicolon.
  StatementKind kind = StatementKind::kQuery;
  std::string name;            // Of what it defines, in lower case.
  std::set<std::string> uses;  // The tables and views.
  bool is_materialized = false, replaces = false, is_alert = false;
  std::string written_source = {};          // Of a table that clients write. Its rows stay as long as this does.
  std::optional<size_t> kept_setting = {};  // The place in kKeptSettings of the one that it sets.
  KeptValues settings = default_values();   // Those that apply to it, or after it.

  bool is_relation() const { return kind == StatementKind::kTable || kind == StatementKind::kView; }
  bool has_name_of(const ScriptItem& other) const {
    return !name.empty() && name == other.name && (kind == other.kind || (is_relation() && other.is_relation()));
  }
  std::string noun() const {
    if (kind == StatementKind::kView) return is_materialized ? "materialized view" : "view";
    if (kind == StatementKind::kCopy) return is_alert ? "alert" : "sink";
    return kind == StatementKind::kTable ? "table" : kind == StatementKind::kIndex ? "index" : "macro";
  }
};
using ScriptItems = std::vector<ScriptItem>;

ScriptItem item_of(const Statement& statement, std::string_view text) {
  ScriptItem item{std::string(absl::StripAsciiWhitespace({text.data(), text.size()})),
                  statement.kind,
                  statement.kind == StatementKind::kSet ? "" : statement.definition.name.text,
                  statement.tables,
                  statement.is_materialized,
                  statement.replaces,
                  statement.is_alert};
  if (split_statements(text).size() == 1)  // It has no semicolon, other than in a comment.
    item.text += absl::StrContains(item.text.substr(item.text.rfind('\n') + 1), "--") ? "\n;" : ";";
  if (const auto written = statement.is_written ? written_table(statement) : absl::NotFoundError(""); written.ok())
    item.written_source = table::source_text(written->definition);
  if (item.kind == StatementKind::kIndex) {
    item.uses = {absl::AsciiStrToLower(item.name)};
    for (const Name& column : statement.definition.columns) item.name += "_" + column.text;
    item.name = statement.text.text.empty() ? item.name + "_idx" : statement.text.text;
  }
  absl::AsciiStrToLower(&item.name);
  for (size_t i = 0; i < kKeptSettings.size() && item.kind == StatementKind::kSet; ++i)
    if (absl::EqualsIgnoreCase(statement.definition.name.text, kKeptSettings[i])) item.kept_setting = i;
  return item;
}

// The first `hidden_bytes` are not part of the places of errors.
StatusOr<ScriptItems> items_of(const std::string& text, size_t hidden_bytes = 0) {
  const StatusOr<Script> script = parse_script(text);
  if (const auto placed = rows::placed_error(script.status()))
    return QueryScript{text, "", static_cast<uint32_t>(hidden_bytes)}.error_at(placed->offset, script.status());
  RS_RETURN_IF_ERROR(script.status());
  ScriptItems items;
  for (const std::string_view part : split_statements(text)) {
    const auto end = static_cast<size_t>(part.data() + part.size() - text.data());
    if (items.size() < script->statements.size() && script->statements[items.size()].at < end)
      items.push_back(item_of(script->statements[items.size()], part));
  }
  KeptValues settings = default_values();
  for (ScriptItem& item : items) {
    if (item.kept_setting) settings[*item.kept_setting] = item.text;
    item.settings = settings;
  }
  return items;
}

std::string text_of(const ScriptItems& items) {
  std::string text;
  KeptValues settings = default_values();
  for (const ScriptItem& item : items) {
    const bool has_query =
        item.kind == StatementKind::kView || item.kind == StatementKind::kCopy || item.kind == StatementKind::kQuery;
    const bool has_dialect = item.kind == StatementKind::kTable || item.kind == StatementKind::kMacro;
    for (size_t i = 0; i < settings.size(); ++i) {
      const bool applies = has_query || (has_dialect && i == kDialectSetting);
      if (applies && item.settings[i] != settings[i]) text += item.settings[i] + "\n";
      if (applies || item.kept_setting == i) settings[i] = item.settings[i];
    }
    text += item.text + "\n";
  }
  return text;
}

// The words of one statement, from which those that only an edit has can be removed.
class StatementWords {
 public:
  explicit StatementWords(std::string_view text) : text_(text) {
    for (rows::Lexeme word = next(0); word.kind != rows::Lexeme::Kind::kEnd && word.keyword != ";";
         word = next(word.end))
      words_.push_back(word);
  }

  size_t size() const { return words_.size(); }
  const rows::Lexeme& front() const { return words_.front(); }
  const std::string& text() const { return text_; }

  // Removes the keywords if they begin at the word with this index.
  bool take(size_t at, std::initializer_list<std::string_view> keywords) {
    if (at > words_.size() || words_.size() - at < keywords.size()) return false;
    const auto first = words_.begin() + static_cast<std::ptrdiff_t>(at), last = first + std::ssize(keywords);
    if (!std::ranges::equal(first, last, keywords.begin(), keywords.end(), {}, &rows::Lexeme::keyword)) return false;
    text_.erase(first->begin, last[-1].end - first->begin);
    *this = StatementWords(text_);
    return true;
  }
  bool take_last(std::initializer_list<std::string_view> keywords) { return take(size() - keywords.size(), keywords); }

  std::string take_name() { return absl::AsciiStrToLower(take_spelled_name()); }
  std::string take_spelled_name() {
    const bool is_name = size() > 0 && front().kind == rows::Lexeme::Kind::kName && !front().path.empty();
    std::string name = is_name ? front().path.back().name : "";
    if (is_name) *this = StatementWords(text_.substr(front().end));
    return name;
  }

 private:
  rows::Lexeme next(size_t at) const { return rows::next_lexeme(text_, at, rows::Dialect::kSql); }

  std::string text_;
  std::vector<rows::Lexeme> words_;
};

// Calls `visit` for each word of a statement that is the name of a called function or macro.
template <class Visit>
void for_each_call(const std::string& text, const Visit& visit) {
  for (rows::Lexeme last, word;; last = word) {
    word = rows::next_lexeme(text, last.end, rows::Dialect::kSql);
    if (word.kind == rows::Lexeme::Kind::kEnd) return;
    if (word.keyword == "(" && last.path.size() == 1) visit(absl::AsciiStrToLower(last.path[0].name), last);
  }
}

// The definitions of `after` that the views need, and that are new, differ from those of `before`, or use such a one.
ScriptItems changed_definitions(const ScriptItems& before, const ScriptItems& after, std::set<std::string> views) {
  ScriptItems changed;
  const auto uses = [](const ScriptItem& user, const ScriptItem& used) {
    bool calls = false;
    if (used.kind == StatementKind::kMacro)
      for_each_call(user.text, [&](const std::string& name, const rows::Lexeme&) { calls |= name == used.name; });
    return calls || (used.is_relation() && user.uses.contains(used.name));
  };
  for (const ScriptItem& item : after) {
    const auto is_same = [&item](const ScriptItem& old) {
      return old.text == item.text && old.settings == item.settings;
    };
    if ((item.is_relation() || item.kind == StatementKind::kMacro) &&
        (std::ranges::none_of(before, is_same) || std::ranges::any_of(changed, std::bind_front(uses, std::cref(item)))))
      changed.push_back(item);
  }
  ScriptItems needed;
  for (const ScriptItem& item : changed | std::views::reverse)
    if ((item.is_relation() && views.contains(item.name)) ||
        std::ranges::any_of(needed, [&](const ScriptItem& user) { return uses(user, item); }))
      needed.insert(needed.begin(), item);
  return needed;
}

// Returns copies of those definitions under pending names. Only the copies of `views` are materialized.
StatusOr<ScriptItems> pending_copies(const ScriptItems& before, const ScriptItems& after,
                                     const std::set<std::string>& views) {
  const ScriptItems needed = changed_definitions(before, after, views);
  std::set<std::string> macros, materialized;
  std::string script = text_of(needed);
  for (const ScriptItem& item : needed) {
    if (item.kind == StatementKind::kMacro) macros.insert(item.name);
    if (item.is_relation() && views.contains(item.name)) materialized.insert(pending_name(item.name));
    if (!item.is_relation()) continue;
    RS_ASSIGN_OR_RETURN(renamed, with_new_name(script, {.relation = item.name, .new_name = pending_name(item.name)}));
    script = std::move(renamed);
  }
  std::string text;
  size_t copied = 0;
  for_each_call(script, [&](const std::string& name, const rows::Lexeme& word) {
    if (!macros.contains(name)) return;
    absl::StrAppend(&text, script.substr(copied, word.begin - copied), pending_name(name));
    copied = word.end;
  });
  RS_ASSIGN_OR_RETURN(copies, items_of(text + script.substr(copied)));
  std::erase_if(copies, [](const ScriptItem& item) { return item.kind == StatementKind::kSet; });
  for (ScriptItem& item : copies) {
    if (!item.is_materialized || materialized.contains(item.name)) continue;
    StatementWords words(item.text);
    words.take(1, {"materialized"}) || words.take(3, {"materialized"});
    item.text = words.text();
  }
  if (materialized.size() == views.size()) return std::move(copies);
  return make_error(ErrorId::kUpdateRefused, "a view that reads a history has no changed definition");
}

class ScriptEditor {
 public:
  explicit ScriptEditor(ScriptItems items) : before_(items), items_(std::move(items)) {}

  Status apply(std::string_view statement) {
    StatementWords words(statement);
    accepts_loss_ |= words.size() > 2 && words.take_last({"accept", "loss"});
    if (words.size() == 0) return Ok();
    if (words.size() > 3) RS_RETURN_IF_ERROR(take_history(&words));
    if (words.take(0, {"prepare", "views"})) return prepare(&words);
    if (words.take(0, {"commit", "prepared"})) return drop_pending(true);
    if (words.take(0, {"rollback", "prepared"})) return drop_pending(false);
    if (words.take(0, {"drop"})) return drop(&words);
    if (words.take(0, {"alter"})) return alter(&words);
    if (words.front().keyword == "create") return create(&words);
    if (words.front().keyword == "set") {
      RS_ASSIGN_OR_RETURN(items, items_of(words.text()));
      if (items.at(0).kept_setting == kDialectSetting) {
        settings_ = items[0].settings;
        return Ok();
      }
    }
    return make_error(ErrorId::kQuery, "only CREATE, ALTER, DROP and SET dialect can edit a script",
                      {{"next", "for other changes, update the job with the whole script"}});
  }

  // A pending copy has read the history already, and must not cause a replay.
  StatusOr<EditedScript> result() const {
    if (!replaced_table_.empty() && !accepts_loss_)
      return make_error(ErrorId::kWrittenRowsLost,
                        "other columns or another key would discard the rows of the table " + replaced_table_,
                        {{"next",
                          "create another table, and copy them with INSERT ... SELECT; or end the statement with "
                          "ACCEPT LOSS"}});
    const History history = history_ == History::kReplay ? History::kAsk : history_;
    if (prepared_.empty())
      return committed_.empty() ? EditedScript{text_of(items_), history_, accepts_loss_, former_names_}
                                : EditedScript{text_of(items_), history, accepts_loss_, committed_names()};
    if (!former_names_.empty()) return make_error(ErrorId::kUpdateRefused, "a renaming cannot be prepared");
    RS_ASSIGN_OR_RETURN(items, pending_copies(before_, items_, prepared_));
    items.insert_range(items.begin(), before_);
    return EditedScript{text_of(items), history};
  }

 private:
  Status prepare(StatementWords* words) {
    do prepared_.insert(words->take_name());
    while (words->take(0, {","}));
    return Ok();
  }

  Status drop_pending(bool commits) {
    std::erase_if(items_,
                  [](const auto& item) { return item.kind == StatementKind::kMacro && is_pending_name(item.name); });
    std::set<std::string> names;
    for (const ScriptItem& item : items_)
      if (item.is_relation() && is_pending_name(item.name)) names.insert(item.name);
    for (const ScriptItem& item : take_with_dependents(names))
      if (commits && item.is_materialized) committed_.insert(item.name);
    return Ok();
  }

  FormerNames committed_names() const {
    FormerNames names;
    for (const ScriptItem& item : items_)
      if (item.is_materialized && committed_.contains(pending_name(item.name)))
        names[item.name] = pending_name(item.name);
    return names;
  }

  Status take_history(StatementWords* words) {
    const History asked = words->take_last({"with", "no", "data"}) ? History::kFromNow
                          : words->take_last({"with", "data"})     ? History::kReplay
                                                                   : history_;
    if (history_ != History::kAsk && asked != history_)
      return make_error(ErrorId::kQuery, "WITH DATA and WITH NO DATA cannot be part of one change",
                        {{"next", "send the statements one by one"}});
    history_ = asked;
    return Ok();
  }

  static Status exists(const ScriptItem& item, const char* advice) {
    return make_error(ErrorId::kQuery, absl::StrCat("the ", item.noun(), " ", item.name, " already exists"),
                      {{"next", advice}, {kStateDetail, "42P07"}});
  }

  Status create(StatementWords* words) {
    constexpr size_t kMostWordsBeforeName = 5;
    bool may_exist = false;
    for (size_t at = 2; at <= kMostWordsBeforeName; ++at) may_exist |= words->take(at, {"if", "not", "exists"});
    const std::string before = text_of(items_) + settings_[kDialectSetting] + "\n";
    RS_ASSIGN_OR_RETURN(all, items_of(before + words->text(), before.size()));
    ScriptItem item = all.back();
    item.settings = settings_;
    const auto old =
        std::ranges::find_if(items_.rbegin(), items_.rend(), [&](const auto& each) { return each.has_name_of(item); });
    if (old == items_.rend()) {
      if (!item.written_source.empty() &&
          std::ranges::contains(before_, item.written_source, &ScriptItem::written_source))
        return make_error(ErrorId::kUpdateRefused,
                          "one change cannot drop the table " + item.name + " and create it again",
                          {{"next", "send DROP TABLE by itself first"}, {kStateDetail, "0A000"}});
      items_.push_back(item);
    } else if (item.replaces) {
      if (!old->written_source.empty() && old->written_source != item.written_source) replaced_table_ = item.name;
      replace(static_cast<size_t>(items_.rend() - old - 1), item);
    } else if (!may_exist) {
      return exists(*old, "choose another name, or write CREATE OR REPLACE");
    }
    return Ok();
  }

  // If it now uses later definitions, it moves behind them, together with all that depends on it.
  void replace(size_t place, const ScriptItem& item) {
    items_[place] = item;
    const auto is_used = [&item](const ScriptItem& later) {
      return later.kind == StatementKind::kMacro || (later.is_relation() && item.uses.contains(later.name));
    };
    const auto replaced = items_.begin() + static_cast<std::ptrdiff_t>(place);
    if (std::none_of(replaced + 1, items_.end(), is_used)) return;
    if (item.kind == StatementKind::kCopy) std::rotate(replaced, replaced + 1, items_.end());
    if (!item.is_relation()) return;
    const ScriptItems moved = take_with_dependents({item.name}, place);
    items_.insert(items_.end(), moved.begin(), moved.end());
  }

  ScriptItems take_with_dependents(std::set<std::string> names, size_t from = 0) {
    ScriptItems taken, kept;
    for (size_t place = 0; const ScriptItem& item : items_) {
      const bool depends =
          (item.is_relation() && names.contains(item.name)) ||
          std::ranges::any_of(item.uses, [&](const std::string& used) { return names.contains(used); });
      const bool is_taken = place++ >= from && depends;
      if (is_taken && item.is_relation()) names.insert(item.name);
      (is_taken ? taken : kept).push_back(item);
    }
    items_ = std::move(kept);
    return taken;
  }

  // Returns an item of the kind that the next words name, which is kQuery if they name none.
  static ScriptItem take_kind(StatementWords* words) {
    ScriptItem wanted{.kind = StatementKind::kView, .is_materialized = words->take(0, {"materialized", "view"})};
    wanted.is_alert = !wanted.is_materialized && words->take(0, {"alert"});
    if (wanted.is_alert || (!wanted.is_materialized && words->take(0, {"sink"})))
      wanted.kind = StatementKind::kCopy;
    else if (!wanted.is_materialized && !words->take(0, {"view"}))
      wanted.kind = words->take(0, {"table"})                                   ? StatementKind::kTable
                    : words->take(0, {"index"})                                 ? StatementKind::kIndex
                    : words->take(0, {"macro"}) || words->take(0, {"function"}) ? StatementKind::kMacro
                                                                                : StatementKind::kQuery;
    return wanted;
  }

  ScriptItems::iterator find(const ScriptItem& wanted) {
    return std::ranges::find_if(items_, [&](const ScriptItem& each) { return each.has_name_of(wanted); });
  }

  static Status missing(const ScriptItem& wanted) {
    return make_error(ErrorId::kNoView, absl::StrCat("the script has no ", wanted.noun(), " ", wanted.name),
                      {{"next", "check the name, or write IF EXISTS"}});
  }

  Status alter(StatementWords* words) {
    ScriptItem wanted = take_kind(words);
    const bool may_be_missing = words->take(0, {"if", "exists"});
    wanted.name = words->take_name();
    Renaming renaming{.relation = wanted.name, .new_name = ""};
    const bool renames = words->take(0, {"rename"}), is_column = renames && !words->take(0, {"to"});
    if (is_column) {
      words->take(0, {"column"});
      renaming.column = words->take_spelled_name();
    }
    if (renames && (!is_column || (!renaming.column.empty() && words->take(0, {"to"}))))
      renaming.new_name = words->take_spelled_name();
    if (renaming.new_name.empty() || wanted.name.empty() || words->size() > 0 ||
        !(wanted.is_relation() || (wanted.kind == StatementKind::kIndex && !is_column)))
      return make_error(
          ErrorId::kQuery, "this form of ALTER is not supported",
          {{"next", "write ALTER MATERIALIZED VIEW name RENAME [COLUMN old] TO new, or use CREATE OR REPLACE"},
           {kStateDetail, "0A000"}});
    const auto item = find(wanted);
    if (item == items_.end()) return may_be_missing ? Ok() : missing(wanted);
    return rename(renaming, &*item);
  }

  Status rename(const Renaming& renaming, ScriptItem* item) {
    ScriptItem renamed = *item;
    renamed.name = absl::AsciiStrToLower(renaming.new_name);
    if (const auto other = find(renamed); renaming.column.empty() && other != items_.end() && &*other != item)
      return exists(*other, "choose another name, or drop that first");
    if (!item->written_source.empty())
      return make_error(
          ErrorId::kUpdateRefused, "a table without a source and its columns cannot be renamed",
          {{"next", "create another table, and copy the rows with INSERT ... SELECT"}, {kStateDetail, "0A000"}});
    if (!renaming.column.empty() && item->kind == StatementKind::kTable)
      return make_error(ErrorId::kUpdateRefused,
                        "the columns of the table " + item->name + " have the names of its source",
                        {{"next", "give the column another name in a view"}});
    if (item->kind == StatementKind::kIndex) {
      renamed.text = with_index_name(item->text, renaming.new_name);
      *item = std::move(renamed);
      return Ok();
    }
    RS_ASSIGN_OR_RETURN(script, with_new_name(text_of(items_), renaming));
    RS_ASSIGN_OR_RETURN(items, items_of(script));
    items_ = std::move(items);
    note_former_name(renaming.relation, renaming.column.empty() ? renamed.name : renaming.relation);
    return Ok();
  }

  void note_former_name(const std::string& from, const std::string& to) {
    const bool has_left = std::ranges::count(former_names_ | std::views::values, from) > 0;
    auto known = former_names_.extract(from);
    former_names_[to] = known ? known.mapped() : has_left ? "" : from;
  }

  Status drop(StatementWords* words) {
    ScriptItem wanted = take_kind(words);
    const bool may_be_missing = words->take(0, {"if", "exists"}), cascades = words->take_last({"cascade"});
    words->take_last({"restrict"});
    std::set<std::string> names;
    do names.insert(words->take_name());
    while (words->take(0, {","}));
    if (wanted.kind == StatementKind::kQuery || names.contains("") || words->size() > 0)
      return make_error(ErrorId::kQuery, "this form of DROP is not supported",
                        {{"next",
                          "write DROP MATERIALIZED VIEW name [CASCADE], or the same for a TABLE, VIEW, INDEX, MACRO, "
                          "SINK or ALERT"}});
    for (const std::string& name : names) {
      wanted.name = name;
      if (!may_be_missing && find(wanted) == items_.end()) return missing(wanted);
      if (const auto found = find(wanted);
          found != items_.end() && !found->written_source.empty() && wanted.kind != StatementKind::kTable)
        return make_error(ErrorId::kQuery, name + " is not a view, but a table that clients write",
                          {{"next", "to discard its rows, write DROP TABLE " + name}, {kStateDetail, "42809"}});
      if (!wanted.is_relation())
        std::erase_if(items_, [&](const ScriptItem& each) { return each.has_name_of(wanted); });
    }
    return wanted.is_relation() ? drop_relations(names, cascades) : Ok();
  }

  // Clients see a materialized view as a table, so the kind that DROP names is not checked.
  Status drop_relations(const std::set<std::string>& names, bool cascades) {
    for (const ScriptItem& item : take_with_dependents(names)) {
      if (item.is_relation()) former_names_.erase(item.name);
      if (cascades || item.kind == StatementKind::kIndex || (item.is_relation() && names.contains(item.name))) continue;
      const auto used = std::ranges::find_first_of(item.uses, names);
      return make_error(
          ErrorId::kUpdateRefused,
          absl::StrCat(*used, " cannot be dropped, because ",
                       !item.name.empty() ? "the " + item.noun() + " " + item.name : "a sink", " uses it"),
          {{"next", "add CASCADE to drop that too"}, {kStateDetail, "2BP01"}});
    }
    return Ok();
  }

  const ScriptItems before_;
  ScriptItems items_;
  std::set<std::string> prepared_;          // The views that only get pending copies.
  std::set<std::string> committed_;         // The pending views whose rows pass to those of the script.
  KeptValues settings_ = default_values();  // Of the new statements.
  History history_ = History::kAsk;
  bool accepts_loss_ = false;
  std::string replaced_table_;  // One whose written rows the statements discard without DROP.
  FormerNames former_names_;
};

}  // namespace

ScriptParts parts_of_script(const std::string& script) {
  ScriptParts parts;
  for (const ScriptItem& item : items_of(script).value_or(ScriptItems())) {
    if (item.kind == StatementKind::kMacro) parts.macros += item.text + "\n";
    if (item.kind == StatementKind::kSet && !item.kept_setting) parts.settings += item.text + "\n";
    if (!item.is_relation()) continue;
    rows::Lexeme word;
    do word = rows::next_lexeme(item.text, word.end, rows::Dialect::kSql);
    while (word.kind != rows::Lexeme::Kind::kEnd && word.keyword != "as");
    const bool is_table = item.kind == StatementKind::kTable;
    parts.relations[item.name] = {item.is_materialized, is_table,
                                  is_table ? "" : std::string(absl::StripAsciiWhitespace(item.text.substr(word.end)))};
  }
  return parts;
}

StatusOr<EditedScript> edit_script(std::string_view script, std::string_view statements) {
  constexpr size_t kMostStatements = 1000;
  const std::vector<std::string_view> parts = split_statements(statements.substr(0, kMaxScriptBytes));
  if (statements.size() > kMaxScriptBytes || parts.size() > kMostStatements + 1)
    return make_error(
        ErrorId::kQuery,
        absl::StrCat("one change can have ", kMostStatements, " statements and ", kMaxScriptBytes, " bytes"),
        {{"next", "divide it"}});
  RS_ASSIGN_OR_RETURN(items, items_of(std::string(script.substr(script.starts_with("\xef\xbb\xbf") ? 3 : 0))));
  ScriptEditor editor(std::move(items));
  for (const std::string_view statement : parts) RS_RETURN_IF_ERROR(editor.apply(statement));
  return editor.result();
}

}  // namespace rs::sql
