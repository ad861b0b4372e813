#include "operators/descriptor.h"

#include "operators/join/join.h"
#include "operators/join/specs.h"

namespace rs {
OperatorDescriptor describe_join() {
  return {
      .verbs = {{.name = "join",
                 .type = VerbType::kJoin,
                 .example = {"join", "json:views.jsonl", "on", "ad"},
                 .traits = JoinSpec::kTraits,
                 .columns = ColumnRule::kNames,
                 .plan_rows = parse_then_plan<parse_join, plan_join>,
                 .reads_text = true}},
      .help = {{"join SOURCE on a=b",
                "pairs rows with those of a second input; `join left` also\n"
                "keeps the unmatched ones. `join semi` keeps the rows with\n"
                "a match, and `join anti` the others. It takes `as NAME`,\n"
                "`where (EXPR)`, `within 10m of TIME` for close times, and\n"
                "`asof TIME` or `asof now` for the version of a row"}},
      .decoders = {decoder_of<JoinVerb>(), second_version_of(decoder_of<JoinVerb>()),
                   in_version(3, decoder_of<JoinVerb>()), in_version(4, decoder_of<JoinVerb>()),
                   in_version(5, decoder_of<JoinVerb>()), in_version(6, decoder_of<JoinVerb>()), join_input_decoder(),
                   second_version_of(join_input_decoder()), in_version(3, join_input_decoder()),
                   in_version(4, join_input_decoder()), weighted_join_decoder(), dedup_within_decoder()}};
}
}  // namespace rs
