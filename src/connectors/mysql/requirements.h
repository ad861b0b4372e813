// The settings and privileges that a source needs in order to follow tables, and the statements that provide them.
#pragma once
#include <optional>

#include "connectors/mysql/session.h"
#include "connectors/mysql/upstream.h"

namespace rs::mysql {
// Each returns all that is missing as one obstacle. The first includes the second.
StatusOr<std::optional<postgres::Obstacle>> missing_requirements(Session* session, const Subscription& subscription);
StatusOr<std::optional<postgres::Obstacle>> missing_settings(Session* session);

StatusOr<LogState> read_log_state(Session* session);
}  // namespace rs::mysql
