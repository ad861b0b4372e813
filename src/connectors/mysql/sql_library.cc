#include "connectors/mysql/sql_library.h"

#include "base/error.h"
#include "connectors/external/external.h"
#include "connectors/mysql/catalog.h"
#include "connectors/mysql/requirements.h"
#include "connectors/mysql/sql_snapshot.h"

namespace rs::mysql {
namespace {
// The server ends a stream when another one has the same UUID, so each gets its own. Five heartbeats a second show
// that the server is alive, and where the log ends.
constexpr const char* kStreamSettings =
    "SET @source_binlog_checksum = 'CRC32', @source_heartbeat_period = 200000000, @replica_uuid = UUID()";

std::string dump_command(const GtidSet& skipped) {
  constexpr char kDumpByGtids = 0x1e;
  constexpr uint16_t kHasGtids = 4;
  constexpr uint32_t kReplicaId = 0x7261696e;  // With zero, the server would stop at the end of its log.
  constexpr uint64_t kFirstOffset = 4;
  const std::string gtids = skipped.encoded();
  std::string command(1, kDumpByGtids);
  put_fixed(&command, kHasGtids);
  put_fixed(&command, kReplicaId);
  put_fixed(&command, uint32_t{0});  // The length of the name of a file.
  put_fixed(&command, kFirstOffset);
  put_fixed(&command, static_cast<uint32_t>(gtids.size()));
  return command + gtids;
}

class SqlUpstream final : public Upstream {
 public:
  SqlUpstream(Subscription subscription, Dial dial) : subscription_(std::move(subscription)), dial_(std::move(dial)) {}

  StatusOr<LogState> log_state() override {
    const bool is_first = control_ == nullptr;
    if (is_first) {
      RS_ASSIGN_OR_RETURN(session, Session::open(subscription_, dial_));
      control_ = std::move(session);
    }
    RS_ASSIGN_OR_RETURN(
        missing, is_first ? missing_requirements(control_.get(), subscription_) : missing_settings(control_.get()));
    if (!missing) return read_log_state(control_.get());
    return make_error(ErrorId::kTableChanged, "the tables of MySQL can no longer be followed: " + missing->why,
                      {{"next", missing->next + "; then resume the job"}});
  }

  StatusOr<std::vector<TableState>> tables() override { return read_tables(control_.get(), subscription_); }

  StatusOr<bool> await_executed(const GtidSet& gtids) override {
    RS_ASSIGN_OR_RETURN(row, control_->query_row("SELECT WAIT_FOR_EXECUTED_GTID_SET('" + gtids.text() + "', 2)", 1));
    return row[0] == "0";
  }

  std::unique_ptr<Snapshot> snapshot() override {
    return std::make_unique<SqlSnapshot>(subscription_, dial_, control_.get());
  }

  Status start_stream(const GtidSet& skipped, uint64_t generation) override {
    RS_ASSIGN_OR_RETURN(session, control_->open_another(dial_));
    stream_ = std::move(session);
    RS_ASSIGN_OR_RETURN(charsets, read_charsets(stream_.get()));
    decoder_.emplace(
        std::move(charsets), [this](const TableName& table) { return follows_table(subscription_, table); },
        generation);
    RS_RETURN_IF_ERROR(stream_->run(kStreamSettings));
    return stream_->wire().send_command(dump_command(skipped));
  }

  StatusOr<const LogEntry*> receive(bool waits) override {
    Wire& wire = stream_->wire();
    while (true) {
      RS_ASSIGN_OR_RETURN(entry, decoder_.value().next());
      if (entry != nullptr) return entry;
      RS_ASSIGN_OR_RETURN(packet, wire.receive(waits ? kSliceMs : 0));
      if (!packet) {
        RS_RETURN_IF_ERROR(stream_->check_patience(kServerPatienceNs / kMillisecond));
        return nullptr;
      }
      if (packet->starts_with('\xff')) return server_error(*packet, wire.address());
      if (!packet->starts_with('\0'))
        return make_error(ErrorId::kServerAway, "MySQL at " + wire.address() + " has ended its log");
      RS_RETURN_IF_ERROR(decoder_->add(packet->substr(1)));
    }
  }

 private:
  const Subscription subscription_;
  const Dial dial_;
  std::unique_ptr<Session> control_, stream_;
  std::optional<LogDecoder> decoder_;
};
}  // namespace

std::unique_ptr<Snapshot> SqlLibrary::read(const Subscription& subscription) {
  return std::make_unique<SqlSnapshot>(subscription, dial_, nullptr);
}

std::unique_ptr<Upstream> SqlLibrary::follow(const Subscription& subscription) {
  return std::make_unique<SqlUpstream>(subscription, dial_);
}
}  // namespace rs::mysql
