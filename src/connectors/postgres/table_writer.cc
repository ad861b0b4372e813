#include "connectors/postgres/table_writer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "connectors/capture/row_lines.h"
#include "connectors/postgres/advice.h"
#include "connectors/postgres/batch_statements.h"
#include "connectors/postgres/batch_writer.h"
#include "connectors/postgres/catalog.h"
#include "connectors/postgres/column_types.h"
#include "connectors/postgres/copied_types.h"
#include "connectors/postgres/described_rows.h"
#include "connectors/postgres/statements.h"
#include "connectors/postgres/triggers.h"

namespace rs::postgres {
namespace {
constexpr uint64_t kCopyStatementBytes = 32u << 20;  // It bounds the time for which the server is silent at the end.
constexpr size_t kSampleBytes = 256u << 10;
constexpr int kFirstVersionWithNullKeys = 150000, kFirstVersionWithMerge = 150000;
}  // namespace

void TableWriter::begin(bool has_commits) {
  has_commits_ = has_commits;
  lacks_table_ = is_filling_ = has_ended_epoch_ = false;
  sample_.clear();
  adds_key_.clear();
  forget_table();
}

// Removes the line that clears the table from the start of *lines, if it is there, and obeys it.
Status TableWriter::take_clear_line(std::string_view* lines) {
  if (lines->substr(0, lines->find('\n')) != kClearTableLine) return Ok();
  lines->remove_prefix(kClearTableLine.size() + 1);
  RS_CHECK(sample_.empty() && copied_bytes_ == 0, "it is the first line of its table");
  RS_ASSIGN_OR_RETURN(existing, read_table(&session_, target_.table, false));
  return existing ? session_.run("DELETE FROM " + quote_table(target_.table)) : Ok();
}

Status TableWriter::write(std::string_view lines) {
  RS_RETURN_IF_ERROR(take_clear_line(&lines));
  const bool has_types = note_creation_ ? has_found_table_ : has_commits_;
  if (reader_ || has_types || !target_.creates_table) return write_lines(lines);
  sample_.append(lines);
  return sample_.size() < kSampleBytes ? Ok() : write_lines(std::exchange(sample_, {}));
}

Status TableWriter::try_write(std::string_view lines) {
  RS_CHECK(sample_.empty() && copied_bytes_ == 0, "the transaction does not use write()");
  RS_RETURN_IF_ERROR(session_.run("SAVEPOINT rainstorm_try"));
  Status written = take_clear_line(&lines);
  if (written.ok()) written = write_lines(lines);
  if (written.ok()) written = end_statement();
  if (!written.ok()) {
    if (error_id(written) != ErrorId::kRowRejected) return written;
    forget_table();  // The rollback may also undo the creation of the table or of columns.
    RS_RETURN_IF_ERROR(session_.run("ROLLBACK TO rainstorm_try"));
  }
  RS_RETURN_IF_ERROR(session_.run("RELEASE rainstorm_try"));
  return written;
}

// The first commit creates the table even if all its rows have been set aside, because later ones expect the table.
// With final types, a commit without rows also comes at the end of a job that has had none. Types are not guessed from
// nothing, because the next job would have to live with them. Of the sinks that commit together, only the last creates.
Status TableWriter::finish() {
  RS_RETURN_IF_ERROR(write_lines(std::exchange(sample_, {})));
  const TableShape& shape = target_.shape;
  if (reader_ || has_commits_) return end_statement();
  const bool is_writer = shape.transaction == 0 || note_creation_;
  if (shape.has_final_types ? is_writer && has_all_types(shape) : !note_creation_) RS_RETURN_IF_ERROR(adapt_to(""));
  return end_statement();
}

Status TableWriter::end_epoch() {
  has_ended_epoch_ = !sample_.empty();
  if (!std::exchange(is_filling_, false)) return Ok();
  RS_RETURN_IF_ERROR(end_statement());
  forget_table();
  return adds_key_.empty() ? Ok() : session_.build_index(std::exchange(adds_key_, {}));
}

void TableWriter::forget_table() {
  encoder_.reset();
  batch_.reset();
  deletions_.reset();
  reader_.reset();
  buffer_.clear();
  copied_bytes_ = 0;
}

Status TableWriter::write_lines(std::string_view lines) {
  RS_CHECK(lines.empty() || lines.back() == '\n', "the lines are complete");
  for (bool has_adapted = false; !lines.empty();) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    const bool is_deletion = target_.shape.has_signs && line.starts_with('-');
    if ((!is_deletion && take_description(line.substr(target_.shape.has_signs ? 1 : 0))) || !reader_) {
      RS_RETURN_IF_ERROR(end_statement());
      RS_RETURN_IF_ERROR(adapt_to(lines));
    }
    if (is_deletion) {
      RS_RETURN_IF_ERROR(delete_row(line.substr(1)));
      lines.remove_prefix(line.size() + 1);
      continue;
    }
    RS_ASSIGN_OR_RETURN(fits, reader_->read(line.substr(target_.shape.has_signs ? 1 : 0)));
    if (fits) {
      RS_RETURN_IF_ERROR(write_row());
      lines.remove_prefix(line.size() + 1);
    } else if (!reader_->needed_type().empty()) {
      RS_RETURN_IF_ERROR(widen_column());
      continue;
    } else if (has_adapted) {
      if (target_.creates_table) return no_room_for_column(reader_->unknown_member());
      return no_such_column(ErrorId::kRowRejected, reader_->mapping().table, reader_->unknown_member());
    } else {
      RS_RETURN_IF_ERROR(end_statement());
      RS_RETURN_IF_ERROR(adapt_to(lines));
    }
    has_adapted = !fits;
  }
  RS_RETURN_IF_ERROR(send_buffer());
  return copied_bytes_ >= kCopyStatementBytes ? end_statement() : Ok();
}

