-- Each line is a query on the table of dialect_queries.py, which must have PostgreSQL's answer or its SQLSTATE.
SELECT * FROM t ORDER BY id
SELECT sum(big) / sum(n) * 100, (sum(big) / sum(big + 25) * 100)::int FROM t WHERE id = 1
SELECT round(price / 50, 2), round(price / 2, 2), floor(3) / 2 * 10, extract(minute FROM wall) / 60 FROM t ORDER BY id
SELECT ID, T.Name, n Total, (SELECT max(id) FROM t), EXISTS (SELECT 1), 1::int8, true, CASE WHEN ok THEN 1 ELSE n END FROM t ORDER BY id
SELECT t.id, name, t. price, count(*) FROM t JOIN (VALUES (1), (1), (2)) v(k) ON k = id GROUP BY t.id ORDER BY id
SELECT a.id, b.id FROM t a LEFT JOIN t b ON b.id = (SELECT max(id) FROM t c WHERE c.n = a.n) ORDER BY 1
SELECT a.id, b.id FROM t a LEFT JOIN t b ON b.n = a.n AND EXISTS (SELECT 1 FROM t c WHERE c.id = b.id + 3) ORDER BY 1, 2
SELECT a.id, b.id FROM t a LEFT JOIN t b ON b.id IN (SELECT c.id + 1 FROM t c WHERE c.n = a.n) ORDER BY 1, 2
SELECT d, d * 2 FROM generate_series(1, 3) AS d
SELECT d::date FROM generate_series(timestamptz '2026-03-28', '2026-03-30', interval '1 day') AS d
SELECT generate_series(1, 2)
SELECT regexp_matches('a 12 b 3', '([a-z]) (\d+)', 'g')
SELECT id FROM t WHERE name ~~ 'user%' OR name ~* '^ü' ORDER BY id
SELECT E'a\tb', $x$it's$x$, 'abcdef'::varchar(3)::text, 'a'::char(3), 'on'::bool, 'infinity'::date, 'NaN'::numeric, 'epoch'::timestamp
SELECT json_agg(b)::jsonb FROM t a LEFT JOIN (SELECT id, at, span, numbers FROM t) b ON b.id = a.id + 3 WHERE a.id IN (1, 3)
SELECT to_jsonb(r), row_to_json(r)::jsonb FROM (SELECT id, name, wall, doc FROM t) r ORDER BY id
SELECT e, jsonb_typeof(e) FROM t, jsonb_array_elements(doc) AS e WHERE id = 2
SELECT value FROM t, jsonb_array_elements_text(doc -> 'tags') WHERE id = 1
SELECT jsonb_object_keys(doc), jsonb_array_length(doc -> 'tags'), jsonb_extract_path_text(doc, 'o', 's') FROM t WHERE id = 1
SELECT doc -> 'k'::text, raw -> 'k' ->> 'a', jsonb_build_object(), 'null'::jsonb FROM t ORDER BY id
SELECT ARRAY['a b', NULL, '']::text, '{2026-03-29 03:00}'::timestamptz[], '{t,f}'::bool[]
SELECT day FROM t WHERE day < 'today' AND at < 'now' AND at + '1 day' > at ORDER BY 1
SELECT count(*) OVER (ORDER BY id RANGE 2::bigint PRECEDING) FROM t ORDER BY id
SELECT id FROM t ORDER BY code, at DESC, id
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY price), sum(f4) FROM t
SELECT 1 / 0
SELECT price / (n - n) FROM t
SELECT f8 / n FROM t
SELECT name::int FROM t
SELECT 'x'::int
SELECT 'x'::date
SELECT '{'::jsonb
SELECT big::int FROM t
SELECT nothing(1)
SELECT nothing FROM t
SELECT name FROM t GROUP BY n
SELECT id FROM t a, t b
SELECT id FROM t WHERE count(*) > 1
SELECT (SELECT id FROM t)
SELECT 1::nothing
SELECT 1 FROM
SELECT code = ANY('{ab}'), code <> ALL(ARRAY['ab', 'x']), 'abc'::char FROM t ORDER BY id
WITH RECURSIVE r(k, name) AS (SELECT 0, '' UNION ALL SELECT k + 1, t.name FROM r LEFT JOIN t ON id = k AND ok WHERE k < 7) SELECT * FROM r ORDER BY k
SELECT cardinality(array_agg(d)), length(string_agg(d::text, ',')) FROM generate_series(1, 30000) AS d
SELECT jsonb_path_query_first(doc, '$.k'), jsonb_path_query_first(doc, '$.tags[1]'), jsonb_path_query_first(doc, '$.o.x') FROM t ORDER BY id
SELECT jsonb_path_query_first(doc, '$[0]'), jsonb_path_query_first(doc, '$[2]'), jsonb_path_query_first(doc, 'lax $."o".s') #>> '{}' FROM t ORDER BY id
SELECT jsonb_path_exists(doc, '$.o.x'), jsonb_path_exists(doc, '$.tags[0]'), jsonb_path_exists(doc, '$'), jsonb_path_exists(doc, NULL) FROM t ORDER BY id
SELECT id FROM t WHERE jsonb_path_query_first(doc, '$.k')::int > 1 AND jsonb_path_query_first(doc, '$.k')::float < 3
SELECT id, jsonb_path_query(doc, '$.o.s') AS s FROM t ORDER BY id
SELECT jsonb_path_query(doc, '$[*]') FROM t WHERE id = 2
SELECT jsonb_path_query('[{"a": [{"b": 1}, {"b": null}, [{"b": 2}]]}, {"a": {"b": "x"}}, 3]', '$.a.b')
SELECT id, tag FROM t, jsonb_path_query(doc, '$.tags[*]') AS tag ORDER BY id, tag
SELECT jsonb_extract_path(doc, VARIADIC ARRAY['o', 's']), json_extract_path_text(raw, VARIADIC ARRAY['k', 'a']) FROM t ORDER BY id
SELECT jsonb_extract_path_text(jsonb_extract_path(doc, 'o', 's'), VARIADIC ARRAY[]::text[]), jsonb_extract_path(doc, VARIADIC words) FROM t ORDER BY id
SELECT id, rank() OVER (ORDER BY doc -> 'k' DESC) FROM t ORDER BY doc, id
SELECT array_agg(id ORDER BY doc DESC) FROM t
SELECT DISTINCT v::jsonb AS j FROM (VALUES ('10'), ('9'), ('"a"'), ('true'), ('[1]'), ('{}'), ('9')) x(v) ORDER BY j
SELECT i IN (SELECT interval '1 day'), i NOT IN (SELECT interval '24 hours') FROM (VALUES (interval '1 day')) v(i)
SELECT count(*) FROM (VALUES (interval '1 day'), (interval '1 month')) a(i) JOIN (VALUES (interval '24 hours'), (interval '30 days')) b(i) USING (i)
SELECT x IN (SELECT 'a'::char(4)), r IN (SELECT 2.1) FROM (VALUES ('a'::text, 2.1::real)) v(x, r)
SELECT n = ANY('{1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,NULL}'), n <> ALL('{1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17}'::int[]) FROM (VALUES (1), (99), (NULL)) v(n) ORDER BY n
SELECT x = ANY('{a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,"it''s",01}'), x = ANY('{ab,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,A}'::varchar[]) FROM (VALUES ('a'), ('it''s'), ('1'), ('A')) v(x) ORDER BY x
SELECT to_jsonb(f4), jsonb_build_array(f8, ARRAY[f8]), doc -> 'tags' > '1', ('{1,NULL}'::int[])[1], (ARRAY[1])[1] FROM t ORDER BY id
SELECT sum(f8) / count(*), sum(f4) / count(f4) FROM t WHERE id > 5
