/* The table of request kinds. The requests that remove something have no `may_repeat`:
 * the second time there would be nothing to remove. */
#include "core/request_kinds.h"

#include "access/roles.h"
#include "frame/request.h"
#include "messaging/gossip_peers.h"
#include "messaging/pubsub_link.h"
#include "requests/activity_requests.h"
#include "requests/dht_requests.h"
#include "requests/groups/group_requests.h"
#include "requests/groups/list.h"
#include "requests/groups/move_requests.h"
#include "requests/groups/placement_requests.h"
#include "requests/listing_requests.h"
#include "requests/members/can_stop.h"
#include "requests/members/census.h"
#include "requests/members/cluster_requests.h"
#include "requests/members/removal_check.h"
#include "requests/members/removal_requests.h"
#include "requests/metrics/metrics.h"
#include "requests/ns_requests.h"
#include "requests/partitions/ns_partitions.h"
#include "requests/peer_requests.h"
#include "requests/rpc.h"
#include "requests/sql_requests.h"
#include "requests/status.h"
#include "requests/system_requests.h"
#include "requests/verify.h"
#include "sessions/streams/take.h"
#include "sessions/tx/transaction.h"

#define DHT_CALL                                                                         \
    .run = dbr_dht_request_run, .is_remote = true, .prepare = dbr_dht_request_prepare
#define DHT_CHANGE DHT_CALL, .goes_to_keeper = true, .needs = DBR_RIGHT_WRITE
#define NS_CALL                                                                          \
    .is_remote = true, .write_arguments = dbr_ns_request_write_arguments,                \
    .read_arguments = dbr_ns_request_read_arguments
#define NS_CHANGE                                                                        \
    NS_CALL, .writes = true, .needs = DBR_RIGHT_ADMIN, .is_for_namespace = true,         \
             .needs_seen = true
#define COPIED .is_copied = true
#define NS_QUERY                                                                         \
    NS_CALL, .may_repeat = true, .write_result = dbr_ns_request_write_rows,              \
             .read_result = dbr_ns_request_read_rows
#define ACTIVITY                                                                         \
    .run = dbr_activity_request_run, .is_remote = true, .needs = DBR_ANY_ROLE,           \
    .write_arguments = dbr_activity_request_write_arguments,                             \
    .read_arguments = dbr_activity_request_read_arguments,                               \
    .write_result = dbr_activity_request_write_result,                                   \
    .read_result = dbr_activity_request_read_result
#define REMOVAL                                                                          \
    .run = dbr_removal_request_run, .is_remote = true, .writes = true,                   \
    .needs = DBR_RIGHT_ADMIN, COPIED
#define FREQUENT .wakes_exactly = true
#define TOPICS   .run = dbr_pubsub_request_run, FREQUENT

