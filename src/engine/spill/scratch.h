// The memory budget of one task, and the disk space for what exceeds it (docs/internals/design/memory.md).
//
// Scratch space is never synced, has no name in any directory, and vanishes with the process. The task log remains the
// only durable copy of the state. Disk errors are kSpillFailed. All objects belong to the task's thread.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "io/file.h"
#include "io/sorted_file.h"

namespace rs {
struct ScratchOptions {
  io::Directory* directory = nullptr;
  std::string path = {};               // An existing directory. Nothing is created there until something spills.
  uint64_t state_bytes = UINT64_MAX;   // The memory of all the task's holders together.
  uint64_t buffer_bytes = UINT64_MAX;  // What the engine may keep of the task's chunks before it spools them.
  uint64_t process_bytes = 0;          // The limit of the whole process, or 0 if there is none.
  bool is_default = false;             // The user has set no limit.
  // Creates the file for the task that keeps the job's views. If it is null, they are kept in memory and not shown.
  std::function<StatusOr<std::unique_ptr<io::SortedFile>>()> create_view_file = nullptr;
  std::string script_description = {};  // Unless it is empty, it replaces that in a file that is taken over (V10).
};

class Scratch {
 public:
  // A state that counts against the budget, and can give its memory back.
  class Holder {
   public:
    explicit Holder(Scratch* scratch);  // With a null pointer it is never asked to spill.
    virtual ~Holder();
    Holder(const Holder&) = delete;
    Holder& operator=(const Holder&) = delete;

   protected:
    virtual Status spill() = 0;  // Frees what it can, and reports the rest with hold().
    void hold(uint64_t bytes);   // Replaces the previous report.
    Scratch* scratch() const { return scratch_; }

   private:
    friend class Scratch;
    Scratch* const scratch_;
    uint64_t held_ = 0;
    size_t index_ = 0;  // In Scratch::holders_.
  };

  explicit Scratch(ScratchOptions options);
  ~Scratch();

  // Makes the largest holders spill until the budget is met. Any holder may lose its memory in this call.
  Status make_room();
  bool has_room(uint64_t bytes) const { return held_ + bytes <= options_.state_bytes; }

  uint64_t state_bytes() const { return options_.state_bytes; }
  uint64_t buffer_bytes() const { return options_.buffer_bytes; }
  uint64_t process_bytes() const { return options_.process_bytes; }
  bool has_spilled_state() const { return has_spilled_state_; }  // Some holder has had to give memory back.
  const ScratchOptions& options() const { return options_; }
  void set_options(ScratchOptions options) { options_ = std::move(options); }  // For the task of the next layout.
  bool has_default_limit() const { return options_.is_default; }
  uint64_t held_bytes() const { return held_; }
  uint64_t spilled_bytes() const { return spilled_; }  // The present size of all ScratchFiles.
  uint64_t written_bytes() const { return written_; }  // All that was ever appended to them.
  Status failure(const Status& cause) const;           // Turns the cause into kSpillFailed.
  Status check_value(uint64_t bytes) const;            // kMemory if the value of one key is too large to be loaded.

 private:
  friend class ScratchFile;
  StatusOr<uint32_t> take_extent();
  void release_extents(std::span<const uint32_t> extents);

  ScratchOptions options_;
  std::vector<Holder*> holders_;
  uint64_t held_ = 0, spilled_ = 0, written_ = 0;
  std::unique_ptr<io::File> file_;  // It is open while any extent is in use.
  uint32_t extents_ = 0;
  bool has_spilled_state_ = false;
  std::vector<uint32_t> free_extents_;
};

// An unbuffered, append-only temporary file. All files of a Scratch are extents of one real file, so a task needs one
// descriptor however many it has. The destructor frees the space. The Scratch must outlive it.
class ScratchFile {
 public:
  explicit ScratchFile(Scratch* scratch);
  ~ScratchFile();
  ScratchFile(const ScratchFile&) = delete;
  ScratchFile& operator=(const ScratchFile&) = delete;

  Status append(std::string_view bytes);
  Status read(uint64_t offset, std::span<char> to) const;  // Fills `to`, which must lie within size().
  uint64_t size() const { return size_; }
  Scratch& scratch() const { return *scratch_; }

 private:
  Scratch* const scratch_;
  std::vector<uint32_t> extents_;
  uint64_t size_ = 0;
};
}  // namespace rs
