#include "serve/binary_lines.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "engine/selection.h"
#include "format/text/scan.h"
#include "rows/formats/binary_block.h"
#include "rows/program/pushdown.h"

namespace rs::serve {
namespace {
using Places = std::optional<std::vector<size_t>>;

// Returns nothing if a reader needs the whole line, a part of a column, or a member that is no column.
Places places_parsed(const rows::RowLayout& layout, std::span<const RowInput> readers) {
  std::vector<size_t> places;
  for (const RowInput& reader : readers) {
    if (reader.reads_table) continue;
    const auto paths = reader.program != nullptr ? rows::typed_paths(*reader.program, reader.results) : std::nullopt;
    if (!paths) return std::nullopt;
    for (const JsonPath& path : *paths) {
      const std::optional<size_t> place = layout.place_of(path[0].name);
      if (!place || path.size() > 1 || path[0].index >= 0) return std::nullopt;
      if (std::ranges::count(places, *place) == 0) places.push_back(*place);
    }
  }
  return places;
}

Status emit_lines(std::string_view lines, const TypedRows* typed, Emitter& out) {
  const Run all{0, static_cast<uint32_t>(lines.size())};
  return out.emit({.text = lines, .runs = {&all, 1}, .typed = typed});
}

class BinaryLineDecoder final : public Operator {
 public:
  BinaryLineDecoder(const rows::RowLayout& layout, const Places& places) : layout_(layout) {
    if (places) block_.emplace(layout_, *places);
  }

  Status process(const Batch& in, Emitter& out) override {
    // JSON has no control characters, so this finds out whether any line is binary.
    if (in.text.find(rows::kCompactRow) == in.text.npos && in.text.find(rows::kSpacedRow) == in.text.npos)
      return out.emit(in);
    for (const Run& run : in.runs) {
      for (std::string_view rest = text_of(in, run); !rest.empty();)
        RS_RETURN_IF_ERROR(block_ && rows::is_binary_row(rest) ? emit_block(&rest, out) : emit_json(&rest, out));
    }
    return Ok();
  }

 private:
  static std::string_view take_line(std::string_view* lines) {
    const std::string_view line = lines->substr(0, lines->find('\n'));
    lines->remove_prefix(line.size() + 1);
    return line;
  }

  // These two take some lines from the beginning of *rest.
  Status emit_block(std::string_view* rest, Emitter& out) {
    const char* const begin = rest->data();
    block_->clear();
    while (rows::is_binary_row(*rest) && !block_->is_full()) block_->add(take_line(rest), 1);
    const Status status = emit_lines(block_->finish(), &*block_, out);
    if (status.ok()) return status;
    // An error quotes the line of its row, which is empty in a block, so the rows run once more as JSON.
    json_.clear();
    for_each_line({begin, rest->data()}, [this](std::string_view line) { add_json(line); });
    RS_RETURN_IF_ERROR(emit_lines(json_.view(), nullptr, out));
    return status;
  }

  Status emit_json(std::string_view* rest, Emitter& out) {
    constexpr size_t kFullBytes = size_t{64} << 10;
    json_.clear();
    while (!rest->empty() && json_.size() < kFullBytes && !(block_ && rows::is_binary_row(*rest)))
      add_json(take_line(rest));
    return emit_lines(json_.view(), nullptr, out);
  }

  void add_json(std::string_view line) {
    layout_.put_json(line, &json_);
    json_.push_back('\n');
  }

  const rows::RowLayout& layout_;
  std::optional<rows::BinaryBlock> block_;
  TextBuffer json_;
};

// It must outlive its operators.
class BinaryLineSpec final : public OperatorSpec {
 public:
  BinaryLineSpec(rows::RowLayout layout, Places places) : layout_(std::move(layout)), places_(std::move(places)) {}
  OperatorTraits traits() const override { return {}; }
  std::unique_ptr<Operator> make() const override { return std::make_unique<BinaryLineDecoder>(layout_, places_); }

 private:
  const rows::RowLayout layout_;
  const Places places_;
};
}  // namespace

OperatorSpecPtr binary_line_decoder(const rows::RowLayout& layout, std::span<const RowInput> readers) {
  return std::make_shared<BinaryLineSpec>(layout, places_parsed(layout, readers));
}
}  // namespace rs::serve
