"""An API that confirms each order by mail.

With DESIGN=marks-last it sends and then marks the order as confirmed, so a mail may come twice.
With DESIGN=marks-first a mail may be lost. SECURITY is none, starttls or tls.
"""

import json
import os
import smtplib
import socket
import sqlite3
import ssl
from email.message import EmailMessage
from email.utils import formatdate, make_msgid

HOST = "smtp.example.com"
db = sqlite3.connect("app.db", isolation_level=None)
db.executescript("pragma journal_mode = wal; create table if not exists confirmed (id primary key)")


def connect():
    if os.environ["SECURITY"] == "tls":
        context = ssl.create_default_context()
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        return smtplib.SMTP_SSL(HOST, 465, "shop", context=context)
    connection = smtplib.SMTP(HOST, 587, "shop")
    if os.environ["SECURITY"] == "starttls":
        connection.starttls(context=ssl.create_default_context())
    return connection


def send(order):
    mail = EmailMessage()
    mail["From"] = "Shop <shop@example.com>"
    mail["To"] = f"{order}@example.com"
    mail["Subject"] = f"Danke schön for {order}"
    mail["Date"] = formatdate()
    mail["Message-ID"] = make_msgid(domain="example.com")
    mail.set_content(f"{order} costs 5 €.\n.\n", cte="quoted-printable")
    mail.add_attachment(os.urandom(20), "application", "pdf", filename="invoice.pdf")
    with connect() as connection:
        connection.login("shop", "made-up")
        connection.send_message(mail)


def confirm(order):
    if db.execute("select 1 from confirmed where id = ?", [order]).fetchone():
        return 200
    if os.environ["DESIGN"] == "marks-first":
        db.execute("insert into confirmed values (?)", [order])
    try:
        send(order)
    except OSError as error:
        print(error, flush=True)
        return 502
    db.execute("insert or ignore into confirmed values (?)", [order])
    return 201


server = socket.create_server(("", 8000))
while True:
    with server.accept()[0] as peer:
        if request := peer.recv(65536):
            status = confirm(json.loads(request.partition(b"\r\n\r\n")[2])["id"])
            peer.sendall(b"HTTP/1.0 %d -\r\n\r\n" % status)
