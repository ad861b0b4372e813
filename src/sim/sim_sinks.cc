#include "sim/sim_sinks.h"

#include <algorithm>

#include "base/error.h"

namespace rs::sim {
class SimSinks::Handle final : public Sink {
 public:
  Handle(SimSinks* sinks, std::shared_ptr<Line> line) : sinks_(*sinks), line_(std::move(line)) {}
  ~Handle() override {
    line_->woken = nullptr;
    line_->last_token = nullptr;
  }
  void write(Bytes bytes) override { written_.insert(written_.end(), bytes.begin(), bytes.end()); }
  void drop() override { written_.clear(); }
  void append(std::string token, Bytes last) override {
    write(std::move(last));
    Bytes bytes = std::exchange(written_, {});
    sinks_.send(line_, [this_ = &sinks_, token = std::move(token), bytes = std::move(bytes)](Line* line) {
      return this_->append(line, token, bytes);
    });
  }
  uint64_t committed() override { return line_->committed; }
  Status status() override { return line_->status; }

 private:
  SimSinks& sinks_;
  const std::shared_ptr<Line> line_;
  Bytes written_;  // since the last append
};

std::unique_ptr<Sink> SimSinks::open(TaskId task, Incarnation writer, const std::string& output,
                                     std::string* last_token, std::function<void()> woken) {
  auto line = std::make_shared<Line>(Line{.output = output, .writer = writer, .session = &sessions_[{output, task}]});
  line->last_token = last_token;
  line->woken = std::move(woken);
  send(line, [this](Line* at) { return open(at); });
  return std::make_unique<Handle>(this, std::move(line));
}

void SimSinks::send(const std::shared_ptr<Line>& line, std::function<Act(Line*)> ask) {
  const auto way = [this](int64_t* last_ns) {
    const auto late = static_cast<int64_t>(random_.below(static_cast<uint64_t>(delay_ns_) + 1));
    return *last_ns = std::max(*last_ns + 1, world_.clock.now_ns() + late);
  };
  world_.scheduler.post(way(&line->there_ns), [this, line, way, ask = std::move(ask)] {
    const Act hear = ask(line.get());
    world_.scheduler.post(way(&line->back_ns), [line, hear] {
      hear(line.get());
      if (line->woken) line->woken();
    });
  });
}

SimSinks::Act SimSinks::refuse() {
  ++fenced_;
  return [](Line* line) { line->status = make_error(ErrorId::kFsFenced, "a newer writer has taken over the output"); };
}

SimSinks::Act SimSinks::open(Line* line) {
  Session& session = *line->session;
  if (line->writer <= session.writer) return refuse();
  session.writer = line->writer;
  world_.disk.put(line->output, contents_[line->output]);
  return [token = session.token](Line* opened) {
    if (opened->last_token) *std::exchange(opened->last_token, nullptr) = token;
    opened->status = Ok();
  };
}

SimSinks::Act SimSinks::append(Line* line, const std::string& token, const Sink::Bytes& bytes) {
  Session& session = *line->session;
  if (line->writer != session.writer) return refuse();
  session.token = token;
  std::string& content = contents_[line->output];
  const size_t before = content.size();
  for (const auto& piece : bytes) content += *piece;
  if (on_append) on_append(line->output, token, std::string_view(content).substr(before));
  world_.disk.put(line->output, content);
  return [](Line* appended) { ++appended->committed; };
}
}  // namespace rs::sim
