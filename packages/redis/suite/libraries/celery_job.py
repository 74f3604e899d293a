# Celery runs a task, with Redis as both broker and result backend.
import sys

from celery import Celery
from celery.contrib.testing.worker import start_worker

url = f"redis://127.0.0.1:{sys.argv[1]}"
app = Celery("sums", broker=url, backend=url)


@app.task
def add(a, b):
    return a + b


with start_worker(app, perform_ping_check=False, shutdown_timeout=60):
    assert add.delay(2, 3).get(timeout=60) == 5
print("a job", file=sys.__stdout__)
