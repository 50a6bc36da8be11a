// As journal.go. It first looks up a name that no host has, and fails if that takes long.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const char REPLY[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";

int main(void) {
    time_t begun = time(NULL);
    if (gethostbyname("nobody.example") != NULL || time(NULL) > begun + 1) return 1;

    int journal = open("/data/journal.jsonl", O_APPEND | O_CREAT | O_WRONLY, 0600);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(8000)};
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (void *)&address, sizeof address) < 0 || listen(listener, 8) < 0) return 1;
    for (;;) {
        int peer = accept(listener, NULL, NULL);
        char request[4096] = {0};
        size_t length = 0;
        ssize_t count = 1;
        while (count > 0 && !strstr(request, "}")) {
            count = read(peer, request + length, sizeof request - 1 - length);
            length += count > 0 ? count : 0;
        }
        char *body = strstr(request, "\r\n\r\n");
        if (body != NULL && count > 0) {
            dprintf(journal, "%s\n", body + 4);
            if (strcmp(getenv("SYNC"), "no") != 0) fsync(journal);
            if (write(peer, REPLY, strlen(REPLY)) < 0) perror("write");
        }
        close(peer);
    }
}
