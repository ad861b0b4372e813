// The API of a node that runs but must not serve: it answers each request at its socket with the reason.
#pragma once
#include <memory>

#include "io/http.h"
#include "node/cluster_folder.h"

namespace rs {
class RefusingApi {
 public:
  RefusingApi(const NodePaths& node, Status why);
  bool serve(int64_t ns);  // Blocks for about so long. Returns false after INT or TERM.

 private:
  const Status why_;
  const std::unique_ptr<io::HttpServer> http_;
};

// Returns the reason if the node refuses to serve now.
Status refusal_of(const NodePaths& node);
}  // namespace rs
