-- The Nexmark queries for DuckDB, which gives the correct answers, and for Flink. A query begins with a line that has its name,
-- and the name of an engine if only that one uses it. The columns are those of the jobs in examples/nexmark.
--
-- In both engines, `date_time` is a number of milliseconds and `ts` is the same as a time. Flink's queries have the shape that the
-- Nexmark project gives them, so that they get the same plans. Like those, they leave ties open in q9, q18 and q19.
-- Names in backticks are reserved words.

-- q0
SELECT auction, bidder, price, date_time, extra FROM bids

-- q1
SELECT auction, bidder, 0.908 * price AS price, date_time, extra FROM bids

-- q2
SELECT auction, price FROM bids WHERE auction % 123 = 0

-- q3
SELECT name, city, state, auctions.id
FROM auctions JOIN persons ON seller = persons.id
WHERE category = 10 AND state IN ('or', 'id', 'ca')

-- q4 duckdb
SELECT category, sum(winning) // count(*) AS average
FROM (SELECT category, max(price) AS winning
      FROM auctions JOIN bids ON id = auction AND bids.date_time BETWEEN auctions.date_time AND expires
      GROUP BY id, category)
GROUP BY category

-- q4 flink
SELECT category, avg(winning) AS average
FROM (SELECT category, max(price) AS winning
      FROM auctions JOIN bids ON id = auction AND bids.date_time BETWEEN auctions.date_time AND expires
      GROUP BY id, category)
GROUP BY category

