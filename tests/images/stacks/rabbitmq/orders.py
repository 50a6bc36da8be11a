"""An API that queues orders, and a worker that charges them."""

import json
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.request import Request, urlopen

import pika


def connect():
    channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
    channel.queue_declare("orders", durable=True)
    return channel


def publish(order):
    channel = connect()
    channel.confirm_delivery()
    channel.basic_publish("", "orders", order, pika.BasicProperties(delivery_mode=2))
    channel.connection.close()


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        publish(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(201)
        self.end_headers()


def work():
    is_fixed = os.environ["FIXED"] == "yes"
    channel = connect()
    for delivery, _, order in channel.consume("orders", auto_ack=not is_fixed):
        headers = {"Idempotency-Key": json.loads(order)["id"]}
        urlopen(Request("http://bank.example/charges", order, headers)).close()
        if is_fixed:
            channel.basic_ack(delivery.delivery_tag)


assert os.getuid() == 999, "the entrypoint has not dropped root"
if sys.argv[1] == "api":
    HTTPServer(("", 8000), Api).serve_forever(60)
else:
    work()