// Returns true if the row describes other columns than the last one that described any.
bool TableWriter::take_description(std::string_view row) {
  const std::string_view description = target_.follows_source ? description_in(row) : "";
  if (description.empty() || description == description_) return false;
  description_ = description;
  described_.clear();
  DataType all = parse_schema(target_.shape.schema).value_or(DataType{DataType::Kind::kStruct});
  const SourceTable table = decode_description(description).value_or(SourceTable());
  for (const SourceColumn& column : table.columns) {
    std::vector<SourceColumn>& columns = target_.source.columns;
    const auto known = std::ranges::find(columns, column.name, &SourceColumn::name);
    (known != columns.end() ? *known : columns.emplace_back()) = column;
  }
  for (const DataType& column : row_type_of(table).children) {
    const auto known = std::ranges::find(all.children, column.name, &DataType::name);
    (known != all.children.end() ? *known : all.children.emplace_back()) = column;
    described_.push_back(column.name);
  }
  target_.shape.schema = schema_text(all);
  return true;
}

Status TableWriter::extend_for(std::string_view mark) {
  take_description(mark);
  return adapt_to("");
}

Status TableWriter::widen_column() {
  const std::string change =
      absl::StrCat(" ALTER ", quote_name(reader_->unknown_member()), " TYPE ", std::string(reader_->needed_type()));
  RS_RETURN_IF_ERROR(end_statement());
  forget_table();
  return session_.run("ALTER TABLE " + quote_table(target_.table) + change);
}

Status TableWriter::retype_described_columns(Table* table) {
  RS_ASSIGN_OR_RETURN(outgrown, outgrown_columns(&session_, target_, *table, described_, &notes_));
  for (const TableColumn& column : outgrown)
    RS_RETURN_IF_ERROR(session_.run(absl::StrCat("ALTER TABLE ", quote_table(table->name), " ALTER ",
                                                 quote_name(column.name), " TYPE ", column.type)));
  return outgrown.empty() ? Ok() : read_again(table);
}

Status TableWriter::read_again(Table* table) {
  RS_ASSIGN_OR_RETURN(altered, read_table(&session_, target_.table, !target_.shape.key.empty()));
  if (!altered) return session_.unexpected_response();
  *table = *std::move(altered);
  return Ok();
}

