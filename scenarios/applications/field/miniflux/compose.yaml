# Miniflux, a feed reader, with PostgreSQL.
name: miniflux

services:
  db:
    image: postgres:18
    environment:
      POSTGRES_USER: miniflux
      POSTGRES_PASSWORD: secret
    healthcheck:
      test: pg_isready --host localhost
      interval: 2s

  miniflux:
    image: miniflux/miniflux:2.3.6
    ports:
      - 8080:8080
    depends_on:
      db: { condition: service_healthy }
    environment:
      DATABASE_URL: postgres://miniflux:secret@db/miniflux?sslmode=disable
      RUN_MIGRATIONS: 1
      CREATE_ADMIN: 1
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: password