/* clang-format off */
static const struct dbr_request_kind kinds[] = {
    [DBR_REQUEST_EXEC]          = {.run = dbr_sql_request_run, FREQUENT, .writes = true},
    [DBR_REQUEST_QUERY]         = {.run = dbr_sql_request_run, FREQUENT, .reads = true},

    [DBR_REQUEST_STATUS]        = {.run = dbr_status_request_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_ANY_ROLE},
    [DBR_REQUEST_HEALTH]        = {.run = dbr_status_request_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_ANY_ROLE},
    [DBR_REQUEST_METRICS]       = {.run = dbr_status_request_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_ANY_ROLE,
                                   .write_result = dbr_metrics_write_result,
                                   .read_result = dbr_metrics_read_result},

    [DBR_REQUEST_PEERS]         = {.run = dbr_peer_request_list, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_RIGHT_READ},
    [DBR_REQUEST_CONNECT]       = {.run = dbr_peer_request_dial, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_DISCONNECT]    = {.run = dbr_peer_request_disconnect, .is_remote = true,
                                   .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_PING]          = {.run = dbr_peer_request_dial},
    [DBR_REQUEST_IDENTIFY]      = {.run = dbr_peer_request_dial},

    [DBR_REQUEST_NS_CREATE]     = {.run = dbr_system_request_ns_create, .is_remote = true,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN, COPIED},
    [DBR_REQUEST_NS_LIST]       = {.run = dbr_system_request_ns_list, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_ANY_ROLE,
                                   .reads = true},
    [DBR_REQUEST_INVITE]        = {.run = dbr_system_request_invite, .is_remote = true,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_MEMBERS]       = {.run = dbr_cluster_request_run, .is_remote = true,
                                   .may_repeat = true,
                                   .write_result = dbr_cluster_request_write_members,
                                   .read_result = dbr_cluster_request_read_members,
                                   .amend_result = dbr_cluster_request_amend_members,
                                   .needs = DBR_RIGHT_READ},
    [DBR_REQUEST_REMOVE]        = {REMOVAL},
    [DBR_REQUEST_FORCE_REMOVE]  = {REMOVAL},
    [DBR_REQUEST_CANCEL_REMOVE] = {REMOVAL},
    [DBR_REQUEST_CHECK_REMOVAL] = {.run = dbr_removal_check_run, NS_CALL,
                                   .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_CAN_STOP]      = {.run = dbr_can_stop_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_RIGHT_READ,
                                   .write_result = dbr_can_stop_write_result,
                                   .read_result = dbr_can_stop_read_result},
    [DBR_REQUEST_TRANSFER]      = {.run = dbr_cluster_request_run, .is_remote = true,
                                   .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_SURVEY]        = {.run = dbr_census_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_RIGHT_READ,
                                   .read_arguments = dbr_census_read_arguments,
                                   .write_result = dbr_census_write_result,
                                   .read_result = dbr_census_read_result},
    [DBR_REQUEST_VERIFY]        = {.run = dbr_verify_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_RIGHT_ADMIN,
                                   .write_arguments = dbr_verify_write_arguments,
                                   .read_arguments = dbr_verify_read_arguments,
                                   .write_result = dbr_verify_write_result,
                                   .read_result = dbr_verify_read_result},

    [DBR_REQUEST_FIND_PEER]     = {DHT_CALL, .may_repeat = true, .needs = DBR_RIGHT_READ},
    [DBR_REQUEST_DHT_PUT]       = {DHT_CHANGE, .may_repeat = true,
                                   .write_arguments = dbr_dht_request_write_value,
                                   .read_arguments = dbr_dht_request_read_value,
                                   .write_result = dbr_dht_request_write_newer,
                                   .resolve_conflict = dbr_dht_request_raise,
                                   .read_result = dbr_dht_request_answered},
    [DBR_REQUEST_DHT_GET]       = {DHT_CALL, .may_repeat = true,
                                   .write_result = dbr_dht_request_write_value,
                                   .read_result = dbr_dht_request_answered,
                                   .needs = DBR_RIGHT_READ},
    [DBR_REQUEST_DHT_REMOVE]    = {DHT_CHANGE},
    [DBR_REQUEST_DHT_PROVIDE]   = {DHT_CHANGE, .may_repeat = true},
    [DBR_REQUEST_DHT_UNPROVIDE] = {DHT_CHANGE},
    [DBR_REQUEST_DHT_PROVIDERS] = {DHT_CALL, .may_repeat = true, .needs = DBR_RIGHT_READ},
    [DBR_REQUEST_DHT_TABLE]     = {DHT_CALL, .may_repeat = true, .needs = DBR_RIGHT_READ},

    [DBR_REQUEST_SUBSCRIBE]     = {TOPICS},
    [DBR_REQUEST_PUBLISH]       = {TOPICS},
    [DBR_REQUEST_TOPICS]        = {TOPICS},
    [DBR_REQUEST_ASK]           = {TOPICS},
    [DBR_REQUEST_GOSSIP_PEERS]  = {.run = dbr_gossip_peers_run, .is_remote = true,
                                   .may_repeat = true, .needs = DBR_RIGHT_READ,
                                   .write_result = dbr_gossip_peers_encode,
                                   .read_result = dbr_gossip_peers_decode},
    [DBR_REQUEST_WATCH]         = {.run = dbr_sql_request_run, FREQUENT, .reads = true},
    [DBR_REQUEST_STREAM]        = {.run = dbr_sql_request_run, FREQUENT, .reads = true},
    [DBR_REQUEST_STREAM_READ]   = {.run = dbr_sql_request_run, FREQUENT, .reads = true},
    [DBR_REQUEST_STREAM_TAKE]   = {.run = dbr_stream_take_run, FREQUENT, .writes = true},

    [DBR_REQUEST_NS_GRANT]      = {.run = dbr_ns_request_grant, NS_CHANGE, COPIED},
    [DBR_REQUEST_NS_GRANT_FOR]  = {.run = dbr_ns_request_grant, NS_CHANGE, COPIED},
    [DBR_REQUEST_NS_REVOKE]     = {.run = dbr_ns_request_revoke, NS_CHANGE, COPIED},
    [DBR_REQUEST_NS_CODE]       = {.run = dbr_ns_request_code, NS_CHANGE},
    [DBR_REQUEST_NS_SET]        = {.run = dbr_ns_request_set, NS_CHANGE, COPIED},
    [DBR_REQUEST_NS_DROP]       = {.run = dbr_ns_request_drop, NS_CHANGE, COPIED},
    [DBR_REQUEST_NS_UNDROP]     = {.run = dbr_ns_request_undrop, NS_CALL, COPIED,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN,
                                   .needs_seen = true},
    [DBR_REQUEST_NS_SHOW]       = {.run = dbr_ns_request_show, NS_QUERY,
                                   .needs = DBR_RIGHT_READ, .is_for_namespace = true,
                                   .reads = true},
    [DBR_REQUEST_WHOAMI]        = {.run = dbr_listing_request_whoami, NS_QUERY,
                                   .needs = DBR_ANY_ROLE, .reads = true},
    [DBR_REQUEST_NS_GRANTS]     = {.run = dbr_listing_request_grants, NS_QUERY,
                                   .needs = DBR_RIGHT_ADMIN, .reads = true},
    [DBR_REQUEST_NS_CODES]      = {.run = dbr_listing_request_codes, NS_QUERY,
                                   .needs = DBR_RIGHT_ADMIN, .is_for_namespace = true,
                                   .reads = true},
    [DBR_REQUEST_NS_LIST_DROPPED] = {.run = dbr_listing_request_dropped, NS_QUERY,
                                   .needs = DBR_ANY_ROLE, .reads = true},
    [DBR_REQUEST_INVITE_LIST]   = {.run = dbr_listing_request_invites, NS_QUERY,
                                   .needs = DBR_RIGHT_ADMIN, .reads = true},
    [DBR_REQUEST_INVITE_CANCEL] = {.run = dbr_ns_request_cancel_invite, NS_CALL,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN},

    [DBR_REQUEST_NS_CREATE_IN]  = {.run = dbr_group_request_create, .is_remote = true,
                                   .write_arguments = dbr_ns_partitions_write_arguments,
                                   .read_arguments = dbr_ns_partitions_read_arguments,
                                   COPIED,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN,
                                   .write_result = dbr_ns_request_write_rows,
                                   .read_result = dbr_ns_request_read_rows},
    [DBR_REQUEST_NS_MOVE]       = {.run = dbr_move_request_run, NS_CALL,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN,
                                   .write_result = dbr_ns_request_write_rows,
                                   .read_result = dbr_ns_request_read_rows},
    [DBR_REQUEST_NS_MOVE_CANCEL] = {.run = dbr_move_request_cancel, NS_CALL,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_GROUP_LIST]    = {.run = dbr_group_list_run, NS_QUERY,
                                   .needs = DBR_RIGHT_READ},
    [DBR_REQUEST_GROUP_END]     = {.run = dbr_placement_request_end, NS_CALL,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN},
    [DBR_REQUEST_GROUP_MOVE]    = {.run = dbr_placement_request_move, NS_CALL,
                                   .writes = true, .needs = DBR_RIGHT_ADMIN},

    [DBR_REQUEST_ACTIVITY_LIST] = {ACTIVITY, .may_repeat = true},
    [DBR_REQUEST_ACTIVITY_SLOW] = {ACTIVITY, .may_repeat = true},
    [DBR_REQUEST_ACTIVITY_CANCEL] = {ACTIVITY},

    [DBR_REQUEST_TX_BEGIN]      = {.run = dbr_transaction_begin, FREQUENT},
    [DBR_REQUEST_TX_RUN]        = {.run = dbr_transaction_run, FREQUENT, .reads = true},
    [DBR_REQUEST_TX_COMMIT]     = {.run = dbr_transaction_commit, FREQUENT,
                                   .reads = true},
    [DBR_REQUEST_TX_ROLLBACK]   = {.run = dbr_transaction_rollback, FREQUENT},

    [DBR_REQUEST_RPC_CALL]      = {.run = dbr_rpc_run, FREQUENT},
    [DBR_REQUEST_RPC_ACCEPT]    = {.run = dbr_rpc_run, FREQUENT},
    [DBR_REQUEST_RPC_REPLY]     = {.run = dbr_rpc_run, FREQUENT},
};
/* clang-format on */
_Static_assert(sizeof(kinds) / sizeof(*kinds) == DBR_REQUEST_KINDS,
               "a kind of request has no row above");

const struct dbr_request_kind *dbr_request_kind(uint32_t type)
{
    return type < DBR_REQUEST_KINDS && kinds[type].run != NULL ? &kinds[type] : NULL;
}
