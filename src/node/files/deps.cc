#include "node/files/deps.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "hydfs/name.h"
#include "hydfs/placement.h"

namespace rs::files {
std::string ring_text(uint64_t point) { return absl::StrFormat("%016x", point); }

FileReplica replica_of(const Deps& deps, const Uuid& node) {
  FileReplica replica{uuid_text(node), "", ring_text(hydfs::ring_point(node)), 0};
  const auto view = deps.view();  // it must live as long as its members are looked at
  for (const membership::ListedMember& listed : view->members) {
    if (listed.member.id.node != node) continue;
    replica.node = listed.member.name;
    replica.address = listed.member.id.address.text();
  }
  return replica;
}

FileInfo info_of(const hydfs::FileFact& fact) {
  FileInfo info;
  info.name = fact.name;
  info.id = uuid_text(fact.id);
  info.ring_id = ring_text(hydfs::ring_point(hydfs::group_of(fact.name)));
  info.size = fact.size;
  info.appends = fact.appends;
  return info;
}

void find_replicas(const Deps& deps, Calls* calls, const FileAt& file,
                   std::function<void(std::vector<FileReplica>, std::vector<FileProblem>)> done) {
  const std::string& name = file.name;
  const hydfs::GroupId group = hydfs::group_of(name);
  const hydfs::ViewRecord record = deps.fs.host().authority().record(group);
  struct Found {
    size_t missing = 0;
    std::map<Uuid, uint64_t> bytes;
    std::vector<FileProblem> problems;
  };
  const auto found = std::make_shared<Found>();  // shared by the callbacks
  std::vector<Uuid> nodes = deps.fs.host().living();
  for (const hydfs::Member& member : record.members)
    if (std::find(nodes.begin(), nodes.end(), member.node) == nodes.end())
      found->problems.push_back({replica_of(deps, member.node).node, name, "is not alive"});
  found->missing = nodes.size();
  const auto finish = [&deps, found, group, done = std::move(done)] {
    std::vector<Uuid> holders;
    for (const auto& [node, bytes] : found->bytes) holders.push_back(node);
    std::vector<FileReplica> replicas;
    for (const Uuid& node : hydfs::successors(group, holders)) {
      replicas.push_back(replica_of(deps, node));
      replicas.back().bytes = found->bytes[node];
    }
    done(std::move(replicas), std::move(found->problems));
  };
  for (const Uuid& node : nodes) {
    hydfs::LookAsk look{name, true, "", std::nullopt, true};
    if (record.member(node) != nullptr) look.raw = false, look.token = file.index;
    calls->call_node(node, {0, group, std::move(look)}, [&deps, found, node, name, finish](const auto& reply) {
      if (!reply.ok()) found->problems.push_back({replica_of(deps, node).node, name, "is not responding"});
      if (reply.ok() && reply->kind == hydfs::Reply::Kind::kFiles) found->bytes[node] = reply->files.front().size;
      if (--found->missing == 0) finish();
    });
  }
}

Uuid new_uuid(io::Random& random) {
  const uint64_t high = random.next();
  return random_uuid(high, random.next());
}

void Calls::look_up(const std::string& name, Done done) {
  call({0, hydfs::group_of(name), hydfs::LookAsk{.name = name, .exact = true}}, std::move(done));
}

void Calls::remove(const std::string& name, const Uuid& file, Done done) {
  call({0, hydfs::group_of(name), hydfs::SubmitAsk{hydfs::deletion_of(file), nullptr}}, std::move(done));
}
}  // namespace rs::files
