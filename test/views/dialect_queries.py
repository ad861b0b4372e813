"""Seeded queries in PostgreSQL's dialect, and the table that they read, for test/views/dialect."""
import random
import re
import uuid
from dataclasses import dataclass, field
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal

TABLE = r"""
CREATE TABLE t (id int PRIMARY KEY, small smallint, n int, big bigint, price numeric(10,2), exact numeric, f4 real, f8 float8,
  name text, code char(5), ok bool, day date, clock time, wall timestamp, at timestamptz, span interval, bytes bytea, u uuid,
  numbers int[], words text[], doc jsonb, raw json);
INSERT INTO t VALUES
  (1, 3, 7, 75, 3.75, 0.000012300, 0.1, 2.5, 'user_1', 'ab', true, '2026-03-29', '23:59:59.25', '2026-03-29 02:30:00',
   '2026-03-28 23:30:05.5Z', '1 day 02:00:00', '\x616263', '6ba7b810-9dad-11d1-80b4-00c04fd430c8', '{1,2,3}', '{a,"b c"}',
   '{"k": 1, "tags": ["a", "b"], "o": {"x": null, "s": "text"}}', '{"k": "v"}'),
  (2, -20, -7, 9000000000, 1.00, 100000000, 1.5, -0.5, '50% off', 'abcde', false, '2025-12-31', '00:00', '2025-10-26 02:15:00',
   '2026-10-25 00:30:00Z', '1 year 2 mons -3 days', '\x00ff', '00000000-0000-0000-0000-000000000000', '{}', '{}',
   '[1, "a", null]', '[2]'),
  (3, 300, 0, -4, 1.01, -2.5, -3, 1e10, 'Ünï a.b 12', 'x', true, '2024-02-29', '10:30:05', '1999-12-31 23:59:59.999999',
   '2026-07-01 10:00:00.123456+02', '-00:00:01.5', '', NULL, '{2,NULL}', '{a,NULL}', '"a"', NULL),
  (4, 3, 7, 1, -0.05, 1.50, 100, 0.1, '', 'ab', NULL, '2026-03-29', NULL, '2026-03-29 00:00', '2026-03-29 01:00Z', '36 hours',
   'a', NULL, '{3}', '{"12",b}', '{"k": 2.50, "tags": []}', '{"k": {"a":1}}');
INSERT INTO t (id) VALUES (5);
ALTER TABLE t REPLICA IDENTITY FULL"""
ZONES = ["UTC", "Europe/Oslo", "America/New_York", "Asia/Kolkata"]
COLUMNS = {"int": "id small n", "big": "big", "num": "price exact", "float": "f8 f4", "text": "name code", "bool": "ok",
           "date": "day", "time": "clock", "wall": "wall", "at": "at", "span": "span", "bytes": "bytes", "uuid": "u",
           "ints": "numbers", "texts": "words", "jsonb": "doc"}
EAST = timezone(timedelta(hours=2))
# Each constant is a literal, and the value that a driver gets for it as a parameter.
CONSTANTS: dict[str, list[tuple[str, object]]] = {
    "int": [("2", 2), ("7", 7), ("50", 50), ("(-3)", -3)], "big": [("9000000000", 9000000000)],
    "num": [("0.1", Decimal("0.1")), ("3.750", Decimal("3.750")), ("60.0", Decimal("60.0"))],
    "float": [("2.5::float8", 2.5), ("0.1::float8", 0.1)], "text": [("'ab'::text", "ab"), ("'user_1'::text", "user_1")],
    "bool": [("true", True)], "date": [("date '2026-03-29'", date(2026, 3, 29))], "time": [("time '10:30:05'", time(10, 30, 5))],
    "wall": [("timestamp '2026-03-29 02:30:00-04'", datetime(2026, 3, 29, 2, 30))],
    "at": [("timestamptz '2026-03-29 03:00+02'", datetime(2026, 3, 29, 3, tzinfo=EAST)), ("timestamptz '2026-03-29'", None)],
    "span": [("interval '1 day'", timedelta(days=1)), ("interval '90 minutes'", timedelta(minutes=90)),
             ("interval '1 mon'", None)],
    "bytes": [(r"'\x616263'::bytea", b"abc")], "uuid": [("'6BA7B810-9dad-11d1-80b4-00c04fd430c8'::uuid", uuid.UUID(int=0))],
    "ints": [("ARRAY[2, 3]", None), ("'{1,NULL}'::int[]", None)], "texts": [("ARRAY['a', 'k']", None), ("'{a}'::text[]", None)],
    "jsonb": [("""'{"k": 1}'::jsonb""", None), ("""'"a"'::jsonb""", None), ("""'["a"]'::jsonb""", None)]}
