// Uploads that come piece by piece, each in a request of its own: the bodies of requests are short, and a piece whose
// answer was lost is simply sent again. A session holds one piece at most that the file system has not taken yet; the
// next one waits until then. A session whose client is silent for a minute is forgotten.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <string>

#include "api/file_service.h"
#include "io/clock.h"

namespace rs {
inline constexpr size_t kPieceBytes = size_t{1} << 20;

// One upload. On the node's loop.
class UploadSession {
 public:
  UploadSession(std::string id, std::string name, std::unique_ptr<FileUpload> upload)
      : id_(std::move(id)), name_(std::move(name)), upload_(std::move(upload)) {}

  // Pieces count from 1. False: not now, the one before is not taken yet. The last one again, with the same bytes, is
  // fine; with others kFsFenced; any other number kApiRequest; and what the upload failed with.
  StatusOr<bool> put(uint64_t piece, const SharedBytes& bytes);
  // May be asked again. kApiRequest: they are not what came.
  Status commit(uint64_t pieces, uint64_t bytes, uint32_t crc);
  void step();  // hands on what is held
  const UploadState& state() const { return upload_->state(); }
  bool ended() const;  // It is done, or has failed.
  FileUpload& upload() { return *upload_; }

  const std::string& id() const { return id_; }
  const std::string& name() const { return name_; }  // Of the file.
  uint64_t pieces() const { return pieces_; }
  uint64_t bytes() const { return bytes_; }

 private:
  bool holds() const { return held_at_ < held_->size(); }

  const std::string id_, name_;
  const std::unique_ptr<FileUpload> upload_;
  SharedBytes held_;    // a piece
  size_t held_at_ = 0;  // of it: what was handed on
  uint64_t pieces_ = 0, bytes_ = 0;
  uint32_t crc_ = 0, last_crc_ = 0;  // of all; of the last piece alone
  size_t last_size_ = 0;
  bool commit_asked_ = false, committed_ = false;
};

class UploadSessions {
 public:
  // Many short uploads may run at once, but few long ones: each of those has up to 18 pieces in memory.
  static constexpr size_t kMostSessions = 1024, kMostLong = 32, kShortBytes = 64 << 10;
  static constexpr size_t kMostAnswered = 32;  // These are kept in case their answer was lost.
  static constexpr int64_t kIdleMs = 60'000;

  explicit UploadSessions(io::Clock& clock) : clock_(clock) {}
  StatusOr<UploadSession*> open(FileService& files, const UploadOrder& order);  // kUploadsBusy
  StatusOr<UploadSession*> find(const std::string& id);                         // kUploadGone. It is heard of now
  void end(const std::string& id) { sessions_.erase(id); }                      // of no session: nothing happens
  Status admit(const UploadSession& session, size_t more_bytes) const;  // kUploadsBusy: it can't become long now
  void answered(const std::string& id);  // Its outcome was sent. Only then may it make room for others.
  void step();
  size_t size() const { return sessions_.size(); }

 private:
  struct Entry {
    std::unique_ptr<UploadSession> session;
    int64_t heard_ns = 0;
  };

  io::Clock& clock_;
  uint64_t last_ = 0;
  std::map<std::string, Entry> sessions_;
  std::deque<std::string> answered_;  // oldest first
};
}  // namespace rs
