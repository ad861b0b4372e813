#include "cli/client/files/upload.h"

#include <algorithm>
#include <cstdio>
#include <deque>

#include "absl/strings/str_replace.h"
#include "api/problem.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "cli/client/failover.h"
#include "cli/client/fields.h"

namespace rs {
namespace {
constexpr int kAccepted = 202;
constexpr size_t kMostPiece = size_t{1} << 20;
constexpr int64_t kKeepaliveMs = 15'000;  // while the input is silent
constexpr int64_t kLeastBusyNapMs = 100, kMostBusyNapMs = 3'000, kMostBusyMs = 600'000;

Status no_upload_answer() { return make_error(ErrorId::kApiAnswer, "unexpected response from the node to an upload"); }

std::string settle_command(const std::string& name, const std::string& ticket) {
  const std::string quoted = "'" + absl::StrReplaceAll(name, {{"'", R"('\'')"}}) + "'";
  return "rainstorm fs settle " + std::string(name.starts_with('-') ? "-- " : "") + quoted + " " + ticket;
}

class Upload {
 public:
  Upload(const UploadCall& call, LocalInput* input, ApiClient* client, const ClientBackend& backend)
      : call_(call), input_(*input), client_(*client), backend_(backend), failover_(client) {}

  StatusOr<Uploaded> run() {
    if (text_in(read_json(dumped({{"name", call_.name}})), "name") != call_.name)  // JSON can't carry it.
      return make_error(ErrorId::kFileName, "the file name is not valid UTF-8");
    const int64_t begun_ms = backend_.now_ms();
    client_.set_cancelled(call_.cancelled);
    if (const Status sent = try_nodes(); !sent.ok()) RS_RETURN_IF_ERROR(conclude(sent));
    done_.seconds = static_cast<double>(backend_.now_ms() - begun_ms) / 1000;
    return done_;
  }

 private:
  // The upload at one node. Its counts begin at `from`.
  struct Session {
    std::string target, node, primary;
    uint64_t from = 0, pieces = 0, bytes = 0;
    uint32_t crc = 0;
    bool committing = false;
  };

  Status try_nodes() {
    for (;;) {
      Status sent = try_session();
      if (sent.ok()) return sent;
      // A node of an earlier release gives no ticket, so only its own session can finish the upload.
      const bool resumable = !ticket_.empty() || session_.target.empty();
      const bool forgotten = error_id(sent) == ErrorId::kUploadGone;
      if (!resumable && error_id(sent) != ErrorId::kUnreachable) return sent;
      RS_RETURN_IF_ERROR(
          failover_.recover(forgotten ? make_error(ErrorId::kUnreachable, report_of(sent).message) : sent));
      if (!forgotten && client_.node() == session_.node) continue;  // The last piece, or the commit, may come twice.
      if (!resumable) return sent;
      leave_session();
    }
  }

  void leave_session() {
    commit_sent_before_ |= session_.committing;
    session_ = {};
  }

  Status try_session() {
    if (session_.target.empty()) RS_RETURN_IF_ERROR(open());
    while (sent_bytes() < done_.bytes || !input_ended_)
      RS_RETURN_IF_ERROR(sent_bytes() < done_.bytes ? send_piece() : read_piece());
    return commit();
  }
  uint64_t sent_bytes() const { return session_.from + session_.bytes; }

  // Waits until the upload is open, since nothing is committed without the ticket at hand.
  Status open() {
    constexpr int kSomeError = 500;
    constexpr int64_t kOpeningNapMs = 50;
    RS_CHECK(!ticket_.empty() || (safe_bytes_ == 0 && !commit_sent_before_), "only a ticket resumes an upload");
    Json body = {{"name", call_.name}, {"kind", call_.kind}};
    resumed_ = !ticket_.empty();
    if (resumed_) body.update({{"ticket", ticket_}, {"from", safe_bytes_}});
    auto answer = ask({.method = "POST", .target = "/api/v1/uploads", .body = dumped(body)});
    if (!answer.ok()) return answer.status();
    if (text_in(*answer, "upload").empty()) return no_upload_answer();
    const std::string target = "/api/v1/uploads/" + text_in(*answer, "upload");
    while (text_in(*answer, "phase") == "opening") {
      backend_.nap(kOpeningNapMs);
      answer = ask({.target = target});
      if (!answer.ok()) return answer.status();
    }
    if (has(*answer, "error")) return problem_status({kSomeError, {}, dumped((*answer)["error"])});
    session_ = {target, client_.node(), text_in(*answer, "primary"), safe_bytes_};
    if (ticket_.empty()) ticket_ = text_in(*answer, "ticket");
    return Ok();
  }

