/* cpgload: a libcpg client for `make bench BENCH=cpg`.
 *
 *   cpgload                        listens, and prints each group change with its Unix time in microseconds
 *   cpgload BYTES WINDOW SECONDS   multicasts with at most WINDOW messages in flight, then prints the messages per
 *                                  second that all members have received, and the median microseconds until its own
 *                                  delivery
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <corosync/cpg.h>

enum kind { DATA, END, RECEIPT };
struct header { long long sent; enum kind kind; };

#define MAX_SAMPLES 4000000
static int latencies[MAX_SAMPLES];
static long delivered;
static unsigned members, receipts, receipts_due;
static int is_sender;

static long long now(void)
{
	struct timespec t;
	clock_gettime(CLOCK_REALTIME, &t);
	return t.tv_sec * 1000000LL + t.tv_nsec / 1000;
}

static void check(cs_error_t e)
{
	if (e != CS_OK) {
		fprintf(stderr, "cpgload: libcpg returned %d\n", e);
		exit(1);
	}
}

static void deliver(cpg_handle_t h, const struct cpg_name *g, uint32_t node, uint32_t pid, void *data, size_t n)
{
	struct header m;
	memcpy(&m, data, sizeof m);
	if (m.kind == DATA && is_sender)
		latencies[delivered++ % MAX_SAMPLES] = now() - m.sent;
	receipts_due += m.kind == END && !is_sender;
	receipts += m.kind == RECEIPT;
}

static void change(cpg_handle_t h, const struct cpg_name *g, const struct cpg_address *all, size_t n,
		   const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	members = n;
	if (!is_sender)
		printf("%s %zu %lld\n", n_left && left[0].reason == CPG_REASON_NODEDOWN ? "nodedown" : "members", n, now());
}

/* multicast returns 0 under flow control. */
static int multicast(cpg_handle_t h, enum kind kind, size_t size)
{
	static char data[1 << 20];
	struct header m = {now(), kind};
	struct iovec iov = {data, size};
	memcpy(data, &m, sizeof m);
	cs_error_t e = cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1);
	if (e == CS_ERR_TRY_AGAIN)
		return 0;
	check(e);
	return 1;
}

static void dispatch(cpg_handle_t h, int timeout_ms)
{
	struct pollfd fd = {.events = POLLIN};
	check(cpg_fd_get(h, &fd.fd));
	if (poll(&fd, 1, timeout_ms) > 0)
		check(cpg_dispatch(h, CS_DISPATCH_ALL));
}

static int compare(const void *a, const void *b) { return *(const int *)a - *(const int *)b; }

static void measure(cpg_handle_t h, size_t size, long window, double seconds)
{
	while (members < 2)
		dispatch(h, 100);
	long sent = 0;
	long long began = now();
	while (now() - began < seconds * 1e6) {
		while (sent - delivered < window && multicast(h, DATA, size))
			sent++;
		dispatch(h, 1);
	}
	while (!multicast(h, END, sizeof(struct header)))
		dispatch(h, 1);
	while (receipts < members - 1)
		dispatch(h, 100);
	double rate = delivered * 1e6 / (now() - began);
	long n = delivered < MAX_SAMPLES ? delivered : MAX_SAMPLES;
	qsort(latencies, n, sizeof *latencies, compare);
	printf("%.0f %d\n", rate, latencies[n / 2]);
}

int main(int argc, char **argv)
{
	cpg_callbacks_t callbacks = {deliver, change};
	struct cpg_name group = {5, "bench"};
	cpg_handle_t h;

	setlinebuf(stdout);
	is_sender = argc == 4;
	check(cpg_initialize(&h, &callbacks));
	check(cpg_join(h, &group));
	while (!is_sender) {
		dispatch(h, receipts_due ? 1 : -1);
		if (receipts_due)
			receipts_due -= multicast(h, RECEIPT, sizeof(struct header));
	}
	measure(h, atoi(argv[1]), atoi(argv[2]), atof(argv[3]));
	return 0;
}
