#include "worker/tap_message.h"

#include <utility>

#include "base/check.h"
#include "worker/message_frame.h"

namespace rs {
template <class Fields>
void fields_of(TapRequest& request, Fields& f) {
  f(request.layout, request.place.task, request.place.chain, request.place.position, request.credit_bytes);
}
template <class Fields>
void fields_of(TapSample& sample, Fields& f) {
  f(sample.skipped);
}
inline std::string* payload_of(TapSample& sample) { return &sample.lines; }

io::Frame encode_tap(const TapRequest& request) {
  RS_CHECK(request.credit_bytes <= kMaxTapCreditBytes, "a task refuses a larger credit");
  return {kTapRequestFrame, write_message(request)};
}

io::Frame encode_tap(TapSample sample) {
  RS_CHECK(sample.lines.size() <= kMaxTapLineBytes, "a sample fits into its frame");
  RS_CHECK(sample.lines.empty() || sample.lines.back() == '\n', "a sample consists of complete lines");
  return {kTapSampleFrame, write_message(std::move(sample))};
}

std::optional<TapRequest> decode_tap_request(io::Frame frame) {
  TapRequest request;
  const bool is_valid = frame.type == kTapRequestFrame && read_message(std::move(frame.body), &request) &&
                        request.credit_bytes <= kMaxTapCreditBytes;
  return is_valid ? std::optional(request) : std::nullopt;
}

std::optional<TapSample> decode_tap_sample(io::Frame frame) {
  TapSample sample;
  const bool is_valid = frame.type == kTapSampleFrame && read_message(std::move(frame.body), &sample) &&
                        sample.lines.size() <= kMaxTapLineBytes &&
                        (sample.lines.empty() || sample.lines.back() == '\n');
  return is_valid ? std::optional(std::move(sample)) : std::nullopt;
}

std::map<uint16_t, uint32_t> tap_frame_bounds() {
  constexpr uint32_t kFieldBytes = 64;
  return {{kTapRequestFrame, kFieldBytes}, {kTapSampleFrame, kMaxTapLineBytes + kFieldBytes}};
}
}  // namespace rs
