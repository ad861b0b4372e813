// Sends each statement on standard input through pgx and database/sql, as Grafana does, and prints the results.
// A NUL byte ends a statement. The argument is a URL.
package main

import (
	"database/sql"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	time.Local = time.UTC
	database := must(sql.Open("pgx", os.Args[1]))
	must(0, database.Ping())
	for _, statement := range strings.Split(string(must(io.ReadAll(os.Stdin))), "\x00") {
		rows := must(database.Query(statement))
		var cells []any
		for _, column := range must(rows.ColumnTypes()) {
			fmt.Printf("%s %s, ", column.Name(), column.DatabaseTypeName())
			cells = append(cells, new(any))
		}
		fmt.Println()
		for rows.Next() {
			must(0, rows.Scan(cells...))
			for _, cell := range cells {
				fmt.Printf("%v, ", *cell.(*any))
			}
			fmt.Println()
		}
		must(0, rows.Err())
	}
}
