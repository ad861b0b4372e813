"""The rules of tidy: each is a function that takes the tree and yields (path, line, message)."""
import ast
import re
from collections.abc import Iterator
from statistics import median

from tidy_source import Source

FILE_MEDIAN, FILE_95, FILE_HARD = 150, 600, 800
FUNCTION_95, FUNCTION_HARD = 45, 70
PURE_VIRTUALS, CONSTRUCTOR_ARGUMENTS = 7, 6
LARGEST_FILE = 1_000_000
OPTION_CASTS = 15

REAL = "src/io/real/"  # the only place that touches the system
COMPOSING_MODULES = ("embedded", "spark", "node", "worker", "pgwire", "serve", "main", "sim")
LIBRARY = r"^src/connectors/\w+/library/"  # The real half of a connector, which calls a client library.
REAL_FILES = re.compile(rf"^{REAL}|{LIBRARY}|^src/base/log\.cc$")  # the log stands below io and writes its own file
SYSTEM_HEADERS = re.compile(
    r"<(?:sys/.*|linux/.*|netinet/.*|arpa/.*|unistd\.h|fcntl\.h|pthread\.h|signal\.h|poll\.h|dirent\.h|spawn\.h|"
    r"sched\.h|time\.h|ctime|thread|random|filesystem|fstream|future|semaphore|barrier|latch)$")
SYSTEM_WORDS = re.compile(
    r"\b(?:steady_clock|system_clock|high_resolution_clock|random_device|mt19937\w*|default_random_engine|this_thread|"
    r"jthread|std::thread|std::async)\b|(?<![\w.>:])(?:std::|::)?(?:s?rand|fopen|popen|system|getpid|getenv|gettimeofday|"
    r"clock_gettime|fork|execve|mmap|sigaction|raise)\s*\(|(?<![\w.>:])(?:std::|::)?time\s*\(\s*(?:nullptr|NULL|0|&)")
SHARED_HEADERS = re.compile(r"<(?:mutex|shared_mutex|atomic|condition_variable|stdatomic\.h)$")
SHARED_WORDS = re.compile(r"\bstd::(?:atomic\w*|mutex|shared_mutex|condition_variable\w*)\b|\babsl::Mutex\b")
SHARED_FILES = re.compile(LIBRARY + r"|^src/io/real/|^src/base/log|(?:^|[/_])(?:queue|metrics|buffer|progress)"
                          r"|^src/connectors/external/aws_roles[.]")
ENDINGS = re.compile(r"(?<![\w.>:])(?:std::|::)?(?:_?exit|_Exit|quick_exit|abort|terminate)\s*\((?!\s*\)\s*(?:=|const|override|\{))")
PARSE_JOB = re.compile(r"(?<!StatusOr<JobSpec> )\bparse_job\(")
# The places where the text of a job arrives, with their numbers of calls.
TYPED_JOBS = {
    "src/cli/options.cc": 1,  # The argument of a command, and the text of the editor.
    "src/cli/dlq/dlq.cc": 1,  # --through
    "src/cli/inspect/draft_columns.cc": 1,  # The beginning of an unfinished job in the editor.
    "src/cli/inspect/finite_query.cc": 1,  # A source in the editor's SQL.
    "src/cli/query/named_query.cc": 1,  # The file of named queries, which outlasts the plan of a job.
    "src/cli/snapshot/verify.cc": 1,  # A restore takes the text of a snapshot for its argument.
    "src/node/jobs/requested_job.cc": 1,  # The request of another client.
    "src/sim/changes/changing_job.cc": 1,  # The simulator types its jobs.
    "src/sim/changes/failing_tables.cc": 1,
    "src/sim/changes/written_tables.cc": 1,
    "src/sim/time/timed_job.cc": 1,
    "src/sql/bind/ends.cc": 1,  # The string after FROM.
}
ENDING_FILES = ("src/main/", REAL, "src/base/check.cc")
VAGUE = "Util|Utils|Utility|Helper|Helpers|Common|Manager|Misc"
VERB_DECLARATION = re.compile(r'(?:\.example = \{|describe_fold<\w+>\()"(\w+)"')
STAGE_TYPES = re.compile(r"\b(?:JobSpec|StageSpec|StageIdentity|VerbDescriptor|LogicalNode)\b|\bstage_?(?:\.|->)argv\b")
OPTION_CAST = re.compile(r"\boptions_of<|_cast<(?:const )?(?:\w+Verb\b|VerbOf<)")
COMPARISON = r"(?<![-<>])(?:[<>]=?|[=!]=)(?![<>])"
# The meta store has revisions too, so a plain `revision` counts only where it is compared with a number.
JOB_REVISION = r"(?:\b(?:graph_?|old|earlier|stored)(?:\.|->)revision|revision\.number|\bk\w*Revision\d*)\b"
FORMER_FLAG = r"\bformer_(?:text_rules|tables|ends)\b"
OWNER = r"(?:\w+(?:\.|->))*"
REVISION_TEST = re.compile(
    rf"{JOB_REVISION}\s*{COMPARISON}|{COMPARISON}\s*{OWNER}{JOB_REVISION}|\brevision_?\s*{COMPARISON}\s*\d|"
    rf"{FORMER_FLAG}\s*(?:\?|&&|\|\||[=!]=)|(?:!|&&|\|\||\b(?:if|while) \()\s*{OWNER}{FORMER_FLAG}|"
    rf"\b(?:if|switch) \({OWNER}{JOB_REVISION}\)")
