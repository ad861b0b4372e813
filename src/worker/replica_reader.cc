#include "worker/replica_reader.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/variants.h"

namespace rs {
void ReplicaReader::add(const Uuid& target, std::vector<ReplicaPlace> places) {
  constexpr size_t kMostPlaces = 4096;
  if (added_ > kMostPlaces) {
    targets_.clear();
    added_ = 0;
  }
  added_ += places.size();
  for (ReplicaPlace& place : places)
    if (place.bytes > 0 && place.bytes <= place.payload_bytes) targets_[target][place.offset] = std::move(place);
}

// Returns an empty list if any byte has no place.
std::vector<const ReplicaPlace*> ReplicaReader::covering(const Places& places, const storage::Read& read) {
  std::vector<const ReplicaPlace*> found;
  for (uint64_t at = read.offset; at < read.offset + read.length;) {
    auto next = places.upper_bound(at);
    if (next == places.begin()) return {};
    const ReplicaPlace& place = std::prev(next)->second;
    if (at >= place.offset + place.bytes) return {};
    found.push_back(&place);
    at = place.offset + place.bytes;
  }
  return found;
}

bool ReplicaReader::covers(const storage::Read& read) const {
  const auto target = targets_.find(read.target.id);
  return target != targets_.end() && !covering(target->second, read).empty();
}

// The file is opened each time, because an open descriptor would keep the space of a deleted one.
bool ReplicaReader::load(const ReplicaPlace& place, std::string* payload) {
  RS_CHECK(place.bytes <= place.payload_bytes, "the bytes of a place lie within its payload");
  const StatusOr<std::unique_ptr<io::File>> file = directory_.open(place.path, io::OpenMode::kRead);
  if (!file.ok()) return false;
  payload->resize(place.payload_bytes);
  for (size_t done = 0; done < payload->size();) {
    const StatusOr<io::ReadResult> read = (*file)->read(place.path_offset + done, std::span(*payload).subspan(done));
    if (!read.ok() || read->kind != io::ReadResult::Kind::kData) return false;
    done += read->size;
  }
  return hash64(*payload) == place.digest || broken(Variant::kDirectReadUnverified);
}

void ReplicaReader::recycle(std::string&& buffer) {
  constexpr size_t kMostBuffers = 18;  // The entries of the longest split.
  if (added_ > 0 && buffer.size() == storage::kMaxTextBytes && buffers_.size() < kMostBuffers)
    buffers_.push_back(std::move(buffer));
}

std::optional<std::string> ReplicaReader::read(const storage::Read& read) {
  if (!covers(read)) return std::nullopt;
  std::string text, payload;
  if (!buffers_.empty()) {
    payload = std::move(buffers_.back());
    buffers_.pop_back();
  }
  for (const ReplicaPlace* place : covering(targets_.at(read.target.id), read)) {
    if (!load(*place, &payload)) {
      targets_.erase(read.target.id);
      return std::nullopt;
    }
    const uint64_t skipped = read.offset + text.size() - place->offset;
    const uint64_t length = std::min<uint64_t>(place->bytes - skipped, read.length - text.size());
    if (length == read.length && length == payload.size()) return payload;
    text.append(payload, skipped, length);
  }
  RS_CHECK(text.size() == read.length, "the places cover the request");
  recycle(std::move(payload));
  return text;
}
}  // namespace rs
