# A shop that charges its orders in the background. docs/compose.md takes it to a verdict.
name: shop

x-shop: &shop
  build: .
  image: shop:latest
  environment:
    SECRET_KEY: ${SECRET_KEY:-only-for-development-7f3a}
    DB_PASSWORD: &password ${DB_PASSWORD:-only-for-development-91c2}
    STRIPE_API_KEY: ${STRIPE_API_KEY:-sk_test_onlyfordevelopment}
    # With "no", a charge that is repeated after a crash is made twice.
    IDEMPOTENT: ${IDEMPOTENT:-no}

services:
  db:
    image: postgres:18
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: *password
    volumes:
      - database:/var/lib/postgresql
    healthcheck:
      test: pg_isready --host localhost
      interval: 2s

  redis:
    image: redis:8
    command: redis-server --appendonly yes

  migrate:
    <<: *shop
    command: python3 -m django migrate
    depends_on:
      db: { condition: service_healthy }

  web:
    <<: *shop
    ports:
      - 8000:8000
    depends_on: &ready
      migrate: { condition: service_completed_successfully }
      redis: { condition: service_started }
    restart: unless-stopped

  worker:
    <<: *shop
    command: python3 -m celery --app shop.tasks worker --pool solo --without-mingle --without-gossip
    depends_on: *ready
    restart: unless-stopped

volumes:
  database:
