#include "connectors/table/commit.h"

#include <algorithm>
#include <utility>

#include "base/fields.h"
#include "base/time.h"

namespace rs::table {
template <class Fields>
void fields_of(Changes& changes, Fields& f) {
  f(changes.table, changes.keys, changes.lines);
}
template <class Fields>
void fields_of(Commit& commit, Fields& f) {
  f(commit.id, commit.read_epoch, commit.tables);
}
template <class Fields>
void fields_of(CommitReply& reply, Fields& f) {
  f(reply.id, choice(reply.outcome, CommitReply::Outcome::kRowTooLong), reply.epoch);
}
template <class Fields>
void fields_of(CommitAddress& address, Fields& f) {
  f(address.endpoint, address.cluster, address.key, address.key_file);
}

io::Frame encode_commit(Commit commit) { return {kCommitFrame, write_fields(commit)}; }
io::Frame encode_commit_reply(CommitReply reply) { return {kCommitReplyFrame, write_fields(reply)}; }

std::optional<Commit> decode_commit(const io::Frame& frame) {
  Commit commit;
  const auto has_lines = [](const Changes& changes) { return changes.lines.ends_with('\n'); };
  if (frame.type != kCommitFrame || !read_fields(frame.body, &commit) || commit.tables.empty() ||
      !std::ranges::all_of(commit.tables, has_lines))
    return std::nullopt;
  return commit;
}

std::optional<CommitReply> decode_commit_reply(const io::Frame& frame) {
  CommitReply reply;
  return frame.type == kCommitReplyFrame && read_fields(frame.body, &reply) ? std::optional(reply) : std::nullopt;
}

std::map<uint16_t, uint32_t> commit_frame_bounds() {
  constexpr uint32_t kMostReplyBytes = 64;
  return {{kCommitFrame, io::kMaxFrameBytes}, {kCommitReplyFrame, kMostReplyBytes}};
}

std::string encode_commit_address(CommitAddress address) { return write_fields(address); }

std::optional<CommitAddress> decode_commit_address(std::string_view bytes) {
  CommitAddress address;
  return read_fields(bytes, &address) ? std::optional(std::move(address)) : std::nullopt;
}

// The silence is that of a task process, which would otherwise miss the client's signs of life.
io::NetworkOptions commit_network(const CommitAddress& address, const Uuid& self) {
  io::NetworkOptions options{.self = {address.cluster, self, "commits", "commits"}, .cluster_key = address.key};
  options.limits.silence_ns = 3 * kSecond;
  options.limits.frame_bytes = commit_frame_bounds();
  return options;
}
}  // namespace rs::table
