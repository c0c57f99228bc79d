/*
 * The limit for paced.c's load: three servers that do only the socket calls, writes and flushes that it needs.
 *
 *   limit FOLDER RECORDS BYTES PARTITIONS RECORDS_PER_SECOND
 *
 * Each server is a process with one thread, and leads every third partition. A leader sends each batch to both followers.
 * All three append it to the partition's file and to their preallocated journal, which they flush once for all that has
 * arrived. After the three flushes the leader answers the producer, and the reader's long poll from memory. No server
 * delays anything. There are no checksums, indexes, elections or flushes of partition files.
 *
 * The first process is producer and reader. Like librdkafka, it sends one request for each partition's batch after 5 ms.
 * The first tenth warms up. Prints one JSON line: percentiles as paced.c does, and the cores that the servers used.
 * Build: gcc -O2 limit.c -o limit
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SERVERS 3
#define LINGER_SECONDS 0.005
#define JOURNAL_BYTES (16 << 20)
#define READ_BYTES (64 << 10)

enum kind { PRODUCE, PRODUCED, COPY, FLUSHED, FETCH, RECORDS, FETCHED };
/* A server's connections. */
enum { NEXT_PEER, PREVIOUS_PEER, PRODUCER, READER, LINKS };

/* Record i belongs to partition i % partitions. A batch has `count` of that partition's records, from `first` on. */
struct __attribute__((packed)) message {
  int kind, payload_bytes;
  long first, count; /* in FLUSHED, `count` is the number of the leader's batches so far */
};

struct queue {
  char *bytes;
  size_t start, end, capacity;
};

struct link {
  int socket;
  struct queue in, out;
  /* Between servers: the peer's batches that we have written and reported, and our batches that it has flushed. */
  long copied, reported, flushed;
};

struct server {
  struct link links[LINKS];
  int *files, journal, is_reader_waiting;
  long journal_position, committed;
  struct queue unflushed, uncommitted, unread;
};

struct latencies {
  double *ms;
  long count;
};

static const char *folder;
static long records;
static int record_bytes, partitions;
static double per_second, start_seconds;

static void check(int is_fine, const char *call) {
  if (is_fine) return;
  fprintf(stderr, "limit: %s: %s\n", call, strerror(errno));
  exit(1);
}

static double seconds_of(clockid_t clock) {
  struct timespec time;
  check(clock_gettime(clock, &time) == 0, "clock_gettime");
  return time.tv_sec + time.tv_nsec / 1e9;
}

static size_t length_of(const struct queue *queue) { return queue->end - queue->start; }

/* Returns the queue's end, with room for `size` bytes. */
static char *reserve(struct queue *queue, size_t size) {
  if (queue->start > 0 && queue->start >= length_of(queue)) {
    memmove(queue->bytes, queue->bytes + queue->start, length_of(queue));
    queue->end -= queue->start;
    queue->start = 0;
  }
  if (queue->end + size > queue->capacity) {
    queue->capacity = 2 * (queue->end + size);
    check((queue->bytes = realloc(queue->bytes, queue->capacity)) != NULL, "realloc");
  }
  return queue->bytes + queue->end;
}

/* Appends a copy of the message and of the payload that follows it. */
static void push(struct queue *queue, enum kind kind, const struct message *message) {
  size_t size = sizeof *message + message->payload_bytes;
  struct message *copy = memcpy(reserve(queue, size), message, size);
  copy->kind = kind;
  queue->end += size;
}

/* Returns the next whole message, or NULL. It is valid until the queue grows. */
static struct message *pop(struct queue *queue) {
  if (length_of(queue) < sizeof(struct message)) return NULL;
  struct message *message = (struct message *)(queue->bytes + queue->start);
  if (length_of(queue) < sizeof *message + message->payload_bytes) return NULL;
  queue->start += sizeof *message + message->payload_bytes;
  return message;
}

static void receive(struct link *link) {
  ssize_t size = read(link->socket, reserve(&link->in, READ_BYTES), READ_BYTES);
  check(size > 0, "read");
  link->in.end += size;
}

/* Returns whether a socket was full. Blocking instead could deadlock two servers. */
static int send_queued(struct link *links, int count) {
  int is_full = 0;
  for (struct link *link = links; link < links + count; link++) {
    if (length_of(&link->out) == 0) continue;
    ssize_t size = send(link->socket, link->out.bytes + link->out.start, length_of(&link->out), MSG_DONTWAIT);
    check(size > 0 || errno == EAGAIN, "send");
    link->out.start += MAX(size, 0);
    is_full |= length_of(&link->out) > 0;
  }
  return is_full;
}

