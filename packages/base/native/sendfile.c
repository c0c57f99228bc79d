/*
 * Linux's calls for sending a file's pages to a socket without copying them, as a Node-API addon. Only nodes load it.
 * It also has the few other calls that they need and Node lacks.
 * Except for `verify`, all arguments are numbers. A negative result is an errno, as the kernel returns it.
 *
 * It is linked against no C library, and needs only functions that glibc and musl both have. `scripts/native` builds it.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <node_api.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "verify-batches.h"

/* Tells a test whether the binary is of this source. */
__attribute__((used)) static const char source_hash[] = SOURCE_HASH;

enum { ARGUMENTS_MAX = 4, BLOCK_BYTES = 4096, PAGES_AT_ONCE = 1024, DETACH_TRIES = 8 };
/* The number of `cachestat` (Linux 6.5) on both processors. Older headers lack it. */
enum { CACHESTAT = 451 };

static int64_t or_errno(int64_t result) { return result < 0 ? -errno : result; }

/* 1 if reading these bytes needs no disk, else 0. A page that is still being read does not count as cached. */
static int64_t are_cached(int file, int64_t position, int64_t length) {
  const int64_t page = getpagesize(), end = position + length;
  unsigned char states[PAGES_AT_ONCE];
  for (int64_t start = position - position % page; start < end; start += PAGES_AT_ONCE * page) {
    const int64_t bytes = end - start < PAGES_AT_ONCE * page ? end - start : PAGES_AT_ONCE * page;
    void *mapped = mmap(NULL, bytes, PROT_READ, MAP_SHARED, file, start);
    if (mapped == MAP_FAILED) return -errno;
    const int64_t result = or_errno(mincore(mapped, bytes, states));
    munmap(mapped, bytes);
    if (result < 0) return result;
    for (int64_t i = 0; i * page < bytes; i++)
      if (!(states[i] & 1)) return 0;
  }
  return 1;
}

/*
 * A tenth of the cost of `are_cached`, where the kernel and the file system can tell. `cachestat` also counts the pages
 * that a read-ahead is still filling. Those are the last ones, so the last byte must be readable at once.
 */
static int are_surely_cached(int file, int64_t position, int64_t length) {
  const int64_t page = getpagesize(), last = position + length - 1;
  const uint64_t range[2] = {position, length};
  uint64_t counts[5]; /* the first is that of cached pages */
  char byte;
  const struct iovec into = {&byte, 1};
  return syscall(CACHESTAT, (long)file, range, counts, 0L) == 0 && (int64_t)counts[0] > last / page - position / page &&
         syscall(SYS_preadv2, (long)file, &into, 1L, last, 0L, (long)RWF_NOWAIT) == 1;
}

/* Writes a block of the file over itself, past the cache. A block that ends the file is filled up with zeros. */
static int64_t rewrite_directly(int file, int64_t start) {
  char block[BLOCK_BYTES] __attribute__((aligned(BLOCK_BYTES))) = {0};
  for (int64_t filled = 0, got = 1; got > 0 && filled < BLOCK_BYTES; filled += got) {
    got = pread(file, block + filled, BLOCK_BYTES - filled, start + filled);
    if (got < 0) return -errno;
  }
  const int flags = fcntl(file, F_GETFL);
  if (flags < 0 || fcntl(file, F_SETFL, flags | O_DIRECT) < 0) return -errno;
  const int64_t written = or_errno(pwrite(file, block, BLOCK_BYTES, start));
  return fcntl(file, F_SETFL, flags) < 0 ? -errno : written;
}

/*
 * Takes the cached page that holds `position` away from the file. Sockets that refer to the page keep its content.
 *
 * A truncation does that by itself for all later pages. But it fills the rest of this page, which may be as large as
 * 2 MiB, with zeros, and later appends write into it. Only a direct write drops a page that is still referred to.
 */
static int64_t detach_page(int file, int64_t position) {
  for (int tries = 0;; tries++) {
    const int64_t cached = are_cached(file, position, 1);
    if (cached <= 0) return cached;
    if (tries == DETACH_TRIES) return -EBUSY;
    const int64_t written = rewrite_directly(file, position - position % BLOCK_BYTES);
    if (written < 0) return written;
  }
}

/* Sends two bytes of an empty file, and cuts the second one off. 1 if it still arrives, else 0. */
static int64_t try_cut(int file, const int *sockets) {
  char bytes[2] = {1, 1};
  off_t position = 0;
  if (pwrite(file, bytes, 2, 0) < 0 || sendfile(sockets[0], file, &position, 2) < 0) return -errno;
  const int64_t detached = detach_page(file, 1);
  if (detached < 0) return detached;
  if (ftruncate(file, 1) < 0) return -errno;
  return read(sockets[1], bytes, 2) == 2 && bytes[1] == 1;
}

static int64_t call_send(const int64_t *a) {
  off_t position = a[2];
  return or_errno(sendfile(a[0], a[1], &position, a[3]));
}

static int64_t call_cork(const int64_t *a) {
  const int is_corked = a[1];
  return or_errno(setsockopt(a[0], IPPROTO_TCP, TCP_CORK, &is_corked, sizeof is_corked));
}

static int64_t call_cached(const int64_t *a) {
  return are_surely_cached(a[0], a[1], a[2]) ? 1 : are_cached(a[0], a[1], a[2]);
}

static int64_t call_detach(const int64_t *a) { return detach_page(a[0], a[1]); }

static int64_t call_drop(const int64_t *a) { return -posix_fadvise(a[0], a[1], a[2], POSIX_FADV_DONTNEED); }

