COPY (
  SELECT category, sum(winning) // count(*) AS average
  FROM (SELECT category, max(price) AS winning
        FROM 'auctions/*.jsonl' AS a JOIN 'bids/*.jsonl' AS b ON a.id = b.auction AND b.date_time BETWEEN a.date_time AND a.expires
        GROUP BY a.id, category)
  GROUP BY category
) TO 'q4.jsonl changes=weights';
