#include "sim/changes/alert_receiver.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "re2/re2.h"
#include "sim/compare.h"

namespace rs::sim {
void AlertReceiver::take(std::string_view messages) {
  const RE2 form(R"re(\{"alert":"\w+","alert_status":"(firing|resolved)","alert_id":"(\w+)",.*"k":(\d+),.*\})re");
  for (const std::string& line : lines_of(std::string(messages))) {
    std::string status, id;
    int64_t key = 0;
    const bool is_new = RE2::FullMatch(line, form, &status, &id, &key) && ids_.insert(id).second;
    if (!is_new || !(status == "firing" ? firing_.insert(key).second : firing_.erase(key) == 1))
      return verdict_.breach(Invariant::kRecomputed, "the alert sends a message out of turn: " + shown(line));
  }
}

void AlertReceiver::expect(const std::set<int64_t>& firing, const std::string& when) {
  if (firing == firing_) return;
  verdict_.breach(Invariant::kRecomputed, absl::StrCat(when, ", the alert fires for {", absl::StrJoin(firing_, ", "),
                                                       "} instead of {", absl::StrJoin(firing, ", "), "}"));
}
}  // namespace rs::sim
