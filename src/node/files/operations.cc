// List, stat, remove, merge, check, usage: a few questions to the replicas, and rows.
#include <algorithm>
#include <deque>
#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "hydfs/name.h"
#include "node/files/deps.h"

namespace rs::files {
namespace {
class Operation : public FileOperation {
 public:
  Operation(const Deps& deps, const FileOrder& order) : deps_(deps), order_(order), calls_(deps, order.patience_ms) {}
  FileStep next() override {
    advance();
    if (steps_.empty()) return {};
    FileStep step = std::move(steps_.front());
    steps_.pop_front();
    return step;
  }

 protected:
  virtual void advance() {}  // before each look: is there more to ask?
  void row(FileInfo file) { steps_.push_back({.kind = FileStep::Kind::kFile, .file = std::move(file)}); }
  void problem(FileProblem problem) {
    steps_.push_back({.kind = FileStep::Kind::kProblem, .problem = std::move(problem)});
  }
  void end(const Status& status) {
    if (!std::exchange(ended_, true)) steps_.push_back({.kind = FileStep::Kind::kEnd, .status = status});
    deps_.news();
  }
  bool ended() const { return ended_; }
  hydfs::GroupId group() const { return hydfs::group_of(order_.name); }

  const Deps& deps_;
  const FileOrder order_;
  Calls calls_;
  std::deque<FileStep> steps_;

 private:
  bool ended_ = false;
};

// Asks all groups, and collects what has a name that begins so. A group that can't answer hides its own files, and no
// others.
class Walk : public Operation {
 public:
  Walk(const Deps& deps, const FileOrder& order, bool raw) : Operation(deps, order), raw_(raw) {}

 protected:
  virtual void collected(std::vector<hydfs::FileFact> facts) = 0;  // all that could be told, by name
  size_t silent() const { return silent_; }                        // groups

  void advance() override {
    if (!std::exchange(begun_, true))
      for (uint16_t number = 0; number < hydfs::kGroups; ++number) page(hydfs::GroupId(number), "");
    if (done_ || calls_.open() > 0) return;
    done_ = true;
    if (facts_.empty() && silent_ > 0) return end(why_);
    if (silent_ > 0)
      problem({"", "",
               absl::StrCat("could not list the files of ", silent_,
                            silent_ == 1 ? " placement group" : " placement groups", ": ", report_of(why_).message)});
    std::sort(facts_.begin(), facts_.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
    collected(std::move(facts_));
  }

 private:
  void page(hydfs::GroupId group, const std::string& after, int tries = 1) {
    hydfs::Ask ask{0, group, hydfs::LookAsk{order_.name, false, after, std::nullopt, raw_}};
    const auto told = [this, group, after, tries](const StatusOr<hydfs::Reply>& reply) {
      constexpr int64_t kTryMs = 3'000;  // So long a call to one node waits. One that has just started may need longer.
      if (!reply.ok() && raw_ && order_.patience_ms >= kTryMs * (tries + 1)) return page(group, after, tries + 1);
      if (!reply.ok()) return ++silent_, why_ = reply.status(), void();
      for (const hydfs::FileFact& fact : reply->files) facts_.push_back(fact);
      if (reply->more) page(group, reply->files.back().name);
    };
    if (!raw_) return calls_.call(std::move(ask), told);
    if (deps_.fs.host().groups().count(group) > 0 || !deps_.fs.host().can_list(group))
      calls_.call_node(deps_.fs.host().options().node, std::move(ask), told);
  }

  const bool raw_;
  bool begun_ = false, done_ = false;
  size_t silent_ = 0;
  Status why_;  // one of them is
  std::vector<hydfs::FileFact> facts_;
};

class List final : public Walk {
 public:
  List(const Deps& deps, const FileOrder& order, bool here) : Walk(deps, order, here), here_(here) {}

