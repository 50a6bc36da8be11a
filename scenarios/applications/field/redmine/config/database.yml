# Rails takes the address and the login from DATABASE_URL.
production:
  adapter: postgresql
  encoding: utf8
