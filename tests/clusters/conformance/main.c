// `probes [NAME...]` prints a line for each probe, and `probes --list` only their names.
#include "probe.h"
#include <ftw.h>
#include <sys/resource.h>

enum { PATIENCE_MS = 20000 };

static struct probe {
    const char *name;
    void (*run)(void);
} *probes;
static int count;

void add_probe(const char *name, void (*run)(void)) {
    probes = reallocarray(probes, count + 1, sizeof *probes);
    if (!probes) abort();
    probes[count++] = (struct probe){name, run};
}

static void enter(const char *folder, Pair output) {
    MUST(setpgid(0, 0));
    MUST(chdir(folder));
    MUST(dup2(output.w, 1));
    close(output.r);
    close(output.w);
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *place) {
    (void)status, (void)kind, (void)place;
    return remove(path);
}

static void run(struct probe probe) {
    char folder[] = "/tmp/probe-XXXXXX", text[1024];
    MUST(mkdtemp(folder) ? 0 : -1);
    Pair output = pipe_pair();
    pid_t child = CHILD(enter(folder, output); probe.run());
    close(output.w);
    int size = 0, got = 1, status;
    while (got && MUST(poll(&(struct pollfd){output.r, POLLIN, 0}, 1, PATIENCE_MS)))
        size += got = MUST(read(output.r, text + size, sizeof text - size));
    kill(-child, SIGKILL);
    close(output.r);
    MUST(waitpid(child, &status, 0));
    dprintf(1, "%s:%.*s%s", probe.name, size, text, got ? " HUNG" : status ? " FAILED" : "");
    if (status && !got) see_status(status);
    put(1, "\n");
    MUST(nftw(folder, remove_entry, 4, FTW_DEPTH | FTW_PHYS));
}

static struct probe find(const char *name) {
    for (int i = 0; i < count; i++)
        if (!strcmp(probes[i].name, name)) return probes[i];
    fprintf(stderr, "there is no probe `%s`; `probes --list` names them\n", name);
    exit(2);
}

int main(int argc, char **argv) {
    if (argc == 2 && !strcmp(argv[1], "--list")) {
        for (int i = 0; i < count; i++) puts(probes[i].name);
        return 0;
    }
    MUST(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}));
    for (int i = 1; i < argc; i++) run(find(argv[i]));
    for (int i = 0; argc == 1 && i < count; i++) run(probes[i]);
}
