#include "sim/changes/written_tables.h"

#include <deque>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/time.h"
#include "connectors/joined_source.h"
#include "connectors/table/table.h"
#include "connectors/table/table_source.h"
#include "engine/circuit/members.h"
#include "lifecycle/rebuild.h"
#include "plan/plan.h"
#include "plan/sample/generated_table.h"
#include "sim/changes/modeled_ends.h"
#include "sim/sim_sinks.h"

namespace rs::sim {
namespace {
table::Definition accounts_table() { return {"accounts", parse_schema("k:bigint,v:bigint,n:bigint").value(), {0}}; }
table::Definition events_table() { return {"events", parse_schema("id:bigint,accounts:bigint").value()}; }

std::vector<int64_t> numbers_of_row(const std::string& row) {
  std::vector<int64_t> numbers;
  for (const absl::string_view word : absl::StrSplit(row, absl::ByAnyChar(":,}")))
    if (int64_t number = 0; absl::SimpleAtoi(word, &number)) numbers.push_back(number);
  return numbers;
}

class WritingClients final : public ModeledEnds {
 public:
  WritingClients(uint64_t transactions, io::SimWorld* world, Verdict* verdict)
      : world_(*world),
        verdict_(*verdict),
        random_(world->seed, "writing clients"),
        limits_{.ids = random_.coin() ? random_.between(1, 4) : 1000, .keys = random_.between(1, 8)},
        sinks_(world, kMillisecond),
        views_(world->seed, std::bind_front(&WritingClients::compare, this), verdict),
        clients_(random_.between(2, 5)),
        transactions_left_(transactions) {
    for (size_t client = 0; client < clients_.size(); ++client) later([this, client] { begin(client); });
  }

  std::unique_ptr<Source> open_source(const SourceContext& context) override {
    const table::OpenCommitPort open_port = [this](const std::function<void()>& woken) {
      const auto port = std::make_shared<Port>(this, woken);
      ports_.push_back(port);
      return std::shared_ptr<table::CommitPort>(port);
    };
    return std::make_unique<JoinedSource>(
        context, [=, this](const SourceContext& input) { return table::open_table_source(input, open_port, limits_); });
  }
  std::unique_ptr<Task> make_local_sink(TaskId, Incarnation, const TaskWorld&, std::function<void()>) override {
    RS_CHECK(false, "all sinks of the job are views");
    return nullptr;
  }
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override {
    return sinks_.open(task, writer, output, last_token, std::move(woken));
  }
  std::optional<ErrorId> expected_failure() const override { return std::nullopt; }
  ViewReaders* views() override { return &views_; }
  void finished() override { views_.finish(); }
  uint64_t compared_epochs() const override { return compared_epochs_; }

 private:
  struct Client {
    std::optional<table::Commit> commit = {};  // It has not been answered.
    size_t copies = 0;
    bool has_ended = false;
  };
  struct Account {
    int64_t balance = 0, transfers = 0;
  };

  class Port final : public table::CommitPort {
   public:
    Port(WritingClients* owner, std::function<void()> wake) : woken(std::move(wake)), owner_(*owner) {}
    std::optional<Request> take() override {
      if (requests.empty()) return std::nullopt;
      Request request = std::move(requests.front());
      requests.pop_front();
      return request;
    }
    void answer(io::ConnectionId client, const table::CommitReply& reply) override {
      if (owner_.random_.below(8) == 0) return;
      owner_.later([owner = &owner_, client, reply] { owner->take_reply(client.value - 1, reply); });
    }
    void disconnect(io::ConnectionId) override {}
    bool has_ended() const override {
      return requests.empty() && std::ranges::all_of(owner_.clients_, &Client::has_ended);
    }

    const std::function<void()> woken;
    std::deque<Request> requests;

   private:
    WritingClients& owner_;
  };

  void later(std::function<void()> event, uint64_t most_ns = kMillisecond) {
    world_.scheduler.post(world_.clock.now_ns() + static_cast<int64_t>(random_.between(1, most_ns)), std::move(event));
  }