SCALARS = "int big num float text bool date time wall at span bytes uuid".split()
# The forms of each type, with broken bars between them. A word in angle brackets is an operand of that type.
FORMS = {
    "int": """<int> + <int> ¦ <int> - <int> ¦ <int> * <int> ¦ <int> / <int> ¦ <int> % <int> ¦ abs(<int>) ¦ -<int> ¦ length(<text>)
        ¦ strpos(<text>, 'a') ¦ <date> - <date> ¦ <num>::int ¦ <bool>::int ¦ cardinality(<ints>) ¦ array_length(<texts>, 1)
        ¦ (<ints>)[1] ¦ position('b' in <text>) ¦ octet_length(<bytes>) ¦ (<jsonb> ->> 'k')::numeric::int""",
    "big": "<big> + <int> ¦ <big> / <int> ¦ <int>::bigint ¦ <float>::bigint ¦ <big> % <int>",
    "num": """<num> + <int> ¦ <num> - <num> ¦ <num> * <int> ¦ <num> / <int> ¦ <big> / <num> ¦ <num> / <num> ¦ <num> % <num>
        ¦ round(<num>, 2) ¦ round(<num>) ¦ round(<int>, 1) ¦ round(<num>, -1) ¦ trunc(<num>, 1) ¦ floor(<num>) ¦ ceil(<num>)
        ¦ abs(<num>) ¦ sign(<num>) ¦ <float>::numeric ¦ <num>::numeric(20,3) ¦ <int>::numeric ¦ div(<num>, <int>)
        ¦ extract(epoch from <at>) ¦ extract(epoch from <span>) ¦ extract(epoch from <date>) ¦ extract(second from <wall>)
        ¦ extract(hour from <at>) ¦ extract(milliseconds from <at>) ¦ extract(dow from <date>) ¦ extract(week from <at>)
        ¦ extract(day from <span>) ¦ extract(minute from <time>) ¦ extract(timezone from <at>) ¦ extract(decade from <wall>)
        ¦ extract(quarter from <date>)""",
    "float": """<float> + <float> ¦ <float> * <int> ¦ <float> / <num> ¦ <int> / <float> ¦ floor(<int>) ¦ round(<float>)
        ¦ ceil(<float>) ¦ <num>::float8 ¦ <int>::real ¦ sqrt(abs(<int>)) ¦ date_part('second', <at>) ¦ date_part('epoch', <wall>)
        ¦ date_part('month', <date>) ¦ abs(<float>)""",
    "text": """<any>::text ¦ <ints>::text ¦ <texts>::text ¦ <jsonb>::text ¦ <text> || <any> ¦ concat(<any>, '-', <any>)
        ¦ concat_ws(',', <any>, <text>) ¦ <text>::varchar(3) ¦ lower(<text>) ¦ substr(<text>, <int>, 3) ¦ left(<text>, <int>)
        ¦ substring(<text> from '[a-z]+') ¦ substring(<text> from 2 for 2) ¦ trim(<text>) ¦ replace(<text>, 'a', 'b')
        ¦ format('%s=%L', <any>, <text>) ¦ to_char(<at>, 'YYYY-MM-DD HH24:MI') ¦ encode(<bytes>, 'hex')
        ¦ encode(<bytes>, 'base64') ¦ <jsonb> ->> 'k' ¦ <jsonb> ->> 1 ¦ <jsonb> #>> '{o,s}' ¦ raw ->> 'z'
        ¦ jsonb_typeof(<jsonb>) ¦ array_to_string(<texts>, '+') ¦ split_part(<text>, '_', 2) ¦ md5(<text>)
        ¦ regexp_replace(<text>, '[a-e]', '*', 'g')""",
    "bool": r"""<same> = <same> ¦ <same> < <same> ¦ <same> <> <same> ¦ <same> IS DISTINCT FROM <same>
        ¦ <same> BETWEEN <same> AND <same> ¦ <same> IN (<same>, <same>) ¦ <any> IS NULL ¦ <bool> AND <bool>
        ¦ <bool> OR NOT <bool> ¦ <num> = <float> ¦ <int> > <num> ¦ <date> <= <at> ¦ <wall> > <at> ¦ <text> LIKE '%r\_1'
        ¦ <text> ILIKE '50\%%' ¦ <text> NOT LIKE '%\_%' ¦ <text> ~ '\d+' ¦ <text> SIMILAR TO '%(a.b|off)%' ¦ code = 'ab'
        ¦ <wall> >= '2026-03-29 02:30:00-04' ¦ <date> = '2026-03-29 -04' ¦ <date> >= '2026-03-29T05:00:00Z'
        ¦ <at> < '2026-03-29 02:30' ¦ <at> > '2026-03-29 -04' ¦ <bytes> = '\x616263' ¦ <span> > '1 day'
        ¦ (<int>, <text>) > (<int>, <text>) ¦ (<int>, <num>) <= (<int>, <num>) ¦ <int> = ANY(<ints>) ¦ <int> <> ALL(<ints>)
        ¦ <int> = ANY('{1,7}') ¦ <ints> @> <ints> ¦ <texts> && <texts> ¦ <texts> <@ '{a,b,12}' ¦ <ints> = '{1,2,3}'
        ¦ <jsonb> @> <jsonb> ¦ <jsonb> @> '{"tags": ["a"]}' ¦ <jsonb> ? 'a' ¦ <jsonb> ?| <texts> ¦ <jsonb> ?& '{k,tags}'
        ¦ <jsonb> = <jsonb> ¦ <jsonb> > '1' ¦ <jsonb> IS NULL""",
    "date": "<at>::date ¦ <wall>::date ¦ <date> + <int> ¦ <at>::text::date ¦ '2026-03-28T23:30:00-05:00'::date",
    "time": "<wall>::time ¦ <at>::time",
    "wall": """<wall> + <span> ¦ <date> - <span> ¦ <at>::timestamp ¦ <at> AT TIME ZONE 'Asia/Tokyo' ¦ <at> AT TIME ZONE '+02:00'
        ¦ date_trunc('hour', <wall>) ¦ date_bin('15 minutes', <wall>, '2001-01-01') ¦ <at>::text::timestamp ¦ <date> + <time>""",
    "at": """<at> + <span> ¦ <at> - <span> ¦ <wall>::timestamptz ¦ <date>::timestamptz ¦ <wall> AT TIME ZONE 'europe/oslo'
        ¦ date_trunc('day', <at>) ¦ date_trunc('week', <date>) ¦ date_trunc('month', <at>, 'Asia/Tokyo') ¦ <at>::text::timestamptz
        ¦ date_bin('1 day', <at>, timestamptz '2020-01-01') ¦ to_timestamp(<int>)
        ¦ to_timestamp('2026-03-28 00:00:01.500000', 'YYYY-MM-DD HH24:MI:SS.US')""",
    "span": "<at> - <at> ¦ <wall> - <wall> ¦ <span> + <span> ¦ <int> * <span> ¦ -<span> ¦ <span> / 2 ¦ <span>::text::interval",
    "bytes": "<bytes> || <bytes> ¦ decode('6162', 'hex')",
    "uuid": "<uuid>::text::uuid",
    "ints": """ARRAY[<int>::int, 1] ¦ <ints> || <int>::int ¦ <ints> || <ints> ¦ array_remove(<ints>, 2)
        ¦ ARRAY(SELECT n FROM t ORDER BY id)""",
    "texts": "string_to_array(<text>, ' ') ¦ regexp_match(<text>, '([a-z]+)_?(\\d)?') ¦ <texts> || <texts> ¦ <ints>::text[]",
    "jsonb": """<jsonb> -> 'tags' ¦ <jsonb> -> 'o' -> 'x' ¦ <jsonb> -> -1 ¦ <jsonb> #> '{tags,0}' ¦ <jsonb> || <jsonb>
        ¦ to_jsonb(<any>) ¦ jsonb_build_object('z', <any>, 'a', <jsonb>) ¦ jsonb_build_array(<any>, <ints>) ¦ raw::jsonb
        ¦ jsonb_strip_nulls(<jsonb>) ¦ (<jsonb> || '{}') - 'k' ¦ jsonb_set('{"k": [1]}', '{k,1}', <jsonb>)
        ¦ (<jsonb> || '{}') #- '{o,x}' ¦ <jsonb>::text::jsonb"""}
