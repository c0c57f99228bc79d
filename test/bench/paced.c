/*
 * A steady stream through librdkafka, and how long its records take from one end to the other.
 *
 *   paced BOOTSTRAP TOPIC RECORDS BYTES PARTITIONS RECORDS_PER_SECOND [property value]...
 *
 * One thread sends at the given pace with linger 5 ms and acks=all, another reads from the topic's end; each record
 * carries the moment at which it was due, so that a producer that is held up counts, too (no coordinated omission).
 * The first tenth warms up. Prints one JSON line: records read, failures, and percentiles in ms until a record is read and
 * until it is acknowledged. Says `paced: sending` on stderr when the first record is due.
 * Properties are the producer's, except `read.partitions`: the reader takes that many, though only PARTITIONS get records.
 * Build: gcc -O2 paced.c -lrdkafka -lpthread -o paced
 */
#include <librdkafka/rdkafka.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

struct stream {
  const char *bootstrap, *topic;
  long records;
  int bytes, partitions, read_partitions;
  double per_second;
  char **properties;
  int property_count;
  double *latencies_ms, *acknowledgements_ms;
  long read, acknowledged, failed;
  volatile int is_reading;
};

static double seconds_now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static void set_property(rd_kafka_conf_t *conf, const char *key, const char *value) {
  char error[256];
  if (rd_kafka_conf_set(conf, key, value, error, sizeof error) != RD_KAFKA_CONF_OK) {
    fprintf(stderr, "paced: %s\n", error);
    exit(2);
  }
}

static rd_kafka_t *open_client(rd_kafka_type_t type, rd_kafka_conf_t *conf) {
  char error[512];
  rd_kafka_t *client = rd_kafka_new(type, conf, error, sizeof error);
  if (!client) {
    fprintf(stderr, "paced: %s\n", error);
    exit(1);
  }
  return client;
}

static void on_delivery(rd_kafka_t *client, const rd_kafka_message_t *message, void *opaque) {
  struct stream *stream = opaque;
  (void)client;
  double due;
  memcpy(&due, message->payload, sizeof due);
  if (message->err)
    stream->failed++;
  else
    stream->acknowledgements_ms[stream->acknowledged++] = (seconds_now() - due) * 1000;
}

/* Tries again, because the partitions of a new topic may have no leader yet. */
static rd_kafka_topic_partition_list_t *end_offsets(rd_kafka_t *client, const struct stream *stream) {
  for (double deadline = seconds_now() + 60; seconds_now() < deadline; nanosleep(&(struct timespec){0, 50000000}, NULL)) {
    rd_kafka_topic_partition_list_t *ends = rd_kafka_topic_partition_list_new(stream->partitions);
    for (int partition = 0; partition < stream->partitions; partition++)
      rd_kafka_topic_partition_list_add(ends, stream->topic, partition)->offset = RD_KAFKA_OFFSET_END;
    int is_complete = !rd_kafka_offsets_for_times(client, ends, 10000);
    for (int i = 0; i < ends->cnt; i++) is_complete &= !ends->elems[i].err && ends->elems[i].offset >= 0;
    if (is_complete) return ends;
    rd_kafka_topic_partition_list_destroy(ends);
  }
  fprintf(stderr, "paced: no end offsets of %s\n", stream->topic);
  exit(1);
}

static void *read_all(void *argument) {
  struct stream *stream = argument;
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  set_property(conf, "bootstrap.servers", stream->bootstrap);
  set_property(conf, "fetch.wait.max.ms", "500");
  rd_kafka_t *client = open_client(RD_KAFKA_CONSUMER, conf);
  rd_kafka_topic_t *topic = rd_kafka_topic_new(client, stream->topic, NULL);
  rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
  rd_kafka_topic_partition_list_t *ends = end_offsets(client, stream);
  for (int idle = stream->partitions; idle < stream->read_partitions; idle++) rd_kafka_consume_start_queue(topic, idle, 0, queue);
  for (int i = 0; i < ends->cnt; i++) rd_kafka_consume_start_queue(topic, ends->elems[i].partition, ends->elems[i].offset, queue);
  stream->is_reading = 1;
  double deadline = seconds_now() + stream->records / stream->per_second + 60;
  while (stream->read + stream->failed < stream->records && seconds_now() < deadline) {
    /* one at a time: a call for many waits until it has them */
    rd_kafka_message_t *message = rd_kafka_consume_queue(queue, 100);
    if (!message) continue;
    double due;
    if (!message->err) {
      memcpy(&due, message->payload, sizeof due);
      stream->latencies_ms[stream->read++] = (seconds_now() - due) * 1000;
    }
    rd_kafka_message_destroy(message);
  }
  return NULL;
}