  // Each transaction adds an event, and most also move one unit between two accounts.
  void begin(size_t client) {
    if (!epoch_) return later([this, client] { begin(client); });
    if (transactions_left_ == 0) {
      clients_[client].has_ended = true;
      for (const std::weak_ptr<Port>& port : ports_)
        if (const std::shared_ptr<Port> living = port.lock()) living->woken();
      return;
    }
    --transactions_left_;
    table::Commit commit{++last_id_, *epoch_};
    const bool transfers = random_.below(3) > 0;
    commit.tables.push_back({table::config_of(events_table()),
                             {},
                             absl::StrCat("{\"id\":", commit.id, ",\"accounts\":", transfers ? 2 : 0, "}\n")});
    if (transfers) commit.tables.insert(commit.tables.begin() + (random_.coin() ? 1 : 0), transfer());
    clients_[client] = {std::move(commit)};
    send(client, last_id_);
  }

  table::Changes transfer() {
    constexpr uint64_t kAccounts = 5;
    const uint64_t from = random_.below(kAccounts), to = (from + random_.between(1, kAccounts - 1)) % kAccounts;
    table::Changes changes{table::config_of(accounts_table()), {from, to}};
    for (const uint64_t key : changes.keys) {
      const Account& account = accounts_[static_cast<int64_t>(key)];
      absl::StrAppend(&changes.lines, "{\"key\":\"", key, "\",\"value\":{\"k\":", key,
                      ",\"v\":", account.balance + (key == to ? 1 : -1), ",\"n\":", account.transfers + 1, "}}\n");
    }
    return changes;
  }

  // A copy reaches only the incarnation to which it was sent, which may be a zombie.
  void send(size_t client, uint64_t id) {
    Client& sender = clients_[client];
    if (!sender.commit || sender.commit->id != id) return;
    std::erase_if(ports_, [](const std::weak_ptr<Port>& port) { return port.expired(); });
    if (!ports_.empty()) {
      ++sender.copies;
      later([port = random_.pick(ports_), request = Port::Request{io::ConnectionId(client + 1), *sender.commit}] {
        const std::shared_ptr<Port> living = port.lock();
        if (living) living->requests.push_back(request);
        if (living) living->woken();
      });
    }
    later([this, client, id] { send(client, id); }, 12 * kMillisecond);
  }

  void take_reply(size_t client, const table::CommitReply& reply) {
    Client& receiver = clients_[client];
    if (!receiver.commit || receiver.commit->id != reply.id) return;
    receiver.commit.reset();
    if (!reply.is_in_doubt(receiver.copies)) replies_.push_back(reply);
    check_replies();
    await(client, reply.epoch);
  }

  void await(size_t client, uint64_t epoch) {
    epoch_ >= epoch ? begin(client) : later([this, client, epoch] { await(client, epoch); });
  }

  void breach(const std::string& what) {
    verdict_.breach(Invariant::kCommitsOnce, absl::StrCat("in epoch ", epoch_.value_or(0), ", ", what));
  }

  void check_replies() {
    for (const table::CommitReply& reply : replies_) {
      const bool is_committed = reply.outcome == table::CommitReply::Outcome::kCommitted;
      if (events_.contains(reply.id) ? !is_committed : is_committed && epoch_ >= reply.epoch)
        return breach(absl::StrCat("commit ", reply.id, is_committed ? " is missing" : " was refused, but is there"));
    }
  }

