#include "operators/lines/words/words.h"

#include <cstring>

#include "operators/descriptor.h"
#include "operators/line_output.h"
#include "operators/parse_words.h"
#include "operators/spark_writer.h"

namespace rs {
namespace {
struct Words {
  static constexpr StoredForm kForm = {.name = "words", .tag = 1};
  static constexpr OperatorTraits kTraits = {.keys = KeyEffect::kSplits};
};
template <class Fields>
void fields_of(Words&, Fields&) {}

class WordsOperator final : public Operator {
 public:
  Status process(const Batch& in, Emitter& out) override {
    const Batch unkeyed{in.text, in.runs};  // the word is the key, whatever the line's was
    output_.begin();
    RS_RETURN_IF_ERROR(for_each_piece(unkeyed, [&](std::string_view piece) {
      add(piece);
      return output_.full() ? output_.emit(unkeyed, out) : Ok();
    }));
    return output_.emit(unkeyed, out);
  }

 private:
  void add(std::string_view piece) {
    constexpr size_t kShort = 16;  // most words: copied at once, whatever their length
    static_assert(kShort <= TextBuffer::kSlack);
    char* const begin = output_.text.room(piece.size() + 1);  // each word had a byte behind it, but the last
    char* at = begin;
    const char* const end = piece.data() + piece.size();
    for_each_word(piece, [&](std::string_view word) {
      const bool at_once = word.size() <= kShort && static_cast<size_t>(end - word.data()) >= kShort;
      if (at_once)
        std::memcpy(at, word.data(), kShort);
      else
        std::memcpy(at, word.data(), word.size());
      at += word.size();
      *at++ = '\n';
    });
    output_.text.added(static_cast<size_t>(at - begin));
  }

  LineOutput output_;
};

class WordsVerb final : public VerbOf<Words> {
 public:
  using VerbOf::VerbOf;
  std::unique_ptr<Operator> make() const override { return std::make_unique<WordsOperator>(); }
  std::optional<FieldSpec> key() const override { return FieldSpec{.kind = FieldSpec::Kind::kWords}; }

  void to_spark(SparkWriter& spark) const override { spark.change(std::string("each_word(") + kSparkLine + ")"); }
};

StatusOr<ParsedVerb> parse_words(const VerbCall& call) {
  if (call.argv.size() > 1) return wrong_use(call.argv[0], "expected no arguments", "words");
  return words_verb();
}
}  // namespace

VerbPtr words_verb() { return make_verb<WordsVerb>({}); }

OperatorDescriptor describe_words() {
  return {.verbs = {{.name = "words",
                     .type = VerbType::kSplit,
                     .example = {"words"},
                     .traits = Words::kTraits,
                     .parse = parse_words}},
          .help = {{"words", "emits each word as a line, with the word as its key"}},
          .decoders = {decoder_of<WordsVerb>()}};
}
}  // namespace rs
