// A shop on GORM: eight users, one slow request, and a migration that rebuilds the parent
// table meanwhile. It repeats nothing, so the first error ends it.
//
// DB_URL is a file of SQLite, or with DB_TOKEN a server of libSQL. The program prints
// "migrated", and the users go on until its input ends. Then it checks the rows.
package main

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/tursodatabase/libsql-client-go/libsql"
	"gorm.io/driver/sqlite"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
)

const users, firstOrders, price = 8, 15, 7

type Customer struct {
	ID     uint
	Name   string
	Spent  int
	Orders []Order `gorm:"constraint:OnDelete:CASCADE"`
}

type Order struct {
	ID         uint
	CustomerID uint `gorm:"index"`
	Price      int
}

// GORM rebuilds the table twice: for the name with foreign_keys = OFF, and for the CHECK
// without it.
type CheckedCustomer struct {
	ID    uint
	Name  string `gorm:"not null;default:nobody"`
	Spent int    `gorm:"check:spent >= 0"`
}

func (CheckedCustomer) TableName() string { return "customers" }

var errDeclined = errors.New("the card is declined")
var sold atomic.Int64

func check(what string, err error) {
	if err != nil {
		log.Fatalf("%s: %v", what, err)
	}
}

func open() *gorm.DB {
	dialect := sqlite.Open(os.Getenv("DB_URL"))
	if token := os.Getenv("DB_TOKEN"); token != "" {
		connector, err := libsql.NewConnector(os.Getenv("DB_URL"), libsql.WithAuthToken(token))
		check("connect", err)
		dialect = sqlite.New(sqlite.Config{Conn: sql.OpenDB(connector)})
	}
	db, err := gorm.Open(dialect, &gorm.Config{Logger: logger.Discard})
	check("open", err)
	return db
}

func buy(db *gorm.DB, id uint, pay func() error) {
	err := db.Transaction(func(tx *gorm.DB) error {
		var customer Customer
		check("order", tx.Create(&Order{CustomerID: id, Price: price}).Error)
		check("read", tx.First(&customer, id).Error)
		if err := pay(); err != nil {
			return err
		}
		return tx.Model(&customer).Update("spent", customer.Spent+price).Error
	})
	if !errors.Is(err, errDeclined) {
		check("buy", err)
		sold.Add(1)
	}
}

func visit(db *gorm.DB, user int, closed *atomic.Bool) {
	for i := user; !closed.Load(); i++ {
		id := uint(i%users + 1)
		buy(db, id, func() error {
			if i%5 == 0 {
				return errDeclined
			}
			return nil
		})
		check("list", db.Preload("Orders").First(&Customer{}, id).Error)
		time.Sleep(20 * time.Millisecond)
	}
}

func awaitSales() {
	for goal := sold.Load() + 5*users; sold.Load() < goal; {
		time.Sleep(10 * time.Millisecond)
	}
}

func expect(db *gorm.DB, query string, wanted int64) {
	var found int64
	check(query, db.Raw(query).Scan(&found).Error)
	if found != wanted {
		log.Fatalf("%s: %d, not %d", query, found, wanted)
	}
}

func main() {
	time.AfterFunc(5*time.Minute, func() { log.Fatal("the shop hangs") })
	db := open()
	check("create", db.AutoMigrate(&Customer{}, &Order{}))
	for i := 0; i < users; i++ {
		customer := Customer{Name: fmt.Sprint("user ", i), Orders: make([]Order, firstOrders)}
		check("sign up", db.Create(&customer).Error)
	}
	var closed atomic.Bool
	var visitors sync.WaitGroup
	for i := 0; i < users; i++ {
		visitors.Add(1)
		go func(user int) { visit(db, user, &closed); visitors.Done() }(i)
	}
	awaitSales()
	buy(db, 1, func() error { time.Sleep(3 * time.Second); return nil })
	awaitSales()
	check("migrate", db.AutoMigrate(&CheckedCustomer{}))
	fmt.Println("migrated")
	_, err := io.Copy(io.Discard, os.Stdin)
	check("input", err)
	awaitSales()
	closed.Store(true)
	visitors.Wait()

	expect(db, "SELECT count(*) FROM sqlite_master WHERE sql LIKE '%nobody%CHECK%'", 1)
	expect(db, "SELECT count(*) FROM sqlite_master WHERE sql LIKE '%CASCADE%'", 1)
	expect(db, "SELECT count(customer_id) FROM orders", users*firstOrders+sold.Load())
	expect(db, "SELECT sum(spent) FROM customers", price*sold.Load())
	fmt.Println("sold", sold.Load())
}
