/*
 * CRC-32C by the processor's own instructions, for both addons. It uses nothing of the C library.
 *
 * A message is a polynomial, and its checksum a remainder. So 16 bytes may be multiplied forward over the bytes behind
 * them and added there without changing the remainder ("folding"). Eight such pieces of 16 bytes go through the message
 * side by side, 128 bytes a step, and what is left is a message of 128 bytes, for which the CRC instruction is quick enough.
 */
#include <stddef.h>
#include <stdint.h>

enum { PIECES = 8, STEP = 16 * PIECES, FOLD_MIN_BYTES = 256 };

#if defined(__x86_64__)
#include <cpuid.h>
#include <immintrin.h>

#define WITH_CRC __attribute__((target("sse4.2,crc32")))
#define WITH_FOLDING __attribute__((target("sse4.2,crc32,pclmul")))
#define WITH_WIDE_FOLDING __attribute__((target("sse4.2,crc32,pclmul,avx2,vpclmulqdq")))

WITH_CRC static uint32_t crc_8_bytes(uint32_t state, uint64_t word) { return (uint32_t)_mm_crc32_u64(state, word); }
WITH_CRC static uint32_t crc_byte(uint32_t state, uint8_t byte) { return _mm_crc32_u8(state, byte); }

#elif defined(__aarch64__)
#include <arm_acle.h>
#include <arm_neon.h>
#include <sys/auxv.h>

#define WITH_CRC __attribute__((target("+crc")))
#define WITH_FOLDING __attribute__((target("+crc+crypto")))

WITH_CRC static uint32_t crc_8_bytes(uint32_t state, uint64_t word) { return __crc32cd(state, word); }
WITH_CRC static uint32_t crc_byte(uint32_t state, uint8_t byte) { return __crc32cb(state, byte); }

#else
#error "no instructions known for this processor"
#endif

/* Words in memory may lie anywhere; both processors read them there, in this byte order. */
typedef uint64_t __attribute__((aligned(1), may_alias)) word_t;

WITH_CRC static uint32_t crc_words(uint32_t state, const uint8_t *bytes, size_t length) {
  const uint8_t *end = bytes + length;
  for (; end - bytes >= 8; bytes += 8) state = crc_8_bytes(state, *(const word_t *)bytes);
  for (; bytes < end; bytes++) state = crc_byte(state, *bytes);
  return state;
}

/* x^n modulo the polynomial, as a factor for multiplications without carry: their product has one bit less than its place. */
static uint64_t power_of_x(unsigned n) {
  uint32_t power = 0x80000000; /* 1: the highest bit stands for x^0 */
  while (n-- > 0) power = (power >> 1) ^ (power & 1 ? 0x82f63b78 : 0);
  return (uint64_t)power << 1;
}

/* Factors that carry the first and the second 8 of 16 bytes over one step. */
static uint64_t over_step[2];
static int folds, folds_wide;

#if defined(__x86_64__)

typedef __m128i piece_t;
WITH_FOLDING static piece_t load(const uint8_t *bytes) { return _mm_loadu_si128((const __m128i *)bytes); }
WITH_FOLDING static piece_t sum(piece_t a, piece_t b) { return _mm_xor_si128(a, b); }
WITH_FOLDING static piece_t over(piece_t piece, piece_t factors) {
  return sum(_mm_clmulepi64_si128(piece, factors, 0x00), _mm_clmulepi64_si128(piece, factors, 0x11));
}

/* Two pieces at a time, where the processor has the registers: twice as quick. */
WITH_WIDE_FOLDING static __m256i over_wide(__m256i pieces, __m256i factors, const uint8_t *next) {
  __m256i first = _mm256_clmulepi64_epi128(pieces, factors, 0x00);
  __m256i second = _mm256_clmulepi64_epi128(pieces, factors, 0x11);
  return _mm256_xor_si256(_mm256_xor_si256(first, second), _mm256_loadu_si256((const __m256i *)next));
}
WITH_WIDE_FOLDING static const uint8_t *fold_wide(piece_t *pieces, const uint8_t *bytes, const uint8_t *end) {
  const __m256i factors = _mm256_broadcastsi128_si256(load((const uint8_t *)over_step));
  __m256i *pairs = (__m256i *)pieces, a = pairs[0], b = pairs[1], c = pairs[2], d = pairs[3];
  for (; end - bytes >= STEP; bytes += STEP) {
    a = over_wide(a, factors, bytes);
    b = over_wide(b, factors, bytes + 32);
    c = over_wide(c, factors, bytes + 64);
    d = over_wide(d, factors, bytes + 96);
  }
  pairs[0] = a, pairs[1] = b, pairs[2] = c, pairs[3] = d;
  return bytes;
}

