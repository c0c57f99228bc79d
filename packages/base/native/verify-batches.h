/*
 * Verifies the record batches of a file on a thread of Node's pool: `verify` of the sendfile addon. `PageCache.verify` has the contract.
 *
 * It reports only what is intact, so any failure just ends the result early.
 */
#include <node_api.h>
#include <stdlib.h>
#include <unistd.h>

#include "crc32c.h"

/* Positions in a batch's header. The length counts the bytes from EPOCH_AT, and the CRC covers those from CHECKED_AT. */
enum { LENGTH_AT = 8, EPOCH_AT = 12, MAGIC_AT = 16, CRC_AT = 17, CHECKED_AT = 21, LAST_DELTA_AT = 23, COUNT_AT = 57, HEADER_BYTES = 61 };
/* The window stays in the processor's cache. Reads start at a page, because a copy between unlike alignments can be five times as slow. */
enum { WINDOW_BYTES = 128 * 1024, WINDOW_ALIGNMENT = 4096, RANGES_MAX = 16 };
enum { FILE_IN, POSITION_IN, OFFSET_IN, END_POSITION_IN, EPOCH_IN, RANGE_BYTES_IN, RANGES_IN, INPUTS };

typedef struct {
  int64_t in[INPUTS];
  /* The position and the offset at which each range ends. */
  int64_t ends[RANGES_MAX][2];
  int ranges;
  napi_async_work work;
  napi_ref done;
} verification_t;

typedef struct {
  int file;
  int64_t start, end;
  uint8_t *bytes;
} window_t;

/* Moves the window, unless it has `needed` bytes from `position` on. NULL if they can't be read. */
static const uint8_t *window_at(window_t *window, int64_t position, int64_t needed) {
  if (position < window->start || position + needed > window->end) {
    window->start = position - position % WINDOW_ALIGNMENT;
    window->end = window->start + pread(window->file, window->bytes, WINDOW_BYTES, window->start);
  }
  return position + needed <= window->end ? window->bytes + (position - window->start) : NULL;
}

static uint32_t uint32_at(const uint8_t *at) { return (uint32_t)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3]; }
static int64_t int32_at(const uint8_t *at) { return (int32_t)uint32_at(at); }

static int has_checksum(window_t *window, int64_t position, int64_t end, uint32_t checksum) {
  uint32_t state = 0xffffffff;
  while (position < end) {
    const uint8_t *bytes = window_at(window, position, 1);
    if (bytes == NULL) return 0;
    const int64_t length = (end < window->end ? end : window->end) - position;
    state = crc_update(state, bytes, length);
    position += length;
  }
  return ~state == checksum;
}

static void run_verification(napi_env env, void *data) {
  verification_t *job = data;
  uint8_t bytes[WINDOW_BYTES] __attribute__((aligned(WINDOW_ALIGNMENT)));
  window_t window = {job->in[FILE_IN], 0, 0, bytes};
  int64_t position = job->in[POSITION_IN], offset = job->in[OFFSET_IN], range_start = position;
  for (const uint8_t *header; (header = window_at(&window, position, HEADER_BYTES)) != NULL;) {
    const int64_t end = position + EPOCH_AT + int32_at(header + LENGTH_AT), last_delta = int32_at(header + LAST_DELTA_AT);
    const uint64_t base_offset = (uint64_t)uint32_at(header) << 32 | uint32_at(header + 4);
    if (header[MAGIC_AT] != 2 || end < position + HEADER_BYTES || end > job->in[END_POSITION_IN]) return;
    if (base_offset != (uint64_t)offset || last_delta < 0 || int32_at(header + COUNT_AT) <= 0) return;
    if (int32_at(header + EPOCH_AT) != job->in[EPOCH_IN]) return;
    const int begins_range = job->ranges == 0 || end - range_start > job->in[RANGE_BYTES_IN];
    if (begins_range && (job->ranges == job->in[RANGES_IN] || job->ranges == RANGES_MAX)) return;
    if (!has_checksum(&window, position + CHECKED_AT, end, uint32_at(header + CRC_AT))) return;
    if (begins_range) job->ranges++, range_start = position;
    job->ends[job->ranges - 1][0] = position = end;
    job->ends[job->ranges - 1][1] = offset += last_delta + 1;
  }
}

/* The calls fail if the thread that asked is being terminated. */
static void end_verification(napi_env env, napi_status status, void *data) {
  verification_t *job = data;
  napi_value done, numbers, number;
  int is_ready = napi_get_reference_value(env, job->done, &done) == napi_ok && napi_create_array(env, &numbers) == napi_ok;
  for (int i = 0; is_ready && i < 2 * job->ranges; i++)
    is_ready = napi_create_int64(env, job->ends[i / 2][i % 2], &number) == napi_ok && napi_set_element(env, numbers, i, number) == napi_ok;
  napi_delete_reference(env, job->done);
  napi_delete_async_work(env, job->work);
  free(job);
  if (is_ready) napi_call_function(env, numbers, done, 1, &numbers, NULL);
}

static napi_value start_verification(napi_env env, napi_callback_info info) {
  napi_value values[INPUTS + 1], name;
  size_t count = INPUTS + 1;
  verification_t *job = calloc(1, sizeof *job);
  int is_ready = job != NULL && napi_get_cb_info(env, info, &count, values, NULL, NULL) == napi_ok;
  for (int i = 0; is_ready && i < INPUTS; i++) is_ready = napi_get_value_int64(env, values[i], &job->in[i]) == napi_ok;
  if (is_ready && napi_create_reference(env, values[INPUTS], 1, &job->done) == napi_ok &&
      napi_create_string_utf8(env, "millrace.verify", NAPI_AUTO_LENGTH, &name) == napi_ok &&
      napi_create_async_work(env, NULL, name, run_verification, end_verification, job, &job->work) == napi_ok &&
      napi_queue_async_work(env, job->work) == napi_ok)
    return NULL;
  free(job);
  napi_throw_error(env, NULL, "a verification could not be started: it takes seven numbers and a callback");
  return NULL;
}
