// Threads that wait for another in a loop, without a call that would let it run.
#include "probe.h"

static atomic_int flag;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_spinlock_t spinlock;

static void set_flag_with_mutex(void) {
    nap();
    pthread_mutex_lock(&mutex);
    flag = 1;
    pthread_mutex_unlock(&mutex);
}

PROBE(spin_with_mutex) {
    start(set_flag_with_mutex);
    while (!flag) {
        pthread_mutex_lock(&mutex);
        pthread_mutex_unlock(&mutex);
    }
    see("flag", flag);
}

static void set_flag_with_spinlock(void) {
    nap();
    pthread_spin_lock(&spinlock);
    flag = 1;
    pthread_spin_unlock(&spinlock);
}

// The other thread starves if this one is always preempted while it has the lock.
PROBE(spin_with_spinlock) {
    pthread_spin_init(&spinlock, PTHREAD_PROCESS_PRIVATE);
    start(set_flag_with_spinlock);
    while (!flag) {
        pthread_spin_lock(&spinlock);
        pthread_spin_unlock(&spinlock);
    }
    see("flag", flag);
}

// Single-stepping raises SIGTRAP, which must leave no trace.
PROBE(spin_on_shared_memory) {
    atomic_int *word = shared(sizeof *word);
    count_signal(SIGTRAP, 0);
    sigset_t trap = block(SIGTRAP), mask;
    WAKER(*word = 1);
    while (!*word) {}
    MUST(sigprocmask(SIG_UNBLOCK, &trap, &mask));
    see_if("blocked", sigismember(&mask, SIGTRAP));
    raise(SIGTRAP);
    see("caught", caught);
}

// These loops have the same registers and flags in each round, and only memory shows that they work.
// If one were taken for a spin, it would be single-stepped for hours.
enum { STEP = 256, ROUNDS = 100000000 };
static long in_data;
static _Thread_local long of_thread;

static void count_down(long *left) {
    *left = (long)STEP * ROUNDS;
#ifdef __x86_64__
    __asm__ volatile("1: subq %1, %0; jnz 1b" : "+m"(*left) : "i"(STEP));
#else
    // The highest byte stays 0 until the count is negative.
    __asm__ volatile(".arch_extension lse; 1: stadd %1, [%0]; ldrb w9, [%0, #7]; cbz w9, 1b"
                     :
                     : "r"(left), "r"(-(long)STEP)
                     : "x9", "memory");
    *left += STEP;
#endif
}

PROBE(count_through_pointer) {
    long on_stack;
    count_down(&on_stack);
    see("left", on_stack);
}

PROBE(count_in_variables) {
#ifdef __x86_64__
    in_data = of_thread = (long)STEP * ROUNDS;
    __asm__ volatile("1: subq %1, %0; jnz 1b" : "+m"(in_data) : "i"(STEP));
    __asm__ volatile("1: subq %1, %0; jnz 1b" : "+m"(of_thread) : "i"(STEP));
#else
    count_down(&in_data);
    count_down(&of_thread);
#endif
    see("left", in_data + of_thread);
}

#ifdef __aarch64__
// The store of this loop fails after every single step, but the loop is no spin.
PROBE(count_with_exclusive_stores) {
    long count = 0;
    __asm__ volatile("1: ldxr x9, [%0]; add x9, x9, #1; stxr w10, x9, [%0]; cbnz w10, 1b;"
                     "cmp x9, %1; b.lo 1b"
                     :
                     : "r"(&count), "r"((long)ROUNDS / 4)
                     : "x9", "x10", "cc", "memory");
    see("count", count);
}
#endif

PROBE(spin_on_stat) {
    struct stat status;
    WAKER(MUST(mkdir("done", 0700)));
    while (stat("done", &status)) {}
    see_if("folder", S_ISDIR(status.st_mode));
}