OF_EVERY_TYPE = """coalesce(<own>, <own>) ¦ CASE WHEN <bool> THEN <own> ELSE <own> END ¦ nullif(<own>, <own>)
    ¦ greatest(<own>, <own>)"""
AGGREGATES = """count(<any>) ¦ sum(<int>) ¦ sum(<big>) ¦ sum(<num>) ¦ avg(<int>) ¦ avg(<num>) ¦ sum(<big>) / sum(<big>) * 100
    ¦ sum(<int>) / count(*) ¦ round(avg(<num>), 2) ¦ min(<at>) ¦ max(<text>) ¦ max(<num>) ¦ min(<span>) ¦ bool_and(<bool>)
    ¦ array_agg(<any> ORDER BY id) ¦ string_agg(<text>, ',' ORDER BY id) ¦ jsonb_agg(<any> ORDER BY id) ¦ count(DISTINCT <any>)
    ¦ sum(<int>) FILTER (WHERE <bool>) ¦ string_agg(DISTINCT name, ',' ORDER BY name) FILTER (WHERE <bool>) ¦ avg(f8)
    ¦ jsonb_object_agg(id, <any>)"""
WINDOWS = """sum(<int>) OVER (ORDER BY id) ¦ <big> / sum(<big>) OVER () ¦ avg(<num>) OVER (PARTITION BY ok)
    ¦ lag(<any>) OVER (ORDER BY id) ¦ rank() OVER (ORDER BY <any> DESC) ¦ ntile(2) OVER (ORDER BY id)"""


