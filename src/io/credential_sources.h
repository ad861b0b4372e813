// The variables and files from which connections to other systems are read. Any thread may use it.
#pragma once
#include <optional>
#include <string>

#include "base/status.h"

namespace rs::io {
struct CredentialFile {
  std::string text;
  bool is_private = true;  // See is_private_file() in io/real/secret_file.h.
};

class CredentialSources {
 public:
  virtual ~CredentialSources() = default;
  virtual std::optional<std::string> variable(const std::string& name) const = 0;
  virtual StatusOr<CredentialFile> read(const std::string& path) const = 0;  // kNotFound if it does not exist.
};
}  // namespace rs::io
