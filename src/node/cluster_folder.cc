#include "node/cluster_folder.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "io/durable_file.h"
#include "io/local_path.h"
#include "io/path.h"
#include "io/real/secret_file.h"
#include "io/real/signals.h"
#include "membership/member.h"
#include "plan/stored/identity.h"

namespace rs {
namespace {
// The file of the token has the form of a key that was never replaced.
StatusOr<io::KeyRing> checked_secret(const std::string& path, const StatusOr<std::string>& found) {
  if (found.status().message().find("is a symbolic link") != std::string::npos)
    return make_error(ErrorId::kOpenSecret, absl::StrCat("could not use a secret file: ", found.status().message()),
                      {{"next", "remove the link; name a mounted key with the setting key-file"}});
  if (found.status().code() == absl::StatusCode::kPermissionDenied)
    return make_error(ErrorId::kOpenSecret, absl::StrCat("could not use a secret file: ", found.status().message()),
                      {{"next",
                        "make it your own file with mode 600 (chmod 600); on loopback only, you can instead remove it "
                        "and restart all nodes"}});
  if (!found.ok()) return found.status();
  if (const std::optional<io::KeyRing> ring = io::parse_key_ring(*found)) return *ring;
  return make_error(ErrorId::kOpenSecret, path + " does not contain 64 hexadecimal digits and a newline",
                    {{"next", "copy it from another machine; on loopback, remove it and restart all nodes"}});
}

StatusOr<io::KeyRing> open_secret(const std::string& path, io::Random* random) {
  return checked_secret(path, io::read_or_make_secret(path, io::new_secret(random) + "\n"));
}

// n2 before n10: the digits at the end count as a number.
bool before(const std::string& a, const std::string& b) {
  const auto stem = [](const std::string& name) { return name.find_last_not_of("0123456789") + 1; };
  const std::string_view left(a.data(), stem(a)), right(b.data(), stem(b));
  if (left != right) return left < right;
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}
}  // namespace

NodePaths ClusterFolder::node(const std::string& name) const {
  RS_CHECK(valid_node_name(name), "a name was checked before it became a path");
  const std::string folder = path + "/" + name;
  return {
      folder,          folder + "/lock",         folder + "/identity", folder + "/config.yaml", folder + "/api.sock",
      folder + "/log", folder + "/log/node.log", folder + "/errors"};
}

StatusOr<ClusterFolder> find_cluster(const std::string& given, const Environment& environment,
                                     const std::string& working_directory) {
  const std::string named = given.empty() ? environment("RAINSTORM_CLUSTER").value_or("") : given;
  RS_RETURN_IF_ERROR(io::check_local_path(given.empty() ? "RAINSTORM_CLUSTER" : "--cluster", named));
  if (!named.empty()) return ClusterFolder{io::absolute_path(named, working_directory)};
  const std::string state = environment("XDG_STATE_HOME").value_or("");
  RS_RETURN_IF_ERROR(io::check_local_path("XDG_STATE_HOME", state));
  if (state.starts_with('/')) return ClusterFolder{io::absolute_path(state + "/rainstorm-cluster", "/")};
  const std::string home = environment("HOME").value_or("");
  if (home.starts_with('/')) return ClusterFolder{io::absolute_path(home + "/.local/state/rainstorm-cluster", "/")};
  return make_error(ErrorId::kUsage, "could not determine the cluster directory",
                    {{"next", "set RAINSTORM_CLUSTER to the cluster directory, or set HOME"}});
}

bool valid_node_name(std::string_view name) {
  constexpr std::array<std::string_view, 4> kTaken = {"key", "token", "dev.lock", "etcd"};
  return membership::valid_name(name) && name[0] != '.' &&
         std::find(kTaken.begin(), kTaken.end(), name) == kTaken.end();
}

StatusOr<std::vector<std::string>> node_names(const ClusterFolder& cluster, io::Directory* directory) {
  std::vector<std::string> names;
  const StatusOr<std::vector<std::string>> entries = directory->list(cluster.path);
  if (absl::IsPermissionDenied(entries.status())) return cluster_denied(cluster, entries.status());
  for (const std::string& name : entries.value_or(std::vector<std::string>{})) {
    if (!valid_node_name(name)) continue;
    const NodePaths node = cluster.node(name);
    if (directory->stat(node.identity).ok() || directory->stat(node.api_socket).ok()) names.push_back(name);
  }
  std::sort(names.begin(), names.end(), before);
  return names;
}

StatusOr<ClusterSecrets> open_secrets(const ClusterFolder& cluster, io::Directory* directory, io::Random* random) {
  if (const Status made = make_durably(cluster.path, directory); !made.ok()) return folder_refused(cluster.path, made);
  const StatusOr<io::KeyRing> key = open_secret(cluster.key(), random);
  const StatusOr<io::KeyRing> token = open_secret(cluster.token(), random);
  for (const StatusOr<io::KeyRing>* secret : {&key, &token})
    if (!secret->ok()) return folder_refused(cluster.path, secret->status());
  return ClusterSecrets{key->keys[0], token->keys[0], *key};
}

StatusOr<std::string> read_token(const ClusterFolder& cluster) {
  RS_ASSIGN_OR_RETURN(token, checked_secret(cluster.token(), io::read_secret(cluster.token())));
  return token.keys[0];
}

StatusOr<io::KeyRing> read_key(const ClusterFolder& cluster) {
  return checked_secret(cluster.key(), io::read_secret(cluster.key()));
}

StatusOr<int64_t> lock_soon(io::File* file, std::string_view note) {
  StatusOr<int64_t> holder = file->lock(note);
  for (int i = 1; i < kLockTries && holder.ok() && *holder != 0; ++i) {
    io::nap_ns(kLockNapNs);
    holder = file->lock(note);
  }
  return holder;
}

StatusOr<std::unique_ptr<io::File>> lock_node(const NodePaths& node, io::Directory* directory) {
  if (const Status made = make_durably(node.log_root, directory); !made.ok()) return folder_refused(node.folder, made);
  StatusOr<std::unique_ptr<io::File>> file = directory->open(node.lock, io::OpenMode::kCreate);
  if (!file.ok()) return folder_refused(node.folder, file.status());
  const StatusOr<int64_t> holder = lock_soon(file->get(), "rainstorm node\n");
  if (!holder.ok()) return folder_refused(node.folder, holder.status());
  if (*holder == 0) return file;
  return make_error(ErrorId::kNodeBusy,
                    absl::StrCat("a node is already running in ", node.folder, ": process ", *holder),
                    {{"next", "stop that node, or choose another --name"}});
}

Status cluster_denied(const ClusterFolder& cluster, const Status& why) {
  RS_CHECK(!why.ok(), "there is a reason");
  return make_error(ErrorId::kClusterDenied,
                    absl::StrCat("the cluster in ", cluster.path, " belongs to another user: ", why.message()),
                    {{"next", "run the command as that user, or choose another directory with --cluster"}});
}

Status folder_refused(const std::string& path, const Status& why) {
  switch (why.code()) {
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kNotFound:
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
      if (error_id(why)) return why;
      return make_error(
          ErrorId::kNodeFolder, absl::StrCat("could not use directory ", path, ": ", why.message()),
          {{"next",
            "fix its permissions, or choose another directory (--dir; --cluster for node init and node join)"}});
    default:
      return why;
  }
}
}  // namespace rs
