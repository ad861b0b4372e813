// Whether the slot and the publication still have all changes after a job's position. Pure.
#pragma once
#include <string>

#include "connectors/capture/position.h"

namespace rs::postgres {
constexpr const char* kLostTransactions = "belongs to a server that has lost transactions";

// Errors: kSourceVanished if changes are lost, kServerAway if a standby is behind, and kTableChanged.
Status check_slot(const Subscription& subscription, const ReadPosition& position, const Inspection& seen);
// Both are kSourceVanished. `how` follows the name of the slot.
Status lost_changes(const Subscription& subscription, const ReadPosition& position, const std::string& how);
Status missed_events(const ReadPosition& position);  // For a temporary slot that has ended.

std::string lsn_text(Lsn lsn);  // As the server writes it.
}  // namespace rs::postgres
