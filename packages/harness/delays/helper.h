// What delay-port.c and delay-syncs.c share. Each forks a helper that lives as long as a server, and then executes the server in its own
// place, so that signals and the CPU time of its process id belong to the server alone (src/real/lab/steady-delays.ts).
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_SECOND 1000000000
#define NEVER INT64_MAX

// The contents of a counter file, which the harness reads while the helper runs. The counts continue across restarts.
struct counters {
  uint64_t count;
  uint64_t total_ns;
};

static struct counters *open_counters(const char *path) {
  int file = open(path, O_RDWR | O_CREAT, 0644);
  if (file < 0 || ftruncate(file, sizeof(struct counters)) < 0) err(1, "%s", path);
  struct counters *counters = mmap(NULL, sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (counters == MAP_FAILED) err(1, "%s", path);
  close(file);
  return counters;
}

static void count_delay(struct counters *counters, int64_t ns) {
  __atomic_fetch_add(&counters->total_ns, ns, __ATOMIC_RELAXED);
  __atomic_fetch_add(&counters->count, 1, __ATOMIC_RELAXED);
}

static int64_t ns_of(struct timespec time) { return (int64_t)time.tv_sec * NS_PER_SECOND + time.tv_nsec; }

static int64_t now_ns(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return ns_of(time);
}

// Waits for an event, or until `due_ns` on the monotonic clock.
static void poll_until(struct pollfd *events, nfds_t count, int64_t due_ns) {
  int64_t left_ns = due_ns - now_ns(CLOCK_MONOTONIC);
  if (left_ns < 0) left_ns = 0;
  struct timespec timeout = {left_ns / NS_PER_SECOND, left_ns % NS_PER_SECOND};
  while (ppoll(events, count, due_ns == NEVER ? NULL : &timeout, NULL) < 0)
    if (errno != EINTR) err(1, "ppoll");
}

// Executes `command` in this process, and returns in a child that the kernel kills when the command ends.
static void continue_beside(char **command) {
  pid_t server = getpid();
  pid_t helper = fork();
  if (helper < 0) err(1, "fork");
  if (helper > 0) {
    execvp(command[0], command);
    err(127, "%s", command[0]);
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != server) exit(0);
  // By default a timer may be 50 microseconds late.
  prctl(PR_SET_TIMERSLACK, 1);
}
