#include "api/upload_sessions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"

namespace rs {
namespace {
using Phase = UploadState::Phase;

Status wrong_piece(uint64_t piece, uint64_t next) {
  return make_error(ErrorId::kApiRequest, absl::StrCat("received piece ", piece, ", expected piece ", next),
                    {{"next", "send the pieces in order, starting at 1"}});
}
}  // namespace

StatusOr<bool> UploadSession::put(uint64_t piece, const SharedBytes& bytes) {
  RS_CHECK(bytes->size() <= kPieceBytes, "the server keeps the bound of a body");
  if (state().phase == Phase::kFailed) return state().failure;
  if (piece == pieces_ && piece > 0) {
    if (bytes->size() == last_size_ && bytes.crc() == last_crc_) return true;
    return make_error(ErrorId::kFsFenced, absl::StrCat("piece ", piece, " was sent again with different content"));
  }
  if (piece != pieces_ + 1) return wrong_piece(piece, pieces_ + 1);
  if (commit_asked_) return make_error(ErrorId::kApiRequest, "cannot add a piece to a committed upload");
  if (holds()) return false;
  RS_CHECK(!committed_, "what is committed has all its pieces");
  ++pieces_;
  bytes_ += bytes->size();
  crc_ = bytes.crc_behind(crc_);
  last_crc_ = bytes.crc();
  last_size_ = bytes->size();
  held_ = bytes;
  held_at_ = 0;
  step();
  return true;
}

Status UploadSession::commit(uint64_t pieces, uint64_t bytes, uint32_t crc) {
  if (pieces != pieces_ || bytes != bytes_ || crc != crc_)
    return make_error(ErrorId::kApiRequest, absl::StrCat("the commit does not match the data received: ", pieces_,
                                                         " pieces, ", bytes_, " bytes"));
  commit_asked_ = true;
  step();
  return Ok();
}

bool UploadSession::ended() const { return state().phase == Phase::kDone || state().phase == Phase::kFailed; }

void UploadSession::step() {
  while (state().phase == Phase::kWriting && holds()) {
    const size_t room = std::min(upload_->room(), held_->size() - held_at_);
    if (room == 0) return;
    RS_CHECK(held_at_ + room <= held_->size(), "no more than came");
    upload_->write(room == held_->size() ? held_ : std::string(held_->substr(held_at_, room)));
    held_at_ += room;
  }
  if (!holds() || ended()) held_ = nullptr, held_at_ = 0;
  if (state().phase == Phase::kWriting && commit_asked_ && !committed_ && !holds()) {
    committed_ = true;
    upload_->commit();
  }
}

StatusOr<UploadSession*> UploadSessions::open(FileService& files, const UploadOrder& order) {
  while (!answered_.empty() && (answered_.size() > kMostAnswered || sessions_.size() >= kMostSessions)) {
    sessions_.erase(answered_.front());
    answered_.pop_front();
  }
  if (sessions_.size() >= kMostSessions)
    return make_error(ErrorId::kUploadsBusy,
                      absl::StrCat(sessions_.size(), " uploads are already in progress on this node"));
  const std::string id = absl::StrCat(absl::Hex(clock_.wall_ns()), "-", ++last_);  // no earlier process had it
  const auto made = sessions_.emplace(
      id, Entry{std::make_unique<UploadSession>(id, order.name, files.upload(order)), clock_.now_ns()});
  RS_CHECK(made.second, "numbers of uploads are not used again");
  RS_CHECK(sessions_.size() <= kMostSessions, "each takes some memory");
  return made.first->second.session.get();
}

Status UploadSessions::admit(const UploadSession& session, size_t more_bytes) const {
  if (session.bytes() > kShortBytes || session.bytes() + more_bytes <= kShortBytes) return Ok();
  size_t long_ones = 0;
  for (const auto& [id, entry] : sessions_)
    long_ones += entry.session->bytes() > kShortBytes && !entry.session->ended();
  if (long_ones < kMostLong) return Ok();
  return make_error(ErrorId::kUploadsBusy,
                    absl::StrCat(long_ones, " large uploads are already in progress on this node"));
}

void UploadSessions::answered(const std::string& id) {
  RS_CHECK(sessions_.at(id).session->ended(), "only an upload that has ended has an outcome");
  if (std::find(answered_.begin(), answered_.end(), id) == answered_.end()) answered_.push_back(id);
}

StatusOr<UploadSession*> UploadSessions::find(const std::string& id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end())
    return make_error(ErrorId::kUploadGone, "unknown upload " + id.substr(0, 100),
                      {{"next", "start the upload again"}});
  found->second.heard_ns = clock_.now_ns();
  found->second.session->upload().keep_alive();
  RS_CHECK(found->second.session->id() == id, "a session knows its number");
  return found->second.session.get();
}

void UploadSessions::step() {
  constexpr int64_t kIdleNs = kIdleMs * 1'000'000;
  for (auto entry = sessions_.begin(); entry != sessions_.end();) {
    entry->second.session->step();
    const bool idle = clock_.now_ns() - entry->second.heard_ns > kIdleNs;
    entry = idle ? sessions_.erase(entry) : std::next(entry);
  }
}
}  // namespace rs
