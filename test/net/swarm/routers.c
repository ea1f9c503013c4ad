#include "routers.h"

#include "base/alloc.h"

#define SYN_AGAIN_MS 1000
#define FIRST_PORT   30000 /* of those that a kernel or a router chooses */

enum packet_type { SYN, DATA, FIN };

struct routed_packet {
    struct routed_packet *next;
    dbr_time at;
    enum packet_type type;
    struct routed_socket *socket; /* SYN: its sender; else its receiver */
    struct dbr_buf data;
};

struct routed_host *routers_host(struct routers *world, size_t n)
{
    return &world->hosts[n - 1];
}

static struct dbr_endpoint outer_of(const struct routers *world,
                                    const struct routed_host *host, uint16_t port)
{
    uint8_t n = (uint8_t)(host - world->hosts + 1);
    return (struct dbr_endpoint){.ip = {203, 0, 113, n}, .port = port};
}

static struct dbr_multiaddr listen_addr(const struct routers *world,
                                        const struct routed_host *host)
{
    struct dbr_endpoint endpoint = outer_of(world, host, ROUTERS_PORT);
    struct dbr_multiaddr addr;
    endpoint.ip[0] = host->router.kind == ROUTER_NONE ? endpoint.ip[0] : 10;
    dbr_multiaddr_from_endpoint(&addr, &endpoint);
    return addr;
}

/* ---- The network ----------------------------------------------------------- */

static struct routed_packet *post(struct routers *world, enum packet_type type,
                                  struct routed_socket *socket, uint32_t ms)
{
    struct routed_packet *packet = dbr_calloc(1, sizeof(*packet));
    struct routed_packet **place = &world->packets;
    assert_non_null(packet);
    while (*place != NULL && (*place)->at <= world->now + ms) {
        place = &(*place)->next;
    }
    *packet = (struct routed_packet){
        .next = *place, .at = world->now + ms, .type = type, .socket = socket};
    *place = packet;
    return packet;
}

static struct routed_socket *add_socket(struct routers *world,
                                        struct routed_socket socket)
{
    assert_true(world->n_sockets < ROUTERS_SOCKETS);
    world->sockets[world->n_sockets] = socket;
    return &world->sockets[world->n_sockets++];
}

static struct routed_socket *find_by_ports(struct routers *world,
                                           const struct routed_host *host, uint16_t port,
                                           const struct dbr_endpoint *remote)
{
    for (struct routed_socket *s = world->sockets; s < world->sockets + world->n_sockets;
         s++) {
        if (s->host == host && s->outer_port == port && s->remote.port == remote->port &&
            memcmp(s->remote.ip, remote->ip, 4) == 0) {
            return s;
        }
    }
    return NULL;
}

static struct routed_socket *find_by_conn(struct routers *world,
                                          const struct routed_host *host, uint64_t conn)
{
    for (size_t i = 0; i < world->n_sockets; i++) {
        if (world->sockets[i].host == host && world->sockets[i].conn == conn) {
            return &world->sockets[i];
        }
    }
    return NULL;
}

static void dial(struct routers *world, struct routed_host *host,
                 const struct dbr_swarm_event *event)
{
    struct routed_socket socket = {.host = host, .conn = event->conn};
    bool is_punch = event->source == DBR_DIAL_ONLY_LISTEN_PORT;
    uint16_t shared = ROUTERS_PORT + (host->router.kind == ROUTER_SHIFTS ? 1000 : 0);
    assert_true(dbr_multiaddr_endpoint(&event->addr, &socket.remote));
    host->n_punches += is_punch;
    bool is_free = find_by_ports(world, host, shared, &socket.remote) == NULL;
    if (is_punch && !is_free) {
        dbr_swarm_dial_failed(host->swarm, event->conn, 0, "address in use", world->now);
        return;
    }
    bool is_shared = is_punch || (event->source == DBR_DIAL_LISTEN_PORT && is_free &&
                                  !host->has_busy_port);
    socket.outer_port = is_shared && host->router.kind != ROUTER_RANDOM
                            ? shared
                            : (uint16_t)(FIRST_PORT + world->n_sockets);
    socket.mapped_at = world->now + host->slow_ms;
    post(world, SYN, add_socket(world, socket), host->slow_ms + world->latency_ms);
}

