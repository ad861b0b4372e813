"""Reads and writes rows of CSV as Columns.

Spark's own parser accepts broken quotes, and does not keep the line, which a job may pass on unchanged. Within a line, a
vertical tab stands for a line break.
"""
from __future__ import annotations

import re

from lines import PLAIN_CSV_FIELD, byte_view, from_byte_view, is_closed_csv, plain_csv
from pyspark.sql import Column, DataFrame  # type: ignore
from pyspark.sql import functions as F  # type: ignore
from text import without_cr
from values import fail, text_of

BLANK_LINE = r"\A[ \t\r\x1a]*\z"
# A row that is data although it looks blank or like the header. Of its first and last cells, only the first has quotes.
MARKED_ROW = r'(?s)\A"(?:[\w.-]|[^\x00-\x7f])*+"%s(?!.*" *\z)'
# A cell that a spreadsheet would evaluate. A signed number is none, however it is spelled.
FORMULA = r"(?s)\A[\t\r\n\x0b]*(?:[=@].|[+-](?!(?:[\d.,' %$]|[^\x00-\x7f]|(?<=\d)[eE]|(?<=[eE])[+-])*+\z))"


def evaluated(frame: DataFrame, *columns: Column) -> DataFrame:
    """Adds columns that are computed once. With withColumn(), the optimizer would copy them into each later filter."""
    return frame.select("*", F.inline(F.array(F.struct(*columns))))


def is_evaluated(column: str) -> Column:
    """Is true for every row, but makes Spark compute a column that may stop the job."""
    return F.when(F.col(column).isNull(), True).otherwise(F.hash(column) >= -2**31)


def has_text(text: str | Column) -> Column:
    return ~text_of(text).rlike(BLANK_LINE)


def text_before(text: Column, character: str) -> Column:
    """Unlike contains() and substring_index(), split() searches many bytes at once. It replaces those that are not UTF-8."""
    return F.split(text, re.escape(character), 2)[0]


def is_plain_line(frame: DataFrame, quote: str = "") -> Column:
    """A quick test that is true only if the line is UTF-8 and, if the table's quote is given, lacks that.

    The reader of local CSV has already made this test for whole blocks, and its column `_plain` has the result."""
    is_plain = text_before(F.col("line"), quote or "\n") == F.col("line")
    return F.col("_plain") | is_plain if "_plain" in frame.columns else is_plain


def decoded(frame: DataFrame, encoding: str = "") -> DataFrame:
    """Removes CRs and byte-order marks. Unless the encoding is given, a line that is not UTF-8 is Windows-1252."""
    line, high = F.col("line"), bytes(range(0x80, 0xa0))
    letters = "".join(bytes([byte]).decode("cp1252", "ignore") or chr(byte) for byte in high)
    converted = F.translate(F.decode(line.cast("binary"), "ISO-8859-1"), high.decode("latin-1"), letters)
    is_utf8 = F.lit(encoding == "utf-8") if encoding else is_plain_line(frame) | F.is_valid_utf8(line)
    clean = (F.when(~is_utf8, F.regexp_replace(converted, "^\xef\xbb\xbf|\r+\\z", ""))
             .when(line.startswith("\ufeff"), F.regexp_replace(line, "^\ufeff|\r+\\z", ""))
             .when(line.endswith("\r"), F.rtrim(line, F.lit("\r"))).otherwise(line))
    return evaluated(frame, clean.alias("decoded")).drop("line").withColumnRenamed("decoded", "line")


def without_directives(frame: DataFrame, names: list[str]) -> DataFrame:
    """Drops the comments of a log, and stops the job at a #Fields line with other names."""
    line, start = F.col("line"), r"\A#(?:Fields:|fields\t)\s*"
    differs = line.rlike(start + r"\S") & ~line.rlike(start + r"\s+".join(map(re.escape, names)) + r"\s*\z")
    stop = fail("table", "the input has a new #Fields line, whose columns differ from those before it: ", line)
    return frame.where(F.when(~line.startswith("#"), True).when(differs, stop).otherwise(False))


def separated_by_tabs(frame: DataFrame, width: int) -> DataFrame:
    """Turns the spaces between cells into tabs, by the rules of format/table/log_fields.h."""
    line = F.col("line")
    plain = F.regexp_replace(F.trim(line), " +", "\t")
    quoted = F.substr(F.regexp_replace(F.trim(line), r'(?s)(?:"(.*?)"|([^ ]+))(?: +|\z)', "\t$1$2"), F.lit(2))
    is_plain = ~line.contains('"') | (F.size(F.split(quoted, "\t")) != width)
    row = F.when(line.contains("\t"), line).when(is_plain, plain).otherwise(quoted)
    return evaluated(frame, row.alias("with_tabs")).drop("line").withColumnRenamed("with_tabs", "line")


