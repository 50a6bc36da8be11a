// Futexes and what glibc builds on them, file locks, and System V semaphores.
#include "probe.h"
#include <linux/futex.h>
#include <semaphore.h>
#include <sys/file.h>
#include <sys/sem.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int word, other;

static long futex(int *at, int operation, int value, const void *timeout) {
    return syscall(SYS_futex, at, operation | FUTEX_PRIVATE_FLAG, value, timeout, &other, 0);
}

PROBE(futex_alone) {
    see("changed", futex(&word, FUTEX_WAIT, 1, NULL));
    TIMED(see("timeout", futex(&word, FUTEX_WAIT, 0, &SPEC(SHORT_MS))));
    see("woken", futex(&word, FUTEX_WAKE, 1, NULL));
}

static void wait_on_word(void) { MUST(futex(&word, FUTEX_WAIT, 0, NULL)); }

PROBE(futex_requeue) {
    for (int i = 0; i < 3; i++) start(wait_on_word);
    for (int n = 0; n < 3; nap()) n += MUST(futex(&word, FUTEX_CMP_REQUEUE, 0, (void *)3));
    see("old", futex(&word, FUTEX_WAKE, 9, NULL));
    see("one", futex(&other, FUTEX_WAKE, 1, NULL));
    see("rest", futex(&other, FUTEX_WAKE, 9, NULL));
}

PROBE(condvar_timeout) {
    pthread_mutex_lock(&mutex);
    for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_MONOTONIC; clock++) {
        struct timespec until = soon(clock);
        see_error("wait", pthread_cond_clockwait(&changed, &mutex, clock, &until));
        see_if("reached", now(clock) >= ns(until));
    }
}

static void increment(void) {
    pthread_mutex_lock(&mutex);
    while (!other) pthread_cond_wait(&changed, &mutex);
    int before = word;
    nap();
    word = before + 1;
    pthread_mutex_unlock(&mutex);
}

PROBE(condvar_broadcast) {
    pthread_t threads[] = {start(increment), start(increment), start(increment)};
    nap();
    pthread_mutex_lock(&mutex);
    other = 1;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&mutex);
    for (int i = 0; i < 3; i++) pthread_join(threads[i], NULL);
    see("sum", word);
}

PROBE(thread_join_and_cancel) {
    pthread_t thread = start(idle);
    struct timespec until = soon(CLOCK_REALTIME);
    void *result;
    see_error("timed", pthread_timedjoin_np(thread, NULL, &until));
    pthread_cancel(thread);
    see_error("join", pthread_join(thread, &result));
    see_if("cancelled", result == PTHREAD_CANCELED);
}

PROBE(thread_yields_to_sleeper) {
    pthread_t thread = start(nap);
    int error;
    while ((error = pthread_tryjoin_np(thread, NULL)) == EBUSY) sched_yield();
    see_error("join", error);
}

PROBE(semaphore_shared) {
    sem_t *semaphore = shared(sizeof *semaphore);
    MUST(sem_init(semaphore, 1, 0));
    WAKER(sem_post(semaphore));
    see("wait", sem_wait(semaphore));
    see("try", sem_trywait(semaphore));
}

PROBE(semaphore_at_two_addresses) {
    int file = MUST(open("file", O_CREAT | O_RDWR, 0600));
    sem_t *views[2];
    MUST(ftruncate(file, sizeof(sem_t)));
    for (int i = 0; i < 2; i++)
        views[i] = (sem_t *)MUST(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0));
    MUST(sem_init(views[0], 1, 0));
    WAKER(sem_post(views[1]));
    see("wait", sem_wait(views[0]));
}

PROBE(mutex_owner_dies) {
    Pair p = pipe_pair();
    pthread_mutex_t *robust = shared(sizeof *robust);
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(robust, &attributes);
    CHILD(pthread_mutex_lock(robust); put(p.w, "x"); nap());
    await(p.r, POLLIN);
    see_error("lock", pthread_mutex_lock(robust));
}

// A child holds the lock until it exits.
static void contend(int (*lock)(int fd, bool wait)) {
    Pair p = unix_pair();
    CHILD(MUST(lock(creat("lock", 0600), true)); put(p.w, "x"); await(p.w, POLLIN); nap());
    await(p.r, POLLIN);
    int fd = MUST(creat("lock", 0600));
    see("try", lock(fd, false));
    put(p.r, "x");
    see("wait", lock(fd, true));
    see("other_descriptor", lock(creat("lock", 0600), false));
}

static struct flock all = {.l_type = F_WRLCK};
static int by_flock(int fd, bool wait) { return flock(fd, LOCK_EX | (wait ? 0 : LOCK_NB)); }
static int by_fcntl(int fd, bool wait) { return fcntl(fd, wait ? F_SETLKW : F_SETLK, &all); }
static int by_ofd(int fd, bool wait) { return fcntl(fd, wait ? F_OFD_SETLKW : F_OFD_SETLK, &all); }

PROBE(lock_flock) { contend(by_flock); }
PROBE(lock_fcntl) { contend(by_fcntl); }
PROBE(lock_ofd) { contend(by_ofd); }

PROBE(semaphore_sysv) {
    int id = MUST(semget(IPC_PRIVATE, 1, 0600));
    struct sembuf down = {0, -1, 0};
    see("try", semop(id, &(struct sembuf){0, -1, IPC_NOWAIT}, 1));
    see("timed", semtimedop(id, &down, 1, &SPEC(SHORT_MS)));
    WAKER(MUST(semop(id, &(struct sembuf){0, 1, 0}, 1)));
    see("wait", semop(id, &down, 1));
    see("flags", down.sem_flg);
    see("remove", semctl(id, 0, IPC_RMID));
}
