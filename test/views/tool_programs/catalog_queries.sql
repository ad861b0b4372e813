-- Each query asks for something that Metabase, DBeaver or Npgsql needs from the catalog.

-- Npgsql tells arrays from other types by the function that receives them.
SELECT typname, proname FROM pg_type JOIN pg_proc ON pg_proc.oid = typreceive
  WHERE typname IN ('int4', '_int4', 'date', '_text') ORDER BY 1;
SELECT typinput::text, typsend::text FROM pg_type WHERE typname IN ('bool', 'json') ORDER BY typname;
SELECT usename, usesysid = datdba FROM pg_user, pg_database WHERE usename = current_user AND datname = current_database();
SELECT table_name, column_name, data_type, udt_name, character_maximum_length, character_octet_length, numeric_precision_radix,
  character_set_catalog, character_set_schema, collation_catalog
  FROM information_schema.columns WHERE table_schema = 'public' ORDER BY 1, 2;
SELECT check_option, is_updatable FROM information_schema.views WHERE table_schema = 'public';
SELECT pg_column_is_updatable('orders_pkey'::regclass, 1::smallint, false);

-- The columns of an index count from zero.
SELECT indkey[0], indkey[1], indkey[0:indnkeyatts - 1], indkey[1:], indkey[:0] FROM pg_index
  WHERE indrelid = 'spend'::regclass ORDER BY 1;
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 1, true),
  pg_stat_get_numscans(indexrelid) >= 0 FROM pg_index WHERE indrelid = 'spend'::regclass ORDER BY 1;
SELECT "substring"(pg_get_constraintdef(oid), 9), pg_catalog."upper"(conname) FROM pg_constraint WHERE conname = 'spend_pkey';

-- Sizes and counts are estimates on both servers.
SELECT relname, n_live_tup >= 0 FROM pg_stat_user_tables WHERE schemaname = 'public' ORDER BY 1;
SELECT relname, pg_relation_size(oid) > 0, pg_indexes_size(oid) > 0,
  pg_total_relation_size(oid) = pg_table_size(oid) + pg_indexes_size(oid) FROM pg_class WHERE relnamespace = 2200 ORDER BY 1;
SELECT pg_database_size(current_database()) > pg_total_relation_size('public.orders');
SELECT pg_size_pretty(n) FROM unnest(ARRAY[0, 10239, 10240, 10752, -10752, 10485247, 10485248, 50000000000, NULL]) n ORDER BY n;

-- DBeaver has a folder for each of these kinds of objects, of which a job has none.
SELECT description FROM pg_shdescription WHERE objoid = 0;
SELECT tgname FROM pg_trigger LEFT JOIN pg_proc ON pg_proc.oid = tgfoid WHERE tgrelid = 'orders'::regclass AND NOT tgisinternal;
SELECT proname FROM pg_aggregate JOIN pg_proc ON pg_proc.oid = aggfnoid WHERE pronamespace = 2200;
SELECT fdwname, fdwhandler FROM pg_foreign_data_wrapper;
SELECT srvname FROM pg_foreign_server;
SELECT evtname FROM pg_event_trigger;
SELECT policyname FROM pg_policies WHERE schemaname = 'public' AND tablename = 'orders';
SELECT defaclacl FROM pg_default_acl WHERE defaclnamespace = 2200;
SELECT unnest(extconfig) FROM pg_extension;
SELECT default_version, installed_version, comment FROM pg_available_extensions WHERE name = 'none';
SELECT lanname FROM pg_language WHERE lanname = 'none';
SELECT conname FROM pg_conversion WHERE contoencoding < 0;

-- A column keeps its length as long as a view only passes it on.
CREATE VIEW passed AS SELECT name, country, upper(name) AS changed FROM customers GROUP BY name, country;
CREATE VIEW mixed AS SELECT note AS other, name FROM orders, customers UNION ALL SELECT name, name FROM customers;
SELECT relname, attname, format_type(atttypid, atttypmod) FROM pg_attribute JOIN pg_class ON pg_class.oid = attrelid
  WHERE relname IN ('passed', 'mixed') ORDER BY 1, 2;
DROP VIEW passed;
DROP VIEW mixed;
