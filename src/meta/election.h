// Which node keeps the embedded meta store, decided from what the nodes say of themselves. Pure. A wrong choice costs
// time and never data: the guard judges whichever store is chosen.
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/uuid.h"
#include "io/endpoint.h"

namespace rs::io {
struct MetaOffer {  // What a node says of itself.
  enum class Founder : uint8_t { kNever, kWilling, kFirstSeed };
  Uuid node;
  Founder founder = Founder::kNever;
  bool uses = false;       // It has accepted a store.
  bool has_files = false;  // It needs the store that knows them.
  Uuid expects;            // That store, if the node has a copy of it.
  bool hosts = false;      // It keeps a store, which the rest describes.
  Uuid store;
  uint16_t era = 0;
  uint32_t groups = 0;    // Placement groups that the store knows.
  uint64_t progress = 0;  // Of the node's copy; see progress_in().
  uint64_t process = 0;   // Random. It tells the node from one that runs on a copy of its folder.
  bool operator==(const MetaOffer&) const = default;
};
std::string encode(const MetaOffer& offer);
std::optional<MetaOffer> decode_meta_offer(std::string_view bytes);

struct MetaElection {
  Endpoint self;
  std::vector<Endpoint> seeds;
  std::map<Endpoint, MetaOffer> offers;  // Of this node, and of all that answer.
  std::optional<Endpoint> current;
  uint16_t era = 0;              // Of this node's copy.
  bool majority_founds = false;  // Silent seeds have had their time.
  bool was_member = false;       // This node has used a store before, which a silent seed may still keep.
};
// nullopt: no node keeps a store, and this one may not found it. `self`, though it hosts none: it founds one.
std::optional<Endpoint> elect_meta_host(const MetaElection& election);
}  // namespace rs::io
