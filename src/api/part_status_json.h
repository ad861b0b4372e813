// The field "parts" of a job.
#pragma once
#include <nlohmann/json.hpp>
#include <vector>

#include "api/part_status.h"

namespace rs {
nlohmann::ordered_json parts_json(const std::vector<PartStatus>& parts);
std::vector<PartStatus> parts_in(const nlohmann::ordered_json& job);  // It skips what it does not understand.
}  // namespace rs
