// Sends a storage request for a stream from any node to the stream's owner.
//
// The owner answers a hydfs::ServiceAsk with one of these kinds of hydfs::Reply:
//   kService  the encoded storage reply;
//   kMoved    it is not the owner, or is not ready;
//   kRefused  a deposed owner could be wrong about the answer, so the ask must be repeated for a confirmed primary;
//   kFiles    the bytes of a Read are in a segment: `size` bytes at `offset` of the one file, as of log index `index`.
#pragma once
#include <memory>

#include "hydfs/file_system.h"
#include "storage/service.h"

namespace rs::streams {
// Follows the contract of storage::Service::call(). The request's target is a stream with a valid name.
std::unique_ptr<storage::Call> call_stream(hydfs::FileSystem* fs, io::Random* random, storage::Request request,
                                           storage::Service::Done done);

hydfs::Reply service_reply(StatusOr<storage::Reply> reply);
}  // namespace rs::streams
