// The clients of one simulated stream. Each has one request in flight, and repeats it until the outcome is certain.
//
//   writers    append under a sequence number. Now and then a new epoch takes over while the old one keeps writing.
//   producers  append without a writer, with or without an idempotency key, and repeat old keys.
//   readers    follow the stream, look up times, and go back to its oldest line.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "sim/streams/stream_history.h"
#include "sim/streams/stream_port.h"

namespace rs::sim {
struct StreamHabits {
  uint64_t writers = 0, producers = 0, readers = 0;
  uint64_t pause_ms = 0;  // Between two requests of a client, at most.
  uint64_t most_lines = 0;
  storage::Retention retention;
};

class StreamClients {
 public:
  StreamClients(io::SimWorld* world, StreamPort* port, Verdict* verdict);

  void begin(const std::string& name, const StreamHabits& habits);
  void stop() { stopping_ = true; }  // Writers finish their appends, and then readers read to the end.
  bool is_idle() const { return created_ && active_ == 0; }
  void check_lines() { history_.check_lines(); }
  const storage::Target& target() const { return target_; }
  std::map<std::string, uint64_t> counts() const;

 private:
  struct WriterState {
    uint64_t sequence = 0;                    // The highest that was acknowledged.
    std::map<uint64_t, uint64_t> found = {};  // By epoch: the last sequence number that its open reported.
    uint64_t epochs = 0;
  };
  struct Sent {
    storage::Append request;  // With the whole text.
    int64_t sent_ns = 0;
    storage::Appended answer = {};
  };
  using Committed = std::function<void(const StatusOr<storage::Appended>&)>;

  void pause_then(std::function<void()> next);
  void give_up(Invariant invariant, const std::string& who, const Status& why);
  std::string random_lines(const std::string& author, uint64_t append);
  void append(const Sent& sent, const Committed& done);
  void send_part(const Sent& sent, uint32_t part, uint32_t parts, const Committed& done);

  void open_writer(uint64_t writer);
  void write(uint64_t writer, uint64_t epoch, uint64_t sequence);
  void written(uint64_t writer, uint64_t epoch, uint64_t sequence);
  void produce(uint64_t producer, uint64_t number);
  void repeat_key(const std::function<void()>& next);
  void stat(const std::function<void(const storage::Info&)>& next);
  void follow(uint64_t offset);
  void read(uint64_t offset, uint64_t end);

  io::SimWorld& world_;
  StreamPort& port_;
  Verdict& verdict_;
  io::SimRandom random_;
  StreamHistory history_;
  StreamHabits habits_;
  storage::Target target_;
  bool created_ = false, stopping_ = false;
  uint64_t active_ = 0, reading_ = 0;  // Clients, and those of them that read.
  std::map<uint64_t, WriterState> writers_;
  std::vector<Sent> keyed_;
  std::map<std::string, uint64_t> counts_;
};
}  // namespace rs::sim
