#include "operators/lines/records/table_place.h"

#include <utility>

#include "operators/line_output.h"

namespace rs {
namespace {
struct TablePlace {
  static constexpr StoredForm kForm = {.name = "table-place"};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kDrops};
  std::string prefix;
};
template <class Fields>
void fields_of(TablePlace& place, Fields& f) {
  f(place.prefix);
}

class TablePlaceOperator final : public Operator {
 public:
  explicit TablePlaceOperator(std::string prefix) : prefix_(std::move(prefix)) {}
  Status process(const Batch& in, Emitter& out) override {
    return for_each_piece(in, [&](std::string_view lines) {
      output_.begin();
      for_each_line(lines, [&](std::string_view line) {
        output_.text.append(prefix_);
        output_.text.append(line);
        output_.text.append("\n");
      });
      return output_.emit({}, out);
    });
  }

 private:
  const std::string prefix_;
  LineOutput output_;
};

class TablePlaceVerb final : public VerbOf<TablePlace> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<TablePlaceOperator>(options().prefix); }
};

struct NoLines {
  static constexpr StoredForm kForm = {.name = "no-lines"};
  static constexpr OperatorTraits kTraits = {.keeps_lines = true};
};
template <class Fields>
void fields_of(NoLines&, Fields&) {}

class NoLinesOperator final : public Operator {
  Status process(const Batch&, Emitter&) override { return Ok(); }
};

class NoLinesVerb final : public VerbOf<NoLines> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<NoLinesOperator>(); }
};
}  // namespace

VerbPtr table_place_verb(std::string prefix) { return make_verb<TablePlaceVerb>({std::move(prefix)}); }
const std::string* table_place_of(const OperatorSpec& spec) {
  const TablePlace* const place = options_of<TablePlace>(spec);
  return place != nullptr ? &place->prefix : nullptr;
}

VerbPtr no_lines_verb() { return make_verb<NoLinesVerb>({}); }

std::vector<VerbDecoder> table_place_decoders() { return {decoder_of<TablePlaceVerb>(), decoder_of<NoLinesVerb>()}; }
}  // namespace rs
