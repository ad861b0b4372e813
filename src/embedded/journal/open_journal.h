// The journal of a state on the real disk, with its thread.
#pragma once
#include <memory>
#include <string>

#include "embedded/journal/journal.h"

namespace rs {
class OpenJournal {
 public:
  // REQUIRES: this process has the lock of the folder. The directory must outlive the result.
  static StatusOr<std::unique_ptr<OpenJournal>> open(const std::string& folder, io::Directory* directory);
  ~OpenJournal() { close().IgnoreError(); }

  Journal* get() const { return journal_.get(); }
  Status close();  // Returns when all that was appended is durable, or with the journal's error.

 private:
  OpenJournal();

  const std::unique_ptr<io::Clock> clock_;
  const std::unique_ptr<io::Random> random_;
  const std::unique_ptr<io::Runner> runner_;
  std::unique_ptr<Journal> journal_;
};
}  // namespace rs
