/* Just enough of an HTTP client for a benchmark: one request at a time on a connection,
 * and answers with Content-Length. Each answer must have the status 200 or 204. */
#ifndef DBR_BENCH_HTTP_CLIENT_H
#define DBR_BENCH_HTTP_CLIENT_H

#include <gnutls/gnutls.h>
#include <sys/epoll.h>

#include "load.h"

struct http {
    gnutls_session_t tls; /* NULL: without TLS */
    size_t missing;       /* bytes of the answer; 0: its head has not arrived */
    int fd;
};

static char token[64];
static char received[1 << 18];

static inline void http_open(struct http *http, int port, bool has_tls)
{
    static gnutls_certificate_credentials_t trusts_all;
    struct sockaddr_in addr = {.sin_family = AF_INET,
                               .sin_port = htons((uint16_t)port),
                               .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int on = 1;
    *http = (struct http){.fd = socket(AF_INET, SOCK_STREAM, 0)};
    dbr_assert(http->fd >= 0);
    dbr_assert(connect(http->fd, (struct sockaddr *)&addr, sizeof(addr)) == 0);
    setsockopt(http->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (has_tls) {
        dbr_assert(trusts_all != NULL ||
                   gnutls_certificate_allocate_credentials(&trusts_all) == 0);
        dbr_assert(gnutls_init(&http->tls, GNUTLS_CLIENT) == 0);
        gnutls_set_default_priority(http->tls);
        gnutls_credentials_set(http->tls, GNUTLS_CRD_CERTIFICATE, trusts_all);
        gnutls_transport_set_int(http->tls, http->fd);
        dbr_assert(gnutls_handshake(http->tls) == 0);
    }
}

static inline void http_close(struct http *http)
{
    if (http->tls != NULL) {
        gnutls_deinit(http->tls);
    }
    close(http->fd);
}

/* `line` is the method and the path. */
static inline void http_send(struct http *http, const char *line, const char *body)
{
    char text[2048];
    size_t size =
        (size_t)snprintf(text, sizeof(text),
                         "%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer "
                         "%s\r\nContent-Length: %zu\r\n\r\n%s",
                         line, token, strlen(body), body);
    dbr_assert(size < sizeof(text));
    ssize_t sent = http->tls != NULL ? gnutls_record_send(http->tls, text, size)
                                     : write(http->fd, text, size);
    dbr_assert(sent == (ssize_t)size);
}

/* Reads once into `received`, and ends it with a NUL. */
static inline size_t http_read(struct http *http)
{
    size_t room = sizeof(received) - 1;
    ssize_t size = http->tls != NULL ? gnutls_record_recv(http->tls, received, room)
                                     : read(http->fd, received, room);
    dbr_assert(size > 0);
    received[size] = '\0';
    return (size_t)size;
}

/* True: the answer is complete. */
static inline bool http_receive(struct http *http)
{
    size_t size = http_read(http);
    if (http->missing == 0) {
        const char *end = strstr(received, "\r\n\r\n");
        const char *length = strstr(received, "Content-Length: ");
        if (end == NULL || strncmp(received, "HTTP/1.1 20", 11) != 0 ||
            (size < 1024 && strstr(end, "\"error\"") != NULL)) {
            fprintf(stderr, "bench: the answer is %s\n", received);
            exit(1);
        }
        http->missing = (size_t)(end + 4 - received) +
                        (length != NULL ? strtoul(length + 16, NULL, 10) : 0);
    }
    http->missing -= size;
    return http->missing == 0;
}

/* An epoll descriptor for these connections. The data of an event is their number. */
static inline int http_watch(const struct http *all, int count)
{
    int poller = epoll_create1(0);
    for (int i = 0; i < count; i++) {
        struct epoll_event event = {EPOLLIN, {.u32 = (uint32_t)i}};
        dbr_assert(epoll_ctl(poller, EPOLL_CTL_ADD, all[i].fd, &event) == 0);
    }
    return poller;
}

/* Like load_run(): each answer sends the next request on its connection. */
static inline struct figures http_run(struct http *all, int count,
                                      void (*send_next)(struct http *), double lasts)
{
    int poller = http_watch(all, count);
    double begin = now_s();
    size_t n = 0;
    for (int i = 0; i < count; i++) {
        load.begun[i] = begin;
        send_next(&all[i]);
    }
    for (int running = count; running > 0;) {
        struct epoll_event events[64];
        int ready = epoll_wait(poller, events, 64, 30000);
        dbr_assert(ready > 0);
        for (int k = 0; k < ready; k++) {
            uint32_t i = events[k].data.u32;
            if (!http_receive(&all[i])) {
                continue;
            }
            double now = now_s();
            times[n++ % MAX_TIMES] = (float)((now - load.begun[i]) * 1e6);
            load.begun[i] = now;
            if (now < begin + lasts) {
                send_next(&all[i]);
            } else {
                running--;
            }
        }
    }
    close(poller);
    double per_s = (double)n / (now_s() - begin);
    n = n < MAX_TIMES ? n : MAX_TIMES;
    qsort(times, n, sizeof(times[0]), compare_times);
    return (struct figures){.per_s = per_s, .p50_us = (double)times[n / 2]};
}

#endif