static void take_syn(struct routers *world, struct routed_socket *from)
{
    struct routed_host *sender = from->host;
    struct dbr_endpoint source = outer_of(world, sender, from->outer_port);
    struct routed_host *host = routers_host(world, from->remote.ip[3]);
    struct routed_socket *to = find_by_ports(world, host, from->remote.port, &source);
    enum router_kind kind = host->router.kind;
    struct dbr_multiaddr addr;
    if (to != NULL && to->other == NULL && to->mapped_at <= world->now) {
        world->n_met++;
        dbr_swarm_dialed(host->swarm, to->conn, world->now);
    } else if (to == NULL && from->remote.port == ROUTERS_PORT &&
               (kind == ROUTER_NONE || kind == ROUTER_FORWARDS)) {
        to = add_socket(world, (struct routed_socket){host, host->next_conn, 0,
                                                      ROUTERS_PORT, source, NULL});
        host->next_conn += 2;
        dbr_multiaddr_from_endpoint(&addr, &source);
        dbr_swarm_accepted(host->swarm, to->conn, &addr, world->now);
    } else if (host->router.resets) {
        from->host = NULL;
        dbr_swarm_dial_failed(sender->swarm, from->conn, 0, "refused", world->now);
        return;
    } else {
        post(world, SYN, from, SYN_AGAIN_MS);
        return;
    }
    to->other = from;
    from->other = to;
    dbr_swarm_dialed(sender->swarm, from->conn, world->now);
}

static bool can_arrive(struct routers *world, const struct dbr_endpoint *to)
{
    return to->ip[0] == 203 && to->ip[3] <= ROUTERS_HOSTS &&
           routers_host(world, to->ip[3])->swarm != NULL;
}

static void deliver(struct routers *world)
{
    struct routed_packet *packet = world->packets;
    struct routed_socket *socket = packet->socket;
    struct dbr_swarm *swarm = socket->host != NULL ? socket->host->swarm : NULL;
    world->packets = packet->next;
    if (swarm != NULL && packet->type == DATA) {
        dbr_swarm_recv(swarm, socket->conn,
                       dbr_bytes(packet->data.data, packet->data.len), world->now);
    } else if (swarm != NULL && packet->type == FIN) {
        socket->host = NULL;
        dbr_swarm_closed(swarm, socket->conn, world->now);
    } else if (swarm != NULL && socket->other == NULL &&
               can_arrive(world, &socket->remote)) {
        take_syn(world, socket);
    }
    dbr_buf_finish(&packet->data);
    dbr_free(packet);
}

/* ---- The hosts ------------------------------------------------------------- */

static void poll_host(struct routers *world, struct routed_host *host)
{
    struct dbr_swarm_event event;
    while (dbr_swarm_poll(host->swarm, &event)) {
        struct routed_socket *socket = find_by_conn(world, host, event.conn);
        if (event.type == DBR_SWARM_DIAL) {
            dial(world, host, &event);
        } else if (event.type == DBR_SWARM_WRITE) {
            struct dbr_buf out = dbr_swarm_take_output(host->swarm, event.conn);
            dbr_swarm_written(host->swarm, event.conn, out.len, world->now);
            post(world, DATA, socket->other, world->latency_ms)->data = out;
        } else if (event.type == DBR_SWARM_CLOSE && socket != NULL) {
            socket->host = NULL;
            if (socket->other != NULL) {
                post(world, FIN, socket->other, world->latency_ms);
            }
        }
        host->n_disconnected += event.type == DBR_SWARM_DISCONNECTED;
        host->n_messages += event.type == DBR_SWARM_STREAM_MESSAGE;
        host->n_closed += event.type == DBR_SWARM_STREAM_CLOSED;
    }
}

