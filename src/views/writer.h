// Applies the changes of epochs to the file of a job's views. Its task logs them, and says when they are durable.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/sorted_file.h"
#include "rows/formats/format.h"
#include "views/comparison.h"
#include "views/definition.h"
#include "views/fractions.h"
#include "views/layout.h"
#include "views/row_keys.h"

namespace rs::views {
// Rows of one epoch, or of a snapshot. It is what the task logs.
struct Update {
  uint64_t identity = 0, job_id = 0, epoch = 0;  // See Header.
  int64_t time_ns = 0;
  bool is_filled = false;
  bool is_snapshot = false;        // The rows are all those up to the epoch, and not its changes.
  bool is_fill = false;            // The rows are those of new views (V5). The members above are not used.
  std::vector<uint64_t> ids = {};  // Of views. The rows of a view that no longer exists are ignored.
  std::string_view lines = {};     // Each has an index into `ids`, a weight and a row, with spaces between them.
};
void put_update(const Update& update, std::string* out);
StatusOr<Update> read_update(std::string_view bytes);  // The result refers to the bytes. Errors: kStateDamaged.

// True if the views that both lists have can keep their rows as they lie in the file. If the swap awaits an input, they
// must also keep their indexes, because readers have the old definitions until then.
bool can_redefine(const std::vector<Definition>& before, const std::vector<Definition>& after, bool awaits_input);

class Writer {
 public:
  class Copy;

  // REQUIRES: columns_of() accepts the definitions.
  Writer(const std::vector<Definition>& views, std::unique_ptr<io::SortedFile> file);

  // Errors of all functions: kViewFile, kStateDamaged.
  Status apply(const Update& update);
  // The view has no result from now on, or with an empty message, has one again after this epoch (R9).
  void set_error(size_t view, std::string message, uint64_t epoch);
  void set_unfilled(std::vector<uint32_t> views, uint64_t epoch);  // See Header::unfilled. They apply after this epoch.

  // V6: between these two, the changes of a view that replaces another one are not kept for its readers. The second
  // gives them the difference between the two views instead, in the last update's epoch, and returns true at the end.
  void begin_replacing() { is_replacing_ = true; }
  StatusOr<bool> swap_step();
  // Ends the replacing without a difference. The readers that are before this epoch must start over.
  void forget_changes(uint64_t epoch);

  // Ends an epoch. It fails with kNegativeCount if a row has been deleted more often than it was inserted (R4).
  // That is not checked in the `stopped` views, which may have got a part of an epoch (I2).
  Status end_epoch(std::span<const size_t> stopped = {});
  // Lets readers see all that has been applied. It must be whole epochs, and durable (V1).
  Status show();

  // V9: these build the new views and indexes of the next layout in tables that no reader knows (writer_change.cc).
  // Each is called after show(), and before anything else is applied.
  void stage(const std::vector<Definition>& next);
  Status add_staged_rows(const Update& fill);  // REQUIRES: all its lines are those of new views.
  // It is quicker after most rows. Returns true once all are indexed, and compared with those that they replace.
  StatusOr<bool> index_step();

  void drop_staged();
  // V10: makes these the views. Until the replacing ends, if one begins, commits show the former ones instead, of which
  // only those that stay get changes. It does not touch the file, so any thread may call it.
  // REQUIRES: can_redefine(), and index_step() has completed their new indexes.
  void redefine(const std::vector<Definition>& views, std::string description);
  bool has_former_views() const { return former_.has_value(); }
  // Erases a few rows of the tables that are no longer used. Returns false if there were none.
  bool erase_step();
  Status commit();  // Readers see the result, and another thread can then use the file.

  const Header& header() const { return header_; }  // Its numbers of rows are exact after end_epoch() and show().

 private:
  struct Table {
    std::vector<uint32_t> order;  // The columns of its keys.
    uint32_t number = 0;
    bool is_complete = true;  // Otherwise it is an index that index_step() is building.
  };
  struct View {
    explicit View(const Definition& of) : definition(of), keys(of) {}
    Definition definition;
    RowKeys keys;
    std::vector<Table> tables;  // That of the rows, those of the definition's indexes, and then staged ones.
    int64_t rows = 0, negative_rows = 0;
    Fractions fractions{keys.columns()};
    uint32_t pieces = 0;         // Of its changes in the current epoch.
    View* successor = nullptr;   // It is set if this has the rows that another view replaces.
    uint32_t change_number = 0;  // See Header.
  };
  struct Pending {
    unsigned __int128 head = 0;   // The first bytes of the key, which decide most comparisons.
    const char* bytes = nullptr;  // The key, followed by the row. An entry of an index has the row's key as its row.
    uint32_t key_bytes = 0, row_bytes = 0;
    uint32_t view = 0;  // An index into views_.
    int64_t weight = 0;

