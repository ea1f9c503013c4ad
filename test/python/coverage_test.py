#!/usr/bin/env python3
"""Says which functions of debros.h the Python package lacks.

    coverage_test.py SOURCE_ROOT BUILD_ROOT

Whoever adds a function there adds it to the package too, and a line to this table.
"""
import re
import sys

import debros

# The function -> what does its work in Python.
HAVE = {
    'version': 'version', 'init': 'init', 'recover': 'recover', 'keep_groups': 'keep_groups',
    'identity_read': 'identity',
    'node_create': 'Node', 'start': 'Opening.open', 'stop': 'Connection.close',
    'node_destroy': 'Connection.close', 'node_check': 'Connection.check',
    'node_peer_id': 'Connection.peer_id', 'node_listen_addr': 'Connection.addresses',
    'sql_exec': 'Connection.execute', 'sql_query': 'Connection.execute',
    'sql_run': 'Connection.execute', 'sql_describe': 'Connection.describe',
    'sql_schema': 'Connection.schema', 'sql_stream': 'Connection.stream',
    'stream_append': 'Streams.append', 'stream_read': 'Streams.read',
    'stream_take': 'Streams.take', 'stream_ack': 'Streams.ack', 'stream_retry': 'Streams.retry',
    'stream_admin': 'Streams.create', 'stream_statement': 'Tx.append',
    'tx_begin': 'Connection.begin', 'tx_run': 'Tx.execute', 'tx_commit': 'Tx.commit',
    'tx_rollback': 'Tx.rollback',
    'tx_scope_add': 'Tx.execute', 'tx_scope_swap': 'Connection.execute',
    'status_get': 'Connection.status', 'health_get': 'Connection.health',
    'metrics_get': 'Connection.metrics',
    'peers': 'Connection.peers', 'find_peer': 'Connection.find_peer',
    'peer_route': 'Connection.peers',
    'member_name': 'Connection.members', 'member_zone': 'Connection.members',
    'connect': 'Connection.dial', 'disconnect': 'Connection.disconnect',
    'ping': 'Connection.ping', 'identify': 'Connection.identify',
    'ns_create': 'Connection.create_namespace', 'ns_list': 'Connection.namespaces',
    'invite': 'Connection.invite',
    'ns_create_in': 'Connection.create_namespace', 'group_list': 'Connection.groups',
    'group_move': 'Connection.move_replica', 'group_end': 'Connection.end_group',
    'cluster_force_remove': 'Connection.remove_member',
    'cluster_cancel_remove': 'Connection.cancel_removal',
    'cluster_can_stop': 'Connection.stop_obstacles',
    'ns_move': 'Connection.move_namespaces', 'ns_move_cancel': 'Connection.cancel_move',
    'ns_grant': 'Connection.grant', 'ns_revoke': 'Connection.revoke',
    'ns_code': 'Connection.access_code', 'ns_show': 'Connection.show_namespace',
    'ns_set': 'Connection.set_namespace', 'ns_drop': 'Connection.drop_namespace',
    'ns_undrop': 'Connection.undrop_namespace', 'whoami': 'Connection.whoami',
    'identity_new': 'new_identity', 'identity_export': 'export_identity',
    'hide_secrets': 'hide_secrets',
    'ns_token': 'Connection.http_token', 'http_token_peer': 'http_token_peer',
    'ns_grant_for': 'Connection.grant', 'ns_grants': 'Connection.grants',
    'ns_codes': 'Connection.access_codes', 'ns_list_dropped': 'Connection.dropped_namespaces',
    'invite_list': 'Connection.invites', 'invite_cancel': 'Connection.cancel_invite',
    'requests_list': 'Connection.requests', 'requests_slow': 'Connection.slow_requests',
    'requests_cancel': 'Connection.cancel_request',
    'kv_put': 'Kv.put', 'kv_create': 'Kv.create', 'kv_cas': 'Kv.cas', 'kv_get': 'Kv.get',
    'kv_take': 'Kv.take', 'kv_delete': 'Kv.delete', 'kv_list': 'Kv.list',
    'kv_touch': 'Kv.touch', 'kv_add': 'Kv.add', 'kv_clear': 'Kv.clear',
    'kv_get_many': 'Kv.get_many', 'kv_exists': 'Kv.exists', 'kv_commit': 'Kv.transaction',
    'kv_watch': 'Kv.watch', 'backup_make': 'Connection.backup',
    'backup_restore': 'Connection.restore',
    'cluster_survey': 'Connection.survey',
    'cluster_members': 'Connection.members', 'cluster_remove': 'Connection.remove_member',
    'cluster_transfer': 'Connection.transfer_leadership', 'cluster_verify': 'Connection.verify',
    'seal': 'Sealed.seal', 'open': 'Sealed.open', 'seal_create': 'Sealed.create',
    'seal_add': 'Sealed.add', 'seal_remove': 'Sealed.remove', 'seal_show': 'Sealed.show',
    'seal_rotate': 'Sealed.rotate', 'seal_list': 'Connection.seals',
    'dht_put': 'Dht.put', 'dht_get': 'Dht.get', 'dht_remove': 'Dht.remove',
    'dht_provide': 'Dht.provide', 'dht_unprovide': 'Dht.unprovide',
    'dht_providers': 'Dht.providers', 'dht_table': 'Dht.table',
    'next': 'Subscription.event', 'close': 'Subscription.close',
    'subscribe': 'Connection.subscribe', 'publish': 'Connection.publish',
    'seal_open': 'Sealed.open', 'feed_close': 'Subscription.close',
    'ask': 'Connection.ask', 'topics': 'Connection.topics',
}
# Those that Python does without, and why.
WITHOUT = {
    'gossip_peers': 'a matter for the program `debros`',
    'sql_counters': 'a connection of debros.dbapi continues them',
    'may_wait': 'no code of Python runs on the thread of a node',
    'init_for_restore': 'a matter for the program `debros`',
    'ns_move': 'a matter for the program `debros`', 'ns_move_cancel': 'the same',
    'err_name': 'Error.code', 'strerror': 'the text of an Error',
    'log_level_name': 'levels are those of logging', 'role_name': 'roles are text',
    'health_name': 'states are text', 'config_init': 'settings have names',
    'config_default': 'settings have names', 'config_check': 'Node() checks',
    'cancel': 'tasks are canceled', 'event_fd': 'the event loop', 'dispatch': 'the event loop',
    'next_ready': 'the event loop', 'wait': 'calls block',
    'wait_for': 'calls block', 'will_wait': 'calls block', 'will_wait_alone': 'calls block',
    'release': 'values are owned', 'secret_kind': 'connect() knows codes and keys',
    'reason': 'Error.reason', 'detail_reason': 'Error.reason',
    'sql_is_write': 'execute() takes reads and writes',
    'sql_message': 'Error.statement has the number',
    'tx_is_open': 'a call of a transaction that has failed raises an Error',
    'node_as': 'a matter for the HTTP gateway', 'node_payer': 'the same',
    'rpc_call': 'the same', 'rpc_accept': 'the same', 'rpc_reply': 'the same',
    'archive_fetch': 'a matter for `debros archive run`',
    'sql_exec_now': 'calls block', 'sql_query_now': 'calls block',
}


