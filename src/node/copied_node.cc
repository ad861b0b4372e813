#include "node/copied_node.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "io/durable_file.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "membership/duplicates.h"
#include "node/refusing_api.h"

namespace rs {
namespace {
// Returns the members that have introduced themselves. Connections are closed; their owners dial again.
std::vector<membership::Member> take_introductions(io::Network* network, const membership::Codec& codec) {
  std::vector<membership::Member> members;
  for (const io::NetEvent& event : network->take()) {
    if (const auto* accepted = std::get_if<io::Accepted>(&event)) network->close(accepted->connection);
    const auto* datagram = std::get_if<io::Datagram>(&event);
    if (datagram == nullptr) continue;
    const auto content = codec.open_datagram(datagram->bytes, [](uint16_t) { return std::nullopt; });
    if (!content) continue;
    for (const membership::Update& update : content->updates) {
      const auto* alive = std::get_if<membership::Alive>(&update);
      if (alive && alive->member.id.address == datagram->from) members.push_back(alive->member);
    }
  }
  return members;
}

std::pair<std::string, std::string> read_last_home(const NodePaths& paths, io::Directory* directory) {
  constexpr size_t kMostHomeBytes = 512;
  return absl::StrSplit(io::read_whole(paths.folder + "/last-home", kMostHomeBytes, directory).value_or(""), '\n');
}
}  // namespace

StatusOr<std::optional<membership::Member>> CopyCheck::find_original() {
  constexpr int kQuestions = 5;
  constexpr size_t kMostAddressBytes = 256;
  const std::string saved = io::read_whole(paths.folder + "/address", kMostAddressBytes, &directory).value_or("");
  const StatusOr<io::Endpoint> former = io::parse_endpoint(saved.substr(0, saved.find('\n')));
  if (former.ok() && *former == self.id.address) return std::nullopt;
  for (int i = 0; i < kQuestions && former.ok() && former->kind == self.id.address.kind; ++i) {
    const membership::Message question = membership::WhoAreYou{self.id.tag()};
    network.send_datagram(*former, codec.seal_datagram(encode(question)));
    io::nap_ns(60 * kMillisecond);
    for (const membership::Member& member : take_introductions(&network, codec))
      if (member.id.node == self.id.node) return member;
  }
  RS_RETURN_IF_ERROR(replace_durably(paths.folder, "/address", self.id.address.text() + "\n", &directory));
  return std::nullopt;
}

void CopyCheck::stay_out(const membership::Member& original, std::vector<io::Endpoint> seeds,
                         const std::function<void(const Status&)>& tell) {
  RS_CHECK(original.id.node == self.id.node, "both claim to be one node");
  RS_CHECK(self.id.generation <= original.id.generation, "the copy does not take the original's place");
  const std::string text = membership::Duplicates::Pair{.members = {original, self}}.text() + " have the same identity";
  const Status why = make_error(ErrorId::kNodeBusy, text + ": the copy cannot join the cluster",
                                {{"next", "stop this node, remove " + paths.folder +
                                              ", and restart the node with a name that no other node has"}});
  log_event(LogLevel::kWarn, "duplicate", {{"node", original.name}, {"detail", text}});
  RefusingApi api(paths, why);
  if (tell) tell(why);
  seeds.push_back(original.id.address);
  const membership::Message news = membership::News{self.id.tag()};
  const std::string datagram = codec.seal_datagram(encode(news, encode(membership::Update(membership::Alive{self}))));
  do {
    for (const io::Endpoint& to : seeds) network.send_datagram(to, datagram);
    take_introductions(&network, codec);
  } while (api.serve(400 * kMillisecond));
}

// The file `home` is never written again, so only a copy changes its inode. A clone of the whole disk keeps the inode,
// but needs another host to run beside its original. The port is left out, because `dev cluster` picks new ones.
StatusOr<std::string> identify_home(const NodePaths& paths, const io::Endpoint& listens, io::Directory* directory) {
  const std::string path = paths.folder + "/home";
  if (absl::IsNotFound(directory->stat(path).status()))
    RS_RETURN_IF_ERROR(replace_durably(paths.folder, "/home", "", directory));
  const StatusOr<io::FileStat> file = directory->stat(path);
  if (!file.ok()) return folder_refused(paths.folder, file.status());
  return absl::StrCat(listens.host, " inode ", file->inode, " of ", file->ctime_ns);
}

// The file has the host of the running process, or nothing, on its first line, and the home on its second. A snapshot
// of a running node's disk therefore names a host, and counts as a copy at any other.
StatusOr<std::string> inherit_home(const NodePaths& paths, const std::string& home, io::Directory* directory) {
  const size_t space = home.find(' ');
  RS_CHECK(space != home.npos, "a home begins with its host");
  const std::string host = home.substr(0, space);
  const auto [holder, last] = read_last_home(paths, directory);
  const bool is_same = last.ends_with(home.substr(space)) && (holder.empty() || holder == host);
  const std::string chosen = is_same ? last : home;
  RS_RETURN_IF_ERROR(replace_durably(paths.folder, "/last-home", host + "\n" + chosen, directory));
  return chosen;
}

Status release_address(const NodePaths& paths, io::Directory* directory) {
  return replace_durably(paths.folder, "/last-home", "\n" + read_last_home(paths, directory).second, directory);
}

Status report_replaced(const NodePaths& paths) {
  log_event(LogLevel::kError, "a copy of this node's directory has taken over; leaving the cluster");
  return make_error(ErrorId::kNodeReplaced,
                    "a copy of " + paths.folder + " has taken over this node: this process stays out of the cluster",
                    {{"next", "stop this process; to use this directory again, stop the copy and restart the node"}});
}

void stay_replaced(const NodePaths& paths, const Status& why, const std::function<void(const Status&)>& tell) {
  RS_CHECK(error_id(why) == ErrorId::kNodeReplaced, "only a replaced node waits to be stopped");
  const auto lock = lock_node(paths, io::real_directory().get());
  if (!lock.ok()) return;
  RefusingApi api(paths, why);
  if (tell) tell(why);
  while (api.serve(kSecond)) {
  }
}
}  // namespace rs