    static Pending of(std::string_view key, std::string_view row, uint32_t view, int64_t weight, rows::Arena* arena);
    std::string_view key() const { return {bytes, key_bytes}; }
    std::string_view row() const { return {bytes + key_bytes, row_bytes}; }
  };
  enum class SwapPhase : uint8_t { kNewRows, kOldRows };

  Status file_status() const;
  Status read_lines(const Update& update);
  void keep_change(View* view, const Change& change);
  void swap_row(View* old, std::string_view key, std::string_view value);
  bool swap_compared_rows(View* old, Comparison* comparison);
  void begin_key(View* view, size_t table, std::string_view row);
  Table new_table(std::vector<uint32_t> order);
  void drop_tables(std::span<const Table> tables);
  void take_tables(View* former, View* view);
  void describe_views();
  Header former_header() const;
  void drop_former_views();
  void begin_indexes();
  Status scan_for_index(View* view, size_t table);
  void write_staged_entries();
  Status write_pending();
  Status write_entries(std::vector<Pending>* entries, void (Writer::*write)(Pending*));
  size_t period_of_passes(std::span<const Pending> entries);
  Status write_index(size_t index);
  void change_row(Pending* change);
  void report_fractions(size_t place);
  void note_for_copies(std::string_view key, std::string_view row, int64_t weight);
  void change_index(Pending* change);
  void store_piece();
  void drop_old_changes();
  Status commit_if_large();

  // First come those of the header, then those that they replace or that have been dropped, and then the staged ones.
  std::vector<std::unique_ptr<View>> views_;
  std::vector<bool> is_table_used_;     // By number.
  std::deque<uint32_t> unused_tables_;  // They still have entries.
  uint32_t last_change_number_ = 0;
  std::vector<Copy*> copies_;
  const std::unique_ptr<io::SortedFile> file_;
  // The next commit stores these, because the file belongs to the thread that uses it first.
  std::string definitions_, description_;
  Header header_;
  bool is_published_ = false, has_changed_ = true;
  uint64_t unsaved_bytes_ = 0;  // Of the entries that were written since the last commit.

  bool keeps_changes_ = false;  // Those of the current epoch.
  std::string piece_;           // Changes that are not in the file yet.
  View* piece_view_ = nullptr;
  uint64_t change_bytes_ = 0;  // Of all pieces in the file.

  bool is_replacing_ = false;
  size_t swapped_views_ = 0;  // An index into views_.
  SwapPhase swap_phase_ = SwapPhase::kNewRows;
  std::string swap_from_;
  std::vector<Comparison> comparisons_;  // They last from the staging to the swap.
  std::vector<Pending> pending_;  // Changes that no subscriber gets wait here, so that many are written in one order.
  size_t pending_bytes_ = 0;
  rows::Arena pending_arena_;
  std::string key_, value_;

  struct Staging {
    std::vector<Definition> views = {};
    size_t first_view = 0;  // An index into views_.
    bool has_begun_indexes = false;
    std::string scan_from = {};  // The key of the next row for the first index that is not complete.
    std::vector<std::pair<std::string, std::string>> entries = {};  // Of that index, with the keys of their rows.
    bool is_scanned = false, is_sorted = false;
  };
  std::optional<Staging> staging_;

  struct FormerViews {
    Header header;
    std::vector<uint64_t> ids;  // By the places in that header.
  };
  std::optional<FormerViews> former_;
};

// The rows of views after an epoch, while the writer applies later ones (E9). It must not outlive the writer.
class Writer::Copy {
 public:
  // It has the views with these ids, or all and those that they replace. REQUIRES: no change is pending.
  Copy(Writer* writer, const std::optional<std::vector<uint64_t>>& ids);
  ~Copy();
  Copy(const Copy&) = delete;
  Copy& operator=(const Copy&) = delete;

  // Passes on some hundred KiB of the rows as an update, and returns true if those were the last.
  StatusOr<bool> step(const std::function<void(const Update&)>& take);

 private:
  friend class Writer;
  struct LaterChange {
    int64_t weight = 0;
    std::string row;
  };
  void note_change(std::string_view key, std::string_view row, int64_t weight);
  bool scan_table(const std::string& prefix, size_t number, std::string* lines);

  Writer& writer_;
  Update head_;
  std::map<std::string, size_t, std::less<>> tables_;  // The prefixes of the unread ones, with an index into the ids.
  std::string from_;                                   // The rows before this key have been read.
  std::map<std::string, LaterChange, std::less<>> changes_;  // Those of the other rows since the copy was made.
};
}  // namespace rs::views
