// Tests only: real etcds on Unix sockets in a folder of their own, ended by their pids.
#pragma once
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "io/http.h"
#include "io/real/signals.h"
#include "meta/etcd_line.h"
#include "meta/test_meta_stores.h"

namespace rs::io {
constexpr const char* kNoEtcd = "etcd is not installed: apt-get install etcd-server";

class EtcdMember {
 public:
  // One of `of` members, from 1 on, that share a folder.
  EtcdMember(const std::string& folder, int number, int of) : folder_(folder), name_(absl::StrCat("m", number)) {
    for (int i = 1; i <= of; ++i) absl::StrAppend(&cluster_, i == 1 ? "" : ",", "m", i, "=unix://peer", i, ":1");
    start();
  }
  EtcdMember(const EtcdMember&) = delete;
  EtcdMember& operator=(const EtcdMember&) = delete;
  ~EtcdMember() { kill(); }

  static bool installed() {
    const char* path = std::getenv("PATH");
    for (const auto folder : absl::StrSplit(path ? path : "", ':'))
      if (::access((std::string(folder) + "/etcd").c_str(), X_OK) == 0) return true;
    return false;
  }

  Endpoint at() const { return parse_endpoint("unix:" + folder_ + "/client" + name_.substr(1) + ":1").value(); }
  // After SIGSTOP it waits for all threads to stop, since they could otherwise still answer a request.
  void signal(int number) const {
    RS_CHECK(::kill(pid_, number) == 0, "it runs");
    siginfo_t stopped{};
    if (number == SIGSTOP) ::waitid(P_PID, static_cast<id_t>(pid_), &stopped, WSTOPPED | WEXITED | WNOWAIT);
  }
  void kill() {
    if (pid_ == 0) return;
    signal(SIGKILL);
    ::waitpid(std::exchange(pid_, 0), nullptr, 0);
  }
  void start() {
    const std::string client = "unix://client" + name_.substr(1) + ":1", peer = "unix://peer" + name_.substr(1) + ":1";
    std::vector<std::string> words = {"etcd", "--name", name_, "--data-dir", name_, "--heartbeat-interval", "20"};
    for (const char* word : {"--election-timeout", "200", "--logger", "zap", "--log-level", "error"})
      words.emplace_back(word);
    for (const char* option : {"--listen-client-urls", "--advertise-client-urls"})
      words.insert(words.end(), {option, client});
    for (const char* option : {"--listen-peer-urls", "--initial-advertise-peer-urls"})
      words.insert(words.end(), {option, peer});
    words.insert(words.end(), {"--initial-cluster", cluster_});
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);
    ::unlink(at().host.c_str());  // it does not listen where a dead one has left its socket
    pid_ = ::fork();
    if (pid_ != 0) return;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const int log = ::chdir(folder_.c_str()) == 0 ? ::open("log", O_WRONLY | O_CREAT | O_APPEND, 0600) : -1;
    if (log >= 0 && ::dup2(log, STDOUT_FILENO) >= 0 && ::dup2(log, STDERR_FILENO) >= 0) ::execvp("etcd", argv.data());
    ::_exit(EXIT_FAILURE);
  }

  // What it answers; waits until it does.
  std::string ask(const std::string& path, const std::string& body) const {
    constexpr int kTries = 2000;
    for (int i = 0; i < kTries; ++i) {
      const auto answer = http_call(at(), {.method = "POST", .target = path, .body = body});
      if (answer.ok() && answer->status == 200) return answer->body;
      nap_ns(10'000'000);
    }
    ADD_FAILURE() << "etcd does not answer " << path;
    return "";
  }
  void await() const { ask("/v3/kv/range", R"({"key":"AA=="})"); }
  void compact() const {
    const std::string now = ask("/v3/kv/range", R"({"key":"AA=="})"), mark = R"("revision":")";
    const size_t begin = now.find(mark) + mark.size();
    ask("/v3/kv/compaction", R"({"revision":")" + now.substr(begin, now.find('"', begin) - begin) + R"("})");
  }

 private:
  const std::string folder_, name_;
  std::string cluster_;
  pid_t pid_ = 0;
};

class EtcdStores final : public TestStores {
 public:
  explicit EtcdStores(int members = 1) {
    for (int i = 1; i <= members; ++i) members_.push_back(std::make_unique<EtcdMember>(folder_.path(), i, members));
    for (const auto& member : members_) member->await();
  }

  std::unique_ptr<MetaLine> line(const Uuid&) override {
    struct Line final : MetaLine {
      Line(EtcdLineOptions options, std::unique_ptr<HttpCaller> http_)
          : http(std::move(http_)), line(std::move(options), http.get()) {}
      bool send(const MetaAsk& ask) override { return line.send(ask); }
      std::vector<MetaReply> take() override { return line.take(); }
      int64_t step() override { return line.step(); }
      Status health() override { return line.health(); }
      const std::unique_ptr<HttpCaller> http;
      EtcdLine line;
    };
    EtcdLineOptions options{.prefix = "rainstorm/test/"};
    for (const auto& member : members_) options.at.push_back(member->at());
    return std::make_unique<Line>(std::move(options), real_http_caller([this] { bell_.ring(); }));
  }
  bool wait(int64_t at_ns) override {
    const int64_t now_ns = clock_->now_ns();
    return bell_.wait(at_ns == INT64_MAX ? INT64_MAX : std::max(at_ns, now_ns) - now_ns);
  }
  void restart() override {
    for (const auto& member : members_) member->kill();
    for (const auto& member : members_) member->start();
  }
  void compact() override { members_[0]->compact(); }
  Clock& clock() override { return *clock_; }
  Random& random() override { return *random_; }
  EtcdMember& member(size_t index) { return *members_.at(index); }

 private:
  ScratchFolder folder_;
  Bell bell_;
  const std::unique_ptr<Clock> clock_ = real_clock();
  const std::unique_ptr<Random> random_ = real_random();
  std::vector<std::unique_ptr<EtcdMember>> members_;
};
}  // namespace rs::io
