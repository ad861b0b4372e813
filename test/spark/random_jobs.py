"""Random jobs over the input on which two implementations are most likely to differ. A seed gives one job."""
from __future__ import annotations

import json
import re
import tempfile
from pathlib import Path
from random import Random
from shlex import quote

from harness.generators import random_events, random_rows
from harness.generators.avoided_cases import ON_SPARK, avoids
from spark.comparison import Case

LETTERS = [*"aaabbbAB  \t,,01._-\"'\\\r\v\0\x1c\x85\xa0äÄßkK\u212aſı٣😀\u2028\ufeff", "\udcff", "\udce4"]
NUMBERS = ["1", "2", "-2", "1.0", "1.50", "-0", "-0.00", "+.5", "5.", "1e3", "2.5E-3", "0e9", "007", "", "-", " 3 ", "9" * 25,
           "1e-9"]
ODD_NUMBERS = ["1,5", "1.234", "1,234", "1.234,5", "1,234.5", "1 234", "1'234.5", "1\xa0234,5", "\u22125", "0,123", "1,2345", "x",
               "1_0", "nan", "٣", "1e", ".", "9" * 38, "9" * 39, "1e38", "1e-38", "1 \t", "\t1.5", "1.234.567", "2026-01-02"]
POSIX_ATOMS = [*"aabbA. ,äk", "[ab]", "[^a]", "[[:alpha:]]", "[[:space:]]", r"\w", r"\W", r"\s", r"\.", "(a|ab)", "(b|)"]
RE2_ATOMS = POSIX_ATOMS + [r"\d", r"\S", r"\pL", r"\p{Lu}", r"\x{e4}", r"\141", "(?i:k)", "(?i)s", "[]a]", "a{,2}", "(?P<i>a)"]
SIGNS = ["=", "!=", "<", "<=", ">", ">="]
CLOSED_CSV = re.compile(r'(?:(?:"(?:[^"]|"")*+"|(?!"))[^,]*+,)*')
FOLDS = ["sum", "avg", "min", "max"]


