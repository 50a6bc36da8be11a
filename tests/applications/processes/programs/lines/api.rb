# The API of threads.py in Ruby.
require "json"
require "net/http"
require "socket"

def charge(line)
  Net::HTTP.post(URI("http://bank/charges"), line) # the charge
end

def place(client, orders)
  order = JSON.parse(client.gets("}")[/\{.*/])
  line = "#{JSON.generate(id: order["id"])}\n"
  charge(line)
  orders.syswrite(line) # the write
  client.write("HTTP/1.0 204 -\r\n\r\n")
end

orders = File.open("orders.jsonl", "a")
Thread.new { loop { sleep 0.1 } }
Socket.tcp_server_loop("0.0.0.0", 8000) do |client|
  Thread.new do
    place(client, orders) unless client.eof?
  ensure
    client.close
  end
end