  // Any other node would pass all bytes on to the primary, and might get them back from it.
  Status change_to_primary() {
    const ApiClient before = client_;
    if (!client_.change_to(session_.primary)) return Ok();
    abort_at(before);
    leave_session();
    ticket_.clear();
    return open();
  }

  Status read_piece() {
    RS_CHECK(done_.bytes % kMostPiece == 0, "only the last piece is short");
    const auto waits = [this] {
      if (backend_.now_ms() - asked_ms_ >= kKeepaliveMs) keep_alive();
      return call_.cancelled && call_.cancelled();
    };
    if (spare_.empty()) spare_.emplace_back();
    auto bytes = input_.read(kMostPiece, waits, std::move(spare_.back()));
    spare_.pop_back();
    if (!bytes.ok()) return bytes.status();
    input_ended_ = bytes->size() < kMostPiece;
    done_.bytes += bytes->size();
    unsafe_.push_back(*std::move(bytes));
    failover_.progressed();
    if (session_.target.empty()) return open();  // The node was lost during the wait.
    return done_.bytes == kMostPiece && !input_ended_ ? change_to_primary() : Ok();
  }

  // Failures are left to the next piece, or to the next keepalive.
  void keep_alive() {
    if (!session_.target.empty() && (ask({.target = session_.target}).ok() || ticket_.empty())) return;
    leave_session();
    client_.change_to_another();
    Status sent = open();
    while (sent.ok() && sent_bytes() < done_.bytes) sent = send_piece();
  }

  Status send_piece() {
    RS_CHECK(!session_.committing && sent_bytes() >= safe_bytes_, "pieces are kept until they are safe");
    std::string& bytes = unsafe_.at((sent_bytes() - safe_bytes_) / kMostPiece);
    io::HttpCall piece{.method = "PUT",
                       .target = session_.target + "/" + std::to_string(session_.pieces + 1),
                       .headers = {{"Content-Type", "application/octet-stream"}}};
    piece.body.swap(bytes);
    const auto answer = ask_until_done(&piece);
    piece.body.swap(bytes);
    if (!answer.ok()) return answer.status();
    ++session_.pieces;
    session_.bytes += bytes.size();
    session_.crc = crc32c(bytes, session_.crc);
    const uint64_t safe = session_.from + std::min(number_in(*answer, "safe_bytes"), session_.bytes);
    for (; safe_bytes_ + kMostPiece <= safe; safe_bytes_ += kMostPiece) {
      spare_.push_back(std::move(unsafe_.front()));
      unsafe_.pop_front();
      failover_.progressed();
    }
    if (call_.report) call_.report(done_.bytes);
    return Ok();
  }

  Status commit() {
    RS_CHECK(input_ended_ && sent_bytes() == done_.bytes, "all of the input is committed");
    if (call_.before_commit) RS_RETURN_IF_ERROR(call_.before_commit(ticket_));
    char crc[16];
    std::snprintf(crc, sizeof crc, "%08x", session_.crc);
    const Json body = {{"pieces", session_.pieces}, {"bytes", session_.bytes}, {"crc32c", crc}};
    io::HttpCall call{.method = "POST", .target = session_.target + "/commit", .body = body.dump()};
    session_.committing = true;
    RS_ASSIGN_OR_RETURN(answer, ask_until_done(&call));
    if (!has(answer, "file")) return no_upload_answer();
    done_.file = dumped(answer["file"]);
    done_.offset = number_in(answer, "offset");
    return Ok();
  }

  // Makes a failure certain, or says that it is not. Ok: the upload was written after all.
  Status conclude(const Status& why) {
    const auto id = error_id(why);
    const bool refused = id == ErrorId::kFileExists || id == ErrorId::kFileMissing || id == ErrorId::kFsNoSpace ||
                         id == ErrorId::kFsFenced || id == ErrorId::kApiRequest;
    if (!commit_sent_before_ && (!session_.committing || (refused && !resumed_))) {
      if (!session_.target.empty() && !is_node_lost(why)) abort_at(client_);
      return not_written(why);
    }
    // A cluster that has just used up the command's patience would not answer this question either.
    constexpr int64_t kPromptMs = 5'000;
    const bool answers = !is_node_lost(why) && !absl::IsCancelled(why) && backend_.now_ms() - asked_ms_ < kPromptMs;
    if (ticket_.empty() || !answers) return unknown(why);
    const StatusOr<bool> written = settle_upload(call_.name, ticket_, &client_);
    if (!written.ok()) return error_id(written.status()) == ErrorId::kFileMissing ? written.status() : unknown(why);
    if (!*written) return not_written(why);
    leave_session();
    // A repeat gets the answer of the first time, with size and replicas.
    if (!try_nodes().ok()) done_.file = dumped({{"name", call_.name}});
    return Ok();
  }

