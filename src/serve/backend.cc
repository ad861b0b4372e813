#include "serve/backend.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "io/real/lmdb.h"
#include "io/real/own_limits.h"
#include "io/real/real.h"
#include "io/real/signals.h"
#include "io/real/socket.h"
#include "io/surroundings.h"
#include "pgwire/backend_start.h"
#include "pgwire/backend_watch.h"
#include "pgwire/replies.h"
#include "serve/api_query.h"
#include "serve/session.h"

namespace rs::serve {
namespace {
class Backend final : Client {
 public:
  explicit Backend(pgwire::BackendStart start) : start_(std::move(start)), file_(io::read_lmdb(start_.directory)) {}

  void run() {
    const bool is_session = start_.kind == pgwire::BackendStart::Kind::kSession;
    const Status end = serve(is_session);
    if (!end.ok()) send(is_session ? pgwire::fatal_reply(end) : api_failure(end)).IgnoreError();
    socket_.finish();
  }

 private:
  // A client that stops reading must not keep a snapshot beyond its time either, so its connection ends then.
  Status send(std::string_view bytes) override {
    const Status sent = socket_.send(bytes, database_ ? database_->held_for_ms() : -1);
    return absl::IsDeadlineExceeded(sent) ? absl::UnavailableError("the client reads nothing") : sent;
  }

  // What arrives meanwhile is kept for later.
  Status pause(int64_t ms) override {
    if (early_.size() > pgwire::kMaxMessageBytes)
      return pgwire::malformed_message("the client sends too much during a subscription");
    const Status received = socket_.receive(&early_, ms);
    if (early_.starts_with('X')) return absl::UnavailableError("the client has left");
    return absl::IsDeadlineExceeded(received) ? Ok() : received;
  }

  // The message lasts until the next call. There is none if the client has left.
  StatusOr<std::optional<pgwire::Message>> next_message() {
    for (;;) {
      std::string_view rest = std::string_view(input_).substr(taken_);
      RS_ASSIGN_OR_RETURN(message, pgwire::take_message(&rest));
      taken_ = input_.size() - rest.size();
      if (message) return std::move(message);
      input_.erase(0, std::exchange(taken_, 0));
      const Status received = early_.empty() ? socket_.receive(&early_, database_->held_for_ms()) : Ok();
      if (!received.ok() && !absl::IsDeadlineExceeded(received)) return std::nullopt;
      input_ += early_;
      early_.clear();
    }
  }

  // Returns the error of which the client has not been told yet.
  Status serve(bool is_session) {
    RS_ASSIGN_OR_RETURN(report_work, pgwire::announce_backend());
    RS_ASSIGN_OR_RETURN(database,
                        Database::open(start_.database, {file_.get(), clock_.get(), random_.get(), directory_.get(),
                                                         start_.temp_directory, io::caught_interrupts, start_.directory,
                                                         start_.may_change, start_.update_command, report_work}));
    database_ = std::move(database);
    Settings settings(start_.may_change);
    RS_RETURN_IF_ERROR(settings.take_startup(start_.settings));
    Session session(database_.get(), this, settings);
    for (Status status = is_session ? session.start() : Ok(); status.ok();) {
      RS_ASSIGN_OR_RETURN(message, next_message());
      if (!message) break;
      const auto* const query = std::get_if<pgwire::Query>(&*message);
      if (!is_session) return answer_api_query(start_, query != nullptr ? query->text : "", database_.get(), this);
      status = session.take(*message);
    }
    return Ok();
  }

  const pgwire::BackendStart start_;
  const std::unique_ptr<io::SortedFileReader> file_;
  const std::unique_ptr<io::Clock> clock_ = io::real_clock();
  const std::unique_ptr<io::Random> random_ = io::real_random();
  const std::unique_ptr<io::Directory> directory_ = io::real_directory();
  std::unique_ptr<Database> database_;
  io::Socket socket_ = io::Socket::of_stdin();
  std::string input_, early_;
  size_t taken_ = 0;  // Of input_.
};
}  // namespace

int run_backend() {
  const std::string bytes = absl::HexStringToBytes(io::environment(pgwire::kBackendVariable).value_or(""));
  std::string_view rest = bytes;
  std::optional<pgwire::BackendStart> start = pgwire::take_backend_start(&rest).value_or(std::nullopt);
  if (!start) return 2;
  io::limit_own_memory(pgwire::kMaxBackendBytes);
  io::tune_allocator(4u << 20);  // Each short query would otherwise take its memory from the kernel anew.
  io::interrupts_so_far();
  Backend(*std::move(start)).run();
  return 0;
}
}  // namespace rs::serve
