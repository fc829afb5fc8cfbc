// Preloaded into a server, this adds an offset to its wall and monotonic clocks. The file in
// CLOCK_OFFSET_FILE holds three 64-bit integers: two offsets in nanoseconds, and the index of the
// current one, so that a reader never sees half of a write.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#define SECOND 1000000000LL
#define FIND_REAL(name) \
  static __typeof__(name) *real; \
  if (!real) real = dlsym(RTLD_NEXT, #name)

static volatile int64_t *offsets;

__attribute__((constructor)) static void map_offsets(void) {
  int file = open(getenv("CLOCK_OFFSET_FILE"), O_RDONLY);
  offsets = mmap(NULL, 24, PROT_READ, MAP_SHARED, file, 0);
  if (offsets == MAP_FAILED) abort();
  close(file);
}

static struct timespec shift(const struct timespec *time, int sign) {
  int64_t ns = time->tv_sec * SECOND + time->tv_nsec + (offsets ? sign * offsets[offsets[2]] : 0);
  if (ns < 0) ns = 0;
  return (struct timespec){ns / SECOND, ns % SECOND};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  FIND_REAL(clock_gettime);
  int result = real(clock, time);
  int is_cpu = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
  if (result == 0 && !is_cpu) *time = shift(time, 1);
  return result;
}

int gettimeofday(struct timeval *time, void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

// The kernel compares a deadline with the real clock.
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *lock, const struct timespec *end) {
  FIND_REAL(pthread_cond_timedwait);
  struct timespec real_end = shift(end, -1);
  return real(cond, lock, &real_end);
}
