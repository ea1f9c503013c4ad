/* The port from which a TCP dial comes. The swarm chooses it, and the driver binds it.
 *
 * Most routers give all connections from one port the same outer port. So a peer that was
 * dialed from the listen port sees where hole punching can reach this node. */
#ifndef DBR_BASE_DIAL_SOURCE_H
#define DBR_BASE_DIAL_SOURCE_H

enum dbr_dial_source {
    DBR_DIAL_ANY_PORT,
    DBR_DIAL_LISTEN_PORT, /* or any port, if that is not possible */
    DBR_DIAL_ONLY_LISTEN_PORT
};

#endif