def main(source, _build):
    with open(f'{source}/libdebros/include/debros.h', encoding='utf-8') as file:
        header = file.read()
    declared = set()
    for declaration in re.findall(r'^DEBROS_API[^;]*;', header, re.M):
        declared.add(re.search(r'\bdebros_(\w+)\(', declaration).group(1))
    known = HAVE.keys() | WITHOUT.keys()
    wrong = [f'debros_{name}(): not in the Python package' for name in declared - known]
    wrong += [f'debros_{name}(): not in debros.h any more' for name in known - declared]
    for path in HAVE.values():
        for top in (path, 'Async' + path):
            there = debros
            for part in top.split('.'):
                there = getattr(there, part, None)
            if there is None and not (top.startswith('Async') and '.' not in path
                                      or top.startswith('AsyncOpening')):
                wrong.append(f'debros.{top} is not there')
    errors = set(re.findall(r'^    X\(\d+, (\w+),', header, re.M)) - {'EAGAIN'}
    classes = {e.code for e in vars(debros).values()
               if isinstance(e, type) and issubclass(e, debros.Error)}
    wrong += [f'no class of Error for {name}' for name in errors - classes]
    reasons = {name: int(number) for name, number in
               re.findall(r'^    DEBROS_REASON_(\w+) = (\d+)', header, re.M)}
    if reasons != {reason.name: reason for reason in debros.Reason}:
        wrong.append('debros.Reason is not what debros.h has')
    print('\n'.join(sorted(wrong)) or f'{len(declared)} functions, {len(errors)} errors')
    sys.exit(bool(wrong))


if __name__ == '__main__':
    main(*sys.argv[1:])
