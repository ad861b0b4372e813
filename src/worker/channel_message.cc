#include "worker/channel_message.h"

#include <array>
#include <iterator>
#include <memory>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "worker/message_frame.h"

namespace rs {
namespace {
constexpr uint16_t kOpeningFrame = io::kFirstFrameType + 80;
constexpr uint16_t kFirstBodyFrame = kOpeningFrame + 1;  // then in the order of the variant
constexpr uint32_t kOpeningBytes = 256;
constexpr uint32_t kNumbersBytes = 96;
constexpr uint32_t kTimesBytes = 1u << 20;  // A message with a few numbers for each input and branch of the job.
// A payload is closed when it has reached kChunkBytes, so its last line may stand behind nearly as much; a keyed line
// may hold its key twice.
constexpr uint32_t kDataBytes = kChunkBytes + 2 * (kLargestLineLimitBytes + kKeyRoom) + kNumbersBytes;

constexpr Speaker kSpeakers[] = {
    Speaker::kReceiver,  // Hello
    Speaker::kReceiver,  // Ack
    Speaker::kReceiver,  // Compared
    Speaker::kReceiver,  // Credit
    Speaker::kSender,    // Welcome
    Speaker::kSender,    // Data
    Speaker::kSender,    // End
    Speaker::kSender,    // Closed
    Speaker::kControl,   // Broken
    Speaker::kSource,    // PacerHello
    Speaker::kPacer,     // PacerDeal
    Speaker::kPacer,     // PacerClose
    Speaker::kSource,    // PacerDone
    Speaker::kSource,    // PacerRecorded
    Speaker::kControl,   // PeerIs
    Speaker::kControl,   // Stop
    Speaker::kControl,   // Drain
    Speaker::kSource,    // SourceReport
    Speaker::kPacer,     // PacerIntake
    Speaker::kReceiver,  // Deadline
};
static_assert(std::size(kSpeakers) == std::variant_size_v<Body>);
constexpr size_t kDataKind = 5, kEndKind = 6, kFirstTimesKind = 17;
static_assert(std::is_same_v<std::variant_alternative_t<kFirstTimesKind, Body>, SourceReport>);
static_assert(std::is_same_v<std::variant_alternative_t<kDataKind, Body>, Data>);
static_assert(std::is_same_v<std::variant_alternative_t<kEndKind, Body>, End>);  // It may list many partitions.
}  // namespace

template <class Fields>
void fields_of(ChannelOpening& m, Fields& f) {
  f(m.job, m.layout, m.from, m.to, m.incarnation, m.wanted, m.channel, m.dial);
}
template <class Fields>
void fields_of(Hello& m, Fields& f) {
  f(m.receiver, m.last, m.want);
}
template <class Fields>
void fields_of(Ack& m, Fields& f) {
  f(m.epoch);
}
template <class Fields>
void fields_of(Compared& m, Fields& f) {
  f(m.epoch);
}
template <class Fields>
void fields_of(Credit& m, Fields& f) {
  f(m.bytes);
}
template <class Fields>
void fields_of(Welcome& m, Fields& f) {
  f(m.sender, m.final_epoch);
}
template <class Fields>
void fields_of(Data& m, Fields& f) {  // but for the payload
  Chunk& chunk = m.chunk;
  f(m.number, chunk.epoch, chunk.origin.task, chunk.origin.split, chunk.origin.piece,
    choice(chunk.kind, PayloadKind::kFailedLines), chunk.tuples, chunk.digest);
}
template <class Fields>
void fields_of(InputPlace& m, Fields& f) {
  f(m.input, m.offset, m.exact);
}
template <class Fields>
void fields_of(ChunkPartition& m, Fields& f) {
  f(m.id, m.name);
}
template <class Fields>
void fields_of(End& m, Fields& f) {
  f(m.epoch, m.chunks, m.replay, m.final, m.digest, m.time_ns);
  f.tail(m, &End::watermark, &End::status, &End::is_filling, &End::caught_up_micros, &End::lacks_input);
}
template <class Fields>
void fields_of(Closed&, Fields&) {}
template <class Fields>
void fields_of(Broken&, Fields&) {}
template <class Fields>
void fields_of(PacerHello& m, Fields& f) {
  f(m.source, m.recorded);
}
template <class Fields>
void fields_of(PacerDeal& m, Fields& f) {
  f(m.epoch, m.split.number, m.split.file, m.split.begin, m.split.end);
}
template <class Fields>
void fields_of(PacerClose& m, Fields& f) {
  f(m.epoch, m.time_ns, m.splits, m.final);
  f.tail(m, &PacerClose::done_inputs);
}
template <class Fields>
void fields_of(PacerDone& m, Fields& f) {
  f(m.split);
  f.tail(m, &PacerDone::progress);
}
template <class Fields>
void fields_of(ReadProgress& m, Fields& f) {
  f(m.file, m.watermark, m.lowest);
}
template <class Fields>
void fields_of(PacerRecorded& m, Fields& f) {
  f(m.epoch);
}
template <class Fields>
void fields_of(PeerIs& m, Fields& f) {
  f(m.task, m.incarnation);
}
template <class Fields>
void fields_of(Stop&, Fields&) {}
template <class Fields>
void fields_of(Drain&, Fields&) {}
template <class Fields>
void fields_of(InputTime& m, Fields& f) {
  f(m.lowest_active, m.quiet_from, m.quiet_micros);
}
template <class Fields>
void fields_of(SourceReport& m, Fields& f) {
  f(m.epoch, m.has_input, m.full, m.caught_up, m.ended, m.times);
  f.tail(m, &SourceReport::highest);
}
template <class Fields>
void fields_of(PacerIntake& m, Fields& f) {
  f(m.reads, m.idle_watermarks);
  f.tail(m, &PacerIntake::pauses);
}
template <class Fields>
void fields_of(Deadline& m, Fields& f) {
  f(m.epoch_micros, m.pause_micros);
}

namespace {
std::string write_data(const Data& data) {
  RS_CHECK(data.chunk.payload && !data.chunk.payload->empty(), "the receiver refuses a chunk of nothing");
  std::string fields = write_fields(data);
  if (data.chunk.place || data.chunk.partition) fields += write_fields(data.chunk.place.value_or(InputPlace()));
  if (data.chunk.partition) fields += write_fields(*data.chunk.partition);
  std::string body;
  body.reserve(data.chunk.bytes() + fields.size() + sizeof(uint32_t));
  body = *data.chunk.payload;
  end_body(&body, fields);
  return body;
}

// The payload was checked on its way (docs/internals/formats/frame.md); that it is the one that was made, its digest
// says.
bool read_data(std::string body, Data* data) {
  std::string fields;
  if (!split_body(&body, &fields) || body.empty()) return false;
  ByteReader in(fields);
  StructReader reader(&in);
  reader(*data);
  if (!in.done()) reader(data->chunk.place.emplace());
  if (!in.done()) {
    reader(data->chunk.partition.emplace());
    if (*data->chunk.place == InputPlace()) data->chunk.place.reset();
  }
  if (!reader.ok() || !in.done()) return false;
  data->chunk.payload = std::make_shared<const std::string>(std::move(body));
  return data->chunk.digest == chunk_digest(data->chunk);
}

template <size_t kind = 0>
bool read_body_of(size_t wanted, std::string bytes, Body* body) {
  if constexpr (kind < std::variant_size_v<Body>) {
    if (kind != wanted) return read_body_of<kind + 1>(wanted, std::move(bytes), body);
    if constexpr (kind == kDataKind) return read_data(std::move(bytes), &body->emplace<kind>());
    if constexpr (kind != kDataKind) return read_message(std::move(bytes), &body->emplace<kind>());
  }
  return false;
}
}  // namespace

Speaker speaker_of(const Body& body) { return kSpeakers[body.index()]; }

io::Frame encode_opening(const ChannelOpening& opening) {
  io::Frame frame{kOpeningFrame, write_message(opening)};
  RS_CHECK(frame.body.size() <= kOpeningBytes, "the id of a job is short, and all else are numbers");
  return frame;
}

StatusOr<ChannelOpening> decode_opening(io::Frame frame) {
  ChannelOpening opening;
  if (frame.type == kOpeningFrame && read_message(std::move(frame.body), &opening)) return opening;
  return absl::DataLossError("a connection between tasks did not start with a handshake");
}

io::Frame encode_body(const Body& body) {
  RS_CHECK(speaker_of(body) != Speaker::kControl, "tasks speak with tasks");
  io::Frame frame{static_cast<uint16_t>(kFirstBodyFrame + body.index()), {}};
  std::visit(
      [&frame](const auto& content) {
        if constexpr (std::is_same_v<decltype(content), const Data&>) {
          frame.body = write_data(content);
        } else {
          frame.body = write_message(content);
        }
      },
      body);
  return frame;
}

StatusOr<Body> decode_body(io::Frame frame) {
  Body body;
  if (frame.type >= kFirstBodyFrame && read_body_of(frame.type - kFirstBodyFrame, std::move(frame.body), &body)) {
    const auto* hello = std::get_if<Hello>(&body);
    const bool sound = hello == nullptr || hello->last < hello->want;
    if (sound && speaker_of(body) != Speaker::kControl) return body;
  }
  return absl::DataLossError(absl::StrCat("a message between tasks is malformed, type ", frame.type));
}

const std::map<uint16_t, uint32_t>& channel_frame_bounds() {
  static const auto& bounds = *new std::map<uint16_t, uint32_t>([] {
    std::map<uint16_t, uint32_t> all = {{kOpeningFrame, kOpeningBytes}};
    for (uint16_t kind = 0; kind < std::size(kSpeakers); ++kind) {
      if (kSpeakers[kind] != Speaker::kControl)
        all[kFirstBodyFrame + kind] = kind == kDataKind || kind == kEndKind ? kDataBytes
                                      : kind >= kFirstTimesKind             ? kTimesBytes
                                                                            : kNumbersBytes;
    }
    return all;
  }());
  return bounds;
}
}  // namespace rs
