#include "node/file_api.h"

#include <algorithm>

#include "hydfs/placement.h"

namespace rs {
std::vector<RingMember> FileApi::ring() {
  std::vector<RingMember> ring;
  const auto view = deps_.view();  // it must live as long as its members are looked at
  for (const membership::ListedMember& listed : view->members) {
    if (listed.replaced) continue;
    const membership::Member& member = listed.member;
    ring.push_back({member.name, member.id.text(), member.id.address.text(),
                    membership::state_name(member.standing.state),
                    files::ring_text(hydfs::ring_point(member.id.node))});
  }
  std::sort(ring.begin(), ring.end(), [](const RingMember& a, const RingMember& b) { return a.ring_id < b.ring_id; });
  return ring;
}
}  // namespace rs
