#include "meta/etcd_line.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "meta/serve.h"

namespace rs::io {
namespace {
using absl::StatusCode;
constexpr size_t kLongestLine = size_t{16} << 20;  // etcd cuts what it tells into fragments of 2 MiB

// The endpoint may be dead, or cut off from the others of its etcd.
bool is_lost(const Status& said) {
  return said.code() == StatusCode::kUnavailable || said.code() == StatusCode::kDeadlineExceeded;
}

std::string with_advice(const Status& said, const std::string& prefix) {
  const bool lacks_role = absl::StrContains(said.message(), "etcdserver: permission denied");
  return absl::StrCat(said.message(),
                      lacks_role ? "; grant the user read and write access to the prefix " + prefix : "");
}
}  // namespace

EtcdLine::EtcdLine(EtcdLineOptions options, HttpCaller* http)
    : options_(std::move(options)), words_(options_.prefix), http_(*http) {
  RS_CHECK(!options_.at.empty() && !options_.prefix.empty(), "an etcd is somewhere, and a cluster has its own keys");
}

EtcdLine::~EtcdLine() {
  for (const auto& [call, question] : questions_) http_.hang_up(call);
  for (const auto& [id, watch] : watches_) http_.hang_up(watch.call);
}

HttpCallId EtcdLine::call(const EtcdCall& call, HttpForm form) {
  HttpCall post{.method = "POST", .target = call.path, .body = call.body, .answer_ms = options_.answer_ms};
  post.headers = {{"Grpc-Metadata-hasleader", "true"}};  // a member that has no leader says so, and ends its watches
  // Without this header, etcd takes a request that has no token for one by the user that its own certificate names.
  post.headers.emplace_back("Accept", "application/json");
  return http_.call(options_.at[turn_ % options_.at.size()], std::move(post), form);
}

bool EtcdLine::send(const MetaAsk& ask) {
  if (const auto* asked = std::get_if<MetaWatch>(&ask.question)) {
    Watch& watch = watches_[ask.id];
    watch.prefix = asked->prefix;
    watch.at = asked->after;
    asked->after.value == 0 ? ask_for_all(&watch, asked->prefix) : ask_for_changes(&watch);
    return true;
  }
  if (!answers_ && may_change(ask.question)) return false;
  questions_[call(words_.question(ask.question), HttpForm::kWhole)] = {ask, turn_};
  return true;
}

int64_t EtcdLine::step() {
  for (const HttpHeard& heard : http_.take()) {
    if (auto question = questions_.extract(heard.id)) {
      hear(question.mapped(), heard);
      continue;
    }
    const auto watch =
        std::find_if(watches_.begin(), watches_.end(), [&](const auto& each) { return each.second.call == heard.id; });
    if (watch != watches_.end()) hear(watch->first, &watch->second, heard);
  }
  return INT64_MAX;
}

void EtcdLine::answered(uint64_t turn) {
  if (turn != turn_) return;
  answers_ = true;
  trouble_ = Ok();
}

void EtcdLine::lost(uint64_t turn, const Status& why) {
  if (turn != turn_) return;  // it was left already
  const std::string at = options_.at[turn_ % options_.at.size()].text();
  const bool refused = absl::IsPermissionDenied(why) || absl::IsUnauthenticated(why);
  trouble_ = absl::UnavailableError(
      absl::StrCat("the meta store (etcd at ", at,
                   refused ? ") refuses this node: " : ") is unreachable: ", with_advice(why, options_.prefix)));
  ++turn_;
  answers_ = false;
  for (const auto& [id, watch] : std::exchange(watches_, {})) {
    http_.hang_up(watch.call);
    replies_.emplace_back(MetaUnseen{id});
  }
}

void EtcdLine::hear(const Question& question, const HttpHeard& heard) {
  MetaAnswer answer{question.ask.id, heard.trouble, 0, {}};
  if (heard.trouble.ok()) answer = words_.answer(question.ask, heard.status, heard.body);
  if (settles(question.ask.question, answer.status)) {
    answered(question.turn);
    if (may_change(question.ask.question)) refusal_ = Ok();
  } else {
    if (is_lost(answer.status) || !heard.trouble.ok())
      lost(question.turn, answer.status);
    else
      refusal_ = absl::UnavailableError(
          absl::StrCat("the meta store (etcd) rejected a request: ", with_advice(answer.status, options_.prefix)));
    answer.status = absl::UnavailableError(answer.status.message());
  }
  replies_.emplace_back(std::move(answer));
}

void EtcdLine::hear(MetaAskId id, Watch* watch, const HttpHeard& heard) {
  if (!heard.trouble.ok()) return lost(turn_, heard.trouble);
  if (!watch->streams) return take_page(id, watch, heard);
  if (heard.last && heard.body.empty()) return lost(turn_, absl::UnavailableError("etcd closed a watch"));
  watch->line += heard.body;
  if (heard.last) watch->line += '\n';  // of a refusal
  take_lines(id, watch);
}

void EtcdLine::ask_for_all(Watch* watch, const std::string& from) {
  watch->streams = false;
  watch->call = call(words_.page(watch->prefix, from, watch->at), HttpForm::kWhole);
}

void EtcdLine::ask_for_changes(Watch* watch) {
  RS_CHECK(watch->at.value != 0, "changes follow what was seen");
  watch->streams = true;
  watch->line.clear();
  watch->held.reset();
  watch->call = call(words_.watch(watch->prefix, watch->at), HttpForm::kStreamed);
}

// A compaction between two pages ends the watch: half of a snapshot is none.
void EtcdLine::take_page(MetaAskId id, Watch* watch, const HttpHeard& heard) {
  StatusOr<EtcdPage> page = words_.page_of(heard.status, heard.body);
  if (!page.ok()) return lost(turn_, page.status());
  answered(turn_);
  if (watch->at.value == 0) watch->at = page->at;
  const std::string next = page->more ? page->entries.back().key + '\0' : "";
  replies_.emplace_back(MetaSeen{id, true, !page->more, watch->at, std::move(page->entries), {}});
  page->more ? ask_for_all(watch, next) : ask_for_changes(watch);
}

void EtcdLine::take_lines(MetaAskId id, Watch* watch) {
  size_t begin = 0;
  for (size_t end = 0; (end = watch->line.find('\n', begin)) != std::string::npos; begin = end + 1) {
    EtcdNews news = words_.news(std::string_view(watch->line).substr(begin, end - begin));
    if (news.kind == EtcdNews::Kind::kOver) return lost(turn_, absl::UnavailableError(news.why));
    answered(turn_);
    if (news.kind == EtcdNews::Kind::kCompacted) {
      http_.hang_up(watch->call);
      watch->at = {};
      return ask_for_all(watch, watch->prefix);
    }
    take_changes(id, watch, std::move(news));
  }
  watch->line.erase(0, begin);
  if (watch->line.size() > kLongestLine) lost(turn_, absl::DataLossError("a watch event is too large"));
}

void EtcdLine::take_changes(MetaAskId id, Watch* watch, EtcdNews news) {
  const auto release = [&] {
    if (!watch->held) return;
    watch->held->id = id;
    watch->at = watch->held->at;
    replies_.emplace_back(*std::exchange(watch->held, std::nullopt));
  };
  for (MetaSeen& change : news.changes) {
    if (!watch->held || watch->held->at != change.at) {
      release();
      watch->held = std::move(change);
      continue;
    }
    std::move(change.set.begin(), change.set.end(), std::back_inserter(watch->held->set));
    std::move(change.gone.begin(), change.gone.end(), std::back_inserter(watch->held->gone));
  }
  if (!news.fragment) release();
}

Status EtcdLine::health() { return trouble_.ok() ? refusal_ : trouble_; }
}  // namespace rs::io