def split_csv(text: Column, separator: str, quote: str, is_plain: Column | bool = False) -> Column:
    """Returns the cells with their quotes and spaces. If a quote is broken, the last one ends with the separator."""
    plain = F.split(text, re.escape(separator))
    if not quote:
        return plain
    cell = ' *+(?:"[^"]*+(?:""[^"]*+)*+" *+|(?!")[^,]*+)'
    pattern = f"(?s)\\G({cell}(?=,)|.+),?".translate({ord('"'): quote, ord(","): re.escape(separator)})
    quoted = F.regexp_extract_all(F.concat(text, F.lit(separator)), F.lit(pattern))
    return F.when(~F.lit(is_plain) & text.contains(quote), quoted).otherwise(plain)


def csv_cell(cells: str, position: int, quote: str = '"', keeps_spaces: bool = False) -> Column:
    return cell_content(F.get(cells, position), quote, keeps_spaces)


def cell_content(written: Column, quote: str, keeps_spaces: bool = False) -> Column:
    """Returns the content of a cell, or null if it is empty."""
    cell = F.trim(written)
    plain = F.when(written != "", written) if keeps_spaces else F.when(cell != "", cell)
    if not quote:
        return plain
    content = F.replace(F.substr(cell, F.lit(2), F.length(cell) - 2), F.lit(quote * 2), F.lit(quote))
    return F.when(~cell.startswith(quote), plain).when(cell != quote * 2, F.replace(content, F.lit("\v"), F.lit("\n")))


def is_whole_row(text: Column, cells: Column, width: int, separator: str) -> Column:
    """Is true, or stops the job. A width of 0 allows any number of cells."""
    broken = fail("csv", "a cell starts with a quote but does not end with one, in the row ", text)
    wrong = fail("width", "the row ", text, f" does not have {width} cells")
    check = F.when(F.try_element_at(cells, F.lit(-1)).endswith(separator), broken)
    return (check.when(F.size(cells) != width, wrong) if width else check).otherwise(True)


def csv_records(frame: DataFrame, names: list[str], separator: str = ",", quote: str = '"', header: bool = True,
                ragged: bool = False, comment: str = "") -> DataFrame:
    """Adds the column `cells`, and drops blank rows, repeated headers and comments."""
    def row_of(cells: list[str]) -> str:
        mark = quote and quote + "?"
        return "\\A" + re.escape(separator).join(f" *{mark}{cell}{mark} *" for cell in cells) + "\\z"

    line, cells, first = F.col("line"), F.col("cells"), csv_cell("cells", 0, quote)
    width, spelled = len(names), [re.escape(name.replace(quote, quote * 2)) for name in names]
    no_data = [BLANK_LINE]
    if width > 1:
        no_data += [f"\\A(?: |{re.escape(separator)}|{quote * 2 or ' '})*+\\z", *[row_of(spelled)] * header]
    is_marked = line.rlike(MARKED_ROW % re.escape(separator)) if quote == '"' else F.lit(False)
    is_data = F.when(is_marked, True).when(line.rlike("|".join(no_data)), False)
    if header and width > 2 and max(map(len, names)) > 1:
        is_data = is_data.when(line.rlike(row_of([f"(?:{'|'.join(spelled)})"] * width)), fail(
            "table", "the input has a new header, whose columns differ from those before it: ", line))
    if comment:
        is_data = is_data.when(line.startswith(comment), F.when(F.size(cells) != width, False).otherwise(fail(
            "width", line, f" starts like the comments, but has the cells of a row; add comment={comment} or comment=none")))
    is_whole = is_whole_row(line, cells, 0 if ragged else width, separator)
    is_ordinary = (first > " ") & ~first.isin(names) & (~line.startswith(comment) if comment else F.lit(True))
    if not any(text[:1].isdigit() for text in [*names, comment, separator]):
        is_ordinary = (line >= "0") & (line < ":") | is_ordinary  # A digit at the start is the cheapest sign of data.
    is_plain = is_plain_line(frame, quote) if quote else False
    frame = evaluated(frame, split_csv(line, separator, quote, is_plain).alias("cells")).drop("_plain")
    return frame.where(F.when(is_ordinary, is_whole).otherwise(is_data.otherwise(is_whole)))


def without_long_rows(frame: DataFrame, width: int) -> DataFrame:
    """Stops the job at a row that has extra cells."""
    wrong = fail("width", "the row ", F.col("line"), f" has more than {width} cells")
    return frame.where(F.when(F.size("cells") > width, wrong).otherwise(True))


def reordered(frame: DataFrame, orders: dict[int, list[int]], separator: str = ",", quote: str = '"') -> DataFrame:
    """Moves the cells of some files, by their numbers, into the order of the first file."""
    cells, line = F.col("cells"), F.col("line")
    for file, order in orders.items():
        moved = F.array(*(F.coalesce(F.get(cells, position), F.lit("")) for position in order))
        rest = F.slice(cells, len(order) + 1, F.size(cells))
        is_whole = (F.size(cells) >= len(order)) & ~F.try_element_at(cells, F.lit(-1)).endswith(separator)
        line = F.when((F.col("file") == file) & is_whole, F.array_join(F.concat(moved, rest), separator)).otherwise(line)
    return evaluated(frame, split_csv(F.col("line"), separator, quote).alias("cells")).select(line.alias("line"))