 private:
  void collected(std::vector<hydfs::FileFact> facts) override {
    for (const hydfs::FileFact& fact : facts) {
      FileInfo info = info_of(fact);
      if (here_) {
        info.replicas.push_back(replica_of(deps_, deps_.fs.host().options().node));
        info.replicas.back().bytes = fact.size;
      } else {
        info.nodes = member_names(hydfs::group_of(fact.name));
      }
      row(std::move(info));
    }
    end(Ok());
  }
  const std::vector<std::string>& member_names(hydfs::GroupId group) {
    const auto [names, is_new] = names_.try_emplace(group);
    if (!is_new) return names->second;
    const hydfs::ViewRecord record = deps_.fs.host().authority().record(group);
    for (const hydfs::Member& member : record.members) names->second.push_back(replica_of(deps_, member.node).node);
    std::ranges::sort(names->second);
    return names->second;
  }
  const bool here_;
  std::map<hydfs::GroupId, std::vector<std::string>> names_;
};

// One file: what it is, and who holds it.
class One : public Operation {
 public:
  One(const Deps& deps, const FileOrder& order) : Operation(deps, order) {
    if (const Status name = hydfs::check_name(order.name); !name.ok()) {
      end(name);
      return;
    }
    calls_.call({0, group(), hydfs::LookAsk{order.name, true, "", std::nullopt, false}},
                [this](const StatusOr<hydfs::Reply>& reply) {
                  if (!reply.ok()) return end(reply.status());
                  if (reply->kind != hydfs::Reply::Kind::kFiles) return end(missing(order_.name));
                  commit_ = reply->index;
                  fact_ = reply->files.front();
                  found();
                });
  }

 protected:
  virtual void found() { tell_replicas(); }
  void tell_replicas() {
    find_replicas(deps_, &calls_, {order_.name, commit_}, [this](auto replicas, auto problems) {
      FileInfo info = info_of(fact_);
      info.replicas = std::move(replicas);
      for (FileProblem& each : problems) problem(std::move(each));
      row(std::move(info));
      end(Ok());
    });
  }
  hydfs::FileFact fact_;
  hydfs::LogIndex commit_;
};

class Remove final : public One {
 public:
  using One::One;

 private:
  void found() override {
    calls_.call({0, group(), hydfs::SubmitAsk{hydfs::deletion_of(fact_.id), nullptr}},
                [this](const StatusOr<hydfs::Reply>& reply) {
                  if (!reply.ok()) return end(reply.status());
                  if (reply->kind != hydfs::Reply::Kind::kDone) return end(refusal(reply->verdict, order_.name));
                  row(info_of(fact_));
                  end(Ok());
                });
  }
};

// What is committed is on all members (H5); when each of them shows it, all show the same.
class Merge final : public One {
 public:
  using One::One;

 private:
  void found() override {
    const hydfs::ViewRecord record = deps_.fs.host().authority().record(group());
    left_ = record.members.size();
    for (const hydfs::Member& member : record.members) {
      hydfs::LookAsk look{order_.name, true, "", commit_, false};
      calls_.call_node(member.node, {0, group(), std::move(look)}, [this](const StatusOr<hydfs::Reply>& reply) {
        if (!reply.ok()) return end(reply.status());
        if (--left_ == 0) tell_replicas();
      });
    }
  }
  size_t left_ = 0;
};

// All replicas of all files, byte by byte: the digests of what each of them reads from its own disk.
class Check final : public Walk {
 public:
  Check(const Deps& deps, const FileOrder& order) : Walk(deps, order, false) {}

 private:
  struct Copy {
    Uuid node;
    uint64_t size = 0, digest = 0;
    std::string trouble;
  };
  void collected(std::vector<hydfs::FileFact> facts) override {
    facts_.assign(facts.begin(), facts.end());
    problems_ = silent();
    next_file();
  }
  void next_file() {
    if (facts_.empty()) {
      return end(problems_ == 0
                     ? Ok()
                     : make_error(ErrorId::kFsDiffers,
                                  absl::StrCat(problems_, " replicas are inconsistent or could not be compared")));
    }
    copies_.clear();
    const hydfs::GroupId group = hydfs::group_of(facts_.front().name);
    for (const hydfs::Member& member : deps_.fs.host().authority().record(group).members)
      copies_.push_back({member.node});
    left_ = copies_.size();
    for (size_t i = 0; i < copies_.size(); ++i) read(i, group);
  }
  void read(size_t i, hydfs::GroupId group) {
    hydfs::BytesAsk ask{facts_.front().id, copies_[i].size, hydfs::kMaxPayloadBytes, std::nullopt, true};
    calls_.call_node(copies_[i].node, {0, group, ask}, [this, i, group](const StatusOr<hydfs::Reply>& reply) {
      Copy& copy = copies_[i];
      if (!reply.ok()) copy.trouble = "is not responding or cannot read its replica";
      if (reply.ok() && reply->kind == hydfs::Reply::Kind::kNoFile) copy.trouble = "has no replica";
      if (copy.trouble.empty() && !reply->text.empty()) {
        copy.size += reply->text.size();
        copy.digest = hash64(reply->text, copy.digest);
        return read(i, group);
      }
      if (--left_ == 0) compare();
    });
  }
  void compare() {
    const hydfs::FileFact fact = facts_.front();
    facts_.pop_front();
    const uint64_t before = problems_;
    const size_t copies = deps_.fs.host().copies();
    if (copies_.size() < copies) tell("", fact, absl::StrCat(copies_.size(), " of ", copies, " replicas"));
    for (const Copy& copy : copies_) {
      const std::string node = replica_of(deps_, copy.node).node;
      if (!copy.trouble.empty())
        tell(node, fact, copy.trouble);
      else if (copy.size < fact.size)  // appends may have made it longer meanwhile
        tell(node, fact, absl::StrCat("has ", copy.size, " of ", fact.size, " bytes"));
      else if (copy.size == copies_.front().size && copy.digest != copies_.front().digest)
        tell(node, fact, absl::StrCat("differs from ", replica_of(deps_, copies_.front().node).node));
    }
    if (problems_ == before) row(info_of(fact));
    next_file();
  }
  void tell(const std::string& node, const hydfs::FileFact& fact, const std::string& what) {
    ++problems_;
    problem({node, fact.name, what});
  }

