// An HTTP server that appends the body of each request to /data/journal.jsonl. With SYNC=no it answers
// before the line is durable. With the argument "ready" it is its own health check.
package main

import (
	"io"
	"log"
	"net"
	"net/http"
	"os"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "ready" {
		if _, err := net.Dial("tcp", "localhost:8000"); err != nil {
			log.Fatal(err)
		}
		return
	}
	path := os.Getenv("JOURNAL")
	if path == "" {
		path = "/data/journal.jsonl"
	}
	journal, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe(":8000", http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		if err == nil {
			_, err = journal.Write(append(body, '\n'))
		}
		if err == nil && os.Getenv("SYNC") != "no" {
			err = journal.Sync()
		}
		if err != nil {
			log.Fatal(err)
		}
	})))
}