def with_cells(frame: DataFrame, text: str | Column, cells: str, width: int = 0, separator: str = ",",
               quote: str = '"') -> DataFrame:
    """Adds a column with the cells of a text. It need not be UTF-8, so they have one character for each byte."""
    row = F.regexp_replace(byte_view(text_of(text)), "^\xef\xbb\xbf|\r+\\z", "")
    frame = evaluated(frame, split_csv(row, separator, quote).alias(cells))
    is_whole = is_whole_row(text_of(text), F.col(cells), width, separator)
    return frame.where(F.when(has_text(text), is_whole).otherwise(True))


def tsv_field(line: str | Column, number: int) -> Column:
    fields = F.concat(without_cr(text_of(line)), F.lit("\t" * number))
    return F.substring_index(F.substring_index(fields, "\t", number), "\t", -1)


def csv_field(line: str | Column, number: int) -> Column:
    """Returns a field of a plain line, in which text may follow a closing quote."""
    fields = plain_csv(text_of(line))
    pattern = f'^(?:{PLAIN_CSV_FIELD},){{{number - 1}}}(?:"((?:[^"]++|"")*+)")?([^,]*)'
    content = F.concat(F.replace(F.regexp_extract(fields, pattern, 1), F.lit('""'), F.lit('"')),
                       F.regexp_extract(fields, pattern, 2))
    return F.when(is_closed_csv(text_of(line), f"csv:{number}"), from_byte_view(content))


def in_quotes(text: Column, quote: str) -> Column:
    return F.concat(F.lit(quote), F.replace(text, F.lit(quote), F.lit(quote * 2)), F.lit(quote))


def quoted_cell(value: str | Column, separator: str = ",", quote: str = '"') -> Column:
    text = text_of(value)
    needs_quotes = text.contains(separator) | text.startswith(quote) | text.startswith(" ") | text.endswith(" ")
    return F.when(needs_quotes, in_quotes(text, quote)).otherwise(text)


def file_cell(value: str | Column, separator: str = ",", guard: bool = True) -> Column:
    """Spells a cell of a CSV file. With `guard`, an apostrophe keeps a spreadsheet from evaluating it."""
    text = text_of(value)
    special = f'["\\r\\n\\x0b{re.escape(separator)}]|\\A | \\z'
    cell = F.when(text.rlike(special), in_quotes(text, '"')).otherwise(text)
    if not guard:
        return cell
    guarded = F.concat(F.lit("'"), text)
    return F.when(text.rlike(FORMULA), F.when(guarded.rlike(special), in_quotes(guarded, '"')).otherwise(guarded)).otherwise(cell)


def joined_cells(separator: str, *cells: str | Column) -> Column:
    line = F.concat_ws(separator, *(F.coalesce(text_of(cell), F.lit("")) for cell in cells))
    return F.replace(line, F.lit("\n"), F.lit("\v"))


def message_key(*parts: str | Column) -> Column:
    """Joins the columns of a Kafka key by tabs. Null is a pair of quotes, and a text that would be ambiguous is quoted."""
    def written(text: Column) -> Column:
        quoted = F.concat(F.lit('"'), F.replace(text, F.lit('"'), F.lit('""')), F.lit('"'))
        return F.when(text.isNull(), '""').when(text.startswith('"') | text.contains("\t"), quoted).otherwise(text)

    return F.concat_ws("\t", *(written(text_of(part)) for part in parts))


def marked_row(names: list[str], separator: str, *cells: str | Column) -> Column:
    """Joins the cells, and quotes the first one if a reader would take the row for a blank one, a comment or the header."""
    line, first = joined_cells(separator, *cells), F.coalesce(text_of(cells[0]), F.lit(""))
    between, name = re.escape(separator), "(?:" + "|".join(map(re.escape, names)) + ")"
    suspect = f"\\A(?:[#\\ufeff]|{name}?\\z)"
    quoted = f"\\A([#\\ufeff][^{between}]*|(?={between}+\\z)|{name}(?=(?:{between}{name})+\\z))"
    if len(names) == 1:
        suspect = quoted = r'(?s)\A(?!")([#\ufeff].*|\x1a*|.*[,;|\t].*)\z'
    # A replacement by a pattern would change the bytes that are not UTF-8.
    marked = joined_cells(separator, F.concat(F.lit('"'), first, F.lit('"')), *cells[1:])
    return F.when(first.rlike(suspect) & line.rlike(quoted), marked).otherwise(line)


def with_extra_cells(row: Column, line: str | Column, width: int, between: str, guard: bool, separator: str = ",",
                     quote: str = '"') -> Column:
    """Appends to a row of a file the cells of `line` that follow the first `width`, with the separator `between`."""
    cells = split_csv(text_of(line), separator, quote)
    extra = F.transform(F.slice(cells, width + 1, F.size(cells)),
                        lambda cell: F.coalesce(file_cell(cell_content(cell, quote), between, guard), F.lit("")))
    return F.replace(F.concat_ws(between, row, extra), F.lit("\n"), F.lit("\v"))


def text_after_last_tab(line: str | Column) -> Column:
    text = text_of(line)
    return F.when(text.contains("\t"), F.substring_index(text, "\t", -1)).otherwise(
        fail("number", text, " has no tab before a number"))
