#include "node/node_core.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "meta/message.h"
#include "node/frame_types.h"
#include "node/views/view_frames.h"

namespace rs {
StatusOr<std::unique_ptr<NodeCore>> NodeCore::open(const NodeCoreOptions& options, const NodeCoreDeps& deps) {
  RS_CHECK(options.member.node == options.files.node && options.member.node == options.jobs.node,
           "members, replicas and processes are placed by one id");
  std::unique_ptr<NodeCore> core(new NodeCore(options, deps));
  StatusOr<std::unique_ptr<NodeFiles>> files = NodeFiles::open(
      options.files, {deps.clock, deps.random, deps.directory, deps.network, deps.files_meta, deps.runner, deps.wake});
  if (!files.ok()) return files.status();
  core->files_ = *std::move(files);
  core->file_deps_.emplace(files::Deps{core->files_->files(), deps.clock, deps.random,
                                       [core = core.get()] { return core->members_.view(); },
                                       [core = core.get()] { core->news_ = true; }});
  core->storage_.emplace(*core->file_deps_, options.streams);
  core->jobs_.emplace(
      options.jobs, JobHost::Deps{deps.clock, deps.random, deps.directory, deps.network, deps.jobs_meta, deps.children,
                                  *core->file_deps_, *core->storage_, deps.job_network, deps.external, deps.wake});
  core->storage_->check_partitions_with(
      [jobs = &*core->jobs_] { return jobs->check_releases("a partitioned stream", kLevel040); });
  return core;
}

NodeCore::NodeCore(const NodeCoreOptions& options, const NodeCoreDeps& deps)
    : deps_(deps),
      members_(options.member, {deps.clock, deps.random, deps.network, deps.identity},
               [this](const membership::Event& event) {
                 deps_.tell(event);
                 news_ = true;
               }),
      queries_({options.member.name, options.member.node, options.member.address},
               {&deps.network, &deps.logs, &deps.children, &deps.clock}) {
  RS_CHECK(deps.wake && deps.tell, "a node is woken and heard");
}

void NodeCore::handle(io::NetEvent* event) {
  if (!jobs_->handle(*event) && !files_->handle(event) && !members_.handle(*event)) queries_.take(*event);
}

io::Wake NodeCore::step(const std::function<bool()>& serve) {
  RS_CHECK(serve && files_ && jobs_, "all parts are open before the first step");
  queries_.step();
  files_->see(members_.view());
  int64_t next_ns = files_->step();
  if (files_->files().host().replaced()) return {};  // H19: the node's tasks belong to the copy now.
  storage_->step();
  jobs_->see_cuts(deps_.network.cut());
  const int64_t jobs_ns = jobs_->step();
  const bool more = serve() || jobs_->has_news();
  const bool asked = files_->files().caller().due_ns() <= deps_.clock.now_ns();  // by tasks: they wait for their logs
  if (std::exchange(news_, false) || asked) next_ns = files_->step();
  const int64_t storage_ns = storage_->step();  // It takes up the requests of this node, and may call the file system.
  next_ns = std::min({next_ns, storage_ns, files_->files().caller().due_ns()});
  const io::Wake queries = queries_.step();  // their streams were read
  next_ns = std::min({next_ns, jobs_ns, members_.step()});
  next_ns = std::min(next_ns, deps_.network.step(*members_.view()));
  if (more || news_ || queries.kind == io::Wake::Kind::kAgain) return {io::Wake::Kind::kAgain};
  if (queries.kind == io::Wake::Kind::kAt) next_ns = std::min(next_ns, queries.at_ns);
  return next_ns == INT64_MAX ? io::Wake{} : io::Wake{io::Wake::Kind::kAt, next_ns};
}

void NodeCore::close() { files_->close(); }

std::map<uint16_t, uint32_t> node_frame_bounds() {
  std::map<uint16_t, uint32_t> all = frame_bounds();
  for (const auto& part :
       {query_frame_bytes(), hydfs::frame_bounds(), io::meta_frame_bytes(), job_frame_bounds(), view_frame_bounds()})
    for (const auto& [type, bytes] : part)
      RS_CHECK(all.emplace(type, bytes).second, "no two parts of a node share a type of frames");
  return all;
}
}  // namespace rs
