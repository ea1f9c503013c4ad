/* Load for redis (RESP2) and etcd (gRPC), for bench/compare. One thread keeps FLIGHT
 * requests in flight, for random ones of 10,000 keys. It checks each answer, and prints
 * one line of JSON. The variable KEY_COUNT sets another number of keys.
 *
 *   kv_load redis|etcd PORT WORK FLIGHT CONNECTIONS BYTES SECONDS [SERVER PID]...
 *
 * WORK is put, get, local-get (a serializable read of etcd), or fill, which writes each
 * key once and prints nothing.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>

#include "measure.h"

#define KEY_SIZE   16
#define MAX_FLIGHT 1024
#define MAX_VALUE  16000 /* a request is one frame of HTTP/2 */
#define SLOTS      4096
#define WARM_UP_S  0.3
#define FILL_S     120

enum work { PUT, GET, LOCAL_GET, FILL, WORKS };

/* Frames of HTTP/2, RFC 9113. */
enum { DATA, HEADERS, RST_STREAM = 3, SETTINGS, PING = 6, GOAWAY, WINDOW_UPDATE };
enum { END_STREAM = 1, ACK = 1, END_HEADERS = 4 };
enum { FRAME_HEAD = 9, GRPC_HEAD = 5, WINDOW_STEP = 16000, USABLE_WINDOW = 45000 };

struct buffer {
    uint8_t *data;
    size_t len;
    size_t capacity;
};

struct request {
    uint64_t sent_ns;
    bool has_answer;
};

struct connection {
    int fd;
    bool waits_for_room;
    struct buffer in;
    struct buffer out;
    uint32_t n_sent;
    uint32_t n_answered;            /* redis answers in order */
    uint32_t used_window;           /* since the last WINDOW_UPDATE */
    struct request requests[SLOTS]; /* by their number */
};

static struct {
    bool is_etcd;
    enum work work;
    uint32_t n_keys;
    size_t value_size;
    char value[MAX_VALUE];
    int epoll;
    uint32_t random;
    uint32_t n_sent;
    struct latencies latencies;
} load = {.random = 12345};

static bool is_writing(void)
{
    return load.work == PUT || load.work == FILL;
}

static void reserve(struct buffer *buffer, size_t room)
{
    if (buffer->capacity - buffer->len < room) {
        buffer->capacity = (buffer->len + room) * 2;
        buffer->data = resize(buffer->data, buffer->capacity);
    }
}

static void consume(struct buffer *buffer, size_t len)
{
    buffer->len -= len;
    memmove(buffer->data, buffer->data + len, buffer->len);
}

static void put(struct connection *c, const void *data, size_t len)
{
    reserve(&c->out, len);
    memcpy(c->out.data + c->out.len, data, len);
    c->out.len += len;
}

static void put_number(struct connection *c, size_t number, int bytes)
{
    uint32_t big_endian = htonl((uint32_t)number);
    put(c, (uint8_t *)&big_endian + 4 - bytes, (size_t)bytes);
}

static uint32_t number_at(const uint8_t *data)
{
    uint32_t big_endian;
    memcpy(&big_endian, data, 4);
    return ntohl(big_endian);
}

/* ---- Requests -------------------------------------------------------------------- */

static void put_redis_request(struct connection *c, const char *key)
{
    char head[128];
    const char *verb = is_writing() ? "*3\r\n$3\r\nSET" : "*2\r\n$3\r\nGET";
    put(c, head, (size_t)sprintf(head, "%s\r\n$%d\r\n%s\r\n", verb, KEY_SIZE, key));
    if (is_writing()) {
        put(c, head, (size_t)sprintf(head, "$%zu\r\n", load.value_size));
        put(c, load.value, load.value_size);
        put(c, "\r\n", 2);
    }
}

static void put_frame(struct connection *c, size_t len, size_t type, size_t flags,
                      uint32_t stream)
{
    put_number(c, len, 3);
    put_number(c, type, 1);
    put_number(c, flags, 1);
    put_number(c, stream, 4);
}

/* HPACK, RFC 7541. Both forms begin with POST and http. The first request adds :path,
 * :authority, content-type and te to the table, and the others name these entries. */
static void put_etcd_headers(struct connection *c, uint32_t stream)
{
    char block[128] = "\x83\x86\xc1\xc0\xbf\xbe";
    if (stream == 1) {
        const char *path =
            is_writing() ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/Range";
        sprintf(block, "\x83\x86\x44%c%s\x41\x09%s\x5f\x10%s\x40\x02te\x08trailers",
                (int)strlen(path), path, "127.0.0.1", "application/grpc");
    }
    put_frame(c, strlen(block), HEADERS, END_HEADERS, stream);
    put(c, block, strlen(block));
}

