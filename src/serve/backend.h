// `rainstorm backend`: serves the one connection that is its standard input (pgwire/gateway.h).
#pragma once

namespace rs::serve {
int run_backend();  // Returns the exit code, which is zero unless the client has not been told why the connection ends.
}  // namespace rs::serve
