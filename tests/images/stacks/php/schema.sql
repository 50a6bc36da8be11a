create table orders (id varchar(40) primary key, receipt_bytes int not null);
create table stock (item varchar(40) primary key, amount int not null);
insert into stock values ('tulips', 100);