void routers_sleep(struct routers *world, uint64_t ms)
{
    dbr_time until = world->now + ms;
    for (size_t turn = 0;; turn++) {
        dbr_time next = DBR_TIME_NEVER;
        assert_true(turn < 1000000); /* a deadline that never goes away */
        for (size_t i = 0; i < ROUTERS_HOSTS; i++) {
            struct routed_host *host = &world->hosts[i];
            if (host->swarm == NULL) {
                continue;
            }
            if (dbr_swarm_deadline(host->swarm) <= world->now) {
                dbr_swarm_expire(host->swarm, world->now);
            }
            poll_host(world, host);
            next = dbr_time_min(next, dbr_swarm_deadline(host->swarm));
        }
        next = world->packets != NULL ? dbr_time_min(next, world->packets->at) : next;
        if (next > until) {
            break;
        }
        world->now = next > world->now ? next : world->now;
        if (world->packets != NULL && world->packets->at <= world->now) {
            deliver(world);
        }
    }
    world->now = until;
}

static void count_warning(void *data, const debros_log_record *record, const char *site)
{
    (void)site;
    print_message("%s\n", record->message);
    ((struct routers *)data)->n_warnings++;
}

static void boot(struct routers *world, struct routed_host *host)
{
    static const struct dbr_swarm_protocol protocol = {.id = "/test/member",
                                                       .min_class = DBR_PEER_MEMBER,
                                                       .max_message = 1000,
                                                       .send_queue = 4000};
    struct dbr_swarm_config config = {.identity = &host->key,
                                      .agent = "test/1.2.3",
                                      .relays = true,
                                      .protocols = &protocol,
                                      .n_protocols = 1,
                                      .logger = &world->logger};
    uint8_t seed[32] = {(uint8_t)(host - world->hosts + 1), (uint8_t)world->latency_ms};
    struct dbr_multiaddr addr = listen_addr(world, host);
    dbr_keypair_from_seed(&host->key, seed);
    dbr_peer_id_from_key(&host->id, host->key.public_key);
    dbr_rng_seed(&host->rng, (uint64_t)world->latency_ms * 10 + seed[0]);
    dbr_swarm_limits_default(&config.limits);
    assert_int_equal(dbr_swarm_create(&host->swarm, &config, &host->rng, world->now), 0);
    dbr_swarm_listening(host->swarm, &addr);
    host->next_conn = 1;
}

struct routers *routers_create(const struct router routers[ROUTERS_HOSTS],
                               uint32_t latency_ms)
{
    struct routers *world = dbr_calloc(1, sizeof(*world));
    assert_non_null(world);
    world->now = 1000000;
    world->latency_ms = latency_ms;
    world->logger = (struct dbr_logger){
        .level = DEBROS_LOG_WARN, .sink = count_warning, .data = world};
    for (size_t i = 0; i < ROUTERS_HOSTS; i++) {
        world->hosts[i].router = routers[i];
        boot(world, &world->hosts[i]);
    }
    for (size_t i = 0; i < (size_t)ROUTERS_HOSTS * ROUTERS_HOSTS; i++) {
        struct dbr_swarm *swarm = world->hosts[i / ROUTERS_HOSTS].swarm;
        const struct routed_host *peer = &world->hosts[i % ROUTERS_HOSTS];
        struct dbr_multiaddr addr = listen_addr(world, peer);
        if (peer->swarm != swarm) {
            dbr_swarm_set_class(swarm, &peer->id, DBR_PEER_MEMBER, world->now);
            dbr_swarm_give_addrs(swarm, &peer->id, &addr, 1, world->now);
            dbr_swarm_keep(swarm, &peer->id, true, world->now);
        }
    }
    return world;
}

void routers_kill(struct routers *world, size_t n)
{
    dbr_swarm_destroy(routers_host(world, n)->swarm);
    routers_host(world, n)->swarm = NULL;
}

void routers_destroy(struct routers *world)
{
    for (size_t n = 1; n <= ROUTERS_HOSTS; n++) {
        routers_kill(world, n);
    }
    while (world->packets != NULL) {
        deliver(world);
    }
    dbr_free(world);
}
