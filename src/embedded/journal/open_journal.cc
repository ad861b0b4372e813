#include "embedded/journal/open_journal.h"

#include <utility>

#include "io/real/real.h"

namespace rs {
OpenJournal::OpenJournal()
    : clock_(io::real_clock()), random_(io::real_random()), runner_(io::thread_runner(*clock_)) {}

StatusOr<std::unique_ptr<OpenJournal>> OpenJournal::open(const std::string& folder, io::Directory* directory) {
  std::unique_ptr<OpenJournal> opened(new OpenJournal());
  RS_ASSIGN_OR_RETURN(journal, Journal::recover({directory, opened->random_.get(), opened->runner_.get(), folder}));
  opened->journal_ = std::move(journal);
  opened->runner_->start(opened->get(), "journal");
  return opened;
}

Status OpenJournal::close() {
  if (journal_ == nullptr) return Ok();
  journal_->close();
  runner_->join();
  return journal_->status();
}
}  // namespace rs
