-- Each line goes to a served job and to PostgreSQL, in one session each. Both must give the same rows, the same tag and
-- the same SQLSTATE. After each line of a group, the tables that the group has created must be equal too.
== keys
CREATE TABLE t (id int PRIMARY KEY, name varchar(5) NOT NULL DEFAULT 'none', n bigint DEFAULT 2 + 3)
INSERT INTO t VALUES (1, 'a', 10), (2, 'b', NULL), (-3, 'it''s', -9223372036854775807)
INSERT INTO t VALUES (1, 'again', 0)
INSERT INTO t VALUES (4, 'd', 0), (4, 'e', 0)
INSERT INTO t (id) VALUES (4)
INSERT INTO t VALUES (5)
INSERT INTO t (n, id) VALUES (DEFAULT, 6), (7, 7)
INSERT INTO public.t AS x ("id", "name") VALUES (8, 'äöüßé') RETURNING x.id + 1 AS next, name, n
INSERT INTO t (id, name) VALUES (9, 'toolong')
INSERT INTO t (id, name) VALUES (9, NULL)
INSERT INTO t (name) VALUES ('x')
INSERT INTO t DEFAULT VALUES
INSERT INTO t VALUES (9, 'a', 1, 2)
INSERT INTO t (id, name) VALUES (9)
INSERT INTO t (id, id) VALUES (9, 9)
INSERT INTO t (id, missing) VALUES (9, 9)
INSERT INTO missing VALUES (1)
INSERT INTO t VALUES (9), (10, 'a')
INSERT INTO t (id) VALUES ('1.5')
INSERT INTO t (id) VALUES ('NA')
INSERT INTO t (id) VALUES ('')
INSERT INTO t (id) VALUES (' 9 ')
INSERT INTO t (id) VALUES (10.5)
INSERT INTO t (id) VALUES (2147483648)
INSERT INTO t (id) VALUES (1 / 0)
INSERT INTO t (id, name) VALUES (10 + 2, upper('x')), ((SELECT max(id) + 10 FROM t), 12)
INSERT INTO t SELECT id + 100, name FROM t WHERE id < 3
INSERT INTO t (id) (SELECT g FROM generate_series(200, 203) AS g)
INSERT INTO t (id) WITH some_ids AS (SELECT 300 AS id) SELECT id FROM some_ids
INSERT INTO t (id) VALUES (301) UNION ALL VALUES (302)
INSERT INTO t (id) SELECT 1 WHERE false RETURNING id
INSERT INTO t VALUES (1, 'x', 0), (400, 'new', 1), (400, 'twice', 2) ON CONFLICT DO NOTHING RETURNING *
INSERT INTO t VALUES (1, 'x', 5), (401, 'new', 1) ON CONFLICT (id) DO UPDATE SET n = t.n + EXCLUDED.n, name = excluded."name"
INSERT INTO t VALUES (1, 'x', 5), (2, 'y', 1) ON CONFLICT ON CONSTRAINT t_pkey DO UPDATE SET n = DEFAULT WHERE t.n IS NOT DISTINCT FROM NULL RETURNING id, n
INSERT INTO t VALUES (1, 'x', 5), (1, 'y', 1) ON CONFLICT (id) DO UPDATE SET n = 0
INSERT INTO t VALUES (1, 'x', 5) ON CONFLICT (name) DO NOTHING
INSERT INTO t VALUES (1, 'x', 5) ON CONFLICT DO UPDATE SET n = 0
INSERT INTO t VALUES (999, 'x', 5) ON CONFLICT (id) DO UPDATE SET n = missing
INSERT INTO t VALUES (1, 'x', 5) ON CONFLICT (id) DO UPDATE SET id = 2
INSERT INTO t VALUES (4, 'x', 5) ON CONFLICT (id) DO UPDATE SET id = 404
INSERT INTO t SELECT a.id, b.name FROM t a JOIN t b ON b.id = a.id + 1 ON CONFLICT (id) DO UPDATE SET name = excluded.name
UPDATE t SET n = n + 1 WHERE id = 1
UPDATE t SET n = n WHERE id = 1
UPDATE t SET n = 0 WHERE id = 12345
UPDATE t x SET n = x.id * 2, name = DEFAULT WHERE n IS DISTINCT FROM 5 AND id > 0 RETURNING x.*
UPDATE t SET n = id, id = n WHERE id = 7
UPDATE t SET id = id + 1000 WHERE id >= 200
UPDATE t SET id = 2 WHERE id = 1
UPDATE t SET name = NULL
UPDATE t SET name = name || 'toolong' WHERE id = 1
UPDATE t SET missing = 1
UPDATE t SET n = ''
UPDATE t SET n = '1.7'
INSERT INTO t VALUES (9, upper('a'), 'NA')
UPDATE t SET n = 1 / (id - 1)
UPDATE t SET n = v.n FROM (VALUES (1, 77), (2, 88), (2, 88)) AS v(id, n) WHERE t.id = v.id
UPDATE t SET n = (SELECT count(*) FROM t AS other WHERE other.id < t.id) WHERE id IN (SELECT id FROM t WHERE id < 9)
DELETE FROM t WHERE id = 2 RETURNING name, n
DELETE FROM t WHERE id = 2
DELETE FROM t AS x USING t AS y WHERE x.id = y.id + 1 AND y.id > 1000
DELETE FROM t WHERE id > 1000; INSERT INTO t (id) VALUES (1001); SELECT count(*) FROM t
INSERT INTO t (id) VALUES (1002); INSERT INTO t (id) VALUES (1001)
TRUNCATE t RESTART IDENTITY CASCADE
== transactions
CREATE TABLE accounts (owner text, number int, balance numeric(10,2), CONSTRAINT accounts_pkey PRIMARY KEY (number, owner))
CREATE TABLE moves (note text, amount int)
CREATE INDEX ON accounts (balance)
INSERT INTO accounts VALUES ('ann', 1, 10), ('bob', 1, 20.005), ('ann', 2, '30')
INSERT INTO moves VALUES ('same', 1), ('same', 1), (NULL, NULL) ON CONFLICT DO NOTHING
BEGIN
UPDATE accounts SET balance = balance - 5 WHERE owner = 'ann' AND number = 1
UPDATE accounts SET balance = balance + 5 WHERE owner = 'bob'
UPDATE accounts SET balance = balance * 2 WHERE balance = 5
INSERT INTO moves SELECT owner, balance FROM accounts
SELECT owner, number FROM accounts ORDER BY balance LIMIT 1
SELECT max(balance), min(number), count(*) FROM accounts
SELECT count(*) FROM accounts WHERE balance = 10
SAVEPOINT first
DELETE FROM accounts WHERE number = 1
INSERT INTO accounts VALUES ('ann', 1, 1), ('eve', 0, 2)
INSERT INTO moves VALUES ('undone', 0)
SELECT owner FROM accounts WHERE number = 1 ORDER BY 1
INSERT INTO accounts VALUES ('new', 9, 1), ('eve', 0, 3)
SELECT 1
ROLLBACK TO first
INSERT INTO accounts VALUES ('eve', 0, 4) ON CONFLICT (owner, number) DO UPDATE SET balance = 0
INSERT INTO accounts VALUES ('eve', 0, 4) ON CONFLICT (owner, number) DO UPDATE SET balance = accounts.balance + 1
RELEASE first
COMMIT
BEGIN
DELETE FROM accounts
INSERT INTO moves VALUES ('rolled back', 0)
ROLLBACK
BEGIN
INSERT INTO accounts VALUES ('gone', 5, 5)
DELETE FROM accounts WHERE number = 5
COMMIT
BEGIN
INSERT INTO moves VALUES ('failed', 0)
INSERT INTO accounts VALUES ('eve', 0, 0)
COMMIT
BEGIN READ ONLY
INSERT INTO moves VALUES ('read only', 0)
ROLLBACK
BEGIN ISOLATION LEVEL REPEATABLE READ
UPDATE accounts SET balance = 1 WHERE owner = 'eve'
COMMIT
== types
CREATE TABLE v (id smallint PRIMARY KEY, b boolean, r real, d double precision, n numeric, p numeric(6,3), t text, j jsonb, raw json, y bytea, u uuid, day date, clock time, wall timestamp, ts timestamptz, span interval, ints int[], words text[])
INSERT INTO v (id, b, r, d, n, p) VALUES (1, true, 0.1, 0.1, 1.50, 1.2345), (2, 'off', '-0', 1e300, 1e30, -1), (3, 't', 'NaN', '-Infinity', 0, 0), (4, 'yes', 16777217, 5e-324, 0.000, '1e2')
INSERT INTO v (id, t) VALUES (5, ''), (6, 'NULL'), (7, E'tab\there\nline \\ "q"'), (8, '  padded '), (9, '007'), (10, '2026-01-01 10:00'), (11, '{"a": 1}'), (12, 'NA'), (13, '😀')
INSERT INTO v (id, j, raw) VALUES (14, '{"b": 1, "a": [1.50, null]}', '{"b":1,"a":2}'), (15, '"text"', '[]'), (16, '12', 'true'), (17, 'null', 'null')
INSERT INTO v (id, y, u) VALUES (18, '\x00ff', 'A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11'), (19, '', NULL), (20, 'plain', NULL)
INSERT INTO v (id, day, clock, wall, ts, span) VALUES (21, '2026-03-01', '23:59:59.5', '2026-03-01 10:00:00.123456', '2026-03-01 10:00+02', '1 year 2 days 03:00'), (22, 'infinity', '00:00', '-infinity', 'infinity', '-90 minutes'), (23, '0044-03-15', NULL, '2026-03-01 10:00+05', '2026-03-01', '36 hours')
INSERT INTO v (id, ints, words) VALUES (24, '{1,NULL,-3}', '{a,"b c",NULL,"NULL",""}'), (25, '{}', '{}')
INSERT INTO v (id, ints, words, j, ts) VALUES (26, ARRAY[1, 2], ARRAY['x'], jsonb_build_object('k', 1), TIMESTAMP '2026-07-01 12:00')
SET TIME ZONE 'Europe/Oslo'
INSERT INTO v (id, ts, wall) VALUES (27, '2026-07-01 12:00', '2026-07-01 12:00')
INSERT INTO v (id, ts, wall) VALUES (28, TIMESTAMP '2026-07-01 12:00', TIMESTAMPTZ '2026-07-01 12:00Z')
SET TIME ZONE 'UTC'
UPDATE v SET b = b, r = r, d = d, n = n, p = p, t = t, j = j, raw = raw, y = y, u = u, day = day, clock = clock, wall = wall, ts = ts, span = span, ints = ints, words = words
INSERT INTO v SELECT id + 100, b, r, d, n, p, t, j, raw, y, u, day, clock, wall, ts, span, ints, words FROM v
UPDATE v SET id = id + 200
UPDATE v SET n = 1.5, p = 1.2345, d = 0.10 WHERE id = 201
UPDATE v SET ts = '2026-03-01 08:00:00.000Z', span = '1 year 2 days 3 hours' WHERE id = 221
UPDATE v SET u = 'a0eebc999c0b4ef8bb6d6bb9bd380a11', j = '{"a": [1.50, null], "b": 1}' WHERE id IN (214, 218)
INSERT INTO v (id, b) VALUES (30, 'maybe')
INSERT INTO v (id, d) VALUES (30, '')
INSERT INTO v (id, d) VALUES (30, 'x')
INSERT INTO v (id, p) VALUES (30, 1000)
INSERT INTO v (id, j) VALUES (30, '{')
INSERT INTO v (id, u) VALUES (30, 'no')
INSERT INTO v (id, ints) VALUES (30, '{1,x}')
INSERT INTO v (id) VALUES (40000)
== other keys
CREATE TABLE k (u uuid, day date, ts timestamptz, p numeric(5,2), y bytea, b boolean, v int, PRIMARY KEY (u, day, ts, p, y, b))
INSERT INTO k VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '2026-03-01', '2026-03-01 10:00+02', 1, 'a', true, 1)
INSERT INTO k VALUES ('A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11', '2026-03-01', '2026-03-01 08:00:00.000Z', 1.001, '\x61', 'on', 2)
INSERT INTO k VALUES ('a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '2026-03-01', '2026-03-01 08:00Z', 1, 'a', false, 3)
UPDATE k SET v = v + 1 WHERE b
DELETE FROM k WHERE NOT b
CREATE TABLE "Odd name" ("select" text PRIMARY KEY, "a b" int, "x,y" int)
INSERT INTO "Odd name" VALUES (repeat('x', 300) || 'a', 1, 2), (repeat('x', 300) || 'b', 1, 2), ('', 0, 0), ('007', 0, 0), ('7', 0, 0)
INSERT INTO "Odd name" VALUES (repeat('x', 300) || 'b', 5, 6) ON CONFLICT ("select") DO UPDATE SET "a b" = excluded."x,y"
