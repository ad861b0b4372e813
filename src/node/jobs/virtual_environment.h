// Builds the Python virtual environment for a requirements file, or finds it in the node's cache. A child process does
// all the work, so the node's loop only polls it. Destroying this object kills that child.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control/shipment.h"
#include "io/child.h"

namespace rs {
class VirtualEnvironment {
 public:
  struct Order {
    std::string cache;              // The directory that holds all environments of this node.
    std::string working_directory;  // For pip, which finds the job's wheels there.
    std::string requirements;       // The path of the file.
    Variables variables;            // For pip, which may need PIP_INDEX_URL or a token.
  };
  VirtualEnvironment(const Order& order, io::Children* children);

  // Returns nullopt while the child works, and then the "NAME=value" entries that activate the environment, or
  // kRequirements. It must not be called again after that.
  std::optional<StatusOr<std::vector<std::string>>> poll();

 private:
  StatusOr<std::unique_ptr<io::Child>> builder_;
  std::string output_;
};
}  // namespace rs
