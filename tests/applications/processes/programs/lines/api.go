// The API of threads.py in Go. A goroutine of the library sends the charge.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func charge(line string) {
	reply, err := http.Post("http://bank/charges", "text/plain", strings.NewReader(line)) // the charge
	check(err)
	check(reply.Body.Close())
}

func main() {
	orders, err := os.OpenFile("orders.jsonl", os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	check(err)
	go func() {
		for {
			time.Sleep(100 * time.Millisecond)
		}
	}()
	check(http.ListenAndServe(":8000", http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
		var order struct{ ID string }
		check(json.NewDecoder(request.Body).Decode(&order))
		line := fmt.Sprintf("{\"id\": %q}\n", order.ID)
		charge(line)
		_, err := orders.WriteString(line) // the write
		check(err)
	})))
}
