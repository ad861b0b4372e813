// One file of a log, held open and read line by line. It can be truncated and written anew at any moment, so every
// read is followed by a check that it still has the marked content.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "connectors/multiline.h"
#include "connectors/tail/mark.h"
#include "connectors/tail/search.h"

namespace rs {
class FollowedFile {
 public:
  explicit FollowedFile(TailMark known) : mark(std::move(known)) {}
  // REQUIRES: `found` has the marked content or its beginning, or the mark has no text yet.
  Status attach(FoundFile found, int64_t now_ns);
  void close() { text_.reset(); }

  enum class Change { kNone, kWritten, kOverwritten };  // kOverwritten: the marked content is gone from it.
  StatusOr<Change> refresh(int64_t now_ns);
  StatusOr<bool> is_intact();

  // Whole lines from mark.read on, in `buffer`; empty if there are none now. `finish` ends an unfinished last line.
  // With `records` they are the lines of complete records, and the last record is complete if the file is `quiet`.
  // kOutOfRange: the next line or record is longer than `max_line_bytes`.
  struct Wanted {
    bool finish = false;
    size_t max_line_bytes = 0;
    const Multiline* records = nullptr;
    bool quiet = false;
  };
  StatusOr<std::string_view> peek(Wanted how, std::string* buffer);
  // Moves the position some way towards mark.skipped, over whole lines or records. REQUIRES: the file is open.
  Status skip_old_lines(const Wanted& how, bool is_table);
  void consume(std::string_view lines, int64_t now_ns);  // The first lines of the last peek.
  // The lines that were consumed between these offsets, as far as it still has them.
  StatusOr<std::string> read_again(uint64_t begin, uint64_t end);
  StatusOr<uint64_t> line_number(uint64_t offset);

  io::File* text() const { return text_.get(); }  // Null: it is closed, or was not found.
  bool is(const io::FileStat& stat) const { return text_ && is_same_inode(stat, stat_); }
  uint64_t device() const { return stat_.device; }
  bool is_blank() const { return mark.head_bytes == 0; }
  bool is_packed() const { return packed_; }
  bool is_copy() const { return copy_; }  // No writer has it open.
  bool is_deleted() const { return text_ && absl::IsNotFound(text_->path().status()); }
  bool at_end() const { return at_end_ || !text_; }
  const std::string& head() const { return head_; }  // Empty if this run has not seen it.

  TailMark mark;
  int64_t changed_ns = 0;                  // When it was last written to, or lost the log's name.
  int64_t queued_ns = 0;                   // When `queued` was set.
  bool queued = false;                     // It has text, and all files before it are known. Only then it is read.
  bool wanted = false;                     // It has to be searched for.
  int matched = 0;                         // Above 0 while a pattern matches its name: once closed it would join anew.
  bool finishing = false;                  // Its unfinished last line is due.
  std::optional<uint64_t> last_split;      // It is kept until this split is acknowledged.
  std::optional<io::FileStat> compressed;  // The compressed copy that has replaced it on the disk, once that was found.

 private:
  Status find_text();
  Status take_stat(const io::FileStat& stat, int64_t now_ns);
  StatusOr<std::optional<uint64_t>> text_behind_gap(uint64_t gap);
  size_t complete_bytes(std::string_view text, bool is_all, const Wanted& how) const;
  StatusOr<std::string_view> checked(std::string_view lines, bool unfinished);

  std::unique_ptr<io::File> text_;
  io::FileStat stat_;
  std::string head_;
  bool packed_ = false, copy_ = false, at_end_ = false;
  bool suspect_ = false;       // A check after a read has failed.
  bool padded_ = false;        // It ends in NULs. Filling them through a memory map changes neither size nor time.
  bool holds_record_ = false;  // The last peek left a record that ends when the file has been quiet.
  bool unfinished_ = false;    // The last peek added a '\n'.
  std::optional<uint64_t> padded_size_;  // At this size nothing but NULs followed its text.
};
}  // namespace rs
