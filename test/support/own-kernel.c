// A preloaded library that gives a process a private wall clock. The file /clock holds its offset in seconds, and setting the
// clock writes that file. The file /swaps simulates its swap.
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now) {
  int result = syscall(SYS_clock_gettime, clock, now);
  FILE *file = clock == CLOCK_REALTIME ? fopen("/clock", "r") : NULL;
  long offset;
  if (file && fscanf(file, "%ld", &offset) == 1) now->tv_sec += offset;
  if (file) fclose(file);
  return result;
}

int gettimeofday(struct timeval *now, void *zone) {
  struct timespec fine;
  int result = clock_gettime(CLOCK_REALTIME, &fine);
  *now = (struct timeval){fine.tv_sec, fine.tv_nsec / 1000};
  return result;
}

int clock_settime(clockid_t clock, const struct timespec *wanted) {
  FILE *file = fopen("/clock", "w");
  if (!file) return -1;
  fprintf(file, "%ld", (long)(wanted->tv_sec - time(NULL)));
  return fclose(file);
}

int settimeofday(const struct timeval *wanted, const struct timezone *zone) {
  return clock_settime(CLOCK_REALTIME, &(struct timespec){wanted->tv_sec, 0});
}

// This clock cannot be slewed.
int adjtimex(struct timex *state) {
  if (!(state->modes & ADJ_TICK)) state->tick = 10000;
  return TIME_OK;
}

int swapoff(const char *path) { return truncate("/swaps", 0); }
