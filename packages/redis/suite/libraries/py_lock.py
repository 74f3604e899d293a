# The lock of redis-py.
import sys

import redis

client = redis.Redis("127.0.0.1", int(sys.argv[1]))
with client.lock("lock:python", timeout=30) as lock:
    assert not client.lock("lock:python").acquire(blocking=False)
    lock.extend(30)
    assert client.ttl("lock:python") > 30
    lock.reacquire()
assert client.lock("lock:python", timeout=1).acquire(blocking=False)
print("excludes, extends, releases")
