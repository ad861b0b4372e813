// A node's copy of the meta store's keys, kept in a journal on its own disk. It belongs to the node's loop; the journal
// writes on a loop of its own.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "meta/identity.h"
#include "meta/journal.h"

namespace rs::io {
class MetaCopy {
 public:
  struct Deps {  // Borrowed.
    Directory* directory;
    Runner* runner;
    DiskGauge space;
    std::function<void()> wake;  // Called from any thread when more is durable.
  };
  // Reads the file `meta-copy` of the folder and starts the journal's loop. A damaged copy counts as none.
  static StatusOr<std::unique_ptr<MetaCopy>> open(const std::string& folder, const Deps& deps);

  const MetaKeys& keys() const { return keys_; }     // Their revisions mean nothing.
  void apply(const std::vector<MetaWrite>& writes);  // After a crash all of them are there, or none.
  uint64_t applied() const { return journal_->last(); }
  uint64_t durable() const { return journal_->durable(); }
  Status health() const;  // OK, or why nothing becomes durable.
  void retry();           // Tries a full disk again.
  void close();           // The journal's loop will end.

 private:
  explicit MetaCopy(Runner* runner) : runner_(*runner) {}

  Runner& runner_;
  std::unique_ptr<MetaJournal> journal_;
  MetaKeys keys_;
  uint64_t replaced_ = 0;  // The last group that began a new file.
};
}  // namespace rs::io