UNFINISHED = re.compile(r"\b(?:TO" r"DO|FIX" r"ME|XX" r"X|HA" r"CK)\b")
MACHINE_PATH = re.compile(r"(?<![\w.}])/(?:home|root|work|Users|mnt|media)/\w")
SLEEP = re.compile(r"\b(?:sleep_for|sleep_until|usleep|nanosleep|SleepFor)\b|(?<!\w)(?:time\.)?sleep\s*\(")
BINARY_IN_LIST = re.compile(r"(?:^\[|(?<!'--binary'), )(?:\w+\.)*binary, ['*]")
DEAD_CODE = re.compile(
    r"^#\s*(?:include|define|if|ifdef|ifndef|endif|else|pragma)\b|^[{}]+;?$|^(?:return|break|continue|goto|delete)\b.*;$|"
    r"^(?:if|for|while|switch)\s*\(.*\)\s*\{?$|^[\w:<>*&\[\]. ]+\s[-+|&]?=\s.*;$|^[\w:>.\-]+\(.*\);$")


def offences(source, text, pattern):
    """(line, what matched) of a pattern in a text that has the lines of the source."""
    return [(text.count("\n", 0, m.start()) + 1, m.group().strip()) for m in pattern.finditer(text)]


def modules_of(tree):
    """{module: what it names as USES} from CMakeLists.txt."""
    text = next((s.text for s in tree if s.path == "CMakeLists.txt"), "")
    modules = {}
    for m in re.finditer(r'^\s*rs_module\(((?:"[^"]*"|[^)"])*)\)', text, re.M):
        name, *words = m.group(1).split()
        uses = words[words.index("USES") + 1:] if "USES" in words else []
        modules[name] = uses[:uses.index("LIBS")] if "LIBS" in uses else uses
    return modules


def reach(modules, name, seen=()):
    """What `name` may include. None: it reaches itself."""
    found = {name}
    for used in modules.get(name, []):
        below = None if used in seen + (name,) else reach(modules, used, seen + (name,))
        if below is None:
            return None
        found |= below
    return found


def edges(tree):
    modules = modules_of(tree)
    for name in modules:
        if reach(modules, name) is None:
            yield "CMakeLists.txt", 1, f"module {name} uses itself in a circle"
    known = modules.keys() | {s.module for s in tree}
    for source in tree:
        if source.module not in modules:
            continue
        allowed = reach(modules, source.module) or {source.module}
        for line, name in source.includes:
            target = name[1:].split("/")[0]
            if name[0] == '"' and "/" not in name:
                yield source.path, line, f"include {name[1:]} with its module: \"{source.module}/...\""
            elif name[0] == '"' and target in known and target not in allowed:
                yield source.path, line, f"{source.module} may not use {target} (rs_module in CMakeLists.txt)"


def halves(tree):
    """Only who puts a process together chooses between the real and the simulated half of io."""
    for source in tree:
        if not source.module or source.is_unit_test or source.is_fixture:
            continue
        for line, name in source.includes:
            if name.startswith('"io/real/') and source.module not in COMPOSING_MODULES \
                    and not source.path.startswith(REAL) and not re.match(LIBRARY, source.path):
                yield source.path, line, "only who puts a process together knows the real half of io"


def file_length(tree):
    files = [s for s in tree if s.is_code]
    if not files:
        return
    for source in files:
        if len(source.lines) > FILE_HARD:
            yield source.path, FILE_HARD, f"{len(source.lines)} lines; no file has more than {FILE_HARD}"
    middle = median(len(s.lines) for s in files)
    if middle > FILE_MEDIAN:
        yield "", 0, f"the median file has {middle:.0f} lines; at most {FILE_MEDIAN}"
    long = [s for s in files if len(s.lines) > FILE_95]
    if len(long) > len(files) * 0.05:
        yield long[0].path, FILE_95, f"{len(long)} of {len(files)} files have more than {FILE_95} lines; at most 5 %"


