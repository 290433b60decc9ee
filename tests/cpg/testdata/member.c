/* member BYTES COUNT: joins the group "lab" and prints its events. Once the group has three members, it multicasts COUNT
 * numbered messages, one at a time. It exits with 2 when a call fails, and with 3 for a damaged message.
 * Like dlm_controld, it reads its quorum connection first. It prints those events to stderr, and exits with 4 if one
 * reports the loss of a node before the group has. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>

static unsigned self, started, in_flight;
static size_t size;
static uint64_t last_ring;

static void check(cs_error_t e)
{
	if (e != CS_OK) {
		printf("failed %d\n", e);
		exit(2);
	}
}

static void deliver(cpg_handle_t h, const struct cpg_name *g, uint32_t node, uint32_t pid, void *data, size_t n)
{
	unsigned number;
	memcpy(&number, data, sizeof number);
	for (size_t i = sizeof number; i < n; i++)
		if (((unsigned char *)data)[i] != (number + i) % 251)
			exit(3);
	printf("message %u %u %zu\n", node, number, n);
	if (node == self)
		in_flight = 0;
}

static void change(cpg_handle_t h, const struct cpg_name *g, const struct cpg_address *members, size_t n,
		   const struct cpg_address *left, size_t n_left, const struct cpg_address *joined, size_t n_joined)
{
	printf("members %zu", n);
	for (size_t i = 0; i < n_left; i++)
		printf(" -%u:%u", left[i].nodeid, left[i].reason);
	for (size_t i = 0; i < n_joined; i++)
		printf(" +%u:%u", joined[i].nodeid, joined[i].reason);
	printf("\n");
	started |= n == 3;
}

static void ring(cpg_handle_t h, struct cpg_ring_id id, uint32_t n, const uint32_t *nodes)
{
	printf("ring of %u: %u.%llx\n", n, id.nodeid, (unsigned long long)id.seq);
	last_ring = id.seq;
}

static void verdict(quorum_handle_t h, uint32_t quorate, uint64_t ring, uint32_t n, uint32_t *nodes)
{
	static uint32_t before;
	if (started && n < before && ring > last_ring) {
		printf("a quorum event has overtaken the group change\n");
		exit(4);
	}
	fprintf(stderr, "quorate %u with %u\n", quorate, before = n);
}

int main(int argc, char **argv)
{
	cpg_model_v1_data_t model = {CPG_MODEL_V1, deliver, change, ring, 0};
	struct cpg_name group = {3, "lab"};
	struct pollfd fds[2] = {{.events = POLLIN}, {.events = POLLIN}};
	quorum_callbacks_t callbacks = {verdict};
	quorum_handle_t q;
	uint32_t type;
	cpg_handle_t h;
	unsigned count = atoi(argv[2]);
	unsigned char *data = malloc(size = atoi(argv[1]));

	setlinebuf(stdout);
	check(cpg_model_initialize(&h, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL));
	check(cpg_local_get(h, &self));
	check(cpg_fd_get(h, &fds[1].fd));
	check(quorum_initialize(&q, &callbacks, &type));
	check(quorum_fd_get(q, &fds[0].fd));
	check(quorum_trackstart(q, CS_TRACK_CHANGES));
	check(cpg_join(h, &group));
	for (unsigned number = 1;;) {
		if (started && !in_flight && number <= count) {
			struct iovec iov = {data, size};
			for (size_t i = 0; i < size; i++)
				data[i] = (number + i) % 251;
			memcpy(data, &number, sizeof number);
			usleep(2000);
			cs_error_t e = cpg_mcast_joined(h, CPG_TYPE_AGREED, &iov, 1);
			if (e != CS_ERR_TRY_AGAIN && e != CS_ERR_INTERRUPT) {
				check(e);
				number++, in_flight = 1;
			}
		}
		if (poll(fds, 2, 10) <= 0)
			continue;
		if (fds[0].revents)
			check(quorum_dispatch(q, CS_DISPATCH_ALL));
		if (fds[1].revents)
			check(cpg_dispatch(h, CS_DISPATCH_ALL));
	}
}
