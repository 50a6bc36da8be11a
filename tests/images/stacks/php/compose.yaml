# The bug: an order and the change of its stock are two transactions.
name: php

services:
  nginx:
    image: nginx:stable
    ports: ["8080:80"]
    volumes: ["./site.conf:/etc/nginx/conf.d/default.conf"]
    depends_on: [php]

  php:
    image: php:8.2-fpm
    volumes: ["./order.php:/var/www/order.php"]
    environment:
      DB_PASSWORD: &password only-for-tests-4d1e
      FIXED: ${FIXED:-no}
    depends_on: [db]

  db:
    image: mysql:9
    environment:
      MYSQL_ROOT_PASSWORD: *password
      MYSQL_DATABASE: shop
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/schema.sql"]
