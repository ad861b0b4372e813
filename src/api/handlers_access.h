// The routes of tokens, of the cluster's key, and of the web page and its login.
#pragma once
#include "api/handlers.h"

namespace rs {
Handler get_tokens, post_token, delete_token, post_key, get_machines;        // handlers_access.cc
Handler get_page_file, get_manual, get_whoami, post_login_code, post_login;  // handlers_page.cc
}  // namespace rs
