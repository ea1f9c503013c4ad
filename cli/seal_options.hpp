// The option --seal of the commands for keys and for pub/sub.
#pragma once
#include "session.hpp"

namespace cli
{

struct SealOptions : Options {
    // An argument cannot contain a NUL. An empty name must be an error, because
    // --seal "$UNSET" would otherwise store plaintext.
    static inline const std::string no_seal = std::string(1, '\0');
    std::string seal = no_seal;

    debros::Kv kv(Session &session) const
    {
        auto space = session.node().ns(ns);
        return seal == no_seal ? space.kv() : space.sealed(seal).kv();
    }
    debros::Pubsub pubsub(Session &session) const
    {
        auto space = session.node().ns(ns);
        return seal == no_seal ? space.pubsub() : space.sealed(seal).pubsub();
    }
};

inline void add_seal_option(Command command, SealOptions &options)
{
    command
        .option("--seal", options.seal,
                "encrypt and decrypt with this seal: NAME or CREATOR/NAME")
        .type("SEAL");
}

} // namespace cli