def functions(tree):
    """(path, name, first line, length) of every function."""
    for source in tree:
        if source.is_cpp:
            yield from ((source.path, b.name, b.first, b.length) for b in source.blocks if b.kind == "function")
        elif source.is_python:
            yield from ((source.path, n.name, n.lineno, n.end_lineno - n.lineno + 1)
                        for n in ast.walk(ast.parse(source.text)) if isinstance(n, ast.FunctionDef))


def function_length(tree):
    found = list(functions(tree))
    for path, name, line, length in found:
        if length > FUNCTION_HARD:
            yield path, line, f"{name} has {length} lines; no function has more than {FUNCTION_HARD}"
    long = [f for f in found if f[3] > FUNCTION_95]
    if len(long) > len(found) * 0.05:
        path, name, line, _ = long[0]
        yield path, line, f"{name} and others: {len(long)} of {len(found)} functions have more than {FUNCTION_95} " \
                          "lines; at most 5 %"


def interfaces(tree):
    for source in tree:
        for block in source.blocks if source.is_cpp else []:
            pure = len(re.findall(r"\bvirtual\b[^;{}]*=\s*0\s*;", block.body)) if block.kind == "class" else 0
            if pure > PURE_VIRTUALS:
                yield source.path, block.first, f"{block.name} has {pure} pure virtuals; at most {PURE_VIRTUALS}"


def argument_count(text, start):
    """Commas + 1 between the parenthesis that opens at `start` and its end; 0 for ()."""
    depth, count, empty = 0, 1, True
    for c in text[start:]:
        depth += (c in "([{<") - (c in ")]}>")
        if depth == 0:
            break
        count += c == "," and depth == 1
        empty = empty and (c.isspace() or c == "(")
    return 0 if empty else count


def constructors(tree):
    for source in tree:
        for block in source.blocks if source.is_cpp else []:
            if block.kind != "class" or not block.name:
                continue
            for m in re.finditer(rf"(?<![\w~]){re.escape(block.name)}\s*(?=\()", block.body):
                count = argument_count(block.body, m.end())
                if count > CONSTRUCTOR_ARGUMENTS:
                    yield source.path, block.first, f"the constructor of {block.name} takes {count} arguments; at most " \
                                                    f"{CONSTRUCTOR_ARGUMENTS}, then an options struct"


def uses(tree, allowed, headers, words, why):
    """Where the modules use such headers or words, but in files that may."""
    for source in tree:
        if not source.module or source.is_unit_test or source.is_fixture or allowed.search(source.path):
            continue
        for line, name in source.includes:
            if headers.match(name):
                yield source.path, line, f"{name}>: {why}"
        for line, word in offences(source, source.code, words):
            yield source.path, line, f"{word.rstrip('( ')}: {why}"


def door(tree):
    return uses(tree, REAL_FILES, SYSTEM_HEADERS, SYSTEM_WORDS,
                f"clocks, chance, threads and system calls come through io: only {REAL} touches the system")


def sharing(tree):
    return uses(tree, SHARED_FILES, SHARED_HEADERS, SHARED_WORDS,
                f"locks and atomics live in queues, buffers, log, metrics and {REAL}")


def endings(tree):
    for source in tree:
        if not source.module or source.is_unit_test or source.is_fixture:
            continue
        for line, _ in offences(source, source.code, re.compile(r"\bthrow\b")):
            yield source.path, line, "throw: errors are values (base/status.h)"
        if source.path.startswith(ENDING_FILES):
            continue
        for line, word in offences(source, source.code, ENDINGS):
            yield source.path, line, f"{word.rstrip('( ')}: only main ends the process, only RS_CHECK aborts"


def names(tree):
    for source in tree:
        stem = source.path.split("/")[-1].split(".")[0]
        if source.is_code and re.search(rf"(?:^|[_-])(?:{VAGUE})(?:[_-]|$)", stem, re.I):
            yield source.path, 1, "the name of the file says nothing: which noun of the field is it?"
        for block in source.blocks if source.is_cpp else []:
            if block.kind == "class" and re.search(rf"(?:{VAGUE})(?![a-z])", block.name):
                yield source.path, block.first, f"the name {block.name} says nothing: which noun of the field is it?"


