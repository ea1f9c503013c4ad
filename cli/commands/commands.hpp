// The subcommands. Each file cmd_*.cpp adds one group to the parser. It has a namespace
// of its own, because the folder is compiled as one file.
#pragma once
#include "command.hpp"

namespace cli
{

namespace cmd_cluster { void add_commands(Command app); }    // init, invite, join
namespace cmd_group
{
void add_commands(Command app);
} // namespace cmd_group
namespace cmd_members { void add_commands(Command app); }    // cluster members, ...
namespace cmd_kv { void add_commands(Command app); }         // kv put, get, list, ...
namespace cmd_watch { void add_commands(Command kv); }       // kv watch
namespace cmd_lock { void add_commands(Command kv); }        // kv lock
namespace cmd_node { void add_commands(Command app); }       // node
namespace cmd_dev { void add_commands(Command app); }        // dev
namespace cmd_config { void add_commands(Command app); }     // config show
namespace cmd_backup { void add_commands(Command app); }     // backup, restore
namespace cmd_sql { void add_commands(Command app); }        // query, tx
namespace cmd_completion { void add_commands(Command app); } // completion
namespace cmd_schema { void add_commands(Command app); }     // schema
namespace cmd_migrate { void add_commands(Command app); }    // migrate
namespace cmd_load { void add_commands(Command app); }       // load, dump
namespace cmd_ns { void add_commands(Command app); }         // ns create, ns list
namespace cmd_health { void add_commands(Command app); }     // health
namespace cmd_requests { void add_commands(Command app); }   // requests
namespace cmd_metrics { void add_commands(Command app); }    // metrics
namespace cmd_net { void add_commands(Command app); }        // status, peers, ...
namespace cmd_dht { void add_commands(Command app); }        // dht ..., disconnect
namespace cmd_pubsub { void add_commands(Command app); }     // pubsub publish, ...
namespace cmd_stream { void add_commands(Command app); }     // stream append, ...
namespace cmd_archive
{
void add_commands(Command app);
} // namespace cmd_archive
namespace cmd_move
{
void add_commands(Command ns);
} // namespace cmd_move
namespace cmd_doctor
{
void add_commands(Command cluster);
} // namespace cmd_doctor
namespace cmd_recover
{
void add_commands(Command cluster);
void add_group_command(Command group);
} // namespace cmd_recover
namespace cmd_verify { void add_commands(Command cluster); } // cluster verify
namespace cmd_roles { void add_commands(Command ns); }       // ns role ...
namespace cmd_removal
{
void add_commands(Command cluster);
} // namespace cmd_removal
namespace cmd_seal { void add_commands(Command app); }       // seal create, add, ...
namespace cmd_identity { void add_commands(Command app); }   // identity show

} // namespace cli
