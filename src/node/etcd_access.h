// A node's connection to its etcd, with the certificates and the password from the files that its settings name.
// Belongs to one thread.
#pragma once
#include <array>
#include <memory>
#include <string>

#include "io/clock.h"
#include "io/file.h"
#include "io/http_caller.h"
#include "meta/line.h"
#include "node/etcd_settings.h"

namespace rs {
class EtcdAccess {
 public:
  struct Deps {
    io::Clock& clock;
    io::Directory& directory;
    std::function<void()> wake;  // Called from any thread when the line has work to do.
  };
  // Fails with kNodeConfig if a file cannot be used. Nothing is sent yet.
  static StatusOr<std::unique_ptr<EtcdAccess>> open(const EtcdSettings& settings, const Deps& deps);

  // Returns the line to the keys of a cluster. There is one at a time, and it must not outlive this object.
  std::unique_ptr<io::MetaLine> line(const std::string& cluster);
  // Reads the files again, at most once a second, so that they can be renewed without a restart.
  void reload();
  const Status& health() const { return health_; }  // Not OK: the files are unusable, and their former contents apply.

 private:
  EtcdAccess(const EtcdSettings& settings, const Deps& deps) : settings_(settings), deps_(deps) {}
  Status load();
  StatusOr<std::string> read(const char* setting, const std::string& path) const;

  const EtcdSettings settings_;
  const Deps deps_;
  std::array<std::string, 3> pem_;  // What trust_ was made from.
  std::shared_ptr<const io::TlsTrust> trust_;
  std::string password_;
  int64_t reload_ns_ = 0;
  Status health_;
  std::unique_ptr<io::HttpCaller> http_, login_;
};
}  // namespace rs
