// dev: runs a cluster of node processes on this machine.
#include "commands/commands.hpp"
#include "config/config_args.hpp"
#include "config/config_value.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "process/dev_cluster.hpp"
#include "shell_word.hpp"

#include <iostream>
#include <memory>

namespace cli::cmd_dev
{
namespace
{

int run_dev(const DevArgs &args)
{
    if (args.base_port > 65535 || args.base_port + args.nodes > 65536) {
        throw UsageError("--base-port " + std::to_string(args.base_port) +
                         " does not leave enough ports for " +
                         plural(args.nodes, "node"));
    }
    std::string wrong = value_error(setting(Key::data_dir), args.data_dir);
    if (!wrong.empty()) {
        throw UsageError("--data-dir: " + wrong);
    }
    // It reports errors once, before any node would.
    Configuration config = client_configuration(args.config, {});
    Signals signals({SIGINT, SIGTERM, SIGHUP, SIGCHLD});
    DevCluster cluster(args, config, signals);
    try {
        cluster.start();
    } catch (const Interrupted &) {
        cluster.stop();
        return exit_interrupted;
    } catch (...) {
        cluster.stop();
        throw;
    }
    std::cout << cluster.http_lines() << "ready: " << cluster.size()
              << (cluster.size() == 1 ? " node answers" : " nodes answer")
              << "; try: debros query --node " << shell_word(cluster.dir(0))
              << " 'SELECT 1'" << std::endl;
    cluster.watch();
    cluster.stop();
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<DevArgs>();
    Command command = app.command("dev", "run a cluster of node processes until Ctrl-C");
    command.option("--nodes", args->nodes, "number of nodes (default: 3)")
        .range(1, 100)
        .type("N");
    command
        .option("--data-dir", args->data_dir,
                "the folders of the nodes are DIR/node1, DIR/node2, ... (default: "
                "data/dev)")
        .type("DIR");
    command
        .option("--base-port", args->base_port,
                "port of node1; node2 uses the next port, and so on (default: any free "
                "ports)")
        .type("P");
    command
        .option("--http", args->http,
                "node1 serves HTTP at this address, node2 at the next port, and so on; "
                "port 0: any free ports")
        .type("HOST:PORT");
    command
        .option(
            "--config", args->config,
            "YAML file with the limits, times and logging of all nodes; or DEBROS_CONFIG")
        .type("FILE");
    command.flag("--open", args->open, "any libp2p peer can use the standard protocols");
    command.run(run_dev, args);
}

} // namespace cli::cmd_dev
