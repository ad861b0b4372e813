// words and by: what makes keys.
#include <cstring>

#include <deque>

#include "base/check.h"
#include "engine/verbs/operators.h"
#include "format/text/field.h"

namespace rs {
namespace {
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

class ByOperator final : public Operator {
 public:
  explicit ByOperator(const By& by) : key_(by.key) {
    RS_CHECK(by.key.kind != FieldSpec::Kind::kWords, "`words` makes lines, `by` keys");
  }

  Status process(const Batch& in, Emitter& out) override {
    keys_.clear();
    copies_.resize(1);
    copies_[0].clear();
    Status status;
    const bool all = selection_.keep(in, [&](std::string_view line) {
      std::string_view key;
      if (!status.ok() || key_.skips(line)) return false;
      if (!key_.read(line, &key)) return status = out.refuse(line, key_.broken(line)), false;
      keys_.push_back(lies_in(key, line) ? key : kept(key));
      return true;
    });
    RS_RETURN_IF_ERROR(status);
    if (keys_.empty()) return Ok();
    return out.emit({in.text, all ? in.runs : selection_.runs, true, keys_});
  }

 private:
  std::string_view kept(std::string_view key) {
    constexpr size_t kBlockBytes = size_t{64} << 10;
    if (!copies_.back().empty() && copies_.back().capacity() - copies_.back().size() < key.size())
      copies_.emplace_back();
    std::string& block = copies_.back();
    if (block.empty()) block.reserve(kBlockBytes);
    const size_t at = block.size();
    return std::string_view(block.append(key)).substr(at);
  }

  FieldReader key_;
  Selection selection_;
  std::deque<std::string> copies_;  // Keys that don't stand in their lines, in blocks that never move.
  std::vector<std::string_view> keys_;
};
}  // namespace

std::unique_ptr<Operator> make_words() { return std::make_unique<WordsOperator>(); }
std::unique_ptr<Operator> make_by(const By& by) { return std::make_unique<ByOperator>(by); }
}  // namespace rs
