// Finds the measures that `stats` on appended rows can take from the state of an earlier version, when an update drops,
// reorders, guards or adds some, or sets or removes its time to live
// (docs/internals/design/updates.md#jobs-with-weights-or-views). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "lifecycle/fingerprint.h"
#include "lifecycle/term.h"

namespace rs {

struct KeptMeasures {
  std::vector<std::optional<size_t>> origins;  // For each new measure, the old one whose state it takes.
  size_t old_count = 0;
  bool gains_expiry = false, loses_expiry = false;  // Only one of the two has a time to live.

  bool is_complete() const;   // No measure is new.
  bool keeps_places() const;  // The new state can fold the payloads of the old one as they are.
};

// What one group computes from each row, in a form that can be compared between two plans.
class MeasureTerms {
 public:
  MeasureTerms(const GroupGraph& graph, const Fingerprints& prints, uint32_t group);

  // Returns nothing unless both groups are such a `stats` of the same rows and keys, and this one either has no new
  // measure, or has all old ones in their places. At most one of them may have a time to live.
  std::optional<KeptMeasures> kept_from(const MeasureTerms& old) const;

 private:
  std::optional<size_t> origin_of(size_t place, const MeasureTerms& old) const;

  Terms terms_;
  bool has_exact_quantile_ = false, expires_ = false;
  const Term* input_ = nullptr;  // The rows and their keys. It is null for any other group.
  std::vector<const Term*> measures_;
};

// True if the edges of a view bring appended rows from the sources, and differ from the old ones only in rows on which
// those fail. The view can then keep its rows, and gets the failed ones by a repair (I1).
bool only_gains_guards(const GroupEdges& edges, const Fingerprints& prints, const GroupEdges& old_edges,
                       const Fingerprints& old_prints);

// True for a group whose fill, if it has one, writes its whole state, so that its former logs must not be read too.
bool fill_replaces_state(const TaskSpec& task);

}  // namespace rs
