// The subcommands. Each function adds one group to the parser.
#pragma once
#include "command.hpp"

namespace cli
{

void add_cluster_commands(Command app);  // init, invite, join
void add_member_commands(Command app);   // cluster members, remove, ...
void add_kv_commands(Command app);       // kv put, get, list, ...
void add_watch_command(Command kv);      // kv watch
void add_lock_command(Command kv);       // kv lock
void add_node_command(Command app);      // node
void add_dev_command(Command app);       // dev
void add_config_commands(Command app);   // config show
void add_backup_commands(Command app);   // backup, restore
void add_sql_commands(Command app);      // query, tx
void add_completion_command(Command app); // completion
void add_schema_command(Command app);    // schema
void add_migrate_command(Command app);   // migrate
void add_load_commands(Command app);     // load, dump
void add_ns_commands(Command app);       // ns create, ns list
void add_health_command(Command app);    // health
void add_net_commands(Command app);      // status, peers, connect, ping, ...
void add_dht_commands(Command app);      // dht ..., disconnect
void add_pubsub_commands(Command app);   // pubsub publish, subscribe, topics
void add_role_commands(Command ns);
void add_seal_commands(Command app);     // seal create, add, ...
void add_identity_commands(Command app); // identity show

} // namespace cli
