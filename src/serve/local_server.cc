#include "serve/local_server.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "api/target.h"
#include "base/error.h"
#include "embedded/state.h"
#include "embedded/state_folder.h"
#include "io/key_ring.h"
#include "io/real/guardian.h"
#include "io/real/lmdb.h"
#include "io/real/processes.h"
#include "io/real/real.h"
#include "io/real/secret_file.h"
#include "io/seal.h"
#include "pgwire/backend_watch.h"
#include "pgwire/replies.h"
#include "serve/node_query.h"
#include "serve/settings.h"

namespace rs::serve {
namespace {
constexpr char kRowsDirectory[] = "/rows", kPasswordFile[] = "/password", kReadPasswordFile[] = "/read-password";

StatusOr<std::string> kept_password(const std::string& directory, const char* file) {
  const std::string path = directory + file;
  StatusOr<std::string> password = io::real_directory()->make(directory).ok()
                                       ? io::read_or_make_secret(path, io::new_secret(io::real_random().get()) + "\n")
                                       : absl::PermissionDeniedError("could not create " + directory);
  if (password.ok()) absl::StripAsciiWhitespace(&*password);
  if (password.ok() && password->empty()) password = absl::InvalidArgumentError(path + " is empty");
  if (password.ok()) return password;
  return make_error(ErrorId::kViewFile,
                    absl::StrCat("could not keep the password of the views: ", password.status().message()),
                    {{"next", "check the free space, or remove " + path + " to get a new password"}});
}

std::string database_of_state(const std::string& name) {
  const std::string state = name.substr(0, name.find_last_not_of('/') + 1);
  return state.substr(state.rfind('/') + 1);
}

Status check_is_serving(const std::string& state) {
  const std::unique_ptr<io::Directory> files = io::real_directory();
  RS_ASSIGN_OR_RETURN(holder, holder_of(state, files.get()));
  if (holder != 0 && files->stat(state + kViewsDirectory).ok()) return Ok();
  if (holder != 0)
    return make_error(ErrorId::kNoView, "the job of the state " + state + " serves no views",
                      {{"next", "run it with --listen PORT, or watch it with --ui"}});
  if (!holds_job(state, files.get()))
    return make_error(ErrorId::kNoJob, "there is no state " + state,
                      {{"next", "list the states with rainstorm state ls"}});
  return make_error(ErrorId::kViewsAway, "the job of the state " + state + " is not running",
                    {{"next", "start it again with the same --state, and with --listen PORT"}});
}

class LocalQuery final : public Inspection {
 public:
  LocalQuery(io::Socket socket, std::unique_ptr<io::Child> backend)
      : socket_(std::move(socket)), backend_(std::move(backend)) {}
  StatusOr<bool> read(size_t at_most, std::string* to) override {
    RS_RETURN_IF_ERROR(watch_.check(0, true));
    Status status;
    while (status.ok() && unread_.size() < at_most) status = socket_.receive(&unread_, 0);
    to->append(unread_, 0, at_most);
    unread_.erase(0, at_most);
    return absl::IsUnavailable(status) && unread_.empty();
  }

