// One end of a TLS 1.3 connection, by OpenSSL. The ends prove a pre-shared key
// (docs/internals/design/nodes.md#tls), unless the server offers a certificate. It does no I/O: its owner
// passes in what the socket read, and writes its output to the socket. One thread.
#pragma once
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "io/key_ring.h"

struct ssl_st;

namespace rs::io {
class Certificate;

class Tls {
 public:
  enum class Role { kClient, kServer };
  static constexpr size_t kRecordBytes = 16 << 10;
  static constexpr uint64_t kRecordsPerKey = 1 << 16;  // far below the limit of AES-GCM (RFC 8446, 5.5)

  Tls(Role role, KeySource keys);  // A client has output at once.
  // Takes ownership of a connection that its creator has configured to authenticate with certificates. It is a client,
  // and has output at once, unless it was put into the accept state.
  explicit Tls(ssl_st* configured);
  ~Tls();
  Tls(const Tls&) = delete;
  Tls& operator=(const Tls&) = delete;

  // Lets this server also accept a client without a pre-shared key. REQUIRES: the handshake has not begun.
  void offer(std::shared_ptr<const Certificate> certificate);

  // Lets that client use TLS 1.2 too, and agrees to this protocol if it asks for it by ALPN. A client that asks only
  // for others is refused. REQUIRES: offer() has been called, and the handshake has not begun.
  void offer_protocol(std::string name);
  bool has_protocol() const;  // The client has asked for it.

  // Consumes bytes from the front of *wire, and returns how many it decrypted into `to`. Call it until that is 0; then
  // *wire is empty. An error is final, and may leave an alert in the output. kUnauthenticated: the ends share no key;
  // kUnavailable: the peer closed the connection; kDataLoss: the bytes are not TLS 1.3, or were changed.
  StatusOr<size_t> decrypt(std::string_view* wire, std::span<char> to);
  Status decrypt_all(std::string_view wire, std::string* to);  // appends

  bool established() const { return established_; }  // The handshake is complete, and no error came since.
  bool has_shared_key() const { return established_ && !key_.empty(); }
  void encrypt(std::span<const std::string_view> pieces);  // REQUIRES: established(). Short pieces share a record.
  void close();                                            // Writes close_notify. Nothing can be encrypted afterwards.
  std::string& output() { return output_; }                // The owner removes what it sends.

  bool key_was_retired() const;  // The source has keys, and the one of this connection is no longer among them.

 private:
  struct Callbacks;
  void write_record(std::string_view bytes);
  Status failure(int ssl_error);

  const KeySource keys_;  // Null if the creator has configured the connection.
  ssl_st* const ssl_;
  std::shared_ptr<const Certificate> certificate_;
  std::string key_, identity_, protocol_;
  std::string_view input_;
  std::string output_;
  uint64_t records_ = 0;
  bool established_ = false;
  bool unknown_key_ = false;  // The client offered a key that this server does not have.
};
}  // namespace rs::io
