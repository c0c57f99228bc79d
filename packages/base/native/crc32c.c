/*
 * CRC-32C as a Node-API addon: crc32c(bytes, start, end) -> number.
 *
 * It uses nothing of the C library, so that one binary runs with each of them. `scripts/native` builds it.
 */
#include <node_api.h>

#include "crc32c.h"

/* Tells a test whether the binary is of this source. */
__attribute__((used)) static const char source_hash[] = SOURCE_HASH;

static napi_value crc32c(napi_env env, napi_callback_info info) {
  napi_value arguments[3], result;
  size_t count = 3, length;
  void *data;
  uint32_t start, end;
  if (napi_get_cb_info(env, info, &count, arguments, NULL, NULL) != napi_ok) return NULL;
  if (count != 3 || napi_get_typedarray_info(env, arguments[0], NULL, &length, &data, NULL, NULL) != napi_ok ||
      napi_get_value_uint32(env, arguments[1], &start) != napi_ok ||
      napi_get_value_uint32(env, arguments[2], &end) != napi_ok || start > end || end > length) {
    napi_throw_range_error(env, NULL, "crc32c takes a Uint8Array and the bounds of a part of it");
    return NULL;
  }
  const uint32_t state = crc_update(0xffffffff, (const uint8_t *)data + start, end - start);
  return napi_create_uint32(env, ~state, &result) == napi_ok ? result : NULL;
}

/* Undefined, where the processor lacks the instructions. */
NAPI_MODULE_INIT() {
  napi_value function;
  if (!crc_init()) return NULL;
  return napi_create_function(env, "crc32c", NAPI_AUTO_LENGTH, crc32c, NULL, &function) == napi_ok ? function : NULL;
}
