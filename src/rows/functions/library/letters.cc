// Functions that look at each letter of a text.
#include <algorithm>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "format/text/utf8_bytes.h"
#include "rows/functions/entries.h"
#include "rows/functions/letter_case.h"
#include "rows/functions/row_kernel.h"
#include "rows/value/characters.h"

namespace rs::rows {
namespace {
// The Latin, Greek and Cyrillic letters that have a canonical decomposition in the Unicode Character Database, in
// ascending order, and the letter with which each decomposition begins.
constexpr std::u32string_view kAccentedLetters =
    U"ÀÁÂÃÄÅÇÈÉÊËÌÍÎÏÑÒÓÔÕÖÙÚÛÜÝàáâãäåçèéê"
    U"ëìíîïñòóôõöùúûüýÿĀāĂăĄąĆćĈĉĊċČčĎďĒēĔ"
    U"ĕĖėĘęĚěĜĝĞğĠġĢģĤĥĨĩĪīĬĭĮįİĴĵĶķĹĺĻļĽľ"
    U"ŃńŅņŇňŌōŎŏŐőŔŕŖŗŘřŚśŜŝŞşŠšŢţŤťŨũŪūŬŭ"
    U"ŮůŰűŲųŴŵŶŷŸŹźŻżŽžƠơƯưǍǎǏǐǑǒǓǔǕǖǗǘǙǚǛ"
    U"ǜǞǟǠǡǢǣǦǧǨǩǪǫǬǭǮǯǰǴǵǸǹǺǻǼǽǾǿȀȁȂȃȄȅȆȇ"
    U"ȈȉȊȋȌȍȎȏȐȑȒȓȔȕȖȗȘșȚțȞȟȦȧȨȩȪȫȬȭȮȯȰȱȲȳ"
    U"ΆΈΉΊΌΎΏΐΪΫάέήίΰϊϋόύώϓϔЀЁЃЇЌЍЎЙйѐёѓїќ"
    U"ѝўѶѷӁӂӐӑӒӓӖӗӚӛӜӝӞӟӢӣӤӥӦӧӪӫӬӭӮӯӰӱӲӳӴӵ"
    U"ӸӹḀḁḂḃḄḅḆḇḈḉḊḋḌḍḎḏḐḑḒḓḔḕḖḗḘḙḚḛḜḝḞḟḠḡ"
    U"ḢḣḤḥḦḧḨḩḪḫḬḭḮḯḰḱḲḳḴḵḶḷḸḹḺḻḼḽḾḿṀṁṂṃṄṅ"
    U"ṆṇṈṉṊṋṌṍṎṏṐṑṒṓṔṕṖṗṘṙṚṛṜṝṞṟṠṡṢṣṤṥṦṧṨṩ"
    U"ṪṫṬṭṮṯṰṱṲṳṴṵṶṷṸṹṺṻṼṽṾṿẀẁẂẃẄẅẆẇẈẉẊẋẌẍ"
    U"ẎẏẐẑẒẓẔẕẖẗẘẙẛẠạẢảẤấẦầẨẩẪẫẬậẮắẰằẲẳẴẵẶ"
    U"ặẸẹẺẻẼẽẾếỀềỂểỄễỆệỈỉỊịỌọỎỏỐốỒồỔổỖỗỘộỚ"
    U"ớỜờỞởỠỡỢợỤụỦủỨứỪừỬửỮữỰựỲỳỴỵỶỷỸỹἀἁἂἃἄ"
    U"ἅἆἇἈἉἊἋἌἍἎἏἐἑἒἓἔἕἘἙἚἛἜἝἠἡἢἣἤἥἦἧἨἩἪἫἬ"
    U"ἭἮἯἰἱἲἳἴἵἶἷἸἹἺἻἼἽἾἿὀὁὂὃὄὅὈὉὊὋὌὍὐὑὒὓὔ"
    U"ὕὖὗὙὛὝὟὠὡὢὣὤὥὦὧὨὩὪὫὬὭὮὯὰάὲέὴήὶίὸόὺύὼ"
    U"ώᾀᾁᾂᾃᾄᾅᾆᾇᾈᾉᾊᾋᾌᾍᾎᾏᾐᾑᾒᾓᾔᾕᾖᾗᾘᾙᾚᾛᾜᾝᾞᾟᾠᾡᾢ"
    U"ᾣᾤᾥᾦᾧᾨᾩᾪᾫᾬᾭᾮᾯᾰᾱᾲᾳᾴᾶᾷᾸᾹᾺΆᾼῂῃῄῆῇῈΈῊΉῌῐ"
    U"ῑῒΐῖῗῘῙῚΊῠῡῢΰῤῥῦῧῨῩῪΎῬῲῳῴῶῷῸΌῺΏῼ";
constexpr std::u32string_view kBaseLetters =
    U"AAAAAACEEEEIIIINOOOOOUUUUYaaaaaaceee"
    U"eiiiinooooouuuuyyAaAaAaCcCcCcCcDdEeE"
    U"eEeEeEeGgGgGgGgHhIiIiIiIiIJjKkLlLlLl"
    U"NnNnNnOoOoOoRrRrRrSsSsSsSsTtTtUuUuUu"
    U"UuUuUuWwYyYZzZzZzOoUuAaIiOoUuUuUuUuU"
    U"uAaAaÆæGgKkOoOoƷʒjGgNnAaÆæØøAaAaEeEe"
    U"IiIiOoOoRrRrUuUuSsTtHhAaEeOoOoOoOoYy"
    U"ΑΕΗΙΟΥΩιΙΥαεηιυιυουωϒϒЕЕГІКИУИиеегік"
    U"иуѴѵЖжАаАаЕеӘәЖжЗзИиИиОоӨөЭэУуУуУуЧч"
    U"ЫыAaBbBbBbCcDdDdDdDdDdEeEeEeEeEeFfGg"
    U"HhHhHhHhHhIiIiKkKkKkLlLlLlLlMmMmMmNn"
    U"NnNnNnOoOoOoOoPpPpRrRrRrRrSsSsSsSsSs"
    U"TtTtTtTtUuUuUuUuUuVvVvWwWwWwWwWwXxXx"
    U"YyZzZzZzhtwyſAaAaAaAaAaAaAaAaAaAaAaA"
    U"aEeEeEeEeEeEeEeEeIiIiOoOoOoOoOoOoOoO"
    U"oOoOoOoOoUuUuUuUuUuUuUuYyYyYyYyααααα"
    U"αααΑΑΑΑΑΑΑΑεεεεεεΕΕΕΕΕΕηηηηηηηηΗΗΗΗΗ"
    U"ΗΗΗιιιιιιιιΙΙΙΙΙΙΙΙοοοοοοΟΟΟΟΟΟυυυυυ"
    U"υυυΥΥΥΥωωωωωωωωΩΩΩΩΩΩΩΩααεεηηιιοουυω"
    U"ωααααααααΑΑΑΑΑΑΑΑηηηηηηηηΗΗΗΗΗΗΗΗωωω"
    U"ωωωωωΩΩΩΩΩΩΩΩαααααααΑΑΑΑΑηηηηηΕΕΗΗΗι"
    U"ιιιιιΙΙΙΙυυυυρρυυΥΥΥΥΡωωωωωΟΟΩΩΩ";
static_assert(kAccentedLetters.size() == kBaseLetters.size() && std::ranges::is_sorted(kAccentedLetters));

// A byte that is not valid UTF-8 stands for itself.
char32_t code_of(std::string_view character) {
  const auto lead = static_cast<unsigned char>(character[0]);
  char32_t code = character.size() == 1 ? lead : lead & (0x7f >> character.size());
  for (const char byte : character.substr(1)) code = code << 6 | (byte & 0x3f);
  return code;
}

template <class Visit>
void for_each_character(std::string_view text, Visit visit) {
  for (; !text.empty(); text.remove_prefix(first_character(text).size())) visit(first_character(text));
}

bool is_combining_accent(char32_t code) { return code >= 0x300 && code < 0x370; }

Value without_accents(Operands& in) {
  if (is_all_ascii(in.text(0))) return in[0];
  std::string& out = in.empty_buffer();
  for_each_character(in.text(0), [&out](std::string_view character) {
    const char32_t code = code_of(character);
    const auto found = std::ranges::lower_bound(kAccentedLetters, code);
    char bytes[4];
    if (found != kAccentedLetters.end() && *found == code)
      out.append(bytes, write_utf8(kBaseLetters[static_cast<size_t>(found - kAccentedLetters.begin())], bytes));
    else if (!is_combining_accent(code))
      out += character;
  });
  return in.buffered();
}

// As in PostgreSQL, a word consists of letters and digits.
Value capitalize_words(Operands& in) {
  std::string& out = in.empty_buffer();
  bool is_in_word = false;
  for_each_character(in.text(0), [&](std::string_view character) {
    put_in_case(character, !is_in_word, &out);
    const char32_t code = code_of(character);
    const bool is_sign = (code >= 0x2000 && code < 0x3040) || code == 0xd7 || code == 0xf7 || code >= 0x1f000;
    is_in_word = code < 0x80 ? absl::ascii_isalnum(static_cast<unsigned char>(code)) : code >= 0xc0 && !is_sign;
  });
  return in.buffered();
}

class TranslateCharacters {
 public:
  bool compile(Operands& in) {
    replacements_.clear();
    std::string_view others = in.text(2);
    for_each_character(in.text(1), [&](std::string_view character) {
      const std::string_view other = others.empty() ? others : first_character(others);
      replacements_.try_emplace(code_of(character), other);
      others.remove_prefix(other.size());
    });
    return true;
  }

