// An object as a file that is read by range requests, without blocking.
#pragma once
#include <memory>

#include "connectors/s3/client.h"
#include "io/file.h"

namespace rs::s3 {
std::unique_ptr<io::File> open_object(Client* client, Object object);  // Requests the first bytes at once.
}  // namespace rs::s3