  void compare(uint64_t epoch, const std::map<size_t, ViewRows>& views) {
    epoch_ = epoch;
    ++compared_epochs_;
    if (views.size() != 2) return breach("a view has no result");
    int64_t total = 0, transfers = 0;
    accounts_.clear();
    for (const auto& [row, copies] : views.at(0)) {
      const std::vector<int64_t> numbers = numbers_of_row(row);
      accounts_[numbers.at(0)] = {numbers.at(1), numbers.at(2)};
      total += copies * numbers[1];
      transfers += copies * numbers[2];
    }
    events_.clear();
    for (const auto& [row, copies] : views.at(1)) {
      const std::vector<int64_t> numbers = numbers_of_row(row);
      if (copies != 1) return breach(absl::StrCat("commit ", numbers.at(0), " is there ", copies, " times"));
      events_.insert(static_cast<uint64_t>(numbers.at(0)));
      transfers -= numbers.at(1);
    }
    if (total != 0 || transfers != 0)
      return breach(absl::StrCat("the balances add up to ", total, ", and ", transfers, " changes lack an event"));
    check_replies();
  }

  io::SimWorld& world_;
  Verdict& verdict_;
  io::SimRandom random_;
  const table::RecentCommits::Limits limits_;
  SimSinks sinks_;
  ViewReaders views_;
  std::vector<std::weak_ptr<Port>> ports_;
  std::vector<Client> clients_;
  uint64_t transactions_left_, last_id_ = 0, compared_epochs_ = 0;
  std::vector<table::CommitReply> replies_;  // Those that are not in doubt.
  std::optional<uint64_t> epoch_;            // The one that the views show, with the following rows.
  std::map<int64_t, Account> accounts_;
  std::set<uint64_t> events_;
};

StatusOr<NextLayout> plan_written_tables(const Graph& settings, io::SimRandom* random) {
  RS_ASSIGN_OR_RETURN(job, parse_job(absl::StrCat(table::source_text(accounts_table()), " | also (",
                                                  table::source_text(events_table()), " > view:out1) > view:out0")));
  for (size_t input = 0; input < job.inputs(); ++input) {
    RS_ASSIGN_OR_RETURN(table, recognize_generated({.source = job.source_of(input)}));
    job.source_of(input).table = std::move(table);
  }
  PlanOptions options{.cores = static_cast<uint32_t>(random->between(1, 5)), .state = true};
  options.has_circuit = random->below(4) > 0;
  fix_parallelism(nullptr, options.cores, &job);
  RS_ASSIGN_OR_RETURN(planned, plan_job(job, std::vector<ResolvedInput>(job.inputs()), options));
  Graph& graph = planned.segments[0];
  graph.policy = settings.policy;
  graph.credit_bytes = settings.credit_bytes;
  return NextLayout{std::move(graph), identity_of(job, "/")};
}
}  // namespace

Job make_job_with_written_tables(const Workload& workload, io::SimWorld* world, Verdict* verdict) {
  const auto random = std::make_shared<io::SimRandom>(world->seed, "written tables");
  Graph settings;
  settings.credit_bytes = workload.knob("credit_bytes").draw(random.get());
  SourcePolicy& policy = settings.policy;
  policy.epoch_bytes = policy.live_epoch_bytes = policy.first_epoch_bytes =
      workload.knob("epoch_bytes").draw(random.get());
  StatusOr<NextLayout> first = plan_written_tables(settings, random.get());
  if (!first.ok()) verdict->breach(Invariant::kReason, first.status().ToString());
  RS_CHECK(first.ok(), "the planner accepts the job");
  Job job;
  job.graph = std::move(first->graph);
  job.identity = std::move(first->identity);
  job.mortal = running_tasks(job.graph);
  job.changes = std::make_shared<WritingClients>(workload.knob("transactions").draw(random.get()), world, verdict);
  job.plan_again = [=, layout = uint32_t{0}](const ComparedJob& before) mutable -> StatusOr<NextLayout> {
    RS_ASSIGN_OR_RETURN(next, plan_written_tables(settings, random.get()));
    RS_ASSIGN_OR_RETURN(change, continue_job(before, next.identity, {.layout = layout++}, &next.graph));
    next.origins = std::move(change.groups);
    next.filled = std::move(change.filled);
    return std::move(next);
  };
  return job;
}
}  // namespace rs::sim
