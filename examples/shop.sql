CREATE TABLE sales (date date, city text, amount decimal(10, 2)) FROM 'sales.csv';
CREATE VIEW cities AS SELECT city, sum(amount) AS total FROM sales GROUP BY ALL;
COPY (FROM cities ORDER BY city) TO 'cities.csv';
SELECT city FROM cities WHERE total = (SELECT max(total) FROM cities);
/* tests:
  - name: the city with the highest total wins
    input: ["date,city,amount", "2026-03-02,Oslo,2.50", "2026-03-02,Lima,3.00", "2026-03-03,Oslo,1.00"]
    expect:
      cities.csv: ["city,total", "Lima,3.00", "Oslo,3.50"]
      stdout: [Oslo]
*/
