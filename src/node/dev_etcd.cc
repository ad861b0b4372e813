#include "node/dev_etcd.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "io/durable_file.h"
#include "io/real/real.h"

namespace rs {
namespace {
constexpr int kLeastNodes = 3;  // fewer can't lose one and go on
constexpr int64_t kRestNs = 1'000'000'000;
constexpr const char* kInstall = "apt-get install etcd-server";

// etcd names a socket by "host:port", beneath its working directory. The process that becomes it notes its number in
// the lock, which is its stdin: so it is found like a node, and the lock lives exactly as long as it does. Where a dead
// one has left its socket it would not listen.
constexpr const char* kBecomeEtcd =
    R"(cd "$0" && printf 'pid %s\nrainstorm dev etcd\n' $$ >lock && rm -f client:1 && exec etcd "$@")";
constexpr const char* kClient = "client:1";

std::vector<std::string> etcd_words(const std::string& folder) {
  const std::string client = absl::StrCat("unix://", kClient), peer = "unix://peer:1";
  return {"sh", "-c", kBecomeEtcd, folder, "--name", "dev", "--data-dir", "data", "--logger", "zap", "--log-outputs",
          "etcd.log", "--listen-client-urls", client, "--advertise-client-urls", client, "--listen-peer-urls", peer,
          "--initial-advertise-peer-urls", peer, "--initial-cluster", "dev=" + peer,
          // One member elects itself: the sooner, the sooner it serves.
          "--heartbeat-interval", "40", "--election-timeout", "200",
          // Else it keeps all changes for ever.
          "--auto-compaction-mode", "revision", "--auto-compaction-retention", "10000"};
}

bool installed(const Environment& environment, io::Directory* directory) {
  for (const auto folder : absl::StrSplit(environment("PATH").value_or("/usr/bin:/bin"), ':'))
    if (directory->stat(std::string(folder) + "/etcd").ok()) return true;
  return false;
}
}  // namespace

StatusOr<DevMetaChoice> choose_dev_meta(const ClusterFolder& cluster, int nodes, DevMeta wanted,
                                        const Environment& environment) {
  const std::unique_ptr<io::Directory> directory = io::real_directory();
  const bool has_etcd = directory->stat(cluster.etcd() + "/data").ok();
  const bool has_embedded = directory->stat(cluster.node("n1").folder + "/meta").ok();
  RS_CHECK(nodes > 0, "a cluster has nodes");
  if ((has_etcd && wanted == DevMeta::kEmbedded) || (!has_etcd && has_embedded && wanted == DevMeta::kEtcd))
    return make_error(
        ErrorId::kUsage,
        absl::StrCat("the cluster in ", cluster.path, " keeps its meta store ",
                     has_etcd ? "in etcd" : "on its first node", "; a different store would not contain its files"),
        {{"next", "omit --meta, or choose another --dir"}});
  if (!has_etcd && (has_embedded || wanted == DevMeta::kEmbedded)) return DevMetaChoice{};
  if (!has_etcd && wanted == DevMeta::kUsual && nodes < kLeastNodes) return DevMetaChoice{};
  if (installed(environment, directory.get())) return DevMetaChoice{DevMeta::kEtcd, ""};
  if (has_etcd || wanted == DevMeta::kEtcd)
    return make_error(ErrorId::kDevStart, "etcd is required for the meta store but is not installed",
                      {{"next", absl::StrCat("install it: ", kInstall)}});
  return DevMetaChoice{DevMeta::kEmbedded,
                       absl::StrCat("etcd is not installed, so node n1 hosts the meta store, and files get "
                                    "no new replicas while n1 is down. To use etcd in the next cluster: ",
                                    kInstall)};
}

std::string DevEtcd::endpoint(const ClusterFolder& cluster) {
  return absl::StrCat("unix:", cluster.etcd(), "/", kClient);
}

void DevEtcd::tend() {
  if (child_) {
    char block[256];
    const StatusOr<io::ReadResult> nothing = child_->read(block);
    if (nothing.ok() && nothing->kind != io::ReadResult::Kind::kEof) return;
    if (!child_->exit().exited) return;
    child_.reset();
  }
  if (clock_.now_ns() < start_at_ns_) return;
  start_at_ns_ = clock_.now_ns() + kRestNs;
  start().IgnoreError();  // tried again; the nodes say that they do not reach it
}

Status DevEtcd::start() {
  RS_RETURN_IF_ERROR(make_durably(folder_, &directory_));
  RS_ASSIGN_OR_RETURN(lock, directory_.open(folder_ + "/lock", io::OpenMode::kCreate));
  RS_ASSIGN_OR_RETURN(holder, lock->lock(""));
  if (holder != 0) return absl::UnavailableError("the etcd of an earlier cluster is still running");
  StatusOr<std::unique_ptr<io::Child>> child =
      children_.start({.argv = etcd_words(folder_), .stderr_path = folder_ + "/errors", .stdin_file = lock.get()});
  if (!child.ok()) return child.status();
  child_ = *std::move(child);
  return Ok();
}
}  // namespace rs
