// Lets another job follow a view in pages (V4). The file keeps nothing about its readers: each has a cursor.
#pragma once
#include <cstddef>

#include "io/sorted_file.h"
#include "storage/protocol.h"

namespace rs::views {
constexpr size_t kViewPageBytes = 256u << 10;

// A page has about `page_bytes` of lines, or up to twice as many to end at an epoch. It leaves the members of a cluster
// empty. Errors: kNoView, kViewsAway, kViewFilling, kViewFile, kApiRequest.
StatusOr<storage::ViewPage> read_view_page(io::SortedFileReader* file, const storage::ReadView& request,
                                           size_t page_bytes = kViewPageBytes);
}  // namespace rs::views
