module golang_migrate

go 1.20

require (
	github.com/golang-migrate/migrate/v4 v4.17.1
	github.com/rqlite/gorqlite v0.0.0-20261020015727-7224ce2bd419
)

require (
	github.com/hashicorp/errwrap v1.1.0 // indirect
	github.com/hashicorp/go-multierror v1.1.1 // indirect
	github.com/pkg/errors v0.9.1 // indirect
	go.uber.org/atomic v1.7.0 // indirect
)