static void send_all(struct stream *stream) {
  rd_kafka_conf_t *conf = rd_kafka_conf_new();
  set_property(conf, "bootstrap.servers", stream->bootstrap);
  set_property(conf, "acks", "all");
  set_property(conf, "linger.ms", "5");
  for (int i = 0; i + 1 < stream->property_count; i += 2)
    if (strcmp(stream->properties[i], "read.partitions") != 0) set_property(conf, stream->properties[i], stream->properties[i + 1]);
  rd_kafka_conf_set_opaque(conf, stream);
  rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
  rd_kafka_t *client = open_client(RD_KAFKA_PRODUCER, conf);
  rd_kafka_topic_t *topic = rd_kafka_topic_new(client, stream->topic, NULL);
  char *value = calloc(1, stream->bytes);
  const struct rd_kafka_metadata *metadata;
  /* Connecting is not measured. If this fails, the producer keeps trying by itself. */
  if (!rd_kafka_metadata(client, 0, topic, &metadata, 10000)) rd_kafka_metadata_destroy(metadata);
  fputs("paced: sending\n", stderr);
  double start = seconds_now();
  for (long i = 0; i < stream->records; i++) {
    double due = start + i / stream->per_second;
    while (seconds_now() < due) rd_kafka_poll(client, 1);
    memcpy(value, &due, sizeof due);
    while (rd_kafka_produce(topic, i % stream->partitions, RD_KAFKA_MSG_F_COPY, value, stream->bytes, NULL, 0, NULL))
      rd_kafka_poll(client, 1);
  }
  rd_kafka_flush(client, 60000);
  free(value);
}

static int by_value(const void *a, const void *b) {
  double difference = *(const double *)a - *(const double *)b;
  return difference < 0 ? -1 : difference > 0;
}

/* Drops the tenth that warmed up, and sorts the rest. Returns how many remain. */
static long sort_warm(double **values, long count) {
  *values += count / 10;
  count -= count / 10;
  qsort(*values, count, sizeof(double), by_value);
  return count;
}

int main(int argc, char **argv) {
  if (argc < 7) {
    fprintf(stderr, "usage: paced BOOTSTRAP TOPIC RECORDS BYTES PARTITIONS RECORDS_PER_SECOND [property value]...\n");
    return 2;
  }
  struct stream stream = {.bootstrap = argv[1], .topic = argv[2], .records = atol(argv[3]), .bytes = atoi(argv[4]),
                          .partitions = atoi(argv[5]), .per_second = atof(argv[6]), .properties = argv + 7,
                          .property_count = argc - 7};
  for (int i = 7; i + 1 < argc; i += 2)
    if (strcmp(argv[i], "read.partitions") == 0) stream.read_partitions = atoi(argv[i + 1]);
  if (stream.bytes < (int)sizeof(double)) stream.bytes = sizeof(double);
  stream.latencies_ms = calloc(stream.records, sizeof(double));
  stream.acknowledgements_ms = calloc(stream.records, sizeof(double));
  pthread_t reader;
  pthread_create(&reader, NULL, read_all, &stream);
  while (!stream.is_reading) nanosleep(&(struct timespec){0, 1000000}, NULL);
  send_all(&stream);
  pthread_join(reader, NULL);
  double *latencies = stream.latencies_ms, *acks = stream.acknowledgements_ms;
  long counted = sort_warm(&latencies, stream.read), ack_count = sort_warm(&acks, stream.acknowledged);
  printf("{\"records\":%ld,\"failed\":%ld,\"p50Ms\":%.3f,\"p99Ms\":%.3f,\"maxMs\":%.3f,", stream.read,
         stream.records - stream.read, latencies[counted / 2], latencies[counted * 99 / 100], latencies[counted - 1]);
  printf("\"ackP50Ms\":%.3f,\"ackP99Ms\":%.3f}\n", acks[ack_count / 2], acks[ack_count * 99 / 100]);
  fflush(stdout);
  _Exit(stream.read == stream.records ? 0 : 1); /* tearing the clients down is not what is measured */
}
