COPY (
  WITH sales AS (SELECT a.id, seller, price, b.date_time AS sold
                 FROM 'auctions/*.jsonl' AS a JOIN 'bids/*.jsonl' AS b ON a.id = b.auction AND b.date_time BETWEEN a.date_time AND a.expires
                 QUALIFY row_number() OVER (PARTITION BY a.id ORDER BY price DESC, b.date_time) = 1)
  SELECT seller, sum(price) OVER recent // count(*) OVER recent AS average
  FROM sales WINDOW recent AS (PARTITION BY seller ORDER BY sold, id ROWS BETWEEN 10 PRECEDING AND CURRENT ROW)
) TO 'q6.jsonl changes=weights';