 private:
  io::Socket socket_;
  const std::unique_ptr<io::Child> backend_;
  pgwire::BackendWatch watch_{backend_.get()};
  std::string unread_;
};
}  // namespace

std::unique_ptr<io::SortedFileReader> read_views_of_state(const std::string& state, io::Directory* directory) {
  if (!directory->stat(state + kViewsDirectory).ok()) return nullptr;
  return io::read_lmdb_in_turns(state + kViewsDirectory + kRowsDirectory);
}

void remove_views_of_state(const std::string& state) { io::remove_lmdb_directory(state + kViewsDirectory); }

StatusOr<JobStatus> status_of_state(const std::string& state) {
  RS_RETURN_IF_ERROR(check_is_serving(state));
  return read_status_file(state + kViewsDirectory + kRowsDirectory, io::real_clock()->wall_ns(),
                          io::real_directory().get());
}

// A statement that changes the script would wait for ever for a job that has ended, so the job is watched too.
Status query_state(const std::string& state, const InspectionOrder& order, const std::string& temp_directory,
                   const std::function<bool(std::string_view bytes)>& take) {
  constexpr int64_t kSendMs = 5'000, kWatchMs = 200;
  RS_RETURN_IF_ERROR(check_is_serving(state));
  RS_ASSIGN_OR_RETURN(program, io::own_program());
  RS_ASSIGN_OR_RETURN(children, io::start_guardian(""));
  const pgwire::Route route{state + kViewsDirectory + kRowsDirectory};
  const pgwire::Gateway gateway({.program = program,
                                 .children = children.get(),
                                 .temp_directory = temp_directory,
                                 .admits = [](const std::string&, const std::string&) { return pgwire::Rights::kNone; },
                                 .route = [&route](const std::string&) { return route; }});
  RS_ASSIGN_OR_RETURN(ends, io::Socket::pair());
  RS_ASSIGN_OR_RETURN(backend, gateway.start_backend(start_of_query(order, database_of_state(state)), route,
                                                     io::Socket(std::move(ends.second))));
  RS_RETURN_IF_ERROR(ends.first.send(query_message(order.text), kSendMs));
  pgwire::BackendWatch watch(backend.get());
  for (std::string bytes;; bytes.clear()) {
    const Status received = ends.first.receive(&bytes, kWatchMs);
    if (!take(bytes) || (!received.ok() && !absl::IsDeadlineExceeded(received))) return Ok();
    RS_RETURN_IF_ERROR(watch.check(0, true));
    if (bytes.empty()) RS_RETURN_IF_ERROR(check_is_serving(state));
  }
}

// Without a state, the guardian removes the views when this process ends.
Status LocalServer::open() {
  const std::string temp_directory = run_.temp_folder.empty() ? "/tmp" : run_.temp_folder;
  database_ = run_.state ? database_of_state(run_.state_name) : run_.name.empty() ? kUserName : run_.name;
  directory_ = run_.state ? *run_.state + kViewsDirectory
                          : absl::StrCat(temp_directory, "/rainstorm-views-", absl::Hex(io::real_random()->next()));
  if (!directory_.starts_with('/')) directory_ = run_.working_directory + "/" + directory_;
  run_.view_directory = directory_ + kRowsDirectory;
  RS_ASSIGN_OR_RETURN(program, io::own_program());
  RS_ASSIGN_OR_RETURN(guardian, io::start_guardian(run_.state ? "" : directory_));
  children_ = std::move(guardian);
  if (run_.state) run_.children = children_.get();
  const auto route = [this](const std::string& database) -> StatusOr<pgwire::Route> {
    if (database == database_) return pgwire::Route{run_.view_directory};
    return make_error(ErrorId::kNoJob, "there is no database " + database,
                      {{"next", "this job's database is " + database_}});
  };
  const auto admits = [this](const std::string& password, const std::string&) { return rights_of(password); };
  gateway_.emplace(pgwire::GatewayOptions{.program = program,
                                          .children = children_.get(),
                                          .temp_directory = temp_directory,
                                          .admits = admits,
                                          .route = route});
  const StatusOr<io::Endpoint> bound = gateway_->listen(at_);
  if (!bound.ok())
    return make_error(ErrorId::kNodeListen,
                      absl::StrCat("could not listen on ", at_.text(), ": ", bound.status().message()),
                      {{"next", "stop the process that uses this port, or give --listen another"}});
  at_ = *bound;
  return Ok();
}

// The files of an earlier start are removed, because the job may have been started over since.
StatusOr<std::vector<std::string>> LocalServer::start() {
  if (!password_.empty()) return std::vector<std::string>();
  io::remove_lmdb_directory(run_.view_directory);
  io::real_directory()->remove(run_.view_directory + kStatusFileSuffix).IgnoreError();
  RS_ASSIGN_OR_RETURN(password, kept_password(directory_, kPasswordFile));
  RS_ASSIGN_OR_RETURN(read_password, kept_password(directory_, kReadPasswordFile));
  password_ = std::move(password);
  read_password_ = std::move(read_password);
  gateway_->start();
  // Scripts find the URL in the log by its scheme, so the second login is not written as one.
  return std::vector{absl::StrCat("serving views at postgresql://", kUserName, ":", encode_component(password_), "@",
                                  at_.text(), "/", encode_component(database_)),
                     "a second password can only read: " + read_password_};
}

pgwire::Rights LocalServer::rights_of(const std::string& password) const {
  if (password_.empty()) return pgwire::Rights::kNone;
  if (io::same_secret(password, password_)) return pgwire::Rights::kChange;
  return io::same_secret(password, read_password_) ? pgwire::Rights::kQuery : pgwire::Rights::kNone;
}

StatusOr<std::unique_ptr<Inspection>> LocalServer::query(const InspectionOrder& order) {
  if (password_.empty())
    return make_error(ErrorId::kViewsAway, "the job is starting", {{"next", "try again in a moment"}});
  RS_ASSIGN_OR_RETURN(ends, io::Socket::pair());
  RS_ASSIGN_OR_RETURN(backend,
                      gateway_->start_backend(start_of_query(order, database_), {run_.view_directory}, ends.second));
  RS_RETURN_IF_ERROR(ends.first.send(query_message(order.text), 0));
  return std::make_unique<LocalQuery>(std::move(ends.first), std::move(backend));
}
}  // namespace rs::serve
