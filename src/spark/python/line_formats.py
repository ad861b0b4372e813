"""The formats combined, syslog, logfmt and regex of `parse` (spark/functions/line_formats.cc).

Spark has no function that returns all groups of a match. So one replacement rewrites a line as a text in which each
part follows PART_MARK, and each column is then cut out of that text.
"""
from __future__ import annotations

from pyspark.sql import Column  # type: ignore
from pyspark.sql import functions as F  # type: ignore

from lines import byte_view, from_byte_view
from text import by_characters, without_cr
from values import Operand, fail, json_cell, json_string, once, text_of

PART_MARK = "\x00\x1f"
IN_QUOTES = r'(?:[^"\\]++|\\.)*+'
ACCESS_LOG = (
    r'(?s)\A([^ ]++) ([^ ]*+) (?>((?<= - ).+?|[^ ]++) \[)(?=[^\]]*\d)([^\]\[]*+)\] "'  # Client, ident, user and time.
    r'(?:([A-Z](?:[^ "\\]++|\\.)*+) ( ?+(?:[^ ?"\\]++|\\.| (?!HTTP/.(?:..)?"))*+)'  # Method and path.
    r'(?:\?((?:[^ "\\]++|\\.| (?!HTTP/.(?:..)?"))*+))?(?: (HTTP/.(?:..)?))?'  # Query and protocol.
    r'|(' + IN_QUOTES + r'))" (\d{1,16}+|-) (\d{1,16}+|-)(?![^ \x0b])'  # Any other request, status and bytes.
    r'(?:(?! ")| "(' + IN_QUOTES + r')"(?:(?! ")| "(' + IN_QUOTES + r')"))[ \x0b]*+(.*)')  # Referer, agent, the rest.
SPACED_PROGRAM = r"(?:{word} {word}|{name}(?: {word}){{1,4}} {name})(?=\[\d++\]:)".format(
    word=r"[^ :\[\]]++", name=r"(?=[^ :\[\]]*[A-Z0-9])[^ :\[\]]++")
SYSLOG = (
    r"(?s)\A(?:<(\d{1,3})>)?(?:"  # Priority.
    r"(?<=>)1 (?:-|(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[^ ]*+))? " + r"(?:-|([^ ]*+)) " * 3 +  # Time, host, program and pid.
    r'[^ ]*+ (?:-|((?:\[(?:[^\]"\\]++|\\.|"' + IN_QUOTES + r'")*+\])++))'  # Data.
    r"(?:\z| (?:\uFEFF|\xEF\xBB\xBF)?+(.*))"  # Message.
    r"|((?:[A-Za-z]{3} [ \d]?\d |\d{4}-\d\d-\d\dT)\d\d:\d\d:\d\d[^ ]*+) ?+"  # The time of the older layouts.
    r"(?:([^ ]*+)(?<!:) ?+)?"  # Host.
    r"(?:(?:([^ ]*|" + SPACED_PROGRAM + r")\[([^ \[]*)\]:?|([^ ]*):|([^ ]*\]))(?: |\z))?"  # Program and pid, or program.
    r"(.*))")  # Message.
LOGFMT_PAIR = r'[\x00- ]*+([^\x00- ][^\x00- =]*+)(="' + IN_QUOTES + r'"|=(?!")[^\x00- ]*+|(?!=))[\x00- ]*+'


def record_text(text: Column) -> Column:
    """Removes a byte-order mark and a final CR. A text that contains PART_MARK becomes null."""
    start = F.when(text.startswith("\ufeff"), 4).otherwise(1)
    rest = F.substring(text.cast("binary"), start, 2**31 - 1).cast("string")
    return F.when(~text.contains(PART_MARK), without_cr(rest))


def unless_blank(text: Column, problem: str) -> Column:
    return F.when(~text.rlike(r"\A\uFEFF?[ \t\r\x1a]*\z"), fail("no match", problem, ": ", text))


def matched_parts(value: Operand, pattern: str, parts: list[str], problem: str) -> Column:
    """The pattern matches the whole text. Each of the parts refers to its groups."""
    def rewrite(text: Column) -> Column:
        return F.nullif(F.regexp_replace(text, pattern, "".join(PART_MARK + part for part in parts)), text)

    text = text_of(value)
    record, is_utf8 = record_text(text), F.is_valid_utf8(text)
    return F.coalesce(rewrite(F.when(is_utf8, record)), from_byte_view(rewrite(byte_view(F.when(~is_utf8, record)))),
                      unless_blank(text, problem))


def matched_part(parts: Operand, number: int) -> Column:
    """Parts count from 1."""
    return F.substring_index(F.substring_index(text_of(parts), PART_MARK, number + 1), PART_MARK, -1)


