// With a version, it migrates to it. Without one, eight users write and read until stdin
// ends, and it prints the number of their posts.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/golang-migrate/migrate/v4"
	_ "github.com/golang-migrate/migrate/v4/database/rqlite"
	_ "github.com/golang-migrate/migrate/v4/source/file"
	"github.com/rqlite/gorqlite"
)

var url = os.Getenv("DB_URL")
var isOver atomic.Bool
var posts atomic.Int64

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err, value)
	}
	return value
}

// A transaction of rqlite cannot pause. So this write grows until it takes 3 s.
func writeSlowly(db *gorqlite.Connection) {
	for rows, took := 500000, time.Duration(0); took < 3*time.Second; rows += rows / 2 {
		start := time.Now()
		must(db.WriteOne(fmt.Sprintf(`INSERT INTO reports WITH RECURSIVE n(i) AS
			(SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT %d) SELECT max(i) FROM n`, rows)))
		took = time.Since(start)
	}
}

func visit(user int, done *sync.WaitGroup) {
	defer done.Done()
	db := must(gorqlite.Open(url))
	for step := 0; step < 2 || !isOver.Load(); step++ {
		if user == 0 && step == 1 {
			writeSlowly(db)
		}
		id := must(db.WriteOne("INSERT INTO authors(name) VALUES ('a')")).LastInsertID
		must(db.WriteOne(fmt.Sprintf("INSERT INTO posts(author_id) VALUES (%d)", id)))
		found := must(db.QueryOne(fmt.Sprintf("SELECT 1 FROM posts WHERE author_id = %d", id)))
		if found.NumRows() != 1 {
			log.Fatalf("the author %d has %d posts", id, found.NumRows())
		}
		posts.Add(1)
	}
}

func main() {
	if len(os.Args) > 1 {
		target := strings.Replace(url, "http", "rqlite", 1) + "?x-connect-insecure=true"
		version := uint(must(strconv.Atoi(os.Args[1])))
		must(version, must(migrate.New("file://migrations", target)).Migrate(version))
		return
	}
	var done sync.WaitGroup
	for user := 0; user < 8; user++ {
		done.Add(1)
		go visit(user, &done)
	}
	must(io.Copy(io.Discard, os.Stdin))
	isOver.Store(true)
	done.Wait()
	fmt.Println(posts.Load())
}
