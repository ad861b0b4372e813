#include "connectors/postgres/cutover/sequences.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/statements.h"

namespace rs::postgres {
namespace {
constexpr int64_t kScanPatienceNs = 600 * kSecond;  // A column without an index is scanned for its highest value.

// It has a row for each column that a sequence numbers as its identity or by its default, or else one.
constexpr const char* kListSequences = R"(WITH uses (sequence, relation, number) AS (
    SELECT objid, refobjid, refobjsubid FROM pg_depend
    WHERE classid = 'pg_class'::regclass AND refclassid = 'pg_class'::regclass AND deptype = 'i'
    UNION SELECT refobjid, adrelid, adnum FROM pg_attrdef f JOIN pg_depend d
    ON classid = 'pg_attrdef'::regclass AND objid = f.oid AND refclassid = 'pg_class'::regclass)
  SELECT nspname, relname, seqincrement < 0, seqcycle, seqmin, seqmax, has_sequence_privilege(s.oid, 'SELECT'),
    has_sequence_privilege(s.oid, 'UPDATE'), coalesce(attrelid, 0), attname, quote_ident(current_user)
  FROM pg_sequence JOIN pg_class s ON s.oid = seqrelid JOIN pg_namespace n ON n.oid = relnamespace
  LEFT JOIN uses ON sequence = s.oid LEFT JOIN pg_attribute ON attrelid = relation AND attnum = number
  WHERE relpersistence <> 't' ORDER BY 1, 2)";

struct SequenceUse {
  TableName name;
  bool descends = false, cycles = false;
  int64_t least = 0, most = 0;
  bool may_read = false, may_set = false;
  uint32_t table = 0;  // It is zero if the sequence numbers no column.
  std::string column = {}, user = {};
};
using SequenceUses = std::vector<SequenceUse>;

struct SequenceValue {
  int64_t value = 0;
  bool is_used = true;
};

StatusOr<SequenceUses> list_sequences(SqlSession* sql) {
  RS_ASSIGN_OR_RETURN(rows, sql->query(kListSequences, {}, 11));
  SequenceUses uses;
  for (const std::vector<std::string>& row : rows) {
    SequenceUse use{.name = {row[0], row[1]},
                    .descends = row[2] == "t",
                    .cycles = row[3] == "t",
                    .may_read = row[6] == "t",
                    .may_set = row[7] == "t",
                    .column = row[9],
                    .user = row[10]};
    if (!absl::SimpleAtoi(row[4], &use.least) || !absl::SimpleAtoi(row[5], &use.most) ||
        !absl::SimpleAtoi(row[8], &use.table))
      return sql->unexpected_response();
    if (is_valid_name(use.name.schema) && is_valid_name(use.name.name)) uses.push_back(std::move(use));
  }
  return uses;
}

const SequenceUse* sequence_of(const SequenceUses& uses, uint32_t table, const std::string& column) {
  const auto found =
      std::ranges::find_if(uses, [&](const SequenceUse& use) { return use.table == table && use.column == column; });
  return found == uses.end() ? nullptr : &*found;
}

StatusOr<SequenceValue> read_sequence(SqlSession* sql, const SequenceUse& sequence, bool is_to_be_set) {
  if (!sequence.may_read || (is_to_be_set && !sequence.may_set))
    return make_error(ErrorId::kServerDenied,
                      absl::StrCat("this user may not ", is_to_be_set ? "set" : "read", " the sequence ",
                                   sequence.name.text(), is_to_be_set ? " of the copy" : " of the source"),
                      {{"next", absl::StrCat("let its owner run GRANT SELECT", is_to_be_set ? ", UPDATE" : "",
                                             " ON SEQUENCE ", quote_table(sequence.name), " TO ", sequence.user)}});
  RS_ASSIGN_OR_RETURN(rows, sql->query("SELECT last_value, is_called FROM " + quote_table(sequence.name), {}, 2));
  SequenceValue read;
  if (rows.size() != 1 || !absl::SimpleAtoi(rows[0][0], &read.value)) return sql->unexpected_response();
  read.is_used = rows[0][1] == "t";
  return read;
}

bool is_beyond(const SequenceValue& a, const SequenceValue& b, bool descends) {
  return a.value == b.value ? a.is_used && !b.is_used : descends == (a.value < b.value);
}

class SequenceSetter {
 public:
  explicit SequenceSetter(CopyEnds* ends)
      : ends_(*ends), source_(ends->source_link->sql), copy_(ends->copy_link->sql) {}

