// Outputs that keep tokens, as HyDFS does (E12), for jobs in virtual time. They stand on other machines: no fault of
// this one harms them, and what a sink has sent arrives after its death too, unless a newer writer was faster. What is
// committed is shown as a file of the simulated disk.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "engine/sink.h"
#include "io/sim/world.h"

namespace rs::sim {
class SimSinks final : public SinkStore {
 public:
  SimSinks(io::SimWorld* world, int64_t delay_ns)
      : world_(*world), delay_ns_(delay_ns), random_(world->seed, "sinks") {}
  std::unique_ptr<Sink> open(TaskId task, Incarnation writer, const std::string& output, std::string* last_token,
                             std::function<void()> woken) override;
  uint64_t fenced() const { return fenced_; }
  // If it is set, it is called for each append that takes effect.
  std::function<void(const std::string& output, const std::string& token, std::string_view bytes)> on_append;

 private:
  struct Session {  // of a task, in an output
    Incarnation writer;
    std::string token;
  };
  struct Line {  // to one Sink; shared with what is under way
    std::string output;
    Incarnation writer;
    Session* session = nullptr;
    std::string* last_token = nullptr;  // until it is open
    std::function<void()> woken;        // null: the sink has ended
    int64_t there_ns = 0, back_ns = 0;  // when the last message arrives
    uint64_t committed = 0;
    Status status = absl::UnavailableError("it is being opened");
  };
  class Handle;
  using Act = std::function<void(Line*)>;
  // `ask` happens at the output, then `hear` at the sink; each way keeps its order.
  void send(const std::shared_ptr<Line>& line, std::function<Act(Line*)> ask);
  Act append(Line* line, const std::string& token, const Sink::Bytes& bytes);
  Act open(Line* line);
  Act refuse();

  io::SimWorld& world_;
  const int64_t delay_ns_;
  io::SimRandom random_;
  std::map<std::pair<std::string, TaskId>, Session> sessions_;
  std::map<std::string, std::string> contents_;
  uint64_t fenced_ = 0;
};
}  // namespace rs::sim