-- q5 duckdb
SELECT auction, count(*) AS bids
FROM (SELECT auction, date_time // 2000 - back AS hop FROM bids, range(5) AS hops(back))
GROUP BY hop, auction
QUALIFY rank() OVER (PARTITION BY hop ORDER BY count(*) DESC) = 1

-- q5 flink
WITH counts AS (SELECT window_start, window_end, auction, count(*) AS bids
                FROM TABLE(HOP(TABLE bids, DESCRIPTOR(ts), INTERVAL '2' SECONDS, INTERVAL '10' SECONDS))
                GROUP BY window_start, window_end, auction),
     records AS (SELECT window_start, window_end, max(bids) AS most FROM counts GROUP BY window_start, window_end)
SELECT auction, bids
FROM counts JOIN records
  ON counts.window_start = records.window_start AND counts.window_end = records.window_end AND bids >= most

-- q6
WITH sales AS (SELECT * FROM (SELECT id, seller, price, bids.date_time AS sold,
                                     row_number() OVER (PARTITION BY id ORDER BY price DESC, bids.date_time) AS place
                              FROM (SELECT id, seller, date_time, expires FROM auctions) AS auctions
                              JOIN bids ON id = auction AND bids.date_time BETWEEN auctions.date_time AND expires)
               WHERE place = 1)
SELECT seller, cast(floor(avg(price) OVER (PARTITION BY seller ORDER BY sold, id ROWS BETWEEN 10 PRECEDING AND CURRENT ROW)) AS BIGINT) AS average
FROM sales

-- q7 duckdb
SELECT auction, price, bidder, date_time, extra
FROM bids SEMI JOIN (SELECT date_time // 10000 AS period, max(price) AS highest FROM bids GROUP BY period)
  ON price = highest AND date_time // 10000 = period

-- q7 flink
WITH records AS (SELECT window_end AS closed, max(price) AS highest
                 FROM TABLE(TUMBLE(TABLE bids, DESCRIPTOR(ts), INTERVAL '10' SECONDS))
                 GROUP BY window_start, window_end)
SELECT auction, price, bidder, date_time, extra
FROM bids JOIN records ON price = highest AND ts >= closed - INTERVAL '10' SECONDS AND ts < closed

-- q8 duckdb
SELECT DISTINCT persons.id, name, time_bucket(INTERVAL 10 SECONDS, persons.ts) AS window_start
FROM persons JOIN auctions ON persons.id = seller AND persons.date_time // 10000 = auctions.date_time // 10000

-- q8 flink
WITH registered AS (SELECT window_start, window_end, id, name
                    FROM TABLE(TUMBLE(TABLE persons, DESCRIPTOR(ts), INTERVAL '10' SECONDS))
                    GROUP BY window_start, window_end, id, name),
     selling AS (SELECT window_start, window_end, seller
                 FROM TABLE(TUMBLE(TABLE auctions, DESCRIPTOR(ts), INTERVAL '10' SECONDS))
                 GROUP BY window_start, window_end, seller)
SELECT id, name, registered.window_start
FROM registered JOIN selling
  ON id = seller AND registered.window_start = selling.window_start AND registered.window_end = selling.window_end

-- q9 duckdb
SELECT auctions.* EXCLUDE (ts), auction, bidder, price, bids.date_time AS bid_time, bids.extra AS bid_extra
FROM auctions JOIN bids ON id = auction AND bids.date_time BETWEEN auctions.date_time AND expires
QUALIFY row_number() OVER (PARTITION BY id ORDER BY price DESC, bids.date_time, bids.extra DESC) = 1

-- q9 flink
SELECT id, item_name, description, initial_bid, reserve, date_time, expires, seller, category, extra,
       auction, bidder, price, bid_time, bid_extra
FROM (SELECT auctions.*, auction, bidder, price, bids.date_time AS bid_time, bids.extra AS bid_extra,
             row_number() OVER (PARTITION BY id ORDER BY price DESC, bids.date_time) AS place
      FROM (SELECT id, item_name, description, initial_bid, reserve, date_time, expires, seller, category, extra
            FROM auctions) AS auctions
      JOIN bids ON id = auction AND bids.date_time BETWEEN auctions.date_time AND expires)
WHERE place = 1

-- q10 duckdb
SELECT auction, bidder, price, date_time, extra, strftime(ts, '%Y-%m-%d') AS dt, strftime(ts, '%H-%M') AS hm FROM bids

-- q10 flink
SELECT auction, bidder, price, date_time, extra, date_format(ts, 'yyyy-MM-dd') AS dt, date_format(ts, 'HH-mm') AS hm FROM bids

-- q11 duckdb
WITH pauses AS (SELECT bidder, ts, count(*) AS bids,
                       ts >= lag(ts) OVER (PARTITION BY bidder ORDER BY ts) + INTERVAL 10 SECONDS AS is_first
                FROM bids GROUP BY bidder, ts),
     numbered AS (SELECT *, count(*) FILTER (is_first) OVER (PARTITION BY bidder ORDER BY ts) AS session FROM pauses)
SELECT min(ts) AS window_start, max(ts) + INTERVAL 10 SECONDS AS window_end, bidder, sum(bids) AS bids
FROM numbered GROUP BY bidder, session

-- q11 flink
SELECT session_start(ts, INTERVAL '10' SECONDS) AS window_start, session_end(ts, INTERVAL '10' SECONDS) AS window_end,
       bidder, count(*) AS bids
FROM bids GROUP BY bidder, session(ts, INTERVAL '10' SECONDS)

-- q12 duckdb
SELECT bidder, count(*) AS bids FROM bids GROUP BY bidder

-- q12 flink
WITH arrivals AS (SELECT bidder, proctime() AS arrived FROM bids)
SELECT window_start, window_end, bidder, count(*) AS bids
FROM TABLE(TUMBLE(TABLE arrivals, DESCRIPTOR(arrived), INTERVAL '10' SECONDS))
GROUP BY window_start, window_end, bidder

-- q13 duckdb
SELECT auction, bidder, price, date_time, value FROM bids JOIN labels ON auction % 10000 = key

-- q13 flink
SELECT auction, bidder, price, date_time, label_of(auction % 10000) AS `value` FROM bids

-- q14 duckdb
SELECT auction, bidder, 0.908 * price AS price,
       CASE WHEN hour(ts) BETWEEN 8 AND 18 THEN 'day' WHEN hour(ts) IN (7, 19) THEN 'twilight' ELSE 'night' END AS time_of_day,
       date_time, extra, len(string_split(extra, 'c')) - 1 AS letters
FROM bids WHERE 0.908 * bids.price > 1000000 AND 0.908 * bids.price < 50000000

-- q14 flink
SELECT auction, bidder, 0.908 * price AS price,
       CASE WHEN hour(ts) BETWEEN 8 AND 18 THEN 'day' WHEN hour(ts) IN (7, 19) THEN 'twilight' ELSE 'night' END AS time_of_day,
       date_time, extra, count_letter(extra, 'c') AS letters
FROM bids WHERE 0.908 * price > 1000000 AND 0.908 * price < 50000000

-- q15
SELECT `day`, count(*) AS bids, count(*) FILTER (WHERE low) AS low_bids,
       count(*) FILTER (WHERE middle) AS middle_bids, count(*) FILTER (WHERE high) AS high_bids,
       count(DISTINCT bidder) AS bidders, count(DISTINCT bidder) FILTER (WHERE low) AS low_bidders,
       count(DISTINCT bidder) FILTER (WHERE middle) AS middle_bidders, count(DISTINCT bidder) FILTER (WHERE high) AS high_bidders,
       count(DISTINCT auction) AS auctions, count(DISTINCT auction) FILTER (WHERE low) AS low_auctions,
       count(DISTINCT auction) FILTER (WHERE middle) AS middle_auctions,
       count(DISTINCT auction) FILTER (WHERE high) AS high_auctions
FROM graded_bids GROUP BY `day`

-- q16
SELECT channel, `day`, max(clock) AS `minute`, count(*) AS bids, count(*) FILTER (WHERE low) AS low_bids,
       count(*) FILTER (WHERE middle) AS middle_bids, count(*) FILTER (WHERE high) AS high_bids,
       count(DISTINCT bidder) AS bidders, count(DISTINCT bidder) FILTER (WHERE low) AS low_bidders,
       count(DISTINCT bidder) FILTER (WHERE middle) AS middle_bidders, count(DISTINCT bidder) FILTER (WHERE high) AS high_bidders,
       count(DISTINCT auction) AS auctions, count(DISTINCT auction) FILTER (WHERE low) AS low_auctions,
       count(DISTINCT auction) FILTER (WHERE middle) AS middle_auctions,
       count(DISTINCT auction) FILTER (WHERE high) AS high_auctions
FROM graded_bids GROUP BY channel, `day`

-- q17 duckdb
SELECT auction, `day`, count(*) AS bids, count(*) FILTER (WHERE low) AS low_bids,
       count(*) FILTER (WHERE middle) AS middle_bids, count(*) FILTER (WHERE high) AS high_bids,
       min(price) AS lowest, max(price) AS highest, sum(price) // count(*) AS average, sum(price) AS total
FROM graded_bids GROUP BY auction, `day`

-- q17 flink
SELECT auction, `day`, count(*) AS bids, count(*) FILTER (WHERE low) AS low_bids,
       count(*) FILTER (WHERE middle) AS middle_bids, count(*) FILTER (WHERE high) AS high_bids,
       min(price) AS lowest, max(price) AS highest, avg(price) AS average, sum(price) AS total
FROM graded_bids GROUP BY auction, `day`

-- q18 duckdb
SELECT * EXCLUDE (ts) FROM bids QUALIFY row_number() OVER (PARTITION BY bidder, auction ORDER BY ts DESC, extra DESC) = 1

-- q18 flink
SELECT auction, bidder, price, channel, url, date_time, extra
FROM (SELECT *, row_number() OVER (PARTITION BY bidder, auction ORDER BY ts DESC) AS place FROM bids) WHERE place = 1

-- q19 duckdb
SELECT * EXCLUDE (ts) FROM bids QUALIFY row_number() OVER (PARTITION BY auction ORDER BY price DESC, extra DESC) <= 10

-- q19 flink
SELECT auction, bidder, price, channel, url, date_time, extra
FROM (SELECT auction, bidder, price, channel, url, date_time, extra,
             row_number() OVER (PARTITION BY auction ORDER BY price DESC) AS place FROM bids)
WHERE place <= 10

-- q20
SELECT auction, bidder, price, channel, url, bids.date_time, bids.extra, item_name, description, initial_bid, reserve,
       auctions.date_time AS auction_time, expires, seller, category, auctions.extra AS auction_extra
FROM bids JOIN auctions ON auction = id WHERE category = 10

-- q21
SELECT * FROM (SELECT auction, bidder, price, channel,
                      CASE lower(channel) WHEN 'apple' THEN '0' WHEN 'google' THEN '1' WHEN 'facebook' THEN '2' WHEN 'baidu' THEN '3'
                           ELSE regexp_extract(url, '(&|^)channel_id=([^&]*)', 2) END AS channel_id
               FROM bids)
WHERE channel_id <> ''

-- q22 duckdb
SELECT auction, bidder, price, channel,
       split_part(url, '/', 4) AS dir1, split_part(url, '/', 5) AS dir2, split_part(url, '/', 6) AS dir3
FROM bids

-- q22 flink
SELECT auction, bidder, price, channel,
       split_index(url, '/', 3) AS dir1, split_index(url, '/', 4) AS dir2, split_index(url, '/', 5) AS dir3
FROM bids
