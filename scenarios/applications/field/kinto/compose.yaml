# Kinto, a JSON store, with its records in PostgreSQL and its cache in Memcached.
name: kinto

services:
  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: postgres
    healthcheck:
      test: pg_isready --host localhost
      interval: 2s

  cache:
    image: memcached:1.6

  web:
    image: kinto/kinto-server:26.5.0
    ports:
      - 8888:8888
    volumes:
      - ./kinto.ini:/etc/kinto/kinto.ini
    depends_on:
      db: { condition: service_healthy }
      cache: { condition: service_started }
    environment:
      KINTO_STORAGE_BACKEND: kinto.core.storage.postgresql
      KINTO_STORAGE_URL: &database postgresql://postgres:postgres@db/postgres
      KINTO_PERMISSION_BACKEND: kinto.core.permission.postgresql
      KINTO_PERMISSION_URL: *database
      KINTO_CACHE_BACKEND: kinto.core.cache.memcached
      KINTO_CACHE_HOSTS: cache:11211