class Dice(Random):
    def one(self, *choices: str) -> str:
        return self.choice(choices)

    def text(self, most: int = 8) -> str:
        return "".join(self.choices(LETTERS, k=self.randint(0, most)))

    def word(self) -> str:
        return quote(self.text(2).replace("\0", "") or "a")

    def number(self) -> str:
        return self.choice(NUMBERS if self.random() < 0.97 else ODD_NUMBERS)

    def pattern(self, atoms: list[str]) -> str:
        body = "".join(atom + self.one("", "", "", "*", "+", "?", "{2}") for atom in self.sample(atoms, self.randint(1, 3)))
        return self.one("", "", "^", r"\b") + body + self.one("", "", "$", r"\b", "|b")

    def lines_job(self) -> tuple[str, str]:
        def stage() -> str:
            field, flags = self.one("1", "2", "tsv:1", "tsv:2", "csv:1", "csv:2"), self.one("", "i", "v", "w", "x", "iw", "vi")
            return self.one(
                f"grep -E{flags} -e {quote(self.pattern(POSIX_ATOMS))}", f"grep -F{flags} -e {self.word()} -e {self.word()}",
                f"replace -E {quote(self.pattern(POSIX_ATOMS))} '<&>'", f"replace {self.word()} {self.word()}",
                "where " + quote(f"{field} ~ {self.pattern(RE2_ATOMS)}"), f"where {field}!=a", "words", f"by {field}",
                "cut " + self.one("-b 2-3,5-", "-f 2", "-s -d, -f 1,3-", "-da -f -2"), "transform csv:2,1",
                self.one("sort", "sort -r", "tac", "sort -k2"))
        lines = [self.text() for _ in range(60)]
        stages = " | ".join(stage() for _ in range(self.randint(1, 3)))
        keeps_bad_lines = self.random() < 0.2  # An unclosed quote stops a job with a field of CSV.
        if avoids("bad_line_that_a_later_filter_drops") and re.search(r"csv:.*\| (grep|where|cut -s)", stages):
            lines = [line for line in lines if CLOSED_CSV.fullmatch(line.removeprefix("\ufeff") + ",")]
        return ("\n".join(line for line in lines if line.count('"') != 1 or keeps_bad_lines),
                "file:in | " + stages + self.one("", "", " | count", " | distinct", " | count | top 5"))

    def numbers_job(self) -> tuple[str, str]:
        text = "".join(self.one(*"abcd") + "\t" + self.number() + self.one("\n", "\r\n") for _ in range(12))
        stage = self.one(f"by 1 | {self.one(*FOLDS)} tsv:2", "grep [0-9] | top 7",
                         f"where 'tsv:2 {self.one(*SIGNS)} {self.one('1', '0', '1.5')}'")
        if stage.startswith("by") and avoids("sum_of_39_digits"):
            text = text.replace("1e38", "1e3")
        return text, "file:in | " + stage

    def marks_job(self) -> tuple[str, str]:
        made = "".join(self.choices(["1", "234", "234", "0", ".", ",", " ", "'", "-", "e", "\t", "\u2212"], k=self.randint(1, 5)))
        source = "csv:in header=1 separator=semicolon decimal=" + self.one("point", "comma", "auto", "plain")
        return (f"k;n\na;{self.one(made, self.choice(ODD_NUMBERS))}\n",
                source + " | " + self.one("sum n", "avg n", "where n!=1234", "where 'n<y'", "where 'n>2025-01-01'"))

    def csv_job(self) -> tuple[str, str]:
        separator, end, mark = self.one(*",;\t|"), self.one("\n", "\n", "\r\n", "\r"), self.one('"', '"', "'")

        def cell(text: str) -> str:
            if self.random() < 0.7 and not text.lstrip(" ").startswith(mark) and not set(text) & {separator, "\n", "\r"}:
                return text
            return self.one("", " ") + mark + text.replace(mark, mark * 2) + mark + self.one("", " ")
        rows = [[self.text(1), self.one("", "", "=", "-", "+1e", "x\n", "\n\n") + self.text(4), self.number()] for _ in range(12)]
        for row in rows if avoids("escaped_formula") else ():  # Only the embedded engine removes the apostrophe.
            row[1] = re.sub(r"^'+(?=[-\t\r])", "", row[1])
        rows.insert(5, self.choice([[""], ["", "", ""], ["k", "t", "n"]]))
        text = self.one("", "\ufeff") + end.join(separator.join(map(cell, row)) for row in [["k", "t", "n"], *rows])
        source = f"csv:in header=1 separator={quote(separator)} quote={'single' if mark == chr(39) else 'double'}"
        stages = self.one("identity", "select t,k", "select t", f"by k | {self.one(*FOLDS)} n", "by k,t | count | top 4",
                          "distinct", "count t", "by k | where 'n>0' | replace a b | select n | sum n", "where k=z | count")
        options = self.one("", "", " encoding=utf-8", " encoding=latin-1", " quote=none ragged=true" if mark == '"' else "")
        if "ragged" in options:
            source = source.split(" quote")[0]
            if avoids("whole_ragged_row"):  # Spark gives it the width of the header.
                stages = "select k,t,n | " + stages
        return text, f"{source}{options} | {stages}" + self.one("", " > csv:out", " > csv:- separator=tab formulas=keep")

    def json_job(self) -> tuple[str, str]:
        def scalar() -> str:
            text = self.text(3) + self.one("", "\n", "]", "},")
            spelled = json.dumps(text, ensure_ascii=self.random() < (0.05 if "\\udc" in ascii(text) else 0.5))
            return self.one(spelled, spelled, "null", "true", "false", "1.50", "-0", "1E2", "12345678901234567890123")

        def record() -> str:
            entries = [self.one(f'"a.b":{scalar()}', f'"a":{{"b":{scalar()}}}', f'"a":{scalar()}', f'"l":[1,{scalar()}]')
                       for _ in range(self.randint(0, 4))]
            kinds = "".join("n" if each.startswith('"a":{') else each[1:4] for each in entries)
            if avoids("dotted_key_beside_replaced_object") and re.search(r'(n.*a\.b|a\.b.*n).*a":', kinds):
                entries = [each for each in entries if not each.startswith('"a.b"')]
            return "{" + ", ".join(entries) + "}"
        records = [record() for _ in range(10)]
        if self.random() < 0.4:
            text = "\n \n".join(records)
            if avoids("line_break_in_key"):
                text = text.replace("\\n", "")
            if avoids("invalid_byte_in_key"):
                text = re.sub(r"[\udc80-\udcff]", "", text)
            return text, "file:in | " + self.one("count json:.a.b", "where json:.l[1]!=null")
        text = self.one("\r\n".join(records), "[\n" + ",\n".join(records) + "]", "\n".join(records).replace("{", "{\n"))
        whole = "count" if text[0] == "[" and avoids("blanks_in_array") else "identity"
        stage = self.one(whole, "select json:.a.b,l[1] > csv:-", "count json:.a.b", "where l[1]=1.5")
        if stage.startswith("where"):
            stage += f" | {whole}"
        if stage.startswith("select") and avoids("number_in_nested_value"):
            text = text.replace("1.50", "1.5").replace("-0", "0").replace("1E2", "100")
        return text, "json:in | " + stage