/* A PutRequest or a RangeRequest of etcd's rpc.proto. */
static void put_etcd_request(struct connection *c, const char *key)
{
    uint32_t stream = 2 * c->n_sent + 1;
    uint8_t fields[KEY_SIZE + 8] = {0x0a, KEY_SIZE};
    size_t len = 2 + KEY_SIZE;
    size_t value_size = is_writing() ? load.value_size : 0;
    memcpy(fields + 2, key, KEY_SIZE);
    if (is_writing()) {
        fields[len++] = 0x12; /* value */
        for (size_t rest = value_size; rest > 0; rest >>= 7) {
            fields[len++] = (uint8_t)(rest > 127 ? rest | 128 : rest);
        }
    } else if (load.work == LOCAL_GET) {
        fields[len++] = 0x38; /* serializable */
        fields[len++] = 1;
    }
    put_etcd_headers(c, stream);
    put_frame(c, GRPC_HEAD + len + value_size, DATA, END_STREAM, stream);
    put_number(c, 0, 1); /* not compressed */
    put_number(c, len + value_size, 4);
    put(c, fields, len);
    put(c, load.value, value_size);
}

static void send_request(struct connection *c)
{
    char key[KEY_SIZE + 1];
    load.random = load.random * 1664525 + 1013904223;
    uint32_t number = load.work == FILL
                          ? load.n_sent++ % load.n_keys
                          : (uint32_t)((uint64_t)load.random * load.n_keys >> 32);
    snprintf(key, sizeof(key), "key:%012u", number);
    c->requests[c->n_sent % SLOTS] = (struct request){.sent_ns = now_ns()};
    if (load.is_etcd) {
        put_etcd_request(c, key);
    } else {
        put_redis_request(c, key);
    }
    c->n_sent++;
}

/* ---- Answers: a reader returns the bytes that it has used, or 0 if it needs more -- */

static void complete(struct connection *c, const struct request *request)
{
    add_latency(&load.latencies, now_ns() - request->sent_ns);
    send_request(c);
}

static size_t read_redis_answer(struct connection *c, const uint8_t *data, size_t len)
{
    const uint8_t *end = memchr(data, '\n', len);
    if (end == NULL) {
        return 0;
    }
    size_t used = (size_t)(end - data) + 1;
    require(data[0] == (is_writing() ? '+' : '$'), "redis has answered with an error");
    if (!is_writing()) {
        require(strtoul((const char *)data + 1, NULL, 10) == load.value_size,
                "redis has no value of this size");
        used += load.value_size + 2;
    }
    if (len < used) {
        return 0;
    }
    complete(c, &c->requests[c->n_answered++ % SLOTS]);
    return used;
}

static size_t read_etcd_frame(struct connection *c, const uint8_t *data, size_t len)
{
    if (len < FRAME_HEAD || len < FRAME_HEAD + (number_at(data) >> 8)) {
        return 0;
    }
    uint32_t size = number_at(data) >> 8;
    uint8_t type = data[3];
    uint8_t flags = data[4];
    struct request *request = &c->requests[number_at(data + 5) / 2 % SLOTS];
    require(type != RST_STREAM && type != GOAWAY, "etcd has ended a stream");
    if (type == DATA && size > GRPC_HEAD) {
        require(is_writing() || size >= load.value_size, "etcd has no such value");
        request->has_answer = true;
    }
    if (type == DATA && (c->used_window += size) > WINDOW_STEP) {
        put_frame(c, 4, WINDOW_UPDATE, 0, 0);
        put_number(c, c->used_window, 4);
        c->used_window = 0;
    }
    if ((type == SETTINGS || type == PING) && !(flags & ACK)) {
        size_t echoed = type == PING ? size : 0;
        put_frame(c, echoed, type, ACK, 0);
        put(c, data + FRAME_HEAD, echoed);
    }
    if ((type == DATA || type == HEADERS) && (flags & END_STREAM)) {
        require(request->has_answer, "etcd has answered with an error");
        complete(c, request);
    }
    return FRAME_HEAD + size;
}

/* ---- The loop -------------------------------------------------------------------- */