def forms_in(text: str) -> list[str]:
    return [form.strip() for form in text.split("¦")]


@dataclass
class Query:
    """With `placeholder`, which is %t or %b, some constants become parameters in text or in binary form."""
    pick: random.Random
    placeholder: str = ""
    parameters: list[object] = field(default_factory=list)

    def filled(self, form: str, depth: int, own: str = "") -> str:
        same = self.pick.choice(SCALARS)

        def operand(found: re.Match[str]) -> str:
            kind = {"any": self.pick.choice(SCALARS), "same": same, "own": own}.get(found[1], found[1])
            return self.value(kind, depth)
        return re.sub(r"<([a-z]+)>", operand, form.replace("%", "%%") if self.placeholder else form)

    def value(self, kind: str, depth: int) -> str:
        if depth > 0 and self.pick.random() < 0.6:
            shared = kind in SCALARS and self.pick.random() < 0.1
            return f"({self.filled(self.pick.choice(forms_in(OF_EVERY_TYPE if shared else FORMS[kind])), depth - 1, kind)})"
        if self.pick.random() < 0.7:
            return self.pick.choice(COLUMNS[kind].split())
        literal, parameter = self.pick.choice(CONSTANTS[kind])
        if not self.placeholder or parameter is None:
            return literal
        self.parameters.append(parameter)
        # psycopg gives a text no type, and an integer the smallest that fits.
        return f"{self.placeholder}::{kind}" if kind in ("text", "int") else self.placeholder

    def text(self) -> str:
        shape, depth = self.pick.random(), self.pick.randint(0, 2)
        if shape < 0.15:
            return f"SELECT id FROM t WHERE {self.filled(self.pick.choice(forms_in(FORMS['bool'])), depth)} ORDER BY id"
        if shape < 0.3:
            grouping = self.pick.choice(["", " GROUP BY ok ORDER BY ok DESC", " WHERE id > 5"])
            return f"SELECT {self.filled(self.pick.choice(forms_in(AGGREGATES)), depth)} FROM t{grouping}"
        forms = WINDOWS if shape < 0.35 else self.pick.choice([FORMS[kind] for kind in FORMS for _ in forms_in(FORMS[kind])])
        return f"SELECT {self.filled(self.pick.choice(forms_in(forms)), depth)} FROM t ORDER BY id"
