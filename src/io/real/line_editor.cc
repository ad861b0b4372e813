#include "io/line_editor.h"

#include <histedit.h>
#include <langinfo.h>
#include <locale.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <string_view>

#include "base/check.h"

namespace rs::io {
namespace {
// Gives this thread a UTF-8 locale while libedit runs. The rest of the program relies on the C locale.
class Utf8Scope {
 public:
  Utf8Scope() : before_(::uselocale(locale())) {}
  ~Utf8Scope() { ::uselocale(before_); }

  static locale_t locale() {
    static const locale_t found = find();
    return found;
  }

 private:
  static locale_t find() {
    for (const char* name : {"C.UTF-8", ""}) {
      const locale_t locale = ::newlocale(LC_CTYPE_MASK, name, nullptr);
      if (locale == nullptr) continue;
      const locale_t before = ::uselocale(locale);  // A static glibc's nl_langinfo_l ignores its locale.
      const bool utf8 = std::string_view(::nl_langinfo(CODESET)) == "UTF-8";
      ::uselocale(before);
      if (utf8) return locale;
      ::freelocale(locale);
    }
    return nullptr;
  }

  const locale_t before_;
};

using LineHistory = std::unique_ptr<History, decltype(&::history_end)>;

LineHistory load_history(const std::string& path) {
  constexpr int kKeptLines = 1000;
  LineHistory lines(::history_init(), ::history_end);
  RS_CHECK(lines != nullptr, "there is memory for a history");
  HistEvent event;
  ::history(lines.get(), &event, H_SETSIZE, kKeptLines);
  ::history(lines.get(), &event, H_SETUNIQUE, 1);
  ::history(lines.get(), &event, H_LOAD, path.c_str());
  return lines;
}

void print_choices(const std::vector<std::string>& choices) {
  constexpr size_t kMostShown = 100, kWidth = 80;
  size_t column = kWidth;
  for (size_t i = 0; i < std::min(choices.size(), kMostShown); ++i) {
    const bool fits = column + 2 + choices[i].size() < kWidth;
    std::fprintf(stderr, "%s%s", fits ? "  " : "\n", choices[i].c_str());
    column = (fits ? column + 2 : 0) + choices[i].size();
  }
  if (choices.size() > kMostShown) std::fprintf(stderr, "\nand %zu more", choices.size() - kMostShown);
  std::fputc('\n', stderr);
}

class LineEditor {
 public:
  explicit LineEditor(LineEditorOptions options)
      : options_(std::move(options)),
        history_(load_history(options_.history_path)),
        editor_(::el_init("rainstorm", stdin, stderr, stderr), ::el_end) {
    RS_CHECK(editor_ != nullptr, "there is memory for an editor");
    EditLine* editor = editor_.get();
    ::el_set(editor, EL_CLIENTDATA, this);
    ::el_set(editor, EL_EDITOR, "emacs");
    ::el_set(editor, EL_SIGNAL, 1);  // It restores the terminal before a signal stops or ends the process.
    ::el_set(editor, EL_PROMPT, prompt);
    ::el_set(editor, EL_HIST, ::history, history_.get());
    ::el_wset(editor, EL_ADDFN, L"complete", L"Complete the word before the cursor", complete);
    ::el_set(editor, EL_BIND, "^I", "complete", nullptr);
    ::el_set(editor, EL_BIND, "^R", "em-inc-search-prev", nullptr);
    ::el_set(editor, EL_BIND, "^W", "ed-delete-prev-word", nullptr);
    ::el_set(editor, EL_BIND, "\\e[3~", "ed-delete-next-char", nullptr);
    ::el_source(editor, nullptr);
  }

  std::optional<std::string> read() {
    const Utf8Scope utf8;
    for (earlier_lines_.clear();;) {
      int count = 0;
      const char* typed = ::el_gets(editor_.get(), &count);
      if (typed == nullptr) {
        const bool interrupted = count < 0 && errno == EINTR;
        std::fputc('\n', stderr);
        return interrupted ? std::optional<std::string>("") : std::nullopt;
      }
      std::string line = earlier_lines_ + typed;
      if (line.ends_with('\n')) line.pop_back();
      earlier_lines_ = line + "\n";
      if (options_.is_complete && !options_.is_complete(line)) continue;
      if (line.find_first_not_of(' ') != std::string::npos) remember(line);
      return line;
    }
  }

 private:
  static LineEditor& of(EditLine* editor) {
    void* self = nullptr;
    ::el_get(editor, EL_CLIENTDATA, &self);
    RS_CHECK(self != nullptr, "the editor knows its owner");
    return *static_cast<LineEditor*>(self);
  }

  static char* prompt(EditLine* editor) {
    LineEditor& self = of(editor);
    return (self.earlier_lines_.empty() ? self.options_.prompt : self.options_.continuation_prompt).data();
  }

  static unsigned char complete(EditLine* editor, wint_t) {
    const LineInfo* line = ::el_line(editor);
    const Completion found =
        of(editor).options_.complete(of(editor).earlier_lines_ + std::string(line->buffer, line->cursor));
    if (!found.insert.empty()) return ::el_insertstr(editor, found.insert.c_str()) == 0 ? CC_REFRESH : CC_ERROR;
    if (found.choices.empty()) return CC_ERROR;
    print_choices(found.choices);
    return CC_REDISPLAY;
  }

  // The file is read again first, so that the lines of other shells stay in it.
  void remember(const std::string& line) {
    HistEvent event;
    const LineHistory saved = load_history(options_.history_path);
    for (History* lines : {history_.get(), saved.get()}) ::history(lines, &event, H_ENTER, line.c_str());
    ::history(saved.get(), &event, H_SAVE, options_.history_path.c_str());
  }

  LineEditorOptions options_;
  std::string earlier_lines_;  // Of the text that is being read, each with its line feed.
  const LineHistory history_;
  const std::unique_ptr<EditLine, decltype(&::el_end)> editor_;
};
}  // namespace

ReadLine open_line_editor(LineEditorOptions options) {
  RS_CHECK(options.complete != nullptr, "Tab has something to call");
  if (Utf8Scope::locale() == nullptr) return nullptr;
  const Utf8Scope utf8;
  // The editor is shared only because a std::function must be copyable.
  return [editor = std::make_shared<LineEditor>(std::move(options))] { return editor->read(); };
}
}  // namespace rs::io