/*
 * 1 if no other descriptor or mapping of any process has this file open. The kernel grants a write lease only then. An
 * `open` while the lease lasts sends us a signal: SIGURG is ignored, but the default, SIGIO, would end the process.
 */
static int64_t call_alone(const int64_t *a) {
  if (fcntl(a[0], F_SETSIG, SIGURG) < 0 || fcntl(a[0], F_SETLEASE, F_WRLCK) < 0) return -errno;
  return fcntl(a[0], F_SETLEASE, F_UNLCK) < 0 ? -errno : 1;
}

/* Tries the file system of an open folder with a file that has no name. */
static int64_t call_probe(const int64_t *a) {
  /* With larger pages the cache's units can exceed 2 MiB, and `file-removal.ts` would cut through them. */
  if (getpagesize() != BLOCK_BYTES) return 0;
  int sockets[2];
  const int file = openat(a[0], ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (file < 0) return -errno;
  int64_t result = or_errno(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, sockets));
  if (result == 0) {
    result = try_cut(file, sockets);
    close(sockets[0]);
    close(sockets[1]);
  }
  close(file);
  return result;
}

/* Only glibc has it. Other C libraries give freed memory back by themselves. */
extern int malloc_trim(size_t) __attribute__((weak));

static int64_t call_trim(const int64_t *a) { return malloc_trim == NULL ? 0 : malloc_trim(0); }

/* The exit watchdog. From the first stop signal on, it ends the process unless the main thread keeps calling `watch`. */
enum { RUNNING, STOPPING, EXITING };
static atomic_int phase, seconds_left, exit_code;
static struct sigaction node_actions[SIGTERM + 1];

static void on_stop_signal(int number, siginfo_t *info, void *context) {
  int running = RUNNING;
  atomic_compare_exchange_strong(&phase, &running, STOPPING);
  node_actions[number].sa_sigaction(number, info, context);
}

static void *run_watchdog(void *unused) {
  static const char message[] = "error: the main thread hangs, probably in a file call, so the process ends without a clean "
                                "shutdown. Check the disk of the data directory\n";
  for (sigset_t pending;;) {
    sleep(1);
    /* A thread that waits for a network share runs no handler, so a signal that was meant for it stays pending. */
    sigpending(&pending);
    if (phase == RUNNING && !sigismember(&pending, SIGTERM) && !sigismember(&pending, SIGINT)) continue;
    if (seconds_left-- > 0) continue;
    /* The alarm ends the process if the output hangs too. */
    alarm(1);
    if (phase != EXITING) (void)!write(STDERR_FILENO, message, sizeof message - 1);
    _exit(exit_code);
  }
}

static void observe_signal(int number) {
  struct sigaction action;
  if (sigaction(number, NULL, &action) < 0 || action.sa_handler == SIG_DFL || action.sa_handler == SIG_IGN) return;
  node_actions[number] = action;
  action.sa_sigaction = on_stop_signal;
  action.sa_flags |= SA_SIGINFO;
  sigaction(number, &action, NULL);
}

static int64_t call_watch(const int64_t *a) {
  static int is_started;
  seconds_left = a[0];
  exit_code = a[1];
  if (a[2] != RUNNING) phase = a[2];
  if (is_started) return 0;
  /* The thread inherits this mask. `sigpending` reports only blocked signals. */
  sigset_t all, before;
  pthread_t thread;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const int error = pthread_create(&thread, NULL, run_watchdog, NULL);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  if (error != 0) return -error;
  is_started = 1;
  observe_signal(SIGTERM);
  observe_signal(SIGINT);
  return 0;
}

typedef struct {
  const char *name;
  size_t arguments;
  int64_t (*run)(const int64_t *);
} call_t;

static const call_t calls[] = {
    {"send", 4, call_send},     {"cork", 2, call_cork},   {"cached", 3, call_cached},
    {"detach", 2, call_detach}, {"probe", 1, call_probe}, {"drop", 3, call_drop},
    {"alone", 1, call_alone},   {"trim", 0, call_trim},   {"watch", 3, call_watch},
};

static napi_value invoke(napi_env env, napi_callback_info info) {
  napi_value values[ARGUMENTS_MAX], result;
  int64_t numbers[ARGUMENTS_MAX];
  size_t count = ARGUMENTS_MAX;
  void *data;
  if (napi_get_cb_info(env, info, &count, values, NULL, &data) != napi_ok) return NULL;
  const call_t *call = data;
  for (size_t i = 0; i < call->arguments; i++) {
    if (napi_get_value_int64(env, values[i], &numbers[i]) != napi_ok || numbers[i] < 0) {
      napi_throw_range_error(env, NULL, "the calls of this addon take numbers that are not negative");
      return NULL;
    }
  }
  return napi_create_int64(env, call->run(numbers), &result) == napi_ok ? result : NULL;
}

NAPI_MODULE_INIT() {
  for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
    napi_value function;
    if (napi_create_function(env, calls[i].name, NAPI_AUTO_LENGTH, invoke, (void *)&calls[i], &function) != napi_ok ||
        napi_set_named_property(env, exports, calls[i].name, function) != napi_ok)
      return NULL;
  }
  napi_value verify;
  if (crc_init() && (napi_create_function(env, "verify", NAPI_AUTO_LENGTH, start_verification, NULL, &verify) != napi_ok ||
                     napi_set_named_property(env, exports, "verify", verify) != napi_ok))
    return NULL;
  return exports;
}
