#include "operators/lines/identity/identity.h"

#include "operators/descriptor.h"
#include "operators/parse_words.h"

namespace rs {
namespace {
struct Identity {
  static constexpr StoredForm kForm = {.name = "identity", .tag = 0};
  static constexpr OperatorTraits kTraits = {.keeps_lines = true};
};
template <class Fields>
void fields_of(Identity&, Fields&) {}

class IdentityOperator final : public Operator {
  Status process(const Batch& in, Emitter& out) override { return out.emit(in); }
};

class IdentityVerb final : public VerbOf<Identity> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<IdentityOperator>(); }
  void to_spark(SparkWriter&) const override {}
};

StatusOr<ParsedVerb> parse_identity_verb(const VerbCall& call) {
  if (call.argv.size() > 1) return wrong_use(call.argv[0], "expected no arguments", "identity");
  return identity_verb();
}
}  // namespace

VerbPtr identity_verb() { return make_verb<IdentityVerb>({}); }

OperatorDescriptor describe_identity() {
  return {.verbs = {{.name = "identity",
                     .type = VerbType::kFilter,
                     .example = {"identity"},
                     .traits = Identity::kTraits,
                     .parse = parse_identity_verb,
                     .columns = ColumnRule::kKeeps}},
          .help = {{"identity", "passes every line through unchanged"}},
          .decoders = {decoder_of<IdentityVerb>()}};
}
}  // namespace rs
