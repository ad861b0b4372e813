// Lets `dlq` treat a compressed quarantine and a compressed output as text.
#pragma once
#include <memory>

#include "cli/dlq/store.h"

namespace rs {
// The result of a replay is compressed before its decision is recorded, so an interrupted append is repeated with the
// same bytes (E12e). `client` outlives the store.
std::unique_ptr<DlqStore> with_packed_files(std::unique_ptr<DlqStore> store, ApiClient* client);
}  // namespace rs