  Value operator()(Operands& in) const {
    std::string& out = in.empty_buffer();
    for_each_character(in.text(0), [&](std::string_view character) {
      const auto found = replacements_.find(code_of(character));
      out += found != replacements_.end() ? found->second : character;
    });
    return in.buffered();
  }

 private:
  absl::flat_hash_map<uint32_t, std::string> replacements_;
};

Value first_code(Operands& in) {
  return Value::of_integer(in.text(0).empty() ? 0 : code_of(first_character(in.text(0))));
}

constexpr Function kLetterFunctions[] = {
    described({Topic::kText, "initcap(text)", "text -> text", "begins each word with a capital",
               "initcap('jean-luc PICARD')"},
              by_row<capitalize_words, Need::kText>),
    described({Topic::kText, "strip_accents(text)", "text -> text",
               "removes the accents of Latin, Greek and Cyrillic letters", "strip_accents('Z\u00fcrich')", "unaccent"},
              by_row<without_accents, Need::kText>),
    described({Topic::kText, "translate(text, old, new)", "text, text, text -> text",
               "replaces each character of old by that of new, or removes it", "translate('(555) 12-3', '-() ', '.')"},
              with_state<TranslateCharacters, Need::kText, Need::kSetting>),
    described({Topic::kText, "ascii(text)", "text -> bigint", "the code point of the first character, or 0",
               "ascii('A')", "unicode ord"},
              by_row<first_code, Need::kText>),
};
}  // namespace

std::span<const Function> letter_functions() { return kLetterFunctions; }
}  // namespace rs::rows