def verb_names(tree: list[Source]) -> Iterator[tuple[str, int, str]]:
    """Code that handles stages asks for the type of a verb. Only operators/ may compare with its name, or list several.

    The simulator computes the expected output of each verb independently, so it knows them by name.
    """
    verbs = [name for source in tree if source.module == "operators" for name in VERB_DECLARATION.findall(source.text)]
    name = '"(?:' + "|".join(verbs) + ')"'
    test = re.compile(rf"[=!]=\s*(?:[\w:<>]+\{{)?{name}|{name}\s*[=!]=|find_verb\({name}|{name},\s*{name}")
    for source in tree if verbs else []:
        if source.module not in ("", "operators", "sim") and not source.is_test and STAGE_TYPES.search(source.code):
            for line, words in offences(source, source.without_comments, test):
                yield source.path, line, f"{words}: use the verb's VerbType, or declare the property in its VerbDescriptor"


def option_casts(tree: list[Source]) -> Iterator[tuple[str, int, str]]:
    """Code outside operators/ asks a verb instead of casting it to its options. The simulator is a test, and is exempt.

    The remaining casts translate a verb to Spark, recognize a plan of an earlier release, or serve one verb alone.
    """
    casts = [(source.path, line) for source in tree if source.module not in ("", "operators", "sim") and not source.is_test
             for line, _ in offences(source, source.code, OPTION_CAST)]
    for path, line in casts if len(casts) > OPTION_CASTS else []:
        yield path, line, f"one of {len(casts)} casts to options; at most {OPTION_CASTS}, so ask the Verb or its VerbFacts"


def revisions(tree: list[Source]) -> Iterator[tuple[str, int, str]]:
    """Only released/ knows what a job's revision means. Other code may store and copy it, but decides by Rules."""
    for source in tree:
        if source.module and not source.is_test and "/released/" not in source.path:
            for line, words in offences(source, source.code, REVISION_TEST):
                yield source.path, line, f"{words}: test a field of Rules (base/rules.h), and not the job's revision"


def job_texts(tree: list[Source]) -> Iterator[tuple[str, int, str]]:
    """A job is a value. Its text is parsed only where a user has typed it, or where an earlier release has stored no more."""
    for source in tree:
        if source.module and not source.is_test and "/released/" not in source.path:
            calls = list(offences(source, source.code, PARSE_JOB))
            for line, _ in calls[TYPED_JOBS.get(source.path, 0):]:
                yield source.path, line, "parse_job: pass a JobSpec, build one, or read the stored definition"


def unfinished(tree):
    for source in tree:
        for line, word in offences(source, source.text, UNFINISHED):
            yield source.path, line, f"{word}: finish it, or say it in an issue"


def dead_code(tree):
    for source in tree:
        for line, text in source.comments if source.is_cpp else []:
            if DEAD_CODE.search(text):
                yield source.path, line, "commented-out code: git remembers it"
        for line, _ in offences(source, source.code, re.compile(r"^[ \t]*#[ \t]*if[ \t]+0\b", re.M)) if source.is_cpp else []:
            yield source.path, line, "#if 0: git remembers it"


def machine_paths(tree):
    for source in tree:
        for line, word in offences(source, source.text, MACHINE_PATH):
            yield source.path, line, f"{word}...: a path of one machine"


def sleeping_tests(tree):
    for source in tree:
        if not source.is_unit_test:
            continue
        for line, _ in offences(source, source.code if source.is_cpp else source.text, SLEEP):
            yield source.path, line, "a test that sleeps is slow on good days and wrong on bad ones"


def harness(tree: list[Source]) -> Iterator[tuple[str, int, str]]:
    """Tests start the binary through harness/binary.py. Its path may be in a list only if a function of theirs gets that."""
    for source in tree:
        if not source.is_python or not source.path.startswith("test/") or source.path == "test/harness/binary.py":
            continue
        for parent in ast.walk(ast.parse(source.text)):
            if isinstance(parent, ast.Call) and not ast.unparse(parent.func).startswith("subprocess."):
                continue
            for words in ast.iter_child_nodes(parent):
                if isinstance(words, ast.List) and BINARY_IN_LIST.search(ast.unparse(words)):
                    yield source.path, words.lineno, "use run(), spawn() or running() of the cluster, or harness.binary"


def large_files(tree):
    for source in tree:
        if source.size > LARGEST_FILE:
            yield source.path, 1, f"{source.size} bytes: no tracked file has more than {LARGEST_FILE}"


RULES = (edges, halves, file_length, function_length, interfaces, constructors, door, sharing, endings, names, verb_names,
         option_casts, revisions, job_texts, unfinished, dead_code, machine_paths, sleeping_tests, harness, large_files)
