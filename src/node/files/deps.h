// What the operations of this folder share: the file system, and how nodes are named to people.
#pragma once
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "api/file_service.h"
#include "hydfs/file_system.h"
#include "hydfs/writer.h"
#include "io/clock.h"
#include "membership/view.h"

namespace rs::files {
struct Deps {  // borrowed, and outlive every operation
  hydfs::FileSystem& fs;
  io::Clock& clock;
  io::Random& random;
  std::function<std::shared_ptr<const membership::MemberView>()> view;
  std::function<void()> news;  // the file system was asked for something, or an operation has something new
};
constexpr int64_t kJobPatienceMs = hydfs::kAsLongAsItTakes / 1'000'000;  // a job waits

Uuid new_uuid(io::Random& random);
std::string ring_text(uint64_t point);  // 16 hexadecimal digits
// The name and the address of a node; its UUID, if it is not known.
FileReplica replica_of(const Deps& deps, const Uuid& node);
FileInfo info_of(const hydfs::FileFact& fact);
using hydfs::missing;
using hydfs::refusal;

// Calls of one operation: those that are under way when it ends are given up.
class Calls {
 public:
  explicit Calls(const Deps& deps, int64_t patience_ms)
      : deps_(deps), options_{patience_ms * 1'000'000, std::nullopt, false} {}
  ~Calls() {
    for (const hydfs::CallId id : open_) deps_.fs.caller().cancel(id);
  }
  Calls(const Calls&) = delete;
  Calls& operator=(const Calls&) = delete;

  using Done = std::function<void(StatusOr<hydfs::Reply>)>;
  void call(hydfs::Ask ask, Done done) { start(std::move(ask), options_, std::move(done)); }
  void call_node(const Uuid& node, hydfs::Ask ask, Done done) {  // this one, and no other
    hydfs::CallOptions options{std::min(options_.patience_ns, kOneNodeNs), node, false};
    start(std::move(ask), options, std::move(done));
  }
  void look_up(const std::string& name, Done done);  // Asks for the file with exactly this name.
  void remove(const std::string& name, const Uuid& file, Done done);
  size_t open() const { return open_.size(); }

 private:
  void start(hydfs::Ask ask, const hydfs::CallOptions& options, Done done) {
    const auto id = std::make_shared<hydfs::CallId>();  // shared: it is known after the callback was made
    *id = deps_.fs.caller().call(std::move(ask), options, [this, id, done = std::move(done)](auto reply) {
      open_.erase(*id);
      done(std::move(reply));
      deps_.news();
    });
    open_.insert(*id);
    deps_.news();
  }
  static constexpr int64_t kOneNodeNs = 3'000'000'000;
  const Deps& deps_;
  const hydfs::CallOptions options_;
  std::set<hydfs::CallId> open_;
};

std::unique_ptr<FileOperation> make_health(const Deps& deps);
std::unique_ptr<FileOperation> make_operation(const Deps& deps, const FileOrder& order);
std::unique_ptr<FileOperation> make_settle(const Deps& deps, const FileOrder& order);
std::unique_ptr<FileUpload> make_upload(const Deps& deps, const UploadOrder& order);
std::unique_ptr<FileDownload> make_download(const Deps& deps, const DownloadOrder& order);

struct FileAt {
  std::string name;
  hydfs::LogIndex index;  // members are asked what they show at this index of the log, or later
};
// Asks every living node what it holds of a file. `done` gets the replicas in the order of the ring, and who did not
// answer.
void find_replicas(const Deps& deps, Calls* calls, const FileAt& file,
                   std::function<void(std::vector<FileReplica>, std::vector<FileProblem>)> done);
FilesHealth local_health(const Deps& deps);  // From this node's own disk and the groups' records; it does not wait.
}  // namespace rs::files
