/* Preloaded into qemu, this makes its timers run SLOWDOWN times slower. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <poll.h>
#include <signal.h>
#include <time.h>

#define SECOND 1000000000LL
/* The slow clock is ahead by a year, so that timed waits on the real clock do not expire at once. */
#define AHEAD (365 * 86400 * SECOND)

static long long nanoseconds(const struct timespec *t) { return t->tv_sec * SECOND + t->tv_nsec; }
static struct timespec split(long long ns) { return (struct timespec){ns / SECOND, ns % SECOND}; }

int clock_gettime(clockid_t clock, struct timespec *t)
{
	static typeof(clock_gettime) *real;
	if (!real)
		real = dlsym(RTLD_NEXT, "clock_gettime");
	int result = real(clock, t);
	if (result == 0 && clock == CLOCK_MONOTONIC)
		*t = split(AHEAD + nanoseconds(t) / SLOWDOWN);
	return result;
}

int ppoll(struct pollfd *fds, nfds_t n, const struct timespec *timeout, const sigset_t *mask)
{
	static typeof(ppoll) *real;
	if (!real)
		real = dlsym(RTLD_NEXT, "ppoll");
	struct timespec longer = timeout ? split(nanoseconds(timeout) * SLOWDOWN) : split(0);
	return real(fds, n, timeout ? &longer : NULL, mask);
}
