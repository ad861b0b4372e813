// Properties of all formats of messages, and of Avro's files, on seeded random schemas and rows.
#include <gtest/gtest.h>

#include <bit>
#include <random>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/bytes.h"
#include "codecs/avro/test_columns.h"
#include "codecs/message_types.h"
#include "codecs/test_messages.h"
#include "io/sim/random.h"
#include "rows/value/spelling.h"

namespace rs::codecs::message_properties {
using Kind = DataType::Kind;

struct Generator : io::SimRandom {
  explicit Generator(uint64_t seed) : SimRandom(seed, "messages") {}

  int64_t number(int bits) { return static_cast<int64_t>(next()) >> between(64 - bits, 63); }
  std::string bytes(size_t size) {
    std::string text;
    while (text.size() < size) text += static_cast<char>(next());
    return text;
  }
  std::string text() {
    static constexpr const char* kPieces[] = {"a",  "A",  "_", "7",  " ",       "\"",
                                              "\\", "\n", "é", "😀", "message", "fifteen_letters"};
    std::string text;
    while (chance(0.7)) text += kPieces[below(std::size(kPieces))];
    return text;
  }

  DataType type(int depth) {
    DataType made{depth == 0
                      ? Kind::kStruct
                      : static_cast<Kind>(depth < 4 && chance(0.3) ? between(int(Kind::kList), int(Kind::kStruct))
                                                                   : between(1, int(Kind::kDuration)))};
    if (made.kind == Kind::kDecimal) made.precision = static_cast<int>(between(1, 38));
    made.scale = static_cast<int>(between(0, made.precision));
    if (made.kind == Kind::kMap) made.children.push_back({coin() ? Kind::kText : Kind::kInt32});
    if (made.kind == Kind::kMap || made.kind == Kind::kList) made.children.push_back(type(depth + 1));
    for (size_t left = made.kind == Kind::kStruct ? between(1, 6) : 0; left > 0; --left)
      if (const std::string name = text(); made.member(name) == nullptr)
        made.children.emplace_back(type(depth + 1)).name = name;
    return made;
  }

  std::string decimal(const DataType& type) {
    std::string digits = std::to_string(between(1, 9));
    for (size_t left = below(type.precision); left > 0; --left) digits += std::to_string(below(10));
    while (std::ssize(digits) <= type.scale) digits.insert(0, 1, '0');
    if (type.scale > 0) digits.insert(digits.size() - type.scale, 1, '.');
    return (coin() ? "-" : "") + digits;
  }