  std::deque<hydfs::FileFact> facts_;
  std::vector<Copy> copies_;
  size_t left_ = 0;
  uint64_t problems_ = 0;
};

// What each node stores.
class Usage final : public Operation {
 public:
  Usage(const Deps& deps, const FileOrder& order) : Operation(deps, order) {
    for (const Uuid& node : deps.fs.host().living()) nodes_.push_back(node);
    // This node answers once it knows the groups; before that all nodes would seem to store nothing.
    calls_.call_node(deps.fs.host().options().node, {0, hydfs::GroupId(0), hydfs::HealthAsk()},
                     [this](const StatusOr<hydfs::Reply>& reply) { reply.ok() ? begin_node() : end(reply.status()); });
  }

 private:
  void begin_node() {
    if (nodes_.empty()) return end(Ok());
    usage_ = {};
    const FileReplica named = replica_of(deps_, nodes_.front());
    usage_.node = named.node;
    usage_.address = named.address;
    left_ = 1;  // this loop: no page ends the node before all have begun
    const hydfs::Authority& authority = deps_.fs.host().authority();
    for (const hydfs::GroupId group : authority.groups())
      if (authority.record(group).member(nodes_.front()) != nullptr) ++left_, page(group, "");
    end_page();
  }
  void page(hydfs::GroupId group, const std::string& after) {
    hydfs::LookAsk look{order_.name, false, after, std::nullopt, true};
    calls_.call_node(nodes_.front(), {0, group, std::move(look)}, [this, group](const StatusOr<hydfs::Reply>& reply) {
      if (!reply.ok()) {
        problem({usage_.node, "", absl::StrCat("is not responding for placement group ", group.value)});
        return end_page();
      }
      usage_.disk_bytes = std::max(usage_.disk_bytes, reply->size);
      for (const hydfs::FileFact& fact : reply->files) ++usage_.files, usage_.bytes += fact.size;
      if (reply->more) return page(group, reply->files.back().name);
      end_page();
    });
  }
  void end_page() {
    if (--left_ == 0) end_node();
  }
  void end_node() {
    steps_.push_back({.kind = FileStep::Kind::kUsage, .usage = usage_});
    nodes_.pop_front();
    begin_node();
  }
  std::deque<Uuid> nodes_;
  StoreUsage usage_;
  size_t left_ = 0;
};
}  // namespace

std::unique_ptr<FileOperation> make_operation(const Deps& deps, const FileOrder& order) {
  switch (order.kind) {
    case FileOrder::Kind::kList:
      return std::make_unique<List>(deps, order, false);
    case FileOrder::Kind::kStore:
      return std::make_unique<List>(deps, order, true);
    case FileOrder::Kind::kStat:
      return std::make_unique<One>(deps, order);
    case FileOrder::Kind::kRemove:
      return std::make_unique<Remove>(deps, order);
    case FileOrder::Kind::kMerge:
      return std::make_unique<Merge>(deps, order);
    case FileOrder::Kind::kCheck:
      return std::make_unique<Check>(deps, order);
    case FileOrder::Kind::kUsage:
      return std::make_unique<Usage>(deps, order);
    case FileOrder::Kind::kHealth:
      return make_health(deps);
    case FileOrder::Kind::kSettle:
      return make_settle(deps, order);
  }
  RS_CHECK(false, "an order is one of its kinds");
}
}  // namespace rs::files
