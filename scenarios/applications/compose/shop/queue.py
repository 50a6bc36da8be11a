from celery import Celery

app = Celery(broker="redis://redis:6379/0")
# By default, the task of a worker that has died comes back only after an hour.
app.conf.broker_transport_options = {"visibility_timeout": 5}