static int has(unsigned features) {
  unsigned a, b, c, d;
  return __get_cpuid(1, &a, &b, &c, &d) && (c & features) == features;
}
static int can_crc(void) { return has(bit_SSE4_2); }
static int can_fold(void) { return has(bit_SSE4_2 | bit_PCLMUL); }
static int can_fold_wide(void) {
  unsigned a, b, c, d, saved, high;
  if (!has(bit_PCLMUL | bit_AVX | bit_OSXSAVE)) return 0;
  /* The operating system has to keep the wide registers, too. */
  __asm__("xgetbv" : "=a"(saved), "=d"(high) : "c"(0));
  return (saved & 6) == 6 && __get_cpuid_count(7, 0, &a, &b, &c, &d) && (b & bit_AVX2) && (c & bit_VPCLMULQDQ);
}

#else

typedef uint64x2_t piece_t;
WITH_FOLDING static piece_t load(const uint8_t *bytes) { return vreinterpretq_u64_u8(vld1q_u8(bytes)); }
WITH_FOLDING static piece_t sum(piece_t a, piece_t b) { return veorq_u64(a, b); }
WITH_FOLDING static piece_t over(piece_t piece, piece_t factors) {
  poly128_t first = vmull_p64((poly64_t)piece[0], (poly64_t)factors[0]);
  poly128_t second = vmull_high_p64(vreinterpretq_p64_u64(piece), vreinterpretq_p64_u64(factors));
  return sum(vreinterpretq_u64_p128(first), vreinterpretq_u64_p128(second));
}

static int can_crc(void) { return (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0; }
static int can_fold(void) { return can_crc() && (getauxval(AT_HWCAP) & HWCAP_PMULL) != 0; }
static int can_fold_wide(void) { return 0; }
static const uint8_t *fold_wide(piece_t *pieces, const uint8_t *bytes, const uint8_t *end) { return bytes; }

#endif

WITH_FOLDING static uint32_t crc_folding(uint32_t state, const uint8_t *bytes, size_t length) {
  const uint8_t *end = bytes + length;
  const piece_t factors = load((const uint8_t *)over_step);
  const uint64_t first[2] = {state, 0};
  piece_t pieces[PIECES] __attribute__((aligned(32)));
  for (int i = 0; i < PIECES; i++) pieces[i] = load(bytes + 16 * i);
  pieces[0] = sum(pieces[0], load((const uint8_t *)first));
  bytes += STEP;
  if (folds_wide) bytes = fold_wide(pieces, bytes, end);
  for (; end - bytes >= STEP; bytes += STEP) {
    for (int i = 0; i < PIECES; i++) pieces[i] = sum(over(pieces[i], factors), load(bytes + 16 * i));
  }
  return crc_words(crc_words(0, (const uint8_t *)pieces, STEP), bytes, (size_t)(end - bytes));
}

/* A checksum starts with the state 0xffffffff, and is the complement of the last state. */
static uint32_t crc_update(uint32_t state, const uint8_t *bytes, size_t length) {
  return folds && length >= FOLD_MIN_BYTES ? crc_folding(state, bytes, length) : crc_words(state, bytes, length);
}

/* Call it before `crc_update`. 0 if the processor lacks the instructions. */
static int crc_init(void) {
  if (!can_crc()) return 0;
  over_step[0] = power_of_x(8 * STEP + 32);
  over_step[1] = power_of_x(8 * STEP - 32);
  folds = can_fold();
  folds_wide = can_fold_wide();
  return 1;
}
