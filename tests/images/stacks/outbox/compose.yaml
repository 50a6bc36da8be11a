# The bug: the relay removes an event from the outbox before Kafka has it.
name: outbox

x-python: &python
  image: python:gosu
  volumes: ["./outbox.py:/outbox.py"]
  environment:
    DATABASE_URL: postgresql://postgres:postgres@db
    FIXED: ${FIXED:-no}
  depends_on: [db, kafka]
  restart: always

services:
  api:
    <<: *python
    command: python3 /outbox.py api
    ports: ["8000:8000"]

  relay:
    <<: *python
    command: python3 /outbox.py relay

  db:
    image: postgres:18
    environment:
      POSTGRES_PASSWORD: postgres
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql"]

  kafka:
    image: apache/kafka:4
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_LOG_DIRS: /var/lib/kafka/data
