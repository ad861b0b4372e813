// The S3 sink of a task that keeps a backlog (I5). That task logs which rows form the next objects, as ObjectSinkTask
// does (E12c), so an append that is repeated makes the same objects.
#pragma once
#include <memory>

#include "connectors/external/external.h"
#include "engine/sink.h"

namespace rs::s3 {
std::unique_ptr<Sink> open_object_sink(const ExternalSinkContext& context);
}  // namespace rs::s3
