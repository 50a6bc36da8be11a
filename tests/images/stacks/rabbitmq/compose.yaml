# The bug: the worker lets the broker forget an order before it is charged.
name: rabbitmq

x-python: &python
  image: python:gosu
  volumes: ["./orders.py:/orders.py"]
  environment:
    AMQP_URL: amqp://shop:only-for-tests-77b0@broker
    FIXED: ${FIXED:-no}
  depends_on: [broker]
  restart: always

services:
  api:
    <<: *python
    command: python3 /orders.py api
    ports: ["8000:8000"]

  worker:
    <<: *python
    command: python3 /orders.py worker

  broker:
    image: rabbitmq:4
    volumes: ["./rabbitmq.conf:/etc/rabbitmq/rabbitmq.conf"]
