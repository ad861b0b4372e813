#include "plan/syntax/pipeline_tree.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "engine/graph.h"
#include "plan/syntax/job_text.h"

namespace rs {
namespace {
void set_end(const Branch& branch, PipelineTree* tree) {
  tree->sink = branch.sink;
  if (branch.kind == Branch::Kind::kResult) tree->written_result = branch.name;
}

PipelineTree subtree_of(const JobSpec& job, PipelineId id) {
  PipelineTree tree;
  if (id.branch == 0) {
    tree.source = job.source_of(id.input);
  } else if (const Branch& own = job.branches[id.branch - 1]; own.kind == Branch::Kind::kReader) {
    tree.read_result = own.name;
  } else {
    set_end(own, &tree);
  }
  const size_t pipeline = job.pipeline(id.input, id.branch);
  for (const StageSpec& stage : job.stages) {
    if (job.ends_also(stage)) {
      const Branch& end = job.branches[stage.other_branch - 1];
      if (const PipelineId host = end.host.value_or(id); job.pipeline(host.input, host.branch) != pipeline) continue;
      PipelineTree other = subtree_of(job, {stage.input, stage.branch});
      set_end(end, &other);
      tree.steps.push_back({linking_stage("also"), std::make_shared<const PipelineTree>(std::move(other))});
    } else if (job.pipeline_of(stage) == pipeline && !is_untyped(job, stage)) {
      tree.steps.push_back({stage});
      if (stage.link != StageSpec::Link::kNone)
        tree.steps.back().other =
            std::make_shared<const PipelineTree>(subtree_of(job, {stage.other_input, stage.other_branch}));
    }
  }
  return tree;
}

class JobAssembler {
 public:
  StatusOr<JobSpec> assemble(const PipelineTree& tree) {
    job_.source = tree.source;
    job_.sink = tree.sink;
    RS_RETURN_IF_ERROR(add_steps(tree, {}));
    return std::move(job_);
  }

 private:
  Status add_steps(const PipelineTree& tree, PipelineId id) {
    for (const PipelineTree::Step& step : tree.steps) RS_RETURN_IF_ERROR(add_step(step, id));
    return Ok();
  }

  Status add_step(const PipelineTree::Step& step, PipelineId id) {
    StageSpec stage = step.stage;
    stage.input = id.input;
    stage.branch = id.branch;
    if (stage.is_tee()) return add_branch(*step.other, std::move(stage));
    if (step.other != nullptr) {
      RS_ASSIGN_OR_RETURN(other, add_input(*step.other));
      if (!stage.has_second_input()) return end_also(*step.other, other, id);
      stage.other_input = other.input;
      stage.other_branch = other.branch;
    }
    job_.stages.push_back(std::move(stage));
    return Ok();
  }

  Status add_branch(const PipelineTree& tree, StageSpec tee) {
    RS_ASSIGN_OR_RETURN(branch, open_branch({}, std::move(tee)));
    RS_RETURN_IF_ERROR(add_steps(tree, branch));
    return end_branch(tree, branch);
  }

  Status end_also(const PipelineTree& tree, PipelineId own, PipelineId host) {
    RS_ASSIGN_OR_RETURN(branch, open_branch({.host = host}, untyped_tee(own)));
    return end_branch(tree, branch);
  }

  StatusOr<PipelineId> add_input(const PipelineTree& tree) {
    RS_ASSIGN_OR_RETURN(id, tree.read_result.empty() ? add_source(tree.source) : add_reader(tree.read_result));
    RS_RETURN_IF_ERROR(add_steps(tree, id));
    return id;
  }

  StatusOr<PipelineId> add_source(const SourceSpec& source) {
    if (job_.inputs() == kMaxInputs)
      return make_error(ErrorId::kBadStage, absl::StrCat("a job can have at most ", kMaxInputs, " sources"));
    job_.joined.push_back(source);
    return PipelineId{static_cast<uint32_t>(job_.joined.size())};
  }

  StatusOr<PipelineId> add_reader(const std::string& name) {
    const auto result = std::ranges::find(job_.branches, name, &Branch::name);
    if (result == job_.branches.end()) return make_error(ErrorId::kBadSource, "no earlier stage writes result:" + name);
    const PipelineId written{result->input, static_cast<uint32_t>(result - job_.branches.begin()) + 1};
    return open_branch({.kind = Branch::Kind::kReader, .name = name}, untyped_tee(written));
  }

  static StageSpec untyped_tee(PipelineId id) {
    StageSpec tee = linking_stage("tee");
    tee.input = id.input;
    tee.branch = id.branch;
    return tee;
  }

  StatusOr<PipelineId> open_branch(Branch branch, StageSpec tee) {
    if (job_.branches.size() == kMaxBranches)
      return make_error(ErrorId::kBadStage, absl::StrCat("a job can have at most ", kMaxBranches, " branches"));
    tee.other_input = branch.input = tee.input;
    job_.branches.push_back(std::move(branch));
    tee.other_branch = static_cast<uint32_t>(job_.branches.size());
    const PipelineId id{tee.other_input, tee.other_branch};
    job_.stages.push_back(std::move(tee));
    return id;
  }

  Status end_branch(const PipelineTree& tree, PipelineId id) {
    const std::string& name = tree.written_result;
    if (!name.empty() && std::ranges::count(job_.branches, name, &Branch::name) > 0)
      return make_error(ErrorId::kBadSink, "the job already has a result named " + name);
    if (tree.sink.path.ends_with('/') && !tree.sink.is_external() && tree.sink.partitions.empty())
      return make_error(ErrorId::kBadSink, "a branch cannot write a file for each task");
    Branch& branch = job_.branches[id.branch - 1];
    branch.kind = name.empty() ? Branch::Kind::kSink : Branch::Kind::kResult;
    branch.name = name;
    branch.sink = tree.sink;
    return Ok();
  }

  JobSpec job_;
};
}  // namespace

StageSpec linking_stage(std::string verb) {
  StageSpec stage{.kind = StageSpec::Kind::kVerb,
                  .argv = {verb},
                  .text = std::move(verb),
                  .arguments = "()",
                  .as_typed = true,
                  .second = {0, 2}};
  if (stage.type() == VerbType::kTee) stage.link = StageSpec::Link::kTee;
  if (stage.type() == VerbType::kUnion) stage.link = StageSpec::Link::kUnion;
  return stage;
}

PipelineTree tree_of(const JobSpec& job) {
  PipelineTree tree = subtree_of(job, {});
  tree.sink = job.sink;
  return tree;
}

StatusOr<JobSpec> job_of(const PipelineTree& tree) { return JobAssembler().assemble(tree); }
}  // namespace rs
