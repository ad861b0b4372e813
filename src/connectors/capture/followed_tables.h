// Keeps the tables of a position in step with the catalog: which of them the inputs match, which columns the job reads,
// and which have to be copied. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "connectors/capture/position.h"

namespace rs::postgres {
struct Relation;  // See change_writer.h.

class FollowedTables {
 public:
  // Both must outlive it.
  FollowedTables(const Subscription* subscription, ReadPosition* position)
      : subscription_(*subscription), position_(*position) {}

  const FollowedTableList& all() const { return *position_.tables; }
  const FollowedTable& operator[](size_t index) const { return all()[index]; }  // Any change ends the reference.
  const SourceInput& input_of(size_t index) const { return subscription_.inputs[all()[index].place]; }
  const std::vector<size_t>& with_oid(uint32_t oid);        // The indexes, which are valid until the next change.
  const TableState* state_of(const TableName& name) const;  // As of the last review. Null if there is no such table.
  uint64_t time() const { return time_; }                   // The server's clock at the last review.
  bool has_unchecked_text() const { return has_unchecked_text_; }  // See Inspection.
  uint64_t generation() const { return generation_; }              // It grows with every change.
  FollowedTable& edit(size_t index);
  void share() { is_shared_ = true; }  // A copy of the position has been handed out.

  // The tables that the job's own publication lacks, and those that it must not have.
  struct Publishing {
    std::vector<TableName> added, removed;
  };
  Publishing publishing_for(const Inspection& seen) const;
  void copy_unpublished(const Inspection& seen);  // The stream has lacked their changes.
  Status review(const Inspection& seen);          // Errors: kTableChanged, kTableNotFollowed.
  bool knows_file(const TableState& state, uint32_t oid);
  // pg_upgrade has written the catalog anew, so the next review cannot compare its transaction ids.
  void forget_catalog();
  // An event has the name that its table had at `commit`, which no look at the catalog may have shown. This remembers
  // the name, so that its rows are removed once it is gone, and copies the tables whose events have had another name.
  void review_streamed(uint32_t place, const SourceTable& streamed, Lsn commit);
  // The stream reports a change in `partition` for `parent`, at `commit`. Returns the tables whose rows that makes
  // wrong: the parent, if it does not have that partition, and any other that has it or is below the parent.
  std::vector<size_t> misled_by(uint32_t parent, uint32_t partition, Lsn commit) const;
  // Returns the tables in which this change has a label that its enum has lost, each with the name of that column.
  std::vector<std::pair<size_t, std::string>> with_lost_label(const Relation& relation, const StreamMessage& change,
                                                              Lsn commit);

  // `why` follows the name of the table in a note. If it is empty, there is no note.
  void copy_again(size_t index, const std::string& why);
  // The same for a command that has changed rows without the stream, or may have. With copy=first, it only warns.
  void copy_after_upkeep(size_t index, const std::string& why);
  std::set<size_t> take_restarted() { return std::exchange(restarted_, {}); }  // Those since the last call.
  // The tables that have gained columns without becoming pending, since the last call.
  std::set<size_t> take_extended() { return std::exchange(extended_, {}); }
  void remove_vanished();  // It changes the indexes. REQUIRES: no table is being copied.

  // Warns that the table's unapplied changes are dropped, if a temporal join needs them as versions.
  void note_lost_versions(size_t index);
  void note(std::string text) { notes_.push_back(std::move(text)); }
  std::vector<std::string> take_notes() { return std::exchange(notes_, {}); }

 private:
  FollowedTableList& edit_all();
  void add_new_tables(const Inspection& seen);
  Status review_one(size_t index, const Inspection& seen);
  void review_unwanted(size_t index, const TableState* state, const PublicationState& publication);
  void leave_out(size_t index, const std::string& why, const std::string& next);
  void note_unknown_recopies();
  void note_unread_columns(size_t index, const TableState& state);
  void note_omitted_column(size_t index, const TableState::Column& column);
  void note_key_of_messages(size_t index, const TableState& state);
  void note_missed_child(size_t index, const TableState& state);

  const Subscription& subscription_;
  ReadPosition& position_;
  std::shared_ptr<FollowedTableList> edited_;  // That of the position, once this has copied it.
  bool is_shared_ = false, has_unchecked_text_ = false, has_labels_ = false;
  Lsn log_end_ = 0;  // As of the last review.
  std::vector<TableState> states_;
  uint64_t generation_ = 1, indexed_ = 0, time_ = 0;
  std::map<uint32_t, std::vector<size_t>> by_oid_;
  std::set<size_t> restarted_, extended_;
  std::set<std::pair<uint32_t, std::string>> unread_;  // The tables and columns that have had their note.
  std::set<uint32_t> incomplete_;                      // The tables that have had a note about a child.
  std::set<uint32_t> keyed_by_index_;                  // The same for their key.
  std::vector<std::string> notes_;
};
}  // namespace rs::postgres
