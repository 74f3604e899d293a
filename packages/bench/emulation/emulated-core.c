// A preloaded library that lets many Node processes on few cores run as if each had a core and a disk of its own. The method is time
// dilation (Gupta et al., "DieCast", NSDI 2008): all clocks run slower by a factor, and each server gets that fraction of a real core.
//
// EMULATED_CLOCK names the file through which src/runs/machines/emulation.ts sets the factor. A process with EMULATED_CORE is a server:
// its main thread is throttled. Other processes only share the clock. No process really syncs.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_MS 1000000
#define NS_PER_SECOND 1000000000
// A thread may be this far ahead of its emulated core, or behind it, in emulated time. A sleep before every write would cost too much CPU.
#define TOLERANCE_NS 100000
// A waiting event loop notices a new factor within this real time.
#define POLL_MS_MAX 20

// The function of the C library that this file hides.
#define ORIGINAL(name) \
  ({ \
    static __typeof__(name) *original; \
    if (original == NULL) original = dlsym(RTLD_NEXT, #name); \
    original; \
  })

// A period with one factor. It began when the real and the emulated monotonic clock had these values.
struct period {
  double real_ns, emulated_ns, factor, is_throttled, sync_ns;
};

// The writer fills the next period before it changes the single byte `current`, so that readers need no lock.
static const struct {
  struct period periods[256];
  _Atomic uint8_t current;
} *shared;

// True only in the main thread of a server. No other thread uses `account`.
static __thread bool has_core;
// In real time: when the emulated core finishes the thread's work up to the CPU time `cpu_ns`, which is 0 without the throttle.
static struct {
  int64_t cpu_ns, finished_at_ns;
} account;

__attribute__((constructor)) static void map_clock(void) {
  const char *name = getenv("EMULATED_CLOCK");
  if (name == NULL) errx(1, "EMULATED_CLOCK is not set");
  int file = open(name, O_RDONLY);
  void *mapped = mmap(NULL, sizeof *shared, PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) err(1, "%s", name);
  close(file);
  shared = mapped;
  has_core = getenv("EMULATED_CORE") != NULL;
}

static struct period current_period(void) {
  // The constructor of another library may read a clock before `map_clock` has run.
  return shared == NULL ? (struct period){.factor = 1} : shared->periods[shared->current];
}

static int64_t to_ns(struct timespec time) { return (int64_t)time.tv_sec * NS_PER_SECOND + time.tv_nsec; }

static struct timespec from_ns(int64_t ns) { return (struct timespec){ns / NS_PER_SECOND, ns % NS_PER_SECOND}; }

static int64_t real_ns(clockid_t clock) {
  struct timespec time;
  ORIGINAL(clock_gettime)(clock, &time);
  return to_ns(time);
}

static void sleep_ns(int64_t ns) {
  struct timespec time = from_ns(ns);
  clock_nanosleep(CLOCK_MONOTONIC, 0, &time, NULL);
}

static int64_t monotonic_ns(void) {
  // A period becomes visible shortly after its beginning, which could otherwise set the clock back.
  static __thread int64_t latest_ns;
  struct period period = current_period();
  int64_t ns = period.emulated_ns + (real_ns(CLOCK_MONOTONIC) - period.real_ns) / period.factor;
  if (shared == NULL) return ns;
  if (ns > latest_ns) latest_ns = ns;
  return latest_ns;
}

static int64_t wall_ns(void) {
  static _Atomic int64_t boot_ns;
  if (boot_ns == 0) boot_ns = real_ns(CLOCK_REALTIME) - real_ns(CLOCK_MONOTONIC);
  return boot_ns + monotonic_ns();
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE) *time = from_ns(monotonic_ns());
  else if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) *time = from_ns(wall_ns());
  else return ORIGINAL(clock_gettime)(clock, time);
  return 0;
}

int gettimeofday(struct timeval *time, void *zone) {
  struct timespec now = from_ns(wall_ns());
  TIMESPEC_TO_TIMEVAL(time, &now);
  return 0;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
  // A condition does not reveal its clock, but the two clocks are decades apart.
  int64_t now_ns = to_ns(*deadline) > wall_ns() / 2 ? wall_ns() : monotonic_ns();
  int64_t wait_ns = to_ns(*deadline) > now_ns ? (to_ns(*deadline) - now_ns) * current_period().factor : 0;
  struct timespec real_deadline = from_ns(real_ns(CLOCK_MONOTONIC) + wait_ns);
  return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, &real_deadline);
}

static int poll_until(int file, struct epoll_event *events, int events_max, int64_t deadline_ns, const sigset_t *mask) {
  for (;;) {
    double left_ms = (deadline_ns - monotonic_ns()) * current_period().factor / NS_PER_MS;
    if (left_ms <= 0) return 0;
    int count = ORIGINAL(epoll_pwait)(file, events, events_max, left_ms < POLL_MS_MAX ? left_ms + 1 : POLL_MS_MAX, mask);
    if (count != 0) return count;
  }
}

int epoll_pwait(int file, struct epoll_event *events, int events_max, int timeout_ms, const sigset_t *mask) {
  int64_t began_ns = real_ns(CLOCK_MONOTONIC);
  int count = timeout_ms <= 0 ? ORIGINAL(epoll_pwait)(file, events, events_max, timeout_ms, mask)
                              : poll_until(file, events, events_max, monotonic_ns() + (int64_t)timeout_ms * NS_PER_MS, mask);
  // Node counts this wait as idle time, so the emulated core must do no work in it.
  if (has_core && timeout_ms != 0) account.finished_at_ns += real_ns(CLOCK_MONOTONIC) - began_ns;
  return count;
}

int epoll_wait(int file, struct epoll_event *events, int events_max, int timeout_ms) {
  return epoll_pwait(file, events, events_max, timeout_ms, NULL);
}

// Sleeps until the emulated core has finished the thread's work. It is enough to do so before writes, because only they show the work to
// other processes. Node counts the sleep as busy time of its event loop.
static void wait_for_core(void) {
  if (!has_core) return;
  struct period period = current_period();
  if (!period.is_throttled) {
    account.cpu_ns = 0;
    return;
  }
  int64_t cpu_ns = real_ns(CLOCK_THREAD_CPUTIME_ID);
  int64_t now_ns = real_ns(CLOCK_MONOTONIC);
  int64_t tolerance_ns = TOLERANCE_NS * period.factor;
  int64_t ahead_ns = account.cpu_ns == 0 ? 0 : account.finished_at_ns - now_ns + (cpu_ns - account.cpu_ns) * period.factor;
  account.finished_at_ns = now_ns + (ahead_ns < -tolerance_ns ? -tolerance_ns : ahead_ns);
  account.cpu_ns = cpu_ns;
  if (ahead_ns <= tolerance_ns) return;
  sleep_ns(ahead_ns);
  // The CPU time of the sleep itself is not the server's work.
  account.cpu_ns = real_ns(CLOCK_THREAD_CPUTIME_ID);
}

ssize_t write(int file, const void *bytes, size_t count) {
  wait_for_core();
  return ORIGINAL(write)(file, bytes, count);
}

ssize_t writev(int file, const struct iovec *parts, int count) {
  wait_for_core();
  return ORIGINAL(writev)(file, parts, count);
}

int fdatasync(int file) {
  struct period period = current_period();
  if (!period.is_throttled) return 0;
  sleep_ns(period.sync_ns * period.factor);
  // Redis syncs in its main thread, whose emulated core must do no work meanwhile.
  if (has_core) account.finished_at_ns += period.sync_ns * period.factor;
  return 0;
}

int fsync(int file) { return fdatasync(file); }
