// Watches of files (storage::WatchFiles). A new file can appear in any placement group, so the node that a watcher asks
// keeps one question open at every living node, and each node answers for the groups that it leads. A cursor holds the
// log index up to which each group has been reported. Any replica's answer is safe, because it shows only what is
// committed. Belongs to the node's loop.
#pragma once
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "node/files/deps.h"
#include "storage/service.h"

namespace rs {
class FileWatches {
 public:
  explicit FileWatches(const files::Deps& deps);
  ~FileWatches();
  FileWatches(const FileWatches&) = delete;
  FileWatches& operator=(const FileWatches&) = delete;

  std::unique_ptr<storage::Call> call(storage::WatchFiles watch, storage::Service::Done done);  // Of a watcher.
  void serve(const storage::WatchFiles& watch, hydfs::Server::Done done);                       // Of a node.
  int64_t step();  // The next time to call it.

 private:
  class Session;
  class Waiter;
  struct Question {
    std::vector<std::string> names;
    std::vector<hydfs::GroupId> groups;  // In which a matching file can lie.
    std::vector<uint64_t> cursor;
    int64_t until_ns = 0;
    hydfs::Server::Done done;
  };
  void add_changes(Question* question, hydfs::GroupId group, std::vector<storage::FileChange>* changes) const;
  int64_t answer_questions();

  const files::Deps& deps_;
  std::map<Uuid, std::unique_ptr<Session>> sessions_;  // By watcher.
  std::list<Question> questions_;
};
}  // namespace rs
