# redis-py for the run `redis-growth`. The argument is a port.
import itertools
import sys
import threading
import time

from redis.cluster import RedisCluster

cluster = RedisCluster(host="127.0.0.1", port=int(sys.argv[1]), decode_responses=True)
output = threading.Lock()


def report(line):
    with output:
        print(line, flush=True)


def read():
    for at in itertools.count():
        try:
            cluster.get(f"key:{at % 20}")
        except Exception as error:
            report(f"error {error!r}")
        time.sleep(0.05)


def listen():
    reported = set()
    while True:
        try:
            message = subscriber.get_sharded_message()
        except Exception as error:
            if type(error) not in reported:
                report(f"error of the subscriber: {error!r}")
            reported.add(type(error))
            message = None
        if message is None:
            time.sleep(0.02)
        elif message["type"] == "smessage":
            report(f"message {message['data']}")


def scan():
    try:
        return list(cluster.scan_iter(count=1000))
    except KeyError as error:
        # redis-py fails a scan that is under way when a node leaves its map.
        print(f"  redis-py scans again: {error!r}", file=sys.stderr)
        return list(cluster.scan_iter(count=1000))


subscriber = cluster.pubsub()
for room in range(30):
    subscriber.ssubscribe(f"room:{room}")
for task in (read, listen):
    threading.Thread(target=task, daemon=True).start()
for _ in sys.stdin:
    keys = []
    try:
        keys = scan()
    except Exception as error:
        report(f"error {error!r}")
    report(f"keys {' '.join(keys)}")
