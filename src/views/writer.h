// Applies the changes of epochs to the file of a job's views. Its task logs them, and says when they are durable.
#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "io/sorted_file.h"
#include "rows/formats/format.h"
#include "views/definition.h"
#include "views/layout.h"

namespace rs::views {
// Rows of one epoch, or of a snapshot. It is what the task logs.
struct Update {
  uint64_t identity = 0, job_id = 0, epoch = 0;  // See Header.
  int64_t time_ns = 0;
  bool is_filled = false;
  bool is_snapshot = false;     // The rows are all those up to the epoch, and not its changes.
  std::string_view lines = {};  // Each has the number of a view, a weight and a JSON object, with spaces between them.
};
void put_update(const Update& update, std::string* out);
StatusOr<Update> read_update(std::string_view bytes);  // The result refers to the bytes. Errors: kStateDamaged.

class Writer {
 public:
  // REQUIRES: columns_of() accepts the definitions.
  Writer(const std::vector<Definition>& views, std::unique_ptr<io::SortedFile> file);

  // Errors of all functions: kViewFile, kStateDamaged.
  Status apply(const Update& update);
  // Ends an epoch. It fails with kNegativeCount if a row has been deleted more often than it was inserted (R4).
  Status check_counts() const;
  // Lets readers see all that has been applied. It must be whole epochs, and durable (V1).
  Status show();
  // Passes on a few MiB of the rows as updates, and returns true if those were the last. Nothing is applied meanwhile.
  StatusOr<bool> snapshot_step(const std::function<void(const Update&)>& take);

  const Header& header() const { return header_; }

 private:
  struct View {
    Definition definition;
    std::vector<DataType> columns;
    std::vector<std::vector<uint32_t>> orders;  // The columns of the rows' keys, and then those of each index.
    std::deque<rows::JsonReader> readers = {};  // One for each column.
  };
  struct Pending {
    std::string_view key, row;
    uint32_t view = 0;
    int64_t weight = 0;
    unsigned __int128 head = 0;  // The first bytes of the key, which decide most comparisons.
  };
  Status read_lines(std::string_view lines);
  void put_key(size_t view, size_t index, std::string_view row, std::string* key);
  void change_row(const Pending& change);
  void store_piece();
  void drop_old_changes();
  Status commit();

  std::deque<View> views_;
  const std::unique_ptr<io::SortedFile> file_;
  std::string definitions_;  // The first commit stores them, because the file belongs to the thread that uses it first.
  Header header_;
  bool is_published_ = false, has_changed_ = true;
  uint64_t unsaved_bytes_ = 0;  // Of the lines since the last commit.
  int64_t negative_rows_ = 0;
  std::string negative_example_;

  bool keeps_changes_ = false;  // Those of the current epoch.
  std::string piece_;           // Changes that are not in the file yet.
  uint32_t piece_view_ = 0, pieces_ = 0;
  uint64_t change_bytes_ = 0;  // Of all pieces in the file.

  std::string snapshot_from_;  // The key at which a snapshot continues. It is empty between snapshots.
  std::vector<Pending> pending_;
  rows::Arena arena_;
  std::string key_, value_;
};
}  // namespace rs::views