  StatusOr<SetSequences> run() {
    RS_ASSIGN_OR_RETURN(pairs, ends_.read_tables());
    RS_ASSIGN_OR_RETURN(sources, list_sequences(&source_));
    RS_ASSIGN_OR_RETURN(copies, list_sequences(&copy_));
    RS_RETURN_IF_ERROR(copy_.begin("rainstorm", true));
    ends_.copy_link->wire.set_patience(kScanPatienceNs);
    for (const TablePair& pair : pairs) RS_RETURN_IF_ERROR(plan_columns(pair, sources, copies));
    for (const SequenceUse& source : sources)
      if (source.table == 0 && ends_.pattern().capture.is_pattern && ends_.pattern().matches(source.name))
        RS_RETURN_IF_ERROR(plan_by_name(source, copies));
    for (const auto& [name, wanted] : wanted_) RS_RETURN_IF_ERROR(decide(*wanted.first, wanted.second));
    for (const SetSequence& each : result_.sequences) {
      if (!each.is_changed) continue;
      RS_RETURN_IF_ERROR(copy_
                             .change("SELECT setval($1::regclass, $2::bigint, $3::boolean)",
                                     {quote_table(each.name), absl::StrCat(each.value), each.is_used ? "t" : "f"})
                             .status());
    }
    RS_RETURN_IF_ERROR(copy_.run("COMMIT"));
    return std::move(result_);
  }

 private:
  Status plan_columns(const TablePair& pair, const SequenceUses& sources, const SequenceUses& copies) {
    for (const TableState::Column& column : pair.source.columns) {
      const TableState::Column* const copied = pair.copy ? copied_column(*pair.copy, column.name) : nullptr;
      const SequenceUse* const source = sequence_of(sources, pair.source.oid, column.name);
      const SequenceUse* const copy = copied != nullptr ? sequence_of(copies, pair.copy->oid, copied->name) : nullptr;
      if (source != nullptr && copy != nullptr) {
        RS_RETURN_IF_ERROR(plan_like(*source, *copy));
      } else if (copy != nullptr && type_of_column(*copied, true).is_integer()) {
        RS_RETURN_IF_ERROR(plan_after_values(pair.copy_name, *copy));
      } else if (source != nullptr && copied != nullptr) {
        warn_of_column(pair.copy_name, *copied);
      } else if (source != nullptr) {
        result_.warnings.push_back(absl::StrCat("the copy lacks the column ", column.name, " of table ",
                                                pair.source.name.text(), ", which a sequence numbers"));
      }
    }
    return Ok();
  }

  void warn_of_column(const TableName& table, const SourceColumn& column) {
    const std::string name = quote_name(column.name);
    result_.warnings.push_back(absl::StrCat(
        "no sequence numbers the column ", column.name, " of table ", table.text(), ", as one does in the source; ",
        type_of_column(column, true).is_integer()
            ? absl::StrCat("run ALTER TABLE ", quote_table(table), " ALTER ", name, " SET NOT NULL, ALTER ", name,
                           " ADD GENERATED BY DEFAULT AS IDENTITY")
            : "give it the same default",
        "; then repeat this command"));
  }

  Status plan_by_name(const SequenceUse& source, const SequenceUses& copies) {
    const TableName name = ends_.copy_name(source.name);
    const auto copy = std::ranges::find(copies, name, &SequenceUse::name);
    if (copy != copies.end()) return plan_like(source, *copy);
    result_.warnings.push_back("the copy lacks the sequence " + name.text() + "; create it, and repeat this command");
    return Ok();
  }

  Status plan_like(const SequenceUse& source, const SequenceUse& copy) {
    RS_ASSIGN_OR_RETURN(value, read_sequence(&source_, source, false));
    plan(copy, value);
    return Ok();
  }

  Status plan_after_values(const TableName& table, const SequenceUse& copy) {
    RS_ASSIGN_OR_RETURN(rows, copy_.query(absl::StrCat("SELECT ", copy.descends ? "min(" : "max(",
                                                       quote_name(copy.column), ") FROM ", quote_table(table)),
                                          {}, 1));
    SequenceValue last;
    if (rows.size() == 1 && absl::SimpleAtoi(rows[0][0], &last.value)) plan(copy, last);
    return Ok();
  }

  // Several columns may share a sequence.
  void plan(const SequenceUse& copy, const SequenceValue& value) {
    SequenceValue& wanted = wanted_.try_emplace(copy.name, &copy, value).first->second.second;
    if (is_beyond(value, wanted, copy.descends)) wanted = value;
  }

  Status decide(const SequenceUse& copy, const SequenceValue& wanted) {
    RS_ASSIGN_OR_RETURN(present, read_sequence(&copy_, copy, true));
    const bool is_ahead = is_beyond(present, wanted, copy.descends);
    const bool is_changed = is_beyond(wanted, present, copy.descends) || (is_ahead && copy.cycles);
    if (is_changed && (wanted.value < copy.least || wanted.value > copy.most))
      return make_error(ErrorId::kTableUnfit,
                        absl::StrCat("the sequence ", copy.name.text(), " of the copy cannot hold ", wanted.value),
                        {{"next", "run ALTER SEQUENCE " + quote_table(copy.name) + " AS bigint, with wider limits"}});
    const SequenceValue& value = is_changed ? wanted : present;
    result_.sequences.push_back({copy.name, value.value, value.is_used, is_changed});
    return Ok();
  }

  CopyEnds& ends_;
  SqlSession &source_, &copy_;
  std::map<TableName, std::pair<const SequenceUse*, SequenceValue>> wanted_;
  SetSequences result_;
};
}  // namespace

StatusOr<SetSequences> set_sequences(CopyEnds* ends) { return SequenceSetter(ends).run(); }
}  // namespace rs::postgres
