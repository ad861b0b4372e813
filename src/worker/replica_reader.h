// Reads committed bytes straight from the files of this node's replicas, at places that the node has named (H20). Each
// payload is verified against the digest in its entry, so a place that is outdated or damaged yields nothing.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "io/file.h"
#include "storage/protocol.h"
#include "worker/node_message.h"

namespace rs {
class ReplicaReader {
 public:
  explicit ReplicaReader(io::Directory* directory) : directory_(*directory) {}

  void add(const Uuid& target, std::vector<ReplicaPlace> places);
  bool knows(const Uuid& target) const { return targets_.contains(target); }  // True if it has places of the target.
  bool covers(const storage::Read& read) const;
  // Returns nothing if the bytes cannot be read, and then forgets the places of that target.
  std::optional<std::string> read(const storage::Read& read);
  void recycle(std::string&& buffer);  // A later read may use it.

 private:
  using Places = std::map<uint64_t, ReplicaPlace>;  // By their offset.
  static std::vector<const ReplicaPlace*> covering(const Places& places, const storage::Read& read);
  bool load(const ReplicaPlace& place, std::string* payload);

  io::Directory& directory_;
  std::map<Uuid, Places> targets_;
  std::vector<std::string> buffers_;
  size_t added_ = 0;  // The places that were added since all were last forgotten.
};
}  // namespace rs
