#include "operators/join/later_condition.h"

#include <map>
#include <utility>

namespace rs::joins {
namespace {
using SlotMap = std::map<rows::Slot, rows::Slot>;

// Appends the tree of this node with other slots. Returns false, and leaves a part of it, if a slot has no other.
bool append_with_slots(std::span<const rows::Node> nodes, rows::Node node, const SlotMap& slots, rows::Expression* to) {
  if (node.kind == rows::Node::Kind::kColumn) {
    if (!slots.contains(node.slot)) return false;
    node.slot = slots.at(node.slot);
  }
  for (uint32_t& argument : node.arguments) {
    if (!append_with_slots(nodes, nodes[argument], slots, to)) return false;
    argument = static_cast<uint32_t>(to->nodes.size() - 1);
  }
  to->nodes.push_back(std::move(node));
  return true;
}

void append_conjuncts(std::span<const rows::Node> nodes, const rows::Node& node, const SlotMap& slots,
                      rows::Expression* to, std::vector<uint32_t>* roots) {
  const size_t size = to->nodes.size();
  if (node.kind == rows::Node::Kind::kAnd) {
    for (const uint32_t argument : node.arguments) append_conjuncts(nodes, nodes[argument], slots, to, roots);
  } else if (append_with_slots(nodes, node, slots, to)) {
    roots->push_back(static_cast<uint32_t>(to->nodes.size() - 1));
  } else {
    to->nodes.resize(size);
  }
}
}  // namespace

std::optional<rows::Expression> later_condition(const rows::Program& after, std::span<const rows::Slot> carried,
                                                size_t first) {
  SlotMap slots;
  for (const rows::ParsedColumn& column : std::get<rows::Parse>(after.steps.at(0)).columns)
    if (column.position >= first && column.position - first < carried.size())
      slots[column.slot] = carried[column.position - first];
  rows::Expression condition;
  rows::Node all{.kind = rows::Node::Kind::kAnd};
  for (const rows::Step& step : std::span(after.steps).subspan(1)) {
    const auto* const filter = std::get_if<rows::Filter>(&step);
    if (filter == nullptr) break;
    append_conjuncts(filter->condition.nodes, filter->condition.nodes.back(), slots, &condition, &all.arguments);
  }
  if (all.arguments.empty()) return std::nullopt;
  condition.nodes.push_back(std::move(all));
  return condition;
}
}  // namespace rs::joins