static void watch(struct connection *c, int operation)
{
    struct epoll_event event = {EPOLLIN | (c->waits_for_room ? EPOLLOUT : 0), {.ptr = c}};
    require(epoll_ctl(load.epoll, operation, c->fd, &event) == 0, "epoll has failed");
}

static void flush(struct connection *c)
{
    if (c->out.len > 0) {
        ssize_t n = write(c->fd, c->out.data, c->out.len);
        require(n >= 0 || errno == EAGAIN, "cannot write to the server");
        consume(&c->out, n > 0 ? (size_t)n : 0);
    }
    if (c->waits_for_room != (c->out.len > 0)) {
        c->waits_for_room = c->out.len > 0;
        watch(c, EPOLL_CTL_MOD);
    }
}

static void receive(struct connection *c)
{
    reserve(&c->in, 1 << 16);
    ssize_t n = read(c->fd, c->in.data + c->in.len, c->in.capacity - c->in.len);
    require(n > 0 || (n < 0 && errno == EAGAIN), "the server has closed the connection");
    c->in.len += n > 0 ? (size_t)n : 0;
    size_t at = 0;
    for (size_t used = 1; used > 0; at += used) {
        used = load.is_etcd ? read_etcd_frame(c, c->in.data + at, c->in.len - at)
                            : read_redis_answer(c, c->in.data + at, c->in.len - at);
    }
    consume(&c->in, at);
}

/* Runs for `seconds`, or until it has `max` answers. Returns the time that it took. */
static double run(double seconds, size_t max)
{
    double begin = now_s();
    load.latencies.n = 0;
    while (now_s() - begin < seconds && load.latencies.n < max) {
        struct epoll_event events[256];
        int n = epoll_wait(load.epoll, events, 256, 1000);
        for (int i = 0; i < n; i++) {
            if (events[i].events != EPOLLOUT) {
                receive(events[i].data.ptr);
            }
            flush(events[i].data.ptr);
        }
    }
    return now_s() - begin;
}

static void start(const char *port, size_t flight, size_t n_connections)
{
    static struct connection connections[MAX_FLIGHT];
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    /* The generator does not wait for a WINDOW_UPDATE. */
    require(!load.is_etcd ||
                flight / n_connections * (load.value_size + 40) <= USABLE_WINDOW,
            "these requests need more connections");
    load.epoll = epoll_create1(0);
    for (size_t i = 0; i < n_connections; i++) {
        struct connection *c = &connections[i];
        c->fd = dial_loopback(port);
        fcntl(c->fd, F_SETFL, O_NONBLOCK);
        watch(c, EPOLL_CTL_ADD);
        if (load.is_etcd) {
            put(c, preface, strlen(preface));
            put_frame(c, 0, SETTINGS, 0, 0);
        }
    }
    for (size_t i = 0; i < flight; i++) {
        send_request(&connections[i % n_connections]);
    }
    for (size_t i = 0; i < n_connections; i++) {
        flush(&connections[i]);
    }
}

int main(int argc, char **argv)
{
    static const char *const works[WORKS] = {"put", "get", "local-get", "fill"};
    require(argc >= 8, "too few arguments: see the head of kv_load.c");
    load.is_etcd = strcmp(argv[1], "etcd") == 0;
    while (strcmp(argv[3], works[load.work]) != 0) {
        require(++load.work < WORKS, "unknown work");
    }
    const char *count = getenv("KEY_COUNT");
    load.n_keys = count == NULL ? 10000 : (uint32_t)parse_count(count, 1, INT32_MAX);
    size_t flight = parse_count(argv[4], 1, MAX_FLIGHT);
    load.value_size = parse_count(argv[6], 1, MAX_VALUE);
    memset(load.value, 'v', load.value_size);
    start(argv[2], flight, parse_count(argv[5], 1, flight));
    if (load.work == FILL) {
        run(FILL_S, load.n_keys + flight);
        require(load.latencies.n >= load.n_keys + flight, "the server is too slow");
        return 0;
    }
    char **pids = argv + 8;
    run(WARM_UP_S, SIZE_MAX);
    double cpu_s = cpu_s_of(pids);
    double seconds = run(strtod(argv[7], NULL), SIZE_MAX);
    cpu_s = cpu_s_of(pids) - cpu_s;
    double n = (double)load.latencies.n;
    printf("{\"per_s\": %f, \"p50_us\": %f, \"cpu_us\": %f, \"rss_mib\": %f}\n",
           n / seconds, percentile_us(&load.latencies, 0.5), cpu_s * 1e6 / n,
           rss_mib_of(pids));
    return 0;
}
