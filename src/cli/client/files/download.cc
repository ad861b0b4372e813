#include "cli/client/files/download.h"

#include <cstdio>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "api/output_frames.h"
#include "api/problem.h"
#include "api/target.h"
#include "base/check.h"
#include "base/error.h"
#include "base/hash.h"
#include "cli/client/failover.h"
#include "cli/client/fields.h"

namespace rs {
namespace {
// One answer of one node.
class Download {
 public:
  Download(const ContentCall& call, const ApiClient& client) : call_(call), client_(client) {}

  // False: hang up.
  bool take(std::string_view piece) {
    const Status fed = frames_.feed(piece, [this](OutputFrame kind, std::string_view bytes) {
      if (!status_.ok() || ended_) return;
      if (kind == OutputFrame::kSummary) return summary(bytes);
      if (!begun_ && !bytes.empty()) return garbled();
      bytes_ += bytes.size();
      crc_ = crc32c(bytes, crc_);
      RS_CHECK(bytes_ >= bytes.size(), "a count of 64 bits holds any file");
      if (!bytes.empty()) status_ = call_.bytes(bytes);
    });
    if (!fed.ok()) status_ = fed;
    return status_.ok() && !client_.out_fault();
  }

  StatusOr<ContentHead> end(const Status& stream) {
    RS_RETURN_IF_ERROR(status_);
    if (client_.out_fault()) return head_;  // what that means is said for all commands alike
    RS_RETURN_IF_ERROR(stream);
    if (!begun_ || !ended_ || !frames_.between())
      return make_error(ErrorId::kUnreachable, "the response ended before all of " + call_.name + " was received",
                        {{"next", "try again"}});
    return head_;
  }

 private:
  void summary(std::string_view text) {
    const Json json = read_json(text);
    if (has(json, "end")) return last(json);
    if (begun_ || !has(json, "file") || !json["file"].is_object()) return garbled();
    begun_ = true;
    head_.file = dumped(json["file"]);
    head_.size = number_in(json["file"], "size");
    head_.from = number_in(json, "from");
    if (has(json, "length")) head_.length = number_in(json, "length");
    if (call_.head) call_.head(head_);
  }

  void last(const Json& json) {
    constexpr int kAnyError = 500;
    ended_ = true;
    if (has(json, "error")) {
      status_ = problem_status({kAnyError, {}, dumped(json["error"])});
      return;
    }
    char crc[16];
    std::snprintf(crc, sizeof crc, "%08x", crc_);
    const bool same = number_in(json, "bytes") == bytes_ && text_in(json, "crc32c") == crc &&
                      (!head_.length || *head_.length == bytes_);
    if (!same) garbled();
  }

  void garbled() {
    status_ = make_error(ErrorId::kApiAnswer, call_.name + " was corrupted in transit", {{"next", "try again"}});
  }

  const ContentCall& call_;
  const ApiClient& client_;
  FrameReader frames_;
  ContentHead head_;
  Status status_;
  bool begun_ = false, ended_ = false;
  uint64_t bytes_ = 0;
  uint32_t crc_ = 0;
};

// The parameters that ask for what follows the first `got` bytes of an answer.
std::string rest_parameters(const std::string& parameters, const ContentHead& head, uint64_t got) {
  std::string rest = absl::StrCat("from=", head.from + got);
  if (head.length) absl::StrAppend(&rest, "&length=", *head.length - std::min(got, *head.length));
  const std::vector<std::string> given = absl::StrSplit(parameters, '&');
  for (const std::string& each : given)
    if (each.starts_with("replica=") || each.starts_with("follow")) rest += "&" + each;
  return rest;
}

Status replaced_meanwhile(const std::string& name) {
  return make_error(ErrorId::kFileMissing, name + " was replaced by another file while it was being read");
}

// Files only grow, so bytes of the same id at the same offset are the same at every node.
Status check_continues(const std::string& name, const ContentHead& first, uint64_t got, const ContentHead& next) {
  if (text_in(read_json(next.file), "id") != text_in(read_json(first.file), "id")) return replaced_meanwhile(name);
  if (next.from != first.from + got || (first.length && next.length != *first.length - got))
    return make_error(ErrorId::kApiAnswer,
                      "the resumed download of " + name + " does not match the part already received",
                      {{"next", "try again"}});
  return Ok();
}
}  // namespace

StatusOr<ContentHead> download(const ContentCall& call, ApiClient* client) {
  RS_CHECK(call.bytes && client != nullptr, "somebody takes the bytes");
  const std::string path = "/api/v1/files/" + encode_component(call.name) + "/content";
  Failover failover(client);
  std::optional<ContentHead> first;
  uint64_t got = 0;
  Status continues;
  ContentCall part{.name = call.name, .parameters = call.parameters};
  part.head = [&](const ContentHead& head) {
    if (!head.length) failover.progressed();  // A followed file may stay quiet for long.
    if (first) continues = check_continues(call.name, *first, got, head);
    if (!first && call.head) call.head(head);
    if (!first) first = head;
  };
  part.bytes = [&](std::string_view bytes) {
    RS_CHECK(first.has_value(), "bytes come behind a head");
    failover.progressed();
    got += bytes.size();
    return continues.ok() ? call.bytes(bytes) : continues;
  };
  for (;;) {
    Download answer(part, *client);
    const io::HttpCall asked{.target = part.parameters.empty() ? path : path + "?" + part.parameters,
                             .headers = {{"Accept", std::string(kFramesType)}}};
    const auto ended = answer.end(
        failover.stream(asked, [&](std::string_view piece) { return answer.take(piece) && continues.ok(); }));
    RS_RETURN_IF_ERROR(continues);
    if (ended.ok()) return first.value_or(*ended);
    // Only another file can be shorter than what was read.
    if (first && error_id(ended.status()) == ErrorId::kApiRequest) return replaced_meanwhile(call.name);
    RS_RETURN_IF_ERROR(failover.recover(ended.status()));
    if (first) part.parameters = rest_parameters(call.parameters, *first, got);
  }
}
}  // namespace rs