def matched_cell(parts: Operand, number: int) -> Column:
    return F.nullif(matched_part(parts, number), F.lit(""))


def with_line_feeds(value: Operand) -> Column:
    """In a record of several lines, vertical tabs stand for the line breaks."""
    return F.replace(text_of(value), F.lit("\v"), F.lit("\n"))


def parse_regex(value: Operand, pattern: str, groups: list[int], subject: str = "a line") -> Column:
    parts = ["$" + str(group) for group in groups]
    return matched_parts(with_line_feeds(value), r"\A(?s:.*?)(?:" + pattern + ")(?s:.*)", parts,
                         subject + " is not matched by the pattern of parse regex")


def parse_combined(value: Operand, subject: str = "a line") -> Column:
    parts = ["$1", "$2", "$3", "$4", "$5", "$6$9", "$7", "$8", "$10", "$11", "$12", "$13", "$14"]
    return matched_parts(value, ACCESS_LOG, parts, subject + " is not in the combined or common log format")


def combined_part(parts: Operand, number: int) -> Column:
    return F.nullif(matched_cell(parts, number), F.lit("-"))


def combined_text(parts: Operand, number: int) -> Column:
    """Removes the backslash before a quote or a backslash. Other escapes stay readable."""
    return F.replace(F.replace(combined_part(parts, number), F.lit('\\"'), F.lit('"')), F.lit("\\\\"), F.lit("\\"))


def combined_time(parts: Operand, number: int) -> Column:
    text = matched_part(parts, number)
    return F.coalesce(F.try_to_timestamp(text, F.lit("dd/MMM/yyyy:HH:mm:ss XX")), text.try_cast("timestamp"),
                      F.when(text.isNotNull(), fail("no match", text, " is not the time of an access log")))


def parse_syslog(value: Operand, subject: str = "a line") -> Column:
    parts = ["$2$8", "$3$9", "$4$10$12$13", "$5$11", "$7$14", "$1", "$6"]
    return matched_parts(value, SYSLOG, parts, subject + " is not in a syslog format")


def parse_logfmt(value: Operand, subject: str = "a line") -> Column:
    """Each part is a key, then "=:", and then the pair's own equals sign and value, unless the key stands alone."""
    text = text_of(value)
    record = record_text(text)
    pairs = by_characters(lambda text: F.regexp_replace(text, "(?s)" + LOGFMT_PAIR, PART_MARK + "$1=:$2"), record)
    is_valid = record.rlike(r"(?s)\A(?=.*?[^\x00- ]=)(?:" + LOGFMT_PAIR + r")++\z")
    return F.when(is_valid, pairs).otherwise(unless_blank(text, subject + " is not valid logfmt"))


def logfmt_text(spelling: Column) -> Column:
    """`spelling` is what follows the key in a part. An escape that JSON does not have keeps its backslash."""
    text = F.substring(spelling.cast("binary"), 3, 2**31 - 1).cast("string")
    inner = F.substring(spelling.cast("binary"), 4, F.octet_length(spelling) - 4).cast("string")
    strict = F.regexp_replace(text, r'(\\["\\/bfnrt]|\\u\p{XDigit}{4})|(\\)', "$1$2$2")
    unescaped = F.get_json_object(F.concat(F.lit("["), strict, F.lit("]")), "$[0]")
    return (F.when(spelling == ":", "true").when(~spelling.startswith(':="'), F.nullif(text, F.lit("")))
            .otherwise(with_line_feeds(F.when(spelling.contains("\\"), unescaped).otherwise(inner))))


def logfmt_value(pairs: Operand, key: str) -> Column:
    """The last pair with the key counts."""
    rest = F.substring_index(text_of(pairs), PART_MARK + key + "=", -1)
    return once(logfmt_text, F.substring_index(rest, PART_MARK, 1))


def logfmt_object(pairs: Operand) -> Column:
    """Returns the record as the text of a JSON object."""
    def member(part: Column) -> Column:
        key, spelling = (F.regexp_extract(part, "(?s)(.[^=]*)=(.*)", group) for group in (1, 2))
        json = F.when(spelling == ":", "true").otherwise(once(json_cell, logfmt_text(spelling)))
        return F.concat(json_string(key), F.lit(":"), json)

    repeated = f"(?s)({PART_MARK}.[^=]*+=)(?:(?!{PART_MARK}).)*+(?=.*\\1)"
    parts = F.array_remove(F.split(F.regexp_replace(text_of(pairs), repeated, ""), PART_MARK), "")
    return F.concat(F.lit("{"), F.array_join(F.transform(parts, member), ","), F.lit("}"))
