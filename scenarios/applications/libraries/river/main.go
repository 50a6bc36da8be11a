// A River job that calls the bank once, or inserts one row in the transaction that completes the
// job. The argument is `producer` or `worker`.
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type Charge struct{ N int }

func (Charge) Kind() string { return "charge" }

type ChargeWorker struct {
	river.WorkerDefaults[Charge]
	pool *pgxpool.Pool
}

func (worker *ChargeWorker) Work(ctx context.Context, job *river.Job[Charge]) error {
	if os.Getenv("EFFECT") == "row" {
		return pgx.BeginFunc(ctx, worker.pool, func(tx pgx.Tx) error {
			if _, err := tx.Exec(ctx, "insert into charges values ($1)", job.Args.N); err != nil {
				return err
			}
			_, err := river.JobCompleteTx[*riverpgxv5.Driver](ctx, tx, job)
			return err
		})
	}
	body := strings.NewReader(fmt.Sprintf(`{"n": %d}`, job.Args.N))
	response, err := http.Post(os.Getenv("BANK_URL")+"/charges", "application/json", body)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return fmt.Errorf("the bank has answered %s", response.Status)
	}
	return nil
}

func work(ctx context.Context, pool *pgxpool.Pool) error {
	workers := river.NewWorkers()
	river.AddWorker(workers, &ChargeWorker{pool: pool})
	client, err := river.NewClient(riverpgxv5.New(pool), &river.Config{
		Queues:  map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 1}},
		Workers: workers,
		// By default, a dead worker's job is rescued after an hour. The timeout of a job, by
		// default a minute, must not be longer.
		JobTimeout:           5 * time.Second,
		RescueStuckJobsAfter: 10 * time.Second,
	})
	if err != nil {
		return err
	}
	if err := client.Start(ctx); err != nil {
		return err
	}
	<-client.Stopped()
	return nil
}

// produce creates River's tables, and then turns each `POST /N` into a job.
func produce(ctx context.Context, pool *pgxpool.Pool) error {
	migrator, err := rivermigrate.New(riverpgxv5.New(pool), nil)
	if err != nil {
		return err
	}
	if _, err := migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return err
	}
	client, err := river.NewClient(riverpgxv5.New(pool), &river.Config{})
	if err != nil {
		return err
	}
	http.HandleFunc("POST /{n}", func(response http.ResponseWriter, request *http.Request) {
		n, err := strconv.Atoi(request.PathValue("n"))
		if err != nil {
			http.Error(response, err.Error(), http.StatusBadRequest)
		} else if _, err := client.Insert(ctx, Charge{N: n}, nil); err != nil {
			http.Error(response, err.Error(), http.StatusServiceUnavailable)
		}
	})
	return http.ListenAndServe(net.JoinHostPort(os.Getenv("IP"), os.Getenv("PRODUCER_PORT")), nil)
}

func main() {
	ctx := context.Background()
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[1] == "producer" {
		log.Fatal(produce(ctx, pool))
	}
	log.Fatal(work(ctx, pool))
}
