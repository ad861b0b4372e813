// The environment and the files of this process.
#pragma once
#include <memory>

#include "io/credential_sources.h"

namespace rs::io {
std::unique_ptr<CredentialSources> real_credential_sources();
}  // namespace rs::io
