// `rainstorm task`: a TaskProcess over the real world, and the network over which a tap reaches it.
#include <algorithm>
#include <cstdio>
#include <optional>

#include "base/error.h"
#include "base/log.h"
#include "base/time.h"
#include "base/variable_values.h"
#include "connectors/external/configured_connections.h"
#include "io/address.h"
#include "io/path.h"
#include "io/real/call_threads.h"
#include "io/real/cgroup.h"
#include "io/real/credential_sources.h"
#include "io/real/guardian.h"
#include "io/real/heap_trimmer.h"
#include "io/real/key_sources.h"
#include "io/real/lmdb.h"
#include "io/real/network.h"
#include "io/real/real.h"
#include "io/real/secret_file.h"
#include "io/real/shared_gauges.h"
#include "io/real/signals.h"
#include "plan/served_script.h"
#include "worker/memory_share.h"
#include "worker/shipped_programs.h"
#include "worker/tap_reader.h"
#include "worker/task_process.h"

namespace rs {
namespace {
constexpr size_t kStartPieceBytes = 64u << 10;
constexpr uint64_t kSharedUnitBytes = 1u << 20;  // Smaller changes of a state are not written to the shared file.

constexpr int64_t kHeirPatienceNs = 10 * kSecond;

StatusOr<TaskStart> read_start(io::File* in, io::Clock* clock, int64_t until_ns) {
  std::string bytes, piece(kStartPieceBytes, '\0');
  while (clock->now_ns() < until_ns) {
    const StatusOr<io::ReadResult> read = in->read(0, piece);
    if (!read.ok()) return read.status();
    bytes.append(piece, 0, read->size);
    if (read->kind == io::ReadResult::Kind::kEof || is_whole_start(bytes)) return decode_start(bytes);
    if (read->kind == io::ReadResult::Kind::kWait) io::nap_ns(kMillisecond);
  }
  return absl::DeadlineExceededError("the node has sent no start");
}

// One incarnation. The order of the members is that of their ends, backwards: what wakes the loop ends before the
// runner.
class TaskCommand final : public io::Loop {
 public:
  // *succession is what the previous incarnation in this process has left, and then what this one leaves.
  Status run(TaskStart* start, io::Directory* directory, std::unique_ptr<Succession>* succession) {
    std::unique_ptr<Succession> inherited = std::move(*succession);
    if (inherited != nullptr) threads_->open("free", std::move(inherited->unused), [] {});
    const StatusOr<SubmittedJob> job = decode_job(start->job);
    if (!job.ok()) return job.status();
    if (runs_program(*job, start->process)) {
      StatusOr<std::unique_ptr<io::Children>> guardian = io::start_guardian();  // before any thread
      if (!guardian.ok()) return guardian.status();
      children_ = *std::move(guardian);
    }
    const LogTarget log{start->log, start->log_bytes, static_cast<int>(start->log_files), true};
    if (!log.path.empty()) RS_RETURN_IF_ERROR(open_log(log, LogLevel::kInfo));
    if (const std::string note = children_ ? io::limits_without_cgroup() : ""; !note.empty())
      log_event(LogLevel::kInfo, "limits of the program", {{"note", note}});
    const uint64_t limit = job->graph.memory_bytes;
    io::tune_allocator(limit > 0 ? std::min<size_t>(limit / 256, 32 << 20) : 32 << 20);
    io::NetworkOptions options = task_network(*job, *start);
    options.wake = [this] { runner_->wake(this); };
    network_ = io::real_network(std::move(options), random_.get(), {.tls = io::keys_in_file(start->key_file)});
    const StatusOr<io::Endpoint> listens = io::listen_in_range(network_.get(), start->listen, start->last_port);
    if (absl::IsAlreadyExists(listens.status()) && io::is_remote(start->listen))
      return make_error(ErrorId::kNodeListen, "all ports in task-ports are in use on " + start->name);
    if (!listens.ok()) return listens.status();
    start->listen = *listens;
    TaskProcessDeps deps{clock_.get(),  random_.get(), network_.get(),       children_.get(),
                         io::own_pid(), directory,     io::memory_size() / 2};
    deps.external = linked_access(threads_.get(), io::real_credential_sources(), {start->connections, true});
    deps.wake = [this] { runner_->wake(this); };
    deps.create_view_file = [directory = io::folder_of(start->programs) + kViewsFolder + "/" + job->id,
                             incarnation = start->incarnation, definition = job->definition] {
      return describe_script(definition.get(), io::create_lmdb(directory, incarnation.value));
    };
    deps.tell_commit_address = [folder = io::folder_of(start->programs) + kViewsFolder, id = job->id,
                                directory](const table::CommitAddress& address) {
      const std::string path = folder + "/" + id + table::kCommitAddressSuffix,
                        bytes = table::encode_commit_address(address);
      if (io::read_secret(path).value_or("") == bytes) return;
      directory->make(folder).IgnoreError();
      io::replace_secret(path, bytes).IgnoreError();  // It is called again.
    };
    states_.emplace(io::folder_of(start->programs) + "/memory");
    deps.share_memory = [this, pool = deps.default_memory_bytes / 2](uint64_t held_bytes) {
      states_->set(held_bytes - held_bytes % kSharedUnitBytes);
      return share_of_pool(pool, states_->others());
    };
    StatusOr<std::unique_ptr<TaskProcess>> process = TaskProcess::make(std::move(*start), deps, std::move(inherited));
    if (!process.ok()) return process.status();
    process_ = *std::move(process);
    runner_->start(this, "task");
    runner_->join();
    *succession = process_->release();
    return process_->status();
  }
  io::Wake step() override {
    heap_.step(clock_->now_ns());
    return process_->step();
  }

 private:
  io::HeapTrimmer heap_;
  std::optional<io::SharedGauges> states_;  // The memory that the states in each task process of the node take.
  std::unique_ptr<io::Children> children_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  const std::unique_ptr<io::Random> random_ = io::real_random();
  const std::unique_ptr<io::Runner> runner_ = io::thread_runner(*clock_);
  std::unique_ptr<io::Network> network_;
  const std::unique_ptr<io::CallThreads> threads_ = io::real_call_threads();
  std::unique_ptr<TaskProcess> process_;
};
}  // namespace

std::unique_ptr<io::Network> real_tap_network(const SubmittedJob& job, const std::string& key_file) {
  static io::Random* const random = io::real_random().release();  // It must outlive the network.
  const uint64_t high = random->next();
  io::NetworkOptions options = job_network(job, random_uuid(high, random->next()), "tap", "tap");
  options.wake = [] {};
  return io::real_network(std::move(options), random, {.tls = io::keys_in_file(key_file)});
}

int run_task() {
  const std::unique_ptr<io::File> in = io::std_in();
  const std::unique_ptr<io::Clock> clock = io::real_clock();
  const std::unique_ptr<io::Directory> directory = io::real_directory();
  std::unique_ptr<Succession> succession;
  StatusOr<TaskStart> start = read_start(in.get(), clock.get(), kNever);
  Status status = start.status();
  while (start.ok()) {
    const bool may_continue = start->may_continue;
    status = TaskCommand().run(&*start, directory.get(), &succession);
    if (succession == nullptr || !may_continue) break;
    start = read_start(in.get(), clock.get(), clock->now_ns() + kHeirPatienceNs);
  }
  if (status.ok()) return 0;
  // Standard error is the log of the task, which read-only tokens can read.
  std::fputs((without_variable_values(error_words(status)) + "\n").c_str(), stderr);
  return 1;
}
}  // namespace rs
