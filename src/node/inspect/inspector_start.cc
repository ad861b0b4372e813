#include "node/inspect/inspector_start.h"

#include "base/check.h"
#include "base/error.h"
#include "base/fields.h"

namespace rs {
namespace {
constexpr char kInspectorStartFormat = 1;
}  // namespace

template <class Fields>
void fields_of(InspectorStart& start, Fields& f) {
  InspectionOrder& order = start.order;
  f(choice(order.kind, InspectionOrder::Kind::kQuery), order.read_only, order.rows, order.job, order.stage,
    order.wait_ms, order.text, order.sample, order.name, order.quarantine, order.rate, order.submitted_by,
    order.may_change, choice(order.form, InspectionOrder::Form::kGraph));
  f(start.cluster, start.node, start.key_file, start.spec, start.layout);
}

std::string encode_inspector_start(const InspectorStart& start) {
  RS_CHECK(!start.cluster.empty() && !start.node.empty(), "the inspector can find its node");
  return kInspectorStartFormat + write_fields(start);
}

StatusOr<InspectorStart> decode_inspector_start(std::string_view bytes) {
  InspectorStart start;
  if (bytes.starts_with(kInspectorStartFormat) && read_fields(bytes.substr(1), &start)) return start;
  return make_error(ErrorId::kPeerVersion, "the node's executable was replaced by that of another release",
                    {{"next", "restart the node"}});
}
}  // namespace rs