static void connect_links(struct link *one, struct link *other) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
  socklen_t size = sizeof address;
  int listener = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  check(bind(listener, (struct sockaddr *)&address, size) == 0 && listen(listener, 1) == 0, "listen");
  check(getsockname(listener, (struct sockaddr *)&address, &size) == 0, "getsockname");
  one->socket = socket(AF_INET, SOCK_STREAM, 0);
  check(connect(one->socket, (struct sockaddr *)&address, size) == 0, "connect");
  check((other->socket = accept(listener, NULL, NULL)) >= 0, "accept");
  close(listener);
  setsockopt(one->socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  setsockopt(other->socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
}

/* The file has no name, so it disappears with the processes. */
static int new_file(void) {
  int file = open(folder, O_TMPFILE | O_WRONLY, 0600);
  check(file >= 0, folder);
  return file;
}

static void open_files(struct server *server) {
  server->files = calloc(partitions, sizeof(int));
  for (int partition = 0; partition < partitions; partition++) server->files[partition] = new_file();
  /* With written blocks a flush changes no metadata. Larger writes would make large folios, which cost more to flush. */
  static const char page[4096];
  server->journal = new_file();
  for (size_t size = 0; size < JOURNAL_BYTES; size += sizeof page)
    check(write(server->journal, page, sizeof page) == sizeof page, "write");
  check(fsync(server->journal) == 0, "fsync");
}

static void append(struct server *server, const struct message *batch) {
  ssize_t size = sizeof *batch + batch->payload_bytes;
  check(write(server->files[batch->first % partitions], batch, size) == size, "write");
  push(&server->unflushed, RECORDS, batch);
}

static void handle(struct server *server, struct link *link, const struct message *message) {
  switch (message->kind) {
  case PRODUCE:
    append(server, message);
    push(&server->uncommitted, RECORDS, message);
    push(&server->links[NEXT_PEER].out, COPY, message);
    push(&server->links[PREVIOUS_PEER].out, COPY, message);
    break;
  case COPY:
    append(server, message);
    link->copied++;
    break;
  case FLUSHED:
    link->flushed = message->count;
    break;
  case FETCH:
    server->is_reader_waiting = 1;
  }
}

/* A leader flushes a batch before it reads its sockets again, so it has flushed all that its followers report. */
static void answer_clients(struct server *server) {
  struct link *links = server->links;
  for (; server->committed < MIN(links[NEXT_PEER].flushed, links[PREVIOUS_PEER].flushed); server->committed++) {
    struct message *batch = pop(&server->uncommitted);
    push(&links[PRODUCER].out, PRODUCED, &(struct message){.first = batch->first, .count = batch->count});
    push(&server->unread, RECORDS, batch);
  }
  if (!server->is_reader_waiting || length_of(&server->unread) == 0) return;
  for (struct message *batch; (batch = pop(&server->unread));) push(&links[READER].out, RECORDS, batch);
  push(&links[READER].out, FETCHED, &(struct message){0});
  server->is_reader_waiting = 0;
}

static void flush_journal(struct server *server) {
  ssize_t size = server->unflushed.end;
  if (size == 0) return;
  if (server->journal_position + size > JOURNAL_BYTES) server->journal_position = 0;
  check(pwrite(server->journal, server->unflushed.bytes, size, server->journal_position) == size, "pwrite");
  check(fdatasync(server->journal) == 0, "fdatasync");
  server->journal_position += size;
  server->unflushed.end = 0;
  for (struct link *peer = server->links; peer <= server->links + PREVIOUS_PEER; peer++) {
    if (peer->reported < peer->copied) push(&peer->out, FLUSHED, &(struct message){.count = peer->copied});
    peer->reported = peer->copied;
  }
}

static _Noreturn void serve(struct server *server) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  int epoll = epoll_create1(0);
  for (struct link *link = server->links; link < server->links + LINKS; link++)
    check(epoll_ctl(epoll, EPOLL_CTL_ADD, link->socket, &(struct epoll_event){EPOLLIN, {link}}) == 0, "epoll_ctl");
  for (;;) {
    struct epoll_event events[LINKS];
    int ready = epoll_wait(epoll, events, LINKS, send_queued(server->links, LINKS) ? 1 : -1);
    for (int i = 0; i < ready; i++) {
      struct link *link = events[i].data.ptr;
      receive(link);
      for (struct message *message; (message = pop(&link->in));) handle(server, link, message);
    }
    answer_clients(server);
    send_queued(server->links, LINKS);
    flush_journal(server);
  }
}

/* The clients' connections: first the producer's to each server, then the reader's. */
static struct link clients[2 * SERVERS];
static struct latencies acknowledgements, reads;
static pid_t pids[SERVERS];

static double seconds_since_due(long record) {
  return seconds_of(CLOCK_MONOTONIC) - start_seconds - record / per_second;
}

static void note(struct latencies *latencies, const struct message *batch) {
  for (long i = 0; i < batch->count; i++)
    latencies->ms[latencies->count++] = 1000 * seconds_since_due(batch->first + i * partitions);
}

