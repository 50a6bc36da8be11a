create table orders (id text primary key);
create table outbox (n serial primary key, id text not null);