  std::string plain(const DataType& type) {
    const Kind kind = type.kind;
    std::string json;
    if (kind == Kind::kBoolean) return coin() ? "true" : "false";
    if (kind <= Kind::kInt64) return std::to_string(number(8 << (int(kind) - int(Kind::kInt8))));
    if (kind <= Kind::kUint64) return std::to_string(next() >> (64 - (8 << (int(kind) - int(Kind::kUint8)))));
    if (kind == Kind::kDecimal) return decimal(type);
    if (kind == Kind::kText) return quoted_json(text());
    if (kind == Kind::kJson) return coin() ? quoted_json(text()) : R"({"a":[1.50,null]})";
    if (kind == Kind::kTimeUtc) return R"("10:00:00+05:30")";
    if (kind == Kind::kTimeNanos) return R"("23:59:59.000000001")";
    if (kind == Kind::kInterval) return absl::StrCat("\"P", between(1, 99), "M", between(1, 99), "DT3.500S\"");
    if (kind == Kind::kDuration) return absl::StrCat("\"-PT", between(1, 999'999), ".000001S\"");
    if (kind == Kind::kFloat) print_real(std::bit_cast<float>(static_cast<uint32_t>(next())), &json);
    if (kind == Kind::kDouble) print_real(coin() ? std::bit_cast<double>(next()) : double(number(40)) / 100, &json);
    if (kind == Kind::kBlob) print_blob(bytes(below(200)), &json);
    if (kind == Kind::kUuid) print_uuid(bytes(16), &json);
    if (kind == Kind::kDate) print_day(number(20), &json);
    if (kind == Kind::kTime) print_clock(static_cast<int64_t>(below(86'400'000'000)), 6, &json);
    if (kind >= Kind::kTimestamp) print_instant(0, number(56), kind >= Kind::kTimestampNanos ? 9 : 6, &json);
    if (kind == Kind::kTimestampUtc || kind == Kind::kTimestampNanosUtc) json += 'Z';
    return kind >= Kind::kDate ? quoted_json(json) : json;
  }

  std::string value(const DataType& type) {
    if (!type.is_nested()) return plain(type);
    std::string json;
    const bool is_struct = type.kind == Kind::kStruct;
    for (size_t i = 0, count = is_struct ? type.children.size() : below(4); i < count; ++i) {
      const DataType& child = is_struct ? type.children[i] : type.children.back();
      if (i > 0) json += ',';
      if (type.kind != Kind::kList) json += quoted_json(is_struct ? child.name : std::to_string(i)) + ":";
      json += chance(0.15) ? "null" : value(child);
    }
    return type.kind == Kind::kList ? "[" + json + "]" : "{" + json + "}";
  }

  std::string damaged(std::string whole) {
    const size_t at = below(whole.size() + 1), removed = chance(0.2) ? whole.size() : below(2);
    return whole.replace(at, removed, bytes(below(3)));
  }
};

TEST(MessageCodecs, VectorsOfProtobufHaveItsDefaultsAndWireTypes) {
  const std::string fields =
      "int32 a = 1; sint32 b = 2; uint32 c = 3; sint64 d = 4; bool e = 5; float f = 6; double g = 7;"
      "string h = 8; sfixed32 i = 9; fixed64 j = 10; E k = 11; M l = 12;";
  const std::string optional = "optional " + absl::StrReplaceAll(fields, {{";", "; optional "}});
  for (const std::string& text :
       {"syntax = \"proto3\"; message M {" + fields + " oneof o { int64 m = 13; string n = 14; } }",
        "syntax = \"proto2\"; message M {" + optional + " int64 m = 13 [default = 5]; repeated int32 n = 14; }"}) {
    const auto schema = kProtobufCodec.messages->compile({text + " enum E { X = 0; Y = 1; }"}).value();
    std::mt19937_64 random(1);
    for (int round = 0; round < 3000; ++round) {
      std::string message;
      for (uint64_t left = random() % 6; left > 0; --left) {
        constexpr uint64_t kWires[] = {0, 0, 0, 0, 0, 5, 1, 2, 5, 1, 0, 2, 0, 2};
        const uint64_t field = random() % std::size(kWires);
        const uint64_t bits = random() >> random() % 64;
        put_varint(&message, (field + 1) << 3 | kWires[field]);
        if (kWires[field] == 0) put_varint(&message, bits);
        if (kWires[field] == 1) put_fixed(&message, bits);
        if (kWires[field] == 2) put_string(&message, std::string(bits % 3, static_cast<char>(bits)));
        if (kWires[field] == 5) put_fixed(&message, static_cast<uint32_t>(bits));
      }
      check_vectors_of_message(*schema, message, Framing::kBare);
    }
    std::string_view empty;
    EXPECT_NE(schema->columns_of(&empty, Framing::kBare, {}), nullptr);
  }
}

TEST(MessageCodecs, KeepTypesAndValuesAndSurviveDamage) {
  for (const Codec* codec : all_codecs()) {
    for (uint64_t seed = 0; codec->messages != nullptr && seed < 200; ++seed) {
      Generator random(seed);
      const DataType columns = random.type(0);
      const std::string text = codec->messages->schema_for(columns).value();
      SCOPED_TRACE(absl::StrCat("seed ", seed, ": ", text));
      ASSERT_EQ(compiled_columns(*codec, {text}), schema_text(columns));
      const auto schema = codec->messages->compile({text}).value();
      for (const Framing framing : {Framing::kBare, Framing::kRegistry, Framing::kBare}) {
        const std::string row = random.value(columns), message = encoded(*schema, row, framing);
        ASSERT_EQ(decoded(*schema, message, framing, row.size()), row) << message;
        ASSERT_TRUE(decoded(*schema, message, framing, row.size() - 1).ends_with("bytes as JSON"));
        check_vectors_of_message(*schema, message, framing);
        for (int i = 0; i < 6; ++i) exercise_schema(*schema, random.damaged(i == 0 ? row : message));
        exercise_codec(*codec, random.damaged(text) + '\0' + message);
      }
    }
  }
}

TEST(MessageCodecs, CastButLoseNoDigits) {
  for (const Codec* codec : {&kAvroCodec, &kProtobufCodec}) {
    const DataType columns = parse_schema("n:integer,d:decimal(4,2),t:text,s:struct(day:date)").value();
    const auto schema = codec->messages->compile({codec->messages->schema_for(columns).value()}).value();
    EXPECT_EQ(decoded(*schema, encoded(*schema, R"({"t":[1],"d":"-1.2800e1","n":"7","other":null})")),
              R"({"n":7,"d":-12.80,"t":"[1]","s":null})");
    EXPECT_NE(encoded(*schema, "{\"t\":\"\xff\"}").find("\ufffd"), std::string::npos);
    for (const char* row :
         {R"({"n":2.5})", R"({"n":2147483648})", R"({"d":1.234})", R"({"d":100})", R"({"d":1e-999999999})",
          R"({"d":1e999999999})", R"({"s":{"day":"2026-03-01T10:00:00"}})", R"({"s":[]})"})
      EXPECT_NE(encoded(*schema, row).find("which cannot hold"), std::string::npos) << row;
    EXPECT_EQ(encoded(*schema, R"({"s":{"x":1}})"), "the column s.x is not in the schema");
    EXPECT_EQ(encoded(*schema, "[1]"), "the row is not a JSON object");
  }
}

std::unique_ptr<MessageSchema> derived(const Codec& codec, std::string_view columns, bool tags_all = false) {
  const SchemaOptions options{
      .has_all_types = true, .keeps_branches = true, .tags_all_branches = tags_all, .needs_branches = true};
  return codec.messages
      ->compile({.text = codec.messages->schema_for(parse_schema(columns).value()).value(), .options = options})
      .value();
}

TEST(MessageCodecs, KeepTheBranchesOfUnions) {
  constexpr char kColumns[] =
      "u:list(union(Deposit:struct(n:integer),Withdrawal:struct(n:integer),map:map(text,integer),int:integer,long:"
      "bigint,string:text))";
  for (const Codec* codec : {&kAvroCodec, &kProtobufCodec}) {
    const auto schema = derived(*codec, kColumns), tagged = derived(*codec, kColumns, true);
    EXPECT_EQ(schema_text(schema->row_type()), kColumns);
    const std::string row =
        R"({"u":[{"_branch":"Withdrawal","n":7},{"_branch":"Deposit","n":7},{"n":7},null,"7",4294967296]})";
    EXPECT_EQ(decoded(*schema, encoded(*schema, row)), row);
    EXPECT_EQ(decoded(*schema, encoded(*schema, R"({"u":[{"n":7,"_branch":"Withdrawal"}]})")),
              R"({"u":[{"_branch":"Withdrawal","n":7}]})");
    const std::string wrapped =
        R"({"u":[{"_branch":"long","value":1},{"_branch":"int","value":1},{"_branch":"map","value":{}}]})";
    EXPECT_EQ(decoded(*tagged, encoded(*schema, wrapped)), wrapped);
    EXPECT_NE(encoded(*schema, R"({"u":[1]})").find("does not tell the branch int from long"), std::string::npos);
    EXPECT_EQ(
        encoded(*derived(*codec, "u:union(A:struct(n:integer),B:struct(n:integer))"), R"({"u":{"_branch":"C","n":1}})"),
        "the column u is a union that has no branch C");
  }
}

TEST(MessageCodecs, GiveReleasedJobsTheirRowsFromLaterSchemas) {
  const auto as_released = [](const Codec& codec, std::string_view columns, std::string_view row) {
    const std::string text = codec.messages->schema_for(parse_schema(columns).value()).value();
    return decoded(*codec.messages->compile({text}).value(), encoded(*derived(codec, columns), row));
  };
  EXPECT_EQ(as_released(kAvroCodec, "n:numeric", R"({"n":1.5})"), R"({"n":1.5)" + std::string(37, '0') + "}");
  EXPECT_EQ(as_released(kProtobufCodec, "u:union(a:integer,b:text)", R"({"u":1})"), R"({"u":{"a":1,"b":null}})");
}

TEST(MessageCodecs, KeepAwkwardValuesOrRefuseThem) {
  for (const Codec* codec : {&kAvroCodec, &kProtobufCodec}) {
    constexpr char kColumns[] = "n:list(numeric),j:list(json),k:json,d:double";
    const auto schema = derived(*codec, kColumns);
    EXPECT_EQ(schema_text(schema->row_type()), kColumns);
    const std::string row =
        "{\"n\":[19.99,100,0,-0.00000000000000000000000000000000000001],\"j\":[null,null\t ,\"null\"],\"k\":null\t "
        ",\"d\":NaN}";
    EXPECT_EQ(decoded(*schema, encoded(*schema, row)), row);
    EXPECT_NE(encoded(*schema, R"({"n":[NaN]})").find("cannot hold NaN"), std::string::npos);
  }
  const auto avro = derived(kAvroCodec, "i:interval,n:numeric");
  EXPECT_EQ(decoded(*avro, encoded(*avro, R"({"i":"1 day"})")), R"({"i":"P1DT0S","n":null})");
  for (const char* row : {R"({"i":"-1 days"})", R"({"i":"00:00:00.000001"})", R"({"n":1e-39})"})
    EXPECT_NE(encoded(*avro, row).find("which cannot hold"), std::string::npos) << row;
}

TEST(AvroFiles, KeepRowsInEachCodecHoweverTheyArriveAndShowTruncation) {
  for (uint64_t seed = 0; seed < 40; ++seed) {
    SCOPED_TRACE(seed);
    Generator random(seed);
    const DataType columns = random.type(0);
    std::string file, lines;
    const auto append = [&](std::string_view bytes) {
      file += bytes;
      return Ok();
    };
    const auto encoder =
        kAvroCodec.files->open_encoder(columns, std::array{"none", "gzip", "snappy", "zstd"}[seed % 4], append).value();
    for (int i = 0; i < 10; ++i) {
      const std::string row = random.value(columns);
      ASSERT_EQ(encoder->add_row(row), Ok());
      lines += row + "\n";
    }
    ASSERT_EQ(encoder->close(), Ok());
    const size_t header = file.find(file.substr(file.size() - 16)) + 16;
    ASSERT_EQ(avro_file_text(file + file.substr(header), random.between(1, 9)), lines + lines);
    ASSERT_EQ(avro_text_by_ranges(file + file.substr(header)), lines + lines);
    TricklingFile pipe(file, 50);
    const auto decoder = kAvroCodec.files->open_decoder(&pipe);
    std::optional<DataType> found;
    while (!found) found = decoder->schema().value();
    EXPECT_EQ(found, columns);
    for (int i = 0; i < 5; ++i) {
      EXPECT_EQ(avro_file_text(file.substr(0, random.below(header))), "it ends within its header");
      EXPECT_EQ(avro_file_text(file + file.substr(header, random.between(1, file.size() - header - 1))),
                lines + "it ends within a block");
      const std::string damaged = random.damaged(file);
      EXPECT_EQ(avro_file_text(damaged), avro_file_text(damaged, 7));
      // Only the same rows or the same damage count, because the two ways can find damage at different bytes.
      const std::string in_order = avro_file_text(damaged), by_ranges = avro_text_by_ranges(damaged);
      EXPECT_EQ(in_order.ends_with('\n'), by_ranges.ends_with('\n')) << in_order << by_ranges;
      if (in_order.ends_with('\n')) {
        EXPECT_EQ(in_order, by_ranges);
      }
      EXPECT_EQ(avro_text_by_ranges(file + file.substr(header, random.between(1, file.size() - header - 1))),
                lines + "it ends within a block");
    }
  }
}

TEST(Spelling, ShortcutsAgreeWithTheLibraries) {
  Generator random(1);
  for (int i = 0; i < 20'000; ++i) {
    const int64_t number = random.number(64);
    char ours[kSpellingBytes], theirs[kSpellingBytes];
    ASSERT_EQ(std::string(ours, spell_integer(number, ours)), std::to_string(number));
    const double real = static_cast<double>(number) / std::pow(10, i % 9);
    if (std::abs(real) < 1e-5 || std::abs(real) >= 1e15) continue;
    const std::string shortest(theirs, std::to_chars(theirs, std::end(theirs), real, std::chars_format::fixed).ptr);
    ASSERT_EQ(std::string(ours, spell_real(real, ours)), shortest + (real == std::floor(real) ? ".0" : ""));
  }
}
}  // namespace rs::codecs::message_properties
