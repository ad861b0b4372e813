// The files of Graph::files in HyDFS as a read-only directory. Reading never waits, so a source fetches a range before
// it reads it. A file is as long as it was when the job first started.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "connectors/multiline.h"
#include "connectors/range_cache.h"
#include "engine/graph.h"

namespace rs {
// Fails with kInputKind if a file that begins with these bytes is not plain text.
Status check_plain_text(const std::string& name, std::string_view head);

// A source of the graph's files, which it reads through this client instead of from HyDFS.
std::unique_ptr<Source> open_remote_files(const SourceContext& context, std::unique_ptr<StorageClient> client);

class RemoteFiles final : public io::Directory {
 public:
  RemoteFiles(const Graph& graph, StorageClient* client, const std::function<void()>& woken);

  // True if the bytes are at hand that reading the lines of [begin, end) takes: the byte before `begin`, all up to the
  // first line end at or after `end`, and another kReadBytes, as far as the file goes. Otherwise they are requested.
  // They stay until the same range is released.
  bool ready(uint32_t file, uint64_t begin, uint64_t end);
  bool reads_directly(uint32_t file) const { return inputs_.at(graph_.files.at(file).path).cache.reads_directly(); }
  void release(uint32_t file, uint64_t begin, uint64_t end);
  uint64_t held_bytes() const;

  // Only files of the job can be opened, and only for reading. A read of what is not at hand is an error.
  StatusOr<std::unique_ptr<io::File>> open_like(const std::string& path, io::OpenMode mode,
                                                const std::string& like) override;
  StatusOr<io::FileStat> stat(const std::string& path) override;
  StatusOr<std::vector<std::string>> list(const std::string& path) override;
  Status make(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Status sync(const std::string& path) override;

 private:
  struct Extent {  // The bytes that a range takes, as far as that is known.
    uint64_t from = 0, upto = 0;
    bool whole = false;  // Nothing more is needed.
  };
  struct Input {
    RangeCache cache;
    uint64_t size = 0;
    std::map<RangeCache::Key, Extent> ranges = {};
    Status not_text = Ok();
  };
  class InputView;

  void extend(const Input& input, uint64_t end, Extent* extent) const;
  uint64_t find_end(const Input& input, uint64_t from, uint64_t upto, uint64_t fetched) const;

  const Graph& graph_;
  const std::unique_ptr<const Multiline> multiline_;  // If it is set, "line" means a whole record.
  std::map<std::string, Input> inputs_;               // By name: a file that a job names twice is kept once.
};
}  // namespace rs
