// The routes of tokens and of the cluster's key.
#pragma once
#include "api/handlers.h"

namespace rs {
Handler get_tokens, post_token, delete_token, post_key, get_machines;
}  // namespace rs
