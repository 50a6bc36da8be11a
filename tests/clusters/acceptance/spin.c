// Starts as InnoDB does: with a large heap, it waits for each new thread in a loop without calls.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { THREADS = 8, HEAP = 200 << 20 };
static atomic_int started;
char *heap;

static void *work(void *unused) {
    usleep(100);
    started++;
    return unused;
}

int main(void) {
    heap = memset(malloc(HEAP), 1, HEAP);
    for (int count = 1; count <= THREADS; count++) {
        pthread_t thread;
        pthread_create(&thread, NULL, work, NULL);
        while (started < count) {}
    }
}