/* Sends the queued requests, then waits for answers for at most `seconds`, which is below 1. */
static void poll_clients(double seconds) {
  struct pollfd polled[2 * SERVERS];
  send_queued(clients, 2 * SERVERS);
  for (int i = 0; i < 2 * SERVERS; i++) polled[i] = (struct pollfd){clients[i].socket, POLLIN, 0};
  ppoll(polled, 2 * SERVERS, &(struct timespec){0, seconds * 1e9}, NULL);
  for (int i = 0; i < 2 * SERVERS; i++) {
    if (polled[i].revents) receive(&clients[i]);
    for (struct message *message; (message = pop(&clients[i].in));) {
      if (message->kind == FETCHED)
        push(&clients[i].out, FETCH, message);
      else
        note(message->kind == PRODUCED ? &acknowledgements : &reads, message);
    }
  }
}

/* Sends the batches that begin with one of these records. */
static void produce(long from, long end) {
  long batch_records = 1 + LINGER_SECONDS * per_second / partitions;
  struct message *batch = calloc(1, sizeof *batch + batch_records * record_bytes);
  for (long first = from; first < end; first++) {
    if (first / partitions % batch_records != 0) continue;
    for (double wait; (wait = LINGER_SECONDS - seconds_since_due(first)) > 0;) poll_clients(MIN(wait, 0.1));
    long count = MIN(batch_records, 1 + (records - 1 - first) / partitions);
    *batch = (struct message){PRODUCE, count * record_bytes, first, count};
    push(&clients[first % partitions % SERVERS].out, PRODUCE, batch);
    send_queued(clients, SERVERS);
  }
  free(batch);
}

static void start_servers(void) {
  static struct server servers[SERVERS];
  for (int i = 0; i < SERVERS; i++) {
    open_files(&servers[i]);
    connect_links(&servers[i].links[NEXT_PEER], &servers[(i + 1) % SERVERS].links[PREVIOUS_PEER]);
    connect_links(&clients[i], &servers[i].links[PRODUCER]);
    connect_links(&clients[SERVERS + i], &servers[i].links[READER]);
    push(&clients[SERVERS + i].out, FETCH, &(struct message){0});
  }
  for (int i = 0; i < SERVERS; i++) {
    check((pids[i] = fork()) >= 0, "fork");
    if (pids[i] == 0) serve(&servers[i]);
  }
}

static double servers_cpu_seconds(void) {
  double sum = 0;
  for (int i = 0; i < SERVERS; i++) {
    clockid_t clock;
    check((errno = clock_getcpuclockid(pids[i], &clock)) == 0, "clock_getcpuclockid");
    sum += seconds_of(clock);
  }
  return sum;
}

static int by_value(const void *a, const void *b) {
  double difference = *(const double *)a - *(const double *)b;
  return difference < 0 ? -1 : difference > 0;
}

static double warm_percentile(struct latencies *latencies, int percent) {
  double *warm = latencies->ms + records / 10;
  long count = records - records / 10;
  qsort(warm, count, sizeof(double), by_value);
  return warm[count * percent / 100];
}

int main(int argc, char **argv) {
  if (argc != 6 || (records = atol(argv[2])) <= 0 || (record_bytes = atoi(argv[3])) <= 0 ||
      (partitions = atoi(argv[4])) <= 0 || (per_second = atof(argv[5])) <= 0) {
    fprintf(stderr, "usage: limit FOLDER RECORDS BYTES PARTITIONS RECORDS_PER_SECOND\n");
    return 2;
  }
  folder = argv[1];
  start_servers();
  acknowledgements.ms = calloc(records, sizeof(double));
  reads.ms = calloc(records, sizeof(double));
  start_seconds = seconds_of(CLOCK_MONOTONIC);
  produce(0, records / 10);
  double warm_seconds = seconds_of(CLOCK_MONOTONIC), warm_cpu_seconds = servers_cpu_seconds();
  produce(records / 10, records);
  while (acknowledgements.count < records || reads.count < records) {
    if (waitpid(-1, NULL, WNOHANG) != 0) return 1; /* a server has failed */
    poll_clients(0.001);
  }
  double cores = (servers_cpu_seconds() - warm_cpu_seconds) / (seconds_of(CLOCK_MONOTONIC) - warm_seconds);
  for (int i = 0; i < SERVERS; i++) kill(pids[i], SIGKILL);
  while (wait(NULL) > 0) continue;
  printf("{\"cores\":%.4f,\"p50Ms\":%.3f,\"p99Ms\":%.3f,\"ackP50Ms\":%.3f,\"ackP99Ms\":%.3f}\n", cores,
         warm_percentile(&reads, 50), warm_percentile(&reads, 99), warm_percentile(&acknowledgements, 50),
         warm_percentile(&acknowledgements, 99));
  return 0;
}
