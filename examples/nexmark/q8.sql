CREATE TABLE persons (id, name, date_time, WATERMARK FOR date_time AS date_time - INTERVAL '4' SECOND) FROM 'persons/*.jsonl';
CREATE TABLE auctions (seller, date_time, WATERMARK FOR date_time AS date_time - INTERVAL '4' SECOND) FROM 'auctions/*.jsonl';
COPY (
  WITH registered AS (SELECT window_start, window_end, id, name
                      FROM TABLE(TUMBLE(TABLE persons, DESCRIPTOR(date_time), INTERVAL '10' SECOND))
                      GROUP BY window_start, window_end, id, name),
       selling AS (SELECT window_start, window_end, seller
                   FROM TABLE(TUMBLE(TABLE auctions, DESCRIPTOR(date_time), INTERVAL '10' SECOND))
                   GROUP BY window_start, window_end, seller)
  SELECT id, name, registered.window_start
  FROM registered JOIN selling
    ON id = seller AND registered.window_start = selling.window_start AND registered.window_end = selling.window_end
) TO 'q8.jsonl';
