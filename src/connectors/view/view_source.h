// The source view:JOB/NAME, which follows a view that another job serves (views/follow.h).
#pragma once
#include <string_view>

#include "storage/protocol.h"

namespace rs {
storage::ReadView view_request(std::string_view path);  // It asks for the columns of the view at JOB/NAME.
}  // namespace rs
