// Applies the changes of epochs to the file of a job's views. Its task logs them, and says when they are durable.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/sorted_file.h"
#include "rows/formats/format.h"
#include "views/definition.h"
#include "views/fractions.h"
#include "views/layout.h"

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

class Writer {
 public:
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
  // Passes on a few MiB of the rows as updates, and returns true if those were the last. Nothing is applied meanwhile.
  StatusOr<bool> snapshot_step(const std::function<void(const Update&)>& take);

  const Header& header() const { return header_; }  // Its numbers of rows are exact after end_epoch() and show().
  // For the lines of an epoch: the ids of the views, followed by those that they replace.
  const std::vector<uint64_t>& ids() const { return ids_; }

 private:
  struct View {
    Definition definition;
    std::vector<DataType> columns;
    std::vector<std::vector<uint32_t>> orders;  // The columns of the rows' keys, and then those of each index.
    std::deque<rows::JsonReader> readers = {};  // One for each column.
    int64_t negative_rows = 0;
    Fractions fractions{columns};
  };
  struct Pending {
    unsigned __int128 head = 0;   // The first bytes of the key, which decide most comparisons.
    const char* bytes = nullptr;  // The key, followed by the row. An entry of an index has the row's key as its row.
    uint32_t key_bytes = 0, row_bytes = 0;
    uint32_t view = 0;  // An index into ids_.
    int64_t weight = 0;

    static Pending of(std::string_view key, std::string_view row, uint32_t view, int64_t weight, rows::Arena* arena);
    std::string_view key() const { return {bytes, key_bytes}; }
    std::string_view row() const { return {bytes + key_bytes, row_bytes}; }
  };
  enum class SwapPhase : uint8_t { kNewRows, kOldRows };

  Status read_lines(const Update& update);
  void keep_change(uint32_t view, const Change& change);
  void swap_row(size_t view, std::string_view key, std::string_view value);
  void begin_key(size_t view, size_t index, std::string_view row);
  Status write_pending();
  Status write_entries(std::vector<Pending>* entries, void (Writer::*write)(Pending*));
  size_t period_of_passes(std::span<const Pending> entries);
  Status write_index(size_t index);
  void change_row(Pending* change);
  void report_fractions(uint32_t view);
  void change_index(Pending* change);
  void store_piece();
  void drop_old_changes();
  Status commit();
  Status commit_if_large();

  std::deque<View> views_;
  std::vector<uint64_t> ids_;
  const std::unique_ptr<io::SortedFile> file_;
  std::string definitions_;  // The first commit stores them, because the file belongs to the thread that uses it first.
  Header header_;
  bool is_published_ = false, has_changed_ = true;
  uint64_t unsaved_bytes_ = 0;  // Of the entries that were written since the last commit.

  bool keeps_changes_ = false;  // Those of the current epoch.
  std::string piece_;           // Changes that are not in the file yet.
  uint32_t piece_view_ = 0, pieces_ = 0;
  uint64_t change_bytes_ = 0;  // Of all pieces in the file.

  std::string snapshot_from_;  // The key at which a snapshot continues. It is empty between snapshots.
  bool is_replacing_ = false;
  size_t swapped_views_ = 0;
  SwapPhase swap_phase_ = SwapPhase::kNewRows;
  std::string swap_from_;
  std::vector<Pending> pending_;  // Changes that no subscriber gets wait here, so that many are written in one order.
  size_t pending_bytes_ = 0;
  rows::Arena pending_arena_, value_arena_;
  std::string key_, value_;
};
}  // namespace rs::views
