/*
 * Keeps free memory resident on a virtual machine's host, until stdin closes. Prints a line when it is ready.
 *
 *   resident MEBIBYTES
 *
 * A guest may return each free block of 2 MiB to its host. The next use of such a block is slow, so that writing a file
 * costs up to six times as much, at random. This program touches the memory, and frees all but one page of each block.
 * The guest can't return the rest then, and uses it before whole blocks. Build: gcc -O2 resident.c -o resident
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { BLOCK_BYTES = 2 << 20 };

int main(int argc, char **argv) {
  if (argc != 2) {
    fprintf(stderr, "usage: resident MEBIBYTES\n");
    return 2;
  }
  size_t bytes = (size_t)atol(argv[1]) << 20, page = sysconf(_SC_PAGESIZE);
  char *memory = mmap(NULL, bytes + BLOCK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    perror("resident: mmap");
    return 1;
  }
  memory += -(size_t)memory % BLOCK_BYTES;
  /* Huge pages are whole blocks, so they leave free pieces that are large enough for the page cache's large folios. */
  madvise(memory, bytes, MADV_HUGEPAGE);
  for (size_t at = 0; at < bytes; at += page) memory[at] = 1;
  madvise(memory, bytes, MADV_NOHUGEPAGE);
  for (char *block = memory; block + BLOCK_BYTES <= memory + bytes; block += BLOCK_BYTES) {
    madvise(block, page, MADV_COLD); /* this splits the huge page, which could not be freed in part */
    madvise(block + page, BLOCK_BYTES - page, MADV_DONTNEED);
  }
  puts("ready");
  fflush(stdout);
  while (getchar() != EOF) continue;
  return 0;
}
