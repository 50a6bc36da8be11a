# Unleash, a server for feature flags, with PostgreSQL.
name: unleash

services:
  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: postgres
    healthcheck:
      test: pg_isready --host localhost
      interval: 2s

  web:
    image: unleashorg/unleash-server:8.2.0
    ports:
      - 4242:4242
    depends_on:
      db: { condition: service_healthy }
    environment:
      DATABASE_URL: postgres://postgres:postgres@db/postgres
      DATABASE_SSL: "false"
      LOG_LEVEL: warn
      CHECK_VERSION: "false"
      SEND_TELEMETRY: "false"
    healthcheck:
      test: wget --quiet --spider http://127.0.0.1:4242/health