  Status not_written(const Status& why) const {
    if (error_id(why) != ErrorId::kFsUnknownOutcome || ticket_.empty()) return why;
    return make_error(ErrorId::kUploadGone, "the upload to " + call_.name + " was aborted; nothing was written",
                      {{"next", "repeat the command, leaving out any inputs that it reported as appended"}});
  }

  Status unknown(const Status& why) const {
    ErrorDetails details = {{"where", client_.node() + ": " + report_of(why).message}};
    if (!ticket_.empty()) details.emplace_back("ticket", ticket_);
    details.emplace_back("next",
                         ticket_.empty() ? "rainstorm fs stat " + call_.name : settle_command(call_.name, ticket_));
    return make_error(ErrorId::kFsUnknownOutcome,
                      "it is not known whether " + call_.name + " received all of the data or none of it", details);
  }

  // If this fails, the primary frees the staged bytes a little later.
  void abort_at(ApiClient client) const {
    client.set_cancelled(nullptr);
    client.send({.method = "DELETE", .target = session_.target, .answer_ms = 2'000}).IgnoreError();
  }

  StatusOr<Json> ask(io::HttpCall call) { return exchange(&call, false); }
  // 202 means that the file system is slow. It says so itself when that lasts too long.
  StatusOr<Json> ask_until_done(io::HttpCall* call) { return exchange(call, true); }

  StatusOr<Json> exchange(io::HttpCall* call, bool until_done) {
    asked_ms_ = backend_.now_ms();
    for (int64_t busy_ms = 0;;) {
      int status = 0;
      const auto answer = failover_.send(call, &status);
      if (error_id(answer.status()) == ErrorId::kUploadsBusy && busy_ms < kMostBusyMs) {
        // Each try sends the whole piece, so the pauses grow, and differ between clients.
        const int64_t most_ms = std::clamp(busy_ms, kLeastBusyNapMs, kMostBusyNapMs);
        const int64_t nap_ms = most_ms - static_cast<int64_t>(backend_.random() % static_cast<uint64_t>(most_ms / 2));
        backend_.nap(nap_ms);
        busy_ms += nap_ms;
        failover_.progressed();
        continue;
      }
      if (!answer.ok()) return answer.status();
      if (status == kAccepted) failover_.progressed();
      if (until_done && status == kAccepted) continue;
      Json json = read_json(*answer);
      if (!json.is_object()) return no_upload_answer();
      return json;
    }
  }

  const UploadCall& call_;
  LocalInput& input_;
  ApiClient& client_;
  const ClientBackend& backend_;
  Failover failover_;
  std::string ticket_;
  Session session_;
  bool commit_sent_before_ = false;  // An earlier session was sent the commit, and may yet carry it out.
  uint64_t safe_bytes_ = 0;          // These are staged on the replicas; a multiple of kMostPiece.
  std::deque<std::string> unsafe_;   // The pieces behind them. A node takes at most 18 that are not safe.
  std::deque<std::string> spare_;    // The memory of safe pieces is used again, since fresh pages cost faults.
  bool resumed_ = false;             // Parts of an earlier session may still arrive.
  bool input_ended_ = false;
  int64_t asked_ms_ = 0;
  Uploaded done_;  // `bytes`: what was read so far
};
}  // namespace

StatusOr<Uploaded> upload(const UploadCall& call, LocalInput* input, ApiClient* client, const ClientBackend& backend) {
  RS_CHECK(input != nullptr && client != nullptr && backend.now_ms, "both ends are there");
  return Upload(call, input, client, backend).run();
}

StatusOr<bool> settle_upload(const std::string& name, const std::string& ticket, ApiClient* client) {
  io::HttpCall call{.method = "POST",
                    .target = "/api/v1/files/" + encode_component(name) + "/settle",
                    .body = dumped({{"ticket", ticket}}),
                    .answer_ms = 20'000};  // The node gives up after 15 s, and says why.
  Failover failover(client);
  auto answer = failover.send(&call);
  while (!answer.ok()) {
    RS_RETURN_IF_ERROR(failover.recover(answer.status()));
    answer = failover.send(&call);
  }
  const Json json = read_json(*answer);
  if (!has(json, "written") || !json["written"].is_boolean()) return no_upload_answer();
  return json["written"].get<bool>();
}
}  // namespace rs