// A table that the job has not created also follows its source, if the user may alter it. Generated columns count as
// added, because earlier releases have made their copies without them.
Status TableWriter::add_described_columns(Table* table) {
  const std::vector<std::string>& generated = target_.source.generated_columns;
  if (described_.empty() && generated.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(missing, missing_columns(table->columns, target_.shape, ""));
  std::erase_if(missing, [&](const TableColumn& column) {
    const bool is_added =
        std::ranges::contains(described_, column.name) || std::ranges::contains(generated, column.name);
    return !is_added || find_column(table->columns, column.name, true);
  });
  if (missing.empty()) return Ok();
  RS_ASSIGN_OR_RETURN(is_owner,
                      session_.query("SELECT pg_has_role(relowner, 'USAGE') FROM pg_class WHERE oid = to_regclass($1)",
                                     {quote_table(table->name)}, 1));
  if (has_one_value(is_owner, "t")) {
    RS_RETURN_IF_ERROR(take_source_types(&session_, target_, &missing, &notes_));
    RS_RETURN_IF_ERROR(session_.create(add_columns(table->name, missing)));
    return read_again(table);
  }
  for (const TableColumn& column : missing) {
    if (std::ranges::count(ignored_, column.name) > 0) continue;
    ignored_.push_back(column.name);
    notes_.push_back(
        absl::StrCat("table ", table->name.text(), " lacks the column ", column.name,
                     " of its source, and this user may not add it, so the job leaves it out; once you add it as ",
                     column.type, ", the rows that change get their values"));
  }
  return Ok();
}

Status TableWriter::write_row() {
  RS_RETURN_IF_ERROR(send_deletions());
  if (target_.shape.has_signs && !deletions_) RS_RETURN_IF_ERROR(delete_only_row());
  if (batch_) {
    RS_RETURN_IF_ERROR(batch_->add());
    return batch_->is_full() ? end_statement() : Ok();
  }
  if (!encoder_->continues_run()) {
    RS_RETURN_IF_ERROR(end_statement());
    RS_RETURN_IF_ERROR(encoder_->begin_run());
  }
  return encoder_->encode(&buffer_);
}

Status TableWriter::delete_row(std::string_view line) {
  if (!deletions_) return delete_only_row();
  if (batch_ ? batch_->size() > 0 : copied_bytes_ > 0 || !buffer_.empty()) RS_RETURN_IF_ERROR(end_statement());
  RS_RETURN_IF_ERROR(reader_->read_key(line));
  // A row that the table would reject is not in it.
  target_.counts_copies ? deletions_->add().IgnoreError() : deletions_->add_key();
  return deletions_->is_full() ? send_deletions() : Ok();
}

// A table with several rows holds more than this job's result, and must not be emptied.
Status TableWriter::delete_only_row() {
  RS_RETURN_IF_ERROR(end_statement());
  const TableMapping& mapping = reader_->mapping();
  const RowShape no_key(mapping.table.columns.size(), Presence::kAbsent);
  RS_ASSIGN_OR_RETURN(deleted, session_.change(delete_rows(mapping, no_key), {}));
  if (deleted <= 1) return check_deleted(&session_, mapping, no_key, {});
  return unfit_table(target_.table, "has several rows, but the result is a single row that replaces them",
                     "empty the table, or name another one");
}

Status TableWriter::send_deletions() {
  if (!deletions_ || deletions_->size() == 0) return Ok();
  RS_RETURN_IF_ERROR(BatchWriter(&session_, &reader_->mapping(), &*deletions_, &spellings_).remove());
  deletions_->clear();
  return Ok();
}

// Runs before the first rows of a transaction, and when a row has a member that the known columns lack.
Status TableWriter::adapt_to(std::string_view lines) {
  RS_CHECK(copied_bytes_ == 0 && buffer_.empty(), "no statement is open");
  RS_ASSIGN_OR_RETURN(table, table_for(lines));
  if (!has_checked_triggers_) RS_RETURN_IF_ERROR(warn_of_triggers(&session_, target_, &notes_));
  has_checked_triggers_ = true;
  // Without a replica identity, a published table refuses updates. An index with nullable columns cannot be one.
  if (target_.creates_table && !is_filling_ && (!target_.shape.key.empty() || target_.shape.has_signs) &&
      table.lacks_replica_identity)
    RS_RETURN_IF_ERROR(session_.run(identify_by_whole_rows(table.name)));
  std::optional<Target> without_key;
  if (is_filling_) without_key.emplace(target_).shape.key.clear();
  RS_ASSIGN_OR_RETURN(mapping, match_table(&session_, without_key ? *without_key : target_, std::move(table)));
  mapping.ignored = ignored_;
  if (!description_.empty()) mapping.ignored.emplace_back(kTableMember);
  for (const SourceColumn& column : target_.source.columns) {
    const std::optional<uint32_t> found = find_column(mapping.table.columns, column.name, !mapping.is_own);
    const bool is_computed = found && mapping.table.columns[*found].is_generated;
    if (is_computed && target_.source.is_copied_exactly) mapping.ignored.push_back(column.name);
  }
  mapping.widens_columns = (target_.follows_source || target_.reads_debezium) && target_.creates_table;
  mapping.merges = target_.source.is_copied_exactly && !mapping.table.has_rules &&
                   session_.server_version() >= kFirstVersionWithMerge;
  forget_table();
  const bool can_copy = mapping.key.empty() && !mapping.table.has_row_security;
  reader_.emplace(std::move(mapping));
  if (can_copy) {
    encoder_.emplace(&*reader_);
  } else {
    batch_.emplace(&*reader_);
  }
  if (target_.shape.has_signs && (!target_.shape.key.empty() || target_.counts_copies)) deletions_.emplace(&*reader_);
  return Ok();
}

Status TableWriter::check_may_be_missing() {
  RS_ASSIGN_OR_RETURN(is_new, note_creation_ ? note_creation_(target_.table) : StatusOr<bool>(!has_commits_));
  if (is_new && target_.creates_table) return Ok();
  return make_error(has_found_table_ ? ErrorId::kTableUnfit : ErrorId::kDataLoss,
                    "table " + target_.table.text() + " does not exist, because it has been dropped or renamed",
                    {{"next", std::string("restore the table and resume the job; or ") + kStartOver}});
}

// Returns the table, after creating or extending it if it is the job's own.
StatusOr<Table> TableWriter::table_for(std::string_view lines) {
  const TableName& name = target_.table;
  const std::vector<std::string>& key = target_.shape.key;
  lacks_table_ = false;  // The next call may return the error of another table.
  RS_ASSIGN_OR_RETURN(existing, read_table(&session_, name, !key.empty()));
  lacks_table_ = !existing;
  if (!existing) RS_RETURN_IF_ERROR(check_may_be_missing());
  has_found_table_ = true;
  if (!target_.creates_table) {
    RS_RETURN_IF_ERROR(add_described_columns(&*existing));
    return *std::move(existing);
  }
  if (existing) RS_RETURN_IF_ERROR(retype_described_columns(&*existing));
  // The sample is read only once a row has shown that it is needed.
  const bool is_sampled = !existing || reader_.has_value();
  RS_ASSIGN_OR_RETURN(missing, missing_columns(existing ? existing->columns : TableColumns(), target_.shape,
                                               is_sampled ? lines : std::string_view()));
  if (target_.follows_source)
    std::erase_if(missing, [](const TableColumn& column) { return column.name == kTableMember; });
  if (existing && missing.empty()) return *std::move(existing);
  RS_RETURN_IF_ERROR(take_source_types(&session_, target_, &missing, &notes_));
  for (TableColumn& column : missing) column.type = chosen_types_.try_emplace(column.name, column.type).first->second;
  const bool allows_null_keys = session_.server_version() >= kFirstVersionWithNullKeys;
  if (!existing && can_fill(session_, target_) && !has_ended_epoch_ && lines.starts_with('+')) {
    fill();
    adds_key_ = add_key(name, key, allows_null_keys);
  }
  RS_RETURN_IF_ERROR(
      session_.create(existing ? add_columns(name, missing)
                               : create_table(name, missing, is_filling_ ? Names() : Names(key), allows_null_keys)));
  if (!existing && (key.empty() ? target_.shape.has_signs : allows_null_keys))
    RS_RETURN_IF_ERROR(session_.run(identify_by_whole_rows(name)));
  Table table;
  RS_RETURN_IF_ERROR(read_again(&table));
  return table;
}

Status TableWriter::send_buffer() {
  if (buffer_.empty()) return Ok();
  if (copied_bytes_ == 0) RS_RETURN_IF_ERROR(session_.run(copy_into_table(target_.table, encoder_->run_columns())));
  copied_bytes_ += buffer_.size();
  RS_RETURN_IF_ERROR(session_.send_copy(buffer_.view()));
  buffer_.clear();
  return Ok();
}

Status TableWriter::end_statement() {
  RS_RETURN_IF_ERROR(send_deletions());
  if (batch_) {
    RS_RETURN_IF_ERROR(BatchWriter(&session_, &reader_->mapping(), &*batch_, &spellings_).write());
    batch_->clear();
  }
  RS_RETURN_IF_ERROR(send_buffer());
  return std::exchange(copied_bytes_, 0) == 0 ? Ok() : session_.end_copy();
}
}  // namespace rs::postgres