def write_rows_case(seed: int, folder: Path) -> str:
    """Expressions, `stats`, `lookup`, `top`, `dedup` and `sort`, as test/verbs/random_rows checks them against DuckDB."""
    is_json = Random(seed).random() < 0.5
    (random_rows.write_json if is_json else random_rows.write_csv)(random_rows.random_table(seed, 60), folder / "in", seed // 6)
    random_rows.write_rates(folder / "rates.csv")
    stages = random_rows.random_case(seed, is_json, Path("rates.csv")).stages
    return f"{'json' if is_json else 'csv'}:in | {' | '.join(stages)} > json:out"


def write_events_case(seed: int, folder: Path) -> str:
    """Windows and joins, as test/verbs/random_windows checks them."""
    case = random_events.random_case(seed, 80)
    for name, partitions in zip("lr", case.inputs):
        (folder / name).mkdir()
        for number, rows in enumerate(partitions):
            random_rows.write_json(rows, folder / name / f"{number}.jsonl", seed)
    stages = " | ".join(case.stages).replace("{right}", "json:r/*.jsonl")
    return f"json:l/*.jsonl | {stages} > json:out"


def write_text_case(seed: int, folder: Path) -> str:
    dice = Dice(seed)
    text, job = dice.choice([dice.lines_job, dice.lines_job, dice.numbers_job, dice.marks_job, dice.csv_job, dice.json_job])()
    (folder / "in").write_bytes(text.encode(errors="surrogateescape"))
    return job


def write_chain_case(seed: int, folder: Path) -> str:
    """Simple verbs in any order, on input that all of them accept. It shows which key and columns each leaves to the next."""
    dice = Dice(seed)
    rows = [[str(dice.randint(1, 4)) for _ in "abc"] for _ in range(20)]
    source, lines = dice.choice([("file", map(" ".join, rows)), ("file", map("\t".join, rows)),
                                 ("csv", map(",".join, ["abc", *rows])),
                                 ("json", ('{"a":%s,"b":%s,"c":"%s"}' % tuple(row) for row in rows))])
    (folder / "in").write_text("\n".join(lines) + "\n")

    def stage() -> str:
        one, other = dice.sample("ab" if source == "json" else "12", 2)
        return dice.one(f"by {one}", f"by {one}", f"by {one},{other}", "count", f"count {one}", "distinct", f"distinct {one}",
                        f"{dice.one(*FOLDS)} {one}", f"sum {one}", f"where '{one}>1'", "grep -v 3", "replace 1 2", "words",
                        "identity", "cat", "sort", f"select {other},{one}", "stats n=count()", f"top 2 {one}", "cut -f1")
    return " | ".join([source + ":in", *(stage() for _ in range(dice.randint(2, 4)))])


def random_case(seed: int, home: Path) -> Case:
    folder = Path(tempfile.mkdtemp(dir=home))
    write = [write_text_case, write_rows_case, write_text_case, write_events_case, write_chain_case][seed % 5]
    return Case(f"seed {seed}", [write(seed, folder)], folder)


def avoided_case(name: str, home: Path) -> Case:
    folder, (content, job) = Path(tempfile.mkdtemp(dir=home)), ON_SPARK[name]
    (folder / "in").write_bytes(content)
    return Case(name, [job], folder)
