#include <gtest/gtest.h>

#include "base/error.h"
#include "operators/drive_test.h"

namespace rs {
namespace {
Argv random_grep(Dice& dice) {
  const int kind = dice() % 3;
  Argv argv = {"grep"};
  if (kind == 1) argv.push_back("-E");
  if (kind == 2) argv.push_back("-F");
  for (const char* option : {"-i", "-v", "-w", "-x"}) {
    if (dice() % 4 == 0) argv.push_back(option);
  }
  const size_t patterns = dice() % 4 == 0 ? 1 + dice() % 12 : 1;
  for (size_t i = 0; i < patterns; ++i) {
    argv.push_back("-e");
    argv.push_back(random_pattern(dice, kind == 1));
    if (kind == 2 && dice() % 2) argv.back() = std::string("foo abc_A").substr(dice() % 6, dice() % 4);
  }
  return argv;
}

Argv real_grep(Argv argv) {
  argv.insert(argv.begin() + 1, "-a");
  return argv;
}

void expect_like_grep(const Argv& argv, const std::string& text, Dice& dice) {
  const VerbPtr verb = built_in(argv);
  ASSERT_TRUE(verb) << shown(argv);
  const std::string expected = run_program(real_grep(argv), text);
  const std::unique_ptr<Operator> op = verb->make();
  EXPECT_EQ(drive(*op, text).text, expected) << shown(argv);
  EXPECT_EQ(drive(*op, text, &dice).text, expected) << shown(argv);
}

TEST(Grep, AnswersLikeGrepOnRandomPatterns) {
  Dice dice(7);
  size_t built = 0;
  const size_t all = rounds(500);
  for (size_t round = 0; round < all && !HasFailure(); ++round) {
    const Argv argv = random_grep(dice);
    const std::string text = random_lines(dice, "abcabcABfoo1", 60);
    if (!built_in(argv)) continue;
    ++built;
    expect_like_grep(argv, text, dice);
  }
  EXPECT_GT(built, all / 2) << "most patterns need no program";
}

using Runs = std::vector<Run>;

std::string grep(const Argv& argv, const std::string& text) {
  const VerbPtr verb = built_in(argv);
  return verb ? drive(*verb->make(), text).text : "NOT BUILT IN";
}

TEST(Grep, SelectsLines) {
  const std::string text = "The cat\n\ncattle\r\ndog CAT\n";
  EXPECT_EQ(grep({"grep", "cat"}, text), "The cat\ncattle\r\n");
  EXPECT_EQ(grep({"grep", "-iv", "cat"}, text), "\n");
  EXPECT_EQ(grep({"grep", "-w", "-i", "cat"}, text), "The cat\ndog CAT\n");
  EXPECT_EQ(grep({"grep", "-x", ""}, text), "\n");
  EXPECT_EQ(grep({"grep", ""}, text), text);
  EXPECT_EQ(grep({"grep", "-v", ""}, text), "");
  EXPECT_EQ(grep({"grep", "-F", "-e", "dog", "-e", "The"}, text), "The cat\ndog CAT\n");
  EXPECT_EQ(grep({"grep", "dog\nThe"}, text), "The cat\ndog CAT\n");
}

TEST(Grep, IgnoresCaseOutsideAscii) {
  const std::string text = "\xff ÉTÉ\nete\nКот\nкотёл\nΟΔΟΣ\nGRÖẞE.*\n";
  EXPECT_EQ(grep({"grep", "-i", "été"}, text), "\xff ÉTÉ\n");
  EXPECT_EQ(grep({"grep", "été"}, text), "");
  EXPECT_EQ(grep({"grep", "-iw", "КОТ"}, text), "Кот\n");
  EXPECT_EQ(grep({"grep", "-ix", "[а-я]*"}, text), "Кот\n");
  EXPECT_EQ(grep({"grep", "-i", "οδος"}, text), "ΟΔΟΣ\n");
  EXPECT_EQ(grep({"grep", "-iF", "-e", "größe.*", "-e", "к.т"}, text), "GRÖẞE.*\n");
  EXPECT_EQ(grep({"grep", "-i", "-e", "Ё", "-e", "\xff", "-e", "é\xc3"}, text), "\xff ÉTÉ\nкотёл\n");
  for (const char* bytes : {"science", "東京 →", "\xe9t\xe9"})
    EXPECT_TRUE(parse_pattern(bytes, Syntax::kBasic, true)->is_literal) << "keeps the fast search: " << bytes;
}

TEST(Grep, IgnoresCaseLikeGrepInUtf8) {
  const Argv letters = {"é", "É", "я", "Я", "a", "A", " ", "-", "→", "1", "\n", "\n"};
  const Argv atoms = {"é",    "Я", "a", "→", ".", "\\w", "\\W", "\\S", "[Éa-]", "[^я]", "[[:alpha:]]", "[[:space:]1]",
                      "(я|A)"};
  const Argv repeats = {"", "", "", "*", "+", "?", "{2}"};
  Dice dice(11);
  const auto any = [&](const Argv& words) { return words[dice() % words.size()]; };
  for (size_t round = 0; round < rounds(150) && !HasFailure(); ++round) {
    std::string pattern = "É", text;
    for (size_t n = dice() % 4; n > 0; --n) {
      std::string part = any(atoms);
      part += any(repeats);
      pattern.insert(dice() % 2 ? 0 : pattern.size(), part);
    }
    for (int i = 0; i < 1000; ++i) text += any(letters);
    text += '\n';
    const std::string options = any({"-iE", "-iEv", "-iEw", "-iEx"});
    EXPECT_EQ(grep({"grep", options, pattern}, text),
              run_program({"env", "LC_ALL=C.UTF-8", "grep", options, pattern}, text))
        << options << " " << pattern;
  }
}

TEST(Grep, EmitsNoCopyAndJoinsNeighbours) {
  class Check final : public Emitter {
   public:
    Status emit(const Batch& batch) override {
      EXPECT_EQ(batch.text.data(), text.data());
      EXPECT_EQ(Runs(batch.runs.begin(), batch.runs.end()), (Runs{{2, 6}, {8, 10}}));
      return ++calls, Ok();
    }
    std::string_view text;
    int calls = 0;
  } check;
  const std::string text = "b\na\na\nb\na\n";
  check.text = text;
  const rs::Run all{0, 10};
  EXPECT_TRUE(built_in({"grep", "a"})->make()->process({text, {&all, 1}}, check).ok());
  EXPECT_TRUE(built_in({"grep", "z"})->make()->process({text, {&all, 1}}, check).ok());
  EXPECT_EQ(check.calls, 1);
}

TEST(Grep, KeepsTheKeysOfItsLines) {
  Dice dice(3);
  const std::string text = random_lines(dice, "ab", 300);
  for (const Argv& argv : {Argv{"grep", "a"}, Argv{"grep", "-v", "ab"}, Argv{"grep", ""}, Argv{"identity"}}) {
    const std::unique_ptr<Operator> op = built_in(argv)->make();
    const Answer whole = drive(*op, text, nullptr, true);
    EXPECT_EQ(drive(*op, text, &dice, true).keyed, whole.keyed) << shown(argv);
    EXPECT_EQ(drive(*op, text).text, whole.text) << shown(argv);
    const Answer all = drive(*built_in({"identity"})->make(), text, nullptr, true);
    for (const Keyed& line : whole.keyed) ASSERT_EQ(line, all.keyed.at(std::stoul(line.key)));
  }
}

TEST(Grep, RunsTheProgramWhereItIsNotSure) {
  EXPECT_EQ(program_of({"grep", "-c", "x"}), (Argv{"grep", "-a", "-c", "x"}));
  EXPECT_EQ(program_of({"grep", "-ivm1", "x"}), (Argv{"grep", "-a", "-ivm1", "x"}));
  EXPECT_EQ(program_of({"grep", "--color", "x"}), (Argv{"grep", "-a", "--color", "x"}));
  for (const char* pattern : {"\\(a\\)\\1", "[[=a=]]", "[:alpha:]", "\\d", "^*", "\\`a"}) {
    EXPECT_FALSE(program_of({"grep", pattern}).empty()) << pattern;
  }
  for (const char* pattern : {"*a", "a|*b", ")", "a{1", "^*", "a{1,2}{3", "(a)\\1", "a{2000}"}) {
    EXPECT_FALSE(program_of({"grep", "-E", pattern}).empty()) << pattern;
  }
  EXPECT_FALSE(program_of({"grep", "-w", "a*"}).empty()) << "an empty match between words";
  EXPECT_FALSE(program_of({"grep", "-E", "-F", "a"}).empty());
}

TEST(Grep, RefusesWhatReadsNoStage) {
  for (const Argv& argv : {Argv{"grep"}, Argv{"grep", "-i"}, Argv{"grep", "a", "file.txt"},
                           Argv{"grep", "-e", "a", "f"}, Argv{"grep", "-e"}}) {
    const StatusOr<ParsedVerb> parsed = parse_verb(argv);
    ASSERT_FALSE(parsed.ok()) << shown(argv);
    EXPECT_EQ(error_id(parsed.status()), ErrorId::kVerbUse) << shown(argv);
  }
}
}  // namespace
}  // namespace rs
