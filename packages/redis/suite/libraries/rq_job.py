# RQ runs a job.
import sys

from redis import Redis
from rq import Queue, Worker

connection = Redis("127.0.0.1", int(sys.argv[1]))
queue = Queue(connection=connection)
job = queue.enqueue("operator.add", 2, 3)
Worker([queue], connection=connection).work(burst=True, logging_level="ERROR")
assert job.result == 5
print("a job")
